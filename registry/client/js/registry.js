// The HTTP interface of a registry (openapi.yaml).
import { verifyHistory } from './history.js'
import { fetchHTTP1 } from './http1.js'
import { signText, unsent } from './jws.js'
import { markUnknown, mayBeStored } from './outcome.js'
import { readDisclosure, subjectOf } from './strands.js'

const problems = 'https://dcann.org/problems/'

// How long the caller waits for the registry, in ms.
const silence = 60_000 // for the next line of a stream, which has a heartbeat every 15 s
const short = 60_000 // for a whole answer
const long = 600_000 // for the answer to a batch: a node takes up to 5 min to receive one

const maxPages = 1024 // of a bundle

const inDoubt = new WeakSet() // signed objects that an earlier try may have stored

/**
 * A refusal. It has status, the members of the problem document, and kind: conflict, not-found, quota,
 * unavailable …
 */
export class RegistryError extends Error {
  constructor(status, problem, options) {
    super(problem.detail ?? problem.title ?? `HTTP status ${status}`, options)
    const { cause, ...members } = problem
    Object.assign(this, members, { name: 'RegistryError', status })
    this.causeCode = cause
    this.kind = problem.type?.startsWith(problems) ? problem.type.slice(problems.length) : undefined
  }
}

/**
 * One country's registry, at the address of any of its nodes. What it was given is in everything that it
 * reads after.
 *
 * Every method has the option signal, an AbortSignal that says when to give up. Without it, an answer may
 * take a minute, and the answer to a batch ten minutes.
 */
export class Registry {
  #base
  #redirect
  #written // the Dcann-Index of the last write
  #ahead // how far the registry's clock is ahead of this one, in ms

  /** ahead stands in until the registry has told its time. redirect is as for fetch. */
  constructor(address, { ahead = 0, redirect = 'follow' } = {}) {
    this.#redirect = redirect
    this.#base = String(address).replace(/\/+$/, '')
    this.#ahead = ahead
  }

  /** The registry's time in seconds since 1970. info sets this clock. */
  now() {
    return Math.floor((Date.now() + this.#ahead) / 1000)
  }

  /** member is one that the registry's JSON always has. Any answer but the registry's own has the kind unavailable. */
  async #fetch(
    path,
    {
      query = {},
      accept = 'application/json',
      member,
      patience = short,
      signal = AbortSignal.timeout(patience),
      ...init
    } = {},
  ) {
    const url = new URL(this.#base + path)
    for (const [name, value] of Object.entries(query))
      if (value !== undefined) url.searchParams.set(name, value)
    const response = await fetchHTTP1(url, { redirect: this.#redirect, ...init, signal, headers: { accept, ...init.headers } })
    const type = (response.headers.get('content-type') ?? '').split(';')[0].trim().toLowerCase()
    const expected = (response.ok && type === accept) || type === 'application/did-resolution'
    if (expected && !member) return response
    const text = await response.text()
    const problem = parseOrNull(text)
    if (expected && problem?.[member] !== undefined) return new Response(text, response)
    if (type !== 'application/problem+json' || !String(problem?.type).startsWith(problems)) {
      throw new RegistryError(response.status, {
        type: problems + 'unavailable',
        detail: `${url} answered ${response.status} with ${type || 'no media type'}: this is no registry`,
      })
    }
    if (problem.minIndex) this.#written = undefined // a restore lost what was written
    throw new RegistryError(response.status, problem)
  }

  #read(path, { consistency, minIndex = this.#written, query, ...init } = {}) {
    return this.#fetch(path, { ...init, query: { consistency, min_index: minIndex, ...query } })
  }

  async #write(path, type, body, options) {
    const response = await this.#fetch(path, {
      ...options,
      method: 'POST',
      headers: { 'content-type': type },
      body,
    })
    this.#written = response.headers.get('dcann-index') ?? this.#written
    return response
  }

  /** Country, policy, keys and limits. */
  async info({ signal } = {}) {
    const response = await this.#fetch('/.well-known/dcann-registry', { signal, cache: 'no-store', member: 'country' })
    const date = Date.parse(response.headers.get('date'))
    if (date) this.#ahead = date - Date.now()
    return response.json()
  }

