// Tests importing exports in the wallet, and sharing the imported records with a shop.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { checkRecord, shapes } from '../../../../registry/client/js/shapes.js';
import { xlsxFile } from '../../../../registry/client/js/test/formats.js';
import { check, month, monthName, phone, register, test, world } from '../lib/index.mjs';
import { choose, filesUnder, openLink, requestLink, says, waitForGrant } from './steps-grants.mjs';
import { answer, begin, comeBack, complains, follow, press, reopen, shows, visit } from './steps-passport.mjs';

const markup = '<img src=x onerror=alert(1)>';
const asks = 'Corner Shop asks for your data';

/** Private values in the exports, which must never leave the browser. */
const hidden = {
  street: '12 Quiet Lane', card: 'Visa-4711', gift: 'For-you-Ida', iban: 'DE02120300000000202051', file: 'my-own-file',
};

const range = (from, to) => Array.from({ length: from - to + 1 }, (_, i) => from - i);

/** An export of Amazon with one order of 10 euros in each of some months, counted back from this one. */
function amazon(months, ...more) {
  const line = (ago, { status = 'Closed', date = `${month(ago)}-01T12:00:00Z` } = {}) =>
    ['Amazon.de', `302-${ago}-${status}`, date, 'EUR', '10', '0', '0', '10', `B0${ago}`, '1', status,
      `Coffee ${month(ago)}`, hidden.street, hidden.card, hidden.gift].map((value) => `"${value}"`).join(',');
  return ['\ufeffWebsite,Order ID,Order Date,Currency,Unit Price,Unit Price Tax,Total Discounts,Total Owed,ASIN,Quantity,'
    + 'Order Status,Product Name,Shipping Address,Payment Instrument Type,Gift Message',
  ...months.map((ago) => line(ago)), ...more.map((odd) => line(0, odd))].join('\r\n');
}

/** Chooses a file on the first screen of an import, and has it read. */
async function read(p, content) {
  await shows(p, 'Import an export');
  await p.page.getByLabel('Files', { exact: true })
    .setInputFiles({ name: `${hidden.file}.csv`, mimeType: 'text/csv', buffer: Buffer.from(content) });
  await press(p, 'Read the files');
}

async function store(p, count) {
  await press(p, `Import ${count} records`);
  await shows(p, `${count} records are imported`);
}

/** Returns the value that the screen lists under a label. */
const fact = (p, name) =>
  p.page.locator('.facts div', { has: p.page.getByText(name, { exact: true }) }).locator('dd').innerText();

/** Imports from the start, up to the preview. */
async function preview(p, content) {
  await visit(p, '#/data', 'My data');
  await follow(p, /Import an export/);
  await read(p, content);
  await shows(p, 'What the wallet found');
}

/** Notes every request of the page with its body. Playwright itself does not show a body that is a Blob. */
async function watch(p) {
  const sent = [];
  await p.cdp.send('Network.enable');
  const withBody = async ({ requestId, request }) => {
    if (!request.hasPostData) return { ...request, body: '' };
    if (request.postData !== undefined) return { ...request, body: request.postData };
    const { postData } = await p.cdp.send('Network.getRequestPostData', { requestId });
    return { ...request, body: postData };
  };
  p.cdp.on('Network.requestWillBeSent', (event) => sent.push(withBody(event)));
  p.page.on('websocket', (socket) => assert.fail(`the page opened ${socket.url()}`));
  return () => Promise.all(sent);
}

