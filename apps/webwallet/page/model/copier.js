// Copies the files of a strand from its place at one vault to its place at another (FORMAT.md, "Moving a strand"). "The
// swap" is the change of the passport that replaces the source by the target: before it the holder writes to the
// source, and after it to the target. apps/holder/move_files.go has the same in Go.
//
// A strand is one of the holder's data folders, and a place is its storage at one vault.
import { sha256, toHex } from '../../../../registry/client/js/bytes.js'
import { digestOf, Place, refusedAs } from './place.js'
import { Problem } from './problem.js'

/** @import { Item } from '../../../../registry/client/js/files.js' */
/** @import { Deleted } from '../../../../registry/client/js/session.js' */

/**
 * @typedef {Pick<Place, 'list' | 'lossy' | 'read' | 'digest' | 'hasLostFile'>} Source a place, or a strand in the
 *   holder's copy
 * @typedef {{ sha256?: string, digest?: string }} Version what a file was when it was copied. Earlier wallets noted
 *   digest
 * @typedef {(step: string, parameters?: Record<string, unknown>) => void} Progress
 *
 * @typedef {object} Findings The files to report after a move, each as FOLDER/NAME.
 * @property {Set<string>} conflicts the names under which differing versions were saved
 * @property {Set<string>} spared copies that stay, since the source may have lost their files
 * @property {Set<string>} again copied once more, since the target no longer had them
 * @property {Set<string>} left not copied, and still in the old vault's storage
 */

/** Bounds the copying from a place that cannot be frozen, and keeps changing. */
export const maxPasses = 5

/** Stands for the digest of a file at the target that is damaged. */
const damagedDigest = 'unreadable'

/** Stands for the noted digest of a file that was damaged at the source. */
const neverCopied = 'none'

/** @returns {Findings} */
export const noFindings = () => ({ conflicts: new Set(), spared: new Set(), again: new Set(), left: new Set() })

/** @type {(name: string, digest: string) => string} */
const conflictName = (name, digest) => `${name}.conflict-${digest.slice(0, 8)}`

/**
 * @param {unknown} error
 * @returns {undefined}
 */
function ignoreDamaged(error) {
  if (!refusedAs(error, 'damaged')) throw error
}

/**
 * Synchronises a target with a source. It overwrites and deletes only files that it knows to be copies. In any other
 * conflict, the target keeps both versions.
 */
export class Copier {
  /** The passport already names the target, so changes at the target must be preserved. */
  swapped = false
  /** Before the swap: nothing but a move has written to the target. */
  onlyCopies = false
  /** After the swap: the source has been frozen since it was compared. */
  unchanged = false
  /** An earlier attempt made the swap, so a file that the target lacks may be one that the holder has deleted there. */
  late = false
  /** @type {Map<string, 'fetch' | 'drop'>} what the holder has decided about such files */
  decided = new Map()
  /** @type {Map<string, Version>} the files that this or an earlier attempt has copied, by their name at the source */
  copied = new Map()
  /** Persists `copied`. It is called periodically, since a closed tab runs no `finally`. */
  save = () => {}
  /** @type {Item[]} the source's files in the last pass */
  listed = []
  /** @type {string[]} the source's files that the last pass could not copy */
  damaged = []
  /** @type {string[]} the source's files that the last pass has left for the holder to decide */
  withheld = []
  /** The total size of the source in the last pass. */
  bytes = 0

  /** @type {Map<string, string>} the digests of this attempt's uploads, by their name at the target */
  #uploaded = new Map()
  /** @type {Set<string>} the files that were listed, but not found */
  #missed = new Set()
  /** @type {Map<string, Item>} the target's files */
  #targetFiles = new Map()
  /** @type {Map<string | undefined, Deleted[]> | undefined} the target's deleted versions, once they are needed */
  #trash
  #sourceIsLossy = false // the source may have lost files, so a copy may be all that is left of one
  #guard
  #progress
  #findings

  /**
   * @param {Source} source
   * @param {Place} target
   * @param {{ guard: (swapped: boolean) => Promise<void>, progress?: Progress, findings?: Findings }} options guard
   *   fails if another device has changed the passport's place
   */
  constructor(source, target, { guard, progress = () => {}, findings = noFindings() }) {
    this.source = source
    this.target = target
    this.#guard = guard
    this.#progress = progress
    this.#findings = findings
  }

