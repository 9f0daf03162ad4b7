// Lists the grants of one company, withdraws all of them, and revokes those that a new approval narrows.
//
// A grant is a signed permission for a company; its `aud` is the provider of the vault that enforces it.
import { coveredBy, Refusal } from '../../../../registry/client/js/index.js'
import { offerIdOf } from '../../../../registry/client/js/offer.js'
import { maxLifeDays } from '../../../../registry/client/js/permission.js'
import { cachedGrants } from './endings.js'
import { Listing } from './listing.js'
import { day, grantsAt, listedAt, revoke } from './permissions.js'
import { isUnanswered, Problem } from './problem.js'
import { revokeByName } from './unreadable.js'
import { isBeingRevoked, retryRevocations, revokeWithRetry } from './unsettled.js'

/** @import { Grant } from '../../../../registry/client/js/grants.js' */
/** @import { GrantRequest } from '../../../../registry/client/js/index.js' */
/** @import { VerifiedGrant } from './permissions.js' */
/** @import { Session } from './session.js' */
/** @import { Unreadable } from './unreadable.js' */

const batchSize = 8
const maxSuperseded = 200
const clockSkew = 3600 // seconds by which a gate's clock may differ; the lifetimes on offer differ by a day or more

/**
 * The cached grants of unreachable vaults, except those that have ended.
 * @param {Session} session
 * @param {import('./parties.js').Unreached[]} unreached
 */
export async function cachedGrantsAt(session, unreached) {
  if (unreached.length === 0) return []
  const providers = unreached.map((vault) => vault.provider)
  const grants = await cachedGrants(session)
  return grants.filter(({ ended, content }) => !ended && providers.includes(content.aud))
}

/**
 * A company's grants that have not ended, newest first. For an unreachable vault, the cached grants are used.
 * `unreadable` has the unreadable grants that name this company or none.
 * @param {Session} session
 * @param {string} company
 */
export async function grantsOfCompany(session, company) {
  const listing = await Listing.open(session)
  const { unreached, former } = listing
  const listed = await listing.of(company)
  const cached = await cachedGrantsAt(session, unreached)
  const open = [...listed, ...cached].filter(({ ended, content }) => !ended && content.grantee.id === company)
  return { open, unreadable: listing.unreadable, unreached, former }
}

/**
 * The revocation of all grants of a company, stored until every vault has confirmed it.
 * @typedef {object} Withdrawal
 * @property {number} time in seconds. Later grants are not affected
 * @property {string[]} names of the grants that were known then
 * @property {string[]} vaults the providers that have not confirmed it
 * @property {string[]} done the providers that have confirmed it. A live grant there counts as newer than the
 *   withdrawal, whatever its date
 */

/**
 * The pending withdrawals by company, except those whose grants must all have expired.
 * @param {Session} session
 * @returns {Record<string, Withdrawal>}
 */
export function withdrawals(session) {
  const stored = Object.entries(session.store.get('withdrawals') ?? {})
  const current = stored.filter(([, { time }]) => time + maxLifeDays * day > session.now())
  return Object.fromEntries(current)
}

/**
 * @param {Session} session
 * @param {string} company
 * @param {Withdrawal | undefined} withdrawal
 */
const saveWithdrawal = (session, company, withdrawal) =>
  session.store.set('withdrawals', { ...withdrawals(session), [company]: withdrawal })

/**
 * Whether a withdrawal applies to a grant.
 * @param {Withdrawal} withdrawal
 * @param {{ name: string, provider: string, iat: number }} grant
 */
const appliesTo = ({ time, done, names }, { name, provider, iat }) =>
  names.includes(name) || (iat < time && !done.includes(provider))

/**
 * Whether the holder has asked to revoke a grant, or one of its predecessors.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 * @returns {boolean}
 */
export function isWithdrawn(session, { name, content, replaced }) {
  const pending = withdrawals(session)[content.grantee.id]
  if (pending && appliesTo(pending, { name, provider: content.aud, iat: content.iat })) return true
  if (isBeingRevoked(session, name)) return true
  return replaced !== undefined && isWithdrawn(session, replaced)
}

/** One attempt to revoke all grants of a company. It collects failures instead of stopping at them. */
class WithdrawalAttempt {
  /** @type {unknown} the first failure */
  error
  /** @type {Map<string, Refusal>} by name, the grants that their vault has ended without a receipt */
  unreceipted = new Map()
  /** @type {Set<string>} the providers that are not asked again */
  unreachable = new Set()
  /** @type {Unreadable[]} the unreadable grants that were not revoked */
  unreadable = []

