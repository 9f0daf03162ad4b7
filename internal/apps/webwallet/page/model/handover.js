// Creates a passport without a recovery sheet (FORMAT.md, "A passport without a sheet"). A throw-away key creates an
// empty passport, and then hands it over to the passkey. The pending passport is stored, so any tab can resume.
import { toBase64 } from '../../../../../registry/client/js/bytes.js'
import { Draft, create, fromCryptoKeys, update } from '../../../../../registry/client/js/index.js'
import { forgetPasskey, inDatabase, makePasskey, provePasskey } from './passkey.js'
import { commit, readPassport, refused, resend, send } from './passport.js'
import { Problem } from './problem.js'
import { Store } from './store.js'

/** @import { Operation } from '../../../../../registry/client/js/index.js' */
/** @import { Host } from './host.js' */
/** @import { Device, Unproved } from './passkey.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} Attempt
 * @property {string} country
 * @property {CryptoKeyPair} pair the throw-away key, which cannot be exported
 * @property {Operation} create
 * @property {boolean} [signed] a handover may have reached the registry
 * @property {boolean} [dropped] the passkey was discarded, and the next try creates another
 *
 * @typedef {Unproved & Attempt} Begun an empty passport and its passkey
 */

/** @type {Begun | undefined} an attempt that the browser would not store. No other tab knows of it */
let inMemory

/** @param {Begun | undefined} begun */
const writePending = (begun) =>
  inDatabase('readwrite', (keys) => (begun ? keys.put(begun, 'begun') : keys.delete('begun')))

/** @param {Begun | undefined} begun */
async function savePending(begun) {
  try {
    await writePending(begun)
    inMemory = undefined
  } catch {
    inMemory = begun
  }
}

/** @returns {Promise<Begun | undefined>} */
const loadPending = async () => inMemory ?? inDatabase('readonly', (keys) => keys.get('begun')).catch(() => undefined)

/** Deletes the throw-away key. The next beginPassport makes another passport. */
export const endBegun = () => savePending(undefined)

/**
 * Gives up an empty passport. Its passkey is deleted only if it cannot have got the passport.
 * @param {Begun} begun
 */
const abandon = (begun) =>
  navigator.locks.request('begun', async () => {
    const stored = await loadPending() // another tab may have gone on
    if (stored?.id !== begun.id) return
    await endBegun()
    if (!stored.signed) await forgetPasskey(begun)
  })

/**
 * Whether the stored attempt still has the passkey of this one.
 * @param {Begun | undefined} stored
 * @param {Begun} begun
 */
function hasSamePasskey(stored, begun) {
  if (stored?.id !== begun.id || stored.dropped) return false
  return toBase64(new Uint8Array(stored.credential)) === toBase64(new Uint8Array(begun.credential))
}

/**
 * Deletes the passkey of a pending passport, unless a handover may have happened. The passport stays for the next try.
 * @param {Begun} begun
 */
export const dropPasskey = (begun) =>
  navigator.locks.request('begun', async () => {
    const stored = await loadPending()
    if (!stored || !hasSamePasskey(stored, begun) || stored.signed) return
    await savePending({ ...stored, dropped: true })
    await forgetPasskey(begun)
  })

/**
 * Makes another passkey for an empty passport. It takes the place of any that has the same identifier, so the lock is
 * held during the prompt: no other tab may give the passport to a passkey meanwhile.
 * @param {Begun} begun
 * @param {string} name
 */
const renewPasskey = (begun, name) =>
  navigator.locks.request('begun', async () => {
    const stored = await loadPending()
    if (stored?.id !== begun.id) throw new Problem('error.begin.stopped')
    if (!stored.dropped) return stored

    const passkey = await makePasskey(stored.id, name)
    const renewed = { ...stored, ...passkey, dropped: false }
    await savePending(renewed)
    return renewed
  })

/**
 * Marks the start of the handover, after which no tab deletes the passkey. Throws if one may have done so already.
 * @param {Begun} begun
 */
const markSigned = (begun) =>
  navigator.locks.request('begun', async () => {
    if (!hasSamePasskey(await loadPending(), begun)) throw new Problem('error.begin.stopped')
    if (inMemory) inMemory.signed = true
    else await writePending({ ...begun, signed: true })
  })

/**
 * Signs the operation that creates the passport, without sending it, and then creates the passkey, which needs the
 * passport's identifier.
 * @param {Host} host
 * @param {string} country
 * @param {(id: string) => string} name of the passkey
 * @returns {Promise<Begun>}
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
  const begun = { ...passkey, country, pair, create: operation }
  await savePending(begun)
  return begun
}

/**
 * Creates a passkey and an empty passport, and tests the passkey. It resumes an earlier attempt, if there is one.
 * `given` tells whether the handover of that attempt has reached the registry.
 * @param {Host} host
 * @param {string} country
 * @param {(id: string) => string} name of the passkey
 * @returns {Promise<{ begun: Begun, device: Device, given: boolean }>}
 */
export async function beginPassport(host, country, name) {
  const earlier = await loadPending()
  const resumed = earlier?.country === country && earlier.id !== new Store('settings').get('passport')
  if (earlier && !resumed) await abandon(earlier)

  let begun = resumed ? earlier : await start(host, country, name)
  if (begun.dropped) begun = await renewPasskey(begun, name(begun.id))

  try {
    if (begun.signed) await resend(host, begun.id)
    else await send(host, country, begun.create)

    let device = await provePasskey(begun)
    // Without a sheet, an unstable secret would lose the passport. So the passkey must give the same one twice.
    if (device.backedUp && !begun.expected) {
      device = await provePasskey({ ...begun, expected: device.rotation.multikey })
    }

    if (!begun.signed) return { begun, device, given: false }

    const passport = await readPassport(host, begun.id)
    return { begun, device, given: passport.seq > 0 }
  } catch (error) {
    const key = error instanceof Problem ? error.key : ''
    // The passkey of an earlier attempt may be deleted by now. Every retry would then look like a cancelled prompt.
    const mayBeDeleted = resumed && key.startsWith('error.passkey.')
    if (mayBeDeleted || key === 'error.passkey.unsteady') await dropPasskey(begun)

    const expired = resumed && refused(error, 'invalid') // a registry refuses a create that is over ten minutes old
    if (!expired) throw error
    await abandon(begun)
    return beginPassport(host, country, name)
  }
}

/**
 * Transfers the passport to the passkey's keys, ranked below the recovery sheet if there is one. The throw-away key is
 * the strongest key and removes itself, so nobody can undo this, and that key can undo nothing later.
 * @param {Host} host
 * @param {Begun} begun
 * @param {Device} device
 * @param {string} [sheet] its Multikey
 */
export async function handOver(host, begun, device, sheet) {
  await markSigned(begun)
  const after = await commit(host, begun.id, async (passport, when) => {
    if (passport.seq > 0) return undefined
    const draft = new Draft({ ...passport.record, rotation: sheet ? [sheet] : [] }, device.decoys)
    draft.addDevice({ rotation: device.rotation.multikey, grant: device.grant.multikey, auth: device.auth.multikey })
    await draft.pad()
    return update(await fromCryptoKeys(begun.pair), passport, draft.record, [], when)
  })

  // Whoever else has used the throw-away key may have kept a way back. And an earlier attempt may have listed other
  // keys.
  const { name, record } = after.changes[1]
  const sentFromHere = new Store(begun.id).get('made')?.includes(name)
  if (!sentFromHere || !record.rotation.includes(device.rotation.multikey)) {
    await endBegun()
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
