// What a wallet needs, against what Go has made and against a real registry.
//
//   node holder.mjs http://127.0.0.1:7400 made.json
import { deepStrictEqual as same, ok, rejects, strictEqual as is, throws } from 'node:assert'
import { readFileSync } from 'node:fs'
import * as client from '../index.js'
import { signText } from '../jws.js'

const [address, file] = process.argv.slice(2)
const { list, sheet: saved, codes, vector } = JSON.parse(readFileSync(file, 'utf8'))
const registry = new client.Registry(address)
const { country, policy } = await registry.info()

async function deviceOf(secret) {
  const { rotation, grant, auth, decoys } = await client.deriveDeviceKeys(secret)
  const keys = await Promise.all([rotation, grant, auth].map(client.fromCryptoKeys))
  await rejects(keys[0].export())
  return { key: keys[0], decoys, listed: { rotation: keys[0].multikey, grant: keys[1].multikey, auth: keys[2].multikey } }
}

async function passkeyVector() {
  same((await deviceOf(new Uint8Array(32).fill(7))).listed, { rotation: vector.rotation, grant: vector.grant, auth: vector.auth })
  const handle = client.userHandle(vector.id, new Uint8Array(16).fill(0xee))
  is(Buffer.from(handle).toString('hex'), vector.handle)
  is(client.passportOfHandle(handle), vector.id)
  is(client.passportOfHandle(handle.with(0, 2)), undefined)
  is(client.passportOfHandle(handle.slice(1)), undefined)
}

function qrCodes() {
  for (const [text, rows] of Object.entries(codes))
    same(client.qrCode(text).map((row) => row.map(Number).join('')), rows, `the code of ${text.length} bytes`)
  throws(() => client.qrCode('a'.repeat(363)), /at most 362/)
}

async function sheets() {
  const { words: known } = await client.newRecoveryKey(list, new Uint8Array(32).fill(0x7f))
  is(known.slice(-4).join(' '), 'wave sausage worth title')

  const sheet = client.parseSheet(saved, list)
  const { id, words } = sheet
  is(client.sheetText(sheet), saved)
  for (const typed of [
    client.sheetLine(sheet),
    Buffer.from('\ufeff' + saved.replaceAll('\n', '\r\n'), 'utf16le'),
    `Passport: “${id.toUpperCase()}”\u00a0${words.map((word) => word.slice(0, 4)).join(', ')}`,
    `${id} ${words.map((word, i) => `${i + 1}. ${word}`).reverse().join('\n')}`,
  ]) same(client.parseSheet(typed, list), sheet)

  const line = words.join(' ')
  for (const [typed, fault, place] of [
    ['%PDF-1.7', 'not-text'],
    [' '.repeat(client.maxSheet + 1), 'too-large'],
    [`dcann-recovery-2 ${id} ${line}`, 'version'],
    [`${id.slice(0, -1)} ${line}`, 'identifier'],
    [line, 'no-identifier'],
    [`${id} ${line} zoo`, 'surplus', 25],
    [`${id} ${words.with(4, 'xyzzy').join(' ')}`, 'unknown', 5],
    [`${id} ${words.slice(0, 23).join(' ')}`, 'missing', 24],
  ]) throws(() => client.parseSheet(typed, list), { name: 'SheetError', fault, place })

  const { rotation } = (await registry.verified(id)).record
  const keyOf = (typed) => client.sheetKey({ id, words: typed }, rotation, list)
  is((await keyOf(words)).multikey, rotation[0])
  await rejects(keyOf(words.with(0, words[0] === 'zoo' ? 'able' : 'zoo')), { fault: 'wrong', place: 1 })
  const at = words.findIndex((word, i) => word !== words[i + 1])
  await rejects(keyOf(words.with(at, words[at + 1]).with(at + 1, words[at])), { fault: 'swapped', place: at + 1 })
  return { id, paper: await keyOf(words) }
}

const digests = (record) => record.strands.map((s) => s['...'])
const find = (id) => client.findPassport(id, () => registry)

