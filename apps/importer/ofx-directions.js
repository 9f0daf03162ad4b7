// Decides whether money leaves or arrives in OFX. The standard wants signed amounts, but some banks give only the type.
//
// `sign` says what an amount without a sign means: 'received', as in the standard, or 'spent'. The tally collects the
// records, skipped rows and questions of an import.
import { isNonZero } from './amounts.js'
import { outgoingTest } from './bank.js'
import { isLabelled } from './ofx-balances.js'
import { entryDoubt } from './statement.js'
import { digest } from './tally.js'
import { withoutNumbers } from './words.js'

/** @import { Entry } from './bank.js' */
/** @import { Tally } from './tally.js' */

/** @typedef {Entry & {type: string, isCard: boolean}} TypedEntry type is TRNTYPE */

const debitTypes = new Set(['DEBIT', 'POS', 'ATM', 'CHECK', 'FEE', 'SRVCHG', 'DIRECTDEBIT', 'CASH', 'REPEATPMT'])
const creditTypes = new Set(['CREDIT', 'DEP', 'DIRECTDEP', 'DIV'])

/** With more open entries than this, those with the same type and words share a question. */
const maxSingleQuestions = 20

/**
 * A card's PAYMENT may also pay off its debt.
 * @param {TypedEntry} entry
 */
const isDebit = ({ type, isCard }) => debitTypes.has(type) || (type === 'PAYMENT' && !isCard)

/** @param {TypedEntry} entry */
const isCredit = ({ type }) => creditTypes.has(type)

/** @param {Entry} entry */
const hasMinus = ({ amount }) => amount?.sign === '-'

/**
 * Sets `out` (whether money leaves) on each entry, and returns whether the signs are those of the standard.
 * @param {TypedEntry[]} entries
 * @param {Tally} tally
 */
export function setDirections(entries, tally) {
  const payments = entries.filter((entry) => isNonZero(entry.amount?.digits ?? '') && !isLabelled(entry))
  const debits = payments.filter(isDebit)
  const anyMinus = payments.some(hasMinus)
  const debitsLackMinus = debits.filter(hasMinus).length * 2 < debits.length
  const sign = debitsLackMinus ? askSign(debits, anyMinus, tally) : standardSign(payments, tally)

  const amounts = entries.map(({ amount }) => amount)
  const isOutgoing = outgoingTest(amounts, sign)
  for (const entry of entries) {
    if (debitsLackMinus && isCredit(entry) && !hasMinus(entry)) {
      // This bank does not sign its debits, so the type marks a credit.
      entry.out = false
    } else if (isLabelled(entry) && !anyMinus) {
      // The entry is labelled as a balance, which may have a minus even if no payment does.
      entry.out = hasMinus(entry) || (sign === 'spent' && isDebit(entry))
    } else {
      entry.out = entry.amount ? isOutgoing(entry.amount) : undefined
    }
  }

  // Ask about the entries whose direction follows from neither sign nor type.
  const unsigned = payments.filter(({ amount }) => amount?.sign === '' && !amount.direction)
  const undecided = unsigned.filter((entry) => !isDebit(entry) && !isCredit(entry))
  if (sign === 'spent' && (!anyMinus || unsigned.some(isCredit))) {
    askDirections(undecided, tally)
  } else if (!anyMinus && debits.length === 0) {
    // Nothing shows whether this bank writes signs.
    const maybeSpent = undecided.filter((entry) => !isUsuallyReceived(entry))
    askDirections(maybeSpent, tally)
  }

  return sign === 'received'
}

/**
 * Decides what an unsigned amount means when most debits lack a minus. If the file has no signs, the types decide.
 * Otherwise the signs may be reversed, and the holder is asked.
 * @param {Entry[]} debits
 * @param {boolean} anyMinus
 * @param {Tally} tally
 */
function askSign(debits, anyMinus, tally) {
  const example = debits.find((entry) => !hasMinus(entry)) ?? debits[0]
  tally.questions.amount ??= example.written

  const sign = tally.ask('sign', anyMinus || example.amount?.sign === '+' ? undefined : 'spent')
  if (sign && !tally.allAnswers.sign) tally.addNote('types', example.row)

  return sign
}

/**
 * In the standard, an unsigned amount is received. If all entries are credits with a minus, they may be reversed, and the
 * holder is asked.
 * @param {TypedEntry[]} payments
 * @param {Tally} tally
 */
function standardSign(payments, tally) {
  const mayBeReversed = payments.length > 0 && payments.every((entry) => isCredit(entry) && hasMinus(entry))
  if (!mayBeReversed) return 'received'

  tally.questions.amount ??= payments[0].written
  return tally.ask('sign')
}

/**
 * Interest (INT) is charged on a card, and earned on an account. A PAYMENT that is no debit pays off a card.
 * @param {TypedEntry} entry
 */
const isUsuallyReceived = ({ type, isCard }) => type === 'PAYMENT' || (type === 'INT' && !isCard)

/**
 * Asks about entries whose type can go both ways, such as XFER.
 * @param {TypedEntry[]} entries
 * @param {Tally} tally
 */
function askDirections(entries, tally) {
  for (const entry of entries) {
    const doubt = entryDoubt('direction', entry, ['spent', 'received'])
    if (entries.length > maxSingleQuestions) {
      doubt.text = [entry.type, entry.payee, entry.text].map(withoutNumbers).filter(Boolean).join(' · ')
      doubt.id = `direction:${digest(doubt.text).slice(-5)}`
    }

    entry.out = tally.addDoubt(doubt) === 'spent'
  }
}
