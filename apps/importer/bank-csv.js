// Reads a bank's CSV, for which there is no standard: it finds the tables, chooses their columns, and turns rows into
// entries.
//
// An entry is a transaction as the file writes it; bank.js makes it a record. The tally collects the records, skipped
// rows and questions of an import. A doubt is a question to the holder about what the file leaves open. A record's id
// is a hash of its cells, so reading other cells would import stored records again.
import { isNonZero, readCurrency, splitAmount } from './amounts.js'
import { takePaymentsAbove } from './bank-above.js'
import { markCents } from './bank-cents.js'
import { guessColumns, hasRequiredColumns, isHeader, maxDirectionWords, sampleSize } from './bank-columns.js'
import { convertEntry } from './bank-converted.js'
import { findTableByHeader, findTableByValues } from './bank-header.js'
import { chooseReading } from './bank-reading.js'
import {
  accountColumn,
  amountOf,
  cellOf,
  headerCurrency,
  holderSideRows,
  isBlank,
  leftOutTest,
  shiftedTest,
  wordId,
} from './bank-rows.js'
import { wordColumns, wordReader } from './bank-texts.js'
import { fallbackDates } from './bank-undated.js'
import { pendingTitle } from './bank-words.js'
import { addTransactions } from './bank.js'
import { bankOf } from './banks.js'
import { plainName, readTable } from './csv.js'
import { isDate } from './dates.js'
import { most } from './lists.js'
import { digest } from './tally.js'
import { oneLine } from './words.js'

/** @import { Entry } from './bank.js' */
/** @import { TableStart } from './bank-header.js' */
/** @import { Origin } from './bank-scorer.js' */
/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, Reader } from './index.js' */
/** @import { Tally } from './tally.js' */

const wordRoles = /** @type {const} */ (['name', 'payer', 'text'])

/**
 * Amazon's other tables, such as Digital Items.csv, also have a date and an amount.
 * @param {string[]} header
 */
const isAmazons = (header) => header.includes('ASIN')

/**
 * Returns a reader for a file whose header names a date and an amount.
 * @param {Row[]} rows
 * @param {string} delimiter
 */
export function bankCSV(rows, delimiter) {
  const start = findTableByHeader(rows)
  return start && !isAmazons(start.header) ? reader(delimiter, start) : undefined
}

/**
 * Returns a reader for a file most of whose rows have a date and an amount.
 * @param {Row[]} rows
 * @param {string} delimiter
 */
export const unnamedBankCSV = (rows, delimiter) =>
  findTableByValues(rows)?.isDense ? sparseBankCSV(rows, delimiter) : undefined

/**
 * Returns a reader for a file with any row that has a date and an amount.
 * @param {Row[]} rows
 * @param {string} delimiter
 */
export function sparseBankCSV(rows, delimiter) {
  const start = findTableByValues(rows)
  return start && !isAmazons(rows[0].cells) ? reader(delimiter, start) : undefined
}

/**
 * Builds the reader of a file. Its key identifies the layout, under which the holder's answers are remembered.
 * @param {string} delimiter
 * @param {TableStart} start
 * @returns {Reader}
 */
function reader(delimiter, { header, key, top, firstLine }) {
  return {
    kind: 'bank-csv',
    key: `csv-${digest(key.map(plainName).join('|'))}`,
    async read(texts, tally) {
      const allRows = await readTable(texts, delimiter)
      const rows = allRows.filter(({ line }) => line >= firstLine)
      const titles = allRows.filter(({ line }) => line < top)
      await importTables({ header, key, titles, rows }, tally)
    },
  }
}

/**
 * Reads every table of a file, and adds the transactions to the tally.
 * @param {Table} file all rows of the file, under its first header
 * @param {Tally} tally
 */
