// Finds where a bank's table begins: below its title, and below one or two rows of headings.
//
// The title is whatever a bank prints above the table, such as the account's name and balance. A record's id is a hash
// of its cells, so reading other cells would import stored records again.
import {
  columnsByHeading,
  hasDateAndAmount,
  isAmount,
  isHeader,
  isHeadingOf,
  isPartyOrTextHeading,
  isUnwanted,
} from './bank-columns.js'
import { amountOf, cellOf, hasWords } from './bank-rows.js'
import { columnNames, pendingTitle } from './bank-words.js'
import { bankOf } from './banks.js'
import { plainName } from './csv.js'
import { isDate } from './dates.js'
import { most } from './lists.js'

/** @import { Row } from './csv.js' */

/**
 * @typedef {object} TableStart
 * @property {string[]} header '' for a column without a heading
 * @property {string[]} key one row of the header. Remembered answers and stored ids depend on it
 * @property {number} top the first line that is no title
 * @property {number} firstLine the first line below the header
 */

/** At most this many rows that look like a header are taken for sentences of the title. */
const maxSentences = 10

/** A title has at most this many rows with a date and an amount. */
const maxTitleValues = 10

/** A header is always looked for in this many rows. */
const minSearchedRows = 50

/** @param {Row} row */
const filledCount = ({ cells }) => cells.filter(Boolean).length

/**
 * Whether a row could be headings: several cells, and no date or amount.
 * @param {Row} [row]
 */
export const hasHeadings = (row) =>
  row !== undefined && filledCount(row) > 1 && !row.cells.some((cell) => isDate(cell) || isAmount(cell))

/**
 * Merges the two cells of a two-row header into one heading.
 * @param {string} [upper]
 * @param {string} [lower]
 */
function mergeHeading(upper = '', lower = '') {
  if (!upper || !lower || upper === lower) return upper || lower

  const both = `${upper} ${lower}`
  if (isUnwanted(plainName(both)) || columnNames.foreign.test(plainName(both))) return both

  // "Amount" may span "Debit" and "Credit".
  if (isHeadingOf('debit', plainName(lower)) || isHeadingOf('credit', plainName(lower))) return lower
  return [both, lower, upper].find((name) => Object.keys(columnsByHeading([name])).length > 0) ?? both
}

/**
 * Returns the start of a table whose header has two rows.
 * @param {Row} upper
 * @param {Row} lower
 * @param {string[]} key
 * @returns {TableStart}
 */
function twoRowStart(upper, lower, key) {
  const length = Math.max(upper.cells.length, lower.cells.length)
  const header = Array.from({ length }, (_, i) => mergeHeading(upper.cells[i], lower.cells[i]))
  return { header, key, top: upper.line, firstLine: lower.line + 1 }
}

/**
 * Whether the two-row header is better than the single row. Stored ids depend on the date and the words, so a second
 * row may change those columns only if the money was wrong without it.
 * @param {string[]} single
 * @param {string[]} double
 */
function improves(single, double) {
  const before = columnsByHeading(single)
  const after = columnsByHeading(double)
  const keepsRoles = (/** @type {(keyof typeof before)[]} */ ...roles) =>
    roles.every((role) => before[role] === after[role])

  return (
    isHeader({ cells: double }) &&
    (keepsRoles('date', 'name', 'payer', 'text') || !keepsRoles('amount', 'debit', 'credit'))
  )
}

/**
 * The start of a table whose header has this row, and names a date and an amount.
 * @param {Row[]} rows
 * @param {number} at
 * @returns {TableStart | undefined}
 */
