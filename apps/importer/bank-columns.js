// Guesses the columns of a bank's CSV, from names in a dozen languages or else from the values.
//
// A role is what a column holds, such as the date or the amount. `Columns` maps each role to a column's index. A
// record's id is a hash of its cells, so reading other cells would import stored records again.
import { readDirection, splitAmount } from './amounts.js'
import { columnNames, directionOf, readStatus } from './bank-words.js'
import { bankOf } from './banks.js'
import { plainName } from './csv.js'
import { isDate } from './dates.js'
import { most } from './lists.js'

/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns } from './index.js' */

/**
 * One of these words, perhaps in the plural or with a currency.
 * @param {string} words
 */
const moneyHeading = (words) => new RegExp(`^(${words})(s|o|i|en)?( amount)?( in)?( [a-z]{3}| euros?)?$`)

/** Patterns of plain names, the best first. A column takes the first role that wants it. */
const headingsByRole = {
  valueDate: [/^(value date|valuta(datum)?$|wertstellung|wert$|date (de )?valeur|fecha valor|data valuta|rentedatum)/],
  date: [
    /^(book(ing|ed) date|post(ing|ed)? date|date (posted|processed)|completed date)/,
    /^(buchung(stag|sdatum)?$|boekdatum|datum zauct)/,
    /^(transaction )?(date|datum|data|fecha|dato)$/,
    /\b(date|data|fecha|dato)\b|datum|bokforingsdag|paiva|^дата/,
  ],
  debit: [moneyHeading('debit|debet|withdrawal|(paid|money) out|outflow|soll|belastung|ausgang|addebit|uscite|cargo')],
  credit: [moneyHeading('credit|deposit|(paid|money) in|inflow|haben|gutschrift|eingang|accredit|entrate|abono')],
  amount: [
    moneyHeading('amount|betrag|umsatz|montant|importe?|bedrag|belopp|bel.b|bel.p|kwota|castka|valor|maara|сумма'),
    /^(billing|transaction|net) amount|zauctovana castka|^value$/,
    /amount|betrag|montant|import[eo]|bedrag|kwota|castka|osszeg|сумма/,
  ],
  currency: [/^(currency|ccy|wa(e)?hrung|devise|divisa|moneda|moeda|munt|valuta|waluta|mena|валюта)( code| uctu)?$/],
  status: [/^(status|state|info|statut|estado|stato)$/],
  payer: [/^(payer( name)?|zahlungspflichtige( r|r)?|auftraggeber|debtor( name)?)$/],
  name: [
    /payee|merchant( name)?$|begu(e)?nstigt|empfa(e)?nger|beneficia|nazev protiuctu|naam/,
    /(counter ?party|partner|creditor) ?name/,
    /^(name|name zahlungsbeteiligter|kontrahent|mottagare)$/,
    /^counter ?party$/,
  ],
  text: [
    /verwendungszweck|remittance|mededeling|^zprava|^tytu|payment reference/,
    /descri|beschreibung|omschrijving|libelle|concepto|causale|narrative|^opis|описание/,
    /details|memo|te[xk]s?t$|reference|particulars/,
  ],
}

/** Columns that would fit a pattern, and are something else or must not be copied. */
const unwantedHeading =
  /balance|saldo|solde|original|ursprung|foreign|puvodni|iban|\bbic\b|account|konto|card|add?ress|street|city|zip|\bid\b/

/** @param {string} name a heading, as plainName gives it */
export const isUnwanted = (name) => unwantedHeading.test(name)

/**
 * @param {keyof typeof headingsByRole} role
 * @param {string} name a heading, as plainName gives it
 */
export const isHeadingOf = (role, name) => headingsByRole[role].some((pattern) => pattern.test(name))

/**
 * Whether a column has rates of exchange, which are no money.
 * @param {string} name a heading, as plainName gives it
 */
export const isRateHeading = (name) => columnNames.rate.test(name) && !isHeadingOf('amount', name)

/**
 * Whether a column is named as a party or a text.
 * @param {string} name a heading, as plainName gives it
 */
export const isPartyOrTextHeading = (name) =>
  isHeadingOf('name', name) ||
  isHeadingOf('text', name) ||
  [columnNames.payer, columnNames.payee, columnNames.party, columnNames.holder, columnNames.text].some((words) =>
    words.test(name),
  )

/** @param {string} name a heading, as plainName gives it */
export const isTextHeading = (name = '') =>
  !isUnwanted(name) && (isHeadingOf('text', name) || columnNames.text.test(name))

/** How many rows a guess looks at. */
export const sampleSize = 200

/** A column with more distinct values is no debit/credit marker. */
export const maxDirectionWords = 12

/**
 * Assigns roles to columns by their headings.
 * @param {string[]} header
 * @param {(role: string, column: number) => boolean} [fits] can reject a match
 * @returns {Columns}
 */
