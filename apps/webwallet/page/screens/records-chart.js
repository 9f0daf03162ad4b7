// Charts of the records of one type (shape): spending for purchases and transactions, and plays for music and films.
import { eachFile, listFiles, readFile, withoutRepeats } from '../model/records.js'
import { addPlays, addSpending, ranked, sumOf, yearUpTo } from '../model/sums.js'
import { link } from '../ui/actions.js'
import { barChart } from '../ui/chart.js'
import { h } from '../ui/dom.js'
import { card, emptyState, field, note, page, paragraph, section, select } from '../ui/parts.js'
import { asyncRegion, money, monthName, skippedLinesNotice } from '../ui/records.js'
import { locale, t } from '../ui/text.js'

/** @import { RecordFile } from '../model/records.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Plays, Spending, Totals } from '../model/sums.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

const maxBars = 10

/** @param {string} shape */
const isSpending = (shape) => ['purchase', 'transaction'].includes(shape)

/** @param {Context} context */
export default async function recordsChart({ session, params: [shape], signal }) {
  const files = await listFiles(session, shape)
  const isMoney = isSpending(shape)
  const head = { title: t(`${isMoney ? 'spending' : 'plays'}.${shape}`), back: `#/records/${shape}` }
  if (files.length === 0) {
    return page(
      head,
      emptyState('chart', paragraph(t('records.none')), link(t('data.import'), '#/import', { kind: 'primary' })),
    )
  }

  const period = periodSelect(files.map((file) => file.month))
  const charts = asyncRegion(signal)

  function draw() {
    const [from, to] = period.value.split(' ')
    const inPeriod = files.filter(({ month }) => month >= from && month <= to)
    charts.load((loadSignal, showProgress) => loadCharts(session, shape, inPeriod, loadSignal, showProgress))
  }

  period.addEventListener('change', draw)
  draw()

  return page(
    head,
    field({ label: t('chart.period') }, period),
    charts.element,
    isMoney && note(t(`spending.${shape}.note`)),
  )
}

/**
 * Offers the last twelve months, each year, and all time. A value is the first and the last month, with a space
 * between.
 * @param {string[]} months newest first
 */
function periodSelect(months) {
  const last = months[0]
  const years = [...new Set(months.map((month) => month.slice(0, 4)))]
  return select([
    { value: `${yearUpTo(last)} ${last}`, label: t('chart.lastYear', { month: monthName(last) }) },
    ...years.map((year) => ({ value: `${year}-01 ${year}-12`, label: year })),
    { value: `0000-01 ${last}`, label: t('records.allMonths') },
  ])
}

/**
 * Reads the files, adds up their records, and returns the charts.
 * @param {Session} session
 * @param {string} shape
 * @param {RecordFile[]} files
 * @param {AbortSignal} signal
 * @param {ShowProgress} showProgress
 */
async function loadCharts(session, shape, files, signal, showProgress) {
  const isMoney = isSpending(shape)
  /** @type {Spending} */
  const spending = new Map()
  /** @type {Plays} */
  const plays = { months: new Map(), titles: new Map(), artists: new Map() }
  const deduplicate = withoutRepeats()
  let badLines = 0

  /** @param {RecordFile} file */
  async function addFile(file) {
    const read = await readFile(session, file)
    badLines += read.bad
    if (isMoney) addSpending(spending, shape, deduplicate(file, read.records))
    else addPlays(plays, shape, deduplicate(file, read.records))
  }

  await eachFile(files, addFile, { signal, onProgress: (at, of) => showProgress(t('file.progress', { at, of })) })
  if (spending.size + plays.months.size === 0) {
    return [skippedLinesNotice(badLines), emptyState('chart', paragraph(t('chart.none')))]
  }
  return [skippedLinesNotice(badLines), isMoney ? spendingCharts(spending) : playCharts(shape, plays)]
}

/**
 * One bar for each month, oldest first.
 * @param {Totals} months
 */
function byMonth(months) {
  return [...months.values()]
    .sort((a, b) => a.name.localeCompare(b.name))
    .map(({ name, value }) => ({ name: monthName(name), value }))
}

/**
 * Each currency has charts of its own. The one that was used in the most months comes first.
 * @param {Spending} spending
 */
function spendingCharts(spending) {
  const currencies = [...spending].map(([currency, totals]) => ({ currency, ...totals }))
  currencies.sort((a, b) => b.months.size - a.months.size || a.currency.localeCompare(b.currency))
  return currencies.map(({ currency, months, sellers }) => currencySection(currency, months, sellers))
}

/**
 * @param {string} currency
 * @param {Totals} months
 * @param {Totals} sellers
 */
function currencySection(currency, months, sellers) {
  /** @param {string} amount */
  const format = (amount) => money(amount, currency)
  const bars = ranked(sellers).map(({ name, value }) => ({ name: name || t('records.unnamed'), value }))
  // Sum up the smallest sellers in one bar, unless it would stand for only one.
  if (bars.length > maxBars + 1) {
    const others = bars.splice(maxBars)
    bars.push({ name: t('spending.others', { count: others.length }), value: sumOf(others) })
  }

  return section(
    t('spending.in', { currency }),
    h('p', { class: 'figure' }, format(sumOf(months.values()))),
    card(barChart([t('records.month'), t('spending.spent')], byMonth(months), format)),
    card(barChart([t('spending.seller'), t('spending.spent')], bars, format)),
  )
}

/**
 * @param {string} shape
 * @param {Plays} plays
 */
function playCharts(shape, { months, titles, artists }) {
  /** @param {string} count */
  const format = (count) => Number(count).toLocaleString(locale())
  /**
   * @param {string} key
   * @param {Parameters<typeof barChart>[1]} bars
   */
  const chart = (key, bars) => (bars.length > 0 ? card(barChart([t(key), t('plays.times')], bars, format)) : undefined)
  return [
    h('p', { class: 'figure' }, t(`count.${shape}`, { count: Number(sumOf(months.values())) })),
    chart('plays.artist', ranked(artists).slice(0, maxBars)),
    chart(`plays.title.${shape}`, ranked(titles).slice(0, maxBars)),
    chart('records.month', byMonth(months)),
  ]
}
