// Calls one provider's gate. Unlike the wallet's Gate, it streams responses.
import { hasGateHeaders, isFromGate, parseRefusal, proxyRefusal } from '../answer.js'
import { matches } from '../form.js'
import { clientAssertion } from '../gate.js'
import { checkMetadata } from './checks.js'
import { check, DcannError } from './errors.js'
import { readObject } from './http.js'

/** @import { Call, Reply, Transport } from './http.js' */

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

  /** Fetches the gate's metadata (RFC 8414), and checks that the gate is the provider's. */
  async discover() {
    const url = this.issuer.replace(/^(\w+:\/\/[^/]+)(.*)\/$/, '$1/.well-known/oauth-authorization-server$2')
    await this.#transport.retrying(async () => {
      const reply = await this.#send(url, {})
      checkMetadata(await readJSON(reply, 'issuer'), this.provider, this.issuer)
      this.#expectGateHeaders = hasGateHeaders(reply)
    })
  }

  /**
   * @param {import('../form.js').Signer} signer
   * @param {string} scope
   */
  token(signer, scope) {
    return this.#transport.retrying(async () => {
      // A gate accepts an assertion only once, so each attempt signs its own.
      const assertion = await clientAssertion(signer, this.issuer, Math.floor(Date.now() / 1000))
      const body = String(new URLSearchParams({ grant_type: 'client_credentials', scope, ...assertion }))
      const headers = { 'content-type': 'application/x-www-form-urlencoded' }
      const reply = await this.#send(`${this.issuer}dcann/token`, { method: 'POST', headers, body })

      const token = await readJSON(reply, 'access_token')
      const isValid = isBearerToken(token.access_token) && Number.isInteger(token.expires_in)
      check(isValid, 'wrong-gate', `the gate at ${this.issuer} returned an invalid token`)
      return token
    })
  }

  /**
   * Calls a route below the issuer. A failure of consume is retried too.
   * @template T
   * @param {string} method
   * @param {string} route
   * @param {string} token
   * @param {(reply: Reply) => T | Promise<T>} consume
   * @returns {Promise<T>}
   */
  call(method, route, token, consume) {
    const isListing = route.includes('?')
    const headers = { authorization: `Bearer ${token}`, accept: isListing ? 'application/json' : '*/*' }
    return this.#transport.retrying(async () => consume(await this.#send(this.issuer + route, { method, headers })))
  }

  /**
   * Returns a successful reply of the gate itself (FORMAT.md, "Whose answer it is").
   * @param {string} url
   * @param {Call} call
   */
  async #send(url, call) {
    const reply = await this.#transport.send(url, call)
    if (reply.status === 200 && (hasGateHeaders(reply) || !this.#expectGateHeaders)) return reply

    const problem = await readObject(reply)
    const answer = { status: reply.status, headers: reply.headers, body: new Blob([JSON.stringify(problem)]) }
    const isRejection = reply.status >= 400 && (await isFromGate(answer, {}, false))
    const refusal = isRejection ? await parseRefusal(answer, 'vault') : proxyRefusal(answer, this.issuer)
    const { reason, message, status, retryAfter } = refusal
    throw new DcannError(reason, message, { status, retryAfter, problem })
  }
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