  /**
   * Sends an operation, an acceptance or a status. To send it again is safe, and gets the first answer. The option
   * bundle is the proof of a provider from another country.
   */
  async submit(signed, { signal, bundle } = {}) {
    const { id, path } = signed
    if (!path)
      throw new Error('a policy is put in force by the operator of the registry: dcann policy submit')
    const type = bundle ? 'application/json' : signed.type
    const text = bundle ? `{"statement":"${signed.text}","bundle":[${bundle.join()}]}` : signed.text

    const signAgain = unsent.get(signed)
    unsent.delete(signed)
    let repeated = false
    try {
      const response = await this.#write(path, type, text, { signal, member: 'op' })
      const result = await response.json()
      repeated = response.status === 200
      if (!signAgain || !repeated) return result

      // Another process has signed the same in the same second, and a newer statement may have replaced it.
      const { position } = await this.record(id, { consistency: 'linearizable', signal })
      return position === result.position ? result : await this.submit(await signAgain(), { signal, bundle })
    } catch (error) {
      const refused = error.kind && error.kind !== 'unavailable'
      if (signAgain && (refused || repeated)) unsent.set(signed, signAgain)
      throw withOutcome(error, [signed], repeated)
    }
  }

  /**
   * Sends many operations. Each has a line in the answer, with its status, and the problem if it was refused.
   * If submitAll throws, the registry may have taken some of them. To send all again is safe.
   */
  async submitAll(operations, { signal } = {}) {
    const body = operations.map((op) => JSON.stringify(op.text) + '\n').join('')
    try {
      const response = await this.#write('/v1/operations/batch', 'application/x-ndjson', body, {
        accept: 'application/x-ndjson',
        patience: long,
        signal,
      })
      const rows = await readRows(response, operations.length)
      operations.forEach((op, i) => {
        const { problem, status } = rows[i]
        if (!problem) return
        const error = withOutcome(new RegistryError(status, problem), [op])
        if (error.causeCode) problem.cause = error.causeCode
      })
      return rows
    } catch (error) {
      throw withOutcome(error, operations)
    }
  }

  /** The record as the registry shows it. All reads have the options consistency, minIndex and signal. */
  async record(id, options) {
    return (await this.#read(`/v1/records/${id}`, { ...options, member: 'id' })).json()
  }

  /**
   * The disclosures of all strands that the registry stores of a passport, for a rotation key in force. Take
   * country from a verified history: a registry that claimed another could show the request there. Nothing
   * proves that the list is complete or current, so compare the digests with a verified record. With the
   * option earlier, those that a recovery could bring back follow.
   */
  async privateStrands(id, country, key, { earlier, ...options } = {}) {
    const info = await this.info(options)
    if (info.country !== country) throw new Error(`this is the registry of ${info.country}: expected that of ${country}`)
    const { jws } = await signText(key, 'dcann-ask+jwt', { v: 1, iss: id, aud: country, iat: this.now() })
    const ask = { method: 'POST', headers: { 'content-type': 'application/jwt' }, body: jws, member: 'id' }
    const shown = await (await this.#read(`/v1/records/${id}/private`, { ...options, ...ask, query: { earlier } })).json()
    const texts = [...(shown.strands ?? []).map((s) => s.disclosure), ...(shown.earlier ?? [])]
    return Promise.all(texts.map((text) => readDisclosure(text)))
  }

  /**
   * The pages of the proof of a record, as texts, with the granted strands of the option disclosures. The
   * registry first publishes all that it has taken. This package does not verify proofs.
   */
  async bundle(id, { disclosures = [], ...options } = {}) {
    const body = JSON.stringify({ disclosures: disclosures.map((d) => d.text) })
    const post = disclosures.length > 0 && { method: 'POST', headers: { 'content-type': 'application/json' }, body }
    const pages = []
    for (let query = { sealed: true }; pages.length < maxPages; ) {
      pages.push(await (await this.#read(`/v1/records/${id}/bundle`, { ...options, ...post, query, member: 'record' })).text())
      const { from = 0, entries = [], more } = JSON.parse(pages.at(-1)).record
      if (!more) return pages
      query = { from: from + entries.length + entries.filter((e) => e.standing).length }
    }
    throw new Error(`${id}: a proof of more than ${maxPages} pages`)
  }

  /**
   * Waits until the registry has published all that it has taken, so that resolvers and gates can see it. The
   * result is the proof of what its map says of the record, as text.
   */
  async published(id, options) {
    const path = `/v1/subjects/${await subjectOf(id)}/bundle`
    return (await this.#read(path, { ...options, query: { sealed: true }, member: 'seal' })).text()
  }

  /**
   * Many records: for each identifier {id, status, record}, or problem instead of record. For retryFor ms (default 0),
   * what got 429 is asked for again after the wait that the server names. A line that is unanswered then keeps its 429.
   */
  async records(ids, { retryFor = 0, ...options } = {}) {
    const deadline = Date.now() + retryFor
    const answers = []
    let open = ids.map((_, place) => place) // the places of the identifiers to ask for

    for (;;) {
      let wait, refusal
      try {
        const lines = await this.#batch(open.map((place) => ids[place]), options)
        lines.forEach((line, i) => (answers[open[i]] = line))
        open = open.filter((place) => answers[place]?.status === 429)
        if (open.length === 0) return answers
        wait = open.reduce((most, place) => Math.max(most, waitOf(answers[place].problem)), 0)
      } catch (error) {
        if (error?.kind !== 'quota') throw error
        refusal = error
        wait = waitOf(error)
      }

      if (Date.now() + wait > deadline) {
        if (answers.length === 0) throw refusal
        return answers
      }
      await sleep(wait, options.signal)
    }
  }

  async #batch(ids, options) {
    const response = await this.#read('/v1/resolve', {
      ...options,
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(ids),
      accept: 'application/x-ndjson',
      patience: long,
    })
    return readRows(response, ids.length)
  }

  /** All operations of a record, oldest first. */
  async history(id, options) {
    const all = []
    for await (const op of this.#pages(`/v1/records/${id}/operations`, 'operations', {}, options))
      all.push(op)
    return all
  }

  /** Organisations by role, name, domain, lei and status, one after the other. */
  organisations(query = {}, options) {
    return this.#pages('/v1/organisations', 'organisations', query, options)
  }

  async *#pages(path, member, query, options) {
    for (let after = query.after; ;) {
      const page = await (await this.#read(path, { ...options, member, query: { ...query, after } })).json()
      yield* page[member]
      if (page.next === undefined) return
      after = page.next
    }
  }

  /**
   * The result of W3C DID Resolution, also when there is no document: didResolutionMetadata.error says why.
   */
  async resolve(did, options) {
    return (
      await this.#read(`/1.0/identifiers/${encodeURIComponent(did)}`, {
        ...options,
        accept: 'application/did-resolution',
      })
    ).json()
  }

  /**
   * The record, computed from its signed operations and held against what the registry shows. It has record,
   * head, seq, undone and disclosures, and strands and times as the registry says. Each endpoint is checked against its
   * provider's signed history.
   */
  async verified(id, options) {
    const { policy } = await this.info(options)
    for (let attempt = 1; ; attempt++) {
      const shown = await this.record(id, options)
      const operations = await this.history(id, options)
      if (operations.length !== shown.seq + 1) {
        // it changed meanwhile
        if (attempt < 5) continue
        throw new Error(
          `${id}: the registry shows operation ${shown.seq} as the newest, and a history of ${operations.length}`,
        )
      }
      const proved = await verifyHistory(id, operations, policy)
      const same = (a, b) => JSON.stringify(a) === JSON.stringify(b)
      const wrong = ['kind', 'status', 'head', 'record'].find(
        (m) => shown[m] !== undefined && !same(shown[m], proved[m]),
      )
      if (wrong) throw new Error(`${id}: ${wrong} is not what was signed`)
      for (const strand of shown.strands ?? []) {
        const signed = proved.disclosures.find((d) => d.digest === strand.digest)?.strand ?? {}
        if (
          ['id', 'provider', 'path', 'visibility', 'class', 'tags'].some((m) => !same(strand[m], signed[m]))
        ) {
          throw new Error(`${id}: strand ${strand.id} is not what was signed`)
        }
      }
      const misplaced = await this.#strandWithUnsignedEndpoint(shown.strands ?? [], policy, options)
      if (!misplaced) return { ...shown, ...proved }
      // The provider may have changed its URL meanwhile.
      if (attempt >= 5) throw new Error(`${id}: the endpoint of strand ${misplaced.id} is not what was signed`)
    }
  }

  /** Finds a strand with a URL that is not one of its provider's signed endpoints, followed by its signed path. */
  async #strandWithUnsignedEndpoint(strands, policy, options) {
    const providers = new Map()
    for (const strand of strands) {
      const urls = strand.endpoints ?? []
      if (urls.length === 0) continue

      if (!providers.has(strand.provider)) {
        const operations = await this.history(strand.provider, options)
        providers.set(strand.provider, await verifyHistory(strand.provider, operations, policy))
      }
      const endpoints = providers.get(strand.provider).record?.endpoints ?? []
      const signed = endpoints.map(({ url }) => `${url}${strand.path}/`)
      if (!urls.every((url) => signed.includes(url))) return strand
    }
  }

  /**
   * All changes in their order, from the one after the cursor after. Then it waits for new ones, unless
   * follow is false. With seals, the seals of the log are among them. The caller may take any time for an
   * event. Keep the cursor of the last event to go on later.
   */
  async *events({ after = 'start', follow = true, seals, signal, ...options } = {}) {
    for (;;) {
      let wait = 1
      const begin = after
      const watch = new Watch(signal)
      try {
        const response = await watch.next(
          this.#read('/v1/events', {
            ...options,
            signal: watch.signal,
            query: { after, follow, seals },
            accept: 'application/x-ndjson',
          }),
        )
        for await (const line of lines(response.body, watch)) {
          const event = JSON.parse(line)
          after = event.cursor
          yield event
        }
        if (!follow) return
      } catch (error) {
        const passes =
          error instanceof TypeError ||
          error.name === 'TimeoutError' ||
          [429, 502, 503, 504].includes(error.status)
        // A node cuts off a reader that is too slow for it. So a stream that has brought events is resumed.
        const resumes = follow || after !== begin
        if (!resumes || !passes || signal?.aborted) throw error
        wait = error.retryAfter ?? wait
      } finally {
        watch.end()
      }
      await new Promise((resolve) => setTimeout(resolve, wait * 1000))
    }
  }
}

