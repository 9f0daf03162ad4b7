// The tab "Activity": a timeline and a chart of accesses, from the vaults' signed receipts (the ledger), and their
// export.
// An entry is the content of one receipt. As in a JWT, `iat` is its time in seconds, and `iss` the vault that issued
// it.
import { isAccess } from '../../../../registry/client/js/index.js'
import { cachedGrants } from '../model/endings.js'
import { csvLine } from '../model/export.js'
import { Listing } from '../model/listing.js'
import { nameOf } from '../model/parties.js'
import { describeGrants, listGrants } from '../model/permissions.js'
import { Problem } from '../model/problem.js'
import { autoCheckLimit, Ledger } from '../model/receipts.js'
import { samePlace, strandOf } from '../model/vaults.js'
import { actions, button } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { lazyList, unreachableNotices } from '../ui/lists.js'
import { card, download, emptyState, note, notice, page, paragraph, row, section, stack } from '../ui/parts.js'
import { whenShown } from '../ui/router.js'
import { date, dateTime, t } from '../ui/text.js'
import { folderAt, granteeName, sharedIn } from '../ui/words.js'

/** @import { VerifiedGrant } from '../model/permissions.js' */
/** @import { Entry } from '../model/receipts.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { IconName } from '../ui/icons.js' */
/** @import { Context } from '../ui/router.js' */

const chartDays = 30

/** @type {Record<Entry['event'], IconName>} */
const icons = {
  granted: 'check',
  read: 'eye',
  appended: 'plus',
  revoked: 'close',
  replaced: 'clock',
  restored: 'warning',
}

/** @param {Context} context */
export default async function accessLogScreen({ session, signal }) {
  const listingPromise = Listing.open(session)
  const ledger = await Ledger.open(session)
  const head = { title: t('tab.looked') }
  if (ledger.entries.length + ledger.faults.length === 0) {
    return page(
      head,
      unreachableNotices(ledger.unreached, 'looked.unreached'),
      ledger.unreached.length === 0 && emptyState('eye', paragraph(t('looked.none'))),
    )
  }

  /** @type {VerifiedGrant[]} */
  let grants = []
  const warnings = stack()
  const chart = card()
  const status = h('p', { class: 'note' })
  const checkAllButton = actions(button(t('looked.checkAll'), () => ledger.readTo(Infinity, signal, draw)))

  /** Updates the warnings, the chart and the status line from the receipts that are read so far. */
  const draw = async () => {
    const { done } = ledger
    const count = ledger.entries.length
    replace(
      warnings,
      unreachableNotices(ledger.unreached, 'looked.unreached'),
      await faultWarnings(session, ledger, grants),
    )
    replace(chart, accessChart(ledger, session.now()))
    const time = new Date((ledger.entries.at(-1)?.iat ?? 0) * 1000)
    replace(status, t(done ? 'looked.checked' : 'looked.partly', { count, time }))
    warnings.hidden = !warnings.firstChild
    checkAllButton.hidden = done || count < autoCheckLimit
  }

  /**
   * @param {number} from
   * @param {number} to
   */
  async function loadRows(from, to) {
    await ledger.readTo(to, signal)
    await draw()
    const entries = ledger.entries.slice(from, to)
    const grantsByName = await grantsOfEntries(session, entries, listingPromise)
    return entries.map((entry) => entryRow(session, entry, grantsByName.get(entry.grant)))
  }

  const timeline = await lazyList(loadRows, (shown) => shown < ledger.entries.length || !ledger.done)
  // Once the first rows are shown, check more receipts, and load all grants to find those without a receipt.
  whenShown(signal, async () => {
    await ledger.readTo(autoCheckLimit, signal, draw)
    const listing = await listingPromise
    grants = await listing.all(signal)
    await draw()
  })

  return page(
    { ...head, lead: t('looked.lead') },
    warnings,
    chart,
    status,
    checkAllButton,
    section(t('looked.timeline'), timeline),
    section(
      t('looked.export'),
      note(t('looked.export.note')),
      actions(
        exportButton(session, t('looked.table'), 'csv', signal),
        exportButton(session, t('looked.signed'), 'txt', signal),
      ),
    ),
  )
}

/**
 * The grants that some entries refer to, by name. Stored ones spare the wait for a long listing.
 * @param {Session} session
 * @param {Entry[]} entries
 * @param {Promise<Listing>} listingPromise
 */
async function grantsOfEntries(session, entries, listingPromise) {
  const names = [...new Set(entries.map((entry) => entry.grant))]
  /** @type {VerifiedGrant[]} */
  let grants = await cachedGrants(session, [], names)
  if (grants.length !== names.length) {
    const listing = await listingPromise
    grants = await listing.named(names)
  }

  const byName = new Map(grants.map((grant) => [grant.name, grant]))
  const referenced = names.flatMap((name) => byName.get(name) ?? [])
  await describeGrants(session, referenced) // fills in the companies' names
  return byName
}

/**
 * @param {Session} session
 * @param {Entry} entry
 * @param {VerifiedGrant} [grant]
 */
function entryRow(session, entry, grant) {
  const company = companyText(grant)
  const folders = foldersText(session, entry, grant)
  const event = entry.event === 'granted' && grant?.content.replaces ? 'continued' : entry.event

  return row({
    icon: icons[entry.event],
    href: addedFileRoute(session, entry) ?? (grant && `#/permissions/${grant.name}`),
    title: t(`event.${event}`, { company }),
    detail: [h('div', { class: 'clamp' }, folders), dateTime(entry.iat * 1000)],
  })
}

/** @param {VerifiedGrant} [grant] */
const companyText = (grant) => (grant ? granteeName(grant) : t('event.unlisted'))

/**
 * @param {Session} session
 * @param {Entry} entry
 * @param {VerifiedGrant} [grant]
 */
