// Tests that no method of the client mistakes a proxy's response for that of the gate or the registry.
//
// scripts/e2e/javascript/gate_test.go starts the servers behind a proxy that injects faults, and passes their
// addresses as JSON. Each fault is injected into each request of each method. The method must either really succeed,
// or report an outage and then succeed when it is retried.
import assert from 'node:assert/strict'
import * as client from '../index.js'

const { Files, Gate, GateSession, GrantRequest, Registry, signGrant } = client
const fixture = JSON.parse(process.argv[2])
const [authKey, grantKey, shopKey] = await Promise.all(
  fixture.signers.map(async (signer) => ({ ...signer, key: await client.importKey(signer.key) })),
)

/**
 * @typedef {object} Case How one method is tested.
 * @property {Function} [prepare] makes a new argument for each run; by default a unique name
 * @property {Function} call calls the method with that argument
 * @property {Function} verify gets the argument and the result, and throws unless the call has taken effect
 * @property {string} [retryReason] the reason with which the gate may refuse a retry of what it has already done
 */

/** Stands for the Case of a method that makes no request, or that only the other methods use. */
const notTested = null

const faults = await controlProxy('faults')
let runCount = 0

/** Sends a command to the proxy. */
async function controlProxy(command) {
  const response = await fetch(`${fixture.faulty}/proxy/${command}`)
  return response.json()
}

async function collect(items) {
  const list = []
  for await (const item of items) list.push(item)
  return list
}

/** The Case of a read-only method. The selected part of its result must be the same as without a fault. */
function readCase(read, select = (result) => result) {
  const call = async () => select(await read())
  let expected
  return {
    prepare() {
      expected ??= call()
      return expected
    },
    call,
    verify: (want, got) => assert.deepEqual(got, want),
  }
}

/** Runs a Case with a fault after `skip` requests. It returns whether the method got as far as the fault. */
async function runWithFault({ prepare = () => `name-${runCount}`, call, verify, retryReason }, fault, skip, isOutage) {
  runCount++
  const argument = await prepare()
  await controlProxy(`set/${fault.name}/${skip}`)
  const [attempt] = await Promise.allSettled([call(argument)])
  const injected = await controlProxy('clear')

  let result = attempt.value
  if (attempt.status === 'rejected') {
    if (!injected || !isOutage(attempt.reason)) throw attempt.reason
    try {
      result = await call(argument)
    } catch (error) {
      if (!retryReason || error.reason !== retryReason) throw error
    }
  }

  await verify(argument, result)
  return injected
}

/** Injects each fault into the first request of a method, then into the second, and so on. */
async function checkMethod(label, testCase, isOutage) {
  for (let skip = 0; ; skip++) {
    for (const fault of faults) {
      const injected = await runWithFault(testCase, fault, skip, isOutage).catch((cause) => {
        throw new Error(`${label}, ${fault.name} at request ${skip + 1}`, { cause })
      })
      if (!injected) {
        // The method ended before the fault, so all its requests have been tried.
        assert.ok(skip > 0, `${label} makes no request`)
        return
      }
    }
  }
}

function methodNames(object) {
  const names = Object.getOwnPropertyNames(object)
  return names.filter((name) => name !== 'constructor' && typeof object[name] === 'function')
}

/** Checks every method of a class, and fails if one has no Case. */
async function checkClass(label, type, isOutage, cases) {
  const methods = [...methodNames(type), ...methodNames(type.prototype)]
  assert.deepEqual(Object.keys(cases).sort(), methods.sort(), `each method of ${type.name} needs a case`)

  for (const [name, testCase] of Object.entries(cases)) {
    if (testCase) await checkMethod(`${label}: ${type.name}.${name}`, testCase, isOutage)
  }
}

// This session prepares and inspects the gate's state while the proxy has no fault.
const inspector = new GateSession(await Gate.discover(fixture.vault), authKey)
const { path } = await inspector.place('purchases')
const storedFiles = new Files(inspector, path)
const request = GrantRequest.fromLink(fixture.link)
await request.check(fixture.shop)

