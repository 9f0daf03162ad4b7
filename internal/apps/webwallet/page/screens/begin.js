// A new passport: country, sheet, words typed back, passkey. first-vault.js is the last step.
import { listedWord, sheetText } from '../../../../../registry/client/js/index.js'
import { Problem } from '../model/problem.js'
import { createPassport, listDevice } from '../model/recovery.js'
import { Store } from '../model/store.js'
import { actions, button, form } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { card, choices, download, field, note, notice, page, points, select } from '../ui/parts.js'
import { enter, show } from '../ui/router.js'
import { countryName, locale, t } from '../ui/text.js'
import { secretField, sheetView } from './sheet.js'
import { localWarning, newPasskey, openSession } from './sign-in.js'

/** @import { Host } from '../model/host.js' */

/** @typedef {Awaited<ReturnType<typeof createPassport>> & { device?: import('../model/passkey.js').Device }} Begun */

/** @type {Begun | undefined} outlasts a change of screen or language. It has the recovery key, so it is never stored */
let begun
const settings = new Store('settings')
const steps = 5

/** @param {import('../ui/router.js').Context} context */
export default ({ host }) => (begun ? sheetStep(host, begun) : countryStep(host))

/** @param {Host} host */
function countryStep(host) {
  const options = host.countries
    .map(({ code, operator }) =>
      ({ value: code, label: countryName(code), detail: operator && t('begin.operator', { operator }) }))
    .sort((a, b) => a.label.localeCompare(b.label, locale()))
  if (options.length === 0) throw new Problem(host.testOnly ? 'error.noTestCountry' : 'error.noCountry')
  const region = navigator.language.split('-').at(-1)?.toLowerCase()
  const guess = options.length === 1 ? options[0].value : options.find((o) => o.value === region)?.value
  const legend = t('begin.country')

  return page({ title: t('begin.title'), lead: t('begin.lead'), back: '#/welcome', step: [1, steps] },
    settings.get('begun') &&
      notice('warning', t('begin.earlier'), ' ', h('a', { href: '#/add-device' }, t('begin.earlier.link'))),
    form(t('continue'), async (data, say) => {
      if (!data.get('country')) throw new Problem('error.chooseCountry')
      say(t('begin.creating'))
      begun = await createPassport(host, String(data.get('country')))
      settings.set('begun', begun.id)
      if (location.hash === '#/begin') show(sheetStep(host, begun))
    },
    options.length > 6
      ? field({ label: legend }, select([{ value: '', label: '' }, ...options], { name: 'country', value: guess }))
      : choices({ legend, name: 'country' }, options.map((o) => ({ ...o, checked: o.value === guess }))),
    note(t('begin.country.note'))))
}

/** @type {(host: Host, made: Begun) => HTMLElement} */
const sheetStep = (host, made) =>
  page({ title: t('begin.sheet'), lead: t('begin.sheet.lead'), step: [2, steps] },
    actions(
      button(t('begin.print'), () => print(), { icon: 'print' }),
      button(t('begin.save'), () => download('recovery-sheet.txt', sheetText(made)), { icon: 'download' })),
    sheetView(made),
    notice('info', t('begin.sheet.note')),
    actions(button(t('begin.sheet.done'), () => show(wordsStep(host, made)), { kind: 'primary' })))

/** @type {(host: Host, made: Begun) => HTMLElement} */
function wordsStep(host, made) {
  const places = [...crypto.getRandomValues(new Uint8Array(3))].map((byte, third) => 8 * third + (byte % 8) + 1)
  const back = button(t('begin.words.back'), () => show(sheetStep(host, made)), { kind: 'quiet' })
  return page({ title: t('begin.words'), lead: t('begin.words.lead'), step: [3, steps] },
    form({ text: t('continue'), beside: [back] }, async (data) => {
      const list = await host.words()
      const typed = (/** @type {number} */ place) => String(data.get(`w${place}`)).toLowerCase().replace(/[^a-z]/g, '')
      const place = places.find((p) => listedWord(typed(p), list) !== made.words[p - 1])
      if (place) throw new Problem('error.sheet.wrong', { place })
      show(passkeyStep(host, made))
    },
    h('div', { class: 'word-fields' },
      places.map((place) => field({ label: t('begin.word', { place }) }, h('input', { name: `w${place}`, ...secretField }))))))
}

/** @type {(host: Host, made: Begun) => HTMLElement} */
const passkeyStep = (host, made) =>
  page({ title: t('passkey.title'), lead: t('passkey.lead'), step: [4, steps] },
    card(points([['lock', t('passkey.how')], ['phone', t('passkey.stays')], ['key', t('passkey.asked')]])),
    actions(button(t('passkey.create'), async (say) => {
      made.device ??= await newPasskey(made.id)
      if (!made.device) return
      say(t('passkey.listing'))
      await listDevice(host, made.key, made.device, {})
      const session = await openSession(host, made.device)
      begun = undefined
      await enter(session, '#/first-vault')
    }, { kind: 'primary' })),
    localWarning(host))
