// The trash: deleted files and removed folders, which the holder can restore.
// In the model, a folder is a "strand". The `place` of an item in the trash is the id of its folder.
import { isLinkStrand } from '../model/permissions.js'
import { Problem } from '../model/problem.js'
import { findUnconfirmedRestore, listTrash, restoreItem, versionsAt, wouldReplace } from '../model/trash.js'
import { strandOf } from '../model/vaults.js'
import { button, form } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { pagedList, unreachableNotices } from '../ui/lists.js'
import { badge, collapsible, emptyState, field, note, notice, page, paragraph, row, select } from '../ui/parts.js'
import { redraw } from '../ui/router.js'
import { t } from '../ui/text.js'
import { fileName, folderName, joinWithDots } from '../ui/words.js'
import { shortFileList } from './move-parts.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function deletedScreen({ session }) {
  const { gone: items, unreached, former: formerVaults, final: vaultsWithoutTrash } = await listTrash(session)
  // A file that was restored although the request seemed to fail. The holder is told, so as not to try again.
  const reappeared = await findUnconfirmedRestore(session, items)
  // The folders that have files in the trash, except the one that holds identity links.
  const folders = session.strands
    .map(({ strand }) => strand)
    .filter((strand) => !isLinkStrand(strand) && items.some(({ name, place }) => name && place === strand.id))

  return page(
    { title: t('deleted.title'), lead: t('deleted.lead'), back: '#/data' },
    unreachableNotices(unreached, 'deleted.unreached'),
    reappeared && notice('info', t('deleted.cameBack', { name: fileName(String(reappeared.name)) })),
    vaultsWithoutTrash.map((vault) => notice('warning', t('deleted.final', { vault }))),
    folders.length > 0 && pointInTimeForm(session, folders),
    items.length > 0 &&
      (await pagedList(items, (batch) => Promise.all(batch.map((item) => deletedRow(session, item))))),
    items.length === 0 && unreached.length === 0 && emptyState('trash', paragraph(t('deleted.none'))),
    formerVaults.map(({ name }) => note(t('deleted.unreached', { vault: name }))),
  )
}

/**
 * @param {Session} session
 * @param {Awaited<ReturnType<typeof listTrash>>['gone'][number]} item a file, or a whole folder if it has no name
 */
async function deletedRow(session, item) {
  const title = item.name ? fileName(String(item.name)) : folderName(item.place)
  const until = Date.parse(item.until ?? '')
  const isAtOtherVault = strandOf(session, item.place)?.provider !== item.provider
  const origin = item.name
    ? joinWithDots(folderName(item.place), isAtOtherVault && item.vault)
    : t('deleted.folder', { vault: item.vault })
  const stored = Date.parse(item.stored ?? '')
  const savedAt = stored > 0 && t('deleted.saved', { time: new Date(stored) })
  const isEarlierVersion = await wouldReplace(session, item).catch(() => false) // Restore reports a failing vault

  async function restore() {
    // Look again, since another device may have stored the file meanwhile.
    if (await wouldReplace(session, item)) {
      const confirmed = await confirm({
        title: t('deleted.replace.title', { name: title }),
        body: t('deleted.replace.body'),
        yes: t('deleted.replace.yes'),
        danger: true,
      })
      if (!confirmed) return
    }

    await restoreItem(session, item)
    toast(t('deleted.done', { name: title }))
    await redraw()
  }

  return row({
    title,
    detail: [
      h('div', null, joinWithDots(origin, savedAt, until && t('deleted.until', { time: new Date(until) }))),
      isEarlierVersion && h('span', { class: 'marks' }, badge(t('deleted.earlier'), 'warning')),
    ],
    end: button(t('deleted.back'), restore, { label: `${t('deleted.back')}: ${title}` }),
  })
}

/**
 * Asks for a folder, and the time to which it is to be restored.
 * @param {Session} session
 * @param {Strand[]} folders
 */
function pointInTimeForm(session, folders) {
  const options = folders.map(({ id }) => ({ value: id, label: folderName(id) }))
  return collapsible(
    t('deleted.at'),
    note(t('deleted.at.note')),
    form(
      { text: t('deleted.at.look'), kind: 'secondary' },
      (data, showProgress) => restoreToTime(session, data, showProgress),
      field({ label: t('deleted.at.folder') }, select(options, { name: 'folder' })),
      field({ label: t('deleted.at.time') }, h('input', { type: 'datetime-local', name: 'at', step: 1 })),
    ),
  )
}

/**
 * Restores a folder's files to their versions at a past time, after showing what would change.
 * @param {Session} session
 * @param {FormData} data
 * @param {ShowProgress} showProgress
 */
async function restoreToTime(session, data, showProgress) {
  const strand = strandOf(session, String(data.get('folder')))
  const time = new Date(String(data.get('at')))
  if (!strand) throw new Problem('error.folder.missing')
  const latest = Math.max(Date.now(), session.now() * 1000) // the device's clock may be slow
  const isInPast = time.getTime() <= latest // false for an invalid date too
  if (!isInPast) throw new Problem('error.deleted.time')

  // `newer` names the files that did not exist then. `moved`: a move between vaults may have reset the files' times.
  const { chosen: versions, newer, moved } = await versionsAt(session, strand, time.getTime())
  const body = [
    paragraph(
      t(versions.length > 0 ? 'deleted.at.chosen' : 'deleted.at.none', {
        names: shortFileList(versions.map((version) => String(version.name))),
      }),
    ),
    newer.length > 0 && paragraph(t('deleted.at.newer', { names: shortFileList(newer) })),
    moved && notice('warning', t('deleted.at.moved')),
  ]

  const title = t('deleted.at.title', { folder: folderName(strand.id), time })
  if (versions.length === 0) {
    await confirm({ title, body, yes: t('understood'), no: false })
    return
  }

  const confirmed = await confirm({ title, body, yes: t('deleted.back') })
  if (!confirmed) return

  const failedNames = []
  let why = ''
  for (const [at, version] of versions.entries()) {
    showProgress(t('file.progress', { at: at + 1, of: versions.length }))
    try {
      await restoreItem(session, version)
    } catch (error) {
      if (/** @type {any} */ (error).reason === 'unreachable') throw error
      failedNames.push(String(version.name))
      why = explain(error)
    }
  }

  await redraw()
  if (failedNames.length > 0) throw new Problem('error.deleted.some', { names: shortFileList(failedNames), why })
  toast(t('deleted.at.done', { count: versions.length }))
}
