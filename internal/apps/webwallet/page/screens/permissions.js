// Permissions: each with its state, and what she is owed.
import { isOpen, Refusal } from '../../../../../registry/client/js/index.js'
import { Listing } from '../model/listing.js'
import { describe, revoke } from '../model/permissions.js'
import { Problem } from '../model/problem.js'
import { checkedUnasked, earned, Ledger, paysForAccess } from '../model/receipts.js'
import { samePlace } from '../model/vaults.js'
import { button } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h, renew, replace } from '../ui/dom.js'
import { firstRows, missing, paged } from '../ui/lists.js'
import { card, empty, list, note, page, row, section } from '../ui/parts.js'
import { redraw, whenShown } from '../ui/router.js'
import { t } from '../ui/text.js'
import { amounts, ending, granteeName, sharedIn, statusBadge } from '../ui/words.js'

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
 * What she is owed, and the grants in groups. Unless they are whole, no total is shown.
 * @param {Session} session
 * @param {Permit[]} grants
 * @param {boolean} whole
 * @param {AbortSignal} signal
 */
async function overview(session, grants, whole, signal) {
  const group = async (/** @type {string} */ key, /** @type {Permit[]} */ all) => all.length > 0 &&
    section(t(key, { count: whole ? all.length : t('counting') }), await grantList(session, all))
  const open = grants.filter((grant) => !grant.ended)
  const urgent = (/** @type {Permit} */ grant) => ['paused', 'disputed', 'unconfirmed'].includes(grant.status)
  const groups = await Promise.all([
    group('permissions.urgent', open.filter(urgent)),
    group('permissions.open', open.filter((grant) => !urgent(grant))),
    group('permissions.ended', grants.filter((grant) => grant.ended && grant.successors.length === 0)),
  ])
  if (whole) return [owedCard(session, grants, signal), groups]
  return [earned(grants, 0).sums.size > 0 && owedFrame(h('p', { class: 'figure' }, t('owed.counting'))), groups]
}

/** @type {(figure: HTMLElement, rest?: HTMLElement) => HTMLElement} */
const owedFrame = (figure, rest) => card(h('div', null, note(t('owed')), figure), note(t('owed.note')), rest)

/**
 * What grants have earned. Payments for each access are counted from the receipts, while she looks on.
 * @param {Session} session
 * @param {Permit[]} grants
 * @param {AbortSignal} signal
 */
export function owedCard(session, grants, signal) {
  if (earned(grants, session.now()).sums.size === 0) return undefined
  const [figure, rest] = [h('p', { class: 'figure' }), h('div', { hidden: true })]
  /** @type {Ledger | undefined} */
  let ledger
  const draw = () => replace(figure, amounts(earned(grants, session.now(), ledger)))
  const count = async (/** @type {number} */ most) => {
    ledger ??= await Ledger.open(session)
    while (earned(grants, 0, ledger).partial && !ledger.done && ledger.entries.length < most && !signal.aborted) {
      await ledger.more()
      draw()
    }
    draw()
    rest.hidden = ledger.done || !earned(grants, 0, ledger).partial
  }
  draw()
  rest.append(button(t('owed.count'), () => count(Infinity)))
  if (grants.some(paysForAccess)) count(checkedUnasked)
  return owedFrame(figure, rest)
}

/** Only the companies of the rows that are shown are looked up. @param {Session} session @param {Permit[]} grants */
export const grantList = (session, grants) => paged(grants, async (some) => grantRows(session, await describe(session, some)))

/** @param {Session} session @param {Permit[]} grants */
const grantRows = (session, grants) =>
  grants.map((grant) => {
    const folders = sharedIn(session, grant)
    const href = `#/permissions/${grant.name}`
    const detail = [h('div', { class: 'clamp' }, folders), h('span', { class: 'marks' }, statusBadge(grant), ending(grant))]
    const icon = isOpen(grant.content) ? 'globe' : 'building'
    if (grant.ended) return row({ icon, href, title: granteeName(grant), detail })
    const end = button(t('grant.revoke'), () => stop(session, grant), { label: `${t('grant.revoke')}: ${granteeName(grant)}` })
    end.title = folders // tells the permissions of one company apart for a screen reader
    const shown = row({ icon, title: h('a', { href }, granteeName(grant)), detail, end })
    shown.classList.add('grant')
    return shown
  })

/** Revokes a grant. If its vault is silent, she is offered to take the folders out.
 * @param {Session} session @param {Permit} grant */
export async function stop(session, grant) {
  try {
    await revoke(session, grant)
  } catch (error) {
    if (!(error instanceof Refusal && error.temporary)) throw error
    const places = grant.content.paths.map((path) => ({ provider: grant.content.aud, path }))
    const inForce = places.filter((place) => session.strands.some((d) => samePlace(d.strand, place)))
    if (inForce.length > 0 && (await (await import('./folder.js')).offerTakeOut(session, inForce, t('takeOut.silent')))) return
    throw new Problem('error.grant.silent')
  }
  toast(t('grant.revoked', { company: granteeName(grant) }))
  await redraw()
}
