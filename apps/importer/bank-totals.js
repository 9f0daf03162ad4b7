// Accounts for the rows of a table that may be balances or totals. Either the file's arithmetic proves what such a row
// is, or the holder is shown it. Amounts are whole numbers here, in ten-thousandths.
import { readCurrency, splitAmount } from './amounts.js'
import { linksBalances } from './balance.js'
import { hasDateAndAmount } from './bank-columns.js'
import { rowDoubt } from './bank-doubts.js'
import { amountOf, bankExclusionTest, cellOf, hasTotalLabel, hasWords, isBlank } from './bank-rows.js'
import { columnNames, isCarriedForwardLabel, isTurnoverLabel } from './bank-words.js'
import { plainName } from './csv.js'
import { inferDateOrder, isDate, readDate } from './dates.js'
import { signedValue, askAboutBalances } from './statement.js'

/** @import { Amount } from './amounts.js' */
/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, LeftOutReason } from './index.js' */
/** @import { Tally } from './tally.js' */

/**
 * @typedef {Map<Row, LeftOutReason | 'balance_label'>} LeftOutRows the rows that do not count
 *
 * @typedef {object} Ledger A table as it was read.
 * @property {Table} table
 * @property {Columns} columns
 * @property {'.' | ','} mark
 * @property {{row: Row, value: number, balance: number}[]} payments
 * @property {{row: Row, value: number}[]} stated the amounts in titles and footers
 * @property {boolean} confirmed the balances agree with the payments
 * @property {boolean} matchesTotals the payments lead from an opening to a closing balance
 *
 * @typedef {{count: number, received: number, spent: number}} Turnover of the payments above a row
 */

/**
 * Returns an amount with the sign that the file gives it, or NaN if it is unreadable.
 * @param {Amount | undefined} amount
 * @param {'.' | ','} mark
 */
export const writtenValue = (amount, mark) =>
  signedValue(amount, amount?.sign === '-' || amount?.direction === 'debit', mark)

/**
 * @param {Row} row
 * @param {Columns} columns
 * @param {'.' | ','} mark
 */
const valueIn = (row, columns, mark) => writtenValue(amountOf(row, columns, {}).amount, mark)

/**
 * @param {number} a
 * @param {number} b
 */
const sameSize = (a, b) => Math.abs(a) === Math.abs(b)

/** @param {string} [reason] */
const isSummaryReason = (reason) => reason === 'balance_label' || reason === 'no_transaction'

/** @param {Row} row */
const wordsOf = ({ cells }) => plainName(cells.filter(hasWords).join(' '))

/** @type {Turnover} */
const zeroTurnover = { count: 0, received: 0, spent: 0 }

/**
 * @param {Turnover} turnover
 * @param {number} value
 * @returns {Turnover}
 */
const addPayment = ({ count, received, spent }, value) => ({
  count: count + 1,
  received: received + Math.max(value, 0),
  spent: spent + Math.min(value, 0),
})

/**
 * Returns the net, received and spent sums of the payments between two rows.
 * @param {Turnover} a
 * @param {Turnover} b
 */
const sumsBetween = (a, b) => [a.received + a.spent - b.received - b.spent, a.received - b.received, a.spent - b.spent]

/** Limits on the search for amounts in titles and footers. */
const statedLimits = { rowsAtEachEnd: 20, cellsPerRow: 50, amountsPerRow: 4 }

/**
 * Returns the amounts in titles and footers that may be balances, each with the words that label it.
 * @param {Table} table
 * @param {Map<Row, string>} leftOut
 * @param {'.' | ','} mark
 */
export function statedAmounts({ header, titles }, leftOut, mark) {
  const { rowsAtEachEnd, cellsPerRow, amountsPerRow } = statedLimits
  const summaryRows = [...leftOut.keys()].filter((row) => isSummaryReason(leftOut.get(row)))
  let rows = [...titles, ...summaryRows]
  if (rows.length > 2 * rowsAtEachEnd) rows = [...rows.slice(0, rowsAtEachEnd), ...rows.slice(-rowsAtEachEnd)]

  return rows.flatMap((row) => {
    const words = plainName(row.cells.filter((cell) => /\p{L}{4}/u.test(cell)).join(' '))
    if (/total|summe|turnover/.test(words)) return []

    const amounts = []
    for (const [i, cell] of row.cells.slice(0, cellsPerRow).entries()) {
      const value = writtenValue(splitAmount(cell), mark)
      const hasDecimals = /[.,]\d\d?\D*$/.test(cell)
      if (!hasDecimals || isDate(cell) || Number.isNaN(value)) continue
      const heading = titles.includes(row) ? '' : plainName(header[i] ?? '')
      amounts.push({ row, label: `${words} ${heading}`, value })
    }
    return amounts.slice(0, amountsPerRow)
  })
}