function startAt(rows, at) {
  const row = rows[at]
  const { cells, line } = row
  const continuesBelow = hasHeadings(rows[at + 1]) && !isHeader(rows[at + 1])
  if (!isHeader(row)) {
    // The row is no header by itself, but may form one with the row below.
    const endsAtValues = continuesBelow && hasHeadings(row) && !hasHeadings(rows[at + 2])
    if (!endsAtValues) return undefined
    const start = twoRowStart(row, rows[at + 1], rows[at + 1].cells)
    return isHeader({ cells: start.header }) ? start : undefined
  }

  // The row is a header by itself, but the row below or above may complete it.
  const twoRowStarts = []
  if (continuesBelow) twoRowStarts.push(twoRowStart(row, rows[at + 1], cells))

  /** @param {number} i */
  const isEmptyOrRepeated = (i) => !cells[i] || cells.indexOf(cells[i]) !== cells.lastIndexOf(cells[i])
  const above = rows[at - 1]
  if (hasHeadings(above) && above.cells.some((cell, i) => cell && isEmptyOrRepeated(i))) {
    twoRowStarts.push(twoRowStart(above, row, cells))
  }

  const double = bankOf(cells) ? undefined : twoRowStarts.find(({ header }) => improves(cells, header))
  return double ?? { header: cells, key: cells, top: line, firstLine: line + 1 }
}

/**
 * Whether these are the headings of a box in a title or a footer, such as "Due date" and "Amount due", beside a wider
 * table.
 * @param {TableStart} start
 * @param {Row[]} rows
 */
function isSummary({ header, firstLine }, rows) {
  if (bankOf(header) || header.map(plainName).some(isPartyOrTextHeading)) return false

  const below = rows.filter(({ line }) => line >= firstLine)
  const end = below.findIndex(hasHeadings)
  const boxRows = (end < 0 ? below : below.slice(0, end)).filter(hasDateAndAmount)
  if (boxRows.length > 1 || boxRows.some(({ cells }) => cells.some(hasWords))) return false

  return rows.filter((row) => hasDateAndAmount(row) && row.cells.some(hasWords)).length > 1
}

/**
 * Whether a row that names a date and an amount is a sentence of the title, cut at its commas.
 * @param {Row[]} rows
 * @param {number} at
 */
function isSentence(rows, at) {
  const { cells } = rows[at]
  /** @param {string} cell */
  const isPhrase = (cell) => cell.split(' ').length > 2
  if (!cells.some(isPhrase) || bankOf(cells)) return false

  const below = rows.slice(at + 1)
  const dataRows = below.filter(hasDateAndAmount)
  if (dataRows.length === 0) return false

  // A real header has rows with numbers in these columns, even if they cannot be read.
  const columns = columnsByHeading(cells)
  const date = columns.date ?? columns.valueDate
  /** @param {Row} row */
  const hasNumbers = (row) => /\d/.test(cellOf(row, date)) && /\d/.test(amountOf(row, columns, {}).written)
  /** @param {Row} row */
  const isReadable = (row) => isDate(cellOf(row, date)) && amountOf(row, columns, {}).amount
  const firstData = below.findIndex((row) => hasNumbers(row) || hasDateAndAmount(row))
  const between = below.slice(0, firstData)
  if (between.some((row) => pendingTitle.test(plainName(row.cells.join(' '))))) return false

  // A wider row of headings, or wider data, shows that the real table begins further down.
  const width = cells.findLastIndex(Boolean) + 1
  /** @param {Row} row */
  const isWider = (row) => row.cells.slice(width).some(Boolean)
  const headings = between.filter(hasHeadings)
  if (dataRows.some(isReadable)) {
    const wider = headings.filter(isWider)
    return wider.some((row) => filledCount(row) > width) || (headings.length > 1 && wider.length > 0)
  }

  return headings.some((row) => filledCount(row) >= width) || most(dataRows, isWider)
}

/**
 * The rows with each sentence of the title in one cell.
 * @param {Row[]} rows
 */
function joinSentences(rows) {
  const joined = [...rows]
  let sentences = 0
  for (const [at, row] of rows.entries()) {
    if (filledCount(row) < 2 || !isHeader(row)) continue
    if (sentences === maxSentences || !isSentence(rows, at)) break

    joined[at] = { ...row, cells: [row.cells.join(', ')] }
    sentences++
  }
  return joined
}