function foldersText(session, entry, grant) {
  if (entry.path) return folderAt(session, entry.iss, entry.path)
  return grant ? sharedIn(session, grant) : ''
}

/**
 * The route of the file that a company has added, while the holder has its folder.
 * @param {Session} session
 * @param {Entry} entry
 */
function addedFileRoute(session, { iss, path = '', file }) {
  if (!file) return undefined
  const id = session.known.find(({ strand }) => samePlace(strand, { provider: iss, path }))?.strand.id
  return id && strandOf(session, id) ? `#/data/${id}/file/${encodeURIComponent(file)}` : undefined
}

/**
 * One warning for each vault and kind of fault.
 * @param {Session} session
 * @param {Ledger} ledger
 * @param {VerifiedGrant[]} grants
 */
async function faultWarnings(session, ledger, grants) {
  const missingReceipts = grantsWithoutReceipt(ledger, grants).map(({ content }) => ({
    kind: 'missing',
    provider: content.aud,
  }))
  const all = [...ledger.faults, ...missingReceipts]
  const kinds = new Map(all.map((fault) => [fault.kind + fault.provider, fault]))

  return Promise.all(
    [...kinds.values()].map(async ({ kind, provider }) =>
      notice('danger', t(`fault.${kind}`, { vault: await nameOf(session, provider) }), ' ', t('fault.advice')),
    ),
  )
}

/**
 * Once the whole ledger is read, every grant that is older than a minute must have a receipt.
 * @param {Ledger} ledger
 * @param {VerifiedGrant[]} grants
 */
function grantsWithoutReceipt(ledger, grants) {
  if (!ledger.reaches(0)) return [] // not yet read back to the beginning of time
  const withReceipt = new Set(ledger.entries.map((entry) => entry.grant))
  return grants.filter((grant) => !withReceipt.has(grant.name) && grant.content.iat < ledger.opened - 60)
}

/**
 * The accesses of each of the last days, as bars.
 * @param {Ledger} ledger
 * @param {number} now
 */
function accessChart(ledger, now) {
  const today = new Date(now * 1000)
  const dayStarts = Array.from({ length: chartDays }, (_, i) =>
    new Date(today.getFullYear(), today.getMonth(), today.getDate() - (chartDays - 1 - i)).getTime(),
  )
  const counts = dayStarts.map(() => 0)
  for (const { event, iat } of ledger.entries) {
    if (!isAccess(event) || iat * 1000 < dayStarts[0]) continue
    const day = dayStarts.findLastIndex((start) => start <= iat * 1000)
    counts[day]++
  }

  const count = counts.reduce((a, b) => a + b)
  const maxCount = Math.max(...counts)
  const bars = counts.map((accesses, i) => {
    const bar = h('i', { class: accesses > 0 && 'some', title: `${date(dayStarts[i])}: ${accesses}` })
    bar.style.height = `${(100 * accesses) / (maxCount || 1)}%`
    return bar
  })

  const busiest = t('looked.chart', { count: maxCount, date: date(dayStarts[counts.lastIndexOf(maxCount)]) })
  const isComplete = ledger.reaches(dayStarts[0] / 1000)
  const total = h('p', { class: 'figure' }, t(isComplete ? 'looked.count' : 'looked.count.partly', { count }))
  const axisLabels = [h('span', null, date(dayStarts[0])), h('span', null, t('looked.today'))]
  const axis = h('p', { class: 'note axis', 'aria-hidden': 'true' }, axisLabels)
  return [
    h('div', null, note(t('looked.days', { count: chartDays })), total),
    h('div', null, h('div', { class: 'bars', role: 'img', 'aria-label': busiest }, bars), axis),
  ]
}

/**
 * @param {Session} session
 * @param {string} text
 * @param {'csv' | 'txt'} format
 * @param {AbortSignal} signal
 */
function exportButton(session, text, format, signal) {
  return button(text, (showProgress) => exportAll(session, format, signal, showProgress), { icon: 'download' })
}

/**
 * Checks all receipts anew, and saves them: as a table, or as they were signed, one on each line, after their grants.
 * @param {Session} session
 * @param {'csv' | 'txt'} format
 * @param {AbortSignal} signal
 * @param {ShowProgress} showProgress
 */
async function exportAll(session, format, signal, showProgress) {
  const { grants } = await listGrants(session)
  const byName = new Map(grants.map((grant) => [grant.name, grant]))
  const columns = ['time', 'event', 'company', 'folders', 'file', 'companyId', 'grant'].map((name) =>
    t(`column.${name}`),
  )
  // The byte order mark tells spreadsheets that the file is UTF-8.
  const lines = format === 'csv' ? ['\ufeff', csvLine(columns)] : grants.map((grant) => `${grant.text}\n`)

  const ledger = await Ledger.open(session, ({ text, content }) => {
    lines.push(format === 'txt' ? `${text}\n` : entryCsv(session, content, byName.get(content.grant)))
  })
  await ledger.readTo(Infinity, signal, () => showProgress(t('looked.progress', { count: ledger.entries.length })))
  if (signal.aborted) return

  download(`${t('looked.file')}.${format}`, new Blob(lines))
  if (ledger.unreached[0]) throw new Problem('looked.unreached', { vault: ledger.unreached[0].name })
}

/**
 * @param {Session} session
 * @param {Entry} entry
 * @param {VerifiedGrant} [grant]
 */
function entryCsv(session, entry, grant) {
  const time = new Date(entry.iat * 1000).toISOString().replace('.000', '')
  return csvLine([
    time,
    t(`column.${entry.event}`),
    companyText(grant),
    foldersText(session, entry, grant),
    entry.file ?? '',
    grant?.content.grantee.id ?? '',
    entry.grant,
  ])
}
