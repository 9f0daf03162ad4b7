// Interprets a passport's history: what each change did, and which keys the holder has added. A record's rotation keys
// are ordered by strength: first the recovery sheet, if there is one, and then the devices. In a change, `base` is the
// record before, `record` the one after, and `act` the kind of operation.
//
// A strand is one of the holder's data folders. The passport lists only a strand's digest; its disclosure has the
// details.
import { isHandover, sheetOf } from './passport.js'

/** @import { Change, Disclosure } from '../../../../registry/client/js/index.js' */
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
const deepEqual = (a, b) => JSON.stringify(a) === JSON.stringify(b)

/** @type {<T>(list: T[], others: T[]) => T[]} */
const without = (list, others) => list.filter((item) => !others.includes(item))

/**
 * The digests that stand for a record's strands.
 * @param {Change['record']} record
 */
const digestsOf = (record) => ('strands' in record ? record.strands.map((entry) => entry['...']) : [])

/**
 * The rotation keys of a record's devices.
 * @param {Change['record']} record
 */
const devicesOf = (record) => record.rotation.slice(sheetOf(record) ? 1 : 0)

/**
 * Whether a change does more than add or remove strands.
 * @param {Change} change
 */
export const isSerious = ({ act, base, record }) =>
  act !== 'update' || !deepEqual(base.rotation, record.rotation) || !deepEqual(base.keys, record.keys)

/**
 * Whether the last serious change has reopened a closed passport.
 * @param {Pick<Passport, 'changes'>} passport
 */
export function wasJustReopened({ changes }) {
  const last = changes.findLast(isSerious)
  return last?.act === 'recover' && changes[last.seq - 1].act === 'deactivate'
}

/**
 * What a change did.
 * @param {Change} change
 * @param {Disclosure[]} known the holder's strands, as far as they are known
 * @returns {Effect[]}
 */
export function effects(change, known) {
  const { act, base, record } = change
  /** @type {Effect[]} */
  const found = act === 'update' ? [] : [{ kind: act }]

  const before = sheetOf(base)
  if (before !== sheetOf(record) && !isHandover(change)) {
    const kind = kindOfSheetChange(change, before)
    if (kind) found.push({ kind })
  }

  const added = without(devicesOf(record), base.rotation).length
  const removed = without(devicesOf(base), record.rotation).length
  if (added > 0) found.push({ kind: 'device.added', count: added })
  if (removed > 0) found.push({ kind: 'device.removed', count: removed })

  const keysChanged = !deepEqual(base.keys, record.keys) || !deepEqual(devicesOf(base), devicesOf(record))
  const isExplained = added > 0 || removed > 0 || found.some(({ kind }) => kind === 'sheet.outranked')
  if (keysChanged && !isExplained) found.push({ kind: 'keys' })

  found.push(...strandEffects(base, record, known))
  return found.length > 0 ? found : [{ kind: 'nothing' }]
}

/**
 * What a change did that has put another key, or none, in the place of the sheet.
 * @param {Change} change
 * @param {string} [before] the key of the sheet before
 */
function kindOfSheetChange(change, before) {
  if (!newSheet(change)) return before ? 'sheet' : undefined // removed, or moved down
  if (!before) return 'sheet.added'
  if (!change.record.rotation.includes(before)) return 'sheet.replaced'
  // A passkey that is the first key adds the first sheet in this way.
  return change.signer === before ? 'sheet.added' : 'sheet.outranked'
}

/**
 * How the strands of two records differ, with one effect for each kind and vault.
 * @param {Change['record']} base
 * @param {Change['record']} record
 * @param {Disclosure[]} known
 * @returns {Effect[]}
 */
export function strandEffects(base, record, known) {
  const before = digestsOf(base)
  const after = digestsOf(record)
  const added = lookUpStrands(without(after, before), known)
  const removed = lookUpStrands(without(before, after), known)

  /** @type {Map<string, Effect>} */
  const groups = new Map()
  /** @type {(kind: string, strand: Disclosure['strand'], from?: string) => void} */
  const add = (kind, { id, provider }, from = '') => {
    const key = kind + from + provider
    const names = [...(groups.get(key)?.names ?? []), id].sort()
    groups.set(key, { kind: `strand.${kind}`, names, vault: provider, from })
  }

  for (const strand of added) {
    const old = removed.find(({ id }) => id === strand.id)
    const kind = kindOfChange(old, strand)
    const published = strand.visibility === 'public' && old?.visibility !== 'public'
    // An edit that makes a strand public is reported only as "published".
    if (kind !== 'edited' || !published) add(kind, strand, old?.provider)
    if (published) add('published', strand)
  }

  for (const strand of removed) {
    if (!added.some(({ id }) => id === strand.id)) add('removed', strand)
  }

  const onlyUnknownChanged = groups.size === 0 && before.length > 0 && !deepEqual(before, after)
  return onlyUnknownChanged ? [{ kind: 'strands' }] : [...groups.values()]
}

