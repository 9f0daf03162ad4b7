// The registry is restored from a backup, and loses changes of a passport.
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fetchJSON } from '../lib/http.mjs';
import { check, dcann, phone, test, until, world } from '../lib/index.mjs';
import { addFolder, filesUnder, says, upload } from './steps-grants.mjs';
import { grantOne } from './steps-move.mjs';
import { answer, begin, complains, follow, press, reopen, shows, signedIn, typeSheet, visit } from './steps-passport.mjs';

/** @import { Phone } from '../lib/phone.mjs' */

const config = '--config xz/n1/node.yaml';

/** Restarts the node with its operator's socket, and makes a backup. */
async function backUp() {
  await world.xz.stop();
  world.xz.command.splice(world.xz.command.indexOf('--admin'), 2);
  await world.xz.start();
  await until('the backup', () => dcann(`backup ${config} --to xz.backup`).then(() => true));
}

/** Restores the backup, and has the board list the new log. */
async function restore() {
  await world.xz.stop();
  rmSync(join(world.dir, 'xz', 'n1', 'data'), { recursive: true });
  await dcann(`restore ${config} xz.backup`);
  await world.xz.start();

  const file = join(world.dir, 'xz.json');
  const [, key] = await until('the new log', async () => /^log (\S+)/m.exec(await dcann('trust')));
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), logs: [{ key }] }));
  await dcann('zone propose --dir zone --country xz.json --decision 2 --reason restore --out second.json');
  for (const member of ['a', 'b']) {
    await dcann(`zone sign --dir zone --zone-root zone/1.root.json --key ${member}.pem second.json`);
  }
  await dcann('zone publish --dir zone --key online.pem second.json');
  await world.xz.stop(); // it reads the zone at its start
  await world.xz.start();
}

/** @param {string} id */
async function atHost(id) {
  const host = world.wallet.url.replace('dcann-wallet.', '');
  return fetchJSON(`${host}/v1/records/${id}?consistency=linearizable`);
}


/** @type {(p: Phone, sheet: import('./steps-passport.mjs').Sheet) => Promise<void>} */
async function addDevice(p, sheet) {
  await p.open('#/add-device');
  await typeSheet(p, sheet);
  await press(p, 'Create a passkey');
  await signedIn(p);
}

test('she repairs her passport after a restore, and the stolen key stays out', async () => {
  const p = await phone()
  const tablet = await phone()
  const second = await phone()
  const stranded = await phone();
  const sheet = await begin(p);
  await addFolder(p, 'Purchases');
  const kept = await grantOne(p)
  const revoked = await grantOne(p);
  await addDevice(tablet, sheet);
  await tablet.page.goto('about:blank');
  writeFileSync(join(world.dir, 'repair.txt'), `${sheet.id}\n${sheet.words.join(' ')}\n`);
  await dcann('wallet recover --keep-keys --yes --undo none repair.txt', { wallet: 'stolen-laptop' });
  const secondSheet = await begin(second);
  await second.page.goto('about:blank');
  await backUp();

  // The backup lacks the removal of the holder's stolen laptop, and a folder. Of a second passport, it lacks a device and its folder.
  await visit(p, '#/safety', 'Safety');
  await press(p, 'That was me');
  await answer(p, 'That was me');
  await says(p, 'No change to your passport needs your attention');
  await p.page.getByRole('button', { name: /^Remove the device/ }).last().click();
  await answer(p, 'Remove');
  await shows(p, 'Your passport is up to date');
  await addFolder(p, 'Letters');
  await upload(p, ['letter.txt', 'Dear Alice']);
  const before = await atHost(sheet.id);
  await addDevice(stranded, secondSheet);
  await Promise.all([addFolder(stranded, 'Notes', { vault: 'Vault One' }), answer(stranded, 'Yes, that is all')]);
  await restore();

  await until('the host to miss the changes', async () => (await atHost(sheet.id)).lost);
  await reopen(p);
  await shows(p, 'Repair your passport');
  await says(p, 'Device removed');
  await says(p, 'Added at Vault One: Letters');
  assert.equal(await p.page.getByText('Was this you?').count(), 0);
  await check(p.page, 'repair');

  await reopen(tablet);
  await says(tablet, 'This browser has not seen the lost changes');
  await check(tablet.page, 'repair-elsewhere');
  await visit(tablet, '#/add-device', /./);
  await typeSheet(tablet, sheet);
  await complains(tablet, 'Repair it on a device that you already use');

  await visit(p, `#/permissions/${revoked}`, /Corner Shop/);
  await check(p.page, 'repair-revoke');
  await press(p, 'Take this permission back');
  await says(p, 'has ended for good');
  await p.page.getByRole('dialog').press('Escape'); // the shop keeps its other permission

  // The thief takes the number of a lost change, and throws the holder's devices out.
  await dcann('key new --out thief.pem');
  await dcann('passport rotate --yes --proof-wait 0 --rotation thief.pem', { wallet: 'stolen-laptop' });
  await follow(p, 'Repair it');
  await says(p, 'a thief may be using a device');
  await check(p.page, 'repair-theft');
  await press(p, 'Sign them again');
  await shows(p, 'Your passport is complete');
  await check(p.page, 'repair-done');
  assert.deepEqual((await atHost(sheet.id)).record, before.record);

  await until('the vault to take the repair', () => filesUnder(kept));
  await assert.rejects(filesUnder(revoked), { reason: 'revoked' });
  await reopen(p);
  await visit(p, '#/data/letters', 'Letters');
  await says(p, 'letter.txt');

  // A device that the restored passport does not list begins with the sheet.
  await reopen(stranded);
  await says(stranded, 'Begin with your recovery sheet');
  await check(stranded.page, 'repair-sheet');
  await follow(stranded, 'Use my recovery sheet');
  await typeSheet(stranded, secondSheet);
  await press(stranded, 'Create a passkey');
  await says(stranded, 'Added at Vault One: Notes');
  await press(stranded, 'Sign them again');
  await shows(stranded, 'Your passport is complete');
  assert.equal((await atHost(secondSheet.id)).record.rotation.length, 2);
});
