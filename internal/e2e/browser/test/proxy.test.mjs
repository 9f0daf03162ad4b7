// Tests the wallet behind a provider's proxy that answers in the gate's place, or loses the gate's answer.
import assert from 'node:assert/strict';
import { readGrant } from '../../../../registry/client/js/index.js';
import { phone, test, until, world } from '../lib/index.mjs';
import { addFolder, choose, filesUnder, requestLink, saved, says, sentBack } from './steps-grants.mjs';
import { chooseVault, damage, grantOne, withTerminal } from './steps-move.mjs';
import { answer, begin, comeBack, complains, press, shows, visit } from './steps-passport.mjs';

/** Returns a route handler that answers with the proxy's own page. */
const page = (status) => (route) =>
  route.fulfill({ status, contentType: 'text/html', body: 'Maintenance', headers: { 'access-control-allow-origin': '*' } });
/** A route handler that passes the request on, and answers 504. */
async function lost(route) {
  await route.fetch();
  await page(504)(route);
}
const ends = (name) => until('the end of the grant', () => filesUnder(name).then(() => false, ({ reason }) => reason === 'revoked'));

async function reopen(p) {
  await p.page.unrouteAll({ behavior: 'wait' });
  await p.page.goto('about:blank');
  await p.open();
  await comeBack(p);
  await shows(p, 'My data');
}

/** Approves a request, while the route handler `fault` intercepts the deposit of the grant. It returns the name of the grant, and the request. */
async function failedYes(p, fault, changes) {
  await visit(p, await requestLink(changes), 'Corner Shop asks for your data');
  await p.page.route('**/dcann/grants', fault, { times: 1 });
  const [deposit] = await Promise.all([p.page.waitForRequest('**/dcann/grants'), press(p, 'Yes, allow')]);
  await complains(p, 'The vault does not answer');
  const init = { method: 'POST', headers: deposit.headers(), body: deposit.postData() };
  return { name: (await readGrant(init.body)).name, init };
}

test('her no and her revocation hold, whatever the proxy does', async () => {
  const p = await phone();
  await begin(p, { vault: 'Vault One' });
  await addFolder(p, 'Purchases');

  // The gate stores the grant, and is unreachable when the holder then declines.
  const taken = await failedYes(p, lost);
  await p.page.route(`${world.vault.url}/**`, page(404));
  await press(p, 'No, decline');
  await complains(p, 'Your earlier yes may have reached the vault');
  await filesUnder(taken.name);
  await reopen(p);
  await ends(taken.name);

  // The proxy delivers the grant only after the holder has declined.
  const late = await failedYes(p, page(504));
  await press(p, 'No, decline');
  assert.equal((await sentBack(p)).get('error'), 'access_denied');
  await fetch(`${world.vault.url}/dcann/grants`, late.init);
  await assert.rejects(filesUnder(late.name), { reason: 'revoked' });
  await reopen(p);

  // A reload locks the wallet before the holder cancels a sign-in.
  const login = await failedYes(p, lost, { links: [{ type: 'urn:dcann:signin' }] });
  await p.page.reload();
  await press(p, 'Cancel');
  assert.equal((await sentBack(p)).get('error'), 'access_denied');
  await assert.rejects(filesUnder(login.name), { reason: 'revoked' });

  await reopen(p);
  const name = await grantOne(p);
  await visit(p, `#/permissions/${name}`, 'Corner Shop');
  await p.page.route('**/dcann/grants', page(504), { times: 1 });
  await press(p, 'Renew');
  const [renewal] = await Promise.all([p.page.waitForRequest('**/dcann/grants'), answer(p, 'Renew')]);
  await complains(p, 'The vault does not answer');
  await p.page.route('**/dcann/grants/*', page(404));
  await press(p, 'Take this permission back');
  await answer(p, 'Cancel');
  await complains(p, 'not taken back yet');
  await visit(p, '#/permissions', 'Permissions');
  await says(p, 'no confirmation yet from Vault One');
  await reopen(p);
  await ends(name);
  await ends((await readGrant(renewal.postData())).name); // so it cannot come alive if it arrives late
});