/**
 * The first table whose headings name a date and an amount.
 * @param {Row[]} head the first rows of the file
 */
export function findTableByHeader(head) {
  const rows = joinSentences(head)
  let valuesAbove = 0
  for (const [at, row] of rows.entries()) {
    const start = row.cells.some(isDate) ? undefined : startAt(rows, at)
    if (start && !isSummary(start, rows)) return start

    // Many rows with values mean that a table without a known header has already begun.
    if (hasDateAndAmount(row)) valuesAbove++
    if (at >= minSearchedRows && valuesAbove > maxTitleValues) return undefined
  }
}

/**
 * The index of the table's first row, or -1. A title may have dates and amounts too.
 * @param {Row[]} rows
 */
function firstRowIndex(rows) {
  const valueRows = [...rows.keys()].filter((at) => hasDateAndAmount(rows[at]))
  /** @param {number} at */
  const dateColumn = (at) => rows[at].cells.findIndex(isDate)
  /** @param {number} at */
  const headingsAbove = (at) => (hasHeadings(rows[at - 1]) ? filledCount(rows[at - 1]) : 0)

  // Take the last row that stands right below headings, and above which all rows with values look like a title.
  const belowTitle = valueRows.slice(0, maxTitleValues).findLast((at, countAbove) => {
    /** @param {number} other */
    const isTitle = (other) => {
      if (!rows[other].cells.some(hasWords)) return true
      const hasOtherLayout = dateColumn(other) !== dateColumn(at) || filledCount(rows[other]) < filledCount(rows[at])
      return hasOtherLayout && headingsAbove(at) > headingsAbove(valueRows[0])
    }

    const isInUpperHalf = countAbove <= valueRows.length - countAbove
    const canBeFirstRow = isInUpperHalf && headingsAbove(at) > 0 && rows[at].cells.some(hasWords)
    return canBeFirstRow && valueRows.slice(0, countAbove).every(isTitle)
  })

  return belowTitle ?? valueRows[0] ?? -1
}

/**
 * Finds a table without known headings by its values. `isDense` says that most rows from there on have a date and an
 * amount.
 * @param {Row[]} head the first rows of the file
 * @returns {(TableStart & {isDense: boolean}) | undefined}
 */
export function findTableByValues(head) {
  const rows = joinSentences(head)
  const at = firstRowIndex(rows)
  if (at < 0) return undefined

  const first = rows[at]
  const dataRows = rows.slice(at).filter(hasDateAndAmount)
  const isDense = dataRows.length * 2 >= rows.length - at

  // Rows without a date may stand between the header and the first one with a date.
  const dateColumn = first.cells.findIndex(isDate)
  const headerIndex = rows.slice(0, at).findLastIndex(({ cells }) => cells[dateColumn] || !cells.some(isAmount))
  const upper = rows[headerIndex - 1]
  const lower = rows[headerIndex]
  const isNamed = hasHeadings(lower) && filledCount(lower) >= filledCount(first)
  const key = isNamed ? lower.cells : first.cells.map(() => '')

  // The header has two rows if the upper one names a column that the lower one leaves blank.
  const fillsGap =
    hasHeadings(lower) && hasHeadings(upper) && first.cells.some((cell, i) => cell && upper.cells[i] && !lower.cells[i])
  if (fillsGap) return { ...twoRowStart(upper, lower, key), isDense }
  if (isNamed) return { header: key, key, top: lower.line, firstLine: lower.line + 1, isDense }

  // The first row may lack its last cells.
  const widths = dataRows.map(({ cells }) => cells.length).sort((a, b) => a - b)
  const medianWidth = widths[Math.floor(widths.length / 2)]
  const header = Array(Math.max(key.length, medianWidth)).fill('')
  return { header, key, top: first.line, firstLine: first.line, isDense }
}
