// Permissions: a row for each company, and what she is owed.
import { Listing } from '../model/listing.js'
import { describe } from '../model/permissions.js'
import { earned } from '../model/receipts.js'
import { button } from '../ui/actions.js'
import { h, renew } from '../ui/dom.js'
import { grantRow, summary } from '../ui/grants.js'
import { firstRows, missing, paged } from '../ui/lists.js'
import { empty, list, page, row, section } from '../ui/parts.js'
import { whenShown } from '../ui/router.js'
import { t } from '../ui/text.js'
import { granteeName } from '../ui/words.js'
import { stopAll } from './company.js'
import { owedCard, owedFrame } from './owed-card.js'

/** @import { Permit } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function permissions({ session, signal }) {
  const listing = await Listing.open(session)
  const { short, unreached } = listing
  const grants = await (short ? listing.all(signal) : listing.newest(firstRows))
  const body = h('div', { class: 'stack' }, await overview(session, grants, short, signal))
  if (!short) whenShown(signal, async () => {
    const all = await listing.all(signal)
    const parts = !signal.aborted && (await overview(session, all, true, signal))
    // The error of an action under way needs its row.
    while (body.querySelector('[aria-busy]') && !signal.aborted) await new Promise(requestAnimationFrame)
    if (!signal.aborted) renew(body, parts)
  })
  const silent = session.strands.map((d) => d.strand).filter((s) => unreached.some((u) => u.provider === s.provider))
  return page({ title: t('tab.permissions'), lead: grants.length > 0 && t('permissions.lead') },
    missing(unreached, 'permissions.unreached'),
    silent.length > 0 && list(row({
      title: t('takeOut.need'),
      end: button(t('takeOut.how'), async () => (await import('./folder.js')).offerTakeOut(session, silent)),
    })),
    (grants.length > 0 || !short) && body,
    short && grants.length + unreached.length === 0 && empty('key', h('p', null, t('permissions.none'))),
    list(row({ icon: 'plus', href: '#/request', title: t('paste.title'), detail: t('paste.hint') })))
}

/**
 * What she is owed, and the companies in groups. Unless the grants are whole, no total is shown.
 * @param {Session} session
 * @param {Permit[]} grants
 * @param {boolean} whole
 * @param {AbortSignal} signal
 */
async function overview(session, grants, whole, signal) {
  const latest = grants.filter(({ ended, successors }) => !ended || successors.length === 0)
  const companies = Map.groupBy(Map.groupBy(latest, ({ content }) => content.grantee.id).values(), (own) => {
    const open = own.filter(({ ended }) => !ended)
    if (open.length === 0) return 'ended'
    return open.some(({ status }) => ['paused', 'disputed', 'unconfirmed'].includes(status)) ? 'urgent' : 'open'
  })
  const groups = await Promise.all(/** @type {const} */ (['urgent', 'open', 'ended']).map(async (key) => {
    const some = companies.get(key)
    return some &&
      section(t(`permissions.${key}`, { count: whole ? some.length : t('counting') }), await companyList(session, some))
  }))
  if (whole) return [owedCard(session, grants, signal), groups]
  return [earned(grants, 0).sums.size > 0 && owedFrame(h('p', { class: 'figure' }, t('owed.counting'))), groups]
}

/** One row for each company. @param {Session} session @param {Permit[][]} companies the grants of each, newest first */
const companyList = (session, companies) => paged(companies, (some) => Promise.all(some.map(async (grants) => {
  const open = grants.filter(({ ended }) => !ended)
  const [[grant], detail] = await Promise.all([describe(session, [grants[0]]), summary(session, open[0] ? open : [grants[0]])])
  const [id, title] = [grant.content.grantee.id, granteeName(grant)]
  const text = t(open.length > 1 ? 'company.revoke' : 'grant.revoke')
  const end = open.length > 0 && button(text, () => stopAll(session, id, title), { label: `${text}: ${title}` })
  return grantRow({ grant, title, end, href: grants.length > 1 ? `#/company/${id}` : `#/permissions/${grant.name}` }, detail)
})))
