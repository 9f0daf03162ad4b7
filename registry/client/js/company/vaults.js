// Finds a grant's gate, gets a token there, verifies the grant, and follows its successors.
import { readGrant } from '../grants.js'
import { ends, readReceipt } from '../receipts.js'
import * as checks from './checks.js'
import { check, convertRefusal, DcannError, hasReason } from './errors.js'
import { Gate, readJSON } from './gate.js'

/**
 * @import { Grant } from '../grants.js'
 * @import { GrantAddress } from './checks.js'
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
   * @param {GrantAddress} address
   * @param {boolean} isNew the company has not accepted this grant before, so no record may be stale
   * @returns {Promise<Connection>}
   */
  async connect(address, isNew) {
    const requestedAt = Date.now()
    const { gate, token } = await this.#token(address.provider, `grant:${address.name}`, isNew)
    const grant = await convertRefusal(() => readGrant(token.grant), 'the gate returned an invalid grant', 'wrong-gate')

    checks.checkClaims(grant, address, this.#identity.id)
    await this.#withParty(grant.content.iss, isNew, (holder) => checks.checkSignature(grant, holder))
    await this.#withParty(this.#identity.id, isNew, (company) => checks.checkEpoch(grant, company))
    const paths = checks.usablePaths(grant, gate.issuer, token.authorization_details)

    const life = Math.min(token.expires_in, maxTokenSeconds) * 1000
    const renewAt = Math.min(requestedAt + life * 0.75, grant.content.exp * 1000)
    return { grant, gate, token: token.access_token, renewAt, paths }
  }

  /**
   * Connects to a stored grant, or to the grant that has replaced it.
   * @param {Grant} stored
   */
  async follow(stored) {
    let address = { provider: stored.content.aud, name: stored.name }
    let previous = ''

    for (let followed = 0; ; followed++) {
      try {
        const connection = await this.connect(address, followed > 0)
        if (followed > 0) checks.checkSucceeds(connection.grant, stored, previous)
        return connection
      } catch (error) {
        const outcome = hasReason(error, 'provider-inactive') ? await this.#errorAtInactive(address) : error
        if (!(outcome instanceof DcannError) || outcome.reason !== 'replaced') throw error
        previous = address.name
        address = checks.readSuccessor(outcome.problem ?? {}, followed)
      }
    }
  }

  /**
   * Ends a grant at its gate. It returns false if the grant may live on in a successor.
   * @param {Grant} grant
   */
  async revoke({ name, content: { aud } }) {
    let body
    try {
      const { gate, token } = await this.#token(aud, 'grantee', false)
      body = await gate.call('DELETE', `dcann/grants/${name}`, token.access_token, (reply) =>
        readJSON(reply, 'receipt'),
      )
    } catch (error) {
      if (hasReason(error, 'provider-inactive')) return false
      throw error
    }

    const message = 'the gate returned no receipt for the end of the grant'
    const { content } = await convertRefusal(() => readReceipt(body.receipt), message, 'wrong-gate')
    check(content.iss === aud && content.grant === name && ends(content.event), 'wrong-gate', message)
    return content.event === 'revoked'
  }

  /**
   * Returns the provider's new URL, if a change of URL explains an error at the old one.
   * @param {{provider: string, issuer: string}} gate
   * @param {unknown} error
   */
  async newIssuer({ provider, issuer }, error) {
    if (!hasReason(error, 'unreachable', 'wrong-gate', 'unauthorised', 'not-found')) return undefined

    const fresh = Date.now() >= (this.#recheckAt.get(provider) ?? 0)
    if (fresh) this.#recheckAt.set(provider, Date.now() + recheckInterval)
    try {
      const party = await this.#resolver.resolveOnce(provider, fresh)
      checks.checkFresh(party)
      const current = checks.issuerOf(party)
      return current === issuer ? undefined : current
    } catch {
      return undefined // the caller reports the gate's error
    }
  }

  /**
   * @template T
   * @param {string} id
   * @param {boolean} refuseStale
   * @param {(party: import('./resolver.js').Party) => T | Promise<T>} validate
   */
  #withParty(id, refuseStale, validate) {
    return this.#resolver.withParty(id, (party) => {
      if (refuseStale) checks.checkFresh(party)
      return validate(party)
    })
  }

  /**
   * @param {string} provider
   * @param {string} scope
   * @param {boolean} refuseStale
   */
  async #token(provider, scope, refuseStale) {
    const issuer = await this.#withParty(provider, refuseStale, checks.issuerOf)
    try {
      return await this.#tokenAt(provider, issuer, scope)
    } catch (error) {
      const moved = await this.newIssuer({ provider, issuer }, error)
      if (!moved) throw error
      return this.#tokenAt(provider, moved, scope)
    }
  }

  /**
   * @param {string} provider
   * @param {string} issuer
   * @param {string} scope
   */
  async #tokenAt(provider, issuer, scope) {
    const signer = await this.#identity.signer()

    let known = this.#gates.get(provider)
    if (known?.gate.issuer !== issuer || Date.now() >= known.until) {
      known = { gate: new Gate(this.#transport, provider, issuer), until: Date.now() + discoveryTTL }
      await known.gate.discover()
      this.#gates.set(provider, known)
    }
    return { gate: known.gate, token: await known.gate.token(signer, scope) }
  }

  /**
   * Asks a suspended or closed provider for a token, only to learn of a successor from the error. That needs no trust
   * in the provider, since the holder has signed the successor.
   * @param {GrantAddress} address
   */
  async #errorAtInactive({ provider, name }) {
    const { organisation, record, lastEndpoints } = await this.#resolver.party(provider, false)
    const endpoints = record?.kind === 'organisation' ? record.endpoints : lastEndpoints
    if (!endpoints?.length || organisation?.status === 'pending') return undefined // nobody has accredited that URL

    try {
      await this.#tokenAt(provider, endpoints[0].url, `grant:${name}`)
      return undefined
    } catch (error) {
      return error
    }
  }
}
