// Does every act of the package against a real registry. story.mjs runs it in Node.js, story.html in a browser.
import {
  Registry,
  acceptance,
  changeStrands,
  create,
  deactivate,
  disclose,
  erase,
  generateKey,
  fromCryptoKeys,
  importKey,
  padStrands,
  policy,
  recover,
  status,
  strandSubject,
  subjectOf,
  update,
} from '../index.js'
import { is, rejects, same } from './assert.js'

// Set by story.
let registry, country, office
const refused = (promise, kind) => rejects(promise, { kind })

async function makeProvider() {
  const owner = await generateKey(),
    signing = await generateKey('ES256')
  const made = await create(owner, country, {
    kind: 'organisation',
    rotation: [owner.multikey],
    keys: [{ id: 'sign-1', key: signing.multikey, use: ['sign'] }],
    name: 'Vault of the JavaScript client',
    jurisdiction: country,
    roles: ['provider', 'recipient'],
    domain: 'vault.example',
    endpoints: [{ protocol: 'https://solidproject.org/TR/protocol', url: 'https://vault.example/' }],
    uses: [
      { purpose: ['https://w3id.org/dpv#ServicePersonalisation'], class: ['https://w3id.org/dpv/pd#Age'] },
      { purpose: ['https://w3id.org/dpv#Marketing'], class: ['https://w3id.org/dpv/pd#Age'], max: { life: 'P90D' } },
    ],
  })
  is((await registry.submit(made)).id, made.id)
  is((await registry.record(made.id)).organisation.status, 'pending')
  await registry.submit(await status(office, made, { status: 'active', reason: 'looked at' }))
  const proved = await registry.verified(made.id)
  same([proved.organisation.status, proved.organisation.epoch, proved.record], ['active', 1, made.record])
  const found = []
  for await (const org of registry.organisations({ role: 'provider', name: 'vault of the java', limit: 1 }))
    found.push(org.id)
  same(found, [made.id])
  return { id: made.id, signing }
}

async function refusesFalseEndpoints(id) {
  const honest = await registry.record(id)
  for (const lie of [
    { endpoints: ['https://other.example/s/8f3c/'] },
    { endpoints: ['https://vault.example/s/9/'] },
  ]) {
    registry.record = async () => ({ ...honest, strands: [{ ...honest.strands[0], ...lie }] })
    const outcome = await registry.verified(id).catch((error) => error.message)
    delete registry.record
    is(outcome, `${id}: the endpoint of strand purchases is not what was signed`)
  }
}

async function makePassport(provider, alg) {
  const paper = await generateKey(alg),
    phone = await generateKey(),
    grant = await generateKey('ES256')
  const open = await disclose({
    id: 'purchases',
    provider: provider.id,
    path: 's/8f3c',
    visibility: 'public',
    class: ['https://w3id.org/dpv/pd#PurchasesAndSpendingHabit'],
    tags: ['frequent-flyer'],
  })
  const secret = await disclose({ id: 'letters', provider: provider.id, path: 's/9', visibility: 'granted' })
  const made = await create(
    phone,
    country,
    {
      kind: 'passport',
      rotation: [paper.multikey, phone.multikey],
      keys: [],
      strands: padStrands([open, secret]),
    },
    [open],
  ) // secret is known to the holder alone
  const first = await registry.submit(made)
  same(await registry.submit(made), first) // sent again, it is the same operation
  is((await registry.record(made.id)).strands[0].withheld, 'not-accepted')

  const say = (strand, accepted) =>
    acceptance(provider.signing, 'sign-1', {
      provider: provider.id,
      passport: made.id,
      strand: strand.digest,
      accepted,
    })
  await registry.submit(await say(open, true))
  is((await registry.record(made.id)).strands[0].endpoints[0], 'https://vault.example/s/8f3c/')
  same((await registry.verified(made.id)).strands[0].endpoints, ['https://vault.example/s/8f3c/'])
  await refusesFalseEndpoints(made.id)
  await refused(registry.submit(await say(secret, true)), 'not-found')

  const travel = await disclose({
    id: 'travel',
    provider: provider.id,
    path: 's/8f3c/travel',
    visibility: 'granted',
  })
  const before = await registry.verified(made.id)
  const strands = changeStrands(before.record.strands, { own: [open, secret], added: [travel] })
  is(
    strands.filter((s) => before.record.strands.some((b) => b['...'] === s['...'])).length,
    7,
    'one digest changes',
  )
  const keys = [{ id: 'grant-1', key: grant.multikey, use: ['grant'] }]
  await refused(registry.submit(await update(grant, before, { ...before.record, keys })), 'forbidden')
  await registry.submit(await update(phone, before, { ...before.record, keys, strands }, [travel]))
  await refused(registry.submit(await update(phone, before, before.record)), 'conflict')
  await registry.submit(await say(travel, true)) // it is in no answer, but its provider may speak of it
  return { id: made.id, paper, phone, open, travel, grant }
}

