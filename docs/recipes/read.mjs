// read.mjs
import { createPrivateKey, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { SignJWT, createRemoteJWKSet, decodeJwt, jwtVerify } from 'jose'

// The wallet's answer has the provider and the grant's name. The nonce is that of your request.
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
const assertion = await new SignJWT({ iss: company, sub: company, aud: issuer, jti: randomUUID() })
  .setProtectedHeader({ alg: 'ES256' })
  .setExpirationTime('1m')
  .sign(createPrivateKey(readFileSync(keyFile)))
const form = new URLSearchParams({
  grant_type: 'client_credentials',
  scope: `grant:${grantName}`,
  client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
  client_assertion: assertion,
})
const token = await callJSON(`${issuer}dcann/token`, { method: 'POST', body: form })

// 3. Check that she has signed the grant, and for this request.
const keys = createRemoteJWKSet(new URL(`${recordOf(decodeJwt(token.grant).iss)}/jwks?consistency=linearizable`))
const { payload: grant } = await jwtVerify(token.grant, keys, {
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

// 4. Print each file, in those folders of the grant that the gate allows now.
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
