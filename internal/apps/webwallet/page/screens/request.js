// A company's request. Nothing of it is shown, and she is sent nowhere, unless it has passed every check.
import { GrantRequest } from '../../../../../registry/client/js/index.js'
import { checkRequest, earlierYes, emptyStrand, fitting } from '../model/answer.js'
import { heldBy, widerThan } from '../model/companies.js'
import { hasKey, leftOut, signedIn, signerFor, withoutConsent } from '../model/company-login.js'
import { Decision } from '../model/decision.js'
import { linkStrand } from '../model/links.js'
import { nameOf } from '../model/parties.js'
import { Problem } from '../model/problem.js'
import { ensureStrands } from '../model/records.js'
import { demandShapes, demandSubscribe, holdings } from '../model/shared-records.js'
import { tabDraft } from '../model/store.js'
import { actions, button, link } from '../ui/actions.js'
import { confirm } from '../ui/dialog.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { summary } from '../ui/grants.js'
import { choices, note, notice } from '../ui/parts.js'
import { leaveFor, redraw, whenShown } from '../ui/router.js'
import { t } from '../ui/text.js'
import { dotted, folderName, kindName, listOf } from '../ui/words.js'
import {
  answered, answerYes, cancel, consentPage, daysChoice, decisionForm, decline, folderFor, inWords, refusedScreen, sheetLine,
  shortScreen,
} from './consent.js'
import { linkChoices } from './link-choices.js'
import { shapeChoices, wholeChoices } from './record-choices.js'
import { chosenVault, invitationIn, vaultChoice } from './vault-choice.js'

/** @import { Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Child } from '../ui/dom.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function question({ session, host, signal }) {
  tabDraft.clear()
  host.prefetch('vocabulary.json')
  let request, company
  try {
    request = GrantRequest.fromLink(location.hash)
    company = await checkRequest(session, request)
  } catch (error) {
    return refusedScreen(session, error, request, link(t('request.home'), '#/data'))
  }
  const { name } = company.record
  const found = await withoutConsent(session, request)
  if (found) {
    const lead = t(found.grant ? 'login.covered' : 'login.alone')
    const no = () => cancel(host, request, session)
    return shortScreen(request, company, { lead, go: () => signIn(session, request, found.grant), no })
  }
  const earlier = !request.signIn && (await earlierYes(session, request))
  if (earlier) return answered(request, name, earlier)
  const decision = new Decision(request)
  const answer = await answerForm(session, request, name, decision, signal)
  return consentPage(host, request, company, decision, (further) => [hasAlready(session, request, name, signal), further, answer])
}

/**
 * A notice for a request, which says what its company has already. It is hidden until her vaults have answered.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {string} company its name
 * @param {AbortSignal} signal
 */
function hasAlready(session, request, company, signal) {
  const element = h('div', { role: 'status', hidden: true })
  whenShown(signal, () => heldBy(session, request.company).then(async ({ open }) => {
    if (open.length === 0) return
    replace(element, notice('info', h('p', null, h('strong', null, t('company.has', { company }))), await summary(session, open)))
    element.hidden = false
  }).catch(() => {})) // her answer tells of a vault that fails
  return element
}

/** @param {Session} session @param {GrantRequest} request @param {Grant} [grant] */
async function signIn(session, request, grant) {
  const signer = await signerFor(session, request)
  leaveFor(await signedIn(session, request, signer, grant).catch(inWords))
}

/** @param {Session} session @param {GrantRequest} request @param {string} company @param {Decision} decision
 * @param {AbortSignal} signal */
export async function answerForm(session, request, company, decision, signal) {
  const [links, folders] = await Promise.all([
    linkChoices(session, decision),
    request.permission.class.length > 0 ? folderChoices(session, request, decision, signal) : undefined,
  ])
  const no = () => decline(session, request, decision)
  /** @type {(why: Child, remedy: Child) => HTMLElement} */
  const onlyNo = (why, remedy) => h('div', { class: 'answer stack' }, h('h2', null, t('request.answer')), why,
    h('div', { class: 'decision' }, actions(remedy, button(t('request.no'), no, { kind: 'primary' }))))
  if (links.missing) return onlyNo(links.element, links.missing)
  if (folders?.impossible) return onlyNo(folders.impossible, button(t('again'), redraw))
  const yes = async (/** @type {FormData} */ data, /** @type {(text: string) => void} */ say) => {
    const { days, since, claims } = decision.chosen
    const choice = { days, since, links: links.chosen() }
    const { provider = linkStrand(session)?.provider, paths = [], makeStrands } = (await folders?.chosen(data)) ?? {}
    const wider = provider ? await widerThan(session, request, provider, { paths, since, days, claims }) : []
    if (wider.length > 0 && !(await confirmEnd(session, company, wider))) return
    const signer = await signerFor(session, request)
    say(t('request.sending'))
    const strands = (await makeStrands?.()) ?? []
    await answerYes(session, request, company, decision, { ...choice, signer, strands, wider })
  }
  const isLess = decision.chosen.days < request.days || Object.values(decision.chosen.folders).includes(false)
  return decisionForm(t('request.yes'), yes, no,
    !folders?.settled && h('h2', null, t('request.answer')),
    links.element,
    folders?.element,
    folders?.settled
      ? h('details', { open: isLess }, h('summary', null, t('request.less')),
        h('div', { class: 'stack' }, folders.settled, daysChoice(decision)))
      : daysChoice(decision),
    // The screen that has opened her wallet for a sign-in has said that.
    !(request.signIn && hasKey(session, request)) && note(t(request.signIn ? 'login.note' : 'request.note')),
    sheetLine(session))
}

