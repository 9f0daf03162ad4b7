//go:build e2e

package released_test

import (
	"os/exec"
	"path/filepath"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// This file has the browser wallet's part of the registry sample. Each script named store… runs with a past release's JavaScript,
// and the matching open… script runs with the current code.

// The method browser runs a script in the site's directory, with the browser wallet from the same release as s.Program.
func (s *site) browser(script string, args ...string) {
	s.T.Helper()
	tree, err := filepath.Abs("../../..")
	if s.Program != s.current {
		tree, err = s.release.SourceDir(s.T.Context())
	}
	s.Must(err)
	args = append([]string{"--input-type=module", "--eval", browserWallet + script, tree}, args...)
	node := exec.Command(testkit.ToolPath(s.T, "node"), args...)
	node.Dir = s.Dir
	proc.Output(s.T, node)
}

// browserWallet is the preamble of every script. Its constant "device" holds the keys derived from a passkey with a fixed secret.
const browserWallet = `
import { deepStrictEqual as same } from 'node:assert';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
const [tree, url] = process.argv.slice(1);
const model = ['/apps', '/internal/apps'].map((apps) => tree + apps + '/webwallet/page/model/').find(existsSync);
const client = await import(tree + '/registry/client/js/index.js');
const keys = await client.deriveDeviceKeys(new Uint8Array(32).fill(7));
const device = { decoys: keys.decoys };
for (const use of ['rotation', 'grant', 'auth']) device[use] = await client.fromCryptoKeys(keys[use]);
`

// The constant "wishes" is the preamble of the two scripts below, which store and read the holder's wishes. It fakes only the
// passport and the vault. The fake vault keeps its files in the site's directory. The fake passport has the strand that
// apps/FORMAT.md specifies. The real wallet supplies the key, the format, the strand's name and the file names.
const wishes = `
const vault = { async send(route, { method, body }) {
  const file = 'vault-' + encodeURIComponent(route);
  if (method === 'PUT') writeFileSync(file, new Uint8Array(await new Response(body).arrayBuffer()));
  if (!existsSync(file)) throw Object.assign(new Error('no file ' + route), { status: 404 });
  return { headers: new Headers(), body: new Blob([readFileSync(file)]) };
}, act: (route, call) => vault.send(route, call) };
const session = { device, strands: [{ strand: { id: 'sealed-wishes', provider: 'vault', path: 's/1' } }], exclusive: (name, task) => task() };
(await import(model + 'parties.js')).remember(session, 'gate vault', Infinity, async () => vault);
const { changeWishes, readWishes } = await import(model + 'wishes.js');
`

const (
	storeWishes = wishes + `await changeWishes(session, () => [{ text: 'a bicycle' }], {});`
	openWishes  = wishes + `same(await readWishes(session), [{ text: 'a bicycle' }]);`
)

// storePasskey creates a passport without a recovery sheet, following the steps in apps/FORMAT.md. The holder then has only the
// passkey's user handle and secret.
const storePasskey = `
const registry = new client.Registry(url);
const throwAway = await client.generateKey();
const created = await client.create(throwAway, 'xa', { kind: 'passport', rotation: [throwAway.multikey], keys: [], strands: [] }, []);
await registry.submit(created);
const passport = await client.findPassport(created.id, () => registry);
const draft = new client.Draft({ ...passport.record, rotation: [] }, device.decoys);
draft.addDevice({ rotation: device.rotation.multikey, grant: device.grant.multikey, auth: device.auth.multikey });
await draft.pad();
await registry.submit(await client.update(throwAway, passport, draft.record, []));
writeFileSync('passkey-handle', client.userHandle(created.id));
`

// openPasskey finds the passport of storePasskey from the passkey alone, and adds a recovery sheet.
const openPasskey = `
const registry = new client.Registry(url);
const { sheetOf } = await import(model + 'passport.js');
const read = () => client.findPassport(client.passportOfHandle(readFileSync('passkey-handle')), () => registry);
const passport = await read();
same(sheetOf(passport.record), undefined);
same(passport.record.rotation, [device.rotation.multikey]);
same(passport.record.keys.map((k) => k.key).sort(), [device.grant.multikey, device.auth.multikey].sort());
const sheet = (await client.generateKey()).multikey;
await registry.submit(await client.update(device.rotation, passport, { ...passport.record, rotation: [sheet, ...passport.record.rotation] }, []));
same(sheetOf((await read()).record), sheet);
`
