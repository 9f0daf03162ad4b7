// A journal of the deposits and revocations of grants that have no receipt yet. Each is recorded before it is sent, so
// that the holder's decision survives a lost answer.
import { allGrants, depositAgain, grantsAt, linkSuccessors, maxTransitSeconds, revoke } from './permissions.js'

/** @import { Grant } from '../../../../registry/client/js/grants.js' */
/** @import { GrantRequest } from '../../../../registry/client/js/index.js' */
/** @import { VerifiedGrant } from './permissions.js' */
/** @import { Session } from './session.js' */
/** @import { Store } from './store.js' */

/**
 * @typedef {object} JournalEntry
 * @property {string} name of the grant
 * @property {string} provider
 * @property {string} company
 * @property {number} iat
 * @property {number} exp
 * @property {string} [request] the key of the request that the grant answers
 * @property {string} [text] the grant, if its deposit has had no answer
 * @property {boolean} [ending] the grant is to be revoked
 * @property {boolean} [absent] the vault does not have the grant, but its deposit may still arrive
 */

/**
 * Identifies a request by the end of its signature.
 * @param {GrantRequest} request
 */
export const requestKey = (request) => request.text.slice(-22)

/**
 * @param {Store} store
 * @returns {JournalEntry[]}
 */
const loadEntries = (store) => store.get('unsettled') ?? []

/**
 * Adds or replaces the entry of a grant.
 * @param {Store} store
 * @param {JournalEntry} entry
 */
function saveEntry(store, entry) {
  const others = loadEntries(store).filter((other) => other.name !== entry.name)
  store.set('unsettled', [...others, entry])
}

/**
 * @param {Store} store
 * @param {string} name of the grant
 */
function removeEntry(store, name) {
  const others = loadEntries(store).filter((other) => other.name !== name)
  if (others.length > 0) store.set('unsettled', others)
  else store.remove('unsettled')
}

/**
 * @param {Grant} grant
 * @returns {JournalEntry}
 */
const entryOf = ({ name, content: { aud, grantee, iat, exp } }) => ({
  name,
  provider: aud,
  company: grantee.id,
  iat,
  exp,
})

/**
 * Records a grant that is about to be deposited.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {Grant} grant
 */
export const recordDeposit = ({ store }, request, grant) =>
  saveEntry(store, { ...entryOf(grant), text: grant.text, request: requestKey(request) })

/**
 * Removes the entry of a deposit that has succeeded, unless the grant is to be revoked.
 * @param {Session} session
 * @param {Grant} grant
 */
export function confirmDeposit(session, { name }) {
  if (!isBeingRevoked(session, name)) removeEntry(session.store, name)
}

/**
 * Records that a request was declined: the grants of earlier, unanswered approvals are to be revoked. Returns whether
 * there are any.
 * @param {Store} store of the holder's passport, whose wallet may be locked
 * @param {GrantRequest} request
 */
export function recordRefusal(store, request) {
  const attempts = loadEntries(store).filter((entry) => entry.request === requestKey(request))
  for (const entry of attempts) saveEntry(store, { ...entry, ending: true })
  return attempts.length > 0
}

/**
 * Whether the revocation of a grant is pending.
 * @param {Session} session
 * @param {string} name
 */
export const isBeingRevoked = ({ store }, name) =>
  loadEntries(store).some((entry) => entry.name === name && entry.ending)

/**
 * The pending revocations whose grants may still be live.
 * @param {Session} session
 */
export const unconfirmedEnds = (session) => loadEntries(session.store).filter(({ ending, absent }) => ending && !absent)

/**
 * Revokes a grant. If that fails, the journal keeps it for `retryRevocations` to retry.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 * @param {GrantRequest} [request] the request that is being declined
 */
export async function revokeWithRetry(session, grant, request) {
  saveEntry(session.store, { ...entryOf(grant), ending: true, request: request ? requestKey(request) : undefined })
  await revoke(session, grant)
  removeEntry(session.store, grant.name)
}

/**
 * Retries the pending revocations. It tries all, and then throws the first failure.
 * @param {Session} session
 * @param {(note: JournalEntry) => boolean} [filter]
 */
export async function retryRevocations(session, filter = () => true) {
  for (const { name, exp } of loadEntries(session.store)) {
    if (exp <= session.now()) removeEntry(session.store, name)
  }
  const due = loadEntries(session.store).filter((entry) => entry.ending && filter(entry))
  const results = await Promise.allSettled(due.map((entry) => retryRevocation(session, entry)))
  const failure = results.find((result) => result.status === 'rejected')
  if (failure) throw failure.reason
}

/**
 * Revokes the grant of an entry, and removes the entry unless the grant's deposit may still arrive.
 * @param {Session} session
 * @param {JournalEntry} entry
 */
async function retryRevocation(session, entry) {
  const mayBeInTransit = session.now() < entry.iat + maxTransitSeconds
  let atVault = await grantsAt(session, entry.provider)
  if (entry.text && mayBeInTransit && !atVault.some(({ name }) => name === entry.name)) {
    await depositAgain(session, entry.text) // a gate can revoke only a grant that it has
    atVault = await grantsAt(session, entry.provider)
  }

  // An interrupted move may have left a successor.
  const elsewhere = entry.request ? [] : (await allGrants(session)).grants
  const grant = linkSuccessors([...elsewhere, ...atVault]).find(({ name }) => name === entry.name)
  if (grant) await revoke(session, grant)

  const mayStillArrive = !grant && Boolean(entry.request) && mayBeInTransit
  if (mayStillArrive) saveEntry(session.store, { ...entry, absent: true })
  else removeEntry(session.store, entry.name)
}
