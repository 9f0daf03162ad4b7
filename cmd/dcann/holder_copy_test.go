package main

import (
	"archive/zip"
	"bytes"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// unzip returns the entries of a ZIP file.
func (m *market) unzip(path string) map[string]string {
	m.t.Helper()
	archive, err := zip.OpenReader(path)
	m.check(err)
	defer archive.Close()
	entries := map[string]string{}
	for _, e := range archive.File {
		r, err := e.Open()
		m.check(err)
		content, err := io.ReadAll(r)
		m.check(err)
		entries[e.Name] = string(content)
	}
	return entries
}

// rezip packs a ZIP file again in a folder, as a file manager does. change may edit its entries.
func (m *market) rezip(path string, change func(map[string]string)) string {
	entries := m.unzip(path)
	change(entries)
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	for name, content := range entries {
		e, err := w.Create("copy/" + name)
		m.check(err)
		_, _ = io.WriteString(e, content)
	}
	m.check(w.Close())
	m.check(os.WriteFile(path+".again", packed.Bytes(), 0o600))
	return path + ".again"
}

func (d *twoDevices) export() string {
	d.laptop.must("vault", "export", d.laptop.file("copy.zip"))
	return d.laptop.file("copy.zip")
}

func (d *twoDevices) fromCopy(path string, more ...string) []string {
	return append(append(d.move(), "--from-copy", path), more...)
}

// told returns the successor that she is to tell the shop of.
func (d *twoDevices) told(p *person, args ...string) given {
	d.t.Helper()
	code, _, said := p.types(d.t.Context(), args...)
	name := regexp.MustCompile(`Corner Shop cannot discover .* Tell the company to use grant (\w+) at`).FindStringSubmatch(said)
	if code != cli.ExitOK || name == nil {
		d.t.Fatalf("exit code %d: %s", code, said)
	}
	return given{registry.ID(d.next.id), grant.Name(name[1])}
}

func TestMoveFromCopyWhileOldVaultIsDown(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		by := d.laptop.session(d, d.old)
		places, err := by.Places(t.Context())
		d.check(err)
		d.check(by.Put(t.Context(), places[0].Path, "a:b/CON",
			vault.Upload{Body: strings.NewReader(""), Modified: time.Unix(1e9, 0)}))
		unnamed := d.approve(d.laptop) // the phone knows it from the copy alone
		d.reads(d.grant, "shoes")
		d.laptop.shows("none from this device", "wallet", "show")
		path := d.export()
		d.laptop.shows("less than a day ago", "wallet", "show")
		d.laptop.put("purchases/later", "later")
		d.old.disturb(silent)

		move := d.fromCopy(d.rezip(path, func(map[string]string) {}), "--grant", string(d.grant.name))
		d.next.disturb(eachAnswerLostOnce())
		d.phone.writes(eachAnswerLostOnce())
		d.phone.insists(5, move...)
		d.next.disturb(nil)
		d.phone.writes(nil)
		d.phone.must("vault", "rm", "purchases/a:b/CON")
		successor := d.told(d.phone, move...)
		d.reads(successor, "shoes")
		d.phone.fails(cli.ExitRefused, "no such file", "vault", "get", "purchases/a:b/CON") // the repeat has stored nothing
		d.phone.must("vault", "undelete", "purchases/a:b/CON")
		d.phone.shows("2001-09-09T01:46:40Z", "vault", "ls", "purchases/a:b")
		d.phone.shows(" read ", "receipts")
		for _, p := range []*person{d.phone, d.laptop} {
			p.fails(cli.ExitOK, "Old Vault could not be checked. They have not ended yet", "grant", "list")
			p.hasGrants("live", "strand-gone", "strand-gone")
		}

		d.old.disturb(nil)
		d.phone.hasGrants("live", "replaced", "revoked")
		d.reads(d.grant, "shoes")
		d.reads(unnamed, "revoked")
		d.phone.must("vault", "rm", "purchases/a:b/CON")
		d.phone.must(append(d.move(), "--finish")...)
		d.phone.prints("later", "vault", "get", "purchases/later")
		d.phone.fails(cli.ExitRefused, "no such file", "vault", "get", "purchases/a:b/CON")
	})
}

func TestPassportCloseExportsAndDeletesAllPlaces(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.reads(d.grant, "shoes")
		d.laptop.copiesOnly(d.next) // a place that the passport does not name
		path := d.phone.file("last.zip")
		closing := []string{"passport", "close", "--out", path, "--yes"}
		d.phone.fails(cli.ExitUsage, "It deletes purchases at Next Vault", closing[:4]...)
		d.next.disturb(silent)
		d.phone.fails(cli.ExitUnavailable, "Next Vault may still have your files", closing...)
		d.reads(d.grant, "shoes")
		d.next.disturb(nil)
		d.old.before(http.MethodGet, "/z", func() {
			d.laptop.must("vault", "add", "purchases", "--class", purchases) // ends the freeze
			d.laptop.put("purchases/late", "late")
		})
		d.phone.fails(cli.ExitUnavailable, "purchases/late has changed since the copy", closing...)

		d.old.disturb(eachAnswerLostOnce())
		d.phone.writes(eachAnswerLostOnce())
		d.phone.insists(2, closing...)
		d.phone.shows("deactivated", "passport", "show")
		d.phone.shows("closed", "wallet", "show")
		for _, command := range []string{"vault ls", "vault ls purchases", "grant list", "receipts"} {
			d.laptop.fails(cli.ExitRefused, "your passport is closed", strings.Fields(command)...)
		}
		if left := d.places(d.old) + d.places(d.next); left != 0 {
			t.Errorf("the vaults have %d places", left)
		}
		saved := map[string]string{}
		copies, _ := filepath.Glob(d.phone.file("last*.zip"))
		for _, path := range copies {
			for name, content := range d.unzip(path) {
				saved[name] = content
			}
		}
		receipts := strings.Count(saved["dcann.copy/grants/"+string(d.grant.name)+".json"], `"eyJ`) - 1
		if saved["purchases/late"] != "late" || saved["purchases-2/2026.json"] != "shoes" || receipts != 3 {
			t.Errorf("her copies have %d receipts, and %.40q", receipts, saved)
		}
	})
}
