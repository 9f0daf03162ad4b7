// The way out while a vault is silent: she takes its folders out of her passport.
import { takeOut } from '../model/vaults.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { go } from '../ui/router.js'
import { t } from '../ui/text.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Session } from '../model/session.js' */

/**
 * Asks whether to take folders out of the passport, because their vault does not answer, and does so.
 * @param {Session} session
 * @param {Pick<Strand, 'provider' | 'path'>[]} places
 * @param {string} [title]
 */
export async function offerTakeOut(session, places, title = t('takeOut.title')) {
  const body = [h('p', null, t('takeOut.body', { count: places.length })), h('p', null, t('takeOut.back'))]
  if (!(await confirm({ title, body, yes: t('takeOut'), danger: true }))) return false
  await takeOut(session, places)
  toast(t('takeOut.done'))
  await go('#/data', { replace: true })
  return true
}
