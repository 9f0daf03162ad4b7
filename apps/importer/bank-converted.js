// Finds the account's amount in rows whose amount column has the shop's. bank-currency.js decides which currency an
// amount is in; this is for the rows that are still in a foreign one after that.
import { isNonZero, readCurrency, splitAmount, valueOf } from './amounts.js'
import { filledCells, isAmount, isHeadingOf, isRateHeading, sampleSize } from './bank-columns.js'
import { rowText, takenColumns } from './bank-doubts.js'
import { amountOf, cellOf, headerCurrency, isBlank } from './bank-rows.js'
import { columnNames } from './bank-words.js'
import { plainName } from './csv.js'
import { most } from './lists.js'

/** @import { Entry } from './bank.js' */
/** @import { Table } from './bank-rows.js' */
/** @import { Reading, TableScorer } from './bank-scorer.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, Doubt } from './index.js' */

/**
 * @typedef {object} Conversion A column that gives the amounts of foreign rows in one currency.
 * @property {number} column
 * @property {string} currency
 * @property {boolean} isLikely the file suggests that this is the account's currency
 * @property {Doubt} doubt
 */

const maxCandidates = 8

/**
 * @param {Table} table
 * @param {TableScorer} scorer
 * @param {Reading} reading
 * @returns {Conversion | undefined}
 */
export function findConversion({ header, bank }, { rows, isAmountDecided }, reading) {
  const { columns, pairing } = reading
  if (bank || (pairing?.secondAmount !== undefined && !pairing.isInShopCurrency)) return undefined

  const candidates = candidateColumns(header, rows, reading)
  const groups = candidates.length > 0 ? sampleByCurrency(rows, columns) : new Map()
  const amountName = plainName(header[columns.amount ?? -1] ?? '')

  for (const column of candidates) {
    const name = plainName(header[column])
    const isNamed = isHeadingOf('amount', name) || columnNames.billed.test(name) || Boolean(readCurrency(name))

    // In the account's currency, the column repeats the amount. Only a heading tells an empty cell from a fee's.
    /** @param {Row} row */
    const isPlain = (row) => (isNonZero(cellOf(row, column)) ? repeatsAmount(row, columns, column) : isNamed)
    const plainCodes = [...groups.keys()].filter((code) => most(groups.get(code), isPlain))
    const currency = plainCodes[0] ?? (isNamed ? statedCurrency(header, rows, columns, column) : undefined)
    const foreignRows = [...groups].flatMap(([code, group]) => (code === currency ? [] : group))
    const example = foreignRows.find((row) => isNonZero(cellOf(row, column)))
    if (!currency || !example || plainCodes.length > 1) continue

    // An account with several currencies has a balance in each.
    if (reading.currencies.has(cellOf(example, columns.currency)) && reading.differ === 0) continue

    const isSuggested = groups.size > 1 || columnNames.foreign.test(amountName) || columnNames.billed.test(name)
    /** @type {Doubt} */
    const doubt = {
      id: `conversion:${column + 1}`,
      kind: 'conversion',
      row: example.line,
      text: rowText(example, columns),
      currency,
      choices: ['converted', 'original'],
    }
    const losesSign = foreignRows.some((row) => hasOnlySign(row, columns, column))
    const isLikely = isSuggested && !losesSign && !isAmountDecided && !reading.matchesTotals
    return { column, currency, isLikely, doubt }
  }
}

/**
 * Whether only this column says that money leaves. Taking its digits alone would turn a purchase into income.
 * @param {Row} row
 * @param {Columns} columns
 * @param {number} column
 */
function hasOnlySign(row, columns, column) {
  if (columns.amount === undefined || columns.direction !== undefined) return false

  const { amount } = amountOf(row, columns, {})
  return !amount?.sign && !amount?.direction && splitAmount(cellOf(row, column))?.sign === '-'
}

/**
 * The unused columns of numbers whose heading allows that they have the account's amount.
 * @param {string[]} header
 * @param {Row[]} rows
 * @param {Reading} reading
 */
function candidateColumns(header, rows, { columns, balance }) {
  const taken = [...takenColumns(columns), balance]
  const otherMoney = [columnNames.balance, columnNames.fee, columnNames.part, columnNames.foreign]
  const candidates = [...header.keys()].filter((i) => {
    const name = plainName(header[i])
    if (taken.includes(i) || isRateHeading(name) || otherMoney.some((words) => words.test(name))) return false

    const cells = filledCells(rows, i).filter((cell) => !isBlank(cell))
    return most(cells, isAmount)
  })
  return candidates.slice(0, maxCandidates)
}

/**
 * The first rows of each currency that the amounts are in.
 * @param {Row[]} rows
 * @param {Columns} columns
 */
function sampleByCurrency(rows, columns) {
  /** @type {Map<string, Row[]>} */
  const groups = new Map()
  for (const row of rows) {
    const code = readCurrency(cellOf(row, columns.currency)) ?? amountOf(row, columns, {}).amount?.currency
    if (!code) continue

    const group = groups.get(code) ?? []
    if (group.length < sampleSize) group.push(row)
    groups.set(code, group)
  }
  return groups
}

/**
 * @param {Row} row
 * @param {Columns} columns
 * @param {number} column
 */
function repeatsAmount(row, columns, column) {
  const { amount } = amountOf(row, columns, {})
  const second = splitAmount(cellOf(row, column))
  return amount !== undefined && second !== undefined && valueOf(amount, '.') === valueOf(second, '.')
}

/**
 * The one currency that a column's heading or its cells name, or else another column of currencies.
 * @param {string[]} header
 * @param {Row[]} rows
 * @param {Columns} columns
 * @param {number} column
 */
function statedCurrency(header, rows, columns, column) {
  const inCells = filledCells(rows, column).map((cell) => splitAmount(cell)?.currency)
  const otherColumns = [...header.keys()].filter((i) => i !== columns.currency)
  const inOthers = otherColumns.map((i) => filledCells(rows, i).map(readCurrency))
  const constant = [inCells, ...inOthers].find((codes) => codes[0] && new Set(codes).size === 1)
  return headerCurrency(header, { amount: column }) ?? constant?.[0]
}

/**
 * Returns the entry with the account's amount, if its row is a foreign one and has that. The direction stays, since the
 * second amount often has no sign.
 * @param {Entry} entry
 * @param {Row} row
 * @param {Conversion} conversion
 * @returns {Entry}
 */
export function convertEntry(entry, row, { column, currency }) {
  const { amount } = entry
  const written = cellOf(row, column)
  const second = splitAmount(written)
  const shopCurrency = readCurrency(entry.currency ?? '') ?? amount?.currency ?? currency
  if (!amount || !second || !isNonZero(written) || shopCurrency === currency) return entry

  const converted = { ...amount, digits: second.digits, currency }
  return { ...entry, written, column, amount: converted, currency, confirmed: false }
}
