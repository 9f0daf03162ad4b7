// Compares an export with the holder's stored records, to find what is new, duplicated or missing. It does no I/O.
//
// A shape is a standard kind of record, such as a purchase. A source names where records come from, such as "bank". A
// part is the result for an export's files of one layout: `spans` are the periods that they cover, and `omitted` the
// amounts that were left out.
import { addToGroup } from './lists.js'
import { idParts } from './tally.js'

/** @import { DataRecord, Part } from './index.js' */

/** @typedef {{ shape: string, month: string, source: string }} FileKey the parts of a file's name */
/** @typedef {Record<string, any>} AnyRecord */
/** @typedef {[AnyRecord, AnyRecord]} Pair a new transaction and a stored one */

/**
 * @typedef {object} Batch What an export adds to one shape and source.
 * @property {string} shape
 * @property {string} source
 * @property {Map<string, DataRecord[]>} months the new records, by month
 * @property {Map<string, string[]>} had the ids of the records that are already stored, by month
 * @property {string[]} marks see Part
 *
 * @typedef {object} Counts
 * @property {number} fresh how many records are new
 * @property {number} alike how many new transactions may be stored under another id
 * @property {number} near how many new transactions have the amount of a stored one on a nearby day, or with day and
 *   month swapped
 * @property {Pair[]} pairs those that `alike` and `near` count
 * @property {AnyRecord[]} lacking the stored transactions of this source that the export lacks, although it covers
 *   their day
 */

/**
 * A key that survives an import from another format, with other columns or under another account name.
 * @param {AnyRecord} record
 */
const dayAndAmount = (record) => amountOn(record, record.bookingDate)

/** @param {AnyRecord} record */
function sizeAndWords(record) {
  const { amount, currency } = record.transactionAmount
  const words = record.remittanceInformationUnstructured ?? record.creditorName ?? record.debtorName ?? ''
  return `${Math.abs(amount)} ${currency} ${words}`
}

/**
 * A key that survives a reversed sign.
 * @param {AnyRecord} record
 */
const unsignedKey = (record) => `${record.bookingDate} ${sizeAndWords(record)}`

/**
 * The unsignedKey that a record would have with day and month swapped.
 * @param {AnyRecord} record
 */
function swappedKey(record) {
  const [year, month, day] = record.bookingDate.split('-')
  return `${year}-${day}-${month} ${sizeAndWords(record)}`
}

/**
 * @param {string} date
 * @param {number} days
 */
const addDays = (date, days) => new Date(Date.parse(date) + days * 86_400_000).toISOString().slice(0, 10)

/**
 * Whether the export leaves this amount out, with its row or its column.
 * @param {Part} part
 * @param {AnyRecord} record
 */
const omitsAmount = ({ omitted }, record) => omitted?.has(dayAndSize(record))

/** @param {AnyRecord} record */
const dayAndSize = ({ bookingDate, transactionAmount }) => `${bookingDate} ${Math.abs(transactionAmount.amount)}`

/**
 * Whether a record has the account's amount of one of the export's rows, with the shop's currency.
 * @param {Part} part
 * @param {AnyRecord} record
 */
const hasShopCurrency = ({ omitted }, record) =>
  omitted?.has(`${dayAndSize(record)} ${record.transactionAmount.currency}`)

/**
 * Whether the export would have this record. A row that it leaves out may lie beyond its transactions.
 * @param {Part} part
 * @param {AnyRecord} record
 */
const covers = (part, record) =>
  part.spans?.some(([from, to]) => from <= record.bookingDate && record.bookingDate <= to) || omitsAmount(part, record)

/**
 * Returns a test for records whose absence says nothing: the export has another currency, or they may be among its
 * unread rows.
 * @param {Part} part
 * @param {AnyRecord[]} transactions its records
 */
function explainedAbsenceTest({ unread = [] }, transactions) {
  const digits = (amount = '') => amount.replace(/\D/g, '').replace(/^0+|0+$/g, '')
  const currencies = new Set(transactions.map(({ transactionAmount }) => transactionAmount.currency))
  const unreadAmounts = new Set(unread.map(({ amount }) => digits(amount)))
  return (/** @type {AnyRecord} */ { transactionAmount: { amount, currency } }) =>
    !currencies.has(currency) || unreadAmounts.has('') || unreadAmounts.has(digits(amount))
}

