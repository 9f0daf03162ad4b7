// Two tabs get a passport at once. Neither may delete a passkey that has the passport, nor give it to a deleted one.
import { deepStrictEqual as same, notStrictEqual as differs, rejects, strictEqual as is } from 'node:assert'
import { Store } from '../page/model/store.js'

let disk = new Map()
let deleted = []
let storage = 'works'
let cancels = false

const answer = (rawId) => ({
  rawId,
  response: { authenticatorData: new Uint8Array(37).fill(0x10) },
  getClientExtensionResults: () => ({ prf: { results: { first: rawId } } }),
})
const credentials = {
  create: async () => answer(crypto.getRandomValues(new Uint8Array(32)).buffer),
  get: async ({ publicKey }) =>
    (cancels ? Promise.reject(new DOMException('', 'NotAllowedError')) : answer(publicKey.allowCredentials[0].id)),
}
const soon = (handler, result) => {
  const request = { result }
  setImmediate(() => request[handler]())
  return request
}
const objectStore = () => ({
  get: (key) => ({ result: disk.get(key) }),
  put: (value, key) => disk.set(key, value),
  delete: (key) => disk.delete(key),
})
const transaction = (_, mode) => {
  if (storage === 'full' && mode === 'readwrite') throw new Error('the disk is full')
  return Object.assign(soon('oncomplete'), { objectStore })
}
Object.defineProperty(globalThis, 'navigator', { value: { credentials, locks: { request: (_, task) => task() } } })
Object.assign(globalThis, {
  indexedDB: { open: () => soon(storage === 'none' ? 'onerror' : 'onsuccess', { transaction, close() {} }) },
  location: { hostname: 'wallet.example' },
  PublicKeyCredential: { signalUnknownCredential: ({ credentialId }) => deleted.push(credentialId) },
})

// The registry takes each create, and fails when a handover begins to read.
const registry = { now: () => 1_800_000_000, submit: async () => {} }
const failure = { key: 'the handover has begun' }
const host = { countries: [], registry: () => registry, withEachNode: (task) => task() }
const reading = { countries: [], resolver: { record: async () => undefined }, withEachNode: () => { throw failure } }

let tabs = 0
async function twoTabs(mode = 'works') {
  [disk, deleted, storage, cancels] = [new Map(), [], mode, false]
  return [await import(`../page/model/handover.js?${tabs++}`), await import(`../page/model/handover.js?${tabs++}`)]
}
const begin = (tab) => tab.beginPassport(host, 'xz', () => 'passkey')
const handOver = (tab, { begun, device }) => tab.handOver(reading, begun, device).catch((error) => (error.cause ?? error).key)

{ // The second tab finishes what the first has begun, and she tries again in the first.
  const [one, two] = await twoTabs()
  const { begun } = await begin(one)
  const resumed = await begin(two)
  is(resumed.begun.id, begun.id)
  is(await handOver(two, resumed), failure.key)
  new Store('settings').set('passport', begun.id)
  await two.endBegun()
  differs((await begin(one)).begun.id, begun.id)
  same(deleted, [])
}
for (const handoverFirst of [true, false]) { // She cancels the prompt of the second tab.
  const [one, two] = await twoTabs()
  const made = await begin(one)
  if (handoverFirst) is(await handOver(one, made), failure.key)
  cancels = true
  await rejects(begin(two), { key: 'error.passkey.declined' })
  is(deleted.length, handoverFirst ? 0 : 1)
  is(await handOver(one, made), handoverFirst ? failure.key : 'error.begin.stopped')
  cancels = false
  const again = await begin(two).catch(() => made) // a handover that has begun needs a real registry
  same([again.begun.id, again.device.rotation.multikey === made.device.rotation.multikey], [made.begun.id, handoverFirst])
  if (!handoverFirst) same([await handOver(one, made), await handOver(two, again)], ['error.begin.stopped', failure.key])
}
{ // The stored attempt would still say that the passkey can be deleted.
  const [one] = await twoTabs()
  const made = await begin(one)
  storage = 'full'
  is(await handOver(one, made), 'error.passkey.noStorage')
}
for (const mode of ['none', 'full']) {
  const [one] = await twoTabs(mode)
  const { begun } = await begin(one)
  const again = await begin(one)
  same([again.begun.id, await handOver(one, again)], [begun.id, failure.key])
}
