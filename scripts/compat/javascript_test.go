package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/released"
)

// listExports prints the exports of a module, and the methods of its classes with those that they inherit.
const listExports = `
for (const [name, value] of Object.entries(await import(process.argv[1]))) {
  console.log(name);
  if (typeof value !== 'function') continue;
  for (let level = value; level?.prototype; level = Object.getPrototypeOf(level)) {
    for (const member of Object.getOwnPropertyNames(level)) console.log(name + '.' + member);
    for (const member of Object.getOwnPropertyNames(level.prototype)) console.log(name + '.prototype.' + member);
  }
}`

// TestJavaScriptAPI fails on each export of a released client that this tree lacks at the same place.
func TestJavaScriptAPI(t *testing.T) {
	compared := 0
	for _, release := range needReleases(t) {
		for _, index := range []string{"scripts/interop/client/index.js", "registry/client/js/index.js"} {
			before := filepath.Join(tree(t, release), index)
			if _, err := os.Stat(before); err != nil {
				continue
			}
			now := exports(t, filepath.Join(root, index))
			gone := slices.DeleteFunc(exports(t, before), func(name string) bool { return slices.Contains(now, name) })
			if compared++; len(gone) > 0 {
				t.Errorf("programs written against %s of %s break. Keep these, and mark them as deprecated: %s", index, release, gone)
			}
		}
	}
	if compared == 0 {
		t.Error("no release has a client in JavaScript")
	}
}

func exports(t *testing.T, file string) []string {
	t.Helper()
	file, err := filepath.Abs(file)
	if err != nil {
		t.Fatal(err)
	}
	out, err := output(exec.CommandContext(t.Context(), "node", "--input-type=module", "--eval", listExports, file))
	if err != nil || out == "" {
		t.Fatalf("%s exports nothing, or Node.js is missing: %v", file, err)
	}
	return strings.Fields(out)
}

// reopenWishes seals wishes with the page and the client of one tree, and opens them with those of another.
const reopenWishes = `
import { existsSync } from 'node:fs';
const walletOf = (tree) => ['/internal/apps/webwallet', '/internal/webwallet'].map((dir) => tree + dir).find(existsSync);
const [old, now] = await Promise.all(process.argv.slice(1).map(async (tree) => ({
  ...await import(walletOf(tree) + '/page/model/wishes.js'),
  ...await (await import(tree + '/registry/client/js/index.js')).deriveDeviceKeys(new Uint8Array(32).fill(7)),
})));
console.log(JSON.stringify(await now.unseal(now.decoys, await old.seal(old.decoys, [{ text: 'a bicycle' }]))));`

func TestSealedWishesOpen(t *testing.T) {
	releases := needReleases(t)
	now, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	first := slices.IndexFunc(releases, func(r released.Release) bool { return r.String() == "6aaaf98" })
	for _, release := range releases[first:] {
		out, err := output(exec.CommandContext(t.Context(), "node", "--input-type=module", "--eval", reopenWishes, tree(t, release), now))
		if err != nil || strings.TrimSpace(out) != `[{"text":"a bicycle"}]` {
			t.Errorf("the wishes that %s has sealed open as %q: %v", release, out, err)
		}
	}
}
