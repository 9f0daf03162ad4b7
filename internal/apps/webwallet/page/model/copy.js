// Copies the files of a strand from its old place to its new one. It can be interrupted, and both places may change meanwhile.
import { sha256, toHex } from '../../../../../registry/client/js/bytes.js'
import { Refusal } from '../../../../../registry/client/js/index.js'
import { Problem } from './problem.js'
import { filesOf } from './vaults.js'

/** @import { Files, Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Progress } from './move-vault.js' */
/** @import { Session } from './session.js' */

/** @typedef {{ etag?: string, digest: string }} Version The ETag saves reading a file again. */

/** A move ends with the deletion of the old place, so a list that is not whole is refused. @param {Files} place */
export async function wholeList(place) {
  const { files, omitted } = await place.list()
  if (omitted > 0) throw new Problem('error.move.omitted', { count: omitted })
  return files
}

export class Transfer {
  /** @type {string[]} the names that the old place's versions got, of files that have changed at both */
  conflicts = []
  /** @type {Map<string, Version>} what each file was at the old place when it was copied */
  #copied
  #save
  #source
  #target
  #progress

  /** @param {Session} session @param {Strand} old @param {Strand} strand @param {Progress} progress */
  static async open(session, old, strand, progress) {
    return new Transfer(session, old, strand, await Promise.all([filesOf(session, old), filesOf(session, strand)]), progress)
  }

  /** @param {Session} session @param {Strand} old @param {Strand} strand @param {Files[]} places @param {Progress} progress */
  constructor({ store }, old, strand, [source, target], progress) {
    this.old = old
    this.strand = strand
    this.#source = source
    this.#target = target
    this.#progress = progress
    this.#copied = new Map(store.get(`copied/${old.id}`))
    this.#save = () => store.set(`copied/${old.id}`, [...this.#copied])
  }

  /** Gives the new place the files of the old one, before the swap. A needless copy would count for her quota. */
  async copyAll() {
    const files = await wholeList(this.#source)
    const left = new Set((await this.#target.list()).files.map((file) => file.name))
    try {
      for (const [at, { name }] of files.entries()) {
        this.#progress('copy', { folder: this.old.id, at: at + 1, of: files.length })
        const old = left.delete(name) && (await versionAt(this.#source, name, this.#copied.get(name)))
        if (old && old.digest === (await versionAt(this.#target, name))?.digest) this.#copied.set(name, old)
        else await this.#copy(name, name)
        if (at % Math.ceil(files.length / 100) === 0) this.#save() // a closed tab runs no finally
      }
      for (const name of left) {
        const was = this.#copied.get(name) // she has deleted it since an earlier attempt
        if (was && was.digest === (await versionAt(this.#target, name))?.digest) await this.#target.delete(name)
        this.#copied.delete(name)
      }
    } finally {
      this.#save()
    }
  }

  /** Copies what has changed at the old place since copyAll. What she has done at the new place since the swap stays. */
  async copyChanges() {
    for (const { name } of await wholeList(this.#source)) {
      const was = this.#copied.get(name)
      const old = await versionAt(this.#source, name, was)
      if (!old || old.digest === was?.digest) continue
      const there = await versionAt(this.#target, name)
      if (!there || there.digest === was?.digest) await this.#copy(name, name)
      else if (there.digest !== old.digest) {
        const other = `${name}.conflict-${old.digest.slice(0, 8)}`
        await this.#copy(name, other)
        this.conflicts.push(other)
      }
      this.#save()
    }
  }

  /** @param {string} name @param {string} as */
  async #copy(name, as) {
    const { content, etag } = await this.#source.get(name)
    await this.#target.put(as, content, { exact: true })
    this.#copied.set(name, { etag, digest: await digestOf(content) })
  }
}

/**
 * The version of a file, if there is one. It reads the content unless that still has the ETag of known.
 * @param {Files} place
 * @param {string} name
 * @param {Version} [known]
 * @returns {Promise<Version | undefined>}
 */
async function versionAt(place, name, known) {
  try {
    if (known?.etag && known.etag === (await place.etag(name))) return known
    const { content, etag } = await place.get(name)
    return { etag, digest: await digestOf(content) }
  } catch (error) {
    if (error instanceof Refusal && error.reason === 'not-found') return undefined
    throw error
  }
}

/** A hash of the hashes of its parts, because WebCrypto needs all that it hashes in memory. @param {Blob} content */
async function digestOf(content) {
  const part = 16 << 20
  const hashes = []
  for (let at = 0; at < content.size; at += part) hashes.push(...(await sha256(await content.slice(at, at + part).arrayBuffer())))
  return toHex(await sha256(new Uint8Array(hashes))).slice(0, 32)
}