/**
 * Corrects `leftOut`, which so far rests on each row's text alone. It adds carried-forward balances and the footer, and
 * removes rows that change the running balance.
 * @param {Table} table
 * @param {Columns} columns
 * @param {'.' | ','} mark
 * @param {LeftOutRows} leftOut
 */
export function classifyTotals(table, columns, mark, leftOut) {
  const rows = table.rows.filter((row) => !leftOut.has(row))
  /** @param {Row} row */
  const isPayment = (row) => isDate(cellOf(row, columns.date)) && !Number.isNaN(valueIn(row, columns, mark))
  const last = rows.findLastIndex(isPayment)
  if (last < 0) return

  // A balance may stand in another column of money than the guessed one.
  const outerRows = [rows.find(hasDateAndAmount), rows.findLast(hasDateAndAmount)].filter(
    (row) => row && isDate(cellOf(row, columns.date)),
  )
  for (const row of [rows.find(isPayment), rows[last], ...outerRows]) {
    if (row?.cells.some(isCarriedForwardLabel)) leftOut.set(row, 'balance_label')
  }

  for (const row of footerRows(rows, last, columns, mark)) leftOut.set(row, 'no_transaction')
  for (const row of mislabelledPayments(table, columns, mark, leftOut)) leftOut.delete(row)
}

/**
 * Whether a row below the last payment is neither a damaged nor an undated one.
 * @param {Row} row
 * @param {Columns} columns
 * @param {boolean} isTotal its amount is a sum of the rows above
 */
function isFooterLine(row, columns, isTotal) {
  const date = cellOf(row, columns.date)
  if (/^\d/.test(date)) return row.cells.filter(Boolean).length === 1
  if (!amountOf(row, columns, {}).amount) return !hasDateAndAmount(row)

  const labels = row.cells.filter((cell) => /^\p{L}/u.test(cell) && !readCurrency(cell))
  return isTotal || (hasWords(date) && labels.length === 1)
}

/**
 * The rows of the footer. `last` is the index of the last row with a date and an amount.
 * @param {Row[]} rows
 * @param {number} last
 * @param {Columns} columns
 * @param {'.' | ','} mark
 */
function footerRows(rows, last, columns, mark) {
  if (last === rows.length - 1 && !hasTotalLabel(rows[last])) return []

  const footer = []
  const sizes = new Set()
  let above = zeroTurnover
  for (const [at, row] of rows.entries()) {
    const value = valueIn(row, columns, mark)

    // A total equals a sum of the rows above, and does not merely repeat one of their amounts.
    const isTotal = !sizes.has(Math.abs(value)) && sumsBetween(above, zeroTurnover).some((sum) => sameSize(sum, value))
    const isFooter = at > last ? isFooterLine(row, columns, isTotal) : at === last && isTotal && hasTotalLabel(row)
    if (isFooter) {
      footer.push(row)
    } else if (value) {
      above = addPayment(above, value)
      sizes.add(Math.abs(value))
    }
  }

  return footer
}

/**
 * The rows that are called a balance, and yet change the running balance by their amount.
 * @param {Table} table
 * @param {Columns} columns
 * @param {'.' | ','} mark
 * @param {LeftOutRows} leftOut
 */
function mislabelledPayments(table, columns, mark, leftOut) {
  const column = table.header.findIndex((name) => columnNames.balance.test(plainName(name)))
  const rows = leftOut.size > 0 ? table.rows.filter((row) => cellOf(row, column)) : []
  /** @param {Row | undefined} row */
  const balanceOf = (row) => writtenValue(row && splitAmount(cellOf(row, column)), mark)
  const isExcluded = bankExclusionTest(table)

  return rows.filter((row, at) => {
    const date = cellOf(row, columns.date)
    if (!isSummaryReason(leftOut.get(row)) || isExcluded(row) || !(isBlank(date) || isDate(date))) return false

    const value = valueIn(row, columns, mark)
    const balance = balanceOf(row)
    if (value === 0 || sameSize(value, balance)) return false

    const neighbours = [rows[at - 1], rows[at + 1]]
    return neighbours.some((other) => sameSize(balance - balanceOf(other), value))
  })
}

/**
 * The rows that no arithmetic shows to be balances or totals.
 * @param {Row[]} rows in order
 * @param {Ledger} ledger
 */