/** A second device joins the passport that the command line has made, and is stolen. */
async function secondDevice({ id, paper }) {
  const phone = await deviceOf(crypto.getRandomValues(new Uint8Array(32)))
  async function change(key, edit, spare) {
    const before = await find(id)
    const draft = new client.Draft(before.record, phone.decoys, spare)
    await edit(draft)
    await registry.submit(await client.update(key, before, draft.record, draft.disclosures, { iat: registry.now() }))
    return { record: draft.record, gone: digests(before.record).filter((d) => !digests(draft.record).includes(d)) }
  }
  const joined = await change(paper, (draft) => draft.addDevice(phone.listed))
  same(joined.record.keys.map((k) => k.id), ['grant-1', 'auth-1', 'grant-2', 'auth-2'])

  const [a, b, c] = await Promise.all(['a', 'b', 'c'].map((name) =>
    client.disclose({ id: name, provider: vector.id.replace(':xz:', ':xy:'), path: name, visibility: 'granted' })))
  const history = await find(id)
  const named = await change(phone.key, (draft) => draft.addStrand(a), async (all) => client.likelyDecoy(history, all))
  same([named.record.strands.length, named.gone.length], [8, 1], 'the decoy that the caller names makes room')
  const grown = await change(phone.key, (draft) => draft.addStrand(b))
  same([grown.record.strands.length, grown.gone], [16, []], 'no digest of another key is replaced')
  const own = await change(phone.key, (draft) => draft.addStrand(c))
  ok(own.gone.length === 1 && !digests(named.record).includes(own.gone[0]), 'a decoy of its own makes room')

  const now = Date.now
  Date.now = () => now() - 3600e3
  const shown = await registry.privateStrands(id, country, phone.key).finally(() => (Date.now = now))
  same(shown.map((d) => d.text).sort(), [a, b, c].map((d) => d.text).sort())
  await rejects(registry.privateStrands(id, country, await client.generateKey()), { kind: 'forbidden' })
  await rejects(registry.privateStrands(id, 'qq', phone.key), /expected that of qq/)

  await change(phone.key, (draft) => (draft.record.rotation = [phone.key.multikey]))
  const stolen = await find(id)
  const since = Date.now() - policy.recoveryWindowSeconds * 1000
  const seqs = (key, from) => client.undoable(stolen, key.multikey, from).map((change) => change.seq)
  same([seqs(paper, since), seqs(phone.key, since), seqs(paper, Date.now() + 60e3)], [[2, 3, 4, 5], [], []])
  const { name, base } = stolen.changes[5]
  const draft = new client.Draft(base, phone.decoys)
  const next = await deviceOf(new Uint8Array(32).fill(9))
  draft.addDevice(next.listed, { after: paper.multikey })
  await registry.submit(await client.recover(paper, stolen, name, draft.record))
  const { record, undone } = await find(id)
  same([record.rotation, record.keys.map((k) => k.id), undone], [[paper.multikey, next.key.multikey], ['grant-3', 'auth-3'], [5]])
}

/** The journeys in a browser move a real passport. These are the histories that no honest registry gives. */
async function forgedMoves() {
  const [paper, phone, stranger] = await Promise.all([1, 2, 3].map(() => client.generateKey()))
  const record = { kind: 'passport', rotation: [paper.multikey, phone.multikey], keys: [], strands: [] }
  const made = await client.create(paper, 'xz', record)
  const left = await client.transfer(phone, made, 'xy', record)
  const [edited, undone] = [await client.update(phone, left, record), await client.recover(paper, left, left.head, record)]
  const entry = (op, more) => ({ time: '2027-01-01T00:00:00Z', operation: op.text, ...more })
  const arrival = async (key, from) => ({
    closed: '2027-01-05T00:00:00Z',
    arrival: (await signText(key, 'dcann-arrival+jwt', { v: 1, sub: made.id, from })).jws,
  })
  const verify = (move, ...later) => client.verifyHistory(made.id, [entry(made), entry(left, move), ...later.map((op) => entry(op))])
  const place = ({ country, to }) => [country, to]
  const arrived = await arrival(phone, 'xz')
  same(place(await verify({})), ['xz', 'xy'])
  same(place(await verify({}, undone)), ['xz', undefined])
  same(place(await verify(arrived, edited)), ['xy', undefined])
  await rejects(verify({}, edited), /is moving to xy/)
  await rejects(verify(arrived, undone), /cannot be undone/)
  await rejects(verify(await arrival(stranger, 'xz')), /no key of the rotation/)
  await rejects(verify(await arrival(phone, 'qq')), /does not follow this transfer/)
}

await forgedMoves()
await passkeyVector()
qrCodes()
await secondDevice(await sheets())
