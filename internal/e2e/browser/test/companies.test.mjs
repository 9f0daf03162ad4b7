// Tests the list of permissions by company, pictures that cannot be shown, and installing the wallet on a home screen.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { check, phone, test, world } from '../lib/index.mjs';
import { addFolder, filesUnder, requestLink, says, upload, waitForGrant } from './steps-grants.mjs';
import { grantOne } from './steps-move.mjs';
import { answer, begin, comeBack, complains, follow, press, shows, visit } from './steps-passport.mjs';

const question = 'Corner Shop asks for your data';

test('a company has one row; a narrower yes ends the first; she is told what remains, and one button ends all', async () => {
  const p = await phone();
  const revoked = (name, vault) => assert.rejects(filesUnder(name, vault), { reason: 'revoked' });
  /** Approves a request of the shop for one folder, and returns the grant's name. `notice` must appear on the consent screen, `detail` changes the request, and `days` shortens the grant. */
  async function yes(folder, { notice, detail, days } = {}) {
    await visit(p, await requestLink({ detail }), question);
    if (notice) await says(p, notice);
    if (notice && !detail) await check(p.page, 'request-already');
    for (const box of await p.page.locator('input[name=folder]').all()) { await box.setChecked(await box.inputValue() === folder); }
    if (days) await p.page.getByLabel('Allow it for').selectOption(days);
    await press(p, 'Yes, allow');
    if (days) {
      await p.page.getByRole('dialog', { name: 'This yes gives less than before' }).waitFor();
      await check(p.page, 'request-narrower');
      await answer(p, 'End it, and allow less');
    }
    const name = await waitForGrant(p);
    await p.open();
    await comeBack(p);
    return name;
  }
  await begin(p);
  await addFolder(p, 'Purchases');
  await says(p, /^Private$/);
// An equal grant leaves the first one live. A narrower one ends both.
const first = await yes('purchases');
  const equal = await yes('purchases');
  await filesUnder(first);
  const second = await yes('purchases', { notice: 'yes to Corner Shop before', days: '7' });
  await revoked(first);
  await revoked(equal);
  await filesUnder(second);
  await says(p, 'Shared with 1 company');
  assert.doesNotMatch(await p.page.locator('main').innerText(), /Private/);

// The shop gets more grants, at two vaults, and still has one row.
const other = await grantOne(p, { detail: { actions: ['append'] } });
  await p.page.goto(world.shop.url);
  await follow(p, 'Connect your passport');
  await comeBack(p);
  await press(p, 'Yes, allow');
  await follow(p, 'See or end what we may do');
  await comeBack(p);
  await shows(p, 'Corner Shop');
  await says(p, 'Current (3)');
  await addFolder(p, 'Returns', { vault: 'Vault Two' });
  const pays = { consideration: { kind: 'money', amount: '0.25', currency: 'EUR', per: 'once' } };
  const paid = await yes('returns', { notice: 'May add to: Purchases', detail: pays });
  await yes('returns', { notice: 'May read: Returns', detail: pays });
  await filesUnder(paid, world.vault2);

  await visit(p, '#/permissions', 'Permissions');
  await says(p, 'Current (1)');
  const texts = ['May read: Purchases', 'May read and add to: Purchases', 'May read: Returns', 'Paid: €0.25 once'];
  for (const text of texts) {
    await says(p, text);
  }
  await check(p.page, 'companies');
  await follow(p, 'Corner Shop');
  await says(p, 'Current (5)');
  await says(p, 'Replaced by a newer yes');
  await check(p.page, 'company');
  await press(p, 'Take back: May add to: Purchases');
  await p.page.getByRole('dialog', { name: 'Corner Shop still has 4 other permissions' })
    .getByText('May read: Returns').waitFor();
  await check(p.page, 'company-remains');
  await revoked(other);

  // One vault is unreachable. The grants of the other end all the same.
  await p.page.route(`${world.vault2.url}/**`, (route) => route.abort());
  await answer(p, 'Take all back');
  await complains(p, /At Vault Two, this is not taken back yet: “May read: Returns”\. Anything/);
  await check(p.page, 'company-left');
  await revoked(second);
  await filesUnder(paid, world.vault2);
  await visit(p, '#/permissions', 'Permissions');
  await says(p, 'Your permissions at Vault Two are missing');
  assert.doesNotMatch(await p.page.locator('main').innerText(), /Ended/i);

  // That vault becomes a former one. It still counts, and the next opening ends its grants.
  await press(p, 'See how');
  await answer(p, 'Take out of my passport');
  await shows(p, 'My data');
  await p.page.reload();
  await comeBack(p);
  await visit(p, '#/permissions', 'Permissions');
  await says(p, 'no confirmation yet from Vault Two');
  await check(p.page, 'company-unconfirmed');

  // A later yes stays, even at a gate whose clock dates it before the withdrawal.
  await p.page.evaluate(() => {
    const key = Object.keys(localStorage).find((name) => name.endsWith('/withdrawals'));
    localStorage[key] = JSON.stringify(JSON.parse(localStorage[key], (name, value) => (name === 'time' ? value + 600 : value)));
  });
  const later = await yes('purchases');
  await visit(p, '#/permissions', 'Permissions');
  await p.page.unrouteAll({ behavior: 'wait' });
  await p.page.reload();
  await comeBack(p);
  await p.page.waitForFunction(() => !Object.values(localStorage).some((text) => text.includes('"vaults":')));
  await shows(p, 'Permissions');
  await p.page.getByText('no confirmation yet').waitFor({ state: 'detached' });
  await filesUnder(later);
  await revoked(paid, world.vault2);
  await visit(p, `#/company/${encodeURIComponent(world.vault.id)}`, 'Vault One');
  await says(p, 'has no permission');
  await visit(p, '#/company/Call%20this%20number', 'My data');
  await p.page.goto(world.shop.url);
  await p.page.getByText('You have taken your permission back').waitFor();
});

test('a picture that is not shown says why', async () => {
  const p = await phone();
  await begin(p);
  await addFolder(p, 'Photos');
  await upload(p, ['phone.heic', Buffer.alloc(10), 'image/heic']);
  writeFileSync(join(world.dir, 'large.jpg'), Buffer.alloc(25_000_001)); // Playwright is slow to pass so large a buffer
  await p.page.locator('main input[type=file]').setInputFiles(join(world.dir, 'large.jpg'));
  await says(p, 'large.jpg');
  await visit(p, '#/data/photos/file/large.jpg', 'large.jpg');
  await says(p, 'too large to show here: the limit is 25 MB');
  await visit(p, '#/data/photos/file/phone.heic', 'phone.heic');
  await says(p, 'a picture in this format');
});

test('Chromium would put the wallet on a home screen', async () => {
  const p = await phone({ program: 'chromium' });
  await p.open();
  const { data, errors } = await p.cdp.send('Page.getAppManifest');
  assert.deepEqual(errors, []);
  const { installabilityErrors } = await p.cdp.send('Page.getInstallabilityErrors');
  assert.deepEqual(installabilityErrors.map(({ errorId }) => errorId).filter((id) => id !== 'in-incognito'), []);
  // In a private window, as here, Chromium may stop before it loads the icons.
  const { icons } = JSON.parse(data);
  const sizes = await p.page.evaluate((all) => Promise.all(all.map(async (icon) => {
    const picture = Object.assign(new Image(), { src: icon.src });
    await picture.decode();
    return `${icon.sizes} ${picture.width}x${picture.height}`;
  })), icons);
  assert.deepEqual(sizes, ['192x192 192x192', '512x512 512x512']);
});
