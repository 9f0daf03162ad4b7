// The list of vaults to choose from, each with the price and space that its gate (the vault's server) offers.
import { Problem } from '../model/problem.js'
import { activeVaults, offerOf } from '../model/vaults.js'
import { h, replace } from '../ui/dom.js'
import { choices, collapsible, field, notice } from '../ui/parts.js'
import { countryName, locale, t } from '../ui/text.js'
import { joinWithDots, listOf } from '../ui/words.js'

/** @import { Session } from '../model/session.js' */
/** @import { Vault, VaultOffer } from '../model/vaults.js' */

/**
 * "Free", "€2.50 a month".
 * @param {VaultOffer} offer
 */
export function priceOf({ price }) {
  if (!price) return t('vaults.noPrice')
  if (price === 'free') return t('vaults.free')
  const amount = price.amount.toLocaleString(locale(), { style: 'currency', currency: price.currency })
  return t(`vaults.${price.per}`, { amount })
}

/**
 * The space that a vault offers, rounded down to one decimal. A kilobyte is 1024 bytes here, as in a gate's settings.
 * @param {number} bytes
 */
function spaceText(bytes) {
  const exponent = Math.min(4, Math.max(1, Math.floor(Math.log2(bytes) / 10)))
  const unit = ['', 'kilobyte', 'megabyte', 'gigabyte', 'terabyte'][exponent]
  const count = Math.floor((10 * bytes) / 1024 ** exponent) / 10
  return t('vaults.space', { size: count.toLocaleString(locale(), { style: 'unit', unit }) })
}

/** @param {string} href */
function termsLink(href) {
  return h('a', { href, target: '_blank', rel: 'noopener noreferrer' }, t('terms.link', { site: new URL(href).host }))
}

/**
 * Fetches a vault's offer only when its row comes into view: there may be hundreds, and each sees the holder's IP
 * address.
 * @param {Vault} vault
 */
function offerLine(vault) {
  const line = h('span', { class: 'offer' }, '\u00a0')

  /** @param {VaultOffer} offer */
  const fill = (offer) =>
    replace(
      line,
      joinWithDots(offer.space && spaceText(offer.space), priceOf(offer), offer.invitations && t('vaults.invitation')),
      offer.terms && [h('br'), termsLink(offer.terms)],
    )

  const observer = new IntersectionObserver((entries) => {
    if (!entries.some((entry) => entry.isIntersecting)) return
    observer.disconnect()
    offerOf(vault).then(fill, () => replace(line, t('vaults.silent')))
  })
  observer.observe(line)
  return line
}

/**
 * Radio buttons for vaults. The first preferred vault is checked, or else the one that the host suggests, or the only
 * one.
 * @param {Vault[]} vaults
 * @param {string} legend
 * @param {unknown[]} preferred the providers that come first
 */
export function vaultList(vaults, legend, preferred) {
  const order = [...preferred, ...vaults.filter(({ suggested }) => suggested).map(({ id }) => id)]
  /** @param {Vault} vault */
  const rank = ({ id }) => (order.includes(id) ? order.indexOf(id) : order.length)
  const sorted = vaults.toSorted((a, b) => rank(a) - rank(b))
  const options = sorted.map((vault, i) => ({
    value: vault.id,
    label: vault.name,
    detail: [
      joinWithDots(countryName(vault.country), vault.domain, vault.suggested && t('vaults.suggested')),
      offerLine(vault),
    ],
    checked: i === 0 && (order.includes(vault.id) || vaults.length === 1),
  }))
  return choices({ legend, name: 'vault' }, options)
}

/**
 * Warns that vaults of these countries may be missing from the list.
 * @param {string[]} countries
 */
export function incompleteNotice(countries) {
  if (countries.length === 0) return undefined
  return notice('warning', t('vaults.incomplete', { countries: listOf(countries.map(countryName)) }))
}

/** @param {string} [value] */
export function invitationField(value) {
  return field(
    { label: t('form.invitation') },
    h('input', { name: 'invitation', value, autocomplete: 'off', autocapitalize: 'none' }),
  )
}

/**
 * The accredited vaults to choose from, and a field for an invitation. The holder's own comes first.
 * @param {Session} session
 * @param {string} legend
 * @param {string} [except] the id of a vault to leave out
 * @param {string} [chosen] the id of a vault to put before the holder's own
 */
export async function vaultChoice(session, legend, except, chosen) {
  const listing = await activeVaults(session)
  const vaults = listing.vaults.filter(({ id }) => id !== except)
  if (vaults.length === 0) return notice('warning', t('error.form.noVault'))

  const preferredVaults = [chosen, session.store.get('vault'), ...session.strands.map(({ strand }) => strand.provider)]
  return [
    incompleteNotice(listing.incomplete),
    vaultList(vaults, legend, preferredVaults),
    collapsible(t('form.invited'), invitationField()),
  ]
}

/** @param {FormData} data of a form with vaultChoice */
export function chosenVault(data) {
  if (!data.has('vault')) throw new Problem('error.form.vault')
  return String(data.get('vault'))
}

/**
 * The invitation code, without the spaces and quotation marks that pasting may add.
 * @param {FormData} data of a form with vaultChoice
 */
export const codeIn = (data) => String(data.get('invitation') ?? '').replace(/[\s"'“”„]/g, '')

/**
 * The code for the chosen vault. It refuses one that carries folders, which may be for another vault.
 * @param {FormData} data of a form with vaultChoice
 */
export function invitationIn(data) {
  const code = codeIn(data)
  if (code.includes('@')) throw new Problem('error.invitation.folders')
  return code
}

/**
 * Where new data is to be stored.
 * @param {FormData} data of a form with vaultChoice
 */
export const chosenHome = (data) => ({ provider: chosenVault(data), invitation: invitationIn(data) })
