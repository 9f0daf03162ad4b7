// Rows that have an amount and no booking date. They are pending, unless the balances include them, or the bank prints
// each date only once.
import { filledCells } from './bank-columns.js'
import { rowDoubt } from './bank-doubts.js'
import { amountOf, cellOf, isBlank } from './bank-rows.js'
import { columnNames, readStatus } from './bank-words.js'
import { plainName } from './csv.js'
import { isDate } from './dates.js'

/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, Doubt } from './index.js' */

/**
 * Returns a fallback date for each undated row: another date in that row, or else the date above it.
 * @param {Row[]} rows
 * @param {Columns} columns
 */
export function fallbackDates(rows, { date }) {
  /** @type {Map<Row, string>} */
  const dates = new Map()
  let dateAbove = filledCells(rows, date ?? -1).find(isDate)
  for (const row of rows) {
    const cell = cellOf(row, date)
    if (/\d/.test(cell) && isDate(cell)) {
      dateAbove = cell
    } else if (dateAbove) {
      dates.set(row, row.cells.find(isDate) ?? dateAbove)
    }
  }
  return dates
}

/**
 * Finds the column of the booking date. It may differ from `columns.date`, which can be the day of the purchase.
 * @param {string[]} header
 * @param {Row[]} rows
 * @param {Columns} columns
 */
function bookingColumn(header, rows, { date }) {
  const namedColumns = [...header.keys()].filter(
    (i) => columnNames.booking.test(plainName(header[i])) && filledCells(rows, i).some(isDate),
  )
  return namedColumns.includes(date ?? -1) ? date : (namedColumns[0] ?? date)
}

/**
 * Groups the undated rows, and returns for each group the question whether it is booked. The groups are the rows that
 * change the balance, and the others above, between and below the dated rows. `isPlain` means that the default needs no
 * question.
 * @param {Table} table
 * @param {Row[]} rows those that may be payments
 * @param {Columns} columns
 * @param {Set<Row>} rowsWithOwnBalance the rows that change the running balance
 * @returns {{doubt: Doubt, rows: Row[], isPlain: boolean}[]}
 */
export function undatedDoubts({ header }, rows, columns, rowsWithOwnBalance) {
  const bookingIndex = bookingColumn(header, rows, columns)
  /** @param {Row} row */
  const isDated = (row) => !isBlank(cellOf(row, bookingIndex))
  const dated = rows.filter(isDated)
  if (dated.length === 0 || dated.length === rows.length) return []

  /** @param {Row} row */
  const hasBookedStatus = (row) =>
    !isBlank(cellOf(row, columns.status)) && readStatus(cellOf(row, columns.status)) === 'booked'
  const undated = rows.filter((row) => !isDated(row) && amountOf(row, columns, {}).amount)
  const withoutBalance = undated.filter((row) => !rowsWithOwnBalance.has(row))
  /** @param {Row} row */
  const isAbove = (row) => row.line < dated[0].line
  /** @param {Row} row */
  const isBelow = (row) => row.line > dated[dated.length - 1].line
  const between = undated.filter((row) => !isAbove(row) && !isBelow(row))

  // Some banks print the date only on the first row of each day.
  const noDateRepeats =
    bookingIndex === columns.date &&
    dated.every((row, i) => i === 0 || cellOf(row, bookingIndex) !== cellOf(dated[i - 1], bookingIndex))
  const days = new Set(dated.map((row) => cellOf(row, bookingIndex)))
  /** @param {Row} row */
  const hasOtherDay = (row) => row.cells.some((cell) => isDate(cell) && !days.has(cell))
  const isDatedOnceADay = noDateRepeats && between.filter(hasOtherDay).length * 2 < between.length

  // `isBooked` is the default answer for the group.
  const groups = [
    { members: undated.filter((row) => rowsWithOwnBalance.has(row)), isBooked: true, isPlain: true },
    { members: withoutBalance.filter(isAbove), isBooked: false, isPlain: true },
    { members: between.filter((row) => !rowsWithOwnBalance.has(row)), isBooked: isDatedOnceADay, isPlain: false },
    {
      members: withoutBalance.filter(isBelow),
      isBooked: isDatedOnceADay,
      isPlain: !noDateRepeats && between.length === 0,
    },
  ]

  return groups.flatMap(({ members, isBooked, isPlain }) => {
    const doubtful = members.filter((row) => !hasBookedStatus(row))
    if (doubtful.length === 0) return []

    const doubt = rowDoubt('undated', doubtful[0], columns, isBooked ? ['booked', 'unbooked'] : ['unbooked', 'booked'])
    return { doubt: { ...doubt, count: doubtful.length }, rows: doubtful, isPlain }
  })
}
