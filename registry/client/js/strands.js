// Strands and the digests that hide them (FORMAT.md, "Strands").
import { fromBase64, sha256, toBase64, toHex, utf8 } from './bytes.js'

const random = (length) => toBase64(crypto.getRandomValues(new Uint8Array(length)))

/** Hides a strand behind a fresh salt. Keep the text with the strand: nobody can make it again. */
export async function disclose(strand) {
  return readDisclosure(toBase64(utf8(JSON.stringify([random(16), strand]))))
}

/** The strand in the text of a disclosure, and its digest. */
export async function readDisclosure(text) {
  const [, strand] = JSON.parse(new TextDecoder().decode(fromBase64(text)))
  return { text, strand, digest: toBase64(await sha256(utf8(text))) }
}

/** The member strands of a new record, with random digests among those of the disclosures. */
export function padStrands(disclosures) {
  const digests = disclosures.map((d) => d.digest)
  let size = 8
  while (size < digests.length) size *= 2
  if (size > 64) throw new Error(`${digests.length} strands: expected at most 64`)
  while (digests.length < size) digests.push(random(32))
  return digests.sort().map((digest) => ({ '...': digest }))
}

/**
 * The member strands of a later record: of the digests before, only those change that must. own are the
 * disclosures that stay; added and removed are others. A digest that is none of these is random, and makes
 * room.
 */
export function changeStrands(before, { own = [], added = [], removed = [] }) {
  const gone = new Set(removed.map((d) => d.digest))
  const kept = new Set([...own, ...added].map((d) => d.digest))
  const digests = before.map((s) => s['...']).filter((digest) => !gone.has(digest))
  for (const { digest } of added) {
    if (digests.includes(digest)) continue
    const spare = digests.findIndex((d) => !kept.has(d))
    if (spare >= 0 && digests.length >= before.length) digests.splice(spare, 1)
    digests.push(digest)
  }
  return padStrands(digests.map((digest) => ({ digest })))
}

/** How events name a passport or an organisation: the subject of its identifier. */
export const subjectOf = async (id) => toHex(await sha256(utf8(id)))

/** How events name a strand of a passport: only who knows its disclosure can tell. */
export const strandSubject = async (id, disclosure) =>
  toHex(await sha256(utf8(`dcann-strand-v1\n${id}\n${disclosure.text}`)))
