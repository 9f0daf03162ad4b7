// What is around every screen: name, navigation, warnings, language.
import { isBusy } from './actions.js'
import { toasts } from './dialog.js'
import { h, replace } from './dom.js'
import { icon } from './icons.js'
import { notice, select } from './parts.js'
import { main, redraw } from './router.js'
import { language, languages, t, useLanguage } from './text.js'

/** @import { Session } from '../model/session.js' */
/** @import { Children } from './dom.js' */
/** @import { IconName } from './icons.js' */
/** @import { Tone } from './parts.js' */
/** @import { Route } from './router.js' */

/**
 * The navigation. The first tab is the home screen.
 * @type {{ name: string, icon: IconName }[]}
 */
export const tabs = [
  { name: 'data', icon: 'folder' },
  { name: 'permissions', icon: 'key' },
  { name: 'looked', icon: 'eye' },
  { name: 'benefits', icon: 'star' },
  { name: 'safety', icon: 'shield' },
]

const header = h('header', { class: 'top' })
const banners = h('aside', { class: 'banners', 'aria-live': 'polite' })
const footer = h('footer')

const idleLimitMs = 15 * 60_000

const otherTabs = new BroadcastChannel('lock')

/** Forgets all keys of this tab: they are only in the memory of its page. */
const lock = () => location.reload()

export function lockAll() {
  otherTabs.postMessage('lock')
  lock()
}

const isSignedIn = () => document.body.classList.contains('signed-in')

/** Puts the frame into the document, and sets up automatic locking. */
export function mountFrame() {
  replace(main, document.querySelector('.loading')) // from index.html. It stays until the first screen is ready
  replace(document.body, header, h('div', { class: 'content' }, banners, main, footer), toasts)
  otherTabs.addEventListener('message', lock)
  addEventListener('pageshow', ({ persisted }) => {
    // A page from the back/forward cache may have missed the message to lock.
    if (persisted && isSignedIn()) lock()
  })
  lockWhenIdle()
}

function lockWhenIdle() {
  let lastActivity = Date.now()

  function lockIfIdle() {
    const isWorking = isBusy() && !document.querySelector('dialog')
    if (isWorking || !isSignedIn()) lastActivity = Date.now()
    if (Date.now() - lastActivity > idleLimitMs) lock()
  }

  setInterval(lockIfIdle, 10_000)
  for (const type of ['pointerdown', 'keydown']) {
    addEventListener(type, () => {
      lockIfIdle() // timers stand still while a phone sleeps
      lastActivity = Date.now()
    })
  }
}

/**
 * @param {Route | undefined} route
 * @param {Session | undefined} session
 */
export function drawFrame(route, session) {
  const isInWallet = Boolean(session) && route?.access !== 'public'
  document.body.classList.toggle('signed-in', Boolean(session))
  document.body.classList.toggle('with-tabs', isInWallet && Boolean(route?.tab))

  drawIfChanged(
    header,
    h('a', { class: 'brand', href: '#/' }, icon('passport'), t('app')),
    isInWallet && route?.tab && navigation(route.tab),
    session && h('button', { type: 'button', class: 'button quiet lock', onclick: lockAll }, icon('lock'), t('lock')),
  )
  drawIfChanged(banners, isInWallet && session && warnings(session))

  const options = Object.entries(languages).map(([value, label]) => ({ value, label }))
  drawIfChanged(
    footer,
    h('a', { href: '#/help' }, t('help')),
    icon('globe'),
    select(options, { value: language(), 'aria-label': t('language'), onchange: switchLanguage }),
  )
}

/** @param {string} currentTab */
function navigation(currentTab) {
  const links = tabs.map(({ name, icon: iconName }) =>
    h('a', { href: `#/${name}`, 'aria-current': currentTab === name && 'page' }, icon(iconName), t(`tab.${name}`)),
  )
  return h('nav', { 'aria-label': t('navigation') }, links)
}

/**
 * Leaves an element alone if it would stay the same, so that it keeps the focus and is not announced again.
 * @param {HTMLElement} element
 * @param {Children} children
 */
function drawIfChanged(element, ...children) {
  const next = /** @type {HTMLElement} */ (element.cloneNode())
  replace(next, children)
  if (!next.isEqualNode(element)) element.replaceChildren(...next.childNodes)
}

/** @param {{ target: HTMLSelectElement }} event */
async function switchLanguage({ target }) {
  await useLanguage(target.value)
  await redraw()
}

/**
 * A notice with a link. It is left out on the screen to which it would lead.
 * @param {Tone} tone
 * @param {string} text
 * @param {string} href
 * @param {string} label
 */
function banner(tone, text, href, label) {
  if (location.hash.startsWith(href)) return undefined
  return notice(tone, text, ' ', h('a', { href }, label))
}

/**
 * The banners above every screen.
 * @param {Session} session
 */
function warnings(session) {
  const isActive = session.state === 'active'
  const isRepairing = Boolean(session.loss) && location.hash === '#/repair'
  const hasUnreviewedChanges = session.news.length > 0
  const unfinishedTasks = isActive ? session.steps.names() : []

  return [
    session.loss && banner('warning', t('banner.lost'), '#/repair', t('banner.lost.link')),
    hasUnreviewedChanges && !isRepairing && banner('danger', t('banner.news'), '#/safety', t('banner.news.link')),
    session.offline && notice('warning', t('banner.offline')),
    isActive && !session.offline && !session.strandsListed && notice('warning', t('banner.unlisted')),
    session.state === 'leaving' && banner('info', t('banner.leaving'), '#/move-country', t('banner.details')),
    unfinishedTasks.map((name) => banner('info', t(`unfinished.${name}`), `#/${name}`, t('continue'))),
  ]
}
