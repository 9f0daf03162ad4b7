// What an export has in common with the records that she has. These functions do no I/O.

/** @import { DataRecord, Part } from './index.js' */

/** @typedef {{ shape: string, month: string, source: string }} Where the parts of a file's name */
/** @typedef {{ shape: string, source: string, months: Map<string, DataRecord[]>, had: Map<string, string[]> }} Batch
 *   months has the new records, and had the ids of those that she has already */

/**
 * What a transaction keeps if it is imported again under another id. From another format, with other columns or under another
 * name of the account, it keeps its day and amount. With its sign reversed, or day and month swapped, it keeps its words too.
 * @param {Record<string, any>} record
 */
function likenesses({ bookingDate, transactionAmount, creditorName, debtorName, remittanceInformationUnstructured: text }) {
  if (!transactionAmount) return []
  const [year, ...rest] = bookingDate.split('-'), amount = Number(transactionAmount.amount), { currency } = transactionAmount
  return [`${bookingDate} ${amount} ${currency}`,
    `${year} ${rest.sort()} ${Math.abs(amount)} ${currency} ${text ?? creditorName ?? debtorName ?? ''}`]
}

/** The months of a part, and those that its transactions would have with day and month swapped. @param {Part} part */
function monthsNear({ shape, months }) {
  const near = new Set(months.keys())
  for (const { bookingDate: date } of shape === 'transaction' ? [...months.values()].flat() : [])
    if (date.slice(8) <= '12') near.add(date.slice(0, 5) + date.slice(8))
  return near
}

/** A test for the files of hers that a comparison with these parts needs. @param {Part[]} parts */
export function neededFor(parts) {
  const near = parts.map(monthsNear)
  return (/** @type {Where} */ file) => parts.some(({ shape, source }, i) =>
    shape === file.shape && near[i].has(file.month) && (source === file.source || shape === 'transaction'))
}

/** Her records in the months of an export. It keeps only what a comparison needs. */
export class Known {
  /** The likenesses of each id, by source, by shape and month. @type {Map<string, Map<string, Map<string, string[]>>>} */
  #months = new Map()

  /** @param {Where} file @param {Record<string, any>[]} records */
  add({ shape, month, source }, records) {
    const sources = this.#months.get(`${shape}/${month}`) ?? new Map(), ids = sources.get(source) ?? new Map()
    for (const record of records) ids.set(record.id, likenesses(record))
    this.#months.set(`${shape}/${month}`, sources.set(source, ids))
  }

  /**
   * Returns the new records of an export, by shape and source, and counts them for each part. alike counts the new transactions
   * that she may have under another id.
   * @param {Part[]} parts
   */
  compare(parts) {
    /** @type {Map<string, Batch>} */
    const batches = new Map()
    const counts = new Map(parts.map((part) => {
      const { shape, source } = part, count = { fresh: 0, alike: 0 }
      const batch = batches.get(`${shape}.${source}`) ?? { shape, source, months: new Map(), had: new Map() }
      batches.set(`${shape}.${source}`, batch)
      const matches = this.#matcher(part)
      for (const [month, records] of part.months) {
        const ids = this.#months.get(`${shape}/${month}`)?.get(source)
        const added = records.filter(({ id }) => !ids?.has(id)), had = records.map(({ id }) => id).filter((id) => ids?.has(id))
        if (added.length > 0) batch.months.set(month, added.concat(batch.months.get(month) ?? []))
        if (had.length > 0) batch.had.set(month, had.concat(batch.had.get(month) ?? []))
        count.fresh += added.length
        count.alike += added.filter(matches).length
        this.add({ shape, month, source }, added)
      }
      return [part, count]
    }))
    return { counts, batches: [...batches.values()].filter(({ months }) => months.size > 0) }
  }

  /** A test for a new record that is like one of hers. Each of hers matches once, and not if the part has it too.
   * @param {Part} part */
  #matcher(part) {
    /** @type {Map<string, Set<string[]>>} */
    const left = new Map()
    for (const month of part.shape === 'transaction' ? monthsNear(part) : []) {
      const own = new Set(part.months.get(month)?.map(({ id }) => id))
      for (const [source, ids] of this.#months.get(`transaction/${month}`) ?? [])
        for (const [id, likes] of ids)
          if (source !== part.source || !own.has(id))
            for (const like of likes) left.set(like, (left.get(like) ?? new Set()).add(likes))
    }
    return (/** @type {DataRecord} */ record) => {
      const match = likenesses(record).map((like) => left.get(like)?.values().next().value).find(Boolean)
      for (const like of match ?? []) left.get(like)?.delete(/** @type {string[]} */ (match))
      return match !== undefined
    }
  }
}
