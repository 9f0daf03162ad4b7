// The HTTP client for a gate, the server that guards a provider's vaults (see its openapi.yaml).
import { hasGateHeaders, isFromGate, parseObject, proxyRefusal, parseRefusal } from './answer.js'
import { day, isPath, matches, quote, randomText, Refusal } from './form.js'
import { fetchHTTP1 } from './http1.js'
import { signText } from './jws.js'
import { markUnknown, mayBeStored } from './outcome.js'

/**
 * @import { Signer } from './form.js'
 *
 * @typedef {object} GateOptions
 * @property {() => number} [now] the time in seconds; by default this machine's
 * @property {typeof fetch} [fetch] The provider chooses the address, so a server's must refuse private networks.
 * @property {number} [patience] for how many ms the gate may be silent; default 30 s
 * @property {number} [retryFor] for how many ms a request is repeated as Retry-After says; default 0. After a 503,
 *   patience bounds that too.
 *
 * @typedef {object} Call
 * @property {string} [method]
 * @property {Record<string, string>} [headers]
 * @property {string | Blob} [body]
 * @property {{inDoubt?: boolean}} [write] makes it a write. All its tries share this object.
 * @property {number} [most] the largest answer in bytes; default 8 MiB
 * @property {number} [first] stop reading the body of a success once it has more than so many bytes
 * @property {boolean} [partial] if the body of a success breaks off, return what has come, with the error in `broken`
 * @property {(answer: import('./answer.js').Answer) => boolean} [form] tells a gate's success from a proxy's without headers
 *
 * @typedef {object} Token
 * @property {string} access_token
 * @property {number} expires_in
 * @property {string} [grant]
 * @property {{actions: string[], locations: string[]}[]} [authorization_details]
 */

const clockSlack = 15 // seconds by which a gate's Date may differ from our time without a correction
const slowestUpload = 10 // bytes in a ms; fetch does not tell how far an upload has come

/** The gate of one provider. Get it from Gate.discover. */
export class Gate {
  #options
  #noun
  /** @type {unknown[]} */
  #features = []
  #expectGateHeaders = false // the gate's headers reach this client, so an answer without them is not the gate's
  #refusedAt = 0 // the gate's time at its last 401
  #clockOffset = 0 // how far the gate's clock is ahead of ours, in seconds

  /**
   * An attestor is called in the same way. noun names the server in errors.
   * @param {string} provider
   * @param {string} issuer
   * @param {GateOptions} options
   */
  constructor(provider, issuer, options, noun = 'vault') {
    this.#noun = noun
    this.provider = provider
    this.issuer = issuer
    this.#options = { now: () => Date.now() / 1000, fetch: fetchHTTP1, patience: 30_000, retryFor: 0, ...options }
  }

  /**
   * Issuer and token URL come from the provider's proved record alone. Anybody can register another's URL, so the gate
   * must also say that it is this provider's. No redirect is ever followed.
   * @param {import('./permission.js').Party} provider
   * @param {GateOptions} [options]
   */
  static async discover({ id, record }, options = {}) {
    const issuer = record?.endpoints?.[0]?.url
    if (!issuer) throw new Refusal('provider-inactive', `${id} is not a provider with an endpoint`)

    const gate = new Gate(id, issuer, options)
    const metadata = await gate.metadata()
    if (metadata.dcann_provider !== id || metadata.issuer !== issuer) {
      throw gate.wrong(`is that of ${quote(metadata.dcann_provider)}, not of ${id}`)
    }
    return gate
  }

  /** Fetches the server's metadata (RFC 8414), and notes its clock. */
  async metadata() {
    const { origin, pathname } = new URL(this.issuer)
    const answer = await this.send(`${origin}/.well-known/oauth-authorization-server${pathname.slice(0, -1)}`)
    const metadata = await this.json(answer, 'issuer')

    this.#expectGateHeaders ||= hasGateHeaders(answer)
    this.#noteClock(Date.parse(answer.headers.get('date') ?? '') / 1000)
    this.#features = Array.isArray(metadata.dcann_features) ? metadata.dcann_features : []
    return metadata
  }

