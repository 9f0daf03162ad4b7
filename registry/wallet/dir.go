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

// Dir is a wallet directory: it keeps what a person cannot get back elsewhere. Only its owner can read its
// files (mode 0600 in directories of 0700). They are plain text, and a copy of the directory is a backup.
//
//	keys/NAME.pem              private keys by name
//	strands/SUFFIX/ID.*.json   disclosures of granted strands, by the end of the passport's identifier
//	proofs/SUFFIX.json         the last proof of a record; SUFFIX.trust.txt is what it was verified by
//	proofs/SUFFIX.since/OP     operations that are not in that proof yet
//	proofs/SUFFIX.signed/OP    operations that this wallet has signed for somebody else to send
//	trust.txt                  whose signatures proofs need, if the owner has put the file there
//	outbox/…                   signed objects that are not confirmed yet
//
// Methods make the directories that they write to. Several processes may use a Dir at the same time.
type Dir string

// DefaultDir returns the wallet directory of a user: dcann/wallet in XDG_DATA_HOME, or in ~/.local/share
// (LOCALAPPDATA on Windows). env looks up a variable of the environment.
// The result is empty if the user has no home.
func DefaultDir(env func(name string) string) Dir {
	data := env("XDG_DATA_HOME")
	if !filepath.IsAbs(data) && runtime.GOOS == "windows" {
		data = env("LOCALAPPDATA")
	}
	if !filepath.IsAbs(data) { // as the XDG specification demands
		home := env("HOME")
		if !filepath.IsAbs(home) {
			return ""
		}
		data = filepath.Join(home, ".local", "share")
	}
	return Dir(filepath.Join(data, "dcann", "wallet"))
}

// keyName matches the names of keys. They are file names on every system.
var keyName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$`)

const keySuffix = ".pem"

// KeyFile returns the path of the key with this name, whether the file exists or not. ok is false if no key
// can have this name, or if d is empty.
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

// CreateKey keeps a new key under a name, and returns its file. It never replaces a key: the error is then
// fs.ErrExist.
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

// Keys returns the names of all keys, in order.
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

// keptStrand is the content of a strand's file. The strand is there for people: the disclosure contains it.
type keptStrand struct {
	Passport   registry.ID     `json:"passport"`
	Digest     registry.Digest `json:"digest"`
	Strand     registry.Strand `json:"strand"`
	Disclosure string          `json:"disclosure"`
}

// KeepStrand keeps the disclosure of a strand that the registry shows to nobody. Do so before the strand is
// sent. The disclosure stays when the strand is removed, because a recovery can bring the strand back.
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

// Strands returns the kept disclosures of a passport. Several can have the same id: the record has the digest
// of at most one of them. It also finds files of the first wallets, which are named by the id alone.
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

// Outbox returns the directory for the outboxes of keys that this wallet keeps, and makes it.
func (d Dir) Outbox() (string, error) {
	dir := filepath.Join(string(d), "outbox")
	return dir, durable.MakeDir(dir, 0o700)
}
