// Writes vectors.json, which the company libraries for Go, JavaScript and Python all run: node generate.mjs
// README.md describes the format. Each expected result is stated here, and comes from no library.
import { Buffer } from 'node:buffer'
import { createHash, createPrivateKey, generateKeyPairSync } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { nameOf } from '../../../registry/client/js/bytes.js'
import { importKey } from '../../../registry/client/js/keys.js'

const now = 1_800_000_000
const day = 86400
const sha256 = (text) => createHash('sha256').update(text).digest()
const encode = (value) => Buffer.from(value).toString('base64url')
const idOf = async (name) => `did:dcann:xz:${await nameOf(name)}`

function keyOf(name) {
  const key = Buffer.concat([Buffer.from('302e020100300506032b657004220420', 'hex'), sha256(name)])
  return importKey(createPrivateKey({ key, format: 'der', type: 'pkcs8' }).export({ format: 'jwk' }))
}

async function sign(key, header, claims, editJSON = (text) => text) {
  const input = `${encode(JSON.stringify({ alg: key.alg, ...header }))}.${encode(editJSON(JSON.stringify(claims)))}`
  return { text: `${input}.${encode(await key.sign(Buffer.from(input)))}`, name: await nameOf(input) }
}

const [shop, holder, stranger, one, two] = await Promise.all(['shop', 'holder', 'stranger', 'one', 'two'].map(idOf))
const [shopKey, holderKey, strangerKey, rotationKey] = await Promise.all(['shop', 'holder', 'stranger', 'r'].map(keyOf))
const p256Key = await importKey(generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ format: 'jwk' }))
const issuers = { [one]: 'https://gates.example/one/', [two]: 'https://gates.example/two/' }

// Records, as a resolver returns them.

const purchases = 'https://w3id.org/dpv/pd#PurchasesAndSpendingHabit'
const names = 'https://w3id.org/dpv/pd#Name'
const purpose = 'https://w3id.org/dpv#ServicePersonalisation'
const uses = [{ purpose: [purpose], class: [purchases, names] }]
const proof = { asOf: new Date(now * 1000).toISOString() }
const rotation = [rotationKey.multikey]
const endpointsAt = (url) => [{ protocol: 'urn:ietf:rfc:9110', url }]

function passport(id, key, changes) {
  const keys = [{ id: 'grant-1', key: key.multikey, use: ['grant'], ...changes }]
  return { id, kind: 'passport', status: 'active', record: { kind: 'passport', rotation, keys, strands: [] }, proof }
}

function organisation(id, key, content, standing) {
  const keys = [{ id: 'sign-1', key: key.multikey, use: ['sign'] }]
  const record = { kind: 'organisation', rotation, keys, name: 'Example', jurisdiction: 'xz', ...content }
  const accreditation = { organisation: { status: 'active', epoch: 2, ...standing }, accreditedUses: content.uses }
  return { id, kind: 'organisation', status: 'active', record, ...accreditation, proof }
}

const company = (standing) =>
  organisation(shop, shopKey, { roles: ['recipient'], domain: 'shop.example', uses }, standing)
const provider = (id, standing, url = issuers[id]) =>
  organisation(id, strangerKey, { roles: ['provider'], endpoints: endpointsAt(url) }, standing)
const deactivated = (record) => ({ ...record, status: 'deactivated', record: undefined })
const stale = (record) => ({ ...record, proof: { ...proof, stale: true } })
const closed = { ...deactivated(provider(one)), lastEndpoints: endpointsAt(issuers[one]) }

const records = {
  [shop]: company(),
  [holder]: passport(holder, holderKey),
  [stranger]: passport(stranger, strangerKey),
  [one]: provider(one),
  [two]: provider(two),
}

// Requests and grants.

const money = { kind: 'money', amount: '2.50', currency: 'EUR', per: 'once' }
const terms = { uri: 'https://shop.example/privacy', s256: encode(sha256('privacy')) }
const optional = {
  shapes: ['purchase', 'name'],
  frequency: '4/P30D',
  retention: 'P30D',
  onward: 'none',
  terms,
  consideration: money,
}
const minimal = { actions: ['read'], class: [purchases], purpose }
const permissions = {
  minimal,
  shaped: { ...minimal, shapes: ['purchase'], consideration: { kind: 'discount', percent: 1 } },
  full: { actions: ['read', 'append'], class: [purchases, names], purpose, ...optional, since: '2026-03' },
}

