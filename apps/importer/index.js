// Turns the exports of banks, Amazon, Spotify and Netflix into records. It makes no request.
//
// The holder is the person whose data is imported. A shape is a standard kind of record, such as a purchase. A source
// names where records come from, such as "amazon".
import { Refusal } from '../../registry/client/js/form.js'
import { monthOf } from '../../registry/client/js/shapes.js'
import { readCurrency } from './amounts.js'
import { bankSource } from './bank.js'
import { encodingDoubt, encodingOf } from './encodings.js'
import { inputsOf, readerIn, serviceShapes } from './inputs.js'
import { addToGroup } from './lists.js'
import { limits, refusal } from './refusals.js'
import { sumsOf } from './sums.js'
import { Run, Tally } from './tally.js'
import { chunksOf, damagedWord, decode } from './text.js'

export { limits, Refusal }

/**
 * @typedef {{id: string, [member: string]: any}} DataRecord
 * @typedef {'bank-csv' | 'ofx' | 'camt' | 'amazon' | 'spotify' | 'netflix'} Kind bank-csv is also a bank's XLSX
 *
 * @typedef {object} Columns The columns of a bank's CSV, counted from 0. It needs date, and amount or debit and credit.
 * @property {number} [date]
 * @property {number} [valueDate]
 * @property {number} [amount]
 * @property {number} [debit] money that leaves
 * @property {number} [credit] money that arrives
 * @property {number} [direction] says debit or credit, as D and C, S and H, or Af and Bij
 * @property {number} [currency]
 * @property {number} [name] the other party
 * @property {number} [payer] the other party where money arrives, if that has a column of its own
 * @property {number} [text]
 * @property {number} [status] says which rows are pending
 * @property {number} [fee] money that leaves beside the amount
 *
 * @typedef {Partial<Record<'name' | 'payer' | 'text', number[]>>} WordColumns Columns that replace those of Columns in
 *   a record, but not in its id. The first one that is filled counts.
 *
 * @typedef {object} Answers All members can be stored as JSON.
 * @property {Columns} [columns] replaces the guess as a whole
 * @property {'dmy' | 'mdy' | 'ymd'} [dateOrder]
 * @property {'.' | ','} [decimal]
 * @property {'received' | 'spent'} [sign] what an amount without a sign is
 * @property {string} [currency] ISO 4217, for rows that name none
 * @property {string} [profile] the holder's profile in a Netflix household
 * @property {string} [account] the holder's name for a bank account, which makes the source bank-NAME; never asked for
 * @property {Record<string, string>} [settled] the holder's choice for each Doubt, by its id
 *
 * @typedef {object} Doubt What a bank's file leaves open, and no balance decides. The holder must answer it.
 * @property {string} id
 * @property {'status' | 'direction' | 'column' | 'row' | 'table' | 'balance' | 'currency' | 'undated' | 'unit'
 *   | 'conversion' | 'sheets' | 'minus' | 'day' | 'encoding'} kind
 *   - status, direction: an unknown word in that column
 *   - column: an unused column with money
 *   - row: a row that may be a balance
 *   - table: the sign in a further table
 *   - balance: balances that no reading agrees with
 *   - currency: whether a column of currencies is that of the amount
 *   - undated: rows without a booking date
 *   - unit: amounts without decimals, which may be cents
 *   - conversion: whether a second amount, in another currency, is the account's
 *   - minus: the direction of credits that have a minus
 *   - sheets: whether payments only repeat those of an earlier sheet
 *   - day: whether payments only repeat those of an earlier export, which ends or begins on their day
 *   - encoding: that of a file which is not Unicode
 * @property {string} [file]
 * @property {number} row the first that it concerns
 * @property {string} text the word, the column's name, an amount, or what the row says
 * @property {string[]} choices
 * @property {string[]} [samples] for encoding, some words of the file as each choice spells them
 * @property {number} [count] of the rows that it concerns, for row and undated
 * @property {string} [currency] the one that the row's amount may be in; for conversion, that of the second amount
 * @property {string} [answer] the holder's choice
 *
 * @typedef {object} Note A finding that the holder must be shown.
 * @property {'types' | 'gap' | 'guessed' | 'encoding' | 'name' | 'currency'} kind
 *   - types: the directions of an OFX file are taken from its types
 *   - gap: one balance differs, among others that agree
 *   - guessed: the file is not Unicode, and its encoding is a guess or the holder's choice
 *   - encoding: letters are damaged
 *   - name: all rows have one name, which may be the holder's own
 *   - currency: a row names another currency than the holder's answer
 * @property {string} file
 * @property {number} row 1 if it concerns the whole file
 * @property {string} [text] for guessed, the encoding; for encoding, a word that looks wrong; for name, the name; for
 *   currency, the row's
 *
 * @typedef {object} Sums The transactions of one currency.
 * @property {string} currency
 * @property {number} count
 * @property {string} from the first day
 * @property {string} to
 * @property {string} received
 * @property {string} spent without a sign
 * @property {DataRecord[]} largest the holder's three largest payments
 * @property {boolean} confirmed by the balances in the files
 *
 * @typedef {object} Questions What one screen shows and asks. After each change, call readExport again.
 * @property {string} key names the layout of the file: the answers go under it, and may be remembered under it
 * @property {(keyof Answers)[]} open what the holder must answer; until then the part has no records
 * @property {Answers} answers all that applies and is not open: as the holder has answered, or else as the file
 *   suggests. columns is there also while it is open, which it is if it lacks the date or the amount
 * @property {boolean} [unsure] a bank's CSV: the columns are guessed from values alone, so the holder must confirm them
 * @property {string} [bank] a bank's CSV: the name of the bank, if its header is known
 * @property {Doubt[]} [doubts]
 * @property {string[]} [header] a bank's CSV: the name of each column, or '' where it has none
 * @property {WordColumns} [words] a bank's CSV: set while the columns of names and text are the guessed ones
 * @property {string[][]} [rows] a bank's CSV: its first rows that are not left out
 * @property {string} [date] a date as the file has it, for the question dateOrder
 * @property {string} [amount] an amount as the file has it, for the questions sign and decimal
 * @property {string[]} [profiles]
 *
 * @typedef {'pending' | 'cancelled' | 'no_transaction' | 'private_session' | 'podcast' | 'trailer' | 'other_profile'
 *   | 'duplicate' | 'free'} LeftOutReason no_transaction is a title, a balance or a total; duplicate is in another of
 *   the files too; free is an item with neither a quantity nor a price
 * @typedef {'date' | 'amount' | 'currency' | 'direction' | 'quantity' | 'duration' | 'name' | 'columns' | 'syntax'}
 *   UnreadReason The value that is missing or cannot be read. columns is a row with too many or too few; syntax is no
 *   JSON object.
 * @typedef {{file: string, row: number, reason: UnreadReason, value: string, amount?: string}} Unread
 *   row is the line in CSV, else the entry, from 1; amount is as written
 *
 * @typedef {object} Part All files of one kind and one key.
 * @property {Kind} kind
 * @property {string} shape
 * @property {string} source
 * @property {string[]} files
 * @property {number} count of the records
 * @property {Map<string, DataRecord[]>} months in order
 * @property {{reason: LeftOutReason, count: number}[]} leftOut
 * @property {Unread[]} unread
 * @property {Sums[]} sums of transactions
 * @property {[string, string][]} spans the first and the last day of each file with transactions
 * @property {Set<string>} omitted the day and the size of each amount that is left out, such as "2026-03-31 1649.25".
 *   With a currency behind it, the amount counts, but not in that currency
 * @property {string[]} marks of the rows of each file's first and last day, to be kept for Stored.marks
 * @property {Set<string>} continuedDays the days whose payments come on top of the stored ones
 * @property {string[][]} idsByFile the ids of each file's transactions that have no reference from the bank
 * @property {Note[]} notes
 * @property {Questions} [questions] for bank files and Netflix, and for Amazon if a spreadsheet has left a form
 *   ambiguous
 *
 * @typedef {object} Stored The transactions of earlier imports.
 * @property {(source: string, month: string) => Promise<Record<string, any>[]>} records
 * @property {(source: string) => Promise<string[]>} marks see shared-day.js
 *
 * @typedef {object} Options
 * @property {Stored} [stored]
 * @property {Record<string, Answers>} [answers] by Questions.key
 * @property {Record<string, Answers>} [remembered] the holder's answers for earlier files; one that a file speaks
 *   against is open again
 * @property {AbortSignal} [signal]
 * @property {(done: number, total: number) => void} [onProgress] in unpacked bytes
 *
 * @typedef {{kind: Kind, key: string, read: (texts: AsyncIterable<string>, tally: Tally) => Promise<void>}} Reader of
 *   one file
 *
 * @typedef {object} Input A file, or a sheet of a workbook.
 * @property {string} name
 * @property {number} size
 * @property {() => ReadableStream<Uint8Array>} stream
 * @property {Set<string>} [numerals] the digits of a sheet's numeric cells, whose decimal point is not the file's
 * @property {Map<string, number>} [counts] how often each id has occurred in all sheets of the workbook
 */

