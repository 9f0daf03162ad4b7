// The holder's wishes, by which offers are ranked. They are stored in the vault, so they outlast a cleared browser, and
// encrypted, so the vault cannot read them (FORMAT.md, "Sealed wishes").
//
// A strand is one of the holder's data folders.
import { Problem } from './problem.js'
import { addStrand, filesOf, strandOf } from './vaults.js'

/** @import { Wish } from '../../../../registry/client/js/matching.js' */
/** @import { Session } from './session.js' */

export const maxWishes = 100
export const maxWishLength = 100

const strandId = 'sealed-wishes' // without a class, so no grant can cover it
const version = 1
const ivLength = 12
const blockSize = 4096 // the text is padded with spaces to a multiple of this, to hide its length
const space = 0x20
const maxFileBytes = 32 * blockSize

const utf8 = (/** @type {string} */ text) => new TextEncoder().encode(text)

/** @param {CryptoKey} secret the device's key for decoys, which signs nothing else of this length */
async function keyOf(secret) {
  const bytes = await crypto.subtle.sign('HMAC', secret, utf8('dcann-sealed-wishes-v1'))
  return crypto.subtle.importKey('raw', bytes, 'AES-GCM', false, ['encrypt', 'decrypt'])
}

/**
 * Encrypts wishes. The file has a version byte, the IV, and the ciphertext.
 * @param {CryptoKey} secret
 * @param {Wish[]} wishes
 */
export async function seal(secret, wishes) {
  const text = utf8(JSON.stringify(wishes))
  const padded = new Uint8Array(Math.ceil(text.length / blockSize) * blockSize).fill(space)
  padded.set(text)

  const iv = crypto.getRandomValues(new Uint8Array(ivLength))
  const key = await keyOf(secret)
  const ciphertext = await crypto.subtle.encrypt({ name: 'AES-GCM', iv }, key, padded)
  return new Blob([Uint8Array.of(version), iv, ciphertext])
}

/**
 * @param {CryptoKey} secret
 * @param {Blob} file
 * @returns {Promise<Wish[]>}
 */
export async function unseal(secret, file) {
  const bytes = new Uint8Array(await file.arrayBuffer())
  if (bytes[0] > version) throw new Problem('error.newer')

  const iv = bytes.slice(1, 1 + ivLength)
  const ciphertext = bytes.slice(1 + ivLength)
  try {
    const key = await keyOf(secret)
    const text = await crypto.subtle.decrypt({ name: 'AES-GCM', iv }, key, ciphertext)
    return JSON.parse(new TextDecoder().decode(text))
  } catch (cause) {
    throw new Problem('error.wishes.damaged', {}, { cause })
  }
}

/**
 * Each passkey has a file of its own, since no other could open it.
 * @param {Session} session
 */
const fileOf = (session) => `${session.device.auth.multikey.slice(-12)}.sealed`

/**
 * The vault that stores the wishes. If there are none yet, the vault of the first strand.
 * @param {Session} session
 */
export const wishVault = (session) => (strandOf(session, strandId) ?? session.strands[0]?.strand)?.provider

/**
 * @param {Session} session
 * @returns {Promise<Wish[]>}
 */
export async function readWishes(session) {
  const strand = strandOf(session, strandId)
  if (!strand) return []
  try {
    const files = await filesOf(session, strand)
    const { content } = await files.get(fileOf(session), { most: maxFileBytes })
    return await unseal(session.device.decoys, content)
  } catch (error) {
    if (/** @type {any} */ (error).status === 404) return []
    throw error
  }
}

/**
 * Reads the wishes, applies `edit`, and stores the result.
 * @param {Session} session
 * @param {(wishes: Wish[]) => Wish[]} edit
 * @param {{ provider: string, invitation?: string }} vault for the strand, if the holder has none yet
 */
export const changeWishes = (session, edit, { provider, invitation }) =>
  session.exclusive('wishes', async () => {
    const wishes = edit(await readWishes(session))
    if (wishes.length > maxWishes) throw new Problem('error.wishes.full', { count: maxWishes })

    let strand = strandOf(session, strandId)
    if (!strand) strand = await addStrand(session, { id: strandId, provider, visibility: 'granted' }, invitation)

    const files = await filesOf(session, strand)
    const sealed = await seal(session.device.decoys, wishes)
    await files.put(fileOf(session), sealed)
  })

/**
 * The local date as YYYY-MM-DD.
 * @param {Date} time
 */
export function dayOf(time) {
  const local = new Date(time.getTime() - time.getTimezoneOffset() * 60_000)
  return local.toISOString().slice(0, 10)
}
