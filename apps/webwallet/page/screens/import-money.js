// The parts of an import's preview that concern money: totals, and overlap with stored records.
// A part is the records of one type from one source.
import { revertImport } from '../model/import.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { pagedList } from '../ui/lists.js'
import { card, collapsible, facts, list, note, notice } from '../ui/parts.js'
import { money, recordRow } from '../ui/records.js'
import { date, t } from '../ui/text.js'
import { joinWithDots } from '../ui/words.js'

/** @import { Doubt, Part } from '../../../importer/index.js' */
/** @import { Counts } from '../../../importer/known.js' */
/** @import { Note } from '../model/import.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */

/** @param {string} text such as 2026-03-14 */
const dayText = (text) => date(new Date(`${text}T12:00`))

/**
 * A card with the totals of each currency, followed by the importer's notes.
 * @param {Part} part
 */
export const currencyTotals = (part) => [part.sums.map(totalsCard), part.notes.map(importerNote)]

/** @param {Part['sums'][number]} options */
function totalsCard({ currency, count, from, to, received, spent, confirmed }) {
  const period = h('div', null, t('import.span', { from: dayText(from), to: dayText(to) }))
  return card(
    facts([
      [currency, h('div', null, t('count.transaction', { count }), period)],
      [t('import.fact.in'), money(received, currency)],
      [t('import.fact.out'), money(spent, currency)],
      [t('import.fact.balance'), t(confirmed ? 'import.confirmed' : 'import.unconfirmed')],
    ]),
  )
}

/** @param {Part['notes'][number]} options */
function importerNote({ kind, file, row, text = '' }) {
  const message = t(`import.note.${kind}`, { at: row, file, text })
  return ['gap', 'encoding', 'currency'].includes(kind) ? notice('warning', message) : note(message)
}

/**
 * Names the row that the importer is unsure about, and quotes it where that helps.
 * @param {Doubt} doubt
 */
export function doubtLocation({ kind, file, row, text, count = 1 }) {
  if (kind === 'encoding') return t('import.doubt.encoding.hint', { file })
  return joinWithDots(
    t('import.row', { at: row, file }),
    ['row', 'balance', 'currency', 'undated', 'unit', 'conversion', 'minus', 'day'].includes(kind) && text,
    count > 1 && t('import.row.alike', { count: count - 1 }),
  )
}

/** @param {Part} part */
export function largestPayments(part) {
  const payments = part.sums.flatMap((sum) => sum.largest)
  if (payments.length === 0) return undefined
  return [note(t('import.largest')), list(payments.map((record) => recordRow(part.shape, record)))]
}

/** @param {Counts['pairs'][number]} pair */
const pairRows = ([record, other]) => [
  recordRow('transaction', record, { marks: h('b', null, t('import.pairs.new')) }),
  recordRow('transaction', other, { marks: h('b', null, t('import.pairs.earlier')) }),
]

/**
 * Warns of payments that look like stored ones (alike, near), and of stored ones that the file does not have (lacking).
 * @param {Partial<Counts>} counts
 */
export async function overlapWarnings({ alike = 0, near = 0, pairs = [], lacking = [] }) {
  return [
    alike > 0 && notice('warning', t('import.alike', { count: alike }), ' ', t('import.alike.note')),
    near > 0 && notice('warning', t('import.near', { count: near })),
    pairs.length > 0 && collapsible(t('import.pairs'), await pagedList(pairs, (batch) => batch.flatMap(pairRows))),
    lacking.length > 0 && [
      notice('warning', t('import.lacking', { count: lacking.length }), ' ', t('import.lacking.note')),
      await pagedList(lacking, (batch) => batch.map((record) => recordRow('transaction', record))),
    ],
  ]
}

/**
 * Undoes an import after confirmation. Returns whether it was undone.
 * @param {Session} session
 * @param {Note} entry
 * @param {ShowProgress} showProgress
 */
export async function undoImport(session, entry, showProgress) {
  const question = { title: t('import.undo.title'), body: t('import.undo.body'), yes: t('import.undo'), danger: true }
  const confirmed = await confirm(question)
  if (!confirmed) return false

  const count = await revertImport(session, entry, {
    onProgress: (at, of) => showProgress(t('file.progress', { at, of })),
  })
  toast(t('import.undone', { count }))
  return true
}
