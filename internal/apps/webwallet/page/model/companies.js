// Her grants by company: what one company holds, and how all of that ends.
import { coveredBy, Refusal } from '../../../../../registry/client/js/index.js'
import { offerIdOf } from '../../../../../registry/client/js/offer.js'
import { maxLifeDays } from '../../../../../registry/client/js/permission.js'
import { keptGrants } from './endings.js'
import { Listing } from './listing.js'
import { day, grantsAt, revoke } from './permissions.js'
import { Problem } from './problem.js'
import { isEnding, settle, takeBack } from './unsettled.js'

/** @import { Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { GrantRequest } from '../../../../../registry/client/js/index.js' */
/** @import { Permit } from './permissions.js' */
/** @import { Session } from './session.js' */

const atOnce = 8
const slack = 3600 // seconds by which a gate's clock may differ. Her choices differ by a day or more

/** The grants at silent vaults that have not ended, as far as this browser has kept them.
 * @param {Session} session @param {import('./parties.js').Unreached[]} unreached */
export const keptAt = async (session, unreached) => (unreached.length > 0 ? await keptGrants(session) : [])
  .filter(({ ended, content }) => !ended && unreached.some(({ provider }) => provider === content.aud))

/**
 * A company's grants that have not ended, newest first. For a silent vault, those that this browser has kept stand in.
 * @param {Session} session
 * @param {string} company
 */
export async function heldBy(session, company) {
  const listing = await Listing.open(session)
  const { unreached, former } = listing
  const all = [...(await listing.of(company)), ...(await keptAt(session, unreached))]
  return { open: all.filter(({ ended, content }) => !ended && content.grantee.id === company), unreached, former }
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

/** Whether she has taken back a grant, or one that it succeeds. @param {Session} session @param {Permit} grant
 * @returns {boolean} */
export function isWithdrawn(session, { name, content, replaced }) {
  const noted = withdrawals(session)[content.grantee.id]
  const earlier = noted && content.iat < noted.time && !noted.done.includes(content.aud)
  if (earlier || noted?.names.includes(name) || isEnding(session, name)) return true
  return replaced !== undefined && isWithdrawn(session, replaced)
}

/**
 * Ends all grants of a company, at all vaults that she has or had. A failure stops no other ending. The act is noted first, and
 * the note stays until each vault has listed its grants, and has signed the end of each.
 * @param {Session} session
 * @param {string} company
 * @param {Withdrawal} [noted] for another try
 * @returns the grants that are left, how many have ended, the first failure, and the vaults that have not listed theirs
 */
export async function endAll(session, company, noted) {
  const vaults = [...new Set(session.known.map((d) => d.strand.provider))]
  const withdrawal = noted ?? { time: session.now(), names: [], vaults, done: [] }
  if (!noted) noteWithdrawal(session, company, withdrawal)
  const { open: listed, unreached, former } = await heldBy(session, company)
  const silent = new Set(unreached.map(({ provider }) => provider))
  let error = unreached[0]?.error
  const end = async (/** @type {Permit[]} */ grants) => {
    const meant = grants.filter((g) => !g.ended && g.content.grantee.id === company && (!noted || isWithdrawn(session, g)))
    for (let at = 0; at < meant.length; at += atOnce)
      await Promise.all(meant.slice(at, at + atOnce).filter(({ content }) => !silent.has(content.aud)).map((grant) =>
        (isEnding(session, grant.name) ? takeBack : revoke)(session, grant).catch((failure) => {
          error ??= failure
          if (failure instanceof Refusal && failure.temporary) silent.add(grant.content.aud)
        })))
    return meant
  }
  // A listing gives a vault that she has left little time. Here it gets the usual time, and the others do not wait for it.
  const late = former.map((vault) => grantsAt(session, vault.provider).catch((failure) => {
    error ??= failure
    silent.add(vault.provider)
    unreached.push(vault)
    return keptAt(session, [vault])
  }).then(end))
  const open = (await Promise.all([end(listed), ...late])).flat()
  const left = open.filter(({ ended }) => !ended)
  const waiting = [...new Set([...silent, ...left.map(({ content }) => content.aud)])]
  const done = [...new Set([...withdrawal.done, ...vaults.filter((vault) => !waiting.includes(vault))])]
  const rest = { ...withdrawal, names: left.map(({ name }) => name), vaults: waiting, done }
  if (withdrawals(session)[company]?.time === withdrawal.time) // or she has pressed again meanwhile
    noteWithdrawal(session, company, error ? rest : undefined)
  return { left, count: open.length - left.length, error, unreached }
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
