// Her records: the strands of each shape, and their files (docs/records.md).
import { parseName, parseRecords, shapes } from '../../../../../registry/client/js/shapes.js'
import { gateOf } from './parties.js'
import { Problem } from './problem.js'
import { addStrands, filesOf, strandOf } from './vaults.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Session } from './session.js' */

/** @typedef {Record<string, any>} Entry one record */
/** @typedef {{ strand: Strand, name: string }} Location of a file, which need not exist */
/**
 * @typedef {Location & { shape: string, month: string, source: string, size: number, sha256?: string }} RecordFile
 *   month and source are empty for SHAPE/current.ndjson
 */

const readsAtOnce = 4
const attempts = 5

const isAbsent = (/** @type {any} */ error) => error?.status === 404

/** The strands that have the class of a shape. @param {Session} session @param {string} shape */
export const strandsOf = (session, shape) =>
  session.strands.map((d) => d.strand).filter((strand) => strand.class?.includes(shapes[shape].class))

/** The vault that a new strand goes to: one that she has, or has chosen.
 * @param {Session} session @returns {string | undefined} */
export const usualVault = (session) => session.strands[0]?.strand.provider ?? session.store.get('vault')

/**
 * The private strand that new records of a shape go to, if she has one: one that has such files, or else the wallet's own.
 * An empty folder that she has made is not chosen, since she may have shared all of it.
 * @param {Session} session @param {string} shape
 */
export async function findStrand(session, shape) {
  const hidden = strandsOf(session, shape).filter((strand) => strand.visibility !== 'public')
  const own = hidden.find((strand) => strand.id.startsWith(`records-${shape}`))
  return own ?? (await listFiles(session, shape, hidden))[0]?.strand
}

/** @typedef {{ provider?: string, invitation?: string }} Home of new strands; by default usualVault */

/** As ensureStrands, for one shape. @param {Session} session @param {string} shape @param {Home} [home] */
export const ensureStrand = async (session, shape, home) => (await ensureStrands(session, [shape], home))[0]

/**
 * As findStrand for each shape, and makes the missing strands with one operation. Those come last. It can be repeated.
 * @param {Session} session @param {string[]} wanted shapes @param {Home} [home]
 */
export async function ensureStrands(session, wanted, { provider = usualVault(session), invitation } = {}) {
  const found = await Promise.all(wanted.map((shape) => findStrand(session, shape)))
  const missing = wanted.filter((_, i) => !found[i]).map((shape) => {
    if (!provider) throw new Problem('error.form.vault')
    let id = `records-${shape}`
    for (let n = 2; strandOf(session, id); n++) id = `records-${shape}-${n}`
    return { id, provider, visibility: /** @type {const} */ ('granted'), class: [shapes[shape].class] }
  })
  const made = missing.length > 0 ? await addStrands(session, missing, invitation) : []
  return [...found.filter((strand) => strand !== undefined), ...made]
}

/** The files in a folder of a strand. @param {Session} session @param {Strand} strand @param {string} folder without a slash */
export async function listFolder(session, strand, folder) {
  try {
    return (await (await filesOf(session, strand)).list(`${folder}/`)).files
  } catch (error) {
    if (isAbsent(error)) return [] // an upstream has no folder before its first file
    throw error
  }
}

/**
 * The files of a shape, newest month first.
 * @param {Session} session @param {string} shape @param {Strand[]} [strands]
 * @returns {Promise<RecordFile[]>}
 */
export async function listFiles(session, shape, strands = strandsOf(session, shape)) {
  const lists = await Promise.all(strands.map(async (strand) => {
    return (await listFolder(session, strand, shape)).flatMap(({ name, size, sha256 }) => {
      const parts = parseName(name)
      return parts ? [{ strand, name, size, sha256, shape, month: parts.month ?? '', source: parts.source ?? '' }] : []
    })
  }))
  return lists.flat().sort((a, b) => b.month.localeCompare(a.month) || a.source.localeCompare(b.source))
}

/** @param {Session} session @param {Location} file @returns undefined if there is no such file */
async function fetchFile(session, { strand, name }) {
  try {
    return await (await filesOf(session, strand)).get(name)
  } catch (error) {
    if (isAbsent(error)) return undefined
    throw error
  }
}

/** @param {string} name of a file @param {string} text @returns {{ records: Entry[], bad: number }} */
function parse(name, text) {
  const { shape, month } = /** @type {{ shape: string, month?: string }} */ (parseName(name))
  return parseRecords(shape, text, month)
}

/** The valid records of a file, and the number of its bad lines. A file that is gone has none.
 * @param {Session} session @param {Location} file */
export async function readFile(session, file) {
  const content = (await fetchFile(session, file))?.content ?? new Blob()
  return { ...parse(file.name, await content.text()), content }
}

