// Bar charts: how a peer group is distributed, and totals. Each is a table, so screen readers get its numbers.
// The peers are members of a coalition, which pools their answers. Its counts have noise added, so one can be negative.
import { h, svg } from './dom.js'
import { badge, note } from './parts.js'
import { language, locale, t } from './text.js'

/** @import { Distribution, Questions } from '../../../../registry/client/js/compare.js' */

/**
 * The texts of a coalition's questions, in the current language if it has them.
 * @param {Questions} questions
 */
export const textsOf = ({ texts }) => texts[language()] ?? texts.en

/**
 * One range in words.
 * @param {number[]} edges the lower bound of each range
 * @param {number} i
 */
export function rangeName(edges, i) {
  return i + 1 < edges.length
    ? t('compare.range', { from: edges[i], to: edges[i + 1] })
    : t('compare.range.last', { from: edges[i] })
}

/**
 * A share between 0 and 1 as a CSS length.
 * @param {number} share
 */
const cssPercent = (share) => `${(100 * Math.min(Math.max(share, 0), 1)).toFixed(2)}%`

/**
 * The holder's percentile, as a sentence and as a dot on a line. A band shows the margin of error.
 * @param {{ percent: number, low: number, high: number }} rank
 */
export function rankFigure(rank) {
  return h(
    'div',
    { class: 'rank' },
    h('p', { class: 'rank-title' }, t('compare.rank', rank)),
    svg(
      'svg',
      { height: 24, 'aria-hidden': 'true' },
      svg('rect', { class: 'track', y: 8, width: '100%', height: 8, rx: 4 }),
      svg('rect', { class: 'band', x: `${rank.low}%`, y: 5, width: `${rank.high - rank.low}%`, height: 14, rx: 7 }),
      svg('circle', { cx: `${rank.percent}%`, cy: 12, r: 8 }),
    ),
    h(
      'div',
      { class: 'axis note', 'aria-hidden': 'true' },
      h('span', null, t('compare.least')),
      h('span', null, t('compare.most')),
    ),
    note(t('compare.rank.error', rank)),
  )
}

/**
 * A bar for each range of values, with the margin of error of its count.
 * @param {Questions} questions
 * @param {Distribution} distribution
 * @param {number} [ownRange] the index of the holder's range
 */
export function distributionChart(questions, { counts, countError }, ownRange) {
  const axisMax = Math.max(...counts) + countError
  const rows = counts.map((count, i) => {
    const isOwn = i === ownRange
    const label = h('div', null, rangeName(questions.edges.value, i), isOwn && [' ', badge(t('compare.you'), 'good')])
    const people = Math.max(count, 0).toLocaleString(locale())

    return h(
      'tr',
      { class: isOwn && 'own' },
      h('th', { scope: 'row' }, label, barWithError(count, countError, axisMax)),
      h('td', null, people, h('span', { class: 'note' }, ` ±${countError}`)),
    )
  })

  const head = tableHead([textsOf(questions).value, t('compare.people')])
  return h('table', { class: 'distribution' }, head, h('tbody', null, rows))
}

/**
 * A bar with whiskers that show the margin of error.
 * @param {number} count
 * @param {number} margin
 * @param {number} axisMax
 */
function barWithError(count, margin, axisMax) {
  const from = cssPercent((count - margin) / axisMax)
  const to = cssPercent((count + margin) / axisMax)
  return svg(
    'svg',
    { height: 18, 'aria-hidden': 'true' },
    svg('rect', { width: cssPercent(count / axisMax), height: 18, rx: 4 }),
    svg('line', { x1: from, x2: to, y1: 9, y2: 9 }),
    [from, to].map((x) => svg('line', { x1: x, x2: x, y1: 5, y2: 13 })),
  )
}

/** @param {string[]} headings */
function tableHead(headings) {
  const cells = headings.map((heading) => h('th', { scope: 'col' }, heading))
  return h('thead', null, h('tr', null, cells))
}

/**
 * A bar for each value. The lengths are approximate, and the numbers exact. A negative value has no bar.
 * @param {[string, string]} headings of the names and the values
 * @param {{ name: string, by?: string, value: string }[]} bars by is a smaller text after the name
 * @param {(value: string) => string} format
 */
export function barChart(headings, bars, format) {
  // MIN_VALUE, the smallest positive number, prevents a division by zero.
  const axisMax = Math.max(...bars.map(({ value }) => Number(value)), Number.MIN_VALUE)
  const rows = bars.map(({ name, by, value }) => {
    const suffix = by && h('span', { class: 'note' }, ' · ', h('bdi', null, by))
    const label = h('div', { class: 'clamp' }, h('bdi', null, name), suffix)
    const width = cssPercent(Number(value) / axisMax)
    const bar = svg('svg', { height: 12, 'aria-hidden': 'true' }, svg('rect', { width, height: 12, rx: 4 }))
    return h('tr', null, h('th', { scope: 'row' }, label, bar), h('td', null, format(value)))
  })
  return h('table', { class: 'distribution totals' }, tableHead(headings), h('tbody', null, rows))
}
