// Import: the holder chooses an export, or takes an earlier import back. The next steps are import-questions.js and
// import-preview.js.
// An export is a file of the holder's data from a bank or a service. A part is its records of one type ("shape").
import { Refusal } from '../../../../registry/client/js/index.js'
import { fingerprintOf, rememberSigns, signsFor } from '../model/import-signs.js'
import { describeImport, Import, listImports, storedTransactions, unfinishedImports } from '../model/import.js'
import { Problem } from '../model/problem.js'
import { button, form, stoppable } from '../ui/actions.js'
import { h, replaceOrHide } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { pagedList } from '../ui/lists.js'
import { card, facts, field, note, notice, page, row, section } from '../ui/parts.js'
import { sourceName } from '../ui/records.js'
import { navigate, redraw, show, whenShown } from '../ui/router.js'
import { dateTime, hasText, t } from '../ui/text.js'
import { joinWithDots, shapeOf } from '../ui/words.js'
import { sheetRequiredPage } from './add-sheet.js'
import { undoImport } from './import-money.js'
import { periodText, previewScreen } from './import-preview.js'
import { needsAnswers, questionScreen } from './import-questions.js'
import { shortFileList } from './move-parts.js'

/** @import { Answers, Part } from '../../../importer/index.js' */
/** @import { Note } from '../model/import.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/**
 * @typedef {{ parts: Part[], ignored: string[] }} Found the records in the chosen files, and the names of files that
 *   were skipped
 */

/**
 * @typedef {object} Flow what the steps of one import share
 * @property {Session} session
 * @property {AbortSignal} signal ends when the holder leaves the import
 * @property {string} next the route to go on at, or ''
 * @property {Record<string, Answers>} answers for these files
 * @property {Record<string, Answers>} remembered from earlier imports
 * @property {(signal: AbortSignal, showProgress?: ShowProgress) => Promise<Found>} read reads the files with the
 *   present answers
 * @property {(found: Found) => void} ask shows the open questions
 * @property {(found: Found) => void} change shows all questions with their answers
 * @property {(found: Found, signal: AbortSignal, showProgress: ShowProgress) => Promise<void>} preview remembers the
 *   answers, and shows the preview
 */

/** @param {Context} context */
export default function importScreen({ session, signal, params: [returnTo] }) {
  const next = returnTo.startsWith('#') ? returnTo : ''
  const unfinished = session.steps.get('import')
  const stop = stoppable(signal, t('import.stop'))

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  const submit = async (data, showProgress) => {
    const files = /** @type {File[]} */ (data.getAll('files')).filter((file) => file.name)
    if (files.length === 0) throw new Problem('error.import.noFile')
    const flow = createFlow(session, files, next, signal)
    await stop.run((readSignal) => readAndContinue(flow, readSignal, showProgress))
  }

  const earlierRegion = h('div', { class: 'stack', hidden: true })
  whenShown(signal, async () => {
    const content = await earlierImports(session).catch((error) =>
      notice('warning', t('import.unlisted'), ' ', explain(error)),
    )
    replaceOrHide(earlierRegion, content)
  })

  // From the second import on, a recovery sheet is required.
  // Only folders of records other than name and addresses count as imported. Plain folders have no shape.
  const hasImported = session.strands.some(
    ({ strand }) => !['name', 'email', 'address', undefined].includes(shapeOf(strand.id)),
  )
  const sheetPage =
    hasImported && !unfinished ? sheetRequiredPage({ session }, 'import', () => navigate(next || '#/data')) : undefined
  if (sheetPage) {
    sheetPage.append(earlierRegion) // undoing an import needs no sheet
    return sheetPage
  }

  const directions = facts(
    ['bank', 'amazon', 'spotify', 'netflix'].map((source) => [
      sourceName(source),
      h('span', { class: 'directions' }, t(`import.where.${source}`)),
    ]),
  )
  const fileInput = h('input', { type: 'file', name: 'files', multiple: true })

  return page(
    { title: t('import.title'), lead: t('import.lead'), back: next || '#/data' },
    unfinished && notice('info', t('import.unfinished')),
    form(
      { text: t('import.read'), beside: [stop.button] },
      submit,
      field({ label: t('import.files'), hint: t('import.files.hint') }, fileInput),
    ),
    section(t('import.where'), card(directions), note(t('import.where.note'))),
    earlierRegion,
  )
}

/**
 * Reads the holder's files, and goes on to the questions or the preview.
 * @param {Flow} flow
 * @param {AbortSignal} readSignal
 * @param {ShowProgress} showProgress
 */
