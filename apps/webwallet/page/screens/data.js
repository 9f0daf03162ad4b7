// The Data tab: the holder's folders (strands), and who may read each.
import { isOpen } from '../../../../registry/client/js/index.js'
import { Listing } from '../model/listing.js'
import { nameOf } from '../model/parties.js'
import { belongsTo, isLinkStrand } from '../model/permissions.js'
import { mayCover } from '../model/unreadable.js'
import { actions, button, link } from '../ui/actions.js'
import { h, replace, replaceOrHide } from '../ui/dom.js'
import { badge, emptyState, list, notice, page, paragraph, row, section } from '../ui/parts.js'
import { redraw, whenShown } from '../ui/router.js'
import { dateTime, t } from '../ui/text.js'
import { folderName, joinWithDots, kindName, listOf, shapeOf } from '../ui/words.js'
import { noSheetNotice, sheetReminderPage } from './add-sheet.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { VerifiedGrant } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Unreadable } from '../model/unreadable.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { IconName } from '../ui/icons.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function dataScreen({ session, signal }) {
  const reminder = sheetReminderPage(session)
  if (reminder) return reminder

  const strands = session.strands.map(({ strand }) => strand)
  const details = strands.filter(isDetail)
  // The three strands of name and addresses share one row.
  const groups = strands.filter((strand) => !isDetail(strand)).map((strand) => [strand])
  if (details.length > 0) groups.unshift(details)
  const rows = await Promise.all(groups.map((group) => folderRow(session, group)))

  // Vaults may be slow or unreachable, so what depends on them is filled in later.
  const vaultStatus = statusRegion()
  whenShown(signal, async () => {
    const wasLeaving = Boolean(session.steps.get('leave'))
    const listing = await Listing.open(session)
    replaceOrHide(vaultStatus, await vaultNotices(session, listing, wasLeaving))

    const grants = await listing.all(signal)
    if (signal.aborted) return
    for (const { update } of rows) update(listing, grants)
    if (!listing.moving && (await forgetEndedMove(session)) && !signal.aborted) await redraw()
  })

  const add = link(t('data.add'), '#/add', { kind: 'primary', icon: 'plus' })
  const folders =
    strands.length === 0
      ? emptyState('folder', paragraph(t('data.none')), add)
      : [
          list(rows.map(({ element }) => element)),
          actions(add, downloadButton(session, strands, 'data.download', t('data.archive'))),
        ]

  return page(
    { title: t('tab.data'), lead: strands.length > 0 && t('data.lead') },
    noSheetNotice(session),
    vaultStatus,
    expiringLinksRegion(session, strands, signal),
    unrevokedGrantsRegion(session, signal),
    folders,
    list(row({ icon: 'vault', href: '#/invitation', title: t('invitation.title'), detail: t('invitation.hint') })),
    section(
      t('data.records'),
      list(
        row({ icon: 'upload', href: '#/import', title: t('data.import'), detail: t('data.import.hint') }),
        details.length === 0 &&
          row({ icon: 'sheet', href: '#/details', title: t('details.title'), detail: t('details.hint') }),
        strands.length > 0 && row({ icon: 'tag', href: '#/tags', title: t('tags.title'), detail: t('tags.hint') }),
      ),
    ),
    session.known.length > 0 &&
      section(
        t('data.more'),
        list(
          row({ icon: 'trash', href: '#/deleted', title: t('deleted.title'), detail: t('deleted.hint') }),
          row({ icon: 'vault', href: '#/move-vault', title: t('moveVault.title'), detail: t('moveVault.hint') }),
        ),
      ),
  )
}

/**
 * Drops this browser's record of a move that another device has ended, and returns whether it did.
 * @param {Session} session
 */
async function forgetEndedMove(session) {
  if (!session.steps.get('move-vault')) return false
  const { findUnfinishedMoves } = await import('../model/move-state.js')
  await findUnfinishedMoves(session).catch(() => {}) // the record stays until the vaults and the registry answer
  return !session.steps.get('move-vault')
}

const statusRegion = () => h('div', { class: 'stack', role: 'status', hidden: true })

/**
 * The row for a folder or a group of them, and a function that updates it once the grants are known.
 * @param {Session} session
 * @param {Strand[]} strands
 */
async function folderRow(session, strands) {
  const vaultNames = await Promise.all(strands.map((strand) => nameOf(session, strand.provider)))
  const kinds = strands.flatMap((strand) => strand.class ?? []).map(kindName)
  const description = h('div', null, joinWithDots(listOf(kinds), listOf([...new Set(vaultNames)])))
  const badges = h('span', { class: 'marks' }, audienceBadges(strands))
  const title = h('span', null, folderLink(strands[0]).title)
  const element = row({ ...folderLink(strands[0]), title, detail: [description, badges] })

  /**
   * @param {Listing} listing
   * @param {VerifiedGrant[]} grants
   */
  function update(listing, grants) {
    const isUnreachable = listing.unreached.some(({ provider }) =>
      strands.some((strand) => strand.provider === provider || isLinkStrand(strand)),
    )
    replace(badges, audienceBadges(strands, isUnreachable ? undefined : grants, listing.unreadable))
    replace(title, folderLink(strands[0]).title) // a grant may have shown that this is an answer to a coalition

    // The screen of a folder offers to restore it, which those of records and details do not.
    const missing = strands.find((strand) => listing.missing.some(({ id }) => id === strand.id))
    if (missing && !isLinkStrand(missing)) element.querySelector('a')?.setAttribute('href', `#/data/${missing.id}`)
  }

  return { element, update }
}

