// Tests recovery after a theft, moving a passport to another country, and closing it.
import assert from 'node:assert/strict';
import { fetchJSON, fetchText } from '../lib/http.mjs';
import { check, phone, test, until, world } from '../lib/index.mjs';
import { addFolder, filesUnder, says } from './steps-grants.mjs';
import { chooseVault, grantOne } from './steps-move.mjs';
import { answer, begin, closeTab, complains, follow, otherWays, press, reopen, shows, signedIn, typeSheet, visit } from './steps-passport.mjs';

/** @import { Phone } from '../lib/phone.mjs' */

/** @type {(country: 'xz' | 'xy', id: string) => Promise<any>} */
const recordOf = (country, id) => fetchJSON(`${world[country].url}/v1/records/${id}`);

/**
 * Follows the shop's link, signs in, and says yes. It returns what signIn returns, and a function that tells whether
 * the shop can read under this grant.
 * @template T
 * @param {Phone} p
 * @param {() => Promise<T>} signIn
 */
async function connectShop(p, signIn) {
  await p.context.clearCookies();
  await p.page.goto(world.shop.url);
  await follow(p, 'Connect your passport');
  await otherWays(p);
  const result = await signIn();
  await press(p, 'Yes, allow');
  await shows(p, 'Your purchases');
  const url = p.page.url()
  const cookies = await p.context.cookies();
  const headers = { cookie: cookies.map((c) => `${c.name}=${c.value}`).join('; ') };
  return { result, reads: async () => /<h1>Your purchases/.test(await fetchText(url, { headers })) };
}


/** @type {(p: Phone, prf: boolean) => Promise<void>} */
async function createPasskey(p, prf) {
  await press(p, 'Create a passkey');
  if (!prf) await answer(p, 'Keep them in this browser');
}

/** Opens the wallet in another tab, which shares storage and, without its PRF, the passkey. @param {Phone} p */
async function secondTab(p) {
  const page = await p.context.newPage();
  const cdp = await p.context.newCDPSession(page);
  await cdp.send('WebAuthn.enable');
  const { authenticatorId } = await cdp.send('WebAuthn.addVirtualAuthenticator', { options: {
    protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true,
  } });
  const [credential] = await p.passkeys();
  await cdp.send('WebAuthn.addCredential', { authenticatorId, credential });
  const tab = Object.create(p, { page: { value: page } });
  await reopen(tab);
  return tab;
}

