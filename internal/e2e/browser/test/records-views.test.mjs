// Tests the wallet's views of records: the form for name and addresses, the lists, the charts, and tags.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { signText } from '../../../../registry/client/js/jws.js';
import { fetchText, hostURL } from '../lib/http.mjs';
import { check, month, phone, secret, test, until, world } from '../lib/index.mjs';
import { addFolder, says, signerOf } from './steps-grants.mjs';
import { answer, begin, complains, follow, press, shows, visit } from './steps-passport.mjs';

const markup = '<img src=x onerror=alert(1)>';
const lines = (records) => records.map((record) => `${JSON.stringify(record)}\n`).join('');
const purchase = (id, ago, name, price, more) =>
  ({ id, orderDate: `${month(ago)}-01`, seller: 'Amazon', name, orderQuantity: 1, price, priceCurrency: 'EUR', ...more });

/** Reads and writes the files of a shape as another device of the holder's does, in the strand that the page has listed last. */
function otherDevice(p, shape) {
  const listing = p.requests.findLast((r) => r.method() === 'GET' && r.url().includes(`/${shape}/?`));
  const call = (name, more) => fetch(`${listing.url().split('?')[0]}${name}.ndjson`,
    { headers: { authorization: listing.headers().authorization }, ...more });
  return {
    get: (name) => call(name).then((got) => (got.status === 404 ? undefined : got.text())),
    put: async (name, body) => assert.ok((await call(name, { method: 'PUT', body })).ok),
  };
}

/** Makes the wallet's strand of a shape, as an import does. */
async function strandFor(p, shape, kind, title) {
  await addFolder(p, `records ${shape}`, { kind });
  await visit(p, `#/records/${shape}`, title);
  await says(p, 'no such records yet');
  await follow(p, /^Back$/);
  await shows(p, 'My data');
  return otherDevice(p, shape);
}

/** Appends the shop's signature to a file of records. */
async function signed(passport, text) {
  const { jws } = await signText((await signerOf(world.shop)).key, 'dcann-records+jwt', {
    v: 1, iss: world.shop.id, epoch: 1, sub: passport, shape: 'purchase', iat: Math.floor(Date.now() / 1000),
    s256: createHash('sha256').update(text).digest('base64url'),
  }, `${world.shop.id}#sign-1`);
  return text + lines([{ dcann_signature: jws }]);
}

/** Returns the rows of the nth chart with this column heading, as texts. */
const bars = (p, heading, nth = 0) => p.page.locator('table', { has: p.page.getByRole('columnheader', { name: heading }) })
  .nth(nth).locator('tbody tr').evaluateAll((rows) => rows.map((row) => [...row.cells].map((cell) => cell.textContent)));

async function search(p, query) {
  await p.page.getByLabel('Search for').fill(query);
  await press(p, 'Search');
}

async function editsDetails(p) {
  await follow(p, 'Name and addresses');
  await p.page.getByLabel('Full name').fill(` Ada  ${markup}`);
  await p.page.getByLabel('Email address').fill('ada.example.org');
  await p.page.getByLabel('Town or city').fill('Bonn');
  await press(p, 'Save');
  await complains(p, 'not an email address');
  assert.deepEqual(p.requests.filter((r) => r.method() === 'PUT'), []);
  await p.page.getByLabel('Email address').fill('ada@example.org');
  await press(p, 'Save');
  await shows(p, 'My data');
  await says(p, 'Postal address, Email address and Name');

  await follow(p, 'Name and addresses');
  await shows(p, 'Name and addresses');
  assert.equal(await p.page.getByLabel('Full name').inputValue(), `Ada ${markup}`);
  await check(p.page, 'details');
  const address = otherDevice(p, 'address');
  await address.put('current', lines([{ id: 'a', floor: 2, address: { locality: 'Bonn', country: 'DE' } }]));
  await p.page.getByLabel('Town or city').fill('Köln');
  await p.page.getByLabel('Email address').fill('');
  await press(p, 'Save');
  await shows(p, 'My data');
  assert.deepEqual(JSON.parse(await address.get('current')),
    { id: 'a', floor: 2, address: { locality: 'Köln', country: 'DE' } });
  assert.equal(await otherDevice(p, 'email').get('current'), undefined);
}

