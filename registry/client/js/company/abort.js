// Ends a call when the application's AbortSignal fires. Internal functions take that signal as their first argument.
import { isObject } from '../form.js'
import { check, checkOptions, DcannError } from './errors.js'

/** @typedef {AbortSignal | undefined} Signal */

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
  signal?.addEventListener('abort', onAbort)
  try {
    return await Promise.race([interrupted, promise])
  } finally {
    clearTimeout(timer)
    signal?.removeEventListener('abort', onAbort)
  }
}
