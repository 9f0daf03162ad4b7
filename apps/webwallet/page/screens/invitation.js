// The form for an invitation from a provider that already stores the holder's files. It leads to those files.
import { redeemInvitation } from '../model/invitation.js'
import { form } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { page } from '../ui/parts.js'
import { navigate } from '../ui/router.js'
import { t } from '../ui/text.js'
import { folderName, listOf } from '../ui/words.js'
import { codeIn, invitationField } from './vault-choice.js'

/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default function invitationScreen({ session }) {
  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  async function submit(data, showProgress) {
    showProgress(t('form.saving'))
    const strands = await redeemInvitation(session, codeIn(data))
    toast(t('invitation.done', { folders: listOf(strands.map(({ id }) => folderName(id))) }))
    await navigate(strands.length === 1 ? `#/data/${strands[0].id}` : '#/data', { replace: true })
  }

  return page(
    { title: t('invitation.title'), lead: t('invitation.lead'), back: '#/data' },
    form(t('invitation.redeem'), submit, invitationField()),
  )
}
