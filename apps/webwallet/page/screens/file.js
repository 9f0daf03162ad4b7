// The screen of one file. Its content is untrusted, so it is shown only as text or as a picture.
import { decode } from '../../../importer/text.js'
import { Problem } from '../model/problem.js'
import { filesOf, vaultWithoutTrash } from '../model/vaults.js'
import { actions, button } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { download, emptyState, note, notice, page, paragraph } from '../ui/parts.js'
import { navigate } from '../ui/router.js'
import { dateTime, t } from '../ui/text.js'
import { fileName, joinWithDots, sizeText } from '../ui/words.js'
import { requireFolder } from './folder.js'

/** @import { Files } from '../../../../registry/client/js/index.js' */
/** @import { Context } from '../ui/router.js' */

const maxTextBytes = 100_000
const maxPictureBytes = 25e6

// SVG is missing: it is a document, which could run on this origin if the holder opened it in a tab.
const pictureTypes = /^image\/(png|jpeg|gif|webp|avif)$/

/** @param {Context} context */
export default async function fileScreen({ session, params: [id, name], signal }) {
  const strand = requireFolder(session, id)
  const files = await filesOf(session, strand)
  // Set only if the vault has no trash, so that a deletion is permanent.
  const trashlessVault = await vaultWithoutTrash(session, strand)
  const directory = name.slice(0, name.lastIndexOf('/') + 1)
  const listing = await files.list(directory)
  const item = listing.files.find((file) => file.name === name)
  if (!item) throw new Problem('error.gate.not-found')
  const back = `#/data/${id}`

  async function save() {
    const { content } = await files.get(name)
    download(name.slice(directory.length), content)
  }

  async function remove() {
    if (trashlessVault) {
      const body = t('deleted.final', { vault: trashlessVault })
      const confirmed = await confirm({ title: t('file.delete.title'), body, yes: t('file.delete'), danger: true })
      if (!confirmed) return
    }

    await files.delete(name)
    toast(t('file.deleted'))
    await navigate(back, { replace: true })
  }

  const lead = joinWithDots(sizeText(item.size), item.modified && dateTime(Date.parse(item.modified)))

  return page(
    { title: fileName(name), back, lead },
    await preview(files, item, signal).catch((error) => previewFailure(error, name)),
    actions(
      button(t('file.download'), save, { kind: 'primary', icon: 'download' }),
      button(t('file.delete'), remove, { icon: 'trash' }),
    ),
    note(trashlessVault ? t('deleted.final', { vault: trashlessVault }) : t('file.delete.note')),
  )
}

/**
 * Fetches the beginning of a file, and the rest only if it turns out to be a picture.
 * @param {Files} files
 * @param {{ name: string, size: number }} item
 * @param {AbortSignal} signal
 */
async function preview(files, item, signal) {
  const { name } = item
  const isTruncated = item.size > maxTextBytes
  let { content } = await files.get(name, { most: isTruncated ? maxTextBytes : undefined })

  if (!pictureTypes.test(content.type)) return textPreview(content, isTruncated)
  if (item.size > maxPictureBytes) return noPreview(t('file.large', { most: sizeText(maxPictureBytes) }))

  if (isTruncated) {
    const whole = await files.get(name)
    content = whole.content.slice(0, undefined, content.type) // keeps the type that was checked
  }

  const src = URL.createObjectURL(content)
  signal.addEventListener('abort', () => URL.revokeObjectURL(src))

  return h('img', {
    class: 'preview',
    src,
    alt: name,
    onerror: ({ target }) => target.replaceWith(noPreview(t('file.format'))),
  })
}

/**
 * Stands in for a preview that has failed, since the file can still be downloaded or deleted.
 * @param {any} error
 * @param {string} name
 */
function previewFailure(error, name) {
  if (error.reason === 'damaged') return notice('danger', t('error.file.damaged', { name: fileName(name) }))
  return notice('warning', explain(error))
}

/**
 * @param {Blob} content
 * @param {boolean} isTruncated
 */
async function textPreview(content, isTruncated) {
  const bytes = new Uint8Array(await content.arrayBuffer())
  let text = ''
  for await (const piece of decode([bytes])) text += piece
  if (isTruncated) text = text.replace(/\ufffd$/, '') // the cut may be within a character

  const isBinary = /(?![\t\n\r\f])\p{Cc}|^%PDF-/u.test(text)
  if (!text || isBinary) return noPreview(t(content.type.startsWith('image/') ? 'file.format' : 'file.noView'))
  return [
    h('pre', { class: 'preview code', tabindex: 0, role: 'region', 'aria-label': t('file.content') }, text),
    isTruncated && note(t('file.cut')),
  ]
}

/** @param {string} why */
const noPreview = (why) => emptyState('file', paragraph(why))
