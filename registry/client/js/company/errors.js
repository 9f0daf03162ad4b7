// The library's one error type.
import { isObject, Refusal } from '../form.js'

/** @import { Reason } from './types.js' */

const retryableReasons = new Set([
  'aborted',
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
   * @param {object} [details]
   * @param {string} [details.causeCode]
   * @param {number} [details.status]
   * @param {number} [details.retryAfter]
   * @param {string} [details.requestId]
   * @param {Record<string, unknown>} [details.problem]
   * @param {unknown} [details.cause]
   */
  constructor(reason, message, { causeCode, status, retryAfter, requestId, problem, cause } = {}) {
    super(message, cause ? { cause } : undefined)
    this.name = 'DcannError'
    /**
     * A stable code, such as `revoked`, `access-denied` or `unreachable`. A newer gate may send an unknown one.
     * @type {Reason | (string & {})}
     */
    this.reason = reason
    /** A stable code that says why, such as `outcome-unknown` or `no-leader`. A missing code promises nothing. */
    this.causeCode = causeCode
    /** Whether the same call may succeed later without any change. */
    this.retryable = retryableReasons.has(reason)
    /** How many seconds to wait, if the server has said so. */
    this.retryAfter = retryAfter
    /** The HTTP status, if a server has rejected the request. */
    this.status = status
    /** The response's X-Request-Id, by which the server's operator can find the request in the log. */
    this.requestId = requestId
    /** The gate's error document. It is not verified. */
    this.problem = problem
  }

  /**
   * Whether the reason is one of these. Unlike with `===`, TypeScript rejects a misspelt one.
   * @param {Reason[]} reasons
   */
  hasReason(...reasons) {
    return reasons.some((reason) => reason === this.reason)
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
  check(
    isObject(options) && !(options instanceof AbortSignal),
    'invalid',
    `expected the options as an object: ${expected}`,
  )

  const unknown = Object.keys(options).find((name) => !known.some((option) => option === name))
  check(!unknown, 'invalid', `unknown option ${unknown}: expected ${expected}`)
  return options
}

/** @type {(error: unknown, ...reasons: Reason[]) => boolean} */
export const hasReason = (error, ...reasons) => error instanceof DcannError && error.hasReason(...reasons)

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
