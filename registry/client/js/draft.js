// The next record of a passport, before it is signed.
import { concat, fromBase64, toBase64 } from './bytes.js'

/** @import { Change, Disclosure, Passport, Proved } from './index.js' */

const limits = { rotation: 5, keys: 16, strands: 64 }

/** A list of the record has no room left. */
export class PassportFull extends Error {
  /** @param {keyof typeof limits} list */
  constructor(list) {
    super(`the passport has ${limits[list]} entries in ${list}, the most there can be: remove one first`)
    this.name = 'PassportFull'
    this.list = list
  }
}

/**
 * Edits a copy of a record. Give record and disclosures to update or recover.
 *
 * A decoy is 16 random bytes and 16 bytes of their HMAC. A draft replaces only decoys that it recognises, or those that
 * its caller names: any other digest may be a strand that the registry does not show.
 */
export class Draft {
  /** @type {Disclosure[]} of the strands that were added */
  disclosures = []
  #decoys
  #spare

  /**
   * @param {Passport} record
   * @param {CryptoKey} decoys of deriveDeviceKeys
   * @param {(digests: string[]) => Promise<string | undefined>} [spare] names one of the digests to be replaced, when
   *   the draft recognises no decoy: see likelyDecoy. Without one, the list grows
   */
  constructor(record, decoys, spare) {
    this.record = structuredClone(record)
    this.#decoys = decoys
    this.#spare = spare
  }

  get #digests() {
    return this.record.strands.map((s) => s['...'])
  }

  async #decoy(random = crypto.getRandomValues(new Uint8Array(16))) {
    return toBase64(concat(random, new Uint8Array(await crypto.subtle.sign('HMAC', this.#decoys, random), 0, 16)))
  }

  /** @param {string[]} digests */
  async #pad(digests) {
    let size = 8
    while (size < digests.length) size *= 2
    while (digests.length < size) digests.push(await this.#decoy())
    this.record.strands = digests.sort().map((digest) => ({ '...': digest }))
  }

  /** Gives a passport without digests its first decoys. */
  pad() {
    return this.#pad(this.#digests)
  }

  /**
   * Adds a strand, unless the record has it. The error is PassportFull.
   * @param {Disclosure} disclosure
   */
  async addStrand(disclosure) {
    const digests = this.#digests
    if (digests.includes(disclosure.digest)) return
    const marked = await Promise.all(digests.map((digest) => this.#decoy(fromBase64(digest).slice(0, 16))))
    const spare = digests.indexOf(digests.find((digest, i) => digest === marked[i]) ?? (await this.#spare?.(digests)) ?? '')
    if (spare < 0 && digests.length >= limits.strands) throw new PassportFull('strands')
    digests[spare < 0 ? digests.length : spare] = disclosure.digest
    await this.#pad(digests)
    this.disclosures.push(disclosure)
  }

  /**
   * Puts a decoy in the place of a strand, if the record has it.
   * @param {string} digest
   */
  async removeStrand(digest) {
    if (!this.#digests.includes(digest)) return
    await this.#pad([...this.#digests.filter((d) => d !== digest), await this.#decoy()])
    this.disclosures = this.disclosures.filter((d) => d.digest !== digest)
  }

  /**
   * Lists the Multikeys of a device, unless the record has them. Its rotation key becomes the weakest. With after,
   * all other listed keys go, and all rotation keys that are weaker than after. The error is PassportFull.
   * @param {{ rotation: string, grant: string, auth: string }} device
   * @param {{ after?: string, taken?: string[] }} [options] taken are ids that earlier keys had
   */
  addDevice(device, { after, taken = [] } = {}) {
    const { record } = this
    const ids = new Set([...taken, ...record.keys.map((k) => k.id)])
    if (after) {
      record.rotation = record.rotation.slice(0, record.rotation.indexOf(after) + 1)
      record.keys = record.keys.filter((k) => k.key === device.grant || k.key === device.auth)
    }
    if (!record.rotation.includes(device.rotation)) record.rotation.push(device.rotation)
    for (const use of /** @type {const} */ (['grant', 'auth'])) {
      let n = 1
      while (ids.has(`${use}-${n}`)) n++
      if (!record.keys.some((k) => k.key === device[use])) record.keys.push({ id: `${use}-${n}`, key: device[use], use: [use] })
    }
    for (const list of /** @type {const} */ (['rotation', 'keys']))
      if (record[list].length > limits[list]) throw new PassportFull(list)
  }
}

/**
 * One of the digests without a disclosure, at random among those that came with the operation that brought the most.
 * Replace it only when the holder has confirmed that she sees all her strands.
 * @param {Pick<Proved, 'changes'>} history
 * @param {string[]} undisclosed
 * @returns {string | undefined}
 */
export function likelyDecoy({ changes }, undisclosed) {
  const seen = new Set()
  const groups = changes.map(({ record }) => {
    const fresh = /** @type {Passport} */ (record).strands.map((s) => s['...']).filter((digest) => !seen.has(digest))
    for (const digest of fresh) seen.add(digest)
    return { size: fresh.length, left: fresh.filter((digest) => undisclosed.includes(digest)) }
  })
  const left = groups.sort((a, b) => b.size - a.size).find((group) => group.left.length > 0)?.left
  return left?.[crypto.getRandomValues(new Uint32Array(1))[0] % left.length]
}

/**
 * The changes that a key can undo, oldest first (FORMAT.md, "Recovery"). To undo one undoes all after it.
 * @param {Pick<Proved, 'changes'>} history
 * @param {string} multikey
 * @param {number} since the registry's time less its recovery window, in ms
 * @returns {Change[]}
 */
export function undoable({ changes }, multikey, since) {
  const open = changes.filter((c) => c.open)
  return open.filter(({ time, base: { rotation } }, at) => {
    const notWeaker = rotation.slice(0, rotation.indexOf(multikey) + 1)
    return time >= since && notWeaker.length > 0 && !open.slice(at).some((c) => notWeaker.includes(c.signer))
  })
}