function signGrant({ base = 'minimal', claims, header, key = holderKey, editJSON }) {
  const content = {
    v: 1,
    iss: holder,
    aud: one,
    grantee: { id: shop, epoch: 2 },
    nonce: 'nonce',
    jti: 'A'.repeat(22),
    iat: now,
    exp: now + 90 * day,
    paths: ['s/1'],
    ...permissions[base],
    ...claims,
  }
  return sign(key, { kid: `${content.iss}#grant-1`, typ: 'dcann-grant+jwt', ...header }, content, editJSON)
}

const requests = {}
const grants = {}
for (const [base, permission] of Object.entries(permissions)) {
  const claims = {
    iss: shop,
    client_id: shop,
    aud: 'urn:dcann:wallet',
    response_type: 'none',
    iat: now,
    exp: now + 3600,
    redirect_uri: 'https://shop.example/back',
    state: 'state',
    nonce: 'nonce',
    authorization_details: [{ type: 'urn:dcann:strand', life: 'P90D', ...permission }],
  }
  requests[base] = (await sign(shopKey, { kid: `${shop}#sign-1`, typ: 'oauth-authz-req+jwt' }, claims)).text
  grants[base] = (await signGrant({ base })).text
}

function token(grant, at, locations = [`${issuers[at]}s/1/`]) {
  const details = [{ type: 'urn:dcann:strand', actions: ['read'], locations }]
  return {
    access_token: 'token',
    token_type: 'Bearer',
    expires_in: 300,
    grant: grant.text,
    authorization_details: details,
  }
}

const refusal = (reason, more) => ({ error: 'invalid_scope', reason, ...more })
const vectors = []

function add(name, reason, grant, { records, cached, metadata }, call) {
  const result = reason ? { reason } : { grant: grant.name }
  vectors.push({ name, ...result, records, cached, metadata, ...call })
}

/** Adds a callback for a grant at the first provider. flaw says what differs from an honest exchange. */
async function accept(name, reason, flaw = {}) {
  const grant = await signGrant(flaw)
  const named = flaw.named ?? grant.name
  const query = new URLSearchParams({ state: 'state', provider: one, grant: named })
  flaw.editQuery?.(query)

  const tokens = { [`/one grant:${named}`]: flaw.response ?? token(grant, one, flaw.locations) }
  const callback = `https://shop.example/back?${query}`
  add(`accept: ${name}`, reason, grant, flaw, { request: flaw.base ?? 'minimal', callback, tokens })
}

/** Adds a stored grant that has not been replaced. */
async function resume(name, reason, flaw = {}) {
  const grant = await signGrant({})
  const tokens = { [`/one grant:${grant.name}`]: flaw.response ?? token(grant, one) }
  add(`resume: ${name}`, reason, grant, flaw, { stored: 'minimal', tokens })
}

/** Adds a stored grant that was renewed flaw.renewals times, and then moved to the second provider. */
async function succeed(name, reason, flaw = {}) {
  const tokens = {}
  let { name: last } = await signGrant({ base: flaw.base })
  for (let i = 0; i < (flaw.renewals ?? 0); i++) {
    const successor = await nameOf(last)
    tokens[`/one grant:${last}`] = refusal('replaced', { provider: one, successor })
    last = successor
  }

  const grant = await signGrant({ ...flaw, claims: { aud: two, replaces: last, ...flaw.claims } })
  tokens[`/one grant:${last}`] = refusal('replaced', { provider: two, successor: grant.name, ...flaw.pointer })
  tokens[`/two grant:${grant.name}`] = token(grant, two)
  add(`successor: ${name}`, reason, grant, flaw, { stored: flaw.base ?? 'minimal', tokens })
}