/** @param {AnyRecord} record */
const dayAndWords = ({ bookingDate, creditorName, debtorName, remittanceInformationUnstructured: text }) =>
  `${bookingDate} ${creditorName ?? debtorName} ${text}`

/** @param {AnyRecord} record */
const hasWords = (record) => record.creditorName ?? record.debtorName ?? record.remittanceInformationUnstructured

/**
 * @param {AnyRecord} record
 * @param {string} day
 */
const amountOn = ({ transactionAmount: { amount, currency } }, day) => `${day} ${Number(amount)} ${currency}`

/**
 * Returns a function that gives a record's amount on each of the nearby days.
 * @param {number[]} offsets in days
 * @returns {(record: AnyRecord) => string[]}
 */
function amountOnNearbyDays(offsets) {
  return (record) => offsets.map((days) => amountOn(record, addDays(record.bookingDate, days)))
}

/** Pairs new transactions with stored ones, each at most once. `fresh` and `stored` have those that are unpaired. */
class Matcher {
  /** @type {Pair[]} */
  pairs = []

  /**
   * @param {DataRecord[]} fresh
   * @param {Set<AnyRecord>} stored
   */
  constructor(fresh, stored) {
    this.fresh = fresh
    this.stored = stored
  }

  /**
   * Returns the pairs of transactions with equal keys. They count once `take` has got them.
   * @param {Iterable<AnyRecord>} candidates stored transactions
   * @param {(record: AnyRecord) => string} keyOf
   * @param {(record: AnyRecord) => string[]} [keysToTry] for a new transaction
   */
  find(candidates, keyOf, keysToTry = (record) => [keyOf(record)]) {
    const byKey = new Map()
    for (const record of candidates) {
      if (this.stored.has(record)) addToGroup(byKey, keyOf(record), record)
    }

    /** @type {Pair[]} */
    const pairs = []
    for (const record of this.fresh) {
      const key = keysToTry(record).find((candidate) => byKey.get(candidate)?.length > 0)
      if (key !== undefined) pairs.push([record, byKey.get(key).pop()])
    }
    return pairs
  }

  /**
   * Keeps pairs, and returns their number.
   * @param {Pair[]} pairs
   */
  take(pairs) {
    const paired = new Set(pairs.map(([record]) => record))
    this.fresh = this.fresh.filter((record) => !paired.has(record))
    for (const [, partner] of pairs) this.stored.delete(partner)
    this.pairs = this.pairs.concat(pairs)
    return pairs.length
  }

  /**
   * Finds pairs and keeps them.
   * @param {Parameters<Matcher['find']>} search
   */
  match(...search) {
    return this.take(this.find(...search))
  }
}

const maxSwapsByChance = 2

/**
 * Pairs transactions whose day and month are swapped. A daily fare has such partners by chance. So they are alike only
 * if most transactions have one, or several that do not recur. Otherwise those that do not recur are near.
 * @param {Matcher} matcher
 * @param {DataRecord[]} transactions all of the part
 */
function matchSwapped(matcher, transactions) {
  const pairs = matcher.find(matcher.stored, unsignedKey, (record) => [swappedKey(record)])
  const equalPayments = new Map()
  for (const record of transactions) addToGroup(equalPayments, sizeAndWords(record), record)
  const single = pairs.filter(([record]) => equalPayments.get(sizeAndWords(record)).length === 1)

  const isMisread = pairs.length * 2 > matcher.fresh.length || single.length > maxSwapsByChance
  return isMisread ? { alike: matcher.take(pairs), near: 0 } : { alike: 0, near: matcher.take(single) }
}

/** @param {string} date such as 2026-03-14 */
const monthOf = (date) => date.slice(0, 7)

/** @param {Part} part */
const transactionsOf = ({ shape, months }) => (shape === 'transaction' ? [...months.values()].flat() : [])

/**
 * Pairs the new transactions of a file with those of the part's earlier files that have their day and amount, but other
 * words. Importing the files one by one would find these pairs too.
 * @param {Part} part
 * @param {(record: AnyRecord) => boolean} isStored
 */
