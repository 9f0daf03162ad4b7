// Finds a grant's gate, gets a token there, verifies the grant, and follows its successors.
import { readGrant } from '../grants.js'
import { ends, readReceipt } from '../receipts.js'
import { checkSignal } from './abort.js'
import * as checks from './checks.js'
import { check, convertRefusal, DcannError, hasReason } from './errors.js'
import { Gate, readJSON } from './gate.js'

/**
 * @import { Grant } from '../grants.js'
 * @import { Signal } from './abort.js'
 * @import { GrantAddress } from './checks.js'
 * @import { TokenParams } from './gate.js'
 *
 * @typedef {object} Connection A verified grant, with a token for it.
 * @property {Grant} grant
 * @property {Gate} gate
 * @property {string} token
 * @property {number} renewAt in ms since 1970
 * @property {Map<string, string[]>} paths the usable ones, with their classes
 */

const discoveryTTL = 10 * 60_000
const recheckInterval = 5000 // for each provider, so that a vault's outage does not load the registry
const maxTokenSeconds = 3600

/** @type {(token: Record<string, any>) => number} in ms */
const usableLife = (token) => Math.min(token.expires_in, maxTokenSeconds) * 1000 * 0.75

/** @param {Grant} grant */
const hasExpired = (grant) => Date.now() >= grant.content.exp * 1000

export class Vaults {
  #identity
  #resolver
  #transport
  /** @type {Map<string, {gate: Gate, until: number}>} by provider */
  #gates = new Map()
  /** @type {Map<string, number>} by provider */
  #recheckAt = new Map()

  /**
   * @param {import('./identity.js').Identity} identity
   * @param {import('./resolver.js').Resolver} resolver
   * @param {import('./http.js').Transport} transport
   */
  constructor(identity, resolver, transport) {
    this.#identity = identity
    this.#resolver = resolver
    this.#transport = transport
  }

  /**
   * @param {Signal} signal
   * @param {GrantAddress} address
   * @param {boolean} isNew the company has not accepted this grant before, so no record may be stale
   * @param {Grant} [stored] this grant or a predecessor, with which a gate that has lost the grant can report its end
   * @param {number} [now] the time in seconds at which the grant must be valid; by default, that of this machine
   * @returns {Promise<Connection>}
   */
  async connect(signal, address, isNew, stored, now) {
    /** @type {TokenParams} */
    const params = { scope: `grant:${address.name}` }
    if (stored?.content.aud === address.provider) params.dcann_grant = stored.text

    const requestedAt = Date.now()
    const { gate, token } = await this.#token(signal, address.provider, params, isNew)
    const grant = await convertRefusal(() => readGrant(token.grant), 'the gate returned an invalid grant', 'wrong-gate')

    checks.checkClaims(grant, address, this.#identity.id, now)
    await this.#withParty(signal, grant.content.iss, isNew, (holder) => checks.checkSignature(grant, holder))
    await this.#withParty(signal, this.#identity.id, isNew, (company) => checks.checkEpoch(grant, company))
    const paths = checks.usablePaths(grant, gate.issuer, token.authorization_details)

    const renewAt = Math.min(requestedAt + usableLife(token), grant.content.exp * 1000)
    return { grant, gate, token: token.access_token, renewAt, paths }
  }

  /**
   * Gets a token for the company itself, which opens no data.
   * @param {Signal} signal
   * @param {string} provider
   */
  async login(signal, provider) {
    const requestedAt = Date.now()
    const { gate, token } = await this.#token(signal, provider, { scope: 'grantee' }, false)
    return { gate, token: token.access_token, renewAt: requestedAt + usableLife(token) }
  }

  /**
   * Throws if the company's record lacks its signing key. No gate would name a successor then, so a renewed grant would
   * seem to end with its first expiry. A closed company has no keys, and its grants do end.
   * @param {Signal} signal
   */
  async checkOwnKey(signal) {
    try {
      await this.#identity.signer(signal)
    } catch (error) {
      if (!hasReason(error, 'grantee-inactive')) throw error
    }
  }

  /**
   * Connects to a stored grant, or to the grant that has replaced it.
   * @param {Signal} signal
   * @param {Grant} stored
   * @param {GrantAddress} [successor] as the holder has named it; the stored grant's vault is then not contacted
   */
  async follow(signal, stored, successor) {
    const { connection, error, isReplaced } = await this.tryFollow(signal, stored, undefined, successor)
    if (connection) return connection

    if (!isReplaced && hasReason(error, 'unauthorised') && hasExpired(stored)) {
      // Gates forget old grants. A login rules out the other causes, such as the company's key.
      await this.login(signal, stored.content.aud)
      throw new DcannError('expired', 'the grant has expired: send a new request')
    }
    throw error
  }

  /**
   * Returns the connection or the error of `follow`, and whether a gate has said that the grant was replaced.
   * @param {Signal} signal
   * @param {Grant} stored
   * @param {number} [now] as for connect
   * @param {GrantAddress} [successor] as for follow
   * @returns {Promise<{connection?: Connection, error?: unknown, isReplaced: boolean}>}
   */
  async tryFollow(signal, stored, now, successor) {
    let address = successor ?? { provider: stored.content.aud, name: stored.name }
    let previous = successor ? stored.name : ''
    let viaInactive = false

    try {
      for (let followed = 0; ; followed++) {
        const { connection, replacement, isInactive } = await this.#reconnect(
          signal,
          address,
          previous !== '',
          stored,
          now,
        )
        if (connection) {
          if (previous) checks.checkSucceeds(connection.grant, stored, previous)
          return { connection, isReplaced: previous !== '' }
        }

        previous = address.name
        if (isInactive) viaInactive = true
        address = checks.readSuccessor(replacement ?? {}, followed)
      }
    } catch (error) {
      // A gate does not return a grant that has ended, so nothing shows that it was this customer's.
      if (viaInactive && hasReason(error, 'revoked', 'expired')) {
        const message = 'an inactive provider names a successor that has ended, and so cannot be verified'
        return { error: new DcannError('provider-inactive', message), isReplaced: true }
      }
      return { error, isReplaced: previous !== '' }
    }
  }

