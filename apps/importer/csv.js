// Reads CSV (RFC 4180) piece by piece, with any delimiter and any line ends.
import { limits, refusal } from './refusals.js'

/** @typedef {{line: number, cells: string[]}} Row line is where the row begins, from 1 */

/**
 * A streaming CSV parser. A quote within a cell is text, and so is what follows a closing quote. So a stray quote never
 * swallows the next rows.
 */
export class CsvReader {
  #delimiter
  /** @type {'plain' | 'quoted' | 'closed'} closed is right after a quote that may end the cell */
  #state = 'plain'
  /** @type {string[]} */
  #cells = []
  #cell = ''
  #blank = true // the cell has only spaces so far
  #length = 0
  #line = 1
  #rowLine = 1
  #afterCR = false

  /** @param {string} delimiter */
  constructor(delimiter) {
    this.#delimiter = delimiter
  }

  /**
   * Returns the rows that text completes.
   * @param {string} text
   */
  push(text) {
    /** @type {Row[]} */
    const rows = []
    let from = 0 // the start of the text that is not yet copied to the cell
    for (let i = 0; i < text.length; i++) {
      const char = text[i]
      const endsCRLF = char === '\n' && this.#afterCR
      const isLineEnd = char === '\n' || char === '\r'
      this.#afterCR = char === '\r'
      if (isLineEnd && !endsCRLF) this.#line++
      this.#length++
      if (this.#length > limits.length) throw refusal('too_long')

      if (this.#state === 'quoted') {
        if (char !== '"') continue
        this.#cell += text.slice(from, i)
        this.#state = 'closed'
      } else if (char === '"' && (this.#state === 'closed' || this.#blank)) {
        // This is the second half of an escaped quote (""), or an opening quote.
        this.#cell = this.#state === 'closed' ? this.#cell + '"' : ''
        this.#state = 'quoted'
        this.#blank = false
      } else if (char === this.#delimiter || isLineEnd) {
        this.#cell += text.slice(from, i)
        if (!endsCRLF) this.#endCell()
        if (isLineEnd && !endsCRLF) rows.push(this.#endRow())
      } else {
        this.#state = 'plain'
        if (char !== ' ') this.#blank = false
        continue
      }

      from = i + 1
    }

    this.#cell += text.slice(from)
    return rows
  }

  /** Returns the last row, if no line end follows it. */
  end() {
    if (this.#state === 'quoted') throw refusal('damaged')
    if (this.#cells.length === 0 && this.#cell === '' && this.#blank) return []
    this.#endCell()
    return [this.#endRow()]
  }

  #endCell() {
    this.#cells.push(this.#cell)
    if (this.#cells.length > limits.columns) throw refusal('too_long')
    this.#cell = ''
    this.#blank = true
    this.#state = 'plain'
  }

  #endRow() {
    const row = { line: this.#rowLine, cells: this.#cells }
    this.#cells = []
    this.#length = 0
    this.#rowLine = this.#line
    return row
  }
}

/**
 * Trims the cells, unwraps ="0012" of spreadsheets, and drops empty rows.
 * @param {Row[]} rows
 */
function tidy(rows) {
  for (const row of rows) {
    row.cells = row.cells.map((cell) => (cell.includes('=') ? cell.trim().replace(/^="([^"]*)"$/, '$1') : cell.trim()))
  }
  return rows.filter(({ cells }) => cells.some(Boolean))
}

/**
 * All rows of a file that are not empty.
 * @param {AsyncIterable<string>} texts
 * @param {string} delimiter
 */
export async function readTable(texts, delimiter) {
  const reader = new CsvReader(delimiter)
  /** @type {Row[]} */
  const rows = []
  for await (const text of texts) {
    for (const row of tidy(reader.push(text))) rows.push(row)
    if (rows.length > limits.rows) throw refusal('too_many_rows')
  }
  return rows.concat(tidy(reader.end()))
}

/**
 * The first rows of a file as each delimiter splits them, the likeliest first.
 * @param {string} head
 */
export function previews(head) {
  const lines = `${head}\n`.split(/(?<=[\r\n])/, 1000)
  const delimiters = ['\t', ';', '|', ','].filter((delimiter) => head.includes(delimiter))
  const candidates = delimiters.map((delimiter) => {
    /** @type {Row[]} */
    const rows = []
    const reader = new CsvReader(delimiter)
    try {
      for (const line of lines) rows.push(...tidy(reader.push(line)))
    } catch {
      // If the delimiter is right, reading the whole file names the limit.
    }

    // Each row scores a point for a delimiter, and at most two.
    const fit = rows.reduce((sum, { cells }) => sum + Math.min(cells.length - 1, 2), 0)
    return { delimiter, rows, fit }
  })

  return candidates.filter(({ fit }) => fit > 0).sort((a, b) => b.fit - a.fit)
}

/**
 * A column's name in lower case, without accents and punctuation.
 * @param {string} name
 */
export function plainName(name) {
  if (/^[a-z]{0,200}$/i.test(name)) return name.toLowerCase() // fast path

  const unaccented = name.slice(0, 200).normalize('NFD').replace(/\p{M}/gu, '')
  return unaccented
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]+/gu, ' ')
    .trim()
}

/**
 * @typedef {object} Header
 * @property {number} line
 * @property {number} width the number of columns
 * @property {(row: Row, name: string) => string} cell returns a row's cell by the name of its column
 */

/**
 * Finds the row that has all the columns of a layout.
 * @param {Row[]} rows
 * @param {string[]} needed plain names; a|b takes either
 * @returns {Header | undefined}
 */
export function findHeader(rows, needed) {
  for (const { line, cells } of rows.slice(0, 20)) {
    const columns = new Map(cells.map((name, i) => [plainName(name), i]))
    /** @param {string} names */
    const find = (names) => {
      for (const name of names.split('|')) {
        const column = columns.get(name)
        if (column !== undefined) return column
      }
      return -1
    }

    if (needed.every((names) => find(names) >= 0)) {
      return { line, width: cells.length, cell: (row, name) => row.cells[find(name)] ?? '' }
    }
  }
}

/**
 * Whether a row has values beyond the last column, as after a delimiter that lacks its quotes.
 * @param {Row} row
 * @param {number} width
 */
export const overflows = ({ cells }, width) => cells.slice(width).some(Boolean)