function alikeBetweenFiles(part, isStored) {
  /** @type {Pair[]} */
  const pairs = []
  if (part.idsByFile.length < 2) return pairs

  const isOpen = (/** @type {AnyRecord} */ record) => !isStored(record) && !part.continuedDays.has(record.bookingDate)
  const open = transactionsOf(part).filter(isOpen)
  const unseen = new Map(open.map((record) => [record.id, record]))
  /** @type {Map<string, AnyRecord[]>} */
  const earlier = new Map()
  for (const ids of part.idsByFile) {
    const own = ids.flatMap((id) => unseen.get(id) ?? [])
    const hashes = new Set(ids.map((id) => idParts(id).hash))
    for (const [key, records] of Map.groupBy(own, dayAndAmount)) {
      const others = earlier.get(key) ?? []
      const lacking = others.filter(({ id }) => !hashes.has(idParts(id).hash))
      records.slice(0, lacking.length).forEach((record, i) => pairs.push([record, lacking[i]]))
      earlier.set(key, others.concat(records))
    }
    for (const id of ids) unseen.delete(id)
  }
  return pairs
}

/**
 * The months in and around a part, and those that its transactions would have with day and month swapped.
 * @param {Part} part
 */
function monthsNear(part) {
  const months = new Set(part.months.keys())
  for (const dayAndSize of part.omitted ?? []) months.add(monthOf(dayAndSize))
  for (const [from, to] of part.spans ?? []) {
    // Steps of 28 days skip no month.
    for (let day = addDays(from, -1); day <= to; day = addDays(day, 28)) months.add(monthOf(day))
    months.add(monthOf(to))
    months.add(monthOf(addDays(to, 1)))
  }

  for (const { bookingDate } of transactionsOf(part)) {
    const year = bookingDate.slice(0, 4)
    const day = bookingDate.slice(8)
    if (day <= '12') months.add(`${year}-${day}`)
  }
  return months
}

/**
 * Returns a test for the stored files that a comparison with these parts needs.
 * @param {Part[]} parts
 */
export function neededFor(parts) {
  const near = parts.map(monthsNear)
  return (/** @type {FileKey} */ file) =>
    parts.some(
      ({ shape, source }, i) =>
        shape === file.shape && near[i].has(file.month) && (source === file.source || shape === 'transaction'),
    )
}

/** The stored records in the months of an export. It keeps only what a comparison needs. */
export class Known {
  /**
   * Maps "shape/month", then source, then id to a record. Of other shapes than transactions, only the id is kept.
   * @type {Map<string, Map<string, Map<string, AnyRecord | undefined>>>}
   */
  #months = new Map()

  /**
   * @param {FileKey} file
   * @param {AnyRecord[]} records
   */
  add({ shape, month, source }, records) {
    const sources = this.#months.get(`${shape}/${month}`) ?? new Map()
    const ids = sources.get(source) ?? new Map()
    for (const record of records) ids.set(record.id, shape === 'transaction' ? record : undefined)
    sources.set(source, ids)
    this.#months.set(`${shape}/${month}`, sources)
  }

  /**
   * Returns the new records of an export, by shape and source, and the counts for each part.
   * @param {Part[]} parts
   */
  compare(parts) {
    /** @type {Map<string, Batch>} */
    const batches = new Map()
    /** @type {Map<Part, Counts>} */
    const counts = new Map()
    for (const part of parts) {
      const { shape, source } = part
      const count = { fresh: 0, ...this.#overlap(part) }
      const between = alikeBetweenFiles(part, (record) => this.#has(part, record))
      count.alike += between.length
      count.pairs = count.pairs.concat(between)
      /** @type {Batch} */
      const batch = batches.get(`${shape}.${source}`) ?? { shape, source, months: new Map(), had: new Map(), marks: [] }
      batch.marks = batch.marks.concat(part.marks ?? [])
      batches.set(`${shape}.${source}`, batch)

      for (const [month, records] of part.months) {
        const ids = this.#months.get(`${shape}/${month}`)?.get(source)
        const added = records.filter(({ id }) => !ids?.has(id))
        const had = records.map(({ id }) => id).filter((id) => ids?.has(id))
        if (added.length > 0) batch.months.set(month, added.concat(batch.months.get(month) ?? []))
        if (had.length > 0) batch.had.set(month, had.concat(batch.had.get(month) ?? []))
        count.fresh += added.length
        this.add({ shape, month, source }, added)
      }

      counts.set(part, count)
    }

    return { counts, batches: [...batches.values()].filter(({ months }) => months.size > 0) }
  }

  /**
   * Whether a transaction of a part is stored.
   * @param {Part} part
   * @param {AnyRecord} record
   */
  #has({ source }, { id, bookingDate }) {
    const sources = this.#months.get(`transaction/${monthOf(bookingDate)}`)
    return sources?.get(source)?.has(id) === true
  }

  /**
   * Sorts the stored transactions around a part. `sharedIds` has those that the part has too, and `others` the rest.
   * `expected` has those of the rest that the part should have, by their source and day.
   * @param {Part} part
   * @param {DataRecord[]} transactions of the part
   */
  #storedNear(part, transactions) {
    const ids = new Set(transactions.map(({ id }) => id))
    const ends = new Set(part.spans?.flat())
    /**
     * An export may have only some of the equal payments of its first or last day.
     * @param {AnyRecord} record
     */
    const isOfOtherExport = ({ id, bookingDate }) =>
      part.continuedDays?.has(bookingDate) || (ends.has(bookingDate) && ids.has(idParts(id).hash))
    const sharedIds = new Set()
    const others = new Set()
    const expected = []

    for (const month of monthsNear(part)) {
      for (const [source, records] of this.#months.get(`transaction/${month}`) ?? []) {
        for (const [id, record = {}] of records) {
          if (source === part.source && ids.has(id)) {
            sharedIds.add(id)
            continue
          }

          if (source === part.source && isOfOtherExport(record)) continue

          others.add(record)
          if (source === part.source && covers(part, record)) expected.push(record)
        }
      }
    }

    return { sharedIds, others, expected }
  }

