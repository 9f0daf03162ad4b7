// Confirmed identities: her identity links, and the warning before one ends.
import { listLinks } from '../model/links.js'
import { actions, link } from '../ui/actions.js'
import { claimsOf, claimText, linkBadge, linkIcons, linkTitle } from '../ui/claims.js'
import { h } from '../ui/dom.js'
import { empty, list, note, notice, page, row } from '../ui/parts.js'
import { date, t } from '../ui/text.js'
import { dotted } from '../ui/words.js'

/** @import { Link } from '../model/links.js' */

/** @param {Pick<Link, 'file'>} link */
export const routeOf = ({ file }) => `#/identity/${encodeURIComponent(file)}`

/** @param {import('../ui/router.js').Context} context */
export default async function identities({ session }) {
  const links = await listLinks(session)
  const add = link(t('links.add'), '#/identities/add', { kind: 'primary', icon: 'plus' })
  return page({ title: t('links.title'), lead: t('links.lead'), back: '#/benefits' },
    links.length === 0 ? empty('passport', h('p', null, t('links.none')), add) : [list(links.map(linkRow)), actions(add)],
    note(t('links.note')))
}

/** @param {Link} one */
function linkRow(one) {
  const { attestation: a, attestor } = one
  const until = a && t(one.status === 'link-expired' ? 'grant.ended' : 'grant.until', { date: date(a.content.exp * 1000) })
  const values = a ? claimsOf(a).filter((claim) => claim !== 'age_over_18').map((claim) => claimText(a, claim)) : []
  return row({
    icon: a ? linkIcons[a.kind] : 'warning',
    href: routeOf(one),
    title: linkTitle(one),
    detail: [h('div', { class: 'clamp' }, dotted(attestor, ...values)), h('span', { class: 'marks' }, linkBadge(one), until)],
  })
}

/** A warning for each link that ends soon, or has ended. @param {import('../model/session.js').Session} session */
export const endings = async (session) =>
  (await listLinks(session)).filter(({ status }) => status === 'ending' || status === 'link-expired').map((one) =>
    notice('warning',
      t(`links.${one.status}`, { kind: linkTitle(one), date: date((one.attestation?.content.exp ?? 0) * 1000) }), ' ',
      h('a', { href: routeOf(one), 'aria-label': `${t('link.renew')}: ${linkTitle(one)}` }, t('link.renew'))))