for (const prf of [true, false]) {
  const sort = prf ? 'with PRF' : 'without PRF';
  /** Both variants have the same screens, so only one checks them. */
  const see = async (p, name) => {
    if (prf) await check(p.page, name);
  };

  test(`a stolen phone is noticed and locked out, and she keeps her own grant, ${sort}`, async () => {
    const stolen = await phone({ prf })
    const tablet = await phone({ prf });
    const { result: sheet, reads: hers } = await connectShop(stolen, () => begin(stolen, { prf }));
    await tablet.open('#/add-device');
    await typeSheet(tablet, sheet);
    await shows(tablet, 'Protect it with a passkey'); // it asks nothing about the folder that the holder has added
    await createPasskey(tablet, prf);
    await signedIn(tablet);

// The thief gives a grant, and removes the tablet.
await reopen(stolen);
    const grant = await grantOne(stolen); // on other terms, so that it does not replace the first grant
    const his = () => filesUnder(grant).then(() => true, () => false);
    assert.equal(await hers(), true);
    assert.equal(await his(), true);
    await follow(stolen, 'Check it now');
    await stolen.page.getByText('Was this you?').waitFor();
    await press(stolen, 'That was me');
    await answer(stolen, 'That was me');
    await stolen.page.getByText('No change to your passport needs your attention').waitFor();
    await stolen.page.getByRole('button', { name: /^Remove the device/ }).click();
    await answer(stolen, 'Remove');
    await shows(stolen, 'Your passport is up to date');

// The tablet raises the alarm, and the holder recovers with the sheet.
if (!prf) await tablet.page.evaluate(() => dispatchEvent(new Event('focus'))); // makes the wallet poll at once
    await tablet.page.getByRole('link', { name: 'Check it now' }).click({ timeout: 120_000 }); // the holder has touched nothing
    await tablet.page.getByText(/can undo this for another 7[12] hours/).waitFor();
    await see(tablet, 'alarm');
    await follow(tablet, 'That was not me');
    await shows(tablet, 'Get your passport back');
    await typeSheet(tablet, { ...sheet, words: sheet.words.with(1, sheet.words[1] === 'zoo' ? 'able' : 'zoo') });
    await complains(tablet, 'Word 2 is wrong');
    await see(tablet, 'recover');
    await typeSheet(tablet, sheet);
    assert.ok(await tablet.page.getByLabel('Device removed').isChecked());
    await see(tablet, 'recover-changes');
    await press(tablet, 'Continue');
    await see(tablet, 'recover-passkey');
    await createPasskey(tablet, prf);
    await shows(tablet, 'Which permissions do you keep?');
    assert.equal(await hers(), false);
    assert.equal(await his(), false);

    await press(tablet, 'Decide later');
    await tablet.page.getByRole('link', { name: 'Continue' }).click();
    await tablet.page.getByRole('checkbox').nth(1).check(); // the older one
    await see(tablet, 'review');
    await press(tablet, 'Keep these, end the others');
    await tablet.page.getByText('Your permissions are up to date').waitFor();
    assert.equal(await hers(), true);
    assert.equal(await his(), false);

    await visit(tablet, '#/add', 'Add a folder');
    await tablet.page.getByLabel('Kind of data').selectOption({ index: 2 });
    await press(tablet, 'Add the folder');
    await tablet.page.getByRole('dialog').waitFor();
    await see(tablet, 'complete');
    await answer(tablet, 'Yes, that is all');
    await tablet.page.getByText('Saved', { exact: true }).waitFor();
    const { record } = await recordOf('xz', sheet.id);
    assert.equal(record.rotation.length, 2);
    assert.equal(record.keys.length, 2);
    assert.equal(record.strands.length, 8);
    await visit(tablet, '#/history', 'History');
    await tablet.page.getByRole('listitem').filter({ hasText: 'Undone', hasNotText: 'Earlier' }).getByText('Device removed').waitFor();
    await see(tablet, 'history');

    await reopen(stolen, '#/data');
    await stolen.page.getByText('This device was taken out of your passport').waitFor();
  });

  test(`a passport moves to another country with its grant, although she is interrupted, ${sort}`, async () => {
    let p = await phone({ prf });
    const { result: { id }, reads } = await connectShop(p, () => begin(p, { country: 'xy', prf }));
    await reopen(p, '#/move-country');
    await p.page.getByLabel(/^Test country XZ/).check();
    await see(p, 'move');
    await press(p, 'Begin the move');
    await answer(p, 'Begin the move');
    await shows(p, 'Finish the move');
    await see(p, 'move-finish');

    if (prf) {
      await p.clearStorage();
      await reopen(p);
      await p.page.route('**/v1/departures', (route) => route.abort(), { times: 1 });
      await press(p, 'Finish the move');
      await complains(p, 'No answer came');
      await reopen(p);
      await p.page.getByText('The move of your passport is not finished').getByRole('link').click();
    } else {
      const first = p
      const stalled = p.page.waitForRequest('**/v1/arrivals');
      await first.page.route('**/v1/arrivals', () => {});
      await press(first, 'Finish the move');
      await stalled;
      p = await secondTab(first);
      await press(p, 'Finish the move');
      await complains(p, 'Another tab or window is doing this');
      await closeTab(p, first.page);
    }
    const departure = p.page.waitForResponse((response) => response.url().endsWith('/v1/departures') && response.ok());
    await press(p, 'Finish the move');
    await departure;
    await shows(p, 'Safety');
    await p.page.getByText('Test country XZ', { exact: true }).waitFor();
    assert.equal((await recordOf('xy', id)).status, 'moved');
    assert.equal((await recordOf('xz', id)).status, 'active');
    await until('the shop to read again', reads);

    if (!prf) return;
    await p.clearStorage();
    await reopen(p, '#/data');
    await p.page.getByRole('link', { name: /Purchases/ }).waitFor(); // only the new registry can have told
    await visit(p, '#/history', 'History');
    await p.page.getByText('Move to Test country XZ begun').waitFor();
  });

  test(`she leaves although her vault was away at first, and erases her passport, ${sort}`, async () => {
    const p = await phone({ prf });
    const { result: { id }, reads } = await connectShop(p, () => begin(p, { country: 'xy', prf }));
    await reopen(p, '#/leave');
    await see(p, 'leave');
    await world.vault.stop();
    await press(p, 'Delete and close');
    await answer(p, 'Delete and close');
    await p.page.getByRole('dialog').getByText('Vault One').waitFor();
    await see(p, 'leave-anyway');
    await answer(p, 'Try later');
    assert.equal((await recordOf('xy', id)).status, 'active');

    await world.vault.start();
    await reopen(p);
    await p.page.getByText('You began to close your passport').getByRole('link').click();
    const deleted = p.page.waitForResponse((r) => r.request().method() === 'DELETE' && r.url().includes('/places/') && r.ok());
    await press(p, 'Delete and close');
    await answer(p, 'Delete and close');
    await deleted;
    await shows(p, 'Erase your passport');
    assert.equal(await reads(), false);
    await see(p, 'erase');
    await press(p, 'Erase for good');
    await answer(p, 'Erase for good');
    await shows(p, 'Your passport is erased');
    await see(p, 'erased');
    assert.equal((await recordOf('xy', id)).status, 'erased');
    assert.ok(!(await p.page.evaluate(() => JSON.stringify(localStorage))).includes(id), 'the browser still knows the passport');
  });
}

