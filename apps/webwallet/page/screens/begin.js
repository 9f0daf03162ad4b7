// Creates a passport step by step: choose a country, keep the recovery sheet, type some of it back, create a passkey.
// first-vault.js is the last step. new-passport.js is the way without a sheet.
import { Problem } from '../model/problem.js'
import { createPassport, listDevice } from '../model/recovery.js'
import { Store } from '../model/store.js'
import { actions, button, form } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { card, choices, field, note, notice, page, points, select } from '../ui/parts.js'
import { enterSession, show } from '../ui/router.js'
import { countryName, locale, t } from '../ui/text.js'
import { newPassport } from './new-passport.js'
import { recoverySheetPage } from './sheet.js'
import { localhostWarning, newPasskey, openSession } from './sign-in.js'

/** @import { Host } from '../model/host.js' */
/** @import { Device } from '../model/passkey.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @typedef {Awaited<ReturnType<typeof createPassport>> & { device?: Device }} PendingPassport */

/**
 * The passport that is being created. It outlasts a change of screen or language. It contains the recovery key, so it
 * is never stored.
 * @type {PendingPassport | undefined}
 */
let pending
const settings = new Store('settings')
const stepCount = 5
const maxRadioButtons = 6

/** @param {Context} context */
export default function beginScreen(context) {
  return pending ? sheetStep(context.host, pending) : countryStep(context)
}

/**
 * The countries that the host serves. The browser's region is preselected.
 * @param {Host} host
 */
function countryChoice(host) {
  const options = host.countries
    .map(({ code, operator }) => ({
      value: code,
      label: countryName(code),
      detail: operator && t('begin.operator', { operator }),
    }))
    .sort((a, b) => a.label.localeCompare(b.label, locale()))
  if (options.length === 0) throw new Problem(host.testOnly ? 'error.noTestCountry' : 'error.noCountry')

  const region = navigator.language.split('-').at(-1)?.toLowerCase()
  const guess = options.length === 1 ? options[0].value : options.find((option) => option.value === region)?.value
  const legend = t('begin.country')
  if (options.length > maxRadioButtons) {
    return field({ label: legend }, select([{ value: '', label: '' }, ...options], { name: 'country', value: guess }))
  }
  return choices(
    { legend, name: 'country' },
    options.map((option) => ({ ...option, checked: option.value === guess })),
  )
}

/** @param {Context} context */
function countryStep({ host, signal }) {
  const chosenCountry = () => {
    const country = new FormData(screen.querySelector('form') ?? undefined).get('country')
    if (!country) throw new Problem('error.chooseCountry')
    return String(country)
  }

  /**
   * @param {FormData} _data
   * @param {ShowProgress} showProgress
   */
  async function createWithSheet(_data, showProgress) {
    showProgress(t('begin.creating'))
    pending = await createPassport(host, chosenCountry())
    // Stays set until the passport is first opened, so that a later visit can warn of the unfinished one.
    settings.set('begun', pending.id)
    // A redraw of this screen, as after a change of language, aborts the signal too.
    if (!signal.aborted || location.hash === '#/begin') show(sheetStep(host, pending))
  }

  /** @param {ShowProgress} showProgress */
  async function createWithoutSheet(showProgress) {
    const { session } = await newPassport({ host, signal }, chosenCountry(), showProgress)
    await enterSession(session, '#/first-vault')
  }

  const skip = button(t('addSheet.skip'), createWithoutSheet, { kind: 'quiet' })
  const screen = page(
    { title: t('begin.title'), lead: t('begin.lead'), back: '#/welcome', step: [1, stepCount] },
    settings.get('begun') &&
      notice('warning', t('begin.earlier'), ' ', h('a', { href: '#/add-device' }, t('begin.earlier.link'))),
    form({ text: t('continue'), beside: [skip] }, createWithSheet, countryChoice(host), note(t('begin.country.note'))),
  )
  return screen
}

/**
 * @param {Host} host
 * @param {PendingPassport} passport
 * @returns {HTMLElement}
 */
const sheetStep = (host, passport) =>
  recoverySheetPage(host, passport, () => show(passkeyStep(host, passport)), { steps: [2, stepCount] })

/**
 * Creates a passkey, and uses the sheet's key to add it to the passport as a device.
 * @param {Host} host
 * @param {PendingPassport} passport
 */
function passkeyStep(host, passport) {
  /** @param {ShowProgress} showProgress */
  async function addPasskey(showProgress) {
    passport.device ??= await newPasskey(passport.id)
    if (!passport.device) return // the holder declined to store keys in the browser

    showProgress(t('passkey.listing'))
    await listDevice(host, passport.key, passport.device, {})
    const session = await openSession(host, passport.device)
    pending = undefined
    await enterSession(session, '#/first-vault')
  }

  return page(
    { title: t('passkey.title'), lead: t('passkey.lead'), step: [4, stepCount] },
    card(
      points([
        ['lock', t('passkey.how')],
        ['phone', t('passkey.stays')],
        ['key', t('passkey.asked')],
      ]),
    ),
    actions(button(t('passkey.create'), addPasskey, { kind: 'primary' })),
    localhostWarning(host),
  )
}
