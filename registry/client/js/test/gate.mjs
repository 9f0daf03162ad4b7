// Tests the client as a holder and as a company at a real gate. The tests run in order, and share one place.
//
// scripts/e2e/javascript/gate_test.go starts the servers. It passes, as JSON, the records of the vault and the shop,
// the keys, a link with the shop's request, and the URL of a faulty server. The place has one file, a.txt.
//
// A gate is a provider's file server, a place is one of the holder's folders there, and a grant lets a company use it.
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { sha256Of } from '../digest.js'
import * as client from '../index.js'

const { Chains, Files, Gate, GateSession, GrantRequest, readReceipt, signGrant, successorOf, verifyReceipt } = client
const fixture = JSON.parse(process.argv[2])
const [authKey, grantKey, shopKey] = await Promise.all(
  fixture.signers.map(async (signer) => ({ ...signer, key: await client.importKey(signer.key) })),
)

// The holder's clock is an hour slow.
const gate = await Gate.discover(fixture.vault, { now: () => Date.now() / 1000 - 3600 })
const holder = new GateSession(gate, authKey)
const place = await holder.place('purchases')
assert.equal(place.state, 'ready')
const files = new Files(holder, place.path)

const request = GrantRequest.fromLink(fixture.link)
await request.check(fixture.shop)

const assertRefused = (reason, promise) => assert.rejects(promise, { name: 'Refusal', reason })

/** The draft of a grant for the shop's request. */
function approve(choice) {
  return request.approve({ provider: gate.provider, paths: [place.path], epoch: 1, now: gate.now(), ...choice })
}

/** The files as the shop sees them under a grant. */
function shopFiles(grant) {
  const session = new GateSession(gate, shopKey, `grant:${grant.name}`)
  return new Files(session, place.path)
}

/** A session of the holder whose requests go through another fetch. */
async function holderThrough(fetch) {
  const wrapped = await Gate.discover(fixture.vault, { fetch })
  return new GateSession(wrapped, authKey)
}

/** Simulates a gate whose metadata lists no features. */
async function fetchWithoutFeatures(url, init) {
  const response = await fetch(url, init)
  const body = await response.json()
  return Response.json({ ...body, dcann_features: undefined })
}

async function readText(files, name) {
  const { content } = await files.get(name)
  return content.text()
}

await test("another provider's gate is refused", async () => {
  await assertRefused('wrong-gate', Gate.discover({ ...fixture.vault, id: fixture.shop.id }))
})

await test('tokens are issued although the clock jumps while the client runs', async () => {
  let offset = 0
  const skewedGate = await Gate.discover(fixture.vault, { now: () => Date.now() / 1000 + offset })
  for (const seconds of [90, -90, 420, -420, 7200, -7200, 0]) {
    offset = seconds
    await skewedGate.token(authKey, 'holder')
  }
})

await test('unsafe file names are refused', async () => {
  for (const name of ['../x', 'a//b', 'a\\b', '%2e', 'a\u202eb', '. ;x']) {
    await assertRefused('file-name', files.get(name))
  }
})

await test('a file with URL syntax in its name is stored, listed, deleted and restored', async () => {
  const name = '2026/ä ?#&+%.txt'
  await files.put(name, new Blob(['odd'], { type: 'text/csv' }), { isNew: true })
  await assertRefused('precondition', files.put(name, new Blob([]), { isNew: true }))

  const listing = await files.list()
  const sizes = listing.files.map((file) => [file.name, file.size])
  assert.deepEqual(sizes, [
    ['a.txt', 5],
    [name, 3],
  ])

  await files.delete(name)
  await assertRefused('not-found', files.get(name))

  // Restore the file, and read only its first two bytes.
  const [deleted] = await holder.deleted()
  await holder.undelete(deleted.id)
  const { content, etag } = await files.get(name, { most: 2 })
  assert.equal(await content.text(), 'od')
  assert.equal(content.type, 'text/csv')
  assert.equal(etag, await files.etag(name))
})

await test('put replaces another Unicode normalisation of the name, unless exact is set', async () => {
  const composed = 'caf\u00e9%20.txt'
  const decomposed = 'cafe\u0301%20.txt'
  const modified = '2020-02-02T02:02:02Z'
  await files.put(decomposed, new Blob(['first']))
  await files.put(composed, new Blob(['second']), { modified: new Date(modified) })

  const listing = await files.list()
  const found = listing.files.filter((file) => file.name.startsWith('caf'))
  const { stored } = found[0]
  const sha256 = createHash('sha256').update('second').digest('hex')
  assert.deepEqual(found, [{ name: decomposed, size: 6, modified, stored, sha256 }])
  assert.ok(stored > modified, `stored is ${stored}, want a time after ${modified}`)

  await files.put(composed, new Blob(['twin']), { exact: true })
  assert.equal(await readText(files, decomposed), 'second')

  await files.delete(decomposed)
  const deleted = await holder.deleted()
  assert.equal(deleted.at(-1).name, decomposed)
})

