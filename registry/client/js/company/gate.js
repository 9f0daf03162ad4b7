// Calls one provider's gate. Unlike the wallet's Gate, it streams responses.
import { hasGateHeaders, isFromGate, parseRefusal, proxyRefusal } from '../answer.js'
import { day, matches } from '../form.js'
import { clientAssertion } from '../gate.js'
import { markUnknown, mayBeStored } from '../outcome.js'
import { checkMetadata } from './checks.js'
import { check, DcannError, hasReason } from './errors.js'
import { readObject, requestIdOf } from './http.js'

/**
 * @import { Signal } from './abort.js'
 * @import { Reply, Transport } from './http.js'
 * @typedef {{scope: string, dcann_grant?: string}} TokenParams
 */

const isBearerToken = matches(/^[\w.~+/=-]+$/)

export class Gate {
  #transport
  #expectGateHeaders = false

  /**
   * @param {Transport} transport
   * @param {string} provider
   * @param {string} issuer
   */
  constructor(transport, provider, issuer) {
    this.#transport = transport
    this.provider = provider
    this.issuer = issuer
  }

  /**
   * Fetches the gate's metadata (RFC 8414), and checks that the gate is the provider's.
   * @param {Signal} signal
   */
  async discover(signal) {
    const url = this.issuer.replace(/^(\w+:\/\/[^/]+)(.*)\/$/, '$1/.well-known/oauth-authorization-server$2')
    await this.#transport.retrying(signal, async () => {
      const reply = await this.#transport.send(signal, url)
      await this.#checkSuccess(reply).catch((error) => {
        // This request names no grant that could have ended.
        check(!hasReason(error, 'revoked', 'expired'), 'wrong-gate', `the provider runs no gate at ${this.issuer}`)
        throw error
      })
      const metadata = await readJSON(reply, 'issuer')
      checkMetadata(metadata, this.provider, this.issuer)

      this.#expectGateHeaders = hasGateHeaders(reply)
    })
  }

  /**
   * Gets an access token. If this machine's clock may be why the gate refuses, it tries once more with the gate's.
   * @param {Signal} signal
   * @param {import('../form.js').Signer} signer
   * @param {TokenParams} params
   */
  token(signal, signer, params) {
    // A gate accepts an assertion only once, so each attempt signs its own.
    const send = async (/** @type {number} */ iat) => {
      const assertion = await clientAssertion(signer, this.issuer, iat)
      const body = String(new URLSearchParams({ grant_type: 'client_credentials', ...params, ...assertion }))
      const headers = { 'content-type': 'application/x-www-form-urlencoded' }
      return this.#transport.send(signal, `${this.issuer}dcann/token`, { method: 'POST', headers, body })
    }

    return this.#transport.retrying(signal, async () => {
      const iat = Math.floor(Date.now() / 1000)
      let reply = await send(iat)
      try {
        await this.#checkSuccess(reply)
      } catch (error) {
        const gateTime = timeOf(reply) ?? iat
        if (!hasReason(error, 'unauthorised') || gateTime === iat) throw error
        reply = await send(gateTime)
        await this.#checkSuccess(reply)
      }

      const token = await readJSON(reply, 'access_token')
      const isValid = isBearerToken(token.access_token) && Number.isInteger(token.expires_in)
      check(isValid, 'wrong-gate', `the gate at ${this.issuer} returned an invalid token`)
      return token
    })
  }

  /**
   * Calls a route below the issuer. A failure of consume is retried too.
   * @template T
   * @param {Signal} signal
   * @param {string} method
   * @param {string} route
   * @param {string} token
   * @param {(reply: Reply) => T | Promise<T>} consume
   * @returns {Promise<T>}
   */
  async call(signal, method, route, token, consume) {
    const isListing = route.includes('?')
    const headers = { authorization: `Bearer ${token}`, accept: isListing ? 'application/json' : '*/*' }

    let inDoubt = false
    const attempt = async () => {
      try {
        const reply = await this.#transport.send(signal, this.issuer + route, { method, headers })
        await this.#checkSuccess(reply)
        return await consume(reply)
      } catch (error) {
        inDoubt ||= method !== 'GET' && mayBeStored(error)
        throw error
      }
    }

    try {
      return await this.#transport.retrying(signal, attempt)
    } catch (error) {
      throw inDoubt ? markUnknown(error) : error
    }
  }

  /**
   * Throws unless a reply is a success of the gate itself (apps/FORMAT.md, "Whose answer it is").
   * @param {Reply} reply
   */
  async #checkSuccess(reply) {
    if (reply.status === 200 && (hasGateHeaders(reply) || !this.#expectGateHeaders)) return

    const problem = await readObject(reply)
    const answer = { status: reply.status, headers: reply.headers, body: new Blob([JSON.stringify(problem)]) }

    // A company deletes data on these words, and an API gateway may use them for its own credentials.
    const isEnding = problem.reason === 'revoked' || problem.reason === 'expired'
    const isOwn = isEnding ? hasGateHeaders(reply) : await isFromGate(answer, {}, false)
    const isRejection = reply.status >= 400 && isOwn
    const refusal = isRejection ? await parseRefusal(answer, 'vault') : proxyRefusal(answer, this.issuer)
    const { reason, message, causeCode, status, retryAfter } = refusal
    throw new DcannError(reason, message, { causeCode, status, retryAfter, requestId: requestIdOf(reply), problem })
  }
}

/**
 * Returns a reply's Date in seconds, at most a day from this machine's time. Without that limit, a gate could obtain
 * assertions for any later date.
 * @param {Reply} reply
 */
function timeOf({ headers }) {
  const time = Math.floor(Date.parse(headers.get('date') ?? '') / 1000)
  const now = Math.floor(Date.now() / 1000)
  return Number.isNaN(time) ? undefined : Math.min(Math.max(time, now - day), now + day)
}

/**
 * @param {Reply} reply
 * @param {string} member one that a gate always sends
 */
export async function readJSON(reply, member) {
  const value = await readObject(reply)
  check(member in value, 'unreachable', `the response has no ${member}, so it is not from the vault's gate`)
  return value
}
