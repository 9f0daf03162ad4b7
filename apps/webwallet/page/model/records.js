// Reads and writes the holder's records (docs/apps/records.md). A shape is a type of record, such as "purchase". Its records
// are stored as NDJSON files in the strands that have its class.
//
// A strand is one of the holder's data folders.
import { parseName, parseRecords, shapes } from '../../../../registry/client/js/shapes.js'
import { gateOf } from './parties.js'
import { Problem } from './problem.js'
import { addStrands, filesOf, strandOf } from './vaults.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Session } from './session.js' */

/** @typedef {Record<string, any>} Entry one record */
/** @typedef {{ strand: Strand, name: string }} Location of a file, which need not exist */
/**
 * @typedef {Location & { shape: string, month: string, source: string, size: number, sha256?: string }} RecordFile
 *   month and source are empty for SHAPE/current.ndjson
 */

const concurrency = 4
const maxAttempts = 5
const byteOrderMark = [0xef, 0xbb, 0xbf]
const newline = 0x0a

const isAbsent = (/** @type {any} */ error) => error?.status === 404

/**
 * The strands that have the class of a shape.
 * @param {Session} session
 * @param {string} shape
 */
export const strandsOf = (session, shape) =>
  session.strands.map((disclosure) => disclosure.strand).filter((strand) => strand.class?.includes(shapes[shape].class))

/**
 * The vault that a new strand goes to: one that the holder has, or has chosen.
 * @param {Session} session
 * @returns {string | undefined}
 */
export const usualVault = (session) => session.strands[0]?.strand.provider ?? session.store.get('vault')

/**
 * The private strand that new records of a shape go to, if the holder has one: one that has such files, or else the
 * wallet's own. An empty folder that she has made is not chosen, since she may have shared all of it.
 * @param {Session} session
 * @param {string} shape
 */
export async function findStrand(session, shape) {
  const privateStrands = strandsOf(session, shape).filter((strand) => strand.visibility !== 'public')
  const own = privateStrands.find((strand) => strand.id.startsWith(`records-${shape}`))
  if (own) return own

  const files = await listFiles(session, shape, privateStrands)
  return files[0]?.strand
}

/** @typedef {{ provider?: string, invitation?: string }} Home of new strands; by default usualVault */

/**
 * Like ensureStrands, for one shape.
 * @param {Session} session
 * @param {string} shape
 * @param {Home} [home]
 */
export async function ensureStrand(session, shape, home) {
  const [strand] = await ensureStrands(session, [shape], home)
  return strand
}

/**
 * Finds the strand of each shape, and creates the missing ones with one operation. Those come last. It is safe to
 * retry.
 * @param {Session} session
 * @param {string[]} wanted shapes
 * @param {Home} [home]
 */
export async function ensureStrands(session, wanted, { provider = usualVault(session), invitation } = {}) {
  const found = await Promise.all(wanted.map((shape) => findStrand(session, shape)))
  const missingShapes = wanted.filter((_, i) => !found[i])
  const missing = missingShapes.map((shape) => {
    if (!provider) throw new Problem('error.form.vault')
    let id = `records-${shape}`
    for (let suffix = 2; strandOf(session, id); suffix++) id = `records-${shape}-${suffix}`
    return { id, provider, visibility: /** @type {const} */ ('granted'), class: [shapes[shape].class] }
  })
  const created = missing.length > 0 ? await addStrands(session, missing, invitation) : []
  return [...found.filter((strand) => strand !== undefined), ...created]
}

/**
 * The files in a folder of a strand.
 * @param {Session} session
 * @param {Strand} strand
 * @param {string} folder without a slash
 */
export async function listFolder(session, strand, folder) {
  try {
    const place = await filesOf(session, strand)
    const { files } = await place.list(`${folder}/`)
    return files
  } catch (error) {
    if (isAbsent(error)) return [] // an upstream has no folder before its first file
    throw error
  }
}

/**
 * The files of a shape, newest month first.
 * @param {Session} session
 * @param {string} shape
 * @param {Strand[]} [strands]
 * @returns {Promise<RecordFile[]>}
 */
export async function listFiles(session, shape, strands = strandsOf(session, shape)) {
  const lists = await Promise.all(
    strands.map(async (strand) => {
      const files = await listFolder(session, strand, shape)
      return files.flatMap(({ name, size, sha256 }) => {
        const parts = parseName(name)
        if (!parts) return []
        return [{ strand, name, size, sha256, shape, month: parts.month ?? '', source: parts.source ?? '' }]
      })
    }),
  )
  return lists.flat().sort((a, b) => b.month.localeCompare(a.month) || a.source.localeCompare(b.source))
}

/**
 * @param {Session} session
 * @param {Location} file
 * @returns undefined if there is no such file
 */
async function fetchFile(session, { strand, name }) {
  try {
    const place = await filesOf(session, strand)
    return await place.get(name)
  } catch (error) {
    if (isAbsent(error)) return undefined
    throw error
  }
}

/**
 * @param {string} name of a file
 * @param {string} text
 * @returns {{ records: Entry[], bad: number }}
 */
function parse(name, text) {
  const { shape, month } = /** @type {{ shape: string, month?: string }} */ (parseName(name))
  return parseRecords(shape, text, month)
}

/**
 * The valid records of a file, and the number of its bad lines. A file that is gone has none.
 * @param {Session} session
 * @param {Location} file
 */
export async function readFile(session, file) {
  const fetched = await fetchFile(session, file)
  const content = fetched?.content ?? new Blob()
  const text = await content.text()
  return { ...parse(file.name, text), content }
}

