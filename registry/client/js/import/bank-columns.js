// Guesses the columns of a bank's CSV, from names in a dozen languages or else from the values.
import { readDirection, splitAmount } from './amounts.js'
import { columnNames, directionOf, readStatus } from './bank-words.js'
import { bankOf } from './banks.js'
import { plainName } from './csv.js'
import { isDate } from './dates.js'

/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns } from './index.js' */

/** One of these words, perhaps in the plural or with a currency. @param {string} words */
const money = (words) => new RegExp(`^(${words})(s|o|i|en)?( amount)?( in)?( [a-z]{3}| euros?)?$`)

/** Patterns of plain names, the best first. A column takes the first role that wants it. */
const names = {
  valueDate: [/^(value date|valuta(datum)?$|wertstellung|wert$|date (de )?valeur|fecha valor|data valuta|rentedatum)/],
  date: [/^(book(ing|ed) date|post(ing|ed)? date|date (posted|processed)|completed date)/,
    /^(buchung(stag|sdatum)?$|boekdatum|datum zauct)/,
    /^(transaction )?(date|datum|data|fecha|dato)$/, /\b(date|data|fecha|dato)\b|datum|bokforingsdag|paiva|^дата/],
  debit: [money('debit|debet|withdrawal|(paid|money) out|outflow|soll|belastung|ausgang|addebit|uscite|cargo')],
  credit: [money('credit|deposit|(paid|money) in|inflow|haben|gutschrift|eingang|accredit|entrate|abono')],
  amount: [money('amount|betrag|umsatz|montant|importe?|bedrag|belopp|bel.b|bel.p|kwota|castka|valor|maara|сумма'),
    /^(billing|transaction|net) amount|zauctovana castka|^value$/,
    /amount|betrag|montant|import[eo]|bedrag|kwota|castka|osszeg|сумма/],
  currency: [/^(currency|ccy|wa(e)?hrung|devise|divisa|moneda|moeda|munt|valuta|waluta|mena|валюта)( code| uctu)?$/],
  status: [/^(status|state|info|statut|estado|stato)$/],
  payer: [/^(payer( name)?|zahlungspflichtige( r|r)?|auftraggeber|debtor( name)?)$/],
  name: [/payee|merchant( name)?$|begu(e)?nstigt|empfa(e)?nger|beneficia|nazev protiuctu|naam/,
    /(counter ?party|partner|creditor) ?name/, /^(name|name zahlungsbeteiligter|kontrahent|mottagare)$/,
    /^counter ?party$/],
  text: [/verwendungszweck|remittance|mededeling|^zprava|^tytu|payment reference/,
    /descri|beschreibung|omschrijving|libelle|concepto|causale|narrative|^opis|описание/,
    /details|memo|te[xk]s?t$|reference|particulars/],
}

/** Columns that would fit a pattern, and are something else or must not be copied. */
const unwanted =
  /balance|saldo|solde|original|ursprung|foreign|puvodni|iban|\bbic\b|account|konto|card|add?ress|street|city|zip|\bid\b/

/** @param {string} name plain */
export const isUnwanted = (name) => unwanted.test(name)

/** @param {keyof typeof names} role @param {string} name plain */
export const namesRole = (role, name) => names[role].some((pattern) => pattern.test(name))

/** Whether a column has rates of exchange, which are no money. @param {string} name plain */
export const namesRate = (name) => columnNames.rate.test(name) && !namesRole('amount', name)

/** Whether a column is named as a party or a text. @param {string} name plain */
export const namesWords = (name) => namesRole('name', name) || namesRole('text', name) ||
  [columnNames.payer, columnNames.payee, columnNames.party, columnNames.holder, columnNames.text].some((words) => words.test(name))

/** @param {string[]} header @param {(role: string, column: number) => boolean} [fits] @returns {Columns} */
export function byName(header, fits = () => true) {
  /** @type {Record<string, number>} */
  const columns = {}
  const plain = header.map(plainName).map((name) => (unwanted.test(name) && !/^amount|^account amount$|^details/.test(name) ? '' : name))
  for (const [role, patterns] of Object.entries(names)) {
    for (const pattern of patterns) {
      const column = plain.findIndex((name, i) => pattern.test(name) && fits(role, i))
      if (column < 0) continue
      columns[role] = column
      plain[column] = ''
      break
    }
  }
  return columns
}

/** Whether the columns are enough for a transaction. @param {Columns} c */
export const complete = (c) => c.date !== undefined && (c.amount ?? c.debit ?? c.credit) !== undefined

/** @param {string} cell */
export const isAmount = (cell) => !isDate(cell) && splitAmount(cell) !== undefined

/** @param {Row} row */
export const hasValues = ({ cells }) => cells.some(isDate) && cells.some(isAmount)

/** Whether a row names a date and an amount, or is the header of a known bank. @param {Pick<Row, 'cells'>} row */
export function isHeader({ cells }) {
  const columns = byName(cells)
  return (complete({ date: columns.valueDate, ...columns }) || bankOf(cells) !== undefined) && !cells.some(isDate)
}

/**
 * The money of a table whose headings do not name it: one column, or two of which each row fills one.
 * @param {Row[]} rows @param {number[]} numbers the columns that may have it @returns {Columns}
 */
