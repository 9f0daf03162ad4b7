// The passkeys that have opened a passport in this browser. A recovery removes their keys, but the browser would go on
// offering them.
import { fromBase64, toBase64 } from '../../../../registry/client/js/bytes.js'
import { forgetPasskey } from './passkey.js'
import { Store } from './store.js'

/** @import { Device } from './passkey.js' */
/** @import { Passport } from './passport.js' */

/**
 * Stores which passkey a rotation key belongs to.
 * @param {Device} device
 */
export function notePasskey({ id, credential, rotation }) {
  const store = new Store(id)
  store.set('passkeys', { ...store.get('passkeys'), [rotation.multikey]: toBase64(new Uint8Array(credential)) })
}

/**
 * Tells the browser to forget the passkeys that the passport no longer lists. Call it only after the holder's own
 * recovery: a passkey that a thief has removed must still raise the alarm.
 * @param {Passport} passport
 */
export async function forgetRemovedPasskeys({ id, record }) {
  const store = new Store(id)
  const passkeys = store.get('passkeys') ?? {}
  for (const [key, credential] of Object.entries(passkeys)) {
    if (record.rotation.includes(key)) continue
    await forgetPasskey({ credential: new Uint8Array(fromBase64(credential)).buffer })
    delete passkeys[key]
  }
  store.set('passkeys', passkeys)
}