/** Adds a successor that the customer has named, because the stored grant's vault is gone. */
async function rescue(name, reason, flaw = {}) {
  const stored = await signGrant({})
  const grant = await signGrant({ ...flaw, claims: { aud: two, replaces: stored.name, ...flaw.claims } })
  const tokens = {
    [`/one grant:${stored.name}`]: refusal('unavailable'),
    [`/two grant:${grant.name}`]: flaw.response ?? token(grant, two),
  }
  const successor = { provider: two, name: grant.name, ...flaw.pointer }
  add(`named successor: ${name}`, reason, grant, flaw, { stored: 'minimal', successor, tokens })
}

const withRecord = (record) => ({ records: { [record.id]: record } })
const withCached = (record) => ({ cached: { [record.id]: record } })

// The permission: each term added, removed and changed, in a new grant and in a successor.

const changes = {
  'action removed': { actions: ['read'] },
  'action added': { actions: ['read', 'append', 'subscribe'] },
  'action changed': { actions: ['read', 'subscribe'] },
  'class removed': { class: [purchases] },
  'class added': { class: [purchases, names, 'https://w3id.org/dpv/pd#Health'] },
  'class changed': { class: [purchases, 'https://w3id.org/dpv/pd#Health'] },
  'purpose changed': { purpose: 'https://w3id.org/dpv#Marketing' },
  'one shape removed': { shapes: ['purchase'] },
  'one shape added': { shapes: ['purchase', 'name', 'email'] },
  'one shape changed': { shapes: ['purchase', 'email'] },
  'since earlier': { since: '2026-02' },
  'since removed': { since: undefined },
  'frequency changed': { frequency: '1/P30D' },
  'retention changed': { retention: 'P1D' },
  'onward changed': { onward: 'processors' },
  'terms.uri changed': { terms: { ...terms, uri: 'https://other.example/' } },
  'terms.s256 changed': { terms: { ...terms, s256: encode(sha256('other')) } },
  'amount changed': { consideration: { ...money, amount: '5000' } },
  'currency changed': { consideration: { ...money, currency: 'KWD' } },
  'per changed': { consideration: { ...money, per: 'access' } },
  'kind of consideration changed': { consideration: { kind: 'discount', percent: 99 } },
}
const reordered = { actions: ['append', 'read'], class: [names, purchases], shapes: ['name', 'purchase'] }
const discount = (percent) => ({ base: 'shaped', claims: { consideration: { kind: 'discount', percent } } })

for (const [call, reason] of [
  [accept, 'wrong-answer'],
  [succeed, 'false-successor'],
]) {
  for (const base of Object.keys(permissions)) await call(`${base} permission`, '', { base })
  await call('lists in another order', '', { base: 'full', claims: reordered })
  await call('since later', '', { base: 'full', claims: { since: '2026-04' } })
  await call('since added', '', { base: 'shaped', claims: { since: '2026-04' } })

  for (const [name, claims] of Object.entries(changes)) await call(name, reason, { base: 'full', claims })
  for (const [term, value] of Object.entries(optional)) {
    await call(`${term} added`, reason, { claims: { [term]: value } })
    await call(`${term} removed`, reason, {
      base: term === 'shapes' ? 'shaped' : 'full',
      claims: { [term]: undefined },
    })
  }
  await call('percent changed', reason, discount(99))
  await call('another nonce', reason, { claims: { nonce: 'other' } })

  await call('forged signature', 'wrong-gate', { key: strangerKey })
  await call('another company', 'wrong-gate', { claims: { grantee: { id: stranger, epoch: 2 } } })
  await call('another vault', 'wrong-gate', { claims: { aud: stranger } })
  await call('expired', 'expired', { claims: { iat: now - day, exp: now } })
  await call('stale passport', 'country-unreachable', withRecord(stale(records[holder])))
}

// The callback.

const setting = (name, value) => ({ editQuery: (query) => query.set(name, value) })
await accept("a parameter of the company's own", '', setting('next', '/cart?x=1'))
await accept('declined', 'access-denied', setting('error', 'access_denied'))
await accept('another error', 'wrong-answer', setting('error', 'server_error'))
for (const name of ['state', 'provider', 'grant']) {
  await accept(`invalid ${name}`, 'wrong-answer', setting(name, '../other'))
  await accept(`no ${name}`, 'wrong-answer', { editQuery: (query) => query.delete(name) })
  await accept(`${name} twice`, 'wrong-answer', { editQuery: (query) => query.append(name, query.get(name)) })
}