/** Marks the error of a write if this try, or an earlier one, may have stored the objects. */
function withOutcome(error, objects, stored) {
  if (!stored && !mayBeStored(error) && !objects.some((signed) => inDoubt.has(signed))) return error
  for (const signed of objects) inDoubt.add(signed)
  return markUnknown(error)
}

/** Gives up a stream when the registry is silent, or when the caller's signal says so. */
class Watch {
  #controller = new AbortController()
  #caller
  #stop = () => this.#controller.abort(this.#caller.reason)

  constructor(caller) {
    this.#caller = caller
    if (caller?.aborted) this.#stop()
    caller?.addEventListener('abort', this.#stop)
  }

  get signal() {
    return this.#controller.signal
  }

  /** Waits for the next thing that the registry sends. Time between two calls does not count as silence. */
  async next(promise) {
    const silent = () => this.#controller.abort(new DOMException('the stream is silent', 'TimeoutError'))
    const timer = setTimeout(silent, silence)
    try {
      return await promise
    } finally {
      clearTimeout(timer)
    }
  }

  end() {
    this.#caller?.removeEventListener('abort', this.#stop)
    this.#controller.abort()
  }
}

/** The lines of a stream. Empty ones are heartbeats. */
async function* lines(body, watch) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (;;) {
    const { done, value } = await watch.next(reader.read())
    if (done) return
    const whole = (rest + value).split('\n')
    rest = whole.pop()
    yield* whole.filter(Boolean)
  }
}

/** The ms that a refusal with status 429 asks to wait: at least a second. */
const waitOf = (problem) => Math.max(problem?.retryAfter ?? 0, 1) * 1000

/** Waits for ms. It throws the signal's reason as soon as that is aborted. */
function sleep(ms, signal) {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted()
    const abort = () => {
      clearTimeout(timer)
      reject(signal.reason)
    }
    const timer = setTimeout(() => {
      signal?.removeEventListener('abort', abort)
      resolve()
    }, ms)
    signal?.addEventListener('abort', abort, { once: true })
  })
}

function parseOrNull(text) {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

/**
 * Parses the response to a batch. A proxy can end it early without an error, so the rows are counted.
 * @param {Response} response
 * @param {number} expected
 */
async function readRows(response, expected) {
  const text = await response.text()
  const rows = text.split('\n').map(parseOrNull).filter(Boolean)
  if (rows.length < expected) {
    throw new RegistryError(response.status, {
      type: problems + 'unavailable',
      detail: `the response was truncated after ${rows.length} of ${expected} rows: send the batch again`,
    })
  }
  return rows
}
