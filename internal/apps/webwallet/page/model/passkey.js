// Passkeys, and the keys that come from them (FORMAT.md, "Keys from a passkey").
import { toBase64 } from '../../../../../registry/client/js/bytes.js'
import {
  deriveDeviceKeys, fromCryptoKeys, passportOfHandle, prfInput, userHandle,
} from '../../../../../registry/client/js/index.js'
import { Problem } from './problem.js'

/** @import { DeviceKeys, Key } from '../../../../../registry/client/js/index.js' */

/**
 * @typedef {object} Device the keys of one passkey
 * @property {string} id the passport
 * @property {ArrayBuffer} credential
 * @property {boolean} inBrowser the passkey has no PRF, so the keys are in IndexedDB
 * @property {Key} rotation
 * @property {Key} grant
 * @property {Key} auth
 * @property {CryptoKey} decoys
 */

// No server checks these signatures. The proof is the key that only the passkey can give.
const random = () => crypto.getRandomValues(new Uint8Array(32))
const extensions = () => ({ prf: { eval: { first: prfInput() } } })

/** @param {Promise<Credential | null>} asked */
async function answer(asked) {
  try {
    const credential = /** @type {PublicKeyCredential} */ (await asked)
    return { credential, prf: credential.getClientExtensionResults().prf }
  } catch (cause) {
    const declined = cause instanceof DOMException && ['NotAllowedError', 'AbortError'].includes(cause.name)
    throw new Problem(declined ? 'error.passkey.declined' : 'error.passkey.failed', {}, { cause })
  }
}

/** @param {ArrayBuffer} [id] of the one passkey that may answer */
const get = (id) =>
  answer(
    navigator.credentials.get({
      publicKey: {
        challenge: random(),
        userVerification: 'required',
        allowCredentials: id ? [{ type: 'public-key', id }] : [],
        extensions: extensions(),
      },
    }),
  )

/**
 * Makes a passkey for a passport.
 * @param {string} id
 * @param {string} name by which the browser lists it
 * @returns {Promise<Device>}
 */
export async function createPasskey(id, name) {
  const { credential, prf } = await answer(
    navigator.credentials.create({
      publicKey: {
        rp: { name },
        user: { id: userHandle(id), name, displayName: name },
        challenge: random(),
        pubKeyCredParams: [-7, -8, -257].map((alg) => ({ type: 'public-key', alg })),
        authenticatorSelection: { residentKey: 'required', requireResidentKey: true, userVerification: 'required' },
        extensions: extensions(),
      },
    }),
  )
  // Some authenticators evaluate the PRF only when they are asked again.
  const secret = prf?.results?.first ?? (prf?.enabled ? (await get(credential.rawId)).prf?.results?.first : undefined)
  const keys = await deriveDeviceKeys(secret ?? random())
  if (!secret) {
    await inDatabase('readwrite', (store) => store.put(keys, nameOf(credential.rawId)))
    navigator.storage?.persist?.().catch(() => {})
  }
  return device(id, credential.rawId, keys, !secret)
}

/**
 * Asks for a passkey. Its keys are not compared with the passport yet.
 * @param {Pick<Device, 'id' | 'credential'>} [only] the one that must answer
 * @returns {Promise<Device>}
 */
export async function usePasskey(only) {
  const { credential, prf } = await get(only?.credential)
  const { userHandle: handle } = /** @type {AuthenticatorAssertionResponse} */ (credential.response)
  const id = only?.id ?? passportOfHandle(new Uint8Array(handle ?? new ArrayBuffer(0)))
  if (!id) throw new Problem('error.passkey.foreign')
  // Stored keys come first: a passkey may have learned the PRF since it was made.
  const stored = await inDatabase('readonly', (store) => store.get(nameOf(credential.rawId))).catch(() => undefined)
  if (stored) return device(id, credential.rawId, stored, true)
  if (!prf?.results?.first) throw new Problem('error.passkey.noKeys')
  return device(id, credential.rawId, await deriveDeviceKeys(prf.results.first), false)
}

/**
 * Deletes the stored keys of a passkey, and tells the browser that the passkey is of no more use.
 * @param {Pick<Device, 'credential'>} device
 */
export async function forgetPasskey({ credential }) {
  const signal = /** @type {any} */ (PublicKeyCredential).signalUnknownCredential?.bind(PublicKeyCredential)
  await Promise.allSettled([
    inDatabase('readwrite', (store) => store.delete(nameOf(credential))),
    signal?.({ rpId: location.hostname, credentialId: nameOf(credential) }),
  ])
}

/** @param {ArrayBuffer} credential */
const nameOf = (credential) => toBase64(new Uint8Array(credential))

/**
 * @param {string} id
 * @param {ArrayBuffer} credential
 * @param {DeviceKeys} keys
 * @param {boolean} inBrowser
 */
async function device(id, credential, keys, inBrowser) {
  const [rotation, grant, auth] = await Promise.all([keys.rotation, keys.grant, keys.auth].map(fromCryptoKeys))
  return { id, credential, inBrowser, rotation, grant, auth, decoys: keys.decoys }
}

/**
 * Runs one request on the stored keys, and waits until it is on disk.
 * @param {IDBTransactionMode} mode
 * @param {(store: IDBObjectStore) => IDBRequest} act
 * @returns {Promise<any>}
 */
const inDatabase = (mode, act) =>
  new Promise((resolve, reject) => {
    const fail = () => reject(new Problem('error.passkey.noStorage'))
    const opening = indexedDB.open('dcann-wallet', 1)
    opening.onerror = fail
    opening.onupgradeneeded = () => opening.result.createObjectStore('keys')
    opening.onsuccess = () => {
      try {
        const transaction = opening.result.transaction('keys', mode, { durability: 'strict' })
        const request = act(transaction.objectStore('keys'))
        transaction.oncomplete = () => resolve(request.result)
        transaction.onabort = fail
      } catch {
        fail()
      }
      opening.result.close()
    }
  })
