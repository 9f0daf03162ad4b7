// Errors that the wallet has words for.

/** An error whose words are a text of texts/. */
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
export const isOutage = (error) =>
  (error instanceof TypeError && /fetch|network|load failed/i.test(error.message)) || // browsers tell no more than this
  error?.kind === 'unavailable' || // also a proxy's answer, whatever its status
  error?.name === 'TimeoutError' ||
  (error?.status >= 500 && error.kind !== 'unverifiable')
