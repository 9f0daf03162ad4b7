// What the history of a passport means to its holder.
import { isHandover, sheetOf } from './passport.js'

/** @import { Change, Disclosure } from '../../../../../registry/client/js/index.js' */
/** @import { Passport } from './passport.js' */

/**
 * @typedef {object} Effect one thing that a change did
 * @property {string} kind the end of a text's key, such as strand.moved
 * @property {number} [count]
 * @property {string[]} [names] of strands
 * @property {string} [vault] their provider afterwards, or before if they were removed
 * @property {string} [from] their provider before
 */

/** @type {(a: unknown, b: unknown) => boolean} */
const same = (a, b) => JSON.stringify(a) === JSON.stringify(b)

/** @type {<T>(list: T[], others: T[]) => T[]} */
const without = (list, others) => list.filter((item) => !others.includes(item))

/** @param {Change['record']} record */
const digestsOf = (record) => ('strands' in record ? record.strands.map((s) => s['...']) : [])

/** The rotation keys of a record's devices. @param {Change['record']} record */
const devicesOf = (record) => record.rotation.slice(sheetOf(record) ? 1 : 0)

/**
 * Whether a change does more than add or remove strands.
 * @param {Change} change
 */
export const isSerious = ({ act, base, record }) =>
  act !== 'update' || !same(base.rotation, record.rotation) || !same(base.keys, record.keys)

/**
 * What a change did.
 * @param {Change} change
 * @param {Disclosure[]} known her strands, as far as they are known
 * @returns {Effect[]}
 */
export function effects(change, known) {
  const { act, base, record } = change
  /** @type {Effect[]} */
  const found = act === 'update' ? [] : [{ kind: act }]
  const before = sheetOf(base)
  if (before !== sheetOf(record) && !isHandover(change)) {
    if (newSheet(change) && (!before || record.rotation.includes(before))) found.push({ kind: 'sheet.added' })
    else if (before) found.push({ kind: 'sheet' })
  }
  const added = without(devicesOf(record), base.rotation).length
  const removed = without(devicesOf(base), record.rotation).length
  if (added > 0) found.push({ kind: 'device.added', count: added })
  if (removed > 0) found.push({ kind: 'device.removed', count: removed })
  if (added + removed === 0 && !(same(base.keys, record.keys) && same(devicesOf(base), devicesOf(record))))
    found.push({ kind: 'keys' })
  found.push(...strandEffects(base, record, known))
  return found.length > 0 ? found : [{ kind: 'nothing' }]
}

/**
 * How the strands of two records differ, with one effect for each kind and vault.
 * @param {Change['record']} base
 * @param {Change['record']} record
 * @param {Disclosure[]} known
 * @returns {Effect[]}
 */
export function strandEffects(base, record, known) {
  const [before, after] = [digestsOf(base), digestsOf(record)]
  const strands = (/** @type {string[]} */ digests) => digests.flatMap((d) => known.find((k) => k.digest === d)?.strand ?? [])
  const [came, went] = [strands(without(after, before)), strands(without(before, after))]
  /** @type {Map<string, Effect>} */
  const groups = new Map()
  /** @type {(kind: string, strand: Disclosure['strand'], from?: string) => void} */
  const add = (kind, { id, provider }, from = '') => {
    const names = [...(groups.get(kind + from + provider)?.names ?? []), id].sort()
    groups.set(kind + from + provider, { kind: `strand.${kind}`, names, vault: provider, from })
  }
  for (const strand of came) {
    const old = went.find(({ id }) => id === strand.id)
    const kind = !old ? 'added' : old.provider !== strand.provider ? 'moved' : old.path !== strand.path ? 'replaced' : 'edited'
    const published = strand.visibility === 'public' && old?.visibility !== 'public'
    if (kind !== 'edited' || !published) add(kind, strand, old?.provider)
    if (published) add('published', strand)
  }
  for (const strand of went) if (!came.some(({ id }) => id === strand.id)) add('removed', strand)
  return groups.size === 0 && before.length > 0 && !same(before, after) ? [{ kind: 'strands' }] : [...groups.values()]
}

/**
 * The key that a change has brought in as a sheet. A passkey that a thief has left in the first place is none.
 * @param {Change} change
 */
function newSheet({ seq, base, record }) {
  const sheet = sheetOf(record)
  return sheet && (seq === 0 || !base.rotation.includes(sheet)) ? sheet : undefined
}

/**
 * The keys of her first sheet, and of those that such a sheet has brought in.
 * @param {Change[]} changes
 */
export function ownSheets(changes) {
  /** @type {Set<string>} */
  const sheets = new Set()
  for (const change of changes.slice(changes[1] && isHandover(changes[1]) ? 1 : 0)) {
    const sheet = newSheet(change)
    if (sheet && (sheets.size === 0 || sheets.has(change.signer))) sheets.add(sheet)
  }
  return sheets
}

/**
 * The rotation keys that she herself has listed, each with its time: those of the set-up, her first sheet, and all that
 * such a sheet has added. A thief with one of her devices can list keys too, and a sheet of his own, but none of these.
 * @param {Change[]} changes
 */
export function ownKeys(changes) {
  /** @type {Map<string, number>} */
  const own = new Map()
  const sheets = ownSheets(changes)
  for (const change of changes) {
    const { seq, signer, base, record, time } = change
    for (const key of seq === 0 ? record.rotation : without(record.rotation, base.rotation))
      if (seq === 0 || isHandover(change) || sheets.has(signer) || sheets.has(key)) own.set(key, time)
  }
  return own
}

/**
 * The rotation keys of her devices, each with the time at which it was listed and the keys that came with it.
 * @param {Passport} passport
 */
export function devices({ record, changes }) {
  return devicesOf(record).map((rotation) => {
    const listed = changes.findLast(
      (c) => !c.undone && c.record.rotation.includes(rotation) && !c.base.rotation.includes(rotation))
    const keysOf = (/** @type {Change['record']} */ r) => r.keys.map((k) => k.key)
    const keys = listed ? without(keysOf(listed.record), keysOf(listed.base)) : keysOf(changes[0]?.record ?? record)
    return { rotation, keys, time: (listed ?? changes[0])?.time }
  })
}
