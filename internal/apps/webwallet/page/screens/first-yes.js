// A request, for a person without a passport. Her one yes makes the passport, stores what she gives, and answers.
import { shapes } from '../../../../../registry/client/js/shapes.js'
import { checkRequest } from '../model/answer.js'
import { Decision } from '../model/decision.js'
import { fields, withChanges } from '../model/details.js'
import { demandFit, shapesAsked, storeFirst } from '../model/first-yes.js'
import { usePasskey } from '../model/passkey.js'
import { Problem } from '../model/problem.js'
import { Store, tabDraft } from '../model/store.js'
import { activeVaults } from '../model/vaults.js'
import { actions, button, link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { card, note, notice } from '../ui/parts.js'
import { enter } from '../ui/router.js'
import { t } from '../ui/text.js'
import { answerYes, cancel, consentPage, daysChoice, decisionForm, decline, folderFor, inWords } from './consent.js'
import { detailField, tidy } from './details.js'
import { exportChoice, homeChoice } from './first-choices.js'
import { newPassport } from './new-passport.js'
import { localWarning, openSession } from './sign-in.js'
import { chosenVault, invitationIn } from './vault-choice.js'

/** @import { GrantRequest } from '../../../../../registry/client/js/index.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Say } from '../ui/actions.js' */
/** @import { Child } from '../ui/dom.js' */
/** @import { Company } from './consent.js' */

/** The members that she is asked for. */
const asks = { name: ['name'], email: ['email'], address: ['street_address', 'postal_code', 'locality', 'country'] }

/**
 * @param {import('../ui/router.js').Context} context without a session
 * @param {GrantRequest} request is checked
 * @param {Company} company
 * @param {{ open: (say: Say) => unknown, ways: Child }} others for a person who has a passport
 */
export async function firstYes(context, request, company, { open, ways }) {
  const { host } = context
  const { permission, links, signInAlone } = request
  const decision = new Decision(request)
  const top = signInAlone
    ? [actions(button(t('login.yes'), open, { kind: 'primary' })), h('h2', null, t('first.none'))]
    : h('div', { class: 'returning' }, note(t('first.have')),
      actions(button(t(request.signIn ? 'login.yes' : 'welcome.open'), open, { kind: 'quiet' })))
  const vaults = signInAlone ? [] : await activeVaults({ host })
  const impossible = host.countries.length === 0 ? t(host.testOnly ? 'error.noTestCountry' : 'error.noCountry')
    : !signInAlone && vaults.length === 0 && t('error.form.noVault')
  const no = () => {
    tabDraft.clear()
    decision.forget()
    return cancel(host, request)
  }
  if (impossible || links.length > 0) {
    return consentPage(host, request, company, decision, (further) => [
      top,
      impossible ? notice('warning', impossible) : notice('info', t('first.links')),
      further,
      ways,
      h('div', { class: 'decision' }, actions(!impossible && link(t('welcome.begin'), '#/begin', { kind: 'primary' }),
        button(t('request.no'), no, { kind: 'primary' }))),
    ])
  }

  const saved = tabDraft.get(company.id) ?? {}
  const readable = permission.actions.includes('read') ? shapesAsked(request) : []
  const names = Object.entries(asks).flatMap(([shape, members]) => (readable.includes(shape) ? members : []))
  const picked = exportChoice(context, decision, readable.filter((shape) => shapes[shape].dated), Boolean(saved.picked))
  const home = homeChoice(host, vaults, saved, [!signInAlone && daysChoice(decision), ways])
  const steps = new FirstYes(context, request, company, decision)
  const form = decisionForm(t(signInAlone ? 'first.create' : 'first.yes'), async (data, say) => {
    const { days, since } = decision.chosen
    const typed = Object.fromEntries(names.map((name) => [name, tidy(data.get(name))]))
    const filled = Object.keys(fields).filter((shape) => withChanges(/** @type {any} */ (shape), undefined, typed))
    if (names.length > 0 && filled.length === 0) {
      if (given) given.querySelector('input')?.focus()
      throw new Problem('error.first.empty')
    }
    const parts = picked.parts()
    await home.check(async () => {
      const vault = !signInAlone && vaults.find(({ id }) => id === chosenVault(data))
      if (vault) await demandFit(vault, request, invitationIn(data))
    })
    const imported = new Set(parts.map(({ shape }) => shape))
    await steps.run(data, say, { typed, parts, filled: [...filled, ...imported], days, since }, picked.keep)
  }, () => (steps.session ? decline(steps.session, request, decision).finally(tabDraft.clear) : no()))
  // For a sign-in alone, the main button asks for a passkey that she has.
  if (signInAlone) for (const control of form.querySelectorAll('.decision .button')) control.className = 'button secondary'
  form.addEventListener('input', ({ target }) => {
    const { files, name, value } = /** @type {HTMLInputElement} */ (target)
    steps.save(new FormData(form), files ? { picked: files.length > 0 } : {})
    if (name === 'vault') decision.change({ vault: value })
  })
  const given = (names.length > 0 || picked.element) && card(
    names.map((name) => detailField(name, saved[name])), picked.element,
    !permission.shapes && note(t('first.whole')))
  const more = [note(t('first.note')), note(t('login.same')), !host.testOnly && localWarning(host)]
  return consentPage(host, request, company, decision, (further) => {
    // What her yes makes comes first, so that it is in view with Yes.
    form.prepend(h('div', { class: 'stack' }, home.element, given, further, more))
    return [top, form]
  })
}

/** The steps after her yes. A second run goes on where the first has failed, also after a reload. */
class FirstYes {
  /** @type {Awaited<ReturnType<typeof newPassport>> | undefined} */
  #made

  /** @param {import('../ui/router.js').Context} context @param {GrantRequest} request @param {Company} company
   * @param {Decision} decision */
  constructor(context, request, company, decision) {
    this.decision = decision
    this.context = context
    this.request = request
    this.company = company
  }

  get session() {
    return this.#made?.session
  }

  /** Keeps her entries for a reload. @param {FormData} data @param {object} [more] */
  save(data, more) {
    const entries = Object.fromEntries([...data].filter(([, value]) => typeof value === 'string'))
    tabDraft.set(this.company.id, { ...tabDraft.get(this.company.id), ...entries, ...more })
  }

  /** @param {string} country @param {Say} say */
  async #passport(country, say) {
    if (!new Store('settings').get('passport')) return newPassport(this.context, country, say)
    const device = await usePasskey()
    const session = await openSession(this.context.host, device)
    if (device.id === tabDraft.get(this.company.id)?.passport) return { session, device }
    await enter(session) // she has another passport, whose data must not be overwritten
    return undefined
  }

  /**
   * @param {FormData} data @param {Say} say
   * @param {Pick<Parameters<typeof storeFirst>[2], 'typed' | 'parts' | 'filled'> & { days: number, since: string }} given
   * @param {(session: Session) => void} onStored
   */
  async run(data, say, { days, since, ...given }, onStored) {
    const { request, context: { host, signal } } = this
    const all = request.signInAlone ? ['passport', 'answer'] : ['passport', 'vault', 'data', 'answer']
    const step = (/** @type {string} */ name, text = t(`first.step.${name}`)) => {
      if (signal.aborted) throw new Problem('error.first.stopped')
      say(`${t('step', { at: all.indexOf(name) + 1, of: all.length })}: ${text}`)
    }
    step('passport')
    await checkRequest(host.visitor, request).catch(inWords)
    this.#made ??= await this.#passport(String(data.get('registry')), (text) => step('passport', text))
    if (!this.#made) return
    const { session, device } = this.#made
    this.save(data, { passport: session.id })
    const strands = request.signInAlone ? [] : await storeFirst(session, request,
      { ...given, home: { provider: chosenVault(data), invitation: invitationIn(data) }, folder: folderFor(request) }, step)
    onStored(session)
    tabDraft.clear() // from here on, a reload leads to the screens of a person who has a passport
    step('answer')
    await answerYes(session, request, this.company.record.name, this.decision,
      { signer: await session.grantSigner(device), strands, days, since })
  }
}
