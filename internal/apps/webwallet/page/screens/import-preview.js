// What an export holds, before anything is stored; then storing it.
import { Problem } from '../model/problem.js'
import { actions, button, form, link, stoppable } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { paged } from '../ui/lists.js'
import { card, facts, list, note, notice, page, row, section } from '../ui/parts.js'
import { monthName, recordRow, sourceName } from '../ui/records.js'
import { redraw, show } from '../ui/router.js'
import { dateTime, hasText, t } from '../ui/text.js'
import { dotted, listOf } from '../ui/words.js'
import { assumptions, largest, overlap, sums, undo } from './import-money.js'
import { chosenVault, invitationIn, vaultChoice } from './vault-choice.js'

/** @import { Answers, Part } from '../../../../../registry/client/js/import/index.js' */
/** @import { Import } from '../model/import.js' */
/** @import { Say } from '../ui/actions.js' */
/** @import { Flow, Found } from './import.js' */

export const startOver = () => button(t('import.other'), redraw, { kind: 'quiet' })

/** The first records of a part. @param {Part} part */
export function sample({ shape, months }) {
  const first = [...months.values()].slice(0, 3).flatMap((records) => records.slice(0, 3)).slice(0, 3)
  return first.length > 0 ? list(first.map((record) => recordRow(shape, record))) : note(t('import.nothing'))
}

/** @param {Flow} flow @param {Found} found @param {Import} plan */
export async function previewScreen(flow, found, plan) {
  const { session, next } = flow
  const { parts, ignored } = found
  const change = parts.some((part) => part.questions) && actions(button(t('import.change'), () => flow.ask(found)))
  const mends = await Promise.all(parts.map((part) => mending(flow, found, part, plan)))
  const summary = await Promise.all(parts.map((part, i) => partSummary(part, mends[i], plan.counts.get(part))))
  const others = ignored.length > 0 && folded(t('import.ignored', { count: ignored.length }),
    await paged(ignored, (names) => names.map((title) => row({ title }))))
  const head = { title: t('import.found'), lead: t('import.found.lead') }
  if (plan.count === 0) {
    return page(head, summary, others, change, notice('info', t('import.noneNew')),
      actions(next && link(t('import.return'), next, { kind: 'primary' }), startOver()))
  }
  const readers = await plan.readers()
  const vault = session.strands.length === 0 && h('div', { class: 'stack' }, await vaultChoice(session, t('import.vault')))
  return page(head, summary, others,
    readers.length > 0 && notice('warning', t('import.readers', { companies: listOf(readers), count: readers.length })),
    storeForm(flow, parts, plan, vault, change, mends.flatMap(Object.values)))
}

/** The buttons that turn the sign round, lead to assumed rows, and take back earlier imports which differ from this one.
 * @param {Flow} flow @param {Found} found @param {Part} part @param {Import} plan */
async function mending(flow, found, part, plan) {
  const again = async (/** @type {Say} */ say) => flow.preview(await flow.read(flow.signal, say), flow.signal, say)
  const { key = '', answers: { sign } = {} } = part.questions ?? {}, earlier = await plan.earlier(part)
  const turn = (/** @type {Say} */ say) => {
    flow.answers[key] = { ...flow.answers[key], sign: sign === 'spent' ? 'received' : 'spent' }
    return again(say)
  }
  return {
    turn: sign !== undefined && actions(button(t('import.turn'), turn)),
    decide: assumptions(part).length > 0 && actions(button(t('import.assumed.change'), () => flow.ask(found))),
    back: earlier.length > 0 && actions(earlier.map((one) => button(t('import.undo.dated', { time: dateTime(one.time) }),
      async (say) => (await undo(flow.session, one, say)) && again(say)))),
  }
}

/** @type {(title: string, content: HTMLElement) => HTMLElement} */
const folded = (title, content) => h('details', null, h('summary', null, title), content)

/** The answers that apply. She may have given them long ago, for another file. @param {Answers} answers */
const readAs = ({ profile, dateOrder, decimal, sign, currency }) => dotted(
  profile && t('import.as.profile', { profile }), dateOrder && t(`import.q.dateOrder.${dateOrder}`),
  decimal && (decimal === '.' ? '1,234.56' : '1.234,56'), sign && t(`import.as.${sign}`), currency)

/** @param {Part} part @param {Awaited<ReturnType<typeof mending>>} buttons
 * @param {{ fresh?: number } & Parameters<typeof overlap>[0]} [counts] */
