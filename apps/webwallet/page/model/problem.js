// Errors that are shown to the user.
import { Refusal } from '../../../../registry/client/js/index.js'

/** An error whose message is the key of a text in texts/. */
export class Problem extends Error {
  /**
   * @param {string} key
   * @param {Record<string, unknown>} [parameters]
   * @param {ErrorOptions} [options]
   */
  constructor(key, parameters = {}, options = undefined) {
    super(key, options)
    this.name = 'Problem'
    this.key = key
    this.parameters = parameters
  }
}

/**
 * Whether a server did not answer, so that the same request may work later.
 * @param {any} error
 */
export function isOutage(error) {
  // Browsers report a network failure only in the message.
  if (error instanceof TypeError && /fetch|network|load failed/i.test(error.message)) return true
  if (error?.kind === 'unavailable') return true // also a proxy's answer, whatever its status
  if (error?.name === 'TimeoutError') return true
  return error?.status >= 500 && error.kind !== 'unverifiable'
}

/**
 * Whether a vault may have missed a revocation. One that has ended the grant and owes only the receipt has not.
 * @param {unknown} error
 */
export const isUnanswered = (error) => error instanceof Refusal && error.temporary && !error.ended
