// Lists what the header and the words of a bank's table leave open.
import { readCurrency } from './amounts.js'
import { filledCells, isAmount } from './bank-columns.js'
import { cellOf, headerCurrency } from './bank-rows.js'
import { columnNames } from './bank-words.js'
import { plainName } from './csv.js'
import { digest } from './tally.js'

/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, Doubt } from './index.js' */

/** The columns with money that have no role yet. @param {string[]} header @param {Row[]} rows @param {Columns} columns */
export function moneyColumns(header, rows, columns) {
  return [...header.keys()].filter((i) => {
    if (Object.values(columns).includes(i)) return false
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

/** An answer about a row holds for that row alone, so its id has the row's digest.
 * @param {'row' | 'balance'} kind @param {Row} row @param {Columns} columns @param {string[]} choices @returns {Doubt} */
export function rowDoubt(kind, row, { date, name, text, amount, debit, credit }, choices) {
  const first = (/** @type {(number | undefined)[]} */ ...some) => some.map((i) => cellOf(row, i)).find(Boolean)?.slice(0, 22)
  return { id: `${kind}:${row.line}-${digest(row.cells.join('|')).slice(-3)}`, kind, row: row.line, choices,
    text: [first(date), first(name, text), first(amount, debit, credit)].filter(Boolean).join(' · ') }
}
