// Finds payments above the header that was recognised, where everything else is a title. A card's statement may begin
// with a short table of repayments, and sorting a sheet may move its header down.
import { isNonZero } from './amounts.js'
import { columnsByHeading, guessColumns, hasDateAndAmount, isAmount, isPartyOrTextHeading } from './bank-columns.js'
import { rowDoubt } from './bank-doubts.js'
import { hasHeadings } from './bank-header.js'
import { amountOf, cellOf, hasTotalLabel, hasWords } from './bank-rows.js'
import { columnNames, isCarriedForwardLabel, mentionsBalance, pendingTitle } from './bank-words.js'
import { plainName } from './csv.js'
import { isDate } from './dates.js'
import { questionGroups } from './statement.js'

/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns } from './index.js' */
/** @import { Tally } from './tally.js' */

/**
 * Asks about the titles that may be payments, and takes those that count out of the titles. They join the table's own
 * rows if they have its columns. The others are returned as further tables.
 * @param {Table} table
 * @param {Tally} tally
 * @returns {Table[]}
 */
export function takePaymentsAbove(table, tally) {
  if (!table.titles.some(hasDateAndAmount)) return []

  const columns = tally.allAnswers.columns ?? guessColumns(table).columns
  const further = []
  const joining = []
  for (const section of sectionsOf(table.titles)) {
    if (namesPayments(section.header)) {
      further.push({ ...section, rows: rowsOfNamedTable(section, tally) })
      continue
    }

    const fitting = section.rows.filter((row) => fitsColumns(row, columns) && !isSummary(row))
    const own = fitting.filter(({ cells }) => section.header.length === 0 && cells.length >= table.header.length)
    joining.push(...rowsKeptByHolder(own, columns, tally))

    const suspects = section.rows.filter((row) => fitting.includes(row) || looksLikePayment(row, section.header))
    const others = suspects.filter((row) => !own.includes(row))
    const header = others[0]?.cells.map((_, i) => section.header[i] ?? '') ?? []
    const guess = guessColumns({ ...section, header, rows: others })
    further.push({ ...section, header, rows: rowsKeptByHolder(others, guess.columns, tally) })
  }

  const taken = new Set([...joining, ...further.flatMap(({ rows }) => rows)])
  table.titles = table.titles.filter((row) => !taken.has(row))
  table.rows = joining.concat(table.rows)
  return further.filter(({ rows }) => rows.length > 0)
}

/**
 * Splits the titles at each row of headings. The first section has none.
 * @param {Row[]} titles
 */
function sectionsOf(titles) {
  /** @type {Table[]} */
  const sections = [{ header: [], titles: [], rows: [], isAbove: true }]
  for (const [at, row] of titles.entries()) {
    // Two cells are rather a label and its value.
    if (hasHeadings(row) && row.cells.filter(Boolean).length > 2) {
      const isPending = pendingTitle.test(plainName(titles[at - 1]?.cells.join(' ') ?? ''))
      sections.push({ header: row.cells, titles: [], rows: [], isAbove: true, isPending })
    } else {
      sections[sections.length - 1].rows.push(row)
    }
  }
  return sections
}

/**
 * Whether headings name money, and a party or a text. They then lack only a known word for the date.
 * @param {string[]} header
 */
function namesPayments(header) {
  const { amount, debit, credit } = columnsByHeading(header)
  const names = header.map(plainName).filter((name) => name !== 'name' && !columnNames.holder.test(name))
  return (amount ?? debit ?? credit) !== undefined && names.some(isPartyOrTextHeading)
}

/**
 * The rows of a table with such headings. The holder is asked about them, since the unknown word may mean "due on".
 * @param {Table} section
 * @param {Tally} tally
 */
function rowsOfNamedTable(section, tally) {
  const { columns } = guessColumns(section)
  const payments = section.rows.filter((row) => fitsColumns(row, columns) && !isSummary(row))
  if (payments.length === 0 || section.isPending) return payments
  if (!counts(payments, columns, tally)) return []

  // Rows with a damaged date or amount stay in the table, which reports them.
  const last = section.rows.findLastIndex((row) => /^\d/.test(cellOf(row, columns.date)) || payments.includes(row))
  return section.rows.slice(0, last + 1)
}

/**
 * Asks about rows, and returns those that the holder calls payments.
 * @param {Row[]} rows
 * @param {Columns} columns
 * @param {Tally} tally
 */
function rowsKeptByHolder(rows, columns, tally) {
  return questionGroups(rows).flatMap((group) => (counts(group, columns, tally) ? group : []))
}

/**
 * Lists one doubt for these rows, and returns whether they count.
 * @param {Row[]} rows
 * @param {Columns} columns
 * @param {Tally} tally
 */
function counts(rows, columns, tally) {
  const doubt = { ...rowDoubt('row', rows[0], columns, ['payment', 'balance']), count: rows.length }
  return tally.addDoubt(doubt) === 'payment'
}

/**
 * @param {Row} row
 * @param {Columns} columns
 */
function fitsColumns(row, columns) {
  const { written } = amountOf(row, columns, {})
  return isDate(cellOf(row, columns.date)) && isAmount(written) && isNonZero(written)
}

/** @param {Row} row */
const isSummary = (row) =>
  hasTotalLabel(row) || row.cells.some((cell) => mentionsBalance(cell) || isCarriedForwardLabel(cell))

/**
 * Whether a row has a date, words and money, and is no label with its values, such as "Due on, 1 April, 80.00".
 * @param {Row} row
 * @param {string[]} header the headings above it, if there are any
 */
function looksLikePayment(row, header) {
  const { cells } = row
  const date = cells.findIndex(isDate)
  const words = cells.findIndex(hasWords)
  if (date < 0 || words < 0 || isSummary(row)) return false

  const beginsWithLabel = words < date && !header[date]
  if (beginsWithLabel || columnNames.balance.test(plainName(cells[words]))) return false

  return cells.some(
    (cell, i) => isAmount(cell) && isNonZero(cell) && !columnNames.balance.test(plainName(header[i] ?? '')),
  )
}
