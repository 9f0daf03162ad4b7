// The confirmation that comes before every revocation. It needs no passkey and no server.
import { confirm } from '../ui/dialog.js'
import { paragraph } from '../ui/parts.js'
import { t } from '../ui/text.js'

/**
 * Asks whether to stop sharing with a company.
 * @param {string} company its name
 * @param {string} buttonText that of the button which the holder has pressed
 * @param {string} [scope] what is shared, if only one permission will end
 * @returns {Promise<boolean>}
 */
export function confirmRevocation(company, buttonText, scope) {
  return confirm({
    title: t('grant.revoke.title', { company }),
    body: [scope && paragraph(scope), paragraph(t('grant.revoke.body'))],
    yes: buttonText,
    danger: true,
  })
}
