// Reads her copy (FORMAT.md, "Her copy"). It is a file from anywhere, so all of it is checked before any of it is used.
import { isID, isLabel, isName, isPath } from '../../../../../registry/client/js/form.js'
import { isFileName, Refusal } from '../../../../../registry/client/js/index.js'
import { readZip } from '../../../../../registry/client/js/zip.js'
import { digestOf } from './place.js'
import { Problem } from './problem.js'

/** @import { Item } from '../../../../../registry/client/js/files.js' */
/** @import { Entry } from '../../../../../registry/client/js/zip.js' */
/** @import { Source } from './copier.js' */
/** @import { CopiedStrand, Index } from './copy.js' */

/**
 * @typedef {object} Copy
 * @property {Date} [made] An earlier wallet's archive has no time, no passport, no grants and only the ids of strands.
 * @property {(Pick<CopiedStrand, 'id'> & Partial<CopiedStrand> & { source: Source })[]} strands
 * @property {{ grant: string, receipts: string[] }[]} grants not verified
 */

const indexName = 'dcann.copy/index.json'
const mostJSON = 256 << 20
const limits = { entries: 5_000_000, ratio: 1100 } // deflate itself reaches 1,032

/** @param {string} name */
const damaged = (name) => new Problem('error.copy.damaged', { name: name.slice(0, 200) })

/**
 * @param {Blob} blob
 * @param {string} passport
 * @param {(at: number, of: number) => void} progress
 * @returns {Promise<Copy>}
 */
export async function readCopy(blob, passport, progress) {
  const entries = await entriesOf(blob)
  const found = [...entries.keys()].filter((name) => name === indexName || name.endsWith(`/${indexName}`))
  const [indexAt] = found.sort((a, b) => a.split('/').length - b.split('/').length) // a lower one is one of her files
  if (!indexAt) return earlierCopy(entries, progress)
  const root = indexAt.slice(0, -indexName.length)
  const index = checkIndex(await jsonIn(entries, indexAt), passport)
  const bySize = Map.groupBy(entries.values(), (entry) => entry.size)
  /** @type {Map<Entry, string | undefined>} */
  const digests = new Map()
  const count = index.strands.reduce((sum, { files }) => sum + files.length, 0)
  let at = 0
  const strands = []
  for (const strand of index.strands) {
    const files = []
    for (const file of strand.files) {
      progress(++at, count)
      const has = async (/** @type {Entry} */ entry) => {
        if (!digests.has(entry)) digests.set(entry, await contentOf(entry).then(digestOf, () => undefined))
        return digests.get(entry) === file.sha256
      }
      let entry = entries.get(root + file.entry)
      if (entry?.size !== file.size || !(await has(entry))) entry = await firstThat(bySize.get(file.size) ?? [], has)
      if (!entry) throw damaged(`${strand.id}/${file.name}`)
      files.push({ ...file, modified: Date.parse(file.modified ?? '') ? file.modified : undefined, entry })
    }
    strands.push({ ...strand, source: sourceOf(files) })
  }
  const grants = []
  for (const name of index.grants) {
    const { grant, receipts } = await jsonIn(entries, `${root}dcann.copy/grants/${name}.json`)
    if (typeof grant !== 'string' || !isList(receipts ?? [], isText)) throw damaged(`dcann.copy/grants/${name}.json`)
    grants.push({ grant, receipts: receipts ?? [] })
  }
  return { made: new Date(index.made), strands, grants }
}

/** The entries by name. It refuses an archive that would do harm if she unpacked it. @param {Blob} blob */
async function entriesOf(blob) {
  const all = await readZip(blob, limits).catch((cause) => {
    if (!(cause instanceof Refusal)) throw cause
    throw new Problem(cause.reason === 'zip_encrypted' ? 'error.copy.encrypted' : 'error.copy.unreadable', {}, { cause })
  })
  /** @type {Map<string, Entry>} */
  const entries = new Map()
  let end = 0 // of the entry before
  for (const entry of all.sort((a, b) => a.header.offset - b.header.offset)) {
    const overlaps = entry.header.offset < end
    end = entry.header.offset + entry.packedSize
    const name = entry.name.replaceAll('\\', '/')
    const regular = [0, 0o100000].includes(entry.header.mode & 0o170000)
    if (name.endsWith('/') && entry.size === 0) continue // a folder, as some programs on Windows write it
    if (!regular || overlaps || entries.has(name) || /^\/|^[a-z]:|(^|\/)\.\.(\/|$)/i.test(name))
      throw new Problem('error.copy.dangerous', { name: name.slice(0, 200) })
    if (!name.startsWith('__MACOSX/')) entries.set(name, entry)
  }
  return entries
}

