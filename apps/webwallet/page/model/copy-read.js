// Reads the ZIP backup that copy.js writes (FORMAT.md, "The holder's copy"). The file is untrusted, so all of it is
// checked before any of it is used.
//
// A strand is one of the holder's data folders.
import { isID, isLabel, isName, isPath } from '../../../../registry/client/js/form.js'
import { isFileName, Refusal } from '../../../../registry/client/js/index.js'
import { readZip } from '../../../../registry/client/js/zip.js'
import { digestOf } from './place.js'
import { Problem } from './problem.js'

/** @import { Item } from '../../../../registry/client/js/files.js' */
/** @import { Entry } from '../../../../registry/client/js/zip.js' */
/** @import { Source } from './copier.js' */
/** @import { CopiedStrand, Index } from './copy.js' */

/**
 * @typedef {object} Copy
 * @property {Date} [made] An older wallet's archive has no time, no passport, no grants and only the ids of strands.
 * @property {(Pick<CopiedStrand, 'id'> & Partial<CopiedStrand> & { source: Source })[]} strands
 * @property {{ grant: string, receipts: string[] }[]} grants not verified
 */

const indexName = 'dcann.copy/index.json'
const maxJSONBytes = 256 * 1024 * 1024
const limits = { entries: 5_000_000, ratio: 1100 } // deflate compresses by at most 1,032 to 1

// Values in the header of a ZIP entry.
const fileTypeMask = 0o170000
const regularFile = 0o100000
const methodStored = 0
const flagUTF8 = 1 << 11

/** Matches a path that is absolute, has a drive letter, or contains "..". */
const escapingPath = /^\/|^[a-z]:|(^|\/)\.\.(\/|$)/i

/** @param {string} name */
const damagedError = (name) => new Problem('error.copy.damaged', { name: name.slice(0, 200) })

/**
 * Verifies a backup of the given passport, and returns its contents.
 * @param {Blob} blob
 * @param {string} passport
 * @param {(at: number, of: number) => void} progress
 * @returns {Promise<Copy>}
 */
export async function readCopy(blob, passport, progress) {
  const entries = await entriesOf(blob)
  const found = [...entries.keys()].filter((name) => name === indexName || name.endsWith(`/${indexName}`))
  // The index is the match nearest to the root. A deeper one is an ordinary file in the backup.
  const [indexPath] = found.sort((a, b) => a.split('/').length - b.split('/').length)
  if (!indexPath) return readLegacyCopy(entries, progress)

  const root = indexPath.slice(0, -indexName.length)
  const index = checkIndex(await readJSON(entries, indexPath), passport)
  const findEntry = entryFinder(entries)

  const count = index.strands.reduce((sum, { files }) => sum + files.length, 0)
  let position = 0
  const strands = []
  for (const strand of index.strands) {
    const files = []
    for (const file of strand.files) {
      position++
      progress(position, count)
      const entry = await findEntry(root + file.entry, file)
      if (!entry) throw damagedError(`${strand.id}/${file.name}`)
      const modified = Date.parse(file.modified ?? '') ? file.modified : undefined
      files.push({ ...file, modified, entry })
    }
    strands.push({ ...strand, source: sourceOf(files) })
  }

  const grants = []
  for (const name of index.grants) {
    const { grant, receipts } = await readJSON(entries, `${root}dcann.copy/grants/${name}.json`)
    if (typeof grant !== 'string' || !isList(receipts ?? [], isText))
      throw damagedError(`dcann.copy/grants/${name}.json`)
    grants.push({ grant, receipts: receipts ?? [] })
  }
  return { made: new Date(index.made), strands, grants }
}

/**
 * The entries by name. It refuses an archive that would do harm if the holder unpacked it.
 * @param {Blob} blob
 */
async function entriesOf(blob) {
  const all = await readZip(blob, limits).catch((cause) => {
    if (!(cause instanceof Refusal)) throw cause
    throw new Problem(
      cause.reason === 'zip_encrypted' ? 'error.copy.encrypted' : 'error.copy.unreadable',
      {},
      { cause },
    )
  })

  /** @type {Map<string, Entry>} */
  const entries = new Map()
  let previousEnd = 0 // of the entry before
  all.sort((a, b) => a.header.offset - b.header.offset)
  for (const entry of all) {
    const overlaps = entry.header.offset < previousEnd
    previousEnd = entry.header.offset + entry.packedSize
    const name = entry.name.replaceAll('\\', '/')
    const regular = [0, regularFile].includes(entry.header.mode & fileTypeMask)
    if (name.endsWith('/') && entry.size === 0) continue // a folder, as some programs on Windows write it

    if (!regular || overlaps || entries.has(name) || escapingPath.test(name)) {
      throw new Problem('error.copy.dangerous', { name: name.slice(0, 200) })
    }
    if (!name.startsWith('__MACOSX/')) entries.set(name, entry)
  }
  return entries
}

/** @param {Entry} entry */
const contentOf = (entry) => new Response(entry.stream()).blob().catch(() => Promise.reject(damagedError(entry.name)))

/**
 * @param {Map<string, Entry>} entries
 * @param {string} name
 * @returns {Promise<any>}
 */
async function readJSON(entries, name) {
  const entry = entries.get(name)
  if (!entry || entry.size > maxJSONBytes) throw damagedError(name)

  const content = await contentOf(entry)
  const value = await new Response(content).json().catch(() => undefined)
  if (!value) throw damagedError(name)
  return value
}

