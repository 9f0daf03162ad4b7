// read.mjs
import { createHash, createPrivateKey, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { SignJWT } from 'jose'

const [grant, company, keyFile, folder] = process.argv.slice(2)
const [header, payload] = grant.split('.')
const { aud: provider } = JSON.parse(Buffer.from(payload, 'base64url'))

async function call(url, init) {
  const answer = await fetch(url, { ...init, redirect: 'error' })
  if (!answer.ok) throw new Error(`${answer.status}: ${await answer.text()}`)
  return answer
}

async function callJSON(url, init) {
  const answer = await call(url, init)
  return answer.json()
}

// "b", and base32 of the bytes 12 20 and the SHA-256 of what the holder has signed.
function grantName() {
  const hash = createHash('sha256').update(`${header}.${payload}`).digest()
  const bits = [0x12, 0x20, ...hash].map((byte) => byte.toString(2).padStart(8, '0')).join('')
  const digit = (group) => 'abcdefghijklmnopqrstuvwxyz234567'[parseInt(group.padEnd(5, '0'), 2)]
  return `b${bits.replace(/.{1,5}/g, digit)}`
}

// Anybody can register another's URL, so ask the gate whose it is.
const { record } = await callJSON(`${process.env.RESOLVER}/v1/records/${encodeURIComponent(provider)}`)
const issuer = record.endpoints[0].url
const { origin, pathname } = new URL(issuer)
const metadata = await callJSON(`${origin}/.well-known/oauth-authorization-server${pathname.slice(0, -1)}`)
if (metadata.issuer !== issuer || metadata.dcann_provider !== provider) throw new Error("this is another's gate")
if (!folder.startsWith(issuer)) throw new Error('the folder is not at her vault')

const assertion = await new SignJWT({ iss: company, sub: company, aud: issuer, jti: randomUUID() })
  .setProtectedHeader({ alg: 'ES256' })
  .setExpirationTime('1m')
  .sign(createPrivateKey(readFileSync(keyFile)))
const form = new URLSearchParams({
  grant_type: 'client_credentials',
  scope: `grant:${grantName()}`,
  client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
  client_assertion: assertion,
})
const token = await callJSON(`${issuer}dcann/token`, { method: 'POST', body: form })
const headers = { authorization: `Bearer ${token.access_token}` }

async function printFolder(url, after = '') {
  const { items, next } = await callJSON(`${url}?after=${encodeURIComponent(after)}`, { headers })
  for (const { name } of items) {
    if (name.endsWith('/')) {
      await printFolder(`${url}${encodeURIComponent(name.slice(0, -1))}/`)
    } else {
      const file = await call(url + encodeURIComponent(name), { headers })
      process.stdout.write(await file.text())
    }
  }
  if (next) await printFolder(url, next)
}

await printFolder(folder)