/** @param {Entry} entry */
const contentOf = (entry) => new Response(entry.stream()).blob().catch(() => Promise.reject(damaged(entry.name)))

/** @param {Map<string, Entry>} entries @param {string} name @returns {Promise<any>} */
async function jsonIn(entries, name) {
  const entry = entries.get(name)
  const value = entry && entry.size <= mostJSON && (await new Response(await contentOf(entry)).json().catch(() => undefined))
  if (!value) throw damaged(name)
  return value
}

/** @param {Entry[]} entries @param {(entry: Entry) => Promise<boolean>} fits */
async function firstThat(entries, fits) {
  for (const entry of entries) if (await fits(entry)) return entry
}

/** @type {(value: unknown) => boolean} */
const isText = (value) => typeof value === 'string'
/** @type {(list: unknown, fits: (item: any) => unknown) => boolean} */
const isList = (list, fits) => Array.isArray(list) && list.every(fits)
/** @type {(list: any[], member: string) => boolean} */
const differ = (list, member) => new Set(list.map((item) => item[member])).size === list.length

/** @param {any} index @param {string} passport @returns {Index} */
function checkIndex(index, passport) {
  if (index.v > 1) throw new Problem('error.copy.newer')
  if (isID(index.passport) && index.passport !== passport) throw new Problem('error.copy.foreign')
  index.grants ??= []
  const isFile = (/** @type {any} */ f) =>
    isFileName(f?.name) && isText(f.entry) && Number.isSafeInteger(f.size) &&
    /^[0-9a-f]{64}$/.test(f.sha256) && isText(f.type ?? '')
  const isStrand = (/** @type {any} */ s) => isLabel(s?.id) && isID(s.provider) && isPath(s.path) &&
    [s.class, s.tags, s.missing].every((list) => isList(list ?? [], isText)) &&
    isList((s.files ??= []), isFile) && differ(s.files, 'name')
  const whole = index.v === 1 && index.passport === passport && Date.parse(index.made) && isList(index.grants, isName) &&
    isList(index.strands, isStrand) && differ(index.strands, 'id')
  if (!whole) throw damaged(indexName)
  return index
}

/** What browsers of earlier releases wrote.
 * @param {Map<string, Entry>} entries @param {(at: number, of: number) => void} progress */
async function earlierCopy(entries, progress) {
  const all = [...entries].map(([path, entry]) => ({ id: path.split('/')[0], name: path.replace(/^[^/]*\/?/, ''), entry }))
  const fits = all.every(({ id, name, entry: { header } }) =>
    isLabel(id) && isFileName(name) && header.method === 0 && header.flags === 1 << 11)
  if (!fits || all.length === 0) throw new Problem('error.copy.unreadable')
  const files = []
  for (const { id, name, entry } of all) {
    progress(files.length + 1, all.length)
    const { time } = entry.header
    const bits = (/** @type {number} */ from, /** @type {number} */ count) => (time >>> from) % 2 ** count
    const local = new Date(1980 + bits(25, 7), bits(21, 4) - 1, bits(16, 5), bits(11, 5), bits(5, 6), 2 * bits(0, 5))
    const sha256 = await digestOf(await contentOf(entry))
    files.push({ id, name, entry, modified: local.toISOString(), size: entry.size, sha256 })
  }
  return { strands: [...Map.groupBy(files, ({ id }) => id)].map(([id, own]) => ({ id, source: sourceOf(own) })), grants: [] }
}

/** @param {(Item & { sha256: string, type?: string, entry: Entry })[]} files @returns {Source} */
const sourceOf = (files) => ({
  list: async () => files,
  lossy: async () => true,
  lacksOnly: async () => false,
  digest: async ({ sha256 }) => String(sha256),
  async read(item) {
    const { entry, type } = /** @type {(typeof files)[number]} */ (item)
    return (await contentOf(entry)).slice(0, undefined, type)
  },
})
