// Adds up the transactions of an import, so that the holder can check the totals before anything is stored.
import { moneyText } from './amounts.js'

/** @import { DataRecord, Sums } from './index.js' */

/**
 * In ten-thousandths, without its sign.
 * @param {string} amount
 */
function sizeOf(amount) {
  const [whole, fraction = ''] = amount.replace('-', '').split('.')
  return BigInt(whole + fraction.padEnd(4, '0'))
}

/**
 * Formats ten-thousandths as an amount.
 * @param {bigint} size
 * @param {string} currency
 */
function textOf(size, currency) {
  const digits = String(size).padStart(5, '0')
  const decimal = `${digits.slice(0, -4)}.${digits.slice(-4)}`
  const withoutTrailingZeros = decimal.replace(/\.?0*$/, '')
  return moneyText(withoutTrailingZeros, currency)
}

const largestCount = 3

/** @param {DataRecord} record */
const amountOf = (record) => Number(record.transactionAmount.amount)

/**
 * Adds a payment to the largest ones, if it is among them.
 * @param {DataRecord[]} largest the most negative first
 * @param {DataRecord} payment
 */
function withPayment(largest, payment) {
  const isFull = largest.length === largestCount
  if (isFull && amountOf(payment) >= amountOf(largest[largestCount - 1])) return largest
  return [...largest, payment].sort((a, b) => amountOf(a) - amountOf(b)).slice(0, largestCount)
}

/**
 * Returns the sums of each currency, in alphabetical order.
 * @param {Map<string, DataRecord[]>} months
 * @param {import('./tally.js').Tally} tally
 * @returns {Promise<Sums[]>}
 */
export async function sumsOf(months, { run, unconfirmed, unread }) {
  /**
   * @type {Map<string, {count: number, from: string, to: string, received: bigint, spent: bigint, largest:
   *   DataRecord[]}>}
   */
  const byCurrency = new Map()

  await run.each([...months.values()].flat(), (record) => {
    const day = record.bookingDate
    const { amount, currency } = record.transactionAmount
    const sums = byCurrency.get(currency) ?? { count: 0, from: day, to: day, received: 0n, spent: 0n, largest: [] }
    byCurrency.set(currency, sums)
    sums.count++
    if (day < sums.from) sums.from = day
    if (day > sums.to) sums.to = day

    if (amount.startsWith('-')) {
      sums.spent += sizeOf(amount)
      sums.largest = withPayment(sums.largest, record)
    } else {
      sums.received += sizeOf(amount)
    }
  })

  const sorted = [...byCurrency].sort(([a], [b]) => (a < b ? -1 : 1))
  return sorted.map(([currency, { received, spent, ...sums }]) => ({
    currency,
    ...sums,
    received: textOf(received, currency),
    spent: textOf(spent, currency),
    confirmed: unread.length === 0 && !unconfirmed.has(currency),
  }))
}
