// Tests answering a company's request, and the screens "Permissions" and "Who looked".
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dropResponse } from '../lib/http.mjs';
import { check, phone, register, test, world } from '../lib/index.mjs';
import { addFolder, filesUnder, openLink, requestLink, saved, says, sentBack, upload, waitForGrant } from './steps-grants.mjs';
import { answer, begin, closeTab, comeBack, complains, follow, press, reopen, shows, visit } from './steps-passport.mjs';

const question = 'Corner Shop asks for your data';
const markup = '"><img src=x onerror=alert(1)>';


async function connect(p) {
  await p.page.goto(world.shop.url);
  await follow(p, 'Connect your passport');
}

/** Presses Tab until a control has the focus, and then Enter. */
async function byKeyboard(p, name) {
  const control = p.page.getByRole('button', { name, exact: true }).or(p.page.getByRole('link', { name, exact: true }));
  for (let left = 30; !await control.evaluate((element) => element === document.activeElement); left--) {
    assert.ok(left > 0, `the key Tab does not reach ${name}`);
    await p.page.keyboard.press('Tab');
  }
  await p.page.keyboard.press('Enter');
}

test('she says no, then yes; the shop reads; she sees it, renews and revokes; the shop is refused', async () => {
  const p = await phone();
  await begin(p);
  await addFolder(p, 'Purchases');
  await upload(p, ['2026.json', '{"Shoes":38}', 'application/json']);
  await visit(p, '#/permissions', 'Permissions');
  await check(p.page, 'permissions-empty');
  await visit(p, '#/looked', 'Who looked');
  await check(p.page, 'looked-empty');

  await connect(p);
  await comeBack(p);
  await shows(p, question);
  await check(p.page, 'request');
  const looks = await p.page.locator('.answer .actions button').evaluateAll((all) =>
    all.map((button) => [button.className, button.offsetWidth, button.offsetTop]));
  assert.deepEqual(looks[0], looks[1], 'no and yes look alike');
  await byKeyboard(p, 'No, decline');
  await p.page.getByText('You said no').waitFor();

  await connect(p);
  await comeBack(p);
  await p.page.getByLabel('Allow it for').selectOption('7 days');
  const before = await p.passkeyUses();
  await byKeyboard(p, 'Yes, allow');
  await press(p, 'Buy Coffee beans');
  assert.equal(await p.passkeyUses(), before, 'the passkey that has opened the wallet for this request signs the yes');
  await p.page.getByText('You have spent €52.50').waitFor();
  const shop = p.page.url();

  await reopen(p, '#/looked');
  await says(p, 'Corner Shop read your data');
  await says(p, 'Corner Shop added a file');
  await says(p, 'order of all 3 receipts');
  await says(p, /^2 accesses$/);
  await check(p.page, 'looked');
  assert.doesNotMatch(await p.page.locator('main').innerText(), /\.json/);
  await byKeyboard(p, /^Corner Shop added a file/);
  await shows(p, /^Added on \d+ \w+ 20\d\d/);
  await says(p, 'Coffee beans');
  await byKeyboard(p, 'Permissions');
  await shows(p, 'Permissions');
  await byKeyboard(p, 'Corner Shop');
  await press(p, 'Renew');
  await p.page.getByRole('dialog').getByText('for 7 days from now').waitFor();
  await answer(p, 'Renew');
  await p.page.getByText('The permission is renewed').waitFor();
  await shows(p, 'Corner Shop'); // the message comes before the new screen
  await check(p.page, 'permission');
  await p.page.goto(shop);
  await p.page.getByText('You have spent €52.50').waitFor();

  await reopen(p, '#/permissions');
  await says(p, 'Current (1)');
  await byKeyboard(p, 'Take back: Corner Shop');
  await says(p, 'Taken back');
  await p.page.goto(shop);
  await p.page.getByText('You have taken your permission back').waitFor();
});

