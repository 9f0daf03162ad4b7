// Tests identity links (attestations): getting one at an attestor's login or as a file, and showing it to a company.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Gate, GateSession, readGrant } from '../../../../registry/client/js/index.js';
import { fetchText, hostURL } from '../lib/http.mjs';
import { check, dcann, phone, register, secret, test, until, world } from '../lib/index.mjs';
import { startLogin } from '../lib/login.mjs';
import { dcannServer, freePorts } from '../lib/world.mjs';
import { addFolder, attestation, requestLink, says, signerOf } from './steps-grants.mjs';
import { answer, begin, comeBack, complains, follow, press, shows, visit } from './steps-passport.mjs';

const number = '+4915112345678';
const markup = '<img src=x onerror=alert(1)>';

/** The links that a company finds in a grant. */
async function shownTo(company, name, vault = world.vault) {
  const gate = await Gate.discover({ id: vault.id, record: { endpoints: [{ url: `${vault.url}/` }] } });
  const { grant } = await new GateSession(gate, await signerOf(company), `grant:${name}`).token();
  return (await readGrant(grant)).shown;
}

const nameIn = (p) => new URL(p.page.url()).hash.split('/').at(-1);

/** Waits until the wallet's host lists an attestor. */
const listed = ({ id }) => until('the attestor to be listed', async () =>
  (await fetchText(hostURL('/attestors.json'))).includes(id));

async function startAttestor(t) {
  const [port, loginPort] = await freePorts(2);
  const attestor = await register('Mobile One', `--role attestor --domain localhost:${port}`);
  const client = { client_id: 'attestor', client_secret: 'a secret of this test' };
  t.after(await startLogin(loginPort, { ...client, redirect_uris: [`http://localhost:${port}/dcann/attestor/callback`] },
    { ada: { name: 'Ada Example', email: 'ada@example.org', phone_number: number, phone_number_verified: true } }));
  writeFileSync(join(world.dir, 'oidc-secret'), client.client_secret, { mode: 0o600 });
  await dcannServer('attestor', ['attestor', '--attestor', attestor.id, '--sign-key', `sign-1=${attestor.key}`,
    '--data', join(world.dir, 'attestor'), '--http', `127.0.0.1:${port}`, '--admin', 'off', '--kind', 'mobile',
    '--oidc-issuer', `http://localhost:${loginPort}`, '--oidc-client-id', client.client_id,
    '--oidc-client-secret-file', join(world.dir, 'oidc-secret')]).start();
  await listed(attestor);
}

/** Goes from the list of attestors to the login, presses a button there, and opens the wallet again. */
async function logIn(p, button = 'Log in') {
  await p.page.getByLabel('Mobile One').check();
  await press(p, 'Log in there');
  await p.page.getByLabel('Customer').fill('ada');
  await press(p, button);
  await says(p, 'Open your passport to fetch your confirmation');
  await comeBack(p);
}

