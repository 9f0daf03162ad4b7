// Tests that a company needs none of our code. oauth4webapi gets tokens and reads files. jose signs the request, and
// verifies grants and receipts with the keys in the registry. The holder answers with the wallet that the environment
// names, and retires the signing key during the last grant.
//
//   node oauth.mjs DCANN NODE COMPANY KEY-ID=ALGORITHM=FILE…
import { deepStrictEqual, ok, rejects, strictEqual, throws } from 'node:assert'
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

const days = 90
const permission = {
  actions: ['read'],
  class: ['https://w3id.org/dpv/pd#Interest'],
  purpose: 'https://w3id.org/dpv#Marketing',
}

/**
 * Compares the whole permission, so that an added or unknown term fails too. With shapes, since may also be later.
 * @param {Record<string, any>} grant
 */
function checkTerms(grant) {
  const others = ['v', 'iss', 'aud', 'grantee', 'nonce', 'jti', 'iat', 'exp', 'replaces', 'paths']
  const terms = Object.entries(grant).filter(([member]) => !others.includes(member))
  deepStrictEqual(Object.fromEntries(terms), permission)
  ok(grant.exp - grant.iat <= days * 86400, 'the grant lasts longer than requested')
}

/**
 * Fetches a record. A DID document would not do: it omits retired keys, whose earlier signatures remain valid.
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
  const { kid, alg = '' } = decodeProtectedHeader(text)
  const { iss, iat } = decodeJwt(text)
  const { record } = await resolve(String(iss))
  const listed = record.keys.find((key) => `${iss}#${key.id}` === kid && key.use.includes(use))
  ok(listed, `${kid} is listed for ${use}`)

  const toleranceSeconds = use === 'grant' ? 60 : 600
  ok(Number(iat) - toleranceSeconds <= (listed.retired ?? Infinity), `${kid} was not retired before it signed`)

  const options = { ...expected, algorithms: ['Ed25519', 'ES256'] }
  const { payload } = await jwtVerify(text, publicKey(listed.key, alg), options)
  return payload
}

/**
 * @param {string} text a signed text
 * @returns {string} its name: the multihash of its signing input, in base32 (FORMAT.md)
 */
function nameOf(text) {
  const signingInput = text.slice(0, text.lastIndexOf('.'))
  const multihash = [0x12, 0x20, ...createHash('sha256').update(signingInput).digest()]

  const alphabet = 'abcdefghijklmnopqrstuvwxyz234567'
  const bits = multihash.map((byte) => byte.toString(2).padStart(8, '0')).join('')
  const groups = bits.match(/.{1,5}/g) ?? []
  return 'b' + groups.map((group) => alphabet[parseInt(group.padEnd(5, '0'), 2)]).join('')
}

/**
 * Signs a request, and has the holder approve it.
 * @param {Key} signer
 * @param {string} nonce
 * @returns {Promise<URLSearchParams>} her answer
 */