/**
 * Reads exports, loose or in ZIPs, and knows each by its content. ignored names the other files in the ZIPs, and the
 * other sheets of workbooks.
 *
 * It throws a Refusal with the name of the file in its member file. The reason is one of unknown_kind, empty,
 * encoding, spreadsheet, no_transactions, no_table, damaged, too_large, too_many_rows, too_long, too_deep, doctype,
 * zip_nested, or of those of readZip. Its member format names a bank's format that has no reader: XLS, MT940, QIF, PDF or
 * CAMT.054.
 * @param {Iterable<Blob & {name?: string}>} files
 * @param {Options} [options]
 * @returns {Promise<{parts: Part[], ignored: string[]}>}
 */
export async function readExport(files, { answers = {}, remembered = {}, stored, signal, onProgress } = {}) {
  const run = new Run(signal, stored)
  const { inputs, ignored } = await findInputs(files, run)

  const totalBytes = inputs.reduce((sum, { size }) => sum + size, 0)
  let bytesRead = 0
  /** @param {number} bytes */
  const onRead = (bytes) => {
    bytesRead += bytes
    onProgress?.(bytesRead, totalBytes)
  }

  /**
   * Files with the same layout share a tally, and become one part.
   * @type {Map<string, {kind: Kind, tally: Tally}>}
   */
  const groups = new Map()
  for (const input of inputs) {
    const { kind, key } = input
    const allAnswers = validAnswers({ ...remembered[key], ...answers[key] })
    const group = groups.get(key) ?? { kind, tally: new Tally(run, key, allAnswers, validAnswers(answers[key])) }
    groups.set(key, group)

    const { tally } = group
    tally.begin(input)
    await withFileName(input.name, () => readInput(input, tally, onRead))
  }

  const parts = []
  for (const { kind, tally } of groups.values()) parts.push(await partOf(kind, tally))
  return { parts, ignored }
}

