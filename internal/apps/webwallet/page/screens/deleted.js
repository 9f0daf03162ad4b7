// What she has deleted or taken out, and can bring back.
import { isLinkStrand } from '../model/permissions.js'
import { Problem } from '../model/problem.js'
import { bringBack, cameBack, listGone, versionsAt } from '../model/trash.js'
import { strandOf } from '../model/vaults.js'
import { button, form } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { missing, paged } from '../ui/lists.js'
import { empty, field, note, notice, page, row, select } from '../ui/parts.js'
import { redraw } from '../ui/router.js'
import { t } from '../ui/text.js'
import { dotted, fileName, folderName } from '../ui/words.js'
import { someOf } from './move-parts.js'

/** @import { Session } from '../model/session.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function deleted({ session }) {
  const { gone, unreached, former, final } = await listGone(session)
  const back = await cameBack(session, gone)
  const rows = (/** @type {typeof gone} */ some) => some.map((item) => {
    const title = item.name ? fileName(String(item.name)) : folderName(item.place)
    const until = Date.parse(item.until ?? '')
    return row({
      title,
      detail: dotted(item.name ? folderName(item.place) : t('deleted.folder', { vault: item.vault }),
        item.name && strandOf(session, item.place)?.provider !== item.provider && item.vault,
        until && t('deleted.until', { time: new Date(until) })),
      end: button(t('deleted.back'), async () => {
        await bringBack(session, item)
        toast(t('deleted.done', { name: title }))
        await redraw()
      }, { label: `${t('deleted.back')}: ${title}` }),
    })
  })
  const folders = session.strands.map((d) => d.strand).filter((strand) =>
    !isLinkStrand(strand) && gone.some(({ name, place }) => name && place === strand.id))
  return page({ title: t('deleted.title'), lead: t('deleted.lead'), back: '#/data' },
    missing(unreached, 'deleted.unreached'),
    back && notice('info', t('deleted.cameBack', { name: fileName(String(back.name)) })),
    final.map((vault) => notice('warning', t('deleted.final', { vault }))),
    folders.length > 0 && h('details', null, h('summary', null, t('deleted.at')), note(t('deleted.at.note')),
      form({ text: t('deleted.at.look'), kind: 'secondary' }, (data, say) => backToTime(session, data, say),
        field({ label: t('deleted.at.folder') },
          select(folders.map(({ id }) => ({ value: id, label: folderName(id) })), { name: 'folder' })),
        field({ label: t('deleted.at.time') }, h('input', { type: 'datetime-local', name: 'at', step: 1 })))),
    gone.length > 0 ? await paged(gone, rows) : unreached.length === 0 && empty('trash', h('p', null, t('deleted.none'))),
    former.map(({ name }) => note(t('deleted.unreached', { vault: name }))))
}

/** @param {Session} session @param {FormData} data @param {import('../ui/actions.js').Say} say */
async function backToTime(session, data, say) {
  const [strand, time] = [strandOf(session, String(data.get('folder'))), new Date(String(data.get('at')))]
  if (!strand) throw new Problem('error.folder.missing')
  const latest = Math.max(Date.now(), session.now() * 1000) // her clock may be slow
  if (!(time.getTime() <= latest)) throw new Problem('error.deleted.time')
  const { chosen, newer, moved } = await versionsAt(session, strand, time.getTime())
  const body = [
    h('p', null, t(chosen.length > 0 ? 'deleted.at.chosen' : 'deleted.at.none',
      { names: someOf(chosen.map((d) => String(d.name))) })),
    newer.length > 0 && h('p', null, t('deleted.at.newer', { names: someOf(newer) })),
    moved && notice('warning', t('deleted.at.moved')),
  ]
  const title = t('deleted.at.title', { folder: folderName(strand.id), time })
  if (chosen.length === 0) return void (await confirm({ title, body, yes: t('understood'), no: false }))
  if (!(await confirm({ title, body, yes: t('deleted.back') }))) return
  const failed = []
  let why = ''
  for (const [at, version] of chosen.entries()) {
    say(t('file.progress', { at: at + 1, of: chosen.length }))
    try {
      await bringBack(session, version)
    } catch (error) {
      if (/** @type {any} */ (error).reason === 'unreachable') throw error
      failed.push(String(version.name))
      why = explain(error)
    }
  }
  await redraw()
  if (failed.length > 0) throw new Problem('error.deleted.some', { names: someOf(failed), why })
  toast(t('deleted.at.done', { count: chosen.length }))
}
