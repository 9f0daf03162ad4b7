// Tests the checking and ranking of offers, the statement of what companies owe, and the encryption of wishes. The Go
// code runs the same vectors.
import { deepStrictEqual, notStrictEqual, ok, rejects, throws } from 'node:assert'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import * as client from '../../../registry/client/js/index.js'
import { signText } from '../../../registry/client/js/jws.js'
import { csvOf, linesOf, totalOf } from '../page/model/statement.js'
import { seal, unseal } from '../page/model/wishes.js'

const vectorsFile = new URL('../../offers/testdata/vectors.json', import.meta.url)
const { words, rank, statement } = JSON.parse(readFileSync(vectorsFile, 'utf8'))

const day = 86400
const now = 1795000000
const id = `did:dcann:xz:bciq${'a'.repeat(52)}`
const key = await client.generateKey()
const otherKey = await client.generateKey()
const use = { purpose: ['https://w3id.org/dpv#ServicePersonalisation'], class: ['https://w3id.org/dpv/pd#Interest'] }
const company = {
  id,
  organisation: { status: 'active', epoch: 1 },
  accreditedUses: [use],
  record: { roles: ['recipient'], domain: 'shop.example', keys: [{ id: 'sign-1', key: key.multikey, use: ['sign'] }] },
}

/** Signs a valid offer, with overrides for its permission (`detail`), its key (`by`), its type or any claim. */
async function signOffer({ detail, by = key, typ = 'dcann-offer+jwt', ...claims } = {}) {
  const payload = {
    v: 1,
    iss: id,
    id: 'bike',
    iat: now,
    exp: now + day,
    title: 'A bike',
    tags: ['bike'],
    redirect_uri: 'https://shop.example/back',
    authorization_details: [
      {
        type: 'urn:dcann:strand',
        actions: ['read'],
        class: use.class,
        purpose: use.purpose[0],
        life: 'P90D',
        ...detail,
      },
    ],
    ...claims,
  }

  const { jws } = await signText(by, typ, payload, `${id}#sign-1`)
  return jws
}

for (const [text, want] of Object.entries(words)) {
  test(`wordsOf splits "${text}"`, () => {
    deepStrictEqual(client.wordsOf(text), want)
  })
}

test('offers are ranked in the order of the vectors, and invalid ones are skipped', async () => {
  const valid = await Promise.all(
    rank.offers.map(({ id, title, tags, life, gives }) =>
      signOffer({ id, title, tags, detail: { life, consideration: gives } }),
    ),
  )

  const invalid = await Promise.all([{ exp: now }, { tags: 'bike' }, { title: {} }, { iss: 'another' }].map(signOffer))
  const offers = ['rubbish', 7, ...invalid, ...valid.toReversed()]

  const listed = client.readOffers({ v: 1, companies: [{ ...company, offers }] }, now)
  const ranked = client.rankOffers(listed, rank)

  const got = ranked.map(({ offer, wishes, tags }) => ({ id: offer.id, title: offer.title, wishes, tags }))
  const want = rank.offers.map(({ id, title, wishes = [], hers: tags = [] }) => ({ id, title, wishes, tags }))
  deepStrictEqual(got, want)
})

test('a list of offers in a newer version is refused', () => {
  throws(() => client.readOffers({ v: 2 }), { reason: 'newer' })
})