function moneyByValues(rows, numbers) {
  const count = (/** @type {number} */ i, /** @type {RegExp} */ form) => rows.filter(({ cells }) => form.test(cells[i] ?? '')).length
  const amount = numbers.find((i) => count(i, /^-|[.,]\d\d?(\D|$)/) > 0) ?? numbers[0]
  const isFull = count(amount, /[1-9]/) === rows.length

  const partial = numbers.filter((i) => count(i, /[1-9]/) > 0 && count(i, /[1-9]/) < rows.length)
  const left = partial.find((i, at) => at + 1 < partial.length &&
    rows.every(({ cells }) => /[1-9]/.test(cells[i] ?? '') !== /[1-9]/.test(cells[partial[at + 1]] ?? '')))
  if (left === undefined || (isFull && count(amount, /^-/) > 0)) return { amount }

  const pair = [left, partial[partial.indexOf(left) + 1]]
  const [debit, credit] = pair.sort((a, b) => count(b, /^-/) - count(a, /^-/) || count(b, /[1-9]/) - count(a, /[1-9]/))
  return { debit, credit }
}

/**
 * @param {Table} table
 * @returns {{columns: Columns, sure: boolean}} sure says that the header has named the date and the amount
 */
export function guessColumns({ header, rows, bank }) {
  const sample = header.map((_, i) => rows.slice(0, 200).map(({ cells }) => cells[i]).filter(Boolean))
  /** @param {number} i @param {(cell: string) => unknown} test */
  const mostly = (i, test) => sample[i].filter(test).length * 2 > sample[i].length
  // "Valuta" is a date in German, and a currency in Italian.
  const columns = byName(header, (role, i) => role !== 'valueDate' || sample[i].length === 0 || mostly(i, isDate))
  // The bank's fee is left to chooseReading, which holds it against the balance.
  for (const [role, name] of Object.entries(bank?.columns ?? {})) {
    const column = header.map(plainName).indexOf(name)
    if (column >= 0 && role !== 'fee') columns[/** @type {keyof Columns} */ (role)] = column
  }
  if (columns.date === undefined && columns.valueDate !== undefined) columns.date = columns.valueDate
  if (columns.debit !== undefined && columns.credit !== undefined) delete columns.amount
  else if (columns.amount !== undefined) for (const role of /** @type {const} */ (['debit', 'credit'])) delete columns[role]
  const sure = complete(columns) && (columns.debit === undefined) === (columns.credit === undefined)

  const free = () => [...header.keys()].filter((i) => !Object.values(columns).includes(i) && !unwanted.test(plainName(header[i])))

  // A footer may have more rows than the table.
  const body = rows.slice(0, 200).filter(hasValues)
  const holds = (/** @type {number} */ i, /** @type {(cell: string) => boolean} */ test) =>
    filledCells(body, i).filter(test).length * 2 > filledCells(body, i).length
  columns.date ??= free().find((i) => holds(i, isDate))
  if (!complete(columns)) {
    const payments = body.filter(({ cells }) => isDate(cells[columns.date ?? -1] ?? ''))
    Object.assign(columns, moneyByValues(payments, free().filter((i) => holds(i, isAmount) && !namesRate(plainName(header[i])))))
  }
  const { amount = -1 } = columns
  if (amount >= 0) {
    const signed = rows.filter(({ cells }) => /[-−–(]/.test(cells[amount] ?? '')).length * 2 > rows.length
    columns.direction ??= signed ? undefined : free().find((i) => isDirection(rows, i))
  }
  if ((columns.name ?? columns.payer ?? columns.text) === undefined) {
    const letters = sample.map((cells) => cells.join('').replace(/\P{L}/gu, '').length)
    columns.text = free().filter((i) => letters[i] > 0).sort((a, b) => letters[b] - letters[a])[0]
  }
  // These come after the text, on which stored ids depend.
  if (amount >= 0 && !rows.some(({ cells }) => /[-−–(]/.test(cells[amount] ?? ''))) {
    const named = header.findIndex((name) => columnNames.direction.test(plainName(name)))
    const hasMarks = (/** @type {number} */ i) =>
      sample[i].length * 2 > Math.min(rows.length, 200) && sample[i].every((cell) => cell !== '-' && directionOf(cell))
    const marks = new Set(rows.filter(({ cells }) => cells[amount] && cells[named]).map(({ cells }) => cells[named]))
    columns.direction ??= marks.size > 1 && marks.size <= 12 ? named : free().find(hasMarks)
  }

  // The column with the most letters may be the status.
  const candidates = columns.text === undefined || namesWords(plainName(header[columns.text])) ? free() : [...free(), columns.text]
  const statusOf = (/** @type {string} */ cell) => /\p{L}/u.test(cell) && readStatus(cell)
  columns.status ??= candidates.find((i) => columnNames.status.test(plainName(header[i]))) ??
    candidates.find((i) => mostly(i, statusOf) && sample[i].some((cell) => statusOf(cell) === 'booked'))

  // A column that is called "Currency" may have the shop's amount.
  if (columns.currency !== undefined && mostly(columns.currency, isAmount)) delete columns.currency

  return { columns: Object.fromEntries(Object.entries(columns).filter(([, i]) => i !== undefined)), sure }
}

/** The first cells of a column that are not empty. @param {Row[]} rows @param {number} column */
export function filledCells(rows, column) {
  const filled = []
  for (const { cells } of rows) if (cells[column] && filled.push(cells[column]) === 200) break
  return filled
}

/** Some banks mark only credits, which may be rare, so all rows count. @param {Row[]} rows @param {number} column */
function isDirection(rows, column) {
  const filled = filledCells(rows, column), marks = filled.filter(readDirection)
  return marks.length * 2 > filled.length && marks.some((mark) => mark !== '-') // a dash alone means an empty cell
}