async function seesSpending(p) {
  await follow(p, 'Spending on purchases');
  await says(p, '€137.60'); // not the purchase of two years ago, the yen, or the same money at the holder's bank
  assert.deepEqual(await bars(p, 'Seller'), [['Amazon', '€102.60'], [markup, '€20.00'], ['Corner Shop', '€15.00']]);
  assert.deepEqual(await bars(p, 'Seller', 1), [['Amazon', 'JP¥1,200']]);
  assert.equal((await bars(p, 'Month')).length, 12);
  await says(p, '1 line is not a valid record');
  await check(p.page, 'spending');
  await p.page.getByLabel('Period').selectOption({ label: 'All months' });
  await says(p, '€637.60');
  await visit(p, '#/records/transaction', 'Bank transactions');
  await says(p, '2 transactions');
  await check(p.page, 'transactions');
  await follow(p, 'Spending from your accounts');
  await says(p, 'In EUR');
  assert.deepEqual(await bars(p, 'Seller'), [['Amazon', '€102.60']]);
}

async function confirmsTag(p) {
  await visit(p, '#/tags', 'Tags');
  await says(p, '23 purchases of coffee in a year');
  await says(p, 'registry can see it');
  await p.page.getByText('Read the rules').click();
  await says(p, 'At least 6 purchases with the word coffee, espresso');
  await check(p.page, 'tags');
  await press(p, 'Confirm: coffee');
  await until('the host to collect', async () =>
    (await fetchText(hostURL('/v1/offers'))).includes('Corner Shop'));
  await follow(p, 'See the offers');
  await p.page.getByRole('link', { name: /Pick our coffee.*#coffee/ }).waitFor();
  await visit(p, '#/tags', 'Tags');
  await press(p, 'Remove: coffee');
  await says(p, '23 purchases of coffee in a year');
}

async function deletes(p, purchases) {
  const remove = (name) => p.page.getByRole('button', { name: `Delete: ${name}` }).click();
  await visit(p, '#/records/purchase', 'Purchases');
  await remove('Mug');
  await p.page.getByRole('dialog').getByText('Its signature is removed').waitFor();
  await check(p.page, 'record-delete');
  await answer(p, 'Delete');
  await says(p, '“Mug” is deleted');
  assert.equal(await p.page.getByText('Signed by').count(), 0);
  assert.match(await purchases.get(`${month(0)}.added-a`), /^\{"id":"s2".*\}\n$/);

  // Another device adds a record between this one's read and its write.
  const name = `${month(0)}.amazon`
  const late = lines([purchase('late', 0, 'Late', '1.00')]);
  const before = await purchases.get(name);
  let raced = false;
  await p.page.route(`**/${name}.ndjson`, async (route) => {
    if (route.request().method() === 'PUT' && !raced) {
await purchases.put(name, late + before);
raced = true;
}
    await route.continue();
  });
  await remove(markup);
  await answer(p, 'Delete');
  await says(p, `“${markup}” is deleted`);
  assert.equal(await purchases.get(name), late + before.split(/(?<=\n)/).filter((line) => !line.includes(markup)).join(''));

  // As at a gate in front of an upstream.
  await p.page.route('**/oauth-authorization-server*', async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, json: { ...await response.json(), dcann_features: [] } });
  });
  await press(p, 'Delete all: Amazon');
  await p.page.getByRole('dialog').getByText('This cannot be undone').waitFor();
  await answer(p, 'Delete');
  await says(p, /^2 purchases$/);
  assert.equal(await purchases.get(name), undefined);
}

