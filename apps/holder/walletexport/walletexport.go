// Package walletexport exports a wallet directory to one file, and imports it again.
package walletexport

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

// An export is a gzip-compressed tar file. Its first entry is markerFile, which holds the format version. The other entries are
// the files of the wallet directory.
const (
	markerFile = "dcann-wallet.json"

	// MaxBytes is the size limit in bytes, both for the compressed export and for the sum of its files.
	MaxBytes = 1 << 30

	maxExportFiles = 100_000
)

// Export packs a wallet directory into an archive, and returns the archive and the number of files. It omits the resolver's
// cache.
func Export(dir wallet.Dir) (archive []byte, fileCount int, err error) {
	var out bytes.Buffer
	packed := gzip.NewWriter(&out)
	w := tar.NewWriter(packed)
	size := 0
	add := func(name string, content []byte) error {
		if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(content))}); err != nil {
			return err
		}
		_, err := w.Write(content)
		return err
	}

	if err := add(markerFile, fmt.Appendf(nil, "{\"v\":%d}\n", walletdir.FileFormatVersion)); err != nil {
		return nil, 0, err
	}

	root := os.DirFS(string(dir))
	err = fs.WalkDir(root, ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case name == "resolver" && e.IsDir():
			return fs.SkipDir
		case hostfs.IsOSMetadataFile(e):
			return nil
		case e.IsDir() || name == markerFile || strings.HasPrefix(e.Name(), ".new-"):
			return nil
		}

		info, err := fs.Stat(root, name)
		switch {
		case err != nil:
			return err
		case !info.Mode().IsRegular():
			return invalid("%s is neither a file nor a link to one: move it out of the wallet directory",
				walletdir.FilePath(dir, name))
		}

		fileCount++
		size += int(min(info.Size(), MaxBytes))
		if fileCount > maxExportFiles || size >= MaxBytes {
			return errTooLarge
		}

		content, err := fs.ReadFile(root, name)
		if err != nil {
			return err
		}
		return add(name, content)
	})

	if _, missing := os.Stat(string(dir)); errors.Is(missing, fs.ErrNotExist) || err == nil && fileCount == 0 {
		return nil, 0, advice.DirectoryEmpty.Wrap(invalid("the wallet directory %s is empty", dir))
	}
	if err := errors.Join(err, w.Close(), packed.Close()); err != nil {
		return nil, 0, err
	}
	return out.Bytes(), fileCount, nil
}

var errTooLarge = invalid("the wallet is too large: expected at most %d files, of less than %d MiB in all", maxExportFiles,
	MaxBytes>>20)

// CheckDirEmpty returns an error if the wallet directory is not empty.
func CheckDirEmpty(dir wallet.Dir) error {
	entries, err := hostfs.ReadDir(string(dir))
	switch {
	case len(entries) > 0:
		return advice.DirectoryInUse.Wrap(invalid("the wallet directory %s is not empty, and an import never overwrites files", dir))
	case errors.Is(err, fs.ErrNotExist):
		return nil
	}
	return err
}

// CheckHeader returns an error unless fileStart, the first few kilobytes of a file, looks like the beginning of an export.
func CheckHeader(fileStart []byte) error {
	if packed, err := gzip.NewReader(bytes.NewReader(fileStart)); err == nil {
		if h, err := tar.NewReader(packed).Next(); err == nil && h.Name == markerFile {
			return nil
		}
	}
	return errNoExport
}

// Import creates a wallet directory from an export. dir must be missing or empty. A failed Import leaves dir unchanged.
func Import(dir wallet.Dir, archive []byte) (fileCount int, err error) {
	if err := CheckDirEmpty(dir); err != nil {
		return 0, err
	}

	target, err := filepath.Abs(string(dir))
	if err != nil {
		return 0, err
	}
	if linked, err := filepath.EvalSymlinks(target); err == nil {
		target = linked
	}

	if err := durable.MakeDir(filepath.Dir(target), 0o700); err != nil {
		return 0, err
	}
	staged, err := os.MkdirTemp(filepath.Dir(target), ".import-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(staged)

	if fileCount, err = unpack(archive, staged); err != nil {
		return 0, err
	}
	if _, err := walletdir.ReadOwner(wallet.Dir(staged)); err != nil {
		return 0, err
	}

	if err := hostfs.RemoveEmptyDir(target); err != nil && !errors.Is(err, fs.ErrNotExist) { // fails unless the directory is still empty
		return 0, advice.DirectoryInUse.Wrap(err)
	}
	return fileCount, durable.Rename(staged, target)
}

func unpack(archive []byte, into string) (files int, err error) {
	packed, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return 0, errNoExport
	}
	broken := func(cause error) error {
		return invalid("the export is damaged or cut short: %v: use another copy", cause)
	}

	r := tar.NewReader(packed)
	size := int64(0)
	for files = -1; ; files++ { // the first entry, markerFile, is not counted
		h, err := r.Next()
		if err == io.EOF && files >= 0 {
			break
		}
		switch {
		case err != nil && files >= 0:
			return 0, broken(err)
		case err != nil || files < 0 && h.Name != markerFile:
			return 0, errNoExport
		case h.Typeflag != tar.TypeReg || !filepath.IsLocal(h.Name):
			return 0, broken(fmt.Errorf("%.80q does not belong in a wallet directory", h.Name))
		}
		size += min(h.Size, MaxBytes)
		if size >= MaxBytes || files >= maxExportFiles {
			return 0, errTooLarge
		}

		content, err := io.ReadAll(r)
		if err != nil {
			return 0, broken(err)
		}
		if files < 0 {
			err = formatversion.CheckJSON("the export", content, walletdir.FileFormatVersion)
		} else {
			err = createFile(filepath.Join(into, h.Name), content)
		}
		if err != nil {
			return 0, err
		}
	}

	if _, err := io.CopyN(io.Discard, packed, 1<<20); err != io.EOF { // gzip verifies its checksum only at EOF
		return 0, broken(cmp.Or(err, errors.New("the archive has trailing data")))
	}
	return files, nil
}

// createFile creates a file that only its owner can read, and any missing parent directories.
func createFile(path string, content []byte) error {
	if err := durable.MakeDir(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return durable.Create(path, content, 0o600)
}

var errNoExport = advice.NotWalletExport.Wrap(invalid("the file is not a wallet export"))

func invalid(format string, args ...any) error {
	return registry.Errorf(registry.Invalid, format, args...)
}
