// One identity link: what it says, who has seen it, its renewal and its removal.
// An identity link is an attestation that ties the passport to an ID document, a phone line or a bank account. A
// grant's `shown` lists the attestations that it discloses to its company.
import { beginLogin } from '../model/link-login.js'
import { fileOf, isUsable, linksForSuccessor, listLinks, removeLink } from '../model/links.js'
import { allGrants, replaceGrant } from '../model/permissions.js'
import { Problem } from '../model/problem.js'
import { actions, button } from '../ui/actions.js'
import { claimFacts, linkBadge, linkTitle } from '../ui/claims.js'
import { confirm, toast } from '../ui/dialog.js'
import { h, replace, replaceOrHide } from '../ui/dom.js'
import { unreachableNotices } from '../ui/lists.js'
import { card, list, note, notice, page, row, section } from '../ui/parts.js'
import { navigate, redraw, whenShown } from '../ui/router.js'
import { t } from '../ui/text.js'
import { grantList } from './company.js'

/** @import { Link } from '../model/links.js' */
/** @import { VerifiedGrant } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function identityScreen({ session, params: [file], signal }) {
  const links = await listLinks(session)
  const link = links.find((candidate) => candidate.file === file)
  if (!link) throw new Problem('error.link.missing')
  const { attestation, status } = link

  const updatePrompt = h('div', { class: 'stack', role: 'status', hidden: true })
  const grantsRegion = h('div')
  whenShown(signal, async () => {
    const { grants, unreached } = await grantsShowing(session, link)
    replaceOrHide(updatePrompt, offerUpdate(session, link, links, grants))
    replace(
      grantsRegion,
      section(
        t('link.shownTo'),
        unreachableNotices(unreached, 'permissions.unreached'),
        grants.length > 0 && (await grantList(session, grants)),
        grants.length === 0 && unreached.length === 0 && note(t('link.shownTo.none')),
      ),
    )
  })

  async function renew() {
    if (!attestation) return
    const loginUrl = await beginLogin(session, { attestor: attestation.content.iss, kind: attestation.kind })
    location.assign(loginUrl)
  }

  return page(
    { title: linkTitle(link), back: '#/identities' },
    h('div', { class: 'marks' }, linkBadge(link)),
    !isUsable(link) && notice('warning', t(`error.link.${status}`)),
    updatePrompt,
    attestation && card(claimFacts(attestation, link.attestor)),
    actions(
      attestation && button(t('link.renew'), renew, { kind: status === 'good' ? 'secondary' : 'primary' }),
      button(t('link.remove'), () => confirmAndRemove(session, link), { icon: 'trash' }),
    ),
    list(row({ icon: 'upload', href: '#/identities/file', title: t('link.renew.file'), detail: t('linkFile.hint') })),
    grantsRegion,
  )
}

/**
 * @param {Session} session
 * @param {Link} link
 */
async function confirmAndRemove(session, link) {
  const question = { title: t('link.remove.title'), body: t('link.remove.body'), yes: t('link.remove'), danger: true }
  const confirmed = await confirm(question)
  if (!confirmed) return

  await removeLink(session, link)
  toast(t('link.removed'))
  await navigate('#/identities', { replace: true })
}

/**
 * The grants that show a link.
 * @param {Session} session
 * @param {Link} link
 */
async function grantsShowing(session, { file }) {
  const { grants, unreached } = await allGrants(session)
  return {
    grants: grants.filter((grant) => !grant.ended && grant.shown?.some((attestation) => fileOf(attestation) === file)),
    unreached,
  }
}

/**
 * Whether a grant outlasts the links that it shows, and the holder has newer ones.
 * @param {VerifiedGrant} grant
 * @param {Link[]} links
 */
function needsNewerLinks(grant, links) {
  const newer = linksForSuccessor(grant, links)
  if (grant.status !== 'live' || !newer || !grant.shown) return false
  return grant.shown.some((old, i) => old.content.exp < grant.content.exp && old.text !== newer[i])
}

/**
 * Offers to reissue the grants that still show an older attestation.
 * @param {Session} session
 * @param {Link} link
 * @param {Link[]} links
 * @param {VerifiedGrant[]} grants that show it
 */
function offerUpdate(session, link, links, grants) {
  const outdated = grants.filter((grant) => needsNewerLinks(grant, links))
  if (outdated.length === 0) return undefined

  const update = async () => {
    const signer = await session.grantSigner()
    await session.exclusive('grant', async () => {
      // Listed again, so that a second attempt skips what is done.
      const current = await grantsShowing(session, link)
      for (const grant of current.grants) {
        if (outdated.some(({ name }) => name === grant.name)) {
          await replaceGrant(session, grant, signer, { links: linksForSuccessor(grant, links) })
        }
      }
    })

    toast(t('link.updated'))
    await redraw()
  }

  return [
    notice('info', t('link.behind', { count: outdated.length })),
    actions(button(t('link.update'), update, { kind: 'primary' })),
  ]
}
