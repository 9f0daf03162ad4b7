// Tests offers: a company publishes, the host collects, and the holder wishes, looks, accepts, and sees what she is owed.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { dropResponse, fetchJSON, fetchText, hostURL } from '../lib/http.mjs';
import { check, dcann, phone, register, secret, test, until, world } from '../lib/index.mjs';
import { addFolder, saved, says, upload } from './steps-grants.mjs';
import { begin, complains, follow, press, shows, visit } from './steps-passport.mjs';

const markup = '<img src=x onerror=alert(1)> Tandems for less';

/** Registers a company whose domain is a server of this process. */
async function company(t, name, serve) {
  const server = createServer(serve);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const domain = `localhost:${server.address().port}`;
  const use = 'ServicePersonalisation:PurchasesAndSpendingHabit';
  return { ...await register(name, `--role recipient --domain ${domain} --use ${use}`), domain };
}

/** Two companies beside the shop: one with offers, and one whose domain never answers. Returns the first one's requests. */
async function publish(t) {
  const file = join(world.dir, 'offers-of-cycles')
  const asked = [];
  let served = '';
  const [cycles] = await Promise.all([
    company(t, 'City Cycles', (request, answer) => answer.end(served, () => asked.push(request.url))),
    company(t, 'A Silent Shop', () => {}),
  ]);
  const cases = [
    { id: 'tandem', title: markup, tag: 'tandem', gives: ['--discount', '10'] }, { id: 'ride', title: 'Tell us how you ride', tag: 'tandem', gives: ['--pay', '2.50/EUR/P30D'] },
    { id: 'bell', title: 'A bell', tag: 'bell', gives: ['--pay', '99/EUR/once'] },
  ];
  for (const { id, title, tag, gives } of cases) {
    await dcann(['offer', 'add', '--file', file, '--key', cycles.key, '--id', id, '--title', title, '--tag', tag, ...gives,
      '--purpose', 'ServicePersonalisation', '--class', 'PurchasesAndSpendingHabit', '--life', 'P90D',
      '--redirect-uri', `http://${cycles.domain}/accepted`, cycles.id]);
  }
  served = readFileSync(file, 'utf8');
  await until('the host to collect', async () => {
    const list = await fetchText(hostURL('/v1/offers'));
    return list.includes('City Cycles') && list.includes('Corner Shop');
  });
  return asked;
}

const titlesIn = (p, heading) =>
  p.page.locator('section', { has: p.page.getByRole('heading', { name: heading }) }).locator('.row-title').allInnerTexts();

/** Loads the wallet anew, and signs in. */
async function reopen(p, hash, title) {
  await p.page.goto('about:blank');
  await p.open(hash);
  await press(p, 'Open my passport');
  await shows(p, title);
}

