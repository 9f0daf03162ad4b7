// Tests creating a passport and unlocking it later, with what can go wrong on the way.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { fetchJSON, fetchText, hostURL } from '../lib/http.mjs';
import { check, dcann, phone, test, world } from '../lib/index.mjs';
import {
  answer, begin, comeBack, complains, follow, press, readSheet, shows, signedIn, typeSheet, typeWordsBack, visit,
} from './steps-passport.mjs';

/** @param {string} id */
const recordOf = (id) => fetchJSON(`${world.xz.url}/v1/records/${id}`);


/** @param {import('../lib/phone.mjs').Phone} p */
async function upToTheSheet(p) {
  await p.open('#/begin');
  await p.page.getByLabel(/^Test country XZ/).check();
  await press(p, 'Continue');
  return readSheet(p);
}

test('a passkey alone opens the passport, also after the storage was cleared', async () => {
  const p = await phone();
  const { id, words } = await begin(p, { checked: true });
  const { seq, record } = await recordOf(id);
  assert.equal(seq, 1);
  assert.equal(record.rotation.length, 2);
  assert.deepEqual(record.keys.map((k) => k.id), ['grant-1', 'auth-1']);
  assert.equal(record.strands.length, 8);
  const stored = await p.page.evaluate(async () => JSON.stringify([localStorage, sessionStorage]));
  assert.ok(!stored.includes(words.slice(0, 2).join('","')) && !stored.includes(words.slice(0, 2).join(' ')), 'the words are stored');
  await visit(p, '#/safety', 'Safety');
  await check(p.page, 'safety');

  await press(p, 'Lock');
  await shows(p, 'Welcome back');
  await check(p.page, 'welcome-back');

  await p.clearStorage();
  await p.open('#/history');
  await comeBack(p);
  await shows(p, 'History');
  assert.deepEqual(await p.page.locator('.row-title').allInnerTexts(), ['Device added', 'Passport created']);

  await p.page.getByLabel('Language').selectOption('de');
  await shows(p, 'Verlauf');
  await visit(p, '#/safety', 'Sicherheit');
  await check(p.page, 'safety-german');
});

test('without PRF the browser keeps the keys, and the sheet stands in when they are gone', async () => {
  const p = await phone({ prf: false });
  const sheet = await begin(p, { prf: false });
  await p.page.reload();
  await comeBack(p);
  await visit(p, '#/safety', 'Safety');
  await p.page.getByText('so this browser keeps them').waitFor();

  await p.clearStorage();
  await p.open();
  await press(p, 'Open my passport');
  await complains(p, 'add this device with your recovery sheet');
  await follow(p, 'Use my passport on this device too');
  await typeSheet(p, sheet);
  await press(p, 'Create a passkey');
  await p.page.getByRole('dialog').waitFor();
  await check(p.page, 'no-prf');
  await answer(p, 'Keep them in this browser');
  await signedIn(p);
  assert.equal((await recordOf(sheet.id)).record.rotation.length, 3);
});

test('a passport is made by keyboard alone, with a clock that is a day ahead, and locks when left alone', async () => {
  const p = await phone();
  await p.page.clock.setSystemTime(Date.now() + 86_400_000);
  /** Tabs to a control, and presses a key there. @type {(name: string, key?: string) => Promise<void>} */
  async function use(name, key = 'Enter') {
    const focused = () => p.page.evaluate(() => (document.activeElement?.closest('label, a, button')?.textContent ?? ''));
    for (let tabs = 0; !(await focused()).startsWith(name); tabs++) {
      assert.ok(tabs < 12, `the keyboard does not reach ${name}`);
      await p.page.keyboard.press('Tab');
    }
    await p.page.keyboard.press(key);
  }
  await p.open();
  await shows(p, 'Your data, on your terms');
  await use('Get a passport');
  await shows(p, 'Get your passport');
  assert.equal(await p.page.title(), 'Get your passport · Data passport');
  await use('Test country XY', 'ArrowDown');
  await use('Continue');
  const { id, words } = await readSheet(p);
  await use('I have my sheet');
  await shows(p, 'Check your sheet');
  for (let i = 0; i < 3; i++) {
    await p.page.keyboard.press('Tab');
    const place = Number((await p.page.locator(':focus').getAttribute('name'))?.slice(1));
    await p.page.keyboard.type(` ${words[place - 1].slice(0, 4).toUpperCase()}`);
  }
  await p.page.keyboard.press('Tab');
  await p.page.keyboard.type(id.slice(-6).toUpperCase());
  await p.page.keyboard.press('Enter');
  await shows(p, 'Protect it with a passkey');
  await use('Create a passkey');
  await shows(p, 'Choose your vault');
  assert.equal((await recordOf(id)).seq, 1);

  await p.page.clock.setSystemTime(Date.now() + 86_400_000 + 16 * 60_000);
  await p.page.keyboard.press('Shift');
  await shows(p, 'Welcome back');
});

