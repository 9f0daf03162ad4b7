// The part of an answer that says which of her records go out.
import { parseName, shapes, shows } from '../../../../../registry/client/js/shapes.js'
import { readFile, withoutRepeats } from '../model/records.js'
import { timeOf } from '../model/search.js'
import { counter, firstMonth } from '../model/shared-records.js'
import { actions, link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { growing } from '../ui/lists.js'
import { card, field, note, notice, section, select } from '../ui/parts.js'
import { recordRow, slowPart } from '../ui/records.js'
import { t } from '../ui/text.js'
import { monthName, shapeName } from '../ui/words.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Permission } from '../../../../../registry/client/js/permission.js' */
/** @import { Decision } from '../model/decision.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShapedFile } from '../model/shared-records.js' */

/**
 * @typedef {object} RecordChoices
 * @property {import('../ui/dom.js').Child} element goes into a form
 * @property {(strands: Strand[], since: string) => void} update shows what her present choice gives
 */

/** A link to where she gets records of a shape. It leads back to the present screen. @param {string} shape */
function getLink(shape) {
  const [route, text] = shapes[shape].dated ? ['import', t('data.import')] : ['details', t('request.fillIn')]
  return actions(link(text, `#/${route}/${encodeURIComponent(location.hash)}`, { icon: 'plus' }))
}

/** @param {Decision} decision @param {string[]} hers months with records @param {number} now */
export function monthChoice(decision, hers, now) {
  const [earliest, { since }] = [decision.request.permission.since ?? '', decision.chosen]
  const later = [...new Set([...hers, since, new Date(now * 1000).toISOString().slice(0, 7)])].filter((month) => month > earliest)
  const months = [earliest, ...later.sort()].map((value) => ({ value, label: value ? monthName(value) : t('request.since.all') }))
  return field({ label: t('request.since'), hint: t('request.since.hint') },
    select(months, { name: 'since', value: since, onchange: ({ target }) => decision.change({ since: target.value }) }))
}

/**
 * For a request with shapes.
 * @param {Session} session @param {Decision} decision @param {ShapedFile[]} files @param {AbortSignal} signal
 * @returns {RecordChoices}
 */
export function shapeChoices(session, decision, files, signal) {
  const { permission } = decision.request
  const { shapes: asked = [] } = permission
  if (!permission.actions.includes('read')) return { element: undefined, update() {} }
  const count = counter(session)
  const parts = asked.map(() => slowPart(signal))
  return {
    element: [
      asked.some((shape) => shapes[shape]?.dated !== false) &&
        monthChoice(decision, files.map((file) => file.month ?? ''), session.now()),
      section(t('request.goes'),
        asked.map((shape, i) => card(h('h3', null, shapeName(shape)), h('div', { 'aria-live': 'polite' }, parts[i].element)))),
    ],
    update(strands, since) {
      asked.forEach((shape, i) => parts[i].load(async (running) => {
        const hers = files.filter((file) => file.shape === shape)
        const given = hers.filter(({ strand, name }) => strands.includes(strand) && shows({ shapes: asked, since }, name))
        const { records, bad, other } = await count(given, running)
        const lacks = shapes[shape] && !hers.some(({ name }) => shows(permission, name))
        return [
          records > 0 && await recordsGiven(session, shape, given, records, since),
          records + other === 0 && h('p', null, none(lacks, since, shape)),
          bad > 0 && note(t('request.goes.bad', { count: bad })),
          other > 0 && h('p', null, t('request.goes.other', { count: other })),
          lacks && getLink(shape),
        ]
      }))
    },
  }
}

/** @param {boolean} lacks she has none, whatever she chooses @param {string} since @param {string} shape */
const none = (lacks, since, shape) => !lacks ? t('request.goes.nothing')
  : since && shapes[shape].dated ? t('request.goes.noneSince', { month: monthName(since) }) : t('request.goes.none')

/** @param {Session} session @param {string} shape @param {ShapedFile[]} files @param {number} count @param {string} since */
async function recordsGiven(session, shape, files, count, since) {
  const rows = () => recordList(session, shape, files.filter(({ name }) => parseName(name)))
  if (!shapes[shape].dated) return rows()
  const counted = t(`count.${shape}`, { count })
  const part = slowPart(new AbortController().signal)
  const details = h('details', null, h('summary', null, t('request.look')), part.element)
  details.addEventListener('toggle', () => details.open && part.load(rows))
  return [
    h('p', { class: 'value' },
      since ? t('request.goes.since', { counted, month: monthName(since) }) : t('request.goes.all', { counted })),
    details,
  ]
}

/** Reads a month only when its rows are shown. @param {Session} session @param {string} shape
 * @param {ShapedFile[]} files newest first */
function recordList(session, shape, files) {
  const months = [...Map.groupBy(files, (file) => file.month).values()]
  /** @type {import('../model/records.js').Entry[]} */
  let records = []
  return growing(async (from, to) => {
    while (records.length <= to && months.length > 0) {
      const read = await Promise.all(months[0].map((file) => readFile(session, file))), once = withoutRepeats()
      const more = months[0].flatMap(({ name }, i) => once({ source: parseName(name)?.source ?? '' }, read[i].records))
      if (shapes[shape].dated) more.sort((a, b) => timeOf(shape, b).localeCompare(timeOf(shape, a)))
      records = records.concat(more)
      months.shift()
    }
    return records.slice(from, to).map((record) => recordRow(shape, record))
  }, (shown) => shown < records.length, 10)
}

/**
 * For a request without shapes, which gives whole strands.
 * @param {Session} session @param {Permission} permission @param {boolean} hasStrands @param {AbortSignal} signal
 * @returns {RecordChoices}
 */
export function wholeChoices(session, permission, hasStrands, signal) {
  if (!permission.actions.includes('read')) return { element: undefined, update() {} }
  const shape = Object.keys(shapes).find((name) => permission.class.includes(shapes[name].class))
  if (!hasStrands) return { element: shape && getLink(shape), update() {} }
  const part = slowPart(signal)
  return {
    element: [note(t('request.whole')), h('div', { 'aria-live': 'polite' }, part.element)],
    update: (strands) => part.load(async () => {
      const month = await firstMonth(session, strands).catch(() => undefined) // the note holds without it
      return month && notice('warning', t('request.allYears', { month: monthName(month) }))
    }),
  }
}
