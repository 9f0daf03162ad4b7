// A company's request. Nothing of it is shown, and she is sent nowhere, unless it has passed every check.
import { GrantRequest, Refusal } from '../../../../../registry/client/js/index.js'
import { checkRequest, earlierYes, fitting, sayYes } from '../model/answer.js'
import { signedIn, withoutConsent } from '../model/company-login.js'
import { gateOf, nameOf } from '../model/parties.js'
import { Problem } from '../model/problem.js'
import { ensureStrand } from '../model/records.js'
import { demandShapes, demandSubscribe, holdings } from '../model/shared-records.js'
import { addStrand, strandOf } from '../model/vaults.js'
import { actions, button, form, link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { choices, field, note, notice, page, select } from '../ui/parts.js'
import { redraw, show } from '../ui/router.js'
import { hasText, t } from '../ui/text.js'
import { days, dotted, folderName, kindName, labelOf, linkName, listOf, terms } from '../ui/words.js'
import { companyRow, loginScreen } from './company-login.js'
import { chosenVault, invitationIn, vaultChoice } from './vault-choice.js'
import { shapeChoices, wholeChoices } from './record-choices.js'

/** @import { Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Child } from '../ui/dom.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function question({ session, host, signal }) {
  const vocabulary = host.file('vocabulary.json')
  let request, company
  try {
    request = GrantRequest.fromLink(location.hash)
    company = await checkRequest(session, request)
  } catch (error) {
    if (!isFault(error)) throw error
    return page({ title: t('request.refused') },
      h('div', { role: 'alert' }, notice('danger', t(`error.request.${error.reason}`))),
      note(t('request.refused.note')),
      actions(link(t('request.home'), '#/data', { kind: 'primary' })))
  }
  const { name } = company.record
  const found = await withoutConsent(session, request)
  if (found) return loginScreen(request, company, found.grant, () => signIn(session, request, found.grant))
  const earlier = !request.signIn && (await earlierYes(session, request))
  if (earlier) return answered(request, name, earlier)
  return page({ title: t('request.title', { company: name }), lead: linksAsked(request) },
    companyRow(company),
    terms(request.permission, {
      company: name, classes: (await vocabulary).classes, howLong: t('request.long', { days: days(request.days) }),
    }),
    await answerForm(session, request, name, signal))
}

/** @param {Session} session @param {GrantRequest} request @param {Grant} [grant] */
async function signIn(session, request, grant) {
  const signer = await session.grantSigner()
  location.replace(await signedIn(session, request, signer, grant).catch(inWords))
}

/** Throws the error again, as a Problem if the request is at fault. @param {unknown} error @returns {never} */
function inWords(error) {
  throw isFault(error) ? new Problem(`error.request.${error.reason}`) : error
}

/** A line that names the identity links that are asked for. @param {GrantRequest} request */
export const linksAsked = ({ links }) =>
  links.length > 0 && t('request.links', { kinds: listOf(links.map(({ kind }) => linkName(kind))) })

/** Whether the request itself is at fault. @param {unknown} error @returns {error is Refusal} */
export const isFault = (error) => error instanceof Refusal && !error.status && hasText(`error.request.${error.reason}`)

/** @param {Session} session @param {GrantRequest} request @param {string} company @param {AbortSignal} signal */
export async function answerForm(session, request, company, signal) {
  const links = request.links.length > 0 ? await (await import('./link-choices.js')).linkChoices(session, request) : undefined
  const no = async () => {
    const earlier = !request.signIn && (await earlierYes(session, request))
    if (earlier) show(answered(request, company, earlier))
    else location.replace(request.denied())
  }
  const decline = button(t('request.no'), no, { kind: 'primary' })
  /** @type {(why: Child, remedy: Child) => HTMLElement} */
  const onlyNo = (why, remedy) =>
    h('div', { class: 'answer stack' }, h('h2', null, t('request.answer')), why, actions(remedy, decline))
  if (links?.missing) return onlyNo(links.element, links.missing)
  const folders = request.permission.class.length > 0 ? await folderChoices(session, request, signal) : undefined
  if (folders?.impossible) return onlyNo(folders.impossible, button(t('again'), redraw))
  const yes = async (/** @type {FormData} */ data, /** @type {(text: string) => void} */ say) => {
    const makeStrands = await folders?.chosen(data)
    const signer = await session.grantSigner()
    say(t('request.sending'))
    try {
      const strands = (await makeStrands?.()) ?? []
      const since = String(data.get('since') ?? '')
      const choice = { signer, strands, since, days: Number(data.get('days')), links: links?.chosen(data) }
      const { grant, earlier } = await sayYes(session, request, choice)
      if (request.signIn) location.replace(await signedIn(session, request, signer, grant))
      else if (earlier) show(answered(request, company, grant))
      else location.replace(request.approved(grant))
    } catch (error) {
      if (isFault(error) && error.reason === 'too-large') throw new Problem('error.request.tooMuch')
      inWords(error)
    }
  }
  const lives = [request.days, ...[365, 180, 90, 30, 7, 1].filter((count) => count < request.days)]
  const element = form({ text: t('request.yes'), beside: [decline] }, yes,
    h('h2', null, t('request.answer')),
    links?.element,
    folders?.element,
    field({ label: t('request.days') },
      select(lives.map((count) => ({ value: String(count), label: days(count) })), { name: 'days' })),
    note(t(request.signIn ? 'login.note' : 'request.note')))
  element.classList.add('answer')
  element.addEventListener('change', ({ target }) =>
    ['folder', 'since'].includes(/** @type {HTMLInputElement} */ (target).name) && folders?.update(new FormData(element)))
  folders?.update(new FormData(element))
  return element
}

/**
 * The part of an answer that says which folders go out. If none can, impossible says why. chosen checks the form's data, and
 * returns a function that makes the missing strands and returns all.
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
  return {
    impossible: strands.length + homeless.length === 0 && warnings.length > 0 && warnings,
    element: [warnings, strands.length > 0 ? [folders, records.element] : [records.element, folders]],
    update: (/** @type {FormData} */ data) => records.update(ticked(data), String(data.get('since') ?? '')),
    async chosen(/** @type {FormData} */ data) {
      const chosen = ticked(data)
      const provider = strands.length > 0 ? chosen[0]?.provider : chosenVault(data)
      if (!provider) throw new Problem('error.request.noFolder')
      if (chosen.some((strand) => strand.provider !== provider)) throw new Problem('error.request.twoVaults')
      if (held) await demandShapes(session, provider)
      if (request.permission.actions.includes('subscribe')) await demandSubscribe(session, provider)
      const invitation = invitationIn(data)
      return async () => {
        for (const shape of homeless) chosen.push(await ensureStrand(session, shape, { provider, invitation }))
        if (chosen.some((strand) => strand.provider !== provider)) throw new Problem('error.folder.changed')
        return chosen.length > 0 ? [...new Set(chosen)] : [await newFolder(session, request, provider, invitation)]
      }
    },
  }
}

