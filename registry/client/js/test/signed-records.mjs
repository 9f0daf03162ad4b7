// Tests signed-records.js with the example in apps/FORMAT.md, and the cases that the Go package runs too.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { importKey } from '../index.js'
import { readSignature, verifySignature } from '../signed-records.js'

const read = (path) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8')

// The example is two indented lines: a record, and its signature.
const format = read('../apps/FORMAT.md')
const [, recordLine, signatureLine, jws] = /^ {4}(.+\n) {4}(\{"dcann_signature":"(.+)"\}\n)/m.exec(format)
const { iss, sub } = JSON.parse(Buffer.from(jws.split('.')[1], 'base64url'))

// The example's Ed25519 key, whose seed repeats the byte 9.
const pkcs8 = Buffer.from('302e020100300506032b657004220420' + '09'.repeat(32), 'hex').toString('base64')
const shopKey = await importKey(`-----BEGIN PRIVATE KEY-----${pkcs8}-----END PRIVATE KEY-----`)

/** Verifies the example with the changes of one case. It returns "none" or "valid", or throws. */
async function verifyCase({
  replace = ['', ''],
  passport = sub,
  shape = 'purchase',
  status = 'active',
  epoch = 1,
  key,
}) {
  const file = Buffer.from((recordLine + signatureLine).replaceAll(...replace))
  const signature = await readSignature(file, { passport, shape })
  if (!signature) return 'none'

  const company = { id: iss, organisation: { status, epoch }, record: { roles: ['recipient'] } }
  await verifySignature(signature, { company, keyring: [{ id: 'sign-1', key: shopKey.multikey, ...key }] })
  return 'valid'
}

const cases = JSON.parse(read('shape/testdata/signatures.json'))
for (const testCase of cases) {
  const got = await verifyCase(testCase).catch((error) => error.reason ?? error)
  assert.equal(got, testCase.want, `${testCase.name}: got ${got}, want ${testCase.want}`)
}
