// Tests comparing one's answers with those of peers, at a real coalition, whose other members are made up.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fetchText, hostURL } from '../lib/http.mjs';
import { check, dcann, phone, register, test, until, world } from '../lib/index.mjs';
import { dcannServer, freePorts } from '../lib/world.mjs';
import { says } from './steps-grants.mjs';
import { answer, begin, complains, follow, press, shows, visit } from './steps-passport.mjs';

const title = 'Savings <b>made up</b>';
const questions = { v: 1, id: 'savings', every: 'quarter', by: { age: [18, 30, 40, 50, 65] }, edges: [0, 1000, 5000, 20000, 100000],
  texts: { en: { title, age: 'Age in years', value: 'Savings in EUR' } } };

async function startCoalition() {
  const [port] = await freePorts(1);
  const club = await register('Savers Club',
    `--role recipient --domain localhost:${port} --use NonCommercialResearch:AgeRange+FinancialStatus`);
  writeFileSync(join(world.dir, 'savings.json'), JSON.stringify(questions));
  const server = dcannServer('club', ['coalition', '--coalition', club.id, '--sign-key', club.key, '--http', `127.0.0.1:${port}`,
    '--questions', join(world.dir, 'savings.json'), '--class', 'AgeRange,FinancialStatus', '--data', join(world.dir, 'club'),
    '--poll', '1s']);
  await server.start();
  return Object.assign(server, club, { url: `http://localhost:${port}` });
}

test('she answers a coalition, sees her place in a group that nobody learns, and withdraws', async () => {
  const club = await startCoalition();
  const joined = dcann(`bench members ${club.id} --provider ${world.vault.id},${world.vault2.id} -n 300`);
  const members = async () => {
    const { gates } = JSON.parse(await dcann('coalition status --data club -o json'));
    return Object.values(gates).reduce((sum, gate) => sum + gate.members, 0);
  };
  const p = await phone();
  const { page } = p;
  await begin(p);
  await until('the host to find the offer', async () =>
    (await fetchText(hostURL('/v1/offers'))).includes(club.id));
  await visit(p, '#/benefits', 'Benefits');
  await follow(p, /^Compare/);
  await shows(p, 'Compare');
  await check(page, 'compare-list');
  await follow(p, /Savers Club/);
  await shows(p, title);
  await says(p, 'There are no results yet');

  await follow(p, 'Answer the questions');
  await shows(p, 'Your answer');
  await page.getByLabel('Age in years').selectOption('30 to under 40');
  await press(p, 'Answer and allow');
  await complains(p, 'Choose a range for each question');
  await page.getByLabel('Savings in EUR').selectOption('0 to under 1,000');
  await check(page, 'compare-answer');
  await press(p, 'Answer and allow');
  await shows(p, title);
  await follow(p, 'Change my answer');
  await shows(p, 'Your answer');
  await page.getByLabel('Savings in EUR').selectOption('20,000 to under 100,000');
  await press(p, 'Save');
  await shows(p, title);
  await says(p, '20,000 to under 100,000');

  await visit(p, '#/data', 'My data');
  await says(p, /^Comparison: Savings$/);

  // The browser never sent the grant to the coalition, which learns of it from the vault's receipts.
  await joined;
  assert.match(await dcann('coalition publish --data club'), /: 301 counted$/);
  await visit(p, '#/compare', 'Compare');
  await follow(p, /Savers Club/);
  await says(p, 'have less than you');
  assert.match(await page.locator('tr.own').innerText(), /^20,000 to under 100,000\s+You/);
  await check(page, 'compare-chart');

// Choosing a group sends no request to the coalition.
const asked = p.requests.length;
  await page.getByLabel('From').selectOption('30');
  await dcann('wallet init --sheet comparer.txt', { wallet: 'comparer' });
  const expected = JSON.parse(await dcann(`compare show ${club.id} age=30..99 -o json`, { wallet: 'comparer' }));
  assert.deepEqual((await page.locator('tbody td').allInnerTexts()).map((text) => text.replace(/\s+/g, ' ')),
    expected.counts.map((count) => `${Math.max(count, 0)} ±${expected.countError}`));
  await page.getByLabel('To under').selectOption('30');
  assert.equal(await page.getByLabel('From').inputValue(), '0');
  await says(p, 'fewer than 200 people');
  assert.equal(await page.getByRole('table').count(), 0);
  await check(page, 'compare-small');
  const toClub = (requests) => requests.map((request) => request.url()).filter((url) => url.startsWith(club.url));
  assert.deepEqual(toClub(p.requests.slice(asked)), []);
  assert.equal(new URL(page.url()).hash, `#/compare/${club.id}`);
  assert.deepEqual([...new Set(toClub(p.requests))].sort(),
    ['benchmarks', 'offers', 'questions'].map((name) => `${club.url}/.well-known/dcann-${name}`));

  // A table that somebody has changed on its way is not drawn.
  const [header, payload, signature] = (await fetchText(`${club.url}/.well-known/dcann-benchmarks`)).split('.');
  const altered = JSON.parse(Buffer.from(payload, 'base64url'));
  altered.counts[0][0]++;
  await page.route('**/dcann-benchmarks', (route) => route.fulfill({ headers: { 'access-control-allow-origin': '*' },
    body: [header, Buffer.from(JSON.stringify(altered)).toString('base64url'), signature].join('.') }));
  await visit(p, '#/compare', 'Compare');
  await follow(p, /Savers Club/);
  await complains(p, 'does not pass the checks');

  await club.stop();
  await press(p, 'Withdraw my answer');
  await answer(p, 'Withdraw');
  await shows(p, 'Compare');
  await club.start();
  await until('the coalition to forget her', async () => (await members()) === 300);
});