/**
 * Returns a filter that drops the appended records that it has already seen. A company may repeat an append after a
 * timeout.
 */
export function withoutRepeats() {
  const seen = new Set()

  /**
   * @param {{ source: string }} file
   * @param {Entry[]} records
   */
  return function dropRepeats({ source }, records) {
    // The source of a file that a company has appended starts with "added-".
    if (!source.startsWith('added-')) return records
    return records.filter((record) => {
      const key = JSON.stringify(record)
      if (seen.has(key)) return false
      seen.add(key)
      return true
    })
  }
}

/**
 * Runs a task for each file, a few at a time, and returns the results in order. It stops at the first failure.
 * @template F, T
 * @param {F[]} files
 * @param {(file: F) => Promise<T>} task
 * @param {{ signal?: AbortSignal, onProgress?: (done: number, of: number) => void }} [options]
 */
export async function eachFile(files, task, { signal, onProgress } = {}) {
  /** @type {T[]} */
  const results = []
  let next = 0
  let done = 0
  let failed = false

  async function work() {
    try {
      while (next < files.length && !failed) {
        signal?.throwIfAborted()
        const index = next
        next++
        results[index] = await task(files[index])
        done++
        onProgress?.(done, files.length)
      }
    } catch (error) {
      failed = true
      throw error
    }
  }

  const workers = Array.from({ length: concurrency }, work)
  const outcomes = await Promise.allSettled(workers)
  const failure = outcomes.find((outcome) => outcome.status === 'rejected')
  if (failure) throw failure.reason
  return results
}

/**
 * Splits bytes into lines, after a byte order mark if there is one.
 * @param {Uint8Array<ArrayBuffer>} bytes
 */
function* splitLines(bytes) {
  const hasMark = byteOrderMark.every((byte, i) => bytes[i] === byte)
  let start = hasMark ? byteOrderMark.length : 0
  while (start < bytes.length) {
    let end = bytes.indexOf(newline, start)
    if (end < 0) end = bytes.length
    yield bytes.subarray(start, end)
    start = end + 1
  }
}

/**
 * The content of a file after an edit of its records, or undefined if the edit changes nothing. Bad lines, and records
 * that edit returns as the same objects, keep their bytes. A signature is dropped, because it does not hold for other
 * lines.
 * @param {string} name
 * @param {Uint8Array<ArrayBuffer>} bytes
 * @param {(records: Entry[]) => Entry[]} edit
 */
export function rewrite(name, bytes, edit) {
  /** @type {Map<Entry, Uint8Array<ArrayBuffer>>} */
  const lines = new Map()
  const badLines = []
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
  for (const line of splitLines(bytes)) {
    const { records, bad } = parse(name, decoder.decode(line))
    if (records.length > 0) lines.set(records[0], line)
    else if (bad > 0) badLines.push(line)
  }

  const before = [...lines.keys()]
  const after = edit([...before])
  const unchanged = after.length === before.length && after.every((record, i) => record === before[i])
  if (unchanged) return undefined

  const all = [...after.map((record) => lines.get(record) ?? JSON.stringify(record)), ...badLines]
  return new Blob(
    all.flatMap((line) => [line, '\n']),
    { type: 'application/x-ndjson' },
  )
}

/**
 * Applies `edit` to the records of a file, and stores the result. It creates a missing file, and deletes one that has
 * no line left. If another device writes meanwhile, `edit` runs again on the new content.
 * @param {Session} session
 * @param {Location} file
 * @param {(records: Entry[]) => Entry[]} edit
 */
export async function changeFile(session, file, edit) {
  const place = await filesOf(session, file.strand)
  for (let attempt = 1; ; attempt++) {
    const old = await fetchFile(session, file)
    const bytes = old ? new Uint8Array(await old.content.arrayBuffer()) : new Uint8Array()
    const content = rewrite(file.name, bytes, edit)
    if (!content) return

    try {
      if (content.size === 0) await place.delete(file.name, { ifMatch: old?.version })
      else await place.put(file.name, content, { isNew: !old, ifMatch: old?.version })
      return
    } catch (error) {
      const changedMeanwhile = /** @type {any} */ (error).reason === 'precondition'
      const deletedMeanwhile = old !== undefined && isAbsent(error)
      if (!changedMeanwhile && !deletedMeanwhile) throw error
      if (attempt === maxAttempts) throw new Problem('error.folder.changed', {}, { cause: error })
    }
  }
}

/**
 * Returns the records without one of them. Others with the same id stay, since ids need not be unique.
 * @param {Entry[]} records
 * @param {Entry} unwanted
 */
export function without(records, unwanted) {
  const index = records.findIndex(
    (record) => record.id === unwanted.id && JSON.stringify(record) === JSON.stringify(unwanted),
  )
  return records.filter((_, i) => i !== index)
}

/**
 * Deletes a file with all its lines. It is safe to retry.
 * @param {Session} session
 * @param {Location} file
 */
export async function deleteFile(session, { strand, name }) {
  const place = await filesOf(session, strand)
  await place.delete(name).catch((error) => {
    if (!isAbsent(error)) throw error
  })
}

/**
 * Whether the vaults of all these files can bring a deleted or rewritten file back.
 * @param {Session} session
 * @param {{ strand: Strand }[]} files
 */
export async function keepsDeleted(session, files) {
  const providers = [...new Set(files.map((file) => file.strand.provider))]
  const all = await Promise.all(
    providers.map(async (provider) => {
      const { gate } = await gateOf(session, provider)
      return gate.metadata()
    }),
  )
  return all.every((metadata) => metadata.dcann_features?.includes('deleted'))
}
