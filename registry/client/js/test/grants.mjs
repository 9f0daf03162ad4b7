// Tests requests, grants and receipts with the examples in apps/FORMAT.md, and with invalid variants.
// It needs no server.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { concat, toBytes, toNumber } from '../bytes.js'
import * as client from '../index.js'
import { signText } from '../jws.js'

const {
  Chains,
  generateKey,
  GrantRequest,
  importKey,
  owed,
  readGrant,
  readReceipt,
  signGrant,
  verifyGrant,
  verifyReceipt,
} = client

// The document labels each example, as in "The grant's header:", and indents its text.
const format = readFileSync(new URL('../../../../apps/FORMAT.md', import.meta.url), 'utf8')
const examples = {}
for (const [, label, text] of format.matchAll(/^The ([a-z' ]+):\n\n {4}(.+)$/gm)) examples[label] = text

const base64 = (text) => Buffer.from(text).toString('base64url')

/** Assembles the JWS of an example. */
function exampleJWS(name, headerName = name) {
  const header = examples[`${headerName}'s header`]
  const payload = examples[`${name}'s payload`]
  const signature = examples[`${name}'s signature`]
  return `${base64(header)}.${base64(payload)}.${signature}`
}

/** The Ed25519 key of an example. Its seed repeats one byte. */
function exampleKey(hexByte) {
  const pkcs8 = Buffer.from('302e020100300506032b657004220420' + hexByte.repeat(32), 'hex').toString('base64')
  return importKey(`-----BEGIN PRIVATE KEY-----${pkcs8}-----END PRIVATE KEY-----`)
}

const assertRefused = (reason, action, what) => assert.rejects(async () => action(), { name: 'Refusal', reason }, what)

const holderKey = await exampleKey('06')
const shopKey = await exampleKey('09')
const vaultKey = await exampleKey('0a')
const es256Key = await generateKey('ES256')

const now = 1795000000
const day = 86400
const requestClaims = JSON.parse(examples["request's payload"])
const grantClaims = JSON.parse(examples["grant's payload"])
const grantName = examples["grant's name"]
const [detail] = requestClaims.authorization_details
const company = {
  id: requestClaims.iss,
  organisation: { status: 'active', epoch: 4 },
  accreditedUses: [
    { purpose: [detail.purpose], class: detail.class, max: { life: 'P90D', frequency: '4/P30D', retention: 'P90D' } },
  ],
  record: {
    roles: ['recipient'],
    domain: 'shop.example',
    keys: [
      { id: 'sign-1', key: shopKey.multikey, use: ['sign'] },
      { id: 'es', key: es256Key.multikey, use: ['sign'] },
      { id: 'old', key: vaultKey.multikey, use: ['sign'], retired: now + 1 },
    ],
  },
}

await test('a link passes on prompt=consent', () => {
  const link = `https://wallet.example/#request=${exampleJWS('request')}`
  const prompts = ['', '&returning=1', '&prompt=consent', '&prompt=consent&returning=1'].map(
    (hints) => GrantRequest.fromLink(link + hints).promptConsent,
  )
  assert.deepEqual(prompts, [false, false, true, true])
})

await test('approving the example request gives the example grant', async () => {
  // The link is wrapped and quoted, as in an email.
  const wrapped = exampleJWS('request').replace(/.{70}/g, '$&\r\n ')
  const request = GrantRequest.fromLink(`\ufeff "<https://wallet.example/#request=${wrapped}>".`)

  await request.check(company, now)
  const draft = request.approve({ provider: grantClaims.aud, paths: grantClaims.paths, epoch: 4, days: 1000, now })
  const grant = await signGrant(
    { id: grantClaims.iss, keyId: 'grant-1', key: holderKey },
    { ...draft, jti: grantClaims.jti },
  )

  assert.equal(grant.text, exampleJWS('grant'))
  assert.equal(grant.name, grantName)
  assert.equal(request.approved(grant), examples.answer)
  assert.equal(request.denied(), 'https://shop.example/back?state=state-1&error=access_denied')

  // The grant verifies only with the holder's key, and only if that is listed for grants.
  const listed = { id: 'grant-1', key: holderKey.multikey, use: ['grant'] }
  const otherKey = { ...listed, key: shopKey.multikey }
  const otherUse = { ...listed, use: ['auth'] }
  assert.equal(await verifyGrant(grant, [otherKey, listed]), listed)
  await assertRefused('bad-signature', () => verifyGrant(grant, [otherUse, otherKey]))
})

const unchanged = (value) => value

/**
 * Signs a variant of the example request, and checks it. header, permission and party override members of the header,
 * the permission and the company. All other unknown members override claims.
 */
async function checkVariant(variant) {
  const { key = shopKey, header, permission, party, editJSON = unchanged, editSignature = unchanged, ...rest } = variant
  const headerJSON = JSON.stringify({ alg: key.alg, kid: 'sign-1', ...header })
  const payloadJSON = JSON.stringify({
    ...requestClaims,
    authorization_details: [{ ...detail, ...permission }],
    ...rest,
  })
  const input = `${base64(headerJSON)}.${base64(editJSON(payloadJSON))}`
  const signature = editSignature(await key.sign(Buffer.from(input)))

  const request = new GrantRequest(`${input}.${base64(signature)}`)
  await request.check({ ...company, ...party }, now)
}

/** The other valid form of an ES256 signature. */
function toHighS(signature) {
  const curveOrder = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n
  const r = signature.subarray(0, 32)
  const s = toNumber(signature.subarray(32))
  return concat(r, toBytes(curveOrder - s, 32))
}

await test('a grant verifies with a high s', async () => {
  const header = { ...JSON.parse(examples["grant's header"]), alg: 'ES256' }
  const input = `${base64(JSON.stringify(header))}.${base64(examples["grant's payload"])}`
  const signature = toHighS(await es256Key.sign(Buffer.from(input)))

  const grant = await readGrant(`${input}.${base64(signature)}`)
  const listed = { id: 'grant-1', key: es256Key.multikey, use: ['grant'] }
  assert.equal(await verifyGrant(grant, [listed]), listed)
})

await test('requests are accepted as other libraries write them', async () => {
  const variants = [
    { header: { alg: 'EdDSA', typ: 'JWT', x5t: 'a' }, aud: [requestClaims.aud], exp: now + 0.5, other: 1 },
    { key: es256Key, header: { kid: 'es' }, editSignature: toHighS },
    { redirect_uri: 'https://a.Shop.example:8443/b?c=d', editJSON: (json) => json.replaceAll('":', '" : ') },
    { redirect_uri: 'http://localhost:81/b', party: { record: { ...company.record, domain: 'localhost:81' } } },
    { permission: { frequency: '1/P8D' }, iat: now - 600, exp: now - 59 },
  ]
  for (const variant of variants) await checkVariant(variant)
})

const withTermsAt = (uri) => ({ permission: { terms: { uri, s256: 'a'.repeat(43) } } })

// Arguments for checkVariant, by the reason with which each must be refused. Clocks may differ by 60 seconds.
const badVariantsByReason = {
  'bad-signature': [{ key: holderKey }, { header: { alg: 'ES256' } }, { editSignature: (bytes) => bytes.subarray(1) }],
  'key-gone': [{ key: vaultKey, header: { kid: 'old' } }, { header: { kid: 'other' } }],
  expired: [{ exp: now - 60 }],
  'not-yet-valid': [{ nbf: now + 61 }, { iat: now + 61 }],
  'grantee-inactive': [
    { party: { organisation: { status: 'pending' } } },
    { party: { record: undefined } },
    { party: { id: grantClaims.aud } },
  ],
  'use-not-accredited': [
    { permission: { life: 'P91D' } },
    { permission: { frequency: '1/P7D' } },
    { permission: { frequency: '48/P360D' } },
    { permission: { frequency: undefined } },
    { permission: { retention: undefined } },
    { permission: { class: [...detail.class, 'https://w3id.org/dpv/pd#Health'] } },
    { permission: { purpose: 'https://w3id.org/dpv#Marketing' } },
  ],
  'foreign-redirect': [
    { redirect_uri: 'https://evilshop.example/' },
    { redirect_uri: 'https://shop.example.evil.example/' },
    { redirect_uri: 'http://localhost:81/' },
  ],
  'too-large': [{ other: 'x'.repeat(8192) }],
  invalid: [
    withTermsAt('javascript:alert(1)'),
    withTermsAt('https://shop.example@evil.example/'),
    withTermsAt('https://evil.example\\.shop.example/'),
    { redirect_uri: 'http://shop.example/' },
    { redirect_uri: 'https://shop.example/#a' },
    { redirect_uri: 'https:shop.example' },
    { redirect_uri: 'https://shop.example/"' },
    { header: { alg: 'none' } },
    { header: { crit: [] } },
    { header: { typ: 'dcann-grant+jwt' } },
    { header: { kid: `${grantClaims.aud}#sign-1` } },
    { aud: [requestClaims.aud, 'x'] },
    { client_id: grantClaims.aud },
    { exp: now * 1000 },
    { exp: now + 31 * day },
    { state: 'é' },
    { permission: { retension: 'P1D' } }, // misspelt
    { permission: { life: 'P398D' } },
    { permission: { onward: null } },
    { permission: { consideration: { kind: 'discount', percent: 101 } } },
    ...Object.keys(detail).map((member) => ({ permission: { [member]: '<img src=x>' } })),
    ...Object.keys(requestClaims).map((member) => ({ [member]: { toString: 1 } })),
    { editJSON: (json) => json.replace('{', '{"redirect_uri":"https://evil.example/",') }, // a duplicate member
  ],
}

await test('bad requests are refused with the right reason', async () => {
  for (const [reason, variants] of Object.entries(badVariantsByReason)) {
    for (const variant of variants) await assertRefused(reason, () => checkVariant(variant), JSON.stringify(variant))
  }
})

await test('an incomplete link is refused', async () => {
  const truncated = exampleJWS('request').slice(0, -1)
  await assertRefused('cut-off', () => GrantRequest.fromLink(`https://wallet.example/#request=${truncated}`))
  await assertRefused('no-request', () => GrantRequest.fromLink('https://wallet.example/'))
})

await test('malformed grants are refused', async () => {
  const cases = [{ v: 2 }, { exp: now + 398 * day }, { paths: ['s/../x'] }, { other: 1 }, { grantee: { id: 'anyone' } }]
  for (const changes of cases) {
    const { jws } = await signText(
      holderKey,
      'dcann-grant+jwt',
      { ...grantClaims, ...changes },
      `${grantClaims.iss}#grant-1`,
    )
    await assertRefused('invalid', () => readGrant(jws), JSON.stringify(changes))
  }
})

const firstReceipt = await readReceipt(exampleJWS('first receipt'))
const secondReceipt = await readReceipt(exampleJWS('second receipt', 'first receipt'))

await test("a receipt needs its provider's key, valid at the time of signing", async () => {
  const signedAt = secondReceipt.content.iat * 1000
  const tolerance = 600_000 // ms; propagationDelay in receipts.js
  const key = { id: 'sign-1', key: vaultKey.multikey }
  const verify = (span) => verifyReceipt(secondReceipt, grantClaims.aud, [{ ...key, ...span }])

  const valid = [
    {},
    { until: signedAt - tolerance },
    { until: signedAt + 1, stolen: true },
    { retired: signedAt / 1000 },
  ]
  for (const span of valid) await verify(span)

  const invalid = [
    { until: signedAt - tolerance - 1 },
    { until: signedAt, stolen: true },
    { stolen: true },
    { from: signedAt + tolerance + 1 },
    { retired: now },
    { key: shopKey.multikey },
    { id: 'sign-2' },
  ]
  for (const span of invalid) await assertRefused('bad-signature', () => verify(span), JSON.stringify(span))

  await assertRefused('bad-signature', () => verifyReceipt(secondReceipt, company.id, [key]))
})

/**
 * Signs a chain of receipts, and returns the kinds of its faults. A step is an event, optionally with how far its seq
 * jumps. The step "lost" is a read that is left out of the chain.
 */
async function faultsOf(...steps) {
  const newestFirst = [firstReceipt]
  let previous = firstReceipt
  for (const step of steps) {
    const [event, jump = 1] = step.split(' ')
    const content = { ...firstReceipt.content, seq: previous.content.seq + Number(jump), prev: previous.name, event }
    if (event === 'read' || event === 'lost') Object.assign(content, { event: 'read', path: 's/a' })

    const { jws } = await signText(vaultKey, 'dcann-receipt+jwt', content, `${grantClaims.aud}#sign-1`)
    previous = await readReceipt(jws)
    if (event !== 'lost') newestFirst.unshift(previous)
  }

  const chains = new Chains()
  const faults = []
  for (const receipt of newestFirst) {
    const fault = chains.add(receipt)
    if (fault) faults.push(fault)
  }
  faults.push(...chains.finish())
  return faults.map((fault) => fault.kind)
}

await test('Chains allows restores, and finds gaps, forks and access after the end', async () => {
  assert.deepEqual(await faultsOf('read', 'restored 5000', 'read', 'revoked', 'restored 5000', 'revoked'), [])
  assert.deepEqual(await faultsOf('read', 'lost', 'read'), ['missing'])
  assert.deepEqual(await faultsOf('read', 'read 0'), ['forked'])
  assert.deepEqual(await faultsOf('revoked', 'read'), ['after-end'])
  assert.deepEqual(await faultsOf('revoked', 'restored 5000', 'read'), ['after-end'])
})

await test('Chains finds a missing first receipt', () => {
  const chains = new Chains()
  assert.equal(chains.add(secondReceipt), undefined)
  assert.deepEqual(chains.finish(), [{ kind: 'missing', grant: grantName }])
})

await test('owed gives what the holder has earned, in ten-thousandths', () => {
  const cases = [
    { amount: '2.5', per: 'once', days: 10, want: 25000n },
    { amount: '2.5', per: 'once', days: 10, replaces: grantName, want: 0n },
    { amount: '0.0011', per: 'access', days: 10, want: 33n },
    { amount: '3', per: 'P30D', days: 45.9, want: 45000n },
    { amount: '3', per: 'P30D', days: 500, want: 90000n }, // the grant ends after 90 days
  ]
  for (const { amount, per, days, replaces, want } of cases) {
    const grant = { ...grantClaims, replaces, consideration: { kind: 'money', amount, per } }
    assert.equal(owed(grant, { until: now + days * day, accesses: 3 }), want)
  }
})
