// The screen of one permission (a grant): what it allows, its status, and the buttons that revoke, confirm or renew it.
// As in a JWT, a grant's content has `iat` and `exp` in seconds. Its `aud` is the vault.
import { linksForSuccessor, listLinks } from '../model/links.js'
import { Listing } from '../model/listing.js'
import { nameOf } from '../model/parties.js'
import { confirmGrant, day, describeGrants, originalLifetime, renew } from '../model/permissions.js'
import { Problem } from '../model/problem.js'
import { actions, button, link } from '../ui/actions.js'
import { claimFacts } from '../ui/claims.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { card, facts, list, notice, page, row, section } from '../ui/parts.js'
import { navigate, redraw } from '../ui/router.js'
import { terms } from '../ui/terms.js'
import { date, dateTime, t } from '../ui/text.js'
import { days, endDate, expiryText, folderAt, granteeName, linkName, listOf, statusBadge } from '../ui/words.js'
import { revokeGrant } from './company.js'
import { owedCard } from './owed-card.js'
import { unreadableSection } from './unreadable.js'

/** @import { VerifiedGrant } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function permissionScreen({ session, host, params: [name], signal }) {
  const [listing, { classes }] = await Promise.all([Listing.open(session), host.file('vocabulary.json')])
  const related = await listing.named([name])
  const grant = related.find((candidate) => candidate.name === name)
  const unreadableView = await unreadableSection(session, listing.unreadable)
  // The grant may be one that this wallet cannot read, or be at a vault that did not answer.
  if (!grant && unreadableView) return page({ title: t('tab.permissions'), back: '#/permissions' }, unreadableView)
  if (!grant) throw listing.unreached[0]?.error ?? new Problem('error.grant.missing')

  const { content } = grant
  const [vault] = await Promise.all([nameOf(session, content.aud), describeGrants(session, [grant])])
  const { status, ended } = grant
  const company = granteeName(grant)
  const companyId = content.grantee.id
  const chain = withPredecessors(grant)
  const original = chain[chain.length - 1]
  const readsWholeFolders = !content.shapes && content.paths.length > 0 && content.actions.includes('read')

  return page(
    { title: company, back: '#/permissions' },
    h('div', { class: 'marks' }, statusBadge(grant), expiryText(grant)),
    status !== 'live' && notice(ended ? 'info' : 'warning', t(`why.${status}`, { company, vault })),
    grantActions(session, grant),
    unreadableView,
    card(
      facts([
        [t('grant.folders'), listOf(content.paths.map((path) => folderAt(session, content.aud, path)))],
        [t('grant.part'), readsWholeFolders && t('grant.part.all')],
        [t('grant.vault'), vault],
        [t('grant.given'), dateTime(original.content.iat * 1000)],
      ]),
    ),
    await identityLinkSections(session, grant),
    owedCard(session, chain, signal),
    terms(content, { company, classes, ended, howLong: t('grant.until', { date: endDate(grant) }) }),
    companyId !== 'anyone' &&
      list(row({ icon: 'building', title: t('company.about'), href: `#/company/${companyId}` })),
  )
}

/**
 * A grant and those that it has replaced, newest first.
 * @param {VerifiedGrant} grant
 */
function withPredecessors(grant) {
  const chain = [grant]
  for (let earlier = grant.replaced; earlier; earlier = earlier.replaced) chain.push(earlier)
  return chain
}

/**
 * @param {Session} session
 * @param {VerifiedGrant} grant
 */
function grantActions(session, grant) {
  const { status, ended } = grant
  const [successor] = grant.successors
  // "key-gone": the key that signed the grant is no longer in the passport.
  const isRenewable = ['live', 'key-gone'].includes(status) && !successor

  async function resume() {
    await session.askPasskey()
    await confirmGrant(session, grant)
    toast(t('grant.confirmed'))
    await redraw()
  }

  return actions(
    !ended && button(t('grant.revoke'), () => revokeGrant(session, grant), { kind: 'danger' }),
    status === 'paused' && button(t('grant.confirm'), resume),
    isRenewable && button(t('grant.renew'), () => confirmAndRenew(session, grant)),
    successor && link(t('grant.next'), `#/permissions/${successor.name}`),
  )
}

/**
 * A section for each identity link that the grant shows to the company.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 */
function identityLinkSections(session, grant) {
  const sections = (grant.shown ?? []).map(async (attestation) => {
    const needsRenewal = !grant.ended && attestation.content.exp <= session.now()
    const attestor = await nameOf(session, attestation.content.iss)
    return section(
      linkName(attestation.kind),
      needsRenewal && notice('warning', t('grant.link.ended'), ' ', h('a', { href: '#/identities' }, t('links.title'))),
      card(claimFacts(attestation, attestor)),
    )
  })
  return Promise.all(sections)
}

/**
 * @param {Session} session
 * @param {VerifiedGrant} grant
 */
async function confirmAndRenew(session, grant) {
  const links = grant.shown ? linksForSuccessor(grant, await listLinks(session)) : undefined
  if (grant.shown && !links) throw new Problem('error.grant.link')

  const lifetime = originalLifetime(grant)
  const body = t('grant.renew.body', {
    company: granteeName(grant),
    days: days(lifetime / day),
    date: date((session.now() + lifetime) * 1000),
  })
  const confirmed = await confirm({ title: t('grant.renew.title'), body, yes: t('grant.renew') })
  if (!confirmed) return

  const signer = await session.grantSigner()
  const successor = await renew(session, grant, signer, links)
  toast(t('grant.renewed'))
  await navigate(`#/permissions/${successor.name}`, { replace: true })
}
