// Her grants by company: what one company holds, and how all of that ends.
import { coveredBy, Refusal } from '../../../../../registry/client/js/index.js'
import { offerIdOf } from '../../../../../registry/client/js/offer.js'
import { maxLifeDays } from '../../../../../registry/client/js/permission.js'
import { keptGrants } from './endings.js'
import { Listing } from './listing.js'
import { day, grantsAt, listedAt, revoke } from './permissions.js'
import { Problem } from './problem.js'
import { revokeByName } from './unreadable.js'
import { isEnding, settle, takeBack } from './unsettled.js'

/** @import { Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { GrantRequest } from '../../../../../registry/client/js/index.js' */
/** @import { Permit } from './permissions.js' */
/** @import { Session } from './session.js' */
/** @import { Unreadable } from './unreadable.js' */

const atOnce = 8
const slack = 3600 // seconds by which a gate's clock may differ. Her choices differ by a day or more

/** The grants at silent vaults that have not ended, as far as this browser has kept them.
 * @param {Session} session @param {import('./parties.js').Unreached[]} unreached */
export const keptAt = async (session, unreached) => (unreached.length > 0 ? await keptGrants(session) : [])
  .filter(({ ended, content }) => !ended && unreached.some(({ provider }) => provider === content.aud))

/**
 * A company's grants that have not ended, newest first. For a silent vault, those that this browser has kept stand in.
 * The unreadable ones name this company, or none.
 * @param {Session} session
 * @param {string} company
 */
export async function heldBy(session, company) {
  const listing = await Listing.open(session)
  const { unreached, former } = listing
  const all = [...(await listing.of(company)), ...(await keptAt(session, unreached))]
  const open = all.filter(({ ended, content }) => !ended && content.grantee.id === company)
  return { open, unreadable: listing.unreadable, unreached, former }
}

/**
 * @typedef {object} Withdrawal She has taken all back from a company, and not every vault has confirmed that.
 * @property {number} time in seconds. A later yes is not meant
 * @property {string[]} names of the grants that were known then
 * @property {string[]} vaults those that have not confirmed it
 * @property {string[]} done those that have. A grant there is a later yes, even if a gate's clock dates it earlier
 */

/** By company, until all that they mean has expired. @param {Session} session @returns {Record<string, Withdrawal>} */
export const withdrawals = (session) => Object.fromEntries(Object.entries(session.store.get('withdrawals') ?? {})
  .filter(([, { time }]) => time + maxLifeDays * day > session.now()))

/** @param {Session} session @param {string} company @param {Withdrawal | undefined} withdrawal */
const noteWithdrawal = (session, company, withdrawal) =>
  session.store.set('withdrawals', { ...withdrawals(session), [company]: withdrawal })

/** Whether a withdrawal means a grant.
 * @param {Withdrawal} withdrawal @param {{ name: string, provider: string, iat: number }} grant */
const means = ({ time, done, names }, { name, provider, iat }) => names.includes(name) || (iat < time && !done.includes(provider))

/** Whether she has taken back a grant, or one that it succeeds. @param {Session} session @param {Permit} grant
 * @returns {boolean} */
export function isWithdrawn(session, { name, content, replaced }) {
  const noted = withdrawals(session)[content.grantee.id]
  const meant = noted && means(noted, { name, provider: content.aud, iat: content.iat })
  if (meant || isEnding(session, name)) return true
  return replaced !== undefined && isWithdrawn(session, replaced)
}

/**
 * Ends all grants of a company, at all vaults that she has or had. A failure stops no other ending. The act is noted first, and
 * the note stays until each vault has listed its grants, and has signed the end of each.
 * @param {Session} session
 * @param {string} company
 * @param {Withdrawal} [noted] for another try
 * @returns the grants that are left, how many have ended, the first failure, and the vaults that have not listed theirs.
 *   unreadable are the unreadable grants that are left: their end has failed, or they name no company
 */
