// Tells apart the equal payments of two exports that meet on one day.
//
// Some banks export only what is new since the last download. A payment from before the download and an equal one from
// after it get the same id, as if the second export repeated the first. Records have neither a balance nor a row's
// number, so an import also leaves marks: short hashes of the rows of its first and last day. The holder is asked if an
// export shares only one such day with earlier ones, and cannot be shown to repeat that day.
import { entryDoubt } from './statement.js'
import { digest, idParts, numberedId } from './tally.js'

/** @import { Entry } from './bank.js' */
/** @import { DataRecord } from './index.js' */
/** @import { Tally } from './tally.js' */

/** @typedef {{entry: Entry, record: DataRecord}} Payment */

/**
 * The start of a day's marks. It names the file's layout, because the accounts at several banks may share a source.
 * @param {string} day
 * @param {Tally} tally
 */
const markPrefix = (day, { questions }) => `${day} ${digest(questions.key).slice(-2)} `

/**
 * A mark has 12 bits of the row, which are too few to reveal a balance. Unlike an id, it counts the letters of
 * every script.
 * @param {Payment} payment
 * @param {Tally} tally
 */
function markOf({ entry: { cells = [] }, record }, tally) {
  const text = cells.join('').replace(/[^\p{L}\d]/gu, '')
  return markPrefix(record.bookingDate, tally) + digest(text).slice(-2)
}

/**
 * Whether a row has a number that its record lacks, such as a balance or a time. Equal payments differ in that.
 * @param {Payment} payment
 */
function hasFurtherNumber({ entry: { cells = [], date, valueDate, written, payee, payer, text, account } }) {
  const kept = [date, valueDate, written, payee, payer, text, account]
  return cells.some((cell) => /[1-9]/.test(cell) && !kept.includes(cell))
}

/**
 * Asks about the first and the last day of a file, and changes the ids of the payments that the holder calls new.
 * @param {Payment[]} payments of one file, which the tally does not have yet
 * @param {string} source
 * @param {Tally} tally
 */
export async function settleSharedDays(payments, source, tally) {
  // The bank's own reference is part of an id, and leaves no doubt.
  if (payments.every(({ entry }) => entry.reference)) return

  const days = [...new Set(payments.map(({ record }) => record.bookingDate))].sort()
  /** @param {string} [day] */
  const paymentsOn = (day) => payments.filter(({ record }) => record.bookingDate === day)
  const ends = new Map([
    [days[0], days[1]],
    [days[days.length - 1], days[days.length - 2]],
  ])

  for (const [day, innerDay] of ends) {
    const own = paymentsOn(day)
    const earlierIds = await idsOn(day, source, tally)
    const equal = own.find(({ entry, record }) => !entry.reference && earlierIds.has(record.id))
    if (!equal || tally.hasSheetDoubt) continue

    const innerIds = innerDay ? await idsOn(innerDay, source, tally) : new Set()
    const overlapsFurther = paymentsOn(innerDay).some(({ record }) => innerIds.has(record.id))
    const earlierMarks = await marksOn(day, source, tally)
    if (overlapsFurther || repeatsDay(own, earlierIds, earlierMarks, tally)) continue

    const repeats = repeatsByBalance(own, earlierIds, earlierMarks, tally)
    if (repeats.length === 0) {
      // An answer holds only for these earlier records, so a second import of the file cannot add its payments again.
      const marks = own.map((payment) => markOf(payment, tally))
      const id = `day:${day}-${digest([...earlierIds, ...marks].sort().join()).slice(-3)}`
      const answer = tally.addDoubt({ ...entryDoubt('day', equal.entry, ['payment', 'repeat']), id })
      if (answer !== 'payment') continue
    }

    const added = own.filter((payment) => !repeats.includes(payment))
    numberAfter(new Set(), repeats)
    numberAfter(earlierIds, added)
    tally.continuedDays.add(day)
  }

  for (const day of ends.keys()) {
    for (const payment of paymentsOn(day)) {
      if (payment.entry.cells) tally.marks.add(markOf(payment, tally))
    }
  }
}

/**
 * The ids of a day in the stored records, and in the earlier files of this import.
 * @param {string} day
 * @param {string} source
 * @param {Tally} tally
 */
async function idsOn(day, source, { run, records, spans, files }) {
  const stored = (await run.stored?.records(source, day.slice(0, 7))) ?? []
  const isInEarlierFile = spans.slice(0, files.length - 1).some(([from, to]) => from <= day && day <= to)
  /** @type {Set<string>} */
  const ids = new Set()
  for (const record of isInEarlierFile ? [...stored, ...records.values()] : stored) {
    if (record?.bookingDate === day) ids.add(record.id)
  }
  return ids
}

/**
 * The marks that earlier exports of this layout have left for a day.
 * @param {string} day
 * @param {string} source
 * @param {Tally} tally
 */
async function marksOn(day, source, tally) {
  const prefix = markPrefix(day, tally)
  const allMarks = [...((await tally.run.stored?.marks(source)) ?? []), ...tally.marks]
  return allMarks.filter((mark) => mark.startsWith(prefix))
}

/**
 * The payments that a file repeats, if it overlaps the earlier exports within the day. Running balances tell equal
 * payments apart, so the file's other payments are then new. It is empty if that cannot be shown.
 * @param {Payment[]} own the file's payments of that day
 * @param {Set<string>} earlierIds
 * @param {string[]} earlierMarks
 * @param {Tally} tally
 */
function repeatsByBalance(own, earlierIds, earlierMarks, tally) {
  const marks = new Set(earlierMarks)
  const hasEveryMark = marks.size >= earlierIds.size
  const ownDiffer = new Set(own.map((payment) => markOf(payment, tally))).size === own.length
  if (!hasEveryMark || !ownDiffer || !own.every(({ entry }) => entry.hasBalance)) return []

  return own.filter((payment) => marks.has(markOf(payment, tally)) && earlierIds.has(idParts(payment.record.id).hash))
}

/**
 * Whether a file has all that earlier exports had of a day.
 * @param {Payment[]} own the file's payments of that day
 * @param {Set<string>} earlierIds
 * @param {string[]} earlierMarks
 * @param {Tally} tally
 */
function repeatsDay(own, earlierIds, earlierMarks, tally) {
  const ids = new Set(own.map(({ record }) => record.id))
  const lacking = [...earlierIds].filter((id) => !ids.has(id))

  if (earlierMarks.length === 0) {
    // Several payments that all recur are a repeat. Of a lone one, only a mark could tell.
    const isLone = new Set(Array.from(earlierIds, (id) => idParts(id).hash)).size === 1
    return lacking.length === 0 && !(isLone && own.some(hasFurtherNumber))
  }

  // Equal rows share a mark, so only their ids count them. Other lacking records may be another account's.
  if (lacking.some((id) => ids.has(idParts(id).hash))) return false

  const marks = new Set(own.map((payment) => markOf(payment, tally)))
  return earlierMarks.every((mark) => marks.has(mark))
}

/**
 * Gives payments the ids that they would have in one export of the whole day.
 * @param {Set<string>} earlierIds
 * @param {Payment[]} payments
 */
function numberAfter(earlierIds, payments) {
  /** @type {Map<string, number>} */
  const highest = new Map()
  for (const { hash, number } of Array.from(earlierIds, idParts)) {
    highest.set(hash, Math.max(number, highest.get(hash) ?? 0))
  }

  for (const { entry, record } of payments) {
    if (entry.reference) continue

    const { hash } = idParts(record.id)
    const number = (highest.get(hash) ?? 0) + 1
    highest.set(hash, number)
    record.id = numberedId(hash, number)
  }
}
