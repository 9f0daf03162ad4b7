// Where she comes back from an attestor's login. The address has the answer until her vault has the link, so a reload goes on.
import { begunFor, finishLogin, forgetAttestation } from '../model/link-login.js'
import { actions, button, link } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { notice, page } from '../ui/parts.js'
import { go, redraw } from '../ui/router.js'
import { t } from '../ui/text.js'
import { routeOf } from './identities.js'
import { addRoute } from './identity-add.js'

/** @param {import('../ui/router.js').Context} context */
export default async function identityLogin({ session, signal }) {
  const answer = new URLSearchParams(location.hash.slice(1))
  const { next, login } = begunFor(session, answer) ?? {}
  try {
    const file = await finishLogin(session, answer)
    toast(t('link.kept'))
    if (!signal.aborted) await go(next || routeOf({ file }), { replace: true })
    return h('div') // the other screen is shown by now
  } catch (error) {
    const begun = begunFor(session, answer)
    const giveUp = () => {
      if (begun) forgetAttestation(session, begun)
      return go(next || '#/identities', { replace: true })
    }
    const mayPass = begun?.attestation || /** @type {any} */ (error).key === 'error.link.unreachable'
    return page({ title: t(begun?.attestation ? 'linkLogin.unsaved' : 'linkLogin.failed') },
      h('div', { role: 'alert' }, notice('danger', explain(error))),
      actions(
        mayPass ? button(t('again'), redraw, { kind: 'primary' })
          : link(t('linkLogin.anew'), addRoute('add', login?.kind, next), { kind: 'primary' }),
        button(t('linkLogin.giveUp'), giveUp)))
  }
}
