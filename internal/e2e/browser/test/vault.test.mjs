// Tests a change of vault, a dead vault, and a restored one.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { dropResponse } from '../lib/http.mjs';
import { check, dcann, phone, test, until, world } from '../lib/index.mjs';
import { addFolder, filesUnder, says, upload } from './steps-grants.mjs';
import { grantOne } from './steps-move.mjs';
import { answer, begin, comeBack, complains, follow, press, shows, visit } from './steps-passport.mjs';

test('she changes her vault, is interrupted twice, and the shop reads on', async () => {
  const p = await phone();
  await begin(p);
  await addFolder(p, 'Purchases');
  await upload(p, ['a.json', '{"Shoes":38}'], ['b.json', '{"Socks":2}']);
  const unwanted = await grantOne(p, { detail: { life: 'P1D' } });
  await p.page.goto(world.shop.url);
  await follow(p, 'Connect your passport');
  await comeBack(p);
  await press(p, 'Yes, allow');
  await p.page.getByText('You have spent €40.00').waitFor();
  const shop = p.page.url();

  await p.open('#/move-vault');
  await comeBack(p);
  await p.page.getByLabel('Vault Two').check();
  await check(p.page, 'move-vault');
  await press(p, 'Continue');
  await says(p, '1 folder · 2 files');
  await p.page.locator(`input[value=${unwanted}]`).uncheck();
  await check(p.page, 'move-vault-confirm');
  await p.page.route(`${world.vault2.url}/s/*/b.json`, (route) => route.abort(), { times: 1 });
  await press(p, 'Move now');
  await complains(p, 'The vault does not answer');
  await p.page.reload();
  await comeBack(p);
  await says(p, 'Your folders are still at Vault One');
  await check(p.page, 'move-vault-resume');

  // The shop adds a file during the copy. Then the deposit of the successor fails.
  const tab = await p.context.newPage();
  await p.page.route(`${world.vault2.url}/s/*/b.json`, async (route) => {
    await tab.goto(shop);
    await tab.getByRole('button', { name: 'Buy Coffee beans' }).click();
    await tab.getByText('You have spent €54.50').waitFor();
    await tab.close();
    await route.continue();
  }, { times: 1 });
  await p.page.route(`${world.vault2.url}/dcann/grants`, dropResponse, { times: 1 });
  await press(p, 'Finish the move');
  await complains(p, 'The vault does not answer');
  await p.page.reload();
  await comeBack(p);
  await says(p, 'Your folders are at Vault Two');
  await press(p, 'Finish the move');
  await shows(p, 'You have moved to Vault Two');
  await check(p.page, 'move-vault-done');

  await visit(p, `#/company/${world.shop.id}`, 'Corner Shop');
  await says(p, 'Current (1)');
  await assert.rejects(filesUnder(unwanted), { reason: 'revoked' });
  await visit(p, '#/looked', 'Who looked');
  await says(p, 'Corner Shop added a file'); // a receipt of the old vault
  await p.page.goto(shop);
  await p.page.getByText('You have spent €54.50').waitFor();
});

