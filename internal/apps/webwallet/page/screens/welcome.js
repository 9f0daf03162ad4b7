// The first screen: get a passport, or come back to one.
import { usePasskey } from '../model/passkey.js'
import { Store } from '../model/store.js'
import { actions, button, link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { icon } from '../ui/icons.js'
import { card, notice, page, points } from '../ui/parts.js'
import { enter, loginWaits } from '../ui/router.js'
import { t } from '../ui/text.js'
import { localWarning, openSession, waysWithSheet } from './sign-in.js'

/** @import { Say } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default function welcome({ host }) {
/** @param {Say} say */
async function unlock(say) {
    const device = await usePasskey()
    say(t('welcome.opening'))
    await enter(await openSession(host, device))
}
  const known = Boolean(new Store('settings').get('passport'))
  const begin = link(t('welcome.begin'), '#/begin', { kind: known ? 'secondary' : 'primary' })
const open = button(t('welcome.open'), unlock, { kind: known ? 'primary' : 'secondary' })
const title = t(known ? 'welcome.back' : 'welcome.title')
const lead = t(known ? 'welcome.back.lead' : 'welcome.lead')

  const screen = page({ title, lead },
    loginWaits() && notice('info', t('welcome.login')),
    !known && card(points([['vault', t('welcome.keep')], ['key', t('welcome.decide')], ['eye', t('welcome.see')]])),
    actions(known ? [open, begin] : [begin, open]),
    waysWithSheet(),
    localWarning(host))
  screen.classList.add('welcome')
  screen.prepend(h('div', { class: 'cover' }, icon('globe')))
  return screen
}
