// Tests what a wallet needs: device keys, recovery sheets, drafts and recovery. scripts/e2e/javascript/holder_test.go
// starts a registry, and writes the file with the word list, a passport's sheet, QR codes and a passkey's test vector.
//
//   node holder.mjs http://127.0.0.1:7400 made.json
//
// A strand is one of the holder's folders of data, kept by a provider. A passport lists the digests of its strands,
// padded with decoys to a power of two, at least 8.
import { deepStrictEqual, ok, rejects, strictEqual, throws } from 'node:assert'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import * as client from '../index.js'
import { signText } from '../jws.js'

const [address, file] = process.argv.slice(2)
const { list: wordList, sheet: savedSheet, codes, vector } = JSON.parse(readFileSync(file, 'utf8'))
const registry = new client.Registry(address)
const { country, policy } = await registry.info()

const sheet = client.parseSheet(savedSheet, wordList)
const { id, words } = sheet
const original = await registry.verified(id)
const keyOfWords = (typed) => client.sheetKey({ id, words: typed }, original.record.rotation, wordList)
const recoveryKey = await keyOfWords(words)

/** Derives a device's keys. key is its rotation key, which must not be extractable. */
async function deviceOf(secret) {
  const derived = await client.deriveDeviceKeys(secret)
  const rotation = await client.fromCryptoKeys(derived.rotation)
  const grant = await client.fromCryptoKeys(derived.grant)
  const auth = await client.fromCryptoKeys(derived.auth)
  await rejects(rotation.export())

  const multikeys = { rotation: rotation.multikey, grant: grant.multikey, auth: auth.multikey }
  return { key: rotation, decoys: derived.decoys, multikeys }
}

await test('device keys and the user handle match the vector', async () => {
  const device = await deviceOf(new Uint8Array(32).fill(7))
  deepStrictEqual(device.multikeys, { rotation: vector.rotation, grant: vector.grant, auth: vector.auth })

  const handle = client.userHandle(vector.id, new Uint8Array(16).fill(0xee))
  strictEqual(Buffer.from(handle).toString('hex'), vector.handle)
  strictEqual(client.passportOfHandle(handle), vector.id)
  strictEqual(client.passportOfHandle(handle.with(0, 2)), undefined, 'a later version')
  strictEqual(client.passportOfHandle(handle.slice(1)), undefined, 'a short handle')
})

await test('QR codes match those of Go', () => {
  for (const [text, want] of Object.entries(codes)) {
    const rows = client.qrCode(text).map((row) => row.map(Number).join(''))
    deepStrictEqual(rows, want, `the code of ${text.length} bytes`)
  }
})

await test('recovery words follow BIP-39, and the sheet matches that of Go', async () => {
  const generated = await client.newRecoveryKey(wordList, new Uint8Array(32).fill(0x7f))
  strictEqual(generated.words.slice(-4).join(' '), 'wave sausage worth title')
  strictEqual(client.sheetText(sheet), savedSheet)
})

await test('a sheet is read as people scan, save or type it', () => {
  const abbreviated = words.map((word) => word.slice(0, 4))
  const numbered = words.map((word, i) => `${i + 1}. ${word}`)
  const inputs = [
    client.sheetLine(sheet),
    Buffer.from('\ufeff' + savedSheet.replaceAll('\n', '\r\n'), 'utf16le'),
    `Passport: “${id.toUpperCase()}”\u00a0${abbreviated.join(', ')}`,
    `${id} ${numbered.toReversed().join('\n')}`,
    `${id.slice(0, 13)}\n${id.slice(13).replace(/.{4}/g, '$& ')}${words.join(' ')}`,
  ]
  for (const input of inputs) deepStrictEqual(client.parseSheet(input, wordList), sheet)
})

await test('parseSheet names the fault of a malformed sheet', () => {
  const line = words.join(' ')
  const cases = [
    { input: '%PDF-1.7', fault: 'not-text' },
    { input: ' '.repeat(client.maxSheet + 1), fault: 'too-large' },
    { input: `dcann-recovery-2 ${id} ${line}`, fault: 'version' },
    { input: `${id.slice(0, -1)} ${line}`, fault: 'identifier' },
    { input: line, fault: 'no-identifier' },
    { input: `${id} ${line} zoo`, fault: 'surplus', place: 25 },
    { input: `${id} ${words.with(4, 'xyzzy').join(' ')}`, fault: 'unknown', place: 5 },
    { input: `${id} ${words.slice(0, 23).join(' ')}`, fault: 'missing', place: 24 },
  ]
  for (const { input, fault, place } of cases) {
    throws(() => client.parseSheet(input, wordList), { name: 'SheetError', fault, place })
  }
})