  /** @param {number} time the gate's, in seconds; NaN if unknown */
  #noteClock(time) {
    const offset = time - this.#options.now()
    if (Math.abs(offset - this.#clockOffset) > clockSlack) this.#clockOffset = offset
  }

  /**
   * Whether the gate lists a feature in its metadata, such as moves.
   * @param {string} feature
   */
  has(feature) {
    return this.#features.includes(feature)
  }

  /** Throws a Refusal with the reason no-shapes unless the gate enforces shapes and since. */
  async requireShapes() {
    const { dcann_features: features } = await this.metadata()
    if (!Array.isArray(features) || !features.includes('shapes')) {
      throw new Refusal('no-shapes', `the vault at ${this.issuer} cannot limit a grant to certain records and months`)
    }
  }

  /** Throws a Refusal with the reason no-subscribe unless the gate takes grants with that action. */
  async requireSubscribe() {
    await this.metadata()
    if (!this.has('subscribe')) {
      throw new Refusal('no-subscribe', `the vault at ${this.issuer} cannot tell a company of changes`)
    }
  }

  /**
   * The time at the gate, in seconds. Sign grants with it, since people's clocks are often wrong. It is at most a day
   * from ours: otherwise a gate could have a grant signed that lasts for years.
   */
  now() {
    return this.#options.now() + Math.min(Math.max(this.#clockOffset, -day), day)
  }

  /**
   * Asks for an access token. Its locations lie under the issuer. Its grant is not verified.
   * @param {Signer} signer an auth key for the scope holder, else a sign key
   * @param {string} scope
   * @returns {Promise<Token>}
   */
  async token(signer, scope) {
    const iat = Math.floor(this.#options.now() + this.#clockOffset)
    return this.#requestToken(signer, scope, iat).catch((error) => {
      // A gate that was just restored refuses an assertion of an earlier second, and our clock may lag.
      // Our clock may also have been set since the gate last told its time.
      const misdated = this.#refusedAt > iat || this.#refusedAt < iat - clockSlack
      if (error?.status !== 401 || !misdated) throw error

      this.#noteClock(this.#refusedAt)
      return this.#requestToken(signer, scope, this.#refusedAt)
    })
  }

  /**
   * @param {Signer} signer
   * @param {string} scope
   * @param {number} iat
   * @returns {Promise<Token>}
   */
  async #requestToken(signer, scope, iat) {
    const assertion = await clientAssertion(signer, this.issuer, iat)
    const form = new URLSearchParams({ grant_type: 'client_credentials', scope, ...assertion })
    const headers = { 'content-type': 'application/x-www-form-urlencoded' }
    const answer = await this.send(`${this.issuer}dcann/token`, { method: 'POST', headers, body: String(form) })

    /** @type {Token} */
    const token = await this.json(answer, 'access_token')
    if (!matches(/^[\w.~+/=-]+$/)(token.access_token)) throw this.wrong('gave no bearer token')

