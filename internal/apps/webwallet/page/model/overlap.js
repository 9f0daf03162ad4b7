// What exports have in common with her records, and with each other. These functions do no I/O.

/** @import { DataRecord, Part } from '../../../../../registry/client/js/import/index.js' */

/** @typedef {Map<string, string[]>} Ids by month */
/** @typedef {{ added: Ids, had: Ids }} Noted what an import has added, and what its export had that she had already */
/** @typedef {{ shape: string, source: string, months: Map<string, DataRecord[]>, had: Ids }} Batch months has the new records */
/** @typedef {{ shape: string, month: string, source: string }} Where the parts of a file's name */

/** @param {Ids} ids @param {string} month @param {string[]} more */
const extend = (ids, month, more) => more.length > 0 && ids.set(month, more.concat(ids.get(month) ?? []))

/** What one transaction has in every export. @param {Record<string, any>} record */
const likeness = ({ bookingDate, transactionAmount }) =>
  transactionAmount && `${bookingDate} ${Number(transactionAmount.amount)} ${transactionAmount.currency}`

/** Her records in the months of an export. It keeps only what a comparison needs. */
export class Known {
  /** The likeness of each id, by source, by shape and month. @type {Map<string, Map<string, Map<string, string>>>} */
  #months = new Map()

  /** @param {Where} file @param {Record<string, any>[]} records */
  add({ shape, month, source }, records) {
    const sources = this.#months.get(`${shape}/${month}`) ?? new Map(), ids = sources.get(source) ?? new Map()
    for (const record of records) ids.set(record.id, likeness(record))
    this.#months.set(`${shape}/${month}`, sources.set(source, ids))
  }

  /**
   * Returns the new records of an export, by shape and source, and counts them for each part. alike counts the new transactions
   * with the day and amount of another that she has. They may be the same ones under another id: from another format, with
   * other columns, or under another name of the account.
   * @param {Part[]} parts
   */
  compare(parts) {
    /** @type {Map<string, Batch>} */
    const batches = new Map()
    const counts = new Map(parts.map((part) => {
      const { shape, source } = part, count = { fresh: 0, alike: 0 }
      const batch = batches.get(`${shape}.${source}`) ?? { shape, source, months: new Map(), had: new Map() }
      batches.set(`${shape}.${source}`, batch)
      for (const [month, records] of part.months) {
        const sources = this.#months.get(`${shape}/${month}`), ids = sources?.get(source)
        const added = records.filter(({ id }) => !ids?.has(id)), had = records.map(({ id }) => id).filter((id) => ids?.has(id))
        if (added.length > 0) batch.months.set(month, added.concat(batch.months.get(month) ?? []))
        extend(batch.had, month, had)
        count.fresh += added.length
        if (sources && shape === 'transaction') count.alike += countAlike(added, sources, source, new Set(had))
        this.add({ shape, month, source }, added)
      }
      return [part, count]
    }))
    return { counts, batches: [...batches.values()].filter(({ months }) => months.size > 0) }
  }
}

/** @param {DataRecord[]} added @param {Map<string, Map<string, string>>} sources
 * @param {string} source @param {Set<string>} had its ids that the export has too */
function countAlike(added, sources, source, had) {
  /** @type {Map<string, number>} */
  const left = new Map()
  for (const [name, ids] of sources)
    for (const [id, like] of ids) if (name !== source || !had.has(id)) left.set(like, (left.get(like) ?? 0) + 1)
  return added.map(likeness).filter((like) => left.get(like) && left.set(like, Number(left.get(like)) - 1)).length
}

/**
 * Returns the ids that go when an import is taken back. An id that a later export had too stays: it is put among the added
 * ones of the first such import, which is then among the heirs. An id that a later import has added stays too: this import
 * never stored it, or she has deleted it since.
 * @template {Noted} N
 * @param {Noted} own @param {N[]} later oldest first
 */
export function handOver(own, later) {
  /** @type {Set<N>} */
  const heirs = new Set()
  const gone = new Map([...own.added].map(([month, noted]) => {
    const ids = new Set(noted)
    for (const id of later.flatMap(({ added }) => added.get(month) ?? [])) ids.delete(id)
    for (const note of later)
      if (extend(note.added, month, (note.had.get(month) ?? []).filter((id) => ids.delete(id)))) heirs.add(note)
    return [month, ids]
  }))
  return { gone, heirs }
}