test('her vault is restored and she confirms a permission; it dies and she takes the folder out', async () => {
  const vault = world.vault2;
  const flag = (name, value) => vault.command.splice(vault.command.indexOf(name) + 1, 1, value);
  const p = await phone();
  await begin(p, { vault: 'Vault Two' });
  await addFolder(p, 'Purchases');
  await upload(p, ['a.txt', 'hello']);
  const name = await grantOne(p);
  const read = async () => (await filesUnder(name, vault)).get('a.txt');

// A restore from a backup pauses the grant, until the holder confirms it.
const socket = `unix:${join(world.dir, 'vault2.sock')}`;
  await vault.stop();
  flag('--admin', socket);
  await vault.start();
  await dcann(`gate backup --admin ${socket} --to vault2.backup`);
  await vault.stop();
  await dcann('gate restore --data restored vault2.backup');
  flag('--data', join(world.dir, 'restored'));
  await vault.start();
  await assert.rejects(read(), { reason: 'paused' });
  await visit(p, '#/permissions', 'Permissions');
  await says(p, 'Please check (1)');
  await follow(p, 'Corner Shop');
  await says(p, 'was restored from a backup');
  await check(p.page, 'permission-paused');
  await press(p, 'It still holds');
  await says(p, /^Active$/);
  await read();
  await visit(p, '#/looked', 'Who looked');
  await says(p, 'Your vault was restored');
  await says(p, 'order of all 3 receipts');
  assert.equal(await p.page.locator('main .notice').count(), 0);

  await visit(p, '#/permissions', 'Permissions');
  await vault.stop();
  await press(p, 'Take back: Corner Shop');
  await p.page.getByRole('dialog').waitFor();
  await check(p.page, 'take-out');
  await answer(p, 'Cancel');
  await complains(p, 'not taken back yet');
  await visit(p, '#/looked', 'Who looked');
  await says(p, 'Receipts of Vault Two are missing');
  await visit(p, '#/data/purchases', 'Purchases');
  await complains(p, 'The vault does not answer');
  await check(p.page, 'folder-dead');
  await visit(p, '#/permissions', 'Permissions');
  await check(p.page, 'permissions-dead');
  await press(p, 'See how');
  await answer(p, 'Take out of my passport');
  await says(p, 'Nothing here yet');
  await vault.start();
  await until('the vault to refuse the shop', () => read().then(() => false, (error) => error.reason === 'strand-gone'));

  await follow(p, 'Recently deleted');
  await press(p, 'Bring back: Purchases');
  await says(p, 'There is nothing to bring back');
  await visit(p, '#/data/purchases', 'Purchases');
  await says(p, 'a.txt');
  await assert.rejects(read(), { reason: 'revoked' });
});

test('no old permission outlives a revocation or comes back with a move, and leaving deletes at a former vault', async () => {
  const p = await phone();
  async function takeOut(vault) {
    await p.page.route(`${vault.url}/**`, (route) => route.abort());
    await visit(p, '#/data/purchases', 'Purchases');
    await press(p, 'Take out of my passport');
    await answer(p, 'Take out of my passport');
    await shows(p, 'My data');
    await p.page.unrouteAll({ behavior: 'wait' });
  }
  async function renew(name) {
    await visit(p, `#/permissions/${name}`, 'Corner Shop');
    await press(p, 'Renew');
    await answer(p, 'Renew');
  }
  await begin(p, { vault: 'Vault Two' });
  await addFolder(p, 'Purchases');
  const stranded = await grantOne(p); // Vault Two never hears of its end
  await takeOut(world.vault2);
  await addFolder(p, 'Purchases', { vault: 'Vault One' });
  const renewed = await grantOne(p)
  const interrupted = await grantOne(p);

  // A renewal stops after its deposit, so that two grants are live. The holder takes back the newer one.
  await p.page.route(`${world.vault.url}/dcann/grants/${interrupted}?*`, (route) => route.abort(), { times: 1 });
  await renew(interrupted);
  await complains(p, 'The vault does not answer');
  await visit(p, `#/company/${world.shop.id}`, 'Corner Shop');
  await says(p, 'Current (4)');
  const known = [stranded, renewed, interrupted].map((name) => `[href$=${name}]`);
  await p.page.locator(`li:has(a:not(${known})) button`).click();
  await answer(p, 'Keep');
  await says(p, 'Current (2)');
  await assert.rejects(filesUnder(interrupted), { reason: 'revoked' });

  await renew(renewed);
  await p.page.getByText('The permission is renewed').waitFor();
  await visit(p, '#/move-vault', 'Move to another vault');
  await p.page.getByLabel('Vault Two').check();
  await press(p, 'Continue');
  await says(p, 'Permissions to keep');
  assert.equal(await p.page.getByRole('checkbox').count(), 1, 'a revoked or replaced grant is offered');
  await press(p, 'Move now');
  await shows(p, 'You have moved to Vault Two');
  await assert.rejects(filesUnder(stranded, world.vault2), { reason: 'revoked' });
  await visit(p, `#/company/${world.shop.id}`, 'Corner Shop');
  await says(p, 'Current (1)');

  await takeOut(world.vault2);
  await visit(p, '#/leave', 'Close my passport');
  const deleted = p.page.waitForResponse((r) =>
    r.request().method() === 'DELETE' && r.url().startsWith(`${world.vault2.url}/dcann/places/purchases`) && r.ok());
  await press(p, 'Delete and close');
  await answer(p, 'Delete and close');
  await deleted;
  await shows(p, 'Your passport is closed');
});