export function columnsByHeading(header, fits = () => true) {
  /** @type {Record<string, number>} */
  const columns = {}
  const headings = header.map(plainName).map((name) => {
    const isExcluded = unwantedHeading.test(name) && !/^amount|^account amount$|^details/.test(name)
    return isExcluded ? '' : name
  })

  for (const [role, patterns] of Object.entries(headingsByRole)) {
    for (const pattern of patterns) {
      const column = headings.findIndex((name, i) => pattern.test(name) && fits(role, i))
      if (column < 0) continue
      columns[role] = column
      headings[column] = ''
      break
    }
  }

  return columns
}

/**
 * Whether the columns are enough for a transaction.
 * @param {Columns} columns
 */
export const hasRequiredColumns = (columns) =>
  columns.date !== undefined && (columns.amount ?? columns.debit ?? columns.credit) !== undefined

/** @param {string} cell */
export const isAmount = (cell) => !isDate(cell) && splitAmount(cell) !== undefined

/**
 * Whether a row contains both a date and an amount.
 * @param {Row} row
 */
export const hasDateAndAmount = ({ cells }) => cells.some(isDate) && cells.some(isAmount)

/**
 * Whether a row names a date and an amount, or is the header of a known bank.
 * @param {Pick<Row, 'cells'>} row
 */
export function isHeader({ cells }) {
  const columns = columnsByHeading(cells)
  const isRecognised = hasRequiredColumns({ date: columns.valueDate, ...columns }) || bankOf(cells) !== undefined
  return isRecognised && !cells.some(isDate)
}

/**
 * The money of a table whose headings do not name it: one column, or two of which each row fills one.
 * @param {Row[]} rows
 * @param {number[]} numericColumns the columns that may have it
 * @returns {Columns}
 */
function moneyByValues(rows, numericColumns) {
  /**
   * @param {number} i
   * @param {RegExp} pattern
   */
  const count = (i, pattern) => rows.filter(({ cells }) => pattern.test(cells[i] ?? '')).length
  const nonZero = /[1-9]/
  const negative = /^-/
  const signedOrDecimal = /^-|[.,]\d\d?(\D|$)/

  const amount = numericColumns.find((i) => count(i, signedOrDecimal) > 0) ?? numericColumns[0]
  if (count(amount, nonZero) === rows.length && count(amount, negative) > 0) return { amount }

  const partlyFilled = numericColumns.filter((i) => count(i, nonZero) > 0 && count(i, nonZero) < rows.length)
  for (let i = 0; i + 1 < partlyFilled.length; i++) {
    const pair = partlyFilled.slice(i, i + 2)
    const eachRowFillsOne = rows.every(
      ({ cells }) => nonZero.test(cells[pair[0]] ?? '') !== nonZero.test(cells[pair[1]] ?? ''),
    )
    if (!eachRowFillsOne) continue

    // The debit column has more minus signs, or else more amounts.
    const [debit, credit] = pair.sort(
      (a, b) => count(b, negative) - count(a, negative) || count(b, nonZero) - count(a, nonZero),
    )
    return { debit, credit }
  }

  return { amount }
}

/** @typedef {string[][]} Samples The non-empty cells of each column, in the first rows. */

/**
 * Guesses the role of each column. The order of the steps must not change: stored ids depend on which column becomes
 * the text.
 * @param {Table} table
 * @returns {{columns: Columns, sure: boolean}} `sure` says that the header names the date and the amount
 */