/**
 * An empty folder for the first kind of data that a request names. An earlier try may have made it.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {string} provider
 * @param {string} invitation
 */
async function newFolder(session, request, provider, invitation) {
  const [kind] = request.permission.class
  const name = labelOf(kindName(kind)).slice(0, 29).replace(/^(?![a-z])/, 'data')
  // A folder that she has taken out of her passport still has its files, and the vault would return it for the same id.
  const { places } = await (await gateOf(session, provider)).holder()
  const known = session.known.map((d) => d.strand).filter((strand) => strand.provider === provider)
  const used = [...known, ...places.filter((place) => place.disclosure)]
  for (let id = name, n = 2; ; id = `${name}-${n++}`) {
    const old = strandOf(session, id)
    if (!old && used.some((place) => place.id === id)) continue
    if (!old || (old.provider === provider && old.visibility === 'granted' && !old.tags && old.class?.join() === kind))
      return addStrand(session, { id, provider, class: [kind], visibility: 'granted' }, invitation)
  }
}

/** @param {GrantRequest} request @param {string} company @param {Grant} grant */
const answered = (request, company, grant) =>
  page({ title: t('request.answered'), lead: t('request.answered.lead', { company }) },
    actions(
      button(t('request.return', { company }), () => location.replace(request.approved(grant)), { kind: 'primary' }),
      link(t('request.see'), `#/permissions/${grant.name}`)))