/** Says which grants her yes ends, and returns whether she goes on.
 * @param {Session} session @param {string} company @param {import('../model/permissions.js').Permit[]} wider */
const confirmEnd = async (session, company, wider) => confirm({
  title: t('company.narrower'),
  body: [h('p', null, t('company.narrower.body', { company })), await summary(session, wider)],
  yes: t('company.narrower.yes'),
})

/**
 * The part of an answer that says which folders go out. If none can, impossible says why. chosen checks her decision, and its
 * makeStrands makes the missing strands and returns all. settled has the folders if she need not look at them.
 * @param {Session} session @param {GrantRequest} request @param {Decision} decision @param {AbortSignal} signal
 */
async function folderChoices(session, request, decision, signal) {
  const { permission } = request
  const [held, left] = await Promise.all([
    permission.shapes && holdings(session, request),
    request.signIn && Object.keys(decision.chosen.folders).length === 0 && leftOut(session, request),
  ])
  if (left) {
    const since = held && left.since > decision.chosen.since ? left.since : decision.chosen.since
    decision.change({ since, folders: Object.fromEntries(left.folders.map((id) => [id, false])) })
  }
  const { strands, homeless, errors } = held ?? { strands: fitting(session, request), homeless: [], errors: [] }
  const warnings = [...new Set(errors.map(explain))].map((text) => notice('warning', text))
  const records = held
    ? shapeChoices(session, decision, held.files, signal)
    : wholeChoices(session, permission, strands.length > 0, signal)
  const ticked = () => strands.filter(({ id }) => decision.chosen.folders[id])
  const tick = (/** @type {[string, boolean][]} */ ticks) =>
    decision.change({ folders: { ...decision.chosen.folders, ...Object.fromEntries(ticks) } })
  // One grant is for one vault: by default, the one that has most to give.
  const byVault = Map.groupBy(strands.filter(({ id }) => decision.chosen.folders[id] !== false), ({ provider }) => provider)
  const usual = (ticked()[0] ?? [...byVault.values()].sort((a, b) => b.length - a.length)[0]?.[0])?.provider
  tick(strands.map(({ id, provider }) => [id, decision.chosen.folders[id] ?? (held ? provider === usual : strands.length === 1)]))
  const vaults = await Promise.all(strands.map((strand) => nameOf(session, strand.provider)))
  const folders = h('div', { class: 'stack' }, strands.length > 0
    ? choices({ legend: t('request.folders'), name: 'folder', several: true }, strands.map((strand, i) => ({
      value: strand.id, label: folderName(strand.id), checked: decision.chosen.folders[strand.id],
      detail: dotted(listOf((strand.class ?? []).map(kindName)), vaults[i]),
    })))
    : [notice('info', t('request.newFolder')), await vaultChoice(session, t('request.vault'), undefined, decision.chosen.vault)])
  folders.addEventListener('change', ({ target }) => {
    const { name, value, checked } = /** @type {HTMLInputElement} */ (target)
    if (name === 'folder') tick([[value, checked]])
    if (name === 'vault') decision.change({ vault: value })
  })
  decision.follow(() => records.update(ticked(), decision.chosen.since))
  const settled = held && strands.length > 0 && strands.every(({ provider }) => provider === strands[0].provider) && folders
  return {
    settled,
    impossible: strands.length + homeless.length === 0 && warnings.length > 0 && warnings,
    element: [warnings, strands.length > 0 ? [!settled && folders, records.element] : [records.element, folders]],
    async chosen(/** @type {FormData} */ data) {
      const chosen = ticked()
      const provider = strands.length > 0 ? chosen[0]?.provider : chosenVault(data)
      if (!provider) throw new Problem('error.request.noFolder')
      if (chosen.some((strand) => strand.provider !== provider)) throw new Problem('error.request.twoVaults')
      if (held) await demandShapes(session, provider)
      if (request.permission.actions.includes('subscribe')) await demandSubscribe(session, provider)
      const home = { provider, invitation: invitationIn(data) }
      const makeStrands = async () => {
        chosen.push(...(await ensureStrands(session, homeless, home)))
        if (chosen.some((strand) => strand.provider !== provider)) throw new Problem('error.folder.changed')
        return chosen.length > 0 ? [...new Set(chosen)] : [await emptyStrand(session, request, folderFor(request), home)]
      }
      return { provider, paths: chosen.map(({ path }) => path), makeStrands }
    },
  }
}