const badOffers = [
  { name: 'a foreign key', reason: 'bad-signature', changes: { by: otherKey } },
  { name: 'a past expiry', reason: 'expired', changes: { iat: now - day, exp: now } },
  { name: 'a future start', reason: 'not-yet-valid', changes: { iat: now + 61 } },
  { name: 'a lifetime over 30 days', reason: 'invalid', changes: { exp: now + 30 * day + 1 } },
  { name: 'a huge payload', reason: 'too-large', changes: { title: 'x'.repeat(9000) } },
  {
    name: 'an unaccredited class',
    reason: 'use-not-accredited',
    changes: { detail: { class: ['https://w3id.org/dpv/pd#Health'] } },
  },
  { name: 'a foreign redirect', reason: 'foreign-redirect', changes: { redirect_uri: 'https://evil.example/' } },
  { name: 'a right-to-left override', reason: 'invalid', changes: { title: '\u202eA bike' } },
  { name: 'a long title', reason: 'invalid', changes: { title: 'x'.repeat(101) } },
  { name: 'markup in a tag', reason: 'invalid', changes: { tags: ['<b>'] } },
  { name: 'a nonce', reason: 'invalid', changes: { nonce: 'n' } },
  { name: 'a newer version', reason: 'invalid', changes: { v: 2 } },
  { name: 'the type of a request', reason: 'invalid', changes: { typ: 'oauth-authz-req+jwt' } },
]
for (const { name, reason, changes } of badOffers) {
  test(`an offer with ${name} is refused`, async () => {
    const text = await signOffer(changes)
    await rejects(async () => new client.Offer(text).check(company, now), { reason })
  })
}

test('a token with the type of an offer is not accepted as a request', async () => {
  const claims = { client_id: id, aud: 'urn:dcann:wallet', response_type: 'none', state: 's', nonce: 'n' }
  const typedAsJWT = await signOffer({ ...claims, typ: 'JWT' })
  const typedAsOffer = await signOffer(claims)

  ok(new client.GrantRequest(typedAsJWT))
  throws(() => new client.GrantRequest(typedAsOffer), { reason: 'invalid' })
})

test('a valid offer gets a new nonce each time, and its grant refers to it', async () => {
  const offer = new client.Offer(await signOffer())
  await offer.check(company, now)
  notStrictEqual(offer.nonce, new client.Offer(offer.text).nonce)

  const draft = offer.approve({ provider: id, paths: ['s/1'], epoch: 1, now })
  deepStrictEqual(client.offerIdOf(draft), 'bike')
  deepStrictEqual(offer.approved({ name: 'g', content: { aud: 'p' } }), 'https://shop.example/back?provider=p&grant=g')
})

/** Converts a grant of the vectors, whose times are in days, to the input of linesOf. */
function useOf({ name, company, id, nonce, replaces, days, gives, end, accesses = 0, incomplete }) {
  return {
    name,
    company,
    accesses,
    end: end === undefined ? undefined : end * day,
    complete: !incomplete,
    content: { grantee: { id }, nonce, replaces, iat: days[0] * day, exp: days[1] * day, consideration: gives },
  }
}

test('the statement has the CSV and the totals of the vectors', () => {
  const lines = linesOf(statement.grants.map(useOf), statement.now)
  deepStrictEqual(csvOf(lines), `\ufeff${statement.csv.join('\r\n')}\r\n`)

  for (const total of statement.totals) {
    const [debtor, amount, currency] = total.split(' ')
    const { sums } = totalOf(lines.filter((line) => line.content.grantee.id === debtor))
    deepStrictEqual(sums.get(currency), BigInt(Math.round(amount * 10000))) // sums are in ten-thousandths
  }
})

test('sealed wishes hide their length, and open only with their key and version', async () => {
  const { decoys: secret } = await client.deriveDeviceKeys(new Uint8Array(32).fill(7))
  const { decoys: otherSecret } = await client.deriveDeviceKeys(new Uint8Array(32).fill(8))

  const file = await seal(secret, rank.wishes)
  deepStrictEqual(await unseal(secret, file), rank.wishes)
  await rejects(unseal(otherSecret, file), { key: 'error.wishes.damaged' })

  const emptyFile = await seal(secret, [])
  deepStrictEqual(file.size, emptyFile.size)

  // The first byte is the version of the format.
  const newerFile = new Blob([Uint8Array.of(2), file.slice(1)])
  await rejects(unseal(secret, newerFile), { key: 'error.newer' })
})
