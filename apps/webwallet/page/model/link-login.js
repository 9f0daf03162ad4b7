// The login at an attestor, which confirms the holder's identity. It redirects away from the page, so each pending
// login is stored in the browser.
import { Attestor, readAttestation } from '../../../../registry/client/js/index.js'
import { storeLink, throwLinkProblem } from './links.js'
import { currentParty } from './parties.js'
import { Problem } from './problem.js'

/** @import { Login } from '../../../../registry/client/js/attestor.js' */
/** @import { Home } from './links.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} PendingLogin
 * @property {Login} login
 * @property {number} time
 * @property {Home} [home]
 * @property {string} [next] the route to open afterwards, such as a company's request
 * @property {string} [attestation] set from when the attestor has sent it until the vault has it
 * @property {string} [file] the attestation's file in the vault
 */

const taskName = 'identity-login'
const maxAgeSeconds = 86400
const maxLogins = 10

/**
 * The stored logins that are recent, or still hold an attestation.
 * @param {Session} session
 */
function loadLogins(session) {
  /** @type {PendingLogin[]} */
  const logins = session.store.get('logins') ?? []
  return logins.filter(({ attestation, time }) => attestation || time > session.now() - maxAgeSeconds)
}

/**
 * @param {Session} session
 * @param {PendingLogin} pending
 */
function saveLogin(session, pending) {
  const others = loadLogins(session).filter(({ login }) => login.state !== pending.login.state)
  const logins = [...others, pending].slice(-maxLogins)
  session.store.set('logins', logins)

  if (logins.some(({ attestation }) => attestation)) session.steps.begin(taskName)
  else session.steps.end(taskName)
}

/**
 * @param {Session} session
 * @param {string} id
 */
async function attestorOf(session, id) {
  const party = await currentParty(session, id)
  return Attestor.discover(party, { now: () => session.now(), patience: 15_000 }).catch(throwLinkProblem)
}

/**
 * Starts a login, and returns the URL to redirect to. Only the chosen attestor is contacted.
 * @param {Session} session
 * @param {Pick<Login, 'attestor' | 'kind'> & Pick<PendingLogin, 'home' | 'next'>} wanted
 */
export async function beginLogin(session, { attestor, kind, home, next }) {
  const redirect = `${location.origin}/`
  const client = await attestorOf(session, attestor)
  const { login, url } = await client.begin({ passport: session.id, kind, redirect }).catch(throwLinkProblem)
  saveLogin(session, { login, time: session.now(), home, next })
  return url
}

/**
 * Finds the login that an attestor's answer belongs to. If the answer has no state, it finds one whose attestation is
 * not in the vault yet.
 * @param {Session} session
 * @param {URLSearchParams} answer
 */
export function findPendingLogin(session, answer) {
  const logins = loadLogins(session)
  if (answer.has('state')) return logins.find(({ login }) => login.state === answer.get('state'))
  return logins.find(({ attestation }) => attestation)
}

/**
 * Fetches the attestation, stores it in the vault, and returns the name of its file. It is safe to retry.
 * @param {Session} session
 * @param {URLSearchParams} answer
 */
export const finishLogin = (session, answer) =>
  navigator.locks.request(`${session.id}/${taskName}`, async () => {
    const pending = findPendingLogin(session, answer)
    if (!pending) throw new Problem('error.link.foreign-login')
    if (pending.file) return pending.file

    if (!pending.attestation) {
      const attestor = await attestorOf(session, pending.login.attestor)
      const attestation = await attestor.finish(pending.login, answer, session.authSigner()).catch(throwLinkProblem)
      pending.attestation = attestation.text
      saveLogin(session, pending)
    }

    try {
      const attestation = await readAttestation(pending.attestation)
      pending.file = await storeLink(session, attestation, pending.home)
    } catch (error) {
      const isPermanent =
        error instanceof Problem && /^error\.link\.(not-yours|false-link|link-expired|older)$/.test(error.key)
      if (isPermanent) forgetAttestation(session, pending)
      throw error
    }

    forgetAttestation(session, pending)
    return pending.file
  })

/**
 * Removes the attestation of a login from the browser's storage.
 * @param {Session} session
 * @param {PendingLogin} pending
 */
export const forgetAttestation = (session, pending) => saveLogin(session, { ...pending, attestation: undefined })