test('the shop asks for a mobile number; she has it confirmed at a real login, and the shop learns only that', async (t) => {
  const p = await phone();
  secret(number);
  await Promise.all([startAttestor(t), begin(p)]);
  await p.page.goto(world.shop.url);
  await follow(p, /mobile number/);
  await comeBack(p);
  await says(p, 'You have not had this confirmed yet');
  await check(p.page, 'request-link-missing');
  await follow(p, 'Get it confirmed');
  await shows(p, 'Confirm your mobile number');
  await check(p.page, 'identity-add');
  await logIn(p, 'Cancel');
  await complains(p, 'You did not log in');
  await follow(p, 'Start again');

  // The code is used up when the holder's vault fails. A reload goes on from there.
  await p.page.route(`${world.vault.url}/s/*/mobile-*`, (route) => route.abort(), { times: 1 });
  await logIn(p);
  await complains(p, 'The vault does not answer');
  await check(p.page, 'identity-unsaved');
  await p.page.reload();
  await comeBack(p);
  await shows(p, 'Corner Shop asks for your data');
  await says(p, number);
  await check(p.page, 'request-link');
  assert.doesNotMatch(await p.page.evaluate(() => JSON.stringify(localStorage)), /~/, 'the browser keeps the attestation');
  await press(p, 'Yes, allow');
  await p.page.waitForURL(`${world.shop.url}/**`);
  await p.page.getByText(`Your number is ${number}, confirmed by Mobile One`).waitFor();
  await check(p.page, 'shop-mobile');

  await p.open('#/looked');
  await comeBack(p);
  await says(p, 'Confirmed mobile number');
  await follow(p, 'You gave Corner Shop permission');
  await says(p, number);
  await check(p.page, 'permission-link');
  const [first, ...others] = await shownTo(world.shop, nameIn(p));
  assert.deepEqual(first.claims, { phone_number: number });
  assert.deepEqual(others, []);

  await visit(p, '#state=forged&code=forged', 'Nothing was confirmed');
  await complains(p, 'not begun in this browser');
  await follow(p, 'Benefits');
  await follow(p, 'Confirmed identities');
  await follow(p, 'Mobile number');
  await press(p, 'Renew'); // the login remembers the holder, or asks again
  await p.page.getByLabel('Customer').or(p.page.getByText('Open your passport to fetch')).waitFor();
  if (await p.page.getByLabel('Customer').isVisible()) {
    await p.page.getByLabel('Customer').fill('ada');
    await press(p, 'Log in');
  }
  await comeBack(p);
  await shows(p, 'Mobile number');
  await says(p, 'Corner Shop');
  await check(p.page, 'identity');

  await visit(p, '#/move-vault', 'Move to another vault');
  await p.page.getByLabel('Vault Two').check();
  await press(p, 'Continue');
  await says(p, 'Confirmed mobile number');
  await press(p, 'Move now');
  await shows(p, 'You have moved to Vault Two');
  await visit(p, '#/identities', 'Confirmed identities');
  await says(p, number);
  await visit(p, '#/permissions', 'Permissions');
  await says(p, 'Current (1)');
  await follow(p, 'Corner Shop');
  await says(p, 'Vault Two');
  assert.deepEqual((await shownTo(world.shop, nameIn(p), world.vault2))[0].claims, first.claims);
  await press(p, 'Take this permission back');
  await says(p, 'has ended for good');
  await assert.rejects(shownTo(world.shop, nameIn(p), world.vault2), { reason: 'revoked' });

// The same number cannot be confirmed for a second passport.
const second = await phone();
  await begin(second);
  await visit(second, '#/identities/add/mobile', 'Confirm your mobile number');
  await logIn(second);
  await complains(second, 'confirmed for another passport');
});

