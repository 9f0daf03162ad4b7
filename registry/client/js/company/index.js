// @dcann/client/company: request a customer's data, verify the grant, and read. It runs only in Node.js.
import { readGrant } from '../grants.js'
import { Access } from './access.js'
import { guardedLookup } from './addresses.js'
import { checkAnswers, readCallback } from './checks.js'
import { check, checkOptions, convertRefusal, DcannError, hasReason } from './errors.js'
import { Transport } from './http.js'
import { Identity } from './identity.js'
import { Resolver } from './resolver.js'
import { describe, Session } from './session.js'
import { Vaults } from './vaults.js'

export * from './types.js'
export { Access, DcannError }

/** Acts for one accredited company. Create one for the whole process. Every method fails with a DcannError. */
export class Company {
  #identity
  #resolver
  #transport
  #vaults

  /**
   * Validates the options, and does no I/O.
   * @param {import('./types.js').CompanyOptions} options
   */
  constructor(options) {
    checkOptions(options, 'id', 'signingKey', 'resolver', 'allowLocalhost', 'timeout', 'maxRetries')
    const { id, signingKey, resolver, allowLocalhost = false, timeout = 30_000, maxRetries = 2 } = options
    check(typeof allowLocalhost === 'boolean', 'invalid', 'allowLocalhost: expected true or false')
    check(timeout > 0 && timeout < 2 ** 31, 'invalid', 'timeout: expected a positive number of milliseconds')
    check(Number.isInteger(maxRetries) && maxRetries >= 0, 'invalid', 'maxRetries: expected 0 or more')

    const lookupFor = (/** @type {URL} */ url) => guardedLookup(url, allowLocalhost)
    this.#transport = new Transport({ timeout, maxRetries, reason: 'unreachable', lookupFor })
    this.#resolver = new Resolver(String(resolver).trim(), { timeout, maxRetries })
    this.#identity = new Identity(String(id).trim(), signingKey, this.#resolver)
    this.#vaults = new Vaults(this.#identity, this.#resolver, this.#transport)
  }

  /**
   * Returns the verified record of a passport or an organisation. Look at its `status`. While its country is
   * unreachable, `proof.stale` is true.
   * @param {string} id
   * @param {{fresh?: boolean}} [options] `fresh` bypasses the resolver's cache
   */
  async resolve(id, options = {}) {
    const { fresh = false } = checkOptions(options, 'fresh')
    return this.#resolver.resolve(String(id).trim(), fresh)
  }

  /**
   * Signs a request for one customer. It fails if a wallet would reject it, as with `use-not-accredited`.
   * @param {import('./types.js').RequestOptions} options
   * @returns {Promise<import('./types.js').SignedRequest>}
   */
  async request(options) {
    const text = await this.#identity.signRequest(options)
    return {
      text,
      link(walletUrl) {
        const url = String(walletUrl).trim()
        const isURL = /^https?:\/\//i.test(url) && URL.canParse(url)
        check(isURL, 'invalid', "expected a wallet's URL, such as https://wallet.example/")
        return new URL(`#request=${text}`, url).href
      },
    }
  }

  /**
   * Fetches the grant that a callback names, and verifies that it has exactly the requested terms. The reason is
   * `access-denied` if the customer declined.
   * @param {string | undefined} requestText Take it from the browser's session, and delete it there afterwards. Never
   *   find it by a value in the callback: an attacker could then attach a foreign grant to a customer's account.
   * @param {string | URL | URLSearchParams} callback the URL at which the browser has returned, or its path and query
   * @param {import('./types.js').AccessOptions} [options]
   */
  async accept(requestText, callback, options = {}) {
    const onReplaced = onReplacedOf(options)
    const isURL = typeof callback === 'string' || callback instanceof URL || callback instanceof URLSearchParams
    check(isURL, 'invalid', 'callback: expected the URL at which the browser has returned, such as req.url')
    const [url] = String(callback).trim().split('#')
    const query = new URLSearchParams(url.slice(url.indexOf('?') + 1))

    const { request, state } = await this.#identity.readRequest(requestText)
    const connection = await this.#vaults.connect(readCallback(query, state), true).catch((error) => {
      if (!hasReason(error, 'replaced')) throw error
      throw new DcannError('replaced', 'the grant was replaced before it was accepted: send a new request')
    })
    checkAnswers(connection.grant, request)
    return new Access(new Session(this.#vaults, connection, onReplaced))
  }

  /**
   * Continues with a stored grant, or with the grant that has replaced it.
   * @param {string} grantText Pass only what `accept` or `onReplaced` gave you. Its terms are trusted, so it must
   *   never come from the customer.
   * @param {import('./types.js').AccessOptions} [options]
   */
  async resume(grantText, options = {}) {
    const onReplaced = onReplacedOf(options)
    const stored = await readStored(grantText)
    const connection = await this.#vaults.follow(stored)
    if (connection.grant.name !== stored.name) await onReplaced?.(describe(connection.grant))
    return new Access(new Session(this.#vaults, connection, onReplaced))
  }

  /**
   * Ends a stored grant permanently, or its successor. It also succeeds if the grant has already ended.
   * @param {string} grantText
   */
  async giveUp(grantText) {
    const stored = await readStored(grantText)
    try {
      if (await this.#vaults.revoke(stored)) return

      // Verify the successor first, or a gate could make the company give up another customer's grant.
      const { grant } = await this.#vaults.follow(stored)
      check(await this.#vaults.revoke(grant), 'unavailable', 'the grant was replaced meanwhile: try again')
    } catch (error) {
      if (!hasReason(error, 'revoked', 'expired')) throw error
    }
  }

  /** Closes all connections. A process can also exit without it. */
  close() {
    this.#transport.close()
    this.#resolver.close()
  }
}

/** @param {import('./types.js').AccessOptions} options */
function onReplacedOf(options) {
  const { onReplaced } = checkOptions(options, 'onReplaced')
  check(!onReplaced || typeof onReplaced === 'function', 'invalid', 'onReplaced: expected a function')
  return onReplaced
}

/** @param {string} text */
function readStored(text) {
  check(typeof text === 'string', 'invalid', 'expected a stored grant: the string access.grant.text')
  return convertRefusal(() => readGrant(text.trim()), 'expected a stored grant, from access.grant.text')
}
