// Creates and uses passkeys, and derives a device's keys from their PRF secret (FORMAT.md, "Keys from a passkey").
import { toBase64 } from '../../../../registry/client/js/bytes.js'
import {
  deriveDeviceKeys,
  fromCryptoKeys,
  passportOfHandle,
  prfInput,
  userHandle,
} from '../../../../registry/client/js/index.js'
import { deriveGrantKey } from './grant-key.js'
import { Problem } from './problem.js'

/** @import { DeviceKeys, Key } from '../../../../registry/client/js/index.js' */

/**
 * @typedef {object} Device the keys of one passkey
 * @property {string} id the passport
 * @property {ArrayBuffer} credential
 * @property {boolean} inBrowser the passkey has no PRF, so the keys are in IndexedDB
 * @property {boolean} backedUp the keys outlast this device: the passkey has a PRF, and says that it is backed up
 * @property {Key} rotation
 * @property {Key} grant the one to list: P-256, unless the stored keys have none. grantKeyOf gives the one that signs
 * @property {Key} grantEd25519 the one that earlier releases have listed
 * @property {Key} auth
 * @property {CryptoKey} decoys
 */

/**
 * @typedef {DeviceKeys & { grantP256?: CryptoKeyPair }} Keys those that an earlier release has stored lack grantP256
 */

/**
 * @typedef {object} UntestedPasskey a passkey that was made, and not used yet
 * @property {string} id the passport
 * @property {ArrayBuffer} credential
 * @property {string} [expected] the rotation key of the secret that it has given, if any
 */

const algorithms = [-7, -8, -257] // ES256, EdDSA, RS256
const immediateMs = 2000 // a prompt that fails sooner may never have been shown

// In the authenticator data (WebAuthn, section 6.1).
const flagsOffset = 32
const backupStateFlag = 0x10

// No server checks these signatures. The proof is the key that only the passkey can give.
const randomBytes = () => crypto.getRandomValues(new Uint8Array(32))
const extensions = () => ({ prf: { eval: { first: prfInput() } } })

/** @type {() => Promise<boolean>} */
let askForTap = async () => false

/**
 * Safari opens a prompt only right after a tap, and only one for each tap.
 * @param {() => Promise<boolean>} ask shows a button to tap, and returns whether to continue
 */
export function whenTapNeeded(ask) {
  askForTap = ask
}

let onBlocked = () => {}
let hasWorked = false // a passkey has answered on this page

/** @param {() => void} listener is called when a prompt fails as it does in an app's embedded browser */
export function whenBlocked(listener) {
  onBlocked = listener
}

/**
 * Runs one prompt. A browser that wants a tap gives the error of a cancelled prompt, but at once. So does an app's
 * embedded browser, even after a tap.
 * @param {() => Promise<Credential | null>} prompt
 * @param {boolean} [tapped] whether a tap has come since the last prompt, and still counts
 * @returns {Promise<{ credential: PublicKeyCredential, secret: Uint8Array<ArrayBuffer> }>} secret is empty without a
 *   PRF
 */
async function runPrompt(prompt, tapped = navigator.userActivation?.isActive) {
  const began = performance.now()
  try {
    const credential = /** @type {PublicKeyCredential} */ (await prompt())
    const { prf } = credential.getClientExtensionResults()
    // 1Password gives a plain array of numbers.
    const secret = new Uint8Array(/** @type {ArrayBuffer} */ (prf?.results?.first ?? []))
    hasWorked = true
    return { credential, secret }
  } catch (cause) {
    const declined = cause instanceof DOMException && ['NotAllowedError', 'AbortError'].includes(cause.name)
    const failedImmediately = performance.now() - began < immediateMs
    if (declined && !tapped && failedImmediately) {
      const retry = await askForTap()
      if (retry) return runPrompt(prompt, true)
    }

    const mayBeEmbedded = failedImmediately && !hasWorked
    if (mayBeEmbedded) onBlocked()
    const problem = new Problem(declined ? 'error.passkey.declined' : 'error.passkey.failed', {}, { cause })
    throw Object.assign(problem, { mayBeEmbedded })
  }
}

/** @param {ArrayBuffer} [id] of the one passkey that may answer */
const assertionPrompt = (id) => () =>
  navigator.credentials.get({
    publicKey: {
      challenge: randomBytes(),
      userVerification: 'required',
      allowCredentials: id ? [{ type: 'public-key', id }] : [],
      extensions: extensions(),
    },
  })

/**
 * Others could guess the keys of a short or blank secret.
 * @param {Uint8Array} secret
 */
const isUsable = (secret) => secret.length >= 32 && secret.some((byte) => byte !== 0)

/**
 * Makes a passkey for a passport. Only provePasskey gives its keys.
 * @param {string} id
 * @param {string} name by which the browser lists it
 * @returns {Promise<UntestedPasskey>}
 */
export async function makePasskey(id, name) {
  const { credential, secret } = await runPrompt(() =>
    navigator.credentials.create({
      publicKey: {
        rp: { name },
        user: { id: userHandle(id), name, displayName: name },
        challenge: randomBytes(),
        pubKeyCredParams: algorithms.map((alg) => ({ type: 'public-key', alg })),
        authenticatorSelection: { residentKey: 'required', requireResidentKey: true, userVerification: 'required' },
        extensions: extensions(),
      },
    }),
  )

  // The explicit undefined overwrites the key of an earlier passkey when this one replaces it.
  if (!isUsable(secret)) return { id, credential: credential.rawId, expected: undefined }

  const keys = await deriveDeviceKeys(secret)
  const rotation = await fromCryptoKeys(keys.rotation)
  return { id, credential: credential.rawId, expected: rotation.multikey }
}

