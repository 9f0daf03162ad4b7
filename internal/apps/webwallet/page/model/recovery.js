// What the key of the recovery sheet does: it makes a passport, lists a device, and undoes what a thief did.
import {
  Draft, create, finishMove, newRecoveryKey, recover, undoable, update,
} from '../../../../../registry/client/js/index.js'
import { grantKeyOf } from './grant-key.js'
import { awaitsRepair, commit, readPassport, send } from './passport.js'
import { Problem, isOutage } from './problem.js'
import { passportOf, readSheet } from './sheet-input.js'
import { Store } from './store.js'

/** @import { Change, Key } from '../../../../../registry/client/js/index.js' */
/** @import { Host } from './host.js' */
/** @import { Device } from './passkey.js' */
/** @import { Passport } from './passport.js' */

/**
 * Makes a passport that only its sheet owns. If she gives up before listDevice, it stays empty, and nothing is lost.
 * @param {Host} host
 * @param {string} country
 */
export async function createPassport(host, country) {
  const [list] = await Promise.all([
    host.words(),
    host.withEachNode(() => host.registry(country).info({ signal: AbortSignal.timeout(12_000) }), isOutage).catch((cause) => {
      throw isOutage(cause) ? new Problem('error.registry.unavailable', {}, { cause }) : cause
    }),
  ])
  const { key, words } = await newRecoveryKey(list)
  const when = { iat: host.registry(country).now() }
  const operation = await create(key, country, { kind: 'passport', rotation: [key.multikey], keys: [], strands: [] }, [], when)
  await send(host, country, operation)
  return { id: operation.id, key, words }
}

/**
 * Reads a sheet, and checks it against its passport. A passport between two countries is brought to the new one
 * first, because nothing can change it before. With mended, the number on the sheet has a mistake.
 * @param {Host} host
 * @param {string | Uint8Array} source
 */
export async function openSheet(host, source) {
  const sheet = readSheet(source, await host.words())
  const { key, passport: found } = await passportOf(host, sheet)
  const { id } = found
  let passport = found
  if (passport.closed && passport.to && passport.record.rotation.includes(key.multikey)) {
    await finishMove(key, { id, from: passport.country, to: passport.to }, host.registry)
    passport = await readPassport(host, id)
  }
  const open = undoableNow(host, passport, key)
  if (open.length === 0) baseFor(passport, key) // says now, before a passkey is made, if the sheet is of no use
  return { key, passport, open, mended: id !== sheet.id }
}

/** @type {(host: Host, passport: Passport, key: Key) => Change[]} */
const undoableNow = (host, passport, key) =>
  passport.closed
    ? []
    : undoable(passport, key.multikey, (host.registry(passport.country).now() - passport.recoveryWindowSeconds) * 1000)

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
 * Lists a device in a passport, with one operation of the sheet's key. All changes that it does not undo become final.
 * @param {Host} host
 * @param {Key} key
 * @param {Device} device
 * @param {{ seen?: string, undo?: Change, alone?: boolean }} choice seen is the head that she has looked at; undo the
 *   first change that was not hers; with alone, all other devices are taken out
 */
export async function listDevice(host, key, device, { seen, undo, alone }) {
  const own = { rotation: device.rotation.multikey, auth: device.auth.multikey }
  const after = await commit(host, device.id, async (passport, when) => {
    // The sheet's signature would make readers accept the keys that the lost change has removed.
    if (!alone && passport.seq > 0 && (await awaitsRepair(host, device.id))) throw new Problem('error.repair.first')
    const undone = !undo || passport.changes[undo.seq].undone
    if (undone && passport.record.rotation.includes(own.rotation) && passport.status === 'active' && !passport.to) return
    const open = undoableNow(host, passport, key)
    if (undo ? !open.some((c) => c.name === undo.name) : open.length > 0 && passport.head !== seen)
      throw new Problem('error.sheet.changed')
    const draft = new Draft(baseFor(passport, key, undo), device.decoys)
    const taken = passport.changes.flatMap((change) => change.record.keys.map((k) => k.id))
    const grant = grantKeyOf(device, draft.record).multikey
    draft.addDevice({ ...own, grant }, { after: alone ? key.multikey : undefined, taken })
    if (draft.record.strands.length === 0) await draft.pad()
    return undo ? recover(key, passport, undo.name, draft.record, [], when) : update(key, passport, draft.record, [], when)
  })
  const signed = after.changes.findLast((change) => change.signer === key.multikey)
  new Store(device.id).set('seen', signed?.seq) // she has just gone through the history
}
