// Permissions: a row for each company, and what the holder is owed.
// A permission is called a grant in the code. A listing has the grants that the holder's vaults have sent.
import { cachedGrantsAt } from '../model/companies.js'
import { Listing } from '../model/listing.js'
import { describeGrants } from '../model/permissions.js'
import { earned } from '../model/receipts.js'
import { button } from '../ui/actions.js'
import { h, replace, replaceKeepingFocus } from '../ui/dom.js'
import { grantRow, grantSummary } from '../ui/grants.js'
import { firstPageSize, pagedList, unreachableNotices } from '../ui/lists.js'
import { emptyState, list, note, page, paragraph, row, section, stack } from '../ui/parts.js'
import { whenShown } from '../ui/router.js'
import { t } from '../ui/text.js'
import { granteeName } from '../ui/words.js'
import { revokeAllButton, unconfirmedNotices } from './company.js'
import { owedCard, owedFrame } from './owed-card.js'
import { offerTakeOut } from './take-out.js'
import { unreadableSection } from './unreadable.js'

/** @import { Unreached } from '../model/parties.js' */
/** @import { VerifiedGrant } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function permissionsScreen({ session, signal }) {
  // Go on with whichever comes first: the whole listing, or the first page of a vault that has more.
  const firstPage = /** @type {PromiseWithResolvers<Listing>} */ (Promise.withResolvers())
  const wholeListing = Listing.open(session, firstPage.resolve)
  const notices = unconfirmedNotices(session, signal)
  const listing = await Promise.race([wholeListing, firstPage.promise])

  const body = stack()
  if (listing.short) {
    // There are so few grants that verifying all of them takes only a moment.
    replace(body, await completeView(session, wholeListing, signal))
  } else {
    // Show the newest grants at once, and all of them when they have loaded.
    const newest = await listing.newest(firstPageSize)
    replace(body, await overview(session, newest, false, signal))
    whenShown(signal, async () => {
      const parts = await completeView(session, wholeListing, signal)
      // Wait for a running action, whose row must stay to show its error.
      while (body.querySelector('[aria-busy]') && !signal.aborted) await new Promise(requestAnimationFrame)
      if (!signal.aborted) replaceKeepingFocus(body, parts)
    })
  }

  return page(
    { title: t('tab.permissions'), lead: !body.querySelector('.empty') && t('permissions.lead') },
    await notices,
    body,
    list(row({ icon: 'plus', href: '#/request', title: t('paste.title'), detail: t('paste.hint') })),
  )
}

/**
 * The screen's content once every vault has answered or failed.
 * @param {Session} session
 * @param {Promise<Listing>} listingPromise
 * @param {AbortSignal} signal
 */
async function completeView(session, listingPromise, signal) {
  const listing = await listingPromise
  const grants = await listing.all(signal)
  const { unreached, former: formerVaults, unreadable } = listing
  const storedGrants = await cachedGrantsAt(session, unreached)
  const uncertainIds = [
    ...storedGrants.map(({ content }) => content.grantee.id),
    ...unreadable.flatMap(({ company }) => company ?? []),
  ]
  if (signal.aborted) return undefined

  return [
    unreachableVaults(session, unreached),
    await unreadableSection(session, unreadable),
    await overview(session, grants, true, signal, uncertainIds),
    grants.length + unreadable.length + unreached.length === 0 && emptyState('key', paragraph(t('permissions.none'))),
    formerVaults.map(({ name }) => note(t('permissions.unreached', { vault: name }))),
  ]
}

/**
 * Warns of unreachable vaults, and offers to remove their folders from the passport.
 * @param {Session} session
 * @param {Unreached[]} unreached
 */
function unreachableVaults(session, unreached) {
  const folders = session.strands
    .map(({ strand }) => strand)
    .filter((strand) => unreached.some((vault) => vault.provider === strand.provider))
  return [
    unreachableNotices(unreached, 'permissions.unreached'),
    folders.length > 0 &&
      list(
        row({
          title: t('takeOut.need'),
          end: button(t('takeOut.how'), () => offerTakeOut(session, folders)),
        }),
      ),
  ]
}

/**
 * What the holder is owed, and the companies grouped by status. While grants are still loading, no total is shown, and
 * no company counts as ended.
 * @param {Session} session
 * @param {VerifiedGrant[]} grants
 * @param {boolean} isComplete
 * @param {AbortSignal} signal
 * @param {string[]} [uncertainIds] companies with an unreadable grant, or one at an unreachable vault. They do not
 *   count as ended either
 */
async function overview(session, grants, isComplete, signal, uncertainIds = []) {
  const latest = grants.filter(({ ended, successors }) => !ended || successors.length === 0)
  const byCompany = Map.groupBy(latest, ({ content }) => content.grantee.id)
  const byStatus = Map.groupBy(byCompany.values(), (ofCompany) => companyStatus(ofCompany, uncertainIds))

  /** @param {string} status */
  async function statusSection(status) {
    const companies = byStatus.get(status)
    if (!companies) return undefined
    const title = t(`permissions.${status}`, { count: isComplete ? companies.length : t('counting') })
    const rows = await pagedList(companies, (batch) =>
      Promise.all(batch.map((ofCompany) => companyRow(session, ofCompany, isComplete))),
    )
    return section(title, rows)
  }

  const statuses = isComplete ? ['urgent', 'open', 'ended'] : ['urgent', 'open']
  const groups = await Promise.all(statuses.map(statusSection))
  if (isComplete) return [owedCard(session, grants, signal), groups]

  const hasEarnings = earned(grants, 0).sums.size > 0
  return [hasEarnings && owedFrame(h('p', { class: 'figure' }, t('owed.counting'))), groups]
}

/**
 * The section in which a company is listed: "urgent", "open" or "ended". One that is "unknown" is not listed.
 * @param {VerifiedGrant[]} grants of one company
 * @param {string[]} uncertainIds
 * @returns {string}
 */
function companyStatus(grants, uncertainIds) {
  const active = grants.filter(({ ended }) => !ended)
  if (active.length === 0) return uncertainIds.includes(grants[0].content.grantee.id) ? 'unknown' : 'ended'
  return active.some(({ status }) => ['paused', 'disputed', 'unconfirmed'].includes(status)) ? 'urgent' : 'open'
}

/**
 * @param {Session} session
 * @param {VerifiedGrant[]} grants of one company, newest first
 * @param {boolean} isComplete
 */
async function companyRow(session, grants, isComplete) {
  const active = grants.filter(({ ended }) => !ended)
  const newest = grants[0]
  const [[grant], detail] = await Promise.all([
    describeGrants(session, [newest]),
    grantSummary(session, active.length > 0 ? active : [newest]),
  ])

  const id = grant.content.grantee.id
  const title = granteeName(grant)
  const href = isComplete && grants.length === 1 ? `#/permissions/${grant.name}` : `#/company/${id}`
  const text = t(active.length > 1 || !isComplete ? 'company.revoke' : 'grant.revoke')
  const revoke = revokeAllButton(session, id, title, text, { label: `${text}: ${title}` })
  return grantRow({ grant, title, href, end: active.length > 0 && revoke }, detail)
}