const textOf = (file) => file.content.text()
const grantToken = (grant) => inspector.gate.token(shopKey, `grant:${grant.name}`)

async function assertContent(name, want) {
  const file = await storedFiles.get(name)
  assert.equal(await textOf(file), want)
}

async function assertTokenWorks(_, token) {
  const headers = { authorization: `Bearer ${token.access_token}` }
  await inspector.gate.send(`${inspector.gate.issuer}${path}/a.txt`, { headers })
}

async function hasPlace(id) {
  const places = await inspector.places()
  return places.some((place) => place.id === id)
}

function signNewGrant() {
  const draft = request.approve({ provider: fixture.vault.id, paths: [path], epoch: 1, now: inspector.gate.now() })
  return signGrant(grantKey, { ...draft, nonce: `nonce-${runCount}` })
}

async function depositNewGrant() {
  const grant = await signNewGrant()
  await inspector.deposit(grant)
  return grant
}

async function putOldFile(name = `caf\u00e9-${runCount}`) {
  await storedFiles.put(name, new Blob(['old']))
  return name
}

/** Overwrites a new file, and returns its deleted version. */
async function makeDeletedVersion() {
  const name = await putOldFile()
  await storedFiles.put(name, new Blob(['rubbish']))
  const deleted = await inspector.deleted()
  return deleted.find((item) => item.name === name)
}

const liveGrant = await depositNewGrant()
const deletedVersion = await makeDeletedVersion()
await putOldFile('folder/file') // so that a listing takes several requests

function gateCases(gate, options) {
  return {
    has: notTested,
    now: notTested,
    pathOf: notTested,
    wrong: notTested,
    json: notTested,
    send: notTested,
    discover: readCase(
      () => Gate.discover(fixture.vault, options),
      (discovered) => discovered.has('moves'),
    ),
    metadata: readCase(() => gate.metadata()),
    requireShapes: readCase(() => gate.requireShapes()),
    requireSubscribe: readCase(() => gate.requireSubscribe()),
    token: { call: () => gate.token(authKey, 'holder'), verify: assertTokenWorks },
  }
}

function sessionCases(session) {
  return {
    send: notTested,
    json: notTested,
    act: notTested,
    pages: notTested,
    token: {
      prepare: () => new GateSession(session.gate, authKey),
      call: (fresh) => fresh.token(),
      verify: assertTokenWorks,
    },
    holder: readCase(() => session.holder()),
    places: readCase(() => session.places()),
    deleted: readCase(() => session.deleted()),
    receipts: readCase(() => collect(session.receipts())),
    place: {
      call: (id) => session.place(id),
      async verify(id, place) {
        assert.equal(await hasPlace(id), true)
        await inspector.deletePlace(place)
      },
    },
    deletePlace: {
      prepare: () => inspector.place(`place-${runCount}`),
      call: (place) => session.deletePlace(place),
      verify: async ({ id }) => assert.equal(await hasPlace(id), false),
    },
    undelete: {
      prepare: makeDeletedVersion,
      call: ({ id }) => session.undelete(id),
      retryReason: 'not-found',
      verify: ({ name }) => assertContent(name, 'old'),
    },
    deposit: {
      prepare: signNewGrant,
      call: (grant) => session.deposit(grant),
      verify: (grant) => assert.doesNotReject(grantToken(grant)),
    },
    revoke: {
      prepare: depositNewGrant,
      call: ({ name }) => session.revoke(name),
      verify: (grant) => assert.rejects(grantToken(grant), { reason: 'revoked' }),
    },
  }
}

