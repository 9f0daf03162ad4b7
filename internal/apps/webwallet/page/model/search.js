// Finds her records, newest first, and reads only as many months as the rows that are shown need.
import { eachFile } from './records.js'

/** @import { Entry, RecordFile } from './records.js' */

/** @typedef {{ record: Entry, file: RecordFile, repeats?: RecordFile[] }} Found repeats have the record too */

const monthsAtOnce = 4

/** The date of a record, or its time. @param {string} shape @param {Entry} record @returns {string} */
export const timeOf = (shape, record) => record[{ purchase: 'orderDate', transaction: 'bookingDate' }[shape] ?? 'endTime']

/** @type {Record<string, (record: Entry) => unknown[]>} */
const searched = {
  purchase: (r) => [r.name, r.seller, r.price, r.orderNumber],
  transaction: (r) => [r.creditorName, r.debtorName, r.remittanceInformationUnstructured, r.transactionAmount.amount],
  listening: (r) => [r.name, r.byArtist, r.inAlbum],
  viewing: (r) => [r.name],
}

/** Without case and accents, and with a decimal point for a comma. @param {string} text */
const fold = (text) =>
  (/[^ -~]/.test(text) ? text.normalize('NFKD').replace(/\p{M}/gu, '').replace(/ß/giu, 'ss').replaceAll('’', "'") : text)
    .toLowerCase().replace(/(?<=\d),(?=\d)/g, '.')

/** A test for the records that have every word of a query. @param {string} shape @param {string} query */
export function matcher(shape, query) {
  const words = fold(query).split(/\s+/).filter(Boolean)
  return (/** @type {Entry} */ record) => {
    const text = words.length > 0 ? fold(searched[shape](record).join(' ')) : ''
    return words.every((word) => text.includes(word))
  }
}

/** Shows a record once if a company has repeated its append. @template {Found} F @param {F[]} found */
function foldRepeats(found) {
  /** @type {Map<string, RecordFile[]>} */
  const seen = new Map()
  return found.filter((item) => {
    if (!item.file.source.startsWith('added-')) return true
    const text = JSON.stringify(item.record), repeats = seen.get(text)
    if (repeats) repeats.push(item.file)
    else seen.set(text, (item.repeats = []))
    return !repeats
  })
}

export class Search {
  /** @type {Found[]} */
  found = []
  /** The bad lines in the files that were read. */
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
    this.#months = [...new Set(files.map((file) => file.month))].map((month) => files.filter((file) => file.month === month))
    this.#query = query
    this.#read = read
  }

  /** Whether all files are read. */
  get complete() {
    return this.#months.length === 0
  }

  /** Reads on until it has found so many records, or all. After a failure it can be called again.
   * @param {number} count @param {{ signal?: AbortSignal, onMonth?: (month: string) => void }} [options] */
  async reach(count, { signal, onMonth } = {}) {
    while (this.found.length < count && !this.complete) {
      const files = this.#months.slice(0, monthsAtOnce).flat()
      const { shape, month } = files[0]
      onMonth?.(month)
      const matches = matcher(shape, this.#query)
      const read = await eachFile(files, async (file) => {
        const { records, bad } = await this.#read(file)
        return { bad, found: records.filter(matches).map((record) => ({ record, file, time: timeOf(shape, record) })) }
      }, { signal })
      this.#months.splice(0, monthsAtOnce)
      const found = foldRepeats(read.flatMap((r) => r.found))
        .sort((a, b) => Number(a.time < b.time) - Number(a.time > b.time))
      this.found = this.found.concat(found)
      this.bad += read.reduce((n, r) => n + r.bad, 0)
    }
  }
}
