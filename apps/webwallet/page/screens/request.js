// The screen of a company's request for data or for a sign-in, in an unlocked wallet. The request is verified before
// any of it is shown, and before the holder is redirected anywhere.
import { GrantRequest } from '../../../../registry/client/js/index.js'
import { checkRequest, findEarlierApproval } from '../model/answer.js'
import { findWiderGrants, grantsOfCompany } from '../model/companies.js'
import { findExistingConsent, hasCachedKeys, signerFor, signInRedirect } from '../model/company-login.js'
import { Decision } from '../model/decision.js'
import { linkStrand } from '../model/links.js'
import { tabDraft } from '../model/store.js'
import { actions, button, link } from '../ui/actions.js'
import { confirm } from '../ui/dialog.js'
import { h, replace } from '../ui/dom.js'
import { grantSummary } from '../ui/grants.js'
import { note, notice, paragraph, stack } from '../ui/parts.js'
import { leaveFor, redraw, whenShown } from '../ui/router.js'
import { t } from '../ui/text.js'
import { approveRequest, cancelRequest, declineRequest, rethrowAsProblem } from './consent-answer.js'
import {
  alreadyAnsweredPage,
  confirmationPage,
  consentPage,
  daysChoice,
  decisionForm,
  noSheetWarning,
  refusedPage,
} from './consent.js'
import { folderChoices } from './folder-choices.js'
import { linkChoices } from './link-choices.js'

/** @import { Grant } from '../../../../registry/client/js/grants.js' */
/** @import { VerifiedGrant } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Child } from '../ui/dom.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function requestScreen({ session, host, signal }) {
  tabDraft.clear()
  host.prefetch('vocabulary.json')

  let request, company
  try {
    request = GrantRequest.fromLink(location.hash)
    company = await checkRequest(session, request)
  } catch (error) {
    return refusedPage(session, error, request, link(t('request.home'), '#/data'))
  }

  const { name } = company.record
  // A sign-in skips the consent form if it asks for no data, or if an existing grant covers it.
  const existingConsent = await findExistingConsent(session, request)
  if (existingConsent) {
    return confirmationPage(request, company, {
      lead: t(existingConsent.grant ? 'login.covered' : 'login.alone'),
      onContinue: () => signIn(session, request, existingConsent.grant),
      onCancel: () => cancelRequest(host, request, session),
    })
  }

  const earlierGrant = request.signIn ? undefined : await findEarlierApproval(session, request)
  if (earlierGrant) return alreadyAnsweredPage(request, name, earlierGrant)

  const decision = new Decision(request)
  const answer = await answerForm(session, request, name, decision, signal)

  return consentPage(host, request, company, decision, (furtherTerms) => [
    existingGrantsNotice(session, request, name, signal),
    furtherTerms,
    answer,
  ])
}

/**
 * A notice for a request, which says what its company has already. It is hidden until the holder's vaults have
 * answered.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {string} company its name
 * @param {AbortSignal} signal
 */
function existingGrantsNotice(session, request, company, signal) {
  const element = h('div', { role: 'status', hidden: true })

  async function load() {
    const { open } = await grantsOfCompany(session, request.company)
    if (open.length === 0) return
    const heading = paragraph(h('strong', null, t('company.has', { company })))
    replace(element, notice('info', heading, await grantSummary(session, open)))
    element.hidden = false
  }

  whenShown(signal, () => load().catch(() => {})) // a failing vault is reported when the request is answered
  return element
}

/**
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {Grant} [grant]
 */
async function signIn(session, request, grant) {
  const signer = await signerFor(session, request)
  leaveFor(await signInRedirect(session, request, signer, grant).catch(rethrowAsProblem))
}

/**
 * The form in which the holder chooses identity links, folders and duration, and says Yes or No.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {string} company
 * @param {Decision} decision
 * @param {AbortSignal} signal
 */
export async function answerForm(session, request, company, decision, signal) {
  const [links, folders] = await Promise.all([
    linkChoices(session, decision),
    request.permission.class.length > 0 ? folderChoices(session, request, decision, signal) : undefined,
  ])
  const onNo = () => declineRequest(session, request, decision)

  /**
   * Stands in for the form when the request cannot be approved: the reason, a remedy, and No.
   * @param {Child} why
   * @param {Child} remedy
   * @returns {HTMLElement}
   */
  const declineOnlyForm = (why, remedy) =>
    h(
      'div',
      { class: 'answer stack' },
      h('h2', null, t('request.answer')),
      why,
      h('div', { class: 'decision' }, actions(remedy, button(t('request.no'), onNo, { kind: 'primary' }))),
    )

  if (links.missing) return declineOnlyForm(links.element, links.missing)
  if (folders?.unavailable) return declineOnlyForm(folders.unavailable, button(t('again'), redraw))

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  const onYes = async (data, showProgress) => {
    const { days, since, claims } = decision.chosen
    const choice = { days, since, links: links.chosen() }
    // Without folders, only identity links are shared, and the grant goes to the vault (provider) that holds them.
    const selection = await folders?.chosen(data)
    const { provider = linkStrand(session)?.provider, paths = [], makeStrands } = selection ?? {}

    // The new grant replaces any that give the company more.
    const wider = provider ? await findWiderGrants(session, request, provider, { paths, since, days, claims }) : []
    if (wider.length > 0) {
      const confirmed = await confirmNarrowing(session, company, wider)
      if (!confirmed) return
    }

    const signer = await signerFor(session, request)
    showProgress(t('request.sending'))
    const strands = (await makeStrands?.()) ?? []
    await approveRequest(session, request, company, decision, { ...choice, signer, strands, wider })
  }

  // The collapsed choices start open if the holder already shares less than was requested.
  const isNarrowed = decision.chosen.days < request.days || Object.values(decision.chosen.folders).includes(false)
  const limits = folders?.collapsed
    ? h(
        'details',
        { open: isNarrowed },
        h('summary', null, t('request.less')),
        stack(folders.collapsed, daysChoice(decision)),
      )
    : daysChoice(decision)

  // The screen that unlocked the wallet for a sign-in has shown the note already.
  const noteWasShown = request.signIn && hasCachedKeys(session, request)

  return decisionForm(
    t('request.yes'),
    onYes,
    onNo,
    !folders?.collapsed && h('h2', null, t('request.answer')),
    links.element,
    folders?.element,
    limits,
    !noteWasShown && note(t(request.signIn ? 'login.note' : 'request.note')),
    noSheetWarning(session),
  )
}

/**
 * Lists the wider grants that approval would revoke, and asks whether to go on.
 * @param {Session} session
 * @param {string} company
 * @param {VerifiedGrant[]} wider
 */
async function confirmNarrowing(session, company, wider) {
  return confirm({
    title: t('company.narrower'),
    body: [paragraph(t('company.narrower.body', { company })), await grantSummary(session, wider)],
    yes: t('company.narrower.yes'),
  })
}
