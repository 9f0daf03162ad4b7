// A bank's CSV, for which there is no standard.
import { readCurrency, splitAmount } from './amounts.js'
import { complete, guessColumns, isHeader } from './bank-columns.js'
import { namedStart, unnamedStart } from './bank-header.js'
import { chooseReading } from './bank-reading.js'
import { accountColumn, amountOf, cellOf, headerCurrency, herSides, isBlank, leftOutTest, shiftedTest, wordId } from './bank-rows.js'
import { wordColumns, wordReader } from './bank-texts.js'
import { borrowedDates } from './bank-undated.js'
import { card, pendingTitle } from './bank-words.js'
import { addTransactions } from './bank.js'
import { bankOf } from './banks.js'
import { plainName, readTable } from './csv.js'
import { isDate } from './dates.js'
import { digest } from './tally.js'
import { oneLine } from './words.js'

/** @import { Entry } from './bank.js' */
/** @import { Start } from './bank-header.js' */
/** @import { Origin } from './bank-sheet.js' */
/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, Reader } from './index.js' */
/** @import { Tally } from './tally.js' */

const wordRoles = /** @type {const} */ (['name', 'payer', 'text'])

/** Amazon's other tables, such as Digital Items.csv, also have a date and an amount. @param {string[]} header */
const isAmazons = (header) => header.includes('ASIN')

/** A file whose header names a date and an amount. @param {Row[]} rows @param {string} delimiter */
export function bankCSV(rows, delimiter) {
  const start = namedStart(rows)
  return start && !isAmazons(start.header) ? reader(delimiter, start) : undefined
}

/** A file most of whose rows have a date and an amount. @param {Row[]} rows @param {string} delimiter */
export const unnamedBankCSV = (rows, delimiter) => (unnamedStart(rows)?.isDense ? sparseBankCSV(rows, delimiter) : undefined)

/** A file with any row that has a date and an amount. @param {Row[]} rows @param {string} delimiter */
export function sparseBankCSV(rows, delimiter) {
  const start = unnamedStart(rows)
  return start && !isAmazons(rows[0].cells) ? reader(delimiter, start) : undefined
}

/** @param {string} delimiter @param {Start} start @returns {Reader} */
function reader(delimiter, { header, key, top, firstLine }) {
  return {
    kind: 'bank-csv',
    key: `csv-${digest(key.map(plainName).join('|'))}`,
    async read(texts, tally) {
      const all = await readTable(texts, delimiter), rows = all.filter(({ line }) => line >= firstLine)
      const titles = all.filter(({ line }) => line < top)
      titles.forEach(() => tally.leave('no_transaction'))
      const [first, ...later] = await tablesOf({ header, key, titles, rows }, tally)
      const { bank } = first
      const { questions, given } = tally
      const guess = guessColumns(first), columns = tally.answered.columns ?? recalled(given.columns, guess.columns, first)
      // She may have chosen other columns to keep some words out.
      if (wordRoles.every((role) => columns[role] === guess.columns[role])) first.words = wordColumns(first, guess.columns, tally)
      questions.words ??= first.words
      const usable = complete(columns) && Object.values(columns).every((i) => i === undefined || i in header)
      tally.ask('columns', usable ? columns : undefined, null)
      if (!guess.sure && !given.columns) questions.unsure = true
      if (bank) questions.bank = bank.name
      questions.answers.columns = columns
      questions.header ??= header.map((name) => oneLine(name))
      const whyLeftOut = leftOutTest(first, columns), booked = first.rows.slice(0, 200).filter((row) => !whyLeftOut(row))
      questions.rows ??= (booked.length > 0 ? booked : rows).slice(0, 5)
        .map(({ cells }) => header.map((_, i) => oneLine(cells[i])))
      if (!usable) return
      const origin = columns.amount === guess.columns.amount ? 'guessed' : tally.answered.columns ? 'chosen' : 'remembered'
      const read = await entriesOf(first, columns, origin, tally)
      questions.answers.columns = JSON.parse(JSON.stringify(read.columns))
      // The wallet takes these columns for her answer, so they must not settle an open question.
      if (tally.waiting && questions.doubts?.some(({ kind, answer }) => kind === 'currency' && !answer)) questions.answers.columns = columns

      const currency = headerCurrency(header, read.columns) ?? bank?.currency ?? read.home
      let { entries } = read
      for (const table of later) entries = entries.concat(await laterEntries(table, first, columns, currency, tally))
      const isCard = card.header.test(plainName([...header, ...titles.flatMap(({ cells }) => cells)].join(' '))) ||
        entries.some(({ amount, text = '', payee }) => amount?.sign === '-' && card.text.test(text + payee))
      await addTransactions(entries, tally, { currency, bank, isCard, omitted: read.omitted })
    },
  }
}

