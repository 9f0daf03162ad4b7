// Gets records from the company's own dcann resolver, which has verified their proofs.
import { AsyncLocalStorage } from 'node:async_hooks'
import { isID, isLabel, plain, quote } from '../form.js'
import { check, DcannError, hasReason } from './errors.js'
import { readObject, requestIdOf, Transport } from './http.js'

/**
 * @import { ShownRecord } from '../index.js'
 * @import { Signal } from './abort.js'
 * @typedef {Partial<ShownRecord> & {id: string}} Party It has only `id` if there is no such record.
 */

/** @type {Record<number, string>} */
const reasons = {
  400: 'invalid',
  403: 'country-suspended',
  404: 'not-found',
  409: 'passport-moving',
  410: 'not-found',
  421: 'country-suspended',
  429: 'rate',
  502: 'unverifiable',
  503: 'country-unreachable',
}

export class Resolver {
  #url
  #transport
  /** @type {AsyncLocalStorage<Map<string, ShownRecord>>} the records that the current call of `remembering` has got */
  #remembered = new AsyncLocalStorage()

  /**
   * @param {string} url
   * @param {{timeout: number, maxRetries: number}} limits
   */
  constructor(url, limits) {
    const isURL = /^https?:\/\//.test(url) && URL.canParse(url)
    check(isURL, 'invalid', 'resolver: expected the URL of your dcann resolver, such as http://127.0.0.1:7506')
    this.#url = url.replace(/\/+$/, '')
    this.#transport = new Transport({ ...limits, reason: 'resolver-unreachable' })
  }

  /**
   * Runs a call within which `party` requests each record once, unless it must be fresh. Other calls are not affected.
   * @template T
   * @param {() => T} call
   */
  remembering(call) {
    return this.#remembered.run(new Map(), call)
  }

  /**
   * @param {Signal} signal
   * @param {string} id
   * @param {boolean} fresh includes every acknowledged write
   */
  resolve(signal, id, fresh) {
    return this.#transport.retrying(signal, () => this.resolveOnce(signal, id, fresh))
  }

  /**
   * @param {Signal} signal
   * @param {string} id
   * @param {boolean} fresh
   * @returns {Promise<ShownRecord>}
   */
  async resolveOnce(signal, id, fresh) {
    check(isID(id), 'invalid', `${quote(id)}: expected an identifier such as did:dcann:fr:bciq…`)
    const query = fresh ? '?consistency=linearizable' : ''
    const reply = await this.#transport.send(signal, `${this.#url}/v1/records/${id}${query}`)
    const body = await readObject(reply)
    const { status, headers } = reply

    if (status === 200 && body.id === id) {
      check(body.proof, 'invalid', 'resolver: this is a registry node, which verifies nothing: run dcann resolver')
      if (headers.has('dcann-stale')) body.proof.stale = true
      const record = /** @type {ShownRecord} */ (body)
      this.#remembered.getStore()?.set(id, record)
      return record
    }

    // A proxy's 404 does not prove that a record is absent.
    const isProblem = String(body.type).includes('dcann')
    const reason = (isProblem && reasons[status]) || 'resolver-unreachable'
    const detail = isProblem ? plain(String(body.detail)) : `the response (status ${status}) is not a resolver's`
    const retryAfter = Number(headers.get('retry-after')) || undefined
    throw new DcannError(reason, `cannot resolve ${id}: ${detail}`, {
      causeCode: isProblem && isLabel(body.cause) ? body.cause : undefined,
      status,
      retryAfter,
      requestId: requestIdOf(reply),
    })
  }

  /**
   * @param {Signal} signal
   * @param {string} id
   * @param {boolean} fresh
   * @returns {Promise<Party>}
   */
  async party(signal, id, fresh) {
    const known = this.#remembered.getStore()?.get(id)
    if (known && !fresh) return known

    try {
      return await this.resolve(signal, id, fresh)
    } catch (error) {
      if (hasReason(error, 'not-found')) return { id }
      throw error
    }
  }

  /**
   * Calls validate with a record. The cached record may lack a new key, so after a failure it bypasses the cache once.
   * @template T
   * @param {Signal} signal
   * @param {string} id
   * @param {(party: Party) => T | Promise<T>} validate
   * @returns {Promise<T>}
   */
  async withParty(signal, id, validate) {
    const cached = await this.party(signal, id, false)
    try {
      return await validate(cached)
    } catch (error) {
      if (!(error instanceof DcannError)) throw error
      return validate(await this.party(signal, id, true))
    }
  }

  close() {
    this.#transport.close()
  }
}
