// Matching and the statement give what they give in Go. Bad offers are refused. Sealed wishes open only with their key.
import { deepStrictEqual as same, ok, rejects, throws } from 'node:assert'
import { readFileSync } from 'node:fs'
import * as client from '../../../../registry/client/js/index.js'
import { signText } from '../../../../registry/client/js/jws.js'
import { csvOf, linesOf, totalOf } from '../page/model/statement.js'
import { seal, unseal } from '../page/model/wishes.js'

const { words, rank, statement } =
  JSON.parse(readFileSync(new URL('../../../protocols/offers/testdata/vectors.json', import.meta.url), 'utf8'))
const [day, now] = [86400, 1795000000]
const [id, key] = [`did:dcann:xz:bciq${'a'.repeat(52)}`, await client.generateKey()]
const use = { purpose: ['https://w3id.org/dpv#ServicePersonalisation'], class: ['https://w3id.org/dpv/pd#Interest'] }
const company = {
  id, organisation: { status: 'active', epoch: 1 }, accreditedUses: [use],
  record: { roles: ['recipient'], domain: 'shop.example', keys: [{ id: 'sign-1', key: key.multikey, use: ['sign'] }] },
}
const sign = async ({ detail, by = key, typ = 'dcann-offer+jwt', ...claims } = {}) => (await signText(by, typ, {
  v: 1, iss: id, id: 'bike', iat: now, exp: now + day, title: 'A bike', tags: ['bike'], redirect_uri: 'https://shop.example/back',
  authorization_details: [
    { type: 'urn:dcann:strand', actions: ['read'], class: use.class, purpose: use.purpose[0], life: 'P90D', ...detail }],
  ...claims,
}, `${id}#sign-1`)).jws

for (const [text, want] of Object.entries(words)) same(client.wordsOf(text), want, text)

const signed = await Promise.all(rank.offers.map(({ id, title, tags, life, gives }) =>
  sign({ id, title, tags, detail: { life, consideration: gives } })))
const junk = ['rubbish', 7, ...await Promise.all([{ exp: now }, { tags: 'bike' }, { title: {} }, { iss: 'another' }].map(sign))]
const listed = client.readOffers({ v: 1, companies: [{ ...company, offers: [...junk, ...signed.toReversed()] }] }, now)
same(client.rankOffers(listed, rank).map(({ offer, wishes, tags }) => [offer.id, offer.title, wishes, tags]),
  rank.offers.map(({ id, title, wishes = [], hers = [] }) => [id, title, wishes, hers]))
throws(() => client.readOffers({ v: 2 }), { reason: 'newer' })

for (const [reason, changes] of [
  ['bad-signature', { by: await client.generateKey() }], ['expired', { iat: now - day, exp: now }],
  ['not-yet-valid', { iat: now + 61 }], ['invalid', { exp: now + 30 * day + 1 }], ['too-large', { title: 'x'.repeat(9000) }],
  ['use-not-accredited', { detail: { class: ['https://w3id.org/dpv/pd#Health'] } }],
  ['foreign-redirect', { redirect_uri: 'https://evil.example/' }], ['invalid', { title: '\u202eA bike' }],
  ['invalid', { title: 'x'.repeat(101) }], ['invalid', { tags: ['<b>'] }], ['invalid', { nonce: 'n' }], ['invalid', { v: 2 }],
  ['invalid', { typ: 'oauth-authz-req+jwt' }],
]) await rejects(async () => new client.Offer(await sign(changes)).check(company, now), { reason }, JSON.stringify(changes))
const asRequest = { client_id: id, aud: 'urn:dcann:wallet', response_type: 'none', state: 's', nonce: 'n' }
ok(new client.GrantRequest(await sign({ ...asRequest, typ: 'JWT' })))
await rejects(async () => new client.GrantRequest(await sign(asRequest)), { reason: 'invalid' })

const offer = new client.Offer(await sign())
await offer.check(company, now)
ok(offer.nonce !== new client.Offer(offer.text).nonce)
same(client.offerIdOf(offer.approve({ provider: id, paths: ['s/1'], epoch: 1, now })), 'bike')
same(offer.approved({ name: 'g', content: { aud: 'p' } }), 'https://shop.example/back?provider=p&grant=g')

const lines = linesOf(statement.grants.map((
  { name, company, id, nonce, replaces, days, gives, end, accesses = 0, incomplete }) => ({
  name, company, accesses, end: end && end * day, complete: !incomplete,
  content: { grantee: { id }, nonce, replaces, iat: days[0] * day, exp: days[1] * day, consideration: gives },
})), statement.now)
same(csvOf(lines), `\ufeff${statement.csv.join('\r\n')}\r\n`)
for (const [owner, amount, currency] of statement.totals.map((total) => total.split(' ')))
  same(totalOf(lines.filter((line) => line.content.grantee.id === owner)).sums.get(currency), BigInt(Math.round(amount * 10000)))

const [hers, other] = await Promise.all([7, 8].map((byte) => client.deriveDeviceKeys(new Uint8Array(32).fill(byte))))
const file = await seal(hers.decoys, rank.wishes)
same(await unseal(hers.decoys, file), rank.wishes)
same(file.size, (await seal(hers.decoys, [])).size)
await rejects(unseal(other.decoys, file), { key: 'error.wishes.damaged' })
await rejects(unseal(hers.decoys, new Blob([Uint8Array.of(2), file.slice(1)])), { key: 'error.newer' })
