// A company's request. Nothing of it is shown, and she is sent nowhere, unless it has passed every check.
import { GrantRequest, Refusal } from '../../../../../registry/client/js/index.js'
import { checkRequest, earlierYes, emptyStrand, fitting, sayYes, waitsForSheet } from '../model/answer.js'
import { hasKey, signedIn, signerFor, withoutConsent } from '../model/company-login.js'
import { nameOf, party } from '../model/parties.js'
import { revoke } from '../model/permissions.js'
import { Problem } from '../model/problem.js'
import { ensureStrands } from '../model/records.js'
import { demandShapes, demandSubscribe, holdings } from '../model/shared-records.js'
import { tabDraft } from '../model/store.js'
import { actions, button, form, link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { choices, field, note, notice, page, select } from '../ui/parts.js'
import { leaveFor, redraw, show } from '../ui/router.js'
import { hasText, t } from '../ui/text.js'
import { days, dotted, folderName, kindName, labelOf, linkName, listOf, terms } from '../ui/words.js'
import { needSheet } from './add-sheet.js'
import { hasAlready } from './company.js'
import { companyRow, loginScreen } from './company-login.js'
import { shapeChoices, wholeChoices } from './record-choices.js'
import { chosenVault, invitationIn, vaultChoice } from './vault-choice.js'

/** @import { Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Child } from '../ui/dom.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function question({ session, host, signal }) {
  tabDraft.clear()
  let request, company
  try {
    request = GrantRequest.fromLink(location.hash)
    company = await checkRequest(session, request)
  } catch (error) {
    return refusedScreen(session, error, request, link(t('request.home'), '#/data'))
  }
  const { name } = company.record
  const found = await withoutConsent(session, request)
  if (found) return loginScreen(request, company, found.grant, () => signIn(session, request, found.grant))
  const earlier = !request.signIn && (await earlierYes(session, request))
  if (earlier) return answered(request, name, earlier)
  const answer = await answerForm(session, request, name, signal)
  return consentPage(host, request, company, { above: hasAlready(session, request, name, signal), answer })
}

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
 * Who asks for what. Its element of the class decision stays in view.
 * @param {import('../model/host.js').Host} host @param {GrantRequest} request
 * @param {import('./company-login.js').Company} company
 * @param {{ lead?: Child, above: Child, answer: Child }} parts above stands before the terms
 */
export async function consentPage(host, request, company, { lead = linksAsked(request), above, answer }) {
  const { name } = company.record
  const { classes } = await host.file('vocabulary.json')
  const screen = page({ title: t(request.signInAlone ? 'login.title' : 'request.title', { company: name }), lead },
    companyRow(company),
    above,
    !request.signInAlone &&
      terms(request.permission, { company: name, classes, howLong: t('request.long', { days: days(request.days) }) }),
    answer)
  screen.classList.add('asking')
  return screen
}

/** @param {Session} session @param {GrantRequest} request @param {Grant} [grant] */
async function signIn(session, request, grant) {
  const signer = await signerFor(session, request)
  leaveFor(await signedIn(session, request, signer, grant).catch(inWords))
}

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

/** Says no, unless an earlier try has said yes. The grant of a sign-in that never reached the company is revoked instead.
 * @param {Session} session @param {GrantRequest} request @param {string} company */
export async function decline(session, request, company) {
  const earlier = await earlierYes(session, request)
  if (earlier && !request.signIn) return show(answered(request, company, earlier))
  if (earlier) await revoke(session, earlier)
  return leaveFor(request.denied())
}

/**
 * Gives the grant, and sends her back to the company.
 * @param {Session} session @param {GrantRequest} request @param {string} company
 * @param {Pick<Parameters<typeof sayYes>[2], 'signer' | 'strands' | 'links'> & { data: FormData }} choice data has days and since
 */
export async function answerYes(session, request, company, { data, ...choice }) {
  const span = { since: String(data.get('since') ?? ''), days: Number(data.get('days')) }
  const { grant, earlier } = request.signInAlone ? {} : await sayYes(session, request, { ...choice, ...span }).catch(inWords)
  if (request.signIn || !grant) leaveFor(await signedIn(session, request, choice.signer, grant).catch(inWords))
  else if (earlier) show(answered(request, company, grant))
  else leaveFor(request.approved(grant))
}

/** @param {GrantRequest} request @param {string} [value] */
export function daysChoice(request, value) {
  const lives = [request.days, ...[365, 180, 90, 30, 7, 1].filter((count) => count < request.days)]
  return field({ label: t('request.days') },
    select(lives.map((count) => ({ value: String(count), label: days(count) })), { name: 'days', value }))
}

/**
 * A form that ends with Yes and No, which look alike. Progress and errors stand with them.
 * @param {GrantRequest} request @param {Parameters<typeof form>[1]} yes @param {() => unknown} no @param {Child[]} children
 */
export function decisionForm(request, yes, no, ...children) {
  const [yesText, noText] = request.signInAlone ? [t('login.yes'), t('cancel')] : [t('request.yes'), t('request.no')]
  const element = form({ text: yesText, beside: [button(noText, no, { kind: 'primary' })] }, yes, children)
  element.classList.add('answer')
  element.append(h('div', { class: 'decision' }, element.lastElementChild))
  return element
}

/** @param {Session} session @param {GrantRequest} request @param {string} company @param {AbortSignal} signal */
export async function answerForm(session, request, company, signal) {
  const links = request.links.length > 0 ? await (await import('./link-choices.js')).linkChoices(session, request) : undefined
  const no = () => decline(session, request, company)
  /** @type {(why: Child, remedy: Child) => HTMLElement} */
  const onlyNo = (why, remedy) => h('div', { class: 'answer stack' }, h('h2', null, t('request.answer')), why,
    h('div', { class: 'decision' }, actions(remedy, button(t('request.no'), no, { kind: 'primary' }))))
  if (links?.missing) return onlyNo(links.element, links.missing)
  const folders = request.permission.class.length > 0 ? await folderChoices(session, request, signal) : undefined
  if (folders?.impossible) return onlyNo(folders.impossible, button(t('again'), redraw))
  const isSecond = await waitsForSheet(session, request.company)
  const yes = async (/** @type {FormData} */ data, /** @type {(text: string) => void} */ say) => {
    const sheetFirst = isSecond && needSheet({ session }, 'company', redraw)
    if (sheetFirst) return show(sheetFirst)
    const makeStrands = await folders?.chosen(data)
    const signer = await signerFor(session, request)
    say(t('request.sending'))
    const strands = (await makeStrands?.()) ?? []
    return answerYes(session, request, company, { signer, strands, data, links: links?.chosen(data) })
  }
  const element = decisionForm(request, yes, no,
    !folders?.settled && h('h2', null, t('request.answer')),
    links?.element,
    folders?.element,
    folders?.settled
      ? h('details', null, h('summary', null, t('request.less')),
        h('div', { class: 'stack' }, folders.settled, daysChoice(request)))
      : daysChoice(request),
    // The screen that has opened her wallet for a sign-in has said that.
    !(request.signIn && hasKey(session, request)) && note(t(request.signIn ? 'login.note' : 'request.note')))
  element.addEventListener('change', ({ target }) =>
    ['folder', 'since'].includes(/** @type {HTMLInputElement} */ (target).name) && folders?.update(new FormData(element)))
  folders?.update(new FormData(element))
  return element
}

/**
 * The part of an answer that says which folders go out. If none can, impossible says why. chosen checks the form's data, and
 * returns a function that makes the missing strands and returns all. settled has the folders if she need not look at them.
 * @param {Session} session @param {GrantRequest} request @param {AbortSignal} signal
 */
async function folderChoices(session, request, signal) {
  const { permission } = request
  const held = permission.shapes && (await holdings(session, request))
  const { strands, homeless, errors } = held ?? { strands: fitting(session, request), homeless: [], errors: [] }
  const warnings = [...new Set(errors.map(explain))].map((text) => notice('warning', text))
  const records = held
    ? shapeChoices(session, permission, held.files, signal)
    : wholeChoices(session, permission, strands.length > 0, signal)
  const ticked = (/** @type {FormData} */ data) => strands.filter((strand) => data.getAll('folder').includes(strand.id))
  const vaults = await Promise.all(strands.map((strand) => nameOf(session, strand.provider)))
  const folders = strands.length > 0
    ? choices({ legend: t('request.folders'), name: 'folder', several: true }, strands.map((strand, i) => ({
      value: strand.id, label: folderName(strand.id),
      checked: held ? strand.provider === strands[0].provider : strands.length === 1,
      detail: dotted(listOf((strand.class ?? []).map(kindName)), vaults[i]),
    })))
    : [notice('info', t('request.newFolder')), await vaultChoice(session, t('request.vault'))]
  const settled = held && strands.length > 0 && strands.every(({ provider }) => provider === strands[0].provider) && folders
  return {
    settled,
    impossible: strands.length + homeless.length === 0 && warnings.length > 0 && warnings,
    element: [warnings, strands.length > 0 ? [!settled && folders, records.element] : [records.element, folders]],
    update: (/** @type {FormData} */ data) => records.update(ticked(data), String(data.get('since') ?? '')),
    async chosen(/** @type {FormData} */ data) {
      const chosen = ticked(data)
      const provider = strands.length > 0 ? chosen[0]?.provider : chosenVault(data)
      if (!provider) throw new Problem('error.request.noFolder')
      if (chosen.some((strand) => strand.provider !== provider)) throw new Problem('error.request.twoVaults')
      if (held) await demandShapes(session, provider)
      if (request.permission.actions.includes('subscribe')) await demandSubscribe(session, provider)
      const home = { provider, invitation: invitationIn(data) }
      return async () => {
        chosen.push(...(await ensureStrands(session, homeless, home)))
        if (chosen.some((strand) => strand.provider !== provider)) throw new Problem('error.folder.changed')
        return chosen.length > 0 ? [...new Set(chosen)] : [await emptyStrand(session, request, folderFor(request), home)]
      }
    },
  }
}

/** The id of a new folder for the first kind of data that a request names. @param {GrantRequest} request */
export const folderFor = ({ permission }) => labelOf(kindName(permission.class[0])).slice(0, 29).replace(/^(?![a-z])/, 'data')

/** @param {GrantRequest} request @param {string} company @param {Grant} grant */
const answered = (request, company, grant) =>
  page({ title: t('request.answered'), lead: t('request.answered.lead', { company }) },
    actions(
      button(t('request.return', { company }), () => leaveFor(request.approved(grant)), { kind: 'primary' }),
      link(t('request.see'), `#/permissions/${grant.name}`)))