/**
 * Finds the exports in the files, and checks their sizes.
 * @param {Iterable<Blob & {name?: string}>} files
 * @param {Run} run
 */
async function findInputs(files, run) {
  /** @type {(Input & Reader)[]} */
  const inputs = []
  /** @type {string[]} */
  const ignored = []
  for (const file of files) {
    await withFileName(file.name ?? '', async () => {
      for (const input of await inputsOf(file, ignored, run)) {
        const isTable = ['bank-csv', 'amazon', 'netflix'].includes(input.kind)
        if (isTable && input.size > limits.table) throw refusal('too_large')
        run.countBytes(input.size)
        inputs.push(input)
      }
    })
  }

  return { inputs, ignored }
}

/**
 * Reads an input. If it is not Unicode, the holder is asked for its encoding, unless it is a known bank's or a
 * service's.
 * @param {Input & Reader} input
 * @param {Tally} tally
 * @param {(bytes: number) => void} onRead
 */
async function readInput(input, tally, onRead) {
  const { settled = {} } = tally.allAnswers
  /** @type {{guess: string, sample: Uint8Array} | undefined} */
  let legacy
  /** @type {Parameters<typeof decode>[1]} */
  const choose = (guess, sample) => {
    legacy = { guess, sample }
    return encodingOf(guess, settled)
  }

  const hasChosen = Object.keys(settled).some((id) => id.startsWith('encoding:'))
  const reader = hasChosen ? await readerIn(input, choose) : input
  await reader.read(textsOf(input, tally, onRead, choose), tally)
  if (!legacy) return

  const { guess, sample } = legacy
  const isKnown = serviceShapes[input.kind] ?? tally.questions.bank
  const answer = isKnown ? encodingOf(guess, settled) : tally.addDoubt(encodingDoubt(sample, guess, settled))
  if (answer) tally.addNote('guessed', 1, answer)
}