function unprovedTotals(rows, { columns, mark, payments, stated, confirmed }) {
  const wholeTable = payments.reduce((sum, { value }) => addPayment(sum, value), zeroTurnover)

  // Pair each row with the turnover of the payments above it.
  let soFar = zeroTurnover
  const candidates = rows.map((row) => {
    while (payments[soFar.count]?.row.line < row.line) soFar = addPayment(soFar, payments[soFar.count].value)
    return { row, value: valueIn(row, columns, mark), above: soFar }
  })

  const unexplained = candidates.filter(({ row, value, above }, at) => {
    const otherStated = stated.filter((other) => other.row !== row).map((other) => other.value)
    const isInside = above.count > 0 && above.count < wholeTable.count

    // The row is no payment if the balances around it agree without it.
    if (
      value === 0 ||
      (confirmed && (isInside || linksBalances(otherStated, wholeTable.received + wholeTable.spent)))
    ) {
      return false
    }

    // It may repeat the running balance before or after an adjacent payment.
    const neighbours = payments.slice(Math.max(above.count - 1, 0), above.count + 1)
    const running = neighbours.flatMap((payment) => [
      payment.balance - payment.value,
      payment.balance,
      payment.balance + payment.value,
    ])
    if (running.some((balance) => sameSize(balance, value))) return false

    // The payments may lead from it to a nearby balance, or to one in the title or footer.
    const nearbyRows = candidates.slice(Math.max(at - 3, 0), at + 4)
    const atEnds = otherStated.flatMap((other) => [
      { value: other, above: zeroTurnover },
      { value: other, above: wholeTable },
    ])
    const balances = nearbyRows.filter((other) => !other.row.cells.some(isTurnoverLabel))
    for (const other of [...balances, ...atEnds]) {
      const [net] = sumsBetween(above, other.above)
      if (other.value !== value && sameSize(other.value - value, net)) return false
    }

    // It may be a total. A dated row needs a label for that: a payment that empties an account is such a sum too.
    const mayBeTotal = !isDate(cellOf(row, columns.date)) || hasTotalLabel(row)
    const totals = [zeroTurnover, wholeTable, ...nearbyRows.map((other) => other.above)].flatMap((other) =>
      sumsBetween(above, other),
    )
    const isTotal = mayBeTotal && totals.some((total) => sameSize(total, value))
    return !isTotal
  })

  return unexplained.map(({ row }) => row)
}

/**
 * Asks about the rows that are left out only because of their label, and returns those that the holder keeps.
 * @param {LeftOutRows} leftOut
 * @param {Ledger} ledger
 * @param {Tally} tally
 */
export function askAboutTotals(leftOut, ledger, tally) {
  const { table, columns } = ledger
  const isExcluded = bankExclusionTest(table)
  const rows = table.rows.filter(
    (row) => isSummaryReason(leftOut.get(row)) && !isExcluded(row) && amountOf(row, columns, {}).amount,
  )
  if (rows.length === 0) return []

  return askAboutBalances(
    unprovedTotals(rows, ledger),
    wordsOf,
    (row) => rowDoubt('row', row, columns, ['balance', 'payment']),
    tally,
  )
}

/**
 * The payments at the two ends that look like a balance carried forward, whatever their language.
 * @param {Ledger} ledger
 */
export function balanceSuspects({ table, columns, payments, stated, matchesTotals }) {
  if (table.bank || matchesTotals || payments.length < 2) return []

  // A balance is carried forward at the older end. If both ends have the same date, it may be either.
  const ends = [payments[0], payments[payments.length - 1]]
  const dates = ends.map(({ row }) => cellOf(row, columns.date))
  const [top = '', bottom = ''] = dates.map((date) => readDate(date, inferDateOrder(dates)?.order ?? 'dmy'))
  const olderEnd = top > bottom ? ends[1] : ends[0]
  const oldest = top === bottom ? ends : [olderEnd]

  return ends
    .filter((end) => {
      const { row, value, balance } = end
      if (value === 0) return false
      if (!Number.isNaN(balance)) return sameSize(value, balance)
      if (!oldest.includes(end)) return false

      if (columnNames.balance.test(wordsOf(row)) || stated.some((other) => sameSize(other.value, value))) return true

      // A card's debt is paid off by one credit. A refund would name the same shop.
      const shop = cellOf(row, columns.name ?? columns.payer) || cellOf(row, columns.text)
      const credits = payments.filter((other) => other.value === -value && value < 0)
      return credits.length === 1 && !wordsOf(credits[0].row).includes(plainName(shop))
    })
    .map(({ row }) => row)
}
