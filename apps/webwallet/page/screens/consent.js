// The pages and controls that ask for consent to a company's request, in a locked or an open wallet. consent-answer.js
// sends the answer.
// A Decision holds the holder's choices. Its method `follow` runs a function at once, and again after each change.
import { Refusal } from '../../../../registry/client/js/index.js'
import { lookUpParty } from '../model/parties.js'
import { actions, button, form, link } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { alertBox, badge, field, list, note, notice, page, row, select } from '../ui/parts.js'
import { leaveFor, redraw } from '../ui/router.js'
import { furtherTerms, mainTerms, terms } from '../ui/terms.js'
import { countryName, hasText, t } from '../ui/text.js'
import { days, kindName, linkName, listOf, slugOf } from '../ui/words.js'

/** @import { Grant } from '../../../../registry/client/js/grants.js' */
/** @import { GrantRequest } from '../../../../registry/client/js/index.js' */
/** @import { Decision } from '../model/decision.js' */
/** @import { Host } from '../model/host.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Child } from '../ui/dom.js' */

/** @typedef {Awaited<ReturnType<typeof import('../model/answer.js').checkRequest>>} Company */

/** The durations, in days, to which the holder can shorten a grant. */
const shorterDurations = [365, 180, 90, 30, 7, 1]

/** @param {string} id the company's DID */
export function accreditedBadge(id) {
  const country = countryName(id.split(':')[2])
  return badge(t('request.accredited', { country }), 'good')
}

/**
 * Who asks, as the registry has it.
 * @param {Company} company
 */
function companyRow({ id, record: { name, domain } }) {
  return list(
    row({
      icon: 'building',
      title: name,
      detail: [h('div', null, domain), h('span', { class: 'marks' }, accreditedBadge(id))],
    }),
  )
}

/**
 * The page for a request that leaves nothing to choose, such as a plain sign-in.
 * @param {GrantRequest} request
 * @param {Company} company
 * @param {object} options
 * @param {string} options.lead
 * @param {(showProgress: ShowProgress) => unknown} options.onContinue
 * @param {() => unknown} options.onCancel
 * @param {Child} [options.footer]
 */
export function confirmationPage(request, company, { lead, onContinue, onCancel, footer }) {
  const title = t(request.signIn ? 'login.title' : 'request.title', { company: company.record.name })
  return page(
    { title, lead },
    companyRow(company),
    request.signIn && note(t('login.same')),
    actions(
      button(t(request.signIn ? 'login.yes' : 'welcome.open'), onContinue, { kind: 'primary' }),
      // Other requests get no Cancel: only an open wallet can tell whether an earlier attempt approved them.
      request.signIn && button(t('cancel'), onCancel, { kind: 'quiet' }),
    ),
    footer,
  )
}

/**
 * Says why a request is not shown. Only an expired request names its company, because its signature has been checked.
 * @param {Session} session
 * @param {unknown} error from fromLink or checkRequest
 * @param {GrantRequest | undefined} request
 * @param {Child} homeLink
 */
export async function refusedPage(session, error, request, homeLink) {
  if (!isInvalidRequest(error)) {
    const retry = button(t('again'), redraw, { kind: 'primary' })
    return page({ title: t('failed') }, alertBox(explain(error)), actions(retry, homeLink))
  }

  const sender = error.reason === 'expired' && request ? await lookUpParty(session, request.company) : undefined
  const { name: company, domain } = sender?.record ?? {}
  if (!domain) {
    const reason = alertBox(t(`error.request.${error.reason}`))
    return page({ title: t('request.refused') }, reason, note(t('request.refused.note')), actions(homeLink))
  }

  const scheme = domain.startsWith('localhost:') ? 'http' : 'https'
  const returnToCompany = () => leaveFor(`${scheme}://${domain}/`)
  return page(
    { title: t('request.expired', { company }), lead: t('request.expired.lead', { domain }) },
    actions(button(t('request.return', { company }), returnToCompany, { kind: 'primary' }), homeLink),
  )
}

/**
 * Shows who asks for what, with the main terms first. Allow and Decline stay in view, but never cover the main terms.
 * @param {Host} host
 * @param {GrantRequest} request
 * @param {Company} company
 * @param {Decision} decision
 * @param {(further: Child) => Child} renderAnswer gives the rest of the screen, which must have the further terms
 * @param {HTMLElement | HTMLElement[]} [prompt] offers to use an existing passport. Below the terms, the buttons would
 *   hide it
 */
export async function consentPage(host, request, company, decision, renderAnswer, prompt) {
  const { name } = company.record
  if (request.signInAlone) {
    const rest = h('div', { class: 'asking' }, prompt, renderAnswer(undefined))
    return page({ title: t('login.title', { company: name }) }, companyRow(company), rest)
  }

  const { classes } = await host.file('vocabulary.json')
  const termsContext = () => ({ company: name, classes, howLong: chosenDuration(decision) })
  const mainTermsCard = h('div', { class: 'card main-terms' })
  decision.follow(() => replace(mainTermsCard, mainTerms(decision.permission, termsContext())))

  const screen = page(
    { title: t('request.title', { company: name }) },
    h('div', { class: 'marks' }, h('strong', null, company.record.domain), accreditedBadge(company.id)),
    request.links.length > 0 && h('p', { class: 'value' }, linksAsked(request)),
    prompt,
    mainTermsCard,
    h('div', { class: 'asking' }, renderAnswer(furtherTerms(decision.permission, termsContext()))),
  )

  screen.classList.add('consent')
  return screen
}

