// Accepts and withdraws strands from a provider's own code (FORMAT.md, "Acceptance"). It needs Node.js, so the
// package's main module does not export it.
import dns from 'node:dns/promises'
import { isPublic } from '../company/addresses.js'
import * as client from '../index.js'

/** @import { Key, Registry, RegistryError, RequestOptions, Submitted } from '../index.js' */

/**
 * @typedef {object} WhichStrand names a strand in one of three ways
 * @property {string} [disclosure] the text that the holder has sent
 * @property {string} [id] the ID of a public strand
 * @property {string} [digest]
 */

/** @typedef {{ digest: string, strand?: import('../index.js').Strand }} FoundStrand */

const maxHops = 5
const maxNodes = 16

// For how long statements share the provider's proof, in ms. A registry takes one that is up to five minutes old.
const bundleLife = 30_000

/** @type {import('../index.js').ReadOptions} */
const linearizable = { consistency: 'linearizable' }

/** @param {unknown} error */
const kindOf = (error) => (error instanceof client.RegistryError ? error.kind : undefined)

/** @param {string} url */
const isLocal = (url) => ['localhost', '127.0.0.1', '[::1]'].includes(new URL(url).hostname)

/**
 * Whether a URL that a registry has chosen is https, and outside the provider's network. If a second DNS response names
 * another host, that host lacks the certificate.
 * @param {string} url
 */
async function isPublicHttps(url) {
  const { protocol, hostname = '' } = URL.parse(url) ?? {}
  if (protocol !== 'https:') return false

  const found = await dns.lookup(hostname.replace(/^\[|\]$/g, ''), { all: true }).catch(() => [])
  return found.length > 0 && found.every(({ address }) => isPublic(address))
}

/** A vault provider. Calls for one passport take effect in the order in which they were made. */
export class Provider {
  #id
  #key
  #keyId
  #address
  #registries
  /** @type {{ fetched: number, pages: Promise<string[]> } | undefined} */
  #bundle
  /** @type {Map<string, Promise<unknown>>} the last unfinished call for each passport */
  #calls = new Map()

  /**
   * @param {object} options
   * @param {string} options.id the provider's identifier
   * @param {Key} options.key its signing key
   * @param {string | URL} options.registry the URL of a node, in the provider's country or in a customer's
   * @param {string} [options.keyId] the key's ID in the provider's record. By default it is looked up
   * @param {(country: string) => Registry} [options.registries] gives another country's registry. By default, the URLs
   *   in a 421 response are used. They must be https at public addresses, unless `registry` is on this machine
   */
  constructor({ id, key, registry, keyId, registries }) {
    this.#id = id
    this.#key = key
    this.#keyId = keyId
    this.#address = String(registry)
    this.#registries = registries
  }

