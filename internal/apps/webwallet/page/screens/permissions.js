// Permissions: a row for each company, and what she is owed.
import { keptAt } from '../model/companies.js'
import { Listing } from '../model/listing.js'
import { describe } from '../model/permissions.js'
import { earned } from '../model/receipts.js'
import { button } from '../ui/actions.js'
import { h, renew } from '../ui/dom.js'
import { grantRow, summary } from '../ui/grants.js'
import { firstRows, missing, paged } from '../ui/lists.js'
import { empty, list, note, page, row, section } from '../ui/parts.js'
import { whenShown } from '../ui/router.js'
import { t } from '../ui/text.js'
import { granteeName } from '../ui/words.js'
import { stopAll, unconfirmed } from './company.js'
import { owedCard, owedFrame } from './owed-card.js'
import { offerTakeOut } from './take-out.js'
import { unreadableSection } from './unreadable.js'

/** @import { Permit } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function permissions({ session, signal }) {
  const { promise: part, resolve } = /** @type {PromiseWithResolvers<Listing>} */ (Promise.withResolvers())
  const listing = Listing.open(session, resolve)
  const waiting = unconfirmed(session, signal)
  const first = await Promise.race([listing, part])
  const whole = async () => {
    const [{ unreached, former, unreadable }, grants] = await Promise.all([listing, listing.then((found) => found.all(signal))])
    const kept = await keptAt(session, unreached)
    const unsure = [...kept.map(({ content }) => content.grantee.id), ...unreadable.flatMap(({ company }) => company ?? [])]
    return !signal.aborted && [
      silentVaults(session, unreached),
      await unreadableSection(session, unreadable),
      await overview(session, grants, true, signal, unsure),
      grants.length + unreadable.length + unreached.length === 0 && empty('key', h('p', null, t('permissions.none'))),
      former.map(({ name }) => note(t('permissions.unreached', { vault: name }))),
    ]
  }
  const body = h('div', { class: 'stack' },
    await (first.short ? whole() : overview(session, await first.newest(firstRows), false, signal)))
  if (!first.short) whenShown(signal, async () => {
    const parts = await whole()
    // The error of an action under way needs its row.
    while (body.querySelector('[aria-busy]') && !signal.aborted) await new Promise(requestAnimationFrame)
    if (!signal.aborted) renew(body, parts)
  })
  return page({ title: t('tab.permissions'), lead: !body.querySelector('.empty') && t('permissions.lead') },
    await waiting,
    body,
    list(row({ icon: 'plus', href: '#/request', title: t('paste.title'), detail: t('paste.hint') })))
}

/** @param {Session} session @param {import('../model/parties.js').Unreached[]} unreached */
function silentVaults(session, unreached) {
  const silent = session.strands.map((d) => d.strand).filter((s) => unreached.some((u) => u.provider === s.provider))
  return [
    missing(unreached, 'permissions.unreached'),
    silent.length > 0 && list(row({
      title: t('takeOut.need'),
      end: button(t('takeOut.how'), () => offerTakeOut(session, silent)),
    })),
  ]
}

/**
 * What she is owed, and the companies in groups. Unless the grants are whole, no total is shown, and no company
 * counts as ended.
 * @param {Session} session
 * @param {Permit[]} grants
 * @param {boolean} whole
 * @param {AbortSignal} signal
 * @param {string[]} [unsure] companies with an unreadable grant, or one at a silent vault. They do not count as ended either
 */
async function overview(session, grants, whole, signal, unsure = []) {
  const latest = grants.filter(({ ended, successors }) => !ended || successors.length === 0)
  const companies = Map.groupBy(Map.groupBy(latest, ({ content }) => content.grantee.id).values(), (own) => {
    const open = own.filter(({ ended }) => !ended)
    if (open.length === 0) return unsure.includes(own[0].content.grantee.id) ? 'unknown' : 'ended'
    return open.some(({ status }) => ['paused', 'disputed', 'unconfirmed'].includes(status)) ? 'urgent' : 'open'
  })
  const groups = await Promise.all(/** @type {const} */ (['urgent', 'open', 'ended']).map(async (key) => {
    const some = (whole || key !== 'ended') && companies.get(key)
    return some &&
      section(t(`permissions.${key}`, { count: whole ? some.length : t('counting') }), await companyList(session, some, whole))
  }))
  if (whole) return [owedCard(session, grants, signal), groups]
  return [earned(grants, 0).sums.size > 0 && owedFrame(h('p', { class: 'figure' }, t('owed.counting'))), groups]
}

/** One row for each company. @param {Session} session @param {Permit[][]} companies the grants of each, newest first
 * @param {boolean} whole */
const companyList = (session, companies, whole) => paged(companies, (some) => Promise.all(some.map(async (grants) => {
  const open = grants.filter(({ ended }) => !ended)
  const [[grant], detail] = await Promise.all([describe(session, [grants[0]]), summary(session, open[0] ? open : [grants[0]])])
  const [id, title] = [grant.content.grantee.id, granteeName(grant)]
  const href = whole && grants.length === 1 ? `#/permissions/${grant.name}` : `#/company/${id}`
  const text = t(open.length > 1 || !whole ? 'company.revoke' : 'grant.revoke')
  const end = open.length > 0 && button(text, () => stopAll(session, id, title), { label: `${text}: ${title}` })
  return grantRow({ grant, title, end, href }, detail)
})))
