// Finds the columns of a bank's table that may say whether a row is booked, and lists the words to ask about.
import { readCurrency } from './amounts.js'
import { isPartyOrTextHeading, isTextHeading, isUnwanted } from './bank-columns.js'
import { cellOf, isBlank, wordId } from './bank-rows.js'
import {
  columnNames,
  directionOf,
  isUnbooked,
  mayMeanFailure,
  paymentType,
  readStatus,
  saysFailed,
} from './bank-words.js'
import { plainName } from './csv.js'
import { isDate } from './dates.js'
import { addToGroup, most } from './lists.js'

/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, Doubt } from './index.js' */

/** @typedef {Map<string, Row[]>} Groups the rows that have each text of a column */

/** A column with more distinct texts is no status. */
const maxWords = 12

/** The stricter limit for a column that is recognised by its values alone. */
const maxUnknownWords = 5

/**
 * Groups the rows by their text in a column. The result is empty if the column has too many different texts for a
 * status.
 * @param {Row[]} rows
 * @param {number} column
 */
function groupByWord(rows, column) {
  /** @type {Groups} */
  const groups = new Map()
  for (const row of rows) {
    const word = cellOf(row, column)
    if (!groups.has(word)) groups.set(word, [])
    groups.get(word)?.push(row)

    if (groups.size > maxWords) {
      groups.clear()
      break
    }
  }

  return groups
}

/** @param {string} word */
const isFilled = (word) => !isBlank(word)

/** @param {string} word */
const canBeStatus = (word) =>
  word.length <= 40 && !/\d/.test(word) && !readCurrency(word) && !paymentType.test(plainName(word))

/**
 * Whether one or two words mark some rows, and the others are blank. Some banks mark only the rows that are not booked.
 * @param {Groups} groups
 */
function marksSomeRows(groups) {
  const wordCount = [...groups.keys()].filter(isFilled).length
  return wordCount <= 2 && wordCount < groups.size
}

/**
 * Whether a column has the form of a status in any language: a few short texts that repeat.
 * @param {Row[]} rows
 * @param {number} column
 */
export function looksLikeStatus(rows, column) {
  const groups = groupByWord(rows, column)
  const words = [...groups.keys()].filter(isFilled)
  if (words.length > maxUnknownWords || words.every(directionOf)) return false
  if (words.some(readStatus)) return true
  if (groups.size < 2 || !words.every(canBeStatus)) return false

  if (marksSomeRows(groups)) return rows.length > groups.size

  // At least a quarter of the filled cells must repeat an earlier word.
  const filledCount = words.reduce((sum, word) => sum + (groups.get(word)?.length ?? 0), 0)
  return words.length * 4 <= filledCount * 3
}

/**
 * Builds the question whether the rows with this word are booked. The first choice is the default.
 * @param {string} word
 * @param {Row[]} rows
 * @param {string[]} choices
 * @returns {{doubt: Doubt, rows: Row[]}}
 */
const statusQuestion = (word, rows, choices = ['booked', 'unbooked']) => ({
  doubt: { id: wordId('status', word), kind: 'status', row: rows[0].line, text: word, choices },
  rows,
})

/**
 * The unknown words in the column of the status.
 * @param {Table} table
 * @param {Row[]} rows
 * @param {Columns} columns
 */
export function unknownStatuses({ header }, rows, { status }) {
  if (status === undefined) return []

  // "Info" and "State" may also hold free text or a part of an address.
  const groups = [...groupByWord(rows, status)]
  const hasStatusHeading = columnNames.status.test(plainName(header[status] ?? ''))
  const hasKnownWord = groups.some(([word]) => word && readStatus(word))
  const hasLongWord = groups.some(([word]) => word.length > 3)
  const isStatus = hasStatusHeading || hasKnownWord || (hasLongWord && looksLikeStatus(rows, status))
  if (!isStatus) return []
  return groups.filter(([word]) => !readStatus(word)).map(([word, wordRows]) => statusQuestion(word, wordRows))
}

/**
 * Asks about the cells of a column that say that a payment has failed, whatever else the column has.
 * @param {Row[]} rows
 * @param {number} column
 */
function failureQuestions(rows, column) {
  /** @type {Groups} */
  const groups = new Map()
  for (const row of rows) {
    const word = cellOf(row, column)
    if (/^\D{4,20}$/.test(word)) addToGroup(groups, word, row)
  }
  return [...groups].filter(([word]) => saysFailed(word)).map(([word, wordRows]) => statusQuestion(word, wordRows))
}

/**
 * The words in texts and unused columns that may be a status.
 * @param {Table} table
 * @param {Row[]} rows
 * @param {Columns} columns
 */
export function suspectedStatuses({ header, bank, words }, rows, columns) {
  // A known bank's layout needs no guessing.
  if (bank) return []

  const usedColumns = Object.values({ ...columns, text: undefined })
  const textColumn = words?.text?.[0] ?? columns.text
  const hasStatus = columnNames.status.test(plainName(header[columns.status ?? -1] ?? ''))

  return header.flatMap((title, column) => {
    if (usedColumns.includes(column)) return []
    if (column === textColumn && column === columns.text) return failureQuestions(rows, column)

    const name = plainName(title)
    const hasStatusHeading = columnNames.statusPart.test(name)
    const allGroups = groupByWord(rows, column)
    const groups = [...allGroups].filter(([word]) => isFilled(word))
    const hasRoleHeading = isUnwanted(name) || isPartyOrTextHeading(name) || columnNames.category.test(name)
    const marksFailures =
      isTextHeading(name) && marksSomeRows(allGroups) && groups.some(([word]) => mayMeanFailure(word))
    const hasOtherRole = (column === textColumn || (hasRoleHeading && !hasStatusHeading)) && !marksFailures
    const mayBeStatus = looksLikeStatus(rows, column) || (hasStatusHeading && !groups.some(([word]) => isDate(word)))
    if (hasOtherRole || hasStatus || !mayBeStatus) {
      // This is probably not the status column, so ask only about words known to mean pending or failed.
      const pending = groups.filter(([word]) => readStatus(word) === 'pending')
      return [...pending.map(([word, wordRows]) => statusQuestion(word, wordRows)), ...failureQuestions(rows, column)]
    }

    // One known word among unknown ones may be a category, such as "Reservations".
    const hasKnownWords = most(groups, ([word]) => readStatus(word))
    return groups
      .filter(([word]) => readStatus(word) !== 'booked')
      .map(([word, wordRows]) =>
        statusQuestion(word, wordRows, isUnbooked(word) && hasKnownWords ? ['unbooked', 'booked'] : undefined),
      )
  })
}