async function recoverPassport({ id, paper, phone, open, travel, grant }) {
  const before = await registry.verified(id)
  same(
    before.disclosures.map((d) => d.strand),
    [open.strand],
    'no answer shows a granted strand',
  )
  const thief = await generateKey()
  const theft = await update(phone, before, {
    kind: 'passport',
    rotation: [thief.multikey],
    keys: [],
    strands: [],
  })
  await registry.submit(theft)
  await registry.submit(await deactivate(thief, theft))
  const now = await registry.verified(id)
  is(now.status, 'deactivated')
  await refused(registry.submit(await recover(thief, now, now.head, now.record)), 'forbidden')
  const next = await fromCryptoKeys(await crypto.subtle.generateKey('Ed25519', false, ['sign', 'verify']))
  const record = { ...before.record, rotation: [paper.multikey, next.multikey] }
  await registry.submit(await recover(paper, now, theft.head, record))
  const after = await registry.verified(id)
  same([after.status, after.undone, after.record], ['active', [2, 3], record])
  is(after.strands[0].endpoints[0], 'https://vault.example/s/8f3c/')
  const { didDocument } = await registry.resolve(id)
  same(
    didDocument.verificationMethod.map((m) => [m.id, m.publicKeyMultibase]),
    [[id + '#grant-1', grant.multikey]],
  )
  same(
    didDocument.service.map((s) => s.id),
    [id + '#purchases'],
  )
  return { next, subject: await strandSubject(id, travel) }
}

async function endPassport(provider, { id, open }, { next, subject }) {
  await registry.submit(
    await acceptance(provider.signing, 'sign-1', {
      provider: provider.id,
      passport: id,
      strand: open.digest,
      accepted: false,
    }),
  )
  is((await registry.record(id)).strands[0].withheld, 'withdrawn')
  const ended = await deactivate(next, await registry.verified(id))
  await registry.submit(ended)
  await refused(registry.submit(await erase(next, ended)), 'forbidden') // 72 hours too early
  is((await registry.resolve(id)).didDocumentMetadata.deactivated, true)

  const seen = [],
    mine = await subjectOf(id)
  for await (const e of registry.events({ follow: false }))
    if (e.subject === mine || e.subject === subject) seen.push(e.type)
  same(seen, ['create', 'update', 'accepted', 'update', 'deactivate', 'recover', 'deactivate'])
}

/** Follows the registry until what comes later is told. */
async function follow(provider) {
  const stop = new AbortController()
  let cursor
  for await (const e of registry.events({ follow: false })) cursor = e.cursor
  const news = registry.events({ after: cursor, signal: stop.signal })
  const next = news.next()
  const [{ record: org }] = await registry.records([provider.id])
  await registry.submit(await status(office, org, { status: 'suspended', epoch: 2 }))
  const { value } = await next
  same([value.type, value.id], ['suspended', provider.id])
  await registry.submit(await status(office, org, { status: 'active', epoch: 2 }))
  is((await news.next()).value.type, 'active')
  stop.abort()
  await rejects(news.next(), { name: 'AbortError' })
}

/**
 * Runs the story at a registry, given by its address and its accreditation key in PEM. The result is what was
 * made: the provider, the passports, and a signed policy that nobody has put in force.
 */
export async function story(address, accreditation) {
  registry = new Registry(address + '/')
  const info = await registry.info()
  country = info.country
  office = await importKey(accreditation)
  is(office.multikey, info.accreditationKeys[0])

  const provider = await makeProvider()
  const passports = []
  for (const alg of ['Ed25519', 'ES256']) {
    const passport = await makePassport(provider, alg)
    await endPassport(provider, passport, await recoverPassport(passport))
    passports.push(passport.id)
  }
  await follow(provider)
  const owner = await generateKey()
  const empty = () =>
    create(owner, country, { kind: 'passport', rotation: [owner.multikey], keys: [], strands: padStrands([]) })
  const many = [await empty(), await empty(), await empty()]
  same(
    (await registry.submitAll(many)).map((l) => [l.status, l.id]),
    many.map((op) => [201, op.id]),
  )
  const { name, text } = await policy(office, {
    ...info.policy,
    version: info.policy.version + 1,
    operationsPerHour: 12,
  })
  return { provider: provider.id, passports, policy: { name, text } }
}