async function importTables(file, tally) {
  const { questions } = tally
  const [first, ...tablesBelow] = await tablesOf(file, tally)
  const tablesAbove = takePaymentsAbove(first, tally)
  first.titles.forEach(() => tally.leaveOut('no_transaction'))

  const { columns, origin, usable } = chooseColumns(first, tally)
  questions.header ??= file.header.map((name) => oneLine(name))
  questions.rows ??= previewRows(first, columns, file.rows)
  if (!usable) return

  const result = await entriesOf(first, columns, origin, tally)

  // The wallet takes these columns as the holder's answer, so they must not settle an open question.
  // The trip through JSON drops undefined roles.
  const isCurrencyOpen = tally.waiting && questions.doubts?.some(({ kind, answer }) => kind === 'currency' && !answer)
  questions.answers.columns = isCurrencyOpen ? columns : JSON.parse(JSON.stringify(result.columns))
  const { bank } = first
  const currency = headerCurrency(file.header, result.columns) ?? bank?.currency ?? result.homeCurrency
  let { entries } = result
  markCents(entries, first, { columns: result.columns, currency: currency ?? tally.allAnswers.currency }, tally)

  for (const table of [...tablesBelow, ...tablesAbove]) {
    const furtherEntries = await laterEntries(table, first, columns, currency, tally)
    entries = entries.concat(furtherEntries)
  }

  await addTransactions(entries, tally, { currency, bank, omitted: result.omitted })
}

/**
 * Takes the holder's columns, or else the guessed ones, and records them in the questions.
 * @param {Table} table
 * @param {Tally} tally
 * @returns {{columns: Columns, origin: Origin, usable: boolean}}
 */
function chooseColumns(table, tally) {
  const { questions } = tally
  const guess = guessColumns(table)
  const columns = tally.currentAnswers.columns ?? rememberedColumns(tally.allAnswers.columns, guess.columns, table)

  // The holder may have chosen other columns to keep some words out.
  const usesGuessedWords = wordRoles.every((role) => columns[role] === guess.columns[role])
  if (usesGuessedWords) table.words = wordColumns(table, guess.columns, tally)
  questions.words ??= table.words

  const usable =
    hasRequiredColumns(columns) && Object.values(columns).every((i) => i === undefined || i in table.header)

  // Unusable columns leave the question open. The null says that the holder's answer is already considered.
  tally.ask('columns', usable ? columns : undefined, null)
  if (!guess.sure && !tally.allAnswers.columns) questions.unsure = true
  if (table.bank) questions.bank = table.bank.name
  questions.answers.columns = columns

  if (columns.amount === guess.columns.amount) return { columns, origin: 'guessed', usable }
  return { columns, origin: tally.currentAnswers.columns ? 'chosen' : 'remembered', usable }
}

/**
 * Returns the first rows that count, for the holder to check the columns.
 * @param {Table} table
 * @param {Columns} columns
 * @param {Row[]} fallback shown if no row counts
 */
function previewRows(table, columns, fallback) {
  const whyLeftOut = leftOutTest(table, columns)
  const booked = table.rows.slice(0, sampleSize).filter((row) => !whyLeftOut(row))
  const rows = booked.length > 0 ? booked : fallback
  return rows.slice(0, 5).map(({ cells }) => table.header.map((_, i) => oneLine(cells[i])))
}

/**
 * Returns the columns of an earlier import, or else the guess. The holder may have confirmed a wrong guess then, so a
 * known bank's money columns take precedence.
 * @param {Columns | undefined} earlierColumns
 * @param {Columns} guess
 * @param {Table} table
 */
function rememberedColumns(earlierColumns, guess, { bank }) {
  if (!earlierColumns) return guess

  const columns = { ...earlierColumns }
  for (const role of /** @type {const} */ (['amount', 'currency', 'direction'])) {
    if (bank?.columns?.[role]) columns[role] = guess[role]
  }
  return columns
}

/**
 * Splits a file into tables at each further header. A header that is only repeated on a new page starts no table.
 * @param {Table} whole
 * @param {Tally} tally
 */
