// One coalition: its table for a group of her choice, and her answer. The group stays in this page: it is in no request, no
// address and no storage.
import { distributionOf, minGroup, rankIn } from '../../../../../registry/client/js/compare.js'
import { answerStrands, coalitionOf, membership, withdraw } from '../model/compare.js'
import { nameOf } from '../model/parties.js'
import { actions, button, link } from '../ui/actions.js'
import { distributionChart, rangeName, rankFigure, textsOf } from '../ui/chart.js'
import { confirm, toast } from '../ui/dialog.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { card, empty, facts, field, note, notice, page, section, select } from '../ui/parts.js'
import { go, redraw } from '../ui/router.js'
import { locale, t } from '../ui/text.js'
import { dotted } from '../ui/words.js'

/** @import { Answer, Group, Table } from '../../../../../registry/client/js/compare.js' */
/** @import { Session } from '../model/session.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function compare({ session, params: [id] }) {
  const [name, back] = [await nameOf(session, id), '#/compare']
  const failed = (/** @type {unknown} */ error) => h('div', { role: 'alert' }, notice('danger', explain(error)))
  let coalition
  try {
    coalition = await coalitionOf(session, id)
  } catch (error) {
    return page({ title: name, back }, failed(error),
      actions(button(t('again'), redraw, { kind: 'primary' }), withdrawButton(session, id, name)))
  }
  const { questions } = coalition
  const texts = textsOf(questions)
  const { answer, grant } = await membership(session, coalition)
  const results = await coalition.table().then((table) => table
    ? groupSection(table, answer)
    : empty('chart', h('p', null, t(`compare.waiting.${questions.every}`))), failed)
  const counts = coalition.offer.links.length > 0 ? 'compare.countsLinked' : 'compare.counts'
  const hers = section(t('compare.yours'),
    answer && card(facts(questions.names.map((n) => [texts[n], rangeName(questions.edges[n], answer[n])]))),
    answer && grant ? note(t(counts)) : notice('info', t(answer ? 'compare.again' : 'compare.unanswered')),
    actions(
      link(t(answer && grant ? 'compare.change' : 'compare.answer'), `#/compare/${id}/answer`,
        { kind: grant && answer ? 'secondary' : 'primary' }),
      withdrawButton(session, id, name)))
  return page({ title: texts.title, lead: dotted(name, coalition.company.record.domain), back },
    answer ? [results, hers] : [hers, results])
}

/** @param {Session} session @param {string} id @param {string} company */
const withdrawButton = (session, id, company) =>
  answerStrands(session, id).length > 0 && button(t('compare.withdraw'), async () => {
    const question = { title: t('compare.withdraw.ask'), body: t('compare.withdraw.body', { company }) }
    if (!(await confirm({ ...question, yes: t('compare.withdraw.yes'), danger: true }))) return
    await withdraw(session, id)
    await go('#/compare', { replace: true })
    toast(t('compare.withdrawn'))
  }, { kind: 'danger' })

/** @param {string} period */
function periodName(period) {
  const [year, part] = period.split('-')
  if (part?.startsWith('Q')) return t('compare.quarter', { quarter: part[1], year })
  return part ? new Date(`${period}-15`).toLocaleDateString(locale(), { month: 'long', year: 'numeric' }) : year
}

/** @param {Table} table @param {Answer} [answer] */
function groupSection(table, answer) {
  const { questions } = table
  /** @type {Group} */
  const group = {}
  const [summary, chart] = [h('div', { role: 'status', class: 'stack' }), h('div', { class: 'stack' })]
  function draw() {
    const distribution = distributionOf(table, group)
    const rank = answer && rankIn(distribution, answer.value)
    const enough = distribution.size >= minGroup
    replace(summary, rank && rankFigure(rank), enough
      ? h('p', null, t('compare.size', { ...distribution, period: periodName(table.period) }))
      : notice('warning', t('compare.small', { least: minGroup })))
    replace(chart, enough && [distributionChart(questions, distribution, answer?.value), note(t('compare.noise'))])
  }
  const spans = questions.names.slice(0, -1).map((name) =>
    spanFields(textsOf(questions)[name], questions.edges[name], (span) => {
      group[name] = span
      draw()
    }))
  draw()
  return [section(t('compare.group'), card(spans, note(t('compare.group.note')))), card(summary, chart)]
}

/** Two lists that choose the first and the last range of a question. Each moves the other out of its way.
 * @param {string} legend @param {number[]} edges @param {(span: [number, number]) => void} changed */
function spanFields(legend, edges, changed) {
  const number = (/** @type {number} */ n) => n.toLocaleString(locale())
  const from = select(edges.map((edge, i) => ({ value: String(i), label: number(edge) })))
  const ends = [...edges.slice(1).map(number), t('compare.noLimit')]
  const to = select(ends.map((label, i) => ({ value: String(i), label })), { value: String(edges.length - 1) })
  for (const [moved, other] of [[from, to], [to, from]])
    moved.addEventListener('change', () => {
      if (from.selectedIndex > to.selectedIndex) other.selectedIndex = moved.selectedIndex
      changed([from.selectedIndex, to.selectedIndex])
    })
  return h('fieldset', { class: 'span' }, h('legend', null, legend),
    field({ label: t('compare.from') }, from), field({ label: t('compare.to') }, to))
}