test('a link from a desk: bad ones get a sentence, only agreed claims go out, and its renewal reaches the company', async () => {
  const [p, [port]] = await Promise.all([phone(), freePorts(1)]);
  const site = `http://localhost:${port}/`;
  const [{ id }, office, stranger, company] = await Promise.all([
    begin(p),
    register('Town Hall', '--role attestor --domain town.example'),
    register('Not Accredited', '--role attestor --domain stranger.example', { accredited: false }),
    register('Wine Shop',
      `--role recipient --domain localhost:${port} --use AgeVerification:PurchasesAndSpendingHabit+AgeRange+Name`),
  ]);
  const person = { given_name: markup, family_name: 'Example', birthdate: '1990-02-28', age_over_18: true };
  await visit(p, '#/identities', 'Confirmed identities');
  await check(p.page, 'identities-empty');
  await follow(p, 'Confirm an identity');
  await follow(p, 'Add from a file');
  await says(p, id);
  const soon = await attestation(office, id, person);
  const other = await attestation(office, id, { given_name: 'Eve' });
  const cases = [
    { text: soon.slice(0, -9), sentence: 'damaged or cut off' },
    { text: await attestation(office, world.shop.id, person), sentence: 'for another passport' },
    { text: await attestation(office, id, person, { exp: Math.floor(Date.now() / 1000) - 1 }), sentence: 'has ended' },
    { text: await attestation(stranger, id, person), sentence: 'not accredited' },
    { text: `${soon.split('~')[0]}~${other.split('~')[1]}~`, sentence: 'was altered' },
    { text: 'x'.repeat(20_000), sentence: 'too long' },
    { text: await attestation({ ...office, key: stranger.key }, id, person), sentence: 'signature does not count' },
  ];
  for (const { text, sentence } of cases) {
    await p.page.getByLabel('Or paste its text').fill(text);
    await press(p, 'Add it');
    await complains(p, sentence);
  }
  await check(p.page, 'identity-file');
  await p.page.getByLabel('Or paste its text').fill(` "${soon.replace(/.{70}/g, '$&\n')}"\n`);
  await press(p, 'Add it');
  await shows(p, 'Identity document');
  await says(p, markup);
  await addFolder(p, 'Purchases');
  await visit(p, '#/data', 'My data');
  await says(p, 'Identity document: its confirmation ends on');
  await check(p.page, 'data-link-ending');

  const ask = (link) => requestLink({
    by: company, redirect_uri: site, detail: { purpose: 'https://w3id.org/dpv#AgeVerification' },
    links: [{ vct: 'urn:dcann:link:passport', claims: ['age_over_18'], optional: ['given_name', 'family_name'], ...link }],
  });
  await visit(p, await ask({ claims: ['birthdate'] }), 'This request cannot be answered');
  await visit(p, await ask({ assurance: 'high' }), 'Wine Shop asks for your data');
  await says(p, 'not checked strictly enough');
  await visit(p, await ask(), 'Wine Shop asks for your data');
  await says(p, 'They do not see: Date of birth');
  await p.page.getByLabel('First name').check();
  await check(p.page, 'request-link-optional');
  assert.equal(await p.page.locator('main img').count(), 0);
  await p.page.route(`${site}**`, (route) => route.fulfill({ body: 'Thanks' }));
  await press(p, 'Yes, allow');
  await p.page.waitForURL(`${site}**`);
  const agreed = { given_name: markup, age_over_18: true };
  const [shown] = await shownTo(company, new URL(p.page.url()).searchParams.get('grant'));
  assert.deepEqual(shown.claims, agreed);

// A renewed attestation reaches the company with the same claims.
const claims = Object.entries(person).flatMap(([claim, value]) => ['--claim', `${claim}=${value}`]);
  const renewed = await dcann(['attest', id, '--attestor', office.id, '--sign-key', office.key, '--kind', 'passport',
    '--assurance', 'substantial', ...claims]);
  await p.open('#/data');
  await comeBack(p);
  await follow(p, 'Renew: Identity document');
  await follow(p, 'Renew with a file');
  await p.page.getByLabel('The file', { exact: true })
    .setInputFiles({ name: 'id.txt', mimeType: 'text/plain', buffer: Buffer.from(`\ufeff${renewed}\r\n`, 'utf16le') });
  await press(p, 'Add it');
  await says(p, 'One permission has your earlier confirmation');
  await check(p.page, 'identity-renewed');
  await press(p, 'Show the new one, with the same details');
  await p.page.getByText('Your permissions have the new confirmation').waitFor();
  await visit(p, '#/permissions', 'Permissions');
  await follow(p, 'Wine Shop');
  await press(p, 'Renew');
  await answer(p, 'Renew');
  await p.page.getByText('The permission is renewed').waitFor();
  const permission = new URL(p.page.url()).hash;
  const [newer] = await shownTo(company, nameIn(p));
  assert.deepEqual(newer.claims, agreed);
  assert.equal(newer.name === shown.name, false);

  await visit(p, '#/identities', 'Confirmed identities');
  await p.page.getByLabel('Language').selectOption('de');
  await shows(p, 'Bestätigte Identitäten');
  await check(p.page, 'identities-german');
  await follow(p, 'Ausweis');
  await press(p, 'Entfernen');
  await answer(p, 'Entfernen');
  await says(p, 'Noch ist nichts bestätigt');
  await visit(p, permission, 'Wine Shop');
  await p.page.getByLabel('Sprache').selectOption('en');
  await press(p, 'Renew');
  await complains(p, 'was removed');
});
