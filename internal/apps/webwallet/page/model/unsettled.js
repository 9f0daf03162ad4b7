// A journal of the deposits and revocations of grants that have no receipt yet. Each is recorded before it is sent, so
// that the holder's decision survives a lost answer.
import { allGrants, depositAgain, grantsAt, link, longestWay, revoke } from './permissions.js'

/** @import { Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { GrantRequest } from '../../../../../registry/client/js/index.js' */
/** @import { Permit } from './permissions.js' */
/** @import { Session } from './session.js' */
/** @import { Store } from './store.js' */

/**
 * @typedef {object} Unsettled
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

/** Identifies a request by the end of its signature. @param {GrantRequest} request */
export const keyOf = (request) => request.text.slice(-22)

/** @param {Store} store @returns {Unsettled[]} */
const notesIn = (store) => store.get('unsettled') ?? []

/** Adds or replaces the entry of a grant. @param {Store} store @param {Unsettled} note */
function saveEntry(store, note) {
  const others = notesIn(store).filter((other) => other.name !== note.name)
  store.set('unsettled', [...others, note])
}

/** @param {Store} store @param {string} name of the grant */
function removeEntry(store, name) {
  const others = notesIn(store).filter((other) => other.name !== name)
  if (others.length > 0) store.set('unsettled', others)
  else store.remove('unsettled')
}

/** @param {Grant} grant @returns {Unsettled} */
const noteOf = ({ name, content: { aud, grantee, iat, exp } }) => ({ name, provider: aud, company: grantee.id, iat, exp })

/** Records a grant that is about to be deposited. @param {Session} session @param {GrantRequest} request @param {Grant} grant */
export const noteYes = ({ store }, request, grant) =>
  saveEntry(store, { ...noteOf(grant), text: grant.text, request: keyOf(request) })

/** Removes the entry of a deposit that has succeeded, unless the grant is to be revoked. @param {Session} session @param {Grant} grant */
export function confirmYes(session, { name }) {
  if (!isEnding(session, name)) removeEntry(session.store, name)
}

/** Records that a request was declined: the grants of earlier, unanswered approvals are to be revoked. Returns whether there are any. @param {Store} store of her passport, whose wallet may be locked @param {GrantRequest} request */
export function noteNo(store, request) {
  const tries = notesIn(store).filter((note) => note.request === keyOf(request))
  for (const note of tries) saveEntry(store, { ...note, ending: true })
  return tries.length > 0
}

/** Whether the revocation of a grant is pending. @param {Session} session @param {string} name */
export const isEnding = ({ store }, name) => notesIn(store).some((note) => note.name === name && note.ending)

/** The pending revocations whose grants may still be live. @param {Session} session */
export const unconfirmedEnds = (session) => notesIn(session.store).filter(({ ending, absent }) => ending && !absent)

/** Revokes a grant. If that fails, the journal keeps it for `settle` to retry.
 * @param {Session} session @param {Permit} grant @param {GrantRequest} [request] the request that is being declined */
export async function takeBack(session, grant, request) {
  saveEntry(session.store, { ...noteOf(grant), ending: true, request: request ? keyOf(request) : undefined })
  await revoke(session, grant)
  removeEntry(session.store, grant.name)
}

/** Retries the pending revocations. It tries all, and then throws the first failure. @param {Session} session @param {(note: Unsettled) => boolean} [only] */
export async function settle(session, only = () => true) {
  for (const { name, exp } of notesIn(session.store)) if (exp <= session.now()) removeEntry(session.store, name)
  const due = notesIn(session.store).filter((note) => note.ending && only(note))
  const results = await Promise.allSettled(due.map((note) => settleOne(session, note)))
  const failure = results.find((result) => result.status === 'rejected')
  if (failure) throw failure.reason
}

/** @param {Session} session @param {Unsettled} note */
async function settleOne(session, note) {
  const recent = session.now() < note.iat + longestWay
  let here = await grantsAt(session, note.provider)
  if (note.text && recent && !here.some(({ name }) => name === note.name)) {
    await depositAgain(session, note.text) // a gate can revoke only a grant that it has
    here = await grantsAt(session, note.provider)
  }
  const elsewhere = note.request ? [] : (await allGrants(session)).grants // an interrupted move may have left a successor
  const grant = link([...elsewhere, ...here]).find(({ name }) => name === note.name)
  if (grant) await revoke(session, grant)

  const mayStillArrive = !grant && Boolean(note.request) && recent
  if (mayStillArrive) saveEntry(session.store, { ...note, absent: true })
  else removeEntry(session.store, note.name)
}
