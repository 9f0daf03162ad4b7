// Chooses the columns for the names and the text of a record. Stored ids depend on the columns of guessColumns, so
// those stay as they are, and the choice here changes only a record's words.
//
// In a result, `name` lists the columns for the payee, `payer` those for the payer, and `text` those for the
// description. The first filled column of a list counts, and an empty list leaves the value out.
import { filledCells, isHeadingOf, isTextHeading, isUnwanted, sampleSize } from './bank-columns.js'
import { amountOf, cellOf, hasWords } from './bank-rows.js'
import { looksLikeStatus } from './bank-status.js'
import { columnNames, kindWord, readStatus } from './bank-words.js'
import { overflows, plainName } from './csv.js'
import { most } from './lists.js'
import { withoutNumbers } from './words.js'

/** @import { Entry } from './bank.js' */
/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, WordColumns } from './index.js' */
/** @import { Tally } from './tally.js' */

/** @param {string} name a heading, as plainName gives it */
const isPrivate = (name) => isUnwanted(name) || columnNames.holder.test(name) || columnNames.contact.test(name)

/**
 * Whether a cell has only a long number, such as an IBAN. That tells the holder nothing about a payment.
 * @param {string} cell
 */
const isAccountNumber = (cell) => /(\d\D*){5}/.test(cell.slice(0, 60)) && !/\p{L}/u.test(withoutNumbers(cell))

/**
 * Returns the columns that give better names and texts than the guessed ones. A role that is absent keeps its guess.
 * @param {Table} table
 * @param {Columns} columns
 * @param {Tally} tally
 * @returns {WordColumns}
 */
export function wordColumns(table, columns, tally) {
  const names = table.header.map(plainName)
  if (table.bank) {
    const { name, payer = name, text } = table.bank.words ?? {}
    /** @param {string | undefined} list */
    const find = (list) =>
      list
        ?.split('|')
        .map((heading) => names.indexOf(heading))
        .filter((i) => i >= 0)
    return { name: find(name), payer: find(payer), text: find(text) }
  }

  const rows = table.rows.filter((row) => /\d/.test(cellOf(row, columns.date)))
  const samples = names.map((_, i) => filledCells(rows, i))
  const distinctCounts = samples.map((cells) => (most(cells, isAccountNumber) ? 0 : new Set(cells).size))
  const unused = [...names.keys()].filter((i) => {
    if (Object.values(columns).includes(i) || isPrivate(names[i])) return false
    return samples[i].filter(hasWords).length * 2 >= samples[i].length
  })

  const parties = partyColumns({ names, rows, distinctCounts, unused }, columns, table, tally)
  const taken = Object.values(parties).flat()
  const nameColumns = parties.name ?? [columns.name ?? columns.payer ?? -1]
  const hasParty = nameColumns.some((i) => distinctCounts[i] > 0)
  const rest = unused.filter((i) => distinctCounts[i] > 0 && !taken.includes(i))
  return { ...parties, text: textColumns({ names, rows, distinctCounts, unused: rest }, columns, hasParty) }
}

/**
 * @typedef {object} ColumnStats
 * @property {string[]} names the headings, as plainName gives them
 * @property {Row[]} rows
 * @property {number[]} distinctCounts the number of different texts in each column; 0 for account numbers
 * @property {number[]} unused the unused columns that may be copied
 */

/**
 * Chooses the columns that name the other party of a payment.
 * @param {ColumnStats} survey
 * @param {Columns} columns
 * @param {Table} table
 * @param {Tally} tally
 * @returns {WordColumns}
 */
