// Finds the balances that some banks list among the transactions of an OFX statement.
//
// A line is a transaction with its signed value. Given the lines that are taken for balances, reconcile() counts the
// steps from balance to balance that add up (`agree`), and lists the others (`differing`).
import { isBalanceLabel, mentionsBalance } from './bank-words.js'
import { entryDoubt, maxSuspects, reconcile, askAboutBalances } from './statement.js'

/** @import { Entry } from './bank.js' */
/** @import { Line, Statement } from './statement.js' */
/** @import { Tally } from './tally.js' */

/** @param {Entry} entry */
const wordsOf = ({ payee = '', text = '' }) => [payee.trim(), text.trim()].filter(Boolean)

/**
 * Whether an entry has no other words than those for a balance.
 * @param {Entry} entry
 */
export const isLabelled = (entry) => wordsOf(entry).length > 0 && wordsOf(entry).every(isBalanceLabel)

/**
 * Returns the lines that are balances. Where words and sums do not both say so, the holder is asked.
 * @param {Statement} statement
 * @param {Tally} tally
 */
export function balanceLines(statement, tally) {
  const labelled = new Set(statement.lines.filter(({ entry }) => wordsOf(entry).some(mentionsBalance)))

  // Try two ways to find balances that lack a label. A way counts only if all its steps add up.
  for (const candidates of [runningBalances(statement.lines), withoutReference(statement.lines)]) {
    const unlabelled = candidates.find((line) => !labelled.has(line))
    if (!unlabelled) continue

    const balances = new Set(candidates)
    const { agree, differing } = reconcile(statement, balances)
    if (agree === 0 || differing.length > 0) continue

    if (tally.addDoubt(doubtOf(unlabelled)) !== 'payment') return balances
  }

  return withoutPayments(labelled, statement, tally)
}

/**
 * Returns the lines with the oldest first. Within one day, only the balances show the order.
 * @param {Line[]} lines not empty
 */
export function oldestFirst(lines) {
  const reversed = lines.toReversed()
  const first = lines[0].entry.date
  const last = reversed[0].entry.date

  const isNewestFirst = first === last ? runningBalances(reversed).length > runningBalances(lines).length : first > last
  return isNewestFirst ? reversed : lines
}

/**
 * Assumes that the first line is a balance, and returns the lines that equal the running sum from there. Returns none
 * unless the last line is among them.
 * @param {Line[]} lines
 */
function runningBalances(lines) {
  const balances = lines.slice(0, 1)
  let expected = lines[0]?.value
  for (const line of lines.slice(1)) {
    if (line.value === expected) {
      balances.push(line)
    } else {
      expected += line.value
    }
  }

  // Equal payments, such as those of a savings plan, look like a balance that does not change.
  const changes = balances.some(({ value }) => value !== lines[0].value)
  return changes && balances.at(-1) === lines.at(-1) ? balances : []
}

/**
 * The lines without the bank's id, if others have one.
 * @param {Line[]} lines
 */
function withoutReference(lines) {
  const unreferenced = lines.filter(({ entry }) => !entry.reference)
  return unreferenced.length < lines.length ? unreferenced : []
}

/**
 * Returns the lines that are labelled as balances, except real payments such as "Closing balance of loan".
 * @param {Set<Line>} labelled
 * @param {Statement} statement
 * @param {Tally} tally
 */
function withoutPayments(labelled, statement, tally) {
  const balances = new Set(labelled)
  let best = reconcile(statement, balances)
  const unexplained = () => [...balances].filter((line) => !best.explained.has(line))

  // A line is a payment if counting it as one makes more balances agree.
  for (const line of unexplained().slice(0, maxSuspects)) {
    balances.delete(line)
    const trial = reconcile(statement, balances)
    if (trial.agree > best.agree) {
      best = trial
    } else {
      balances.add(line)
    }
  }

  // No sum explains the remaining lines. Likely balances may share a question, and the others get one each.
  const suspects = unexplained()
  const isLikelyBalance = (/** @type {Line} */ { entry }) =>
    isLabelled(entry) && (!entry.reference || suspects.length > maxSuspects)
  for (const line of suspects) {
    if (isLikelyBalance(line)) continue
    if (tally.addDoubt(doubtOf(line)) === 'payment') balances.delete(line)
  }

  const likelyBalances = suspects.filter((line) => isLikelyBalance(line) && line.value !== 0)
  const payments = askAboutBalances(likelyBalances, ({ entry }) => wordsOf(entry).join(), doubtOf, tally)
  for (const line of payments) balances.delete(line)
  return balances
}

/** @param {Line} line */
const doubtOf = ({ entry }) => entryDoubt('row', entry, ['balance', 'payment'])