async function requestGrant({ kid, alg, key }, nonce) {
  const state = oauth.generateRandomState()
  const request = await new SignJWT({
    client_id: company,
    response_type: 'none',
    redirect_uri: 'https://shop.example/back',
    state,
    nonce,
    authorization_details: [{ type: 'urn:dcann:strand', life: `P${days}D`, ...permission }],
  })
    .setProtectedHeader({ alg, kid, typ: 'oauth-authz-req+jwt' })
    .setIssuer(company)
    .setAudience('urn:dcann:wallet')
    .setIssuedAt()
    .setExpirationTime('1h')
    .sign(key)

  const link = `https://wallet.example/#request=${request}`
  const redirect = execFileSync(dcann, ['grant', 'approve', '--yes', link], { encoding: 'utf8' })
  const answer = new URL(redirect).searchParams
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
async function fetchToken(gate, signer, scope) {
  const answer = await oauth.clientCredentialsGrantRequest(
    gate,
    client,
    oauth.PrivateKeyJwt(signer),
    { scope },
    onLocalhost,
  )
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
  ok(answer.ok, `status ${answer.status}`)
  const document = /** @type {any} */ (await answer.json())
  ok(!document.assertionMethod?.includes(kid), `${kid} is still in assertionMethod`)
}

/**
 * Verifies a grant, checks that an altered copy fails, and returns the payload.
 * @param {string} text
 * @param {string} provider
 */
async function checkGrant(text, provider) {
  const expected = { typ: 'dcann-grant+jwt', audience: provider }
  const grant = await verify(text, 'grant', expected)

  const [header, , signature] = text.split('.')
  const altered = Buffer.from(JSON.stringify({ ...grant, exp: grant.exp + 1 })).toString('base64url')
  await rejects(verify(`${header}.${altered}.${signature}`, 'grant', expected), {
    name: 'JWSSignatureVerificationFailed',
  })
  return grant
}

/**
 * Lists and reads the holder's one file.
 * @param {string} bearer
 * @param {string} location
 */
async function checkFiles(bearer, location) {
  const names = []
  let after = ''
  while (after !== undefined) {
    const response = await send(bearer, 'GET', `${location}?after=${encodeURIComponent(after)}`)
    const page = /** @type {any} */ (await response.json())
    names.push(...page.items.map((item) => item.name))
    after = page.next
  }
  deepStrictEqual(names, ['likes.txt'])

  const file = await send(bearer, 'GET', location + 'likes.txt')
  strictEqual(await file.text(), 'sailing')
  await rejects(send('expired', 'GET', location + 'likes.txt'), oauth.WWWAuthenticateChallengeError)
}

/**
 * Verifies all receipts, and the chain of one grant.
 * @param {string} lines NDJSON
 * @param {string} provider
 * @param {string} grantName
 */
async function checkReceipts(lines, provider, grantName) {
  const events = []
  let previous
  for (const line of lines.trim().split('\n')) {
    const { receipt } = JSON.parse(line)
    const payload = await verify(receipt, 'sign', { typ: 'dcann-receipt+jwt', issuer: provider })
    if (payload.grant !== grantName) continue

    strictEqual(payload.seq, events.length)
    strictEqual(payload.prev, previous)
    events.push(payload.event)
    previous = nameOf(receipt)
  }
  deepStrictEqual(events, ['granted', 'read', 'revoked'])
}

/**
 * Takes one grant through its life.
 * @param {Key} signer
 * @param {boolean} retire whether the holder retires her key while the grant is valid
 */
async function testGrantLifecycle(signer, retire) {
  const nonce = randomUUID()
  const answer = await requestGrant(signer, nonce)
  const provider = String(answer.get('provider'))
  const name = String(answer.get('grant'))
  const gate = await discover(provider)

  // Half of all ES256 signatures have a high s, and the gate must accept those too.
  const tokens = await Promise.all(Array.from({ length: 12 }, () => fetchToken(gate, signer, `grant:${name}`)))
  const { access_token: bearer, grant: text, authorization_details: details } = tokens[0]
  const [location] = details[0].locations
  if (retire) await retireKey(String(decodeProtectedHeader(text).kid))

  const grant = await checkGrant(text, provider)
  deepStrictEqual([nameOf(text), grant.grantee.id, grant.nonce], [name, company, nonce])
  checkTerms(grant)
  throws(() => checkTerms({ ...grant, consideration: { kind: 'discount', percent: 99 } }))
  strictEqual(location, `${gate.issuer}${grant.paths[0]}/`)
  await checkFiles(bearer, location)

  // The company gives the grant up.
  const { access_token: granteeToken } = await fetchToken(gate, signer, 'grantee')
  const revocation = await send(granteeToken, 'DELETE', `${gate.issuer}dcann/grants/${name}`)
  strictEqual(revocation.status, 200)
  await rejects(
    fetchToken(gate, signer, `grant:${name}`),
    ({ error, cause }) => error === 'invalid_scope' && cause.reason === 'revoked',
  )

  const receipts = await send(granteeToken, 'GET', `${gate.issuer}dcann/receipts`)
  await checkReceipts(await receipts.text(), provider, name)
}

for (const argument of keys) {
  const [kid, alg, file] = argument.split('=')
  const key = await importPKCS8(readFileSync(file, 'utf8'), alg)
  const isLast = argument === keys.at(-1)
  await testGrantLifecycle({ kid, alg, key }, isLast)
  console.log(`${alg}: asked, got tokens, read, gave up, and verified the grant and its receipts`)
}