/** Fails unless all that the page has stored is records of a shape or their ids. It returns the number of records. */
function assertOnlyRecords(requests) {
  let count = 0;
  for (const { method, url, headers, body } of requests) {
    const all = decodeURIComponent(url) + JSON.stringify(headers) + body;
    for (const text of Object.values(hidden)) assert.ok(!all.includes(text), `${method} ${url} has ${text}`);
    const [, shape] = /\/([a-z]+)\/[^/]+\.ndjson$/.exec(url) ?? [];
    if (method === 'PUT' && shape) {
      assert.ok(url.startsWith(world.vault.url), url);
      for (const record of body.trimEnd().split('\n').map((line) => JSON.parse(line))) {
        assert.equal(checkRecord(shape, record), undefined);
        assert.deepEqual(Object.keys(record).filter((member) => !shapes[shape].members.includes(member)), []);
        count++;
      }
    } else if (method === 'PUT' && url.includes('/imports/')) {
      assert.match(body, /^\{"v":1(,"(added|had)":\{("\d{4}-\d\d":\[("[\w-]{1,64}",?)+\],?)*\}){2}\}$/);
    } else {
      assert.doesNotMatch(all, /Coffee \d|Bakery/, `${method} ${url}`);
    }
  }
  return count;
}


/** The names of the purchases that the shop gets under a grant. */
async function purchasesUnder(grant) {
  const files = await filesUnder(grant);
  const listing = await files.list();
  const texts = await Promise.all(listing.files.map(async ({ name }) => {
    const { content } = await files.get(name);
    return content.text();
  }));
  return texts.join('').split('\n').filter(Boolean).map((line) => JSON.parse(line).name).sort();
}

const coffees = (from, to) => range(from, to).map((ago) => `Coffee ${month(ago)}`);

test('she imports an export, sees her chart, and the shop gets the last year and nothing else', async () => {
  const p = await phone();
  const sent = await watch(p);
  await begin(p);
  await follow(p, /Import an export/);
  await shows(p, 'Import an export');
  assert.deepEqual((await sent()).filter(({ url }) => url.includes('/js/import/')), []);
  await read(p, '%PDF-1.7\n\0\0');
  await complains(p, 'has the format PDF');
  await check(p.page, 'import');
  await read(p, amazon(range(14, 2), { status: 'Cancelled' }, { date: 'some day' }));
  await shows(p, 'What the wallet found');
  assert.deepEqual(await Promise.all(['Found', 'Months', 'New', 'Left out'].map((name) => fact(p, name))),
    ['13 purchases', `${monthName(14)} to ${monthName(2)}`, '13', 'Cancelled orders: 1']);
  await says(p, `Row 16 of ${hidden.file}.csv`);
  await says(p, 'No valid date · some day');
  assert.ok(await p.page.getByLabel('Vault One').isChecked());
  await check(p.page, 'import-preview');
  assert.equal(assertOnlyRecords(await sent()), 0);
  await store(p, 13);
  await follow(p, 'See your records');
  await follow(p, /Spending on purchases/);
  await says(p, '€120.00');

  await visit(p, '#/data/records-purchase', 'Purchases');
  await choose(p, ['diary.txt', 'Dear diary']);
  await p.page.getByRole('link', { name: /diary\.txt/ }).waitFor();
  await openLink(p, await requestLink(), asks);
  await says(p, `A yes gives your records of all years, back to ${monthName(14)}.`);

  await p.page.goto(world.shop.url);
  await follow(p, 'Share a year of purchases');
  await comeBack(p);
  await says(p, `Purchases since ${monthName(11)}`);
  await says(p, `10 purchases since ${monthName(11)}`);
  await p.page.getByText('Look at them').click();
  await says(p, `Coffee ${month(11)}`);
  assert.deepEqual(await p.page.locator('details bdi').allInnerTexts(), coffees(11, 2).reverse());
  await check(p.page, 'request-records');
  const answered = p.page.waitForRequest((request) => request.url().startsWith(world.shop.url));
  await press(p, 'Yes, allow');
  const grant = new URL((await answered).url()).searchParams.get('grant');
  await p.page.getByText(`We have read 10 purchases since ${month(11)}.`).waitFor();
  assert.deepEqual(await purchasesUnder(grant), coffees(11, 2));
  const note = (await sent()).find(({ method, url }) => method === 'PUT' && url.includes('/imports/')).url;
  const names = [`purchase/${month(12)}.amazon.ndjson`, 'diary.txt', note.slice(note.indexOf('imports/'))];
  for (const name of names) {
    await assert.rejects((await filesUnder(grant)).get(name), { reason: 'not-found' }, name);
  }

  await reopen(p, '#/permissions');
  await says(p, `Purchases since ${monthName(11)}`);
  await preview(p, amazon(range(4, 0)));
  assert.equal(await fact(p, 'New'), '2 (you have 3 already)');
  await says(p, 'Your permission lets Corner Shop read');
  await store(p, 2);
  assert.deepEqual(await purchasesUnder(grant), coffees(11, 0));
  await preview(p, amazon(range(4, 0)));
  await says(p, 'There is nothing new to import.');

  await press(p, 'Choose other files');
  await p.page.getByRole('button', { name: /^Take back: Purchases/ }).first().click();
  await answer(p, 'Take back');
  await p.page.getByText('2 records are deleted').waitFor();
  assert.deepEqual(await purchasesUnder(grant), coffees(11, 2));

  // The file has neither a currency nor a day above 12, and its header does not say which column has the other party.
  const bank = (...days) => ['Date;Who;Description;Amount;IBAN',
    ...days.flatMap((day) => [`0${day}/04/2025;${markup};Card;-12,50`, `0${day}/05/2025;Bakery;Card;-3,20`])
      .map((row) => `${row};${hidden.iban}`),
  ].join('\n');
  await read(p, bank(3));
  await shows(p, 'Check how it is read');
  await press(p, 'Continue');
  await complains(p, 'Answer the open questions first.');
  await p.page.getByLabel('Other party').selectOption('1');
  await p.page.getByLabel('How are dates written?').selectOption('dmy');
  await p.page.getByLabel('Which currency is it?').selectOption('EUR');
  await p.page.getByLabel('What is an amount without a minus sign?').selectOption('received');
  await p.page.locator('.row', { hasText: markup }).filter({ hasText: '3 Apr 2025' }).filter({ hasText: '-€12.50' }).waitFor();
  await check(p.page, 'import-questions');
  await press(p, 'Continue');
  await store(p, 2);
  await preview(p, bank(3, 6));
  assert.equal(await fact(p, 'New'), '2 (you have 2 already)');
  await says(p, `Bank transactions · Bank · ${hidden.file}.csv`);
  assert.match(await fact(p, 'Read as'), /^Day, month, year · .*EUR$/);
  await store(p, 2);
  await follow(p, 'See your records');
  await shows(p, 'Bank transactions');
  await says(p, markup);
  await follow(p, /Spending from your accounts/);
  await shows(p, 'Spending from your accounts');
  await says(p, markup);
  await preview(p, bank(3));
  await press(p, 'Change how it is read');
  await p.page.getByLabel('Other party').selectOption('');
  await press(p, 'Continue');
  await says(p, '2 new transactions have the day and amount of others');

  assert.equal(assertOnlyRecords(await sent()), 13 + 2 + 2 + 4); // the last import wrote two files anew
});

