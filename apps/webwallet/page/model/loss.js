// Detects that a registry, restored from a backup, has lost a passport's last changes. It compares the registry's
// history with the passport that this browser has stored. repair.js signs the lost changes again.
//
// A history is a list of changes. `seq` is a change's index, and `head` the name of the last change. Each change yields
// a record: `rotation` (the keys that may sign changes), other `keys`, and `strands` (the digests of data folders).

/** @import { Passport } from './passport.js' */

/** @typedef {Passport['record']} PassportRecord */

/**
 * @typedef {object} Remembered extra members of a stored passport. Earlier releases did not write them
 * @property {string[]} [names] the names of its last changes
 * @property {boolean} [hadNews] the holder had not confirmed all of its changes
 */

/**
 * @typedef {object} Loss
 * @property {Passport & Remembered} [stored] the stored passport; absent if only the host's resolver has seen the lost
 *   changes
 * @property {number} from the first seq at which the two histories may differ
 * @property {PassportRecord} backup the record that the restore brought back
 * @property {PassportRecord} wanted the record that a repair signs
 * @property {'deactivate' | 'transfer'} [end] a lost operation that must be signed after `wanted`
 * @property {boolean} resumed the holder has signed changes since the restore, which the repair must keep
 * @property {boolean} [recovered] one of those is a recovery with a sheet that the lost changes had removed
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
  const [sheet] = backup.rotation
  const recovered =
    !stored.record.rotation.includes(sheet) &&
    sinceRestore.some((change) => {
      const addsOtherKey = without(change.record.rotation, [deviceKey, ...backup.rotation]).length > 0
      return change.signer === sheet && change.record.rotation.includes(deviceKey) && !(resolverSawLoss && addsOtherKey)
    })
  const resumed = recovered || (!resolverSawLoss && [deviceKey, ...stored.record.rotation].includes(lastSigner))
  const end = lostFinalOperation(passport, stored)

  // With no newer changes to keep, the stored record is signed again.
  if (!resumed) return { stored, from, backup, wanted: stored.record, end, resumed }

  const wanted = mergeRecords(backup, stored.record, record, recovered ? sheet : undefined)
  const alreadySignedAgain = sinceRestore.some((change) =>
    sameRecord(/** @type {PassportRecord} */ (change.record), stored.record),
  )
  // No repair is needed if the newer changes repeat the lost ones.
  if (!end && !resolverSawLoss && (alreadySignedAgain || sameRecord(wanted, record))) return undefined
  return { stored, from, backup, wanted, end, resumed, recovered }
}

/**
 * The key of the sheet that a restore has brought back, if the lost changes had replaced it.
 * @type {(passport: Passport, stored: Passport & Remembered, deviceKey: string) => string | undefined}
 */
export function revivedSheet(passport, stored, deviceKey) {
  const backup = passport.changes[firstUnseen(passport, stored, deviceKey) - 1].record.rotation
  const { rotation } = stored.record
  return rotation.includes(backup[0]) || backup.includes(rotation[0]) ? undefined : backup[0]
}

/**
 * The seq after the last change that both histories have. If no stored name matches, it falls back to the last change
 * that this device signed or was added by.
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
  if (lostDestination(passport, stored)) return 'transfer'
  return undefined
}

/**
 * The destination of a move that the registry has lost, if any. The move may have been finished or only begun.
 * @type {(passport: Passport, stored?: Passport) => string | undefined}
 */
export function lostDestination(passport, stored) {
  if (!stored || passport.to) return undefined

  const transfers = passport.changes.filter((change) => change.to && !change.undone)
  const visited = [passport.id.split(':')[2], ...transfers.map((change) => change.to)]
  if (!visited.includes(stored.country)) return stored.country
  return stored.to === passport.country ? undefined : stored.to
}

/**
 * A three-way merge: applies the lost changes to a record that has changed since the restore. If its keys have changed,
 * only lost removals of keys are applied, because a recovery locks other devices out on purpose.
 * @param {PassportRecord} backup
 * @param {PassportRecord} stored
 * @param {PassportRecord} current
 * @param {string} [sheet] the key that has signed a recovery. It stays, since the lost change may be a thief's
 * @returns {PassportRecord}
 */
function mergeRecords(backup, stored, current, sheet) {
  const removed = without(backup.strands, stored.strands)
  const staying = without(current.strands, removed)
  const added = without(stored.strands, [...backup.strands, ...staying])
  // The member '...' holds a strand's digest.
  const strands = [...staying, ...added].sort((a, b) => (a['...'] < b['...'] ? -1 : 1))
  if (!sheet && sameKeys(current, backup)) return { ...stored, strands }

  const removedKeys = without(backup.rotation, stored.rotation).filter((key) => key !== sheet)
  const rotation = without(current.rotation, removedKeys)
  const keys = without(current.keys, without(backup.keys, stored.keys))
  return { ...current, rotation, keys, strands }
}
