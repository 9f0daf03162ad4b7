// Detects that a registry, restored from a backup, has lost a passport's last changes. It compares the registry's
// history with the passport that this browser has stored. repair.js signs the lost changes again.

/** @import { Passport } from './passport.js' */

/** @typedef {Passport['record']} PassportRecord */

/**
 * @typedef {object} Remembered what is stored beside a passport, except by earlier releases
 * @property {string[]} [names] of its last changes
 * @property {boolean} [hadNews] the holder had not confirmed all of them
 */

/**
 * @typedef {object} Loss
 * @property {Passport & Remembered} [stored] the stored passport; absent if only the host's resolver has seen the lost
 *   changes
 * @property {number} from the first seq at which the registry may have another change than this browser has seen
 * @property {PassportRecord} backup the record that the restore brought back
 * @property {PassportRecord} wanted the record that a repair signs
 * @property {'deactivate' | 'transfer'} [end] a lost operation that must be signed after that record
 * @property {boolean} resumed the holder has signed since the restore, on some device, so nothing of that is to be
 *   undone
 */

/** @type {(a: unknown, b: unknown) => boolean} */
const deepEqual = (a, b) => JSON.stringify(a) === JSON.stringify(b)

/** @type {<T>(list: T[], others: T[]) => T[]} */
const without = (list, others) => list.filter((item) => !others.some((other) => deepEqual(item, other)))

/** @type {(a: PassportRecord, b: PassportRecord) => boolean} */
const sameKeys = (a, b) => deepEqual(a.rotation, b.rotation) && deepEqual(a.keys, b.keys)

/** @type {(a: PassportRecord, b: PassportRecord) => boolean} */
export const sameRecord = (a, b) => sameKeys(a, b) && deepEqual(a.strands, b.strands)

/**
 * Whether a history lacks the last change of a stored passport.
 * @type {(passport: Passport, stored?: Passport) => boolean}
 */
export const lacksHeadOf = (passport, stored) =>
  stored?.head !== undefined && passport.changes[stored.seq]?.name !== stored.head

/**
 * Returns the loss that needs a repair, or undefined if there is none.
 * @param {Passport} passport as the registry has it now
 * @param {Loss['stored']} stored
 * @param {string} deviceKey the rotation key of this device
 * @returns {Loss | undefined}
 */
export function detectLoss(passport, stored, deviceKey) {
  const { changes, record, refused: resolverSawLoss } = passport
  if (!stored || !lacksHeadOf(passport, stored)) {
    // The host's resolver may have seen a change that this browser has not.
    if (resolverSawLoss) return { from: changes.length, backup: record, wanted: record, resumed: false }
    return undefined
  }

  const from = firstUnseen(passport, stored, deviceKey)
  const backup = /** @type {PassportRecord} */ (changes[from - 1].record)
  const sinceRestore = changes.slice(from).filter((change) => !change.undone)
  const lastSigner = sinceRestore.at(-1)?.signer ?? ''
  const resumed = !resolverSawLoss && [deviceKey, ...stored.record.rotation].includes(lastSigner)
  const end = lostFinalOperation(passport, stored)
  if (!resumed) return { stored, from, backup, wanted: stored.record, end, resumed }

  const wanted = mergeRecords(backup, stored.record, record)
  const alreadySignedAgain = sinceRestore.some((change) =>
    sameRecord(/** @type {PassportRecord} */ (change.record), stored.record),
  )
  if (!end && (alreadySignedAgain || sameRecord(wanted, record))) return undefined
  return { stored, from, backup, wanted, end, resumed }
}

/**
 * The seq after the last change that both histories have. Without stored names, that is taken to be this device's last
 * one.
 * @type {(passport: Passport, stored: Passport & Remembered, deviceKey: string) => number}
 */
export function firstUnseen({ changes }, { names = [], seq }, deviceKey) {
  const earlier = changes.slice(0, seq)
  const changeAddingDevice = earlier.find((change) => change.record.rotation.includes(deviceKey))
  const lastCommonChange =
    earlier.findLast((change) => names.includes(change.name)) ??
    earlier.findLast((change) => change.signer === deviceKey || change === changeAddingDevice)
  return (lastCommonChange?.seq ?? 0) + 1
}

/**
 * The deactivation or transfer that the registry has lost, if any.
 * @type {(passport: Passport, stored: Passport) => Loss['end']}
 */
function lostFinalOperation(passport, stored) {
  if (stored.status === 'deactivated' && passport.status === 'active') return 'deactivate'
  if (stored.to && !passport.to && stored.to !== passport.country) return 'transfer'
  return undefined
}

/**
 * A three-way merge: applies the lost changes to a record that has changed since the restore. If its keys have changed,
 * no key is added, because a recovery locks other devices out on purpose.
 * @type {(backup: PassportRecord, stored: PassportRecord, current: PassportRecord) => PassportRecord}
 */
function mergeRecords(backup, stored, current) {
  const removed = without(backup.strands, stored.strands)
  const staying = without(current.strands, removed)
  const added = without(stored.strands, [...backup.strands, ...staying])
  const strands = [...staying, ...added].sort((a, b) => (a['...'] < b['...'] ? -1 : 1))
  if (sameKeys(current, backup)) return { ...stored, strands }

  const rotation = without(current.rotation, without(backup.rotation, stored.rotation))
  const keys = without(current.keys, without(backup.keys, stored.keys))
  return { ...current, rotation, keys, strands }
}