// The provider and its gate.

for (const status of ['pending', 'suspended', 'revoked']) {
  await accept(`${status} provider`, 'provider-inactive', withRecord(provider(one, { status })))
}
await accept('closed provider', 'provider-inactive', withRecord(closed))
await accept('absent provider', 'provider-inactive', { records: { [one]: null } })
await accept('a recipient as provider', 'provider-inactive', setting('provider', shop))
await accept('a passport as provider', 'provider-inactive', setting('provider', stranger))
await accept('stale provider', 'country-unreachable', withRecord(stale(records[one])))
await accept("the provider's old URL in the cache", '', withCached(provider(one, {}, issuers[two])))
await accept("another provider's gate", 'wrong-gate', { metadata: { dcann_provider: two } })
await accept('another issuer', 'wrong-gate', { metadata: { issuer: issuers[two] } })
await accept('another grant than the named one', 'wrong-gate', { named: await nameOf('other') })
await accept('location at another gate', 'wrong-gate', { locations: [`${issuers[two]}s/1/`] })
await accept('location outside the grant', 'wrong-gate', { locations: [`${issuers[one]}s/2/`] })
await accept('already replaced', 'replaced', { response: refusal('replaced') })

// The holder's key.

const listing = (changes) => passport(holder, holderKey, changes)
await accept('ES256', '', { key: p256Key, ...withRecord(passport(holder, p256Key)) })
const forger = { alg: 'ES256', sign: () => p256Key.sign(Buffer.from('another text')) }
await accept('forged ES256 signature', 'wrong-gate', { key: forger, ...withRecord(passport(holder, p256Key)) })
await accept('new key that the cache lacks', '', withCached(listing({ id: 'grant-0' })))
await accept('key retired 60 s before', '', withRecord(listing({ retired: now - 60 })))
await accept('key retired 61 s before', 'key-gone', withRecord(listing({ retired: now - 61 })))
await accept('key retired at time 0', 'key-gone', withRecord(listing({ retired: 0 })))
await accept('removed key', 'key-gone', withRecord(listing({ id: 'grant-2' })))
await accept('key for another use', 'key-gone', withRecord(listing({ use: ['auth'] })))
await accept('deactivated passport', 'passport-inactive', withRecord(deactivated(records[holder])))
await accept('absent passport', 'passport-inactive', { records: { [holder]: null } })

// The grant's claims and format.

const attested = { iss: two, sub: holder, vct: 'urn:dcann:link:mobile', assurance: 'low', iat: now, exp: now + day }
const digests = { _sd_alg: 'sha-256', _sd: [terms.s256] }
const link = await sign(strangerKey, { kid: `${two}#sign-1`, typ: 'dc+sd-jwt' }, { ...attested, ...digests })
await accept('identity link added', 'wrong-answer', { claims: { links: [`${link.text}~`] } })
await accept('shorter life', '', { claims: { exp: now + day } })
await accept('longer life', 'wrong-answer', { claims: { exp: now + 90 * day + 1 } })
await accept('dated a day ahead', '', { claims: { iat: now + day } })
await accept('earlier epoch', 'epoch-changed', { claims: { grantee: { id: shop, epoch: 1 } } })
await accept('later epoch', 'epoch-changed', { claims: { grantee: { id: shop, epoch: 3 } } })
await accept('new epoch that the cache lacks', '', withCached(company({ epoch: 1 })))

const malformed = {
  'dated two days ahead': { claims: { iat: now + 2 * day } },
  'typ of a sign-in': { header: { typ: 'dcann-signin+jwt' } },
  'alg none': { header: { alg: 'none' } },
  "alg that is not the key's": { header: { alg: 'ES256' } },
  'unknown header member': { header: { jku: 'keys' } },
  'kid of another passport': { header: { kid: `${stranger}#grant-1` } },
  'version 2': { claims: { v: 2 } },
  'unknown member': { claims: { penalty: '5000' } },
  'unknown member of consideration': { base: 'full', claims: { consideration: { ...money, bonus: '5000' } } },
  'member twice': { editJSON: (text) => text.replace('{', '{"nonce":"other",') },
  'null term': { claims: { consideration: null } },
  'percent as true': discount(true),
  'since without shapes': { claims: { since: '2026-01' } },
  'since that is no month': { base: 'full', claims: { since: 'never' } },
  'path that leaves the vault': { claims: { paths: ['s/1', 's/../../admin'] } },
}
for (const [name, flaw] of Object.entries(malformed)) await accept(name, 'wrong-gate', flaw)
for (const member of ['actions', 'class', 'purpose', 'exp']) {
  await accept(`no ${member}`, 'wrong-gate', { claims: { [member]: undefined } })
}

