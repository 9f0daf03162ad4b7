// The parts of a company's screen that come from its record: its accreditation, and how to ask it to delete data.
// Anybody can register any name, and link to its screen. So the website is linked only for a company that the holder
// has dealt with, and whose accreditation is proved now.
import { lookUpParty } from '../model/parties.js'
import { h } from '../ui/dom.js'
import { badge, notice, paragraph, section } from '../ui/parts.js'
import { countryName, t } from '../ui/text.js'

/** @import { VerifiedGrant } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */

/**
 * @typedef {object} Standing
 * @property {'active' | 'pending' | 'suspended' | 'revoked' | 'absent' | 'unchecked'} status
 * @property {string} [domain]
 * @property {number} [epoch] rises when the company changes owners
 */

/**
 * @param {Session} session
 * @param {string} id
 * @returns {Promise<Standing>}
 */
export async function standingOf(session, id) {
  const found = await lookUpParty(session, id).catch(() => undefined)
  if (!found || found.stale) return { status: 'unchecked' }
  if (!found.record) return { status: 'absent' }

  const status = /** @type {Standing['status']} */ (found.organisation?.status ?? 'pending')
  return { status, domain: found.record.domain, epoch: found.organisation?.epoch }
}

/**
 * Shows whether a company is accredited, and whether it has changed owners since one of the holder's grants.
 * @param {string} id
 * @param {Standing} standing
 * @param {VerifiedGrant[]} grants
 */
export function standingNotices(id, { status, epoch = 0 }, grants) {
  const country = countryName(id.split(':')[2])
  const wasSold = grants.some(({ content }) => (content.grantee.epoch ?? epoch) < epoch)
  return [
    status === 'active'
      ? h('div', { class: 'marks' }, badge(t('request.accredited', { country }), 'good'))
      : notice('warning', t(`company.status.${status}`)),
    wasSold && notice('warning', t('company.sold')),
  ]
}

/**
 * Says how to have data deleted, if the holder has ever given the company a grant.
 * @param {Standing} standing
 * @param {VerifiedGrant[]} grants
 */
export function deletionSection({ status, domain }, grants) {
  if (grants.length === 0) return undefined

  const hasWebsite = status === 'active' && domain
  return section(
    t('company.delete'),
    paragraph(t('company.delete.how')),
    hasWebsite ? paragraph(t('company.website'), ' ', websiteLink(domain)) : paragraph(t('company.website.none')),
  )
}

/**
 * A link that tells the website nothing about the holder or the wallet.
 * @param {string} domain a host name, or in a test country localhost:PORT
 */
function websiteLink(domain) {
  const scheme = domain.startsWith('localhost:') ? 'http' : 'https'
  return h('a', { href: `${scheme}://${domain}/`, target: '_blank', rel: 'noopener noreferrer' }, domain)
}
