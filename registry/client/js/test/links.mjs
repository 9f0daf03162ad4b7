// Attestations, and the requests and grants that carry them, with each part spoilt. It needs no server.
import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import * as client from '../index.js'
import { signText } from '../jws.js'

const { Attestor, generateKey, GrantRequest, readAttestation, readGrant, showClaims, signGrant, verifyAttestation } = client
const refused = (reason, action, what) => assert.rejects(async () => action(), { name: 'Refusal', reason }, what)
const [alice, bob, state, shop, vault] = [...'abcde'].map((letter) => `did:dcann:xz:bciq${letter.repeat(52)}`)
const [key, other] = await Promise.all([generateKey(), generateKey()])
const [now, day] = [1795000000, 86400]
const person = { given_name: 'Alice', family_name: '<b>Ähre</b>', birthdate: '1990-02-28', age_over_18: true }
const disclosure = (...claim) =>
  Buffer.from(JSON.stringify([randomBytes(16).toString('base64url'), ...claim])).toString('base64url')

async function attest({ kind = 'passport', claims = person, by = key, ...changes } = {}) {
  const parts = Object.entries(claims).map((claim) => disclosure(...claim))
  const { jws } = await signText(by, 'dc+sd-jwt', {
    iss: state, sub: alice, vct: `urn:dcann:link:${kind}`, assurance: 'substantial', iat: now, exp: now + 90 * day,
    _sd_alg: 'sha-256', _sd: parts.map((part) => createHash('sha256').update(part).digest('base64url')).sort(), ...changes,
  }, `${state}#sign-1`)
  return [jws, ...parts, ''].join('~')
}

// The form.
const text = await attest()
const whole = await readAttestation(text)
assert.deepEqual([whole.kind, whole.claims], ['passport', person])
for (const [kind, claims] of [
  ['mobile', { phone_number: '+4915112345678' }],
  ['bank', { name: 'A', iban: 'DE89370400440532013000' }],
  ['broadband', { address: { locality: 'Bonn', postal_code: '53111' } }],
]) assert.deepEqual((await readAttestation(await attest({ kind, claims }))).claims, claims)
for (const changes of [
  { kind: 'library' }, { assurance: 'total' }, { exp: now + 90 * day + 1 }, { exp: now }, { sub: 'alice' }, { status: {} },
  { _sd_alg: 'md5' }, { claims: {} }, { claims: { phone_number: '+4915112345678' } }, { claims: { birthdate: '1990-02-30' } },
  { claims: { age_over_18: 'yes' } }, { claims: { given_name: 'A\u202eB' } }, { claims: { given_name: 'ä'.repeat(101) } },
  { claims: { constructor: 'x' } }, { kind: 'mobile', claims: { phone_number: '015112345678' } },
  { kind: 'bank', claims: { iban: 'DE88370400440532013000' } }, { kind: 'broadband', claims: { address: 'Bonn' } },
  { kind: 'broadband', claims: { address: { planet: 'Earth' } } },
]) await refused('invalid', async () => readAttestation(await attest(changes)), JSON.stringify(changes))
await refused('invalid', () => readAttestation(text.slice(0, -1)), 'cut off')
await refused('invalid', () => readAttestation(`${text}${whole.disclosures.birthdate}~`), 'a disclosure twice')
await refused('false-link', () => readAttestation(`${showClaims(whole, [])}${disclosure('given_name', 'Eve')}~`))
await refused('too-large', () => readAttestation(text.padEnd(4097, '~')))

// Whether it counts.
const active = (id, role, more) => ({ id, organisation: { status: 'active', epoch: 1 }, record: { roles: [role], ...more } })
const span = { id: 'sign-1', key: key.multikey }
const facts = { passport: alice, attestor: active(state, 'attestor'), keyring: [span], now }
await verifyAttestation(whole, facts)
await verifyAttestation(whole, { ...facts, keyring: [{ ...span, until: (now + day) * 1000 }], now: now + 90 * day - 1 })
for (const [reason, changes] of [
  ['not-yours', { passport: bob }],
  ['attestor-inactive', { attestor: active(state, 'recipient') }],
  ['attestor-inactive', { attestor: active(shop, 'attestor') }],
  ['attestor-inactive', { attestor: { ...facts.attestor, organisation: { status: 'suspended' } } }],
  ['false-link', { keyring: [{ ...span, key: other.multikey }] }],
  ['false-link', { keyring: [{ ...span, until: (now - day) * 1000 }] }],
  ['false-link', { keyring: [{ ...span, until: (now + day) * 1000, stolen: true }] }],
  ['not-yet-valid', { now: now - 61 }],
  ['link-expired', { now: now + 90 * day }],
]) await refused(reason, () => verifyAttestation(whole, { ...facts, ...changes }), JSON.stringify(changes))

