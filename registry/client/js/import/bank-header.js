// Finds where a bank's table begins: below its title, and below one or two rows of headings.
import { byName, hasValues, isAmount, isHeader, isUnwanted, namesRole, namesWords } from './bank-columns.js'
import { amountOf, cellOf, hasWords } from './bank-rows.js'
import { columnNames, pendingTitle } from './bank-words.js'
import { bankOf } from './banks.js'
import { plainName } from './csv.js'
import { isDate } from './dates.js'

/** @import { Row } from './csv.js' */

/**
 * @typedef {object} Start
 * @property {string[]} header '' for a column without a heading
 * @property {string[]} key one row of the header. Her remembered answers and stored ids depend on it
 * @property {number} top the first line that is no title
 * @property {number} firstLine of the rows
 */

const maxSentences = 10

/** @param {Row} row */
const filled = ({ cells }) => cells.filter(Boolean).length

/** @param {Row} [row] */
const hasHeadings = (row) => row !== undefined && filled(row) > 1 && !row.cells.some((cell) => isDate(cell) || isAmount(cell))

/** One heading of two cells above each other. @param {string} [upper] @param {string} [lower] */
function heading(upper = '', lower = '') {
  if (!upper || !lower || upper === lower) return upper || lower

  const both = `${upper} ${lower}`
  if (isUnwanted(plainName(both)) || columnNames.foreign.test(plainName(both))) return both

  // "Amount" may span "Debit" and "Credit".
  if (namesRole('debit', plainName(lower)) || namesRole('credit', plainName(lower))) return lower
  return [both, lower, upper].find((name) => Object.keys(byName([name])).length > 0) ?? both
}

/** @param {Row} upper @param {Row} lower @param {string[]} key @returns {Start} */
function twoRows(upper, lower, key) {
  const length = Math.max(upper.cells.length, lower.cells.length)
  const header = Array.from({ length }, (_, i) => heading(upper.cells[i], lower.cells[i]))
  return { header, key, top: upper.line, firstLine: lower.line + 1 }
}

/** Stored ids depend on the date and the words. So a second row may change those columns only if the money was wrong without it.
 * @param {string[]} single @param {string[]} double */
function improves(single, double) {
  const before = byName(single)
  const after = byName(double)
  const same = (/** @type {(keyof typeof before)[]} */ ...roles) => roles.every((role) => before[role] === after[role])

  return isHeader({ cells: double }) && (same('date', 'name', 'payer', 'text') || !same('amount', 'debit', 'credit'))
}

/** The start of a table whose header has this row, and names a date and an amount.
 * @param {Row[]} rows @param {number} at @returns {Start | undefined} */
function startAt(rows, at) {
  const row = rows[at]
  const { cells, line } = row
  const continues = hasHeadings(rows[at + 1]) && !isHeader(rows[at + 1])
  if (!isHeader(row)) {
    const endsAtValues = continues && hasHeadings(row) && !hasHeadings(rows[at + 2])
    const start = endsAtValues ? twoRows(row, rows[at + 1], rows[at + 1].cells) : undefined
    return start && isHeader({ cells: start.header }) ? start : undefined
  }

  const doubles = []
  if (continues) doubles.push(twoRows(row, rows[at + 1], cells))

  const isVague = (/** @type {number} */ i) => !cells[i] || cells.indexOf(cells[i]) !== cells.lastIndexOf(cells[i])
  const above = rows[at - 1]
  if (hasHeadings(above) && above.cells.some((cell, i) => cell && isVague(i))) doubles.push(twoRows(above, row, cells))

  const double = bankOf(cells) ? undefined : doubles.find(({ header }) => improves(cells, header))
  return double ?? { header: cells, key: cells, top: line, firstLine: line + 1 }
}

/** Whether these are the headings of a box in a title or a footer, such as "Due date" and "Amount due", beside a wider table.
 * @param {Start} start @param {Row[]} rows */
function isSummary({ header, firstLine }, rows) {
  if (bankOf(header) || header.map(plainName).some(namesWords)) return false

  const below = rows.filter(({ line }) => line >= firstLine)
  const end = below.findIndex(hasHeadings)
  const own = (end < 0 ? below : below.slice(0, end)).filter(hasValues)
  if (own.length > 1 || own.some(({ cells }) => cells.some(hasWords))) return false

  return rows.filter((row) => hasValues(row) && row.cells.some(hasWords)).length > 1
}