// Stored grants and their successors.

const suspended = withRecord(provider(one, { status: 'suspended' }))
await resume('in force', '')
await resume('revoked', 'revoked', { response: refusal('revoked') })
await resume('removed key', 'key-gone', withRecord(listing({ id: 'grant-2' })))
await resume('token from a suspended provider', 'provider-inactive', suspended)
await resume('revoked by a suspended provider', 'provider-inactive', { ...suspended, response: refusal('revoked') })

const sold = { claims: { grantee: { id: shop, epoch: 3 } }, ...withRecord(company({ epoch: 3 })) }
await succeed('after two renewals', '', { renewals: 2 })
await succeed('named by a suspended provider', '', suspended)
await succeed('named by a closed provider', '', withRecord(closed))
await succeed('named by a pending provider', 'provider-inactive', withRecord(provider(one, { status: 'pending' })))
await succeed('at a suspended provider', 'provider-inactive', withRecord(provider(two, { status: 'suspended' })))
await succeed('life of 398 days', 'wrong-gate', { claims: { exp: now + 398 * day } })
await succeed('chain of 33', 'false-successor', { renewals: 32 })
await succeed('another passport', 'false-successor', { key: strangerKey, claims: { iss: stranger } })
await succeed("for the company's buyer", 'false-successor', sold)
await succeed('replaces nothing', 'false-successor', { claims: { replaces: undefined } })
await succeed('replaces another grant', 'false-successor', { claims: { replaces: await nameOf('other') } })
await succeed('no provider', 'false-successor', { pointer: { provider: undefined } })
await succeed('invalid name', 'false-successor', { pointer: { successor: '../holder' } })

await rescue('in force', '')
await rescue('revoked', 'revoked', { response: refusal('revoked') })
await rescue('another passport', 'false-successor', { key: strangerKey, claims: { iss: stranger } })
await rescue('replaces nothing', 'false-successor', { claims: { replaces: undefined } })
await rescue('replaces another grant', 'false-successor', { claims: { replaces: await nameOf('other') } })
await rescue('other terms', 'false-successor', { claims: { consideration: money } })
await rescue('invalid name', 'false-successor', { pointer: { name: '../holder' } })
await rescue('stale passport', 'country-unreachable', withRecord(stale(records[holder])))

// The state of a stored grant. The grant "old" expired years before the company's clock, which must not matter.

const statusVectors = []
const expiry = 1_600_000_000
const oldTimes = { iat: expiry - 90 * day, exp: expiry }
const old = await signGrant({ claims: oldTimes })
const moved = await signGrant({ claims: { aud: two, replaces: old.name, iat: expiry - day, exp: expiry + 89 * day } })
const foreign = await signGrant({ claims: { ...oldTimes, grantee: { id: stranger, epoch: 2 } } })
Object.assign(grants, { old: old.text, foreign: foreign.text })

/**
 * Adds a call of status, whose result is a state and a reason, or only the reason of an error. The registry's time is
 * `after` seconds after the grant's expiry. `first` and `second` are the token responses of the two providers.
 */
function status(name, state, reason, situation) {
  const { after = -day, first, second, self = company(), stored = 'old', records, ...server } = situation
  const asOf = new Date((expiry + after) * 1000).toISOString()
  const own = { [shop]: self && { ...self, proof: { ...self.proof, asOf } } }
  const tokens = { [`/one grant:${old.name}`]: first, [`/two grant:${moved.name}`]: second }
  const grant = state && (state === 'active' && second ? moved.name : old.name)
  const result = { state, reason, grant }
  statusVectors.push({ name: `status: ${name}`, stored, ...result, records: { ...records, ...own }, tokens, ...server })
}

