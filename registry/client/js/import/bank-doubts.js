// Lists what the header and the words of a bank's table leave open.
import { readCurrency } from './amounts.js'
import { filledCells, isAmount, namesRate } from './bank-columns.js'
import { amountOf, cellOf, hasWords, headerCurrency } from './bank-rows.js'
import { columnNames } from './bank-words.js'
import { plainName } from './csv.js'
import { digest } from './tally.js'
import { shortened } from './words.js'

/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, Doubt } from './index.js' */

/** The text is not among them: a long footer can make a column of money the one with the most letters. @param {Columns} columns */
export const takenColumns = (columns) => Object.values({ ...columns, text: undefined })

/** The columns with money that have no role yet. @param {string[]} header @param {Row[]} rows @param {Columns} columns */
export function moneyColumns(header, rows, columns) {
  return [...header.keys()].filter((i) => {
    if (takenColumns(columns).includes(i) || namesRate(plainName(header[i]))) return false
    const cells = filledCells(rows, i), name = plainName(header[i])
    const named = columnNames.balance.test(name) || columnNames.fee.test(name)
    return cells.filter(isAmount).length * 2 > cells.length && (named || cells.some((cell) => /\d[.,]\d\d?(\D*)$/.test(cell))) &&
      rows.some((row) => /[1-9]/.test(cellOf(row, i)))
  })
}

/** The columns with the amount taken from another one. @param {Table} table @param {Row[]} rows @param {Columns} columns
 * @param {number} amount @returns {Columns} */
export function withAmount({ header }, rows, columns, amount) {
  const hasCodes = (/** @type {number} */ i) => filledCells(rows, i).length > 0 && filledCells(rows, i).every(readCurrency)
  const currency = headerCurrency(header, { amount }) ? undefined
    : [amount + 1, amount - 1].find((i) => hasCodes(i) && (i > amount || i !== columns.currency))
  return { ...columns, amount, currency, debit: undefined, credit: undefined }
}

/** A column's heading, with its number if that alone does not name it. @param {string[]} header @param {number} column */
export function columnText(header, column) {
  const name = header[column]
  if (!name) return String(column + 1)
  return header.indexOf(name) === header.lastIndexOf(name) ? name : `${name} (${column + 1})`
}

/** The date, the words and the amount of a row. @param {Row} row @param {Columns} columns */
export function rowText(row, columns) {
  const date = cellOf(row, columns.date)
  const words = cellOf(row, columns.name) || cellOf(row, columns.text) || row.cells.find((cell) => cell !== date && hasWords(cell))

  return [date, words, amountOf(row, columns, {}).written].filter(Boolean).map((cell = '') => shortened(cell, 22)).join(' · ')
}

/** An answer about a row holds for that row alone, so its id has the row's digest.
 * @param {Doubt['kind']} kind @param {Row} row @param {Columns} columns @param {string[]} choices @returns {Doubt} */
export const rowDoubt = (kind, row, columns, choices) =>
  ({ id: `${kind}:${row.line}-${digest(row.cells.join('|')).slice(-3)}`, kind, row: row.line, choices, text: rowText(row, columns) })
