// Display of identity links: attestations that tie a passport to an ID document, a phone line or a bank account.
import { linkKinds } from '../../../../registry/client/js/index.js'
import { h } from './dom.js'
import { badge, facts } from './parts.js'
import { date, locale, t } from './text.js'
import { joinWithDots } from './words.js'

/** @import { Attestation } from '../../../../registry/client/js/attestation.js' */
/** @import { Link } from '../model/links.js' */
/** @import { IconName } from './icons.js' */

/** @type {Record<string, IconName>} */
export const linkIcons = { passport: 'passport', mobile: 'phone', broadband: 'globe', bank: 'building' }

/**
 * The value of a claim, with nothing left out.
 * @param {Attestation} attestation
 * @param {string} claim
 */
export function claimText({ claims }, claim) {
  const value = claims[claim]
  if (typeof value === 'boolean') return t(value ? 'claim.true' : 'claim.false')
  // A postal address.
  if (typeof value === 'object') {
    const town = [value.postal_code, value.locality].filter(Boolean).join(' ')
    return joinWithDots(
      value.formatted,
      [value.street_address, town, value.region, value.country].filter(Boolean).join(', '),
    )
  }

  if (claim === 'birthdate') return new Date(value).toLocaleDateString(locale(), { dateStyle: 'long', timeZone: 'UTC' })
  if (claim === 'iban') return value.replace(/.{4}(?=.)/g, '$& ') // in groups of four
  return value
}

/**
 * The claims that an attestation discloses, in the order of its kind.
 * @param {Attestation} attestation
 */
export const claimsOf = ({ kind, claims }) => linkKinds[kind].filter((claim) => claim in claims)

/**
 * Some claims with their values, and who has confirmed them.
 * @param {Attestation} attestation
 * @param {string} attestor
 * @param {string[]} [claims]
 */
export function claimFacts(attestation, attestor, claims = claimsOf(attestation)) {
  const { assurance, iat, exp } = attestation.content
  /** @type {[string, HTMLElement][]} */
  const values = claims.map((claim) => [t(`claim.${claim}`), h('bdi', null, claimText(attestation, claim))])
  return facts([
    ...values,
    [t('link.by'), attestor],
    [t('link.assurance'), t(`link.assurance.${assurance}`)],
    [t('link.valid'), t('link.span', { from: date(iat * 1000), until: date(exp * 1000) })],
  ])
}

/**
 * Names a link by its kind. Without a valid attestation, the kind is taken from the start of the file's name.
 * @param {Link} link
 */
export function linkTitle({ attestation, file }) {
  const kind = attestation?.kind ?? file.split('-')[0]
  return Object.hasOwn(linkKinds, kind) ? t(`link.kind.${kind}`) : file
}

/** @param {Link} link */
export function linkBadge({ status }) {
  if (status === 'good') return badge(t('link.good'), 'good')
  if (['ending', 'link-expired', 'unproved'].includes(status)) return badge(t(`link.${status}`), 'warning')
  return badge(t('link.bad'), 'warning')
}