export async function endAll(session, company, noted) {
  const vaults = [...new Set(session.known.map((d) => d.strand.provider))]
  const withdrawal = noted ?? { time: session.now(), names: [], vaults, done: [] }
  if (!noted) noteWithdrawal(session, company, withdrawal)
  const held = await heldBy(session, company)
  const { unreached, former } = held
  const silent = new Set(unreached.map(({ provider }) => provider))
  let error = unreached[0]?.error

  /** @type {(provider: string, act: () => Promise<unknown>) => Promise<boolean>} */
  const attempt = async (provider, act) => {
    if (silent.has(provider)) return false
    try {
      await act()
      return true
    } catch (failure) {
      error ??= failure
      if (failure instanceof Refusal && failure.temporary) silent.add(provider)
      return false
    }
  }

  /** @type {Unreadable[]} */
  const unreadable = []
  const end = async (/** @type {{ grants: Permit[], unreadable: Unreadable[] }} */ listed) => {
    const meant = listed.grants.filter((g) => !g.ended && g.content.grantee.id === company && (!noted || isWithdrawn(session, g)))
    for (let at = 0; at < meant.length; at += atOnce)
      await Promise.all(meant.slice(at, at + atOnce).map((grant) =>
        attempt(grant.content.aud, () => (isEnding(session, grant.name) ? takeBack : revoke)(session, grant))))

    unreadable.push(...listed.unreadable.filter((grant) => !grant.company))
    for (const grant of listed.unreadable.filter((g) => g.company === company && (!noted || means(noted, g)))) {
      const ended = await attempt(grant.provider, () => revokeByName(session, grant))
      if (!ended) unreadable.push(grant)
    }
    return meant
  }

  // A listing gives a vault that she has left little time. Here it gets the usual time, and the others do not wait for it.
  const late = former.map((vault) => listedAt(session, vault.provider).catch(async (failure) => {
    error ??= failure
    silent.add(vault.provider)
    unreached.push(vault)
    return { grants: await keptAt(session, [vault]), unreadable: [] }
  }).then(end))
  const open = (await Promise.all([end({ grants: held.open, unreadable: held.unreadable }), ...late])).flat()

  const left = open.filter(({ ended }) => !ended)
  const failed = [...left.map(({ name, content }) => ({ name, provider: content.aud })), ...unreadable.filter((g) => g.company)]
  const waiting = [...new Set([...silent, ...failed.map(({ provider }) => provider)])]
  const done = [...new Set([...withdrawal.done, ...vaults.filter((vault) => !waiting.includes(vault))])]
  const rest = { ...withdrawal, names: failed.map(({ name }) => name), vaults: waiting, done }
  if (withdrawals(session)[company]?.time === withdrawal.time) // or she has pressed again meanwhile
    noteWithdrawal(session, company, error ? rest : undefined)
  return { left, unreadable, count: open.length - left.length, error, unreached }
}

/** Tries each withdrawal again, and each end of a single grant. @param {Session} session */
export const retryWithdrawals = (session) => Promise.allSettled([
  settle(session),
  ...Object.entries(withdrawals(session)).map(([company, noted]) => endAll(session, company, noted)),
])

/**
 * @typedef {object} Yes what a grant is about to give
 * @property {string[]} paths
 * @property {string} since
 * @property {number} days
 * @property {Record<string, string[]>} claims as in her decision
 */

/**
 * Whether an earlier grant of the same vault gives more than a yes, for the same under the same promises. An equal or wider
 * yes ends nothing, because a login may use the earlier grant. At a sign-in, only what she herself has taken off the request
 * counts. Offers have a rule of their own against a second grant. A paid grant stays, because its end would cost her what it
 * still earns.
 * @param {Pick<Grant, 'content' | 'shown'>} old @param {GrantRequest} request @param {Yes} yes @param {number} now
 */
export function isWider({ content, shown = [] }, request, { paths, since, days, claims }, now) {
  const { permission, links, signIn } = request
  if (offerIdOf(request) || offerIdOf(content) || permission.consideration) return false
  const same = content.grantee.id === request.company && shown.length === links.length &&
    coveredBy(request, { content, shown }) &&
    coveredBy({ permission: content, links: [] }, /** @type {Grant} */ ({ content: permission })) &&
    (paths.length === 0 || paths.some((path) => content.paths.includes(path)))
  const goesOut = (/** @type {string} */ kind, /** @type {string} */ claim) =>
    links.some((ask) => ask.kind === kind && [...ask.claims, ...(claims[kind] ?? [])].includes(claim))
  return same && (
    content.paths.some((path) => !paths.includes(path)) ||
    shown.some((link) => Object.keys(link.claims).some((claim) => !goesOut(link.kind, claim))) ||
    (since > (content.since ?? '') && !(signIn && since === permission.since)) ||
    (now + days * day + slack < content.exp && !(signIn && days === request.days)))
}

/** The grants that a yes at a vault would end.
 * @param {Session} session @param {GrantRequest} request @param {string} provider @param {Yes} yes */
export const widerThan = async (session, request, provider, yes) => (await grantsAt(session, provider))
  .filter((old) => !old.ended && old.content.nonce !== request.nonce && isWider(old, request, yes, session.now()))

/**
 * Revokes the grants that her latest yes narrows. The new grant cannot be their successor, because it has the nonce of another
 * request. It can be repeated.
 * @param {Session} session @param {Permit[]} wider
 */
export async function supersede(session, wider) {
  try {
    for (const old of wider) {
      // Its receipt will say only that it was revoked.
      session.store.set('superseded', [...(session.store.get('superseded') ?? []).slice(-199), old.name])
      await takeBack(session, old)
    }
  } catch (cause) {
    throw new Problem('error.company.twin', {}, { cause })
  }
}
