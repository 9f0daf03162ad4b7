package board

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/theupdateframework/go-tuf/v2/metadata"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// This file writes the root zone, the signed list of all registries, to the directory from which the zone is served. The zone is
// a repository of The Update Framework (TUF). The members of the board have signed the root and targets files in a Proposal. The
// snapshot and the timestamp are signed here, with the online key. The version of these two files is the Unix time at which they
// are signed.

// OpenPublishedZone reads and verifies the zone in the board's directory d, even if the zone has expired. It trusts the given
// root or, if that is nil, the directory's 1.root.json. Before the first PublishProposal, the error is ErrNoZone.
func OpenPublishedZone(d federation.Dir, trustedRoot []byte) (_ *federation.Zone, err error) {
	ctx := context.Background()
	if _, err := federation.Read(ctx, d, federation.TimestampFile); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", d, ErrNoZone)
	}

	if trustedRoot == nil {
		trustedRoot, err = federation.Read(ctx, d, federation.RoleFile(metadata.ROOT, 1))
		if err != nil {
			return nil, err
		}
	}
	roots, err := federation.Roots(ctx, trustedRoot, d)
	if err != nil {
		return nil, err
	}
	return federation.OpenOwn(roots, d)
}

// ErrNoZone means that a directory contains no zone. Its kind is Invalid.
var ErrNoZone = invalid("the zone's directory has no timestamp.json: copy it back from the server that runs dcann zone keep, " +
	"or from any node. To begin a new zone, use dcann zone init")

// PublishProposal writes the files of a proposal that has enough signatures. It also writes a new snapshot and timestamp, signed with the
// online key. If PublishProposal is interrupted, call it again. It returns any error from Proposal.Validate, or an error of kind Forbidden
// for too few signatures or a wrong online key.
func PublishProposal(zoneDir federation.Dir, p *Proposal, onlineKey jws.Signer, now time.Time) error {
	// Only the first proposal may begin a new directory. Check that before locking, because Lock would create a directory
	// whose name was mistyped.
	if _, err := OpenPublishedZone(zoneDir, nil); err != nil && p.Version > 1 {
		return err
	}

	unlock, err := zoneDir.Lock(0o755)
	if err != nil {
		return err
	}
	defer unlock()

	base, err := OpenPublishedZone(zoneDir, nil)
	if err != nil && !errors.Is(err, ErrNoZone) {
		return err
	}
	if err := p.Validate(base, now); err != nil {
		return err
	}
	if missing := p.MissingSignatures(base); missing != nil {
		return registry.Errorf(registry.Forbidden, "too few signatures: %s (dcann zone sign)", strings.Join(missing, "; "))
	}

	drafts, _ := p.drafts(base)
	signed := []federation.File{fileOf(federation.RoleFile(metadata.TARGETS, p.Version), drafts.targets)}
	board := p.Board
	if board != nil {
		signed = append(signed, fileOf(federation.RoleFile(metadata.ROOT, drafts.root.Signed.Version), drafts.root))
	} else {
		board = FromZone(base)
	}
	if err := keepPublished(zoneDir, signed); err != nil {
		return err
	}

	targets := signed[0].Text
	onlineFiles, err := signOnlineFiles(base, board, targets, p.Version, onlineKey, now)
	if err != nil {
		return err
	}

	// The timestamp is written last, because clients find the new targets through it.
	return zoneDir.Write(slices.Concat([]federation.File{drafts.countries}, signed, onlineFiles)...)
}

// keepPublished protects the files that an interrupted PublishProposal has already written to d, because clients may have fetched
// them. If a written file has the same signed content as its new version, the written file replaces that version in the slice,
// even if their signers differ. If the signed content differs, the error's kind is Conflict.
func keepPublished(d federation.Dir, files []federation.File) error {
	for i, f := range files {
		old, err := federation.Read(context.Background(), d, f.Name)
		if err != nil {
			continue
		}

		// "signed" is the last member of the JSON object, after the signatures.
		signedPart := f.Text[bytes.Index(f.Text, []byte(`"signed":`)):]
		if !bytes.HasSuffix(old, signedPart) {
			return registry.Errorf(registry.Conflict, "the directory %s has a different %s already, "+
				"which nodes and resolvers may have fetched, so it cannot be replaced: "+
				"rerun dcann zone publish with the proposal that produced that file",
				d, f.Name)
		}
		files[i].Text = old
	}
	return nil
}

