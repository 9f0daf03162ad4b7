// The parts of a first yes that she may leave as they are: her country and vault, and an export.
import { Problem } from '../model/problem.js'
import { offerOf } from '../model/vaults.js'
import { actions, button, run } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { field, note, notice, select } from '../ui/parts.js'
import { main, show } from '../ui/router.js'
import { countryName, locale, t } from '../ui/text.js'
import { listOf, monthName, shapeName } from '../ui/words.js'
import { monthChoice } from './record-choices.js'
import { invitationField, priceOf, vaultList } from './vault-choice.js'

/** @import { Part } from '../../../../../registry/client/js/import/index.js' */
/** @import { Decision } from '../model/decision.js' */
/** @import { Session } from '../model/session.js' */

/**
 * One line with country and vault, which opens to the choices. The form's fields are registry, vault and invitation.
 * @param {import('../model/host.js').Host} host
 * @param {import('../model/vaults.js').Vault[]} vaults none if the request needs none
 * @param {Record<string, string>} saved her earlier entries
 * @param {import('../ui/dom.js').Child} more goes below the choices
 */
export function homeChoice(host, vaults, saved, more) {
  const options = host.countries.map(({ code }) => ({ value: code, label: countryName(code) }))
    .sort((a, b) => a.label.localeCompare(b.label, locale()))
  const region = new Intl.Locale(navigator.language).region?.toLowerCase()
  const guesses = [saved.registry, region, vaults.find((v) => v.suggested)?.country]
  const guess = guesses.find((code) => options.some(({ value }) => value === code))
  const country = select(options, { name: 'registry', value: guess })
  const line = h('span')
  const element = h('details', { class: 'home' },
    h('summary', null, line, ' ', h('span', { class: 'change' }, t('first.change'))),
    h('div', { class: 'stack' },
      field({ label: t('first.countries') }, country),
      vaults.length > 0 &&
        [vaultList(vaults, t('firstVault.legend'), [saved.vault]), note(t('firstVault.note')), invitationField(saved.invitation)],
      more))
  const chosen = () => vaults.find(({ id }) => id === /** @type {any} */ (element.querySelector('[name=vault]:checked'))?.value)
  /** @type {unknown} the vault whose offer the line shows */
  let shown
  const draw = async () => {
    const vault = chosen()
    const write = (/** @type {string | false} */ price) => replace(line,
      t(!vault ? 'first.country' : vault.suggested ? 'first.suggested' : 'first.vault',
        { country: countryName(country.value), vault: price ? `${vault?.name} (${price})` : vault?.name }))
    write(false)
    const offer = vault && (await offerOf(vault).catch(() => undefined))
    if (vault !== chosen()) return
    shown = offer && vault
    if (offer?.price) write(priceOf(offer))
    // She must look before she agrees to a price.
    if (vaults.length > 0 && (!offer || offer.invitations || typeof offer.price === 'object')) element.open = true
  }
  element.addEventListener('change', draw)
  element.open = !guess && options.length > 1
  draw()
  return {
    element,
    /** Runs a check of her choices, and shows them if it fails. So it does with a price that she has not seen yet.
     * @param {() => Promise<void>} task */
    async check(task) {
      const unseen = chosen() !== shown && chosen()
      try {
        await task()
        const offer = unseen && (await offerOf(unseen))
        if (!offer || typeof offer.price !== 'object') return
        await draw()
        throw new Problem('error.first.price', { vault: unseen.name, price: priceOf(offer) })
      } catch (error) {
        element.open = true
        element.scrollIntoView()
        throw error
      }
    },
  }
}

/**
 * A field for an export. The browser reads it at once, and stores nothing. Questions about it come on a screen of their own.
 * @param {import('../ui/router.js').Context} context @param {Decision} decision
 * @param {string[]} wanted shapes. Records of others are left out
 * @param {boolean} lost she had picked one before a reload
 */
export function exportChoice({ host, signal }, decision, wanted, lost) {
  /** @type {Part[] | undefined} undefined while it is read */
  let parts = []
  const visitor = /** @type {Session} */ (/** @type {unknown} */ ({ store: new Map() }))
  let remembered = {}
  const input = h('input', { type: 'file', multiple: true })
  const found = h('div', { class: 'stack', 'aria-live': 'polite' }, lost && notice('warning', t('first.export.again')))
  const what = listOf(wanted.map(shapeName))
  const read = async (/** @type {import('../ui/actions.js').Say} */ say) => {
    const screen = /** @type {HTMLElement} */ (main.firstElementChild)
    const { flowOf, readFirst } = await import('./import.js')
    const flow = flowOf(visitor, [...(input.files ?? [])], '', signal)
    flow.preview = async (all) => {
      parts = all.parts.filter(({ shape }) => wanted.includes(shape))
      remembered = flow.answers
      const ask = () => flow.ask(all)
      replace(found,
        parts.length > 0 ? await summary(parts, decision, host.now(), ask) : notice('warning', t('first.export.none', { what })))
      if (!screen.isConnected) show(screen)
    }
    await readFirst(flow, signal, say)
  }
  input.addEventListener('change', () => run(input, async (say) => {
    replace(found)
    parts = undefined
    try {
      if (input.files?.length) await read(say)
    } catch (error) {
      input.value = ''
      throw error
    } finally {
      parts ??= []
    }
  }))
  return {
    element: wanted.length > 0 && [field({ label: t('first.export', { what }), hint: t('first.export.hint') }, input), found],
    parts() {
      if (!parts) throw new Problem('error.first.reading')
      return parts
    },
    /** A later import then reads her bank's files in the same way. @param {Session} session */
    keep: (session) => session.store.set('import-answers', { ...session.store.get('import-answers'), ...remembered }),
  }
}

/** @param {Part[]} parts @param {Decision} decision @param {number} now @param {() => void} ask shows the questions */
async function summary(parts, decision, now, ask) {
  const [{ sample }, { assumptions, sums }] = await Promise.all([import('./import-preview.js'), import('./import-money.js')])
  const counts = h('div')
  const count = (/** @type {string} */ since) => replace(counts, parts.map(({ shape, months }) => {
    const shared = [...months].reduce((n, [month, all]) => n + (month >= since ? all.length : 0), 0)
    const counted = t(`count.${shape}`, { count: shared })
    return h('p', { class: 'value' },
      since ? t('request.goes.since', { counted, month: monthName(since) }) : t('request.goes.all', { counted }))
  }))
  decision.follow(() => count(decision.chosen.since))
  const unread = parts.reduce((n, part) => n + part.unread.length, 0)
  const months = decision.permission.shapes && monthChoice(decision, parts.flatMap((part) => [...part.months.keys()]), now)
  const assumed = parts.flatMap(assumptions)
  return [
    h('div', null, note(t('request.goes')), counts),
    parts.map(sums),
    assumed.length > 0 && [assumed, actions(button(t('import.assumed.change'), ask))],
    unread > 0 && notice('warning', t('import.unread', { count: unread })),
    h('details', null, h('summary', null, t('request.look')),
      h('div', { class: 'stack' }, months, note(t('first.export.kept')), note(t('import.sample')), parts.map(sample))),
  ]
}
