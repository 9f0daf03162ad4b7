// The redirect target of an attestor's login. The response stays in the URL until the identity link is stored, so a
// reload retries.
import { findPendingLogin, finishLogin, forgetAttestation } from '../model/link-login.js'
import { actions, button, link } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { alertBox, page } from '../ui/parts.js'
import { navigate, redraw } from '../ui/router.js'
import { t } from '../ui/text.js'
import { identityRoute } from './identities.js'
import { addIdentityRoute } from './identity-add.js'

/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function identityLogin({ session, signal }) {
  const response = new URLSearchParams(location.hash.slice(1))
  const { next, login } = findPendingLogin(session, response) ?? {}

  try {
    const file = await finishLogin(session, response)
    toast(t('link.kept'))
    if (!signal.aborted) await navigate(next || identityRoute({ file }), { replace: true })
    return h('div') // the other screen is shown by now
  } catch (error) {
    const pending = findPendingLogin(session, response)

    const giveUp = () => {
      if (pending) forgetAttestation(session, pending)
      return navigate(next || '#/identities', { replace: true })
    }

    // The attestor has sent the attestation, and only storing it in the vault has failed.
    const isOnlyUnsaved = Boolean(pending?.attestation)
    const canRetry = isOnlyUnsaved || /** @type {any} */ (error).key === 'error.link.unreachable'
    const retry = canRetry
      ? button(t('again'), redraw, { kind: 'primary' })
      : link(t('linkLogin.anew'), addIdentityRoute('add', login?.kind, next), { kind: 'primary' })

    return page(
      { title: t(isOnlyUnsaved ? 'linkLogin.unsaved' : 'linkLogin.failed') },
      alertBox(explain(error)),
      actions(retry, button(t('linkLogin.giveUp'), giveUp)),
    )
  }
}
