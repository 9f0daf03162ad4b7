// One company: all that it may do, and how she ends one permission or all.
import { Refusal } from '../../../../../registry/client/js/index.js'
import { endAll, heldBy, withdrawals } from '../model/companies.js'
import { Listing } from '../model/listing.js'
import { nameOf } from '../model/parties.js'
import { describe } from '../model/permissions.js'
import { Problem } from '../model/problem.js'
import { takeBack, unconfirmedEnds } from '../model/unsettled.js'
import { samePlace } from '../model/vaults.js'
import { actions, button } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { allowed, allowedIn, grantRow, marksOf, summary } from '../ui/grants.js'
import { missing, paged } from '../ui/lists.js'
import { empty, notice, page, section } from '../ui/parts.js'
import { redraw } from '../ui/router.js'
import { t } from '../ui/text.js'
import { companyName, granteeName, listOf } from '../ui/words.js'
import { owedCard } from './owed-card.js'
import { offerTakeOut } from './take-out.js'
import { unreadableSection } from './unreadable.js'

/** @import { Permit } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function company({ session, params: [id], signal }) {
  const [listing, name] = await Promise.all([Listing.open(session), id === 'anyone' ? id : nameOf(session, id)])
  const title = companyName(id, name)
  const grants = await listing.of(id)
  const open = grants.filter(({ ended }) => !ended)
  const group = async (/** @type {string} */ key, /** @type {Permit[]} */ some) => some.length > 0 &&
    section(t(key, { count: some.length }), await grantList(session, some, (grant) => allowed(session, grant)))
  return page({ title, back: '#/permissions' },
    await unconfirmed(session, signal, id),
    missing([...listing.unreached, ...listing.former], 'permissions.unreached'),
    open.length + listing.unreadable.length + listing.unreached.length + listing.former.length === 0
      ? empty('key', h('p', null, t('company.none', { company: title })))
      : actions(button(t('company.revoke'), () => stopAll(session, id, title), { kind: 'danger' })),
    await unreadableSection(session, listing.unreadable),
    await group('permissions.open', open),
    owedCard(session, grants, signal),
    await group('permissions.ended', grants.filter(({ ended, successors }) => ended && successors.length === 0)))
}

/**
 * Notices that name the vaults which have not confirmed what she has taken back. The screen is drawn anew once they have.
 * @param {Session} session @param {AbortSignal} signal
 * @param {string} [only] one company
 */
export function unconfirmed(session, signal, only) {
  const pending = () => [
    ...Object.entries(withdrawals(session)).map(([id, { vaults }]) => ({ id, vaults, text: 'company.unconfirmed' })),
    ...unconfirmedEnds(session).map(({ company, provider }) => ({ id: company, vaults: [provider], text: 'grant.unconfirmed' })),
  ].filter(({ id }) => id === (only ?? id))
  const waiting = pending()
  session.retrying?.then(() => {
    if (!signal.aborted && pending().length < waiting.length) redraw()
  })
  return Promise.all(waiting.map(async ({ id, vaults, text }) => notice('warning', t(text, {
    company: companyName(id, id === 'anyone' ? id : await nameOf(session, id)),
    vaults: listOf(await Promise.all(vaults.map((vault) => nameOf(session, vault)))),
  }))))
}

/**
 * A row for each grant. Only the companies of the rows that are shown are looked up.
 * @param {Session} session
 * @param {Permit[]} grants
 * @param {(grant: Permit) => string} [titleOf] by default, a row is named after its company
 */
export const grantList = (session, grants, titleOf) =>
  paged(grants, async (some) => (await describe(session, some)).map((grant) => oneGrant(session, grant, titleOf)))

/** @param {Session} session @param {Permit} grant @param {(grant: Permit) => string} [titleOf] */
function oneGrant(session, grant, titleOf) {
  const [title, detail] = titleOf ? [titleOf(grant)] : [granteeName(grant), allowed(session, grant)]
  const end = !grant.ended && button(t('grant.revoke'), () => stop(session, grant), { label: `${t('grant.revoke')}: ${title}` })
  return grantRow({ grant, title, href: `#/permissions/${grant.name}`, end },
    detail && h('div', { class: 'clamp' }, detail), marksOf(grant))
}

/** Offers to take the folders of grants out of her passport, if their vault is silent. Returns whether she did.
 * @param {Session} session @param {Permit[]} grants @param {unknown} error */
async function takenOut(session, grants, error) {
  const places = session.strands.map((d) => d.strand).filter((strand) =>
    grants.some(({ content }) => content.paths.some((path) => samePlace(strand, { provider: content.aud, path }))))
  return error instanceof Refusal && error.temporary && places.length > 0 &&
    offerTakeOut(session, places, t('takeOut.silent'))
}

/** Revokes a grant, and says what its company still has. @param {Session} session @param {Permit} grant */
export async function stop(session, grant) {
  try {
    await takeBack(session, grant)
  } catch (error) {
    if (await takenOut(session, [grant], error)) return
    throw error instanceof Refusal && error.temporary ? new Problem('error.grant.silent') : error
  }
  const [id, company] = [grant.content.grantee.id, granteeName(grant)]
  const [{ open, unreadable }] = await Promise.all([heldBy(session, id), redraw()])
  const unread = unreadable.filter((other) => other.company === id).length
  if (open.length + unread === 0) return toast(t('grant.revoked', { company }))

  const title = t('company.remains', { company, count: open.length + unread })
  const body = [await summary(session, open), unread > 0 && notice('warning', t('unreadable.left', { count: unread }))]
  const question = { title, body, yes: t('company.revoke'), no: t('company.keep'), danger: true }
  if (await confirm(question)) await stopAll(session, id, company)
}

/** Revokes all grants of a company. The error names each that is left.
 * @param {Session} session @param {string} id @param {string} company its name */
export async function stopAll(session, id, company) {
  const { left, unreadable, count, error, unreached } = await endAll(session, id)
  if (count > 0 || !error) await redraw()
  if (!error && unreadable.length > 0) throw new Problem('error.company.unreadable', { company })
  if (!error) return toast(t('company.revoked', { company }))

  const onlyFolders = unreadable.length === 0 && left.every(({ content }) => content.paths.length > 0)
  if (count === 0 && onlyFolders && (await takenOut(session, left, error))) return
  const vaults = await Promise.all([...Map.groupBy(left, ({ content }) => content.aud)].map(async ([provider, grants]) =>
    t('company.left', { vault: await nameOf(session, provider), what: allowedIn(session, grants).join('; ') })))
  const unknown = unreached.map(({ name }) => t('company.unknown', { company, vault: name }))
  if (unreadable.length > 0) unknown.push(t('unreadable.left', { count: unreadable.length }))
  throw new Problem('error.company.left', { what: [...vaults, ...unknown, t('company.again')].join(' '), why: explain(error) })
}
