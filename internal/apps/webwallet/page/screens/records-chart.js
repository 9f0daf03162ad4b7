// What her records of one shape add up to: her spending, or what she plays most.
import { eachFile, listFiles, readFile, withoutRepeats } from '../model/records.js'
import { addPlays, addSpending, ranked, sumOf, yearUpTo } from '../model/sums.js'
import { link } from '../ui/actions.js'
import { barChart } from '../ui/chart.js'
import { h } from '../ui/dom.js'
import { card, empty, field, note, page, section, select } from '../ui/parts.js'
import { money, monthName, skipped, slowPart } from '../ui/records.js'
import { locale, t } from '../ui/text.js'

/** @import { Plays, Spending, Totals } from '../model/sums.js' */

const mostBars = 10

/** @param {import('../ui/router.js').Context} context */
export default async function recordsChart({ session, params: [shape], signal }) {
  const files = await listFiles(session, shape)
  const isMoney = ['purchase', 'transaction'].includes(shape)
  const head = { title: t(`${isMoney ? 'spending' : 'plays'}.${shape}`), back: `#/records/${shape}` }
  if (files.length === 0)
    return page(head, empty('chart', h('p', null, t('records.none')), link(t('data.import'), '#/import', { kind: 'primary' })))

  const [first, last] = [yearUpTo(files[0].month), files[0].month]
  const period = select([
    { value: `${first} ${last}`, label: t('chart.lastYear', { month: monthName(last) }) },
    ...[...new Set(files.map((file) => file.month.slice(0, 4)))].map((year) => ({ value: `${year}-01 ${year}-12`, label: year })),
    { value: `0000-01 ${last}`, label: t('records.allMonths') },
  ])
  const charts = slowPart(signal)
  const draw = () => void charts.load(async (signal, say) => {
    const [from, to] = period.value.split(' ')
    /** @type {[Spending, Plays]} */
    const [spending, plays] = [new Map(), { months: new Map(), titles: new Map(), artists: new Map() }]
    const once = withoutRepeats()
    let bad = 0
    await eachFile(files.filter(({ month }) => month >= from && month <= to), async (file) => {
      const read = await readFile(session, file)
      bad += read.bad
      if (isMoney) addSpending(spending, shape, once(file, read.records))
      else addPlays(plays, shape, once(file, read.records))
    }, { signal, onProgress: (at, of) => say(t('file.progress', { at, of })) })
    if (spending.size + plays.months.size === 0) return [skipped(bad), empty('chart', h('p', null, t('chart.none')))]
    return [skipped(bad), isMoney ? spendingCharts(spending) : playCharts(shape, plays)]
  })
  period.addEventListener('change', draw)
  draw()
  return page(head, field({ label: t('chart.period') }, period), charts.element, isMoney && note(t(`spending.${shape}.note`)))
}

/** @param {Totals} months */
const byMonth = (months) =>
  [...months.values()].sort((a, b) => a.name.localeCompare(b.name)).map(({ name, value }) => ({ name: monthName(name), value }))

/** Each currency has charts of its own. @param {Spending} spending */
const spendingCharts = (spending) => [...spending.entries()]
  .sort(([a, x], [b, y]) => y.months.size - x.months.size || a.localeCompare(b))
  .map(([currency, { months, sellers }]) => {
    const format = (/** @type {string} */ amount) => money(amount, currency)
    const all = ranked(sellers).map(({ name, value }) => ({ name: name || t('records.unnamed'), value }))
    const others = all.length > mostBars + 1 ? all.splice(mostBars) : []
    if (others.length > 0) all.push({ name: t('spending.others', { count: others.length }), value: sumOf(others) })
    return section(t('spending.in', { currency }),
      h('p', { class: 'figure' }, format(sumOf(months.values()))),
      card(barChart([t('records.month'), t('spending.spent')], byMonth(months), format)),
      card(barChart([t('spending.seller'), t('spending.spent')], all, format)))
  })

/** @param {string} shape @param {Plays} plays */
function playCharts(shape, { months, titles, artists }) {
  const format = (/** @type {string} */ count) => Number(count).toLocaleString(locale())
  const chart = (/** @type {string} */ key, /** @type {Parameters<typeof barChart>[1]} */ bars) =>
    bars.length > 0 && card(barChart([t(key), t('plays.times')], bars, format))
  return [
    h('p', { class: 'figure' }, t(`count.${shape}`, { count: Number(sumOf(months.values())) })),
    chart('plays.artist', ranked(artists).slice(0, mostBars)),
    chart(`plays.title.${shape}`, ranked(titles).slice(0, mostBars)),
    chart('records.month', byMonth(months)),
  ]
}