test('a newcomer comes from the shop, gets a passport, and says yes with a new folder', async () => {
  const p = await phone();
  await connect(p);
  await begin(p);
  await says(p, 'the wallet starts an empty one');
  await check(p.page, 'request-newcomer');
  await press(p, 'Yes, allow');
  await press(p, 'Buy Coffee beans');
  await p.page.getByText('You have spent €14.50').waitFor();
});

test('the empty folder of a yes is not one that she has taken out of her passport', async () => {
  const p = await phone();
  await begin(p);
  await addFolder(p, '');
  await upload(p, ['old.txt', 'private']);
  const folder = new URL(p.page.url()).hash;
  await visit(p, '#/data', 'My data');
  await p.page.route(`${world.vault.url}/**`, (route) => route.abort());
  await visit(p, folder, /Purchases/);
  await press(p, 'Take out of my passport');
  await answer(p, 'Take out of my passport');
  await shows(p, 'My data');
  await p.page.unrouteAll({ behavior: 'wait' });

  await openLink(p, await requestLink(), question);
  await says(p, 'the wallet starts an empty one');
  await press(p, 'Yes, allow');
  const files = await filesUnder(await waitForGrant(p));
  await assert.rejects(files.get('old.txt'), { status: 404 });
});

test('a bad request gets a sentence and no answer; a good one gets one grant, and all of it stays text', async () => {
  const use = '--role recipient --domain localhost:1 --use ServicePersonalisation:PurchasesAndSpendingHabit';
  const [p, stranger] = await Promise.all([phone(), register('Not Accredited', use, { accredited: false })]);
  await begin(p);
  await addFolder(p, 'Purchases');
  await upload(p, ['a.txt', 'hello']);
  const now = Math.floor(Date.now() / 1000);
  const terms = (uri) => ({ uri, s256: 'A'.repeat(43) });
  const cases = [
    { changes: { by: stranger, iss: world.shop.id }, sentence: 'is forged' },
    { changes: { by: stranger, redirect_uri: 'http://localhost:1/' }, sentence: 'not accredited to ask' },
    { changes: { iss: world.shop.id.replace(/.{8}$/, 'aaaaaaaa') }, sentence: 'not accredited to ask' },
    { changes: { detail: { class: ['https://w3id.org/dpv/pd#Health'] } }, sentence: 'more than it is accredited for' },
    { changes: { redirect_uri: `${world.vault.url}/` }, sentence: 'not the company’s' },
    { changes: { redirect_uri: 'javascript:alert(1)' }, sentence: 'breaks the rules' },
    { changes: { detail: { terms: terms('javascript:alert(1)') } }, sentence: 'breaks the rules' },
    { changes: { detail: { consideration: { kind: 'money', amount: markup, currency: 'EUR', per: 'once' } } }, sentence: 'breaks the rules' },
  ];
  for (const { changes, sentence } of cases) {
    await visit(p, '#/data', 'My data');
    await visit(p, await requestLink(changes), 'This request cannot be answered');
    await complains(p, sentence);
    assert.equal(await p.page.locator('main :is(button, img, a:not([href="#/data"]))').count(), 0);
  }
  await check(p.page, 'request-refused');
  await visit(p, await requestLink({ iat: now - 700, exp: now - 100 }), 'The request of Corner Shop has expired');

  const link = await requestLink({ state: markup, nonce: markup, client_name: 'Your Bank', detail: {
    actions: ['read', 'append'], frequency: '4/P30D', retention: 'P30D', onward: 'processors',
    terms: terms('https://shop.example/terms'),
    consideration: { kind: 'money', amount: '0.25', currency: 'EUR', per: 'access' },
  } });
  await openLink(p, link.slice(0, -9), 'Open a request');
  await complains(p, 'cut off');
  await check(p.page, 'paste');
  await openLink(p, link, question);
  const texts = ['At most 4 times in 30 days', '€0.25 for each access', 'For at most 30 days', 'terms at shop.example'];
  for (const text of texts) {
    await says(p, text);
  }
  assert.doesNotMatch(await p.page.locator('body').innerText(), /Your Bank|onerror/);
  await check(p.page, 'request-terms');

  // Another tab is giving a grant.
  const tab = await p.context.newPage();
  await tab.goto(`${world.wallet.url}/livez`);
  await tab.evaluate(() => new Promise((held) => {
    navigator.locks.request(`${JSON.parse(localStorage['settings/passport']).value}/task/grant`, () => new Promise(held));
  }));
  await press(p, 'Yes, allow');
  await complains(p, 'Another tab');
  await closeTab(p, tab);

  // The vault takes the grant, and its answer is lost. A reload must not then say that there is no grant.
  await p.page.route('**/dcann/grants', dropResponse, { times: 1 });
  await press(p, 'Yes, allow');
  await complains(p, 'The vault does not answer');
  await p.page.reload();
  await comeBack(p);
  await shows(p, 'You have said yes already');
  await check(p.page, 'request-answered');
  await press(p, 'Go back to Corner Shop');
  const query = await sentBack(p);
  assert.equal(query.get('state'), markup);
  const files = await filesUnder(query.get('grant'));
  assert.equal(await (await files.get('a.txt')).content.text(), 'hello');
  await files.append(new Blob(['x']));

  await reopen(p, '#/permissions');
  await says(p, 'Current (1)');
  await says(p, /^€0.50$/);
  await check(p.page, 'permissions');
  await visit(p, '#/looked', 'Who looked');
  const table = readFileSync(await saved(p, 'Save as a table'), 'utf8');
  assert.match(table, /^\ufeff"Time \(UTC\)",.*\r\n"20[^"]+Z","file added","Corner Shop","Purchases",.*\r\n.*"read".*\r\n.*\r\n$/);
  assert.match(readFileSync(await saved(p, 'Save signed receipts'), 'utf8'), /^(ey[\w.-]+\n){4}$/);
  // Cells that a spreadsheet would run as formulas are escaped.
  const escaped = await p.page.evaluate(async () => {
    const { csvLine } = await import(new URL('model/export.js', document.scripts[0].src));
    return csvLine(['=1+1', ' @a', 'b;-c"', 'd-e']);
  });
  assert.equal(escaped, `"'=1+1","' @a","b;'-c""","d-e"\r\n`);

  // The wallet trusts only what the vault has signed. This alters its responses, opens a screen, and waits for a sentence.
  const lie = async (pattern, change, hash, title, sentence) => {
    await p.page.route(pattern, async (route) => {
      const response = await route.fetch();
      const body = change(await response.text());
      await route.fulfill({ response, body });
    });
    await visit(p, '#/data', 'My data');
    await visit(p, hash, title);
    await says(p, sentence);
    await p.page.unrouteAll({ behavior: 'wait' });
  };
  const forge = (text) => text.replace(/\.[\w-]{86}"/, `.${'A'.repeat(86)}"`);
  const receipts = /dcann\/receipts\?before=&/;
  await lie(receipts, (text) => text.split('\n').toSpliced(1, 1).join('\n'), '#/looked', 'Who looked', 'has left out receipts');
  await lie(receipts, forge, '#/looked', 'Who looked', 'without a valid signature');
  await check(p.page, 'looked-fault');
  const holder = /dcann\/holder/
  const page = `#/permissions/${query.get('grant')}`;
  await lie(holder, (text) => text.replace('"live"', '"revoked"'), page, 'Corner Shop', 'shows no signed receipt');
  await lie(holder, forge, '#/permissions', 'Permissions', 'No company has');
  await visit(p, page, 'Corner Shop');
  await press(p, 'Take this permission back');
  await says(p, 'has ended for good');
  // The wallet repeats the revocation by itself. It warns only if the vault does not sign the end again.
  const repeated = [];
  await p.page.route(/dcann\/grants\//, async (r) => {
    repeated.push(r.request().method());
    const response = await r.fetch();
    await r.fulfill({ response, body: forge(await response.text()) });
  });
  await lie(holder, (text) => text.replace(/"revoked".*?}/, '"live"}'), page, 'Corner Shop', 'but lists it again');
  assert.ok(repeated.includes('DELETE'));
});
