// Keeps a grant usable over time: renews its token, and moves on to its successors.
import { quote } from '../form.js'
import { permissionMembers } from '../permission.js'
import { check, DcannError } from './errors.js'

/** @import { Connection, Vaults } from './vaults.js' */

export class Session {
  #vaults
  #onReplaced
  /** @type {Promise<Connection> | undefined} shared by concurrent callers */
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
   * @param {Connection} [rejected] one that has just failed
   */
  async current(rejected) {
    if (this.connection !== rejected && Date.now() < this.connection.renewAt) return this.connection

    this.#renewal ??= this.#renew().finally(() => {
      this.#renewal = undefined
    })
    return this.#renewal
  }

  async #renew() {
    const old = this.connection.grant
    const next = await this.#vaults.follow(old)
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
   * @param {string} strand
   * @param {string} route
   * @param {(reply: import('./http.js').Reply) => T | Promise<T>} consume
   * @returns {Promise<T>}
   */
  async get(strand, route, consume) {
    const send = (/** @type {Connection} */ { gate, token }) => {
      const path = this.#paths.get(strand)
      check(path, 'outside-grant', `the grant does not cover the strand ${quote(strand)}: list the files again`)
      return gate.call('GET', `${path}/${route}`, token, consume)
    }

    const connection = await this.current()
    try {
      return await send(connection)
    } catch (error) {
      const isRejected = error instanceof DcannError && (error.status === 401 || error.status === 403)
      if (!isRejected && !(await this.#vaults.newIssuer(connection.gate, error))) throw error
      return send(await this.current(connection))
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