test('a wrong word, a lost answer and a reload lose nothing of a new passport', async () => {
  const p = await phone();
  const sheet = await upToTheSheet(p);
  await press(p, 'I have my sheet');
  await typeWordsBack(p, sheet.words.map((word) => (word === 'zoo' ? 'able' : 'zoo')));
  await complains(p, /Word \d+ is wrong/);
  await typeWordsBack(p, sheet.words, sheet.id.slice(0, -1));
  await complains(p, 'The number ends differently');

  await p.page.reload();
  await follow(p, 'Go on with that sheet');
  await p.page.getByLabel('The 24 words').fill(sheet.words.join('\n')); // the wallet remembers the number
  await press(p, 'Continue');
  await p.page.route('**/v1/operations', async (route) => {
    await route.fetch();
    await route.abort();
  }, { times: 1 });
  await press(p, 'Create a passkey');
  await complains(p, 'may or may not have gone through');
  await check(p.page, 'unanswered');
  await p.open('#/welcome');
  await p.page.reload();
  await comeBack(p);
  assert.equal((await recordOf(sheet.id)).seq, 1);
});

test('another result of the PRF, or a passkey that she does not confirm, opens nothing', async () => {
  const p = await phone();
  await begin(p);
  await p.page.reload();
  await p.page.evaluate(() => { // as a platform that hashes the input in another way
    const get = navigator.credentials.get.bind(navigator.credentials);
    navigator.credentials.get = (options) => get({ publicKey: { ...options.publicKey, extensions: { prf: { eval: { first: new Uint8Array(1) } } } } });
  });
  await press(p, 'Open my passport');
  await complains(p, 'gives keys that your passport does not know');
  await p.page.reload();
  await comeBack(p);

  await press(p, 'Lock');
  await p.cdp.send('WebAuthn.setUserVerified', { authenticatorId: p.authenticatorId, isUserVerified: false });
  await press(p, 'Open my passport');
  await complains(p, 'Your passkey was not confirmed');
});

test('a dead country makes no passport, and one that exists still opens', async () => {
  const p = await phone()
  const late = await phone();
  await begin(p, { country: 'xy' });
  await late.open('#/begin');
  await late.page.getByLabel(/^Test country XY/).check();
  await world.xy.stop();
  await press(late, 'Continue');
  await complains(late, 'The registry cannot answer right now');

  await p.open('#/safety');
  await p.page.reload();
  await comeBack(p);
  await p.page.getByText('You can still take back permissions').waitFor();
  await world.xy.start();
  await p.page.evaluate(() => dispatchEvent(new Event('online'))); // makes the wallet poll at once
  await p.page.getByText('You can still take back permissions').waitFor({ state: 'detached', timeout: 120_000 });
  await press(late, 'Continue');
  await readSheet(late);
});

test('the wallet does not run in a frame, even if a proxy drops its headers', async (t) => {
  const site = createServer((_, page) => page.setHeader('content-type', 'text/html').end(`<iframe src="${world.wallet.url}/"></iframe>`));
  await once(site.listen(0, '127.0.0.1'), 'listening');
  t.after(() => site.close());
  const p = await phone();
  const bare = await fetchText(hostURL('/'));
  await p.page.route(`${world.wallet.url}/`, (route) => route.fulfill({ contentType: 'text/html', body: bare }));
  await p.page.goto(`http://localhost:${site.address().port}/`);
  const frame = p.page.frameLocator('iframe');
  await frame.getByText('Another site is showing the wallet').waitFor();
  assert.equal(await frame.getByRole('button').count(), 0);
});

