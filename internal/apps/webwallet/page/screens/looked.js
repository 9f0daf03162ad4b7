// Who looked: a timeline and a chart from the checked receipts, and their export.
import { isAccess } from '../../../../../registry/client/js/index.js'
import { keptGrants } from '../model/endings.js'
import { csvLine } from '../model/export.js'
import { Listing } from '../model/listing.js'
import { nameOf } from '../model/parties.js'
import { describe, listGrants } from '../model/permissions.js'
import { Problem } from '../model/problem.js'
import { checkedUnasked, Ledger } from '../model/receipts.js'
import { samePlace, strandOf } from '../model/vaults.js'
import { actions, button } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { growing, missing } from '../ui/lists.js'
import { card, download, empty, note, notice, page, row, section } from '../ui/parts.js'
import { whenShown } from '../ui/router.js'
import { date, dateTime, t } from '../ui/text.js'
import { folderAt, granteeName, sharedIn } from '../ui/words.js'

/** @import { Permit } from '../model/permissions.js' */
/** @import { Entry } from '../model/receipts.js' */
/** @import { Session } from '../model/session.js' */
/** @import { IconName } from '../ui/icons.js' */

const chartDays = 30

/** @type {Record<Entry['event'], IconName>} */
const icons = { granted: 'check', read: 'eye', appended: 'plus', revoked: 'close', replaced: 'clock', restored: 'warning' }

/** @param {import('../ui/router.js').Context} context */
export default async function looked({ session, signal }) {
  const listing = Listing.open(session)
  const ledger = await Ledger.open(session)
  const head = { title: t('tab.looked') }
  if (ledger.entries.length + ledger.faults.length === 0)
    return page(head, missing(ledger.unreached, 'looked.unreached'),
      !ledger.unreached[0] && empty('eye', h('p', null, t('looked.none'))))
  /** @type {Permit[]} */
  let grants = []
  const [warnings, chart, state] = [h('div', { class: 'stack' }), card(), h('p', { class: 'note' })]
  const rest = actions(button(t('looked.checkAll'), () => ledger.readTo(Infinity, signal, draw)))
  const draw = async () => {
    const { entries: { length: count }, done } = ledger
    replace(warnings, missing(ledger.unreached, 'looked.unreached'), await faults(session, ledger, grants))
    replace(chart, figure(ledger, session.now()))
    const time = new Date((ledger.entries.at(-1)?.iat ?? 0) * 1000)
    replace(state, t(done ? 'looked.checked' : 'looked.partly', { count, time }))
    warnings.hidden = !warnings.firstChild
    rest.hidden = done || count < checkedUnasked
  }
  const timeline = await growing(async (from, to) => {
    await ledger.readTo(to, signal)
    await draw()
    const some = ledger.entries.slice(from, to)
    const names = [...new Set(some.map((entry) => entry.grant))]
    const kept = await keptGrants(session, [], names) // they spare the wait for a long listing
    const byName = new Map((kept.length === names.length ? kept : await (await listing).named(names)).map((g) => [g.name, g]))
    await describe(session, [...new Set(some.flatMap((entry) => byName.get(entry.grant) ?? []))])
    return some.map((entry) => {
      const grant = byName.get(entry.grant)
      const [company, folders] = about(session, entry, grant)
      const event = entry.event === 'granted' && grant?.content.replaces ? 'continued' : entry.event
      return row({
        icon: icons[entry.event],
        href: addedFile(session, entry) ?? (grant && `#/permissions/${grant.name}`),
        title: t(`event.${event}`, { company }),
        detail: [h('div', { class: 'clamp' }, folders), dateTime(entry.iat * 1000)],
      })
    })
  }, (shown) => shown < ledger.entries.length || !ledger.done)
  whenShown(signal, async () => {
    await ledger.readTo(checkedUnasked, signal, draw)
    grants = await (await listing).all(signal)
    await draw()
  })
  return page({ ...head, lead: t('looked.lead') }, warnings, chart, state, rest,
    section(t('looked.timeline'), timeline),
    section(t('looked.export'), note(t('looked.export.note')), actions(
      button(t('looked.table'), (say) => exportAll(session, 'csv', signal, say), { icon: 'download' }),
      button(t('looked.signed'), (say) => exportAll(session, 'txt', signal, say), { icon: 'download' }))))
}

