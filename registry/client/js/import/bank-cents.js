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

/**
 * Marks the entries of a table as cents if its heading says so, or the holder. Otherwise it warns of a table without
 * any decimals. A balance proves nothing here, since it has the same unit.
 * @param {Entry[]} entries
 * @param {Table} table
 * @param {{columns: Columns, currency?: string}} reading the currency is that of the entries that name none
 * @param {Tally} tally
 */
export function markCents(entries, { header, bank }, { columns, currency = '' }, tally) {
  const readable = entries.filter(({ amount }) => amount)
  if (bank || readable.length === 0 || readable.some(({ written }) => /[.,]\d\d?(\D|$)/.test(written))) return

  const column = columns.amount ?? columns.debit ?? columns.credit ?? 0
  const id = `unit:${column + 1}`
  let inCents = columnNames.cents.test(plainName(header[column]))

  /** @param {Entry} entry */
  const mayBeCents = (entry) => {
    const code = readCurrency(entry.currency || currency) ?? ''
    return /^[-+]?\d{3,}-?$/.test(entry.written) && !withoutMinorUnit.test(code) && !usuallyWhole.test(code)
  }

  if (!inCents && (most(readable, mayBeCents) || tally.allAnswers.settled?.[id])) {
    // A doubt hides long numbers, which may be those of accounts.
    const { row, written: text } = readable.find(({ written }) => written.length < 6) ?? readable[0]
    const answer = tally.addDoubt({ id, kind: 'unit', row, text, choices: ['whole', 'cents'], optional: true }, 'whole')
    inCents = answer === 'cents'
  }

  for (const entry of readable) entry.inCents = inCents
}

/**
 * Converts a number of minor units, without rounding.
 * @param {string} value as valueOf gives it
 * @param {string} currency
 */
export function fromCents(value, currency) {
  if (withoutMinorUnit.test(currency) || value.includes('.')) return value

  const decimals = inThousandths.test(currency) ? 3 : 2
  const digits = value.padStart(decimals + 1, '0')
  const whole = digits.slice(0, -decimals)
  const fraction = digits.slice(-decimals).replace(/0+$/, '')
  return fraction ? `${whole}.${fraction}` : whole
}
