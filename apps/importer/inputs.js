// Finds the exports in a file, a ZIP or a workbook, and the reader for each.
import { isZip, readZip } from '../../registry/client/js/zip.js'
import { amazon } from './amazon.js'
import { bankCSV, sparseBankCSV, unnamedBankCSV } from './bank-csv.js'
import { pendingTitle } from './bank-words.js'
import { camt } from './camt.js'
import { plainName, previews } from './csv.js'
import { netflix } from './netflix.js'
import { ofx } from './ofx.js'
import { formatRefusal, limits, refusal } from './refusals.js'
import { spotify } from './spotify.js'
import { headOf } from './text.js'
import { oneLine } from './words.js'
import { isWorkbook, readWorkbook } from './xlsx.js'

/** @import { Entry } from '../../registry/client/js/zip.js' */
/** @import { Input, Kind, Reader } from './index.js' */
/** @import { Run } from './tally.js' */

/**
 * The shape (kind of record) that each service's export gives. All other exports are a bank's.
 * @type {Partial<Record<Kind, string>>}
 */
export const serviceShapes = { amazon: 'purchase', spotify: 'listening', netflix: 'viewing' }

/** The recognisers of tables, the most reliable first. A file inside a ZIP must have a known header. */
const layoutsWithHeader = [amazon, netflix, bankCSV]
const layoutsByRank = [layoutsWithHeader, [unnamedBankCSV], [sparseBankCSV]]

/**
 * The file itself, or the exports in it.
 * @param {Blob & {name?: string}} file
 * @param {string[]} ignored gets the names of the other files and sheets in it
 * @param {Run} run
 * @returns {Promise<(Input & Reader)[]>}
 */
export async function inputsOf(file, ignored, run) {
  if (file.size > limits.size) throw refusal('too_large')

  const name = file.name ?? ''
  const head = await headOf(file.stream())
  if (isZip(head.bytes)) {
    const entries = await readZip(file, limits.zip)
    return isWorkbook(entries) ? sheetInputs(name, entries, ignored, run) : zipInputs(entries, ignored, run)
  }

  const format = unsupportedFormat(head)
  if (format) throw formatRefusal(format, isCompoundFile(head.bytes) ? 'spreadsheet' : 'unknown_kind')

  const reader = recognise(head.text, layoutsByRank.flat())
  if (reader) return [{ name, size: file.size, stream: () => file.stream(), ...reader }]

  if (isWideText(head.text)) throw refusal('encoding')

  // Many banks give a web page the name of an Excel file.
  if (/\.xls$/i.test(name) && /^\s*</.test(head.text)) throw formatRefusal('XLS')

  const isEmpty = /^(\[\s*\])?$/.test(head.text.trim()) // nothing, or an empty JSON array
  throw refusal(isEmpty ? 'empty' : 'unknown_kind')
}

/**
 * Returns the reader of an input whose header is read in the encoding that the holder has chosen.
 * @param {Input & Reader} input
 * @param {Parameters<typeof headOf>[1]} chooseEncoding
 */
export async function readerIn(input, chooseEncoding) {
  const head = await headOf(input.stream(), chooseEncoding)
  const reader = recognise(head.text, layoutsByRank.flat())
  return reader?.kind === input.kind ? reader : input
}

/**
 * The container of XLS, and of XLSX with a password.
 * @param {Uint8Array} bytes
 */
const isCompoundFile = (bytes) => bytes[0] === 0xd0 && bytes[1] === 0xcf && bytes[2] === 0x11

/**
 * UTF-32, and UTF-16 without a byte order mark, have zero bytes between their letters.
 * @param {string} head
 */
const isWideText = (head) => /([ -~]\0{1,3}){8}/.test(head.slice(0, 1024))

/**
 * The name of a format that banks offer, and that has no reader.
 * @param {{bytes: Uint8Array, text: string}} head
 */
function unsupportedFormat({ bytes, text }) {
  const start = text.trimStart()
  if (isCompoundFile(bytes)) return 'XLS'
  if (start.startsWith('%PDF')) return 'PDF'
  if (/^!(Type:|Account|Option:|Clear:)/i.test(start)) return 'QIF'
  if (/^:25:/m.test(start) && /^:(60[FM]|61):/m.test(start)) return 'MT940'
  if (!start.startsWith('<')) return undefined

  if (/urn:schemas-microsoft-com:office:(excel|spreadsheet)/.test(start)) return 'XLS'
  if (/[<:]BkToCstmrDbtCdtNtfctn/.test(start)) return 'CAMT.054'
}

