// Amounts that a table gives in a currency's minor unit, such as 1250 for 12.50.
import { readCurrency } from './amounts.js'
import { columnNames } from './bank-words.js'
import { plainName } from './csv.js'
import { most } from './lists.js'

/** @import { Entry } from './bank.js' */
/** @import { Table } from './bank-rows.js' */
/** @import { Columns } from './index.js' */
/** @import { Tally } from './tally.js' */

/** The currencies whose minor unit in ISO 4217 is not a hundredth. */
const withoutMinorUnit = /^(BIF|CLP|DJF|GNF|ISK|JPY|KMF|KRW|PYG|RWF|UGX|VND|VUV|XAF|XOF|XPF)$/
const inThousandths = /^(BHD|IQD|JOD|KWD|LYD|OMR|TND)$/

/** Currencies whose minor unit is worth so little that whole amounts are usual. */
const usuallyWhole = /^(ALL|AMD|COP|HUF|IDR|IQD|IRR|KHR|KZT|LAK|LBP|MMK|MNT|PKR|TWD|TZS|UZS)$/

/** A heading such as "Dollars and cents" or "Euro/Cent" is that of ordinary amounts. */
const namesBothUnits = /\b(and|und|et|och|og|dollars|euros|pounds|francs|franken|kron[eo]r)\b|руб|[&/]/i

/** @param {Entry} entry */
const hasDecimals = ({ written }) => /[.,]\d\d?(\D|$)/.test(written)

/**
 * A spreadsheet may write 1250 as 1250.00.
 * @param {Entry} entry
 */
const isWhole = (entry) => !hasDecimals(entry) || /[.,]00?(\D|$)/.test(entry.written)

/**
 * Marks the entries of a table as cents if their heading says so, or the holder. A balance proves nothing here, since
 * it has the same unit.
 * @param {Entry[]} entries
 * @param {Table} table
 * @param {{columns: Columns, currency?: string}} reading the currency is that of the entries that name none
 * @param {Tally} tally
 */
export function markCents(entries, { header, bank }, { columns, currency = '' }, tally) {
  const readable = entries.filter(({ amount }) => amount)
  if (bank || readable.length === 0) return

  const amountColumn = columns.amount ?? columns.debit ?? columns.credit ?? 0
  const payments = readable.filter(({ column }) => column === undefined)
  const tableInCents =
    isNamedCents(header[amountColumn], payments) || askCents(`unit:${amountColumn + 1}`, readable, currency, tally)
  for (const entry of payments) entry.inCents = tableInCents

  // Fees and converted amounts have columns of their own, which may have another unit.
  for (const column of new Set(readable.flatMap((entry) => entry.column ?? []))) {
    const group = readable.filter((entry) => entry.column === column)
    const inCents = isNamedCents(header[column], group) || (tableInCents && !group.some(hasDecimals))
    for (const entry of group) entry.inCents = inCents
  }
}

/**
 * Whether a heading names cents, and the amounts below it agree.
 * @param {string} heading
 * @param {Entry[]} entries
 */
function isNamedCents(heading, entries) {
  return columnNames.cents.test(plainName(heading)) && !namesBothUnits.test(heading) && most(entries, isWhole)
}

/**
 * Asks about a table without any decimals, and returns whether the holder calls its amounts cents.
 * @param {string} id of the doubt
 * @param {Entry[]} entries
 * @param {string} currency of the entries that name none
 * @param {Tally} tally
 */
function askCents(id, entries, currency, tally) {
  if (entries.some(hasDecimals)) return false

  /** @param {Entry} entry */
  const mayBeCents = (entry) => {
    const code = readCurrency(entry.currency || currency) ?? ''
    const isBareNumber = /^[-+−–(]?\d{3,}[-)]? ?(CR|DR)?$/i.test(entry.written)
    return isBareNumber && !withoutMinorUnit.test(code) && !usuallyWhole.test(code)
  }
  if (!most(entries, mayBeCents) && !tally.allAnswers.settled?.[id]) return false

  // A doubt hides long numbers, which may be those of accounts.
  const { row, written: text } = entries.find(({ written }) => written.length < 6) ?? entries[0]
  const answer = tally.addDoubt({ id, kind: 'unit', row, text, choices: ['whole', 'cents'] })
  return answer === 'cents'
}

/**
 * Converts a number of minor units, without rounding.
 * @param {string} value as valueOf gives it
 * @param {string} currency
 */
export function fromCents(value, currency) {
  if (withoutMinorUnit.test(currency)) return value

  const decimals = inThousandths.test(currency) ? 3 : 2
  const [cents, partOfCent = ''] = value.split('.')
  const digits = cents.padStart(decimals + 1, '0')
  const whole = digits.slice(0, -decimals)
  const fraction = (digits.slice(-decimals) + partOfCent).replace(/0+$/, '')
  return fraction ? `${whole}.${fraction}` : whole
}
