// What the transactions of an import add up to, so that she sees her money before it is stored.
import { moneyText } from './amounts.js'

/** @import { DataRecord, Sums } from './index.js' */

/** In ten-thousandths, without its sign. @param {string} amount */
function sizeOf(amount) {
  const [whole, fraction = ''] = amount.replace('-', '').split('.')
  return BigInt(whole + fraction.padEnd(4, '0'))
}

/** @param {bigint} size @param {string} currency */
const textOf = (size, currency) =>
  moneyText(String(size).padStart(5, '0').replace(/\d{4}$/, '.$&').replace(/\.?0*$/, ''), currency)

/** @param {Map<string, DataRecord[]>} months @param {import('./tally.js').Tally} tally @returns {Promise<Sums[]>} */
export async function sumsOf(months, { run, unconfirmed, unread }) {
  /** @type {Map<string, {count: number, from: string, to: string, sizes: bigint[], largest: DataRecord[]}>} */
  const all = new Map()
  const amountOf = (/** @type {DataRecord} */ record) => Number(record.transactionAmount.amount)
  await run.each([...months.values()].flat(), (record) => {
    const { bookingDate: day, transactionAmount: { amount, currency } } = record, leaves = amount.startsWith('-')
    const sums = all.get(currency) ?? { count: 0, from: day, to: day, sizes: [0n, 0n], largest: [] }
    all.set(currency, sums)
    sums.count++
    if (day < sums.from) sums.from = day
    if (day > sums.to) sums.to = day
    sums.sizes[Number(leaves)] += sizeOf(amount)
    if (leaves && (sums.largest.length < 3 || amountOf(record) < amountOf(sums.largest[2])))
      sums.largest = [...sums.largest, record].sort((a, b) => amountOf(a) - amountOf(b)).slice(0, 3)
  })
  return [...all].sort(([a], [b]) => (a < b ? -1 : 1)).map(([currency, { sizes, ...sums }]) => ({
    currency, ...sums, received: textOf(sizes[0], currency), spent: textOf(sizes[1], currency),
    confirmed: unread.length === 0 && !unconfirmed.has(currency),
  }))
}
