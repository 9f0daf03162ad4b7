// Collects what becomes of each row, and gives records their ids.
//
// A doubt is a question to the holder about what the file leaves open. A note is a warning that needs no answer. Their
// types are in index.js.
import { inferDecimalMark } from './amounts.js'
import { limits, refusal } from './refusals.js'
import { oneLine, shortened, withoutNumbers } from './words.js'

/** @import { Answers, DataRecord, Doubt, Input, LeftOutReason, Note, Questions } from './index.js' */
/** @import { Stored, Unread, UnreadReason } from './index.js' */

/**
 * Returns the character code of the base64url digit for six bits.
 * @param {number} bits
 * @param {number} shift
 */
const base64Digit = (bits, shift) =>
  'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'.charCodeAt((bits >>> shift) & 63)

/**
 * A non-cryptographic 64-bit hash of a text, as 12 characters of base64url. Stored ids depend on this function and on
 * the importers' keys. After a change, the next import would add every record again.
 * @param {string} text
 */
export function digest(text) {
  let a = 0x811c9dc5
  let b = 0x9e3779b9
  for (let i = 0; i < text.length; i++) {
    a = Math.imul(a ^ text.charCodeAt(i), 0x85ebca6b)
    a ^= a >>> 13
    b = Math.imul(b + a, 0xc2b2ae35)
    b ^= b >>> 16
  }

  return String.fromCharCode(
    base64Digit(a, 30),
    base64Digit(a, 24),
    base64Digit(a, 18),
    base64Digit(a, 12),
    base64Digit(a, 6),
    base64Digit(a, 0),
    base64Digit(b, 30),
    base64Digit(b, 24),
    base64Digit(b, 18),
    base64Digit(b, 12),
    base64Digit(b, 6),
    base64Digit(b, 0),
  )
}

/**
 * The id of one of several records with the same key.
 * @param {string} hash the digest of the key
 * @param {number} number from 1
 */
export const numberedId = (hash, number) => (number === 1 ? hash : `${hash}-${number}`)

/**
 * The inverse of numberedId.
 * @param {string} id
 */
export const idParts = (id) => ({ hash: id.slice(0, 12), number: Number(id.slice(13)) || 1 })

/**
 * Drops empty members. To save time, the record is copied only if it has one.
 * @param {DataRecord} record
 */
function withoutEmpty(record) {
  for (const member in record) {
    if (record[member]) continue

    const copy = /** @type {DataRecord} */ ({})
    for (const name in record) {
      if (record[name]) copy[name] = record[name]
    }
    return copy
  }
  return record
}

/** The state of one import: it counts the rows, and lets the page run in between. */
export class Run {
  #signal
  #rows = 0
  #bytes = 0
  #lastYield = performance.now()

  /**
   * @param {AbortSignal} [signal]
   * @param {Stored} [stored]
   */
  constructor(signal, stored) {
    this.#signal = signal
    this.stored = stored
  }

