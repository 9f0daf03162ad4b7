// The part of the consent form that shows which records would be shared. A shape is a type of record, such as purchase.
// A strand is a folder. Records of a `dated` shape are imported and filed by month; name and addresses are typed in.
import { parseName, shapes, shows } from '../../../../registry/client/js/shapes.js'
import { readFile, withoutRepeats } from '../model/records.js'
import { timeOf } from '../model/search.js'
import { firstMonth, recordCounter } from '../model/shared-records.js'
import { actions, link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { lazyList } from '../ui/lists.js'
import { card, collapsible, field, note, notice, paragraph, section, select } from '../ui/parts.js'
import { asyncRegion, recordRow } from '../ui/records.js'
import { t } from '../ui/text.js'
import { monthName, shapeName } from '../ui/words.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Permission } from '../../../../registry/client/js/permission.js' */
/** @import { Decision } from '../model/decision.js' */
/** @import { Entry } from '../model/records.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShapedFile } from '../model/shared-records.js' */
/** @import { Child } from '../ui/dom.js' */

/**
 * @typedef {object} RecordChoices
 * @property {Child} element goes into a form
 * @property {(strands: Strand[], since: string) => void} update shows what the holder's present choice gives
 */

/**
 * A link to where the holder gets records of a shape. It leads back to the present screen.
 * @param {string} shape
 */
function addRecordsLink(shape) {
  const returnTo = encodeURIComponent(location.hash)
  if (shapes[shape].dated) return actions(link(t('data.import'), `#/import/${returnTo}`, { icon: 'plus' }))
  return actions(link(t('request.fillIn'), `#/details/${returnTo}`, { icon: 'plus' }))
}

/**
 * The field for the first month to share.
 * @param {Decision} decision
 * @param {string[]} monthsWithRecords
 * @param {number} now
 */
export function monthChoice(decision, monthsWithRecords, now) {
  const earliest = decision.request.permission.since ?? ''
  const { since } = decision.chosen
  const currentMonth = new Date(now * 1000).toISOString().slice(0, 7)
  const later = [...new Set([...monthsWithRecords, since, currentMonth])].filter((month) => month > earliest)
  const months = [earliest, ...later.sort()].map((value) => ({
    value,
    label: value ? monthName(value) : t('request.since.all'),
  }))
  return field(
    { label: t('request.since'), hint: t('request.since.hint') },
    select(months, { name: 'since', value: since, onchange: ({ target }) => decision.change({ since: target.value }) }),
  )
}

/**
 * For a request that names shapes: the choice of the first month, and a preview of each shape.
 * @param {Session} session
 * @param {Decision} decision
 * @param {ShapedFile[]} files
 * @param {AbortSignal} signal
 * @returns {RecordChoices}
 */
export function shapeChoices(session, decision, files, signal) {
  const { permission } = decision.request
  const { shapes: requestedShapes = [] } = permission
  if (!permission.actions.includes('read')) return { element: undefined, update() {} }
  const countRecords = recordCounter(session)

  /**
   * What the current choice would share of one shape.
   * @param {string} shape
   * @param {Strand[]} strands
   * @param {string} since
   * @param {AbortSignal} signal
   */
  async function preview(shape, strands, since, signal) {
    const ofShape = files.filter((file) => file.shape === shape)
    const shared = ofShape.filter(
      ({ strand, name }) => strands.includes(strand) && shows({ shapes: requestedShapes, since }, name),
    )
    const { records, bad: badLines, other: otherFiles } = await countRecords(shared, signal)
    // The shape is known, but the holder has no file of it that the request covers, whatever is selected.
    const hasNone = Boolean(shapes[shape]) && !ofShape.some(({ name }) => shows(permission, name))

    return [
      records > 0 && (await sharedRecords(session, shape, shared, records, since)),
      records + otherFiles === 0 && paragraph(hasNone ? noRecordsText(shape, since) : t('request.goes.nothing')),
      badLines > 0 && note(t('request.goes.bad', { count: badLines })),
      otherFiles > 0 && paragraph(t('request.goes.other', { count: otherFiles })),
      hasNone && addRecordsLink(shape),
    ]
  }

  const previews = requestedShapes.map(() => asyncRegion(signal))
  const cards = requestedShapes.map((shape, i) =>
    card(h('h3', null, shapeName(shape)), h('div', { 'aria-live': 'polite' }, previews[i].element)),
  )
  const hasDatedShape = requestedShapes.some((shape) => shapes[shape]?.dated !== false)
  const months = files.map((file) => file.month ?? '')

  return {
    element: [hasDatedShape && monthChoice(decision, months, session.now()), section(t('request.goes'), cards)],
    update(strands, since) {
      for (const [i, shape] of requestedShapes.entries()) {
        previews[i].load((loadSignal) => preview(shape, strands, since, loadSignal))
      }
    },
  }
}

/**
 * @param {string} shape
 * @param {string} since
 */
function noRecordsText(shape, since) {
  if (since && shapes[shape].dated) return t('request.goes.noneSince', { month: monthName(since) })
  return t('request.goes.none')
}

/**
 * A line such as "12 purchases since January 2026".
 * @param {string} shape
 * @param {number} count
 * @param {string} since
 */
export function sharedCountLine(shape, count, since) {
  const counted = t(`count.${shape}`, { count })
  const text = since
    ? t('request.goes.since', { counted, month: monthName(since) })
    : t('request.goes.all', { counted })
  return h('p', { class: 'value' }, text)
}

/**
 * Shows a name or address at once. Dated records are counted, and listed when the holder opens the list.
 * @param {Session} session
 * @param {string} shape
 * @param {ShapedFile[]} files
 * @param {number} count
 * @param {string} since
 */
async function sharedRecords(session, shape, files, count, since) {
  const recordFiles = files.filter(({ name }) => parseName(name))
  const rows = () => recordList(session, shape, recordFiles)
  if (!shapes[shape].dated) return rows()

  const region = asyncRegion(new AbortController().signal)
  const details = collapsible(t('request.look'), region.element)
  details.addEventListener('toggle', () => {
    if (details.open) region.load(rows)
  })
  return [sharedCountLine(shape, count, since), details]
}

/**
 * Reads a month only when its rows are shown.
 * @param {Session} session
 * @param {string} shape
 * @param {ShapedFile[]} files newest first
 */
function recordList(session, shape, files) {
  const months = [...Map.groupBy(files, (file) => file.month).values()]
  /** @type {Entry[]} */
  let records = []

  /**
   * @param {number} from
   * @param {number} to
   */
  async function loadRows(from, to) {
    // Read beyond `to`, so that the list knows whether there are more.
    while (records.length <= to && months.length > 0) {
      const ofMonth = await readMonth(session, shape, months[0])
      records = records.concat(ofMonth)
      months.shift()
    }
    return records.slice(from, to).map((record) => recordRow(shape, record))
  }

  const pageSize = 10
  return lazyList(loadRows, (shown) => shown < records.length, pageSize)
}

/**
 * The records in the files of one month, newest first and without duplicates.
 * @param {Session} session
 * @param {string} shape
 * @param {ShapedFile[]} files
 */
async function readMonth(session, shape, files) {
  const contents = await Promise.all(files.map((file) => readFile(session, file)))
  const deduplicate = withoutRepeats()
  const records = files.flatMap(({ name }, i) =>
    deduplicate({ source: parseName(name)?.source ?? '' }, contents[i].records),
  )
  if (shapes[shape].dated) records.sort((a, b) => timeOf(shape, b).localeCompare(timeOf(shape, a)))
  return records
}

/**
 * For a request of whole folders: a note that says so, and a warning of how far back their records go.
 * @param {Session} session
 * @param {Permission} permission
 * @param {boolean} hasStrands
 * @param {AbortSignal} signal
 * @returns {RecordChoices}
 */
export function wholeFolderChoices(session, permission, hasStrands, signal) {
  if (!permission.actions.includes('read')) return { element: undefined, update() {} }
  const shape = Object.keys(shapes).find((name) => permission.class.includes(shapes[name].class))
  if (!hasStrands) return { element: shape && addRecordsLink(shape), update() {} }
  const region = asyncRegion(signal)

  return {
    element: [note(t('request.whole')), h('div', { 'aria-live': 'polite' }, region.element)],
    update: (strands) =>
      region.load(async () => {
        const month = await firstMonth(session, strands).catch(() => undefined) // the note holds without it
        return month && notice('warning', t('request.allYears', { month: monthName(month) }))
      }),
  }
}