test('she finds offers by a wish and a tag, tells nobody before her yes, and sees what she is owed', async (t) => {
  const p = await phone();
  const [asked] = await Promise.all([publish(t), begin(p)]);
  await addFolder(p, 'Receipts', { tags: 'groceries' });
  await upload(p, ['2026.json', '{"Shoes":38}']);

  await follow(p, 'Benefits');
  await shows(p, 'Benefits');
  await check(p.page, 'benefits');
  await follow(p, 'My wishes');
  await shows(p, 'My wishes');
  await press(p, 'Add the wish');
  await complains(p, 'Name the thing that you are looking for');
  secret('green tandem');
  await p.page.getByLabel('What are you looking for?').fill(' a green  tandem ');
  await p.page.getByLabel('Until the end of').selectOption({ index: 3 });
  const stored = p.page.waitForRequest((request) => request.method() === 'PUT' && request.url().endsWith('.sealed'));
  await press(p, 'Add the wish');
  await p.page.getByRole('button', { name: 'Remove: a green tandem' }).waitFor();
  await check(p.page, 'wishes');
  const put = await stored;
  const url = put.url();
  const headers = await put.allHeaders();
  const inVault = await fetchText(url, { headers: { authorization: headers.authorization } });
  assert.ok(inVault.length > 3000 && !inVault.includes('tandem'), 'her vault cannot read the wish');

  await p.clearStorage();
  await reopen(p, '#/offers', 'Offers');
  assert.deepEqual(await titlesIn(p, 'For you (3)'), ['Tell us how you ride', 'Pick our coffee', markup]);
  assert.ok((await titlesIn(p, 'Other offers')).includes('A bell'));
  await check(p.page, 'offers');

  // Opening an offer makes no request. The wallet looks at the holder's own passport regularly, and the browser at the icon.
  const before = p.requests.length;
  await follow(p, 'Tandems for less');
  await shows(p, 'An offer of City Cycles');
  await check(p.page, 'offer');
  const sent = p.requests.slice(before).map((r) => r.url());
  assert.deepEqual(sent.filter((to) => !to.startsWith(world.xz.url) && !to.endsWith('/icon.svg')), []);
  await press(p, 'Choose what to share');
  await press(p, 'No, decline');
  await shows(p, 'Offers');
  const lookUps = p.requests.filter((r) => r.url().includes('/v1/records/')).map((r) => decodeURIComponent(r.url()));
  const cycles = (await p.page.getByRole('link', { name: 'A bell' }).getAttribute('href')).split('/')[2];
  assert.deepEqual(lookUps.filter((to) => to.includes(cycles) || to.includes(world.shop.id)), []);
  assert.deepEqual(new Set(asked), new Set(['/.well-known/dcann-offers']));

  await follow(p, 'Pick our coffee');
  await shows(p, 'An offer of Corner Shop');
  await press(p, 'Choose what to share');
  await says(p, 'Your answer');
  await check(p.page, 'offer-answer');

  // The vault takes the holder's yes, but its answer is lost. She opens the offer again, and goes to the shop with the same grant.
  const beans = new URL(p.page.url()).hash;
  await p.page.route(`${world.vault.url}/dcann/grants`, dropResponse, { times: 1 });
  await press(p, 'Yes, allow');
  await complains(p, 'The vault does not answer');
  await visit(p, '#/benefits', 'Benefits');
  await visit(p, beans, 'An offer of Corner Shop');
  await press(p, 'Choose what to share');
  await says(p, 'You have accepted this offer');
  await check(p.page, 'offer-accepted');
  await press(p, 'Go to Corner Shop');
  const welcome = p.page.getByText('Our offer is accepted, and brings 0.50 EUR for each access');
  await welcome.waitFor();

  // What the holder has taken back, she can accept anew.
  await reopen(p, beans, 'An offer of Corner Shop');
  await follow(p, 'See the permission');
  await press(p, 'Take this permission back');
  await says(p, 'This permission has ended for good');
  await visit(p, beans, 'An offer of Corner Shop');
  await press(p, 'Choose what to share');
  await press(p, 'Yes, allow');
  await welcome.waitFor();
  assert.deepEqual(await p.context.cookies(), [], 'the shop attaches the grant to no session');

  // A list in which somebody has raised an amount.
  await p.page.route('**/v1/offers', async (route) => {
    const list = await fetchJSON(route.request().url().replace('dcann-wallet.', ''));
    const { offers } = list.companies.find(({ id }) => id === cycles);
    const [header, payload, signature] = offers[2].split('.');
    const raised = Buffer.from(payload, 'base64url').toString().replace('"99"', '"999"');
    offers[2] = [header, Buffer.from(raised).toString('base64url'), signature].join('.');
    await route.fulfill({ json: list });
  });
  await reopen(p, `#/offers/${cycles}/bell`, 'This offer cannot be shown');
  await visit(p, '#/offers', 'Offers');
  assert.doesNotMatch(await p.page.locator('main').innerText(), /A bell|999/);
  await follow(p, 'Pick our coffee');
  await says(p, 'You have accepted this offer');

  await visit(p, '#/owed', 'What I am owed');
  await says(p, 'Corner Shop · €0.50');
  await check(p.page, 'owed');
  assert.match(readFileSync(await saved(p, 'Save as a table'), 'utf8'),
    /\r\n"Corner Shop","did:[^"]+","bciq\w+","beans",.*,"0","1","0.50","EUR","access","","0.50","complete"\r\n[^\n]*"0.00","complete"\r\n$/);

  // The vault that the holder has left is gone, and with it the grant that has earned the money.
  await visit(p, '#/move-vault', 'Move to another vault');
  await p.page.getByLabel('Vault Two').check();
  await press(p, 'Continue');
  await press(p, 'Move now');
  await shows(p, 'You have moved to Vault Two');
  await p.page.route(`${world.vault.url}/**`, (route) => route.abort());
  await visit(p, '#/owed', 'What I am owed');
  await says(p, 'Your permissions at Vault One are missing here');
  await check(p.page, 'owed-incomplete');
  assert.match(readFileSync(await saved(p, 'Save as a table'), 'utf8'), /"receipts"\r\n[^\n]*"incomplete"\r\n$/);
  await p.page.getByLabel('Language').selectOption('de');
  await visit(p, '#/offers', 'Angebote');
  await check(p.page, 'offers-german');
  await visit(p, '#/wishes', 'Meine Wünsche');
  await press(p, 'Entfernen: a green tandem');
  await says(p, 'Sie haben noch keine Wünsche');
});
