// Offers to restore the folders that the passport lists, but that are in their vault's trash. An undo leaves them so.
import { deletedButListed, restoreItem } from '../model/trash.js'
import { actions, button } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { notice, paragraph } from '../ui/parts.js'
import { redraw } from '../ui/router.js'
import { t } from '../ui/text.js'
import { folderName, listOf } from '../ui/words.js'

/** @import { Session } from '../model/session.js' */

/**
 * A notice with a button that restores these folders, or undefined if there is none.
 * @param {Session} session
 * @param {string} [id] limits the offer to one folder
 */
export async function restoreOffer(session, id) {
  const listed = await deletedButListed(session).catch(() => []) // the screens report an unreachable vault themselves
  const items = listed.filter(({ place }) => id === undefined || place === id)
  if (items.length === 0) return undefined

  const names = listOf(items.map(({ place }) => folderName(place)))

  async function restore() {
    for (const item of items) await restoreItem(session, item)
    toast(t('deleted.done', { name: names }))
    await redraw()
  }

  return notice(
    'warning',
    paragraph(t('deleted.listed', { names })),
    actions(button(t('deleted.listed.restore'), restore, { kind: 'primary' })),
  )
}
