// Creates a passport without a recovery sheet (FORMAT.md, "A passport without a sheet"). A throw-away key creates an
// empty passport, and then hands it over to the passkey. The pending passport is stored, so any tab can resume.
import { toBase64 } from '../../../../registry/client/js/bytes.js'
import { Draft, create, fromCryptoKeys, update } from '../../../../registry/client/js/index.js'
import { forgetPasskey, inDatabase, makePasskey, provePasskey } from './passkey.js'
import { commit, isRegistryError, readPassport, resend, send } from './passport.js'
import { Problem } from './problem.js'
import { Store } from './store.js'

/** @import { Operation } from '../../../../registry/client/js/index.js' */
/** @import { Host } from './host.js' */
/** @import { Device, UntestedPasskey } from './passkey.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} Attempt
 * @property {string} country
 * @property {CryptoKeyPair} pair the throw-away key, which cannot be exported
 * @property {Operation} create
 * @property {boolean} [signed] a handover may have reached the registry
 * @property {boolean} [dropped] the passkey was discarded, and the next try creates another
 *
 * @typedef {UntestedPasskey & Attempt} PendingPassport an empty passport and its passkey
 */

/** @type {PendingPassport | undefined} an attempt that the browser would not store. No other tab knows of it */
let inMemory

/** @param {PendingPassport | undefined} pending */
const writePending = (pending) =>
  inDatabase('readwrite', (keys) => (pending ? keys.put(pending, 'begun') : keys.delete('begun')))

/** @param {PendingPassport | undefined} pending */
async function savePending(pending) {
  try {
    await writePending(pending)
    inMemory = undefined
  } catch {
    inMemory = pending
  }
}

/** @returns {Promise<PendingPassport | undefined>} */
const loadPending = async () => inMemory ?? inDatabase('readonly', (keys) => keys.get('begun')).catch(() => undefined)

/** Deletes the throw-away key. The next beginPassport makes another passport. */
export const clearPendingPassport = () => savePending(undefined)

/**
 * Gives up an empty passport. Its passkey is deleted only if no handover to it has started.
 * @param {PendingPassport} pending
 */
const abandon = (pending) =>
  navigator.locks.request('begun', async () => {
    const stored = await loadPending() // another tab may have gone on
    if (stored?.id !== pending.id) return
    await clearPendingPassport()
    if (!stored.signed) await forgetPasskey(pending)
  })

/**
 * Whether the stored attempt still has the passkey of this one.
 * @param {PendingPassport | undefined} stored
 * @param {PendingPassport} pending
 */
function hasSamePasskey(stored, pending) {
  if (stored?.id !== pending.id || stored.dropped) return false
  return toBase64(new Uint8Array(stored.credential)) === toBase64(new Uint8Array(pending.credential))
}

/**
 * Deletes the passkey of a pending passport, unless a handover may have happened. The passport stays for the next try.
 * @param {PendingPassport} pending
 */
export const dropPasskey = (pending) =>
  navigator.locks.request('begun', async () => {
    const stored = await loadPending()
    if (!stored || !hasSamePasskey(stored, pending) || stored.signed) return
    await savePending({ ...stored, dropped: true })
    await forgetPasskey(pending)
  })

/**
 * Makes another passkey for an empty passport. It takes the place of any that has the same identifier, so the lock is
 * held during the prompt: no other tab may give the passport to a passkey meanwhile.
 * @param {PendingPassport} pending
 * @param {string} name
 */
const renewPasskey = (pending, name) =>
  navigator.locks.request('begun', async () => {
    const stored = await loadPending()
    if (stored?.id !== pending.id) throw new Problem('error.begin.stopped')
    if (!stored.dropped) return stored

    const passkey = await makePasskey(stored.id, name)
    const renewed = { ...stored, ...passkey, dropped: false }
    await savePending(renewed)
    return renewed
  })

/**
 * Marks the start of the handover, after which no tab deletes the passkey. Throws if one may have done so already.
 * @param {PendingPassport} pending
 */
const markSigned = (pending) =>
  navigator.locks.request('begun', async () => {
    if (!hasSamePasskey(await loadPending(), pending)) throw new Problem('error.begin.stopped')
    if (inMemory) inMemory.signed = true
    else await writePending({ ...pending, signed: true })
  })

/**
 * Signs the operation that creates the passport, without sending it, and then creates the passkey, which needs the
 * passport's identifier.
 * @param {Host} host
 * @param {string} country
 * @param {(id: string) => string} name of the passkey
 * @returns {Promise<PendingPassport>}
 */
