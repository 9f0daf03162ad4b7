// My data: her folders.
import { isOpen } from '../../../../../registry/client/js/index.js'
import { Listing } from '../model/listing.js'
import { nameOf } from '../model/parties.js'
import { isLinkStrand } from '../model/permissions.js'
import { mayCover } from '../model/unreadable.js'
import { actions, button, link } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { badge, empty, list, notice, page, row, section } from '../ui/parts.js'
import { whenShown } from '../ui/router.js'
import { dateTime, t } from '../ui/text.js'
import { dotted, folderName, kindName, listOf, shapeOf } from '../ui/words.js'
import { askForSheet, noSheetNotice } from './add-sheet.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Permit } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function data({ session, signal }) {
  const ask = askForSheet(session)
  if (ask) return ask
  const strands = session.strands.map((d) => d.strand)
  const details = strands.filter(isDetail)
  // The three strands of name and addresses share one row.
  const groups = [details, ...strands.filter((strand) => !isDetail(strand)).map((strand) => [strand])].filter(([some]) => some)
  const vaults = await Promise.all(groups.map((group) => Promise.all(group.map((strand) => nameOf(session, strand.provider)))))
  // Her vaults may be slow or silent, so who may read follows later.
  const marks = groups.map((group) => h('span', { class: 'marks' }, audience(group)))
  const titles = groups.map(([strand]) => h('span', null, entrance(strand).title))
  const losses = h('div', { class: 'stack', role: 'status', hidden: true })
  whenShown(signal, async () => {
    const closing = session.steps.get('leave')
    const listing = await Listing.open(session)
    replace(losses, await Promise.all(listing.lost.map(async ({ provider, from, to }) => notice('warning', t('data.lost',
      { vault: await nameOf(session, provider), from: dateTime(Date.parse(from)), to: dateTime(Date.parse(to)) })))))
    if (listing.moving && !session.steps.get('move-vault'))
      losses.append(notice('info', t('unfinished.move-vault'), ' ', h('a', { href: '#/move-vault' }, t('continue'))))
    if (!closing && session.steps.get('leave'))
      losses.append(notice('info', t('unfinished.leave'), ' ', h('a', { href: '#/leave' }, t('continue'))))
    losses.hidden = !losses.firstChild
    const grants = await listing.all(signal)
    if (!signal.aborted) groups.forEach((group, i) => {
      const known = !listing.unreached.some(({ provider }) => group.some((strand) => strand.provider === provider))
      replace(marks[i], audience(group, known ? grants : undefined, listing.unreadable))
      replace(titles[i], entrance(group[0]).title) // a grant may have shown that this is her answer to a coalition
    })
  })
  const warnings = h('div', { class: 'stack', role: 'status', hidden: true })
  if (strands.some(isLinkStrand)) whenShown(signal, async () => {
    const { endings } = await import('./identities.js')
    replace(warnings, await endings(session).catch(() => [])) // other screens tell of a silent vault
    warnings.hidden = !warnings.firstChild
  })
  const unended = h('div', { class: 'stack', role: 'status', hidden: true })
  if (session.store.get('endings')) whenShown(signal, async () => {
    replace(unended, await (await import('./copy.js')).endingNotices(session))
    unended.hidden = !unended.firstChild
  })
  const add = link(t('data.add'), '#/add', { kind: 'primary', icon: 'plus' })
  return page({ title: t('tab.data'), lead: strands.length > 0 && t('data.lead') },
    noSheetNotice(session),
    losses,
    warnings,
    unended,
    strands.length === 0 ? empty('folder', h('p', null, t('data.none')), add) : [
      list(groups.map((group, i) => row({
        ...entrance(group[0]),
        title: titles[i],
        detail: [
          h('div', null, dotted(listOf(group.flatMap((s) => s.class ?? []).map(kindName)), listOf([...new Set(vaults[i])]))),
          marks[i],
        ],
      }))),
      actions(add, downloadButton(session, strands, 'data.download', t('data.archive'))),
    ],
    section(t('data.records'), list(
      row({ icon: 'upload', href: '#/import', title: t('data.import'), detail: t('data.import.hint') }),
      details.length === 0 && row({ icon: 'sheet', href: '#/details', title: t('details.title'), detail: t('details.hint') }),
      strands.length > 0 && row({ icon: 'tag', href: '#/tags', title: t('tags.title'), detail: t('tags.hint') }))),
    session.known.length > 0 && section(t('data.more'), list(
      row({ icon: 'trash', href: '#/deleted', title: t('deleted.title'), detail: t('deleted.hint') }),
      row({ icon: 'vault', href: '#/move-vault', title: t('moveVault.title'), detail: t('moveVault.hint') }))))
}

/** @param {Strand} strand */
const isDetail = ({ id }) => ['name', 'email', 'address'].includes(shapeOf(id) ?? '')

/** How the row of a strand looks, and where it leads.
 * @param {Strand} strand @returns {{ icon: import('../ui/icons.js').IconName, href: string, title: string }} */
function entrance(strand) {
  const [title, shape] = [folderName(strand.id), shapeOf(strand.id)]
  if (isLinkStrand(strand)) return { icon: 'passport', href: '#/identities', title }
  if (isDetail(strand)) return { icon: 'sheet', href: '#/details', title: t('details.title') }
  return shape ? { icon: 'chart', href: `#/records/${shape}`, title } : { icon: 'folder', href: `#/data/${strand.id}`, title }
}

/** The grants that have not ended and name a strand. @param {Strand} strand @param {Permit[]} grants */
export const grantsOf = ({ provider, path }, grants) =>
  grants.filter(({ ended, content }) => !ended && content.aud === provider && content.paths.includes(path))

/** Badges that say who may read any of some strands, and their tags. Nothing is called private until her grants are known.
 * @param {Strand[]} strands @param {Permit[]} [all] @param {import('../model/unreadable.js').Unreadable[]} [unreadable] */
export function audience(strands, all, unreadable = []) {
  const unsure = unreadable.some((grant) => mayCover(grant, strands))
  const grants = strands.flatMap((strand) => grantsOf(strand, all ?? [])).filter((grant) => grant.status === 'live')
  const listed = strands.some((strand) => strand.visibility === 'public')
  const companies = new Set(grants.filter((g) => !isOpen(g.content)).map((g) => g.content.grantee.id)).size
  return [
    grants.some((g) => isOpen(g.content)) ? badge(t('folder.open'), 'warning') : listed && badge(t('folder.public')),
    unsure && badge(t('unreadable.badge'), 'warning'),
    all && !listed && !unsure && grants.length === 0 && badge(t('folder.granted')),
    companies > 0 && badge(t('folder.shared', { count: companies }), 'info'),
    [...new Set(strands.flatMap((strand) => strand.tags ?? []))].map((tag) => h('span', { class: 'tag' }, `#${tag}`)),
  ]
}

/** @param {Session} session @param {Strand[]} strands @param {string} key of its text @param {string} name of the file */
export const downloadButton = (session, strands, key, name) =>
  button(t(key), async (say) => (await import('./copy.js')).saveCopy(session, strands, name, say), { icon: 'download' })