test('the command line takes over a passport of the browser, from the saved sheet', async () => {
  const p = await phone();
  const { id, words } = await upToTheSheet(p);
  const [saved] = await Promise.all([p.page.waitForEvent('download'), press(p, 'Save as a file')]);
  await saved.saveAs(join(world.dir, 'of-browser.txt'));
  assert.ok(readFileSync(join(world.dir, 'of-browser.txt'), 'utf8').includes(world.wallet.url), 'the file has no address');
  await p.page.emulateMedia({ media: 'print' });
  await p.page.setViewportSize({ width: 720, height: 1040 }); // A4
  assert.equal(await p.page.locator('body').innerText(), await p.page.locator('.sheet').innerText(), 'only the sheet is printed');
  const shots = process.env.JOURNEY_SHOTS;
  if (shots) await p.page.screenshot({ path: join(shots, 'sheet-print.png'), fullPage: true });
  await p.page.emulateMedia({ media: null });
  await press(p, 'I have my sheet');
  await typeWordsBack(p, words);
  await press(p, 'Create a passkey');
  await press(p, 'Choose later');

  await dcann('wallet recover --yes of-browser.txt', { wallet: 'of-browser' });
  assert.equal((await recordOf(id)).seq, 2);
  await p.open('#/safety');
  await p.page.reload();
  await comeBack(p);
  await p.page.getByText('This device was taken out of your passport').waitFor();
});

test('the browser joins a passport of the command line, from its file', async () => {
  const id = await dcann('wallet init --sheet of-terminal.txt', { wallet: 'of-terminal' });
  const p = await phone();
  await p.open('#/add-device');
  await shows(p, 'Use your recovery sheet');
  await check(p.page, 'add-device');
  const file = p.page.getByLabel('The saved file');
  await file.setInputFiles({ name: 'sheet.pdf', mimeType: 'application/pdf', buffer: Buffer.from('%PDF-1.7') });
  await press(p, 'Continue');
  await complains(p, 'cannot read PDFs or documents');
  const text = readFileSync(join(world.dir, 'of-terminal.txt'), 'utf8');
  await file.setInputFiles({ name: 'sheet.txt', mimeType: 'text/plain', buffer: Buffer.from(`\ufeff${text}`, 'utf16le') });
  await p.page.getByText('cannot read PDFs or documents').waitFor({ state: 'detached' });
  await press(p, 'Continue');
  await press(p, 'Create a passkey');
  await signedIn(p);
  await visit(p, '#/safety', 'Safety');
  await p.page.getByText(id, { exact: true }).waitFor();

  await p.page.getByRole('button', { name: /^Remove the device/ }).click();
  await check(p.page, 'remove-device');
  await answer(p, 'Remove');
  await p.page.getByText('The device was removed').waitFor();
  const { record } = await recordOf(id);
  assert.equal(record.rotation.length, 2);
  assert.deepEqual(record.keys.map((k) => k.id), ['grant-2', 'auth-2']);
});

test('hostile names of countries and vaults stay text', async () => {
  const p = await phone();
  const name = `<img src=x onerror=alert(1)>{time}$&${'W'.repeat(150)}`;
  const cases = [{ file: 'wallet', list: 'countries', members: { operator: name } }, { file: 'providers', list: 'providers', members: { name, domain: name } }];
  for (const { file, list, members } of cases) {
    const json = await fetchJSON(hostURL(`/${file}.json`));
    Object.assign(json[list][0], members);
    await p.page.route(`**/${file}.json`, (route) => route.fulfill({ json }));
  }
  await p.open('#/begin');
  await p.page.getByText(`Run by ${name}`).waitFor();
  await check(p.page, 'hostile-country');
  await p.open('#/%3Cimg%20src=x%3E%');
  await begin(p, { vault: name });
  assert.equal(await p.page.locator('img').count(), 0);
});