/**
 * Returns a function that finds the entry with a file's size and digest. It tries the expected name first, and then all
 * other entries, since repacking may have changed the name.
 * @param {Map<string, Entry>} entries
 */
function entryFinder(entries) {
  const bySize = Map.groupBy(entries.values(), (entry) => entry.size)
  /** @type {Map<Entry, string | undefined>} */
  const digests = new Map()

  /**
   * @param {Entry} entry
   * @param {string} sha256
   */
  async function hasDigest(entry, sha256) {
    if (!digests.has(entry)) {
      const digest = await contentOf(entry).then(digestOf, () => undefined)
      digests.set(entry, digest)
    }
    return digests.get(entry) === sha256
  }

  /**
   * @param {string} name
   * @param {{ size: number, sha256: string }} file
   */
  return async function findEntry(name, { size, sha256 }) {
    const named = entries.get(name)
    if (named?.size === size && (await hasDigest(named, sha256))) return named
    for (const entry of bySize.get(size) ?? []) {
      if (await hasDigest(entry, sha256)) return entry
    }
    return undefined
  }
}

/** @type {(value: unknown) => boolean} */
const isText = (value) => typeof value === 'string'
/** @type {(list: unknown, isValid: (item: any) => unknown) => boolean} */
const isList = (list, isValid) => Array.isArray(list) && list.every(isValid)
/** @type {(list: any[], member: string) => boolean} */
const isUniqueBy = (list, member) => new Set(list.map((item) => item[member])).size === list.length

/** @param {any} file */
function isFile(file) {
  if (!isFileName(file?.name) || !isText(file.entry) || !isText(file.type ?? '')) return false
  return Number.isSafeInteger(file.size) && /^[0-9a-f]{64}$/.test(file.sha256)
}

/** @param {any} strand */
function isStrand(strand) {
  if (!isLabel(strand?.id) || !isID(strand.provider) || !isPath(strand.path)) return false
  if (![strand.class, strand.tags, strand.missing].every((list) => isList(list ?? [], isText))) return false
  const files = strand.files ?? []
  return isList(files, isFile) && isUniqueBy(files, 'name')
}

/**
 * Validates the index, and fills in the lists that it may omit.
 * @param {any} index
 * @param {string} passport
 * @returns {Index}
 */
function checkIndex(index, passport) {
  if (index.v > 1) throw new Problem('error.copy.newer')
  if (isID(index.passport) && index.passport !== passport) throw new Problem('error.copy.foreign')

  const hasValidHeader = index.v === 1 && index.passport === passport && Boolean(Date.parse(index.made))
  if (!hasValidHeader || !isList(index.grants ?? [], isName)) throw damagedError(indexName)
  if (!isList(index.strands, isStrand) || !isUniqueBy(index.strands, 'id')) throw damagedError(indexName)

  index.grants ??= []
  for (const strand of index.strands) strand.files ??= []
  return index
}

/**
 * Reads the archive of an earlier release. It has no index, and its entries are named STRAND/FILE.
 * @param {Map<string, Entry>} entries
 * @param {(at: number, of: number) => void} progress
 */
async function readLegacyCopy(entries, progress) {
  const all = [...entries].map(([path, entry]) => ({
    id: path.split('/')[0],
    name: path.replace(/^[^/]*\/?/, ''),
    entry,
  }))
  const isValid = all.every(
    ({ id, name, entry: { header } }) =>
      isLabel(id) && isFileName(name) && header.method === methodStored && header.flags === flagUTF8,
  )

  if (!isValid || all.length === 0) throw new Problem('error.copy.unreadable')

  const files = []
  for (const { id, name, entry } of all) {
    progress(files.length + 1, all.length)
    const local = fromDOSTime(entry.header.time)
    const sha256 = await digestOf(await contentOf(entry))
    files.push({ id, name, entry, modified: local.toISOString(), size: entry.size, sha256 })
  }

  const byStrand = Map.groupBy(files, ({ id }) => id)
  const strands = [...byStrand].map(([id, strandFiles]) => ({ id, source: sourceOf(strandFiles) }))
  return { strands, grants: [] }
}

/**
 * Decodes the MS-DOS date and time of a ZIP entry, which are in local time.
 * @param {number} packed
 */
function fromDOSTime(packed) {
  const year = 1980 + (packed >>> 25)
  const month = (packed >>> 21) & 0x0f
  const day = (packed >>> 16) & 0x1f
  const hours = (packed >>> 11) & 0x1f
  const minutes = (packed >>> 5) & 0x3f
  const seconds = 2 * (packed & 0x1f)
  return new Date(year, month - 1, day, hours, minutes, seconds)
}

/**
 * Presents the files of an archive as the source of a Copier.
 * @param {(Item & { sha256: string, type?: string, entry: Entry })[]} files
 * @returns {Source}
 */
const sourceOf = (files) => ({
  list: async () => files,
  lossy: async () => true, // a backup may lack files, so the Copier must delete none at the target
  hasLostFile: async () => false,
  digest: async ({ sha256 }) => String(sha256),
  async read(item) {
    const { entry, type } = /** @type {(typeof files)[number]} */ (item)
    const content = await contentOf(entry)
    return content.slice(0, content.size, type)
  },
})
