// Import: she chooses an export, or takes an earlier import back. The next steps are import-questions.js and import-preview.js.
import { Refusal } from '../../../../../registry/client/js/index.js'
import { Import, listImports, unfinishedImports } from '../model/import.js'
import { Problem } from '../model/problem.js'
import { button, form, stoppable } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { paged } from '../ui/lists.js'
import { card, facts, field, note, notice, page, row, section } from '../ui/parts.js'
import { sourceName } from '../ui/records.js'
import { go, redraw, show, whenShown } from '../ui/router.js'
import { dateTime, hasText, t } from '../ui/text.js'
import { dotted, shapeOf } from '../ui/words.js'
import { needSheet } from './add-sheet.js'
import { undo } from './import-money.js'
import { previewScreen } from './import-preview.js'
import { isOpen, questionScreen } from './import-questions.js'

/** @import { Answers, Part } from '../../../../../registry/client/js/import/index.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Say } from '../ui/actions.js' */

/**
 * @typedef {{ parts: Part[], ignored: string[] }} Found
 *
 * @typedef {object} Flow what the steps of one import share
 * @property {Session} session
 * @property {AbortSignal} signal ends when she leaves the import
 * @property {string} next the route to go on at, or ''
 * @property {Record<string, Answers>} answers for these files
 * @property {Record<string, Answers>} remembered from earlier imports
 * @property {(signal: AbortSignal, say?: Say) => Promise<Found>} read reads her files with the present answers
 * @property {(found: Found) => void} ask shows the questions
 * @property {(found: Found, signal: AbortSignal, say: Say) => Promise<void>} preview remembers the answers, and shows the preview
 */

/** @param {import('../ui/router.js').Context} context */
export default function importScreen({ session, signal, params: [wanted] }) {
  const next = wanted.startsWith('#') ? wanted : ''
  const unfinished = session.steps.get('import')
  const stop = stoppable(signal, t('import.stop'))
  const begin = async (/** @type {FormData} */ data, /** @type {Say} */ say) => {
    const files = /** @type {File[]} */ (data.getAll('files')).filter((file) => file.name)
    if (files.length === 0) throw new Problem('error.import.noFile')
    const flow = flowOf(session, files, next, signal)
    await stop.run((running) => readFirst(flow, running, say))
  }
  const earlier = h('div', { class: 'stack', hidden: true })
  whenShown(signal, async () => {
    replace(earlier, await earlierImports(session).catch((error) => notice('warning', t('import.unlisted'), ' ', explain(error))))
    earlier.hidden = !earlier.firstChild
  })
  const imported = session.strands.some((d) => !['name', 'email', 'address', undefined].includes(shapeOf(d.strand.id)))
  const first = imported && !unfinished && needSheet({ session }, 'import', () => go(next || '#/data'))
  if (first) {
    first.append(earlier) // she needs no sheet to take an import back
    return first
  }
  return page({ title: t('import.title'), lead: t('import.lead'), back: next || '#/data' },
    unfinished && notice('info', t('import.unfinished')),
    form({ text: t('import.read'), beside: [stop.button] }, begin,
      field({ label: t('import.files'), hint: t('import.files.hint') },
        h('input', { type: 'file', name: 'files', multiple: true }))),
    section(t('import.where'),
      card(facts(['bank', 'amazon', 'spotify', 'netflix'].map((source) =>
        [sourceName(source), h('span', { class: 'directions' }, t(`import.where.${source}`))]))),
      note(t('import.where.note'))),
    earlier)
}

/** Reads her files, and goes on to the questions or the preview.
 * @param {Flow} flow @param {AbortSignal} running @param {Say} say */
export async function readFirst(flow, running, say) {
  const found = await flow.read(running, say)
  const all = found.parts.flatMap(({ questions }) => questions ?? [])
  const guessed = all.filter(({ key, answers, bank }) => answers.columns && !bank && !flow.remembered[key]?.columns)
  // A guess of the columns counts as her answer while she looks at it. It is remembered only when she goes on.
  for (const { key, answers: { columns } } of guessed) flow.answers[key] = { columns }
  if (guessed.some(({ open }) => open.includes('columns'))) flow.ask(await flow.read(running, say))
  else if (guessed.length > 0 || found.parts.some(isOpen)) flow.ask(found)
  else await flow.preview(found, running, say)
}

/** @param {Session} session @param {File[]} files @param {string} next @param {AbortSignal} signal */
export function flowOf(session, files, next, signal) {
  /** @type {Flow} */
  const flow = {
    session, signal, next,
    answers: {},
    remembered: session.store.get('import-answers') ?? {},
    async read(running, say) {
      const { readExport } = await import('../../../../../registry/client/js/import/index.js')
      const onProgress = (/** @type {number} */ done, /** @type {number} */ total) =>
        say?.(t('import.reading', { percent: Math.floor((100 * done) / (total || 1)) }))
      const { answers, remembered } = flow
      return readExport(files, { answers, remembered, signal: running, onProgress }).catch(inWords)
    },
    ask: (found) => show(questionScreen(flow, found)),
    async preview(found, running, say) {
      for (const key in flow.answers) flow.remembered[key] = { ...flow.remembered[key], ...flow.answers[key] }
      session.store.set('import-answers', flow.remembered)
      const onProgress = (/** @type {number} */ at, /** @type {number} */ of) => say(t('import.comparing', { at, of }))
      const screen = await previewScreen(flow, found, await Import.plan(session, found.parts, { signal: running, onProgress }))
      running.throwIfAborted()
      show(screen)
    },
  }
  return flow
}

/** Throws the error of an importer as one that the wallet has words for. @param {any} error @returns {never} */
function inWords(error) {
  if (['NotReadableError', 'NotFoundError'].includes(error?.name)) throw new Problem('error.import.unreadable')
  if (!(error instanceof Refusal)) throw error

  const { file = '', format } = /** @type {{ file?: string, format?: string }} */ (error)
  if (format) throw new Problem(format === 'XLS' ? 'error.import.xls' : 'error.import.format', { file, format })

  const key = `error.import.${error.reason}`
  throw new Problem(hasText(key) ? key : 'error.import.damaged', { file })
}

/** @param {Session} session */
async function earlierImports(session) {
  const notes = await listImports(session)
  const open = await unfinishedImports(session, notes)
  return notes.length > 0 && section(t('import.earlier'), await paged(notes, (some) => some.map((one) => {
    const title = dotted(t(`shapes.${one.shape}`), sourceName(one.source))
    const label = `${t('import.undo')}: ${dotted(title, dateTime(one.time))}`
    const detail = dotted(dateTime(one.time), open.has(one.name) ? t('import.partial') : '')
    const end = button(t('import.undo'), async (say) => (await undo(session, one, say)) && redraw(), { label })
    return row({ title, detail, end })
  })))
}
