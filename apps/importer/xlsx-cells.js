// Writes the value of an XLSX cell as text, with an unambiguous date order and decimal mark.
import { readCurrency } from './amounts.js'
import { refusal } from './refusals.js'

/**
 * @typedef {{value: string, hasFormula?: boolean}} Cell
 * @typedef {{hasDate?: boolean, hasTime?: boolean, hasDecimals?: boolean, currency?: string, sign?: string}}
 *   NumberFormat
 * @typedef {object} Lookups What the cells of a workbook refer to.
 * @property {string[]} strings
 * @property {NumberFormat[]} formats by the number of the style
 * @property {boolean} date1904 days count from 1904, not from 1900
 */

/** Ranges of built-in formats (ECMA-376, part 1, 18.8.30), by id, with a representative format code. */
const builtIn = [
  { first: 2, last: 2, code: '0.00' },
  { first: 4, last: 4, code: '0.00' },
  { first: 7, last: 8, code: '0.00' },
  { first: 14, last: 17, code: 'ymd' },
  { first: 18, last: 21, code: 'h' },
  { first: 22, last: 22, code: 'ymd h' },
  { first: 27, last: 31, code: 'ymd' },
  { first: 32, last: 33, code: 'h' },
  { first: 34, last: 36, code: 'ymd' },
  { first: 39, last: 40, code: '0.00' },
  { first: 43, last: 44, code: '0.00' },
  { first: 45, last: 47, code: 'h' },
  { first: 50, last: 58, code: 'ymd' },
]

const maxCodeLength = 255
const lastDay = 2_957_000 // in the year 9999

/** The parts of a format code that are no placeholders: quoted text, brackets and escaped characters. */
const literals = /"[^"]*"|\[[^\]]*\]|[\\_*]./g

/**
 * Describes what a number format shows.
 * @param {number} id
 * @param {string} [customCode] if the workbook defines the format
 * @returns {NumberFormat}
 */
export function numberFormat(id, customCode) {
  const range = builtIn.find(({ first, last }) => first <= id && id <= last)
  const code = customCode?.slice(0, maxCodeLength) ?? range?.code ?? ''
  const placeholders = code.replace(literals, '').replace(/general|standard|(?<=s)\.0+/gi, '')
  if (!/[0#]/.test(placeholders)) return { hasDate: /[dy]/i.test(placeholders), hasTime: /[hs]/i.test(placeholders) }

  // "_€" only leaves a gap as wide as that sign.
  const words = code.replace(/_.|\\|\[\$/g, '').match(/[\p{L}\p{Sc}]+/gu) ?? []
  return {
    hasDecimals: placeholders.includes('.0'),
    currency: words.map(readCurrency).find(Boolean),
    sign: fixedSign(code),
  }
}

/**
 * The minus, Dr or Cr that a format writes beside every number.
 * @param {string} code
 */
function fixedSign(code) {
  // A semicolon separates formats for positive and negative numbers, so no sign applies to all.
  if (code.includes(';')) return undefined

  const shown = code.replace(/\[[^\]]*\]|[_*].|["\\]/g, '').trim()
  return /^-|(?<![a-z])[DC]r\b/i.exec(shown)?.[0]
}

/**
 * The cell as one line.
 * @param {Cell} cell
 * @param {Record<string, string>} attributes
 * @param {Lookups} lookups
 * @param {Set<string>} numerals gets the digits of a number that is written with a decimal point
 */
export function cellText({ value, hasFormula }, attributes, { strings, formats, date1904 }, numerals) {
  // The type is n for a number, b for a boolean, and s for an index into the shared strings.
  const { t: type = 'n', s: style = '0' } = attributes

  // A formula whose result was not saved must not pass for an empty cell.
  if (value.trim() === '') return hasFormula && type === 'n' ? '#FORMULA' : ''
  if (type === 'b') return value === '1' ? 'TRUE' : 'FALSE'

  const number = Number(value)
  if (type === 'n' && Number.isFinite(number)) {
    const format = formats[Number(style)] ?? {}
    const isDateOrTime = (format.hasDate || format.hasTime) && number >= 0 && number <= lastDay
    return isDateOrTime ? dateTimeText(number, format, date1904) : numberText(number, format, numerals)
  }

  const text = type === 's' ? strings[number] : value
  if (text === undefined) throw refusal('damaged')

  // XLSX escapes a character as _x000D_.
  const unescaped = text.replace(/_x([\da-fA-F]{4})_/g, (_, hex) => String.fromCharCode(parseInt(hex, 16)))
  return unescaped.replace(/[\0\r\n]/g, ' ')
}

/**
 * @param {number} days
 * @param {NumberFormat} format
 * @param {boolean} date1904
 */
function dateTimeText(days, { hasDate, hasTime }, date1904) {
  // Day 0 is 30 December 1899, since Excel counts a 29 February 1900 that never was.
  const epoch = date1904 ? Date.UTC(1904, 0, 1) : Date.UTC(1899, 11, 30)
  const [date, time] = new Date(epoch + Math.round(days * 86_400_000)).toISOString().split(/[T.]/)
  if (!hasDate) return time

  return hasTime ? `${date} ${time}` : date
}

/**
 * @param {number} number
 * @param {NumberFormat} format
 * @param {Set<string>} numerals
 */
function numberText(number, { hasDecimals, currency, sign }, numerals) {
  // A cell holds a binary fraction, so 4.20 may be stored as 4.1999999999999993.
  const rounded = Number(Number(number.toPrecision(15)).toFixed(7))
  let text = String(rounded)

  const decimals = text.split('.')[1]?.length ?? 0
  if (decimals === 1 || (decimals === 0 && hasDecimals)) text = rounded.toFixed(2)
  if (decimals === 3) text += '0' // 1.234 could be read as 1234
  if (text.includes('.')) numerals.add(text.replace('-', ''))

  if (sign && rounded > 0) text = sign === '-' ? `-${text}` : `${text} ${sign}`

  return currency ? `${text} ${currency}` : text
}
