// Ends a call when the application's AbortSignal fires. Internal functions take that signal as their first argument.
import { isObject } from '../form.js'
import { check, checkOptions, DcannError } from './errors.js'

/** @typedef {AbortSignal | undefined} Signal */

/** @type {WeakMap<AbortSignal, {callbacks: Set<() => void>, listener: () => void}>} */
const subscriptions = new WeakMap()

/**
 * Whether a signal has fired because its deadline has passed, and not because the application has cancelled the call.
 * @param {Signal} signal
 */
export const hasTimedOut = (signal) => signal?.reason?.name === 'TimeoutError'

/** @param {AbortSignal} signal */
function abortError(signal) {
  const message = hasTimedOut(signal) ? "the call's deadline has passed" : 'the call was aborted'
  return new DcannError('aborted', message, { cause: signal.reason })
}

/**
 * Calls back when a signal fires, until the returned function is called. All calls that share a signal share one
 * listener, since Node.js warns of a leak above ten.
 * @param {AbortSignal} signal
 * @param {() => void} callback
 */
function subscribe(signal, callback) {
  let subscription = subscriptions.get(signal)
  if (!subscription) {
    /** @type {Set<() => void>} */
    const callbacks = new Set()
    subscription = { callbacks, listener: () => callbacks.forEach((call) => call()) }
    subscriptions.set(signal, subscription)
  }

  const { callbacks, listener } = subscription
  if (callbacks.size === 0) signal.addEventListener('abort', listener)
  callbacks.add(callback)

  return function unsubscribe() {
    callbacks.delete(callback)
    if (callbacks.size === 0) signal.removeEventListener('abort', listener)
  }
}

/**
 * Returns the signal of a method that has no other option. Such a method may be passed to `map`, which adds an index.
 * @param {import('./types.js').CallOptions} options
 */
export function signalOf(options) {
  return isObject(options) ? checkOptions(options, 'signal').signal : undefined
}

/**
 * Throws if a signal has fired, or is no signal.
 * @param {Signal} signal
 */
export function checkSignal(signal) {
  if (signal?.aborted) throw abortError(signal)
  const isSignal = !signal || typeof signal.addEventListener === 'function'
  check(isSignal, 'invalid', 'signal: expected an AbortSignal, such as AbortSignal.timeout(5000)')
}

/**
 * Waits for a promise until the signal fires, or for at most timeout ms. The caller must stop the promise's work.
 * @template T
 * @param {Signal} signal
 * @param {Promise<T>} promise
 * @param {number} [timeout]
 * @returns {Promise<T>}
 */
export async function waitFor(signal, promise, timeout) {
  let timer
  let onAbort = () => {}
  const interrupted = new Promise((_, reject) => {
    if (timeout) timer = setTimeout(() => reject(new Error('timed out')), timeout)
    if (signal) onAbort = () => reject(abortError(signal))
  })

  if (signal?.aborted) onAbort()
  const unsubscribe = signal ? subscribe(signal, onAbort) : undefined
  try {
    return await Promise.race([interrupted, promise])
  } finally {
    clearTimeout(timer)
    unsubscribe?.()
  }
}

/**
 * Waits for some ms, or throws as soon as the signal fires.
 * @param {Signal} signal
 * @param {number} delay
 */
export async function sleep(signal, delay) {
  let timer
  try {
    await waitFor(signal, new Promise((resolve) => (timer = setTimeout(resolve, delay))))
  } finally {
    clearTimeout(timer)
  }
}