// A request for links alone, and its grant.
const purpose = 'https://w3id.org/dpv#AgeVerification'
const first = { type: 'urn:dcann:purpose', purpose, life: 'P30D' }
const ask = { type: 'urn:dcann:link', vct: 'urn:dcann:link:passport', claims: ['age_over_18'], optional: ['given_name'] }
const requestFor = async (...details) => new GrantRequest((await signText(key, 'oauth-authz-req+jwt', {
  iss: shop, client_id: shop, aud: 'urn:dcann:wallet', response_type: 'none', iat: now, exp: now + 600,
  redirect_uri: 'https://shop.example/', state: 's', nonce: 'n', authorization_details: details,
}, 'sign-1')).jws)
const company = (...classes) => ({
  ...active(shop, 'recipient', { domain: 'shop.example', keys: [{ ...span, use: ['sign'] }] }),
  accreditedUses: [
    { purpose: [purpose], class: classes.map((c) => `https://w3id.org/dpv/pd#${c}`), max: { frequency: '1/P1D' } },
  ],
})
const request = await requestFor(first, ask)
await request.check(company('AgeRange', 'Name'), now)
await refused('use-not-accredited', () => request.check(company('AgeRange'), now), 'an optional claim beyond its use')
for (const details of [
  [first], [ask], [first, ask, ask], [{ ...first, actions: ['read'] }, ask], [{ ...first, frequency: '1/P1D' }, ask],
  ...[{ claims: [] }, { claims: ['iban'] }, { optional: ['age_over_18'] }, { assurance: 'total' }, { all: true }, { type: 'x' }]
    .map((changes) => [first, { ...ask, ...changes }]),
]) await refused('invalid', () => requestFor(...details), JSON.stringify(details))

const by = { id: alice, keyId: 'grant-1', key }
const yes = (r, ...links) => signGrant(by, r.approve({ provider: vault, paths: [], epoch: 1, now, links }))
const signed = (grant) => JSON.parse(Buffer.from(grant.text.split('.')[1], 'base64url'))
const grant = await yes(request, { attestation: whole })
assert.deepEqual(grant.shown[0].claims, { age_over_18: true })
assert.deepEqual(['paths', 'actions', 'class'].filter((member) => member in signed(grant)), [])
const generous = await yes(request, { attestation: whole, agreed: Object.keys(person) })
assert.deepEqual(generous.shown[0].claims, { given_name: 'Alice', age_over_18: true }, 'only what was asked for goes out')
assert.deepEqual((await signGrant(by, client.successorOf(grant, now + day))).content.links, grant.content.links)
await refused('link-missing', () => yes(request))
await refused('link-missing', async () => yes(await requestFor(first, { ...ask, assurance: 'high' }), { attestation: whole }))
await refused('link-missing', async () => yes(request, { attestation: await readAttestation(showClaims(whole, ['given_name'])) }))
for (const changes of [{ paths: [] }, ...[[], [text, text], [await attest({ sub: bob })], [1]].map((links) => ({ links }))]) {
  const { jws } = await signText(key, 'dcann-grant+jwt', { ...signed(grant), ...changes }, `${alice}#grant-1`)
  await refused('invalid', () => readGrant(jws), JSON.stringify(changes))
}

// What a wallet checks of a login before it asks the attestor. The journeys in a browser have a whole login.
const issuer = 'https://state.example/dcann/attestor/'
const metadata = { issuer, dcann_attestor: state, scopes_supported: [ask.vct], dcann_wallets: ['https://wallet.example/'] }
const discover = (changes) => Attestor.discover(active(state, 'attestor', { domain: 'state.example' }),
  { fetch: async () => Response.json({ ...metadata, ...changes }) })
await refused('no-login', () => discover({ dcann_attestor: shop }))
await refused('no-login', () => discover({ issuer: 'https://elsewhere.example/' }))
const attestor = await discover({ authorization_endpoint: 'https://elsewhere.example/' })
const wanted = { passport: alice, kind: 'passport', redirect: 'https://wallet.example/' }
await refused('other-kind', () => attestor.begin({ ...wanted, kind: 'bank' }))
await refused('foreign-redirect', () => attestor.begin({ ...wanted, redirect: 'https://other.example/' }))
const { login, url } = await attestor.begin(wanted)
assert.ok(url.startsWith(`${issuer}authorize?`) && !url.includes(login.verifier))
for (const [reason, changes] of [
  ['foreign-login', { code: 'c', state: 'other' }],
  ['foreign-login', { code: 'c', iss: 'https://elsewhere.example/' }],
  ['login-denied', { error: 'access_denied' }],
  ['login-failed', { error: 'server_error' }],
]) await refused(reason, () => attestor.finish(login, new URLSearchParams({ state: login.state, iss: issuer, ...changes }), by))
