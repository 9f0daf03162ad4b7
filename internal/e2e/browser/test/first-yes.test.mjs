// Tests the "first yes", in which a person without a passport approves a request: its effort, its recovery from faults, and Firefox.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readGrant } from '../../../../registry/client/js/index.js';
import { startConnector } from '../lib/connector.mjs';
import { firefox } from '../lib/firefox.mjs';
import { check, dcann, phone, register, test, until, world } from '../lib/index.mjs';
import { meter } from '../lib/meter.mjs';
import { freePorts, repository, Server } from '../lib/world.mjs';
import { filesUnder, requestLink, says, sentBack, waitForGrant } from './steps-grants.mjs';
import { answer, comeBack, complains, press, shows } from './steps-passport.mjs';

/** Restarts a server with more settings, until the journey ends. */
async function configure(t, server, ...flags) {
  const { command } = server;
  t.after(async () => {
    await server.stop();
    server.command = command;
  });
  await server.stop();
  server.command = [...command, ...flags];
  await server.start();
}

const suggest = (t) => configure(t, world.wallet, '--suggest-vault', world.vault.id);

/** Starts the manual's Node.js application behind a connector. It asks for the holder's name and email address, and shows the latter. */
async function startApplication(t, name, wallet = world.wallet.url) {
  const [port] = await freePorts(1);
  const url = `http://localhost:${port}`
  const dir = join(world.dir, `app-${port}`);
  const connector = await startConnector(name,
    { wallet, scopes: ['profile', 'email'], applications: [{ id: 'app', redirectURIs: [`${url}/callback`] }] });
  t.after(() => connector.stop());
  mkdirSync(dir);
  symlinkSync(join(repository, 'internal/e2e/browser/node_modules'), join(dir, 'node_modules'));
  const manual = readFileSync(join(repository, 'docs/companies.md'), 'utf8');
  const [, example] = manual.match(/^```js\n([^]*?)^```/m);
  const source = example.replace('openid purchases', 'openid profile email').replace('purchase?format=csv', 'email');
  writeFileSync(join(dir, 'app.mjs'), source);
  const app = new Server(`app-${port}`, ['/usr/bin/env', `APP_URL=${url}`, `CONNECTOR_ISSUER=${connector.issuer}`,
    `CONNECTOR_API=${connector.api}`, `CONNECTOR_SECRET=${connector.secrets.app}`,
    `CONNECTOR_WEBHOOK_SECRET=${connector.webhookSecret}`, process.execPath, join(dir, 'app.mjs')], () => fetch(url));
  t.after(() => app.remove());
  await app.start();
  return url;
}

const firstYes = 'Yes, with a new passport';
const button = (p, name) => p.page.getByRole('button', { name });
const passkeys = async (p) =>
  (await p.passkeys()).length;
const nouns = /\b(passport|wallet|vault|folder|permission|grant|strand|record|registry|sheet|gate|receipt|host|provider)/gi;

test('a first yes, a sign-in and a second company stay within their taps, screens, ceremonies and words', async (t) => {
  await suggest(t);
  const wallet = world.wallet.url.replace('dcann-wallet.', ''); // as a public wallet, it has no warning of the holder's own computer
  const [shop, club] = await Promise.all([startApplication(t, 'Bike Shop', wallet), startApplication(t, 'Film Club', wallet)]);
  const p = await phone({ synced: true });
  const { tap, count } = await meter(p);
  const start = p.page.getByRole('link', { name: 'Sign in with your passport' });
  const arrived = () => p.page.getByText('ada@example.org"').waitFor();
/** Runs a task, checks its counts against the limits, and returns all text that was shown. */
const within = async (name, url, limits, task) => {
    await p.context.clearCookies({ name: url === club ? /./ : 'sid' }); // on localhost, all ports share their cookies
    await p.page.goto(url);
    const { text, waiting, ...counts } = await count(task);
    t.diagnostic(`${name}: ${JSON.stringify(counts)}, waiting ${waiting} ms`);
    for (const what in limits) {
      assert.ok(counts[what] > 0 && counts[what] <= limits[what], `${name}: ${counts[what]} ${what}\n${text}`);
    }
    return text;
  };

  const read = await within('first time', shop, { taps: 3, screens: 3, ceremonies: 2, words: 250 }, async () => {
    await tap(start, () => shows(p, 'Sign in with your passport'));
    await tap(button(p, 'Test Wallet'), () => shows(p, 'Bike Shop asks for your data'));
    await p.page.getByLabel('Full name').fill('Ada Example');
    await p.page.getByLabel('Email address').fill('ada@example.org');
    const [line, yes] = await Promise.all([p.page.getByText('A yes makes').boundingBox(), button(p, firstYes).boundingBox()]);
    assert.ok(line.y + line.height < yes.y, `her country and vault end at ${line.y + line.height}, Yes begins at ${yes.y}`);
    await tap(button(p, firstYes), arrived);
  });
  assert.match(read, /also get what you add later/);
  assert.ok(new Set(read.toLowerCase().match(nouns)).size <= 3, read);

  const signIn = async () => {
    await tap(start, () => shows(p, 'Sign in to Bike Shop'));
    await tap(button(p, 'Sign in'), arrived);
  };
  await within('returning', shop, { taps: 2, screens: 1, ceremonies: 1, words: 40 }, signIn);
  await p.cdp.send('Storage.clearDataForOrigin', { origin: wallet, storageTypes: 'local_storage,indexeddb' });
  await within('returning to an emptied browser', shop, { taps: 2, screens: 1, ceremonies: 1, words: 40 }, signIn);

  await within('a new company', club, { taps: 4, screens: 3, ceremonies: 1, words: 215 }, async () => {
    await tap(start, () => shows(p, 'Sign in with your passport'));
    await tap(button(p, 'Test Wallet'), () => shows(p, 'Sign in to Film Club'));
    await tap(button(p, 'Sign in'), () => Promise.all([says(p, 'Ada Example'), says(p, 'ada@example.org')]));
    await says(p, 'If you lose your passkey');
    await tap(button(p, 'Yes, allow'), arrived);
  });
});

