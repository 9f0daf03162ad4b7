// The limits of an import, and the refusals of a whole file.
import { Refusal } from '../../registry/client/js/form.js'

const MiB = 2 ** 20

export const limits = {
  /** bytes of all files of one import, unpacked */
  size: 1024 * MiB,
  /** bytes of a CSV file, or of the cells of a workbook, which are held in memory */
  table: 64 * MiB,
  /** bytes of an XLSX file, unpacked */
  workbook: 256 * MiB,
  /** rows of one import */
  rows: 1_000_000,
  /** characters of a row, a tag or a text between tags */
  length: MiB,
  columns: 500,
  /** levels of XML */
  depth: 64,
  zip: { entries: 10_000, size: 1024 * MiB, ratio: 200 },
}

const messages = {
  unknown_kind: "this is no bank's CSV, XLSX, OFX or CAMT file, and no history from Amazon, Spotify or Netflix",
  empty: 'the file is empty: download it again',
  encoding: 'the file is UTF-32, or UTF-16 without a byte order mark: save it as UTF-8',
  spreadsheet: 'this is an office document other than XLSX: save it as XLSX or CSV',
  no_transactions: 'the file has no transactions: download it again, or for another period',
  no_table:
    'no visible sheet of booked payments has a date and an amount in its first rows: ' +
    'unhide the sheet, delete the rows above the table, or format the dates as dates',
  damaged: 'the file is incomplete or damaged: download it again',
  too_large:
    `an import takes ${limits.size / MiB} MiB, ${limits.workbook / MiB} MiB in an unpacked XLSX file, ` +
    `and ${limits.table / MiB} MiB in a table: import less at a time`,
  too_many_rows: `an import takes ${limits.rows} rows: import less at a time`,
  too_long: `a row or element has more than ${limits.length} characters or ${limits.columns} columns: look for an open quote`,
  too_deep: `the file nests more than ${limits.depth} levels deep, which no export does`,
  doctype: 'the file declares a document type or entities, which no bank statement does',
  zip_nested: 'the ZIP holds another ZIP or an XLSX file: unpack the outer one first',
}

/** @param {keyof typeof messages} reason */
export const refusal = (reason) => new Refusal(reason, messages[reason])

/**
 * Refuses a bank's format that has no reader.
 * @param {string} format
 * @param {keyof typeof messages} [reason]
 */
export function formatRefusal(format, reason = 'unknown_kind') {
  const download = 'download the transactions from your bank as CSV, XLSX, OFX or CAMT.053'
  const message =
    format === 'XLS'
      ? `this is Excel's old format XLS, or a workbook with a password: save it as XLSX without a password, or ${download}`
      : `the format ${format} cannot be imported: ${download}`

  return Object.assign(new Refusal(reason, message), { format })
}
