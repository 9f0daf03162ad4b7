package wallet

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Dir is a wallet directory. It stores the data that the user cannot recover from anywhere else. Only the owner can read the
// files (mode 0600 in directories of 0700). The files are plain text, and a copy of the directory is a backup.
//
//	keys/NAME.pem              private keys by name
//	strands/SUFFIX/ID.*.json   disclosures of private strands; SUFFIX is the last part of the record's identifier
//	proofs/SUFFIX.json         the record's latest proof; SUFFIX.trust.txt is the trust file that verified it
//	proofs/SUFFIX.since/OP     operations that are not in that proof yet
//	proofs/SUFFIX.signed/OP    operations that this wallet has signed for somebody else to send
//	trust.txt                  an optional trust file for all proofs, supplied by the owner
//	outbox/…                   signed objects that are not confirmed yet
//
// Methods create directories as needed. Several processes may use a Dir at the same time.
type Dir string

// DefaultDir returns the user's wallet directory: dcann/wallet under XDG_DATA_HOME, or else under ~/.local/share (LOCALAPPDATA on
// Windows). It reads environment variables with the getenv function. The result is empty if the user has no home directory.
func DefaultDir(getenv func(name string) string) Dir {
	data := getenv("XDG_DATA_HOME")
	if !filepath.IsAbs(data) && runtime.GOOS == "windows" {
		data = getenv("LOCALAPPDATA")
	}
	if !filepath.IsAbs(data) { // the XDG specification ignores relative paths
		home := getenv("HOME")
		if !filepath.IsAbs(home) {
			return ""
		}
		data = filepath.Join(home, ".local", "share")
	}
	return Dir(filepath.Join(data, "dcann", "wallet"))
}

// keyName matches valid key names, which are valid file names on every system.
var keyName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$`)

const keySuffix = ".pem"

// KeyFile returns the path of the named key's file, whether or not it exists. ok is false if name is invalid or d is empty.
func (d Dir) KeyFile(name string) (path string, ok bool) {
	if d == "" || !keyName.MatchString(name) {
		return "", false
	}
	return filepath.Join(string(d), "keys", name+keySuffix), true
}

// Key returns the key with this name. The error is fs.ErrNotExist if there is none.
func (d Dir) Key(name string) (jws.PrivateKey, error) {
	path, ok := d.KeyFile(name)
	if !ok {
		return jws.PrivateKey{}, badName(name)
	}
	return ReadKey(path)
}

// CreateKey saves a new key under name, and returns its path. It never overwrites a key, and fails with fs.ErrExist instead.
func (d Dir) CreateKey(name string, key jws.PrivateKey) (path string, err error) {
	path, ok := d.KeyFile(name)
	if !ok {
		return "", badName(name)
	}
	if err := durable.MakeDir(filepath.Dir(path), 0o700); err != nil {
		return "", err
	}
	return path, CreateKey(path, key)
}

func badName(name string) error {
	return registry.Errorf(registry.Invalid, "key name %.80q: either the name is invalid (expected up to 64 letters, digits, "+
		"- and _), or no wallet directory is set", name)
}

// Keys returns the sorted names of all keys.
func (d Dir) Keys() ([]string, error) {
	if d == "" {
		return nil, nil
	}
	entries, err := hostfs.ReadDir(filepath.Join(string(d), "keys"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	var names []string
	for _, e := range entries {
		if name, ok := strings.CutSuffix(e.Name(), keySuffix); ok && keyName.MatchString(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, nil
}

// keptStrand is the format of a strand's file. The Strand field duplicates the disclosure's content for human readers.
type keptStrand struct {
	Passport   registry.ID     `json:"passport"`
	Digest     registry.Digest `json:"digest"`
	Strand     registry.Strand `json:"strand"`
	Disclosure string          `json:"disclosure"`
}

// KeepStrand saves the disclosure of a private strand. Call it before submitting the strand. The file remains after the strand is
// removed, because a recovery can bring the strand back.
func (d Dir) KeepStrand(passport registry.ID, strand registry.Disclosure) error {
	if d == "" {
		return registry.Errorf(registry.Invalid, "cannot save the strand's disclosure: there is no wallet directory")
	}
	text, err := json.Marshal(keptStrand{passport, strand.Digest, strand.Strand, strand.Text}, jsontext.WithIndent("  "))
	if err != nil {
		return err
	}
	dir := d.strands(passport)
	if err := durable.MakeDir(dir, 0o700); err != nil {
		return err
	}
	name := fmt.Sprintf("%s.%s.json", strand.Strand.ID, strand.Digest)
	return durable.Replace(filepath.Join(dir, name), append(text, '\n'), 0o600)
}

// Strands returns a passport's saved disclosures. Several disclosures can share a strand ID, but the record lists at most one of
// them. Strands also reads the older file layout, in which a file is named after the strand ID alone.
func (d Dir) Strands(passport registry.ID) ([]registry.Disclosure, error) {
	if d == "" {
		return nil, nil
	}
	entries, err := hostfs.ReadDir(d.strands(passport))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	var list []registry.Disclosure
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) != ".json" {
			continue
		}

		path := filepath.Join(d.strands(passport), entry.Name())
		text, err := ReadSecret(path)
		if err != nil {
			return nil, err
		}

		var kept keptStrand
		if err := json.Unmarshal(text, &kept); err != nil {
			return nil, registry.Errorf(registry.Invalid, "%s: %v", path, err)
		}
		strand, err := registry.ParseDisclosure(kept.Disclosure)
		if err != nil {
			return nil, registry.Errorf(registry.Invalid, "%s: %v", path, err)
		}
		list = append(list, strand)
	}
	return list, nil
}

func (d Dir) strands(passport registry.ID) string {
	suffix := string(passport[strings.LastIndexByte(string(passport), ':')+1:])
	return filepath.Join(string(d), "strands", suffix)
}

// Outbox returns the directory that holds this wallet's outbox files, and creates it if necessary.
func (d Dir) Outbox() (string, error) {
	dir := filepath.Join(string(d), "outbox")
	return dir, durable.MakeDir(dir, 0o700)
}
