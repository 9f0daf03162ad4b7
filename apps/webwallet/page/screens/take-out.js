// The last resort when a vault is unreachable: removing its folders from the passport, which ends access to them.
import { removeFromPassport } from '../model/vaults.js'
import { confirm, toast } from '../ui/dialog.js'
import { paragraph } from '../ui/parts.js'
import { navigate } from '../ui/router.js'
import { t } from '../ui/text.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Session } from '../model/session.js' */

/**
 * Asks whether to take folders out of the passport, because their vault does not answer, and does so.
 * @param {Session} session
 * @param {Pick<Strand, 'provider' | 'path'>[]} places
 * @param {string} [title]
 */
export async function offerTakeOut(session, places, title = t('takeOut.title')) {
  const body = [paragraph(t('takeOut.body', { count: places.length })), paragraph(t('takeOut.back'))]
  const confirmed = await confirm({ title, body, yes: t('takeOut'), danger: true })
  if (!confirmed) return false

  await removeFromPassport(session, places)
  toast(t('takeOut.done'))
  await navigate('#/data', { replace: true })
  return true
}
