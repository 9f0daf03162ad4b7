// Tests downloading a copy of all data, and moving with that copy away from a dead vault.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ZipWriter } from '../../../../internal/apps/webwallet/page/model/zip-writer.js';
import { readZip } from '../../../../registry/client/js/zip.js';
import { check, phone, test, until, world } from '../lib/index.mjs';
import { filesUnder, saved, says } from './steps-grants.mjs';
import { damage, grantOne, withTerminal } from './steps-move.mjs';
import { complains, press, shows, visit } from './steps-passport.mjs';

const indexName = 'dcann.copy/index.json';

/** A ZIP file with the entries of another, as edit changes them. It gets their texts by name. */
async function edited(zip, edit) {
  const entries = {};
  for (const entry of await readZip(new Blob([zip]))) entries[entry.name] = await new Response(entry.stream()).text();
  const writer = new ZipWriter();
  for (const [name, text] of Object.entries(edit(entries))) await writer.add(name, new Blob([text]), new Date());
  return Buffer.from(await writer.finish().arrayBuffer());
}

async function chooseCopy(p, buffer) {
  await visit(p, '#/data', 'My data');
  await visit(p, '#/move-vault/copy', 'Move with my copy');
  await p.page.getByLabel('Your copy').setInputFiles({ name: 'copy.zip', mimeType: 'application/zip', buffer });
  await press(p, 'Continue');
}

test('her vault dies, she moves with her copy, and the old permissions end when it is back', async () => {
  const p = await phone();
  const { id, terminal, put, files } = await withTerminal(p, 'dead');
  const hers = { 'a:b.txt': 'colon', 'A:b.txt': 'capital', '2026/nul.txt': 'device', 'z.txt': 'last' };
  for (const [name, text] of Object.entries({ ...hers, 'damaged.txt': 'damaged before the copy' })) { await put(name, text); }
  damage('vault', 'damaged before the copy');
  const kept = await grantOne(p)
  const unticked = await grantOne(p)
  const revoked = await grantOne(p);

  await visit(p, '#/safety', 'Safety');
  await says(p, 'You have not downloaded a copy');
  const path = await saved(p, 'Download everything');
  await complains(p, 'could not be read: purchases/damaged.txt');
  const zip = readFileSync(path);
  const index = JSON.parse(execFileSync('unzip', ['-p', path, indexName]));
  assert.deepEqual(index.strands[0].files.map((file) => file.entry).sort(),
    ['purchases/2026/_nul.txt', 'purchases/A_b.txt', 'purchases/z.txt', 'purchases~2/a_b.txt']);
  assert.deepEqual(index.passport, id);
  assert.deepEqual(index.strands[0].missing, ['damaged.txt']);
  assert.equal(index.grants.length, 3);
  await visit(p, '#/data', 'My data');
  await visit(p, '#/safety', 'Safety');
  await says(p, 'Age of your last copy');
  await check(p.page, 'safety-copy');

  // After the copy, the holder gives one more permission here, and revokes one on her other device.
  const later = await grantOne(p);
  await says(p, 'Shared with 1 company'); // the screen has read the holder's grants
  await p.page.route(`${world.vault.url}/**`, (route) => route.abort()); // so that this browser does not hear of the end
  await terminal(`grant revoke ${revoked}`);
  await world.vault.stop();

// A bad copy is refused before anything reaches the new vault.
const sent = p.requests.length;
  const cases = [
    { bad: Buffer.from('no ZIP'), complaint: 'not a copy of your data' },
    { bad: zip.subarray(0, -30), complaint: 'it is incomplete' },
    { bad: await edited(zip, (all) => ({ ...all, 'purchases/z.txt': 'lost' })), complaint: '“purchases/z.txt” is damaged' },
    { bad: await edited(zip, (all) => ({ ...all, 'purchases/..\\..\\x': '' })), complaint: 'an entry that no copy has' },
    { bad: await edited(zip, (all) => ({ ...all, [indexName]: all[indexName].replace(id, world.shop.id) })), complaint: 'another passport' },
    { bad: await edited(zip, (all) => ({ ...all, [indexName]: all[indexName].replace('"z.txt"', '"../z"') })), complaint: 'index.json” is damaged' },
  ];
  for (const { bad, complaint } of cases) {
    await chooseCopy(p, bad);
    await complains(p, complaint);
  }
  assert.ok(!p.requests.slice(sent).some((r) => r.url().startsWith(world.vault2.url)), 'a bad copy has reached the new vault');

  // The holder has unpacked the copy, and packed its folder again.
  const inFolder = (all) => Object.fromEntries(Object.entries(all).map(([name, text]) => [`x/${name}`, text]));
  await chooseCopy(p, await edited(zip, inFolder));
  await p.page.getByLabel('Vault Two').check();
  await press(p, 'Continue');
  await says(p, '1 folder · 4 files');
  await says(p, 'could not be read: purchases/damaged.txt');
  assert.equal(await p.page.getByRole('checkbox', { checked: false }).count(), 4);
  for (const name of [kept, later, revoked]) await p.page.locator(`input[value=${name}]`).check();
  await check(p.page, 'move-copy');
  await press(p, 'Move now');
  await shows(p, 'You have moved to Vault Two');
  await says(p, 'these companies cannot learn that you have moved to Vault Two');
  await check(p.page, 'move-copy-done');
  assert.deepEqual(await files(), hers);
  const successors = await p.page.locator('main li .code').allInnerTexts();
  const reads = async () => {
    const results = await Promise.allSettled(successors.map((name) => filesUnder(name, world.vault2)));
    return results.filter(({ status }) => status === 'fulfilled').length;
  };
  assert.equal(await reads(), 3);

  await world.vault.start();
  await p.page.unrouteAll({ behavior: 'wait' });
  await visit(p, '#/data', 'My data');
  await until('the successor of the revoked grant to end', async () => (await reads()) === 2);
  const moreCases = [{ name: kept, reason: 'replaced' }, { name: later, reason: 'replaced' }, { name: unticked, reason: 'revoked' }];
  for (const { name, reason } of moreCases)
    { await until(`an old grant to be ${reason}`, () => filesUnder(name).then(() => false, (error) => error.reason === reason)); }
  await visit(p, '#/move-vault', 'Move to another vault');
  await says(p, 'Vault One still has folders that have moved to Vault Two');
});

