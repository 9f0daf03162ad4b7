// No method takes a proxy's answer for that of the gate or the registry. client_gate_e2e_test.go sets the scene.
// A success must be true, a failure must be an outage, and a repeat must end in what was meant.
import assert from 'node:assert/strict'
import * as client from '../index.js'

const { Files, Gate, GateSession, GrantRequest, Registry, signGrant } = client
const scene = JSON.parse(process.argv[2])
const [auth, grantKey, shopKey] = await Promise.all(scene.signers.map(async (s) => ({ ...s, key: await client.importKey(s.key) })))
const proxy = async (command) => (await fetch(`${scene.faulty}/proxy/${command}`)).json()
const faults = await proxy('faults')
let count = 0

async function all(items) {
  const list = []
  for await (const item of items) list.push(item)
  return list
}

// A case has call, and holds to judge its result. prepare makes the argument of both anew for each fault.
// repeated is the reason with which the gate may refuse to do the act a second time.

/** The case of a method that changes nothing: it must give what it gives without a fault. */
function reads(call) {
  let truth
  return { call, prepare: async () => (truth ??= [await call()]), holds: (want, got) => assert.deepEqual([got], want) ?? true }
}

/** A method that makes no request, or through which only the other methods make theirs. */
const none = null

async function check(what, { prepare = () => `name-${count}`, call, holds, repeated }, isOutage) {
  for (let skip = 0; ; skip++) {
    for (const fault of faults) {
      count++
      const [where, argument] = [`${what}, ${fault.name} at request ${skip + 1}`, await prepare()]
      await proxy(`set/${fault.name}/${skip}`)
      const [{ value: first, reason: error }] = await Promise.allSettled([call(argument)])
      const hit = await proxy('clear')
      try {
        if (error && !(hit && isOutage(error))) throw error
        const value = error ? await call(argument).catch((again) => assert.equal(again.reason, repeated ?? 'no error')) : first
        assert.ok(await holds(argument, value), 'it does not hold')
      } catch (cause) {
        throw new Error(where, { cause })
      }
      if (!hit) return assert.ok(skip > 0, `${what} makes no request`)
    }
  }
}

async function checkAll(label, type, cases, isOutage) {
  const methods = [type, type.prototype].flatMap((on) =>
    Object.getOwnPropertyNames(on).filter((name) => name !== 'constructor' && typeof on[name] === 'function'))
  assert.deepEqual(Object.keys(cases).sort(), methods.sort(), `each method of ${type.name} needs a case`)
  for (const [name, one] of Object.entries(cases)) if (one) await check(`${label}: ${type.name}.${name}`, one, isOutage)
}

// The judge asks the gate while the proxy has no fault.
const judge = new GateSession(await Gate.discover(scene.vault), auth)
const { path } = await judge.place('purchases')
const stored = new Files(judge, path)
const textOf = async (file) => (await file).content.text()
const has = (name) => textOf(stored.get(name)).catch((error) => assert.equal(error.reason, 'not-found'))
const hasPlace = async (id) => (await judge.places()).some((place) => place.id === id)
const statusOf = ({ name }) => judge.gate.token(shopKey, `grant:${name}`).then(() => 'live', (error) => error.reason)
const request = GrantRequest.fromLink(scene.link)
await request.check(scene.shop)
const draft = () => request.approve({ provider: scene.vault.id, paths: [path], epoch: 1, now: judge.gate.now() })
const signed = () => signGrant(grantKey, { ...draft(), nonce: `nonce-${count}` })
const deposited = () => signed().then((grant) => judge.deposit(grant).then(() => grant))
const oldFile = (name = `caf\u00e9-${count}`) => stored.put(name, new Blob(['old'])).then(() => name)

/** A version that a later one has replaced. */
async function replaced() {
  const name = await oldFile()
  await stored.put(name, new Blob(['rubbish']))
  return (await judge.deleted()).find((item) => item.name === name)
}

const [lasting, gone] = [await deposited(), await replaced(), await oldFile('folder/file')]

