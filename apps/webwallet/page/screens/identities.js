// Lists the holder's identity links: attestations of an ID document, a phone line or a bank account.
import { listLinks } from '../model/links.js'
import { actions, link } from '../ui/actions.js'
import { claimsOf, claimText, linkBadge, linkIcons, linkTitle } from '../ui/claims.js'
import { h } from '../ui/dom.js'
import { emptyState, list, note, notice, page, paragraph, row } from '../ui/parts.js'
import { date, t } from '../ui/text.js'
import { joinWithDots } from '../ui/words.js'

/** @import { Link } from '../model/links.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Pick<Link, 'file'>} link */
export const identityRoute = ({ file }) => `#/identity/${encodeURIComponent(file)}`

/** @param {Context} context */
export default async function identitiesScreen({ session }) {
  const links = await listLinks(session)
  const add = link(t('links.add'), '#/identities/add', { kind: 'primary', icon: 'plus' })
  return page(
    { title: t('links.title'), lead: t('links.lead'), back: '#/benefits' },
    links.length === 0
      ? emptyState('passport', paragraph(t('links.none')), add)
      : [list(links.map(linkRow)), actions(add)],
    note(t('links.note')),
  )
}

/** @param {Link} identity */
function linkRow(identity) {
  const { attestation, attestor } = identity
  const untilKey = identity.status === 'link-expired' ? 'grant.ended' : 'grant.until'
  const until = attestation ? t(untilKey, { date: date(attestation.content.exp * 1000) }) : undefined
  const values = attestation
    ? claimsOf(attestation)
        .filter((claim) => claim !== 'age_over_18')
        .map((claim) => claimText(attestation, claim))
    : []

  return row({
    icon: attestation ? linkIcons[attestation.kind] : 'warning',
    href: identityRoute(identity),
    title: linkTitle(identity),
    detail: [
      h('div', { class: 'clamp' }, joinWithDots(attestor, ...values)),
      h('span', { class: 'marks' }, linkBadge(identity), until),
    ],
  })
}

/**
 * A warning for each link that expires soon, or has expired.
 * @param {Session} session
 */
export async function expiryWarnings(session) {
  const links = await listLinks(session)
  const expiring = links.filter(({ status }) => status === 'ending' || status === 'link-expired')
  return expiring.map((identity) => {
    const kind = linkTitle(identity)
    const expiry = date((identity.attestation?.content.exp ?? 0) * 1000)
    const renewLink = h(
      'a',
      { href: identityRoute(identity), 'aria-label': `${t('link.renew')}: ${kind}` },
      t('link.renew'),
    )
    return notice('warning', t(`links.${identity.status}`, { kind, date: expiry }), ' ', renewLink)
  })
}