  /**
   * As connect, but for a replaced grant it returns the gate's error document, also that of an inactive provider.
   * @param {Signal} signal
   * @param {GrantAddress} address
   * @param {boolean} isNew
   * @param {Grant} stored
   * @param {number} [now]
   * @returns {Promise<{connection?: Connection, replacement?: Record<string, unknown>, isInactive?: boolean}>}
   */
  async #reconnect(signal, address, isNew, stored, now) {
    try {
      return { connection: await this.connect(signal, address, isNew, stored, now) }
    } catch (error) {
      const isInactive = hasReason(error, 'provider-inactive')
      const outcome = isInactive ? await this.#errorAtInactive(signal, address) : error
      if (!(outcome instanceof DcannError) || outcome.reason !== 'replaced') throw error
      return { replacement: outcome.problem, isInactive }
    }
  }

  /**
   * Ends a grant at its gate. It returns false if the grant may live on in a successor.
   * @param {Signal} signal
   * @param {Grant} grant
   */
  async revoke(signal, grant) {
    const { name } = grant
    const { aud } = grant.content
    const readEnd = async (/** @type {import('./http.js').Reply} */ reply) => {
      const { receipt } = await readJSON(reply, 'receipt')
      const message = 'the gate returned no receipt for the end of the grant'
      const { content } = await convertRefusal(() => readReceipt(receipt), message, 'wrong-gate')
      check(content.iss === aud && content.grant === name && ends(content.event), 'wrong-gate', message)
      return content.event === 'revoked'
    }

    try {
      const { gate, token } = await this.login(signal, aud)
      return await gate.call(signal, 'DELETE', `dcann/grants/${name}`, token, readEnd)
    } catch (error) {
      const isForgotten = hasReason(error, 'not-found') && hasExpired(grant)
      if (isForgotten || hasReason(error, 'provider-inactive')) return false
      throw error
    }
  }

  /**
   * Returns the provider's new URL, if a change of URL explains an error at the old one.
   * @param {Signal} signal
   * @param {{provider: string, issuer: string}} gate
   * @param {unknown} error
   */
  async newIssuer(signal, { provider, issuer }, error) {
    if (!hasReason(error, 'unreachable', 'wrong-gate', 'unauthorised', 'not-found')) return undefined

    const fresh = Date.now() >= (this.#recheckAt.get(provider) ?? 0)
    if (fresh) this.#recheckAt.set(provider, Date.now() + recheckInterval)
    try {
      const party = await this.#resolver.resolveOnce(signal, provider, fresh)
      checks.checkFresh(party)
      const current = checks.issuerOf(party)
      return current === issuer ? undefined : current
    } catch {
      checkSignal(signal)
      return undefined // the caller reports the gate's error
    }
  }

  /**
   * @template T
   * @param {Signal} signal
   * @param {string} id
   * @param {boolean} refuseStale
   * @param {(party: import('./resolver.js').Party) => T | Promise<T>} validate
   */
  #withParty(signal, id, refuseStale, validate) {
    return this.#resolver.withParty(signal, id, (party) => {
      if (refuseStale) checks.checkFresh(party)
      return validate(party)
    })
  }

  /**
   * @param {Signal} signal
   * @param {string} provider
   * @param {TokenParams} params
   * @param {boolean} refuseStale
   */
  async #token(signal, provider, params, refuseStale) {
    const issuer = await this.#withParty(signal, provider, refuseStale, checks.issuerOf)
    try {
      return await this.#tokenAt(signal, provider, issuer, params)
    } catch (error) {
      const moved = await this.newIssuer(signal, { provider, issuer }, error)
      if (!moved) throw error
      return this.#tokenAt(signal, provider, moved, params)
    }
  }

  /**
   * @param {Signal} signal
   * @param {string} provider
   * @param {string} issuer
   * @param {TokenParams} params
   */
  async #tokenAt(signal, provider, issuer, params) {
    const signer = await this.#identity.signer(signal)

    let known = this.#gates.get(provider)
    if (known?.gate.issuer !== issuer || Date.now() >= known.until) {
      known = { gate: new Gate(this.#transport, provider, issuer), until: Date.now() + discoveryTTL }
      await known.gate.discover(signal)
      this.#gates.set(provider, known)
    }
    return { gate: known.gate, token: await known.gate.token(signal, signer, params) }
  }

  /**
   * Asks a suspended or closed provider for a token, only to learn of a successor from the error. That needs no trust
   * in the provider, since the holder has signed the successor.
   * @param {Signal} signal
   * @param {GrantAddress} address
   */
  async #errorAtInactive(signal, { provider, name }) {
    const { organisation, record, lastEndpoints } = await this.#resolver.party(signal, provider, false)
    const endpoints = record?.kind === 'organisation' ? record.endpoints : lastEndpoints
    if (!endpoints?.length || organisation?.status === 'pending') return undefined // nobody has accredited that URL

    try {
      await this.#tokenAt(signal, provider, endpoints[0].url, { scope: `grant:${name}` })
      return undefined
    } catch (error) {
      checkSignal(signal)
      return error
    }
  }
}
