// The first screen: get a passport, or come back to one.
import { usePasskey } from '../model/passkey.js'
import { Store } from '../model/store.js'
import { actions, button, link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { icon } from '../ui/icons.js'
import { card, notice, page, points } from '../ui/parts.js'
import { enterSession, hasPendingLogin } from '../ui/router.js'
import { t } from '../ui/text.js'
import { localhostWarning, openSession, recoveryLinks } from './sign-in.js'

/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default function welcomeScreen({ host }) {
  /** @param {ShowProgress} showProgress */
  async function unlock(showProgress) {
    const device = await usePasskey()
    showProgress(t('welcome.opening'))
    await enterSession(await openSession(host, device))
  }

  const hasPassport = Boolean(new Store('settings').get('passport'))
  const createLink = link(t('welcome.begin'), '#/begin', { kind: hasPassport ? 'secondary' : 'primary' })
  const unlockButton = button(t('welcome.open'), unlock, { kind: hasPassport ? 'primary' : 'secondary' })
  const title = t(hasPassport ? 'welcome.back' : 'welcome.title')
  const lead = t(hasPassport ? 'welcome.back.lead' : 'welcome.lead')

  const screen = page(
    { title, lead },
    hasPendingLogin() && notice('info', t('welcome.login')),
    !hasPassport &&
      card(
        points([
          ['vault', t('welcome.keep')],
          ['key', t('welcome.decide')],
          ['eye', t('welcome.see')],
        ]),
      ),
    actions(hasPassport ? [unlockButton, createLink] : [createLink, unlockButton]),
    recoveryLinks(),
    localhostWarning(host),
  )

  screen.classList.add('welcome')
  screen.prepend(h('div', { class: 'cover' }, icon('globe')))
  return screen
}