/** Her columns for an earlier file may be a wrong guess that she has confirmed. A known bank's facts about money replace them.
 * @param {Columns | undefined} earlier @param {Columns} guess @param {Table} table */
function recalled(earlier, guess, { bank }) {
  const known = /** @type {const} */ (['amount', 'currency', 'direction']).filter((role) => bank?.columns?.[role])
  return earlier ? { ...earlier, ...Object.fromEntries(known.map((role) => [role, guess[role]])) } : guess
}

/** Cuts the rows at each further header. One that only repeats itself on a new page cuts nothing.
 * @param {Table} whole @param {Tally} tally */
async function tablesOf({ header, key, titles, rows }, tally) {
  /** @type {Table[]} */
  const tables = [{ header, key, titles, rows: [], bank: bankOf(header) }]
  await tally.run.each(rows, (row) => {
    const table = tables[tables.length - 1]
    if (!row.cells.some((cell) => /^\W*\d/.test(cell)) && isHeader(row)) {
      const above = table.rows.slice(-20), titles = above.slice(above.findLastIndex(({ cells }) => cells.some(isDate)) + 1)
      const own = String(row.cells) === String(key) ? header : row.cells
      if (titles.length > 0 || String(own) !== String(table.header)) {
        tables.push({ header: own, key: row.cells, titles, rows: [], bank: bankOf(row.cells) })
        return tally.leave('no_transaction')
      }
    }
    table.rows.push(row)
  })
  for (const table of tables) {
    table.rows = herSides(table)
    table.isPending = tables.length > 1 && pendingTitle.test(plainName(table.titles.at(-1)?.cells.join(' ') ?? ''))
  }
  return tables
}

/**
 * A further table keeps the columns of the first, on which stored ids depend, unless its header has the date or the amount
 * elsewhere. Its own columns for the currency, the direction and the status always count.
 * @param {Table} table @param {Table} first @param {Columns} columns @param {string | undefined} currency @param {Tally} tally
 */
async function laterEntries(table, first, columns, currency, tally) {
  const same = String(table.header) === String(first.header), own = same ? columns : guessColumns(table).columns
  const fits = /** @type {const} */ (['date', 'amount', 'debit', 'credit']).every((role) => own[role] === columns[role])
  const { currency: code = columns.currency, direction = columns.direction, status = columns.status } = own
  const kept = fits ? { ...columns, currency: code, direction, status } : columns
  const chosen = fits || !complete(own) ? kept : own
  if (first.words) table.words = same ? first.words : wordColumns(table, chosen, tally)

  const read = await entriesOf(table, chosen, 'guessed', tally), { entries } = read
  const named = headerCurrency(table.header, read.columns) ?? read.home
  if (named !== currency) for (const entry of entries) entry.currency ||= entry.amount?.currency ?? named
  // It may be a card's, whose payments have no minus.
  const signed = entries.filter(({ amount, out }) => amount && !amount.direction && out === undefined)
  const known = same || (table.bank && table.bank.name === first.bank?.name)
  if (!known && signed.length > 0 && signed.filter(({ amount }) => amount?.sign === '-').length * 2 <= signed.length) {
    const id = `table:${digest(String(table.header)).slice(-3)}`, choices = ['received', 'spent']
    const { row, written: text } = signed.find(({ amount }) => amount?.sign !== '-') ?? signed[0]
    const sign = tally.doubt({ id, kind: 'table', row, text, choices }, tally.given.sign ?? 'received')
    if (sign) for (const entry of signed) entry.out = (entry.amount?.sign === '-') !== (sign === 'spent')
  }
  return entries
}