test('she sees her sums, turns a sign round, and takes back an import that had a pending payment', async () => {
  const p = await phone();
  await begin(p);
  const file = (...rows) => ['Date,Description,Amount,Currency,Status', '2026-03-02,Grocer,88.20,USD,Posted',
    '2026-03-06,Refund,-18.00,USD,Posted', '2026-03-14,Repayment,-640.00,USD,Posted', '2026-03-15,Gym,-30.00,USD,Bounced',
    '2026-03-16,Cashback,-2.00,USD,Posted', ...rows].join('\n');
  const sums = () => Promise.all(['Money in', 'Money out'].map(async (name) => (await fact(p, name)).replace(/^\D+/, '')));
  await follow(p, /Import an export/);
  await read(p, file('2026-03-10,Bistro,40.00,USD,Posted'));
  await shows(p, 'Check how it is read');
  await press(p, 'Continue');
  await complains(p, 'Answer the open questions first.');
  await p.page.getByLabel('What does the status “Bounced” mean?').selectOption('unbooked');
  await press(p, 'Continue');
  await shows(p, 'What the wallet found');
  assert.deepEqual(await sums(), ['128.20', '660.00']);
  await says(p, 'A guess: a minus marks money that you spent');
  await press(p, 'Swap money in and out');
  await says(p, 'No minus means spent');
  assert.deepEqual(await sums(), ['660.00', '128.20']);
  assert.equal(await fact(p, 'Check'), 'Not confirmed by a balance');
  assert.equal(await fact(p, 'Left out'), 'Payments that were not made: 1');
  await check(p.page, 'import-sums');
  await store(p, 5);

  // The bistro has been booked later, and with a tip.
  await press(p, 'Other imports');
  await read(p, file('2026-03-12,Bistro,48.00,USD,Posted'));
  await p.page.getByLabel('What is an amount without a minus sign?').selectOption('spent');
  await press(p, 'Continue');
  await says(p, 'This export covers the day of 1 transaction that you have, and lacks it.');
  await check(p.page, 'import-overlap');
  await press(p, /^Take back the import of/);
  await answer(p, 'Take back');
  await store(p, 5);
});