function partyColumns({ names, rows, distinctCounts, unused }, columns, table, tally) {
  const parties = unused.filter((i) => !isTextHeading(names[i]) && !columnNames.partyDetail.test(names[i]))
  /** @param {number} i */
  const isPayer = (i) => columnNames.payer.test(names[i]) && !columnNames.payee.test(names[i])
  /** @param {number} i */
  const isPayee = (i) => columnNames.payee.test(names[i]) && !columnNames.payer.test(names[i])

  // Where each side has a column, one of the two names the holder.
  const sides = [columns.name ?? [], columns.text ?? [], parties].flat().filter((i) => !isTextHeading(names[i]))
  const payer = columns.payer ?? sides.find(isPayer)
  const payee = sides.find(isPayee)
  const guessedColumn = columns.name ?? columns.payer
  const hasOwnColumn = guessedColumn !== payer && guessedColumn !== payee && distinctCounts[guessedColumn ?? -1] > 1
  const hasBothSides = payer !== undefined && payee !== undefined && distinctCounts[payer] + distinctCounts[payee] > 0

  if (hasBothSides && !hasOwnColumn) {
    // With several names in each direction, the payee's column has the other party of all rows.
    const hasBoth = distinctCounts[payer] === 0 && namesByDirection(rows, columns, payee).every(({ size }) => size > 1)
    return { name: [payee], payer: [hasBoth ? payee : payer] }
  }

  // Keep the guess if its names vary, or if its heading plainly means the other party.
  if (guessedColumn === undefined || distinctCounts[guessedColumn] > 1) return {}

  if (
    distinctCounts[guessedColumn] === 1 &&
    (names[guessedColumn].includes('merchant') || columnNames.party.test(names[guessedColumn]))
  ) {
    return {}
  }

  // The guessed column is empty or constant, so prefer one with more names.
  const betterColumn = parties.find(
    (i) =>
      distinctCounts[i] > distinctCounts[guessedColumn] &&
      (isHeadingOf('name', names[i]) || columnNames.party.test(names[i])),
  )
  if (betterColumn !== undefined) return { name: [betterColumn], payer: [betterColumn] }

  // One name on all rows, whatever their text and direction, is the holder's, or that of a merchant who gave a refund.
  const mayBeHolder =
    rows.every((row) => cellOf(row, guessedColumn)) &&
    namesByDirection(rows, columns, guessedColumn).length > 1 &&
    distinctCounts[columns.text ?? -1] > 2
  if (!mayBeHolder) return {}

  const name = cellOf(rows[0], guessedColumn)
  const holder = holderReader(table)(rows[0])
  const isHolder = holder ? plainName(holder) === plainName(name) : isPayer(guessedColumn)
  if (isHolder) return { name: [], payer: [] }

  if (!holder && !columnNames.payee.test(names[guessedColumn]))
    tally.addNote('name', rows[0].line, withoutNumbers(name))
  return {}
}

/**
 * Returns a function that gives the holder's name, if a title or a column states it.
 * @param {Table} table
 */
function holderReader({ header, titles }) {
  const column = header.findIndex((name) => columnNames.holder.test(plainName(name)))
  const title = titles.find(({ cells }) => columnNames.holder.test(plainName(cells[0])))?.cells[1]

  return (/** @type {Row} */ row) => title || cellOf(row, column)
}

/**
 * The different names in a column, for each direction that occurs.
 * @param {Row[]} rows
 * @param {Columns} columns
 * @param {number} column
 */
function namesByDirection(rows, columns, column) {
  const onCredits = new Set()
  const onDebits = new Set()
  for (const row of rows.slice(0, sampleSize)) {
    const { direction, sign } = amountOf(row, columns, {}).amount ?? {}
    const isDebit = direction ? direction === 'debit' : sign === '-'
    const names = isDebit ? onDebits : onCredits
    if (cellOf(row, column)) names.add(plainName(cellOf(row, column)))
  }
  return [onCredits, onDebits].filter(({ size }) => size > 0)
}

/**
 * Returns the text columns in order of preference, or undefined to keep the guess.
 * @param {ColumnStats} survey
 * @param {Columns} columns
 * @param {boolean} hasParty
 */
function textColumns({ names, rows, distinctCounts, unused }, { text }, hasParty) {
  const named = unused.filter((i) => isTextHeading(names[i])).sort((a, b) => distinctCounts[b] - distinctCounts[a])
  const unnamed = unused
    .filter((i) => !hasParty && !columnNames.category.test(names[i]) && !looksLikeStatus(rows, i))
    .sort((a, b) => distinctCounts[b] - distinctCounts[a])
  const candidates = [...named, ...unnamed]
  if (text === undefined && hasParty) return named.length > 0 ? named : undefined

  /** @param {number} i */
  const isMostlyFilled = (i) => most(rows.slice(0, sampleSize), (row) => cellOf(row, i))
  const firstChoice = candidates.find(isMostlyFilled)
  if (text === undefined) return firstChoice === undefined ? candidates.slice(0, 1) : [firstChoice]

  // Without a known name, the guess is the column with the most letters. That can be a status, or one of the parties.
  const isParty = hasParty && (columnNames.payer.test(names[text]) || columnNames.payee.test(names[text]))
  if (!isTextHeading(names[text]) && isParty) return named

  const mayBeStatus = !isTextHeading(names[text]) && looksLikeStatus(rows, text)
  if (mayBeStatus && firstChoice !== undefined && distinctCounts[firstChoice] >= distinctCounts[text]) {
    return [firstChoice]
  }

  // An empty or constant text column gives way to a more varied one.
  const filledCount = filledCells(rows, text).length
  const isFilled = filledCount * 2 > Math.min(rows.length, sampleSize)
  const isConstant = distinctCounts[text] === 1 && filledCount > 1 && isFilled
  const betterColumn =
    isConstant || distinctCounts[text] === 0
      ? candidates.find((i) => distinctCounts[i] > distinctCounts[text])
      : undefined
  if (betterColumn !== undefined) return [betterColumn, text]

  // Where rows run on beyond the header, wordReader joins the columns.
  const mayBeKind = isFilled && !rows.some((row) => overflows(row, names.length))
  const specificColumn = mayBeKind
    ? candidates.find((i) => isMoreSpecific({ names, rows, distinctCounts, unused }, i, text))
    : undefined
  if (specificColumn !== undefined) return [specificColumn, text]

  // Keep the guess, and fill its gaps from the other text columns.
  return rows.every((row) => cellOf(row, text)) ? undefined : [text, ...named]
}

