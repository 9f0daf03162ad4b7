// Shows the screen that the address names. Routes are in the fragment, which reaches no server.
import { actions, button } from './actions.js'
import { h, replace } from './dom.js'
import { explain } from './errors.js'
import { alertBox, page } from './parts.js'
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
 * @property {Route['load']} [locked] is shown in its place, at the same address, until the holder has used her
 *   passkey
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
let screenController = new AbortController()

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
export function navigate(hash, { replace = false } = {}) {
  if (replace || hash === location.hash) history.replaceState(null, '', hash)
  else history.pushState(null, '', hash)
  return redraw()
}

// Where the holder wanted to go before she signed in, such as a company's request. It outlasts a reload, in this tab
// only.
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

/** Whether a company's request waits for the holder to sign in. */
export const hasPendingRequest = () => destination.get().startsWith('#request=')

/** The link of that request, or an empty text. */
export const pendingRequest = () => (hasPendingRequest() ? destination.get() : '')

/**
 * Puts a waiting request back into the address, and leaves the screen as it is. An app's "Open in browser" passes on
 * only the address.
 */
export function restoreRequestAddress() {
  if (hasPendingRequest()) history.replaceState(null, '', pendingRequest())
}

/**
 * Leaves the wallet for a company's URL, which carries the answer. No request is pending after that.
 * @param {string} address
 */
export function leaveFor(address) {
  destination.set('')
  location.replace(address)
}

/** Whether the response of an attestor's login waits for the wallet to be unlocked. */
export const hasPendingLogin = () => /^#(\w+=[^&]*&)*state=/.test(destination.get())

/** Goes where the holder wanted to go before she signed in, or else home. */
export function proceed() {
  const hash = destination.get() || app.home()
  destination.set('')
  return navigate(hash, { replace: true })
}

/**
 * Makes a session the current one, and navigates on.
 * @param {Session} newSession
 * @param {string} [firstRoute] a screen to show before the holder proceeds
 */
export function enterSession(newSession, firstRoute) {
  session?.close()
  session = newSession
  session.watch(() => app.frame(routeOf(location.hash), session))
  if (firstRoute && !hasPendingRequest()) destination.set('') // the destination was an earlier session's
  return firstRoute ? navigate(firstRoute, { replace: true }) : proceed()
}

/**
 * Ends the session with a last page.
 * @param {HTMLElement} screen
 */
export function exitSession(screen) {
  screenController.abort()
  session?.close()
  session = undefined
  history.replaceState(null, '', '#/welcome')
  app.frame(undefined, undefined)
  show(screen)
}

/** @param {string} hash */
const routeOf = (hash) => app.routes.find((route) => route.hash.test(hash))

/**
 * Where the holder is redirected while the passport is in one of these states.
 * @type {Record<string, string | undefined>}
 */
const screenOfState = { removed: '#/safety', deactivated: '#/leave', between: '#/move-country', lost: '#/repair' }

/**
 * The route to show instead of this one, if any. The original route is then remembered as the destination.
 * @param {Route | undefined} route
 */
function redirectFor(route) {
  if (!route) return session ? app.home() : '#/welcome'
  if (!session && location.hash === '#/welcome') return pendingRequest()
  if (route.access === 'public') return undefined
  if (session?.loss && route.tab === 'permissions') return undefined // revoking works even before a repair
  if (session && route.access === 'any-state') return undefined

  const redirect = session ? screenOfState[session.state] : '#/welcome'
  // Only another request displaces a pending one.
  const mayRemember = !hasPendingRequest() || location.hash.startsWith('#request=')
  if (redirect && mayRemember) destination.set(location.hash)

  if (!session && route.locked) return undefined // the route has its own screen for a locked wallet
  return redirect
}

/**
 * Builds and shows the screen of the current route.
 * @returns {Promise<void>}
 */
export async function redraw() {
  const route = routeOf(location.hash)
  const redirect = redirectFor(route)
  if (redirect || !route) return navigate(redirect || '#/welcome', { replace: true })

  screenController.abort()
  screenController = new AbortController()
  const { signal } = screenController
  for (const dialog of document.querySelectorAll('dialog')) dialog.close()
  app.frame(route, session)

  // The old screen stays for a moment, so that a quick one does not flicker.
  main.inert = true
  const loadingTimer = setTimeout(() => {
    if (!signal.aborted) show(h('p', { class: 'loading', role: 'status' }, t('loading')))
  }, 250)

  let screen
  try {
    const params = (route.hash.exec(location.hash) ?? []).slice(1).map(decode)
    const load = !session && route.locked ? route.locked : route.load
    const needsMoreTexts = location.hash !== '#/welcome' || hasPendingLogin()
    const [module] = await Promise.all([load(), needsMoreTexts ? loadMoreTexts() : undefined])
    screen = await module.default({ session: /** @type {Session} */ (session), host: app.host, params, signal })
  } catch (error) {
    await followUpgrade(error)
    if (!signal.aborted) screen = errorPage(error, redraw)
  }

  clearTimeout(loadingTimer)
  if (screen && !signal.aborted) show(screen)

  if (!session) preloadDestination()
}

/** Loads the next screen while the holder is busy with the passkey. */
function preloadDestination() {
  const route = routeOf(destination.get())
  if (route) Promise.allSettled([route.load(), loadMoreTexts()])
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
 * @param {() => unknown} retry
 */
export function errorPage(error, retry) {
  return page({ title: t('failed') }, alertBox(explain(error)), actions(button(t('again'), retry, { kind: 'primary' })))
}