test('she imports a workbook with an unknown status and damaged letters', async () => {
  const p = await phone();
  await begin(p);
  await follow(p, /Import an export/);

  const day = new Date('2026-03-02');
  const rows = [['Date', 'Description', 'Memo', 'Amount EUR', 'Tila'], [day, '', 'BÃ¤cker', -4.2, 'Kirjattu'],
    [day, '', 'Rent', -700, 'Kirjattu'], [day, '', 'Taxi', -18, 'Odottaa']];
  await read(p, await xlsxFile({ rows }));
  await says(p, 'The wallet also uses “Memo” for this.');
  await p.page.getByLabel('What does the status “Kirjattu” mean?').selectOption('booked');
  await p.page.getByLabel('What does the status “Odottaa” mean?').selectOption('unbooked');
  await press(p, 'Continue');

  await shows(p, 'What the wallet found');
  await says(p, 'may be wrong, as in “BÃ¤cker”');
  assert.equal(await fact(p, 'Money out'), '€704.20');
  await check(p.page, 'import-workbook');
  await store(p, 2);
});

test('she corrects a currency, and keeps a payment that is called a balance', async () => {
  const p = await phone();
  await begin(p);
  await follow(p, /Import an export/);

  const file = ['Date,Text,Amount,Currency,Rate', '2026-03-02,Tea,-5.00,EUR,', '2026-03-03,Inn,-18.00,USD,0.90',
    '2026-03-09,Closing balance,-40.00,EUR,'].join('\n');
  const currency = p.page.getByLabel('Is the amount in this row in USD?');
  await read(p, file);
  await says(p, '2026-03-03 · Inn · -18.00');
  await check(p.page, 'import-currency');
  await currency.selectOption('yes');
  await press(p, 'Continue');
  await says(p, 'This row is left out as a balance or a total');
  await check(p.page, 'import-assumed');
  await store(p, 2);

  await press(p, 'Other imports');
  await read(p, file);
  await press(p, 'Choose which rows count');
  await currency.selectOption('no');
  await p.page.getByLabel('Is this row a payment or a balance?').selectOption('payment');
  await press(p, 'Continue');
  await says(p, 'as in a wrong currency');
  assert.equal(await fact(p, 'Money out'), '€63.00');
  await press(p, /^Take back the import of/);
  await answer(p, 'Take back');
  await store(p, 3);
});