/** Returns a filter for the files of one count. A company repeats an append after a time-out, and its records count once. */
export function withoutRepeats() {
  const seen = new Set()
  return (/** @type {{ source: string }} */ { source }, /** @type {Entry[]} */ records) =>
    (source.startsWith('added-') ? records.filter((record) => seen.size < seen.add(JSON.stringify(record)).size) : records)
}

/**
 * Runs a task for each file, a few at a time, and returns the results in order. It stops at the first failure.
 * @template F, T
 * @param {F[]} files @param {(file: F) => Promise<T>} task
 * @param {{ signal?: AbortSignal, onProgress?: (done: number, of: number) => void }} [options]
 */
export async function eachFile(files, task, { signal, onProgress } = {}) {
  /** @type {T[]} */
  const results = []
  let [next, done, failed] = [0, 0, false]
  const work = async () => {
    while (next < files.length && !failed) {
      signal?.throwIfAborted()
      const at = next++
      results[at] = await task(files[at])
      onProgress?.(++done, files.length)
    }
  }
  const ends = await Promise.allSettled(Array.from({ length: readsAtOnce }, () => work().catch((error) => {
    failed = true
    throw error
  })))
  for (const end of ends) if (end.status === 'rejected') throw end.reason
  return results
}

/**
 * The content of a file after an edit of its records, or undefined if the edit changes nothing. Bad lines, and records that
 * edit returns as the same objects, keep their bytes. A signature is dropped, because it does not hold for other lines.
 * @param {string} name @param {Uint8Array<ArrayBuffer>} bytes @param {(records: Entry[]) => Entry[]} edit
 */
export function rewrite(name, bytes, edit) {
  /** @type {Map<Entry, Uint8Array<ArrayBuffer>>} */
  const lines = new Map()
  const badLines = []
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
  for (let from = bytes.subarray(0, 3).join() === '239,187,191' ? 3 : 0; from < bytes.length;) {
    const end = bytes.indexOf(0x0a, from)
    const line = bytes.subarray(from, end < 0 ? bytes.length : end)
    const { records, bad } = parse(name, decoder.decode(line))
    if (records.length > 0) lines.set(records[0], line)
    else if (bad > 0) badLines.push(line)
    from += line.length + 1
  }
  const before = [...lines.keys()]
  const after = edit([...before])
  if (after.length === before.length && after.every((record, i) => record === before[i])) return undefined
  const all = [...after.map((record) => lines.get(record) ?? JSON.stringify(record)), ...badLines]
  return new Blob(all.flatMap((line) => [line, '\n']), { type: 'application/x-ndjson' })
}

/**
 * Stores what edit makes of a file's records (see rewrite). It makes a missing file, and deletes one that has no line left.
 * If another device writes meanwhile, edit runs again on what that has stored.
 * @param {Session} session @param {Location} file @param {(records: Entry[]) => Entry[]} edit
 */
export async function changeFile(session, file, edit) {
  const place = await filesOf(session, file.strand)
  for (let attempt = 1; ; attempt++) {
    const old = await fetchFile(session, file)
    const content = rewrite(file.name, new Uint8Array((await old?.content.arrayBuffer()) ?? []), edit)
    try {
      if (content?.size === 0) await place.delete(file.name, { ifMatch: old?.version })
      else if (content) await place.put(file.name, content, { isNew: !old, ifMatch: old?.version })
      return
    } catch (error) {
      if (/** @type {any} */ (error).reason !== 'precondition' && !(old && isAbsent(error))) throw error
      if (attempt === attempts) throw new Problem('error.folder.changed', {}, { cause: error })
    }
  }
}

/** An edit that takes out one record. Another with the same id stays, since nothing makes a writer keep ids apart.
 * @param {Entry[]} records @param {Entry} gone */
export function without(records, gone) {
  const at = records.findIndex((record) => record.id === gone.id && JSON.stringify(record) === JSON.stringify(gone))
  return records.filter((_, i) => i !== at)
}

/** Deletes a file with all its lines. It can be repeated. @param {Session} session @param {Location} file */
export async function deleteFile(session, { strand, name }) {
  await (await filesOf(session, strand)).delete(name).catch((error) => {
    if (!isAbsent(error)) throw error
  })
}

/** Whether the vaults of all these files can bring a deleted or rewritten file back.
 * @param {Session} session @param {{ strand: Strand }[]} files */
export async function keepsDeleted(session, files) {
  const providers = [...new Set(files.map((file) => file.strand.provider))]
  const all = await Promise.all(providers.map(async (provider) => (await gateOf(session, provider)).gate.metadata()))
  return all.every((metadata) => metadata.dcann_features?.includes('deleted'))
}
