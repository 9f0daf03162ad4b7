// Reads dates and times as exports and spreadsheets write them.

/** @typedef {'dmy' | 'mdy' | 'ymd'} Order */

/** How the months begin in English, German, French, Spanish, Italian, Portuguese and Dutch. */
const months = [
  /^(jan|jän|ene|gen)/,
  /^(feb|f[eé]v)/,
  /^(m[aä]r|maa|mrt|mrz)/,
  /^(apr|avr|abr)/,
  /^(ma[iyg]|mei)/,
  /^(jun|juin|giu)/,
  /^(jul|juil|lug)/,
  /^(aug|ao[uû]|ago)/,
  /^se[pt]/,
  /^(o[ckt]t|out)/,
  /^nov/,
  /^d[eéi][cz]/,
]

const weekday = /^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*\.?,? /i

/** Day, month and year in any order, as in 14.03.2026 or "March 14th, 2026". */
const threeParts =
  /^(\d{1,4}|\p{L}{3,10})(?:st|nd|rd|th)?[-/. ]{1,2}(\d{1,2}|\p{L}{3,10})(?:st|nd|rd|th)?[-/., ']{1,3}(\d{1,4})\.?/u
const compact = /^(\d{4})(\d\d)(\d\d)/

/**
 * A time after a date. It captures hour, minute, second, AM or PM, a zone's name, and the offset's hours and minutes.
 */
const timePattern =
  /^(?:T|,? +)(\d\d?)[:.](\d\d)(?:[:.](\d\d)(?:[.,]\d+)?)?\s?([AP]M)?\s?(?:Z|UTC|GMT|([A-Z]{3,4}))?(?:([+-]\d\d):?(\d\d)?)?$/i

/**
 * Parses a date, and matches the time after it.
 * @param {string} text
 * @param {Order} [order]
 * @returns {{date: string, time?: RegExpExecArray} | undefined}
 */
function parseDateTime(text, order) {
  if (text.length < 5 || text.length > 60) return

  text = text.replace(weekday, '')
  const match = threeParts.exec(text) ?? compact.exec(text)
  if (!match) return

  const [dateText, first, second, third] = match
  const time = timePattern.exec(text.slice(dateText.length)) ?? undefined
  if (!time && dateText !== text) return

  // A month's name or a leading year of four digits overrides the given order.
  if (Number.isNaN(Number(first))) {
    order = 'mdy'
  } else if (first.length === 4) {
    order = 'ymd'
  } else if (Number.isNaN(Number(second))) {
    order = 'dmy'
  }

  let date
  if (order === 'ymd') {
    date = isoDate(first, second, third)
  } else if (order === 'dmy') {
    date = isoDate(third, second, first)
  } else if (order === 'mdy') {
    date = isoDate(third, first, second)
  }
  return date ? { date, time } : undefined
}

const daysInMonth = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]

/** @param {number} number */
const twoDigits = (number) => (number < 10 ? `0${number}` : `${number}`)

/**
 * Returns a date as 2026-03-14, or undefined if there is no such day from 1970 to 2098.
 * @param {string} yearText
 * @param {string} monthText a number or a name
 * @param {string} dayText
 */
function isoDate(yearText, monthText, dayText) {
  let year = Number(yearText)
  if (yearText.length === 2) year += year < 70 ? 2000 : 1900
  const month = Number(monthText) || months.findIndex((name) => name.test(monthText.toLowerCase())) + 1
  const day = Number(dayText)

  const lastDay = month === 2 && year % 4 === 0 ? 29 : daysInMonth[month - 1]
  const isValid = year >= 1970 && year < 2099 && month >= 1 && month <= 12 && day >= 1 && day <= lastDay
  return isValid ? `${year}-${twoDigits(month)}-${twoDigits(day)}` : undefined
}

/**
 * Caches the last result of readDate, since consecutive rows often have the same date.
 * @type {{text?: string, order?: Order, date?: string}}
 */
let cache = {}

/**
 * The date as 2026-03-14, without regard to a time behind it. Without an order, it reads only dates that state their
 * own.
 * @param {string} text
 * @param {Order} [order]
 */