  /**
   * @param {Session} session
   * @param {string} company
   * @param {Withdrawal} [retried] limits the attempt to the grants of this earlier withdrawal
   */
  constructor(session, company, retried) {
    this.session = session
    this.company = company
    this.retried = retried
  }

  /**
   * @param {string} provider
   * @param {unknown} error
   */
  markUnreachable(provider, error) {
    this.error ??= error
    this.unreachable.add(provider)
  }

  /**
   * Revokes the company's grants in a listing, and returns the readable ones that it has tried.
   * @param {{ grants: VerifiedGrant[], unreadable: Unreadable[] }} listed
   */
  async revokeListed(listed) {
    const { session, company, retried } = this
    let grants = listed.grants.filter(({ ended, content }) => !ended && content.grantee.id === company)
    if (retried) grants = grants.filter((grant) => isWithdrawn(session, grant))

    for (let start = 0; start < grants.length; start += batchSize) {
      const batch = grants.slice(start, start + batchSize)
      await Promise.all(batch.map((grant) => this.#tryAt(grant.content.aud, grant.name, () => this.#revoke(grant))))
    }

    this.unreadable.push(...listed.unreadable.filter((grant) => !grant.company))
    for (const grant of listed.unreadable) {
      if (grant.company !== company) continue
      if (retried && !appliesTo(retried, grant)) continue
      const ended = await this.#tryAt(grant.provider, grant.name, () => revokeByName(session, grant))
      if (!ended) this.unreadable.push(grant)
    }
    return grants
  }

  /** @param {VerifiedGrant} grant */
  #revoke(grant) {
    if (isBeingRevoked(this.session, grant.name)) return revokeWithRetry(this.session, grant)
    return revoke(this.session, grant)
  }

  /**
   * Sends a request unless the provider is unreachable, and returns whether it has succeeded.
   * @param {string} provider
   * @param {string} name of the grant
   * @param {() => Promise<unknown>} send
   */
  async #tryAt(provider, name, send) {
    if (this.unreachable.has(provider)) return false
    try {
      await send()
      return true
    } catch (error) {
      if (error instanceof Refusal && error.ended) this.unreceipted.set(name, error)
      else this.error ??= error
      if (isUnanswered(error)) this.unreachable.add(provider)
      return false
    }
  }
}

/**
 * Revokes all grants of a company, at all current and former vaults. One failure does not stop the rest. The withdrawal
 * is stored first, and stays until each vault has listed its grants and signed the end of each.
 * @param {Session} session
 * @param {string} company
 * @param {Withdrawal} [pending] the stored withdrawal, if this is a retry
 * @returns the grants that remain (`left`, `unreadable`), the number revoked, the first error, and the unreachable
 *   vaults. A missing receipt is the error only if there is no other, and its grant does not remain
 */
export async function withdrawAll(session, company, pending) {
  const vaults = [...new Set(session.known.map((disclosure) => disclosure.strand.provider))]
  const withdrawal = pending ?? { time: session.now(), names: [], vaults, done: [] }
  if (!pending) saveWithdrawal(session, company, withdrawal)

  const companyGrants = await grantsOfCompany(session, company)
  const { unreached, former } = companyGrants
  const attempt = new WithdrawalAttempt(session, company, pending)
  for (const { provider, error } of unreached) attempt.markUnreachable(provider, error)

  // The listing gave former vaults only a short timeout. They are asked again, without delaying the others.
  const atFormerVaults = former.map(async (vault) => {
    const listed = await listedAt(session, vault.provider).catch(async (error) => {
      attempt.markUnreachable(vault.provider, error)
      unreached.push(vault)
      return { grants: await cachedGrantsAt(session, [vault]), unreadable: [] }
    })
    return attempt.revokeListed(listed)
  })

  const atOtherVaults = attempt.revokeListed({ grants: companyGrants.open, unreadable: companyGrants.unreadable })
  const open = (await Promise.all([atOtherVaults, ...atFormerVaults])).flat()

  const { unreadable, unreceipted } = attempt
  const error = attempt.error ?? unreceipted.values().next().value
  const left = open.filter(({ ended }) => !ended)
  const failedGrants = [
    ...left.map(({ name, content }) => ({ name, provider: content.aud })),
    ...unreadable.filter((grant) => grant.company),
  ]
  const waitingProviders = new Set([...attempt.unreachable, ...failedGrants.map(({ provider }) => provider)])
  const done = new Set([...withdrawal.done, ...vaults.filter((vault) => !waitingProviders.has(vault))])
  const remainingWithdrawal = {
    ...withdrawal,
    names: failedGrants.map(({ name }) => name),
    vaults: [...waitingProviders],
    done: [...done],
  }

  // A withdrawal that was started meanwhile must not be overwritten.
  const isLatest = withdrawals(session)[company]?.time === withdrawal.time
  if (isLatest) saveWithdrawal(session, company, error ? remainingWithdrawal : undefined)

  /** @param {{ name: string }} grant */
  const mayHold = ({ name }) => !unreceipted.has(name)
  const holding = left.filter(mayHold)
  return {
    left: holding,
    unreadable: unreadable.filter(mayHold),
    count: open.length - holding.length,
    error,
    unreached,
  }
}