async function tablesOf({ header, key, titles, rows }, tally) {
  /** @type {Table[]} */
  const tables = [{ header, key, titles, rows: [], bank: bankOf(header) }]
  await tally.run.each(rows, (row) => {
    const table = tables[tables.length - 1]
    const hasNumber = row.cells.some((cell) => /^\W*\d/.test(cell))
    if (!hasNumber && isHeader(row)) {
      // The undated rows just above this header are the titles of the new table.
      const above = table.rows.slice(-20)
      const lastDated = above.findLastIndex(({ cells }) => cells.some(isDate))
      const titles = above.slice(lastDated + 1)
      const tableHeader = String(row.cells) === String(key) ? header : row.cells
      if (titles.length > 0 || String(tableHeader) !== String(table.header)) {
        tables.push({ header: tableHeader, key: row.cells, titles, rows: [], bank: bankOf(row.cells) })
        return tally.leaveOut('no_transaction')
      }
    }

    table.rows.push(row)
  })

  for (const table of tables) {
    table.rows = holderSideRows(table)
    table.isPending = tables.length > 1 && pendingTitle.test(plainName(table.titles.at(-1)?.cells.join(' ') ?? ''))
  }
  return tables
}

/**
 * A further table keeps the columns of the first, on which stored ids depend, unless its header has the date or the
 * amount elsewhere. Its own columns for the currency, the direction and the status always count. A table above the
 * first has only its own columns.
 * @param {Table} table
 * @param {Table} first
 * @param {Columns} columns
 * @param {string | undefined} currency
 * @param {Tally} tally
 */
async function laterEntries(table, first, columns, currency, tally) {
  const hasSameHeader = String(table.header) === String(first.header)
  const guess = hasSameHeader ? columns : guessColumns(table).columns
  const tableColumns = table.isAbove ? guess : laterColumns(columns, guess)
  if (first.words) table.words = hasSameHeader ? first.words : wordColumns(table, tableColumns, tally)

  const result = await entriesOf(table, tableColumns, 'guessed', tally)
  const { entries } = result
  const tableCurrency = headerCurrency(table.header, result.columns) ?? result.homeCurrency
  if (tableCurrency !== currency) {
    for (const entry of entries) {
      entry.currency ||= entry.amount?.currency ?? tableCurrency
    }
  }

  markCents(
    entries,
    table,
    { columns: result.columns, currency: tableCurrency ?? currency ?? tally.allAnswers.currency },
    tally,
  )

  const isSameBank = table.bank !== undefined && table.bank.name === first.bank?.name
  if (!hasSameHeader && !isSameBank) askTableSign(table, entries, tally)
  return entries
}

/**
 * Combines the columns of the first table with the guess for a further one, as laterEntries describes.
 * @param {Columns} first of the first table
 * @param {Columns} guess for a further table
 * @returns {Columns}
 */
function laterColumns(first, guess) {
  const essentialRoles = /** @type {const} */ (['date', 'amount', 'debit', 'credit'])
  if (essentialRoles.some((role) => guess[role] !== first[role])) return hasRequiredColumns(guess) ? guess : first

  return {
    ...first,
    currency: guess.currency ?? first.currency,
    direction: guess.direction ?? first.direction,
    status: guess.status ?? first.status,
  }
}

/**
 * Asks for the sign of a further table, which may be a card's, whose payments have no minus.
 * @param {Table} table
 * @param {Entry[]} entries
 * @param {Tally} tally
 */
function askTableSign(table, entries, tally) {
  const undirected = entries.filter(({ amount, out }) => amount && !amount.direction && out === undefined)
  if (undirected.length === 0 || most(undirected, hasMinus)) return

  const id = `table:${digest(String(table.header)).slice(-3)}`
  const choices = ['received', 'spent']
  const { row, written: text } = undirected.find((entry) => !hasMinus(entry)) ?? undirected[0]
  const sign = tally.addDoubt({ id, kind: 'table', row, text, choices })
  if (!sign) return
  for (const entry of undirected) entry.out = sign === 'spent' ? !hasMinus(entry) : hasMinus(entry)
}

/** @param {Entry} entry */
const hasMinus = ({ amount }) => amount?.sign === '-'

/**
 * Turns the rows of a table into entries, and reports those that are left out or unreadable.
 * @param {Table} table
 * @param {Columns} guess
 * @param {Origin} origin
 * @param {Tally} tally
 */