async function partSummary(part, { turn, decide, back }, { fresh = 0, ...counts } = {}) {
  const { shape, source, count, months, leftOut, unread } = part
  const [first, last] = [[...months.keys()][0], [...months.keys()].at(-1)]
  const counted = (/** @type {number} */ n) => t(`count.${shape}`, { count: n })
  return section(dotted(t(`shapes.${shape}`), sourceName(source), shape === 'transaction' && listOf(part.files)),
    card(
      facts([
        [t('import.fact.found'), counted(count)],
        [t('import.fact.months'), first && last &&
          (first === last ? monthName(first) : t('import.span', { from: monthName(first), to: monthName(last) }))],
        [t('import.fact.new'), t(fresh < count ? 'import.new.some' : 'import.new.all', { fresh, old: count - fresh })],
        [t('import.fact.readAs'), readAs(part.questions?.answers ?? {})],
        [t('import.fact.leftOut'), leftOut.length > 0 && leftOut.map(({ reason, count: n }) => {
          const why = shape === 'transaction' && reason === 'cancelled' ? 'unbooked' : reason
          return h('div', null, t(hasText(`import.left.${why}`) ? `import.left.${why}` : 'import.left.other', { count: n }))
        })],
      ]),
      note(t(`import.never.${shape}`)),
      months.size > 1 && folded(t('import.months'),
        await paged([...months], (some) => some.map(([month, { length }]) =>
          row({ title: monthName(month), detail: counted(length) }))))),
    sums(part), turn,
    assumptions(part), decide,
    largest(part) || (count > 0 && [note(t('import.sample')), sample(part)]),
    await overlap(counts), back,
    unread.length > 0 && [
      notice('warning', t('import.unread', { count: unread.length }), ' ', t('import.unread.note')),
      await paged(unread, (some) => some.map(({ file, row: at, reason, value, amount }) => row({
        title: t('import.row', { at, file }),
        detail: dotted(t(hasText(`import.unread.${reason}`) ? `import.unread.${reason}` : 'import.unread.syntax'), value,
          amount !== value && amount),
      }))),
    ])
}

/**
 * After a stop or an error the same button stores the rest.
 * @param {Flow} flow @param {Part[]} parts @param {Import} plan
 * @param {HTMLElement | false} vault the choice of one, if she has none yet
 * @param {HTMLElement | false} change leads back to the questions, until a record is stored
 * @param {(HTMLElement | false)[]} mends are hidden from then on too
 */
function storeForm({ session, signal, next }, parts, plan, vault, change, mends) {
  const stop = stoppable(signal, t('import.stop'))
  const state = h('div', { role: 'status', hidden: true })
  const bar = h('progress', { max: plan.count, value: 0, hidden: true, 'aria-label': t('import.title') })
  const store = async (/** @type {FormData} */ data, /** @type {Say} */ say) => {
    const home = vault ? { provider: chosenVault(data), invitation: invitationIn(data) } : undefined
    const sofar = () => ({ at: plan.stored, of: plan.count })
    const onProgress = () => {
      bar.value = plan.stored
      say(t('import.storing', sofar()))
    }
    for (const element of [state, change, ...mends]) if (element) element.hidden = true
    bar.hidden = false
    onProgress()
    try {
      const finished = await stop.run((running) => plan.store(home, { signal: running, onProgress }))
      if (finished && !signal.aborted) return show(done(parts, plan, next))
      replace(state, notice('info', t('import.stopped', sofar())))
      state.hidden = false
    } catch (cause) {
      throw new Problem('error.import.failed', { ...sofar(), why: explain(cause) }, { cause })
    } finally {
      bar.hidden = true
      if (vault) vault.hidden = session.strands.length > 0
    }
  }
  return form({ text: t('import.store', { count: plan.count }), beside: [stop.button, startOver()] }, store,
    change, vault, state, bar)
}

/** @param {Part[]} parts @param {Import} plan @param {string} next */
const done = (parts, plan, next) =>
  page({ title: t('import.done', { count: plan.count }), lead: t('import.done.lead') },
    actions(
      next ? link(t('import.return'), next, { kind: 'primary' })
        : link(t('import.see'), `#/records/${parts.find((part) => plan.counts.get(part)?.fresh)?.shape}`, { kind: 'primary' }),
      button(t('import.more'), redraw)))
