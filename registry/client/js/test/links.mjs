// Tests identity links: attestations, the requests and grants that carry them, and the login. It needs no server.
//
// An attestation is an attestor's signed statement of claims about a holder, such as her name. A grant shows a company
// some of those claims.
import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { test } from 'node:test'
import * as client from '../index.js'
import { signText } from '../jws.js'

const { Attestor, generateKey, GrantRequest, readAttestation, readGrant, showClaims, signGrant, verifyAttestation } =
  client

const assertRefused = (reason, action, what) => assert.rejects(async () => action(), { name: 'Refusal', reason }, what)

const idOf = (letter) => `did:dcann:xz:bciq${letter.repeat(52)}`
const alice = idOf('a')
const bob = idOf('b')
const attestorId = idOf('c')
const shop = idOf('d')
const vault = idOf('e')

const key = await generateKey() // all parties sign with it
const otherKey = await generateKey()
const aliceSigner = { id: alice, keyId: 'grant-1', key }
const listedKey = { id: 'sign-1', key: key.multikey }

const now = 1795000000
const day = 86400
const person = { given_name: 'Alice', family_name: '<b>Ähre</b>', birthdate: '1990-02-28', age_over_18: true }

/** An accredited organisation, as a resolver shows it. */
function activeParty(id, role, record) {
  return { id, organisation: { status: 'active', epoch: 1 }, record: { roles: [role], ...record } }
}

/** The SD-JWT disclosure of a claim. */
function disclosure(claim, value) {
  const salt = randomBytes(16).toString('base64url')
  return Buffer.from(JSON.stringify([salt, claim, value])).toString('base64url')
}

/** Signs an attestation about Alice. The changes override members of its payload. */
async function attest({ kind = 'passport', claims = person, ...changes } = {}) {
  const parts = Object.entries(claims).map(([claim, value]) => disclosure(claim, value))
  const digests = parts.map((part) => createHash('sha256').update(part).digest('base64url'))
  const payload = {
    iss: attestorId,
    sub: alice,
    vct: `urn:dcann:link:${kind}`,
    assurance: 'substantial',
    iat: now,
    exp: now + 90 * day,
    _sd_alg: 'sha-256',
    _sd: digests.sort(),
    ...changes,
  }
  const { jws } = await signText(key, 'dc+sd-jwt', payload, `${attestorId}#sign-1`)
  return [jws, ...parts, ''].join('~')
}

const attestationText = await attest()
const attestation = await readAttestation(attestationText)

await test('the claims of each kind of link are read', async () => {
  assert.equal(attestation.kind, 'passport')
  assert.deepEqual(attestation.claims, person)

  const claimsByKind = {
    mobile: { phone_number: '+4915112345678' },
    bank: { name: 'A', iban: 'DE89370400440532013000' },
    broadband: { address: { locality: 'Bonn', postal_code: '53111' } },
  }
  for (const [kind, claims] of Object.entries(claimsByKind)) {
    const got = await readAttestation(await attest({ kind, claims }))
    assert.deepEqual(got.claims, claims)
  }
})

await test('malformed and altered attestations are refused', async () => {
  const cases = [
    { kind: 'library' },
    { assurance: 'total' },
    { exp: now + 90 * day + 1 },
    { exp: now },
    { sub: 'alice' },
    { status: {} },
    { _sd_alg: 'md5' },
    { claims: {} },
    { claims: { phone_number: '+4915112345678' } },
    { claims: { birthdate: '1990-02-30' } },
    { claims: { age_over_18: 'yes' } },
    { claims: { given_name: 'A\u202eB' } },
    { claims: { given_name: 'ä'.repeat(101) } },
    { claims: { constructor: 'x' } },
    { kind: 'mobile', claims: { phone_number: '015112345678' } },
    { kind: 'bank', claims: { iban: 'DE88370400440532013000' } },
    { kind: 'broadband', claims: { address: 'Bonn' } },
    { kind: 'broadband', claims: { address: { planet: 'Earth' } } },
  ]
  for (const changes of cases) {
    const malformed = await attest(changes)
    await assertRefused('invalid', () => readAttestation(malformed), JSON.stringify(changes))
  }

  await assertRefused('invalid', () => readAttestation(attestationText.slice(0, -1)), 'cut off')
  await assertRefused(
    'invalid',
    () => readAttestation(`${attestationText}${attestation.disclosures.birthdate}~`),
    'a disclosure twice',
  )
  await assertRefused('false-link', () =>
    readAttestation(`${showClaims(attestation, [])}${disclosure('given_name', 'Eve')}~`),
  )
  await assertRefused('too-large', () => readAttestation(attestationText.padEnd(4097, '~')))
})