async function start(host, country, name) {
  const pair = /** @type {CryptoKeyPair} */ (await crypto.subtle.generateKey('Ed25519', false, ['sign', 'verify']))
  const key = await fromCryptoKeys(pair)
  const when = { iat: host.registry(country).now() }
  const operation = await create(
    key,
    country,
    { kind: 'passport', rotation: [key.multikey], keys: [], strands: [] },
    [],
    when,
  )

  const passkey = await makePasskey(operation.id, name(operation.id))
  const pending = { ...passkey, country, pair, create: operation }
  await savePending(pending)
  return pending
}

/**
 * Creates a passkey and an empty passport, and tests the passkey. It resumes an earlier attempt, if there is one.
 * `handedOver` tells whether the handover of that attempt has reached the registry.
 * @param {Host} host
 * @param {string} country
 * @param {(id: string) => string} name of the passkey
 * @returns {Promise<{ pending: PendingPassport, device: Device, handedOver: boolean }>}
 */
export async function beginPassport(host, country, name) {
  const earlier = await loadPending()
  const resumed = earlier?.country === country && earlier.id !== new Store('settings').get('passport')
  if (earlier && !resumed) await abandon(earlier)

  let pending = resumed ? earlier : await start(host, country, name)
  if (pending.dropped) pending = await renewPasskey(pending, name(pending.id))

  try {
    if (pending.signed) await resend(host, pending.id)
    else await send(host, country, pending.create)

    let device = await provePasskey(pending)
    // Without a sheet, an unstable secret would lose the passport. So the passkey must give the same one twice.
    if (device.backedUp && !pending.expected) {
      device = await provePasskey({ ...pending, expected: device.rotation.multikey })
    }

    if (!pending.signed) return { pending, device, handedOver: false }

    const passport = await readPassport(host, pending.id)
    return { pending, device, handedOver: passport.seq > 0 }
  } catch (error) {
    const key = error instanceof Problem ? error.key : ''
    // The passkey of an earlier attempt may be deleted by now. Every retry would then look like a cancelled prompt.
    const mayBeDeleted = resumed && key.startsWith('error.passkey.')
    if (mayBeDeleted || key === 'error.passkey.unsteady') await dropPasskey(pending)

    // A registry refuses a create that is over ten minutes old.
    const expired = resumed && isRegistryError(error, 'invalid')
    if (!expired) throw error
    await abandon(pending)
    return beginPassport(host, country, name)
  }
}

/**
 * Transfers the passport to the passkey's keys, ranked below the recovery sheet if there is one. The throw-away key is
 * the strongest key and removes itself, so nobody can undo this, and that key can undo nothing later.
 * @param {Host} host
 * @param {PendingPassport} pending
 * @param {Device} device
 * @param {string} [sheet] its Multikey
 */
export async function handOver(host, pending, device, sheet) {
  await markSigned(pending)
  const after = await commit(host, pending.id, async (passport, when) => {
    if (passport.seq > 0) return undefined // it was handed over already
    const draft = new Draft({ ...passport.record, rotation: sheet ? [sheet] : [] }, device.decoys)
    draft.addDevice({ rotation: device.rotation.multikey, grant: device.grant.multikey, auth: device.auth.multikey })
    await draft.pad()
    return update(await fromCryptoKeys(pending.pair), passport, draft.record, [], when)
  })

  // Change 1 is the handover. It must come from this browser, since anyone else could have kept control of the
  // passport. It must also list this passkey, and not that of an earlier attempt.
  const { name, record } = after.changes[1]
  const sentFromHere = new Store(pending.id).get('made')?.includes(name)
  if (!sentFromHere || !record.rotation.includes(device.rotation.multikey)) {
    await clearPendingPassport()
    throw new Problem('error.begin.stopped')
  }
  if (sheet && after.record.rotation[0] !== sheet) throw new Problem('error.addSheet.another')
}

/**
 * Adds a recovery sheet's key, ranked above the passkey. The strongest key signs this, so it is final at once.
 * @param {Session} session
 * @param {string} sheet its Multikey
 */
export const addSheet = (session, sheet) =>
  session.change(({ record }) => {
    if (record.rotation[0] === sheet) return
    if (session.hasSheet) throw new Problem('error.addSheet.another')
    record.rotation.unshift(sheet)
  })
