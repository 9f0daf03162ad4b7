// Decides whether an answer is a gate's own, or that of a proxy before it. registry/vault/answer.go has the same in Go.
import { isLabel, plain, Refusal } from './form.js'

/** @typedef {{status: number, headers: Headers, body: Blob}} Answer */

/** @type {Record<number, string>} What a status means at any web server. */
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

/** @type {(headers: Headers, name: string, member: string) => boolean} */
const lists = (headers, name, member) => (headers.get(name) ?? '').split(',').some((part) => part.trim() === member)

/** @param {Headers} headers */
const typeOf = (headers) => headers.get('content-type')?.split(';')[0].trim().toLowerCase()

/** Whether an answer has the mark, or the headers that earlier gates always send. @param {{headers: Headers}} answer */
export const hasGateHeaders = ({ headers }) =>
  headers.has('dcann-gate') ||
  (lists(headers, 'content-security-policy', 'sandbox') && lists(headers, 'access-control-expose-headers', '*'))

/** How any gate reports a success that is not JSON. @satisfies {Record<string, (answer: Answer) => boolean>} */
export const forms = {
  done: ({ status }) => status === 201 || status === 204,
  lines: ({ headers }) => typeOf(headers) === 'application/x-ndjson',
  file: ({ status, headers }) =>
    (status === 200 || status === 206) &&
    (headers.has('repr-digest') || headers.get('cache-control') === 'private, no-cache' ||
      (headers.has('etag') && typeOf(headers) !== 'text/html')),
}

/**
 * Whether a gate has sent an answer. That is no defence against a hostile proxy.
 * @param {Answer} answer @param {import('./gate.js').Call} call
 * @param {boolean} strict the gate's headers are known to reach this client
 */
export async function isFromGate(answer, { method, form }, strict) {
  if (answer.headers.has('dcann-gate')) return true
  if (answer.status < 300) return (!strict || hasGateHeaders(answer)) && (!form || form(answer))
  if (method === 'HEAD') return hasGateHeaders(answer)
  const { reason, type, error } = (await objectIn(answer.body)) ?? {}
  if (isLabel(reason)) return String(type).endsWith(reason) || typeof error === 'string'
  return error === 'invalid_client' && answer.status === 401
}

/** The error for a proxy's answer. It has no status that a caller could take for the gate's no, such as 404.
 * @param {Answer} answer @param {string} issuer */
export function proxyRefusal({ status, headers }, issuer) {
  const isLimit = status === 413 || status === 429
  const message = `the vault at ${issuer} does not answer: something else there has answered with status ${status}`
  const more = { status: isLimit || status > 500 ? status : undefined, retryAfter: retryAfterIn(headers) }
  return new Refusal(isLimit ? reasons[status] : 'unreachable', message, more)
}

/** The error in a server's own refusal. @param {Answer} answer @param {string} noun */
export async function refusalIn({ status, headers, body }, noun) {
  const problem = (await objectIn(body)) ?? {}
  const said = [problem.detail, problem.error_description].find((text) => typeof text === 'string')
  const reason = isLabel(problem.reason) ? problem.reason : (reasons[status] ?? 'unreachable')
  const retryAfter = Number.isSafeInteger(problem.retryAfter) ? problem.retryAfter : retryAfterIn(headers)
  return new Refusal(reason, plain(said?.slice(0, 600) ?? `the ${noun} answered with status ${status}`), { status, retryAfter })
}

/** @param {Blob} body */
export async function objectIn(body) {
  try {
    const value = JSON.parse(await body.text())
    return typeof value === 'object' ? value : undefined
  } catch {
    return undefined // a proxy's page
  }
}

/** The seconds that Retry-After names, as a number or as a date (RFC 9110, 10.2.3). @param {Headers} headers */
function retryAfterIn(headers) {
  const text = headers.get('retry-after') ?? ''
  if (/^\d{1,9}$/.test(text)) return Number(text)
  const seconds = Math.ceil((Date.parse(text) - (Date.parse(headers.get('date') ?? '') || Date.now())) / 1000)
  return seconds > 0 ? seconds : undefined
}
