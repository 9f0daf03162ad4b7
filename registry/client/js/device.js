// The keys of a device that has a passkey (FORMAT.md, "Keys from a passkey").
import { concat, fromBase32, sha256, toBase32, utf8 } from './bytes.js'
import { pairOf, pkcs8 } from './seed.js'

/**
 * No secret in it can be exported, and IndexedDB can store it. fromCryptoKeys makes a Key of each pair.
 * @typedef {object} DeviceKeys
 * @property {CryptoKeyPair} rotation
 * @property {CryptoKeyPair} grant
 * @property {CryptoKeyPair} auth
 * @property {CryptoKey} decoys marks the random digests among her strands: see Draft
 */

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
  const pem = `-----BEGIN PRIVATE KEY-----\n${btoa(String.fromCharCode(...pkcs8(rotation)))}\n-----END PRIVATE KEY-----\n`
  const marks = await sha256(utf8('dcann-decoy-v1\n' + pem))
  return {
    rotation: await pairOf(rotation),
    grant: await pairOf(grant),
    auth: await pairOf(auth),
    decoys: await crypto.subtle.importKey('raw', marks, { name: 'HMAC', hash: 'SHA-256' }, false, ['sign']),
  }
}

/**
 * Whether a text is the identifier of a record, in its one spelling.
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
  return concat([1], utf8(country), fromBase32(name.slice(1)).subarray(2), random)
}

/**
 * The passport of a passkey. It is undefined if the handle is of another program, or of a later release.
 * @param {Uint8Array} handle
 */
export function passportOfHandle(handle) {
  if (handle.length !== 51 || handle[0] !== 1) return undefined
  const id = `did:dcann:${String.fromCharCode(handle[1], handle[2])}:b${toBase32(concat([0x12, 0x20], handle.subarray(3, 35)))}`
  return isIdentifier(id) ? id : undefined
}