/**
 * Whether a column tells payments apart, where the guessed text has only their kind, such as "Card payment".
 * @param {ColumnStats} survey
 * @param {number} column
 * @param {number} text
 */
function isMoreSpecific({ names, rows, distinctCounts }, column, text) {
  /** @param {number} i */
  const wordsIn = (i) => filledCells(rows, i).flatMap((cell) => plainName(cell).match(/\p{L}{2,}/gu) ?? [])
  /**
   * Whether at least two thirds of the words only name a kind of payment.
   * @param {string[]} words
   */
  const areKinds = (words) => words.filter((word) => kindWord.test(word)).length * 3 >= words.length * 2
  const guessedWords = wordsIn(text)
  const candidateWords = wordsIn(column)
  if (guessedWords.length === 0 && !isTextHeading(names[text])) return true
  if (distinctCounts[column] < distinctCounts[text] || areKinds(candidateWords)) return false
  if (areKinds(guessedWords) || columnNames.category.test(names[text])) return true

  // A few shops repeat too, so the other column must say more. Numbers, as in a reference, say nothing.
  const extendsName = names[text] !== '' && names[column].includes(names[text])
  const isMoreVaried = distinctCounts[column] >= (extendsName ? distinctCounts[text] + 1 : distinctCounts[text] * 2)
  return (
    isMoreVaried &&
    candidateWords.length >= guessedWords.length &&
    new Set(candidateWords).size > new Set(guessedWords).size
  )
}

/**
 * Returns the columns that may describe a row whose name and text are empty, those with the most texts first. A column
 * of parties is none, since it may name the holder.
 * @param {Table} table
 * @param {Columns} columns
 */
function spareColumns({ header, rows, words, bank }, columns) {
  if (!words || bank) return []

  const used = Object.values({ ...columns, text: undefined })
  const otherRoles = [columnNames.payer, columnNames.payee, columnNames.category, columnNames.statusPart]
  /** @param {string} name */
  const mayDescribe = (name) =>
    !isPrivate(name) && (isTextHeading(name) || !otherRoles.some((pattern) => pattern.test(name)))
  const textCounts = header.map((_, i) => new Set(filledCells(rows, i)).size)
  return [...header.keys()]
    .filter((i) => !used.includes(i) && mayDescribe(plainName(header[i])))
    .sort((a, b) => textCounts[b] - textCounts[a])
}

/**
 * Returns a function that gives the words of a row's record.
 * @param {Table} table
 * @param {Columns} columns
 * @returns {(row: Row) => Entry['words']}
 */
export function wordReader(table, columns) {
  const { header, words } = table
  const names = header.map(plainName)
  const holderOf = holderReader(table)
  const spares = spareColumns(table, columns)

  // Cells beyond the header continue its last column.
  const lastColumn = header.findLastIndex(Boolean)
  const continuesText = lastColumn === columns.text || (words && lastColumn >= 0 && isTextHeading(names[lastColumn]))

  /**
   * @param {Row} row
   * @param {number[]} [list]
   */
  const firstFilled = (row, list) => {
    if (!list) return undefined
    return list.map((i) => cellOf(row, i)).find(Boolean) ?? ''
  }

  /**
   * @param {Row} row
   * @param {number[] | undefined} list
   * @param {number | undefined} guessedColumn
   */
  const partyOf = (row, list, guessedColumn) => {
    const name = firstFilled(row, list)
    return words && isAccountNumber(name ?? cellOf(row, guessedColumn)) ? '' : name
  }

  return (row) => {
    let payer = partyOf(row, words?.payer, columns.payer ?? columns.name)
    const holder = holderOf(row)
    if (words && holder) {
      const payerName = payer ?? cellOf(row, columns.payer ?? columns.name)
      if (plainName(payerName) === plainName(holder)) payer = ''
    }

    let text = firstFilled(row, words?.text)
    if (continuesText && overflows(row, header.length)) {
      const pieces = new Set([text ?? cellOf(row, columns.text), ...row.cells.slice(lastColumn)])
      text = [...pieces].join(' ')
    }

    const hasText = text ?? cellOf(row, columns.text)
    const spare = hasText ? undefined : spares.map((i) => cellOf(row, i)).find((c) => hasWords(c) && !readStatus(c))
    return { payee: partyOf(row, words?.name, columns.name ?? columns.payer), payer, text, spare }
  }
}
