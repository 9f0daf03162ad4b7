package main

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

// The version is the commit's highest semantic-version tag, or else a Go pseudo-version. The steps run in order in one
// repository. COMMIT stands for the commit's short hash, and inPackage is the version of the Linux packages.
func TestVersionIsDerivedFromGitTags(t *testing.T) {
	dir := t.TempDir()
	steps := []struct{ git, want, inPackage string }{
		// Without a commit there is no version, and release.identify must fail.
		{"init", "", ""},
		{"commit --allow-empty -m first", "v0.0.0-20260102030405-COMMIT", "0.0.0~20260102030405.COMMIT"},
		{"tag nightly", "v0.0.0-20260102030405-COMMIT", "0.0.0~20260102030405.COMMIT"},
		{"tag v1.10.0-rc.1", "v1.10.0-rc.1", "1.10.0~rc.1"},
		{"tag v1.10.0", "v1.10.0", "1.10.0"},
		{"tag v1.9.0", "v1.10.0", "1.10.0"},
		{"commit --allow-empty -m second", "v1.10.1-0.20260102030405-COMMIT", "1.10.1~0.20260102030405.COMMIT"},
	}

	for _, step := range steps {
		c := exec.Command("git", strings.Fields("-c user.name=test -c user.email=test@example.org "+step.git)...)
		c.Dir = dir
		c.Env = []string{"GIT_COMMITTER_DATE=2026-01-02T05:04:05+02:00"}
		if _, err := output(c); err != nil {
			t.Fatal(err)
		}
		var r release
		if err := r.identify(dir); (err != nil) != (step.want == "") {
			t.Fatalf("identify after git %s: got the error %v, want the version %q", step.git, err, step.want)
		} else if err != nil {
			continue
		}

		got := strings.ReplaceAll(r.version+" "+packageVersion(r.version), r.commit[:12], "COMMIT")
		if want := step.want + " " + step.inPackage; got != want {
			t.Errorf("after git %s: got %s, want %s", step.git, got, want)
		}
	}

	// An explicit version must be canonical: a "v", three numbers, and no build metadata or other text.
	for _, version := range []string{"1.2.3", "v1.2", "v1.2.3+x", "v1.2.3 -X main.other=x"} {
		if r := (release{version: version}); r.identify(dir) == nil {
			t.Errorf("--version %q is accepted, want an error", version)
		}
	}
}

