// Prepares free text for a record.

const maxLength = 500

/** White space, control characters, lone surrogates, and marks that change the direction of text. */
const untidy = /[\p{Cc}\p{Cs}\u202a-\u202e\u2066-\u2069\ufeff\s]+/gu
const plainASCII = /^[!-~]+(?: [!-~]+)*$/

/**
 * One line of at most 500 characters, with nothing that steers a terminal or the direction of text.
 * @param {unknown} text
 */
export function oneLine(text, length = maxLength) {
  if (typeof text !== 'string' || text === '') return ''
  if (text.length <= length && plainASCII.test(text)) return text

  // The first cut bounds the work. The second may leave a space or half of a surrogate pair at the end.
  const bounded = text.slice(0, 8 * length)
  const cleaned = bounded.replace(untidy, ' ').normalize().trim()
  return cleaned.slice(0, length).replace(/[ \ud800-\udbff]+$/, '')
}

/**
 * Marks the place where a text is cut.
 * @param {string} text
 * @param {number} length
 */
export const shortened = (text, length) => (text.length > length ? `${oneLine(text, length - 1)}…` : text)

const iban = /[A-Z]{2}\d\d(?:[A-Z\d]{10,29}\d|[ -][A-Z\d]{4}(?:[ -](?=[A-Z]{0,3}\d)[A-Z\d]{1,4}){2,7})/gi

/** A masked card number, such as 4111 **** 1234. */
const maskedNumber = /(?:\d[\d -]{0,8})?(?:[*•#X][ -]?){2,16}\d{2,}/gi

/** A number after a label such as "account no.". It captures the label. */
const labelledNumber =
  /(\b(?:acc(?:oun)?t|a\/c|card|ending(?: in)?|chk|sav|konto|kto|karte|carte)(?:[ .:#*x-]|n[or]|number|nummer){0,8})\d{3,}/gi

/** Digits with separators between them. It captures a date, so that dates can be kept. */
const digitGroups =
  /(?<!\d)(?:(\d\d[./-]\d\d[./-](?:19|20)\d\d|(?:19|20)\d\d-[01]\d-[0-3]\d)(?![\d-])|\d+(?:[ ./-]\d+)*)/g

/**
 * Like oneLine, but puts … in place of whatever may be the number of a card or an account. Such numbers have no common
 * form, so this also takes other long numbers: six digits in a row, or eight in groups that are no date.
 * @param {unknown} text
 */
export function withoutNumbers(text) {
  const line = oneLine(text, 2 * maxLength)
  if (!/\d/.test(line)) return oneLine(line)

  /** @param {string} match */
  const countDigits = (match) => match.replace(/\D/g, '').length
  const redacted = line
    .replace(iban, (match) => (countDigits(match) >= 8 ? '…' : match))
    .replace(maskedNumber, '…')
    .replace(digitGroups, (match, date) => {
      if (date) return match
      const isLong = countDigits(match) >= 8 || /\d{6}/.test(match)
      return isLong ? '…' : match
    })
    .replace(labelledNumber, '$1…')

  return oneLine(redacted)
}