async function entriesOf(table, guess, origin, tally) {
  const { header, key = header, rows } = table
  const { columns, leftOut, kept, confirms, hasBalance, unused, shopPairing, conversion } = await chooseReading(
    table,
    guess,
    origin,
    tally,
  )
  const fallbackDateByRow = fallbackDates(rows, columns)
  /** @type {Entry[]} */
  const entries = []
  /** @type {Entry[]} */
  const fees = []
  /** @type {Entry[]} */
  const omitted = []
  const account = accountColumn(key)
  const settled = tally.allAnswers.settled ?? {}
  const wordsOf = wordReader(table, columns)
  const isShifted = shiftedTest(header, columns)

  /**
   * The first row of each word for a direction that the holder must explain, or has explained.
   * @type {Map<string, Row>}
   */
  const directionWords = new Map()
  await tally.run.each(rows, (row) => {
    /** @param {keyof Columns} role */
    const cell = (role) => cellOf(row, columns[role])
    const reason = leftOut.get(row)
    const { written, amount, unclear } = amountOf(row, columns, settled)
    const directionWord = cell('direction')
    if (reason && amount) omitted.push({ row: row.line, date: cell('date'), written, amount })
    if (reason) return tally.leaveOut(reason === 'balance_label' ? 'no_transaction' : reason)

    // Note the amounts of unused money columns, so that known.js can spot records that were imported from them.
    for (const column of unused) {
      const unusedAmount = cellOf(row, column)
      if (isNonZero(unusedAmount)) {
        omitted.push({ row: row.line, date: cell('date'), written: unusedAmount, amount: splitAmount(unusedAmount) })
      }
    }

    if (isShifted(row)) return tally.addUnread(row.line, 'columns')

    if (directionWord && !directionWords.has(directionWord)) {
      const answer = tally.allAnswers.settled?.[wordId('direction', directionWord)]
      if (unclear === directionWord || answer) directionWords.set(directionWord, row)
    }
    if (unclear) return tally.addUnread(row.line, 'direction', unclear, written)

    const date = isBlank(cell('date')) || kept.has(row) ? (fallbackDateByRow.get(row) ?? cell('date')) : cell('date')
    const shopCurrency = readCurrency(cellOf(row, shopPairing?.shop))
    const entry = {
      row: row.line,
      cells: row.cells,
      date,
      valueDate: cell('valueDate'),
      written,
      amount,
      currency: cell('currency'),
      shopCurrency,
      payee: cell(columns.name === undefined ? 'payer' : 'name'),
      payer: cell(columns.payer === undefined ? 'name' : 'payer'),
      text: cell('text'),
      account: cellOf(row, account),
      confirmed: confirms(row),
      hasBalance: hasBalance(row),
      words: wordsOf(row),
    }

    // Stored ids have the currency as the guessed column writes it.
    if (shopCurrency && shopCurrency === shopPairing?.homeCurrency) entry.currency ||= cellOf(row, guess.currency)

    const booked = conversion ? convertEntry(entry, row, conversion) : entry
    if (booked !== entry) omitted.push(entry)
    entries.push(booked)

    if (isNonZero(cell('fee'))) fees.push(feeOf(booked, cell('fee'), table, columns))
  })

  // Ask what each unknown debit/credit word means.
  if (directionWords.size <= maxDirectionWords) {
    for (const [text, { line }] of directionWords) {
      tally.addDoubt({
        id: wordId('direction', text),
        kind: 'direction',
        row: line,
        text,
        choices: ['spent', 'received'],
      })
    }
  }

  // A fee whose sign differs from most others is refunded.
  const feesHaveMinus = most(fees, hasMinus)
  for (const fee of fees) fee.out = hasMinus(fee) === feesHaveMinus
  return { entries: entries.concat(fees), columns, omitted, homeCurrency: shopPairing?.homeCurrency }
}

/**
 * A fee is a record of its own, so its payment has the same id with and without it.
 * @param {Entry} payment
 * @param {string} written
 * @param {Table} table
 * @param {Columns} columns
 * @returns {Entry}
 */
function feeOf(payment, written, { header, key = header }, { fee = 0 }) {
  const about = payment.text || payment.payee
  return {
    ...payment,
    written,
    column: fee,
    amount: splitAmount(written),
    currency: payment.currency || payment.amount?.currency,
    payee: '',
    payer: '',
    text: `${key[fee] ?? ''}: ${about}`,
    words: { text: `${header[fee]}: ${about}` },
  }
}