test('she keeps her addresses, searches her records, sees her spending, confirms a tag, and deletes', async () => {
  const p = await phone();
  const { id } = await begin(p);
  secret('ada@example.org', 'bohnen');
  await editsDetails(p);
  const purchases = await strandFor(p, 'purchase', 'Purchases and spending', 'Purchases');
  for (let ago = 1; ago < 12; ago++) {
    const beans = [1, 2].map((n) => purchase(`c${ago}-${n}`, ago, 'Kaffeebohnen', `${ago % 7 + n - 1}.10`));
    await purchases.put(`${month(ago)}.amazon`, lines(beans));
  }
  await purchases.put(`${month(24)}.amazon`, lines([purchase('old', 24, 'Coffee machine', '500')]));
  await purchases.put(`${month(0)}.amazon`, `${lines([
    purchase('m', 0, markup, '20', { seller: markup }), purchase('y', 0, 'Fan', '1200', { priceCurrency: 'JPY', gift: true }),
    purchase('c', 0, 'Coffee from the highlands, whole beans, medium roast, in a bag of one kilogram', '27.40'),
  ])}not JSON\n`);
  const ofShop = (id, name) => purchase(id, 0, name, '5.00', { seller: 'Corner Shop' });
  await purchases.put(`${month(0)}.added-a`, await signed(id, lines([ofShop('s1', 'Mug'), ofShop('s2', 'Spoon')])));
  await purchases.put(`${month(0)}.added-b`, (await signed(id, lines([ofShop('s3', 'Cup')]))).replace('Cup', 'Jug'));
  const bank = await strandFor(p, 'transaction', 'Payments and transfers', 'Bank transactions');
  await bank.put(`${month(0)}.bank-joint`, lines([['-102.60', 'creditorName', 'Amazon'], ['2500.00', 'debtorName', 'Employer']]
    .map(([amount, party, name]) =>
      ({ id: name, bookingDate: `${month(0)}-01`, transactionAmount: { amount, currency: 'EUR' }, [party]: name }))));
  await check(p.page, 'data-records');

  await follow(p, /^Purchases/);
  await press(p, 'Show more');
  await says(p, 'Coffee machine');
  await says(p, /^29 purchases$/);
  await search(p, 'BOHNEN amazon');
  await says(p, /^22 purchases$/);
  await p.page.getByLabel('Month').selectOption(month(0));
  await says(p, 'No record was found');
  await search(p, '');
  await says(p, /^6 purchases$/);
  assert.deepEqual(await p.page.locator('main .badge').allInnerTexts(),
    ['Signed by Corner Shop', 'Signed by Corner Shop', 'Its signature does not count']);
  assert.equal(await p.page.locator('main img').count(), 0);
  await check(p.page, 'records');
  await seesSpending(p);
  await confirmsTag(p);
  await deletes(p, purchases);
});

test('with 200,000 plays, a screen reads only the months that it shows', async (t) => {
  const p = await phone();
  await begin(p);
  const plays = await strandFor(p, 'listening', 'Favourite music', 'Listening history');
  for (let ago = 0; ago < 100; ago++) {
    const endTime = `${month(ago)}-01T12:00:00Z`;
    await plays.put(`${month(ago)}.spotify`, lines(Array.from({ length: 2000 }, (_, i) => {
      const track = i % 4 === 0 ? Math.floor(Math.sqrt(i) / 4) : i + ago * 100;
      return { id: `p${ago}-${i}`, endTime, name: `Track ${track}`, byArtist: `Artist ${track % 500}`, duration: 'PT215S' };
    })));
  }
/** Runs a step until a text appears, and returns how many files of records the page has read. */
async function reads(what, step, text) {
    const from = p.requests.length
    const start = performance.now();
    await step();
    await says(p, text);
    t.diagnostic(`${what}: ${Math.round(performance.now() - start)} ms`);
    return p.requests.slice(from).filter((r) => r.method() === 'GET' && r.url().endsWith('.ndjson')).length;
  }
  assert.equal(await reads('the list', () => follow(p, /^Listening history/), '8,000 plays in the months read so far'), 4);
  assert.equal(await p.page.getByRole('button', { name: 'Delete: ' }).count(), 25);
  assert.equal(await reads('a search of all', () => search(p, 'track 11899'), /^1 play$/), 100);
  assert.equal(await reads('the chart of a year', () => follow(p, 'What you play most'), '24,000 plays'), 12);
  assert.equal((await bars(p, 'Track'))[0][0], 'Track 10 · Artist 10');
  await check(p.page, 'plays');
  await reads('the chart of all', () => p.page.getByLabel('Period').selectOption({ label: 'All months' }), '200,000 plays');
});
