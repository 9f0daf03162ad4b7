// The screen of one company, with all its grants. It also has the actions that revoke one grant or all.
// The id "anyone" stands for the public, to whom published folders are granted.
import { Refusal } from '../../../../registry/client/js/index.js'
import { grantsOfCompany, withdrawAll, withdrawals } from '../model/companies.js'
import { Listing } from '../model/listing.js'
import { nameOf } from '../model/parties.js'
import { describeGrants } from '../model/permissions.js'
import { isUnanswered, Problem } from '../model/problem.js'
import { revokeWithRetry, unconfirmedEnds } from '../model/unsettled.js'
import { samePlace } from '../model/vaults.js'
import { actions, button } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { grantBadges, grantRow, grantSummary, scopeText, scopeTexts } from '../ui/grants.js'
import { pagedList, unreachableNotices } from '../ui/lists.js'
import { emptyState, notice, page, paragraph, section } from '../ui/parts.js'
import { redraw } from '../ui/router.js'
import { t } from '../ui/text.js'
import { companyName, givenText, granteeName, listOf } from '../ui/words.js'
import { deletionSection, standingNotices, standingOf } from './company-status.js'
import { owedCard } from './owed-card.js'
import { confirmRevocation } from './revoke-dialog.js'
import { offerTakeOut } from './take-out.js'
import { unreadableSection } from './unreadable.js'

/** @import { VerifiedGrant } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ButtonOptions } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function companyScreen({ session, params: [id], signal }) {
  const isPublic = id === 'anyone'
  const [listing, name, standing] = await Promise.all([
    Listing.open(session),
    isPublic ? id : nameOf(session, id),
    isPublic ? undefined : standingOf(session, id),
  ])
  const title = companyName(id, name)
  const grants = await listing.of(id)
  const active = grants.filter(({ ended }) => !ended)
  const past = grants.filter(({ ended, successors }) => ended && successors.length === 0)
  // The present and the former vaults that did not answer.
  const unreachable = [...listing.unreached, ...listing.former]
  const mayHaveAccess = active.length > 0 || listing.unreadable.length > 0 || unreachable.length > 0

  return page(
    { title, back: '#/permissions' },
    standing && standingNotices(id, standing, grants),
    await unconfirmedNotices(session, signal, id),
    unreachableNotices(unreachable, 'permissions.unreached'),
    mayHaveAccess
      ? actions(revokeAllButton(session, id, title, t('company.revoke'), { kind: 'danger' }))
      : emptyState('key', paragraph(t('company.none', { company: title }))),
    await unreadableSection(session, listing.unreadable),
    await grantSection(session, 'permissions.open', active),
    owedCard(session, grants, signal),
    await grantSection(session, 'permissions.ended', past),
    standing && deletionSection(standing, grants),
  )
}

/**
 * @param {Session} session
 * @param {string} titleKey
 * @param {VerifiedGrant[]} grants
 */
async function grantSection(session, titleKey, grants) {
  if (grants.length === 0) return undefined
  const rows = await grantList(session, grants, (grant) => scopeText(session, grant))
  return section(t(titleKey, { count: grants.length }), rows)
}

/**
 * Warns of revocations that a vault has not confirmed. The screen is redrawn when a retry succeeds.
 * @param {Session} session
 * @param {AbortSignal} signal
 * @param {string} [companyId] limits the warnings to one company
 */
export function unconfirmedNotices(session, signal, companyId) {
  const pending = pendingRevocations(session, companyId)
  session.retrying?.then(() => {
    if (!signal.aborted && pendingRevocations(session, companyId).length < pending.length) redraw()
  })

  const notices = pending.map(async ({ id, vaults, textKey }) => {
    const name = id === 'anyone' ? id : await nameOf(session, id)
    const vaultNames = await Promise.all(vaults.map((vault) => nameOf(session, vault)))
    return notice('warning', t(textKey, { company: companyName(id, name), vaults: listOf(vaultNames) }))
  })
  return Promise.all(notices)
}

/**
 * The revocations that a vault has yet to confirm: of all grants of a company ("withdrawals"), and of single grants.
 * @param {Session} session
 * @param {string} [companyId]
 */
function pendingRevocations(session, companyId) {
  const ofCompanies = Object.entries(withdrawals(session)).map(([id, { vaults }]) => ({
    id,
    vaults,
    textKey: 'company.unconfirmed',
  }))
  const ofGrants = unconfirmedEnds(session).map(({ company, provider }) => ({
    id: company,
    vaults: [provider],
    textKey: 'grant.unconfirmed',
  }))
  return [...ofCompanies, ...ofGrants].filter(({ id }) => companyId === undefined || id === companyId)
}

/**
 * A row for each grant. Only the companies of the rows that are shown are looked up.
 * @param {Session} session
 * @param {VerifiedGrant[]} grants
 * @param {(grant: VerifiedGrant) => string} [titleOf] by default, a row is named after its company
 */
