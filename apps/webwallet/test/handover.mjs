// Tests two tabs that create a passport at the same time. Neither may delete a passkey that owns the passport, nor hand
// the passport over to a deleted passkey.
import { deepStrictEqual, notStrictEqual, rejects, strictEqual } from 'node:assert'
import { beforeEach, test } from 'node:test'
import { Store } from '../page/model/store.js'

/** The state of the fake browser, which all tabs share. `storage` is "works", "full" or "none". */
let browser
beforeEach(() => {
  browser = { database: new Map(), deletedPasskeys: [], storage: 'works', cancelsPrompts: false, prfAtCreation: true }
})

const backedUpFlag = 0x10

/** A passkey whose PRF secret is its id. */
const fakeCredential = (rawId) => ({
  rawId,
  response: { authenticatorData: new Uint8Array(37).fill(backedUpFlag) }, // only the flags byte is read
  getClientExtensionResults: () => ({ prf: { results: { first: rawId } } }),
})

/** A fake navigator.credentials. */
const credentials = {
  async create() {
    const credential = fakeCredential(crypto.getRandomValues(new Uint8Array(32)).buffer)
    if (!browser.prfAtCreation) credential.getClientExtensionResults = () => ({})
    return credential
  },
  async get({ publicKey }) {
    if (browser.cancelsPrompts) throw new DOMException('', 'NotAllowedError')
    return fakeCredential(publicKey.allowCredentials[0].id)
  },
}

/** An IndexedDB request or transaction, which calls the named handler on the next turn. */
function fakeRequest(handler, members) {
  const request = { ...members }
  setImmediate(() => request[handler]())
  return request
}

/** A fake IndexedDB store on top of browser.database. */
const objectStore = () => ({
  get: (key) => ({ result: browser.database.get(key) }),
  put: (value, key) => browser.database.set(key, value),
  delete: (key) => browser.database.delete(key),
})

function transaction(_, mode) {
  if (browser.storage === 'full' && mode === 'readwrite') throw new Error('the disk is full')
  return fakeRequest('oncomplete', { objectStore })
}

function openDatabase() {
  const handler = browser.storage === 'none' ? 'onerror' : 'onsuccess'
  return fakeRequest(handler, { result: { transaction, close() {} } })
}

Object.defineProperty(globalThis, 'navigator', { value: { credentials, locks: { request: (_, task) => task() } } })
Object.assign(globalThis, {
  indexedDB: { open: openDatabase },
  location: { hostname: 'wallet.example' },
  PublicKeyCredential: { signalUnknownCredential: ({ credentialId }) => browser.deletedPasskeys.push(credentialId) },
})

let tabCount = 0

/** Loads a separate instance of the module, as a new tab does. */
function openTab() {
  tabCount++
  return import(`../page/model/handover.js?${tabCount}`)
}

/** Begins a passport at a registry that accepts every operation. */
function begin(tab) {
  const registry = { now: () => 1_800_000_000, submit: async () => {} }
  const host = { countries: [], registry: () => registry, withEachNode: (task) => task() }
  return tab.beginPassport(host, 'xz', () => 'passkey')
}

const reachedRegistry = 'the handover has reached the registry'

/** Runs a handover up to its first request. Returns reachedRegistry, or the key of the error that stopped it before. */
function handOver(tab, { pending, device }) {
  const host = {
    countries: [],
    resolver: { record: async () => undefined },
    withEachNode() {
      throw { key: reachedRegistry }
    },
  }
  return tab.handOver(host, pending, device).catch((error) => (error.cause ?? error).key)
}

test('after a second tab has finished the passport, the first tab begins a new one', async () => {
  const first = await openTab()
  const second = await openTab()
  const { pending } = await begin(first)

  const resumed = await begin(second)
  strictEqual(resumed.pending.id, pending.id)
  strictEqual(await handOver(second, resumed), reachedRegistry)
  new Store('settings').set('passport', pending.id)
  await second.clearPendingPassport()

  const retry = await begin(first)
  notStrictEqual(retry.pending.id, pending.id)
  deepStrictEqual(browser.deletedPasskeys, [])
})

test('a prompt that is cancelled after the handover has started keeps the passkey', async () => {
  const first = await openTab()
  const second = await openTab()
  const attempt = await begin(first)
  strictEqual(await handOver(first, attempt), reachedRegistry)

  browser.cancelsPrompts = true
  await rejects(begin(second), { key: 'error.passkey.declined' })
  strictEqual(browser.deletedPasskeys.length, 0)
  strictEqual(await handOver(first, attempt), reachedRegistry)

  // Resuming a handover needs a real registry, so the retry may fail. It must not create another passkey.
  browser.cancelsPrompts = false
  const retry = await begin(second).catch(() => attempt)
  strictEqual(retry.pending.id, attempt.pending.id)
  strictEqual(retry.device.rotation.multikey, attempt.device.rotation.multikey)
})

test('a prompt that is cancelled before the handover deletes the passkey, and stops the other tab', async () => {
  const first = await openTab()
  const second = await openTab()
  const attempt = await begin(first)

  browser.cancelsPrompts = true
  await rejects(begin(second), { key: 'error.passkey.declined' })
  strictEqual(browser.deletedPasskeys.length, 1)
  strictEqual(await handOver(first, attempt), 'error.begin.stopped')

  // A retry creates another passkey for the same passport. Only that one can receive it.
  browser.cancelsPrompts = false
  const retry = await begin(second)
  strictEqual(retry.pending.id, attempt.pending.id)
  notStrictEqual(retry.device.rotation.multikey, attempt.device.rotation.multikey)
  strictEqual(await handOver(first, attempt), 'error.begin.stopped')
  strictEqual(await handOver(second, retry), reachedRegistry)
})

test('a replacement passkey that gives no secret at creation is not compared with the dropped one', async () => {
  const tab = await openTab()
  const attempt = await begin(tab)

  // Cancelling a resumed attempt drops its passkey.
  browser.cancelsPrompts = true
  await rejects(begin(tab), { key: 'error.passkey.declined' })

  browser.cancelsPrompts = false
  browser.prfAtCreation = false
  const retry = await begin(tab)
  strictEqual(retry.pending.id, attempt.pending.id)
  notStrictEqual(retry.device.rotation.multikey, attempt.device.rotation.multikey)
  strictEqual(await handOver(tab, retry), reachedRegistry)
})

test('a handover fails if it cannot record that the passkey must not be deleted', async () => {
  const tab = await openTab()
  const attempt = await begin(tab)

  browser.storage = 'full'
  strictEqual(await handOver(tab, attempt), 'error.passkey.noStorage')
})

for (const storage of ['none', 'full']) {
  test(`a tab resumes its attempt from memory (storage: ${storage})`, async () => {
    browser.storage = storage
    const tab = await openTab()
    const { pending } = await begin(tab)

    const retry = await begin(tab)
    strictEqual(retry.pending.id, pending.id)
    strictEqual(await handOver(tab, retry), reachedRegistry)
  })
}