/**
 * What the vaults have reported: lost data, deleted folders, and an unfinished move or closing that is news here.
 * @param {Session} session
 * @param {Listing} listing
 * @param {boolean} wasLeaving whether a closing was known before the vaults were asked
 */
async function vaultNotices(session, listing, wasLeaving) {
  const notices = await Promise.all(
    listing.lost.map(async ({ provider, from, to }) => {
      const vault = await nameOf(session, provider)
      return notice(
        'warning',
        t('data.lost', { vault, from: dateTime(Date.parse(from)), to: dateTime(Date.parse(to)) }),
      )
    }),
  )
  if (listing.missing.length > 0) {
    const { restoreOffer } = await import('./restore-offer.js')
    const offer = await restoreOffer(session)
    if (offer) notices.push(offer)
  }
  // `session.steps` has the unfinished tasks that this browser knows of. Those have a banner already.
  if (listing.moving && !session.steps.get('move-vault')) {
    notices.push(notice('info', t('unfinished.move-vault'), ' ', h('a', { href: '#/move-vault' }, t('continue'))))
  }
  if (!wasLeaving && session.steps.get('leave')) {
    notices.push(notice('info', t('unfinished.leave'), ' ', h('a', { href: '#/leave' }, t('continue'))))
  }
  return notices
}

/**
 * A region that fills with warnings of identity links (attestations, such as of an ID document) that expire.
 * @param {Session} session
 * @param {Strand[]} strands
 * @param {AbortSignal} signal
 */
function expiringLinksRegion(session, strands, signal) {
  const region = statusRegion()
  if (!strands.some(isLinkStrand)) return region

  whenShown(signal, async () => {
    const { expiryWarnings } = await import('./identities.js')
    const warnings = await expiryWarnings(session).catch(() => []) // other screens report an unreachable vault
    replaceOrHide(region, warnings)
  })
  return region
}

/**
 * A region that fills with warnings of grants that are still to be revoked at a former vault (stored as "endings").
 * @param {Session} session
 * @param {AbortSignal} signal
 */
function unrevokedGrantsRegion(session, signal) {
  const region = statusRegion()
  if (!session.store.get('endings')) return region

  whenShown(signal, async () => {
    const { unrevokedNotices } = await import('./copy.js')
    replaceOrHide(region, await unrevokedNotices(session))
  })
  return region
}

/**
 * Whether a strand holds the name, the email address or the postal address.
 * @param {Strand} strand
 */
const isDetail = ({ id }) => ['name', 'email', 'address'].includes(shapeOf(id) ?? '')

/**
 * How the row of a strand looks, and where it leads.
 * @param {Strand} strand
 * @returns {{ icon: IconName, href: string, title: string }}
 */
function folderLink(strand) {
  const title = folderName(strand.id)
  const shape = shapeOf(strand.id)
  if (isLinkStrand(strand)) return { icon: 'passport', href: '#/identities', title }
  if (isDetail(strand)) return { icon: 'sheet', href: '#/details', title: t('details.title') }
  if (shape) return { icon: 'chart', href: `#/records/${shape}`, title }
  return { icon: 'folder', href: `#/data/${strand.id}`, title }
}

/**
 * The grants that have not ended and share something of a strand. No grant names the strand of identity links: a grant
 * at any vault carries the links that it shows.
 * @param {Strand} strand
 * @param {VerifiedGrant[]} grants
 */
export function grantsOf(strand, grants) {
  const open = grants.filter(({ ended }) => !ended)
  if (isLinkStrand(strand)) return open.filter(({ shown = [] }) => shown.length > 0)
  return open.filter(({ content }) => belongsTo(content, strand))
}

/**
 * Badges that say who may read any of some strands, and their tags. Nothing is called private until the holder's grants
 * are known.
 * @param {Strand[]} strands
 * @param {VerifiedGrant[]} [allGrants]
 * @param {Unreadable[]} [unreadable]
 */
export function audienceBadges(strands, allGrants, unreadable = []) {
  const isUncertain = unreadable.some((grant) => mayCover(grant, strands))
  const grants = strands
    .flatMap((strand) => grantsOf(strand, allGrants ?? []))
    .filter((grant) => grant.status === 'live')
  const isPublic = strands.some((strand) => strand.visibility === 'public')
  const isOpenToAll = grants.some(({ content }) => isOpen(content))
  const isPrivate = Boolean(allGrants) && !isPublic && !isUncertain && grants.length === 0
  const companies = new Set(grants.filter(({ content }) => !isOpen(content)).map(({ content }) => content.grantee.id))
  const tags = new Set(strands.flatMap((strand) => strand.tags ?? []))

  return [
    isOpenToAll && badge(t('folder.open'), 'warning'),
    isPublic && !isOpenToAll && badge(t('folder.public')),
    isUncertain && badge(t('unreadable.badge'), 'warning'),
    isPrivate && badge(t('folder.granted')),
    companies.size > 0 && badge(t('folder.shared', { count: companies.size }), 'info'),
    [...tags].map((tag) => h('span', { class: 'tag' }, `#${tag}`)),
  ]
}

/**
 * A button that saves folders as a ZIP file.
 * @param {Session} session
 * @param {Strand[]} strands
 * @param {string} textKey
 * @param {string} name of the file
 */
export function downloadButton(session, strands, textKey, name) {
  /** @param {ShowProgress} showProgress */
  async function save(showProgress) {
    const { saveCopy } = await import('./copy.js')
    await saveCopy(session, strands, name, showProgress)
  }

  return button(t(textKey), save, { icon: 'download' })
}