test('a first yes goes on after a fault at each of its steps, with one passport and one grant', async (t) => {
  await suggest(t);
  const app = await startApplication(t, 'Flaky Shop');
  const p = await phone({ synced: true });
  const form = () => shows(p, 'Flaky Shop asks for your data');
  const arrive = async () => {
    await p.page.goto(`${app}/login`);
    await button(p, 'Test Wallet').click();
    await form();
  };
  await arrive();
  await press(p, firstYes);
  await complains(p, 'Fill in what they ask for');
  await p.page.locator('[name=name]:focus').waitFor();
  await p.page.getByLabel('Full name').fill('Ada Example');
  await p.page.getByLabel('Email address').fill('ada.example.org');
  await press(p, firstYes);
  await complains(p, /email address/i);
  await p.page.getByLabel('Email address').fill('ada@example.org');
  await check(p.page, 'first-yes');
  await p.page.getByLabel('Language').selectOption('de');
  await shows(p, 'Flaky Shop bittet um Ihre Daten');
  await check(p.page, 'first-yes-de');
  await p.page.getByLabel('Sprache').selectOption('en');
  await form();
  await p.page.goBack();
  await arrive();
  // A virtual authenticator that has refused once stays blocked, so this stands for a cancelled prompt. After the holder's second no
  // to the same passkey, the wallet takes that for gone.
  const cases = [{ prompt: 'create', left: 0 }, { prompt: 'get', left: 1 }, { prompt: 'get' }, { prompt: 'create' }];
  for (const { prompt, left } of cases) {
    await p.page.evaluate((name) => {
      navigator.credentials[name] = () => Promise.reject(new DOMException('', 'NotAllowedError'));
    }, prompt);
    await press(p, firstYes);
    await p.page.getByRole('dialog').or(p.page.getByRole('alert')).waitFor(); // the wallet may ask for a fresh tap
    if (await p.page.getByRole('dialog').count()) await answer(p, 'Cancel');
    await complains(p, /passkey/);
    if (left !== undefined) assert.equal(await passkeys(p), left);
    await p.page.reload();
    await form();
  }

  // Each write is lost, and the holder tries again. Then its answer is lost, and she reloads.
  const writes = (url) => [world.xz, world.xy, world.vault].some((server) => url.href.startsWith(server.url));
  let fault;
  await p.page.route(writes, async (route) => {
    const now = fault;
    if (!now?.matches(route.request())) return route.fallback();
    if (now.arrives) await route.fetch();
    now.step = await p.page.locator('.decision .progress').innerText();
    return route.abort();
  });
  const operation = (seq) => (request) => request.method() === 'POST' && seqOf(request) === seq;
  const put = (path, body = '') => (request) =>
    request.method() === 'PUT' && request.url().includes(path) && (request.postData() ?? '').includes(body);
  const moreCases = [{ step: 1, matches: operation(0) }, { step: 1, matches: operation(1) }, { step: 2, matches: put('/places/records-email') },
    { step: 2, matches: put('/places/', 'disclosure') }, { step: 2, matches: operation(2) }, { step: 3, matches: put('name/current') }, { step: 3, matches: put('email/current') }];
  for (const { step, matches } of moreCases) {
    for (const arrives of [false, true]) {
      fault = { matches, arrives };
      await press(p, firstYes);
      await complains(p, /./);
      assert.match(fault.step ?? await p.page.getByRole('alert').innerText(), new RegExp(`^Step ${step} of 4`));
    }
    await p.page.reload();
    await form();
  }
  fault = { matches: (request) => request.method() === 'POST' && request.url().endsWith('/dcann/grants'), arrives: true };
  await press(p, firstYes);
  await complains(p, 'The vault does not answer');
  fault = undefined;
  await p.page.reload();
  await shows(p, 'Sign in to Flaky Shop');
  await check(p.page, 'login-locked');
  await press(p, 'Sign in');
  await p.page.getByText('ada@example.org"').waitFor();
  assert.equal(await passkeys(p), 1);
  const grants = p.requests.filter((request) => request.method() === 'POST' && request.url().endsWith('/dcann/grants'));
  assert.equal(grants.length, 1);
  assert.equal(new Set(p.requests.filter((request) => seqOf(request) === 0).map((request) => request.postData())).size, 1);

  // The holder closes the tab between her passport and her data, and begins again at the shop.
  const q = await phone({ synced: true });
  await q.page.route('**/dcann/places/*', (route) => route.abort());
  await q.page.goto(`${app}/login`);
  await button(q, 'Test Wallet').click();
  await q.page.getByLabel('Email address').fill('bea@example.org');
  await press(q, firstYes);
  await complains(q, 'The vault does not answer');
  await q.page.unrouteAll();
  await q.page.evaluate(() => sessionStorage.clear()); // a virtual passkey ends with its tab, so this stands for a new one
  await q.page.goto(`${app}/login`);
  await button(q, 'Test Wallet').click();
  await press(q, 'Sign in');
  await says(q, 'You have nothing to give yet');
  await press(q, 'Yes, allow');
  await q.page.waitForURL(`${app}/`);
  assert.equal(await passkeys(q), 1);
});

