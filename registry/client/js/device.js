// The keys of a device that has a passkey (apps/FORMAT.md, "Keys from a passkey").
import { concat, fromBase32, sha256, toBase32, utf8 } from './bytes.js'
import { pairOf, pkcs8 } from './seed.js'

/**
 * The secrets are not extractable, and IndexedDB can store them. fromCryptoKeys makes a Key of each pair.
 * @typedef {object} DeviceKeys
 * @property {CryptoKeyPair} rotation
 * @property {CryptoKeyPair} grant
 * @property {CryptoKeyPair} auth
 * @property {CryptoKey} decoys the HMAC key that identifies the decoys among the holder's strands: see Draft
 */

// A user handle has a version (1 byte), the passport's country (2) and digest (32), and random bytes (16).
const handleVersion = 1
const handleLength = 51
const multihashPrefix = [0x12, 0x20] // SHA-256, 32 bytes

/** What a wallet gives to the PRF of a passkey, as `eval.first`. */
export const prfInput = () => utf8('dcann-wallet-v1')

/**
 * @param {BufferSource} secret the result of the PRF, or 32 random bytes
 * @returns {Promise<DeviceKeys>}
 */
export async function deriveDeviceKeys(secret) {
  const material = await crypto.subtle.importKey('raw', secret, 'HKDF', false, ['deriveBits'])
  const [rotation, grant, auth] = await Promise.all(
    ['rotation', 'grant', 'auth'].map(async (use) => {
      const hkdf = { name: 'HKDF', hash: 'SHA-256', salt: prfInput(), info: utf8(use) }
      return new Uint8Array(await crypto.subtle.deriveBits(hkdf, material, 256))
    }),
  )

  // The decoy key is a hash of the rotation key in PEM form.
  const base64 = btoa(String.fromCharCode(...pkcs8(rotation)))
  const pem = `-----BEGIN PRIVATE KEY-----\n${base64}\n-----END PRIVATE KEY-----\n`
  const decoySecret = await sha256(utf8('dcann-decoy-v1\n' + pem))

  return {
    rotation: await pairOf(rotation),
    grant: await pairOf(grant),
    auth: await pairOf(auth),
    decoys: await crypto.subtle.importKey('raw', decoySecret, { name: 'HMAC', hash: 'SHA-256' }, false, ['sign']),
  }
}

/**
 * Whether a text is the canonical identifier of a record.
 * @param {string} text
 */
export const isIdentifier = (text) => /^did:dcann:[a-z]{2}:bciq[a-p][a-z2-7]{50}[aiqy]$/.test(text)

/**
 * The `user.id` of a new passkey. Its random part keeps the passkey from overwriting an earlier one.
 * @param {string} id the passport
 * @param {Uint8Array} [random] 16 bytes
 */
export function userHandle(id, random = crypto.getRandomValues(new Uint8Array(16))) {
  if (!isIdentifier(id)) throw new Error(`${id.slice(0, 80)} is not an identifier: expected did:dcann:…`)

  const [, , country, name] = id.split(':')
  const digest = fromBase32(name.slice(1)).subarray(multihashPrefix.length)
  return concat([handleVersion], utf8(country), digest, random)
}

/**
 * The passport of a passkey. It is undefined if the handle is of another program, or of a later release.
 * @param {Uint8Array} handle
 */
export function passportOfHandle(handle) {
  if (handle.length !== handleLength || handle[0] !== handleVersion) return undefined

  const country = String.fromCharCode(handle[1], handle[2])
  const digest = handle.subarray(3, 35)
  const id = `did:dcann:${country}:b${toBase32(concat(multihashPrefix, digest))}`
  return isIdentifier(id) ? id : undefined
}