test('a grant that she revokes while a move is interrupted leaves no successor', async () => {
  const p = await phone();
  await begin(p, { vault: 'Vault One' });
  await addFolder(p, 'Purchases');
  const name = await grantOne(p);

  // The move stops after the deposit of the successor.
  await p.page.route(`${world.vault.url}/dcann/grants/${name}?*`, (route) => route.abort(), { times: 1 });
  const ending = p.page.waitForRequest(`${world.vault.url}/dcann/grants/${name}?*`);
  await visit(p, '#/move-vault', 'Move to another vault');
  await p.page.getByLabel('Vault Two').check();
  await press(p, 'Continue');
  await says(p, 'Permissions to keep');
  await press(p, 'Move now');
  const request = await ending;
  const url = new URL(request.url());
  const successor = url.searchParams.get('successor');
  await complains(p, 'does not answer');

  // Another device, which knows of no successor, revokes the old grant.
  const headers = { authorization: await request.headerValue('authorization') };
  assert.ok((await fetch(url.origin + url.pathname, { method: 'DELETE', headers })).ok);
  await p.page.reload();
  await comeBack(p);
  await press(p, 'Finish the move');
  await shows(p, 'You have moved to Vault Two');
  await assert.rejects(filesUnder(successor, world.vault2), { reason: 'revoked' });
});

test('the wallet repeats an end that her vault has forgotten, tells of lost files, and undoes no edit of another tab', async () => {
  const p = await phone();
  await begin(p, { vault: 'Vault One' });
  await addFolder(p, 'Purchases');
  const ended = await grantOne(p);
await grantOne(p);
  await visit(p, `#/company/${world.shop.id}`, 'Corner Shop');
  await p.page.locator(`li:has(a[href$=${ended}]) button`).click();
  await answer(p, 'Keep');
  await says(p, 'Current (1)');

  await p.page.route(`${world.vault.url}/dcann/holder?*`, async (route) => {
    const response = await route.fetch();
    const { places, grants } = await response.json();
    const lost = [{ from: '2026-03-01T10:00:00Z', to: '2026-03-01T11:00:00Z' }];
    await route.fulfill({ response, json: { places, lost, grants: grants.map((g) => ({ ...g, status: 'live', receipt: '' })) } });
  });
  const again = p.page.waitForRequest((r) => r.method() === 'DELETE');
  await visit(p, '#/data', 'My data');
  await says(p, 'Vault One has gone back to an earlier state');
  assert.equal((await again).url(), `${world.vault.url}/dcann/grants/${ended}`);
  await visit(p, `#/company/${world.shop.id}`, 'Corner Shop');
  await says(p, 'Current (1)');
  await p.page.unrouteAll({ behavior: 'wait' });

  // The form is open while the folder changes behind it.
  await visit(p, '#/data/purchases/edit', 'Edit “Purchases”');
  const stale = await p.page.locator('main form').elementHandle();
  await visit(p, '#/data', 'My data');
  await visit(p, '#/data/purchases/edit', 'Edit “Purchases”');
  await p.page.locator('[name=tags]').fill('shoes');
  await press(p, 'Save');
  await says(p, '#shoes');
  await stale.evaluate((form) => form.ownerDocument.querySelector('main').append(form));
  await p.page.locator('[name=tags]').fill('socks');
  await press(p, 'Save');
  await complains(p, 'changed in another tab or on another device');
});