test('the sheet calls off a move, and brings a closed passport back', async () => {
  const p = await phone();
  const sheet = await begin(p);
  /** @param {string} link */
  async function undo(link) {
    await follow(p, link);
    await typeSheet(p, sheet);
    await shows(p, 'Were these changes yours?');
    await press(p, 'Continue');
    await press(p, 'Confirm with your passkey');
    await shows(p, 'Your passport is up to date');
    const { status, to, record } = await recordOf('xz', sheet.id);
    assert.equal(status, 'active');
    assert.equal(to, undefined);
    assert.equal(record.rotation.length, 2);
  }
  await visit(p, '#/move-country', 'Move to another country');
  await p.page.getByLabel(/^Test country XY/).check();
  await press(p, 'Begin the move');
  await answer(p, 'Begin the move');
  await shows(p, 'Moving to Test country XY');
  await check(p.page, 'move-waiting');
  await undo('Call off the move');
  await check(p.page, 'review-none');

  await visit(p, '#/leave', 'Close my passport');
  await press(p, 'Delete and close');
  await answer(p, 'Delete and close');
  await shows(p, 'Your passport is closed');
  await check(p.page, 'closed');
  await undo('Bring it back');
});

test('a new phone names each change, mends the number, and says what an undo costs', async () => {
  const old = await phone()
  const p = await phone();
  const sheet = await begin(old);
  await addFolder(old, 'Diary');
  await chooseVault(old, 'Vault Two');
  await press(old, 'Move now');
  await shows(old, 'You have moved to Vault Two');
  await addFolder(old, 'Notes', { vault: 'Vault Two' });
  /** @param {Phone} on */
  const titles = (on) => on.page.locator('.choice .row-title').allInnerTexts();
  const named = ['Added at Vault One: Diary', 'Moved to Vault Two: Diary', 'Added at Vault Two: Notes', 'All of them were mine'];
  await visit(old, '#/recover', 'Get your passport back');
  await typeSheet(old, sheet);
  await shows(old, 'Were these changes yours?');
  assert.deepEqual(await titles(old), named);
  assert.equal(await old.page.getByText('Yours', { exact: true }).count(), 3);

  await p.open();
  await follow(p, 'Help');
  await p.page.getByText('What if I lose my phone?').click();
  await check(p.page, 'help');
  await follow(p, 'I lost my phone');
  const searches = () => p.requests.filter((r) => r.method() === 'POST' && r.url().includes('/v1/resolve')).length;
  const id = sheet.id.slice(0, 30) + (sheet.id[30] === 'a' ? 'b' : 'a') + sheet.id.slice(31);
  await typeSheet(p, { id, words: `${'abandon '.repeat(23)}art`.split(' ') }); // another sheet's words
  await complains(p, 'number is mistyped');
  await typeSheet(p, { ...sheet, id });
  await says(p, 'The number had a mistake');
  await says(p, sheet.id);
  assert.equal(searches(), 4, 'each of two tries asks each of two countries once');
  assert.deepEqual(await titles(p), named);
  assert.equal(await p.page.getByText('Yours', { exact: true }).count(), 0);
  assert.ok(await p.page.getByLabel('All of them were mine').isChecked());
  await check(p.page, 'recover-named');

  await visit(p, '#/help', 'Help');
  await follow(p, 'Back');
  await shows(p, 'Get your passport back');
  await p.page.getByLabel('photo of the QR code').setInputFiles(
    { name: 'photo.png', mimeType: 'image/png', buffer: await p.page.screenshot() });
  await p.page.evaluate(() => delete window.BarcodeDetector);
  await press(p, 'Continue');
  await complains(p, 'This browser cannot read a QR code');
  // Chromium on Linux has no BarcodeDetector. This stand-in decodes nothing: it shows only what the page does with an answer.
  await p.page.evaluate((rawValue) => {
    window.BarcodeDetector = class {
      static getSupportedFormats = async () => ['qr_code'];
      detect = async (picture) => (picture.width > 0 ? [{ rawValue: 'https://shop.example/' }, { rawValue }] : []);
    };
  }, `dcann-recovery-1 ${sheet.id} ${sheet.words.join(' ')}`);
  await press(p, 'Continue');
  await p.page.getByLabel('Moved to Vault Two').check();
  await press(p, 'Continue');
  await says(p, /^Diary: back at Vault One.*from Vault Two/);
  await says(p, /^Notes: taken out.*stay at Vault Two/);
  await check(p.page, 'recover-cost');
  await createPasskey(p, true);
  await follow(p, 'See what was deleted');
  await press(p, 'Bring back: Diary');
  await p.page.getByText('“Diary” is back').waitFor();
  await press(p, 'Bring back: Notes');
  await answer(p, 'Yes, that is all');
  await p.page.getByText('“Notes” is back').waitFor();
  await visit(p, '#/move-vault', 'Your move was undone');
});
