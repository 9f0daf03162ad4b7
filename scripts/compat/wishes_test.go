//go:build e2e

package compat

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/released"
)

// reopenWishes stores a wish with the browser's wallet of one tree, and reads it with that of another. Only the passport
// and the vault are stand-ins, so the key, the format and the names of the strand and the file are the wallet's own. The
// passport has the strand that registry/FORMAT.md names.
const reopenWishes = `
import { existsSync } from 'node:fs';
const files = new Map();
const vault = { async send(route, { method, body }) {
  if (method === 'PUT') files.set(route, body);
  if (!files.has(route)) throw Object.assign(new Error('no file ' + route), { status: 404 });
  return { headers: new Headers(), body: files.get(route) };
} };
const [writer, reader] = await Promise.all(process.argv.slice(1).map(async (tree) => {
  const model = ['/internal/apps/webwallet', '/internal/webwallet'].map((dir) => tree + dir).find(existsSync) + '/page/model/';
  const { deriveDeviceKeys, fromCryptoKeys } = await import(tree + '/registry/client/js/index.js');
  const { auth, decoys } = await deriveDeviceKeys(new Uint8Array(32).fill(7));
  const session = {
    device: { auth: await fromCryptoKeys(auth), decoys },
    strands: [{ strand: { id: 'sealed-wishes', provider: 'vault', path: 's/1' } }],
    exclusive: (name, task) => task(),
  };
  (await import(model + 'parties.js')).remember(session, 'gate vault', Infinity, async () => vault);
  return { session, ...await import(model + 'wishes.js') };
}));
await writer.changeWishes(writer.session, () => [{ text: 'a bicycle' }], {});
console.log(JSON.stringify(await reader.readWishes(reader.session)));`

// TestSealedWishesOpen fails if today's wallet in a browser does not find the wishes that a release has put into a vault.
// The wishes of the command line are in the wallet directory: see TestOffersAndWishesOpen in scripts/released.
func TestSealedWishesOpen(t *testing.T) {
	t.Parallel()
	releases := released.All()
	now, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	first := slices.IndexFunc(releases, func(r released.Release) bool { return r.String() == "6aaaf98" })
	for _, release := range releases[first:] {
		out, err := proc.Check(t.Context(), exec.Command("node", "--input-type=module", "--eval", reopenWishes, tree(t, release), now))
		if err != nil || strings.TrimSpace(out) != `[{"text":"a bicycle"}]` {
			t.Errorf("the wishes that %s has stored are read as %q: %v", release, out, err)
		}
	}
}
