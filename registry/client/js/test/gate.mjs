// A holder and a company at a real gate. client_gate_e2e_test.go sets the scene, and passes it as JSON.
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { sha256Of } from '../digest.js'
import * as client from '../index.js'

const { Chains, Files, Gate, GateSession, GrantRequest, readReceipt, signGrant, successorOf, verifyReceipt } = client
const scene = JSON.parse(process.argv[2])
const [auth, grantKey, shopKey] = await Promise.all(
  scene.signers.map(async (s) => ({ ...s, key: await client.importKey(s.key) })),
)
const refused = (reason, promise) => assert.rejects(promise, { name: 'Refusal', reason })

// Her clock is an hour slow.
const gate = await Gate.discover(scene.vault, { now: () => Date.now() / 1000 - 3600 })
const holder = new GateSession(gate, auth)
await refused('wrong-gate', Gate.discover({ ...scene.vault, id: scene.shop.id }))

// Her clock is set while the client runs.
let offset = 0
const stepped = await Gate.discover(scene.vault, { now: () => Date.now() / 1000 + offset })
for (offset of [90, -90, 420, -420, 7200, -7200, 0]) await stepped.token(auth, 'holder')

const place = await holder.place('purchases')
assert.equal(place.state, 'ready')
const files = new Files(holder, place.path)
const odd = '2026/ä ?#&+%.txt'
await files.put(odd, new Blob(['odd'], { type: 'text/csv' }), { isNew: true })
await refused('precondition', files.put(odd, new Blob([]), { isNew: true }))
for (const name of ['../x', 'a//b', 'a\\b', '%2e', 'a\u202eb', '. ;x']) await refused('file-name', files.get(name))
assert.deepEqual(
  (await files.list()).files.map((f) => [f.name, f.size]),
  [
    ['a.txt', 5],
    [odd, 3],
  ],
)
await files.delete(odd)
await refused('not-found', files.get(odd))
await holder.undelete((await holder.deleted())[0].id)
const { content, etag } = await files.get(odd, { most: 2 })
assert.deepEqual([await content.text(), content.type, etag], ['od', 'text/csv', await files.etag(odd)])

// Names, times and digests.
const [typed, mac, modified] = ['caf\u00e9%20.txt', 'cafe\u0301%20.txt', '2020-02-02T02:02:02Z']
await files.put(mac, new Blob(['first']))
await files.put(typed, new Blob(['second']), { modified: new Date(modified) })
assert.deepEqual(
  (await files.list()).files.filter((f) => f.name.startsWith('caf')).map((f) => ({ ...f, stored: f.stored > modified })),
  [{ name: mac, size: 6, modified, stored: true, sha256: createHash('sha256').update('second').digest('hex') }],
)
await files.put(typed, new Blob(['twin']), { exact: true })
assert.equal(await (await files.get(mac)).content.text(), 'second')
await files.delete(mac)
assert.equal((await holder.deleted()).at(-1).name, mac)
const changing = async (url, init) => {
  if (init.method === 'PUT') return fetch(url, { ...init, body: 'other' })
  const answer = await fetch(url, init)
  return url.endsWith('a.txt') ? new Response('hallo', answer) : answer
}
const far = new Files(new GateSession(await Gate.discover(scene.vault, { fetch: changing }), auth), place.path)
await refused('damaged', far.put('b.txt', new Blob(['sent'])))
for (const options of [{}, { most: 100 }]) await assert.rejects(far.get('a.txt', options), { reason: 'damaged', file: 'a.txt' })
for (let size = 60; size < 270; size++) {
  const bytes = Uint8Array.from({ length: size }, (_, i) => i * size)
  assert.deepEqual(Buffer.from(await sha256Of(new Blob([bytes]), 64)), createHash('sha256').update(bytes).digest())
}

const request = GrantRequest.fromLink(scene.link)
await request.check(scene.shop)
const grant = await signGrant(
  grantKey,
  request.approve({ provider: gate.provider, paths: [place.path], epoch: 1, now: gate.now() }),
)
await holder.deposit(grant)
const under = (g) => new Files(new GateSession(gate, shopKey, `grant:${g.name}`), place.path)
assert.equal(await (await under(grant).get('a.txt')).content.text(), 'hello')
for (let i = 0; i < 55; i++) await under(grant).append(new Blob(['x'])) // more than the first page of receipts

const next = await signGrant(grantKey, successorOf(grant, gate.now()))
await holder.deposit(next)
await holder.revoke(grant.name, next)
await refused('replaced', under(grant).list())
await under(next).list()
const ended = await holder.revoke(next.name)
await refused('revoked', under(next).list())
assert.equal((await holder.holder()).grants.find((held) => held.name === next.name).receipt, ended.text)

// An earlier gate ignores before and limit.
const earlier = await Gate.discover(scene.vault, { fetch: (url, init) => fetch(url.replace(/before=.*/, ''), init) })
for (const session of [holder, new GateSession(earlier, auth), new GateSession(gate, shopKey, 'grantee')]) {
  const [chains, events] = [new Chains(), []]
  for await (const page of session.receipts())
    for (const line of page) {
      const receipt = await readReceipt(line.receipt)
      await verifyReceipt(receipt, gate.provider, scene.vault.keyring)
      assert.equal(chains.add(receipt), undefined)
      events.push(receipt.content.event)
    }
  assert.deepEqual(chains.finish(), [])
  assert.equal(events.join(' '), `revoked read replaced granted ${'appended '.repeat(55)}read granted`)
}

// Shapes, with a later month than was asked for.
const choice = { provider: gate.provider, paths: [place.path], epoch: 1, now: gate.now() }
Object.assign(request.permission, { shapes: ['purchase'], since: '2026-01' })
assert.equal(request.approve({ ...choice, since: '2025-01' }).since, '2026-01')
const shaped = await signGrant(grantKey, request.approve({ ...choice, since: '2026-03' }))
const featureless = async (url, init) => Response.json({ ...(await (await fetch(url, init)).json()), dcann_features: undefined })
await refused('no-shapes', new GateSession(await Gate.discover(scene.vault, { fetch: featureless }), auth).deposit(shaped))
await holder.deposit(shaped)
for (const month of ['02', '04']) await files.put(`purchase/2026-${month}.a.ndjson`, new Blob(['{}']))
const added = await under(shaped).append(new Blob(['{}']), { shape: 'purchase', month: '2026-03' })
const listed = async (prefix) => (await under(shaped).list(prefix)).files.map((f) => f.name)
assert.deepEqual(await listed(), [added.name, 'purchase/2026-04.a.ndjson'])
assert.deepEqual(await listed('purchase/2026-03.'), [added.name])

// The action subscribe.
const withActions = (...actions) =>
  signGrant(grantKey, { ...request.approve(choice), shapes: undefined, since: undefined, actions })
await assert.rejects(withActions('append', 'subscribe'), /expected read too/)
const subscribed = await withActions('read', 'append', 'subscribe')
await refused('no-subscribe', new GateSession(await Gate.discover(scene.vault, { fetch: featureless }), auth).deposit(subscribed))
await holder.deposit(subscribed)

// Gates that are silent, or send their client elsewhere.
const at = (path) => ({ ...scene.vault, record: { endpoints: [{ url: `${scene.faulty}/${path}/` }] } })
await refused('unreachable', Gate.discover(at('silent'), { patience: 50 }))
await refused('unreachable', Gate.discover(at('redirect')))

await holder.deletePlace(place)
assert.deepEqual((await holder.holder()).places, [])
