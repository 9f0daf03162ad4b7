// The way to an attestor's login and back. The page is left on the way, so the browser keeps each login that she has begun.
import { Attestor, readAttestation } from '../../../../../registry/client/js/index.js'
import { inLinkWords, keepLink } from './links.js'
import { currentParty } from './parties.js'
import { Problem } from './problem.js'

/** @import { Login } from '../../../../../registry/client/js/attestor.js' */
/** @import { Home } from './links.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} Begun
 * @property {Login} login
 * @property {number} time
 * @property {Home} [home]
 * @property {string} [next] the route at which she goes on, such as a company's request
 * @property {string} [attestation] from when the attestor has sent it until her vault has it
 * @property {string} [file] after that
 */

const task = 'identity-login'
const kept = 86400 // seconds

/** @param {Session} session @returns {Begun[]} */
const all = (session) =>
  (session.store.get('logins') ?? []).filter((/** @type {Begun} */ b) => b.attestation || b.time > session.now() - kept)

/** @param {Session} session @param {Begun} begun */
function note(session, begun) {
  const logins = [...all(session).filter((b) => b.login.state !== begun.login.state), begun].slice(-10)
  session.store.set('logins', logins)
  if (logins.some((b) => b.attestation)) session.steps.begin(task)
  else session.steps.end(task)
}

/** @param {Session} session @param {string} id */
const attestorOf = async (session, id) =>
  Attestor.discover(await currentParty(session, id), { now: () => session.now(), patience: 15_000 }).catch(inLinkWords)

/**
 * Returns the address of the login. Only the attestor that she has chosen is asked.
 * @param {Session} session
 * @param {Pick<Login, 'attestor' | 'kind'> & Pick<Begun, 'home' | 'next'>} wanted
 */
export async function beginLogin(session, { attestor, kind, home, next }) {
  const redirect = `${location.origin}/`
  const found = await attestorOf(session, attestor)
  const { login, url } = await found.begin({ passport: session.id, kind, redirect }).catch(inLinkWords)
  note(session, { login, time: session.now(), home, next })
  return url
}

/** The login that an answer belongs to; without a state, one whose attestation is not in her vault yet.
 * @param {Session} session @param {URLSearchParams} answer */
export const begunFor = (session, answer) =>
  all(session).find((b) => (answer.has('state') ? b.login.state === answer.get('state') : b.attestation))

/** Gets the attestation, keeps it, and returns its file. It can be repeated.
 * @param {Session} session @param {URLSearchParams} answer */
export const finishLogin = (session, answer) =>
  navigator.locks.request(`${session.id}/${task}`, async () => {
    const begun = begunFor(session, answer)
    if (!begun) throw new Problem('error.link.foreign-login')
    if (begun.file) return begun.file
    if (!begun.attestation) {
      const attestor = await attestorOf(session, begun.login.attestor)
      begun.attestation = (await attestor.finish(begun.login, answer, session.authSigner()).catch(inLinkWords)).text
      note(session, begun)
    }
    try {
      begun.file = await keepLink(session, await readAttestation(begun.attestation), begun.home)
    } catch (error) {
      const useless = error instanceof Problem && /^error\.link\.(not-yours|false-link|link-expired|older)$/.test(error.key)
      if (useless) forgetAttestation(session, begun)
      throw error
    }
    forgetAttestation(session, begun)
    return begun.file
  })

/** Has the browser forget the attestation of a login. @param {Session} session @param {Begun} begun */
export const forgetAttestation = (session, begun) => note(session, { ...begun, attestation: undefined })
