// The short screen that signs her in at a company, with her wallet open or locked.
import { GrantRequest } from '../../../../../registry/client/js/index.js'
import { checkRequest } from '../model/answer.js'
import { signedIn, withoutConsent } from '../model/company-login.js'
import { usePasskey } from '../model/passkey.js'
import { actions, button } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { badge, list, note, page, row } from '../ui/parts.js'
import { enter, leaveFor, waitingRequest } from '../ui/router.js'
import { countryName, t } from '../ui/text.js'
import { openSession } from './sign-in.js'

/** @import { Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { Session } from '../model/session.js' */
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
 * @param {{ lead: string, signIn: Parameters<typeof button>[1], beside?: Child, below?: Child }} parts
 */
const screen = (request, company, { lead, signIn, beside, below }) =>
  page({ title: t('login.title', { company: company.record.name }), lead },
    companyRow(company),
    note(t('login.same')),
    actions(
      button(t('login.yes'), signIn, { kind: 'primary' }),
      beside,
      button(t('cancel'), () => leaveFor(request.denied()), { kind: 'quiet' })),
    below)

/**
 * For an open wallet.
 * @param {GrantRequest} request @param {Company} company @param {Grant | undefined} grant covers the request
 * @param {() => Promise<unknown>} signIn
 */
export const loginScreen = (request, company, grant, signIn) =>
  screen(request, company, { lead: t(grant ? 'login.covered' : 'login.alone'), signIn })

/**
 * For a locked wallet, if a valid request for a sign-in waits. One use of her passkey opens the wallet and signs. Only if
 * there is more to see or to decide does she get to the request's own screen, which also explains every fault.
 * @param {import('../model/host.js').Host} host @param {{ beside: Child, below: Child }} more
 */
export async function lockedLoginScreen(host, more) {
  let request, company
  try {
    request = GrantRequest.fromLink(waitingRequest())
    if (!request.signIn) return undefined
    company = await checkRequest(/** @type {Session} */ ({ host, now: () => Date.now() / 1000 }), request)
  } catch {
    return undefined
  }
  const signIn = async (/** @type {(text: string) => void} */ say) => {
    const device = await usePasskey()
    say(t('welcome.opening'))
    const session = await openSession(host, device)
    const atOnce = async () => {
      const found = session.state === 'active' && session.news.length === 0 && (await withoutConsent(session, request))
      return found && signedIn(session, request, await session.grantSigner(device), found.grant)
    }
    const address = await atOnce().catch(() => undefined)
    return address ? leaveFor(address) : enter(session)
  }
  return screen(request, company, { lead: t(request.signInAlone ? 'login.alone' : 'login.maybe'), signIn, ...more })
}
