// Reads single rows of a bank's CSV.
import { readCurrency, readDirection, splitAmount } from './amounts.js'
import {
  columnNames,
  directionOf,
  isTurnoverLabel,
  isUnbooked,
  mentionsBalance,
  pendingWords,
  readStatus,
} from './bank-words.js'
import { overflows, plainName } from './csv.js'
import { isDate } from './dates.js'

/** @import { Bank } from './banks.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, LeftOutReason, WordColumns } from './index.js' */

/**
 * @typedef {object} Table
 * @property {string[]} header
 * @property {string[]} [key] the one row of the header on which stored ids depend
 * @property {Row[]} titles the rows between the header and the last transaction above it
 * @property {Row[]} rows
 * @property {Bank} [bank]
 * @property {WordColumns} [words] unless the holder has chosen the columns of names and text
 * @property {boolean} [isPending] its title says so
 * @property {boolean} [isAbove] it stands above the file's first recognised header
 */

const totalLabel = /^((grand |sub)?totals?|summe|gesamt\w*)\W*$|^((new |previous )?balance|saldo|solde|kontostand)/i

/** @type {Map<string, 'debit' | 'credit'>} */
const directions = new Map([
  ['spent', 'debit'],
  ['received', 'credit'],
])

const moneyRoles = /** @type {const} */ (['amount', 'debit', 'credit'])
const accountName = /^(iban )?(auftrags)?konto(nummer)?$|^(account|card)( number| no)?$|^rekening$|^iban bban$/

/**
 * @param {Row} row
 * @param {number} [column]
 */
export const cellOf = ({ cells }, column = -1) => (column < 0 ? '' : (cells[column] ?? ''))

/**
 * Whether a row is labelled as a total.
 * @param {Row} row
 */
export const hasTotalLabel = ({ cells }) =>
  cells.some(
    (cell) => isTurnoverLabel(cell) || /^((grand |sub)?total[est]?|summ[ae]|gesamt\w*|turnover)\W*$/i.test(cell),
  )

/** @param {string} cell */
export const isBlank = (cell) => /^[-–—]*$/.test(cell)

/**
 * Whether a cell is free text, and not a date, currency, direction, reference or amount.
 * @param {string} cell
 */
export const hasWords = (cell) =>
  /\p{L}{2}/u.test(cell) &&
  !isDate(cell) &&
  !readCurrency(cell) &&
  !directionOf(cell) &&
  !/^\S*\d{4}\S*$/.test(cell.slice(0, 60)) &&
  !splitAmount(cell)

/**
 * The column with the holder's account's number, or -1.
 * @param {string[]} header
 */
export const accountColumn = (header) => header.findIndex((name) => accountName.test(plainName(name)))

/**
 * The currency in the name of the amount's column.
 * @param {string[]} header
 * @param {Columns} columns
 */
export function headerCurrency(header, { amount, debit, credit }) {
  const heading = header[amount ?? debit ?? credit ?? 0]
  const candidates = heading.match(/\b[A-Z]{3}\b|[€£]/g) ?? []
  return candidates.map(readCurrency).find(Boolean)
}

/**
 * Some services, such as Wise, list the source and the target of a transfer in each row. This returns the rows with the
 * holder's side in the source columns. A currency exchange (NEUTRAL) becomes two rows, one out and one in.
 * @param {Table} table
 */
export function holderSideRows({ header, rows, bank }) {
  if (!bank?.sides) return rows

  const { sides, columns } = bank
  const names = header.map(plainName)
  const direction = columns?.direction ? names.indexOf(columns.direction) : -1
  const targetColumns = names.map((name, i) => (Object.hasOwn(sides, name) ? names.indexOf(sides[name]) : i))

  return rows.flatMap((row) => {
    const { line, cells } = row
    const directionWord = cells[direction]
    if (directionWord !== 'IN' && directionWord !== 'NEUTRAL') return row
    const arriving = { line, cells: cells.map((_, i) => (i === direction ? 'IN' : cellOf(row, targetColumns[i] ?? i))) }
    return directionWord === 'IN' ? arriving : [{ line, cells: cells.with(direction, 'OUT') }, arriving]
  })
}

/**
 * Returns a test for rows whose values may stand in the wrong columns, as after a delimiter that lacks its quotes.
 * Such a row is longer than the header, and has a value where only text should follow.
 * @param {string[]} header
 * @param {Columns} columns
 * @returns {(row: Row) => boolean}
 */
