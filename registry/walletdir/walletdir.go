// Package walletdir reads and writes the versioned JSON files in a holder's wallet directory. It also tracks a record's strands,
// describes the effects of operations, and decides when to notify the holder of changes.
package walletdir

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"path/filepath"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

// FileFormatVersion is the value of the field "v" in each file that this package writes.
const FileFormatVersion = 1

// ReadJSON decodes a file of the wallet directory. The error is fs.ErrNotExist if there is none.
func ReadJSON(path string, target any) error {
	text, err := hostfs.ReadFile(path)
	if err != nil {
		return err
	}
	if err := formatversion.CheckJSON(path, text, FileFormatVersion); err != nil {
		return err
	}
	if err := json.Unmarshal(text, target); err != nil {
		return DamagedFileError(path, err)
	}
	return nil
}

// ReadJSONStreaming is like ReadJSON, but does not hold the whole file in memory. versionField must point to the "v" field of the
// value being decoded.
func ReadJSONStreaming(path string, target any, versionField *int) error {
	f, err := hostfs.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	err = json.UnmarshalRead(f, target)
	if err == nil && *versionField == FileFormatVersion {
		return nil
	}
	if cause := ReadJSON(path, new(struct{})); cause != nil || err == nil { // if the file is from a newer release, ReadJSON's error says so
		return cause
	}
	return DamagedFileError(path, err)
}

// DamagedFileError returns the error for a file that cannot be parsed. Its kind is Invalid.
func DamagedFileError(path string, cause error) error {
	return registry.Errorf(registry.Invalid, "%s is damaged: %v: restore it from a backup, or move it away", path, cause)
}

// WriteJSON replaces a file atomically, and makes its directory if that is missing.
func WriteJSON(path string, content any) error {
	text, err := json.Marshal(content, jsontext.WithIndent("  "))
	if err != nil {
		return err
	}
	if err := durable.MakeDir(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return durable.Replace(path, append(text, '\n'), 0o600)
}

// FilePath returns the path of a file in a wallet directory.
func FilePath(dir wallet.Dir, elements ...string) string {
	return filepath.Join(string(dir), filepath.Join(elements...))
}
