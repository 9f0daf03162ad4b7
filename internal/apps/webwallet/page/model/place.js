// One place of a strand, with her session at its gate.
import { toHex } from '../../../../../registry/client/js/bytes.js'
import { sha256Of } from '../../../../../registry/client/js/digest.js'
import { Files, Refusal } from '../../../../../registry/client/js/index.js'
import { gateOf, nameOf } from './parties.js'
import { Problem } from './problem.js'
import { keepsNoDeleted } from './vaults.js'

/** @import { Item } from '../../../../../registry/client/js/files.js' */
/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Deleted, GateSession, PlaceRequest } from '../../../../../registry/client/js/session.js' */
/** @import { Session } from './session.js' */

/** @type {(error: unknown, reason: string) => boolean} */
export const refusedAs = (error, reason) => error instanceof Refusal && error.reason === reason

/** @param {unknown} error */
const isInternal = (error) => error instanceof Refusal && error.status === 500

/** The SHA-256 as listings have it. @param {Blob} content @returns {Promise<string>} */
export const digestOf = async (content) => toHex(await sha256Of(content))

/** Tells later whether a place still has the same files. @param {Item[]} files */
export const fingerprint = (files) => digestOf(new Blob(
  files.map(({ name, size, sha256, modified }) => JSON.stringify([name, size, sha256 ?? modified])).sort()))

/** What a vault needs for some files. @param {Item[]} files */
export const roomFor = (files) => ({
  files: files.length,
  bytes: files.reduce((sum, file) => sum + Math.max(file.size, 0), 0),
  largest: files.reduce((most, file) => Math.max(most, file.size), 0),
})

export class Place {
  /** @param {Session} session @param {Strand} strand */
  static async open(session, strand) {
    return new Place(strand, await gateOf(session, strand.provider), await nameOf(session, strand.provider))
  }

  /** @param {Strand} strand @param {GateSession} gate @param {string} vault the provider's name in the registry */
  constructor(strand, gate, vault) {
    this.strand = strand
    this.gate = gate
    this.vault = vault
    this.end = { provider: strand.provider, path: strand.path }
    this.files = new Files(gate, strand.path)
    this.keepsMoves = gate.gate.has('moves')
    this.keepsNoDeleted = keepsNoDeleted(gate)
  }

  /** What the gate says of the place, if it has it. */
  async state() {
    return (await this.gate.places()).find(({ id, path }) => id === this.strand.id && path === this.strand.path)
  }

  /** Tells the gate of a step of a move. An earlier gate keeps none. @param {PlaceRequest} step */
  async tell(step) {
    if (this.keepsMoves) await this.gate.place(this.strand.id, { path: this.strand.path, ...step })
  }

  /** It refuses a list that is not whole, since a move ends with a deletion. */
  async list() {
    const { files, omitted } = await this.files.list()
    if (omitted > 0) throw new Problem('error.move.omitted', { count: omitted })
    return files
  }

  /** Whether the gate says that it may have lost files: one of these is damaged, or its store has gone back. An upstream
   * without any file may not be mounted.
   * @param {Item[]} files */
  async lossy(files) {
    if (this.keepsNoDeleted && files.length === 0) return true
    return files.some((file) => file.damaged) || Boolean((await this.gate.holder()).lost?.length)
  }

  /** Its deleted files, oldest first. It is undefined if the gate does not keep or serve them. */
  async deletedFiles() {
    if (!this.keepsMoves || this.keepsNoDeleted) return undefined
    return (await this.gate.deleted()).filter(({ name, path }) => name && path === this.strand.path)
  }

  /** A listed file. One that is shorter than listed is damaged, which an earlier gate lets pass. @param {Item} file */
  async read({ name, size, sha256 }) {
    const { content } = await this.files.get(name)
    if (!sha256 && content.size < size) throw new Refusal('damaged', `${name} has ${content.size} bytes: expected ${size}`)
    return content
  }

  /**
   * Whether an earlier gate has lost a file. Such a gate answers with an internal error, as it does when its storage is down.
   * So it must serve another file, and then fail at this one again.
   * @param {unknown} error of the first attempt @param {Item} file @param {Item[]} all
   */
  async lacksOnly(error, file, all) {
    if (!isInternal(error) || this.gate.gate.has('digests')) return false
    for (const { name } of all.toSorted((a, b) => a.size - b.size).slice(0, 16))
      if (await this.files.get(name).catch(() => false)) return this.files.get(file.name).then(() => false, isInternal)
    return false
  }

  /** The SHA-256 of a listed file. It reads the file unless the gate itself stores it and knows its digest. @param {Item} file */
  async digest(file) {
    return file.sha256 && !this.keepsNoDeleted ? file.sha256 : digestOf(await this.read(file))
  }

  /** Stores a copy under its exact name. The reason damaged is left to the file that was read.
   * @param {string} name @param {Blob} content @param {{ isNew: boolean, modified?: Date }} options */
  async store(name, content, options) {
    try {
      await this.files.put(name, content, { ...options, exact: true })
    } catch (cause) {
      throw refusedAs(cause, 'damaged') ? new Problem('error.gate.damaged', {}, { cause }) : cause
    }
  }

  /** Brings the place back if it is deleted, and returns whether it has.
   * @param {(gone: Deleted) => boolean} [only] */
  async reopen(only = () => true) {
    const gone = (await this.gate.deleted()).findLast(({ name, path }) => !name && path === this.strand.path)
    if (!gone || !only(gone)) return false
    await this.gate.undelete(gone.id)
    return true
  }

  /** Ends its grants, and deletes it with its files. */
  remove() {
    return this.gate.deletePlace(this.strand)
  }
}
