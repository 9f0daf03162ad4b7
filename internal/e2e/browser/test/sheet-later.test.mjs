// Tests a passport that begins without a recovery sheet, and passkeys that behave oddly.
import assert from 'node:assert/strict';
import { dropResponse, fetchJSON } from '../lib/http.mjs';
import { check, dcann, phone, test, world } from '../lib/index.mjs';
import { saved, says } from './steps-grants.mjs';
import {
  answer, comeBack, complains, follow, press, readSheet, shows, typeSheet, typeWordsBack, visit,
} from './steps-passport.mjs';

/** @import { Phone } from '../lib/phone.mjs' */

const start = 'Start without a recovery sheet';
const ask = 'Add your recovery sheet';
const risk = 'You have no recovery sheet yet';

/** @param {string} id */
const recordOf = (id) => fetchJSON(`${world.xz.url}/v1/records/${id}`);

/** The operations that the page has sent, without repetitions. @param {Phone} p */
function operations(p) {
  const posts = p.requests.filter((r) => r.method() === 'POST' && r.url().endsWith('/v1/operations'));
  const distinct = new Set(posts.map((r) => r.postData()));
  return [...distinct].map((jws) => {
    const [, payload] = jws.split('.');
    return JSON.parse(Buffer.from(payload, 'base64url').toString());
  });
}


/**
 * Loads the page that makes a passport. Its prompts are noted in window.prompts, and may have one quirk:
 * - array: the PRF's secret is a plain array
 * - late: creating the passkey gives no secret
 * - unsteady: each use gives another secret
 * - random: both late and unsteady
 * - tap: each prompt needs a fresh tap
 * - cancel-create, cancel-get: that prompt is cancelled
 * @param {Phone} p
 * @param {'array' | 'late' | 'unsteady' | 'random' | 'tap' | 'cancel-create' | 'cancel-get'} [odd]
 */
async function openBegin(p, odd) {
  await p.page.goto('about:blank');
  await p.open('#/begin');
  await p.page.getByLabel(/^Test country XZ/).check();
  await p.page.evaluate((odd) => {
    let tapped = false;
    addEventListener('click', () => { tapped = true; }, true);
    window.prompts = [];
    for (const name of ['create', 'get']) {
      const real = navigator.credentials[name].bind(navigator.credentials);
      navigator.credentials[name] = async (options) => {
        if ((odd === 'tap' && !tapped) || odd === `cancel-${name}`) throw new DOMException('', 'NotAllowedError');
        tapped = false;
        window.prompts.push(name);
        const credential = await real(options);
        const results = credential.getClientExtensionResults();
        if (odd === 'array') results.prf.results.first = [...new Uint8Array(results.prf.results.first)];
        if (['late', 'random'].includes(odd) && name === 'create') delete results.prf;
        if (['unsteady', 'random'].includes(odd) && name === 'get') {
          results.prf.results.first = crypto.getRandomValues(new Uint8Array(32)).buffer;
        }
        return Object.assign(credential, { getClientExtensionResults: () => results });
      };
    }
  }, odd);
}

/** Chooses a vault, and returns the passport. @param {Phone} p */
async function finish(p) {
  await p.page.getByLabel('Vault One').check();
  await press(p, 'Use this vault');
  await shows(p, 'My data');
  return operations(p).at(-1).id;
}

/** Loads the wallet with empty storage, and signs in. @param {Phone} p */
async function onClearedBrowser(p) {
  await p.clearStorage();
  await p.open();
  await comeBack(p);
}

/** Checks the screen in both languages. @type {(p: Phone, name: string, title: string, german: string) => Promise<void>} */
async function checkBoth(p, name, title, german) {
  await check(p.page, name);
  await p.page.getByLabel('Language').selectOption('de');
  await shows(p, german);
  await check(p.page, `${name}-german`);
  await p.page.getByLabel('Sprache').selectOption('en');
  await shows(p, title);
}

