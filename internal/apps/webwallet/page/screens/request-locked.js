// What a request shows while the holder's wallet is locked.
import { GrantRequest } from '../../../../../registry/client/js/index.js'
import { checkRequest } from '../model/answer.js'
import { keepKey, signedIn, withoutConsent } from '../model/company-login.js'
import { usePasskey } from '../model/passkey.js'
import { Store, tabDraft } from '../model/store.js'
import { actions, button, link } from '../ui/actions.js'
import { collapsible, stack } from '../ui/parts.js'
import { enter, leaveFor, waitingRequest } from '../ui/router.js'
import { t } from '../ui/text.js'
import { cancel } from './consent-answer.js'
import { refusedScreen, shortScreen } from './consent.js'
import { firstYes } from './first-yes.js'
import { localWarning, openSession, waysWithSheet } from './sign-in.js'

/** @import { Host } from '../model/host.js' */
/** @import { Device } from '../model/passkey.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Say } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/**
 * Shows the pending request. One use of the passkey unlocks the wallet and signs: at once if there is nothing to
 * decide, and otherwise after Yes on the consent screen. A browser that knows no passport gets the sign-up form
 * instead.
 * @param {Context} context
 */
export default async function lockedScreen(context) {
  const { host } = context
  const known = new Store('settings').get('passport') || waitingRequest().endsWith('&returning=1')
  host.prefetch('vocabulary.json')
  if (!known) host.prefetch('providers.json')

  let request, company
  try {
    request = GrantRequest.fromLink(waitingRequest())
    company = await checkRequest(host.visitor, request)
  } catch (error) {
    const home = button(t('request.home'), () => leaveFor('/'))
    return refusedScreen(host.visitor, error, request, home)
  }
/** @param {Say} say */
const unlock = (say) => unlockAndAnswer(host, request, say)
const otherWays = collapsible(t('login.other'), stack(waysWithSheet(), actions(link(t('first.sheet'), '#/begin'))))
const needsSignUp = !known || Boolean(tabDraft.get(company.id)?.passport)
if (needsSignUp) return firstYes(context, request, company, { unlock, otherWays })
return shortScreen(request, company, { lead: leadText(request), onContinue: unlock, onCancel: () => cancel(host, request), footer: [otherWays, !host.testOnly && localWarning(host)] })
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
 * @param {Say} say
 */
async function unlockAndAnswer(host, request, say) {
    const device = await usePasskey()
    say(t('welcome.opening'))
    const session = await openSession(host, device)
    tabDraft.clear()

const returnUrl = await signInWithoutConsent(session, request, device).catch(() => undefined)
if (returnUrl) return leaveFor(returnUrl)

    keepKey(session, request, device)
    return enter(session)
  }

/**
 * Returns the URL that completes the sign-in, or undefined if the holder has to look at something first.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {Device} device
 */
async function signInWithoutConsent(session, request, device) {
if (session.state !== 'active' || session.news.length > 0) return undefined
const covered = await withoutConsent(session, request)
if (!covered) return undefined

const signer = await session.grantSigner(device)
return signedIn(session, request, signer, covered.grant)
}