/** @param {Table} table @param {Columns} guess @param {Origin} origin @param {Tally} tally */
async function entriesOf(table, guess, origin, tally) {
  const { header, key = header, rows } = table
  const { columns, left, kept, confirms, unused, abroad } = await chooseReading(table, guess, origin, tally)
  const borrowed = borrowedDates(rows, columns)
  /** @type {Entry[]} */
  const entries = []
  /** @type {Entry[]} */
  const fees = []
  /** @type {Entry[]} */
  const omitted = []
  const account = accountColumn(key), settled = tally.given.settled ?? {}
  const wordsOf = wordReader(table, columns)
  const isShifted = shiftedTest(header, columns)
  /** The first row of each word for a direction that she must explain, or has explained. @type {Map<string, Row>} */
  const marks = new Map()
  await tally.run.each(rows, (row) => {
    /** @param {keyof Columns} role */
    const cell = (role) => cellOf(row, columns[role])
    const reason = left.get(row)
    const { written, amount, unclear } = amountOf(row, columns, settled), mark = cell('direction')
    if (reason && amount) omitted.push({ row: row.line, date: cell('date'), written, amount })
    if (reason) return tally.leave(reason === 'named' ? 'no_transaction' : reason)
    for (const column of unused) {
      const other = cellOf(row, column)
      if (/[1-9]/.test(other)) omitted.push({ row: row.line, date: cell('date'), written: other, amount: splitAmount(other) })
    }
    if (isShifted(row)) return tally.fail(row.line, 'columns')
    if (mark && !marks.has(mark) && (unclear === mark || (tally.given.settled && settled[wordId('direction', mark)])))
      marks.set(mark, row)
    if (unclear) return tally.fail(row.line, 'direction', unclear, written)

    const date = isBlank(cell('date')) || kept.has(row) ? borrowed.get(row) ?? cell('date') : cell('date')
    const shopCurrency = readCurrency(cellOf(row, abroad?.shop))
    const entry = {
      row: row.line, date, valueDate: cell('valueDate'), written, amount, currency: cell('currency'), shopCurrency,
      payee: cell(columns.name === undefined ? 'payer' : 'name'), payer: cell(columns.payer === undefined ? 'name' : 'payer'),
      text: cell('text'), account: cellOf(row, account), confirmed: confirms(row), words: wordsOf(row),
    }
    // Stored ids have the currency as the guessed column writes it.
    if (shopCurrency && shopCurrency === abroad?.home) entry.currency ||= cellOf(row, guess.currency)
    entries.push(entry)

    if (/[1-9]/.test(cell('fee'))) fees.push(feeOf(entry, cell('fee'), table, columns))
  })
  for (const [text, { line }] of marks.size > 12 ? [] : marks)
    tally.doubt({ id: wordId('direction', text), kind: 'direction', row: line, text, choices: ['spent', 'received'], firm: true })
  // A fee whose sign differs from most others is refunded.
  const minus = fees.filter(({ amount }) => amount?.sign === '-').length * 2 > fees.length
  for (const fee of fees) fee.out = (fee.amount?.sign === '-') === minus
  return { entries: entries.concat(fees), columns, omitted, home: abroad?.home }
}

/** A fee is a record of its own, so its payment has the same id with and without it.
 * @param {Entry} payment @param {string} written @param {Table} table @param {Columns} columns @returns {Entry} */
function feeOf(payment, written, { header, key = header }, { fee = 0 }) {
  const about = payment.text || payment.payee
  return {
    ...payment, written, amount: splitAmount(written), currency: payment.currency || payment.amount?.currency, payee: '', payer: '',
    text: `${key[fee] ?? ''}: ${about}`, words: { text: `${header[fee]}: ${about}` },
  }
}