/**
 * Yields the text of an input in pieces, and notes words that look wrongly decoded.
 * @param {Input} input
 * @param {Tally} tally
 * @param {(bytes: number) => void} onRead
 * @param {Parameters<typeof decode>[1]} chooseEncoding
 */
async function* textsOf(input, tally, onRead, chooseEncoding) {
  async function* countedChunks() {
    for await (const chunk of chunksOf(input.stream())) {
      yield chunk
      onRead(chunk.length)
    }
  }

  for await (const text of decode(countedChunks(), chooseEncoding)) {
    const word = damagedWord(text)
    if (word) tally.addNote('encoding', 1, word)

    await tally.run.yieldIfDue()
    yield text
  }
}

/**
 * Adds the file's name to a refusal.
 * @param {string} file
 * @param {() => Promise<void>} work
 */
async function withFileName(file, work) {
  try {
    await work()
  } catch (err) {
    throw err instanceof Refusal ? Object.assign(err, { file }) : err
  }
}

/**
 * Drops invalid answers, so that their questions are open again.
 * @param {Answers} [answers]
 * @returns {Answers}
 */
function validAnswers({ dateOrder, decimal, sign, currency, ...rest } = {}) {
  /**
   * @template T
   * @param {T} answer
   * @param {string[]} allowed
   */
  const ifAllowed = (answer, ...allowed) => (allowed.includes(String(answer)) ? answer : undefined)
  return {
    ...rest,
    dateOrder: ifAllowed(dateOrder, 'dmy', 'mdy', 'ymd'),
    decimal: ifAllowed(decimal, '.', ','),
    sign: ifAllowed(sign, 'received', 'spent'),
    currency: readCurrency(currency?.trim() ?? ''),
  }
}

/**
 * Builds the result for the files of one layout. It has no records while a question is open.
 * @param {Kind} kind
 * @param {Tally} tally
 * @returns {Promise<Part>}
 */
async function partOf(kind, tally) {
  const { run, records, leftOut, unread, files, questions, allAnswers, waiting, notes, spans, omitted } = tally
  const shape = serviceShapes[kind] ?? 'transaction'
  /** @type {Map<string, DataRecord[]>} */
  const months = new Map()
  let count = 0
  await run.each(waiting ? [] : records.values(), (record) => {
    if (!record) return
    const month = String(monthOf(shape, record))
    addToGroup(months, month, record)
    count++
  })

  const hasQuestions = waiting || Object.keys(questions.answers).length > 0 || (kind !== 'amazon' && kind !== 'spotify')
  return {
    kind,
    shape,
    source: serviceShapes[kind] ? kind : bankSource(allAnswers.account),
    files,
    count,
    notes,
    sums: serviceShapes[kind] ? [] : await sumsOf(months, tally),
    spans: spans.filter(Boolean),
    omitted,
    marks: [...tally.marks],
    continuedDays: tally.continuedDays,
    idsByFile: tally.idsByFile,
    months: new Map([...months].sort(([a], [b]) => (a < b ? -1 : 1))),
    leftOut: Array.from(leftOut, ([reason, count]) => ({ reason, count })),
    unread: unread.sort(byFileAndRow),
    ...(hasQuestions ? { questions } : {}),
  }
}

/**
 * @param {Unread} a
 * @param {Unread} b
 */
function byFileAndRow(a, b) {
  if (a.file === b.file) return a.row - b.row
  return a.file < b.file ? -1 : 1
}

/**
 * Adds the records whose id is new. Existing records stay as they are.
 * @template {Record<string, any>} T
 * @param {T[]} existing
 * @param {T[]} records
 * @returns {{records: T[], added: number}}
 */
export function merge(existing, records) {
  const ids = new Set(existing.map((record) => record.id))
  const added = []
  for (const record of records) {
    if (ids.has(record.id)) continue
    ids.add(record.id)
    added.push(record)
  }
  return { records: existing.concat(added), added: added.length }
}
