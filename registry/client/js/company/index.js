// @dcann/client/company: request a customer's data, verify the grant, and read. It runs only in Node.js.
import { readGrant } from '../grants.js'
import { signalOf } from './abort.js'
import { Access } from './access.js'
import { guardedLookup } from './addresses.js'
import { isFeedCursor, readFeed } from './changes.js'
import { checkAnswers, checkSignature, readCallback, readNamedSuccessor } from './checks.js'
import { check, checkOptions, convertRefusal, DcannError, hasReason } from './errors.js'
import { Transport } from './http.js'
import { Identity } from './identity.js'
import { ProxyAgent } from './proxy.js'
import { Resolver } from './resolver.js'
import { describe, Session } from './session.js'
import { statusOf } from './status.js'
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
    checkOptions(
      options,
      'id',
      'signingKey',
      'resolver',
      'allowLocalhost',
      'timeout',
      'maxRetries',
      'proxy',
      'proxyByName',
    )
    const { id, signingKey, resolver, allowLocalhost = false, timeout = 30_000, maxRetries = 2 } = options
    check(typeof allowLocalhost === 'boolean', 'invalid', 'allowLocalhost: expected true or false')
    check(timeout > 0 && timeout < 2 ** 31, 'invalid', 'timeout: expected a positive number of milliseconds')
    check(Number.isInteger(maxRetries) && maxRetries >= 0, 'invalid', 'maxRetries: expected 0 or more')

    const { proxyByName = false } = options
    const proxyUrl = String(options.proxy ?? '').trim()
    check(typeof proxyByName === 'boolean', 'invalid', 'proxyByName: expected true or false')
    check(proxyUrl || !proxyByName, 'invalid', 'proxyByName needs the option proxy')
    const proxy = proxyUrl ? new ProxyAgent(proxyUrl, proxyByName) : undefined

    const lookupFor = (/** @type {URL} */ url) => guardedLookup(url, allowLocalhost)
    this.#transport = new Transport({ timeout, maxRetries, reason: 'unreachable', lookupFor, proxy })
    this.#resolver = new Resolver(String(resolver).trim(), { timeout, maxRetries })
    this.#identity = new Identity(String(id).trim(), signingKey, this.#resolver)
    this.#vaults = new Vaults(this.#identity, this.#resolver, this.#transport)
  }

  /**
   * Returns the verified record of a passport or an organisation. Look at its `status`. While its country is
   * unreachable, `proof.stale` is true.
   * @param {string} id
   * @param {import('./types.js').CallOptions & {fresh?: boolean}} [options] `fresh` includes every acknowledged write
   */
  async resolve(id, options = {}) {
    const { fresh = false, signal } = checkOptions(options, 'fresh', 'signal')
    return this.#resolver.resolve(signal, String(id).trim(), fresh)
  }

  /**
   * Signs a request for one customer. It fails if a wallet would reject it, as with `use-not-accredited`.
   * The callback's query has the same `state`, which tells a session's requests apart.
   * @param {import('./types.js').RequestOptions} options
   * @returns {Promise<import('./types.js').SignedRequest & {state: string}>}
   */
  async request(options) {
    const { signal, ...request } = options
    const { text, state } = await this.#identity.signRequest(signal, request)
    return {
      text,
      state,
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
   * @param {string | undefined} requestText Take it from the open requests of this browser's session, and close it
   *   afterwards. With another session's request, an attacker could attach a foreign grant to a customer's account.
   * @param {string | URL | URLSearchParams} callback the URL at which the browser has returned, or its path and query
   * @param {import('./types.js').AccessOptions} [options]
   */
  async accept(requestText, callback, options = {}) {
    const { onReplaced, signal } = readAccessOptions(options)
    const query = queryOf(callback)

    const { request, state } = await this.#identity.readRequest(signal, requestText)
    const connection = await this.#vaults.connect(signal, readCallback(query, state), true).catch((error) => {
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
    return this.#resume(await readStored(grantText), undefined, options)
  }

  /**
   * Like `resume`, for a grant whose vault is gone and so cannot name the successor. The customer sends you its provider
   * and name. They need no trust, because the successor is verified against the stored grant.
   * @param {string} grantText as for `resume`
   * @param {string} provider
   * @param {string} name
   * @param {import('./types.js').AccessOptions} [options]
   */
  async resumeAt(grantText, provider, name, options = {}) {
    const stored = await readStored(grantText)
    const successor = readNamedSuccessor(String(provider).trim(), String(name).trim())
    const isStored = successor.provider === stored.content.aud && successor.name === stored.name
    return this.#resume(stored, isStored ? undefined : successor, options)
  }

  /**
   * @param {import('../grants.js').Grant} stored
   * @param {import('./checks.js').GrantAddress | undefined} successor
   * @param {import('./types.js').AccessOptions} options
   */
  async #resume(stored, successor, options) {
    const { onReplaced, signal } = readAccessOptions(options)
    const connection = await this.#vaults.follow(signal, stored, successor)
    if (connection.grant.name !== stored.name) await onReplaced?.(describe(connection.grant))
    return new Access(new Session(this.#vaults, connection, onReplaced))
  }

  /**
   * Fails with `key-gone` if the key that signed a grant has left the passport. End the browser's session then: its
   * device may be stolen, and the customer may have kept the permission with a successor. Call it after `resume`.
   * @param {string} grantText the grant that `accept` returned in this session, not its successor
   * @param {import('./types.js').CallOptions} [options]
   */
  async checkSigner(grantText, options = {}) {
    const { signal } = checkOptions(options, 'signal')
    const grant = await readStored(grantText)
    await this.#resolver.withParty(signal, grant.content.iss, (holder) => checkSignature(grant, holder))
  }

  /**
   * Returns whether a stored grant is `active`, `paused` or `ended`. This machine's clock never ends a grant.
   *
   * If an `AbortSignal.timeout` fires at the vault, the result is as for any other outage. The call fails only if the
   * text is not a grant to this company, if the company's own record cannot be resolved, or if you abort it.
   * @param {string} grantText as for `resume`
   * @param {import('./types.js').CallOptions} [options]
   * @returns {Promise<import('./types.js').Status>}
   */
  async status(grantText, options = {}) {
    const signal = signalOf(options)
    const stored = await readStored(grantText)
    const { id } = this.#identity
    check(stored.content.grantee.id === id, 'invalid', `the stored grant is for another company than ${id}`)
    return this.#resolver.remembering(() => statusOf(signal, this.#resolver, this.#vaults, stored))
  }

  /**
   * Returns the grants that a provider reports as revoked or replaced since a cursor. They are unverified hints: call
   * `status` for those that you have stored for this provider, and act on its result.
   * @param {string} provider as in `access.grant.provider`
   * @param {string | null} [cursor] from the last call for this provider; nothing at first
   * @param {import('./types.js').ChangesOptions} [options]
   * @returns {Promise<import('./types.js').Changes>}
   */
  async changes(provider, cursor, options = {}) {
    const { onReset, signal } = checkOptions(options, 'onReset', 'signal')
    check(!onReset || typeof onReset === 'function', 'invalid', 'onReset: expected a function')
    check(isFeedCursor(cursor ?? ''), 'invalid', 'cursor: expected the cursor of an earlier call, or nothing')

    const { isComplete, ...changes } = await readFeed(signal, this.#vaults, String(provider).trim(), cursor ?? '')
    if (!isComplete) {
      const message = `the grant feed of ${provider} is incomplete: pass onReset, and check all grants of that provider`
      check(onReset, 'reset', message)
      await onReset()
    }
    return changes
  }

  /**
   * Ends a stored grant permanently, or its successor. It also succeeds if the grant has already ended.
   * @param {string} grantText
   * @param {import('./types.js').CallOptions} [options]
   */
  async giveUp(grantText, options = {}) {
    const signal = signalOf(options)
    const stored = await readStored(grantText)
    try {
      if (await this.#vaults.revoke(signal, stored)) return

      // Verify the successor first, or a gate could make the company give up another customer's grant.
      const { grant } = await this.#vaults.follow(signal, stored)
      check(await this.#vaults.revoke(signal, grant), 'unavailable', 'the grant was replaced meanwhile: try again')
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

/** @param {any} callback Next.js's req.nextUrl has the members of a URL, but is not one. */
function queryOf(callback) {
  const text = callback instanceof URLSearchParams ? String(callback) : (callback?.href ?? callback)
  const message = 'callback: expected the URL at which the browser has returned, such as req.url'
  check(typeof text === 'string', 'invalid', message)

  const [url] = text.trim().split('#')
  return new URLSearchParams(url.slice(url.indexOf('?') + 1))
}

/** @param {import('./types.js').AccessOptions} options */
function readAccessOptions(options) {
  const { onReplaced, signal } = checkOptions(options, 'onReplaced', 'signal')
  check(!onReplaced || typeof onReplaced === 'function', 'invalid', 'onReplaced: expected a function')
  return { onReplaced, signal }
}

/** @param {string} text */
function readStored(text) {
  check(typeof text === 'string', 'invalid', 'expected a stored grant: the string access.grant.text')
  return convertRefusal(() => readGrant(text.trim()), 'expected a stored grant, from access.grant.text')
}
