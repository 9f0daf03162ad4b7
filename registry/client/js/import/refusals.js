// The limits of an import, and the refusals of a whole file.
import { Refusal } from '../form.js'

const MiB = 2 ** 20

export const limits = {
  /** bytes of all files of one import, unpacked */
  size: 1024 * MiB,
  /** bytes of a CSV file, which is held in memory */
  table: 64 * MiB,
  /** of one import */
  rows: 1_000_000,
  /** characters of a row, a tag or a text between tags */
  length: MiB,
  columns: 500,
  /** levels of XML */
  depth: 64,
  zip: { entries: 10_000, size: 1024 * MiB, ratio: 200 },
}

const messages = {
  unknown_kind: "this is no bank's CSV, OFX or CAMT.053 file, and no history from Amazon, Spotify or Netflix",
  empty: 'the file is empty: download it again',
  spreadsheet: 'this is a spreadsheet or another office document: save it as CSV',
  no_transactions: 'the file has no transactions: download it again, or for another period',
  damaged: 'the file is incomplete or damaged: download it again',
  too_large: `an import takes ${limits.size / MiB} MiB, and ${limits.table / MiB} MiB in a CSV file: import less at a time`,
  too_many_rows: `an import takes ${limits.rows} rows: import less at a time`,
  too_long: `a row or element has more than ${limits.length} characters or ${limits.columns} columns: look for an open quote`,
  too_deep: `the file nests more than ${limits.depth} levels deep, which no export does`,
  doctype: 'the file declares a document type or entities, which no bank statement does',
  zip_nested: 'the ZIP holds another ZIP: unpack the outer one first',
}

/** @param {keyof typeof messages} reason */
export const refusal = (reason) => new Refusal(reason, messages[reason])
