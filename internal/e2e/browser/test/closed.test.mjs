// A provider closes its record, while its gate still runs.
import assert from 'node:assert/strict';
import { dcann, phone, test, until } from '../lib/index.mjs';
import { freePorts, startVault } from '../lib/world.mjs';
import { addFolder, choose, says, upload } from './steps-grants.mjs';
import { begin, comeBack, complains, visit } from './steps-passport.mjs';

test('she reaches her files at a provider that has closed its record, and stores no more there', async () => {
  const p = await phone();
  const vault = await startVault('closing', 'Closing Vault', 'xz', ...await freePorts(1));
  const host = (path) => p.page.evaluate(async (url) => {
    const response = await fetch(url);
    return `${response.status} ${await response.text()}`;
  }, path);
  const isListed = async () => {
    const providers = await host('/providers.json');
    return providers.includes(vault.id);
  };
  await p.open();
  await until('the host to list the vault', isListed);
  await begin(p, { vault: 'Closing Vault' });
  await addFolder(p, 'Purchases');
  await upload(p, ['a.txt', 'hello']);

await dcann(`org deactivate --key ${vault.rotation} ${vault.id}`);
  await until('the host to drop the vault', async () => {
    if (await isListed()) return false;
    const record = await host(`/v1/records/${vault.id}`);
    return record.includes('"deactivated"');
  });
  await p.open();
  await comeBack(p);
  await visit(p, '#/data/purchases', 'Purchases');
  await says(p, 'a.txt');
  await choose(p, ['b.txt', 'secret']);
  await complains(p, 'not accredited at present');
  assert.equal(await p.page.locator('main a[href*="/file/"]').count(), 1);
});
