package clitest

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// In the twoDevices fixture, a holder with a laptop and a phone has "shoes" in purchases/2026.json at d.oldVault. Corner Shop may
// read that file under d.grant. The helper d.moveArgs() returns the command line that moves the strand to d.newVault.

// backdate makes an upstream's files an hour older, so that the next change gives them a later modification time.
func (d *deployment) backdate(root string) {
	paths, _ := filepath.Glob(filepath.Join(root, "s", "*", "*"))
	for _, path := range paths {
		info, err := os.Stat(path)
		d.check(err)
		d.check(os.Chtimes(path, time.Time{}, info.ModTime().Add(-time.Hour)))
	}
}

// A WebDAV server behind a gate can be restored from a backup without the gate's knowledge. If such a restore may have happened,
// an export must not discard the previously exported version of a file. The export must save that version in an extra archive.
func TestExportKeepsOldVersionsAfterUpstreamRollback(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		root := d.useWebDAVUpstream(d.newVault)
		d.laptop.mustRun(d.moveArgs()...)
		d.phone.upload("purchases/2026.json", "boots")
		d.backdate(root)
		d.expectExport(program.ExitOK, "boots")

		// tamperWithFiles simulates the restore. The next export contains "shoes", and saves "boots" in an extra archive. The
		// export after that writes no extra archive.
		d.tamperWithFiles(root, "boots", "shoes")
		d.expectExport(program.ExitOK, "shoes", "boots")
		d.expectExport(program.ExitOK, "shoes")

		// An upload overwrites the restored version, "shoes". The next export must save that version in an extra archive too.
		d.phone.upload("purchases/2026.json", "clogs")
		d.expectExport(program.ExitOK, "clogs", "shoes")
		d.phone.upload("purchases/2026.json", "socks")
		d.laptop.upload("purchases/2026.json", "laces")
		d.expectExport(program.ExitOK, "laces") // ordinary uploads cause no extra archive

		// The export also detects a restore that undoes an upload which no export has seen.
		d.phone.upload("purchases/2026.json", "soles")
		d.tamperWithFiles(root, "soles", "clogs")
		d.expectExport(program.ExitOK, "clogs", "laces")

		d.phone.upload("purchases/2026.json", "heels")
		d.expectExport(program.ExitOK, "heels", "clogs")

		// A restore is also detected if an upload follows it before the next export.
		d.tamperWithFiles(root, "heels", "old clogs")
		d.phone.upload("purchases/2026.json", "old clogs, edited") // the holder has not noticed the restore
		d.expectExport(program.ExitOK, "old clogs, edited", "heels")
	})
}

func TestFilesCanBeUndeletedAfterRollbackDuringMove(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const writeAfterDisclosure = 4
		if !checkUndeleteAfterRollback(t, writeAfterDisclosure) {
			t.Errorf("the move makes fewer than %d writes", writeAfterDisclosure)
		}
	})
}
