// Sums up records of spending, listening and viewing. Amounts are decimal strings, and are added without floating
// point.
//
// A shape is a type of record, such as "purchase".

/** @import { Entry } from './records.js' */

/** @typedef {{ name: string, by?: string, value: string }} Total by is the artist of a track */
/** @typedef {Map<string, Total>} Totals */
/** @typedef {Map<string, { months: Totals, sellers: Totals }>} Spending by currency */
/** @typedef {{ months: Totals, titles: Totals, artists: Totals }} Plays */

/**
 * The number of decimals.
 * @param {string} amount
 */
const scaleOf = (amount) => amount.split('.')[1]?.length ?? 0

/**
 * An amount times 10 to the power of `scale`.
 * @param {string} amount
 * @param {number} scale
 */
const unitsOf = (amount, scale) => BigInt(amount.replace('.', '') + '0'.repeat(scale - scaleOf(amount)))

/**
 * The exact sum, with the decimals of the longer term.
 * @param {string} a
 * @param {string} b
 */
export function add(a, b) {
  const scale = Math.max(scaleOf(a), scaleOf(b))
  const sum = unitsOf(a, scale) + unitsOf(b, scale)

  const sign = sum < 0n ? '-' : ''
  const digits = String(sum < 0n ? -sum : sum).padStart(scale + 1, '0')
  if (scale === 0) return sign + digits
  return `${sign}${digits.slice(0, -scale)}.${digits.slice(-scale)}`
}

/** @param {Iterable<Total>} totals */
export const sumOf = (totals) => [...totals].reduce((sum, { value }) => add(sum, value), '0')

/**
 * Largest first.
 * @param {Totals} totals
 */
export const ranked = (totals) =>
  [...totals.values()].sort((a, b) => Number(b.value) - Number(a.value) || (a.name < b.name ? -1 : 1))

/**
 * Adds a value to the total of its name. Names that differ only in case or spacing share a total.
 * @param {Totals} totals
 * @param {Total} total
 */
function tally(totals, total) {
  const key = `${total.name.trim()}\0${total.by?.trim() ?? ''}`.toLowerCase().replace(/\s+/g, ' ')
  const old = totals.get(key)
  if (old) old.value = add(old.value, total.value)
  else totals.set(key, total)
}

/**
 * The payment in a record, or undefined for income. A purchase with a negative price is a refund, and counts.
 * @param {string} shape purchase or transaction
 * @param {Entry} record
 * @returns {{ date: string, seller: string, amount: string, currency: string } | undefined}
 */
export function paymentOf(shape, record) {
  if (shape === 'purchase') {
    return { date: record.orderDate, seller: record.seller, amount: record.price, currency: record.priceCurrency }
  }
  const { amount, currency } = record.transactionAmount
  if (Number(amount) >= 0) return undefined
  // Many banks give only a description.
  const seller = record.creditorName ?? record.remittanceInformationUnstructured ?? ''
  return { date: record.bookingDate, seller, amount: amount.slice(1), currency }
}

/**
 * Adds records of one shape to the holder's spending. A purchase is usually a transaction too, so the two shapes never
 * share a sum.
 * @param {Spending} spending
 * @param {string} shape
 * @param {Entry[]} records
 */
export function addSpending(spending, shape, records) {
  for (const record of records) {
    const paid = paymentOf(shape, record)
    if (!paid) continue
    const sums = spending.get(paid.currency) ?? { months: new Map(), sellers: new Map() }
    spending.set(paid.currency, sums)
    tally(sums.months, { name: paid.date.slice(0, 7), value: paid.amount })
    tally(sums.sellers, { name: paid.seller, value: paid.amount })
  }
}

/**
 * The series of a title such as "Series: Season 1: Episode". A title with one colon is taken for a film.
 * @param {string} title
 */
function seriesOf(title) {
  const match = /^(.+?): (?:Season|Staffel) \d/.exec(title) ?? /^(.+?): .+: ./.exec(title)
  return match ? match[1] : title
}

/**
 * Counts plays. The episodes of a series count together.
 * @param {Plays} plays
 * @param {string} shape
 * @param {Entry[]} records
 */
export function addPlays(plays, shape, records) {
  for (const { endTime, name, byArtist } of records) {
    const by = shape === 'listening' ? byArtist : undefined
    tally(plays.months, { name: endTime.slice(0, 7), value: '1' })
    tally(plays.titles, { name: shape === 'viewing' ? seriesOf(name) : name, by, value: '1' })
    if (by) tally(plays.artists, { name: by, value: '1' })
  }
}

/**
 * The first of the twelve months that end with this one.
 * @param {string} month such as 2026-03
 */
export function yearUpTo(month) {
  const first = new Date(`${month}-01`)
  first.setUTCMonth(first.getUTCMonth() - 11)
  return first.toISOString().slice(0, 7)
}
