// A passport that her passkey holds before she has a sheet (FORMAT.md, "A passport without a sheet").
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
 * An empty passport and its passkey. pair is the throw-away key, which cannot be exported. With signed, a handover may have
 * reached the registry. With dropped, the passkey is given up, and the next try makes another.
 * @typedef {Unproved & { country: string, pair: CryptoKeyPair, create: Operation, signed?: boolean, dropped?: boolean }} Begun
 */

/** @type {Begun | undefined} an attempt that the browser would not store. No other tab knows of it */
let inMemory

/** @param {Begun | undefined} begun */
const store = (begun) => inDatabase('readwrite', (keys) => (begun ? keys.put(begun, 'begun') : keys.delete('begun')))

/** @param {Begun | undefined} begun */
async function keep(begun) {
  inMemory = await store(begun).then(() => undefined, () => begun)
}

/** @returns {Promise<Begun | undefined>} */
const kept = async () => inMemory ?? inDatabase('readonly', (keys) => keys.get('begun')).catch(() => undefined)

/** Deletes the throw-away key. The next beginPassport makes another passport. */
export const endBegun = () => keep(undefined)

/**
 * Gives up an empty passport. Its passkey is deleted only if it cannot have got the passport.
 * @param {Begun} begun
 */
const abandon = (begun) =>
  navigator.locks.request('begun', async () => {
    const now = await kept() // another tab may have gone on
    if (now?.id !== begun.id) return
    await endBegun()
    if (!now.signed) await forgetPasskey(begun)
  })

/** Whether the stored attempt still has the passkey of this one. @param {Begun | undefined} now @param {Begun} begun */
const isSame = (now, begun) => now?.id === begun.id && !now.dropped &&
  toBase64(new Uint8Array(now.credential)) === toBase64(new Uint8Array(begun.credential))

/**
 * Deletes the passkey of an empty passport, unless it may have got that. The throw-away key keeps the passport for the next try.
 * @param {Begun} begun
 */
export const dropPasskey = (begun) =>
  navigator.locks.request('begun', async () => {
    const now = await kept()
    if (!now || !isSame(now, begun) || now.signed) return
    await keep({ ...now, dropped: true })
    await forgetPasskey(begun)
  })

/**
 * Makes another passkey for an empty passport. It takes the place of any that has the same identifier, so the lock is held
 * during the prompt: no other tab may give the passport to a passkey meanwhile.
 * @param {Begun} begun @param {string} name
 */
const renewPasskey = (begun, name) =>
  navigator.locks.request('begun', async () => {
    const now = await kept()
    if (now?.id !== begun.id) throw new Problem('error.begin.stopped')
    if (!now.dropped) return now
    const renewed = { ...now, ...(await makePasskey(now.id, name)), dropped: false }
    await keep(renewed)
    return renewed
  })

/**
 * From here on, no tab deletes the passkey. It throws if one may have done so already.
 * @param {Begun} begun
 */
const markSigned = (begun) =>
  navigator.locks.request('begun', async () => {
    if (!isSame(await kept(), begun)) throw new Problem('error.begin.stopped')
    if (inMemory) inMemory.signed = true
    else await store({ ...begun, signed: true })
  })

/**
 * The passkey needs the identifier, so the create is signed before the prompt. It is sent only after it.
 * @param {Host} host
 * @param {string} country
 * @param {(id: string) => string} name of the passkey
 * @returns {Promise<Begun>}
 */
async function start(host, country, name) {
  const pair = /** @type {CryptoKeyPair} */ (await crypto.subtle.generateKey('Ed25519', false, ['sign', 'verify']))
  const key = await fromCryptoKeys(pair)
  const when = { iat: host.registry(country).now() }
  const operation = await create(key, country, { kind: 'passport', rotation: [key.multikey], keys: [], strands: [] }, [], when)
  const begun = { ...(await makePasskey(operation.id, name(operation.id))), country, pair, create: operation }
  await keep(begun)
  return begun
}

/**
 * Makes a passkey and an empty passport, and proves the passkey. It goes on with an earlier attempt, if there is one.
 * given says that the handover of that attempt has reached the registry.
 * @param {Host} host
 * @param {string} country
 * @param {(id: string) => string} name of the passkey
 * @returns {Promise<{ begun: Begun, device: Device, given: boolean }>}
 */
export async function beginPassport(host, country, name) {
  const earlier = await kept()
  const resumed = earlier?.country === country && earlier.id !== new Store('settings').get('passport')
  if (earlier && !resumed) await abandon(earlier)
  let begun = resumed ? earlier : await start(host, country, name)
  if (begun.dropped) begun = await renewPasskey(begun, name(begun.id))
  try {
    await (begun.signed ? resend(host, begun.id) : send(host, country, begun.create))
    let device = await provePasskey(begun)
    // Without a sheet, nothing makes up for a secret that does not come again. So it must have come twice.
    if (device.backedUp && !begun.expected) device = await provePasskey({ ...begun, expected: device.rotation.multikey })
    return { begun, device, given: Boolean(begun.signed) && (await readPassport(host, begun.id)).seq > 0 }
  } catch (error) {
    const key = error instanceof Problem ? error.key : ''
    const expired = resumed && refused(error, 'invalid') // a registry takes no create that is over ten minutes old
    // The passkey of an earlier attempt may be deleted by now. That looks like a cancelled prompt, and would never end.
    if (key === 'error.passkey.unsteady' || (resumed && key.startsWith('error.passkey.'))) await dropPasskey(begun)
    if (!expired) throw error
    await abandon(begun)
    return beginPassport(host, country, name)
  }
}

/**
 * Gives the passport to the passkey's keys, below the sheet if there is one. The throw-away key is the first of the base and
 * leaves the rotation, so nobody can undo this, and that key can undo nothing later.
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
  // Whoever else has used the throw-away key may have kept a way back. And an earlier attempt may have listed other keys.
  const { name, record } = after.changes[1]
  if (!new Store(begun.id).get('made')?.includes(name) || !record.rotation.includes(device.rotation.multikey)) {
    await endBegun()
    throw new Problem('error.begin.stopped')
  }
  if (sheet && after.record.rotation[0] !== sheet) throw new Problem('error.addSheet.another')
}

/**
 * Puts a sheet's key before the passkey. It is an update by the first key of its base, so it undoes nothing and is final.
 * @param {Session} session
 * @param {string} sheet its Multikey
 */
export const addSheet = (session, sheet) =>
  session.change(({ record }) => {
    if (record.rotation[0] === sheet) return
    if (session.hasSheet) throw new Problem('error.addSheet.another')
    record.rotation.unshift(sheet)
  })
