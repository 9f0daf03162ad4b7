// The operations that the recovery sheet's key signs: creating a passport, adding a device, undoing a thief's changes.
//
// Rotation keys may sign changes to the passport.
import {
  Draft,
  create,
  finishMove,
  newRecoveryKey,
  recover,
  undoable,
  update,
} from '../../../../registry/client/js/index.js'
import { grantKeyOf } from './grant-key.js'
import { awaitsRepair, commit, readPassport, send } from './passport.js'
import { Problem, isOutage } from './problem.js'
import { passportOf, readSheet } from './sheet-input.js'
import { Store } from './store.js'

/** @import { Change, Key } from '../../../../registry/client/js/index.js' */
/** @import { Redact } from '../../../../registry/client/js/move.js' */
/** @import { Host } from './host.js' */
/** @import { Device } from './passkey.js' */
/** @import { Passport } from './passport.js' */

const timeoutMs = 12_000

/**
 * Throws unless a node of the country's registry answers.
 * @param {Host} host
 * @param {string} country
 */
async function requireRegistry(host, country) {
  try {
    await host.withEachNode(() => host.registry(country).info({ signal: AbortSignal.timeout(timeoutMs) }), isOutage)
  } catch (cause) {
    if (isOutage(cause)) throw new Problem('error.registry.unavailable', {}, { cause })
    throw cause
  }
}

/**
 * Makes a passport that only its sheet owns. If the holder gives up before listDevice, it stays empty, and nothing is
 * lost.
 * @param {Host} host
 * @param {string} country
 */
export async function createPassport(host, country) {
  const [wordList] = await Promise.all([host.words(), requireRegistry(host, country)])
  const { key, words } = await newRecoveryKey(wordList)

  const when = { iat: host.registry(country).now() }
  const operation = await create(
    key,
    country,
    { kind: 'passport', rotation: [key.multikey], keys: [], strands: [] },
    [],
    when,
  )

  await send(host, country, operation)
  return { id: operation.id, key, words }
}

/**
 * Reads a sheet, and checks it against its passport. A passport between two countries is first brought to the new one,
 * because it cannot be changed before. `open` has the changes that the sheet can undo. `idCorrected` is set if a typo
 * in the sheet's identifier was corrected.
 * @param {Host} host
 * @param {string | Uint8Array} source
 * @param {Redact} redact
 */
export async function openSheet(host, source, redact) {
  const sheet = readSheet(source, await host.words())
  const { key, passport: found } = await passportOf(host, sheet)
  const { id } = found

  let passport = found
  if (passport.closed && passport.to && passport.record.rotation.includes(key.multikey)) {
    await finishMove(key, { id, from: passport.country, to: passport.to }, host.registry, redact)
    passport = await readPassport(host, id)
  }

  const open = undoableNow(host, passport, key)
  if (open.length === 0) baseFor(passport, key) // throws for a useless sheet, before a passkey is created
  return { key, passport, open, idCorrected: id !== sheet.id }
}

/**
 * The changes that a key can still undo.
 * @param {Host} host
 * @param {Passport} passport
 * @param {Key} key
 * @returns {Change[]}
 */
function undoableNow(host, passport, key) {
  if (passport.closed) return []
  const windowStart = host.registry(passport.country).now() - passport.recoveryWindowSeconds
  return undoable(passport, key.multikey, windowStart * 1000)
}

/**
 * The record that the sheet builds on. It throws if a registry would refuse that.
 * @param {Passport} passport
 * @param {Key} key
 * @param {Change} [undo]
 */
export function baseFor(passport, key, undo) {
  const record = /** @type {Passport['record']} */ (undo?.base ?? passport.record)
  if (!record.rotation.includes(key.multikey)) throw new Problem('error.sheet.removed')
  if (!undo && passport.status !== 'active') throw new Problem('error.sheet.deactivated')
  if (!undo && passport.to) throw new Problem('error.sheet.leaving')
  return record
}

/**
 * Adds a device to a passport, with one operation of the sheet's key. All changes that it does not undo become final.
 * @param {Host} host
 * @param {Key} key
 * @param {Device} device
 * @param {object} choice
 * @param {string} [choice.seen] the head of the history that the holder has reviewed
 * @param {Change} [choice.undo] the first change to undo
 * @param {boolean} [choice.alone] removes all other devices
 */
export async function listDevice(host, key, device, { seen, undo, alone }) {
  const updated = await commit(host, device.id, async (passport, when) => {
    // The sheet's signature would make readers accept the keys that the lost change has removed.
    if (!alone && passport.seq > 0 && (await awaitsRepair(host, device.id))) throw new Problem('error.repair.first')

    const nothingToUndo = !undo || passport.changes[undo.seq].undone
    const isListed = passport.record.rotation.includes(device.rotation.multikey)
    // An earlier attempt has already added the device.
    if (nothingToUndo && isListed && passport.status === 'active' && !passport.to) return undefined

    const { operation } = await signListing(host, passport, key, device, { seen, undo, alone }, when)
    return operation
  })

  const signed = updated.changes.findLast((change) => change.signer === key.multikey)
  new Store(device.id).set('seen', signed?.seq) // the holder has just gone through the history
}

/**
 * Throws if the passport has changed since the holder reviewed it.
 * @param {Host} host
 * @param {Passport} passport
 * @param {Key} key
 * @param {{ seen?: string, undo?: Change }} review as for listDevice
 */
export function requireReviewed(host, passport, key, { seen, undo }) {
  const open = undoableNow(host, passport, key)
  if (undo && !open.some((change) => change.name === undo.name)) throw new Problem('error.sheet.changed')
  if (!undo && open.length > 0 && passport.head !== seen) throw new Problem('error.sheet.changed')
}

/**
 * Signs the operation that adds a device, and returns it with its record.
 * @param {Host} host
 * @param {Passport} passport
 * @param {Key} key
 * @param {Device} device
 * @param {{ seen?: string, undo?: Change, alone?: boolean, sheet?: string }} choice as for listDevice. `sheet` is the
 *   key of a new sheet, which replaces all rotation keys
 * @param {{ iat: number }} when
 */
export async function signListing(host, passport, key, device, { seen, undo, alone, sheet }, when) {
  requireReviewed(host, passport, key, { seen, undo })

  const draft = new Draft(baseFor(passport, key, undo), device.decoys)
  const { record } = draft
  const taken = passport.changes.flatMap((change) => change.record.keys.map(({ id }) => id))
  const grant = grantKeyOf(device, record).multikey
  const deviceKeys = { rotation: device.rotation.multikey, auth: device.auth.multikey, grant }
  if (sheet) record.rotation = [sheet]
  draft.addDevice(deviceKeys, { after: sheet ?? (alone ? key.multikey : undefined), taken })
  if (record.strands.length === 0) await draft.pad() // adds decoy digests, which hide the number of strands

  const operation = undo
    ? await recover(key, passport, undo.name, record, [], when)
    : await update(key, passport, record, [], when)
  return { operation, record }
}