test('no file is lost to a page, a repeat, a move or the closing of her passport', async () => {
  const p = await phone();
  const { terminal, put, files } = await withTerminal(p, 'proxy');
  await p.page.route('**/s/*/nowhere.txt', page(200));
  await choose(p, ['nowhere.txt', 'text']);
  await complains(p, 'The vault does not answer');

  // The good version comes back, and the answer is lost. The holder tries again: at once, and from a new list.
  await put('a.txt', 'good');
  for (const atOnce of [true, false]) {
    await put('a.txt', 'rubbish');
    await visit(p, '#/data', 'My data');
    await visit(p, '#/deleted', 'Recently deleted');
    await p.page.route('**/dcann/deleted/*', lost, { times: 1 });
    const newest = p.page.getByRole('button', { name: 'Bring back: a.txt' }).first();
    await newest.click();
    await complains(p, 'The vault does not answer');
    if (atOnce) { await newest.click(); }
    else {
await visit(p, '#/data', 'My data');
await visit(p, '#/deleted', 'Recently deleted');
}
    await p.page.getByText(atOnce ? '“a.txt” is back' : 'Your last try has worked').waitFor();
    assert.deepEqual(await files(), { 'a.txt': 'good' });
  }

  // A damaged file makes the move keep the copy of one that the holder changes and deletes meanwhile.
  await put('b.txt', 'copied');
  await put('c.txt', 'damaged before the move');
  damage('vault', 'damaged before the move');
  await chooseVault(p, 'Vault Two');
  await p.page.route(`${world.vault2.url}/s/*/b.txt`, async (route) => {
    await put('b.txt', 'her last');
    await terminal('vault rm purchases/b.txt');
    await route.continue();
  }, { times: 1 });
  await press(p, 'Move now');
  await answer(p, 'Delete it');
  await says(p, 'their copies stay');
  assert.deepEqual(await files(), { 'a.txt': 'good', 'b.txt': 'her last' });

  // The holder's other device writes after her copy. While she is asked about that, it is refused.
  async function download() {
    await visit(p, '#/safety', 'Safety');
    await saved(p, 'Download everything');
  }
  async function close() {
    await visit(p, '#/leave', 'Close my passport');
    await press(p, 'Delete and close');
    await answer(p, 'Delete and close');
  }
  await download();
  await put('after.txt', 'after the copy');
  await close();
  await p.page.getByRole('dialog').getByText('may lack files of Purchases').waitFor();
  await assert.rejects(put('frozen.txt', 'refused'));

  // The tab dies there. A device that knows nothing of it can keep the passport.
  await p.page.evaluate(() => localStorage.removeItem(Object.keys(localStorage).find((key) => key.endsWith('/steps'))));
  await reopen(p);
  await says(p, 'You began to close your passport');
  await visit(p, '#/leave', 'Close my passport');
  await press(p, 'Keep my passport');
  await p.page.getByText('You began this before').waitFor({ state: 'detached' });
  await put('thawed.txt', 'stored');

  await download();
  await p.page.route((url) => url.pathname.includes('/dcann/places/') && url.search !== '', page(200), { times: 1 });
  await close();
  await p.page.getByRole('dialog').getByText('Vault Two has not confirmed').waitFor();
  await answer(p, 'Try later');
  await says(p, 'You began this before');
  await press(p, 'Delete and close');
  await answer(p, 'Delete and close');
  await shows(p, 'Your passport is closed');
});

test('a vault without a gate is named as a possible cause', async () => {
  const p = await phone();
  await begin(p, { vault: 'Vault One' });
  await addFolder(p, 'Purchases');

  // Without CORS headers, the browser shows a plain web server's answer to the page as a failed request.
  const withoutCORS = (route) => route.abort();
  const cases = [{ server: page(404), mayHaveNoGate: true }, { server: withoutCORS, mayHaveNoGate: true }, { server: page(502), mayHaveNoGate: false }];
  for (const { server, mayHaveNoGate } of cases) {
    await p.page.unrouteAll({ behavior: 'wait' });
    await p.page.route(`${world.vault.url}/**`, server);
    await p.page.goto('about:blank');
    await p.open('#/data/purchases');
    await comeBack(p);
    await complains(p, 'The vault does not answer');
    assert.equal(await p.page.getByRole('alert').filter({ hasText: 'runs a “gate”' }).count(), mayHaveNoGate ? 1 : 0);
  }
});
