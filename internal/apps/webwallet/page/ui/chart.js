// Charts: the distribution of a group with her place in it, and sums. Each is a table, so screen readers get its numbers.
import { h, svg } from './dom.js'
import { badge, note } from './parts.js'
import { language, locale, t } from './text.js'

/** @import { Distribution, Questions } from '../../../../../registry/client/js/compare.js' */

/** The coalition's own words, in her language if it has them. @param {Questions} questions */
export const textsOf = ({ texts }) => texts[language()] ?? texts.en

/** One range in words. @param {number[]} edges @param {number} i */
export const rangeName = (edges, i) =>
  i + 1 < edges.length ? t('compare.range', { from: edges[i], to: edges[i + 1] }) : t('compare.range.last', { from: edges[i] })

const percent = (/** @type {number} */ share) => `${(100 * Math.min(Math.max(share, 0), 1)).toFixed(2)}%`

/** Her rank in words, and on a line from the least to the most. @param {{ percent: number, low: number, high: number }} rank */
export const rankFigure = (rank) =>
  h('div', { class: 'rank' },
    h('p', { class: 'rank-title' }, t('compare.rank', rank)),
    svg('svg', { height: 24, 'aria-hidden': 'true' },
      svg('rect', { class: 'track', y: 8, width: '100%', height: 8, rx: 4 }),
      svg('rect', { class: 'band', x: `${rank.low}%`, y: 5, width: `${rank.high - rank.low}%`, height: 14, rx: 7 }),
      svg('circle', { cx: `${rank.percent}%`, cy: 12, r: 8 })),
    h('div', { class: 'axis note', 'aria-hidden': 'true' }, h('span', null, t('compare.least')), h('span', null, t('compare.most'))),
    note(t('compare.rank.error', rank)))

/**
 * A bar for each range, with the error of its count.
 * @param {Questions} questions
 * @param {Distribution} distribution
 * @param {number} [own] her range
 */
export function distributionChart(questions, { counts, countError }, own) {
  const end = Math.max(...counts) + countError
  const bar = (/** @type {number} */ count) => {
    const [from, to] = [percent((count - countError) / end), percent((count + countError) / end)]
    return svg('svg', { height: 18, 'aria-hidden': 'true' },
      svg('rect', { width: percent(count / end), height: 18, rx: 4 }),
      svg('line', { x1: from, x2: to, y1: 9, y2: 9 }),
      [from, to].map((x) => svg('line', { x1: x, x2: x, y1: 5, y2: 13 })))
  }
  return h('table', { class: 'distribution' },
    h('thead', null, h('tr', null,
      h('th', { scope: 'col' }, textsOf(questions).value), h('th', { scope: 'col' }, t('compare.people')))),
    h('tbody', null, counts.map((count, i) =>
      h('tr', { class: i === own && 'own' },
        h('th', { scope: 'row' },
          h('div', null, rangeName(questions.edges.value, i), i === own && [' ', badge(t('compare.you'), 'good')]), bar(count)),
        h('td', null, Math.max(count, 0).toLocaleString(locale()),
          h('span', { class: 'note' }, ` ±${countError}`))))))
}

/**
 * A bar for each value. The lengths are approximate, and the numbers exact. A negative value has no bar.
 * @param {[string, string]} headings of the names and the values
 * @param {{ name: string, by?: string, value: string }[]} bars by is a smaller text after the name
 * @param {(value: string) => string} format
 */
export function barChart(headings, bars, format) {
  const end = Math.max(...bars.map(({ value }) => Number(value)), Number.MIN_VALUE)
  return h('table', { class: 'distribution totals' },
    h('thead', null, h('tr', null, headings.map((heading) => h('th', { scope: 'col' }, heading)))),
    h('tbody', null, bars.map(({ name, by, value }) => h('tr', null,
      h('th', { scope: 'row' },
        h('div', { class: 'clamp' }, h('bdi', null, name), by && h('span', { class: 'note' }, ' · ', h('bdi', null, by))),
        svg('svg', { height: 12, 'aria-hidden': 'true' },
          svg('rect', { width: percent(Number(value) / end), height: 12, rx: 4 }))),
      h('td', null, format(value))))))
}