await test('verifyAttestation checks the subject, the attestor, the key and the time', async () => {
  const facts = { passport: alice, attestor: activeParty(attestorId, 'attestor'), keyring: [listedKey], now }
  await verifyAttestation(attestation, facts)
  await verifyAttestation(attestation, {
    ...facts,
    keyring: [{ ...listedKey, until: (now + day) * 1000 }],
    now: now + 90 * day - 1,
  })

  const cases = [
    ['not-yours', { passport: bob }],
    ['attestor-inactive', { attestor: activeParty(attestorId, 'recipient') }],
    ['attestor-inactive', { attestor: activeParty(shop, 'attestor') }],
    ['attestor-inactive', { attestor: { ...facts.attestor, organisation: { status: 'suspended' } } }],
    ['false-link', { keyring: [{ ...listedKey, key: otherKey.multikey }] }],
    ['false-link', { keyring: [{ ...listedKey, until: (now - day) * 1000 }] }],
    ['false-link', { keyring: [{ ...listedKey, until: (now + day) * 1000, stolen: true }] }],
    ['not-yet-valid', { now: now - 61 }],
    ['link-expired', { now: now + 90 * day }],
  ]
  for (const [reason, changes] of cases) {
    await assertRefused(reason, () => verifyAttestation(attestation, { ...facts, ...changes }), JSON.stringify(changes))
  }
})

// The entries of authorization_details in a request for links alone.
const purpose = 'https://w3id.org/dpv#AgeVerification'
const purposeEntry = { type: 'urn:dcann:purpose', purpose, life: 'P30D' }
const linkEntry = {
  type: 'urn:dcann:link',
  vct: 'urn:dcann:link:passport',
  claims: ['age_over_18'],
  optional: ['given_name'],
}

/** The shop's request with these authorization_details. */
async function requestFor(...details) {
  const payload = {
    iss: shop,
    client_id: shop,
    aud: 'urn:dcann:wallet',
    response_type: 'none',
    iat: now,
    exp: now + 600,
    redirect_uri: 'https://shop.example/',
    state: 's',
    nonce: 'n',
    authorization_details: details,
  }
  const { jws } = await signText(key, 'oauth-authz-req+jwt', payload, 'sign-1')
  return new GrantRequest(jws)
}

function shopAccreditedFor(...terms) {
  const classes = terms.map((term) => `https://w3id.org/dpv/pd#${term}`)
  return {
    ...activeParty(shop, 'recipient', { domain: 'shop.example', keys: [{ ...listedKey, use: ['sign'] }] }),
    accreditedUses: [{ purpose: [purpose], class: classes, max: { frequency: '1/P1D' } }],
  }
}

/** Alice's grant for a request, with the links that she chooses. */
function approve(request, ...links) {
  const draft = request.approve({ provider: vault, paths: [], epoch: 1, now, links })
  return signGrant(aliceSigner, draft)
}

const request = await requestFor(purposeEntry, linkEntry)
const grant = await approve(request, { attestation })
const grantPayload = JSON.parse(Buffer.from(grant.text.split('.')[1], 'base64url'))

await test('the accreditation must cover optional claims too', async () => {
  await request.check(shopAccreditedFor('AgeRange', 'Name'), now)
  await assertRefused('use-not-accredited', () => request.check(shopAccreditedFor('AgeRange'), now))
})

