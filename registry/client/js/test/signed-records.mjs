// The signed file of FORMAT.md, with the cases that the Go package runs too. It needs no server.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { importKey } from '../index.js'
import { readSignature, verifySignature } from '../signed-records.js'

const read = (path) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8')
const [, line, last, jws] = /^ {4}(.+\n) {4}(\{"dcann_signature":"(.+)"\}\n)/m.exec(read('FORMAT.md'))
const { iss, sub } = JSON.parse(Buffer.from(jws.split('.')[1], 'base64url'))
const pkcs8 = Buffer.from('302e020100300506032b657004220420' + '09'.repeat(32), 'hex').toString('base64')
const shop = await importKey(`-----BEGIN PRIVATE KEY-----${pkcs8}-----END PRIVATE KEY-----`)

async function judge({ replace = ['', ''], passport = sub, shape = 'purchase', status = 'active', epoch = 1, key }) {
  const signature = await readSignature(Buffer.from((line + last).replaceAll(...replace)), { passport, shape })
  if (!signature) return 'none'
  const company = { id: iss, organisation: { status, epoch }, record: { roles: ['recipient'] } }
  await verifySignature(signature, { company, keyring: [{ id: 'sign-1', key: shop.multikey, ...key }] })
  return 'valid'
}

for (const c of JSON.parse(read('shape/testdata/signatures.json')))
  assert.equal(await judge(c).catch((error) => error.reason ?? error), c.want, c.name)
