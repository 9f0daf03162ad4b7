// Compares the holder's answer with those of a coalition's other members. The peer group that she selects stays in this
// page: it is in no request, URL or storage.
// A coalition pools answers and publishes them as a table of counts. Each question is answered with a range of values,
// and its `edges` are the lower bounds of those ranges.
import { distributionOf, minGroup, rankIn } from '../../../../registry/client/js/compare.js'
import { answerStrands, coalitionOf, membership, withdraw } from '../model/compare.js'
import { nameOf } from '../model/parties.js'
import { actions, button, link } from '../ui/actions.js'
import { distributionChart, rangeName, rankFigure, textsOf } from '../ui/chart.js'
import { confirm, toast } from '../ui/dialog.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import {
  alertBox,
  card,
  emptyState,
  facts,
  field,
  note,
  notice,
  page,
  paragraph,
  section,
  select,
  stack,
} from '../ui/parts.js'
import { navigate, redraw } from '../ui/router.js'
import { locale, t } from '../ui/text.js'
import { joinWithDots } from '../ui/words.js'

/** @import { Answer, Group, Table } from '../../../../registry/client/js/compare.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function compareScreen({ session, params: [id] }) {
  const name = await nameOf(session, id)
  const back = '#/compare'
  /** @param {unknown} error */
  const errorBox = (error) => alertBox(explain(error))

  let coalition
  try {
    coalition = await coalitionOf(session, id)
  } catch (error) {
    return page(
      { title: name, back },
      errorBox(error),
      actions(button(t('again'), redraw, { kind: 'primary' }), withdrawButton(session, id, name)),
    )
  }

  const { questions } = coalition
  const texts = textsOf(questions)
  const { answer, grant } = await membership(session, coalition)
  const results = await coalition.table().then((table) => {
    if (!table) return emptyState('chart', paragraph(t(`compare.waiting.${questions.every}`)))
    return groupSection(table, answer)
  }, errorBox)

  const isCounted = Boolean(answer && grant)
  let status
  if (isCounted) status = note(t(coalition.offer.links.length > 0 ? 'compare.countsLinked' : 'compare.counts'))
  else status = notice('info', t(answer ? 'compare.again' : 'compare.unanswered'))

  const answerRoute = `#/compare/${id}/answer`
  const answerLink = isCounted
    ? link(t('compare.change'), answerRoute)
    : link(t('compare.answer'), answerRoute, { kind: 'primary' })
  const ownAnswer = section(
    t('compare.yours'),
    answer && card(facts(questions.names.map((key) => [texts[key], rangeName(questions.edges[key], answer[key])]))),
    status,
    actions(answerLink, withdrawButton(session, id, name)),
  )
  return page(
    { title: texts.title, lead: joinWithDots(name, coalition.company.record.domain), back },
    answer ? [results, ownAnswer] : [ownAnswer, results],
  )
}

/**
 * The button that withdraws the holder's answer, or undefined if none is stored.
 * @param {Session} session
 * @param {string} id
 * @param {string} company
 */
function withdrawButton(session, id, company) {
  if (answerStrands(session, id).length === 0) return undefined

  async function confirmAndWithdraw() {
    const question = { title: t('compare.withdraw.ask'), body: t('compare.withdraw.body', { company }) }
    const confirmed = await confirm({ ...question, yes: t('compare.withdraw.yes'), danger: true })
    if (!confirmed) return

    await withdraw(session, id)
    await navigate('#/compare', { replace: true })
    toast(t('compare.withdrawn'))
  }

  return button(t('compare.withdraw'), confirmAndWithdraw, { kind: 'danger' })
}

/** @param {string} period such as 2026, 2026-Q1 or 2026-03 */
function periodName(period) {
  const [year, part] = period.split('-')
  if (part?.startsWith('Q')) return t('compare.quarter', { quarter: part[1], year })
  return part ? new Date(`${period}-15`).toLocaleDateString(locale(), { month: 'long', year: 'numeric' }) : year
}

/**
 * The filters that select a peer group, and that group's chart.
 * @param {Table} table
 * @param {Answer} [answer]
 */
function groupSection(table, answer) {
  const { questions } = table
  /** @type {Group} */
  const group = {}
  const summary = h('div', { role: 'status', class: 'stack' })
  const chart = stack()

  function draw() {
    const distribution = distributionOf(table, group)
    const rank = answer && rankIn(distribution, answer.value)
    const isLargeEnough = distribution.size >= minGroup
    replace(
      summary,
      rank && rankFigure(rank),
      isLargeEnough
        ? paragraph(t('compare.size', { ...distribution, period: periodName(table.period) }))
        : notice('warning', t('compare.small', { least: minGroup })),
    )

    replace(
      chart,
      isLargeEnough && [distributionChart(questions, distribution, answer?.value), note(t('compare.noise'))],
    )
  }

  // The last question is the value that is compared. The others select the group.
  const spans = questions.names.slice(0, -1).map((name) =>
    spanFields(textsOf(questions)[name], questions.edges[name], (span) => {
      group[name] = span
      draw()
    }),
  )
  draw()
  return [section(t('compare.group'), card(spans, note(t('compare.group.note')))), card(summary, chart)]
}

/**
 * Two drop-downs for the first and the last range of a question. If one passes the other, the other follows.
 * @param {string} legend
 * @param {number[]} edges
 * @param {(span: [number, number]) => void} onChange
 */
function spanFields(legend, edges, onChange) {
  /** @param {number} n */
  const formatNumber = (n) => n.toLocaleString(locale())
  const from = select(edges.map((edge, i) => ({ value: String(i), label: formatNumber(edge) })))
  const ends = [...edges.slice(1).map(formatNumber), t('compare.noLimit')]
  const endOptions = ends.map((label, i) => ({ value: String(i), label }))
  const to = select(endOptions, { value: String(edges.length - 1) })

  /**
   * @param {HTMLSelectElement} moved
   * @param {HTMLSelectElement} other
   */
  function update(moved, other) {
    if (from.selectedIndex > to.selectedIndex) other.selectedIndex = moved.selectedIndex
    onChange([from.selectedIndex, to.selectedIndex])
  }

  from.addEventListener('change', () => update(from, to))
  to.addEventListener('change', () => update(to, from))

  return h(
    'fieldset',
    { class: 'span' },
    h('legend', null, legend),
    field({ label: t('compare.from') }, from),
    field({ label: t('compare.to') }, to),
  )
}
