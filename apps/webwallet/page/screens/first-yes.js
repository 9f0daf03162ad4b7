// A company's request, for a person without a passport. One Yes creates the passport, stores the data that was entered,
// and approves the request.
// A request with `signInAlone` asks only for a sign-in, so it needs no vault and no data.
import { shapes } from '../../../../registry/client/js/shapes.js'
import { checkRequest } from '../model/answer.js'
import { Decision } from '../model/decision.js'
import { fields, withChanges } from '../model/details.js'
import { requireInvitation, shapesOfRequest, storeInitialData } from '../model/first-yes.js'
import { usePasskey } from '../model/passkey.js'
import { Problem } from '../model/problem.js'
import { Store, tabDraft } from '../model/store.js'
import { activeVaults } from '../model/vaults.js'
import { actions, button, link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { card, note, notice, stack } from '../ui/parts.js'
import { enterSession } from '../ui/router.js'
import { t } from '../ui/text.js'
import { approveRequest, cancelRequest, declineRequest, rethrowAsProblem } from './consent-answer.js'
import { consentPage, daysChoice, decisionForm, folderFor } from './consent.js'
import { cleanText, detailField } from './details.js'
import { exportChoice, homeChoice } from './first-choices.js'
import { newPassport } from './new-passport.js'
import { localhostWarning, openSession } from './sign-in.js'
import { chosenHome, chosenVault, invitationIn } from './vault-choice.js'

/** @import { Part } from '../../../importer/index.js' */
/** @import { GrantRequest, Strand } from '../../../../registry/client/js/index.js' */
/** @import { Host } from '../model/host.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Vault, VaultListing } from '../model/vaults.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Child } from '../ui/dom.js' */
/** @import { Context } from '../ui/router.js' */
/** @import { Company } from './consent.js' */

/**
 * @typedef {object} Entries what the form held when Yes was pressed
 * @property {Record<string, string>} typed the values of the name and address fields
 * @property {Part[]} parts the records of a chosen export file
 * @property {string[]} filled the shapes (record types) for which there is data
 * @property {number} days how long the grant lasts
 * @property {string} since the first month that is shared
 */

/** The form's fields for each shape that can be typed in. */
const fieldsByShape = {
  name: ['name'],
  email: ['email'],
  address: ['street_address', 'postal_code', 'locality', 'country'],
}

/**
 * @param {Context} context has no session
 * @param {GrantRequest} request already verified
 * @param {Company} company
 * @param {{ unlock: (showProgress: ShowProgress) => unknown, otherWays: Child }} options for a person who does have a
 *   passport
 */
export async function firstYes(context, request, company, { unlock, otherWays }) {
  const { host } = context
  const decision = new Decision(request)
  const signUp = new SignUp(context, request, company, decision)
  const prompt = unlockPrompt(request, unlock)
  const listing = request.signInAlone ? { vaults: [], incomplete: [] } : await activeVaults({ host })

  // Identity links cannot be had in one step: they need a passport first.
  const error = signUpError(host, request, listing.vaults)
  if (error || request.links.length > 0) {
    const reason = error ? notice('warning', error) : notice('info', t('first.links'))
    const buttons = actions(
      !error && link(t('welcome.begin'), '#/begin', { kind: 'primary' }),
      button(t('request.no'), () => signUp.decline(), { kind: 'primary' }),
    )
    /** @param {Child} furtherTerms */
    const refusal = (furtherTerms) => [reason, furtherTerms, otherWays, h('div', { class: 'decision' }, buttons)]
    return consentPage(host, request, company, decision, refusal, prompt)
  }

  const { form, inputs, filePicker } = signUpForm(signUp, listing, otherWays)
  const notes = [note(t('first.note')), note(t('login.same')), !host.testOnly && localhostWarning(host)]

  /** @param {Child} furtherTerms */
  function completeForm(furtherTerms) {
    // The inputs come first, so that they are in view together with Yes. A file's summary is long, and would
    // push the terms out of sight.
    form.prepend(stack(inputs, furtherTerms, filePicker, notes))
    return form
  }

  return consentPage(host, request, company, decision, completeForm, prompt)
}

/**
 * Offers to use an existing passport.
 * @param {GrantRequest} request
 * @param {(showProgress: ShowProgress) => unknown} unlock
 */
function unlockPrompt(request, unlock) {
  if (request.signInAlone) {
    return [actions(button(t('login.yes'), unlock, { kind: 'primary' })), h('h2', null, t('first.none'))]
  }

  const unlockButton = button(t(request.signIn ? 'login.yes' : 'welcome.open'), unlock, { kind: 'quiet' })
  return h('div', { class: 'returning' }, note(t('first.have')), actions(unlockButton))
}

/**
 * Why nobody can sign up on this host, or undefined if one can.
 * @param {Host} host
 * @param {GrantRequest} request
 * @param {Vault[]} vaults
 */
function signUpError(host, request, vaults) {
  if (host.countries.length === 0) return t(host.testOnly ? 'error.noTestCountry' : 'error.noCountry')
  if (!request.signInAlone && vaults.length === 0) return t('error.form.noVault')
  return undefined
}

/**
 * Builds the form with Yes and No, and the inputs that the caller places in it.
 * @param {SignUp} signUp
 * @param {VaultListing} listing
 * @param {Child} otherWays
 */
function signUpForm(signUp, listing, otherWays) {
  const { context, request, company, decision } = signUp
  const { permission, signInAlone } = request
  const draft = tabDraft.get(company.id) ?? {}
  const readableShapes = permission.actions.includes('read') ? shapesOfRequest(request) : []
  // Dated records, such as purchases, come from an export file. The others are typed in.
  const importableShapes = readableShapes.filter((shape) => shapes[shape].dated)
  const fieldNames = Object.entries(fieldsByShape).flatMap(([shape, names]) =>
    readableShapes.includes(shape) ? names : [],
  )

  const exportFile = exportChoice(context, decision, importableShapes, Boolean(draft.picked))
  const home = homeChoice(context.host, listing, draft, [!signInAlone && daysChoice(decision), otherWays])
  const detailFields = fieldNames.map((name) => detailField(name, draft[name]))
  const wholeNote = !permission.shapes && note(t('first.whole'))
  const dataCard = card(detailFields, !exportFile.element && wholeNote)
  const filePicker = exportFile.element && card(exportFile.element, wholeNote)

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  async function submit(data, showProgress) {
    const { days, since } = decision.chosen
    const typed = Object.fromEntries(fieldNames.map((name) => [name, cleanText(data.get(name))]))
    // withChanges builds a record from the typed values, and returns undefined if they are all empty.
    const typedShapes = Object.keys(fields).filter((shape) => withChanges(/** @type {any} */ (shape), undefined, typed))
    if (fieldNames.length > 0 && typedShapes.length === 0) {
      dataCard.querySelector('input')?.focus()
      throw new Problem('error.first.empty')
    }

    const parts = exportFile.parts()
    await home.check(() => checkVault(request, listing.vaults, data))

    const importedShapes = new Set(parts.map(({ shape }) => shape))
    const filled = [...typedShapes, ...importedShapes]
    await signUp.run(data, showProgress, { typed, parts, filled, days, since }, exportFile.saveAnswers)
  }

  const form = decisionForm(t(signInAlone ? 'first.create' : 'first.yes'), submit, () => signUp.decline())
  if (signInAlone) {
    // The primary button is then the one that asks for an existing passkey.
    for (const control of form.querySelectorAll('.decision .button')) control.className = 'button secondary'
  }

  form.addEventListener('input', ({ target }) => {
    const { files, name, value } = /** @type {HTMLInputElement} */ (target)
    signUp.saveDraft(new FormData(form), files ? { picked: files.length > 0 } : {})
    if (name === 'vault') decision.change({ vault: value })
  })
  return { form, inputs: [home.element, fieldNames.length > 0 && dataCard], filePicker }
}

/**
 * Throws if the chosen vault cannot serve the request.
 * @param {GrantRequest} request
 * @param {Vault[]} vaults
 * @param {FormData} data
 */
async function checkVault(request, vaults, data) {
  if (request.signInAlone) return
  const vault = vaults.find(({ id }) => id === chosenVault(data))
  if (vault) await requireInvitation(vault, invitationIn(data))
}

/** The steps after Yes. A second run resumes where the first one failed, also after a reload. */
class SignUp {
  /** @type {Awaited<ReturnType<typeof newPassport>> | undefined} */
  #passport

  /**
   * @param {Context} context
   * @param {GrantRequest} request
   * @param {Company} company
   * @param {Decision} decision
   */
  constructor(context, request, company, decision) {
    this.context = context
    this.request = request
    this.company = company
    this.decision = decision
  }

  /**
   * Saves the form's text fields, so that they survive a reload.
   * @param {FormData} data
   * @param {object} [extra]
   */
  saveDraft(data, extra) {
    const entries = Object.fromEntries([...data].filter(([, value]) => typeof value === 'string'))
    tabDraft.set(this.company.id, { ...tabDraft.get(this.company.id), ...entries, ...extra })
  }

  /** Denies the request, and discards the draft. */
  decline() {
    const session = this.#passport?.session
    if (session) return declineRequest(session, this.request, this.decision).finally(tabDraft.clear)

    tabDraft.clear()
    this.decision.forget()
    return cancelRequest(this.context.host, this.request)
  }

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   * @param {Entries} entries
   * @param {(session: Session) => void} onStored
   */
  async run(data, showProgress, { days, since, ...records }, onStored) {
    const { request } = this
    const { host, signal } = this.context
    const steps = request.signInAlone ? ['passport', 'answer'] : ['passport', 'vault', 'data', 'answer']

    /**
     * @param {string} name
     * @param {string} [text]
     */
    function beginStep(name, text = t(`first.step.${name}`)) {
      if (signal.aborted) throw new Problem('error.first.stopped')
      showProgress(`${t('step', { at: steps.indexOf(name) + 1, of: steps.length })}: ${text}`)
    }

    beginStep('passport')
    await checkRequest(host.visitor, request).catch(rethrowAsProblem)
    const country = String(data.get('registry'))
    this.#passport ??= await this.#createOrResumePassport(country, (text) => beginStep('passport', text))
    if (!this.#passport) return // another passport was unlocked, and its own screens have taken over
    const { session, device } = this.#passport
    this.saveDraft(data, { passport: session.id })

    /** @type {Strand[]} */
    let strands = []
    if (!request.signInAlone) {
      const firstData = { ...records, home: chosenHome(data), folder: folderFor(request) }
      strands = await storeInitialData(session, request, firstData, beginStep)
    }

    onStored(session)
    tabDraft.clear() // from here on, a reload leads to the screens of a person who has a passport

    beginStep('answer')
    const signer = await session.grantSigner(device)
    await approveRequest(session, request, this.company.record.name, this.decision, { signer, strands, days, since })
  }

  /**
   * @param {string} country
   * @param {ShowProgress} showProgress
   */
  async #createOrResumePassport(country, showProgress) {
    if (!new Store('settings').get('passport')) return newPassport(this.context, country, showProgress)

    const device = await usePasskey()
    const session = await openSession(this.context.host, device)
    if (device.id === tabDraft.get(this.company.id)?.passport) return { session, device }

    // The passkey belongs to another passport, whose data must not be overwritten.
    await enterSession(session)
    return undefined
  }
}
