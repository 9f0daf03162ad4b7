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
  const [year, ...rest] = bookingDate.split('-'), amount = Number(transactionAmount.amount), { currency } = transactionAmount
  return [`${bookingDate} ${amount} ${currency}`,
    `${year} ${rest.sort()} ${Math.abs(amount)} ${currency} ${text ?? creditorName ?? debtorName ?? ''}`]
}

/** @param {string} date @param {number} days */
const shifted = (date, days) => new Date(Date.parse(date) + days * 86_400_000).toISOString().slice(0, 10)

/** Whether the export leaves this amount out, with its row or its column. @param {Part} part @param {Record<string, any>} record */
const omits = ({ omitted }, { bookingDate, transactionAmount: { amount } }) => omitted?.has(`${bookingDate} ${Math.abs(amount)}`)

/** @param {Record<string, any>} record */
const dayAndSize = ({ bookingDate, transactionAmount }) => `${bookingDate} ${Math.abs(transactionAmount.amount)}`

/** Whether a record has the account's amount of one of the export's rows, with the shop's currency.
 * @param {Part} part @param {Record<string, any>} record */
const hasShopCurrency = ({ omitted }, record) => omitted?.has(`${dayAndSize(record)} ${record.transactionAmount.currency}`)

/** Whether the export would have this record. A row that it leaves out may lie beyond its transactions.
 * @param {Part} part @param {Record<string, any>} record */
const covers = (part, record) =>
  part.spans?.some(([from, to]) => from <= record.bookingDate && record.bookingDate <= to) || omits(part, record)

/** Returns a test for records whose absence says nothing: the export has another currency, or they may be among its unread rows.
 * @param {Part} part @param {Record<string, any>[]} all its records */
function unseenTest({ unread = [] }, all) {
  const digits = (amount = '') => amount.replace(/\D/g, '').replace(/^0+|0+$/g, '')
  const currencies = new Set(all.map(({ transactionAmount }) => transactionAmount.currency))
  const missed = new Set(unread.map(({ amount }) => digits(amount)))
  return (/** @type {Record<string, any>} */ { transactionAmount: { amount, currency } }) =>
    !currencies.has(currency) || missed.has('') || missed.has(digits(amount))
}

/** @param {Record<string, any>} record */
const dayAndWords = ({ bookingDate, creditorName, debtorName, remittanceInformationUnstructured: text }) =>
  `${bookingDate} ${creditorName ?? debtorName} ${text}`

/** @param {Record<string, any>} record */
const hasWords = (record) => record.creditorName ?? record.debtorName ?? record.remittanceInformationUnstructured

/** @param {Record<string, any>} record @param {string} day */
const amountOn = ({ transactionAmount: { amount, currency } }, day) => `${day} ${Number(amount)} ${currency}`

/** Returns a function that takes one record with a key, each at most once.
 * @param {Record<string, any>[]} records @param {(record: Record<string, any>) => string} keyOf */
function taker(records, keyOf) {
  /** @type {Map<string, Record<string, any>[]>} */
  const byKey = new Map()
  for (const record of records) if (!byKey.get(keyOf(record))?.push(record)) byKey.set(keyOf(record), [record])
  return (/** @type {string} */ key) => byKey.get(key)?.pop()
}

