// read.mjs
import { createPrivateKey, createPublicKey, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { SignJWT, decodeJwt, decodeProtectedHeader, jwtVerify } from 'jose'

// The wallet's answer has the provider and the grant's name. `dcann request -o json` prints the nonce.
const [provider, grantName, nonce, company, keyFile] = process.argv.slice(2)
const recordOf = (id) => `${process.env.RESOLVER}/v1/records/${encodeURIComponent(id)}`

async function call(url, init) {
  const answer = await fetch(url, { ...init, redirect: 'error' })
  if (!answer.ok) throw new Error(`${answer.status}: ${await answer.text()}`)
  return answer
}

async function callJSON(url, init) {
  const answer = await call(url, init)
  return answer.json()
}

// A Multikey is z and the base58 of two bytes that name the algorithm, and of the key.
function decodeMultikey(text) {
  const digits = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz'
  let number = 0n
  for (const digit of text.slice(1)) number = number * 58n + BigInt(digits.indexOf(digit))

  const hex = number.toString(16)
  const spkiHeaders = { ed01: '302a300506032b6570032100', 8024: '3039301306072a8648ce3d020106082a8648ce3d030107032200' }
  const key = Buffer.from(spkiHeaders[hex.slice(0, 4)] + hex.slice(4), 'hex')
  return createPublicKey({ key, format: 'der', type: 'spki' })
}

// 1. Find her vault's gate. Anybody can register another's URL, so ask the gate whose it is.
const { status, organisation, record } = await callJSON(recordOf(provider))
if (status !== 'active' || organisation?.status !== 'active' || !record.roles.includes('provider')) {
  throw new Error('her vault is not an accredited provider')
}
const issuer = record.endpoints[0].url
const { origin, pathname } = new URL(issuer)
const metadata = await callJSON(`${origin}/.well-known/oauth-authorization-server${pathname.slice(0, -1)}`)
if (metadata.issuer !== issuer || metadata.dcann_provider !== provider) throw new Error("this is another's gate")

// 2. Get a token. The grant comes with it.
const signKey = createPrivateKey(readFileSync(keyFile))
const assertion = await new SignJWT({ iss: company, sub: company, aud: issuer, jti: randomUUID() })
  .setProtectedHeader({ alg: signKey.asymmetricKeyType === 'ed25519' ? 'EdDSA' : 'ES256' })
  .setExpirationTime('1m')
  .sign(signKey)
const form = new URLSearchParams({
  grant_type: 'client_credentials',
  scope: `grant:${grantName}`,
  client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
  client_assertion: assertion,
})
const token = await callJSON(`${issuer}dcann/token`, { method: 'POST', body: form })

// 3. Find her key in her record. The JWK Set lacks retired keys, whose earlier grants stay in force.
const { iss, iat } = decodeJwt(token.grant)
const { kid } = decodeProtectedHeader(token.grant)
const passport = await callJSON(`${recordOf(iss)}?consistency=linearizable`)
if (passport.status !== 'active') throw new Error('her passport is not active')
const listed = passport.record.keys?.find(({ id, use }) => kid === `${iss}#${id}` && use.includes('grant'))
if (!listed) throw new Error('her passport does not list the key of the grant')
if (listed.retired && !(iat <= listed.retired + 60)) throw new Error('the key was retired before the grant')

// 4. Check that she has signed the grant, and for this request. In your own code, also compare its permission with the
// request's: actions, class, purpose and the other terms.
const { payload: grant } = await jwtVerify(token.grant, decodeMultikey(listed.key), {
  algorithms: ['ES256', 'Ed25519'],
  typ: 'dcann-grant+jwt',
  audience: provider,
  requiredClaims: ['exp'],
  clockTolerance: 60,
})
if (grant.grantee?.id !== company || grant.nonce !== nonce) throw new Error('the grant answers another request')

const paths = grant.paths ?? []
const isSegment = (text) => /^[\w.~-]+$/.test(text) && text !== '.' && text !== '..'
if (!paths.every((path) => path.split('/').every(isSegment))) throw new Error('the grant has an invalid path')
console.error(`granted by ${grant.iss}`)

// 5. Print each file, in those folders of the grant that the gate allows now.
const headers = { authorization: `Bearer ${token.access_token}` }

async function printFolder(url, after = '') {
  const { items, next } = await callJSON(`${url}?after=${encodeURIComponent(after)}`, { headers })
  for (const { name } of items) {
    if (name.endsWith('/')) {
      await printFolder(`${url}${encodeURIComponent(name.slice(0, -1))}/`)
    } else {
      const file = await call(url + encodeURIComponent(name), { headers })
      process.stdout.write(Buffer.from(await file.arrayBuffer()))
    }
  }
  if (next) await printFolder(url, next)
}

for (const path of paths) {
  const folder = `${issuer}${path}/`
  if (token.authorization_details[0].locations.includes(folder)) await printFolder(folder)
}
