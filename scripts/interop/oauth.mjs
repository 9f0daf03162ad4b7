// A company without our code. oauth4webapi gets tokens and reads; jose signs the request, and verifies grants and
// receipts with nothing but records. The holder answers with the wallet that the environment names. During the last grant
// she retires the key that has signed it.
//
//   node oauth.mjs DCANN NODE COMPANY KEY-ID=ALGORITHM=FILE…
import { deepStrictEqual, ok, rejects, strictEqual } from 'node:assert'
import { execFileSync } from 'node:child_process'
import { createHash, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { SignJWT, decodeJwt, decodeProtectedHeader, importPKCS8, jwtVerify } from 'jose'
import * as oauth from 'oauth4webapi'
import { publicKey } from './jose.mjs'

/** @typedef {{ kid: string, alg: string, key: CryptoKey }} Key */

const [dcann, node, company, ...keys] = process.argv.slice(2)
const client = { client_id: company }
const onLocalhost = { [oauth.allowInsecureRequests]: true }

/**
 * A DID document would not do: it leaves out retired keys, and what they have signed in time stands.
 * @param {string} did
 * @returns {Promise<any>} what the registry has of it, if it is active
 */
async function resolve(did) {
  const answer = await fetch(`${node}/v1/records/${encodeURIComponent(did)}`)
  strictEqual(answer.status, 200)
  const found = /** @type {any} */ (await answer.json())
  strictEqual(found.status, 'active')
  return found
}

/**
 * Verifies a grant or a receipt with a key that its issuer lists for a use, and had not retired by then.
 * @param {string} text
 * @param {'grant' | 'sign'} use
 * @param {import('jose').JWTVerifyOptions} expected
 * @returns {Promise<any>} the payload
 */
async function verify(text, use, expected) {
  const { kid, alg = '' } = decodeProtectedHeader(text), { iss, iat } = decodeJwt(text)
  const { record } = await resolve(String(iss))
  const listed = record.keys.find((/** @type {any} */ k) => `${iss}#${k.id}` === kid && k.use.includes(use))
  ok(listed, `${kid} is listed for ${use}`)
  ok(Number(iat) - (use === 'grant' ? 60 : 600) <= (listed.retired ?? Infinity), `${kid} was not retired before it signed`)
  const options = { ...expected, algorithms: ['Ed25519', 'ES256'] }
  return (await jwtVerify(text, publicKey(listed.key, alg), options)).payload
}

/**
 * @param {string} text a signed text
 * @returns {string} its name, as FORMAT.md says
 */
function nameOf(text) {
  const digest = createHash('sha256').update(text.slice(0, text.lastIndexOf('.'))).digest()
  const bits = [0x12, 0x20, ...digest].map((byte) => byte.toString(2).padStart(8, '0')).join('')
  const groups = bits.match(/.{1,5}/g) ?? []
  return 'b' + groups.map((five) => 'abcdefghijklmnopqrstuvwxyz234567'[parseInt(five.padEnd(5, '0'), 2)]).join('')
}

/**
 * Asks the holder, who says yes.
 * @param {Key} signer
 * @param {string} nonce
 * @returns {Promise<URLSearchParams>} her answer
 */
async function ask({ kid, alg, key }, nonce) {
  const state = oauth.generateRandomState()
  const request = await new SignJWT({
    client_id: company,
    response_type: 'none',
    redirect_uri: 'https://shop.example/back',
    state,
    nonce,
    authorization_details: [{
      type: 'urn:dcann:strand',
      actions: ['read'],
      class: ['https://w3id.org/dpv/pd#Interest'],
      purpose: 'https://w3id.org/dpv#Marketing',
      life: 'P90D',
    }],
  }).setProtectedHeader({ alg, kid, typ: 'oauth-authz-req+jwt' })
    .setIssuer(company).setAudience('urn:dcann:wallet').setIssuedAt().setExpirationTime('1h').sign(key)
  const link = `https://wallet.example/#request=${request}`
  const answer = new URL(execFileSync(dcann, ['grant', 'approve', '--yes', link], { encoding: 'utf8' })).searchParams
  strictEqual(answer.get('state'), state)
  return answer
}

/**
 * @param {string} provider
 * @returns {Promise<oauth.AuthorizationServer>} the gate at its first endpoint
 */
async function discover(provider) {
  const { record, organisation } = await resolve(provider)
  ok(organisation?.status === 'active' && record.roles.includes('provider'), `${provider} is an accredited provider`)
  const issuer = new URL(record.endpoints[0].url)
  const answer = await oauth.discoveryRequest(issuer, { algorithm: 'oauth2', ...onLocalhost })
  const gate = await oauth.processDiscoveryResponse(issuer, answer)
  strictEqual(gate.dcann_provider, provider)
  return gate
}

/**
 * @param {oauth.AuthorizationServer} gate
 * @param {Key} signer
 * @param {string} scope
 * @returns {Promise<any>} the answer of the token endpoint
 */
async function token(gate, signer, scope) {
  const answer = await oauth.clientCredentialsGrantRequest(gate, client, oauth.PrivateKeyJwt(signer), { scope }, onLocalhost)
  return oauth.processClientCredentialsResponse(gate, client, answer)
}

/**
 * @param {string} bearer
 * @param {string} method
 * @param {string} url
 */
const send = (bearer, method, url) =>
  oauth.protectedResourceRequest(bearer, method, new URL(url), undefined, undefined, onLocalhost)

/**
 * The holder retires a key, which takes it out of the relationships of her DID document.
 * @param {string} kid
 */
async function retireKey(kid) {
  const [passport, id] = kid.split('#')
  execFileSync(dcann, ['passport', 'update', '--retire', id])
  const answer = await fetch(`${node}/1.0/identifiers/${passport}`, { headers: { accept: 'application/did' } })
  ok(answer.ok && !(/** @type {any} */ (await answer.json())).assertionMethod?.includes(kid))
}

/**
 * Takes one grant through its life.
 * @param {Key} signer
 * @param {boolean} retire whether she retires her key while the grant lives
 */
async function story(signer, retire) {
  const nonce = randomUUID()
  const answer = await ask(signer, nonce)
  const provider = String(answer.get('provider')), name = String(answer.get('grant'))
  const gate = await discover(provider)

  // Half of all ES256 signatures have a high s, and all of them must do.
  const tokens = await Promise.all(Array.from({ length: 12 }, () => token(gate, signer, `grant:${name}`)))
  const { access_token: bearer, grant: text, authorization_details: [{ locations: [location] }] } = tokens[0]
  if (retire) await retireKey(String(decodeProtectedHeader(text).kid))
  const expected = { typ: 'dcann-grant+jwt', audience: provider }
  const grant = await verify(text, 'grant', expected)
  deepStrictEqual([nameOf(text), grant.grantee.id, grant.nonce], [name, company, nonce])
  strictEqual(location, `${gate.issuer}${grant.paths[0]}/`)
  const [header, , signature] = text.split('.')
  const longer = Buffer.from(JSON.stringify({ ...grant, exp: grant.exp + 1 })).toString('base64url')
  await rejects(verify(`${header}.${longer}.${signature}`, 'grant', expected),
    { name: 'JWSSignatureVerificationFailed' })

  const names = []
  for (let after = ''; after !== undefined;) {
    const page = /** @type {any} */ (await (await send(bearer, 'GET', `${location}?after=${encodeURIComponent(after)}`)).json())
    names.push(...page.items.map((/** @type {any} */ item) => item.name))
    after = page.next
  }
  deepStrictEqual(names, ['likes.txt'])
  strictEqual(await (await send(bearer, 'GET', location + 'likes.txt')).text(), 'sailing')
  await rejects(send('expired', 'GET', location + 'likes.txt'), oauth.WWWAuthenticateChallengeError)

  const { access_token: own } = await token(gate, signer, 'grantee')
  strictEqual((await send(own, 'DELETE', `${gate.issuer}dcann/grants/${name}`)).status, 200)
  await rejects(token(gate, signer, `grant:${name}`),
    (/** @type {any} */ e) => e.error === 'invalid_scope' && e.cause.reason === 'revoked')

  const events = []
  let prev
  for (const line of (await (await send(own, 'GET', `${gate.issuer}dcann/receipts`)).text()).trim().split('\n')) {
    const { receipt } = JSON.parse(line)
    const said = await verify(receipt, 'sign', { typ: 'dcann-receipt+jwt', issuer: provider })
    if (said.grant !== name) continue
    deepStrictEqual([said.seq, said.prev], [events.length, prev])
    events.push(said.event)
    prev = nameOf(receipt)
  }
  deepStrictEqual(events, ['granted', 'read', 'revoked'])
}

for (const key of keys) {
  const [kid, alg, file] = key.split('=')
  await story({ kid, alg, key: await importPKCS8(readFileSync(file, 'utf8'), alg) }, key === keys.at(-1))
  console.log(`${alg}: asked, got tokens, read, gave up, and verified the grant and its receipts`)
}
