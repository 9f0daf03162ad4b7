// Checks the entries of OFX and CAMT statements against their balances. Amounts are whole numbers here, in
// ten-thousandths.
//
// A doubt is a question to the holder about what the file leaves open. The tally collects the records, skipped rows and
// questions of an import.
import { valueOf } from './amounts.js'
import { readDate } from './dates.js'
import { addToGroup } from './lists.js'
import { digest } from './tally.js'

/** @import { Amount } from './amounts.js' */
/** @import { Entry } from './bank.js' */
/** @import { Doubt } from './index.js' */
/** @import { Tally } from './tally.js' */

/**
 * @typedef {{entry: Entry, value: number}} Line value is NaN if it is unreadable, or not in the currency of the
 *   balances
 *
 * @typedef {object} Statement One period of one account.
 * @property {Line[]} lines the oldest first, if some of them are balances
 * @property {number} opening or NaN
 * @property {number} closing or NaN
 * @property {boolean} [mayDiffer] the closing balance can only confirm, since it may be of another day or have another
 *   sign
 */

/**
 * Returns an amount in ten-thousandths, or NaN if it is unreadable.
 * @param {Amount | undefined} amount
 * @param {boolean} negative
 * @param {'.' | ','} [mark]
 */
export function signedValue(amount, negative, mark = '.') {
  if (!amount) return NaN
  const size = Math.round(Number(valueOf(amount, mark)) * 10_000)
  return negative ? -size : size
}

/**
 * Counts the steps from one balance to the next that the payments explain. `differing` has a line for each other step,
 * and `explained` has the payments and balances of the steps that agree.
 * @param {Statement} statement
 * @param {Set<Line>} [balances] the lines that are balances
 */
export function reconcile({ lines, opening, closing, mayDiffer }, balances = new Set()) {
  /** @type {{agree: number, differing: Line[], explained: Set<Line>}} */
  const result = { agree: 0, differing: [], explained: new Set() }
  let expected = opening
  let start = 0

  /**
   * Compares a stated balance with the running sum, and starts the next step. A step with a NaN is not counted.
   * @param {number} stated
   * @param {number} end the last line of the step
   */
  const endStep = (stated, end) => {
    if (stated === expected) {
      result.agree++
      for (const line of lines.slice(start, end + 1)) result.explained.add(line)
    } else if (!Number.isNaN(stated - expected)) {
      result.differing.push(lines[end])
    }

    expected = stated
    start = end
  }

  for (const [at, line] of lines.entries()) {
    if (balances.has(line)) {
      endStep(line.value, at)
    } else {
      expected += line.value
    }
  }
  if (lines.length > 0 && (!mayDiffer || closing === expected)) endStep(closing, lines.length - 1)

  return result
}

/**
 * Marks the entries that the balances confirm, or reports the first difference.
 * @param {ReturnType<typeof reconcile>[]} results of all statements of a file
 * @param {Tally} tally
 */
export function reportBalances(results, tally) {
  const differing = results.flatMap((result) => result.differing)
  if (differing.length === 0) {
    for (const { entry } of results.flatMap(({ explained }) => [...explained])) entry.confirmed = true
    return
  }

  const agree = results.reduce((sum, result) => sum + result.agree, 0)
  if (agree > differing.length) {
    tally.addNote('gap', differing[0].entry.row)
  } else {
    tally.addDoubt(entryDoubt('balance', differing[0].entry, ['ignore']))
  }
}

/**
 * Builds a doubt about one entry. Its id includes the entry's digest, so that the answer applies to no other entry.
 * @param {Doubt['kind']} kind
 * @param {Entry} entry
 * @param {string[]} choices
 * @returns {Doubt}
 */
export function entryDoubt(kind, { row, date, payee, text, written }, choices) {
  const label = payee?.trim() || text?.trim()
  const summary = [readDate(date), label?.slice(0, 22), written].filter(Boolean).join(' · ')
  return { id: `${kind}:${row}-${digest(summary).slice(-3)}`, kind, row, text: summary, choices }
}

/**
 * The most rows that are asked about one by one. More rows with a balance label are probably the balances of days or
 * pages.
 */
export const maxSuspects = 6

/**
 * Groups rows for questions: a few rows get one each, and many rows share one.
 * @template T
 * @param {T[]} rows
 */
export const questionGroups = (rows) => (rows.length > maxSuspects ? [rows] : rows.map((row) => [row]))

/**
 * Asks about rows that look like balances without proof, and returns those that the holder keeps. Many rows with
 * the same words share one doubt.
 * @template T
 * @param {T[]} rows
 * @param {(row: T) => string} wordsOf
 * @param {(row: T) => Doubt} doubtOf
 * @param {Tally} tally
 */
export function askAboutBalances(rows, wordsOf, doubtOf, tally) {
  /** @type {Map<string, T[]>} */
  const byWords = new Map()
  for (const row of rows) {
    const words = wordsOf(row).replace(/\d/g, '')
    addToGroup(byWords, words, row)
  }

  const payments = []
  for (const sameWords of byWords.values()) {
    for (const group of questionGroups(sameWords)) {
      const answer = tally.addDoubt({ ...doubtOf(group[0]), count: group.length })
      if (answer === 'payment') payments.push(group)
    }
  }
  return payments.flat()
}
