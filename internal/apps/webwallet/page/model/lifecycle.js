// The status of a grant, and how it gets a successor. These functions do no I/O. internal/holder/lifecycle has the same in Go,
// and the vectors that both run: a change of a rule begins there.
import { withClaims } from '../../../../../registry/client/js/claims.js'
import { checkAccredited, covers, isActive, isOpen, Refusal } from '../../../../../registry/client/js/index.js'

/** @import { Draft, Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { ListedKey, Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Party } from '../../../../../registry/client/js/permission.js' */

/**
 * @typedef {object} Facts
 * @property {number} now in seconds
 * @property {string} held the status that its vault states without a signature, or unknown, or missing
 * @property {string} [end] the event of the verified receipt that has ended it
 * @property {boolean} [dropped] she has revoked it, but its vault had lost it and did not take it again
 * @property {string} key the Multikey that has signed it
 * @property {ListedKey[]} keys of her passport
 * @property {Strand[]} strands of her passport
 * @property {boolean} [offline] no registry was reached, so strands may be out of date
 * @property {Party} [provider] not judged if absent
 * @property {Party} [company] not judged if absent
 *
 * @typedef {Pick<Grant, 'shown'> & { content: Draft }} Judged
 * @typedef {{ successor?: string }} End of the receipt that has ended the old grant
 * @typedef {{ name: string, content: Draft, status: string }} Successor status is as judge gives it
 */

/** Whether a grant with this status never allows anything again. @param {string} status */
export const isFinal = (status) => ['revoked', 'replaced', 'expired', 'dropped'].includes(status)

/**
 * status is live, or says why the grant allows nothing. With disputed, a receipt has ended the grant, and its vault still lists
 * it as live or paused. With movable, another vault would take a successor of it.
 * @param {Judged} grant
 * @param {Facts} facts
 */
export const judge = (grant, facts) => ({
  status: statusOf(grant, facts),
  disputed: Boolean(facts.end) && facts.now < grant.content.exp && ['live', 'paused'].includes(facts.held),
  movable: statusOf(grant, { ...facts, provider: undefined }) === 'live',
})

/** @param {Judged} grant @param {Facts} facts */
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

/** The first reason of a gate that lies with an organisation. @param {Judged} grant @param {Facts} facts */
function partyRefusal({ content, shown = [] }, { provider, company }) {
  if (provider && !isActive(provider, 'provider')) return 'provider-inactive'
  if (!company || isOpen(content)) return undefined
  if (!isActive(company, 'recipient')) return 'grantee-inactive'
  if (company.organisation?.epoch !== content.grantee.epoch) return 'epoch-changed'
  try {
    checkAccredited(withClaims(content, shown.flatMap((link) => Object.keys(link.claims))), content.exp - content.iat, company)
    return undefined
  } catch (error) {
    if (error instanceof Refusal) return error.reason
    throw error
  }
}

/** The first reason of a gate that lies with her passport. @param {Draft} content @param {Facts} facts */
function passportRefusal(content, facts) {
  const signs = facts.keys.some((k) => k.key === facts.key && k.use.includes('grant') && (k.retired ?? Infinity) >= content.iat)
  if (!signs) return 'key-gone'
  const alone = content.paths.length === 0 // links alone hold while she has any strand at the vault
  const strands = facts.strands.filter((s) =>
    s.provider === content.aud && (alone || content.paths.includes(s.path)) && (s.visibility === 'public' || !isOpen(content)))
  if (strands.length === 0) return 'strand-gone'
  return alone || strands.some((s) => covers(content, s.class)) ? undefined : 'class-changed'
}

/**
 * The end of a successor that begins at now. Without a life, it ends when the old grant would have. ok is false if that time has
 * come. All times are in seconds.
 * @param {Draft} old
 * @param {number} now
 */
export const expiry = (old, now, life = 0) =>
  life > 0 ? { exp: now + life, ok: true } : { exp: Math.min(now + old.exp - old.iat, old.exp), ok: old.exp > now }

/**
 * The next step towards the successor want: deposit it; replace the old grant with the named one; done, for the named one holds;
 * or stop, for she has decided otherwise elsewhere. After stop, revoke the old grant unless it has ended. After done and stop,
 * revoke the strays.
 * @param {End | undefined} end
 * @param {Draft} want
 * @param {Successor[]} successors that exist already, from an interrupted attempt or another device
 * @returns {{ step: 'deposit' | 'replace' | 'done' | 'stop', name?: string }}
 */
export function nextStep(end, want, successors) {
  const wanted = successors.filter(({ content }) => saysSame(content, want))
  if (end) return wanted.some(({ name }) => name === end.successor) ? { step: 'done', name: end.successor } : { step: 'stop' }
  if (successors.some(({ status }) => status === 'revoked')) return { step: 'stop' }
  const begun = wanted.find(({ status }) => status === 'live' || status === 'replaced')
  return begun ? { step: 'replace', name: begun.name } : { step: 'deposit' }
}

/** An earlier attempt has the same end, or the same life. @param {Draft} a @param {Draft} b */
const saysSame = (a, b) =>
  JSON.stringify([a.aud, a.paths, a.links ?? []]) === JSON.stringify([b.aud, b.paths, b.links ?? []]) &&
  (a.exp === b.exp || a.exp - a.iat === b.exp - b.iat)

/**
 * The names of the successors that must be revoked, each with its own successors: the old grant has ended, and its ending does
 * not name them. Otherwise a grant would outlive its revocation.
 * @param {End | undefined} end
 * @param {Successor[]} successors
 */
export const strays = (end, successors) =>
  successors.filter((s) => end && s.name !== end.successor && (!isFinal(s.status) || s.status === 'replaced')).map((s) => s.name)