/**
 * Uses a new passkey for the first time, and refuses one that now gives another secret. Some passkeys give a secret
 * only now, whatever they said when they were made. For one that gives none, this browser makes the keys and stores
 * them.
 * @param {UntestedPasskey} made
 * @returns {Promise<Device>}
 */
export async function provePasskey({ id, credential, expected }) {
  const answer = await runPrompt(assertionPrompt(credential), false)
  const stored = await storedKeys(credential)
  if (stored) return toDevice(id, answer.credential, stored, { inBrowser: true })

  if (!isUsable(answer.secret)) {
    const keys = await deriveKeys(randomBytes())
    await inDatabase('readwrite', (store) => store.put(keys, nameOf(credential)))
    navigator.storage?.persist?.().catch(() => {})
    return toDevice(id, answer.credential, keys, { inBrowser: true })
  }

  const keys = await deriveKeys(answer.secret)
  const proved = await toDevice(id, answer.credential, keys, { inBrowser: false })
  if (expected && proved.rotation.multikey !== expected) throw new Problem('error.passkey.unsteady')
  return proved
}

/**
 * Makes and proves a passkey for a passport that has a sheet.
 * @param {string} id
 * @param {string} name as for makePasskey
 */
export async function createPasskey(id, name) {
  const passkey = await makePasskey(id, name)
  return provePasskey(passkey).catch(async (error) => {
    await forgetPasskey(passkey)
    throw error
  })
}

/**
 * Asks for a passkey. Its keys are not compared with the passport yet.
 * @param {Pick<Device, 'id' | 'credential'>} [only] the one that must answer
 * @returns {Promise<Device>}
 */
export async function usePasskey(only) {
  const { credential, secret } = await (only ? runPrompt(assertionPrompt(only.credential)) : pickPasskey())
  const { userHandle: handle } = /** @type {AuthenticatorAssertionResponse} */ (credential.response)
  const id = only?.id ?? passportOfHandle(new Uint8Array(handle ?? new ArrayBuffer(0)))
  if (!id) throw new Problem('error.passkey.foreign')

  // Stored keys come first: a passkey may have learned the PRF since it was made.
  const stored = await storedKeys(credential.rawId)
  if (stored) return toDevice(id, credential, stored, { inBrowser: true })

  if (secret.length === 0) throw new Problem('error.passkey.noKeys')
  const keys = await deriveKeys(secret)
  return toDevice(id, credential, keys, { inBrowser: false })
}

/** Lets the holder pick any passkey. A browser reports a device without one exactly as it does a cancelled prompt. */
async function pickPasskey() {
  try {
    return await runPrompt(assertionPrompt(undefined))
  } catch (error) {
    if (error instanceof Problem && error.key === 'error.passkey.declined') error.key = 'error.passkey.missing'
    throw error
  }
}

/**
 * Deletes the stored keys of a passkey, and tells the browser that the passkey is of no more use.
 * @param {Pick<Device, 'credential'>} device
 */
export async function forgetPasskey({ credential }) {
  const signalUnknown = /** @type {any} */ (PublicKeyCredential).signalUnknownCredential?.bind(PublicKeyCredential)
  await Promise.allSettled([
    inDatabase('readwrite', (store) => store.delete(nameOf(credential))),
    signalUnknown?.({ rpId: location.hostname, credentialId: nameOf(credential) }),
  ])
}

/**
 * @param {BufferSource} secret
 * @returns {Promise<Keys>}
 */
async function deriveKeys(secret) {
  const [keys, grantP256] = await Promise.all([deriveDeviceKeys(secret), deriveGrantKey(secret)])
  return { ...keys, grantP256 }
}

/** @param {ArrayBuffer} credential */
const nameOf = (credential) => toBase64(new Uint8Array(credential))

/**
 * @param {ArrayBuffer} credential
 * @returns {Promise<Keys | undefined>}
 */
const storedKeys = (credential) =>
  inDatabase('readonly', (store) => store.get(nameOf(credential))).catch(() => undefined)

/**
 * @param {string} id
 * @param {PublicKeyCredential} credential the answer of a get
 * @param {Keys} keys
 * @param {{ inBrowser: boolean }} options
 */
async function toDevice(id, credential, keys, { inBrowser }) {
  const [rotation, grantEd25519, auth] = await Promise.all([keys.rotation, keys.grant, keys.auth].map(fromCryptoKeys))
  const grant = keys.grantP256 ? await fromCryptoKeys(keys.grantP256) : grantEd25519

  const { authenticatorData } = /** @type {AuthenticatorAssertionResponse} */ (credential.response)
  const flags = new Uint8Array(authenticatorData)[flagsOffset]
  const backedUp = !inBrowser && (flags & backupStateFlag) !== 0
  return {
    id,
    credential: credential.rawId,
    inBrowser,
    backedUp,
    rotation,
    grant,
    grantEd25519,
    auth,
    decoys: keys.decoys,
  }
}

/**
 * Runs one request on the stored keys, and waits until it is on disk.
 * @param {IDBTransactionMode} mode
 * @param {(store: IDBObjectStore) => IDBRequest} makeRequest
 * @returns {Promise<any>}
 */
export const inDatabase = (mode, makeRequest) =>
  new Promise((resolve, reject) => {
    const fail = () => reject(new Problem('error.passkey.noStorage'))
    const opening = indexedDB.open('dcann-wallet', 1)
    opening.onerror = fail
    opening.onupgradeneeded = () => opening.result.createObjectStore('keys')
    opening.onsuccess = () => {
      try {
        const transaction = opening.result.transaction('keys', mode, { durability: 'strict' })
        const request = makeRequest(transaction.objectStore('keys'))
        transaction.oncomplete = () => resolve(request.result)
        transaction.onabort = fail
      } catch {
        fail()
      }
      opening.result.close()
    }
  })