/**
 * Retries all pending withdrawals, and all pending revocations of single grants.
 * @param {Session} session
 */
export const retryWithdrawals = (session) =>
  Promise.allSettled([
    retryRevocations(session),
    ...Object.entries(withdrawals(session)).map(([company, pending]) => withdrawAll(session, company, pending)),
  ])

/**
 * @typedef {object} Approval what a grant is about to give
 * @property {string[]} paths
 * @property {string} since
 * @property {number} days
 * @property {Record<string, string[]>} claims as in the holder's decision
 */

/**
 * Whether an earlier grant at the same vault has the same terms as a new approval, but gives more. Only such a grant is
 * revoked: an equal or narrower one may still be in use by a login.
 * @param {Pick<Grant, 'content' | 'shown'>} old
 * @param {GrantRequest} request
 * @param {Approval} approval
 * @param {number} now
 */
export function isWider({ content, shown = [] }, request, { paths, since, days, claims }, now) {
  const { permission, links, signIn } = request
  // Offers have their own rule against a second grant. A paid grant stays, because it still earns money.
  if (offerIdOf(request) || offerIdOf(content) || permission.consideration) return false
  if (content.grantee.id !== request.company || shown.length !== links.length) return false

  // The terms are equal if each side covers the other.
  const requestAsGrant = /** @type {Grant} */ ({ content: permission })
  if (!coveredBy(request, { content, shown })) return false
  if (!coveredBy({ permission: content, links: [] }, requestAsGrant)) return false

  const overlaps = paths.length === 0 || paths.some((path) => content.paths.includes(path))
  if (!overlaps) return false

  /** @type {(kind: string, claim: string) => boolean} */
  const isShared = (kind, claim) =>
    links.some((ask) => ask.kind === kind && [...ask.claims, ...(claims[kind] ?? [])].includes(claim))
  const hasMorePaths = content.paths.some((path) => !paths.includes(path))
  const hasMoreClaims = shown.some((link) => Object.keys(link.claims).some((claim) => !isShared(link.kind, claim)))
  if (hasMorePaths || hasMoreClaims) return true

  const startsEarlier = since > (content.since ?? '')
  const lastsLonger = now + days * day + clockSkew < content.exp
  if (!signIn) return startsEarlier || lastsLonger

  // At a sign-in, only the limits that the holder has added to the request count.
  return (startsEarlier && since !== permission.since) || (lastsLonger && days !== request.days)
}

/**
 * The grants at a vault that an approval would revoke.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {string} provider
 * @param {Approval} approval
 */
export async function findWiderGrants(session, request, provider, approval) {
  const grants = await grantsAt(session, provider)
  const others = grants.filter(({ ended, content }) => !ended && content.nonce !== request.nonce)
  return others.filter((grant) => isWider(grant, request, approval, session.now()))
}

/**
 * Revokes the grants that the latest approval narrows. The new grant cannot be their successor, because it has the
 * nonce of another request. It is safe to retry.
 * @param {Session} session
 * @param {VerifiedGrant[]} wider
 */
export async function supersede(session, wider) {
  try {
    for (const old of wider) {
      // Its receipt will say only that it was revoked.
      session.store.append('superseded', [old.name], maxSuperseded)
      await revokeWithRetry(session, old)
    }
  } catch (cause) {
    throw new Problem('error.company.twin', {}, { cause })
  }
}