/** @param {Decision} decision */
const chosenDuration = (decision) => t('request.long', { days: days(decision.chosen.days) })

/**
 * All terms of a request. The first section, which the vault enforces, is redrawn when the holder's choices change.
 * @param {Decision} decision
 * @param {string} company
 * @param {Parameters<typeof terms>[1]['classes']} classes
 */
export function chosenTerms(decision, company, classes) {
  const draw = () => terms(decision.permission, { company, classes, howLong: chosenDuration(decision) })
  const sections = draw()
  decision.follow(() => replace(sections[0], [...draw()[0].children]))
  return sections
}

/**
 * Warns a holder who has no recovery sheet. Its link leads to adding one, and then back to this screen.
 * @param {Session} session
 */
export function noSheetWarning(session) {
  if (session.hasSheet) return undefined
  if (session.sheetTaken) {
    return notice('danger', t('addSheet.taken'), ' ', h('a', { href: '#/recover' }, t('recover.title')))
  }

  const href = `#/add-sheet/${encodeURIComponent(location.hash)}`
  return note(t('addSheet.risk'), ' ', h('a', { href }, t('addSheet.title')))
}

/**
 * A sentence that names the identity links that a request asks for, if any.
 * @param {GrantRequest} grantRequest
 */
export function linksAsked({ links }) {
  if (links.length === 0) return undefined
  return t('request.links', { kinds: listOf(links.map(({ kind }) => linkName(kind))) })
}

/**
 * Whether an error means that the request itself is invalid, rather than that a server failed.
 * @param {unknown} error
 * @returns {error is Refusal}
 */
export const isInvalidRequest = (error) =>
  error instanceof Refusal && !error.status && hasText(`error.request.${error.reason}`)

/**
 * The field in which the holder shortens the grant.
 * @param {Decision} decision
 */
export function daysChoice(decision) {
  const requested = decision.request.days
  const durations = [requested, ...shorterDurations.filter((count) => count < requested)]
  const options = durations.map((count) => ({ value: String(count), label: days(count) }))
  const control = select(options, {
    value: String(decision.chosen.days),
    onchange: ({ target }) => decision.change({ days: Number(target.value) }),
  })
  return field({ label: t('request.days') }, control)
}

/**
 * A form that ends with Allow and Decline, which look alike. Progress and errors stand with them.
 * @param {string} text of Allow
 * @param {Parameters<typeof form>[1]} onYes
 * @param {() => unknown} onNo
 * @param {Child[]} children
 */
export function decisionForm(text, onYes, onNo, ...children) {
  const element = form({ text, beside: [button(t('request.no'), onNo, { kind: 'primary' })] }, onYes, children)
  element.classList.add('answer')
  // Move the buttons, which are the form's last child, into the bar that stays in view.
  element.append(h('div', { class: 'decision' }, element.lastElementChild))
  element.addEventListener('keydown', (event) => focusNextOnEnter(element, event))
  return element
}

/**
 * Makes Enter in a field go on to the next field, or to Allow. By default it would submit the form, and so approve the
 * request before the holder has finished.
 * @param {HTMLElement} element the form
 * @param {KeyboardEvent} event
 */
function focusNextOnEnter(element, event) {
  const { key, target, isComposing } = event
  if (key !== 'Enter' || isComposing) return
  if (!(target instanceof HTMLInputElement) || target.type === 'file') return
  event.preventDefault()

  /** @type {NodeListOf<HTMLElement>} */
  const controls = element.querySelectorAll('input:not([type=file]), select, [type=submit]')
  const shown = [...controls].filter((control) => !control.closest('details:not([open]), [hidden], :disabled'))
  shown[shown.indexOf(target) + 1]?.focus()
}

/**
 * The id of a new folder for the first kind of data that a request names. An id must begin with a letter.
 * @param {GrantRequest} grantRequest
 */
export function folderFor({ permission }) {
  const label = slugOf(kindName(permission.class[0])).slice(0, 29)
  return /^[a-z]/.test(label) ? label : `data${label}`
}

/**
 * The page for a request that the holder has approved before.
 * @param {GrantRequest} request
 * @param {string} company
 * @param {Grant} grant
 * @param {string} [address] the way back
 */
export function alreadyAnsweredPage(request, company, grant, address) {
  return page(
    { title: t('request.answered'), lead: t('request.answered.lead', { company }) },
    actions(
      button(t('request.return', { company }), () => leaveFor(address ?? request.approved(grant)), { kind: 'primary' }),
      link(t('request.see'), `#/permissions/${grant.name}`),
    ),
  )
}
