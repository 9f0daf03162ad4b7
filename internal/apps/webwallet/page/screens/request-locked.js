// What a request shows while her wallet is locked.
import { GrantRequest } from '../../../../../registry/client/js/index.js'
import { checkRequest } from '../model/answer.js'
import { keepKey, signedIn, withoutConsent } from '../model/company-login.js'
import { usePasskey } from '../model/passkey.js'
import { Store, tabDraft } from '../model/store.js'
import { actions, button, link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { enter, leaveFor, waitingRequest } from '../ui/router.js'
import { t } from '../ui/text.js'
import { cancel, refusedScreen, shortScreen } from './consent.js'
import { firstYes } from './first-yes.js'
import { localWarning, openSession, waysWithSheet } from './sign-in.js'

/**
 * For the request that waits. One use of her passkey opens the wallet and signs: at once if there is nothing to decide, and
 * otherwise after her yes on the request's own screen. A browser that knows no passport gets the first yes.
 * @param {import('../ui/router.js').Context} context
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
  const go = async (/** @type {(text: string) => void} */ say) => {
    const device = await usePasskey()
    say(t('welcome.opening'))
    const session = await openSession(host, device)
    tabDraft.clear()
    const atOnce = async () => {
      const found = session.state === 'active' && session.news.length === 0 && (await withoutConsent(session, request))
      return found && signedIn(session, request, await session.grantSigner(device), found.grant)
    }
    const address = await atOnce().catch(() => undefined)
    if (address) return leaveFor(address)
    keepKey(session, request, device)
    return enter(session)
  }
  const ways = [waysWithSheet(), actions(link(t('first.sheet'), '#/begin'))]
  const below = h('details', null, h('summary', null, t('login.other')), h('div', { class: 'stack' }, ways))
  if (!known || tabDraft.get(company.id)?.passport) return firstYes(context, request, company, { open: go, ways: below })
  const lead = t(request.signInAlone ? 'login.alone' : request.signIn ? 'login.maybe' : 'welcome.request')
  const no = () => cancel(host, request)
  return shortScreen(request, company, { lead, go, no, below: [below, !host.testOnly && localWarning(host)] })
}
