// The screen of one folder (a strand): its files, uploads, who may read it, and its deletion.
import { isFileName, Refusal } from '../../../../registry/client/js/index.js'
import { parseName } from '../../../../registry/client/js/shapes.js'
import { nameOf } from '../model/parties.js'
import { isLinkStrand, listedAt } from '../model/permissions.js'
import { Problem, isUnanswered } from '../model/problem.js'
import { strandsOf } from '../model/records.js'
import { mayCover } from '../model/unreadable.js'
import { deleteStrand, filesOf, strandOf, vaultWithoutTrash } from '../model/vaults.js'
import { actions, button, runAction } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { pagedList } from '../ui/lists.js'
import { alertBox, emptyState, list, notice, page, paragraph, row, section } from '../ui/parts.js'
import { navigate, redraw } from '../ui/router.js'
import { date, t } from '../ui/text.js'
import { fileName, folderName, joinWithDots, kindName, listOf, sizeText } from '../ui/words.js'
import { grantList } from './company.js'
import { audienceBadges, downloadButton, grantsOf } from './data.js'
import { restoreOffer } from './restore-offer.js'
import { offerTakeOut } from './take-out.js'
import { unreadableSection } from './unreadable.js'

/** @import { Files, Strand } from '../../../../registry/client/js/index.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/**
 * The strand that a route names.
 * @param {Session} session
 * @param {string} id
 */
export function requireFolder(session, id) {
  const strand = strandOf(session, id)
  if (!strand || isLinkStrand(strand)) throw new Problem('error.folder.missing')
  return strand
}

/** @param {Context} context */
export default async function folderScreen({ session, params: [id], signal }) {
  const strand = requireFolder(session, id)
  const badges = h('div', { class: 'marks' }, audienceBadges([strand]))
  const readers = h('div', { class: 'stack', hidden: true })
  const [vault, content] = await Promise.all([
    nameOf(session, strand.provider),
    fileList(session, strand).catch((error) => listingError(session, strand, error)),
  ])

  /** @param {Awaited<ReturnType<typeof listedAt>>} listing */
  async function showReaders(listing) {
    const grants = grantsOf(strand, listing.grants)
    const unreadable = listing.unreadable.filter((grant) => mayCover(grant, [strand]))
    replace(badges, audienceBadges([strand], grants, unreadable))
    if (signal.aborted || grants.length + unreadable.length === 0) return
    replace(
      readers,
      grants.length > 0 && section(t('folder.readers'), await grantList(session, grants)),
      await unreadableSection(session, unreadable),
    )
    readers.hidden = false
  }

  listedAt(session, strand.provider).then(showReaders, () => {}) // the list of files shows the vault's error

  const lead = joinWithDots(listOf((strand.class ?? []).map(kindName)), vault)

  return page(
    { title: folderName(id), lead, back: '#/data' },
    badges,
    content,
    readers,
    section(
      t('data.more'),
      list(
        row({ icon: 'sheet', href: `#/data/${id}/edit`, title: t('folder.edit'), detail: t('folder.edit.hint') }),
        row({ icon: 'globe', href: `#/data/${id}/publish`, title: t('publish.title'), detail: t('publish.hint') }),
      ),
    ),
    actions(button(t('folder.delete'), () => deleteFolder(session, strand, vault), { icon: 'trash' })),
  )
}

/**
 * @param {Session} session
 * @param {Strand} strand
 * @param {string} vault its name
 */
async function deleteFolder(session, strand, vault) {
  const title = t('folder.delete.title', { folder: folderName(strand.id) })
  const isPermanent = Boolean(await vaultWithoutTrash(session, strand))
  const body = t(isPermanent ? 'folder.delete.final' : 'folder.delete.body', { vault })
  const confirmed = await confirm({ title, body, yes: t('folder.delete'), danger: true })
  if (!confirmed) return

  await deleteStrand(session, strand)
  toast(t('folder.deleted'))
  await navigate('#/data', { replace: true })
}

/**
 * The folder's files, newest first, with the buttons to upload and download.
 * @param {Session} session
 * @param {Strand} strand
 */