  /** Repeats passes until one has compared all names, sizes and digests, and found nothing to do. */
  async untilEqual() {
    this.#uploaded.clear()
    for (let pass = 0; pass < maxPasses; pass++) {
      const changed = await this.pass('compare')
      if (!changed) return
    }
    throw new Problem('error.move.restless')
  }

  /** Compares both places once, copies what differs, and returns whether anything did. */
  async pass(step = 'copy') {
    const files = await this.#list()
    const saveInterval = Math.ceil(files.length / 100) // at most about 100 saves in a pass
    let changed = false
    try {
      if (!this.swapped) changed = await this.#dropStale(files)

      for (const [index, file] of files.entries()) {
        this.#progress(step, { folder: this.target.strand.id, at: index + 1, of: files.length })
        try {
          const copied = this.swapped ? await this.#syncAfterSwap(file) : await this.#syncBeforeSwap(file)
          if (!copied) continue
          if (index % saveInterval === 0) this.save()
          changed = true
        } catch (error) {
          const isDamaged = refusedAs(error, 'damaged') || (await this.source.hasLostFile(error, file, files))
          const isMissing = refusedAs(error, 'not-found')
          if (isDamaged || (isMissing && this.#missed.has(file.name) && (await this.#sourceLacks(file)))) {
            this.#markDamaged(file.name)
          } else if (isMissing) {
            this.#missed.add(file.name)
            changed = true // the next listing shows whether it was deleted
          } else {
            throw error
          }
        }
      }
      return changed
    } finally {
      this.save()
    }
  }

  /**
   * Whether the source does not serve a file that it lists.
   * @param {Item} file
   */
  #sourceLacks(file) {
    return this.source.read(file).then(
      () => false,
      (error) => refusedAs(error, 'not-found'),
    )
  }

  /** @param {string} name */
  #markDamaged(name) {
    this.damaged.push(name)
    if (!this.#targetFiles.has(name) && !this.copied.has(name)) this.copied.set(name, { sha256: neverCopied })
  }

  /** Adds the files that the last pass could not copy to the findings. */
  reportLeftBehind() {
    for (const name of this.damaged) this.#report('left', name)
  }

