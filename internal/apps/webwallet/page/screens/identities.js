// Lists the holder's identity links: attestations of an ID document, a phone line or a bank account.
import { listLinks } from '../model/links.js'
import { actions, link } from '../ui/actions.js'
import { claimsOf, claimText, linkBadge, linkIcons, linkTitle } from '../ui/claims.js'
import { h } from '../ui/dom.js'
import { empty, list, note, notice, page, paragraph, row } from '../ui/parts.js'
import { date, t } from '../ui/text.js'
import { dotted } from '../ui/words.js'

/** @import { Link } from '../model/links.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Pick<Link, 'file'>} link */
export const routeOf = ({ file }) => `#/identity/${encodeURIComponent(file)}`

/** @param {Context} context */
export default async function identities({ session }) {
  const links = await listLinks(session)
  const add = link(t('links.add'), '#/identities/add', { kind: 'primary', icon: 'plus' })
  return page({ title: t('links.title'), lead: t('links.lead'), back: '#/benefits' },
    links.length === 0 ? empty('passport', paragraph(t('links.none')), add) : [list(links.map(linkRow)), actions(add)],
    note(t('links.note')))
}

/** @param {Link} one */
function linkRow(one) {
  const { attestation: a, attestor } = one
const untilKey = one.status === 'link-expired' ? 'grant.ended' : 'grant.until'
const until = a ? t(untilKey, { date: date(a.content.exp * 1000) }) : undefined
  const values = a ? claimsOf(a).filter((claim) => claim !== 'age_over_18').map((claim) => claimText(a, claim)) : []
  return row({
    icon: a ? linkIcons[a.kind] : 'warning',
    href: routeOf(one),
    title: linkTitle(one),
    detail: [h('div', { class: 'clamp' }, dotted(attestor, ...values)), h('span', { class: 'marks' }, linkBadge(one), until)],
  })
}

/**
 * A warning for each link that expires soon, or has expired.
 * @param {Session} session
 */
export async function expiryWarnings(session) {
const links = await listLinks(session)
const expiring = links.filter(({ status }) => status === 'ending' || status === 'link-expired')
return expiring.map((one) => {
const kind = linkTitle(one)
const expiry = date((one.attestation?.content.exp ?? 0) * 1000)
const renewLink = h('a', { href: routeOf(one), 'aria-label': `${t('link.renew')}: ${kind}` }, t('link.renew'))
return notice('warning', t(`links.${one.status}`, { kind, date: expiry }), ' ', renewLink)
})
}