export function shiftedTest(header, columns) {
  const { amount = -1, debit = -1, credit = -1, fee = -1, currency = -1, direction = -1, status = -1 } = columns
  const balance = header.findLastIndex((name) => columnNames.balance.test(plainName(name)))
  const lastNumber = Math.max(amount, debit, credit, fee, balance)
  const firstAmount = Math.min(...[amount, debit, credit].filter((column) => column >= 0))
  const lastValue = Math.max(lastNumber, currency, direction, status)
  const marksCanFollow = lastValue > lastNumber || lastValue === header.length - 1
  /** @param {string} cell */
  const isMark = (cell) => readCurrency(cell) ?? readDirection(cell) ?? readStatus(cell)

  return (row) => {
    if (!overflows(row, header.length)) return false
    if (!amountOf(row, columns, {}).amount) return true

    // A shift moves each value to the right by at most the number of surplus cells.
    const surplus = row.cells.length - header.length
    /** @param {number} column */
    const cellsAfter = (column) => row.cells.slice(column + 1, column + 1 + surplus).filter(Boolean)
    if (marksCanFollow && cellsAfter(lastValue).some(isMark)) return true
    if (cellsAfter(header.length - 1).some(isUnbooked)) return true

    // An amount with its decimals, right after a date or a currency, is no piece of a text.
    const cellBeforeAmount = cellOf(row, firstAmount - 1)
    const followsValue = isDate(cellBeforeAmount) || readCurrency(cellBeforeAmount)
    if (followsValue && fee < 0 && /[.,]\d\d$/.test(cellOf(row, amount))) return false
    if (cellsAfter(lastNumber).some(splitAmount)) return true

    // An empty cell can be pushed out too, as when a debit moves into the column of the credits.
    const hasGap = cellOf(row, lastNumber + 1) === ''
    return hasGap && row.cells.slice(firstAmount + 1, lastNumber + 1).some(splitAmount)
  }
}

/**
 * Names a word of the file in a doubt's id.
 * @param {'status' | 'direction'} kind
 * @param {string} text
 */
export const wordId = (kind, text) =>
  `${kind}:${plainName(text).slice(0, 40).replaceAll(' ', '-') || text.codePointAt(0)}`

/**
 * The amount of a row, with its direction. `unclear` has the cells that leave the direction open.
 * @param {Row} row
 * @param {Columns} columns
 * @param {Record<string, string>} settled the holder's answers, by the id of the doubt
 */
export function amountOf(row, columns, settled) {
  /** @param {keyof Columns} role */
  const cell = (role) => cellOf(row, columns[role])

  // Some banks fill both debit and credit, one of them with a zero.
  const filledRoles = moneyRoles.filter(cell)
  const nonZeroRoles =
    filledRoles.length < 2 ? filledRoles : filledRoles.filter((role) => /[\p{L}1-9]/u.test(cell(role)))
  const role = nonZeroRoles[0] ?? filledRoles[0]
  const written = role ? cell(role) : ''
  const amount = splitAmount(written)
  const directionWord = cell('direction')
  if (nonZeroRoles.length > 1) return { written, amount, unclear: nonZeroRoles.map(cell).join(', ') }

  if (amount && role !== 'amount') {
    amount.direction = role
  } else if (amount && directionWord) {
    amount.direction = directionOf(directionWord) ?? directions.get(settled[wordId('direction', directionWord)])
    if (!amount.direction) return { written, amount, unclear: directionWord }
  }
  return { written, amount }
}

/**
 * Returns a test for rows that a known bank marks as not counting.
 * @param {Table} table
 */
export function bankExclusionTest({ header, bank }) {
  const rule = bank?.exclude
  const column = rule ? header.map(plainName).indexOf(rule.column) : -1

  return (/** @type {Row} */ row) => (column >= 0 && rule?.pattern.test(cellOf(row, column)) ? rule.reason : undefined)
}

/**
 * Returns a function that gives the reason to leave a row out, judged by its text alone. The reason is 'balance_label'
 * if the row has a date and an amount, but is labelled as a balance: the sums may still show it to be a payment.
 * @param {Table} table
 * @param {Columns} columns
 * @returns {(row: Row) => LeftOutReason | 'balance_label' | undefined}
 */
export function leftOutTest(table, columns) {
  const whyExcluded = bankExclusionTest(table)
  return (row) => {
    const { cells } = row
    const date = cellOf(row, columns.date)
    const status = readStatus(cellOf(row, columns.status))
    if (status === 'pending' || pendingWords.test(date)) return 'pending'
    if (status === 'cancelled') return 'cancelled'
    if (whyExcluded(row)) return whyExcluded(row)
    if (cells.some(isTurnoverLabel)) return 'no_transaction'

    const isDated = isDate(date)
    const hasBalanceLabel = cells.some(mentionsBalance)
    if (isDated && table.isPending) return 'pending'
    if (isDated && !hasBalanceLabel) return

    const { amount, written } = amountOf(row, columns, {})
    const hasAmount = amount !== undefined
    if (hasBalanceLabel) return isDated && hasAmount ? 'balance_label' : 'no_transaction'

    const label = /^\d/.test(date) ? '' : (cells.find(Boolean) ?? '')

    // A footer or a repeated header has no amount. A row with an amount is reported, unless it calls itself a total.
    if (totalLabel.test(label)) return 'no_transaction'
    if (hasAmount || cells.some(isDate)) return

    // A title may begin with a digit too, as a card's number does.
    const hasNoMoney = !written && !cells.some((cell, i) => i !== columns.date && splitAmount(cell))
    if (label || hasNoMoney) return 'no_transaction'
  }
}