/** The number of the operation that a request sends to a registry, if it sends one. */
function seqOf(request) {
  const payload = request.postData()?.match(/eyJ[\w-]+\.(eyJ[\w-]+)\./)?.[1];
  if (!request.url().includes('/v1/operations') || !payload) return undefined;
  const operation = JSON.parse(Buffer.from(payload, 'base64url'));
  return operation.seq ?? 0;
}

test('a newcomer is refused a bad request, compares vaults, and gives her bank statement', async (t) => {
  const transaction = 'https://w3id.org/dpv/pd#Transaction';
  const socket = `unix:${join(world.dir, 'vault2.sock')}`;
  const domain = `--role recipient --domain ${new URL(world.shop.url).host} --use ServicePersonalisation:Transaction`;
  const [by, stranger] = await Promise.all([register('Budget App', domain), register('Stranger', domain, { accredited: false }),
    suggest(t), configure(t, world.vault, '--price', 'free'), configure(t, world.vault2, '--invitations', '--admin', socket,
      '--price', '2.50 EUR/month', '--terms', 'https://vault.example/terms', '--max-bytes', '2GiB')]);
  // It has the shop's domain, which later journeys must find as the shop's alone.
  t.after(() => dcann(`org status --accreditation-key xz/accreditation.pem --status suspended --reason gone ${by.id}`));
  const p = await phone({ synced: true });
  const now = Math.floor(Date.now() / 1000);
  const cases = [{ changes: { by: stranger, iss: world.shop.id }, sentence: 'is forged' }, { changes: { by: stranger }, sentence: 'not accredited' }];
  for (const { changes, sentence } of cases) {
    await p.open(await requestLink(changes));
    await complains(p, sentence);
    assert.deepEqual(await p.page.locator('main :is(button, input)').allInnerTexts(), ['Go to my data']);
    await press(p, 'Go to my data');
    await shows(p, 'Your data, on your terms');
  }
  await p.open(await requestLink({ iat: now - 700, exp: now - 100 }));
  await shows(p, 'The request of Corner Shop has expired');
  await check(p.page, 'request-expired');
  await press(p, 'Go back to Corner Shop');
  await p.page.waitForURL(`${world.shop.url}/`);
  assert.equal(await passkeys(p), 0);

  await p.open(await requestLink({ by, detail: { class: [transaction], shapes: ['transaction'], since: '2026-02' } }));
  await says(p, 'data at Vault One (Free), which this wallet suggests');
  const pick = (name, text) =>
    p.page.getByLabel('an export').setInputFiles({ name, mimeType: 'text/csv', buffer: Buffer.from(text) });
  await pick('photo.csv', '\0\x01\x02');
  await complains(p, 'photo.csv');
  await pick('bank.csv', 'Date,Description,Amount,Currency\n2026-01-15,Rent,-700.00,EUR\n'
    + '2026-02-15,Bakery,-4.20,EUR\n2026-03-15,Salary,2000.00,EUR\n');
  await press(p, 'Continue');
  await says(p, /^2 \w+ since February 2026/);
  await p.page.getByText('Change', { exact: true }).click();
  await p.page.getByLabel('Vault Two').check();
  await says(p, '2 GB of space · €2.50 a month · Needs an invitation');
  await says(p, 'Read their terms at vault.example');
  await check(p.page, 'first-export');
  await press(p, firstYes);
  await complains(p, 'Vault Two needs an invitation');
  assert.equal(await passkeys(p), 0);
  await p.page.getByLabel('Invitation code').fill('mistyped');
  await press(p, firstYes);
  await complains(p, /invitation/);
  await p.page.getByLabel('Invitation code').fill(await dcann(`gate invite --admin ${socket}`));
  await press(p, firstYes);
  const files = await filesUnder(await waitForGrant(p), world.vault2, by);
  assert.deepEqual((await files.list('transaction/')).files.map(({ name }) => name.slice(12, 19)), ['2026-02', '2026-03']);
  await p.open('#/records/transaction');
  await comeBack(p);
  await says(p, 'Salary');
});