  /**
   * Confirms that the provider hosts a strand. The holder chooses a strand's path, and could name another customer's
   * folder. So `path` must be the one that you assigned, unless you have checked it yourself and pass `anyPath`.
   * @param {string} passport
   * @param {WhichStrand & { path?: string, anyPath?: boolean }} strand
   * @param {RequestOptions} [options]
   * @returns {Promise<Submitted>}
   */
  async accept(passport, { path, anyPath = false, ...which }, options = {}) {
    const assigned = path?.trim().replace(/^\/+|\/+$/g, '')
    if (anyPath ? path !== undefined : !assigned) {
      throw new TypeError('give either path, the folder that you assigned to this customer, or anyPath: true')
    }

    return this.#inTurn(passport, async () => {
      const found = await this.#findStrand(passport, which, !anyPath, options)
      if (!anyPath && found.strand?.path !== assigned) {
        throw new Error(`the strand has the path ${found.strand?.path}, not ${assigned}: nothing was signed`)
      }
      return this.#send(passport, found, true, options)
    })
  }

  /**
   * Declares that the provider no longer hosts a strand.
   * @param {string} passport
   * @param {WhichStrand} strand
   * @param {RequestOptions} [options]
   * @returns {Promise<Submitted>}
   */
  async withdraw(passport, strand, options = {}) {
    return this.#inTurn(passport, async () => {
      const found = await this.#findStrand(passport, strand, false, options)
      return this.#send(passport, found, false, options)
    })
  }

  /**
   * Runs a call once the earlier ones for its passport have ended.
   * @param {string} passport
   * @param {() => Promise<Submitted>} call
   */
  async #inTurn(passport, call) {
    const earlier = this.#calls.get(passport) ?? Promise.resolve()
    const result = earlier.then(call, call)
    this.#calls.set(passport, result)
    try {
      return await result
    } finally {
      if (this.#calls.get(passport) === result) this.#calls.delete(passport)
    }
  }

  /**
   * @param {string} passport
   * @param {WhichStrand} which
   * @param {boolean} needsPath
   * @param {RequestOptions} options
   * @returns {Promise<FoundStrand>}
   */
  async #findStrand(passport, { disclosure, id, digest }, needsPath, options) {
    if ([disclosure, id, digest].filter(Boolean).length !== 1) {
      throw new TypeError('name the strand with exactly one of disclosure, id and digest')
    }
    if (disclosure) return readDisclosure(disclosure)
    if (digest && !needsPath) return { digest }

    const { disclosures } = await this.#verified(passport, options)
    const found = disclosures.find((candidate) => (id ? candidate.strand.id === id : candidate.digest === digest))
    if (!found)
      throw new Error(`${passport} shows no strand ${id || digest}: for a private strand, give its disclosure`)
    return found
  }

  /**
   * Returns a record as its signed history proves it, from whichever country has it.
   * @param {string} id
   * @param {RequestOptions} options
   */
  #verified(id, options) {
    return this.#follow(async (registry) => {
      const history = await registry.history(id, { ...linearizable, ...options })
      const { policy } = await registry.info(options)
      return client.verifyHistory(id, history, policy)
    })
  }

  /** @param {RequestOptions} options */
  async #findKeyId(options) {
    const { record } = await this.#verified(this.#id, options)
    const listed = record.keys.find(({ key, retired }) => key === this.#key.multikey && !retired)
    if (!listed)
      throw new Error(`the record of ${this.#id} does not list the key ${this.#key.multikey}, or has retired it`)
    return listed.id
  }

  /**
   * @param {string} passport
   * @param {FoundStrand} found
   * @param {boolean} accepted
   * @param {RequestOptions} options
   */
  async #send(passport, { digest, strand }, accepted, options) {
    if (strand && strand.provider !== this.#id) {
      throw new Error(`the strand is with the provider ${strand.provider}, not ${this.#id}: nothing was signed`)
    }
    const keyId = this.#keyId ?? (await this.#findKeyId(options))
    this.#keyId = keyId

    return this.#follow(async (registry) => {
      const says = { provider: this.#id, passport, strand: digest, accepted }
      const statement = await client.acceptance(this.#key, keyId, says)
      try {
        return await registry.submit(statement, options)
      } catch (error) {
        // A registry of another country knows the provider only from a recent proof.
        if (kindOf(error) !== 'not-found') throw error
        const { country } = await registry.info(options)
        if (country === this.#id.split(':')[2]) throw error
        return registry.submit(statement, { ...options, bundle: await this.#recentBundle() })
      }
    })
  }

  /** Returns the proof of the provider's record. Calls share one fetch, so no caller's signal may abort it. */
  async #recentBundle() {
    if (!this.#bundle || Math.abs(Date.now() - this.#bundle.fetched) > bundleLife) {
      this.#bundle = { fetched: Date.now(), pages: this.#follow((registry) => registry.bundle(this.#id)) }
    }
    try {
      return await this.#bundle.pages
    } catch (error) {
      this.#bundle = undefined
      throw error
    }
  }

  /**
   * Runs a task at the configured registry, and then in each country that a 421 response names.
   * @template T
   * @param {(registry: Registry) => Promise<T>} task
   */
  async #follow(task) {
    let nodes = [new client.Registry(this.#address)]
    for (let hops = 0; ; hops++) {
      try {
        return await atFirstAvailable(nodes, task)
      } catch (error) {
        if (kindOf(error) !== 'misdirected' || hops === maxHops) throw error
        nodes = await this.#nodesIn(/** @type {RegistryError} */ (error))
      }
    }
  }

  /** @param {Error & { country?: string, endpoints?: string[] }} referral */
  async #nodesIn(referral) {
    const { country, endpoints = [] } = referral
    if (this.#registries && country) return [this.#registries(country)]

    const urls = endpoints.slice(0, maxNodes)
    const allowed = await Promise.all(urls.map((url) => isLocal(this.#address) || isPublicHttps(url)))
    if (allowed.includes(true)) {
      return urls.filter((_, i) => allowed[i]).map((url) => new client.Registry(url, { redirect: 'manual' }))
    }

    referral.message += '. No node of that country was found at a public https address: name one with `registries`'
    throw referral
  }
}

/** @param {string} text */
async function readDisclosure(text) {
  const found = await client.readDisclosure(text.trim()).catch(() => undefined)
  if (!found?.strand?.provider) throw new Error('the disclosure is incomplete or damaged: ask the holder for it again')
  return found
}

/**
 * Runs a task at one node after the other, until one responds.
 * @template T
 * @param {Registry[]} nodes
 * @param {(registry: Registry) => Promise<T>} task
 * @returns {Promise<T>}
 */
async function atFirstAvailable([node, ...others], task) {
  try {
    return await task(node)
  } catch (error) {
    const unreachable = error instanceof TypeError || kindOf(error) === 'unavailable'
    if (!unreachable || others.length === 0) throw error
    return atFirstAvailable(others, task)
  }
}
