// Turns the entries of a bank's file (CSV, OFX or CAMT) into transaction records.
//
// The tally collects the records, skipped rows and questions of an import. "Sign" is the answer to whether an amount
// without a sign was 'received' or 'spent'.
import { isNonZero, moneyText, readCurrency, valueOf } from './amounts.js'
import { fromCents } from './bank-cents.js'
import { inferDateOrder, isDate, readDate } from './dates.js'
import { most } from './lists.js'
import { settleSharedDays } from './shared-day.js'
import { digest } from './tally.js'
import { withoutNumbers } from './words.js'

/** @import { Amount } from './amounts.js' */
/** @import { Bank } from './banks.js' */
/** @import { Answers } from './index.js' */
/** @import { Payment } from './shared-day.js' */
/** @import { Tally } from './tally.js' */

/**
 * @typedef {object} Entry A booked transaction, as the file has it.
 * @property {number} row
 * @property {string[]} [cells] of a table's row
 * @property {string} date
 * @property {string} [valueDate]
 * @property {string} written the amount as the file writes it
 * @property {Amount} [amount] if it can be read
 * @property {number} [column] that has the amount, if this is a fee or a converted amount
 * @property {boolean} [inCents] the amount counts the currency's minor unit
 * @property {string} [currency]
 * @property {string} [shopCurrency] of a purchase whose amount is in the account's
 * @property {string} [payee] the other party, if money leaves
 * @property {string} [payer] the other party, if money arrives
 * @property {string} [text]
 * @property {string} [account] the holder's account number
 * @property {string} [reference] the bank's own id of the transaction
 * @property {boolean} [out] whether money leaves, where the file's sign does not apply
 * @property {boolean} [confirmed] by a balance
 * @property {boolean} [hasBalance] its row has a running balance that agrees
 * @property {{payee?: string, payer?: string, text?: string, spare?: string}} [words] replace those above in the record,
 *   but not in its id. `spare` is the text of a record that would have no words
 */

/**
 * Returns the source, which names the origin of records in their files' names: "bank", or one such as "bank-savings".
 * @param {string} [account] the holder's name for the account
 */
export function bankSource(account = '') {
  const words =
    account
      .normalize('NFD')
      .replace(/\p{M}/gu, '')
      .toLowerCase()
      .match(/[a-z0-9]+/g) ?? []
  return ['bank', ...words].join('-').slice(0, 32)
}

/**
 * Returns a test for whether an amount is money that leaves. It gives undefined if sign and direction contradict each
 * other.
 * @param {(Amount | undefined)[]} amounts all of the file
 * @param {Answers['sign']} sign
 * @returns {(amount: Amount) => boolean | undefined}
 */
export function outgoingTest(amounts, sign) {
  const hasUnsigned = amounts.some((amount) => amount?.sign === '' && !amount.direction)

  // A plus normally means money that arrives. It means spending only where it takes the place of unsigned amounts.
  const outgoingBySign = { '': sign === 'spent', '-': sign !== 'spent', '+': sign === 'spent' && !hasUnsigned }

  // Some banks write every debit with a minus, and some cards every credit. One that differs may be a refund or a slip.
  /** @param {string} direction */
  const mostHaveMinus = (direction) => {
    const directed = amounts.filter((amount) => amount?.direction === direction)
    return most(directed, (amount) => amount?.sign === '-')
  }

  const debitsHaveMinus = mostHaveMinus('debit')
  const expectsMinus = { debit: debitsHaveMinus, credit: !debitsHaveMinus && mostHaveMinus('credit') }
  return (amount) => {
    if (!amount.direction) return outgoingBySign[amount.sign]
    const hasMinus = amount.sign === '-'
    if (hasMinus !== expectsMinus[amount.direction] && isNonZero(amount.digits)) return undefined
    return amount.direction === 'debit'
  }
}

