// Reads amounts of money as exports and spreadsheets write them. They stay text, so that no digit is rounded.

/**
 * @typedef {object} Amount
 * @property {string} digits with its separators, as written
 * @property {'' | '-' | '+'} sign
 * @property {'debit' | 'credit'} [direction] if a word such as CR stands with it
 * @property {string} [currency]
 */

/** Old statements have withdrawn codes, which not every platform lists. */
const withdrawnCodes =
  'ANG ATS AZM BEF BGL BGN BYR CSD CSK CUC CYP DEM EEK ESP FIM FRF GHC GRD HRK IEP ITL LTL LUF LVL MGF MRO MTL MXP ' +
  'MZM NLG PLZ PTE ROL SDD SIT SKK SLL SRG STD TMM TRL VEB VEF XEU YUM ZMK ZWD ZWL'

const codes = new Set([...Intl.supportedValuesOf('currency'), ...withdrawnCodes.split(' ')])

/** What banks write in place of a currency's present code. */
const symbols = new Map(
  Object.entries({
    '€': 'EUR',
    EURO: 'EUR',
    '£': 'GBP',
    US$: 'USD',
    R$: 'BRL',
    ZŁ: 'PLN',
    KČ: 'CZK',
    '₹': 'INR',
    RUR: 'RUB',
    РУБ: 'RUB',
    'РУБ.': 'RUB',
    NIS: 'ILS',
    RMB: 'CNY',
    YTL: 'TRY',
  }),
)

/** Symbols that several currencies use. */
const sharedSymbol = /^([A-Z]{0,2}\$|¥|KR\.?|FR\.?|FT|\p{Sc})$/u

/**
 * The ISO 4217 code of a code or of a symbol that only one currency has.
 * @param {string} text
 */
export function readCurrency(text) {
  const upper = text.toUpperCase()
  return symbols.get(upper) ?? (codes.has(upper) ? upper : undefined)
}

/**
 * Reads a marker such as DR, CR, S or H.
 * @param {string} text
 * @returns {Amount['direction']}
 */
export function readDirection(text) {
  if (/^(-|d|dr|db|dbit|d[eé]bit|debet|s|soll|af|out|withdrawal)\.?$/i.test(text)) return 'debit'
  if (/^(\+|c|cr|crdt|cr[eé]dit|kredit|h|haben|bij|in|deposit)\.?$/i.test(text)) return 'credit'
}

/**
 * Whether a text has a digit other than 0.
 * @param {string} text
 */
export const isNonZero = (text) => /[1-9]/.test(text)

/** The form of most amounts, such as -12.50, which takes a fast path. */
const commonAmount = /^-?(?:0|[1-9]\d{0,11})[.,]\d\d$/

/**
 * Splits an amount from its sign and currency: -£1,183.23, (12.50), 1 025,53 EUR, 12.50 CR.
 * @param {string} text
 * @returns {Amount | undefined}
 */
export function splitAmount(text) {
  if (commonAmount.test(text)) {
    return text[0] === '-' ? { digits: text.slice(1), sign: '-' } : { digits: text, sign: '' }
  }

  if (text.length > 60) return

  // Capture what precedes the number, its digits with their separators, and what follows it.
  const match = /^([^\d.,]*)([.,]?\d(?:[\d.,'’\s]*\d)?)(?:[.,](?!\S))?(\D*)$/.exec(text.replace(/[−–]/g, '-'))
  if (!match) return

  const [, before, digits, after] = match
  /** @type {Amount} */
  const amount = { digits, sign: '' }

  // Parentheses mean a minus.
  const affixes = `${before} ${after}`.replace(/\(([^()]*)\)/, '-$1')
  for (const word of affixes.match(/[+-]|[^\s'+-]+/g) ?? []) {
    if (word === '-' || word === '+') {
      if (amount.sign) return
      amount.sign = word
    } else if (readDirection(word)) {
      amount.direction = readDirection(word)
    } else if (readCurrency(word)) {
      amount.currency = readCurrency(word)
    } else if (!sharedSymbol.test(word.toUpperCase())) {
      return
    }
  }

  // The digits must form a number with at least one of the two decimal marks.
  const number = readNumber(digits, '.') ?? readNumber(digits, ',')
  return number ? amount : undefined
}

/**
 * Builds a pattern that captures the whole part and the fraction of a number with this thousands separator and decimal
 * mark.
 * @param {string} separator
 * @param {string} mark
 */
const numberPattern = (separator, mark) =>
  new RegExp(`^(\\d*|[1-9]\\d{0,2}(?:[${separator}'’\\s]\\d{2,3})*[${separator}'’\\s]\\d{3})(?:[${mark}](\\d+))?$`)
const numberPatterns = { '.': numberPattern(',', '.'), ',': numberPattern('.', ',') }

/**
 * The number as 1183.23, with no needless zero.
 * @param {string} digits
 * @param {'.' | ','} mark
 */
function readNumber(digits, mark) {
  const match = numberPatterns[mark].exec(digits)
  if (!match) return
  const whole = match[1].replace(/\D/g, '').replace(/^0+/, '') || '0'
  const fraction = (match[2] ?? '').replace(/0+$/, '')
  if (whole.length <= 12 && fraction.length <= 4) return fraction ? `${whole}.${fraction}` : whole
}

/**
 * The value without its sign. Only a number such as 1,234 needs the mark.
 * @param {Amount} amount
 * @param {'.' | ','} [mark]
 */
export function valueOf({ digits }, mark) {
  if (commonAmount.test(digits)) return String(Number(digits.replace(',', '.')))

  const withPoint = readNumber(digits, '.')
  const withComma = readNumber(digits, ',')
  const isAmbiguous = withPoint && withComma && withPoint !== withComma
  if (!isAmbiguous) return withPoint ?? withComma
  return mark ? readNumber(digits, mark) : undefined
}

/**
 * Infers a file's decimal mark. Returns undefined if no amount is ambiguous, as 1,234 is. Otherwise it returns an
 * ambiguous example, with the mark if the other amounts reveal it.
 * @param {(Amount | undefined)[]} amounts
 * @returns {{example: string, mark?: '.' | ','} | undefined}
 */
export function inferDecimalMark(amounts) {
  const example = amounts.find((amount) => amount && /^[1-9]\d{0,2}[.,]\d{3}$/.test(amount.digits))?.digits
  if (!example) return

  const marks = /** @type {const} */ (['.', ',']).filter((mark) =>
    amounts.every((amount) => !amount || numberPatterns[mark].test(amount.digits)),
  )
  return { example, mark: marks.length === 1 ? marks[0] : undefined }
}

/**
 * Formats a value for a record: with two decimals at least, unless the currency has none.
 * @param {string} value
 * @param {string} currency
 */
export function moneyText(value, currency) {
  const [whole, fraction = ''] = value.split('.')
  return /^(JPY|KRW|CLP|ISK|VND)$/.test(currency) ? value : `${whole}.${fraction.padEnd(2, '0')}`
}