async function fileList(session, strand) {
  const fileStore = await filesOf(session, strand)
  const { files, omitted } = await fileStore.list()
  files.sort((a, b) => Date.parse(b.modified ?? '') - Date.parse(a.modified ?? '') || a.name.localeCompare(b.name))

  /** @param {typeof files} batch */
  const rows = (batch) =>
    batch.map((file) =>
      row({
        icon: 'file',
        href: `#/data/${strand.id}/file/${encodeURIComponent(file.name)}`,
        title: fileName(file.name),
        detail: joinWithDots(sizeText(file.size), file.modified && date(Date.parse(file.modified))),
      }),
    )

  // The types of records in this folder that have a screen of their own.
  const shapes = ['purchase', 'transaction', 'listening', 'viewing'].filter(
    (shape) =>
      strandsOf(session, shape).some(({ id }) => id === strand.id) &&
      files.some((file) => parseName(file.name)?.shape === shape),
  )

  return [
    shapes.length > 0 &&
      list(
        shapes.map((shape) =>
          row({
            icon: 'chart',
            href: `#/records/${shape}`,
            title: t(`shapes.${shape}`),
            detail: t('records.open.hint'),
          }),
        ),
      ),
    actions(
      uploadButton(fileStore, await vaultWithoutTrash(session, strand)),
      files.length > 0 && downloadButton(session, [strand], 'folder.download', strand.id),
    ),
    omitted > 0 && notice('warning', t('folder.omitted', { count: omitted })),
    files.length > 0 ? await pagedList(files, rows) : emptyState('file', paragraph(t('folder.empty'))),
  ]
}

/**
 * @param {Files} fileStore
 * @param {string} [trashlessVault] the name of the vault, if it has no trash
 */
function uploadButton(fileStore, trashlessVault) {
  const input = h('input', { type: 'file', multiple: true, hidden: true })
  const control = button(t('folder.upload'), () => input.click(), { kind: 'primary', icon: 'upload' })

  /** @param {ShowProgress} showProgress */
  async function onFilesChosen(showProgress) {
    const chosen = [...(input.files ?? [])]
    input.value = ''
    await uploadAll(fileStore, chosen, showProgress, trashlessVault)
  }

  input.addEventListener('change', () => runAction(control, onFilesChosen))
  return [control, input]
}

/**
 * Uploads files. One that this device cannot read is skipped. Any other failure stops the rest.
 * @param {Files} fileStore
 * @param {File[]} files
 * @param {ShowProgress} showProgress
 * @param {string} [trashlessVault]
 */
async function uploadAll(fileStore, files, showProgress, trashlessVault) {
  const unreadableNames = []
  let count = 0
  let stopMessage = ''
  for (const [at, file] of files.entries()) {
    showProgress(t('file.progress', { at: at + 1, of: files.length }))
    try {
      const uploaded = await upload(fileStore, file, trashlessVault)
      if (uploaded) count++
    } catch (error) {
      if (!(error instanceof Refusal) || error.reason !== 'local-file') {
        stopMessage = t('error.upload', { name: safeFileName(file.name), why: explain(error) })
        break
      }

      unreadableNames.push(safeFileName(file.name))
    }
  }

  if (count > 0) toast(t('folder.uploaded', { count }))
  if (count > 0 || !stopMessage) await redraw()
  const unreadableMessage =
    unreadableNames.length > 0 ? t('error.upload.local', { names: listOf(unreadableNames) }) : ''
  if (unreadableMessage || stopMessage) {
    throw new Problem('error.upload.both', { local: unreadableMessage, stopped: stopMessage })
  }
}

/**
 * Stores a file, and asks before it replaces another. Returns false if the holder declines.
 * @param {Files} fileStore
 * @param {File} file
 * @param {string} [trashlessVault]
 */
async function upload(fileStore, file, trashlessVault) {
  const name = safeFileName(file.name)
  try {
    await fileStore.put(name, file, { isNew: true })
  } catch (error) {
    // The refusal "precondition" means that a file of this name exists.
    if (!(error instanceof Refusal) || error.reason !== 'precondition') throw error
    const body = [t('file.replace.body', { name }), trashlessVault && t('deleted.final', { vault: trashlessVault })]
      .filter(Boolean)
      .join(' ')
    const question = { title: t('file.replace.title'), body, yes: t('file.replace') }
    const confirmed = await confirm(question)
    if (!confirmed) return false

    await fileStore.put(name, file)
  }

  return true
}

/**
 * A name that vaults take, as near as possible to the one on the holder's device.
 * @param {string} name
 */
function safeFileName(name) {
  // Control characters, slashes, and what a server could read as "." or "..".
  const unsafe = /[\p{Cc}\p{Bidi_Control}\\/]|%(?=2e(\.|%2e)*$)|^(?=[. ]*(;|$))/giu
  let safeName = name.toWellFormed().normalize().replace(unsafe, '_')
  // Only the length can be wrong now, so drop characters before the extension.
  while (!isFileName(safeName)) safeName = safeName.replace(/.(\.\w{1,8})?$/su, '$1')
  return safeName
}

/**
 * What stands in for the files if the vault has not listed them.
 * @param {Session} session
 * @param {Strand} strand
 * @param {unknown} error
 */
async function listingError(session, strand, error) {
  const offer = !isUnanswered(error) && (await restoreOffer(session, strand.id))
  if (offer) return offer

  return [
    alertBox(explain(error)),
    actions(
      button(t('again'), redraw, { kind: 'primary' }),
      button(t('takeOut'), () => offerTakeOut(session, [strand])),
    ),
  ]
}
