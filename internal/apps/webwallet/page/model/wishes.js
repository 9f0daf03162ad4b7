// Her wishes. They lie in her vault, so they outlast a cleared browser, and are sealed, so the vault cannot read them
// (FORMAT.md, "Sealed wishes").
import { Problem } from './problem.js'
import { addStrand, filesOf, strandOf } from './vaults.js'

/** @import { Wish } from '../../../../../registry/client/js/matching.js' */
/** @import { Session } from './session.js' */

export const [maxWishes, maxWish] = [100, 100]

const folder = 'sealed-wishes' // without a class, so no grant can cover it
const [version, block] = [1, 4096]
const utf8 = (/** @type {string} */ text) => new TextEncoder().encode(text)

/** @param {CryptoKey} secret the device's key for decoys, which signs nothing else of this length */
async function keyOf(secret) {
  const bytes = await crypto.subtle.sign('HMAC', secret, utf8('dcann-sealed-wishes-v1'))
  return crypto.subtle.importKey('raw', bytes, 'AES-GCM', false, ['encrypt', 'decrypt'])
}

/** @param {CryptoKey} secret @param {Wish[]} wishes */
export async function seal(secret, wishes) {
  const text = utf8(JSON.stringify(wishes))
  const padded = new Uint8Array(Math.ceil(text.length / block) * block).fill(0x20)
  padded.set(text)
  const iv = crypto.getRandomValues(new Uint8Array(12))
  return new Blob([Uint8Array.of(version), iv, await crypto.subtle.encrypt({ name: 'AES-GCM', iv }, await keyOf(secret), padded)])
}

/** @param {CryptoKey} secret @param {Blob} file @returns {Promise<Wish[]>} */
export async function unseal(secret, file) {
  const bytes = new Uint8Array(await file.arrayBuffer())
  if (bytes[0] > version) throw new Problem('error.newer')
  try {
    const text = await crypto.subtle.decrypt({ name: 'AES-GCM', iv: bytes.slice(1, 13) }, await keyOf(secret), bytes.slice(13))
    return JSON.parse(new TextDecoder().decode(text))
  } catch (cause) {
    throw new Problem('error.wishes.damaged', {}, { cause })
  }
}

/** Each passkey has a file of its own, since no other could open it. @param {Session} session */
const fileOf = (session) => `${session.device.auth.multikey.slice(-12)}.sealed`

/** The vault that keeps her wishes, or that would: one that she has already. @param {Session} session */
export const wishVault = (session) => (strandOf(session, folder) ?? session.strands[0]?.strand)?.provider

/** @param {Session} session @returns {Promise<Wish[]>} */
export async function readWishes(session) {
  const strand = strandOf(session, folder)
  if (!strand) return []
  try {
    const { content } = await (await filesOf(session, strand)).get(fileOf(session), { most: 32 * block })
    return await unseal(session.device.decoys, content)
  } catch (error) {
    if (/** @type {any} */ (error).status === 404) return []
    throw error
  }
}

/**
 * Reads her wishes anew, and stores what edit makes of them.
 * @param {Session} session
 * @param {(wishes: Wish[]) => Wish[]} edit
 * @param {{ provider: string, invitation?: string }} vault for the folder, if she has none yet
 */
export const changeWishes = (session, edit, { provider, invitation }) =>
  session.exclusive('wishes', async () => {
    const wishes = edit(await readWishes(session))
    if (wishes.length > maxWishes) throw new Problem('error.wishes.full', { count: maxWishes })
    const strand = strandOf(session, folder)
      ?? (await addStrand(session, { id: folder, provider, visibility: 'granted' }, invitation))
    await (await filesOf(session, strand)).put(fileOf(session), await seal(session.device.decoys, wishes))
  })

/** A day as a wish has it, by her own calendar. @param {Date} time */
export const dayOf = (time) => new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toISOString().slice(0, 10)