// signOnlineFiles returns a new snapshot and a new timestamp for a version of targets, signed by the online key.
func signOnlineFiles(base *federation.Zone, b *Board, targets []byte, version int64, online jws.Signer,
	now time.Time) ([]federation.File, error) {
	if key := online.Public().Multikey(); key != b.Online {
		return nil, registry.Errorf(registry.Forbidden, "the given signing key is %s: expected the zone's online key, %s",
			key, b.Online)
	}

	now = now.UTC().Truncate(time.Second)
	next := now.Unix()
	// Choose a version above the last one, because clients reject a lower version. The exception is when a wrong clock has put
	// the last version far in the future. Clients have rejected that version, and would reject any higher version too.
	if base != nil && base.Timestamp().Version < now.Add(clockSlack).Unix() {
		next = max(next, base.Timestamp().Version+1)
	}

	metaFor := func(text []byte, version int64) *metadata.MetaFiles {
		sum := sha256.Sum256(text)
		return &metadata.MetaFiles{Version: version, Length: int64(len(text)), Hashes: metadata.Hashes{"sha256": sum[:]}}
	}

	snapshot := metadata.Snapshot(now.Add(federation.SnapshotValidity))
	snapshot.Signed.Version = next
	snapshot.Signed.Meta["targets.json"] = metaFor(targets, version)
	snapshotFile, err := signedFile(federation.RoleFile(metadata.SNAPSHOT, next), snapshot, online)
	if err != nil {
		return nil, err
	}

	timestamp := metadata.Timestamp(now.Add(federation.TimestampValidity))
	timestamp.Signed.Version = next
	timestamp.Signed.Meta["snapshot.json"] = metaFor(snapshotFile.Text, next)
	timestampFile, err := signedFile(federation.TimestampFile, timestamp, online)
	if err != nil {
		return nil, err
	}
	return []federation.File{snapshotFile, timestampFile}, nil
}

// signedFile signs m with the given key, and encodes the result as a file with the given name.
func signedFile[T metadata.Roles](name string, m *metadata.Metadata[T], key jws.Signer) (federation.File, error) {
	signature, err := key.Sign(canonical(m))
	if err != nil {
		return federation.File{}, err
	}
	if !addSignature(m, key.Public().Multikey(), signature) {
		return federation.File{}, errors.New("the online key produced an invalid signature")
	}
	return fileOf(name, m), nil
}

// RenewTimestamp keeps the zone in zoneDir fresh by signing a new snapshot and timestamp. It cannot change the zone's content.
//
// The follower must use zoneDir as its source, and keep its own copy of the zone in another directory. That copy records the
// newest version. If zoneDir was restored from an old backup, the copy reveals the rollback, and RenewTimestamp refuses to sign
// the outdated files. The error's kind is Unverifiable in that case, and Forbidden for a wrong online key.
func RenewTimestamp(ctx context.Context, zoneDir federation.Dir, follower *federation.Follower, onlineKey jws.Signer, now time.Time) error {
	unlock, err := zoneDir.Lock(0o755)
	if err != nil {
		return err
	}
	defer unlock()

	z, err := OpenPublishedZone(zoneDir, nil)
	loadErr := follower.Load()
	if err := cmp.Or(err, loadErr); err != nil {
		return err
	}

	if err := z.CheckBoardFollows(follower.Zone()); err != nil {
		return fmt.Errorf("%s: %w: copy the newer files back from %s", zoneDir, err, follower.Dir())
	}

	for _, r := range z.Roles[:2] { // root and targets
		if !r.Expires.After(now) {
			return registry.Errorf(registry.Unverifiable, "%s", r.Warning(now))
		}
	}

	version := z.Version.Targets.Version
	targets, err := federation.Read(ctx, zoneDir, federation.RoleFile(metadata.TARGETS, version))
	if err != nil {
		return err
	}
	fresh, err := signOnlineFiles(z, FromZone(z), targets, version, onlineKey, now)
	if err != nil {
		return err
	}
	if err := zoneDir.Write(fresh...); err != nil {
		return err
	}
	return follower.RefreshFrom(ctx, zoneDir) // verifies what was written, and remembers its version
}
