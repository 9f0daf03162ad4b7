// Shapes are the standard kinds of record, such as a purchase. See apps/FORMAT.md, "Shapes".
// The JSON Schemas in registry/shape have the same rules.
import { utf8 } from './bytes.js'
import { isObject, matches } from './form.js'
import { isMonth, readFileName } from './permission.js'

export { isMonth, shows } from './permission.js'

/**
 * @typedef {Record<string, any>} ShapedRecord
 * @typedef {{class: string, dated: boolean, members: string[]}} Shape Its first member is id.
 * @typedef {{isValid: (value: any) => boolean, expected: string, required?: Rules, optional?: Rules}} Rule
 * @typedef {Record<string, Rule>} Rules
 */

/** The most bytes in a line, without its end. */
export const maxLine = 64 << 10

const leapDay = '(\\d\\d(0[48]|[2468][048]|[13579][26])|([02468][048]|[13579][26])00)-02-29'
const days1To28 = '(0[1-9]|1[0-2])-(0[1-9]|1\\d|2[0-8])'
const days29And30 = '(0[13-9]|1[0-2])-(29|30)'
const day31 = '(0[13578]|1[02])-31'
const day = `(\\d{4}-(${days1To28}|${days29And30}|${day31})|${leapDay})`
const clock = 'T([01]\\d|2[0-3]):[0-5]\\d:[0-5]\\dZ'

/**
 * @param {string} source
 * @param {string} expected
 * @returns {Rule}
 */
const pattern = (source, expected) => ({ isValid: matches(new RegExp(`^${source}$`, 'u')), expected })

/** @type {Rule} */
const text = {
  isValid: (value) => typeof value === 'string' && value !== '' && (value.length <= 1000 || [...value].length <= 1000),
  expected: 'a text of 1 to 1000 characters',
}
const id = pattern('[A-Za-z0-9_-]{1,64}', '1 to 64 of A-Z, a-z, 0-9, _ and -')
const date = pattern(day, 'a date such as "2026-03-14"')
const amount = pattern('-?(0|[1-9]\\d{0,14})(\\.\\d{1,8})?', 'a decimal number in quotes, such as "-12.50"')
const currency = pattern('[A-Z]{3}', 'a currency such as "EUR"')
const duration = pattern('PT\\d{1,7}S', 'whole seconds, such as "PT215S"')
const postal = { street_address: text, locality: text, region: text, postal_code: text, country: text, formatted: text }

/** @type {Record<string, {term: string, date?: string, required: Rules, optional?: Rules}>} */
const rules = {
  name: { term: 'Name', required: { id, name: text }, optional: { given_name: text, family_name: text } },
  email: {
    term: 'EmailAddress',
    required: {
      id,
      email: pattern('[^@\\x00-\\x20]{1,64}@[^@\\x00-\\x20]{1,255}', 'an address such as "ana@example.org"'),
    },
  },
  address: {
    term: 'PhysicalAddress',
    required: {
      id,
      address: {
        isValid: (value) => isObject(value) && Object.keys(postal).some((member) => value[member] !== undefined),
        expected: 'an object with at least one of street_address, locality, region, postal_code, country and formatted',
        optional: postal,
      },
    },
  },
  purchase: {
    term: 'PurchasesAndSpendingHabit',
    date: 'orderDate',
    required: {
      id,
      orderDate: date,
      seller: text,
      name: text,
      orderQuantity: {
        isValid: (n) => Number.isInteger(n) && n >= 1 && n <= 1e9,
        expected: 'a whole number from 1 to 1000000000',
      },
      price: amount,
      priceCurrency: currency,
    },
    optional: { orderNumber: text, productID: text },
  },
  transaction: {
    term: 'Transaction',
    date: 'bookingDate',
    required: {
      id,
      bookingDate: date,
      transactionAmount: {
        isValid: isObject,
        expected: 'an object with amount and currency',
        required: { amount, currency },
      },
    },
    optional: { valueDate: date, creditorName: text, debtorName: text, remittanceInformationUnstructured: text },
  },
  listening: {
    term: 'FavouriteMusic',
    date: 'endTime',
    required: { id, endTime: pattern(day + clock, 'a time in UTC, such as "2026-03-14T20:15:00Z"'), name: text },
    optional: { byArtist: text, inAlbum: text, duration },
  },
  viewing: {
    term: 'TVViewingBehaviour',
    date: 'endTime',
    required: {
      id,
      endTime: pattern(`${day}(${clock})?`, 'a time in UTC, such as "2026-03-14T20:15:00Z", or a date alone'),
      name: text,
    },
    optional: { duration },
  },
}