/**
 * Picks a reader by the start of a file.
 * @param {string} head
 * @param {typeof layoutsWithHeader} layouts
 * @returns {Reader | undefined}
 */
function recognise(head, layouts) {
  const isBinary = head.slice(0, 1024).split('\0').length > 2 || head.startsWith('%PDF')
  if (isBinary) return

  const reader = ofx(head) ?? camt(head) ?? spotify(head)
  if (reader) return reader

  const isMarkupOrJSON = /^\s*[<{]|^\s*\[\s*[[{]/.test(head)
  if (isMarkupOrJSON) return

  const tables = previews(head)
  for (const layout of layouts) {
    for (const { rows, delimiter } of tables) {
      const found = layout(rows, delimiter)
      if (found) return found
    }
  }
}

/**
 * Returns one input for each export in a ZIP.
 * @param {Entry[]} entries
 * @param {string[]} ignored
 * @param {Run} run
 */
async function zipInputs(entries, ignored, run) {
  // Office documents are ZIPs too, and these entries give them away.
  if (entries.some(({ name }) => name === '[Content_Types].xml' || name === 'mimetype')) throw refusal('spreadsheet')

  const inputs = []
  let hasNestedZip = false
  let hasWideText = false
  let format
  for (const entry of entries) {
    await run.yieldIfDue()
    const head = await headOf(entry.stream())
    hasNestedZip ||= isZip(head.bytes)
    hasWideText ||= isWideText(head.text)
    format ??= unsupportedFormat(head)

    const reader = recognise(head.text, layoutsWithHeader)
    if (reader) {
      inputs.push({ ...entry, ...reader })
    } else {
      ignored.push(entry.name)
    }
  }

  // The services also send tables of refunds and bills, which would pass for a bank's.
  if (inputs.some(({ kind }) => serviceShapes[kind])) {
    ignored.push(...inputs.filter(({ kind }) => !serviceShapes[kind]).map(({ name }) => name))
    return inputs.filter(({ kind }) => serviceShapes[kind])
  }

  if (inputs.length > 0) return inputs
  if (hasNestedZip) throw refusal('zip_nested')
  if (format) throw formatRefusal(format)
  throw refusal(hasWideText ? 'encoding' : 'unknown_kind')
}

/** Matches a row with digits in two cells, which may be a payment that was not recognised. */
const twoNumbersInARow = /^[^\d\n]*\d[^\t\n]*\t[^\d\n]*\d/m

/**
 * One input for each sheet.
 * @param {string} file
 * @param {Entry[]} entries
 * @param {string[]} ignored
 * @param {Run} run
 */
async function sheetInputs(file, entries, ignored, run) {
  const sheets = await readWorkbook(entries, run)
  if (sheets.length === 0) throw refusal('empty')

  const found = []
  let mayHaveRows = false
  for (const { name: title, csv, numerals } of sheets) {
    await run.yieldIfDue()
    const name = sheets.length > 1 ? `${file} [${oneLine(title, 40)}]` : file
    const isPending = sheets.length > 1 && pendingTitle.test(plainName(title))

    const head = csv && !isPending ? (await headOf(csv.stream())).text : ''
    const rank = layoutsByRank.findIndex((layouts) => recognise(head, layouts))
    found.push({ name, csv, numerals, rank, reader: recognise(head, layoutsByRank[rank] ?? []) })
    if (rank < 0) mayHaveRows ||= !csv || twoNumbersInARow.test(await csv.text())
  }

  // Sheets of totals and balances have dates and amounts too, so a header that names its columns wins.
  const bestRank = Math.min(...found.filter(({ reader }) => reader).map(({ rank }) => rank))
  const inputs = []
  const paymentCounts = new Map()
  for (const { name, csv, numerals, rank, reader } of found) {
    if (!csv || !reader || rank > bestRank) {
      ignored.push(name)
      continue
    }

    // An order or a viewing on two sheets is the same one.
    const counts = serviceShapes[reader.kind] ? undefined : paymentCounts
    inputs.push({ name, size: csv.size, stream: () => csv.stream(), numerals, counts, ...reader })
  }

  if (inputs.length === 0) throw refusal(mayHaveRows ? 'no_table' : 'no_transactions')
  return inputs
}