export async function readAndContinue(flow, readSignal, showProgress) {
  const found = await flow.read(readSignal, showProgress)
  const allQuestions = found.parts.flatMap(({ questions }) => questions ?? [])
  // The columns are a guess if the bank is unknown, and no earlier import had this layout (`key`).
  const guessed = allQuestions.filter(
    ({ key, answers, bank }) => answers.columns && !bank && !flow.remembered[key]?.columns,
  )
  // A guess of the columns counts as the holder's answer while she looks at it. It is remembered only when she goes on.
  for (const { key, answers } of guessed) flow.answers[key] = { columns: answers.columns }

  // If the columns were an open question, read again with the guess as their answer before asking.
  if (guessed.some(({ open }) => open.includes('columns'))) flow.ask(await flow.read(readSignal, showProgress))
  else if (guessed.length > 0 || found.parts.some(needsAnswers)) flow.ask(found)
  else await flow.preview(found, readSignal, showProgress)
}

/**
 * @param {Session} session
 * @param {File[]} files
 * @param {string} next
 * @param {AbortSignal} signal
 */
export function createFlow(session, files, next, signal) {
  /** @type {string | undefined} */
  let fingerprint

  /** @type {Flow} */
  const flow = {
    session,
    signal,
    next,
    answers: {},
    remembered: session.store.get('import-answers') ?? {},
    async read(readSignal, showProgress) {
      const { readExport } = await import('../../../importer/index.js')
      /**
       * @param {number} done
       * @param {number} total
       */
      const onProgress = (done, total) =>
        showProgress?.(t('import.reading', { percent: Math.floor((100 * done) / (total || 1)) }))

      fingerprint ??= await fingerprintOf(files).catch(rethrowAsProblem)
      const { answers, remembered } = flow
      for (const [key, sign] of Object.entries(signsFor(session.store, fingerprint))) {
        answers[key] = { ...sign, ...answers[key] }
      }
      const stored = storedTransactions(session)
      return readExport(files, { answers, remembered, stored, signal: readSignal, onProgress }).catch(rethrowAsProblem)
    },
    ask: (found) => show(questionScreen(flow, found)),
    change: (found) => show(questionScreen(flow, found, { showAll: true })),
    async preview(found, readSignal, showProgress) {
      for (const key in flow.answers) flow.remembered[key] = { ...flow.remembered[key], ...flow.answers[key] }
      session.store.set('import-answers', flow.remembered)
      rememberSigns(session.store, fingerprint, flow.answers)

      /**
       * @param {number} at
       * @param {number} of
       */
      const onProgress = (at, of) => showProgress(t('import.comparing', { at, of }))
      const plan = await Import.plan(session, found.parts, { signal: readSignal, onProgress })
      const screen = await previewScreen(flow, found, plan)
      readSignal.throwIfAborted()
      show(screen)
    },
  }
  return flow
}

/**
 * Rethrows an importer's error as a Problem, which has a translated message.
 * @param {any} error
 * @returns {never}
 */
function rethrowAsProblem(error) {
  if (['NotReadableError', 'NotFoundError'].includes(error?.name)) throw new Problem('error.import.unreadable')
  if (!(error instanceof Refusal)) throw error

  const { file = '', format } = /** @type {{ file?: string, format?: string }} */ (error)
  if (format) throw new Problem(format === 'XLS' ? 'error.import.xls' : 'error.import.format', { file, format })

  const key = `error.import.${error.reason}`
  throw new Problem(hasText(key) ? key : 'error.import.damaged', { file })
}

/**
 * The section that lists earlier imports, each with a button that undoes it.
 * @param {Session} session
 */
async function earlierImports(session) {
  const imports = await listImports(session)
  const unfinished = await unfinishedImports(session, imports)
  if (imports.length === 0) return undefined

  const rows = await pagedList(imports, (batch) =>
    Promise.all(batch.map((entry) => importRow(session, entry, unfinished.has(entry.name)))),
  )
  return section(t('import.earlier'), rows)
}

/**
 * @param {Session} session
 * @param {Note} entry
 * @param {boolean} isPartial
 */
async function importRow(session, entry, isPartial) {
  /** @param {ShowProgress} showProgress */
  async function undoAndRedraw(showProgress) {
    const undone = await undoImport(session, entry, showProgress)
    if (undone) await redraw()
  }

  const title = joinWithDots(t(`shapes.${entry.shape}`), sourceName(entry.source))
  const label = `${t('import.undo')}: ${joinWithDots(title, dateTime(entry.time))}`
  const about = await describeImport(session, entry).catch(() => undefined) // Undo reports a note that cannot be read
  const added = about && t('import.added', { counted: t(`count.${entry.shape}`, { count: about.count }) })
  const lines = [
    about && shortFileList(about.files),
    joinWithDots(about && periodText(about.months), isPartial ? t('import.partial') : added),
    dateTime(entry.time),
  ]
  const detail = lines.filter(Boolean).map((line) => h('div', null, line))
  return row({ title, detail, end: button(t('import.undo'), undoAndRedraw, { label }) })
}
