package resolver

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path/filepath"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// This file detects corrupt values in a Cache. A corrupt answer can be replaced, but the resolver never deletes or overwrites any
// other corrupt value. Such a value may be the only data that would reveal a rollback, so the operator must decide what to do
// with it.

var errDamaged = cause.FileDamaged.Errorf("the file is damaged: move it away to continue; " +
	"the resolver then forgets the proofs that it held, and cannot detect a rollback of those records")

// checksumMember is the start of the checksum field, which is the last JSON field of a value in Logs. Without a checksum, a
// flipped digit in a stored checkpoint would be blamed on the registry. The field is optional, because earlier releases neither
// write nor read it.
const checksumMember = `,"crc32":"`

// withChecksum adds the checksum field to a non-empty JSON object.
func withChecksum(object []byte) []byte { return closeWithChecksum(object[:len(object)-1]) }

// closeWithChecksum appends a checksum field and the closing brace to a JSON object that lacks its closing brace. The checksum
// covers the input bytes.
func closeWithChecksum(open []byte) []byte {
	return fmt.Appendf(bytes.Clone(open), `%s%08x"}`, checksumMember, crc32.ChecksumIEEE(open))
}

// decodeStored decodes a stored JSON object into v, and checks its checksum if it has one.
func decodeStored(raw []byte, v any) error {
	at := max(0, len(raw)-len(checksumMember)-len(`01234567"}`))
	hasChecksum := bytes.HasPrefix(raw[at:], []byte(checksumMember))
	if hasChecksum && !bytes.Equal(raw, closeWithChecksum(raw[:at])) {
		return errDamaged
	}

	if wire.Decode(raw, v) != nil {
		return errDamaged
	}
	return nil
}

// Check verifies that the resolver can read the values that every lookup needs: checkpoints, evidence of forks, and the proved
// entry counts of each country's policy and of the root zone. It returns an *Error of kind CacheFailed that names the first
// damaged or unreadable value. Check reads about five small files per country, and changes nothing. A server calls it to decide
// whether the server is ready.
func (d Dir) Check() error {
	s := countryStore{of: &store{cache: d}}
	err := d.each(Evidence, func(k Key) error {
		_, err := s.read(Evidence, k, new(audit.Evidence))
		return err
	})
	if err != nil {
		return err
	}
	return d.each(Logs, s.checkLog)
}

// checkLog validates one value in the namespace Logs. The value has one of the types largestCheckpoint, rollback.CurrentLog and
// removals. For a CurrentLog, checkLog also validates the country's stored entry counts for the root zone and the policy.
func (s countryStore) checkLog(k Key) error {
	var value struct {
		largestCheckpoint
		rollback.CurrentLog
		removals
	}
	if _, err := s.read(Logs, k, &value); err != nil {
		return err
	}
	// Only a CurrentLog has an origin. Of the other two types, only removals has a format version to check.
	if value.Origin == "" {
		return cacheError(Logs, k, value.removals.checkFormat())
	}

	s.country, _ = proof.SplitOrigin(value.Origin)
	if _, err := s.count(merkle.ZoneKey()); err != nil {
		return err
	}
	_, err := s.count(merkle.PolicyKey(string(s.country)))
	return err
}

// The method "each" calls the callback for every key in a namespace, and stops at the first error. It does not descend into
// subdirectories.
func (d Dir) each(s Shelf, do func(Key) error) error {
	files, err := hostfs.ReadDir(filepath.Join(string(d), string(s)))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return errorf(CacheFailed, "the resolver's cache: %v", err)
	}

	for _, f := range files {
		if k, err := hex.DecodeString(f.Name()); err == nil && len(k) == len(Key{}) {
			if err := do(Key(k)); err != nil {
				return err
			}
		}
	}
	return nil
}
