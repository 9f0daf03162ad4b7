// Helps to build doubts: the questions to the holder about a column or a row of a bank's table (see Doubt in index.js).
import { isNonZero, readCurrency } from './amounts.js'
import { filledCells, isAmount, isRateHeading } from './bank-columns.js'
import { amountOf, cellOf, hasWords, headerCurrency } from './bank-rows.js'
import { columnNames } from './bank-words.js'
import { plainName } from './csv.js'
import { most } from './lists.js'
import { digest } from './tally.js'
import { shortened } from './words.js'

/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, Doubt } from './index.js' */

/**
 * Returns the columns that have a role, except the text: a long footer can make a money column be guessed as the text.
 * @param {Columns} columns
 */
export const takenColumns = (columns) => Object.values({ ...columns, text: undefined })

/**
 * The columns with money that have no role yet.
 * @param {string[]} header
 * @param {Row[]} rows
 * @param {Columns} columns
 */
export function moneyColumns(header, rows, columns) {
  const isInCents = (column = -1) => columnNames.cents.test(plainName(header[column] ?? ''))
  const tableHasCents = isInCents(columns.amount ?? columns.debit ?? columns.credit)

  return [...header.keys()].filter((i) => {
    const name = plainName(header[i])
    if (takenColumns(columns).includes(i) || isRateHeading(name)) return false

    const cells = filledCells(rows, i)
    if (!most(cells, isAmount)) return false

    const hasMoneyHeading =
      columnNames.balance.test(name) || columnNames.fee.test(name) || (tableHasCents && isInCents(i))
    const looksLikeMoney = hasMoneyHeading || cells.some((cell) => /\d[.,]\d\d?(\D*)$/.test(cell))
    return looksLikeMoney && rows.some((row) => isNonZero(cellOf(row, i)))
  })
}

/**
 * Returns a copy of `columns` with another amount column. The currency comes from its heading or from an adjacent
 * column.
 * @param {Table} table
 * @param {Row[]} rows
 * @param {Columns} columns
 * @param {number} amount
 * @returns {Columns}
 */
export function withAmount({ header }, rows, columns, amount) {
  /** @param {number} i */
  const hasCodes = (i) => filledCells(rows, i).length > 0 && filledCells(rows, i).every(readCurrency)

  // Prefer currency codes to the right of the amount. Those to its left may belong to the previous amount column.
  let currency
  if (!headerCurrency(header, { amount })) {
    if (hasCodes(amount + 1)) {
      currency = amount + 1
    } else if (hasCodes(amount - 1) && amount - 1 !== columns.currency) {
      currency = amount - 1
    }
  }
  return { ...columns, amount, currency, debit: undefined, credit: undefined }
}

/**
 * A column's heading, with its number if that alone does not name it.
 * @param {string[]} header
 * @param {number} column
 */
export function columnText(header, column) {
  const name = header[column]
  if (!name) return String(column + 1)
  return header.indexOf(name) === header.lastIndexOf(name) ? name : `${name} (${column + 1})`
}

/**
 * The date, the words and the amount of a row.
 * @param {Row} row
 * @param {Columns} columns
 */
export function rowText(row, columns) {
  const date = cellOf(row, columns.date)
  const words =
    cellOf(row, columns.name) || cellOf(row, columns.text) || row.cells.find((cell) => cell !== date && hasWords(cell))

  const { written } = amountOf(row, columns, {})
  const parts = [date, words, written].filter(Boolean)
  return parts.map((part = '') => shortened(part, 22)).join(' · ')
}

/**
 * Builds a doubt about one row. Its id includes the row's digest, so that the answer applies to no other row.
 * @param {Doubt['kind']} kind
 * @param {Row} row
 * @param {Columns} columns
 * @param {string[]} choices
 * @returns {Doubt}
 */
export const rowDoubt = (kind, row, columns, choices) => ({
  id: `${kind}:${row.line}-${digest(row.cells.join('|')).slice(-3)}`,
  kind,
  row: row.line,
  choices,
  text: rowText(row, columns),
})
