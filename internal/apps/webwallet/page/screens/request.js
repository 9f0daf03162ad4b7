// A company's request. Nothing of it is shown, and she is sent nowhere, unless it has passed every check.
import { GrantRequest, Refusal } from '../../../../../registry/client/js/index.js'
import { checkRequest, earlierYes, fitting, sayYes } from '../model/answer.js'
import { gateOf, nameOf } from '../model/parties.js'
import { Problem } from '../model/problem.js'
import { addStrand, strandOf } from '../model/vaults.js'
import { actions, button, form, link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { badge, choices, field, list, note, notice, page, row, select } from '../ui/parts.js'
import { show } from '../ui/router.js'
import { countryName, hasText, t } from '../ui/text.js'
import { days, dotted, folderName, kindName, labelOf, linkName, listOf, terms } from '../ui/words.js'
import { chosenVault, invitationIn, vaultChoice } from './folder-form.js'

/** @import { Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { Session } from '../model/session.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function question({ session, host }) {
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
  const { name, domain } = company.record
  const earlier = await earlierYes(session, request)
  if (earlier) return answered(request, name, earlier)
  return page({ title: t('request.title', { company: name }), lead: linksAsked(request) },
    list(row({
      icon: 'building',
      title: name,
      detail: [h('div', null, domain),
        h('span', { class: 'marks' },
          badge(t('request.accredited', { country: countryName(company.id.split(':')[2]) }), 'good'))],
    })),
    terms(request.permission, {
      company: name, classes: (await vocabulary).classes, howLong: t('request.long', { days: days(request.days) }),
    }),
    await answerForm(session, request, name))
}

/** A line that names the identity links that are asked for. @param {GrantRequest} request */
export const linksAsked = ({ links }) =>
  links.length > 0 && t('request.links', { kinds: listOf(links.map(({ kind }) => linkName(kind))) })

/** Whether the request itself is at fault. @param {unknown} error @returns {error is Refusal} */
export const isFault = (error) => error instanceof Refusal && !error.status && hasText(`error.request.${error.reason}`)

/** @param {Session} session @param {GrantRequest} request @param {string} company */
export async function answerForm(session, request, company) {
  const strands = fitting(session, request)
  const wantsFolder = request.permission.class.length > 0
  const links = request.links.length > 0 ? await (await import('./link-choices.js')).linkChoices(session, request) : undefined
  const yes = async (/** @type {FormData} */ data, /** @type {(text: string) => void} */ say) => {
    const chosen = strands.filter((strand) => data.getAll('folder').includes(strand.id))
    const provider = strands.length > 0 ? chosen[0]?.provider : wantsFolder && chosenVault(data)
    if (wantsFolder && !provider) throw new Problem('error.request.noFolder')
    if (chosen.some((strand) => strand.provider !== provider)) throw new Problem('error.request.twoVaults')
    const signer = await session.grantSigner()
    say(t('request.sending'))
    try {
      if (provider && chosen.length === 0) chosen.push(await newFolder(session, request, provider, invitationIn(data)))
      const choice = { signer, strands: chosen, days: Number(data.get('days')), links: links?.chosen(data) }
      const { grant, earlier } = await sayYes(session, request, choice)
      if (earlier) show(answered(request, company, grant))
      else location.replace(request.approved(grant))
    } catch (error) {
      if (isFault(error) && error.reason === 'too-large') throw new Problem('error.request.tooMuch')
      throw isFault(error) ? new Problem(`error.request.${error.reason}`) : error
    }
  }
  const no = async () => {
    const earlier = await earlierYes(session, request)
    if (earlier) show(answered(request, company, earlier))
    else location.replace(request.denied())
  }
  const decline = button(t('request.no'), no, { kind: 'primary' })
  if (links?.missing)
    return h('div', { class: 'answer stack' }, h('h2', null, t('request.answer')), links.element, actions(links.missing, decline))
  const vaults = await Promise.all(strands.map((strand) => nameOf(session, strand.provider)))
  const lives = [request.days, ...[365, 180, 90, 30, 7, 1].filter((count) => count < request.days)]
  const element = form({ text: t('request.yes'), beside: [decline] }, yes,
    h('h2', null, t('request.answer')),
    links?.element,
    strands.length > 0
      ? choices({ legend: t('request.folders'), name: 'folder', several: true }, strands.map((strand, i) => ({
        value: strand.id, label: folderName(strand.id), checked: strands.length === 1,
        detail: dotted(listOf((strand.class ?? []).map(kindName)), vaults[i]),
      })))
      : wantsFolder && [notice('info', t('request.newFolder')), await vaultChoice(session, t('request.vault'))],
    field({ label: t('request.days') },
      select(lives.map((count) => ({ value: String(count), label: days(count) })), { name: 'days' })),
    note(t('request.note')))
  element.classList.add('answer')
  return element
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
