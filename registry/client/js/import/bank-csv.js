// A bank's CSV, for which there is no standard.
import { readCurrency, readDirection, splitAmount } from './amounts.js'
import { complete, firstValues, guessColumns, namedHeader } from './bank-columns.js'
import { addTransactions } from './bank.js'
import { overflows, plainName, readTable } from './csv.js'
import { isDate } from './dates.js'
import { digest } from './tally.js'
import { oneLine } from './words.js'

/** @import { Entry } from './bank.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, LeftOutReason, Reader } from './index.js' */
/** @import { Tally } from './tally.js' */

const pending = /\bpending|vorgemerkt|en attente|pendiente|in attesa|^(authori[sz]ed|reserv\w*|offen)$/i
const cancelled = /^(reverted|declined|failed|cancell?ed|denied|rejected|abgelehnt)$/i
const summary = /^((opening|closing|beginning|ending) balance|balance \w+ forward|(anfangs|end)saldo|(alter|neuer) kontostand)\b/i
const total = /^((grand |sub)?totals?|summe|gesamt\w*)\W*$|^((new |previous )?balance|saldo|solde|kontostand)/i
const accountName = /^(iban )?(auftrags)?konto(nummer)?$|^(account|card)( number| no)?$|^rekening$|^iban bban$/

/** A file whose header names a date and an amount. @param {Row[]} rows @param {string} delimiter */
export function bankCSV(rows, delimiter) {
  const header = namedHeader(rows)
  return header && reader(delimiter, header.cells, header.line + 1)
}

/** A file that only has the values of one. @param {Row[]} rows @param {string} delimiter */
export function unnamedBankCSV(rows, delimiter) {
  const { first, header } = firstValues(rows) ?? {}
  return first && reader(delimiter, header?.cells ?? first.cells.map(() => ''), first.line)
}

/** @param {string} delimiter @param {string[]} header @param {number} firstLine @returns {Reader} */
function reader(delimiter, header, firstLine) {
  return {
    kind: 'bank-csv',
    key: `csv-${digest(header.map(plainName).join('|'))}`,
    async read(texts, tally) {
      const all = await readTable(texts, delimiter), rows = all.filter(({ line }) => line >= firstLine)
      const titles = all.length - rows.length - Number(header.some(Boolean))
      for (let i = 0; i < titles; i++) tally.leave('no_transaction')
      const guess = guessColumns(header, rows), columns = tally.given.columns ?? guess.columns
      const usable = complete(columns) && Object.values(columns).every((i) => i === undefined || i in header)
      tally.ask('columns', usable ? columns : undefined, null)
      if (!guess.sure && !tally.given.columns) tally.questions.unsure = true
      tally.questions.answers.columns = columns
      tally.questions.header ??= header.map((name) => oneLine(name))
      const booked = rows.slice(0, 200).filter((row) => !whyLeftOut(row, (role) => row.cells[columns[role] ?? -1] ?? '', true))
      tally.questions.rows ??= (booked.length > 0 ? booked : rows).slice(0, 5)
        .map(({ cells }) => header.map((_, i) => oneLine(cells[i])))
      if (!usable) return
      const amountName = header[columns.amount ?? columns.debit ?? columns.credit ?? 0]
      const currency = amountName.match(/\b[A-Z]{3}\b|[€£]/g)?.map(readCurrency).find(Boolean)
      await addTransactions(await entriesOf(rows, header, columns, tally), tally, { currency })
    },
  }
}

/** @param {Row[]} rows @param {string[]} header @param {Columns} columns @param {Tally} tally */
async function entriesOf(rows, header, columns, tally) {
  /** @type {Entry[]} */
  const entries = []
  const account = header.findIndex((name) => accountName.test(plainName(name)))
  await tally.run.each(rows, (row) => {
    /** @param {keyof Columns} role */
    const cell = (role) => row.cells[columns[role] ?? -1] ?? ''
    const filled = /** @type {const} */ (['amount', 'debit', 'credit']).filter(cell)
    const notZero = filled.filter((role) => !/^[^\p{L}1-9]*$/u.test(cell(role)))
    const role = notZero[0] ?? filled[0], written = role ? cell(role) : '', amount = splitAmount(written)

    const reason = whyLeftOut(row, cell, amount !== undefined)
    if (reason) return tally.leave(reason)
    if (overflows(row, header.length)) return tally.fail(row.line, 'columns')
    if (notZero.length > 1) return tally.fail(row.line, 'direction', notZero.map(cell).join(', '))
    if (amount && role !== 'amount') amount.direction = role
    else if (amount && cell('direction')) {
      amount.direction = readDirection(cell('direction'))
      if (!amount.direction) return tally.fail(row.line, 'direction', cell('direction'))
    }
    entries.push({
      row: row.line, date: cell('date'), valueDate: cell('valueDate'), written, amount, currency: cell('currency'),
      payee: cell(columns.name === undefined ? 'payer' : 'name'), payer: cell(columns.payer === undefined ? 'name' : 'payer'),
      text: cell('text'), account: row.cells[account],
    })
  })
  return entries
}

/**
 * @param {Row} row
 * @param {(role: keyof Columns) => string} cell
 * @param {boolean} hasAmount
 * @returns {LeftOutReason | undefined}
 */
function whyLeftOut({ cells }, cell, hasAmount) {
  if (pending.test(cell('status')) || pending.test(cell('date'))) return 'pending'
  if (cancelled.test(cell('status'))) return 'cancelled'
  if (cells.some((text) => summary.test(text))) return 'no_transaction'
  if (isDate(cell('date'))) return
  const label = /^\d/.test(cell('date')) ? '' : cells.find(Boolean) ?? ''
  // A footer or a repeated header has no amount. A row with an amount is reported, unless it calls itself a total.
  if (hasAmount ? total.test(label) : label && !cells.some(isDate)) return 'no_transaction'
}
