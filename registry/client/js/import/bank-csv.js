// A bank's CSV, for which there is no standard.
import { splitAmount } from './amounts.js'
import { complete, firstValues, guessColumns, isHeader, namedHeader } from './bank-columns.js'
import { chooseReading } from './bank-reading.js'
import { accountColumn, amountOf, cellOf, headerCurrency, herSides, leftOutTest, shiftedTest, wordId } from './bank-rows.js'
import { wordColumns, wordReader } from './bank-texts.js'
import { card, pendingTitle } from './bank-words.js'
import { addTransactions } from './bank.js'
import { bankOf } from './banks.js'
import { plainName, readTable } from './csv.js'
import { isDate } from './dates.js'
import { digest } from './tally.js'
import { oneLine } from './words.js'

/** @import { Entry } from './bank.js' */
/** @import { Origin } from './bank-reading.js' */
/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, Reader } from './index.js' */
/** @import { Tally } from './tally.js' */

const wordRoles = /** @type {const} */ (['name', 'payer', 'text'])

/** Amazon's other tables, such as Digital Items.csv, also have a date and an amount. @param {Row} [header] */
const isAmazons = (header) => header?.cells.includes('ASIN')

/** A file whose header names a date and an amount. @param {Row[]} rows @param {string} delimiter */
export function bankCSV(rows, delimiter) {
  const header = namedHeader(rows)
  return header && !isAmazons(header) ? reader(delimiter, header.cells, header.line + 1) : undefined
}

/** A file that only has the values of one. @param {Row[]} rows @param {string} delimiter */
export function unnamedBankCSV(rows, delimiter) {
  const { first, header } = firstValues(rows) ?? {}
  return first && !isAmazons(rows[0]) ? reader(delimiter, header?.cells ?? first.cells.map(() => ''), first.line) : undefined
}

/** @param {string} delimiter @param {string[]} header @param {number} firstLine @returns {Reader} */
function reader(delimiter, header, firstLine) {
  return {
    kind: 'bank-csv',
    key: `csv-${digest(header.map(plainName).join('|'))}`,
    async read(texts, tally) {
      const all = await readTable(texts, delimiter), rows = all.filter(({ line }) => line >= firstLine)
      const titles = all.slice(0, all.length - rows.length - Number(header.some(Boolean)))
      titles.forEach(() => tally.leave('no_transaction'))
      const [first, ...later] = await tablesOf({ header, titles, rows }, tally), { bank } = first, { questions, given } = tally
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
      const currency = headerCurrency(header, read.columns) ?? bank?.currency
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
async function tablesOf({ header, titles, rows }, tally) {
  /** @type {Table[]} */
  const tables = [{ header, titles, rows: [], bank: bankOf(header) }]
  await tally.run.each(rows, (row) => {
    const table = tables[tables.length - 1]
    if (!row.cells.some((cell) => /^\W*\d/.test(cell)) && isHeader(row)) {
      const above = table.rows.slice(-20), titles = above.slice(above.findLastIndex(({ cells }) => cells.some(isDate)) + 1)
      if (titles.length > 0 || String(row.cells) !== String(table.header)) {
        tables.push({ header: row.cells, titles, rows: [], bank: bankOf(row.cells) })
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
  const named = headerCurrency(table.header, read.columns)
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
  const { header, rows } = table, { columns, left, confirms, unused } = await chooseReading(table, guess, origin, tally)
  /** @type {Entry[]} */
  const entries = []
  /** @type {Entry[]} */
  const fees = []
  /** @type {Entry[]} */
  const omitted = []
  const account = accountColumn(header), settled = tally.given.settled ?? {}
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
    const entry = {
      row: row.line, date: cell('date'), valueDate: cell('valueDate'), written, amount, currency: cell('currency'),
      payee: cell(columns.name === undefined ? 'payer' : 'name'), payer: cell(columns.payer === undefined ? 'name' : 'payer'),
      text: cell('text'), account: cellOf(row, account), confirmed: confirms(row), words: wordsOf(row),
    }
    entries.push(entry)
    // A fee is a record of its own, so its payment has the same id with and without it.
    if (/[1-9]/.test(cell('fee'))) {
      fees.push({ ...entry, written: cell('fee'), amount: splitAmount(cell('fee')), payee: '', payer: '', words: undefined,
        currency: entry.currency || amount?.currency, text: `${header[columns.fee ?? 0]}: ${entry.text || entry.payee}` })
    }
  })
  for (const [text, { line }] of marks.size > 12 ? [] : marks)
    tally.doubt({ id: wordId('direction', text), kind: 'direction', row: line, text, choices: ['spent', 'received'], firm: true })
  // A fee whose sign differs from most others is refunded.
  const minus = fees.filter(({ amount }) => amount?.sign === '-').length * 2 > fees.length
  for (const fee of fees) fee.out = (fee.amount?.sign === '-') === minus
  return { entries: entries.concat(fees), columns, omitted }
}