export function guessColumns(table) {
  const { header, rows } = table
  const firstRows = rows.slice(0, sampleSize)
  const samples = header.map((_, i) => firstRows.map(({ cells }) => cells[i]).filter(Boolean))

  const columns = columnsFromHeader(table, samples)
  const hasOnlyOneSide = (columns.debit === undefined) !== (columns.credit === undefined)
  const sure = hasRequiredColumns(columns) && !hasOnlyOneSide
  addDateAndMoney(table, columns)

  // If most amounts lack a minus, a separate column may say debit or credit.
  const { amount = -1 } = columns
  /** @param {Row} row */
  const isNegative = (row) => /[-−–(]/.test(row.cells[amount] ?? '')
  if (amount >= 0 && !most(rows, isNegative)) {
    columns.direction ??= unusedColumns(header, columns).find((i) => isDirection(rows, i))
  }

  if ((columns.name ?? columns.payer ?? columns.text) === undefined) {
    columns.text = columnWithMostLetters(unusedColumns(header, columns), samples)
  }

  if (amount >= 0 && !rows.some(isNegative)) columns.direction ??= guessDirection(table, columns, samples)
  columns.status ??= guessStatus(header, columns, samples)

  // A column that is called "Currency" may have the shop's amount.
  if (columns.currency !== undefined && most(samples[columns.currency], isAmount)) delete columns.currency
  const assigned = Object.entries(columns).filter(([, i]) => i !== undefined)
  return { columns: Object.fromEntries(assigned), sure }
}

/**
 * Returns the columns that have no role yet, and whose heading does not rule them out.
 * @param {string[]} header
 * @param {Columns} columns
 */
function unusedColumns(header, columns) {
  const used = Object.values(columns)
  return [...header.keys()].filter((i) => !used.includes(i) && !unwantedHeading.test(plainName(header[i])))
}

/**
 * Returns the roles that follow from the headings, and from the entry of a known bank.
 * @param {Table} table
 * @param {Samples} samples
 */
function columnsFromHeader({ header, bank }, samples) {
  // "Valuta" is a date in German, and a currency in Italian.
  const columns = columnsByHeading(
    header,
    (role, i) => role !== 'valueDate' || samples[i].length === 0 || most(samples[i], isDate),
  )

  // The bank's fee is left to chooseReading, which checks it against the balance.
  for (const [role, name] of Object.entries(bank?.columns ?? {})) {
    const column = header.map(plainName).indexOf(name)
    if (column >= 0 && role !== 'fee') columns[/** @type {keyof Columns} */ (role)] = column
  }

  if (columns.date === undefined && columns.valueDate !== undefined) columns.date = columns.valueDate
  if (columns.debit !== undefined && columns.credit !== undefined) {
    delete columns.amount
  } else if (columns.amount !== undefined) {
    delete columns.debit
    delete columns.credit
  }
  return columns
}

/**
 * Adds a missing date or amount to `columns`, guessed from the values.
 * @param {Table} table
 * @param {Columns} columns
 */
function addDateAndMoney({ header, rows }, columns) {
  // A footer may have more rows than the table.
  const body = rows.slice(0, sampleSize).filter(hasDateAndAmount)
  columns.date ??= unusedColumns(header, columns).find((i) => most(filledCells(body, i), isDate))
  if (hasRequiredColumns(columns)) return

  const payments = body.filter(({ cells }) => isDate(cells[columns.date ?? -1] ?? ''))
  const numeric = unusedColumns(header, columns).filter(
    (i) => most(filledCells(body, i), isAmount) && !isRateHeading(plainName(header[i])),
  )
  Object.assign(columns, moneyByValues(payments, numeric))
}

/**
 * @param {number[]} candidates
 * @param {Samples} samples
 */
function columnWithMostLetters(candidates, samples) {
  const letters = samples.map((cells) => cells.join('').replace(/\P{L}/gu, '').length)
  return candidates.filter((i) => letters[i] > 0).sort((a, b) => letters[b] - letters[a])[0]
}

/**
 * Finds the debit/credit column of a table without signs, by its heading or its words.
 * @param {Table} table
 * @param {Columns} columns
 * @param {Samples} samples
 */
function guessDirection({ header, rows }, columns, samples) {
  const namedColumn = header.findIndex((name) => columnNames.direction.test(plainName(name)))
  const markedRows = rows.filter(({ cells }) => cells[columns.amount ?? -1] && cells[namedColumn])
  const words = new Set(markedRows.map(({ cells }) => cells[namedColumn]))
  if (words.size > 1 && words.size <= maxDirectionWords) return namedColumn

  return unusedColumns(header, columns).find((i) => {
    const isMostlyFilled = samples[i].length * 2 > Math.min(rows.length, sampleSize)
    return isMostlyFilled && samples[i].every((cell) => cell !== '-' && directionOf(cell))
  })
}

/**
 * Finds the column that says whether a row is booked, by its heading or else by its words.
 * @param {string[]} header
 * @param {Columns} columns
 * @param {Samples} samples
 */
function guessStatus(header, columns, samples) {
  // A column that became the text only for having the most letters may be the status.
  const candidates = unusedColumns(header, columns)
  if (columns.text !== undefined && !isPartyOrTextHeading(plainName(header[columns.text]))) {
    candidates.push(columns.text)
  }

  const namedColumn = candidates.find((i) => columnNames.status.test(plainName(header[i])))
  if (namedColumn !== undefined) return namedColumn

  /** @param {string} cell */
  const statusOf = (cell) => (/\p{L}/u.test(cell) ? readStatus(cell) : undefined)
  return candidates.find((i) => most(samples[i], statusOf) && samples[i].some((cell) => statusOf(cell) === 'booked'))
}

/**
 * The first cells of a column that are not empty.
 * @param {Row[]} rows
 * @param {number} column
 */
export function filledCells(rows, column) {
  const filled = []
  for (const { cells } of rows) {
    if (cells[column]) filled.push(cells[column])
    if (filled.length === sampleSize) break
  }
  return filled
}

/**
 * Whether a column holds debit/credit markers. Some banks mark only credits, which may be rare, so all rows count.
 * @param {Row[]} rows
 * @param {number} column
 */
function isDirection(rows, column) {
  const filled = filledCells(rows, column)
  const marks = filled.filter(readDirection)
  return marks.length * 2 > filled.length && marks.some((mark) => mark !== '-') // a dash alone means an empty cell
}
