// Keeps a grant usable over time: renews its token, and moves on to its successors.
import { quote } from '../form.js'
import { permissionMembers } from '../permission.js'
import { checkSignal, waitFor } from './abort.js'
import { check, DcannError } from './errors.js'

/**
 * @import { Signal } from './abort.js'
 * @import { Connection, Vaults } from './vaults.js'
 *
 * @typedef {object} Renewal Concurrent callers share it. It is aborted only when the last of them has left.
 * @property {Promise<Connection>} result
 * @property {AbortController} controller
 * @property {number} callers
 */

export class Session {
  #vaults
  #onReplaced
  /** @type {Renewal | undefined} */
  #renewal
  /** @type {Map<string, string>} from a strand's current or former path to its current one */
  #paths

  /**
   * @param {Vaults} vaults
   * @param {Connection} connection
   * @param {import('./types.js').AccessOptions['onReplaced']} onReplaced
   */
  constructor(vaults, connection, onReplaced) {
    this.#vaults = vaults
    this.#onReplaced = onReplaced
    this.#paths = new Map(connection.grant.content.paths.map((path) => [path, path]))
    this.connection = connection
  }

  /**
   * Returns a connection with a valid token.
   * @param {Signal} signal
   * @param {Connection} [rejected] one that has just failed
   */
  async current(signal, rejected) {
    checkSignal(signal)
    while (this.connection === rejected || Date.now() >= this.connection.renewAt) {
      this.#renewal ??= this.#startRenewal()
      const renewal = this.#renewal
      renewal.callers++
      try {
        return await waitFor(signal, renewal.result)
      } catch (error) {
        // This caller may have joined a renewal that all others had already left.
        if (signal?.aborted || !renewal.controller.signal.aborted) throw error
      } finally {
        renewal.callers--
        if (renewal.callers === 0) renewal.controller.abort()
      }
    }
    return this.connection
  }

  /** @returns {Renewal} */
  #startRenewal() {
    const controller = new AbortController()
    const result = this.#renew(controller.signal).finally(() => {
      this.#renewal = undefined
    })
    return { result, controller, callers: 0 }
  }

  /** @param {AbortSignal} signal */
  async #renew(signal) {
    const old = this.connection.grant
    const next = await this.#vaults.follow(signal, old)
    if (next.grant.name !== old.name) {
      await this.#onReplaced?.(describe(next.grant)) // if it fails, the next call reports the successor again
      this.#movePaths(old.content, next.grant.content)
    }
    this.connection = next
    return next
  }

  /**
   * Keeps listed files readable after a vault move. The paths of a successor correspond by position.
   * @param {{aud: string, paths: string[]}} old
   * @param {{aud: string, paths: string[]}} next
   */
  #movePaths(old, next) {
    for (const [strand, path] of this.#paths) {
      if (old.aud === next.aud && next.paths.includes(path)) continue
      if (old.paths.length === next.paths.length) this.#paths.set(strand, next.paths[old.paths.indexOf(path)])
      else this.#paths.delete(strand)
    }
    for (const path of next.paths) this.#paths.set(path, path)
  }

  /**
   * Gets a route below a strand. It tries once more if a new token, grant or URL may help.
   * @template T
   * @param {Signal} signal
   * @param {string} strand
   * @param {string} route
   * @param {(reply: import('./http.js').Reply) => T | Promise<T>} consume
   * @returns {Promise<T>}
   */
  async get(signal, strand, route, consume) {
    const send = (/** @type {Connection} */ { gate, token }) => {
      const path = this.#paths.get(strand)
      check(path, 'outside-grant', `the grant does not cover the strand ${quote(strand)}: list the files again`)
      return gate.call(signal, 'GET', `${path}/${route}`, token, consume)
    }

    const connection = await this.current(signal)
    try {
      return await send(connection)
    } catch (error) {
      const isRejected = error instanceof DcannError && (error.status === 401 || error.status === 403)
      if (!isRejected && !(await this.#vaults.newIssuer(signal, connection.gate, error))) throw error
      return send(await this.current(signal, connection))
    }
  }
}

/**
 * Returns a copy of a grant for the application.
 * @param {import('../grants.js').Grant} grant
 * @returns {import('./types.js').Grant}
 */
export function describe({ text, name, content }) {
  const terms = Object.entries(content).filter(([member]) => permissionMembers.includes(member))
  const permission = /** @type {any} */ (structuredClone(Object.fromEntries(terms)))
  const expiresAt = new Date(content.exp * 1000)
  return { text, name, passport: content.iss, provider: content.aud, expiresAt, permission }
}
