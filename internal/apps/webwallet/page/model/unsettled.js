// Grants whose deposit or end has no receipt yet. Each act is noted before it is sent, so a lost answer loses no decision.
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
 * @property {string} [request] the key of the request that she was answering
 * @property {string} [text] the grant, if its deposit has had no answer
 * @property {boolean} [ending] she has decided that it ends
 * @property {boolean} [absent] the vault does not have it and has not taken it again, but the deposit may still be on its way
 */

/** Names a request in this browser's notes, by a part of its signature. @param {GrantRequest} request */
export const keyOf = (request) => request.text.slice(-22)

/** @param {Store} store @returns {Unsettled[]} */
const notesIn = (store) => store.get('unsettled') ?? []

/** @param {Store} store @param {string} name @param {Unsettled} [note] none forgets the grant */
function write(store, name, note) {
  const all = [...notesIn(store).filter((other) => other.name !== name), ...(note ? [note] : [])]
  if (all.length > 0) store.set('unsettled', all)
  else store.remove('unsettled')
}

/** @param {Grant} grant @returns {Unsettled} */
const noteOf = ({ name, content: { aud, grantee, iat, exp } }) => ({ name, provider: aud, company: grantee.id, iat, exp })

/** Notes a grant that is about to be deposited. @param {Session} session @param {GrantRequest} request @param {Grant} grant */
export const noteYes = ({ store }, request, grant) =>
  write(store, grant.name, { ...noteOf(grant), text: grant.text, request: keyOf(request) })

/** Forgets a deposit, since she goes on with its grant. @param {Session} session @param {Grant} grant */
export function confirmYes(session, { name }) {
  if (!isEnding(session, name)) write(session.store, name)
}

/** Notes that the grants of her unanswered tries of a request are to end, and returns whether there are any.
 * @param {Store} store of her passport, whose wallet may be locked @param {GrantRequest} request */
export function noteNo(store, request) {
  const tries = notesIn(store).filter((note) => note.request === keyOf(request))
  for (const note of tries) write(store, note.name, { ...note, ending: true })
  return tries.length > 0
}

/** Whether she has decided to end a grant, and has no receipt for that. @param {Session} session @param {string} name */
export const isEnding = ({ store }, name) => notesIn(store).some((note) => note.name === name && note.ending)

/** The grants that she has ended, and that may still be alive. @param {Session} session */
export const unconfirmedEnds = (session) => notesIn(session.store).filter(({ ending, absent }) => ending && !absent)

/** As revoke. If that fails, settle goes on with it.
 * @param {Session} session @param {Permit} grant @param {GrantRequest} [request] the one to which she says no */
export async function takeBack(session, grant, request) {
  write(session.store, grant.name, { ...noteOf(grant), ending: true, request: request && keyOf(request) })
  await revoke(session, grant)
  write(session.store, grant.name)
}

/** Ends the grants that are to end. It tries all, and then throws the first failure.
 * @param {Session} session @param {(note: Unsettled) => boolean} [only] */
export async function settle(session, only = () => true) {
  for (const { name, exp } of notesIn(session.store)) if (exp <= session.now()) write(session.store, name)
  const due = notesIn(session.store).filter((note) => note.ending && only(note))
  for (const result of await Promise.allSettled(due.map((note) => settleOne(session, note))))
    if (result.status === 'rejected') throw result.reason
}

/** @param {Session} session @param {Unsettled} note */
async function settleOne(session, note) {
  const recent = session.now() < note.iat + longestWay
  let here = await grantsAt(session, note.provider)
  if (note.text && recent && !here.some(({ name }) => name === note.name)) {
    await depositAgain(session, note.text)
    here = await grantsAt(session, note.provider)
  }
  const elsewhere = note.request ? [] : (await allGrants(session)).grants // an interrupted move may have left a successor
  const grant = link([...elsewhere, ...here]).find(({ name }) => name === note.name)
  if (grant) await revoke(session, grant)
  const mayCome = !grant && note.request && recent
  write(session.store, note.name, mayCome ? { ...note, absent: true } : undefined)
}
