// What she has deleted or taken out, and can bring back.
import { bringBack, listGone } from '../model/vaults.js'
import { button } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { missing, paged } from '../ui/lists.js'
import { empty, page, row } from '../ui/parts.js'
import { redraw } from '../ui/router.js'
import { t } from '../ui/text.js'
import { dotted, fileName, folderName } from '../ui/words.js'

/** @param {import('../ui/router.js').Context} context */
export default async function deleted({ session }) {
  const { gone, unreached } = await listGone(session)
  const rows = (/** @type {typeof gone} */ some) => some.map((item) => {
    const title = item.name ? fileName(String(item.name)) : folderName(item.place)
    const until = Date.parse(item.until ?? '')
    return row({
      title,
      detail: dotted(item.name ? folderName(item.place) : t('deleted.folder', { vault: item.vault }),
        until && t('deleted.until', { time: new Date(until) })),
      end: button(t('deleted.back'), async () => {
        await bringBack(session, item)
        toast(t('deleted.done', { name: title }))
        await redraw()
      }, { label: `${t('deleted.back')}: ${title}` }),
    })
  })
  return page({ title: t('deleted.title'), lead: t('deleted.lead'), back: '#/data' },
    missing(unreached, 'deleted.unreached'),
    gone.length > 0 ? await paged(gone, rows) : unreached.length === 0 && empty('trash', h('p', null, t('deleted.none'))))
}