// The Windows archive has the program as dcann.exe and the documents, but no man pages.
func TestWindowsZipContainsBinaryAndDocs(t *testing.T) {
	r := release{out: t.TempDir(), version: "v1.2.3"}
	files := []file{text("bin/dcann", []byte("MZ")), text("share/man/man1/dcann.1.gz", nil), text(docDir+"docs/reference/cli.md", nil)}
	if err := r.writeZip(target{"windows", "arm64"}, files); err != nil {
		t.Fatal(err)
	}
	z, err := zip.OpenReader(filepath.Join(r.out, "dcann_1.2.3_windows_arm64.zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()

	if program, err := fs.ReadFile(z, "dcann.exe"); string(program) != "MZ" || len(z.File) != 2 || z.File[1].Name != "docs/reference/cli.md" {
		t.Errorf("%d files, and dcann.exe is %q, %v, want the program and one page", len(z.File), program, err)
	}
}

// npm's own tarball has file modes that depend on the umask, and is not sorted by path.
func TestNPMTarballHasFixedFileModesAndOrder(t *testing.T) {
	r := release{out: t.TempDir()}
	packed, err := r.tar([]file{{path: "package/index.js", mode: 0o600}, {path: "package/bytes.js", mode: 0o700}})
	if err != nil {
		t.Fatal(err)
	}
	if err := r.write("packed.tgz", compress(packed, gzip.BestSpeed)); err != nil {
		t.Fatal(err)
	}

	files, err := readTarball(filepath.Join(r.out, "packed.tgz"))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, f := range files {
		got = append(got, fmt.Sprintf("%s %o", f.path, f.mode))
	}

	if want := []string{"package/bytes.js 644", "package/index.js 644"}; !slices.Equal(got, want) {
		t.Errorf("the files are %q, want %q", got, want)
	}
}

// The importer's tarball must work alone: without the client's tarball, a checkout or a network.
func TestImporterRunsFromItsTarball(t *testing.T) {
	r := release{work: t.TempDir(), out: t.TempDir()}
	run := func(dir, script string) string {
		t.Helper()
		shell := exec.Command("bash", "-euo", "pipefail", "-c", script, "bash", r.source())
		shell.Dir = dir
		printed, err := output(shell)
		if err != nil {
			t.Fatal(err)
		}
		return printed
	}
	run("../..", `mkdir "$1"; tar -cf - --exclude node_modules LICENSE apps/importer registry/client/js | tar -C "$1" -xf -`)
	if err := r.writeNPM("v1.2.3"); err != nil {
		t.Fatal(err)
	}

	got := run(r.out, `echo '{}' >package.json
		npm install --offline --no-audit --no-fund ./dcann-importer-1.2.3.tgz >&2
		ls node_modules/@dcann/importer/{LICENSE,registry/client/js/lib/licences/scure/base/LICENSE} >&2

		echo 'import { readExport, Refusal } from "@dcann/importer"
			await readExport([new Blob([])]).catch((error) => console.log(error instanceof Refusal))' | tee use.mts >use.mjs
		node "$1/registry/client/js/node_modules/typescript/bin/tsc" --strict --noEmit --module nodenext --target es2024 use.mts >&2
		node use.mjs

		printf 'Date,Description,Amount\n03/02/2026,Bakery,4.20\n' >card.csv
		node_modules/.bin/dcann-import card.csv --out records --date-order dmy --currency GBP --sign spent >&2
		cat records/transaction/2026-02.*`)
	if !strings.HasPrefix(got, "true\n") || !strings.Contains(got, `"-4.20"`) {
		t.Errorf("got %q, want a Refusal for an empty file, and the record of the payment", got)
	}
}

// In the test page, links [4] and [5] lead to files that are not packaged, so only they must be rewritten.
func TestLinksToUnpackagedFilesPointToRepository(t *testing.T) {
	r := release{work: t.TempDir(), commit: "abc"}
	if err := os.CopyFS(r.source(), fstest.MapFS{
		"README.md":              {},
		"docs/deploy/rules.yaml": {},
		"docs/a.md":              {Data: []byte("[1](../README.md#x) [2](#y) [3](https://example.org) [4](deploy/rules.yaml) [5](../b/c.md#z)")},
	}); err != nil {
		t.Fatal(err)
	}

	files, err := r.documents()
	if err != nil {
		t.Fatal(err)
	}
	const there = homepage + "/blob/abc/"
	want := "[1](../README.md#x) [2](#y) [3](https://example.org) [4](" + there + "docs/deploy/rules.yaml) [5](" + there + "b/c.md#z)"
	if got := string(files[1].content); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The packages' units and scripts refer to manual pages by their installed paths, so every page must be shipped.
func TestReleaseIncludesEveryManualPage(t *testing.T) {
	r := release{work: t.TempDir(), commit: "abc"}
	if err := os.CopyFS(r.source("docs"), os.DirFS("../../docs")); err != nil {
		t.Fatal(err)
	}
	files, err := r.documents()
	if err != nil {
		t.Fatal(err)
	}

	err = fs.WalkDir(os.DirFS(r.source()), "docs", func(page string, _ fs.DirEntry, err error) error {
		isPage := func(f file) bool { return f.path == docDir+page }
		if strings.HasSuffix(page, ".md") && !slices.ContainsFunc(files, isPage) {
			t.Errorf("a release lacks %s: add its folder to copied", page)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestSwaggerUILicenceNoticesAreFound(t *testing.T) {
	var c component
	if err := c.readNotices([]string{filepath.Join("../..", swaggerUI)}); err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(c.licences, " "); !strings.Contains(got, "Apache-2.0") || !strings.Contains(got, "MIT") {
		t.Errorf("got the licences %s, want Apache-2.0, and MIT for its libraries", got)
	}
}

func TestBundledNPMPackagesHaveLicenceNotices(t *testing.T) {
	r := release{work: t.TempDir()}
	for _, dir := range bundleDirs {
		if err := os.CopyFS(r.source(dir), os.DirFS(filepath.Join("../..", dir))); err != nil {
			t.Fatal(err)
		}
	}
	lock, err := os.ReadFile(filepath.Join("../..", pageLock))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(r.source(), fstest.MapFS{pageLock: {Data: lock}}); err != nil {
		t.Fatal(err)
	}

	all, err := r.pageComponents()
	if err != nil {
		t.Fatal(err)
	}
	authors := map[string]string{
		"@noble/curves": "Paul Miller", "@noble/hashes": "Paul Miller", "@scure/base": "Paul Miller", "uqr": "Project Nayuki",
	}
	if len(all) != len(authors) {
		t.Errorf("got %d packages, want %d", len(all), len(authors))
	}
	for _, c := range all {
		if !slices.Equal(c.licences, []string{"MIT"}) || !strings.Contains(string(c.notices), authors[c.path]) {
			t.Errorf("%s has the licences %v and the notice %q, want MIT and %q", c.path, c.licences, c.notices, authors[c.path])
		}
	}
}

func TestModuleWithoutLicenceIsRefused(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "LICENSE"), []byte("All rights reserved.\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := new(component).readNotices([]string{dir}); err == nil {
		t.Error("a text that permits nothing counts as a licence")
	}
	var own component
	if err := own.readNotices([]string{"../.."}); err != nil || strings.Join(own.licences, " ") != licence {
		t.Errorf("this project has the licences %v, %v, want %s", own.licences, err, licence)
	}
}

// In a man page, a leading dot, apostrophes, hyphens, backslashes and non-ASCII characters need escapes.
func TestRoffEscapesHelpText(t *testing.T) {
	if got, want := roff(".so /etc/x\n'a' --b \\n…"), `\&.so /etc/x`+"\n"+`\(aqa\(aq \-\-b \en\[u2026]`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The package must refuse to install while the shared user "dcann" owns a server's files. The package runs each server as its own
// user, which could not open those files, so the server would not start. Shell functions fake the user management commands.
func TestPreinstallScriptFailsIfServersShareAUnixUser(t *testing.T) {
	const fakes = `getent() { case " $KNOWN " in *" $2 "*) ;; *) return 2 ;; esac; }
		groupadd() { :; }
		useradd() { for name; do :; done; echo "created $name"; }
		stat() { case " $SHARED " in *" ${4##*/} "*) echo dcann ;; *) return 1 ;; esac; }
	`
	const all = "dcann dcann-connector dcann-gate dcann-wallet"

	for name, c := range map[string]struct {
		users, shared string // users: the existing users; shared: the servers whose directories dcann owns
		list          string // the content of the file "shared-user"
		refused       string // the servers that the refusal must name
		created       string
	}{
		"a new machine":                 {},
		"a node without a package":      {users: "dcann", shared: "dcann"},
		"a user for each server":        {users: all, shared: "dcann"},
		"only the node is listed":       {users: all, list: "dcann\n"},
		"two servers are listed":        {users: all, list: "dcann-wallet\ndcann-gate\ndcann\n", refused: "dcann-wallet dcann-gate"},
		"before 0.8.0":                  {users: "dcann", shared: "dcann dcann-gate", refused: "dcann-gate", created: "dcann-gate"},
		"before 0.8.0, after the steps": {users: "dcann dcann-gate", shared: "dcann"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if c.list != "" {
				if err := os.WriteFile(filepath.Join(dir, "shared-user"), []byte(c.list), 0o644); err != nil {
					t.Fatal(err)
				}
			}

			cmd := exec.Command("sh", "-c", fakes+strings.NewReplacer("@USERS@", all, "/etc/dcann", dir).Replace(beforeInstall))
			cmd.Env = append(os.Environ(), "KNOWN="+c.users, "SHARED="+c.shared)
			out, err := cmd.CombinedOutput()

			if c.refused == "" && (err != nil || len(out) > 0) {
				t.Errorf("got %v and %q, want a silent success", err, out)
			}
			if c.refused != "" && (err == nil || !bytes.Contains(out, []byte("for server in "+c.refused+"; do"))) {
				t.Errorf("got %v and %q, want a refusal with the steps for %s", err, out, c.refused)
			}
			if c.created != "" && !bytes.Contains(out, []byte("created "+c.created+"\n")) {
				t.Errorf("got %q, want the user %s created", out, c.created)
			}
		})
	}
}

func TestLibraryVersionIsDerivedFromReleaseVersion(t *testing.T) {
	r := release{work: t.TempDir(), commit: "abcdef0123456789", time: time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC)}
	manifest := fstest.MapFS{"registry/client/js/package.json": {Data: []byte(`{"version": "0.19.0"}`)}}
	if err := os.CopyFS(r.source(), manifest); err != nil {
		t.Fatal(err)
	}

	for version, want := range map[string]string{
		"v0.19.0":                                    "v0.19.0",
		"v0.19.0-rc.1":                               "v0.19.0-rc.1",
		"v0.0.0-20270102030405-abcdef012345":         "v0.19.0-0.20270102030405-abcdef012345",
		"v0.18.1-0.20270102030405-abcdef012345":      "v0.19.0-0.20270102030405-abcdef012345",
		"v0.19.0-rc.1.0.20270102030405-abcdef012345": "v0.19.0-rc.1.0.20270102030405-abcdef012345",
	} {
		r.version = version
		if got, err := r.libraryVersion(); got != want || err != nil {
			t.Errorf("%s: got %s, %v, want %s", version, got, err, want)
		}
	}
}