await test('sheetKey gives the strongest key, or names the wrong or swapped word', async () => {
  strictEqual(recoveryKey.multikey, original.record.rotation[0])

  const wrongWord = words[0] === 'zoo' ? 'able' : 'zoo'
  await rejects(keyOfWords(words.with(0, wrongWord)), { fault: 'wrong', place: 1 })

  const at = words.findIndex((word, i) => word !== words[i + 1])
  const swapped = words.with(at, words[at + 1]).with(at + 1, words[at])
  await rejects(keyOfWords(swapped), { fault: 'swapped', place: at + 1 })
})

// The next four tests build on each other: a phone joins the passport, adds strands, and is stolen.
const phone = await deviceOf(crypto.getRandomValues(new Uint8Array(32)))
const provider = vector.id.replace(':xz:', ':xy:')
const strands = await Promise.all(
  ['a', 'b', 'c'].map((name) => client.disclose({ id: name, provider, path: name, visibility: 'granted' })),
)

const digestsOf = (record) => record.strands.map((strand) => strand['...'])
const keyIdsOf = (record) => record.keys.map((key) => key.id)
const fetchPassport = () => client.findPassport(id, () => registry)

/** Edits and submits the passport. It returns the new record, and the digests that were removed. */
async function updatePassport(key, edit, chooseDecoy) {
  const before = await fetchPassport()
  const draft = new client.Draft(before.record, phone.decoys, chooseDecoy)
  await edit(draft)
  const operation = await client.update(key, before, draft.record, draft.disclosures, { iat: registry.now() })
  await registry.submit(operation)

  const removed = digestsOf(before.record).filter((digest) => !digestsOf(draft.record).includes(digest))
  return { record: draft.record, removed }
}

await test('a second device gets new key ids', async () => {
  const { record } = await updatePassport(recoveryKey, (draft) => draft.addDevice(phone.multikeys))
  deepStrictEqual(keyIdsOf(record), ['grant-1', 'auth-1', 'grant-2', 'auth-2'])
})

await test("a new strand replaces only a decoy that the caller names, or one of the device's own", async () => {
  const history = await fetchPassport()
  const chooseDecoy = async (digests) => client.likelyDecoy(history, digests)
  const first = await updatePassport(phone.key, (draft) => draft.addStrand(strands[0]), chooseDecoy)
  strictEqual(first.record.strands.length, 8)
  strictEqual(first.removed.length, 1)

  // The phone recognises no decoy, so it doubles the list with its own.
  const second = await updatePassport(phone.key, (draft) => draft.addStrand(strands[1]))
  strictEqual(second.record.strands.length, 16)
  deepStrictEqual(second.removed, [])

  // Now the phone has decoys of its own to replace.
  const third = await updatePassport(phone.key, (draft) => draft.addStrand(strands[2]))
  strictEqual(third.removed.length, 1)
  ok(!digestsOf(first.record).includes(third.removed[0]), "the replaced digest is not one of the phone's decoys")
})

await test('privateStrands works with a slow clock, but not with another key or country', async () => {
  const realNow = Date.now
  Date.now = () => realNow() - 3_600_000
  try {
    const shown = await registry.privateStrands(id, country, phone.key)
    const textsOf = (disclosures) => disclosures.map(({ text }) => text).sort()
    deepStrictEqual(textsOf(shown), textsOf(strands))
  } finally {
    Date.now = realNow
  }

  await rejects(registry.privateStrands(id, country, await client.generateKey()), { kind: 'forbidden' })
  await rejects(registry.privateStrands(id, 'qq', phone.key), /expected that of qq/)
})