/** Whether a row that names a date and an amount is a sentence of the title, cut at its commas. @param {Row[]} rows @param {number} at */
function isSentence(rows, at) {
  const { cells } = rows[at]
  const isPhrase = (/** @type {string} */ cell) => cell.split(' ').length > 2
  if (!cells.some(isPhrase) || bankOf(cells)) return false

  const below = rows.slice(at + 1)
  const values = below.filter(hasValues)
  if (values.length === 0) return false

  // A real header has rows with numbers in these columns, even if they cannot be read.
  const columns = byName(cells)
  const date = columns.date ?? columns.valueDate
  const isOwn = (/** @type {Row} */ row) => /\d/.test(cellOf(row, date)) && /\d/.test(amountOf(row, columns, {}).written)
  const fits = (/** @type {Row} */ row) => isDate(cellOf(row, date)) && amountOf(row, columns, {}).amount
  const between = below.slice(0, below.findIndex((row) => isOwn(row) || hasValues(row)))
  if (between.some((row) => pendingTitle.test(plainName(row.cells.join(' '))))) return false

  const width = cells.findLastIndex(Boolean) + 1
  const isWider = (/** @type {Row} */ row) => row.cells.slice(width).some(Boolean)
  const headings = between.filter(hasHeadings)
  if (values.some(fits)) return headings.some((row) => isWider(row) && filled(row) > width) || (headings.length > 1 && headings.some(isWider))

  return headings.some((row) => filled(row) >= width) || values.filter(isWider).length * 2 > values.length
}

/** The rows with each sentence of the title in one cell. @param {Row[]} rows */
function joinSentences(rows) {
  const joined = [...rows]
  let sentences = 0
  for (const [at, row] of rows.entries()) {
    if (filled(row) < 2 || !isHeader(row)) continue
    if (sentences === maxSentences || !isSentence(rows, at)) break

    joined[at] = { ...row, cells: [row.cells.join(', ')] }
    sentences++
  }
  return joined
}

/** The first table whose headings name a date and an amount. @param {Row[]} head the first rows of the file */
export function namedStart(head) {
  const rows = joinSentences(head)
  let valuesAbove = 0
  for (const [at, row] of rows.entries()) {
    const start = row.cells.some(isDate) ? undefined : startAt(rows, at)
    if (start && !isSummary(start, rows)) return start

    // So many are no title, but a table without a known header.
    if (hasValues(row)) valuesAbove++
    if (at >= 50 && valuesAbove > 10) return undefined
  }
}

/** The place of the table's first row, or -1. A title may have dates and amounts too. @param {Row[]} rows */
function firstRow(rows) {
  const places = [...rows.keys()].filter((at) => hasValues(rows[at]))
  const dateColumn = (/** @type {number} */ at) => rows[at].cells.findIndex(isDate)
  const headings = (/** @type {number} */ at) => (hasHeadings(rows[at - 1]) ? filled(rows[at - 1]) : 0)

  const belowTitle = places.slice(0, 10).findLast((at, before) => {
    const isTitle = (/** @type {number} */ other) => !rows[other].cells.some(hasWords) ||
      (headings(at) > headings(places[0]) && (dateColumn(other) !== dateColumn(at) || filled(rows[other]) < filled(rows[at])))

    const isLarger = before <= places.length - before
    return isLarger && headings(at) > 0 && rows[at].cells.some(hasWords) && places.slice(0, before).every(isTitle)
  })
  return belowTitle ?? places[0] ?? -1
}

/** The table of a file that only has the values of one. isDense says that most rows from there on have a date and an amount.
 * @param {Row[]} head the first rows of the file @returns {(Start & {isDense: boolean}) | undefined} */
export function unnamedStart(head) {
  const rows = joinSentences(head)
  const at = firstRow(rows)
  if (at < 0) return undefined

  const first = rows[at]
  const values = rows.slice(at).filter(hasValues)
  const isDense = values.length * 2 >= rows.length - at

  // Rows without a date may stand between the header and the first one with a date.
  const below = rows.slice(0, at).findLastIndex(({ cells }) => cells[first.cells.findIndex(isDate)] || !cells.some(isAmount)) + 1
  const upper = rows[below - 2]
  const lower = rows[below - 1]
  const isNamed = hasHeadings(lower) && filled(lower) >= filled(first)
  const key = isNamed ? lower.cells : first.cells.map(() => '')

  const fillsGap = hasHeadings(lower) && hasHeadings(upper) && first.cells.some((cell, i) => cell && upper.cells[i] && !lower.cells[i])
  if (fillsGap) return { ...twoRows(upper, lower, key), isDense }
  if (isNamed) return { header: key, key, top: lower.line, firstLine: lower.line + 1, isDense }

  // The first row may lack its last cells.
  const widths = values.map(({ cells }) => cells.length).sort((a, b) => a - b)
  const header = Array(Math.max(key.length, widths[widths.length >> 1])).fill('')
  return { header, key, top: first.line, firstLine: first.line, isDense }
}
