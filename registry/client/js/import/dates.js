// Reads dates and times as exports and spreadsheets write them.

/** @typedef {'dmy' | 'mdy' | 'ymd'} Order */

/** How the months begin in English, German, French, Spanish, Italian, Portuguese and Dutch. */
const months = [/^(jan|jän|ene|gen)/, /^(feb|f[eé]v)/, /^(m[aä]r|maa|mrt|mrz)/, /^(apr|avr|abr)/, /^(ma[iyg]|mei)/,
  /^(jun|juin|giu)/, /^(jul|juil|lug)/, /^(aug|ao[uû]|ago)/, /^se[pt]/, /^(o[ckt]t|out)/, /^nov/, /^d[eéi][cz]/]

const weekday = /^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*\.?,? /i
const threeParts =
  /^(\d{1,4}|\p{L}{3,10})(?:st|nd|rd|th)?[-/. ]{1,2}(\d{1,2}|\p{L}{3,10})(?:st|nd|rd|th)?[-/., ']{1,3}(\d{1,4})\.?/u
const compact = /^(\d{4})(\d\d)(\d\d)/
const clock =
  /^(?:T|,? +)(\d\d?)[:.](\d\d)(?:[:.](\d\d)(?:[.,]\d+)?)?\s?([AP]M)?\s?(?:Z|UTC|GMT|([A-Z]{3,4}))?(?:([+-]\d\d):?(\d\d)?)?$/i

/** @param {string} text @param {Order} [order] @returns {{date: string, time?: RegExpExecArray} | undefined} */
function split(text, order) {
  if (text.length < 5 || text.length > 60) return
  text = text.replace(weekday, '')
  const found = threeParts.exec(text) ?? compact.exec(text)
  if (!found) return
  const [all, a, b, c] = found, time = clock.exec(text.slice(all.length)) ?? undefined
  if (!time && all !== text) return
  if (!(Number(a) >= 0)) order = 'mdy'
  else if (a.length === 4) order = 'ymd'
  else if (!(Number(b) >= 0)) order = 'dmy'
  if (!order) return
  const [y, m, d] = order === 'ymd' ? [a, b, c] : order === 'dmy' ? [c, b, a] : [c, a, b]
  const year = Number(y) + (y.length !== 2 ? 0 : Number(y) < 70 ? 2000 : 1900), day = Number(d)
  const month = Number(m) || months.findIndex((name) => name.test(m.toLowerCase())) + 1
  const days = month === 2 ? (year % 4 ? 28 : 29) : 30 + ((month + (month >> 3)) & 1)
  if (!(year >= 1970 && year < 2099 && month >= 1 && month <= 12 && day >= 1 && day <= days)) return
  return { date: `${year}-${month < 10 ? '0' : ''}${month}-${day < 10 ? '0' : ''}${day}`, time }
}

/**
 * The date as 2026-03-14, without regard to a time behind it. Without an order, it reads only dates that state their own.
 * @param {string} text @param {Order} [order]
 */
export function readDate(text, order) {
  if (text === '') return
  if (text !== last.text || order !== last.order) last = { text, order, date: split(text, order)?.date }
  return last.date
}

/** Rows of one day follow each other. @type {{text?: string, order?: Order, date?: string}} */
let last = {}

/** Whether text is a date in some order. @param {string} text */
export const isDate = (text) => Boolean(readDate(text, 'dmy') ?? readDate(text, 'mdy'))

/**
 * Milliseconds since 1970 of a date with a time, which is in UTC unless it has an offset.
 * @param {string} text
 * @param {Order} [order]
 */
export function readTime(text, order) {
  const { date, time } = split(text, order) ?? {}
  if (!time) return
  const [, h, minute, second = 0, half, zone, offset = '+00', offsetMinutes = 0] = time
  const hour = half ? (Number(h) % 12) + (half.toUpperCase() === 'PM' ? 12 : 0) : Number(h)
  if (zone || hour > 23 || Number(minute) > 59 || Number(second) > 59) return
  const ahead = Number(offset) * 60 + Number(offset[0] + offsetMinutes)
  return Date.parse(String(date)) + ((hour * 60 + Number(minute) - ahead) * 60 + Number(second)) * 1000
}

/** @param {number} ms since 1970 */
export const timeText = (ms) => new Date(ms).toISOString().slice(0, 19) + 'Z'

const plainTime = /^20[0-8]\d-((0[1-9]|1[0-2])-(0[1-9]|1\d|2[0-8])|(0[13-9]|1[0-2])-(29|30))T([01]\d|2[0-3]):[0-5]\d:[0-5]\dZ$/

/**
 * A time as records have it. Most of Spotify's are already, and skip the slow way.
 * @param {string} text
 * @param {Order} [order]
 */
export function inUTC(text, order) {
  if (plainTime.test(text)) return text
  const ms = readTime(text, order)
  return ms === undefined ? undefined : timeText(ms)
}

/**
 * What the dates of one column say about their order. Returns nothing if each states its own, and no order if they leave it open.
 * @param {Iterable<string>} texts
 * @returns {{example: string, order?: Order} | undefined}
 */
export function orderOf(texts) {
  const distinct = new Set()
  for (const text of texts) distinct.add(text.replace(/[T ]\d\d?:\d\d.{0,20}$/, ''))
  const open = [...distinct].filter((text) => !readDate(text) && isDate(text))
  if (open.length === 0) return
  const [dmy, mdy, ymd] = /** @type {Order[]} */ (['dmy', 'mdy', 'ymd']).map((order) => {
    const dates = open.map((text) => readDate(text, order))
    const sorted = dates.filter(Boolean).sort()
    return { order, dates, all: sorted.length === open.length, span: Date.parse(`${sorted.at(-1)}`) - Date.parse(`${sorted[0]}`) }
  })
  const differing = open.find((_, i) => dmy.dates[i] !== mdy.dates[i])
  const fitting = differing ? [dmy, mdy].filter(({ all }) => all) : [dmy]
  // Few banks begin with a year of two digits. That order is in question only if it brings the dates closer together,
  // or if a file has one day and no dots in it.
  const oneDay = ymd.span === 0 && !open[0].includes('.')
  if (ymd.all && fitting.length > 0 && (oneDay || ymd.span < fitting[0].span)) fitting.push(ymd)
  return { example: differing ?? open[0], order: fitting.length === 1 ? fitting[0].order : undefined }
}
