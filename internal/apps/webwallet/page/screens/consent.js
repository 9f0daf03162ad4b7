// The parts of a request's screens, for a locked and for an open wallet.
import { Refusal } from '../../../../../registry/client/js/index.js'
import { earlierYes, sayYes } from '../model/answer.js'
import { signedIn } from '../model/company-login.js'
import { party } from '../model/parties.js'
import { usePasskey } from '../model/passkey.js'
import { Problem } from '../model/problem.js'
import { Store } from '../model/store.js'
import { keyOf, noteNo, settle, takeBack } from '../model/unsettled.js'
import { actions, button, form, link } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { badge, field, list, note, notice, page, row, select } from '../ui/parts.js'
import { leaveFor, redraw, show } from '../ui/router.js'
import { furtherTerms, mainTerms, terms } from '../ui/terms.js'
import { countryName, hasText, t } from '../ui/text.js'
import { days, kindName, labelOf, linkName, listOf } from '../ui/words.js'
import { openSession } from './sign-in.js'

/** @import { Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { GrantRequest } from '../../../../../registry/client/js/index.js' */
/** @import { Decision } from '../model/decision.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Child } from '../ui/dom.js' */

/** @typedef {Awaited<ReturnType<typeof import('../model/answer.js').checkRequest>>} Company */

/** @param {string} id of a company */
const accredited = (id) => badge(t('request.accredited', { country: countryName(id.split(':')[2]) }), 'good')

/** Who asks, as the registry has it. @param {Company} company */
const companyRow = ({ id, record: { name, domain } }) =>
  list(row({
    icon: 'building',
    title: name,
    detail: [h('div', null, domain), h('span', { class: 'marks' }, accredited(id))],
  }))

/**
 * A screen with nothing to choose.
 * @param {GrantRequest} request @param {Company} company
 * @param {{ lead: string, go: Parameters<typeof button>[1], no: () => unknown, below?: Child }} parts
 */
export const shortScreen = (request, company, { lead, go, no, below }) =>
  page({ title: t(request.signIn ? 'login.title' : 'request.title', { company: company.record.name }), lead },
    companyRow(company),
    request.signIn && note(t('login.same')),
    actions(
      button(t(request.signIn ? 'login.yes' : 'welcome.open'), go, { kind: 'primary' }),
      // Only an open wallet can tell whether an earlier try has said yes to any other request.
      request.signIn && button(t('cancel'), no, { kind: 'quiet' })),
    below)

/**
 * Why a request is not shown. Only an expired one names its company: its signature has been checked by then.
 * @param {Session} session @param {unknown} error of fromLink or checkRequest
 * @param {GrantRequest | undefined} request @param {Child} home leads into her wallet
 */
export async function refusedScreen(session, error, request, home) {
  const why = h('div', { role: 'alert' }, notice('danger', isFault(error) ? t(`error.request.${error.reason}`) : explain(error)))
  if (!isFault(error)) return page({ title: t('failed') }, why, actions(button(t('again'), redraw, { kind: 'primary' }), home))
  const sender = error.reason === 'expired' && request ? await party(session, request.company) : undefined
  const { name: company, domain } = sender?.record ?? {}
  if (!domain) return page({ title: t('request.refused') }, why, note(t('request.refused.note')), actions(home))
  const site = `${domain.startsWith('localhost:') ? 'http' : 'https'}://${domain}/`
  return page({ title: t('request.expired', { company }), lead: t('request.expired.lead', { domain }) },
    actions(button(t('request.return', { company }), () => leaveFor(site), { kind: 'primary' }), home))
}

/**
 * Who asks for what. The main terms come first. The answer's element of the class decision stays in view, but never above their end.
 * @param {import('../model/host.js').Host} host @param {GrantRequest} request
 * @param {Company} company @param {Decision} decision
 * @param {(further: Child) => Child} answer gives the rest of the screen, which must have the further terms
 */
export async function consentPage(host, request, company, decision, answer) {
  const { name } = company.record
  if (request.signInAlone) {
    const rest = h('div', { class: 'asking' }, answer(undefined))
    return page({ title: t('login.title', { company: name }) }, companyRow(company), rest)
  }

  const { classes } = await host.file('vocabulary.json')
  const context = () => ({ company: name, classes, howLong: howLong(decision) })
  const main = h('div', { class: 'card main-terms' })
  decision.follow(() => replace(main, mainTerms(decision.permission, context())))

  const screen = page({ title: t('request.title', { company: name }) },
    h('div', { class: 'marks' }, h('strong', null, company.record.domain), accredited(company.id)),
    request.links.length > 0 && h('p', { class: 'value' }, linksAsked(request)),
    main,
    h('div', { class: 'asking' }, answer(furtherTerms(decision.permission, context()))))
  screen.classList.add('consent')
  return screen
}

/** @param {Decision} decision */
const howLong = (decision) => t('request.long', { days: days(decision.chosen.days) })

/** The terms of a yes. What her vault enforces changes with her choices.
 * @param {Decision} decision @param {string} company @param {Parameters<typeof terms>[1]['classes']} classes */
