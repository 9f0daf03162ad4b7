// Shared steps of the journeys: a holder stores files and answers requests, and a company asks and reads.
import { createHash, randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Files, Gate, GateSession, importKey } from '../../../../registry/client/js/index.js';
import { signText } from '../../../../registry/client/js/jws.js';
import { world } from '../lib/index.mjs';
import { press, shows, visit } from './steps-passport.mjs';

/** @import { Phone } from '../lib/phone.mjs' */
/** @import { Organisation } from '../lib/world.mjs' */

export const purchases = 'https://w3id.org/dpv/pd#PurchasesAndSpendingHabit';
export const personalisation = 'https://w3id.org/dpv#ServicePersonalisation';

/** Waits for a text on the present screen. @type {(p: Phone, text: string | RegExp) => Promise<void>} */
export const says = (p, text) => p.page.locator('main:not([inert])').getByText(text).first().waitFor();

/** @param {Phone} p @param {string} name @param {{kind?: string, tags?: string, vault?: string}} [more] */
export async function addFolder(p, name, { kind = 'Purchases and spending', tags = '', vault } = {}) {
  await visit(p, '#/add', 'Add a folder');
  await p.page.getByLabel('Kind of data').selectOption({ label: kind });
  await p.page.getByLabel('Name (optional)').fill(name);
  await p.page.getByLabel('Tags (optional)').fill(tags);
  if (vault) await p.page.getByLabel(vault).check();
  await press(p, 'Add the folder');
  await says(p, 'This folder is empty');
}

/** Chooses files in the folder that is shown. @param {Phone} p @param {[string, string | Buffer, string?][]} files */
export async function choose(p, ...files) {
  const opening = p.page.waitForEvent('filechooser');
  await press(p, 'Add files');
  const chooser = await opening;
  await chooser.setFiles(files.map(([name, content, mimeType = 'text/plain']) => ({ name, mimeType, buffer: Buffer.from(content) })));
}

/** Chooses files, and waits until they are listed. @param {Phone} p @param {[string, string | Buffer, string?][]} files */
export async function upload(p, ...files) {
  const before = await p.page.locator('a[href*="/file/"]').count();
  await choose(p, ...files);
  await p.page.locator('main:not([inert]) a[href*="/file/"]').nth(before + files.length - 1).waitFor();
}

/** Presses a button, and returns the path of the file that it saves. @type {(p: Phone, name: string) => Promise<string>} */
export async function saved(p, name) {
  const [download] = await Promise.all([p.page.waitForEvent('download'), press(p, name)]);
  return download.path();
}

/** @param {Organisation} company */
export const signerOf = async ({ id, key }) => ({ id, keyId: 'sign-1', key: await importKey(readFileSync(key, 'utf8')) });

/**
 * The fragment of a link with a request of the shop. Its answer leads to a page that the shop does not have.
 * @param {{by?: Organisation, detail?: object, links?: object[], [claim: string]: unknown}} [changes] `by` is the signer
 */
export async function requestLink({ by = world.shop, detail, links = [], ...claims } = {}) {
  const iat = Math.floor(Date.now() / 1000);
  const { key } = await signerOf(by);
const { jws } = await signText(key, 'oauth-authz-req+jwt', {
    iss: by.id, client_id: claims.iss ?? by.id, aud: 'urn:dcann:wallet', response_type: 'none', iat, exp: iat + 3600,
    redirect_uri: `${world.shop.url}/elsewhere`, state: 'state', nonce: randomUUID(), ...claims,
    authorization_details: [
      { type: 'urn:dcann:strand', actions: ['read'], class: [purchases], purpose: personalisation, life: 'P90D', ...detail },
      ...links.map((link) => ({ type: 'urn:dcann:link', ...link }))],
  }, 'sign-1');
  return `#request=${jws}`;
}

/** Opens a link in a wallet that is open, and waits for its own screen.
 * @type {(p: Phone, link: string, title: string | RegExp) => Promise<void>} */
export async function openLink(p, link, title) {
  await visit(p, '#/request', 'Open a request');
  await p.page.getByLabel('The link').fill(`https://other-wallet.example/${link}`);
  await press(p, 'Show the request');
  await shows(p, title);
}

/** Waits until the browser is redirected to the shop, and returns the query. @param {Phone} p */
export async function sentBack(p) {
  await p.page.waitForURL(`${world.shop.url}/**`);
  return new URL(p.page.url()).searchParams;
}

/** Waits until the browser is redirected to the shop, and returns the name of the new grant. @param {Phone} p */
export async function waitForGrant(p) {
  const query = await sentBack(p);
  return query.get('grant');
}

/**
 * Logs in at the gate as the grant's company, and returns a client for the grant's first folder. It rejects if the grant is not live.
 * @param {string} grant
 * @param {Organisation & {url: string}} [vault]
 * @param {Organisation} [company]
 */
export async function filesUnder(grant, vault = world.vault, company = world.shop) {
  const gate = await Gate.discover({ id: vault.id, record: { endpoints: [{ url: `${vault.url}/` }] } });
  const session = new GateSession(gate, await signerOf(company), `grant:${grant}`);
  const token = await session.token();
  const [location] = token.authorization_details[0].locations;
  return new Files(session, gate.pathOf(location));
}

/** Signs an attestation (an SD-JWT). Unlike dcann attest, it can make an invalid one. */
export async function attestation(by, sub, claims, changes) {
  const iat = Math.floor(Date.now() / 1000) - 120;
  const parts = Object.entries(claims)
    .map((claim) => Buffer.from(JSON.stringify(['A'.repeat(22), ...claim])).toString('base64url'));
  const { key } = await signerOf(by);
const { jws } = await signText(key, 'dc+sd-jwt', {
    iss: by.id, sub, vct: 'urn:dcann:link:passport', assurance: 'substantial', iat, exp: iat + 5 * 86400, _sd_alg: 'sha-256',
    _sd: parts.map((part) => createHash('sha256').update(part).digest('base64url')).sort(), ...changes,
  }, `${by.id}#sign-1`);
  return [jws, ...parts, ''].join('~');
}