export function grantList(session, grants, titleOf) {
  return pagedList(grants, async (batch) => {
    const described = await describeGrants(session, batch)
    return described.map((grant) => revocableRow(session, grant, titleOf))
  })
}

/**
 * @param {Session} session
 * @param {VerifiedGrant} grant
 * @param {(grant: VerifiedGrant) => string} [titleOf]
 */
function revocableRow(session, grant, titleOf) {
  const title = titleOf ? titleOf(grant) : granteeName(grant)
  const detail = titleOf ? undefined : scopeText(session, grant)
  const label = `${t('grant.revoke')}: ${title}`
  const end = grant.ended ? undefined : button(t('grant.revoke'), () => revokeGrant(session, grant), { label })

  return grantRow(
    { grant, title, href: `#/permissions/${grant.name}`, end },
    detail && h('div', { class: 'clamp' }, detail),
    h('div', null, givenText(grant)),
    grantBadges(grant),
  )
}

/**
 * If a vault is unreachable, offers to remove the grants' folders from the passport instead. Returns whether that was
 * done.
 * @param {Session} session
 * @param {VerifiedGrant[]} grants
 * @param {unknown} error
 */
async function offerTakeOutIfUnreachable(session, grants, error) {
  if (!isUnanswered(error)) return false

  const places = grants.flatMap(({ content }) => content.paths.map((path) => ({ provider: content.aud, path })))
  const folders = session.strands
    .map(({ strand }) => strand)
    .filter((strand) => places.some((place) => samePlace(strand, place)))
  if (folders.length === 0) return false
  return offerTakeOut(session, folders, t('takeOut.silent'))
}

/**
 * Revokes a grant if the holder confirms, and says what its company still has.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 */
export async function revokeGrant(session, grant) {
  const company = granteeName(grant)
  const confirmed = await confirmRevocation(company, t('grant.revoke'), scopeText(session, grant))
  if (!confirmed) return

  try {
    await revokeWithRetry(session, grant)
  } catch (error) {
    const removed = await offerTakeOutIfUnreachable(session, [grant], error)
    if (removed) return
    throw isUnanswered(error) ? new Problem('error.grant.silent') : error
  }

  const id = grant.content.grantee.id
  const [{ open: active, unreadable }] = await Promise.all([grantsOfCompany(session, id), redraw()])
  const unreadableCount = unreadable.filter((other) => other.company === id).length
  if (active.length + unreadableCount === 0) return toast(t('grant.revoked', { company }))

  const title = t('company.remains', { company, count: active.length + unreadableCount })
  const body = [
    await grantSummary(session, active),
    unreadableCount > 0 && notice('warning', t('unreadable.left', { count: unreadableCount })),
  ]
  const question = { title, body, yes: t('company.revoke'), no: t('company.keep'), danger: true }
  const revokesRest = await confirm(question)
  if (revokesRest) await revokeCompany(session, id, company)
}

/**
 * A button that revokes all grants of a company, if the holder confirms.
 * @param {Session} session
 * @param {string} id
 * @param {string} company its name
 * @param {string} text
 * @param {ButtonOptions} options
 */
export function revokeAllButton(session, id, company, text, options) {
  async function confirmAndRevoke() {
    const confirmed = await confirmRevocation(company, text)
    if (confirmed) await revokeCompany(session, id, company)
  }

  return button(text, confirmAndRevoke, options)
}

/**
 * Revokes all grants of a company. The error names each that is left.
 * @param {Session} session
 * @param {string} id
 * @param {string} company its name
 */
async function revokeCompany(session, id, company) {
  const { left: remaining, unreadable, count: revokedCount, error, unreached } = await withdrawAll(session, id)
  if (revokedCount > 0 || !error) await redraw()
  if (!error && unreadable.length > 0) throw new Problem('error.company.unreadable', { company })
  if (!error) return toast(t('company.revoked', { company }))
  if (error instanceof Refusal && error.ended && unreadable.length === 0) throw error // only receipts are missing

  // Some revocation failed. If all that remains is access to folders, taking those out of the passport ends it too.
  const onlyFolders = unreadable.length === 0 && remaining.every(({ content }) => content.paths.length > 0)
  if (revokedCount === 0 && onlyFolders) {
    const removed = await offerTakeOutIfUnreachable(session, remaining, error)
    if (removed) return
  }

  // Report what remains at each vault (a grant's `aud`), and what could not be checked.
  const byVault = Map.groupBy(remaining, ({ content }) => content.aud)
  const remainingTexts = await Promise.all(
    [...byVault].map(async ([provider, grants]) =>
      t('company.left', { vault: await nameOf(session, provider), what: scopeTexts(session, grants).join('; ') }),
    ),
  )
  const uncheckedTexts = unreached.map(({ name }) => t('company.unknown', { company, vault: name }))
  if (unreadable.length > 0) uncheckedTexts.push(t('unreadable.left', { count: unreadable.length }))
  throw new Problem('error.company.left', {
    what: [...remainingTexts, ...uncheckedTexts, t('company.again')].join(' '),
    why: explain(error),
  })
}