export function chosenTerms(decision, company, classes) {
  const draw = () => terms(decision.permission, { company, classes, howLong: howLong(decision) })
  const sections = draw()
  decision.follow(() => replace(sections[0], [...draw()[0].children]))
  return sections
}

/** What she risks without a sheet, with a link that leads to it and back. @param {Session} session */
export const sheetLine = (session) => !session.hasSheet && (session.sheetTaken
  ? notice('danger', t('addSheet.taken'), ' ', h('a', { href: '#/recover' }, t('recover.title')))
  : note(t('addSheet.risk'), ' ', h('a', { href: `#/add-sheet/${encodeURIComponent(location.hash)}` }, t('addSheet.title'))))

/** Throws the error again, as a Problem if the request is at fault. One that has expired on her screen gets its own screen.
 * @param {unknown} error @returns {never} */
export function inWords(error) {
  if (!isFault(error)) throw error
  if (error.reason === 'expired' && !location.hash.startsWith('#/offers')) redraw()
  throw new Problem(`error.request.${error.reason === 'too-large' ? 'tooMuch' : error.reason}`)
}

/** A line that names the identity links that are asked for. @param {GrantRequest} request */
export const linksAsked = ({ links }) =>
  links.length > 0 && t('request.links', { kinds: listOf(links.map(({ kind }) => linkName(kind))) })

/** Whether the request itself is at fault. @param {unknown} error @returns {error is Refusal} */
export const isFault = (error) => error instanceof Refusal && !error.status && hasText(`error.request.${error.reason}`)

/** Ends the grants of her tries whose answer was lost. For that, a locked wallet is opened.
 * @param {import('../model/host.js').Host} host @param {GrantRequest} request @param {Session} [session] */
async function endTries(host, request, session) {
  if (!noteNo(session?.store ?? new Store(new Store('settings').get('passport')), request)) return
  try {
    await settle(session ?? (await openSession(host, await usePasskey())), (note) => note.request === keyOf(request))
  } catch (cause) {
    throw new Problem('error.request.unsettled', { why: explain(cause) }, { cause })
  }
}

/** Says no where the wallet is locked, or there is nothing to choose. @type {typeof endTries} */
export async function cancel(host, request, session) {
  await endTries(host, request, session)
  return leaveFor(request.denied())
}

/** Says no. The grant of an earlier yes to this request is revoked first.
 * @param {Session} session @param {GrantRequest} request @param {Decision} decision */
export async function decline(session, request, decision) {
  await endTries(session.host, request, session)
  const earlier = await earlierYes(session, request)
  if (earlier) await takeBack(session, earlier, request)
  decision.forget()
  return leaveFor(request.denied())
}

/** The choices with which she has tried her yes. @type {WeakMap<Decision, Set<string>>} */
const tries = new WeakMap()

/**
 * Gives the grant, and sends her back to the company. If an earlier try has given it, perhaps with other choices, she is told.
 * @param {Session} session @param {GrantRequest} request @param {string} company @param {Decision} decision
 * @param {Parameters<typeof sayYes>[2]} choice is made from the decision as it was at her tap
 */
export async function answerYes(session, request, company, decision, choice) {
  const tried = (tries.get(decision) ?? new Set()).add(JSON.stringify(decision.chosen))
  tries.set(decision, tried)
  const { grant, earlier } = request.signInAlone ? {} : await sayYes(session, request, choice).catch(inWords)
  const address = request.signIn || !grant
    ? await signedIn(session, request, choice.signer, grant).catch(inWords)
    : request.approved(grant)
  decision.forget()
  if (earlier && (!request.signIn || tried.size > 1)) show(answered(request, company, earlier, address))
  else leaveFor(address)
}

/** @param {Decision} decision */
export function daysChoice(decision) {
  const asked = decision.request.days
  const lives = [asked, ...[365, 180, 90, 30, 7, 1].filter((count) => count < asked)]
  return field({ label: t('request.days') }, select(lives.map((count) => ({ value: String(count), label: days(count) })),
    { value: String(decision.chosen.days), onchange: ({ target }) => decision.change({ days: Number(target.value) }) }))
}

/**
 * A form that ends with Yes and No, which look alike. Progress and errors stand with them.
 * @param {string} text of Yes @param {Parameters<typeof form>[1]} yes @param {() => unknown} no @param {Child[]} children
 */
export function decisionForm(text, yes, no, ...children) {
  const element = form({ text, beside: [button(t('request.no'), no, { kind: 'primary' })] }, yes, children)
  element.classList.add('answer')
  element.append(h('div', { class: 'decision' }, element.lastElementChild))
  return element
}

/** The id of a new folder for the first kind of data that a request names. @param {GrantRequest} request */
export const folderFor = ({ permission }) => labelOf(kindName(permission.class[0])).slice(0, 29).replace(/^(?![a-z])/, 'data')

/** @param {GrantRequest} request @param {string} company @param {Grant} grant @param {string} [address] the way back */
export const answered = (request, company, grant, address) =>
  page({ title: t('request.answered'), lead: t('request.answered.lead', { company }) },
    actions(
      button(t('request.return', { company }), () => leaveFor(address ?? request.approved(grant)), { kind: 'primary' }),
      link(t('request.see'), `#/permissions/${grant.name}`)))