test('a passport that was made without a sheet gets one, is stolen, and is recovered with it', async () => {
  const p = await phone({ synced: true });
  await openBegin(p);
  await check(p.page, 'begin-country');
  await press(p, start);
  const id = await finish(p);
  assert.deepEqual(await p.page.evaluate('prompts'), ['create', 'get']);
  await says(p, risk);
  await checkBoth(p, 'no-sheet', 'My data', 'Meine Daten');

  await follow(p, /Import an export/);
  const csv = 'Website,Order ID,Order Date,Currency,Unit Price,Total Owed,ASIN,Quantity,Order Status,Product Name\n'
    + [1, 2].map((n) => `Amazon.de,302-${n},2025-03-01T12:00:00Z,EUR,10,10,B0${n},1,Closed,Coffee\n`).join('');
  await p.page.getByLabel('Files', { exact: true })
    .setInputFiles({ name: 'a.csv', mimeType: 'text/csv', buffer: Buffer.from(csv) });
  await press(p, 'Read the files');
  await press(p, 'Import 2 records');
  await shows(p, '2 records are imported');

  await onClearedBrowser(p);
  await shows(p, ask);
  await checkBoth(p, 'add-sheet', ask, 'Notfallblatt hinzufügen');
  await press(p, 'Not now');
  await says(p, risk);
  await visit(p, '#/leave', 'Close my passport');
  await says(p, 'You have no recovery sheet, so nothing can bring it back');
  for (const hash of ['#/move-country', '#/move-vault', '#/move-vault/copy']) {
    await visit(p, '#/safety', 'Safety');
    await visit(p, hash, ask);
    await says(p, 'You need it before you move');
  }
  await visit(p, '#/safety', 'Safety');
  await says(p, 'This device');
  await check(p.page, 'safety-no-sheet');
  await visit(p, '#/import', ask);
  await press(p, 'Make my sheet');
  const given = await readSheet(p);

  await p.page.reload(); // that sheet never gets into the passport
  await comeBack(p);
  await says(p, 'The sheet that you were shown earlier does not work');
  const before = await recordOf(id);
  await press(p, 'Make my sheet');
  const sheet = await readSheet(p);
  assert.notDeepEqual(sheet.words, given.words);
  const file = await saved(p, 'Save as a file');
  await press(p, 'I have my sheet');
  await p.page.route('**/v1/operations', dropResponse, { times: 1 });
  await typeWordsBack(p, sheet.words);
  await complains(p, 'may or may not have gone through');
  await press(p, 'Continue');
  await p.page.getByText('Destroy the one that you were shown earlier').waitFor();
  await answer(p, 'Got it');
  await shows(p, 'Import an export');
  const after = await recordOf(id);
  assert.deepEqual(after.seq, before.seq + 1);
  assert.equal(after.finalAt, undefined);
  assert.deepEqual({ ...after.record, rotation: after.record.rotation.slice(1) }, before.record);
  await visit(p, '#/data', 'My data');
  assert.equal(await p.page.getByText(risk).count(), 0);

  await p.page.evaluate(async () => { // the thief has the holder's passkey, and throws her sheet out
    const [{ usePasskey }, { Host }, { commit }, { update }] = await Promise.all(
      ['model/passkey.js', 'model/host.js', 'model/passport.js', '../../../../registry/client/js/index.js']
        .map((path) => import(new URL(path, document.scripts[0].src))));
    const { id, rotation } = await usePasskey();
    await commit(await Host.load(location.origin), id, (passport, when) =>
      update(rotation, passport, { ...passport.record, rotation: [rotation.multikey] }, [], when));
  });
  await onClearedBrowser(p); // the holder's own device has the same passkey, and leads her to the sheet that she has
  await says(p, 'Your recovery sheet was taken out of your passport');
  await visit(p, '#/safety', 'Safety');
  await follow(p, 'That was not me');
  await shows(p, 'Get your passport back');
  const next = await phone();
  await next.open('#/recover');
  await typeSheet(next, sheet);
  assert.ok(await next.page.getByLabel('Recovery sheet taken out').isChecked());
  await press(next, 'Continue');
  await press(next, 'Create a passkey');
  await shows(next, 'Your passport is up to date');
  await visit(next, '#/records/purchase', 'Purchases');
  await says(next, 'Coffee');
  const { record } = await recordOf(id);
  assert.deepEqual(record.rotation[0], after.record.rotation[0]);
  assert.equal(record.rotation.includes(before.record.rotation[0]), false);

  assert.equal(await dcann(['wallet', 'recover', '--keep-keys', '--yes', file], { wallet: 'later' }), id);
  assert.match(await dcann('vault ls records-purchase', { wallet: 'later' }), /purchase\//);
});

test('the throw-away key has no power after the handover, whatever has interrupted that', async () => {
  const p = await phone({ synced: true });
  await openBegin(p, 'cancel-create');
  await press(p, start);
  await complains(p, 'Your passkey was not confirmed');
  assert.doesNotMatch(await p.page.getByRole('alert').innerText(), /sheet/);
  assert.deepEqual(operations(p), []);

  await openBegin(p);
  await p.page.route('**/v1/operations', (route) => route.abort(), { times: 1 });
  await press(p, start);
  await complains(p, 'may or may not have gone through');
  await openBegin(p);
  await p.page.route('**/v1/operations', (route) =>
    (operations(p).length > 1 ? dropResponse(route) : route.continue()));
  await press(p, start);
  await complains(p, 'may or may not have gone through');
  await p.page.unroute('**/v1/operations');

  await openBegin(p);
/** Saves the throw-away key in window.pair. Returns whether the stored one is extractable, or undefined if it is gone. */
const kept = () => p.page.evaluate(async () => {
    const { inDatabase } = await import(new URL('model/passkey.js', document.scripts[0].src));
    const begun = await inDatabase('readonly', (store) => store.get('begun'));
    window.pair ??= begun.pair;
    return begun?.pair.privateKey.extractable;
  });
  assert.equal(await kept(), false);
  await press(p, start);
  const id = await finish(p);
  assert.equal(await kept(), undefined);
  assert.deepEqual(operations(p).map((op) => op.act), ['create', 'update']);
  assert.equal((await p.passkeys()).length, 1);

  await follow(p, ask);
  await press(p, 'Make my sheet');
  const { words } = await readSheet(p);
  const file = await saved(p, 'Save as a file');
  await press(p, 'I have my sheet');
  await typeWordsBack(p, words);
  await shows(p, 'Safety');
  const refusals = await p.page.evaluate(async (id) => {
    const [{ Host }, { readPassport }, { fromCryptoKeys, recover, update }] = await Promise.all(
      ['model/host.js', 'model/passport.js', '../../../../registry/client/js/index.js']
        .map((path) => import(new URL(path, document.scripts[0].src))));
    const host = await Host.load(location.origin)
    const key = await fromCryptoKeys(window.pair);
    const passport = await readPassport(host, id);
    const [{ record }, ...later] = passport.changes;
    const tries = [update(key, passport, record), ...later.map(({ name }) => recover(key, passport, name, record))];
    return Promise.all(tries.map(async (op) => host.registry('xz').submit(await op).then(() => 'taken', (error) => error.kind)));
  }, id);
  assert.deepEqual(refusals, ['forbidden', 'forbidden', 'forbidden']);

  assert.equal(await dcann(['wallet', 'recover', '--keep-keys', '--yes', file], { wallet: 'second' }), id);
  const { record, undone = [] } = await recordOf(id);
  assert.equal(record.rotation.length, 3);
  assert.deepEqual(undone, []);
});

test('a passport that somebody else has changed before the handover is not used', async () => {
  const p = await phone({ synced: true });
  await openBegin(p, 'cancel-get');
  await press(p, start);
  await answer(p, 'Cancel');
  await complains(p, 'Your passkey was not confirmed');
  await openBegin(p);
  await p.page.evaluate(async () => { // an attacker lists the passkey below the throw-away key
    const [{ inDatabase }, { Host }, { fromCryptoKeys, update }] = await Promise.all(
      ['model/passkey.js', 'model/host.js', '../../../../registry/client/js/index.js']
        .map((path) => import(new URL(path, document.scripts[0].src))));
    const { pair, create, expected } = await inDatabase('readonly', (store) => store.get('begun'));
    const record = { ...create.record, rotation: [...create.record.rotation, expected] };
    const host = await Host.load(location.origin);
    const key = await fromCryptoKeys(pair);
    await host.registry('xz').submit(await update(key, create, record));
  });
  await press(p, start);
  await complains(p, 'nothing was stored or shared');
  const taken = operations(p).at(-1).id;
  await press(p, start);
  assert.notEqual(await finish(p), taken);
});

test('an attempt whose create has become too old begins again', async () => {
  const p = await phone({ synced: true });
  await openBegin(p);
  await p.page.clock.setSystemTime(Date.now() - 11 * 60_000);
  await p.page.route('**/v1/operations', (route) => route.abort(), { times: 1 });
  await press(p, start);
  await complains(p, 'may or may not have gone through');
  await openBegin(p);
  await press(p, start);
  await finish(p);
  assert.deepEqual(operations(p).map((op) => op.act), ['create', 'create', 'update']);
});

test('a secret as an array, only at the first use, or after a fresh tap gives the same keys later', async () => {
  const cases = [{ odd: 'array', prompts: 2 }, { odd: 'late', prompts: 3 }, { odd: 'tap', prompts: 2 }];
  for (const { odd, prompts } of cases) {
    const p = await phone({ synced: true });
    await openBegin(p, odd);
    await press(p, start);
    if (odd === 'tap') {
      await p.page.getByRole('dialog').waitFor();
      await check(p.page, 'fresh-tap');
      await answer(p, 'Use your passkey');
    }
    await finish(p);
    assert.equal(await p.page.evaluate('prompts.length'), prompts, odd);
    await onClearedBrowser(p);
    await shows(p, ask);
  }
});

test('a passkey that gives another secret at its first use never gets the passport', async () => {
  const p = await phone({ synced: true });
  for (const odd of ['unsteady', 'random']) {
    await openBegin(p, odd);
    await press(p, start);
    await complains(p, 'gave different keys at its first use');
  }
  await openBegin(p, 'unsteady');
  await press(p, 'Continue');
  const { words } = await readSheet(p);
  await press(p, 'I have my sheet');
  await typeWordsBack(p, words);
  await press(p, 'Create a passkey');
  await complains(p, 'gave different keys at its first use');
  assert.deepEqual(operations(p).map((op) => op.act), ['create', 'create']);
});

test('a passkey without a backup or a PRF gets the passport only together with a sheet', async () => {
  for (const options of [{ synced: false }, { synced: true, prf: false }]) {
    const p = await phone(options);
    await openBegin(p);
    await press(p, start);
    if (options.prf === false) await answer(p, 'Keep them in this browser');
    const { id, words } = await readSheet(p);
    if (!options.synced) await check(p.page, 'sheet-at-once');
    assert.equal((await recordOf(id)).seq, 0);
    await press(p, 'I have my sheet');
    await typeWordsBack(p, words);
    await finish(p);
    assert.deepEqual(operations(p).map((op) => op.record.rotation.length), [1, 2]);
    await p.page.reload();
    await comeBack(p);
    await shows(p, 'My data');
  }
});
