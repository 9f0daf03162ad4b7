// Downloads a file, and resumes if the connection breaks (RFC 9110, 13.1.5 and 14).
import { forms } from './answer.js'
import { Refusal } from './form.js'

/** The backoff in ms between requests that make no progress. */
const backoff = [0, 250, 1000, 2000, 4000, 8000]
const maxRestarts = 3

/** @param {Headers} headers */
export const strongTag = (headers) => headers.get('etag')?.match(/^".*"$/)?.[0]

/**
 * The SHA-256 of the whole file, in base64 (RFC 9530).
 * @param {Headers} headers
 */
export const digestIn = (headers) => headers.get('repr-digest')?.match(/(?:^|,)\s*sha-256=:([^:]*):/)?.[1]

/**
 * Identifies the version of a file.
 * @param {Headers} headers
 */
function versionIn(headers) {
  // fetch decodes a compressed body, so its ETag is not that of our bytes.
  if (headers.has('content-encoding')) return digestIn(headers)
  return digestIn(headers) ?? strongTag(headers)
}

/**
 * Returns one version of a file, whole. It begins again if the file changes, or if the server ignores ranges. The
 * caller checks the digest.
 * @param {import('./session.js').GateSession} session
 * @param {string} route
 * @returns {Promise<{headers: Headers, body: Blob}>}
 */
export async function download(session, route) {
  /** @type {Get} */
  const get = (headers) => session.send(route, { headers, most: Infinity, form: forms.file, partial: true })

  let answer = await get({})
  for (let restarts = 0; answer.broken; restarts++) {
    if (restarts > maxRestarts) throw answer.broken
    answer = versionIn(answer.headers) ? await resume(get, answer) : await get({})
  }
  return answer
}

/**
 * @typedef {{status?: number, headers: Headers, body: Blob, broken?: Refusal}} Received
 * @typedef {(headers: Record<string, string>) => Promise<Received>} Get
 */

/**
 * Fetches the rest of a broken answer. It returns the whole file, or else a new answer that begins at the first byte.
 * @param {Get} get
 * @param {Received} first
 * @returns {Promise<Received>}
 */
async function resume(get, first) {
  const tag = strongTag(first.headers)
  const parts = [first.body]
  let size = first.body.size
  let failure = first.broken

  let tries = 0
  while (tries < backoff.length) {
    if (tries > 0) await new Promise((resolve) => setTimeout(resolve, backoff[tries]))
    tries++

    /** @type {Record<string, string>} */
    const headers = { range: `bytes=${size}-` }
    if (tag) headers['if-range'] = tag

    let nextPart
    try {
      nextPart = await get(headers)
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      if (error.status === 416) return get({}) // the range is past the file's end
      if (error.reason !== 'unreachable') throw error
      failure = error
      continue
    }

    if (nextPart.status === 200) return nextPart // the server has started over

    const range = nextPart.headers.get('content-range') ?? ''
    const [, from, total] = (/^bytes (\d+)-\d+\/(\d+)$/.exec(range) ?? []).map(Number)
    const isNextPart = from === size && size + nextPart.body.size <= total
    const sameVersion = versionIn(nextPart.headers) === versionIn(first.headers)
    if (!isNextPart || !sameVersion) return get({})

    parts.push(nextPart.body)
    size += nextPart.body.size
    if (size === total) return { headers: first.headers, body: new Blob(parts) }
    if (nextPart.body.size > 0) tries = 0
  }
  throw failure
}