/**
 * The strands of some digests. Unknown ones are skipped.
 * @param {string[]} digests
 * @param {Disclosure[]} known
 */
function lookUpStrands(digests, known) {
  return digests.flatMap((digest) => known.find((disclosure) => disclosure.digest === digest)?.strand ?? [])
}

/**
 * @param {Disclosure['strand'] | undefined} old
 * @param {Disclosure['strand']} strand
 */
function kindOfChange(old, strand) {
  if (!old) return 'added'
  if (old.provider !== strand.provider) return 'moved'
  if (old.path !== strand.path) return 'replaced'
  return 'edited'
}

/**
 * The key that a change has added as a recovery sheet, if any. An existing key that has only moved up to the first
 * place does not count.
 * @param {Change} change
 */
function newSheet({ seq, base, record }) {
  const sheet = sheetOf(record)
  if (!sheet) return undefined
  const isNew = seq === 0 || !base.rotation.includes(sheet)
  return isNew ? sheet : undefined
}

/**
 * The rotation keys that outrank the recovery sheet, which is the oldest sheet that the passport still has.
 * @param {Pick<Passport, 'record' | 'changes'>} passport
 */
export function keysAboveSheet({ record: { rotation }, changes }) {
  const sheet = changes.map(newSheet).find((key) => key && rotation.includes(key))
  return sheet ? rotation.slice(0, rotation.indexOf(sheet)) : []
}

/**
 * The keys of the trusted recovery sheets: the first one, and each one that a trusted sheet has added. A device can
 * replace a lost sheet, so a sheet also counts if it is the holder's key, or has added that key.
 * @param {Change[]} changes
 * @param {string} [heldKey] a rotation key that the holder is using
 */
export function trustedSheets(changes, heldKey = '') {
  const addedBy = changes.find((change) => change.record.rotation.includes(heldKey))?.signer

  /** @type {Set<string>} */
  const sheets = new Set()
  const start = changes[1] && isHandover(changes[1]) ? 1 : 0 // the throw-away key is no sheet
  for (const change of changes.slice(start)) {
    const sheet = newSheet(change)
    if (!sheet) continue
    if (sheets.size === 0 || sheets.has(change.signer) || [heldKey, addedBy].includes(sheet)) sheets.add(sheet)
  }
  return sheets
}

/**
 * The rotation keys that only the holder can have added, each with its time: those of the set-up, the trusted sheets,
 * and all that such a sheet has added. A thief with a stolen device can add keys too, but none of these.
 * @param {Change[]} changes
 * @param {string} [heldKey] as for trustedSheets
 */
export function trustedKeys(changes, heldKey) {
  /** @type {Map<string, number>} */
  const addedAtByKey = new Map()
  const sheets = trustedSheets(changes, heldKey)
  for (const change of changes) {
    const { seq, signer, base, record, time } = change
    const added = seq === 0 ? record.rotation : without(record.rotation, base.rotation)
    const isTrusted = seq === 0 || isHandover(change) || sheets.has(signer)
    for (const key of added) {
      if (isTrusted || sheets.has(key)) addedAtByKey.set(key, time)
    }
  }
  return addedAtByKey
}

/** @param {Change['record']} record */
const keysOf = (record) => record.keys.map(({ key }) => key)

/**
 * The rotation keys of the holder's devices, each with the time at which it was listed and the keys that came with it.
 * @param {Passport} passport
 */
export function devices({ record, changes }) {
  const belowSheet = devicesOf(record).slice(keysAboveSheet({ record, changes }).length)
  return belowSheet.map((rotation) => {
    const addedBy = changes.findLast(
      (change) =>
        !change.undone && change.record.rotation.includes(rotation) && !change.base.rotation.includes(rotation),
    )
    if (!addedBy) return { rotation, keys: keysOf(changes[0]?.record ?? record), time: changes[0]?.time }

    const keys = without(keysOf(addedBy.record), keysOf(addedBy.base))
    return { rotation, keys, time: addedBy.time }
  })
}
