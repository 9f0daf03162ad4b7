// Searches the holder's records, newest first. It reads only as many months as it needs for the visible rows.
//
// A shape is a type of record, such as "purchase".
import { eachFile } from './records.js'

/** @import { Entry, RecordFile } from './records.js' */

/**
 * @typedef {object} Found
 * @property {Entry} record
 * @property {RecordFile} file
 * @property {RecordFile[]} [repeats] other files with the same record
 */

const monthsPerBatch = 4

/**
 * The date of a record, or its time.
 * @param {string} shape
 * @param {Entry} record
 * @returns {string}
 */
export function timeOf(shape, record) {
  if (shape === 'purchase') return record.orderDate
  if (shape === 'transaction') return record.bookingDate
  return record.endTime
}

/**
 * @param {{ time: string }} a
 * @param {{ time: string }} b
 */
function newestFirst(a, b) {
  if (a.time === b.time) return 0
  return a.time < b.time ? 1 : -1
}

/** @type {Record<string, (record: Entry) => unknown[]>} */
const searchedFields = {
  purchase: (record) => [record.name, record.seller, record.price, record.orderNumber],
  transaction: (record) => [
    record.creditorName,
    record.debtorName,
    record.remittanceInformationUnstructured,
    record.transactionAmount.amount,
  ],
  listening: (record) => [record.name, record.byArtist, record.inAlbum],
  viewing: (record) => [record.name],
}

/**
 * Removes case and accents, and turns a decimal comma into a point.
 * @param {string} text
 */
function normalise(text) {
  const isASCII = !/[^ -~]/.test(text)
  if (!isASCII) text = text.normalize('NFKD').replace(/\p{M}/gu, '').replace(/ß/giu, 'ss').replaceAll('’', "'")
  return text.toLowerCase().replace(/(?<=\d),(?=\d)/g, '.')
}

/**
 * Returns a predicate for the records that contain every word of a query.
 * @param {string} shape
 * @param {string} query
 */
export function matcher(shape, query) {
  const words = normalise(query).split(/\s+/).filter(Boolean)
  return (/** @type {Entry} */ record) => {
    if (words.length === 0) return true
    const text = normalise(searchedFields[shape](record).join(' '))
    return words.every((word) => text.includes(word))
  }
}

/**
 * Shows a record once if a company has repeated its append.
 * @template {Found} F
 * @param {F[]} found
 */
function mergeRepeats(found) {
  /** @type {Map<string, RecordFile[]>} */
  const seen = new Map()
  return found.filter((item) => {
    // The source of a file that a company has appended starts with "added-".
    if (!item.file.source.startsWith('added-')) return true

    const key = JSON.stringify(item.record)
    const repeats = seen.get(key)
    if (repeats) {
      repeats.push(item.file)
      return false
    }

    item.repeats = []
    seen.set(key, item.repeats)
    return true
  })
}

export class Search {
  /** @type {Found[]} */
  found = []
  /** The number of invalid lines in the files that were read. */
  bad = 0
  #months
  #query
  #read

  /**
   * @param {RecordFile[]} files of one shape, newest month first
   * @param {string} query
   * @param {(file: RecordFile) => Promise<{ records: Entry[], bad: number }>} read
   */
  constructor(files, query, read) {
    const months = new Set(files.map((file) => file.month))
    this.#months = [...months].map((month) => files.filter((file) => file.month === month))
    this.#query = query
    this.#read = read
  }

  /** Whether all files are read. */
  get complete() {
    return this.#months.length === 0
  }

  /**
   * Reads on until it has found so many records, or all. After a failure it can be called again.
   * @param {number} count
   * @param {{ signal?: AbortSignal, onMonth?: (month: string) => void }} [options]
   */
  async reach(count, { signal, onMonth } = {}) {
    while (this.found.length < count && !this.complete) {
      const files = this.#months.slice(0, monthsPerBatch).flat()
      onMonth?.(files[0].month)
      const results = await eachFile(files, (file) => this.#searchFile(file), { signal })
      this.#months.splice(0, monthsPerBatch)

      const found = mergeRepeats(results.flatMap((result) => result.found))
      found.sort(newestFirst)
      this.found = this.found.concat(found)
      for (const { bad } of results) this.bad += bad
    }
  }

  /** @param {RecordFile} file */
  async #searchFile(file) {
    const { records, bad } = await this.#read(file)
    const matching = records.filter(matcher(file.shape, this.#query))
    const found = matching.map((record) => ({ record, file, time: timeOf(file.shape, record) }))
    return { bad, found }
  }
}