  /** The names of the source's files that the target lacks, or has with other content. */
  async differences() {
    const names = []
    for (const file of await this.#list()) {
      const { sourceDigest, targetDigest } = await this.#digests(file).catch((error) => {
        if (!refusedAs(error, 'damaged') && !refusedAs(error, 'not-found')) throw error
        return { sourceDigest: damagedDigest, targetDigest: '' }
      })
      if (sourceDigest !== targetDigest) names.push(file.name)
    }
    return names
  }

  /** Lists both places, and returns the source's files. */
  async #list() {
    const files = await this.source.list()
    this.#sourceIsLossy = await this.source.lossy(files)
    const targetListing = await this.target.files.list()
    this.#targetFiles = new Map(targetListing.files.map((file) => [file.name, file]))

    this.#trash = undefined
    this.listed = files
    this.damaged = []
    this.withheld = []

    // Checking after the listing ensures that it has no file that was written after another device's swap.
    await this.#guard(this.swapped)
    return files
  }

  /**
   * Deletes the copies of files that the holder has deleted at the source since.
   * @param {Item[]} files
   */
  async #dropStale(files) {
    let changed = false
    const orphans = []
    for (const name of this.#onlyAtTarget(files)) {
      const spared = this.#findings.spared.has(`${this.target.strand.id}/${name}`)
      const isStale = !this.#sourceIsLossy && !spared && (await this.#isCopy(name))
      if (isStale) {
        await this.#drop(name)
        changed = true
      } else {
        orphans.push(name)
      }
    }

    const updated = await this.#updateOrphans(orphans)
    return changed || updated
  }

  /** Updates the files that only the target has to their last versions, before a cancelled move offers them. */
  async updateLeftovers() {
    const files = await this.#list()
    await this.#updateOrphans(this.#onlyAtTarget(files))
  }

  /**
   * The target's files that the source does not list.
   * @param {Item[]} files
   */
  #onlyAtTarget(files) {
    const listed = new Set(files.map((file) => file.name))
    return [...this.#targetFiles.keys()].filter((name) => !listed.has(name))
  }

  /** @param {string} name */
  async #isCopy(name) {
    return this.onlyCopies || this.#hasCopied(name, await this.#targetDigest(name))
  }

  /** @param {string} name */
  async #drop(name) {
    await this.target.files.delete(name)
    this.copied.delete(name)
    this.#uploaded.delete(name)
  }

  /**
   * Updates copies whose originals were deleted, since an original may have changed after it was copied. If the source
   * cannot supply the last version, the copy is renamed as a conflict. Returns whether anything has changed.
   * @param {string[]} names
   */
  async #updateOrphans(names) {
    const { source } = this
    if (names.length === 0 || !(source instanceof Place)) return false

    const deleted = await source.deletedFiles()
    const byName = Map.groupBy(deleted ?? [], (version) => version.name)
    let changed = false
    for (const name of names) {
      const targetDigest = await this.#targetDigest(name)
      const isCopy = await this.#isCopy(name)
      const versions = byName.get(name) ?? []
      const last = versions[versions.length - 1]
      const outdated = versions.some((version) => version.sha256 === targetDigest) && last.sha256 !== targetDigest
      const newerVersion = outdated ? await source.files.getDeleted(last).catch(ignoreDamaged) : undefined

      const mayBeOutdated = outdated || (!deleted && isCopy)
      const canRename = targetDigest !== damagedDigest && !name.endsWith(conflictName('', targetDigest))
      let finalName = name
      if (newerVersion) {
        await this.target.store(name, newerVersion.content, { isNew: false, modified: newerVersion.modified })
        this.copied.set(name, { sha256: last.sha256 })
        changed = true
      } else if (mayBeOutdated && canRename) {
        finalName = conflictName(name, targetDigest)
        await this.#transfer(this.target, /** @type {Item} */ (this.#targetFiles.get(name)), finalName)
        await this.#drop(name)
        changed = true
      }
      if (isCopy) this.#report('spared', finalName)
    }
    return changed
  }

  /**
   * Synchronises one file before the swap, and returns whether it was copied.
   * @param {Item} file
   */
  async #syncBeforeSwap(file) {
    const { name } = file
    const targetFile = this.#targetFiles.get(name)
    if (!targetFile) return this.#copy(file, name)

    const { sourceDigest, targetDigest } = await this.#digests(file)
    if (targetDigest === sourceDigest) {
      this.copied.set(name, { sha256: sourceDigest })
      return false
    }

    const isCopy =
      !this.#sourceIsLossy &&
      (this.onlyCopies || this.#uploaded.has(name) || (await this.#hasCopied(name, targetDigest)))
    const conflict = conflictName(name, targetDigest)
    // The target's version may exist nowhere else, so it is saved under another name before it is overwritten.
    if (targetDigest !== damagedDigest && !isCopy && !this.#targetFiles.has(conflict)) {
      await this.#transfer(this.target, targetFile, conflict)
      this.#report('conflicts', conflict)
    }
    return this.#copy(file, name)
  }

  /**
   * Synchronises one file after the swap, and returns whether it was copied. The holder may have changed or deleted it
   * at the target since.
   * @param {Item} file
   */
  async #syncAfterSwap(file) {
    const { name } = file
    const { sourceDigest, targetDigest } = await this.#digests(file)
    if (targetDigest === sourceDigest || (await this.#wasReplacedAtTarget(file, sourceDigest))) return false

    const wasDamaged = file.damaged || (await this.#hasCopied(name, neverCopied))
    const isMissing = !targetDigest && !wasDamaged
    // In a resumed move, the holder may have deleted the file at the target on purpose, and must be asked.
    if (isMissing && this.late && this.decided.get(name) !== 'fetch') {
      if (!this.decided.has(name)) this.withheld.push(name)
      return false
    }

    if (isMissing && !this.late) {
      const wasCopied = this.unchanged || (await this.#hasCopied(name, sourceDigest))
      if (wasCopied) this.#report('again', name)
    }

    const damagedCopy = this.#targetFiles.get(name)?.sha256 === sourceDigest
    if (!targetDigest || damagedCopy) return this.#copy(file, name)
    const isOlderCopy = !this.#sourceIsLossy && (await this.#hasCopied(name, targetDigest))
    if (isOlderCopy) return this.#copy(file, name)

    // Both sides have changed, so both versions are kept.
    const conflict = conflictName(name, sourceDigest)
    if ((await this.#targetDigest(conflict)) === sourceDigest) return false
    await this.#copy(file, conflict)
    this.#report('conflicts', conflict)
    return true
  }

  /**
   * Whether the target has had this version, and keeps it as deleted. Without that evidence, it may have lost the copy.
   * @param {Item} file
   * @param {string} sourceDigest
   */
  async #wasReplacedAtTarget({ name, size }, sourceDigest) {
    const wasCopied = await this.#hasCopied(name, sourceDigest)
    if (!wasCopied && !this.unchanged) return false
    // The move itself has deleted the copy if an upstream has omitted the file from a listing.
    const fromUpstream = this.source instanceof Place && this.source.lacksTrash
    if (fromUpstream && (!wasCopied || !this.#targetFiles.has(name))) return false

    if (!this.#trash) {
      const deleted = await this.target.gate.deleted()
      const ofStrand = deleted.filter((version) => version.path === this.target.strand.path)
      this.#trash = Map.groupBy(ofStrand, (version) => version.name)
    }

    const versions = this.#trash.get(name) ?? []
    return versions.some(
      (version) => version.size === size && (version.sha256 ? version.sha256 === sourceDigest : wasCopied),
    )
  }

  /**
   * Whether this browser has copied a file with this digest.
   * @param {string} name
   * @param {string} digest
   */
  async #hasCopied(name, digest) {
    const version = this.copied.get(name)
    if (!version?.digest) return version?.sha256 === digest
    // An older wallet noted the hash of the hashes of parts. That matches for files of up to 16 MiB; others count as
    // changed.
    const bytes = Uint8Array.from(digest.match(/../g) ?? [], (pair) => parseInt(pair, 16))
    return toHex(await sha256(bytes)).startsWith(version.digest)
  }

  /**
   * The digests of a file at the source and at the target. A copy with the right digest but the wrong size counts as
   * damaged.
   * @param {Item} file
   */
  async #digests(file) {
    const sourceDigest = await this.source.digest(file)
    const targetDigest = await this.#targetDigest(file.name)
    const targetFile = this.#targetFiles.get(file.name)
    if (targetDigest === sourceDigest && targetFile?.sha256 && file.sha256 && targetFile.size !== file.size) {
      return { sourceDigest, targetDigest: damagedDigest }
    }
    return { sourceDigest, targetDigest }
  }

  /**
   * The digest of the target's file with this name, or '' if it has none.
   * @param {string} name
   */
  async #targetDigest(name) {
    const file = this.#targetFiles.get(name)
    if (!file) return ''
    if (file.damaged) return damagedDigest
    const digest = await this.target.digest(file).catch(ignoreDamaged)
    return digest ?? damagedDigest
  }

  /**
   * Copies a file of the source, and notes its version.
   * @param {Item} file
   * @param {string} targetName
   */
  async #copy(file, targetName) {
    const notStored = () => new Problem('error.move.notKept', { name: targetName, vault: this.target.vault })
    const digest = await this.#transfer(this.source, file, targetName).catch((error) => {
      throw refusedAs(error, 'precondition') ? notStored() : error
    })
    // Having to upload the same content twice means that the target did not keep it.
    if (this.#uploaded.get(targetName) === digest) throw notStored()
    this.#uploaded.set(targetName, digest)
    if (targetName === file.name) this.copied.set(targetName, { sha256: digest })
    return true
  }

  /**
   * Stores a file of either place at the target, with its time. It overwrites only a file that was listed.
   * @param {Source} from
   * @param {Item} file
   * @param {string} targetName
   */
  async #transfer(from, file, targetName) {
    const content = await from.read(file)
    const modified = file.modified ? new Date(file.modified) : undefined
    await this.target.store(targetName, content, { isNew: !this.#targetFiles.has(targetName), modified })
    return digestOf(content)
  }

  /**
   * @param {keyof Findings} kind
   * @param {string} name
   */
  #report(kind, name) {
    this.#findings[kind].add(`${this.target.strand.id}/${name}`)
  }
}
