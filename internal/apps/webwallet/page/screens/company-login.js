// The short screen that signs her in at a company, and what a request shows while her wallet is locked.
import { GrantRequest } from '../../../../../registry/client/js/index.js'
import { checkRequest } from '../model/answer.js'
import { keepKey, signedIn, withoutConsent } from '../model/company-login.js'
import { usePasskey } from '../model/passkey.js'
import { Store, tabDraft } from '../model/store.js'
import { actions, button } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { badge, list, note, page, row } from '../ui/parts.js'
import { enter, leaveFor, waitingRequest } from '../ui/router.js'
import { countryName, t } from '../ui/text.js'
import { localWarning, openSession } from './sign-in.js'

/** @import { Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { Child } from '../ui/dom.js' */

/** @typedef {Awaited<ReturnType<typeof checkRequest>>} Company */

/** Who asks, as the registry has it. @param {Company} company */
export const companyRow = ({ id, record: { name, domain } }) =>
  list(row({
    icon: 'building',
    title: name,
    detail: [h('div', null, domain),
      h('span', { class: 'marks' }, badge(t('request.accredited', { country: countryName(id.split(':')[2]) }), 'good'))],
  }))

/**
 * @param {GrantRequest} request @param {Company} company
 * @param {{ lead: string, go: Parameters<typeof button>[1], below?: Child }} parts
 */
const screen = (request, company, { lead, go, below }) =>
  page({ title: t(request.signIn ? 'login.title' : 'request.title', { company: company.record.name }), lead },
    companyRow(company),
    request.signIn && note(t('login.same')),
    actions(
      button(t(request.signIn ? 'login.yes' : 'welcome.open'), go, { kind: 'primary' }),
      // An earlier try may have said yes to this request, so only an open wallet can say no to it.
      request.signIn && button(t('cancel'), () => leaveFor(request.denied()), { kind: 'quiet' })),
    below)

/**
 * For an open wallet.
 * @param {GrantRequest} request @param {Company} company @param {Grant | undefined} grant covers the request
 * @param {() => Promise<unknown>} signIn
 */
export const loginScreen = (request, company, grant, signIn) =>
  screen(request, company, { lead: t(grant ? 'login.covered' : 'login.alone'), go: signIn })

/**
 * For the request that waits. One use of her passkey opens the wallet and signs: at once if there is nothing to decide, and
 * otherwise after her yes on the request's own screen. A browser that knows no passport gets the first yes.
 * @param {import('../ui/router.js').Context} context @param {Child} ways other ways to a passport
 */
export async function lockedScreen(context, ways) {
  const { host } = context
  let request, company
  try {
    request = GrantRequest.fromLink(waitingRequest())
    company = await checkRequest(host.visitor, request)
  } catch (error) {
    const home = button(t('request.home'), () => leaveFor('/'))
    return (await import('./request.js')).refusedScreen(host.visitor, error, request, home)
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
  const below = h('details', null, h('summary', null, t('login.other')), h('div', { class: 'stack' }, ways))
  const known = new Store('settings').get('passport') || waitingRequest().endsWith('&returning=1')
  if (!known || tabDraft.get(company.id)?.passport) {
    const open = button(t('welcome.open'), go, { kind: 'quiet' })
    return (await import('./first-yes.js')).firstYes(context, request, company, { open, ways: below })
  }
  const lead = t(request.signInAlone ? 'login.alone' : request.signIn ? 'login.maybe' : 'welcome.request')
  return screen(request, company, { lead, go, below: [below, !host.testOnly && localWarning(host)] })
}
