// The list of vaults to choose from, each with what its gate offers.
import { Problem } from '../model/problem.js'
import { activeVaults, offerOf } from '../model/vaults.js'
import { h, replace } from '../ui/dom.js'
import { choices, field, notice } from '../ui/parts.js'
import { countryName, locale, t } from '../ui/text.js'
import { dotted } from '../ui/words.js'

/** @import { Session } from '../model/session.js' */
/** @import { Vault, VaultOffer } from '../model/vaults.js' */

/** "Free", "€2.50 a month". @param {VaultOffer} offer */
export function priceOf({ price }) {
  if (!price || price === 'free') return t(price ? 'vaults.free' : 'vaults.noPrice')
  const amount = price.amount.toLocaleString(locale(), { style: 'currency', currency: price.currency })
  return t(`vaults.${price.per}`, { amount })
}

/** Gates count in powers of two, as their settings do. @param {number} bytes */
function space(bytes) {
  const step = Math.min(4, Math.max(1, Math.floor(Math.log2(bytes) / 10)))
  const unit = ['', 'kilobyte', 'megabyte', 'gigabyte', 'terabyte'][step]
  const count = Math.floor((10 * bytes) / 1024 ** step) / 10
  return t('vaults.space', { size: count.toLocaleString(locale(), { style: 'unit', unit }) })
}

/** @param {VaultOffer} offer */
export const termsLink = ({ terms }) =>
  terms && h('a', { href: terms, target: '_blank', rel: 'noopener noreferrer' }, t('terms.link', { site: new URL(terms).host }))

/** Asks a vault only when its row comes into view: there may be hundreds, and each learns her address. @param {Vault} vault */
function offerLine(vault) {
  const line = h('span', { class: 'offer' }, '\u00a0')
  const fill = (/** @type {VaultOffer} */ offer) => replace(line,
    dotted(offer.space && space(offer.space), priceOf(offer), offer.invitations && t('vaults.invitation')),
    offer.terms && [h('br'), termsLink(offer)])
  const watch = new IntersectionObserver((entries) => {
    if (!entries.some((entry) => entry.isIntersecting)) return
    watch.disconnect()
    offerOf(vault).then(fill, () => replace(line, t('vaults.silent')))
  })
  watch.observe(line)
  return line
}

/**
 * Radio buttons for vaults. The first of own is checked, or else the one that the host suggests, or the only one.
 * @param {Vault[]} vaults @param {string} legend
 * @param {unknown[]} own the providers that come first
 */
export function vaultList(vaults, legend, own) {
  const first = [...own, ...vaults.filter(({ suggested }) => suggested).map(({ id }) => id)]
  const rank = (/** @type {Vault} */ { id }) => (first.includes(id) ? first.indexOf(id) : first.length)
  return choices({ legend, name: 'vault' }, vaults.toSorted((a, b) => rank(a) - rank(b)).map((vault, i) => ({
    value: vault.id,
    label: vault.name,
    detail: [dotted(countryName(vault.country), vault.domain, vault.suggested && t('vaults.suggested')), offerLine(vault)],
    checked: i === 0 && (first.includes(vault.id) || vaults.length === 1),
  })))
}

/** @param {string} [value] */
export const invitationField = (value) =>
  field({ label: t('form.invitation') }, h('input', { name: 'invitation', value, autocomplete: 'off', autocapitalize: 'none' }))

/**
 * The accredited vaults to choose from, and a field for an invitation. Her own comes first.
 * @param {Session} session
 * @param {string} legend
 * @param {string} [except]
 * @param {string} [chosen] comes before her own
 */
export async function vaultChoice(session, legend, except, chosen) {
  const vaults = (await activeVaults(session)).filter(({ id }) => id !== except)
  if (vaults.length === 0) return notice('warning', t('error.form.noVault'))
  return [
    vaultList(vaults, legend, [chosen, session.store.get('vault'), ...session.strands.map((d) => d.strand.provider)]),
    h('details', null, h('summary', null, t('form.invited')), invitationField()),
  ]
}

/** @param {FormData} data of a form with vaultChoice */
export function chosenVault(data) {
  if (!data.has('vault')) throw new Problem('error.form.vault')
  return String(data.get('vault'))
}

/** @param {FormData} data of a form with vaultChoice */
export const invitationIn = (data) => String(data.get('invitation') ?? '').replace(/[\s"'“”„]/g, '')