function filesCases(files, shopFiles) {
  return {
    list: readCase(() => files.list()),
    get: readCase(() => files.get('a.txt'), textOf),
    getDeleted: readCase(() => files.getDeleted(deletedVersion), textOf),
    etag: readCase(() => files.etag('a.txt')),
    put: {
      prepare: putOldFile,
      call: (name) => files.put(name, new Blob(['new'])),
      verify: (name) => assertContent(name, 'new'),
    },
    append: {
      call: (text) => shopFiles.append(new Blob([text])),
      verify: (text, { name }) => assertContent(name, text),
    },
    delete: {
      prepare: putOldFile,
      call: (name) => files.delete(name),
      retryReason: 'not-found',
      verify: (name) => assert.rejects(storedFiles.get(name), { reason: 'not-found' }),
    },
  }
}

/** Checks all calls to the gate, with some headers removed from its responses. */
async function checkGate(label, strippedHeaders) {
  const options = {
    async fetch(address, init) {
      const response = await fetch(address, init)
      const headers = [...response.headers].filter(([name]) => !strippedHeaders.includes(name))
      return new Response(response.body, { status: response.status, headers })
    },
  }
  const gate = await Gate.discover(fixture.vault, options)
  const holder = new GateSession(gate, authKey)
  const shop = new GateSession(gate, shopKey, `grant:${liveGrant.name}`)
  const files = new Files(holder, path)
  await Promise.all([holder.token(), shop.token()])

  const isOutage = ({ reason, status = 503 }) => reason === 'unreachable' && status > 500
  await checkClass(label, Gate, isOutage, gateCases(gate, options))
  await checkClass(label, GateSession, isOutage, sessionCases(holder))
  await checkClass(label, Files, isOutage, filesCases(files, new Files(shop, path)))

  // The gate's own 404 is still recognised.
  await assert.rejects(files.get('absent'), { reason: 'not-found', status: 404 })
}

async function checkRegistry() {
  const registry = new Registry(fixture.faulty)
  const { country } = await registry.info()
  const key = await client.generateKey()

  function signCreation() {
    const record = { kind: 'passport', rotation: [key.multikey], keys: [], strands: client.padStrands([]) }
    return client.create(key, country, record)
  }

  async function assertApplied(operation) {
    const record = await registry.record(operation.id)
    assert.equal(record.head, operation.head)
  }

  const { id } = await registry.submit(await signCreation())
  const isOutage = (error) => error.kind === 'unavailable' || error.message === 'fetch failed'
  await checkClass('at a node', Registry, isOutage, {
    now: notTested,
    info: readCase(
      () => registry.info(),
      (info) => info.policy,
    ),
    record: readCase(
      () => registry.record(id),
      (record) => record.head,
    ),
    records: readCase(
      () => registry.records([id]),
      (lines) => lines.map((line) => line.status),
    ),
    history: readCase(() => registry.history(id)),
    verified: readCase(
      () => registry.verified(id),
      (result) => result.record,
    ),
    resolve: readCase(
      () => registry.resolve(id),
      (result) => result.didDocument,
    ),
    bundle: readCase(
      () => registry.bundle(id),
      (pages) => JSON.parse(pages[0]).record.entries.length,
    ),
    published: readCase(
      () => registry.published(id),
      (page) => 'seal' in JSON.parse(page),
    ),
    privateStrands: readCase(() => registry.privateStrands(id, country, key)),
    organisations: readCase(() => collect(registry.organisations())),
    events: readCase(
      () => collect(registry.events({ follow: false })),
      (events) => events[0].cursor,
    ),
    submit: { prepare: signCreation, call: (operation) => registry.submit(operation), verify: assertApplied },
    submitAll: { prepare: signCreation, call: (operation) => registry.submitAll([operation]), verify: assertApplied },
  })
}

await checkGate('with all headers', [])
await checkGate('as an earlier gate', ['dcann-gate'])
await checkGate('with stripped headers', [
  'dcann-gate',
  'content-security-policy',
  'access-control-expose-headers',
  'cache-control',
])
await checkRegistry()
console.log(`${runCount} cases`)
