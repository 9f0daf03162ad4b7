// The output folder of dcann-import: compares an export with the stored records, and adds and deletes records.
//
// `out` is the folder's path. A part is what readExport makes of all files with one layout. Its records are stored as
// SHAPE/MONTH.SOURCE.ndjson, such as purchase/2026-03.amazon.ndjson. The marks of a bank's exports (shared-day.js) are
// the lines of .SOURCE.marks, outside the folders that go to the vault.
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { merge } from '../index.js'
import { Known, neededFor } from '../known.js'
import { digest } from '../tally.js'
import { fileName, formatRecords, parseName, parseRecords } from '../../../registry/client/js/shapes.js'

/** @import { Part } from '../index.js' */

/** @typedef {Map<string, Set<string>>} IdsByFile The ids of some records, by the name of their file. */

/**
 * The name of the file for a transaction.
 * @param {Part} part
 * @param {Record<string, any>} record
 */
export const fileOf = ({ shape, source }, { bookingDate }) => fileName(shape, bookingDate.slice(0, 7), source)

/**
 * The result of a read, or the fallback if the file or folder does not exist.
 * @template T
 * @param {Promise<T>} read
 * @param {T} fallback
 */
function unlessMissing(read, fallback) {
  return read.catch((error) => {
    if (error.code === 'ENOENT') return fallback
    throw error
  })
}

/**
 * @param {string} out
 * @param {string} source
 */
const marksFile = (out, source) => join(out, `.${source}.marks`)

/**
 * Gives readExport the folder's transactions.
 * @param {string} out
 * @returns {import('../index.js').Stored}
 */
export const storedIn = (out) => ({
  async records(source, month) {
    const text = await unlessMissing(readFile(join(out, fileName('transaction', month, source)), 'utf8'), '')
    return parseRecords('transaction', text, month).records
  },
  async marks(source) {
    const text = await unlessMissing(readFile(marksFile(out, source), 'utf8'), '')
    return text.split(/\r?\n/).filter(Boolean)
  },
})

/**
 * Adds the marks of a part to the folder's.
 * @param {Part} part
 * @param {string} out
 */
export async function addMarks({ source, marks }, out) {
  if (marks.length === 0) return

  const all = new Set([...(await storedIn(out).marks(source)), ...marks])
  await replaceFile(out, marksFile(out, source), `${[...all].join('\n')}\n`)
}

/**
 * Reads the stored transactions that may overlap with the parts.
 * @param {Part[]} parts
 * @param {string} [out]
 * @param {IdsByFile} [excluded]
 */
async function loadTransactions(parts, out, excluded) {
  const known = new Known()
  const stored = new Set()
  if (out === undefined) return { known, stored }

  const shape = 'transaction'
  const isNeeded = neededFor(parts)
  const entries = await unlessMissing(readdir(join(out, shape)), [])
  for (const entry of entries) {
    const name = `${shape}/${entry}`
    const { month = '', source = '' } = parseName(name) ?? {}
    const file = { shape, month, source }
    if (!isNeeded(file)) continue

    const text = await readFile(join(out, name), 'utf8')
    const { records } = parseRecords(shape, text, month)
    const included = records.filter(({ id }) => !excluded?.get(name)?.has(id))
    known.add(file, included)
    for (const record of records) stored.add(record)
  }
  return { known, stored }
}

/**
 * Counts for each part the new transactions that the folder or an earlier part may have under another id.
 * lacking has the folder's transactions that no part has, although one covers their day.
 * @param {Part[]} parts
 * @param {string} [out]
 * @param {IdsByFile} [excluded] records to treat as deleted
 */
export async function findOverlap(parts, out, excluded) {
  const { known, stored } = await loadTransactions(parts, out, excluded)
  const { counts } = known.compare(parts)

  const imported = parts
    .filter((part) => part.shape === 'transaction')
    .flatMap((part) => [...part.months.values()].flat())
  const importedIds = new Set(imported.map(({ id }) => id))

  /** @type {IdsByFile} */
  const lacking = new Map()
  for (const [part, overlap] of counts) {
    overlap.lacking = overlap.lacking.filter((record) => stored.has(record) && !importedIds.has(record.id))
    for (const record of overlap.lacking) {
      const name = fileOf(part, record)
      const ids = lacking.get(name) ?? new Set()
      ids.add(record.id)
      lacking.set(name, ids)
    }
  }

  const hasDoubles = [...counts.values()].some(({ alike }) => alike > 0)
  return { counts, lacking, hasDoubles }
}

/**
 * A short hash of a list of records, so that --take-back deletes only what the user has seen.
 * @param {IdsByFile} idsByFile
 */
export function codeOf(idsByFile) {
  const allIds = [...idsByFile.values()].flatMap((ids) => [...ids])
  const hash = digest(allIds.sort().join())
  return Buffer.from(hash.slice(-4)).toString('hex')
}

/**
 * Replaces a file in the folder atomically.
 * @param {string} out
 * @param {string} path
 * @param {string} text
 */
async function replaceFile(out, path, text) {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  const temporary = join(out, `.import-${process.pid}`)
  try {
    await writeFile(temporary, text, { mode: 0o600, flush: true })
    await rename(temporary, path)
  } finally {
    await rm(temporary, { force: true })
  }
}

/**
 * Deletes transactions, and returns their number. An emptied file stays, so that it can replace the vault's copy.
 * @param {IdsByFile} idsByFile
 * @param {string} out
 */
export async function deleteTransactions(idsByFile, out) {
  let total = 0
  for (const [name, ids] of idsByFile) {
    const path = join(out, name)
    const text = await readFile(path, 'utf8')
    const lines = text.split(/(?<=\n)/) // each with its line end
    const remaining = lines.filter((line) => {
      const { records } = parseRecords('transaction', line)
      return !records.some(({ id }) => ids.has(id))
    })

    await replaceFile(out, path, remaining.join(''))
    total += lines.length - remaining.length
  }
  return total
}

/**
 * Appends the new records of a part, and returns their number. All existing lines stay.
 * @param {Part} part
 * @param {string} out
 */
export async function appendRecords({ shape, source, months }, out) {
  let total = 0
  for (const [month, records] of months) {
    const path = join(out, fileName(shape, month, source))
    const text = await unlessMissing(readFile(path, 'utf8'), '')
    const existing = parseRecords(shape, text, month).records
    const { records: merged, added } = merge(existing, records)
    if (added === 0) continue

    const lineEnd = text && !text.endsWith('\n') ? '\n' : ''
    await replaceFile(out, path, text + lineEnd + formatRecords(merged.slice(existing.length)))
    total += added
  }
  return total
}
