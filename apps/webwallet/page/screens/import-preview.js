// The last steps of an import: a preview of what the files hold, then storing it. A part is the records of one type
// from one source.
import { Problem } from '../model/problem.js'
import { actions, button, form, link, stoppable } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { pagedList } from '../ui/lists.js'
import { card, collapsible, facts, list, note, notice, page, row, section, stack } from '../ui/parts.js'
import { monthName, recordRow, sourceName } from '../ui/records.js'
import { redraw, show } from '../ui/router.js'
import { dateTime, hasText, t } from '../ui/text.js'
import { joinWithDots, listOf } from '../ui/words.js'
import { currencyTotals, largestPayments, overlapWarnings, undoImport } from './import-money.js'
import { chosenHome, vaultChoice } from './vault-choice.js'

/** @import { Answers, Part } from '../../../importer/index.js' */
/** @import { Import } from '../model/import.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Flow, Found } from './import.js' */

const sampleSize = 3

export const startOverButton = () => button(t('import.other'), redraw, { kind: 'quiet' })

/**
 * The first records of a part.
 * @param {Part} part
 */
export function sampleRecords({ shape, months }) {
  const first = [...months.values()]
    .slice(0, sampleSize)
    .flatMap((records) => records.slice(0, sampleSize))
    .slice(0, sampleSize)
  return first.length > 0 ? list(first.map((record) => recordRow(shape, record))) : note(t('import.nothing'))
}

/**
 * Shows what the files hold and, if any record is new, the form that stores them.
 * @param {Flow} flow
 * @param {Found} found
 * @param {Import} plan
 */
export async function previewScreen(flow, found, plan) {
  const { session, next } = flow
  const { parts, ignored } = found
  const hasQuestions = parts.some((part) => part.questions)
  const changeButton = hasQuestions ? actions(button(t('import.change'), () => flow.change(found))) : undefined
  const corrections = await Promise.all(parts.map((part) => correctionButtons(flow, part, plan)))
  const summaries = await Promise.all(parts.map((part, i) => partSummary(part, corrections[i], plan.counts.get(part))))
  const ignoredFiles = await ignoredFileList(ignored)

  const head = { title: t('import.found'), lead: t('import.found.lead') }
  if (plan.count === 0) {
    return page(
      head,
      summaries,
      ignoredFiles,
      changeButton,
      notice('info', t('import.noneNew')),
      actions(next && link(t('import.return'), next, { kind: 'primary' }), startOverButton()),
    )
  }

  // The companies that could read the new records under their existing grants.
  const readers = await plan.readers()
  const needsVault = session.strands.length === 0
  const vaultFields = needsVault ? stack(await vaultChoice(session, t('import.vault'))) : undefined

  return page(
    head,
    summaries,
    ignoredFiles,
    readers.length > 0 && notice('warning', t('import.readers', { companies: listOf(readers), count: readers.length })),
    storeForm(flow, parts, plan, vaultFields, changeButton, corrections.flatMap(Object.values)),
  )
}

/** @param {string[]} names */
async function ignoredFileList(names) {
  if (names.length === 0) return undefined
  const rows = await pagedList(names, (batch) => batch.map((title) => row({ title })))
  return collapsible(t('import.ignored', { count: names.length }), rows)
}

/**
 * The buttons that flip the sign of amounts, and undo earlier imports that conflict with this one.
 * @param {Flow} flow
 * @param {Part} part
 * @param {Import} plan
 */
async function correctionButtons(flow, part, plan) {
  // Answers are kept under a key that names the file's layout.
  const key = part.questions?.key ?? ''
  const sign = part.questions?.answers.sign
  const earlierImports = await plan.earlier(part)

  /** @param {ShowProgress} showProgress */
  async function refresh(showProgress) {
    const reread = await flow.read(flow.signal, showProgress)
    await flow.preview(reread, flow.signal, showProgress)
  }

  /** @param {ShowProgress} showProgress */
  function flipSign(showProgress) {
    flow.answers[key] = { ...flow.answers[key], sign: sign === 'spent' ? 'received' : 'spent' }
    return refresh(showProgress)
  }

  const undoButtons = earlierImports.map((entry) =>
    button(t('import.undo.dated', { time: dateTime(entry.time) }), async (showProgress) => {
      const undone = await undoImport(flow.session, entry, showProgress)
      if (undone) await refresh(showProgress)
    }),
  )

  return {
    flipSign: sign === undefined ? undefined : actions(button(t('import.turn'), flipSign)),
    undoEarlier: undoButtons.length > 0 ? actions(undoButtons) : undefined,
  }
}

/**
 * Says how the file was read. The holder may have given these answers long ago, for another file.
 * @param {Answers} answers
 */
function formatText({ profile, dateOrder, decimal, sign, currency }) {
  return joinWithDots(
    profile && t('import.as.profile', { profile }),
    dateOrder && t(`import.q.dateOrder.${dateOrder}`),
    decimal && (decimal === '.' ? '1,234.56' : '1.234,56'),
    sign && t(`import.as.${sign}`),
    currency,
  )
}

/**
 * The section for one part: its counts, totals, examples and warnings, each with the button that corrects it.
 * @param {Part} part
 * @param {Awaited<ReturnType<typeof correctionButtons>>} buttons
 * @param {{ fresh?: number } & Parameters<typeof overlapWarnings>[0]} [counts]
 */