await test('malformed requests for links are refused', async () => {
  const cases = [
    [purposeEntry],
    [linkEntry],
    [purposeEntry, linkEntry, linkEntry],
    [{ ...purposeEntry, actions: ['read'] }, linkEntry],
    [{ ...purposeEntry, frequency: '1/P1D' }, linkEntry],
    [purposeEntry, { ...linkEntry, claims: [] }],
    [purposeEntry, { ...linkEntry, claims: ['iban'] }],
    [purposeEntry, { ...linkEntry, optional: ['age_over_18'] }],
    [purposeEntry, { ...linkEntry, assurance: 'total' }],
    [purposeEntry, { ...linkEntry, all: true }],
    [purposeEntry, { ...linkEntry, type: 'x' }],
  ]
  for (const details of cases) await assertRefused('invalid', () => requestFor(...details), JSON.stringify(details))
})

await test('a grant shows only the required claims, and optional ones that the holder agrees to', async () => {
  assert.deepEqual(grant.shown[0].claims, { age_over_18: true })
  for (const member of ['paths', 'actions', 'class']) assert.ok(!(member in grantPayload), `the grant has ${member}`)

  const allAgreed = await approve(request, { attestation, agreed: Object.keys(person) })
  assert.deepEqual(allAgreed.shown[0].claims, { given_name: 'Alice', age_over_18: true })
})

await test("a grant's successor keeps its links", async () => {
  const successor = await signGrant(aliceSigner, client.successorOf(grant, now + day))
  assert.deepEqual(successor.content.links, grant.content.links)
})

await test('approval needs a link with the required assurance and claims', async () => {
  await assertRefused('link-missing', () => approve(request))

  const stricterRequest = await requestFor(purposeEntry, { ...linkEntry, assurance: 'high' })
  await assertRefused('link-missing', () => approve(stricterRequest, { attestation }))

  const nameOnly = await readAttestation(showClaims(attestation, ['given_name']))
  await assertRefused('link-missing', () => approve(request, { attestation: nameOnly }))
})

await test('a grant with malformed links is refused', async () => {
  const aboutBob = await attest({ sub: bob })
  const cases = [
    { paths: [] },
    { links: [] },
    { links: [attestationText, attestationText] },
    { links: [aboutBob] },
    { links: [1] },
  ]
  for (const changes of cases) {
    const { jws } = await signText(key, 'dcann-grant+jwt', { ...grantPayload, ...changes }, `${alice}#grant-1`)
    await assertRefused('invalid', () => readGrant(jws), JSON.stringify(changes))
  }
})

const issuer = 'https://state.example/dcann/attestor/'
const metadata = {
  issuer,
  dcann_attestor: attestorId,
  scopes_supported: [linkEntry.vct],
  dcann_wallets: ['https://wallet.example/'],
}

/** Discovers an attestor whose metadata has these changes. */
function discover(changes) {
  const party = activeParty(attestorId, 'attestor', { domain: 'state.example' })
  return Attestor.discover(party, { fetch: async () => Response.json({ ...metadata, ...changes }) })
}

await test('the metadata of another attestor is refused', async () => {
  await assertRefused('no-login', () => discover({ dcann_attestor: shop }))
  await assertRefused('no-login', () => discover({ issuer: 'https://elsewhere.example/' }))
})

// The browser tests have a whole login.
await test("a login goes only to the attestor's domain, and refuses foreign and failed answers", async () => {
  const attestor = await discover({ authorization_endpoint: 'https://elsewhere.example/' })
  const wanted = { passport: alice, kind: 'passport', redirect: 'https://wallet.example/' }
  await assertRefused('other-kind', () => attestor.begin({ ...wanted, kind: 'bank' }))
  await assertRefused('foreign-redirect', () => attestor.begin({ ...wanted, redirect: 'https://other.example/' }))

  const { login, url } = await attestor.begin(wanted)
  assert.ok(url.startsWith(`${issuer}authorize?`), `${url} is not at the issuer`)
  assert.ok(!url.includes(login.verifier), 'the URL reveals the PKCE verifier')

  const cases = [
    ['foreign-login', { code: 'c', state: 'other' }],
    ['foreign-login', { code: 'c', iss: 'https://elsewhere.example/' }],
    ['login-denied', { error: 'access_denied' }],
    ['login-failed', { error: 'server_error' }],
  ]
  for (const [reason, changes] of cases) {
    const answer = new URLSearchParams({ state: login.state, iss: issuer, ...changes })
    await assertRefused(reason, () => attestor.finish(login, answer, aliceSigner))
  }
})
