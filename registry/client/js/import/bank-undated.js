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

/** The date of each row that has none in its column, in case it counts. @param {Row[]} rows @param {Columns} columns */
export function borrowedDates(rows, { date }) {
  /** @type {Map<Row, string>} */
  const dates = new Map()
  let above = filledCells(rows, date ?? -1).find(isDate)
  for (const row of rows) {
    const cell = cellOf(row, date)
    if (/\d/.test(cell) && isDate(cell)) above = cell
    else if (above) dates.set(row, row.cells.find(isDate) ?? above)
  }
  return dates
}

/** The records may have the day of the purchase, while another column has that of the booking.
 * @param {string[]} header @param {Row[]} rows @param {Columns} columns */
function bookingColumn(header, rows, { date }) {
  const named = [...header.keys()].filter((i) => columnNames.booking.test(plainName(header[i])) && filledCells(rows, i).some(isDate))
  return named.includes(date ?? -1) ? date : named[0] ?? date
}

/**
 * One doubt each for the undated rows with a balance, and for the others above, between and below the dated ones.
 * A plain one is not worth a warning.
 * @param {Table} table @param {Row[]} rows those that may be payments @param {Columns} columns
 * @param {Set<Row>} moving the rows that change the running balance
 * @returns {{doubt: Doubt, rows: Row[], isPlain: boolean}[]}
 */
export function undatedDoubts({ header }, rows, columns, moving) {
  const booking = bookingColumn(header, rows, columns)
  const isDated = (/** @type {Row} */ row) => !isBlank(cellOf(row, booking))
  const dated = rows.filter(isDated)
  if (dated.length === 0 || dated.length === rows.length) return []

  const saysBooked = (/** @type {Row} */ row) => !isBlank(cellOf(row, columns.status)) && readStatus(cellOf(row, columns.status)) === 'booked'
  const undated = rows.filter((row) => !isDated(row) && amountOf(row, columns, {}).amount)
  const bare = undated.filter((row) => !moving.has(row))
  const isAbove = (/** @type {Row} */ row) => row.line < dated[0].line
  const isBelow = (/** @type {Row} */ row) => row.line > dated[dated.length - 1].line
  const between = undated.filter((row) => !isAbove(row) && !isBelow(row))

  const noDateRepeats = booking === columns.date && dated.every((row, i) => i === 0 || cellOf(row, booking) !== cellOf(dated[i - 1], booking))
  const days = new Set(dated.map((row) => cellOf(row, booking)))
  const hasOtherDay = (/** @type {Row} */ row) => row.cells.some((cell) => isDate(cell) && !days.has(cell))
  const onceADay = noDateRepeats && between.filter(hasOtherDay).length * 2 < between.length

  const groups = [
    { all: undated.filter((row) => moving.has(row)), isBooked: true, isPlain: true },
    { all: bare.filter(isAbove), isBooked: false, isPlain: true },
    { all: between.filter((row) => !moving.has(row)), isBooked: onceADay, isPlain: false },
    { all: bare.filter(isBelow), isBooked: onceADay, isPlain: !noDateRepeats && between.length === 0 },
  ]
  return groups.flatMap(({ all, isBooked, isPlain }) => {
    const own = all.filter((row) => !saysBooked(row))
    if (own.length === 0) return []

    const doubt = rowDoubt('undated', own[0], columns, isBooked ? ['booked', 'unbooked'] : ['unbooked', 'booked'])
    return { doubt: { ...doubt, count: own.length, optional: true }, rows: own, isPlain }
  })
}