  /**
   * Finds a part's likely duplicates, and the stored transactions that it lacks.
   * @param {Part} part
   * @returns {Omit<Counts, 'fresh'>}
   */
  #overlap(part) {
    const transactions = transactionsOf(part)
    if (transactions.length === 0) return { alike: 0, near: 0, pairs: [], lacking: [] }

    const { sharedIds, others, expected } = this.#storedNear(part, transactions)
    if (others.size === 0) return { alike: 0, near: 0, pairs: [], lacking: [] }

    // Pair new transactions with stored ones, by the strictest key first.
    const fresh = transactions.filter(({ id }) => !sharedIds.has(id))
    const matcher = new Matcher(fresh, others)
    const inWrongCurrency = expected.filter((record) => hasShopCurrency(part, record))
    let alike = matcher.match(others, dayAndAmount)
    alike += matcher.match(others, unsignedKey)
    const swapped = part.questions?.answers.dateOrder ? matchSwapped(matcher, transactions) : { alike: 0, near: 0 }
    alike += swapped.alike
    alike += matcher.match(inWrongCurrency, dayAndSize)

    // A record with the same day and words but another amount was pending, or was read from another column.
    // Two accounts may also have such a pair, so it takes a shared record or an omitted amount as evidence.
    const mayHaveChanged = sharedIds.size > 0 ? expected : expected.filter((record) => omitsAmount(part, record))
    alike += matcher.match(mayHaveChanged, dayAndWords)
    const freshWords = new Set(matcher.fresh.filter(hasWords).map(dayAndWords))
    const sameWords = new Set(
      expected.filter((record) => matcher.stored.has(record) && freshWords.has(dayAndWords(record))),
    )

    // The same amount a day apart counts in any source, and up to four days apart among the expected records.
    let near = swapped.near + matcher.match(others, dayAndAmount, amountOnNearbyDays([-1, 1]))
    near += matcher.match(expected, dayAndAmount, amountOnNearbyDays([-2, 2, -3, 3, -4, 4]))

    // Several accounts can share the source "bank", and a transfer between two of them looks like a duplicate. So it
    // takes a shared record, or a match for half of the expected ones, to know that this is the same account.
    const matched = new Set(expected.filter((record) => !matcher.stored.has(record) || sameWords.has(record)))
    const halfMatch = (alike > 0 || sameWords.size > 1) && matched.size * 2 >= expected.length
    const isSameAccount = sharedIds.size > 0 || part.source !== 'bank' || halfMatch
    const { pairs } = matcher
    if (!isSameAccount || expected.length === 0) return { alike, near, pairs, lacking: inWrongCurrency }

    const isAbsenceExplained = explainedAbsenceTest(part, transactions)
    const lacking = expected.filter(
      (record) =>
        matched.has(record) ||
        omitsAmount(part, record) ||
        hasShopCurrency(part, record) ||
        !isAbsenceExplained(record),
    )
    return { alike, near, pairs, lacking }
  }
}
