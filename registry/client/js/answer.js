// Decides whether an HTTP response comes from a gate (a provider's file server), or from a proxy in front of it.
// registry/vault/answer.go has the same rules in Go.
import { isLabel, plain, Refusal } from './form.js'

/** @typedef {{status: number, headers: Headers, body: Blob}} Answer */

/**
 * The reason of a Refusal for each HTTP status.
 * @type {Record<number, string>}
 */
const reasons = {
  400: 'invalid',
  401: 'unauthorised',
  404: 'not-found',
  409: 'conflict',
  412: 'precondition',
  413: 'too-large',
  429: 'rate',
  507: 'full',
}

/**
 * @param {Headers} headers
 * @param {string} name
 * @param {string} value
 */
function headerIncludes(headers, name, value) {
  const values = (headers.get(name) ?? '').split(',')
  return values.some((part) => part.trim() === value)
}

/** @param {Headers} headers */
const mediaTypeOf = (headers) => headers.get('content-type')?.split(';')[0].trim().toLowerCase()

/**
 * Whether an answer has the DCANN-Gate header, or the headers that every gate also sends.
 * @param {{headers: Headers}} answer
 */
export function hasGateHeaders({ headers }) {
  if (headers.has('dcann-gate')) return true
  return (
    headerIncludes(headers, 'content-security-policy', 'sandbox') &&
    headerIncludes(headers, 'access-control-expose-headers', '*')
  )
}

/**
 * Recognises each kind of successful answer that is not JSON.
 * @satisfies {Record<string, (answer: Answer) => boolean>}
 */
export const forms = {
  done: ({ status }) => status === 201 || status === 204,
  lines: ({ headers }) => mediaTypeOf(headers) === 'application/x-ndjson',
  file: ({ status, headers }) => {
    if (status !== 200 && status !== 206) return false
    if (headers.has('repr-digest') || headers.get('cache-control') === 'private, no-cache') return true
    return headers.has('etag') && mediaTypeOf(headers) !== 'text/html'
  },
}

/**
 * Whether a gate has sent an answer. That is no defence against a hostile proxy.
 * @param {Answer} answer
 * @param {import('./gate.js').Call} call
 * @param {boolean} strict the gate's headers are known to reach this client
 */
export async function isFromGate(answer, { method, form }, strict) {
  if (answer.headers.has('dcann-gate')) return true

  // A proxy may strip that header, so judge by the answer's form.
  if (answer.status < 300) {
    if (strict && !hasGateHeaders(answer)) return false
    return !form || form(answer)
  }
  if (method === 'HEAD') return hasGateHeaders(answer)

  // A gate's error is a problem document or an OAuth error.
  const { reason, type, error } = (await parseObject(answer.body)) ?? {}
  if (isLabel(reason)) return String(type).endsWith(reason) || typeof error === 'string'
  return error === 'invalid_client' && answer.status === 401
}

/**
 * The error for a proxy's answer. It omits any status that a caller could mistake for the gate's, such as 404.
 * @param {Answer} answer
 * @param {string} issuer
 */
export function proxyRefusal({ status, headers }, issuer) {
  const isLimit = status === 413 || status === 429
  const message = `the vault at ${issuer} does not answer: something else there has answered with status ${status}`

  return new Refusal(isLimit ? reasons[status] : 'unreachable', message, {
    status: isLimit || status > 500 ? status : undefined,
    retryAfter: parseRetryAfter(headers),
  })
}

/**
 * The Refusal for a server's own error response.
 * @param {Answer} answer
 * @param {string} noun vault or attestor
 */
export async function parseRefusal({ status, headers, body }, noun) {
  const problem = (await parseObject(body)) ?? {}
  const detail = [problem.detail, problem.error_description].find((text) => typeof text === 'string')
  const reason = isLabel(problem.reason) ? problem.reason : (reasons[status] ?? 'unreachable')
  const retryAfter = Number.isSafeInteger(problem.retryAfter) ? problem.retryAfter : parseRetryAfter(headers)
  const message = detail?.slice(0, 600) ?? `the ${noun} answered with status ${status}`
  const causeCode = isLabel(problem.cause) ? problem.cause : undefined
  return new Refusal(reason, plain(message), { status, retryAfter, ended: problem.ended === true, causeCode })
}

/**
 * The JSON object in a body, or undefined.
 * @param {Blob} body
 */
export async function parseObject(body) {
  try {
    const value = JSON.parse(await body.text())
    return typeof value === 'object' ? value : undefined
  } catch {
    return undefined // a proxy's page
  }
}

/**
 * The seconds that Retry-After names, as a number or as a date (RFC 9110, 10.2.3).
 * @param {Headers} headers
 */
function parseRetryAfter(headers) {
  const text = headers.get('retry-after') ?? ''
  if (/^\d{1,9}$/.test(text)) return Number(text)

  const now = Date.parse(headers.get('date') ?? '') || Date.now()
  const seconds = Math.ceil((Date.parse(text) - now) / 1000)
  return seconds > 0 ? seconds : undefined
}
