// Reads the sheets of an XLSX workbook (ECMA-376, part 1, section 18) as CSV, so that all rules for tables apply to
// them.
import { tokensOf } from './markup.js'
import { limits, refusal } from './refusals.js'
import { chunksOf, decode } from './text.js'
import { cellText, numberFormat } from './xlsx-cells.js'

/** @import { Entry } from '../../registry/client/js/zip.js' */
/** @import { Row } from './csv.js' */
/** @import { Run } from './tally.js' */
/** @import { Cell, Lookups } from './xlsx-cells.js' */

/** @typedef {{name: string, attributes: Record<string, string>, text: string, parent?: Element}} Element */

const workbookPath = 'xl/workbook.xml'
const maxRowNumber = 2 ** 20

/**
 * Some writers use backslashes, and the case of a part's name does not count.
 * @param {string} name
 */
const canonical = (name) => name.replaceAll('\\', '/').replace(/^\//, '').toLowerCase()

/** @param {Entry[]} entries of a ZIP */
export const isWorkbook = (entries) => entries.some(({ name }) => canonical(name) === workbookPath)

/**
 * Returns the sheets that are not empty. Line numbers in `csv` equal the sheet's row numbers. A hidden sheet has no
 * `csv`.
 * @param {Entry[]} entries
 * @param {Run} run
 * @returns {Promise<{name: string, csv?: Blob, numerals?: Set<string>}[]>} numerals as in Input
 */
export async function readWorkbook(entries, run) {
  const size = entries.reduce((sum, entry) => sum + entry.size, 0)
  if (size > limits.workbook) throw refusal('too_large')
  run.countBytes(size)

  return new Workbook(entries, run).sheets()
}

/** Reads the parts of a workbook, which are the XML files in its ZIP. */
class Workbook {
  #parts
  #run
  /** @type {Lookups} */
  #lookups = { strings: [], formats: [], date1904: false }
  #characters = 0

  /**
   * @param {Entry[]} entries
   * @param {Run} run
   */
  constructor(entries, run) {
    this.#parts = new Map(entries.map((entry) => [canonical(entry.name), entry]))
    this.#run = run
  }

  async sheets() {
    /** @type {Record<string, string>[]} */
    const listedSheets = []
    await this.#eachElement(workbookPath, ({ name, attributes }) => {
      if (name === 'workbookPr' && /^(1|true)$/.test(attributes.date1904)) this.#lookups.date1904 = true
      if (name === 'sheet') listedSheets.push(attributes)
      if (listedSheets.length > limits.zip.entries) throw refusal('damaged')
    })

    const { byId, byType } = await this.#relationships()
    if (byType.has('sharedStrings')) await this.#readStrings(byType.get('sharedStrings'))
    if (byType.has('styles')) await this.#readFormats(byType.get('styles'))

    const sheets = []
    for (const attributes of listedSheets) {
      const { name = '', state = 'visible' } = attributes
      if (state !== 'visible') {
        sheets.push({ name })
        continue
      }

      const id = Object.keys(attributes).find((key) => key.endsWith(':id')) ?? ''
      const numerals = new Set()
      const rows = await this.#readRows(byId.get(attributes[id]), numerals)
      if (rows.length > 0) sheets.push({ name, csv: await this.#toCSV(rows), numerals })
    }

    return sheets
  }

  /** The paths of the workbook's parts. */
  async #relationships() {
    const byId = new Map()
    const byType = new Map()
    await this.#eachElement('xl/_rels/workbook.xml.rels', ({ name, attributes: { Id, Type = '', Target = '' } }) => {
      if (name !== 'Relationship') return

      const path = canonical(Target.startsWith('/') ? Target : `xl/${Target.replace(/^\.\//, '')}`)
      if (!this.#parts.has(path)) return

      byId.set(Id, path)
      byType.set(Type.split('/').at(-1), path)
    })

    return { byId, byType }
  }

  /**
   * Reads the shared strings (si), to which cells refer by index.
   * @param {string} path
   */
  async #readStrings(path) {
    let text = ''
    await this.#eachElement(path, (element) => {
      if (isText(element)) text += element.text
      if (element.name !== 'si') return

      this.#lookups.strings.push(text)
      text = ''
    })
  }

  /**
   * Reads the number format of each cell style (xf). The workbook's own formats (numFmt) precede the styles.
   * @param {string} path
   */
  async #readFormats(path) {
    const formats = new Map()
    await this.#eachElement(path, ({ name, attributes, parent }) => {
      const id = Number(attributes.numFmtId ?? 0)
      if (name === 'numFmt' && parent?.name === 'numFmts') formats.set(id, numberFormat(id, attributes.formatCode))
      if (name !== 'xf' || parent?.name !== 'cellXfs') return

      if (!formats.has(id)) formats.set(id, numberFormat(id))
      this.#lookups.formats.push(formats.get(id))
    })
  }

  /**
   * Reads the non-empty rows of one sheet.
   * @param {string} path
   * @param {Set<string>} numerals
   */
  async #readRows(path, numerals) {
    /** @type {Row[]} */
    const rows = []
    /** @type {string[]} */
    let cells = []
    /** @type {Cell} */
    let cell = { value: '' }
    let column = -1
    let line = 0

    await this.#eachElement(path, (element) => {
      const { name, attributes, text, parent } = element

      // A cell (c) holds a value (v) or inline text, and perhaps a formula (f). Its reference, such as B7, is in r.
      if (name === 'v' || isText(element)) cell.value += text
      if (name === 'f') cell.hasFormula = true

      if (name === 'c') {
        column = columnOf(attributes.r) ?? column + 1
        this.#put(cells, column, cellText(cell, attributes, this.#lookups, numerals))
        cell = { value: '' }
      }

      if (name === 'row' && parent?.name === 'sheetData') {
        line = Math.max(line + 1, parseInt(attributes.r) || 0)
        if (cells.length > 0) rows.push({ line, cells })
        if (line > maxRowNumber || rows.length > limits.rows) throw refusal('too_many_rows')

        cells = []
        column = -1
      }
    })

    return rows
  }

  /**
   * @param {string[]} cells
   * @param {number} column
   * @param {string} text
   */
  #put(cells, column, text) {
    if (text === '') return
    if (column >= limits.columns || text.length > limits.length) throw refusal('too_long')

    this.#count(text.length + Math.max(column - cells.length, 0))
    cells[column] = text
  }

  /**
   * Enforces the size limit. Shared strings and skipped cells let a small file stand for a huge table.
   * @param {number} characters
   */
  #count(characters) {
    this.#characters += characters
    if (this.#characters > limits.table) throw refusal('too_large')
  }

  /**
   * Writes rows as tab-separated UTF-8 with a byte order mark. Blank lines keep the row numbers.
   * @param {Row[]} rows
   */
  async #toCSV(rows) {
    const width = rows.reduce((most, { cells }) => Math.max(most, cells.length), 0)
    this.#count(rows.length * width + rows[rows.length - 1].line)

    const pieces = ['\ufeff']
    let previousLine = 1
    await this.#run.each(rows, ({ line, cells }) => {
      const quoted = Array.from({ length: width }, (_, i) => (cells[i] ? `"${cells[i].replaceAll('"', '""')}"` : ''))
      // A CSV that was opened with the wrong delimiter has each whole line in one cell.
      pieces.push('\n'.repeat(line - previousLine), width === 1 ? cells[0] : quoted.join('\t'))
      previousLine = line
    })
    return new Blob([pieces.join('')])
  }

  /**
   * Calls visit at the end of each element. A part can be read only once, so the work is bounded by the ZIP's limits.
   * @param {string} path
   * @param {(element: Element) => void} visit gets names without their namespace
   */
  async #eachElement(path, visit) {
    const part = this.#parts.get(path)
    if (!part) throw refusal('damaged')
    this.#parts.delete(path)

    /** @type {Element[]} */
    const stack = []
    for await (const tokens of tokensOf(decode(chunksOf(part.stream())))) {
      for (const token of tokens) {
        const current = stack.at(-1)
        if (token.open !== undefined) {
          stack.push({ name: localName(token.open), attributes: token.attributes, text: '', parent: current })
          if (stack.length > limits.depth) throw refusal('too_deep')
        } else if (token.close !== undefined) {
          if (current?.name !== localName(token.close)) throw refusal('damaged')
          stack.pop()
          visit(current)
        } else if (current?.name === 'v' || current?.name === 't') {
          current.text += token.text
        }
      }

      await this.#run.yieldIfDue()
    }

    if (stack.length > 0) throw refusal('damaged')
  }
}

/** @param {string} name */
const localName = (name) => name.slice(name.indexOf(':') + 1)

/**
 * Whether an element is a piece of a string. rPh holds only its pronunciation.
 * @param {Element} element
 */
const isText = ({ name, parent }) => name === 't' && parent?.name !== 'rPh'

/**
 * The column of a reference such as AB12, from 0.
 * @param {string} [reference]
 */
function columnOf(reference = '') {
  const letters = /^[A-Z]{1,4}/.exec(reference.toUpperCase())?.[0]
  if (!letters) return undefined

  return [...letters].reduce((number, letter) => number * 26 + letter.charCodeAt(0) - 64, 0) - 1
}
