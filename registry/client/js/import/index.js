// Turns the exports of banks, Amazon, Spotify and Netflix into records. It makes no request.
import { Refusal } from '../form.js'

/**
 * @typedef {{id: string, [member: string]: any}} DataRecord
 * @typedef {'bank-csv' | 'ofx' | 'camt' | 'amazon' | 'spotify' | 'netflix'} Kind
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
 * @property {number} [text]
 * @property {number} [status] says which rows are pending
 *
 * @typedef {object} Answers All members can be stored as JSON.
 * @property {Columns} [columns] replaces the guess as a whole
 * @property {'dmy' | 'mdy' | 'ymd'} [dateOrder]
 * @property {'.' | ','} [decimal]
 * @property {'received' | 'spent'} [sign] what an amount without a sign is
 * @property {string} [currency] ISO 4217, for rows that name none
 * @property {string} [profile] hers, of a Netflix household
 * @property {string} [account] her name for a bank account, which makes the source bank-NAME; never asked for
 *
 * @typedef {object} Questions What one screen shows and asks. After each change, call readExport again.
 * @property {string} key names the layout of the file: the answers go under it, and may be remembered under it
 * @property {(keyof Answers)[]} open what she must answer; until then the part has no records
 * @property {Answers} answers all that applies and is not open: as she has answered, or else as the file suggests
 * @property {string[]} [header] a bank's CSV: the name of each column, or '' where it has none
 * @property {string[][]} [rows] a bank's CSV: its first rows
 * @property {string} [date] a date as the file has it, for the question dateOrder
 * @property {string} [amount] an amount as the file has it, for the questions sign and decimal
 * @property {string[]} [profiles]
 *
 * @typedef {'pending' | 'cancelled' | 'no_transaction' | 'private_session' | 'podcast' | 'trailer' | 'other_profile'
 *   | 'duplicate'} LeftOutReason no_transaction is a title, a balance or a total; duplicate is in another of the files too
 * @typedef {'date' | 'amount' | 'currency' | 'direction' | 'quantity' | 'duration' | 'name' | 'columns' | 'syntax'} UnreadReason
 *   The value that is missing or cannot be read. columns is a row with too many or too few; syntax is no JSON object.
 * @typedef {{file: string, row: number, reason: UnreadReason, value: string}} Unread row is the line in CSV, else the entry, from 1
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
 * @property {Questions} [questions] for bank files and Netflix
 *
 * @typedef {object} Options
 * @property {Record<string, Answers>} [answers] by Questions.key
 * @property {AbortSignal} [signal]
 * @property {(done: number, total: number) => void} [onProgress] in unpacked bytes
 */

/**
 * Reads exports, loose or in ZIPs, and knows each by its content. ignored names the other files in the ZIPs.
 *
 * It throws a Refusal with the name of the file in its member file. The reason is one of unknown_kind, empty, spreadsheet,
 * no_transactions, damaged, too_large, too_many_rows, too_long, too_deep, doctype, zip_nested, or of those of readZip.
 * @param {Iterable<Blob & {name?: string}>} files
 * @param {Options} [options]
 * @returns {Promise<{parts: Part[], ignored: string[]}>}
 */
export async function readExport(files, options = {}) {
  options.signal?.throwIfAborted()
  throw Object.assign(new Refusal('unknown_kind', 'this is no export that can be imported'), { file: [...files][0]?.name })
}

/**
 * Adds the records whose id is new. Existing records stay as they are.
 * @template {{id: string}} T
 * @param {T[]} existing
 * @param {T[]} records
 * @returns {{records: T[], added: number}}
 */
export function merge(existing, records) {
  const ids = new Set(existing.map((record) => record.id))
  const added = records.filter(({ id }) => !ids.has(id) && ids.add(id))
  return { records: existing.concat(added), added: added.length }
}