test('she imports from a request and comes back; a stop and a full vault lose nothing', async (t) => {
  const p = await phone();
  await begin(p, { vault: 'Vault Two' });
  await visit(p, '#/first-vault', 'Choose your vault');
  await p.page.getByLabel('Vault One').check(); // the holder's tick counts without the button
  const details = await requestLink({ detail: { shapes: ['purchase'], since: month(20) } });
  await openLink(p, details, asks);
  await says(p, `You have nothing to give yet from ${monthName(20)} on.`);
  await follow(p, 'Import an export');
  await read(p, amazon(range(11, 0)));

// The uploads are held back until Stop is pressed.
const { promise: stopped, resolve } = Promise.withResolvers();
  const records = /\.amazon\.ndjson$/;
  await p.page.route(records, (route) => stopped.then(() => route.continue()));
  const asked = p.page.waitForRequest(records);
  await press(p, 'Import 12 records');
  await asked;
  await press(p, 'Stop');
  resolve();
  await says(p, 'You stopped after 4 of 12 records.');
  await p.page.unroute(records);

// The vault reaches its limit during the import.
const { command } = world.vault;
  const restart = async (...flags) => {
    await world.vault.stop();
    world.vault.command = [...command, ...flags];
    await world.vault.start();
  };
  t.after(() => restart());
  await restart('--max-files', '7'); // one is the import's note
  await press(p, 'Import 12 records');
  await complains(p, /You have reached a limit of your vault.* So far 6 of 12 records are stored/);
  await restart();

  // The holder comes back another day, and repeats it.
  await reopen(p, details);
  await p.page.getByText('Your import is not finished.').waitFor();
  await says(p, `6 purchases since ${monthName(20)}`);
  await visit(p, `#/import/${encodeURIComponent(details)}`, 'Import an export');
  await says(p, 'Your last import did not finish.');
  await says(p, '· Not finished');
  await reopen(p, details);
  await p.page.getByText('Your import is not finished.').waitFor();
  await visit(p, `#/import/${encodeURIComponent(details)}`, 'Import an export');
  await read(p, amazon(range(11, 0)));
  await store(p, 6);
  await follow(p, 'Back to the request');
  await says(p, `12 purchases since ${monthName(20)}`);
  await p.page.getByLabel('First month to share').selectOption(month(2));
  await says(p, `3 purchases since ${monthName(2)}`);
  await press(p, 'Yes, allow');
  assert.deepEqual(await purchasesUnder(await waitForGrant(p)), coffees(2, 0));

  // The second import had all twelve, so they stay until the holder takes that back too.
  await reopen(p, '#/import');
  const imports = p.page.getByRole('button', { name: /^Take back: Purchases/ });
  await imports.nth(1).waitFor();
  assert.equal(await p.page.getByText(/not finish/i).count(), 0);
  for (const { at, count } of [{ at: 1, count: 0 }, { at: 0, count: 12 }]) {
    await imports.nth(at).click();
    await answer(p, 'Take back');
    await p.page.getByText(`${count} records are deleted`).waitFor();
    await imports.nth(at).waitFor({ state: 'detached' });
  }

  await p.page.route('**/.well-known/oauth-authorization-server', async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, json: { ...await response.json(), dcann_features: undefined } });
  });
  await reopen(p, await requestLink({ detail: { shapes: ['purchase'] } }));
  await says(p, 'Vault One cannot limit a permission to some records');
  assert.equal(await p.page.getByRole('button', { name: 'Yes, allow' }).count(), 0);
});

test('she fills in her name from a request, and her yes covers the address that she has yet to add', async (t) => {
  const server = createServer((_, response) => response.end('Thank you'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const domain = `localhost:${server.address().port}`;
  const p = await phone();
  const [by] = await Promise.all([
    register('Parcel Post', `--role recipient --domain ${domain} --use DeliveryOfGoods:Name+EmailAddress`), begin(p)]);
  const detail = {
    shapes: ['name', 'email'], class: [shapes.name.class, shapes.email.class], purpose: 'https://w3id.org/dpv#DeliveryOfGoods',
    actions: ['read', 'subscribe'],
  };
  await openLink(p, await requestLink({ by, detail, redirect_uri: `http://${domain}/back` }), 'Parcel Post asks for your data');
  await p.page.getByRole('link', { name: 'Fill it in' }).first().click();
  await p.page.getByLabel('Full name').fill('Ada Lovelace');
  await press(p, 'Save');
  await shows(p, 'Parcel Post asks for your data');
  await says(p, 'Ada Lovelace');
  await says(p, 'You have nothing to give yet.');
  await says(p, 'They are told whenever this data changes');
  await check(p.page, 'request-name');
  await press(p, 'Yes, allow');
  await p.page.getByText('Thank you').waitFor();
  await reopen(p, '#/permissions');
  await says(p, 'Name and Email address');
  await follow(p, 'Parcel Post');
  assert.equal(await fact(p, 'Folders'), 'Name and Email address');
});