/**
 * @typedef {object} FileFacts What the file's format or header already says.
 * @property {Answers['sign']} [sign]
 * @property {Answers['decimal']} [decimal]
 * @property {string} [currency]
 * @property {Bank} [bank]
 * @property {Entry[]} [omitted] the amounts of rows and columns that are left out
 *
 * @typedef {object} Settings How the entries are read, once all questions are answered.
 * @property {Answers['dateOrder']} dateOrder
 * @property {Answers['decimal']} decimal
 * @property {string} [currency] for entries that name none
 * @property {ReturnType<typeof outgoingTest>} isOutgoing
 * @property {string} source
 */

/**
 * Asks what the entries leave open, and adds their records once all is answered.
 * @param {Entry[]} entries
 * @param {Tally} tally
 * @param {FileFacts} facts
 */
export async function addTransactions(entries, tally, facts) {
  const dateOrder = chooseDateOrder(entries, facts, tally)
  const decimal = facts.decimal ?? tally.askDecimalMark(entries.map(({ amount }) => amount))
  const lacksCurrency = entries.some((entry) => entry.amount && !entry.amount.currency && !entry.currency)
  const currency = lacksCurrency ? tally.ask('currency', facts.currency) : undefined
  const amounts = entries.filter(({ out }) => out === undefined).map(({ amount }) => amount)
  const sign = facts.sign ?? chooseSign(entries, amounts, facts, tally)
  const isOutgoing = outgoingTest(amounts, sign)
  if (!facts.bank) askAboutMinusCredits(entries, isOutgoing, tally)

  // The holder must answer a question first. The file is then read again.
  if (tally.waiting) return

  // Note the amounts that are left out, so that known.js can spot them among the stored records.
  await tally.run.each(facts.omitted ?? [], ({ date, amount }) => {
    const day = readDate(date, dateOrder)
    const value = amount ? valueOf(amount, decimal) : undefined
    if (day && value) tally.omitted.add(`${day} ${Number(value)}`)
  })

  const settings = {
    dateOrder,
    decimal,
    currency,
    isOutgoing,
    source: bankSource(tally.allAnswers.account),
  }
  /** @type {Payment[]} */
  const payments = []
  await tally.run.each(entries, (entry) => {
    const record = recordOf(entry, settings, tally)
    if (record) payments.push({ entry, record })
  })

  await settleSharedDays(payments, settings.source, tally)
  await tally.run.each(payments, ({ entry, record }) => {
    tally.add(record)
    if (!entry.reference) tally.idsByFile.at(-1)?.push(record.id)
  })
}

/**
 * If the dates leave their order open, a known bank's order applies, provided that all dates are valid in it.
 * @param {Entry[]} entries
 * @param {FileFacts} facts
 * @param {Tally} tally
 */
function chooseDateOrder(entries, { bank }, tally) {
  const orderGuess = inferDateOrder(entries.flatMap(({ date, valueDate = '' }) => [date, valueDate]))
  if (!orderGuess) return undefined
  const fitsBank = entries.every(({ date }) => !isDate(date) || readDate(date, bank?.dateOrder))
  if (fitsBank) orderGuess.order ??= bank?.dateOrder
  return tally.askDateOrder(orderGuess)
}

/**
 * Decides or asks whether an amount without a sign was received or spent.
 * @param {Entry[]} entries
 * @param {(Amount | undefined)[]} amounts of the entries whose direction is not set
 * @param {FileFacts} facts
 * @param {Tally} tally
 */
function chooseSign(entries, amounts, { bank }, tally) {
  const counts = { '': 0, '-': 0, '+': 0 }
  for (const amount of amounts) {
    if (amount && !amount.direction) counts[amount.sign]++
  }

  if (counts[''] + counts['-'] + counts['+'] === 0) return undefined

  // Only a known bank settles the sign: on a card, a minus may mark the refunds, and they may be most of the rows.
  // Their share only shows when a remembered answer may be that of another bank with this layout.
  const mostHaveMinus = counts['-'] > counts['']
  const likely = mostHaveMinus && tally.allAnswers.sign ? 'received' : undefined
  const sign = tally.ask('sign', bank?.sign ?? likely)

  const example = entries.find(({ amount }) => amount?.sign === '' && !amount.direction) ?? entries[0]
  tally.questions.amount ??= example.written
  return sign
}

