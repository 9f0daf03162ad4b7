// Remembers what the holder has said about the sign of the amounts in particular files. The importer asks again if a
// file speaks against the answer for its layout, since it may be another bank's. The same file cannot be.

/** @import { Answers } from '../../../importer/index.js' */
/** @import { Store } from './store.js' */

const maxRemembered = 50

/** A larger file is not read twice for this. */
const maxBytes = 32 << 20

/**
 * Names some files by their contents, or returns undefined if they are too large.
 * @param {Blob[]} files
 */
export async function fingerprintOf(files) {
  if (files.reduce((sum, { size }) => sum + size, 0) > maxBytes) return undefined
  const digest = await crypto.subtle.digest('SHA-256', await new Blob(files).arrayBuffer())
  return new Uint32Array(digest, 0, 2).join('-')
}

/**
 * The signs that the holder has chosen for these files, by layout.
 * @param {Store} store
 * @param {string | undefined} fingerprint
 * @returns {Record<string, Answers>}
 */
export const signsFor = (store, fingerprint) => new Map(store.get('import-signs')).get(fingerprint) ?? {}

/**
 * @param {Store} store
 * @param {string | undefined} fingerprint
 * @param {Record<string, Answers>} answers by layout
 */
export function rememberSigns(store, fingerprint, answers) {
  const signs = Object.entries(answers).flatMap(([key, { sign }]) => (sign ? [[key, { sign }]] : []))
  if (!fingerprint || signs.length === 0) return

  const remembered = new Map(store.get('import-signs')).set(fingerprint, Object.fromEntries(signs))
  store.set('import-signs', [...remembered].slice(-maxRemembered))
}
