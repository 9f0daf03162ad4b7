// Amazon's order history, which has a row for each item: Retail.OrderHistory.N.csv, and the newer Order History.csv.
import { moneyText, readCurrency, splitAmount, valueOf } from './amounts.js'
import { findHeader, overflows, readTable } from './csv.js'
import { inUTC, orderOf, readDate } from './dates.js'
import { oneLine } from './words.js'

/** @import { Row } from './csv.js' */
/** @import { Reader } from './index.js' */

const totalColumn = 'total owed|total amount', quantityColumn = 'quantity|original quantity'

/** @param {Row[]} head @param {string} delimiter @returns {Reader | undefined} */
export function amazon(head, delimiter) {
  const header = findHeader(head, ['order id', 'order date', 'asin', 'product name', 'currency', totalColumn, quantityColumn])
  if (!header) return
  /** @param {Row} row @param {string} name */
  const cell = (row, name) => header.cell(row, name).replace(/^Not (Available|Applicable)$/i, '')
  return {
    kind: 'amazon',
    key: 'amazon',
    async read(texts, tally) {
      const rows = (await readTable(texts, delimiter)).filter(({ line }) => line > header.line)
      // Amazon's own forms need no question, but a spreadsheet may have changed them.
      const order = tally.askOrder(orderOf(rows.map((row) => cell(row, 'order date'))))
      const mark = tally.askMark(rows.map((row) => splitAmount(cell(row, totalColumn))))
      if (tally.waiting) return
      await tally.run.each(rows, (row) => {
        if (overflows(row, header.width)) return tally.fail(row.line, 'columns')
        if (/^cancell?ed$/i.test(cell(row, 'order status'))) return tally.leave('cancelled')
        const written = cell(row, 'order date'), orderDate = inUTC(written, order)?.slice(0, 10) ?? readDate(written, order)
        const name = oneLine(cell(row, 'product name'))
        const total = splitAmount(cell(row, totalColumn)), value = total?.sign === '' && valueOf(total, mark)
        const priceCurrency = readCurrency(cell(row, 'currency'))
        const quantity = /^([1-9]\d{0,5})([.,]00?)?$/.exec(cell(row, quantityColumn))
        const price = cell(row, totalColumn)
        if (cell(row, quantityColumn) === '0' && !/[1-9]/.test(price)) return tally.leave('free')
        if (!orderDate) return tally.fail(row.line, 'date', written, price)
        if (!name) return tally.fail(row.line, 'name', '', price)
        if (!value) return tally.fail(row.line, 'amount', header.cell(row, totalColumn))
        if (!priceCurrency) return tally.fail(row.line, 'currency', cell(row, 'currency'), price)
        if (!quantity) return tally.fail(row.line, 'quantity', cell(row, quantityColumn), price)
        const orderNumber = oneLine(cell(row, 'order id'), 64), site = oneLine(cell(row, 'website'), 64)
        // Spreadsheets drop the leading zeros of an ISBN.
        const productID = oneLine(cell(row, 'asin'), 64).replace(/^\d+$/, (isbn) => isbn.padStart(10, '0'))
        tally.add({
          id: tally.id(`${orderNumber || orderDate}|${productID || name}`),
          orderDate, seller: /^amazon/i.test(site) ? site : 'Amazon', name, orderQuantity: Number(quantity[1]),
          price: moneyText(value, priceCurrency), priceCurrency, orderNumber, productID,
        })
      })
    },
  }
}
