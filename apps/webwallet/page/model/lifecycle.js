// Computes the status of a grant, and the steps that replace it with a successor. These functions do no I/O.
// apps/holder/lifecycle has the same in Go, and the test vectors for both: change a rule there first.
import { withClaims } from '../../../../registry/client/js/claims.js'
import { checkAccredited, covers, isActive, isOpen, Refusal } from '../../../../registry/client/js/index.js'

/** @import { Draft, Grant } from '../../../../registry/client/js/grants.js' */
/** @import { ListedKey, Strand } from '../../../../registry/client/js/index.js' */
/** @import { Party } from '../../../../registry/client/js/permission.js' */

/**
 * @typedef {object} Facts what is known about one grant
 * @property {number} now in seconds
 * @property {string} held the status that its vault states without a signature, or unknown, or missing
 * @property {string} [end] the event of the verified receipt that has ended it
 * @property {boolean} [dropped] the holder has revoked it, but its vault had lost it and did not take it again
 * @property {string} key the Multikey that has signed it
 * @property {ListedKey[]} keys of the holder's passport
 * @property {Strand[]} strands of the holder's passport
 * @property {boolean} [offline] no registry was reached, so strands may be out of date
 * @property {Party} [provider] not checked if absent
 * @property {Party} [company] not checked if absent
 *
 * @typedef {Pick<Grant, 'shown'> & { content: Draft }} GrantTerms
 * @typedef {{ successor?: string }} End of the receipt that has ended the old grant
 * @typedef {{ name: string, content: Draft, status: string }} Successor status is from evaluateGrant
 */

/**
 * Whether a grant with this status never allows anything again.
 * @param {string} status
 */
export const isFinal = (status) => ['revoked', 'replaced', 'expired', 'dropped'].includes(status)

/**
 * Computes the state of a grant:
 * - status: "live", or the reason why the grant allows nothing
 * - disputed: a receipt has ended the grant, but its vault still lists it as live or paused
 * - movable: another vault would accept a successor
 * @param {GrantTerms} grant
 * @param {Facts} facts
 */
export const evaluateGrant = (grant, facts) => ({
  status: statusOf(grant, facts),
  disputed: Boolean(facts.end) && facts.now < grant.content.exp && ['live', 'paused'].includes(facts.held),
  movable: statusOf(grant, { ...facts, provider: undefined }) === 'live',
})

/**
 * @param {GrantTerms} grant
 * @param {Facts} facts
 */
function statusOf(grant, facts) {
  const { end, held } = facts
  if (end) return end
  if (facts.dropped && ['missing', 'unknown'].includes(held)) return 'dropped'
  if (facts.now >= grant.content.exp) return 'expired'

  if (held === 'unknown') return held
  if (!['live', 'paused', 'missing'].includes(held)) return 'unconfirmed'
  if (!facts.keys.some(({ key }) => key === facts.key)) return 'key-gone'
  if (held !== 'live' || facts.offline) return held
  return partyRefusal(grant, facts) ?? passportRefusal(grant.content, facts) ?? 'live'
}

/**
 * The first reason for a gate's refusal that concerns the provider or the company, if any.
 * @param {GrantTerms} grant
 * @param {Facts} facts
 */
function partyRefusal({ content, shown = [] }, { provider, company }) {
  if (provider && !isActive(provider, 'provider')) return 'provider-inactive'
  if (!company || isOpen(content)) return undefined
  if (!isActive(company, 'recipient')) return 'grantee-inactive'
  if (company.organisation?.epoch !== content.grantee.epoch) return 'epoch-changed'

  try {
    const claims = shown.flatMap((link) => Object.keys(link.claims))
    checkAccredited(withClaims(content, claims), content.exp - content.iat, company)
    return undefined
  } catch (error) {
    if (error instanceof Refusal) return error.reason
    throw error
  }
}

/**
 * The first reason for a gate's refusal that concerns the passport, if any.
 * @param {Draft} content
 * @param {Facts} facts
 */
function passportRefusal(content, facts) {
  const entries = facts.keys.filter(({ key, use }) => key === facts.key && use.includes('grant'))
  const keyWasValid = entries.some(({ retired }) => (retired ?? Infinity) >= content.iat)
  if (!keyWasValid) return 'key-gone'

  // A grant of identity links alone is valid while the holder has any strand at the vault.
  const linksOnly = content.paths.length === 0
  let strands = facts.strands.filter((strand) => strand.provider === content.aud)
  if (!linksOnly) strands = strands.filter((strand) => content.paths.includes(strand.path))
  if (isOpen(content)) strands = strands.filter((strand) => strand.visibility === 'public')

  if (strands.length === 0) return 'strand-gone'
  if (!linksOnly && !strands.some((strand) => covers(content, strand.class))) return 'class-changed'
  return undefined
}

/**
 * The expiry of a successor that starts now and lasts for `life`. Without `life`, it expires when the old grant would
 * have, and `ok` is false if that time has passed. All times are in seconds.
 * @param {Draft} old
 * @param {number} now
 */
export function expiry(old, now, life = 0) {
  if (life > 0) return { exp: now + life, ok: true }
  return { exp: Math.min(now + old.exp - old.iat, old.exp), ok: old.exp > now }
}

/**
 * The next step towards the successor `want`:
 * - deposit: send it to its vault
 * - replace: end the old grant in favour of the named successor
 * - done: the named successor is in force
 * - stop: the holder has decided otherwise on another device, so revoke the old grant unless it has ended
 *
 * After "done" and "stop", the caller revokes the straySuccessors.
 * @param {End | undefined} end
 * @param {Draft} want
 * @param {Successor[]} successors that exist already, from an interrupted attempt or another device
 * @returns {{ step: 'deposit' | 'replace' | 'done' | 'stop', name?: string }}
 */
export function nextStep(end, want, successors) {
  const matching = successors.filter(({ content }) => isSameSuccessor(content, want))
  if (end) {
    const isDone = matching.some(({ name }) => name === end.successor)
    return isDone ? { step: 'done', name: end.successor } : { step: 'stop' }
  }
  if (successors.some(({ status }) => status === 'revoked')) return { step: 'stop' }

  const deposited = matching.find(({ status }) => status === 'live' || status === 'replaced')
  return deposited ? { step: 'replace', name: deposited.name } : { step: 'deposit' }
}

/**
 * Whether two drafts are attempts at the same successor: the same scope, and the same expiry or lifetime.
 * @param {Draft} a
 * @param {Draft} b
 */
const isSameSuccessor = (a, b) =>
  JSON.stringify([a.aud, a.paths, a.links ?? []]) === JSON.stringify([b.aud, b.paths, b.links ?? []]) &&
  (a.exp === b.exp || a.exp - a.iat === b.exp - b.iat)

/**
 * The names of the successors that must be revoked, each with its own successors: the old grant has ended, and its
 * ending does not name them. Otherwise a grant would outlive its revocation.
 * @param {End | undefined} end
 * @param {Successor[]} successors
 */
export function straySuccessors(end, successors) {
  if (!end) return []
  return successors
    .filter(({ name }) => name !== end.successor)
    .filter(({ status }) => !isFinal(status) || status === 'replaced')
    .map(({ name }) => name)
}