/**
 * The shapes by name. Any other name gives undefined.
 * @type {Record<string, Shape>}
 */
export const shapes = Object.create(null)
for (const [name, { term, date, required, optional }] of Object.entries(rules)) {
  shapes[name] = {
    class: `https://w3id.org/dpv/pd#${term}`,
    dated: !!date,
    members: Object.keys({ ...required, ...optional }),
  }
}

/**
 * Returns undefined for a valid record, or else the reason in English.
 * @param {string} shape
 * @param {unknown} record
 */
export function checkRecord(shape, record) {
  if (!shapes[shape]) return 'the shape is unknown'
  return isObject(record)
    ? checkMembers(rules[shape], /** @type {ShapedRecord} */ (record), '')
    : 'expected a JSON object'
}

/**
 * @param {{required?: Rules, optional?: Rules}} rules
 * @param {ShapedRecord} object
 * @param {string} path
 * @returns {string | undefined}
 */
function checkMembers({ required, optional }, object, path) {
  for (const group of [required, optional]) {
    for (const member in group) {
      const rule = group[member]
      const value = object[member]
      if (value === undefined && group === optional) continue
      if (value === undefined) return `${path}${member} is missing`
      if (!rule.isValid(value)) return `${path}${member}: expected ${rule.expected}`

      if (typeof value === 'object') {
        const problem = checkMembers(rule, value, `${member}.`)
        if (problem) return problem
      }
    }
  }
}

/**
 * The month of a valid record, such as 2026-03, or undefined if its shape has no date.
 * @param {string} shape
 * @param {ShapedRecord} record
 * @returns {string | undefined}
 */
export function monthOf(shape, record) {
  const member = rules[shape]?.date
  return member ? record[member].slice(0, 7) : undefined
}

/**
 * The name of a file of records. Without a month it is SHAPE/current.ndjson. It throws a RangeError for other parts
 * than apps/FORMAT.md allows.
 * @param {string} shape
 * @param {string} [month]
 * @param {string} [source]
 */
export function fileName(shape, month, source = '') {
  const name = month ? `${shape}/${month}.${source}.ndjson` : `${shape}/current.ndjson`
  if (!readFileName(name) || (month && !isMonth(month))) {
    throw new RangeError(`${JSON.stringify(name)} cannot name records`)
  }
  return name
}

/**
 * The parts of a file's name, or undefined if it names no records of a known shape. A current file has only a shape.
 * @param {string} name
 */
export function parseName(name) {
  const parts = readFileName(name)
  if (!parts) return undefined
  const hasMonth = Boolean(parts.month)
  return shapes[parts.shape]?.dated === hasMonth ? parts : undefined
}

/**
 * The valid records of a file, and the number of its bad lines. Blank lines and a signature are neither. With a month,
 * a record of another month is bad. A shape without a date has one record, and further ones are bad.
 * @param {string} shape
 * @param {string} content
 * @param {string} [month]
 */
export function parseRecords(shape, content, month) {
  /** @type {ShapedRecord[]} */
  const records = []
  let bad = 0
  for (const line of content.replace(/^\ufeff/, '').split(/\r?\n/)) {
    if (/^[ \t\r]*$/.test(line)) continue
    const record = parseLine(line)
    const isSignature =
      isObject(record) && typeof record.dcann_signature === 'string' && Object.keys(record).length === 1
    if (isSignature) continue

    const problem = checkRecord(shape, record)
    if (problem || (month && monthOf(shape, record) !== month)) bad++
    else if (!shapes[shape].dated && records.length > 0) bad++
    else records.push(record)
  }
  return { records, bad }
}

/** @param {string} line */
function parseLine(line) {
  // A UTF-16 unit takes at most 3 bytes, so a short line need not be encoded.
  if (line.length > maxLine / 3 && utf8(line).length > maxLine) return undefined

  try {
    return JSON.parse(line)
  } catch {
    return undefined
  }
}

/**
 * The content of a file with these records.
 * @param {ShapedRecord[]} records
 */
export const formatRecords = (records) => records.map((record) => `${JSON.stringify(record)}\n`).join('')
