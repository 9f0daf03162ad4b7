// One file. It is a stranger's content, so it is shown only as text or as a picture.
import { Problem } from '../model/problem.js'
import { filesOf, finalVault } from '../model/vaults.js'
import { actions, button } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { download, empty, note, notice, page } from '../ui/parts.js'
import { go } from '../ui/router.js'
import { dateTime, t } from '../ui/text.js'
import { dotted, fileName, size } from '../ui/words.js'
import { named } from './folder.js'

const mostText = 100_000
const mostPicture = 25e6

// SVG is missing: it is a document, which could run on this origin if she opened it in a tab.
const pictures = /^image\/(png|jpeg|gif|webp|avif)$/

/** @param {import('../ui/router.js').Context} context */
export default async function file({ session, params: [id, name], signal }) {
  const strand = named(session, id)
  const [place, vault] = [await filesOf(session, strand), await finalVault(session, strand)]
  const item = (await place.list(name.slice(0, name.lastIndexOf('/') + 1))).files.find((file) => file.name === name)
  if (!item) throw new Problem('error.gate.not-found')
  const most = item.size > mostText ? mostText : undefined
  let content = await place.get(name, { most }).then((got) => got.content, (error) => {
    if (error.reason !== 'damaged') throw error
  })
  let view
  if (!content) view = notice('danger', t('error.file.damaged', { name: fileName(name) })) // she can still delete it
  else if (pictures.test(content.type) && item.size > mostPicture) view = noView(t('file.large', { most: size(mostPicture) }))
  else if (pictures.test(content.type)) {
    if (item.size > mostText) content = (await place.get(name)).content.slice(0, undefined, content.type)
    const src = URL.createObjectURL(content)
    signal.addEventListener('abort', () => URL.revokeObjectURL(src))
    view = h('img', { class: 'preview', src, alt: name, onerror: ({ target }) => target.replaceWith(noView(t('file.format'))) })
  } else {
    const text = textIn(new Uint8Array(await content.arrayBuffer()))
    view = !text ? noView(t(content.type.startsWith('image/') ? 'file.format' : 'file.noView')) : [
      h('pre', { class: 'preview code', tabindex: 0, role: 'region', 'aria-label': t('file.content') }, text),
      item.size > mostText && note(t('file.cut')),
    ]
  }
  const back = `#/data/${id}`
  const lead = dotted(size(item.size), item.modified && dateTime(Date.parse(item.modified)))
  return page({ title: fileName(name), back, lead },
    view,
    actions(
      button(t('file.download'), async () => download(name.slice(name.lastIndexOf('/') + 1), (await place.get(name)).content),
        { kind: 'primary', icon: 'download' }),
      button(t('file.delete'), async () => {
        const question = { title: t('file.delete.title'), yes: t('file.delete'), danger: true }
        if (vault && !(await confirm({ ...question, body: t('deleted.final', { vault }) }))) return
        await place.delete(name)
        toast(t('file.deleted'))
        await go(back, { replace: true })
      }, { icon: 'trash' })),
    note(vault ? t('deleted.final', { vault }) : t('file.delete.note')))
}

const noView = (/** @type {string} */ why) => empty('file', h('p', null, why))

/** The text at the beginning of a file, as programs save it: UTF-8, UTF-16 or Windows-1252. @param {Uint8Array} bytes */
function textIn(bytes) {
  const marked = { '255,254': 'utf-16le', '254,255': 'utf-16be' }[bytes.slice(0, 2).join()]
  let text
  try {
    text = new TextDecoder(marked ?? 'utf-8', { fatal: true }).decode(bytes, { stream: bytes.length === mostText })
  } catch {
    text = new TextDecoder('windows-1252').decode(bytes)
  }
  return /(?![\t\n\r\f])\p{Cc}|^%PDF-/u.test(text) ? undefined : text
}
