// Makes transactions of the entries of a bank's file, whatever its format.
import { moneyText, readCurrency, valueOf } from './amounts.js'
import { isDate, orderOf, readDate } from './dates.js'
import { digest } from './tally.js'
import { withoutNumbers } from './words.js'

/** @import { Amount } from './amounts.js' */
/** @import { Bank } from './banks.js' */
/** @import { Answers } from './index.js' */
/** @import { Tally } from './tally.js' */

/**
 * @typedef {object} Entry A booked transaction, as the file has it.
 * @property {number} row
 * @property {string} date
 * @property {string} [valueDate]
 * @property {string} written the amount
 * @property {Amount} [amount] if it can be read
 * @property {string} [currency]
 * @property {string} [shopCurrency] of a purchase whose amount is in the account's
 * @property {string} [payee] the other party, if money leaves
 * @property {string} [payer] the other party, if money arrives
 * @property {string} [text]
 * @property {string} [account] hers
 * @property {string} [reference] the bank's own id of the transaction
 * @property {boolean} [out] whether money leaves, where the file's sign does not apply
 * @property {boolean} [confirmed] by a balance
 * @property {{payee?: string, payer?: string, text?: string}} [words] replace those above in the record, but not in its id
 */

/** The source of a bank's records. @param {string} [account] her name for the account */
export function bankSource(account = '') {
  const words = account.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase().match(/[a-z0-9]+/g) ?? []
  return ['bank', ...words].join('-').slice(0, 32)
}

/**
 * Returns a test for whether an amount is money that leaves. It gives undefined if sign and direction contradict each other.
 * @param {(Amount | undefined)[]} amounts all of the file
 * @param {Answers['sign']} sign
 * @returns {(amount: Amount) => boolean | undefined}
 */
export function leavingTest(amounts, sign) {
  const plain = amounts.some((amount) => amount?.sign === '' && !amount.direction)
  const leaves = { '': sign === 'spent', '-': sign !== 'spent', '+': sign === 'spent' && !plain }
  // Some banks write every debit with a minus, and some cards every credit. One that differs may be a refund or a slip.
  const [debit, credit] = ['debit', 'credit'].map((direction) => {
    const some = amounts.filter((amount) => amount?.direction === direction)
    return some.filter((amount) => amount?.sign === '-').length * 2 > some.length
  })
  const hasMinus = { debit, credit: credit && !debit }
  return ({ digits, sign, direction }) => {
    if (!direction) return leaves[sign]
    return (sign === '-') === hasMinus[direction] || !/[1-9]/.test(digits) ? direction === 'debit' : undefined
  }
}

/**
 * Asks what the entries leave open, and adds their records once all is answered.
 * @param {Entry[]} entries
 * @param {Tally} tally
 * @param {Pick<Answers, 'sign' | 'decimal' | 'currency'> & {bank?: Bank, isCard?: boolean, omitted?: Entry[]}} known
 *   what the format or the header says; omitted has the amounts of rows and columns that are left out
 */
export async function addTransactions(entries, tally, known) {
  const { bank } = known, found = orderOf(entries.flatMap(({ date, valueDate = '' }) => [date, valueDate]))
  if (found && entries.every(({ date }) => !isDate(date) || readDate(date, bank?.dateOrder))) found.order ??= bank?.dateOrder
  const dateOrder = tally.askOrder(found)
  const decimal = known.decimal ?? tally.askMark(entries.map(({ amount }) => amount))
  const currency = entries.some((entry) => entry.amount && !entry.amount.currency && !entry.currency)
    ? tally.ask('currency', known.currency) : undefined

  const signs = { '': 0, '-': 0, '+': 0 }
  const amounts = entries.filter(({ out }) => out === undefined).map(({ amount }) => amount)
  for (const amount of amounts) if (amount && !amount.direction) signs[amount.sign]++
  let { sign } = known
  if (!sign && signs[''] + signs['-'] + signs['+'] > 0) {
    // Most rows of an account are payments. If those have no minus, this may be a card's statement, where it marks a refund.
    sign = tally.ask('sign', bank?.sign ?? (signs['-'] > signs[''] ? 'received' : undefined))
    if (sign && !bank && !tally.given.sign) tally.note(known.isCard ? 'card' : 'sign', entries[0].row)
    tally.questions.amount ??= (entries.find(({ amount }) => amount?.sign === '' && !amount.direction) ?? entries[0]).written
  }
  if (tally.waiting) return

  const leaves = leavingTest(amounts, sign), source = bankSource(tally.given.account)
  await tally.run.each(known.omitted ?? [], ({ date, amount }) => {
    const day = readDate(date, dateOrder), value = amount && valueOf(amount, decimal)
    if (day && value) tally.omitted.add(`${day} ${Number(value)}`)
  })
  await tally.run.each(entries, (entry) => {
    const { row, amount, written, words } = entry
    const bookingDate = readDate(entry.date, dateOrder), value = amount && valueOf(amount, decimal)
    const code = entry.currency ? readCurrency(entry.currency) : amount?.currency ?? currency
    if (!bookingDate) return tally.fail(row, 'date', entry.date, written)
    if (!amount || !value) return tally.fail(row, 'amount', written)
    const out = entry.out ?? leaves(amount)
    if (out === undefined) return tally.fail(row, 'direction', written, written)
    if (!code) return tally.fail(row, 'currency', entry.currency, written)
    if (amount.direction === 'credit' && amount.sign === '-' && !entry.confirmed) tally.note('minus', row)
    if (code !== (tally.answered.currency ?? code)) tally.note('currency', row, code)
    if (code !== (entry.shopCurrency ?? code)) tally.omitted.add(`${bookingDate} ${Number(value)} ${entry.shopCurrency}`)
    if (!entry.confirmed) tally.unconfirmed.add(code)
    tally.cover(bookingDate)
    const signed = out && value !== '0' ? `-${value}` : value
    const name = withoutNumbers(out ? entry.payee : entry.payer), text = withoutNumbers(entry.text)
    const betterName = out ? words?.payee : words?.payer
    const idCode = entry.currency === 'RUR' ? 'RUR' : code // stored ids have that code, where the platform knows it
    tally.add({
      id: tally.id([source, bookingDate, signed, idCode, identity(entry, name + text)].join('|'), row),
      bookingDate,
      valueDate: readDate(entry.valueDate ?? '', dateOrder),
      transactionAmount: { amount: moneyText(signed, code), currency: code },
      [out ? 'creditorName' : 'debtorName']: betterName === undefined ? name : withoutNumbers(betterName),
      remittanceInformationUnstructured: words?.text === undefined ? text : withoutNumbers(words.text),
    })
  })
}

/**
 * What tells an entry from others of its day and amount. Only ASCII letters and digits count, so the encoding changes no id.
 * An id could be reversed by trying, so it depends on only six bits of her account. Those come from its last four characters,
 * which a bank does not mask.
 * @param {Entry} entry @param {string} words
 */
function identity({ account = '', reference }, words) {
  const own = reference && account.length > 6 ? reference.replaceAll(account.slice(-8), '') : reference
  const bits = account && digest(account.replace(/[^a-z\d]/gi, '').slice(-4))[1]
  return `${bits}|${own || words.toLowerCase().replace(/[^a-z0-9]/g, '')}`
}
