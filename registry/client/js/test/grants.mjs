// Requests, grants and receipts against the vectors of FORMAT.md, and with each member spoilt. It needs no server.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { concat, toBytes, toNumber } from '../bytes.js'
import * as client from '../index.js'
import { signText } from '../jws.js'

const { Chains, generateKey, GrantRequest, importKey, owed, readGrant, readReceipt, signGrant, verifyGrant, verifyReceipt } =
  client
const format = readFileSync(new URL('../../../FORMAT.md', import.meta.url), 'utf8')
const told = Object.fromEntries([...format.matchAll(/^The ([a-z' ]+):\n\n {4}(.+)$/gm)].map((m) => m.slice(1)))
const base64 = (text) => Buffer.from(text).toString('base64url')
const vector = (name, header = name) =>
  `${base64(told[`${header}'s header`])}.${base64(told[`${name}'s payload`])}.${told[`${name}'s signature`]}`
const pkcs8 = (byte) => Buffer.from('302e020100300506032b657004220420' + byte.repeat(32), 'hex').toString('base64')
const [alice, shop, vault] = await Promise.all(
  ['06', '09', '0a'].map((byte) => importKey(`-----BEGIN PRIVATE KEY-----${pkcs8(byte)}-----END PRIVATE KEY-----`)),
)
const refused = (reason, action, what) => assert.rejects(async () => action(), { name: 'Refusal', reason }, what)

const now = 1795000000
const [claims, given] = ['request', 'grant'].map((name) => JSON.parse(told[`${name}'s payload`]))
const [detail] = claims.authorization_details
const es = await generateKey('ES256')
const company = {
  id: claims.iss,
  organisation: { status: 'active', epoch: 4 },
  accreditedUses: [
    { purpose: [detail.purpose], class: detail.class, max: { life: 'P90D', frequency: '4/P30D', retention: 'P90D' } },
  ],
  record: {
    roles: ['recipient'],
    domain: 'shop.example',
    keys: [
      { id: 'sign-1', key: shop.multikey, use: ['sign'] },
      { id: 'es', key: es.multikey, use: ['sign'] },
      { id: 'old', key: vault.multikey, use: ['sign'], retired: now + 1 },
    ],
  },
}

// The vectors.
const request = GrantRequest.fromLink(
  `\ufeff "<https://wallet.example/#request=${vector('request').replace(/.{70}/g, '$&\r\n ')}>".`,
)
await request.check(company, now)
const draft = request.approve({ provider: given.aud, paths: given.paths, epoch: 4, days: 1000, now })
const grant = await signGrant({ id: given.iss, keyId: 'grant-1', key: alice }, { ...draft, jti: given.jti })
assert.equal(grant.text, vector('grant'))
assert.equal(grant.name, told["grant's name"])
assert.equal(request.approved(grant), told.answer)
assert.equal(request.denied(), 'https://shop.example/back?state=state-1&error=access_denied')
const listed = { id: 'grant-1', key: alice.multikey, use: ['grant'] }
assert.equal(await verifyGrant(grant, [{ ...listed, key: shop.multikey }, listed]), listed)
await refused('bad-signature', () =>
  verifyGrant(grant, [
    { ...listed, use: ['auth'] },
    { ...listed, key: shop.multikey },
  ]),
)

// Requests.
async function check({ key = shop, header, more, text = (json) => json, signature = (s) => s, party, ...changed }) {
  const payload = JSON.stringify({ ...claims, authorization_details: [{ ...detail, ...more }], ...changed })
  const input = `${base64(JSON.stringify({ alg: key.alg, kid: 'sign-1', ...header }))}.${base64(text(payload))}`
  await new GrantRequest(`${input}.${base64(signature(await key.sign(Buffer.from(input))))}`).check({ ...company, ...party }, now)
}
const order = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n
const highS = (s) => concat(s.subarray(0, 32), toBytes(order - toNumber(s.subarray(32)), 32))
for (const good of [
  { header: { alg: 'EdDSA', typ: 'JWT', x5t: 'a' }, aud: [claims.aud], exp: now + 0.5, other: 1 },
  { key: es, header: { kid: 'es' }, signature: highS },
  { redirect_uri: 'https://a.Shop.example:8443/b?c=d', text: (json) => json.replaceAll('":', '" : ') },
  { redirect_uri: 'http://localhost:81/b', party: { record: { ...company.record, domain: 'localhost:81' } } },
  { more: { frequency: '1/P8D' }, iat: now - 600, exp: now - 59 },
])
  await check(good)
const terms = (uri) => ({ more: { terms: { uri, s256: 'a'.repeat(43) } } })
const bad = {
  'bad-signature': [{ key: alice }, { header: { alg: 'ES256' } }, { signature: (s) => s.subarray(1) }],
  'key-gone': [{ key: vault, header: { kid: 'old' } }, { header: { kid: 'other' } }],
  expired: [{ exp: now - 60 }],
  'not-yet-valid': [{ nbf: now + 61 }, { iat: now + 61 }],
  'grantee-inactive': [
    { party: { organisation: { status: 'pending' } } },
    { party: { record: undefined } },
    { party: { id: given.aud } },
  ],
  'use-not-accredited': [
    ...[{ life: 'P91D' }, { frequency: '1/P7D' }, { frequency: '48/P360D' }, { frequency: undefined }, { retention: undefined }],
    ...[{ class: [...detail.class, 'https://w3id.org/dpv/pd#Health'] }, { purpose: 'https://w3id.org/dpv#Marketing' }],
  ].map((more) => ({ more })),
  'foreign-redirect': ['https://evilshop.example/', 'https://shop.example.evil.example/', 'http://localhost:81/'].map((uri) => ({
    redirect_uri: uri,
  })),
  'too-large': [{ other: 'x'.repeat(8192) }],
  invalid: [
    ...['javascript:alert(1)', 'https://shop.example@evil.example/', 'https://evil.example\\.shop.example/'].map(terms),
    ...['http://shop.example/', 'https://shop.example/#a', 'https:shop.example', 'https://shop.example/"'].map((uri) => ({
      redirect_uri: uri,
    })),
    ...[{ alg: 'none' }, { crit: [] }, { typ: 'dcann-grant+jwt' }, { kid: `${given.aud}#sign-1` }].map((header) => ({ header })),
    ...[{ aud: [claims.aud, 'x'] }, { client_id: given.aud }, { exp: now * 1000 }, { exp: now + 31 * 86400 }, { state: 'é' }],
    ...[{ retension: 'P1D' }, { life: 'P398D' }, { onward: null }, { consideration: { kind: 'discount', percent: 101 } }].map(
      (more) => ({ more }),
    ),
    ...Object.keys(detail).map((member) => ({ more: { [member]: '<img src=x>' } })),
    ...Object.keys(claims).map((member) => ({ [member]: { toString: 1 } })),
    { text: (json) => json.replace('{', '{"redirect_uri":"https://evil.example/",') },
  ],
}
for (const [reason, cases] of Object.entries(bad)) for (const c of cases) await refused(reason, () => check(c), JSON.stringify(c))
await refused('cut-off', () => GrantRequest.fromLink(`https://wallet.example/#request=${vector('request').slice(0, -1)}`))
await refused('no-request', () => GrantRequest.fromLink('https://wallet.example/'))

// Grants.
for (const changed of [
  { v: 2 },
  { exp: now + 398 * 86400 },
  { paths: ['s/../x'] },
  { other: 1 },
  { grantee: { id: 'anyone' } },
]) {
  const { jws } = await signText(alice, 'dcann-grant+jwt', { ...given, ...changed }, `${given.iss}#grant-1`)
  await refused('invalid', () => readGrant(jws), JSON.stringify(changed))
}

// Receipts.
const [first, second] = await Promise.all([vector('first receipt'), vector('second receipt', 'first receipt')].map(readReceipt))
const signed = second.content.iat * 1000
const verify = (span) => verifyReceipt(second, given.aud, [{ id: 'sign-1', key: vault.multikey, ...span }])
for (const span of [{}, { until: signed - 600_000 }, { until: signed + 1, stolen: true }, { retired: signed / 1000 }])
  await verify(span)
for (const span of [
  ...[{ until: signed - 600_001 }, { until: signed, stolen: true }, { stolen: true }, { from: signed + 600_001 }],
  ...[{ retired: now }, { key: shop.multikey }, { id: 'sign-2' }],
])
  await refused('bad-signature', () => verify(span), JSON.stringify(span))
await refused('bad-signature', () => verifyReceipt(second, claims.iss, [{ id: 'sign-1', key: vault.multikey }]))

/** The faults of a chain. A step is an event, or an event and how far its seq jumps. A step "lost" is not listed. */
async function faultsOf(...steps) {
  const all = [first]
  for (const step of steps) {
    const [event, jump = 1] = step.split(' ')
    const content = { ...first.content, seq: all[0].content.seq + Number(jump), prev: all[0].name, event }
    if (event === 'read' || event === 'lost') Object.assign(content, { event: 'read', path: 's/a' })
    const receipt = await readReceipt((await signText(vault, 'dcann-receipt+jwt', content, `${given.aud}#sign-1`)).jws)
    all.unshift({ ...receipt, lost: event === 'lost' })
  }
  const chains = new Chains()
  return [...all.flatMap((r) => (!r.lost && chains.add(r)) || []), ...chains.finish()].map((fault) => fault.kind).join()
}
assert.equal(await faultsOf('read', 'restored 5000', 'read', 'revoked', 'restored 5000', 'revoked'), '')
assert.equal(await faultsOf('read', 'lost', 'read'), 'missing')
assert.equal(await faultsOf('read', 'read 0'), 'forked')
assert.equal(await faultsOf('revoked', 'read'), 'after-end')
assert.equal(await faultsOf('revoked', 'restored 5000', 'read'), 'after-end')
const headless = new Chains()
assert.deepEqual([headless.add(second), ...headless.finish()], [undefined, { kind: 'missing', grant: grant.name }])

// What she is owed.
for (const [amount, per, days, want, replaces] of [
  ['2.5', 'once', 10, 25000n],
  ['2.5', 'once', 10, 0n, grant.name],
  ['0.0011', 'access', 10, 33n],
  ['3', 'P30D', 45.9, 45000n],
  ['3', 'P30D', 500, 90000n],
])
  assert.equal(
    owed({ ...given, replaces, consideration: { kind: 'money', amount, per } }, { until: now + days * 86400, accesses: 3 }),
    want,
  )
