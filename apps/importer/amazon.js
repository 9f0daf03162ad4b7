// Amazon's order history, which has a row for each item: Retail.OrderHistory.N.csv, and the newer Order History.csv.
//
// The tally collects the records, skipped rows and questions of an import.
import { isNonZero, moneyText, readCurrency, splitAmount, valueOf } from './amounts.js'
import { findHeader, overflows, readTable } from './csv.js'
import { inferDateOrder, inUTC, readDate } from './dates.js'
import { oneLine } from './words.js'

/** @import { Header, Row } from './csv.js' */
/** @import { Order } from './dates.js' */
/** @import { Tally } from './tally.js' */
/** @import { Reader } from './index.js' */

/** Headings that differ between the two layouts. A | separates the alternatives. */
const totalColumn = 'total owed|total amount'
const quantityColumn = 'quantity|original quantity'

/**
 * Returns a reader if the first rows of a file have Amazon's header.
 * @param {Row[]} head
 * @param {string} delimiter
 * @returns {Reader | undefined}
 */
export function amazon(head, delimiter) {
  const required = ['order id', 'order date', 'asin', 'product name', 'currency', totalColumn, quantityColumn]
  const header = findHeader(head, required)
  if (!header) return

  return {
    kind: 'amazon',
    key: 'amazon',
    async read(texts, tally) {
      const table = await readTable(texts, delimiter)
      const rows = table.filter(({ line }) => line > header.line)

      // Amazon's own formats are unambiguous, but a spreadsheet may have changed them.
      const dates = rows.map((row) => readCell(header, row, 'order date'))
      const dateOrder = tally.askDateOrder(inferDateOrder(dates))
      const totals = rows.map((row) => splitAmount(readCell(header, row, totalColumn)))
      const decimalMark = tally.askDecimalMark(totals)

      // The holder must answer a question first. The file is then read again.
      if (tally.waiting) return
      await tally.run.each(rows, (row) => addPurchase(row, { header, dateOrder, mark: decimalMark }, tally))
    },
  }
}

/**
 * Returns a cell, or '' for Amazon's placeholders.
 * @param {Header} header
 * @param {Row} row
 * @param {string} column
 */
const readCell = (header, row, column) => header.cell(row, column).replace(/^Not (Available|Applicable)$/i, '')

/**
 * Adds the record of one row, or reports why there is none.
 * @param {Row} row
 * @param {{header: Header, dateOrder?: Order, mark?: '.' | ','}} format
 * @param {Tally} tally
 */
function addPurchase(row, { header, dateOrder, mark: decimalMark }, tally) {
  /** @param {string} column */
  const cell = (column) => readCell(header, row, column)
  if (overflows(row, header.width)) return tally.addUnread(row.line, 'columns')
  if (/^cancell?ed$/i.test(cell('order status'))) return tally.leaveOut('cancelled')

  const price = cell(totalColumn)
  if (cell(quantityColumn) === '0' && !isNonZero(price)) return tally.leaveOut('free')

  const dateText = cell('order date')
  const orderDate = inUTC(dateText, dateOrder)?.slice(0, 10) ?? readDate(dateText, dateOrder)
  if (!orderDate) return tally.addUnread(row.line, 'date', dateText, price)

  const name = oneLine(cell('product name'))
  if (!name) return tally.addUnread(row.line, 'name', '', price)

  const total = splitAmount(price)
  const value = total?.sign === '' ? valueOf(total, decimalMark) : undefined
  if (!value) return tally.addUnread(row.line, 'amount', header.cell(row, totalColumn))

  const priceCurrency = readCurrency(cell('currency'))
  if (!priceCurrency) return tally.addUnread(row.line, 'currency', cell('currency'), price)

  // A positive whole number, which a spreadsheet may have written as 2.00.
  const quantity = /^([1-9]\d{0,5})([.,]00?)?$/.exec(cell(quantityColumn))
  if (!quantity) return tally.addUnread(row.line, 'quantity', cell(quantityColumn), price)

  const orderNumber = oneLine(cell('order id'), 64)
  const site = oneLine(cell('website'), 64)

  // Spreadsheets drop the leading zeros of an ISBN.
  const productID = oneLine(cell('asin'), 64).replace(/^\d+$/, (isbn) => isbn.padStart(10, '0'))
  tally.add({
    id: tally.id(`${orderNumber || orderDate}|${productID || name}`),
    orderDate,
    seller: /^amazon/i.test(site) ? site : 'Amazon',
    name,
    orderQuantity: Number(quantity[1]),
    price: moneyText(value, priceCurrency),
    priceCurrency,
    orderNumber,
    productID,
  })
}