test('after faults, she has seen the price, her first month holds, and her no leaves no grant', async (t) => {
  const domain = `--role recipient --domain ${new URL(world.shop.url).host} --use ServicePersonalisation:Transaction`;
  const [by] = await Promise.all([register('Tax App', domain), suggest(t), configure(t, world.vault, '--price', '1 EUR/month')]);
  t.after(() => dcann(`org status --accreditation-key xz/accreditation.pem --status suspended --reason gone ${by.id}`));
  const p = await phone({ synced: true });
  await p.page.route(`${world.vault.url}/**`, (route) => route.abort());
  const detail = { class: ['https://w3id.org/dpv/pd#Transaction'], shapes: ['transaction'] };
  await p.open(await requestLink({ by, detail, links: [{ type: 'urn:dcann:signin' }] }));
  const buffer = Buffer.from('Date,Description,Amount,Currency\n2026-01-15,Rent,-700.00,EUR\n2026-02-15,Bakery,-4.20,EUR\n');
  await p.page.getByLabel('an export').setInputFiles({ name: 'bank.csv', mimeType: 'text/csv', buffer });
  await press(p, 'Continue');
  await p.page.getByText('Look at them').click();
  await p.page.getByLabel('First month to share').selectOption('2026-02');
  await p.page.unrouteAll({ behavior: 'wait' });
  await press(p, firstYes);
  await complains(p, 'Vault One costs €1.00 a month');
  assert.equal(await passkeys(p), 0);

  await p.page.route('**/*2026-02*', (route) => route.abort());
  await press(p, firstYes);
  await complains(p, 'The vault does not answer');
  await p.page.unrouteAll({ behavior: 'wait' });
  await p.page.reload();
  await says(p, 'Vault One (€1.00 a month)');
  await says(p, 'Pick your export again');
  let grant;
  await p.page.route('**/dcann/grants', async (route) => {
    grant = await readGrant(route.request().postData().match(/eyJ[\w-]+\.[\w-]+\.[\w-]+/)[0]);
    await route.fetch();
    await route.abort();
  });
  await press(p, firstYes);
  await complains(p, 'The vault does not answer');
  assert.equal(grant.content.since, '2026-02');
  await filesUnder(grant.name, world.vault, by);
  await press(p, 'No, decline');
  assert.equal((await sentBack(p)).get('error'), 'access_denied');
  await assert.rejects(filesUnder(grant.name, world.vault, by), { reason: 'revoked' });
});

test('the first yes in Firefox', async (t) => {
  const browser = await firefox(t);
  await suggest(t);
  const app = await startApplication(t, 'Fox Shop');
  await browser.goto(app);
  await browser.press('Sign in with your passport');
  await browser.press('Test Wallet');
  await browser.fill('name', 'Ada Example');
  await browser.fill('email', 'ada@example.org');
  await browser.press(firstYes);
  await browser.says('Keep your recovery sheet'); // Firefox's virtual passkey is not backed up
  const [id, ...words] = await browser.run(
    'return [...document.querySelectorAll(".sheet .code, .sheet li")].map((e) => e.textContent.split(" ").at(-1))');
  await browser.press('I have my sheet');
  await browser.says('Check your sheet');
  for (const name of await browser.run('return [...document.querySelectorAll("main input")].map((e) => e.name)')) {
    await browser.fill(name, name.startsWith('w') ? words[name.slice(1) - 1] : id.slice(-6));
  }
  await browser.press('Continue');
  await browser.says('ada@example.org');
  await browser.goto(`${app}/login`);
  await browser.press('Sign in');
  await until('her second sign-in', async () => (await browser.run('return document.body.innerText')).startsWith(id));
});