await test('content that is altered in transit is refused', async () => {
  // This fetch replaces the body of each upload, and of each download of a.txt.
  const session = await holderThrough(async (url, init) => {
    if (init.method === 'PUT') return fetch(url, { ...init, body: 'other' })
    const response = await fetch(url, init)
    return url.endsWith('a.txt') ? new Response('hallo', response) : response
  })
  const alteredFiles = new Files(session, place.path)

  await assertRefused('damaged', alteredFiles.put('b.txt', new Blob(['sent'])))
  for (const options of [{}, { most: 100 }]) {
    await assert.rejects(alteredFiles.get('a.txt', options), { reason: 'damaged', file: 'a.txt' })
  }
})

await test('SHA-256 in parts agrees with Node.js for every length of padding', async () => {
  for (let size = 60; size < 270; size++) {
    const bytes = Uint8Array.from({ length: size }, (_, i) => i * size)
    const digest = await sha256Of(new Blob([bytes]), 64)
    assert.deepEqual(Buffer.from(digest), createHash('sha256').update(bytes).digest())
  }
})

const appendCount = 55 // more than the first page of receipts

await test('a grant gives access until it is replaced, and its successor until it is revoked', async () => {
  const grant = await signGrant(grantKey, approve())
  await holder.deposit(grant)
  assert.equal(await readText(shopFiles(grant), 'a.txt'), 'hello')
  for (let i = 0; i < appendCount; i++) await shopFiles(grant).append(new Blob(['x']))

  const successor = await signGrant(grantKey, successorOf(grant, gate.now()))
  await holder.deposit(successor)
  await holder.revoke(grant.name, successor)
  await assertRefused('replaced', shopFiles(grant).list())
  await shopFiles(successor).list()

  const receipt = await holder.revoke(successor.name)
  await assertRefused('revoked', shopFiles(successor).list())
  const { grants } = await holder.holder()
  assert.equal(grants.find(({ name }) => name === successor.name).receipt, receipt.text)
})

await test('holder and shop get all receipts of those two grants, newest first', async () => {
  const shop = new GateSession(gate, shopKey, 'grantee')

  for (const session of [holder, shop]) {
    const chains = new Chains()
    const events = []
    for await (const page of session.receipts()) {
      for (const line of page) {
        const receipt = await readReceipt(line.receipt)
        await verifyReceipt(receipt, gate.provider, fixture.vault.keyring)
        assert.equal(chains.add(receipt), undefined)
        events.push(receipt.content.event)
      }
    }

    assert.deepEqual(chains.finish(), [])
    assert.equal(events.join(' '), `revoked read replaced granted ${'appended '.repeat(appendCount)}read granted`)
  }
})

await test('a grant with shapes shows only the months that the holder has chosen', async () => {
  // The shop asks for purchase records since January. The holder can choose a later month, but no earlier one.
  Object.assign(request.permission, { shapes: ['purchase'], since: '2026-01' })
  assert.equal(approve({ since: '2025-01' }).since, '2026-01')

  const grant = await signGrant(grantKey, approve({ since: '2026-03' }))
  const atOlderGate = await holderThrough(fetchWithoutFeatures)
  await assertRefused('no-shapes', atOlderGate.deposit(grant))
  await holder.deposit(grant)

  for (const month of ['02', '04']) await files.put(`purchase/2026-${month}.a.ndjson`, new Blob(['{}']))
  const added = await shopFiles(grant).append(new Blob(['{}']), { shape: 'purchase', month: '2026-03' })

  async function listNames(prefix) {
    const listing = await shopFiles(grant).list(prefix)
    return listing.files.map((file) => file.name)
  }
  assert.deepEqual(await listNames(), [added.name, 'purchase/2026-04.a.ndjson'])
  assert.deepEqual(await listNames('purchase/2026-03.'), [added.name])
})

await test('the action subscribe needs the action read, and a gate with that feature', async () => {
  const draft = { ...approve(), shapes: undefined, since: undefined }
  await assert.rejects(signGrant(grantKey, { ...draft, actions: ['append', 'subscribe'] }), /expected read too/)

  const grant = await signGrant(grantKey, { ...draft, actions: ['read', 'append', 'subscribe'] })
  const atOlderGate = await holderThrough(fetchWithoutFeatures)
  await assertRefused('no-subscribe', atOlderGate.deposit(grant))
  await holder.deposit(grant)
})

await test('a gate that is silent or redirects is unreachable', async () => {
  const vaultAt = (path) => ({ ...fixture.vault, record: { endpoints: [{ url: `${fixture.faulty}/${path}/` }] } })
  await assertRefused('unreachable', Gate.discover(vaultAt('silent'), { patience: 50 }))
  await assertRefused('unreachable', Gate.discover(vaultAt('redirect')))
})

await test('a deleted place is no longer listed', async () => {
  await holder.deletePlace(place)
  const { places } = await holder.holder()
  assert.deepEqual(places, [])
})