    const locations = token.authorization_details?.flatMap((detail) => detail.locations)
    const foreignLocation = locations?.find((location) => !this.pathOf(location))
    if (foreignLocation !== undefined)
      throw this.wrong(`names the location ${quote(foreignLocation)}, which is not below it`)
    return token
  }

  /**
   * The path of the strand at a location, if that is one of this gate.
   * @param {string} location
   */
  pathOf(location) {
    const path = location.slice(this.issuer.length, -1)
    return location === `${this.issuer}${path}/` && isPath(path) ? path : undefined
  }

  /**
   * Makes one request, and reads all of the answer. Unless the status is 2xx, it throws a Refusal. Its reason is
   * unreachable if the answer is not the gate's: the request may then have taken effect or not.
   * @param {string} address
   * @param {Call} [call]
   * @returns {Promise<{headers: Headers, body: Blob, broken?: Refusal}>}
   */
  async send(address, { write, ...call } = {}) {
    const startedAt = Date.now()
    while (true) {
      try {
        return await this.#sendOnce(address, call)
      } catch (error) {
        if (write) write.inDoubt ||= mayBeStored(error)
        if (write?.inDoubt) markUnknown(error)

        const { status, retryAfter = 0 } = /** @type {Refusal} */ (error)
        const delay = retryAfter * 1000
        const elapsed = Date.now() - startedAt
        if (delay <= 0 || elapsed + delay > this.#retryLimit(status)) throw error
        await new Promise((resolve) => setTimeout(resolve, delay))
      }
    }
  }

  /**
   * For how many ms a request is repeated.
   * @param {number} [status]
   */
  #retryLimit(status) {
    const { retryFor, patience } = this.#options
    if (status === 429) return retryFor
    if (status === 503) return Math.min(retryFor, patience)
    return 0
  }

  /**
   * @param {string} address
   * @param {Call} call
   */
  async #sendOnce(address, { most = 8 << 20, first, form, partial, ...init }) {
    const { fetch, patience } = this.#options
    const uploadTime = init.body instanceof Blob ? init.body.size / slowestUpload : 0
    const watchdog = startWatchdog(patience, uploadTime, most)
    const unreachable = (/** @type {any} */ error) =>
      new Refusal('unreachable', `the ${this.#noun} at ${this.issuer} does not answer: ${error?.message}`)

    /** @type {Refusal | undefined} */
    let broken
    let response, body
    try {
      response = await fetch(address, {
        ...init,
        signal: watchdog.signal,
        redirect: 'error',
        credentials: 'omit',
        referrerPolicy: 'no-referrer',
      })
      let stream = response.body?.pipeThrough(watchdog.stream)
      if (stream && first && response.ok) stream = stream.pipeThrough(endAfter(first))
      if (stream && partial && response.ok) {
        stream = untilBreak(stream, (error) => {
          broken = unreachable(error)
        })
      }
      body = await new Response(stream).blob()
    } catch (error) {
      throw unreachable(error)
    } finally {
      watchdog.stop()
    }

    /** @type {import('./answer.js').Answer & {broken?: Refusal}} */
    const answer = { status: response.status, headers: response.headers, body }
    if (broken) answer.broken = broken

    const isVault = this.#noun === 'vault' // an attestor lacks the gate's headers
    if (isVault && !(await isFromGate(answer, { ...init, form }, this.#expectGateHeaders))) {
      throw proxyRefusal(answer, this.issuer)
    }
    if (response.status === 401) this.#refusedAt = Date.parse(response.headers.get('date') ?? '') / 1000
    if (!response.ok) throw await parseRefusal(answer, this.#noun)
    return answer
  }

  /**
   * The JSON object in an answer.
   * @param {{body: Blob}} answer
   * @param {string} [member] one that the gate always sends
   * @returns {Promise<any>}
   */
  async json({ body }, member) {
    const value = await parseObject(body)
    if (!value || (member && !(member in value))) {
      throw new Refusal('unreachable', `the answer from ${this.issuer} is not that of a gate`)
    }
    return value
  }

  /**
   * The error for an answer that breaks the protocol.
   * @param {string} what
   */
  wrong(what) {
    return new Refusal('wrong-gate', `the gate at ${this.issuer} ${what}`)
  }
}

/**
 * Limits a request. The signal aborts when no data passes the stream, and the stream fails after maxBytes.
 * @param {number} timeout in ms
 * @param {number} uploadTime further ms for the first chunk
 * @param {number} maxBytes
 */
function startWatchdog(timeout, uploadTime, maxBytes) {
  const request = new AbortController()
  let timer = setTimeout(() => request.abort(), timeout + uploadTime)
  let size = 0

  const stream = new TransformStream({
    transform(chunk, controller) {
      clearTimeout(timer)
      timer = setTimeout(() => request.abort(), timeout)
      size += chunk.length
      if (size > maxBytes) throw new Error('the answer is too large')
      controller.enqueue(chunk)
    },
  })
  return { signal: request.signal, stream, stop: () => clearTimeout(timer) }
}

/**
 * A stream that ends with the chunk that passes a number of bytes.
 * @param {number} bytes
 */
const endAfter = (bytes) =>
  new TransformStream({
    transform(chunk, controller) {
      controller.enqueue(chunk)
      bytes -= chunk.length
      if (bytes < 0) controller.terminate()
    },
  })

/**
 * A stream that ends where another fails.
 * @param {ReadableStream} stream
 * @param {(error: unknown) => void} onBreak
 */
function untilBreak(stream, onBreak) {
  const reader = stream.getReader()
  return new ReadableStream({
    async pull(controller) {
      const next = await reader.read().catch((error) => {
        onBreak(error)
      })
      if (!next || next.done) controller.close()
      else controller.enqueue(next.value)
    },
  })
}

/**
 * The parameters by which a client signs in (RFC 7523).
 * @param {Signer} signer
 * @param {string} aud
 * @param {number} iat
 */
export async function clientAssertion(signer, aud, iat) {
  const jti = randomText(16)
  const claims = { iss: signer.id, sub: signer.id, aud, jti, iat, exp: iat + 60 }
  const { jws } = await signText(signer.key, 'JWT', claims, `${signer.id}#${signer.keyId}`)
  return {
    client_id: signer.id,
    client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
    client_assertion: jws,
  }
}