/** The company and the folders of an entry. @param {Session} session @param {Entry} entry @param {Permit} [grant] */
const about = (session, { iss, path }, grant) => [
  grant ? granteeName(grant) : t('event.unlisted'),
  path ? folderAt(session, iss, path) : grant ? sharedIn(session, grant) : '',
]

/** The route of the file that a company has added, while she has its folder. @param {Session} session @param {Entry} entry */
function addedFile(session, { iss, path = '', file }) {
  const id = file && session.known.find((d) => samePlace(d.strand, { provider: iss, path }))?.strand.id
  return id && strandOf(session, id) ? `#/data/${id}/file/${encodeURIComponent(file)}` : undefined
}

/** One warning for each vault and kind of fault. @param {Session} session @param {Ledger} ledger @param {Permit[]} grants */
async function faults(session, ledger, grants) {
  const seen = ledger.reaches(0) && new Set(ledger.entries.map((entry) => entry.grant))
  const hidden = seen ? grants.filter((grant) => !seen.has(grant.name) && grant.content.iat < ledger.opened - 60) : []
  const all = [...ledger.faults, ...hidden.map(({ content }) => ({ kind: 'missing', provider: content.aud }))]
  const kinds = new Map(all.map((fault) => [fault.kind + fault.provider, fault]))
  return Promise.all([...kinds.values()].map(async ({ kind, provider }) =>
    notice('danger', t(`fault.${kind}`, { vault: await nameOf(session, provider) }), ' ', t('fault.advice'))))
}

/** The accesses of each of the last days, as bars. @param {Ledger} ledger @param {number} now */
function figure(ledger, now) {
  const today = new Date(now * 1000)
  const starts = Array.from({ length: chartDays }, (_, i) =>
    new Date(today.getFullYear(), today.getMonth(), today.getDate() - (chartDays - 1 - i)).getTime())
  const counts = starts.map(() => 0)
  for (const { event, iat } of ledger.entries)
    if (isAccess(event) && iat * 1000 >= starts[0]) counts[starts.findLastIndex((start) => start <= iat * 1000)]++
  const [count, most] = [counts.reduce((a, b) => a + b), Math.max(...counts)]
  const bars = counts.map((n, i) => {
    const bar = h('i', { class: n > 0 && 'some', title: `${date(starts[i])}: ${n}` })
    bar.style.height = `${(100 * n) / (most || 1)}%`
    return bar
  })
  const busiest = t('looked.chart', { count: most, date: date(starts[counts.lastIndexOf(most)]) })
  return [
    h('div', null, note(t('looked.days', { count: chartDays })),
      h('p', { class: 'figure' }, t(ledger.reaches(starts[0] / 1000) ? 'looked.count' : 'looked.count.partly', { count }))),
    h('div', null,
      h('div', { class: 'bars', role: 'img', 'aria-label': busiest }, bars),
      h('p', { class: 'note axis', 'aria-hidden': 'true' },
        h('span', null, date(starts[0])), h('span', null, t('looked.today')))),
  ]
}

/**
 * Checks all receipts anew, and saves them: as a table, or as they were signed, one on each line, after their grants.
 * @param {Session} session
 * @param {'csv' | 'txt'} format
 * @param {AbortSignal} signal
 * @param {(text: string) => void} say
 */
async function exportAll(session, format, signal, say) {
  const { grants } = await listGrants(session)
  const byName = new Map(grants.map((grant) => [grant.name, grant]))
  const columns = ['time', 'event', 'company', 'folders', 'file', 'companyId', 'grant'].map((name) => t(`column.${name}`))
  const lines = format === 'csv' ? ['\ufeff', csvLine(columns)] : grants.map((grant) => `${grant.text}\n`)
  const ledger = await Ledger.open(session, ({ text, content }) => {
    if (format === 'txt') return lines.push(`${text}\n`)
    const grant = byName.get(content.grant)
    const time = new Date(content.iat * 1000).toISOString().replace('.000', '')
    const [what, company] = [t(`column.${content.event}`), grant?.content.grantee.id ?? '']
    return lines.push(csvLine([time, what, ...about(session, content, grant), content.file ?? '', company, content.grant]))
  })
  await ledger.readTo(Infinity, signal, () => say(t('looked.progress', { count: ledger.entries.length })))
  if (signal.aborted) return
  download(`${t('looked.file')}.${format}`, new Blob(lines))
  if (ledger.unreached[0]) throw new Problem('looked.unreached', { vault: ledger.unreached[0].name })
}