  countRow() {
    this.#rows++
    if (this.#rows > limits.rows) throw refusal('too_many_rows')
  }

  /** @param {number} size unpacked */
  countBytes(size) {
    this.#bytes += size
    if (this.#bytes > limits.size) throw refusal('too_large')
  }

  /** Lets other tasks run, if they have waited 20 ms. A timer would take a second in a tab that is hidden. */
  async yieldIfDue() {
    if (performance.now() - this.#lastYield > 20) {
      const { port1, port2 } = new MessageChannel()
      await new Promise((resolve) => {
        port1.onmessage = resolve
        port2.postMessage(0)
      })

      port1.close()
      this.#lastYield = performance.now()
    }

    this.#signal?.throwIfAborted()
  }

  /**
   * Calls visit for each item, and yields to the event loop now and then.
   * @template T
   * @param {Iterable<T>} items
   * @param {(item: T) => unknown} visit
   */
  async each(items, visit) {
    let visited = 0
    for (const item of items) {
      visit(item)
      visited++
      if (visited % 256 === 0) await this.yieldIfDue()
    }
  }
}

/** The records and questions of all files with one layout, which are read one after another. */
export class Tally {
  /** @type {Map<string, DataRecord | undefined>} by id; undefined if it is withheld */
  records = new Map()
  /** @type {Map<LeftOutReason, number>} */
  leftOut = new Map()
  /** @type {Unread[]} */
  unread = []
  /** @type {string[]} */
  files = []
  /** @type {Note[]} */
  notes = []
  /**
   * The first and the last day of the transactions of each file.
   * @type {[string, string][]}
   */
  spans = []
  /**
   * The day and the size of each amount that is left out.
   * @type {Set<string>}
   */
  omitted = new Set()
  /**
   * The currencies with a transaction that no balance has confirmed.
   * @type {Set<string>}
   */
  unconfirmed = new Set()
  /** @type {Set<string>} see Part */
  marks = new Set()
  /** @type {Set<string>} see Part */
  continuedDays = new Set()
  /** @type {string[][]} see Part */
  idsByFile = []
  /** @type {Questions} */
  questions
  /** @type {Map<string, number>} how often each key has occurred in this file or sheet */
  #seen = new Map()
  /** @type {Input | undefined} */
  #input
  /** @type {Set<string>} */
  #doubtIds = new Set()
  /** @type {Doubt | undefined} */
  #sheetDoubt

  /**
   * @param {Run} run
   * @param {string} key
   * @param {Answers} allAnswers the holder's answers, including those remembered from earlier imports
   * @param {Answers} currentAnswers only the answers for this import
   */
  constructor(run, key, allAnswers, currentAnswers) {
    this.run = run
    this.allAnswers = allAnswers
    this.currentAnswers = currentAnswers
    this.questions = { key, open: [], answers: allAnswers.account ? { account: allAnswers.account } : {} }
  }

  /**
   * Starts the next file or sheet.
   * @param {Input} input
   */
  begin(input) {
    const isNextSheet = input.counts !== undefined && input.counts === this.#input?.counts
    if (!isNextSheet) this.idsByFile.push([])

    this.#input = input
    this.files.push(input.name)
    this.#seen.clear()
    this.#sheetDoubt = undefined
  }

  /**
   * Returns the id for a record's key. Rows of one file that have the same key are numbered, so two equal payments stay
   * two, in every export. The numbers run on through the sheets of a workbook. One sheet may only repeat another, so
   * the holder is asked.
   * @param {string} key
   * @param {number} [row]
   */
  id(key, row = 1) {
    const id = digest(key)
    const inThisSheet = (this.#seen.get(id) ?? 0) + 1
    this.#seen.set(id, inThisSheet)

    const counts = this.#input?.counts
    const number = counts ? (counts.get(id) ?? 0) + 1 : inThisSheet
    counts?.set(id, number)
    const isRepeat = number > inThisSheet && this.#sheetRepeats(id, row)

    return numberedId(id, isRepeat ? inThisSheet : number)
  }

  /** Whether the holder is asked if this sheet repeats an earlier one. */
  get hasSheetDoubt() {
    return this.#sheetDoubt !== undefined
  }

  /**
   * Asks, once for each sheet, whether its payments that equal those of an earlier sheet only repeat them.
   * @param {string} id of the first such payment
   * @param {number} row
   */
  #sheetRepeats(id, row) {
    const choices = ['payment', 'repeat']
    this.#sheetDoubt ??= { id: `sheets:${this.files.length}-${id.slice(-3)}`, kind: 'sheets', row, text: '', choices }
    return this.addDoubt(this.#sheetDoubt) === 'repeat'
  }

  /**
   * Adds a record. Of two records with one id, the one with more members stays.
   * @param {DataRecord} record Empty members are dropped.
   */
  add(record) {
    record = withoutEmpty(record)
    if (this.records.has(record.id)) {
      this.leaveOut('duplicate')
      const earlier = this.records.get(record.id)
      if (!earlier || Object.keys(earlier).length >= Object.keys(record).length) return
    } else {
      this.run.countRow()
    }
    this.records.set(record.id, record)
  }

  /**
   * Counts a row that is left out on purpose.
   * @param {LeftOutReason} reason
   * @param {string} [id] to keep the record out even if another file has it
   */
  leaveOut(reason, id) {
    this.run.countRow()
    this.leftOut.set(reason, (this.leftOut.get(reason) ?? 0) + 1)
    if (id === undefined) return
    if (this.records.get(id)) this.leftOut.set('duplicate', (this.leftOut.get('duplicate') ?? 0) + 1)
    this.records.set(id, undefined)
  }

  /**
   * Reports a row that cannot be read.
   * @param {number} row
   * @param {UnreadReason} reason
   * @param {unknown} [value]
   * @param {string} [amount] as written
   */
  addUnread(row, reason, value = '', amount = '') {
    this.run.countRow()
    const shown = withoutNumbers(typeof value === 'number' ? String(value) : value).slice(0, 60)
    this.unread.push({
      file: this.#currentFile,
      row,
      reason,
      value: shown,
      ...(amount ? { amount: oneLine(amount, 30) } : {}),
    })
  }

  /**
   * Adds a day to the span of this file.
   * @param {string} day
   */
  extendSpan(day) {
    const fileIndex = this.files.length - 1
    this.spans[fileIndex] ??= [day, day]
    const span = this.spans[fileIndex]
    if (day < span[0]) span[0] = day
    if (day > span[1]) span[1] = day
  }

  /**
   * Keeps the first note of each kind, and of each guessed encoding.
   * @param {Note['kind']} kind
   * @param {number} row
   * @param {string} [text]
   */
  addNote(kind, row, text) {
    if (this.notes.some((note) => note.kind === kind && (kind !== 'guessed' || note.text === text))) return

    this.notes.push({ kind, file: this.#currentFile, row, ...(text ? { text: oneLine(text, 30) } : {}) })
  }

  /**
   * Lists a doubt, and returns the holder's answer. Without one, the import gets no records, so what the caller does
   * then only decides which further questions come up.
   * @param {Doubt} doubt
   */
  addDoubt(doubt) {
    const { id, choices, text } = doubt
    const { questions } = this
    questions.doubts ??= []

    const answer = choices.find((choice) => choice === this.allAnswers.settled?.[id])
    if (!this.#doubtIds.has(id)) {
      questions.doubts.push({
        ...doubt,
        text: shortened(withoutNumbers(text), 72),
        file: this.#currentFile,
        answer,
      })
    }

    this.#doubtIds.add(id)
    if (!answer && !questions.open.includes('settled')) questions.open.push('settled')
    return answer
  }

  /**
   * Returns the holder's answer, or else what the file suggests. With neither, the question becomes open. It also does
   * if the file contradicts a remembered answer, since two banks can have the same layout.
   * @template {keyof Answers} Q
   * @param {Q} question
   * @param {Answers[Q]} [suggested]
   * @param {Answers[Q] | null} [holderAnswer] null if the caller has weighed the holder's answer
   */
  ask(question, suggested, holderAnswer = this.allAnswers[question]) {
    const { open, answers } = this.questions
    const answer = holderAnswer ?? suggested
    const isContradicted =
      suggested !== undefined && answer !== suggested && this.currentAnswers[question] === undefined
    if ((answer === undefined || isContradicted) && !open.includes(question)) open.push(question)

    if (open.includes(question)) {
      delete answers[question]
    } else {
      answers[question] = answer
    }
    return answer
  }

  /**
   * Returns the order of day, month and year, and asks for it if the dates leave it open.
   * @param {ReturnType<typeof import('./dates.js').inferDateOrder>} guess
   */
  askDateOrder(guess) {
    if (!guess) return
    if (!this.questions.open.includes('dateOrder')) this.questions.date = guess.example
    return this.ask('dateOrder', guess.order)
  }

  /**
   * Returns the decimal mark if an amount needs one, and asks for it if the amounts leave it open.
   * @param {(import('./amounts.js').Amount | undefined)[]} amounts all of this file
   */
  askDecimalMark(amounts) {
    const guess = inferDecimalMark(amounts.filter((amount) => amount && !this.#input?.numerals?.has(amount.digits)))
    if (!guess) return
    if (!this.questions.open.includes('decimal')) this.questions.amount = guess.example
    return this.ask('decimal', guess.mark)
  }

  get #currentFile() {
    return this.files[this.files.length - 1]
  }

  /** Whether a question is open. No records are made until it is answered. */
  get waiting() {
    return this.questions.open.length > 0
  }
}
