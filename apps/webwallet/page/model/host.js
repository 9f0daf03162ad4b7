// The client for the server of this page, which lists the countries and verifies records.
import { Registry } from '../../../../registry/client/js/index.js'
import { Problem } from './problem.js'

/**
 * @typedef {object} Country
 * @property {string} code
 * @property {string} [operator]
 * @property {boolean} [test]
 * @property {string[]} registries
 */

export class Host {
  #origin
  #clockOffset
  /** @type {Map<string, Registry>} */
  #registries = new Map()
  /** @type {Map<string, Promise<any>>} */
  #files = new Map()
  #nodeIndex = 0

  /** @param {string} origin */
  static async load(origin) {
    const facts = await fetchJSON(`${origin}/wallet.json`, { cache: 'no-store' })
    return new Host(origin, facts)
  }

  /**
   * @param {string} origin
   * @param {{ time: number, countries: Country[] }} facts
   */
  constructor(origin, { time, countries }) {
    this.#origin = origin
    this.#clockOffset = time - Date.now()

    const { hostname } = new URL(origin)
    /** Whether other programs on this machine can serve a page that may ask for the passkey. */
    this.local = /(^|\.)localhost$/.test(hostname)
    /** Every program that serves at plain localhost may ask for its passkeys, so no real passport goes there. */
    this.testOnly = hostname === 'localhost'
    this.countries = (countries ?? []).filter((country) => country.test || !this.testOnly)

    /** It supports only `record`, and its answers are verified. */
    this.resolver = new Registry(origin)
    /** Stands in for a session where only public records are read. */
    this.visitor = /** @type {import('./session.js').Session} */ (
      /** @type {unknown} */ ({ host: this, now: this.now })
    )
  }

  /** The host's time in seconds. The device's clock may be wrong. */
  now = () => (Date.now() + this.#clockOffset) / 1000

  /**
   * A node of a country's registry.
   * @param {string} code
   */
  registry = (code) => {
    const addresses = this.countries.find((country) => country.code === code)?.registries ?? []
    if (addresses.length === 0) {
      throw new Problem(this.testOnly ? 'error.testOnly' : 'error.country', { code: code.toUpperCase() })
    }

    const address = addresses[this.#nodeIndex % addresses.length]
    const registry = this.#registries.get(address) ?? new Registry(address, { ahead: this.#clockOffset })
    this.#registries.set(address, registry)
    return registry
  }

  /**
   * Runs a task, and retries it with the next node of each country while `shouldRetry` allows it and nodes are left.
   * @template T
   * @param {() => Promise<T>} task
   * @param {(error: unknown) => boolean} shouldRetry
   */
  async withEachNode(task, shouldRetry) {
    const attempts = Math.max(...this.countries.map((country) => country.registries.length))
    for (let attempt = 1; ; attempt++) {
      try {
        return await task()
      } catch (error) {
        if (attempt >= attempts || !shouldRetry(error)) throw error
        this.#nodeIndex++
      }
    }
  }

  /**
   * A file of the host, such as words.json. It is fetched once, unless that fails.
   * @param {string} name
   */
  file(name) {
    const file = this.#files.get(name) ?? fetchJSON(`${this.#origin}/${name}`)
    this.#files.set(name, file)
    file.catch(() => this.forget(name))
    return file
  }

  /**
   * Drops a file from the cache.
   * @param {string} name
   */
  forget(name) {
    this.#files.delete(name)
  }

  /**
   * Begins to fetch a file that a screen will need. That screen reports any failure.
   * @param {string} name
   */
  prefetch(name) {
    this.file(name).catch(() => {})
  }

  /**
   * The accredited attestors by name, and the countries whose list is not whole.
   * @returns {Promise<{ attestors: { id: string, name: string, country: string, domain?: string }[], unreachable:
   *   string[] }>}
   */
  attestors() {
    return fetchJSON(`${this.#origin}/attestors.json`)
  }

  /** @returns {Promise<string[]>} the words of recovery sheets */
  words() {
    return this.file('words.json')
  }
}

/**
 * @param {string} address
 * @param {RequestInit} [options]
 */
async function fetchJSON(address, options) {
  try {
    const response = await fetch(address, { ...options, signal: AbortSignal.timeout(20_000) })
    if (!response.ok) throw new Error(`status ${response.status}`)
    return await response.json()
  } catch (cause) {
    throw new Problem('error.host', {}, { cause })
  }
}
