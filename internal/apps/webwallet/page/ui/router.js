// Shows the screen that the address names. Routes are in the fragment, which reaches no server.
import { actions, button } from './actions.js'
import { h, replace } from './dom.js'
import { explain } from './errors.js'
import { notice, page } from './parts.js'
import { loadMoreTexts, t } from './text.js'
import { followUpgrade } from './upgrade.js'

/** @import { Host } from '../model/host.js' */
/** @import { Session } from '../model/session.js' */

/**
 * @typedef {object} Context what a screen gets
 * @property {Session} session a public screen may have none
 * @property {Host} host
 * @property {string[]} params the groups of the route's pattern, decoded
 * @property {AbortSignal} signal ends when another screen is shown
 */

/**
 * @typedef {object} Route
 * @property {RegExp} hash
 * @property {() => Promise<{ default: (context: Context) => HTMLElement | Promise<HTMLElement> }>} load
 * @property {Route['load']} [locked] is shown in its place, at the same address, until she has used her passkey
 * @property {string} [tab] the one that is marked in the navigation
 * @property {'public' | 'any-state'} [access] by default, a screen needs a passport that this device can use
 */

/**
 * @typedef {object} App
 * @property {Route[]} routes
 * @property {Host} host
 * @property {() => string} home
 * @property {(route: Route | undefined, session: Session | undefined) => void} frame draws what is around the screen
 */

export const main = h('main')

/** @type {App} */
let app
/** @type {Session | undefined} */
let session
let shown = new AbortController()

/** @param {App} application */
export function start(application) {
  app = application
  addEventListener('hashchange', redraw)
  return redraw()
}

/**
 * @param {string} hash
 * @param {{ replace?: boolean }} [options] with replace, the button Back skips the present screen
 */
export function go(hash, { replace = false } = {}) {
  history[replace || hash === location.hash ? 'replaceState' : 'pushState'](null, '', hash)
  return redraw()
}

// Where she wanted to go before she signed in, such as a company's request. It outlasts a reload, in this tab only.
const destination = {
  inMemory: '',
  get() {
    try {
      return sessionStorage.getItem('destination') ?? this.inMemory
    } catch {
      return this.inMemory
    }
  },
  /** @param {string} hash */
  set(hash) {
    this.inMemory = hash
    try {
      sessionStorage.setItem('destination', hash)
    } catch {
      // The browser allows no storage.
    }
  },
}

/** Whether a company's request waits for her to sign in. */
export const requestWaits = () => destination.get().startsWith('#request=')

/** The link of that request, or an empty text. */
export const waitingRequest = () => (requestWaits() ? destination.get() : '')

/** Puts a waiting request back into the address, and leaves the screen as it is. An app's "Open in browser" passes on only
 * the address. */
export function restoreRequestAddress() {
  if (requestWaits()) history.replaceState(null, '', waitingRequest())
}

/** Takes her answer to a company. No request waits after that. @param {string} address */
export function leaveFor(address) {
  destination.set('')
  location.replace(address)
}

/** Whether an attestor's answer waits. */
export const loginWaits = () => /^#(\w+=[^&]*&)*state=/.test(destination.get())

/** Goes where she wanted to go before she signed in, or else home. */
export function proceed() {
  const hash = destination.get() || app.home()
  destination.set('')
  return go(hash, { replace: true })
}

/**
 * Makes a session that of the page.
 * @param {Session} opened
 * @param {string} [first] a screen to show before she proceeds
 */
export function enter(opened, first) {
  session?.close()
  session = opened
  session.watch(() => app.frame(routeOf(location.hash), session))
  if (first && !requestWaits()) destination.set('') // it was a screen of an earlier session
  return first ? go(first, { replace: true }) : proceed()
}

/**
 * Ends the session with a last page.
 * @param {HTMLElement} screen
 */
export function exit(screen) {
  shown.abort()
  session?.close()
  session = undefined
  history.replaceState(null, '', '#/welcome')
  app.frame(undefined, undefined)
  show(screen)
}

/** @param {string} hash */
const routeOf = (hash) => app.routes.find((route) => route.hash.test(hash))

/** The only screens that help in some states of a passport. @type {Record<string, string | undefined>} */
const screenOfState = { removed: '#/safety', deactivated: '#/leave', between: '#/move-country', lost: '#/repair' }

/** @param {Route | undefined} route */
function detour(route) {
  if (!route) return session ? app.home() : '#/welcome'
  if (!session && location.hash === '#/welcome') return waitingRequest()
  if (route.access === 'public') return undefined
  if (session?.loss && route.tab === 'permissions') return undefined // she can still revoke

  const other = session ? route.access !== 'any-state' && screenOfState[session.state] : '#/welcome'
  if (other && (!requestWaits() || location.hash.startsWith('#request='))) destination.set(location.hash)
  return !session && route.locked ? undefined : other
}

/** Builds the present screen anew. @returns {Promise<void>} */
export async function redraw() {
  const route = routeOf(location.hash)
  const other = detour(route)
  if (other || !route) return go(other || '#/welcome', { replace: true })
  shown.abort()
  const { signal } = (shown = new AbortController())
  for (const dialog of document.querySelectorAll('dialog')) dialog.close()
  app.frame(route, session)
  main.inert = true // the old screen stays for a moment, so that a quick one does not flicker
  const slow = setTimeout(() => signal.aborted || show(h('p', { class: 'loading', role: 'status' }, t('loading'))), 250)
  let screen
  try {
    const params = (route.hash.exec(location.hash) ?? []).slice(1).map(decode)
    const welcome = location.hash === '#/welcome'
    const load = (!session && route.locked) || route.load
    const [loaded] = await Promise.all([load(), (welcome && !loginWaits()) || loadMoreTexts()])
    screen = await loaded.default({ session: /** @type {Session} */ (session), host: app.host, params, signal })
  } catch (error) {
    await followUpgrade(error)
    if (!signal.aborted) screen = failure(error, redraw)
  }
  clearTimeout(slow)
  if (screen && !signal.aborted) show(screen)
  // The screen that she wants loads while she uses her passkey.
  const next = !session && routeOf(destination.get())
  if (next) Promise.allSettled([next.load(), loadMoreTexts()])
}

/**
 * Runs what is left to do for a screen after its first rows are painted, so that it does not hold them up.
 * @param {AbortSignal} signal of the screen
 * @param {() => unknown} task
 */
export function whenShown(signal, task) {
  requestAnimationFrame(() => {
    if (signal.aborted) return
    if (main.inert || main.querySelector(':scope > .loading')) whenShown(signal, task)
    else setTimeout(task)
  })
}

/** @param {string} [part] */
function decode(part = '') {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}

/**
 * Puts a page in the place of the present one, under the same address: the next step of a screen.
 * @param {HTMLElement} screen
 */
export function show(screen) {
  main.inert = false
  replace(main, screen)
  const title = screen.querySelector('h1')
  document.title = title ? `${title.textContent} · ${t('app')}` : t('app')
  scrollTo(0, 0)
  title?.focus({ preventScroll: true })
}

/**
 * The page for a screen that could not be built.
 * @param {unknown} error
 * @param {() => unknown} again
 */
export const failure = (error, again) =>
  page({ title: t('failed') },
    h('div', { role: 'alert' }, notice('danger', explain(error))),
    actions(button(t('again'), again, { kind: 'primary' })))