/** The months in and around a part, and those that its transactions would have with day and month swapped. @param {Part} part */
function monthsNear({ shape, months, spans = [], omitted }) {
  const near = new Set([...months.keys(), ...[...omitted ?? []].map((row) => row.slice(0, 7))])
  for (const [from, to] of spans) {
    for (let day = shifted(from, -1); day <= to; day = shifted(day, 28)) near.add(day.slice(0, 7))
    near.add(to.slice(0, 7)).add(shifted(to, 1).slice(0, 7))
  }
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
  /** The ids by source, by shape and month. Only a transaction is kept with its id.
   * @type {Map<string, Map<string, Map<string, Record<string, any> | undefined>>>} */
  #months = new Map()

  /** @param {Where} file @param {Record<string, any>[]} records */
  add({ shape, month, source }, records) {
    const sources = this.#months.get(`${shape}/${month}`) ?? new Map(), ids = sources.get(source) ?? new Map()
    for (const record of records) ids.set(record.id, shape === 'transaction' ? record : undefined)
    this.#months.set(`${shape}/${month}`, sources.set(source, ids))
  }

  /**
   * Returns the new records of an export, by shape and source, and counts them for each part. alike counts the new transactions
   * that she may have under another id, and near those whose amount she has on a day nearby. lacking has her transactions of that
   * source which the export lacks, although it covers their day.
   * @param {Part[]} parts
   */
  compare(parts) {
    /** @type {Map<string, Batch>} */
    const batches = new Map()
    const counts = new Map(parts.map((part) => {
      const { shape, source } = part, count = { fresh: 0, ...this.#overlap(part) }
      const batch = batches.get(`${shape}.${source}`) ?? { shape, source, months: new Map(), had: new Map() }
      batches.set(`${shape}.${source}`, batch)
      for (const [month, records] of part.months) {
        const ids = this.#months.get(`${shape}/${month}`)?.get(source)
        const added = records.filter(({ id }) => !ids?.has(id)), had = records.map(({ id }) => id).filter((id) => ids?.has(id))
        if (added.length > 0) batch.months.set(month, added.concat(batch.months.get(month) ?? []))
        if (had.length > 0) batch.had.set(month, had.concat(batch.had.get(month) ?? []))
        count.fresh += added.length
        this.add({ shape, month, source }, added)
      }
      return [part, count]
    }))
    return { counts, batches: [...batches.values()].filter(({ months }) => months.size > 0) }
  }

  /** Each record of hers matches one new one, and none if the part has it too. @param {Part} part */
  #overlap(part) {
    const all = part.shape === 'transaction' ? [...part.months.values()].flat() : [], ids = new Set(all.map(({ id }) => id))
    /** @type {Set<Record<string, any>>} */
    const others = new Set()
    const own = [], shared = new Set()
    for (const month of all.length > 0 ? monthsNear(part) : []) {
      for (const [source, records] of this.#months.get(`transaction/${month}`) ?? []) {
        for (const [id, record = {}] of records) {
          if (source === part.source && ids.has(id)) shared.add(id)
          else if (others.add(record) && source === part.source && covers(part, record)) own.push(record)
        }
      }
    }
    let fresh = others.size > 0 ? all.filter(({ id }) => !shared.has(id)) : []
    /** Takes the new records that match one of hers out, and counts them.
     * @param {Iterable<Record<string, any>>} hers @param {(record: Record<string, any>) => string} keyOf */
    const match = (hers, keyOf, keysOf = (/** @type {DataRecord} */ record) => [keyOf(record)]) => {
      const take = taker([...hers].filter((record) => others.has(record)), keyOf), before = fresh.length
      fresh = fresh.filter((record) => !keysOf(record).some((key) => others.delete(take(key) ?? {})))
      return before - fresh.length
    }
    let alike = match(others, (record) => likenesses(record)[0]) + match(others, (record) => likenesses(record)[1])
    const mispaired = own.filter((record) => hasShopCurrency(part, record))
    alike += match(mispaired, dayAndSize)
    // With its day and words but another amount, it was pending, or read from another column. Two accounts may share such a pair.
    alike += match(shared.size > 0 ? own : own.filter((record) => omits(part, record)), dayAndWords)
    const worded = new Set(fresh.filter(hasWords).map(dayAndWords))
    const reread = new Set(own.filter((record) => others.has(record) && worded.has(dayAndWords(record))))
    const onDay = (/** @type {Record<string, any>} */ record) => amountOn(record, record.bookingDate)
    const around = (/** @type {number[]} */ days) => (/** @type {DataRecord} */ record) =>
      days.map((n) => amountOn(record, shifted(record.bookingDate, n)))
    const near = match(others, onDay, around([-1, 1])) + match(own, onDay, around([-2, 2, -3, 3, -4, 4]))
    // Several accounts can share the source "bank", and a transfer between two of them is alike. So it takes a common record,
    // or a match for half of hers, to know that this is the same one.
    const matched = new Set(own.filter((record) => !others.has(record) || reread.has(record)))
    const sameAccount = shared.size > 0 || part.source !== 'bank' ||
      ((alike > 0 || reread.size > 1) && matched.size * 2 >= own.length)
    if (!sameAccount || own.length === 0) return { alike, near, lacking: mispaired }
    const unseen = unseenTest(part, all)
    const lacking = own.filter((record) => matched.has(record) || omits(part, record) || hasShopCurrency(part, record) || !unseen(record))
    return { alike, near, lacking }
  }
}
