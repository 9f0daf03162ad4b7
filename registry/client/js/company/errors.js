// The library's one error type.
import { isObject, Refusal } from '../form.js'

const retryableReasons = new Set([
  'country-unreachable',
  'frequency',
  'internal',
  'passport-moving',
  'paused',
  'rate',
  'resolver-unreachable',
  'unavailable',
  'unreachable',
  'unverifiable',
  'upstream',
])

/** Every failure of a Company or an Access. Branch on `reason`: the message may change, and may quote a vault. */
export class DcannError extends Error {
  /**
   * @param {string} reason
   * @param {string} message
   * @param {{status?: number, retryAfter?: number, problem?: Record<string, unknown>, cause?: unknown}} [details]
   */
  constructor(reason, message, { status, retryAfter, problem, cause } = {}) {
    super(message, cause ? { cause } : undefined)
    this.name = 'DcannError'
    /** A stable code, such as `revoked`, `access-denied` or `unreachable`. */
    this.reason = reason
    /** Whether the same call may succeed later without any change. */
    this.retryable = retryableReasons.has(reason)
    /** How many seconds to wait, if the server has said so. */
    this.retryAfter = retryAfter
    /** The HTTP status, if a server has rejected the request. */
    this.status = status
    /** The gate's error document. It is not verified. */
    this.problem = problem
  }
}

/** @type {(condition: unknown, reason: string, message: string) => asserts condition} */
export const check = (condition, reason, message) => {
  if (!condition) throw new DcannError(reason, message)
}

/**
 * Returns the options of a call, unless one is unknown. A misspelt filter or callback must not be ignored.
 * @template {object} T
 * @param {T} options
 * @param {(keyof T & string)[]} known
 */
export function checkOptions(options, ...known) {
  const expected = `{ ${known.join(', ')} }`
  check(isObject(options), 'invalid', `expected the options as an object: ${expected}`)

  const unknown = Object.keys(options).find((name) => !known.some((option) => option === name))
  check(!unknown, 'invalid', `unknown option ${unknown}: expected ${expected}`)
  return options
}

/** @type {(error: unknown, ...reasons: string[]) => boolean} */
export const hasReason = (error, ...reasons) => error instanceof DcannError && reasons.includes(error.reason)

/**
 * Calls code that is shared with the wallet, and converts its Refusal.
 * @template T
 * @param {() => T | Promise<T>} call
 * @param {string} context the start of the message
 * @param {string} [reason] replaces the Refusal's own
 * @returns {Promise<T>}
 */
export async function convertRefusal(call, context, reason) {
  try {
    return await call()
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    throw new DcannError(reason ?? error.reason, `${context}: ${error.message}`)
  }
}
