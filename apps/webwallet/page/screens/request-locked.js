// What a company's request shows while the holder's wallet is locked.
import { GrantRequest } from '../../../../registry/client/js/index.js'
import { checkRequest } from '../model/answer.js'
import { cacheKeys, findExistingConsent, signInRedirect } from '../model/company-login.js'
import { usePasskey } from '../model/passkey.js'
import { Store, tabDraft } from '../model/store.js'
import { actions, button, link } from '../ui/actions.js'
import { collapsible, stack } from '../ui/parts.js'
import { enterSession, leaveFor, pendingRequest } from '../ui/router.js'
import { t } from '../ui/text.js'
import { cancelRequest } from './consent-answer.js'
import { confirmationPage, refusedPage } from './consent.js'
import { firstYes } from './first-yes.js'
import { localhostWarning, openSession, recoveryLinks } from './sign-in.js'

/** @import { Host } from '../model/host.js' */
/** @import { Device } from '../model/passkey.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/**
 * Shows the pending request. One use of the passkey unlocks the wallet and signs: at once if there is nothing to
 * decide, and otherwise after Yes on the consent screen. A browser that knows no passport gets the sign-up form
 * instead.
 * @param {Context} context
 */
export default async function lockedScreen(context) {
  const { host } = context
  // The company appends "&returning=1" if this browser has signed in there before.
  const hasPassport = new Store('settings').get('passport') || pendingRequest().endsWith('&returning=1')
  host.prefetch('vocabulary.json')
  if (!hasPassport) host.prefetch('providers.json')

  let request, company
  try {
    request = GrantRequest.fromLink(pendingRequest())
    company = await checkRequest(host.visitor, request)
  } catch (error) {
    const home = button(t('request.home'), () => leaveFor('/'))
    return refusedPage(host.visitor, error, request, home)
  }

  /** @param {ShowProgress} showProgress */
  const unlock = (showProgress) => unlockAndAnswer(host, request, showProgress)
  const otherWays = collapsible(t('login.other'), stack(recoveryLinks(), actions(link(t('first.sheet'), '#/begin'))))
  // A draft that names a passport belongs to an interrupted sign-up, which is resumed.
  const needsSignUp = !hasPassport || Boolean(tabDraft.get(company.id)?.passport)
  if (needsSignUp) return firstYes(context, request, company, { unlock, otherWays })

  return confirmationPage(request, company, {
    lead: leadText(request),
    onContinue: unlock,
    onCancel: () => cancelRequest(host, request),
    footer: [otherWays, !host.testOnly && localhostWarning(host)],
  })
}

/** @param {GrantRequest} request */
function leadText(request) {
  if (request.signInAlone) return t('login.alone')
  return t(request.signIn ? 'login.maybe' : 'welcome.request')
}

/**
 * Unlocks the wallet. Returns to the company if no consent is needed, and otherwise shows the consent screen.
 * @param {Host} host
 * @param {GrantRequest} request
 * @param {ShowProgress} showProgress
 */
async function unlockAndAnswer(host, request, showProgress) {
  const device = await usePasskey()
  showProgress(t('welcome.opening'))
  const session = await openSession(host, device)
  tabDraft.clear()

  const returnUrl = await signInWithoutConsent(session, request, device).catch(() => undefined)
  if (returnUrl) return leaveFor(returnUrl)

  cacheKeys(session, request, device)
  return enterSession(session)
}

/**
 * Returns the URL that completes the sign-in, or undefined if the holder has to look at something first.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {Device} device
 */
async function signInWithoutConsent(session, request, device) {
  // `news` are changes of the passport that were made elsewhere, and that the holder has not confirmed.
  if (session.state !== 'active' || session.news.length > 0) return undefined
  const existingConsent = await findExistingConsent(session, request)
  if (!existingConsent) return undefined

  const signer = await session.grantSigner(device)
  return signInRedirect(session, request, signer, existingConsent.grant)
}