test('the browser and the command line each take the copy of the other', async () => {
  const p = await phone();
  const { terminal, put, files } = await withTerminal(p, 'both');
  const hers = { 'a:b.txt': 'colon', 'A:b.txt': 'capital', '2026/caf\u00e9%20.txt': 'x'.repeat(5000), 'empty.txt': '' };
  for (const [name, text] of Object.entries(hers)) await put(name, text);
  const grant = await grantOne(p);
  copyFileSync(await saved(p, 'Download everything'), join(world.dir, 'browser.zip'));
  await terminal('vault export first.zip');
  const [ofBrowser, ofTerminal] = ['browser.zip', 'first.zip'].map((name) =>
    JSON.parse(execFileSync('unzip', ['-p', join(world.dir, name), indexName])));
  assert.deepEqual({ ...ofBrowser, made: '' }, { ...ofTerminal, made: '' });

  await world.vault.stop();
  await terminal(`strand move purchases --to ${world.vault2.id} --from-copy browser.zip --grant ${grant} --yes`);
  assert.deepEqual(await files(), hers);

  await terminal('vault export second.zip');
  await world.vault2.stop();
  await world.vault.start();
  await chooseCopy(p, readFileSync(join(world.dir, 'second.zip')));
  await p.page.getByLabel('Vault One').check();
  await press(p, 'Continue');
  await p.page.getByRole('checkbox').check();
  await press(p, 'Move now');
  await shows(p, 'You have moved to Vault One');
  assert.deepEqual(await files(), hers);
  const successor = await p.page.locator('main li .code').innerText();
  const shared = await filesUnder(successor);
  const { content } = await shared.get('a:b.txt');
  assert.equal(await content.text(), 'colon');
});
