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
 * A record lists the digests of its strands (data sets), padded with decoys that hide their number.
 * A decoy is 16 random bytes and 16 bytes of their HMAC. A draft replaces only decoys that it recognises, or those that
 * its caller names: any other digest may be a strand that the registry does not show.
 */
export class Draft {
  /** @type {Disclosure[]} of the strands that were added */
  disclosures = []
  #decoyKey
  #chooseDecoy

  /**
   * @param {Passport} record
   * @param {CryptoKey} decoys of deriveDeviceKeys
   * @param {(digests: string[]) => Promise<string | undefined>} [spare] names one of the digests to be replaced, when
   *   the draft recognises no decoy: see likelyDecoy. Without one, the list grows
   */
  constructor(record, decoys, spare) {
    this.record = structuredClone(record)
    this.#decoyKey = decoys
    this.#chooseDecoy = spare
  }

  get #digests() {
    return this.record.strands.map((strand) => strand['...'])
  }

  async #makeDecoy(random = crypto.getRandomValues(new Uint8Array(16))) {
    const mac = await crypto.subtle.sign('HMAC', this.#decoyKey, random)
    return toBase64(concat(random, new Uint8Array(mac, 0, 16)))
  }

  /**
   * The index of a decoy, or -1.
   * @param {string[]} digests
   */
  async #findDecoy(digests) {
    const recomputed = await Promise.all(digests.map((digest) => this.#makeDecoy(fromBase64(digest).slice(0, 16))))
    const index = digests.findIndex((digest, i) => digest === recomputed[i])
    if (index >= 0) return index

    const spare = await this.#chooseDecoy?.(digests)
    return digests.indexOf(spare ?? '')
  }

  /**
   * Stores the digests, padded with decoys to a power of two.
   * @param {string[]} digests
   */
  async #pad(digests) {
    let size = 8
    while (size < digests.length) size *= 2
    while (digests.length < size) digests.push(await this.#makeDecoy())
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

    const index = await this.#findDecoy(digests)
    if (index >= 0) digests[index] = disclosure.digest
    else if (digests.length < limits.strands) digests.push(disclosure.digest)
    else throw new PassportFull('strands')

    await this.#pad(digests)
    this.disclosures.push(disclosure)
  }

  /**
   * Puts a decoy in the place of a strand, if the record has it.
   * @param {string} digest
   */
  async removeStrand(digest) {
    if (!this.#digests.includes(digest)) return

    const others = this.#digests.filter((other) => other !== digest)
    await this.#pad([...others, await this.#makeDecoy()])
    this.disclosures = this.disclosures.filter((disclosure) => disclosure.digest !== digest)
  }

  /**
   * Adds the Multikeys of a device, unless the record has them. Its rotation key becomes the weakest. With `after`,
   * it removes all other listed keys, and all rotation keys that are weaker than `after`. The error is PassportFull.
   * @param {{ rotation: string, grant: string, auth: string }} device
   * @param {{ after?: string, taken?: string[] }} [options] taken are ids that earlier keys had
   */
  addDevice(device, { after, taken = [] } = {}) {
    const { record } = this
    const usedIds = new Set([...taken, ...record.keys.map((listed) => listed.id)])
    if (after) {
      record.rotation = record.rotation.slice(0, record.rotation.indexOf(after) + 1)
      record.keys = record.keys.filter((listed) => listed.key === device.grant || listed.key === device.auth)
    }

    if (!record.rotation.includes(device.rotation)) record.rotation.push(device.rotation)
    for (const use of /** @type {const} */ (['grant', 'auth'])) {
      if (record.keys.some(({ key }) => key === device[use])) continue
      let n = 1
      while (usedIds.has(`${use}-${n}`)) n++
      record.keys.push({ id: `${use}-${n}`, key: device[use], use: [use] })
    }

    for (const list of /** @type {const} */ (['rotation', 'keys'])) {
      if (record[list].length > limits[list]) throw new PassportFull(list)
    }
  }
}

/**
 * Guesses a decoy: a random undisclosed digest from the operation that added the most digests.
 * Replace it only when the holder has confirmed that she sees all her strands.
 * @param {Pick<Proved, 'changes'>} history
 * @param {string[]} undisclosed
 * @returns {string | undefined}
 */
export function likelyDecoy({ changes }, undisclosed) {
  const seen = new Set()
  const groups = changes.map(({ record }) => {
    const { strands } = /** @type {Passport} */ (record)
    const newDigests = strands.map((strand) => strand['...']).filter((digest) => !seen.has(digest))
    for (const digest of newDigests) seen.add(digest)
    return { size: newDigests.length, candidates: newDigests.filter((digest) => undisclosed.includes(digest)) }
  })

  groups.sort((a, b) => b.size - a.size)
  const largest = groups.find((group) => group.candidates.length > 0)
  if (!largest) return undefined

  const [random] = crypto.getRandomValues(new Uint32Array(1))
  return largest.candidates[random % largest.candidates.length]
}

/**
 * The changes that a key can undo, oldest first (FORMAT.md, "Recovery"). To undo one undoes all after it.
 * @param {Pick<Proved, 'changes'>} history
 * @param {string} multikey
 * @param {number} since the registry's time less its recovery window, in ms
 * @returns {Change[]}
 */
export function undoable({ changes }, multikey, since) {
  // An open change is one that a recovery may name.
  const open = changes.filter((change) => change.open)
  return open.filter(({ time, base: { rotation } }, at) => {
    const rank = rotation.indexOf(multikey) // 0 is the strongest
    if (rank < 0) return false

    const atLeastAsStrong = rotation.slice(0, rank + 1)
    const onlyWeakerSigners = open.slice(at).every(({ signer }) => !atLeastAsStrong.includes(signer))
    return time >= since && onlyWeakerSigners
  })
}