const grace = 7 * day
const longGrace = grace + 397 * day
const works = { first: token(old, one) }
const says = (reason) => ({ first: refusal(reason) })
const pointer = { first: refusal('replaced', { provider: two, successor: moved.name }) }

status('in force', 'active', undefined, works)
status('six hours left', 'active', undefined, { ...works, after: -6 * 3600 })
status('revoked', 'ended', 'revoked', says('revoked'))
status('expired', 'ended', 'expired', { ...says('expired'), after: 0 })
status('expired before the proof shows it', 'paused', 'expired', { ...says('expired'), after: -1 })
status('the gate reports an earlier expiry', 'paused', 'expired', {
  first: refusal('expired', { exp: expiry - 2 * day }),
})
for (const reason of ['revoked', 'expired']) {
  const gateway = { ...says(reason), unmarked: true }
  status(`a gateway says ${reason}`, 'paused', 'unreachable', { ...gateway, after: 0 })
  status(`a gateway says ${reason} after the grace`, 'ended', 'expired', { ...gateway, after: grace })
  status(`${reason} from discovery`, 'paused', 'wrong-gate', { discovery: refusal(reason), after: 0 })
}
status('expired, but the gate issues a token', 'paused', 'expired', { ...works, after: 0 })
status('the gate issues a token after the grace', 'ended', 'expired', { ...works, after: grace })
status('an earlier gate has erased the customer', 'paused', 'wrong-gate', { first: token({ text: '' }, one, []) })

const temporary = [
  'unavailable',
  'unauthorised',
  'paused',
  'key-gone',
  'strand-gone',
  'epoch-changed',
  'grantee-inactive',
  'country-suspended',
  'from-a-newer-gate',
]
for (const reason of temporary) {
  status(`${reason} before the expiry`, 'paused', reason, says(reason))
  status(`${reason} until the grace ends`, 'paused', reason, { ...says(reason), after: grace - 1 })
  status(`${reason} after the grace`, 'ended', 'expired', { ...says(reason), after: grace })
}

const movedTo = (second) => ({ ...pointer, second })
status('moved', 'active', undefined, movedTo(token(moved, two)))
status('moved, after the grace', 'active', undefined, { ...movedTo(token(moved, two)), after: grace })
status('moved from a closed provider', 'active', undefined, { ...movedTo(token(moved, two)), ...withRecord(closed) })
status('revoked successor', 'ended', 'revoked', movedTo(refusal('revoked')))
const lapsed = (exp) => movedTo(refusal('expired', { exp }))
status('expired successor', 'ended', 'expired', { ...lapsed(expiry + 89 * day), after: 89 * day })
status('expired successor with a shorter life', 'ended', 'expired', lapsed(expiry - day))
status('successor that expired before the proof shows it', 'paused', 'expired', {
  ...lapsed(expiry + 89 * day),
  after: 89 * day - 1,
})
status('expired successor at a gate that reports no expiry', 'ended', 'expired', { ...lapsed(), after: 0 })
for (const reason of ['revoked', 'expired']) {
  for (const [name, records] of Object.entries({ suspended, closed: withRecord(closed) })) {
    const named = { ...movedTo(refusal(reason)), ...records }
    status(`${reason} successor from a ${name} provider`, 'paused', 'provider-inactive', { ...named, after: grace })
    status(`${reason} successor from a ${name} provider, at the deadline`, 'ended', 'expired', {
      ...named,
      after: longGrace,
    })
  }
}
status('failing successor', 'paused', 'unavailable', { ...movedTo(refusal('unavailable')), after: longGrace - 1 })
status('failing successor that must have expired', 'ended', 'expired', {
  ...movedTo(refusal('unavailable')),
  after: longGrace,
})
status('false successor', 'paused', 'wrong-gate', { ...movedTo(token(old, two)), after: grace })

status('removed key', 'paused', 'key-gone', { ...works, ...withRecord(listing({ id: 'grant-2' })) })
status('suspended provider', 'paused', 'provider-inactive', { ...works, ...suspended })
status('revoked by a suspended provider', 'paused', 'provider-inactive', { ...says('revoked'), ...suspended })
status('closed provider', 'paused', 'provider-inactive', { ...says('unavailable'), ...withRecord(closed) })
status('closed provider, after the grace', 'ended', 'expired', { ...works, ...withRecord(closed), after: grace })

