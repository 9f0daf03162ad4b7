// Sends the holder's answer to a company's request, and leads back to the company.
// A request asks for a grant, for a sign-in (`signIn`), or for both. With `signInAlone`, it needs no grant. A Decision
// holds the choices that the holder has made in the consent form.
import { findEarlierApproval, grantRequest } from '../model/answer.js'
import { signInRedirect } from '../model/company-login.js'
import { usePasskey } from '../model/passkey.js'
import { Problem } from '../model/problem.js'
import { Store } from '../model/store.js'
import { recordRefusal, requestKey, retryRevocations, revokeWithRetry } from '../model/unsettled.js'
import { explain } from '../ui/errors.js'
import { leaveFor, redraw, show } from '../ui/router.js'
import { alreadyAnsweredPage, isInvalidRequest } from './consent.js'
import { openSession } from './sign-in.js'

/** @import { GrantRequest } from '../../../../registry/client/js/index.js' */
/** @import { Decision } from '../model/decision.js' */
/** @import { Host } from '../model/host.js' */
/** @import { Session } from '../model/session.js' */

/**
 * For each decision, the choices (as JSON) with which approval has been attempted.
 * @type {WeakMap<Decision, Set<string>>}
 */
const attempts = new WeakMap()

/**
 * Issues the grant and returns to the company. If an earlier attempt has issued it, perhaps with other choices, a page
 * says so first.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {string} companyName
 * @param {Decision} decision
 * @param {Parameters<typeof grantRequest>[2]} choice the decision as it was when Yes was pressed
 */
export async function approveRequest(session, request, companyName, decision, choice) {
  const attemptedChoices = attempts.get(decision) ?? new Set()
  attemptedChoices.add(JSON.stringify(decision.chosen))
  attempts.set(decision, attemptedChoices)

  const { grant, earlier: previousGrant } = request.signInAlone
    ? {}
    : await grantRequest(session, request, choice).catch(rethrowAsProblem)
  let returnUrl
  if (request.signIn || !grant) {
    returnUrl = await signInRedirect(session, request, choice.signer, grant).catch(rethrowAsProblem)
  } else {
    returnUrl = request.approved(grant)
  }

  decision.forget()

  const choicesMayDiffer = !request.signIn || attemptedChoices.size > 1
  if (previousGrant && choicesMayDiffer) show(alreadyAnsweredPage(request, companyName, previousGrant, returnUrl))
  else leaveFor(returnUrl)
}

/**
 * Denies a request. A grant from an earlier approval of it is revoked first.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {Decision} decision
 */
export async function declineRequest(session, request, decision) {
  await revokeUnconfirmedGrants(session.host, request, session)
  const earlierGrant = await findEarlierApproval(session, request)
  if (earlierGrant) await revokeWithRetry(session, earlierGrant, request)

  decision.forget()
  return leaveFor(request.denied())
}

/**
 * Denies a request while the wallet is locked, or when there was nothing to choose.
 * @param {Host} host
 * @param {GrantRequest} request
 * @param {Session} [session]
 */
export async function cancelRequest(host, request, session) {
  await revokeUnconfirmedGrants(host, request, session)
  return leaveFor(request.denied())
}

/**
 * Revokes the grants of attempts whose response was lost. If there are any, a locked wallet is unlocked.
 * @param {Host} host
 * @param {GrantRequest} request
 * @param {Session} [session]
 */
async function revokeUnconfirmedGrants(host, request, session) {
  const store = session?.store ?? new Store(new Store('settings').get('passport'))
  const hasUnconfirmed = recordRefusal(store, request)
  if (!hasUnconfirmed) return

  try {
    session ??= await openSession(host, await usePasskey())
    await retryRevocations(session, (attempt) => attempt.request === requestKey(request))
  } catch (cause) {
    throw new Problem('error.request.unsettled', { why: explain(cause) }, { cause })
  }
}

/**
 * Rethrows an error, as a Problem if the request is invalid. If it expired while on screen, the screen is redrawn to
 * say so.
 * @param {unknown} error
 * @returns {never}
 */
export function rethrowAsProblem(error) {
  if (!isInvalidRequest(error)) throw error
  if (error.reason === 'expired' && !location.hash.startsWith('#/offers')) redraw()

  const reason = error.reason === 'too-large' ? 'tooMuch' : error.reason
  throw new Problem(`error.request.${reason}`)
}