async function partSummary(part, buttons, { fresh = 0, ...counts } = {}) {
  const { shape, source, count, unread } = part
  let examples = largestPayments(part)
  if (!examples && count > 0) examples = [note(t('import.sample')), sampleRecords(part)]

  return section(
    joinWithDots(t(`shapes.${shape}`), sourceName(source), shape === 'transaction' && listOf(part.files)),
    card(partFacts(part, fresh), note(t(`import.never.${shape}`)), await monthList(part)),
    currencyTotals(part),
    buttons.flipSign,
    examples,
    await overlapWarnings(counts),
    buttons.undoEarlier,
    unread.length > 0 && [
      notice('warning', t('import.unread', { count: unread.length }), ' ', t('import.unread.note')),
      await pagedList(unread, (batch) => batch.map(unreadRow)),
    ],
  )
}

/**
 * @param {Part} part
 * @param {number} newCount how many of its records are not stored yet
 */
function partFacts(part, newCount) {
  const { shape, count, months, leftOut } = part
  const leftOutLines = leftOut.map(({ reason, count }) => {
    const why = shape === 'transaction' && reason === 'cancelled' ? 'unbooked' : reason
    const key = hasText(`import.left.${why}`) ? `import.left.${why}` : 'import.left.other'
    return h('div', null, t(key, { count }))
  })
  return facts([
    [t('import.fact.found'), t(`count.${shape}`, { count })],
    [t('import.fact.months'), periodText([...months.keys()])],
    [
      t('import.fact.new'),
      t(newCount < count ? 'import.new.some' : 'import.new.all', { fresh: newCount, old: count - newCount }),
    ],
    [t('import.fact.readAs'), formatText(part.questions?.answers ?? {})],
    [t('import.fact.leftOut'), leftOutLines.length > 0 && leftOutLines],
  ])
}

/** @param {string[]} months */
export function periodText(months) {
  const first = months[0]
  const last = months.at(-1)
  if (!first || !last) return undefined
  if (first === last) return monthName(first)
  return t('import.span', { from: monthName(first), to: monthName(last) })
}

/**
 * The number of records in each month.
 * @param {Part} part
 */
async function monthList({ shape, months }) {
  if (months.size <= 1) return undefined
  const rows = await pagedList([...months], (batch) =>
    batch.map(([month, records]) =>
      row({ title: monthName(month), detail: t(`count.${shape}`, { count: records.length }) }),
    ),
  )
  return collapsible(t('import.months'), rows)
}

/**
 * A row of the file that could not be parsed.
 * @param {Part['unread'][number]} options
 */
function unreadRow({ file, row: rowNumber, reason, value, amount }) {
  const key = hasText(`import.unread.${reason}`) ? `import.unread.${reason}` : 'import.unread.syntax'
  return row({
    title: t('import.row', { at: rowNumber, file }),
    detail: joinWithDots(t(key), value, amount !== value && amount),
  })
}

/**
 * The form that stores the records. After a stop or an error, the same button stores the rest.
 * @param {Flow} flow
 * @param {Part[]} parts
 * @param {Import} plan
 * @param {HTMLElement | undefined} vaultFields choose a vault, if there is none yet
 * @param {HTMLElement | undefined} changeButton leads back to the questions, until a record is stored
 * @param {(HTMLElement | undefined)[]} corrections are hidden from then on too
 */
function storeForm({ session, signal, next }, parts, plan, vaultFields, changeButton, corrections) {
  const stop = stoppable(signal, t('import.stop'))
  const status = h('div', { role: 'status', hidden: true })
  const bar = h('progress', { max: plan.count, value: 0, hidden: true, 'aria-label': t('import.title') })

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  const store = async (data, showProgress) => {
    const home = vaultFields ? chosenHome(data) : undefined
    const progress = () => ({ at: plan.stored, of: plan.count })

    const onProgress = () => {
      bar.value = plan.stored
      showProgress(t('import.storing', progress()))
    }

    for (const element of [status, changeButton, ...corrections]) if (element) element.hidden = true
    bar.hidden = false
    onProgress()

    try {
      const finished = await stop.run((storeSignal) => plan.store(home, { signal: storeSignal, onProgress }))
      if (finished && !signal.aborted) return show(donePage(parts, plan, next))
      replace(status, notice('info', t('import.stopped', progress())))
      status.hidden = false
    } catch (cause) {
      throw new Problem('error.import.failed', { ...progress(), why: explain(cause) }, { cause })
    } finally {
      bar.hidden = true
      if (vaultFields) vaultFields.hidden = session.strands.length > 0
    }
  }

  return form(
    { text: t('import.store', { count: plan.count }), beside: [stop.button, startOverButton()] },
    store,
    changeButton,
    vaultFields,
    status,
    bar,
  )
}

/**
 * @param {Part[]} parts
 * @param {Import} plan
 * @param {string} next the route to return to, or ''
 */
function donePage(parts, plan, next) {
  const firstNewPart = parts.find((part) => plan.counts.get(part)?.fresh)
  const onward = next
    ? link(t('import.return'), next, { kind: 'primary' })
    : link(t('import.see'), `#/records/${firstNewPart?.shape}`, { kind: 'primary' })
  return page(
    { title: t('import.done', { count: plan.count }), lead: t('import.done.lead') },
    actions(onward, button(t('import.more'), redraw)),
  )
}