/**
 * A card may write its credits with a minus, and an account its reversed credits. Only a balance tells them apart.
 * @param {Entry[]} entries
 * @param {ReturnType<typeof outgoingTest>} isOutgoing
 * @param {Tally} tally
 */
function askAboutMinusCredits(entries, isOutgoing, tally) {
  const credits = entries.filter(({ amount, out, confirmed }) => {
    if (amount?.direction !== 'credit' || amount.sign !== '-' || out !== undefined || confirmed) return false
    return isNonZero(amount.digits) && isOutgoing(amount) === false
  })
  if (credits.length === 0) return

  const [{ row, written: text }] = credits
  const answer = tally.addDoubt({ id: 'minus', kind: 'minus', row, text, choices: ['received', 'spent'] })
  for (const entry of credits) entry.out = answer === 'spent'
}

/**
 * Returns the record of one entry, or reports why it is unreadable.
 * @param {Entry} entry
 * @param {Settings} settings
 * @param {Tally} tally
 */
function recordOf(entry, { dateOrder, decimal, currency, isOutgoing, source }, tally) {
  const { row, amount, written, words } = entry
  const bookingDate = readDate(entry.date, dateOrder)
  if (!bookingDate) return tally.addUnread(row, 'date', entry.date, written)

  let value = amount ? valueOf(amount, decimal) : undefined
  if (!amount || !value) return tally.addUnread(row, 'amount', written)

  const out = entry.out ?? isOutgoing(amount)
  if (out === undefined) return tally.addUnread(row, 'direction', written, written)

  const code = entry.currency ? readCurrency(entry.currency) : (amount.currency ?? currency)
  if (!code) return tally.addUnread(row, 'currency', entry.currency, written)

  if (entry.inCents) {
    tally.omitted.add(`${bookingDate} ${Number(value)}`) // an earlier import may have stored that
    value = fromCents(value, code)
  }

  if (tally.currentAnswers.currency && tally.currentAnswers.currency !== code) tally.addNote('currency', row, code)
  if (entry.shopCurrency && entry.shopCurrency !== code) {
    tally.omitted.add(`${bookingDate} ${Number(value)} ${entry.shopCurrency}`)
  }

  if (!entry.confirmed) tally.unconfirmed.add(code)
  tally.extendSpan(bookingDate)
  const signedAmount = out && value !== '0' ? `-${value}` : value
  const name = withoutNumbers(out ? entry.payee : entry.payer)
  const text = withoutNumbers(entry.text)
  const betterName = out ? words?.payee : words?.payer
  const idCode = entry.currency === 'RUR' ? 'RUR' : code // stored ids have that code, where the platform knows it
  const key = [source, bookingDate, signedAmount, idCode, identity(entry, name + text)].join('|')
  const party = betterName === undefined ? name : withoutNumbers(betterName)
  const description = words?.text === undefined ? text : withoutNumbers(words.text)
  return {
    id: tally.id(key, row),
    bookingDate,
    valueDate: readDate(entry.valueDate ?? '', dateOrder),
    transactionAmount: { amount: moneyText(signedAmount, code), currency: code },
    [out ? 'creditorName' : 'debtorName']: party,
    remittanceInformationUnstructured: party || description ? description : withoutNumbers(words?.spare),
  }
}

/**
 * What tells an entry from others of its day and amount. Only ASCII letters and digits count, so the encoding changes
 * no id. An id could be reversed by brute force, so it depends on only six bits of the holder's account. Those come
 * from its last four characters, which a bank does not mask.
 * @param {Entry} entry
 * @param {string} words
 */
function identity({ account = '', reference }, words) {
  const safeReference = reference && account.length > 6 ? reference.replaceAll(account.slice(-8), '') : reference
  const lastFour = account.replace(/[^a-z\d]/gi, '').slice(-4)
  const accountBits = account ? digest(lastFour)[1] : ''
  return `${accountBits}|${safeReference || words.toLowerCase().replace(/[^a-z0-9]/g, '')}`
}