await test('the recovery key undoes a takeover by the stolen phone', async () => {
  await updatePassport(phone.key, (draft) => {
    draft.record.rotation = [phone.key.multikey]
  })
  const stolen = await fetchPassport()

  // Changes 2 to 5 are the phone's: three strands and the takeover. Only a stronger key can undo them, and only in
  // time.
  const windowStart = Date.now() - policy.recoveryWindowSeconds * 1000
  const undoableSeqs = (key, since) => client.undoable(stolen, key.multikey, since).map((change) => change.seq)
  deepStrictEqual(undoableSeqs(recoveryKey, windowStart), [2, 3, 4, 5])
  deepStrictEqual(undoableSeqs(phone.key, windowStart), [])
  deepStrictEqual(undoableSeqs(recoveryKey, Date.now() + 60_000), [])

  // Undo the takeover, and replace all devices with a new phone.
  const takeover = stolen.changes[5]
  const draft = new client.Draft(takeover.base, phone.decoys)
  const newPhone = await deviceOf(new Uint8Array(32).fill(9))
  draft.addDevice(newPhone.multikeys, { after: recoveryKey.multikey })
  await registry.submit(await client.recover(recoveryKey, stolen, takeover.name, draft.record))

  const { record, undone } = await fetchPassport()
  deepStrictEqual(record.rotation, [recoveryKey.multikey, newPhone.key.multikey])
  deepStrictEqual(keyIdsOf(record), ['grant-3', 'auth-3'])
  deepStrictEqual(undone, [5])
})

// The browser tests move a real passport. This one also has histories that no honest registry gives.
await test('verifyHistory follows a move from xz to xy, and refuses forged ones', async () => {
  const strongKey = await client.generateKey()
  const weakKey = await client.generateKey()
  const strangerKey = await client.generateKey()
  const record = { kind: 'passport', rotation: [strongKey.multikey, weakKey.multikey], keys: [], strands: [] }
  const creation = await client.create(strongKey, 'xz', record)
  const transfer = await client.transfer(weakKey, creation, 'xy', record)
  const update = await client.update(weakKey, transfer, record)
  const recovery = await client.recover(strongKey, transfer, transfer.head, record)

  /** The members that a registry adds to a transfer once the passport has arrived. */
  async function arrival(key, from) {
    const { jws } = await signText(key, 'dcann-arrival+jwt', { v: 1, sub: creation.id, from })
    return { closed: '2027-01-05T00:00:00Z', arrival: jws }
  }

  /** Verifies the creation, the transfer and later operations, and returns where the passport is. */
  async function locate(moveState, ...later) {
    const entryOf = (operation) => ({ time: '2027-01-01T00:00:00Z', operation: operation.text })
    const history = [entryOf(creation), { ...entryOf(transfer), ...moveState }, ...later.map(entryOf)]
    const { country, to } = await client.verifyHistory(creation.id, history)
    return { country, to }
  }

  const pending = {}
  const arrived = await arrival(weakKey, 'xz')
  deepStrictEqual(await locate(pending), { country: 'xz', to: 'xy' })
  deepStrictEqual(await locate(pending, recovery), { country: 'xz', to: undefined })
  deepStrictEqual(await locate(arrived, update), { country: 'xy', to: undefined })

  // Forged histories.
  await rejects(locate(pending, update), /is moving to xy/)
  await rejects(locate(arrived, recovery), /cannot be undone/)
  await rejects(locate(await arrival(strangerKey, 'xz')), /no key of the rotation/)
  await rejects(locate(await arrival(weakKey, 'qq')), /does not follow this transfer/)
})

await test('canMove takes an erased record for an arrival only if no restore can have brought it back', async () => {
  const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url')
  const jws = (typ, payload) => `${encode({ typ })}.${encode(payload)}.signature`
  const transfer = { jws: jws('transfer', {}), time: 0 }
  const arrival = { jws: jws('dcann-arrival+jwt', { from: 'xa' }), time: 0 }
  const mapWith = (count) => Buffer.from([1, count]).toString('base64url')

  // The passport has moved from xa to xb. The destination shows an erased record, in its log of this epoch.
  function canMoveTo(to, epoch) {
    const record = { entries: [transfer, arrival], closings: [{ map: mapWith(3), seal: { epoch: 0 } }] }
    const countries = () => ({
      bundle: async () => [JSON.stringify({ record, seal: { epoch: 9 } })],
      published: async () => JSON.stringify({ subject: { map: mapWith(6) }, seal: { epoch } }),
      record: async () => ({ status: 'erased' }),
    })
    return client.canMove({ id, from: 'xb', to }, countries)
  }

  strictEqual(await canMoveTo('xa', 5), false)
  strictEqual(await canMoveTo('xa', 0), true)
  strictEqual(await canMoveTo('xc', 5), true)
})