const inactive = says('passport-inactive')
const gone = deactivated(records[holder])
const erased = withRecord({ id: holder, kind: 'passport', status: 'erased', proof })
const undoable = (finalAt) => withRecord({ ...gone, finalAt: new Date(finalAt * 1000).toISOString() })
status('erased passport', 'ended', 'passport-inactive', { ...inactive, ...erased })
status('erased passport at a failing vault', 'ended', 'passport-inactive', { ...says('unavailable'), ...erased })
status('deactivated passport', 'ended', 'passport-inactive', { ...inactive, ...withRecord(gone) })
status('deactivation that can be undone', 'paused', 'passport-inactive', { ...inactive, ...undoable(now + day) })
status('finalAt before all clocks', 'paused', 'passport-inactive', { ...inactive, ...undoable(expiry - 9 * day) })
status('stale deactivation', 'paused', 'passport-inactive', { ...inactive, ...withRecord(stale(gone)) })
status('absent passport', 'paused', 'passport-inactive', { ...inactive, records: { [holder]: null } })
status('revoked, and the passport is absent', 'ended', 'revoked', { ...says('revoked'), records: { [holder]: null } })

const unaccredited = (standing) => ({ ...says('grantee-inactive'), self: company({ status: standing }) })
status('suspended company', 'paused', 'grantee-inactive', unaccredited('suspended'))
status('pending company', 'paused', 'grantee-inactive', unaccredited('pending'))
status('revoked company', 'ended', 'grantee-inactive', unaccredited('revoked'))
status('stale revocation of the company', 'paused', 'grantee-inactive', {
  ...says('grantee-inactive'),
  self: stale(company({ status: 'revoked' })),
})
status('closed company', 'paused', 'grantee-inactive', { ...says('grantee-inactive'), self: deactivated(company()) })
const buyer = company({ epoch: 3 })
status('sold company', 'ended', 'epoch-changed', { ...says('epoch-changed'), self: buyer })
status('sold company at a gate that issues a token', 'ended', 'epoch-changed', { ...works, self: buyer })
status('sold company at a failing vault', 'ended', 'epoch-changed', { ...says('unavailable'), self: buyer })
status('stale proof of a sale', 'paused', 'epoch-changed', { ...says('epoch-changed'), self: stale(buyer) })
status('restored to a lower epoch', 'paused', 'epoch-changed', {
  ...says('epoch-changed'),
  self: company({ epoch: 1 }),
})
const withKey = (changes) => {
  const self = company()
  Object.assign(self.record.keys[0], changes)
  return { ...says('unauthorised'), self, after: grace }
}
status("a key that is not the company's", undefined, 'key-gone', withKey({ key: strangerKey.multikey }))
status("the company's retired key", undefined, 'key-gone', withKey({ retired: expiry - day }))
status('closed company, after the grace', 'ended', 'expired', {
  ...says('unauthorised'),
  self: deactivated(company()),
  after: grace,
})
status('absent company', undefined, 'grantee-inactive', { ...says('revoked'), self: null })
status("another company's grant", undefined, 'invalid', { stored: 'foreign', after: grace })

const metadata = {}
for (const [id, issuer] of Object.entries(issuers)) {
  const path = new URL(issuer).pathname.slice(0, -1)
  metadata[path] = { issuer, token_endpoint: `${issuer}dcann/token`, dcann_provider: id }
}

// One line for each vector keeps diffs readable.
const shared = { now, company: shop, seed: sha256('shop').toString('hex'), requests, grants, records, metadata }
const lines = (list) => `[\n${list.map((vector) => `    ${JSON.stringify(vector)}`).join(',\n')}\n  ]`
const text = JSON.stringify({ ...shared, vectors: 'GRANTS', statusVectors: 'STATES' }, null, 2)
  .replace('"GRANTS"', lines(vectors))
  .replace('"STATES"', lines(statusVectors))
writeFileSync(new URL('vectors.json', import.meta.url), `${text}\n`)