async function checkGate(label, hidden) {
  const options = {
    async fetch(address, init) {
      const answer = await fetch(address, init)
      return new Response(answer.body, { status: answer.status, headers: [...answer.headers].filter(([name]) => !hidden.includes(name)) })
    },
  }
  const gate = await Gate.discover(scene.vault, options)
  const [session, company] = [new GateSession(gate, auth), new GateSession(gate, shopKey, `grant:${lasting.name}`)]
  const files = new Files(session, path)
  await Promise.all([session.token(), company.token()])
  const isOutage = ({ reason, status = 503 }) => reason === 'unreachable' && status > 500
  const isToken = async (_, { access_token: token }) =>
    judge.gate.send(`${gate.issuer}${path}/a.txt`, { headers: { authorization: `Bearer ${token}` } })
  await checkAll(label, Gate, {
    has: none, now: none, pathOf: none, wrong: none, json: none, send: none,
    discover: reads(async () => (await Gate.discover(scene.vault, options)).has('moves')),
    metadata: reads(() => gate.metadata()),
    requireShapes: reads(() => gate.requireShapes()),
    requireSubscribe: reads(() => gate.requireSubscribe()),
    token: { call: () => gate.token(auth, 'holder'), holds: isToken },
  }, isOutage)
  await checkAll(label, GateSession, {
    send: none, json: none, act: none, pages: none,
    token: { prepare: () => new GateSession(gate, auth), call: (fresh) => fresh.token(), holds: isToken },
    holder: reads(() => session.holder()),
    places: reads(() => session.places()),
    deleted: reads(() => session.deleted()),
    receipts: reads(() => all(session.receipts())),
    place: { call: (id) => session.place(id), holds: async (id, place) => await hasPlace(id) && !(await judge.deletePlace(place)) },
    deletePlace: {
      prepare: () => judge.place(`place-${count}`), call: (place) => session.deletePlace(place),
      holds: async ({ id }) => !(await hasPlace(id)),
    },
    undelete: {
      prepare: replaced, call: ({ id }) => session.undelete(id), repeated: 'not-found',
      holds: async ({ name }) => await has(name) === 'old',
    },
    deposit: { prepare: signed, call: (grant) => session.deposit(grant), holds: async (grant) => await statusOf(grant) === 'live' },
    revoke: { prepare: deposited, call: ({ name }) => session.revoke(name), holds: async (grant) => await statusOf(grant) === 'revoked' },
  }, isOutage)
  await checkAll(label, Files, {
    list: reads(() => files.list()),
    get: reads(() => textOf(files.get('a.txt'))),
    getDeleted: reads(() => textOf(files.getDeleted(gone))),
    etag: reads(() => files.etag('a.txt')),
    put: { prepare: oldFile, call: (name) => files.put(name, new Blob(['new'])), holds: async (name) => await has(name) === 'new' },
    append: { call: (text) => new Files(company, path).append(new Blob([text])), holds: async (text, { name }) => await has(name) === text },
    delete: { prepare: oldFile, call: (name) => files.delete(name), repeated: 'not-found', holds: async (name) => !(await has(name)) },
  }, isOutage)
  await assert.rejects(files.get('absent'), { reason: 'not-found', status: 404 })
}

await checkGate('with the mark', [])
await checkGate('as an earlier gate', ['dcann-gate'])
await checkGate('with stripped headers', ['dcann-gate', 'content-security-policy', 'access-control-expose-headers', 'cache-control'])

const registry = new Registry(scene.faulty)
const { country } = await registry.info()
const key = await client.generateKey()
const created = () => client.create(key, country, { kind: 'passport', rotation: [key.multikey], keys: [], strands: client.padStrands([]) })
const exists = async (made) => (await registry.record(made.id)).head === made.head
const { id } = await registry.submit(await created())
await checkAll('at a node', Registry, {
  now: none,
  info: reads(async () => (await registry.info()).policy),
  record: reads(async () => (await registry.record(id)).head),
  records: reads(async () => (await registry.records([id])).map((line) => line.status)),
  history: reads(() => registry.history(id)),
  verified: reads(async () => (await registry.verified(id)).record),
  resolve: reads(async () => (await registry.resolve(id)).didDocument),
  bundle: reads(async () => JSON.parse((await registry.bundle(id))[0]).record.entries.length),
  published: reads(async () => 'seal' in JSON.parse(await registry.published(id))),
  privateStrands: reads(() => registry.privateStrands(id, country, key)),
  organisations: reads(() => all(registry.organisations())),
  events: reads(async () => (await all(registry.events({ follow: false })))[0].cursor),
  submit: { prepare: created, call: (made) => registry.submit(made), holds: exists },
  submitAll: { prepare: created, call: (made) => registry.submitAll([made]), holds: exists },
}, (error) => error.kind === 'unavailable' || error.message === 'fetch failed')
console.log(`${count} cases`)
