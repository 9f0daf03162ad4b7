// Shared steps of the journeys: a holder stores files and answers requests, and a company asks and reads.
import { createHash, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { Files, Gate, GateSession, importKey } from '../../../../registry/client/js/index.js'
import { signText } from '../../../../registry/client/js/jws.js'
import { testbed } from '../lib/index.mjs'
import { msg, msgOnly } from '../lib/texts.mjs'
import { press, visit, waitForScreen } from './steps-passport.mjs'

/** @import { Phone } from '../lib/phone.mjs' */
/** @import { Organisation } from '../lib/testbed.mjs' */

export const purchases = 'https://w3id.org/dpv/pd#PurchasesAndSpendingHabit'
export const personalisation = 'https://w3id.org/dpv#ServicePersonalisation'

/**
 * Waits for a text on the present screen.
 * @type {(phone: Phone, text: string | RegExp) => Promise<void>}
 */
export const waitForText = (phone, text) => phone.page.locator('main:not([inert])').getByText(text).first().waitFor()

/**
 * Confirms the dialog that every revocation opens.
 * @param {Phone} phone
 */
export function confirmRevocation(phone) {
  const dialog = phone.page.getByRole('dialog', { name: msgOnly('grant.revoke.title') })
  const button = (/** @type {string} */ key) => dialog.getByRole('button', { name: msg(key), exact: true })
  return button('grant.revoke').or(button('company.revoke')).click()
}

/**
 * Presses a button that revokes, and confirms. By default it is the button on a permission's own screen.
 * @param {Phone} phone
 * @param {string | RegExp} [name]
 */
export async function revoke(phone, name = msg('grant.revoke')) {
  await press(phone, name)
  await confirmRevocation(phone)
}

/**
 * Adds a folder, and waits for its screen.
 * @param {Phone} phone
 * @param {string} name
 * @param {{kind?: string, tags?: string, vault?: string}} [more]
 */
export async function addFolder(phone, name, { kind = msg('kind.PurchasesAndSpendingHabit'), tags = '', vault } = {}) {
  await visit(phone, '#/add', msg('data.add'))
  await phone.page.getByLabel(msg('form.kind')).selectOption({ label: kind })
  await phone.page.getByLabel(msg('form.name')).fill(name)
  await phone.page.getByLabel(msg('form.tags')).fill(tags)
  if (vault) await phone.page.getByLabel(vault).check()
  await press(phone, msg('form.add'))
  await waitForText(phone, msg('folder.empty'))
}

/**
 * Chooses files in the folder that is shown.
 * @param {Phone} phone
 * @param {[string, string | Buffer, string?][]} files each as name, content and media type
 */
export async function chooseFiles(phone, ...files) {
  const opening = phone.page.waitForEvent('filechooser')
  await press(phone, msg('folder.upload'))
  const chooser = await opening
  await chooser.setFiles(
    files.map(([name, content, mimeType = 'text/plain']) => ({ name, mimeType, buffer: Buffer.from(content) })),
  )
}

/**
 * Chooses files, and waits until they are listed.
 * @param {Phone} phone
 * @param {[string, string | Buffer, string?][]} files each as name, content and media type
 */
export async function upload(phone, ...files) {
  const before = await phone.page.locator('a[href*="/file/"]').count()
  await chooseFiles(phone, ...files)
  await phone.page
    .locator('main:not([inert]) a[href*="/file/"]')
    .nth(before + files.length - 1)
    .waitFor()
}

/**
 * Presses a button, and returns the path of the file that it saves.
 * @type {(phone: Phone, name: string) => Promise<string>}
 */
export async function downloadWith(phone, name) {
  const [download] = await Promise.all([phone.page.waitForEvent('download'), press(phone, name)])
  return download.path()
}

/** @param {Organisation} company */
export const signerOf = async ({ id, key }) => ({
  id,
  keyId: 'sign-1',
  key: await importKey(readFileSync(key, 'utf8')),
})

/**
 * The fragment of a link with a request of the shop. Its answer leads to a page that the shop does not have.
 * @param {{by?: Organisation, detail?: object, links?: object[], [claim: string]: unknown}} [changes] `by` is the
 *   signer, `detail` changes the request for data, `links` asks for attestations, and the rest are claims of the JWT
 */
export async function requestLink({ by = testbed.shop, detail, links = [], ...claims } = {}) {
  const iat = Math.floor(Date.now() / 1000)
  const { key } = await signerOf(by)
  const { jws } = await signText(
    key,
    'oauth-authz-req+jwt',
    {
      iss: by.id,
      client_id: claims.iss ?? by.id,
      aud: 'urn:dcann:wallet',
      response_type: 'none',
      iat,
      exp: iat + 3600,
      redirect_uri: `${testbed.shop.url}/elsewhere`,
      state: 'state',
      nonce: randomUUID(),
      ...claims,
      authorization_details: [
        {
          type: 'urn:dcann:strand',
          actions: ['read'],
          class: [purchases],
          purpose: personalisation,
          life: 'P90D',
          ...detail,
        },
        ...links.map((link) => ({ type: 'urn:dcann:link', ...link })),
      ],
    },
    'sign-1',
  )
  return `#request=${jws}`
}

/**
 * Opens a link in a wallet that is open, and waits for its own screen.
 * @type {(phone: Phone, link: string, title: string | RegExp) => Promise<void>}
 */
export async function openLink(phone, link, title) {
  await visit(phone, '#/request', msg('paste.title'))
  await phone.page.getByLabel(msg('paste.link')).fill(`https://other-wallet.example/${link}`)
  await press(phone, msg('paste.open'))
  await waitForScreen(phone, title)
}

/**
 * Waits until the browser is redirected to the shop, and returns the query.
 * @param {Phone} phone
 */
export async function waitForRedirect(phone) {
  await phone.page.waitForURL(`${testbed.shop.url}/**`)
  return new URL(phone.page.url()).searchParams
}

/**
 * Waits until the browser is redirected to the shop, and returns the name of the new grant.
 * @param {Phone} phone
 */
export async function waitForGrant(phone) {
  const query = await waitForRedirect(phone)
  return query.get('grant')
}

/**
 * Logs in at the vault as the grant's company, and returns a client for the grant's first folder. It rejects if the
 * grant is not live.
 * @param {string} grant
 * @param {Organisation & {url: string}} [vault]
 * @param {Organisation} [company]
 */
export async function openAsGrantee(grant, vault = testbed.vault, company = testbed.shop) {
  const gate = await Gate.discover({ id: vault.id, record: { endpoints: [{ url: `${vault.url}/` }] } })
  const session = new GateSession(gate, await signerOf(company), `grant:${grant}`)
  const token = await session.token()
  const [location] = token.authorization_details[0].locations
  return new Files(session, gate.pathOf(location))
}

/** Signs an attestation (an SD-JWT). Unlike dcann attest, it can make an invalid one. */
export async function attestation(by, sub, claims, changes) {
  const iat = Math.floor(Date.now() / 1000) - 120
  const parts = Object.entries(claims).map((claim) =>
    Buffer.from(JSON.stringify(['A'.repeat(22), ...claim])).toString('base64url'),
  )
  const { key } = await signerOf(by)
  const { jws } = await signText(
    key,
    'dc+sd-jwt',
    {
      iss: by.id,
      sub,
      vct: 'urn:dcann:link:passport',
      assurance: 'substantial',
      iat,
      exp: iat + 5 * 86400,
      _sd_alg: 'sha-256',
      _sd: parts.map((part) => createHash('sha256').update(part).digest('base64url')).sort(),
      ...changes,
    },
    `${by.id}#sign-1`,
  )
  return [jws, ...parts, ''].join('~')
}