export function readDate(text, order) {
  if (text === '') return
  if (text !== cache.text || order !== cache.order) cache = { text, order, date: parseDateTime(text, order)?.date }
  return cache.date
}

/**
 * Whether text is a date in some order.
 * @param {string} text
 */
export const isDate = (text) => Boolean(readDate(text, 'dmy') ?? readDate(text, 'mdy'))

/**
 * Milliseconds since 1970 of a date with a time, which is in UTC unless it has an offset.
 * @param {string} text
 * @param {Order} [order]
 */
export function readTime(text, order) {
  const { date, time } = parseDateTime(text, order) ?? {}
  if (!time) return

  const [, hourText, minute, second = 0, amOrPm, zoneName, offsetHours = '+00', offsetMinutes = 0] = time
  let hour = Number(hourText)
  if (amOrPm) hour = (hour % 12) + (amOrPm.toUpperCase() === 'PM' ? 12 : 0)
  if (zoneName || hour > 23 || Number(minute) > 59 || Number(second) > 59) return

  const offsetSign = offsetHours[0]
  const minutesAhead = Number(offsetHours) * 60 + Number(offsetSign + offsetMinutes)
  const minutesInUTC = hour * 60 + Number(minute) - minutesAhead
  return Date.parse(String(date)) + (minutesInUTC * 60 + Number(second)) * 1000
}

/** @param {number} ms since 1970 */
export const timeText = (ms) => new Date(ms).toISOString().slice(0, 19) + 'Z'

/** Times that are certainly valid and already in the format of records. */
const plainTime =
  /^20[0-8]\d-((0[1-9]|1[0-2])-(0[1-9]|1\d|2[0-8])|(0[13-9]|1[0-2])-(29|30))T([01]\d|2[0-3]):[0-5]\d:[0-5]\dZ$/

/**
 * Returns a time as 2026-03-14T09:30:00Z. Most of Spotify's already have that format, and take a fast path.
 * @param {string} text
 * @param {Order} [order]
 */
export function inUTC(text, order) {
  if (plainTime.test(text)) return text
  const ms = readTime(text, order)
  return ms === undefined ? undefined : timeText(ms)
}

/**
 * Infers the order of day, month and year in a column. Returns undefined if no date depends on it. Otherwise it returns
 * an example, with the order if only one fits.
 * @param {Iterable<string>} texts
 * @returns {{example: string, order?: Order} | undefined}
 */
export function inferDateOrder(texts) {
  // Drop the times, so that each day is examined once.
  const distinct = new Set()
  for (const text of texts) distinct.add(text.replace(/[T ]\d\d?:\d\d.{0,20}$/, ''))
  const ambiguous = [...distinct].filter((text) => !readDate(text) && isDate(text))
  if (ambiguous.length === 0) return

  const [dmy, mdy, ymd] = /** @type {Order[]} */ (['dmy', 'mdy', 'ymd']).map((order) => {
    const dates = ambiguous.map((text) => readDate(text, order))
    const sorted = dates.filter(Boolean).sort()
    const span = Date.parse(`${sorted.at(-1)}`) - Date.parse(`${sorted[0]}`)
    return { order, dates, allValid: sorted.length === ambiguous.length, span }
  })

  // If all dates read the same in both orders, as 03/03/2026 does, either order will do.
  const differing = ambiguous.find((_, i) => dmy.dates[i] !== mdy.dates[i])
  const fitting = differing ? [dmy, mdy].filter(({ allValid }) => allValid) : [dmy]

  // Few banks begin with a year of two digits. That order is in question only if it brings the dates closer together,
  // or if a file has one day and no dots in it.
  const oneDay = ymd.span === 0 && !ambiguous[0].includes('.')
  if (ymd.allValid && fitting.length > 0 && (oneDay || ymd.span < fitting[0].span)) fitting.push(ymd)
  return { example: differing ?? ambiguous[0], order: fitting.length === 1 ? fitting[0].order : undefined }
}
