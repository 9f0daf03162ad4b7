// What is around every screen: name, navigation, warnings, language.
import { tabs } from '../routes.js'
import { isBusy } from './actions.js'
import { toasts } from './dialog.js'
import { h, replace } from './dom.js'
import { icon } from './icons.js'
import { notice, select } from './parts.js'
import { main, redraw } from './router.js'
import { language, languages, t, useLanguage } from './text.js'

/** @import { Session } from '../model/session.js' */
/** @import { Route } from './router.js' */

const header = h('header', { class: 'top' })
const banners = h('aside', { class: 'banners', 'aria-live': 'polite' })
const footer = h('footer')

const idleLimit = 15 * 60_000

const otherTabs = new BroadcastChannel('lock')

/** Forgets all keys of this tab: they are only in the memory of its page. */
const lock = () => location.reload()

function lockAll() {
  otherTabs.postMessage('lock')
  lock()
}

/** Puts the frame into the document, and locks the wallet when she has left it alone. */
export function mountFrame() {
  replace(document.body, header, h('div', { class: 'content' }, banners, main, footer), toasts)
  otherTabs.addEventListener('message', lock)
  // A page that comes back from the browser's history has heard no message meanwhile.
  addEventListener('pageshow', ({ persisted }) => persisted && document.body.classList.contains('signed-in') && lock())
  let used = Date.now()
  const check = () => {
    const working = isBusy() && !document.querySelector('dialog')
    if (working || !document.body.classList.contains('signed-in')) used = Date.now()
    if (Date.now() - used > idleLimit) lock()
  }
  setInterval(check, 10_000)
  for (const type of ['pointerdown', 'keydown'])
    addEventListener(type, () => {
      check() // timers stand still while a phone sleeps
      used = Date.now()
    })
}

/**
 * @param {Route | undefined} route
 * @param {Session | undefined} session
 */
export function drawFrame(route, session) {
  const inside = Boolean(session) && route?.access !== 'public'
  document.body.classList.toggle('signed-in', Boolean(session))
  document.body.classList.toggle('with-tabs', inside && Boolean(route?.tab))
  draw(header,
    h('a', { class: 'brand', href: '#/' }, icon('passport'), t('app')),
    inside && route?.tab && h('nav', { 'aria-label': t('navigation') },
      tabs.map(({ name, icon: picture }) =>
        h('a', { href: `#/${name}`, 'aria-current': route.tab === name && 'page' }, icon(picture), t(`tab.${name}`)))),
    session && h('button', { type: 'button', class: 'button quiet lock', onclick: lockAll }, icon('lock'), t('lock')))
  draw(banners, inside && session && warnings(session))
  const options = Object.entries(languages).map(([value, label]) => ({ value, label }))
  draw(footer, h('a', { href: '#/help' }, t('help')),
    icon('globe'), select(options, { value: language(), 'aria-label': t('language'), onchange: switchLanguage }))
}

/**
 * Leaves an element alone if it would stay the same, so that it keeps the focus and is not announced again.
 * @param {HTMLElement} element
 * @param {import('./dom.js').Children} children
 */
function draw(element, ...children) {
  const next = /** @type {HTMLElement} */ (element.cloneNode())
  replace(next, children)
  if (!next.isEqualNode(element)) element.replaceChildren(...next.childNodes)
}

/** @param {{ target: HTMLSelectElement }} event */
async function switchLanguage({ target }) {
  await useLanguage(target.value)
  await redraw()
}

/** @param {Session} session */
function warnings(session) {
  /** @type {(tone: import('./parts.js').Tone, text: string, href: string, label: string) => HTMLElement | false} */
  const banner = (tone, text, href, label) =>
    !location.hash.startsWith(href) && notice(tone, text, ' ', h('a', { href }, label))
  return [
    session.loss && banner('warning', t('banner.lost'), '#/repair', t('banner.lost.link')),
    session.news.length > 0 && !(session.loss && location.hash === '#/repair') &&
      banner('danger', t('banner.news'), '#/safety', t('banner.news.link')),
    session.offline && notice('warning', t('banner.offline')),
    !session.offline && !session.strandsListed && session.state === 'active' && notice('warning', t('banner.unlisted')),
    session.state === 'leaving' && banner('info', t('banner.leaving'), '#/move-country', t('banner.details')),
    session.state === 'active' &&
      session.steps.names().map((name) => banner('info', t(`unfinished.${name}`), `#/${name}`, t('continue'))),
  ]
}
