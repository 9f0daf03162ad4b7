// Validation that requests, grants and receipts share: the error type, checks of single values, and strict parsing of
// a JWS (apps/FORMAT.md, "Grants").
import { fromBase64, nameOf, toBase64, utf8 } from './bytes.js'
import { lowS, verify } from './keys.js'

/**
 * @typedef {{id: string, keyId: string, key: import('./index.js').Key}} Signer A key, the record that lists it, and its
 *   id there.
 * @typedef {{keyId: string, name: string, text: string, signedBy: (multikey: string) => Promise<boolean>}} SignedText
 */

export const day = 86400
export const maxText = 8192

/** A refusal by a gate or by a check. reason is one of the gate's openapi.yaml, or one that README.md lists. */
export class Refusal extends Error {
  /**
   * @param {string} reason
   * @param {string} message
   * @param {{status?: number, retryAfter?: number, ended?: boolean, causeCode?: string}} [more]
   */
  constructor(reason, message, { status, retryAfter, ended = false, causeCode } = {}) {
    super(message)
    this.name = 'Refusal'
    this.reason = reason
    this.causeCode = causeCode
    this.status = status
    this.retryAfter = retryAfter
    /** Of a revocation: the gate has ended the grant, and only the receipt is missing. */
    this.ended = ended
  }

  /** Whether the same call may succeed later without anybody's consent. */
  get temporary() {
    return this.reason.endsWith('unreachable') || this.status === 429 || (this.status ?? 0) >= 500
  }
}

/**
 * Throws a Refusal with the reason invalid unless the condition is true.
 * @type {(condition: unknown, message: string) => asserts condition}
 */
export const ensure = (condition, message) => {
  if (!condition) throw new Refusal('invalid', message)
}

/**
 * @param {RegExp} pattern
 * @returns {(value: unknown) => boolean}
 */
export const matches = (pattern) => (value) => typeof value === 'string' && pattern.test(value)

export const isName = matches(/^bciq[a-z2-7]{52}$/) // a signed text is named by its hash
export const isID = matches(/^did:dcann:[a-z]{2}:bciq[a-z2-7]{52}$/)
export const isLabel = matches(/^[a-z][a-z0-9-]{0,31}$/)
export const isDigest = matches(/^[\w-]{43}$/)
export const isNonce = matches(/^[ -~]{1,256}$/)

/** No invisible characters but the two joiners, which some scripts need. */
export const isTitle = matches(/^(?!\s)(?:[^\p{C}\p{Zl}\p{Zp}]|\u200c|\u200d){1,100}(?<!\s)$/u)

/** 1 to 4 segments, none "." or "..". */
export const isPath = matches(/^(?!(.*\/)?\.\.?(\/|$))[\w.~-]{1,64}(\/[\w.~-]{1,64}){0,3}$/)

/** @param {unknown} value */
export const isObject = (value) => typeof value === 'object' && value !== null && !Array.isArray(value)

/** @param {any} value */
export const isTime = (value) => Number.isSafeInteger(value) && value > 0 && value < 2 ** 36

/** @type {(iat: any, exp: any, maxSeconds: number) => boolean} */
export const isLifetime = (iat, exp, maxSeconds) => isTime(iat) && isTime(exp) && exp > iat && exp - iat <= maxSeconds

/** @param {number} seconds */
export const formatTime = (seconds) => new Date(seconds * 1000).toISOString()

/** @param {number} length in bytes */
export const randomText = (length) => toBase64(crypto.getRandomValues(new Uint8Array(length)))

/**
 * Whether a value is a non-empty array of valid items without duplicates.
 * @param {unknown} list
 * @param {number} maxLength
 * @param {(value: any) => boolean} isValid
 */
export function isUniqueList(list, maxLength, isValid) {
  if (!Array.isArray(list) || list.length === 0 || list.length > maxLength) return false
  return list.every(isValid) && new Set(list).size === list.length
}

/**
 * Throws unless the value is an object without unknown members.
 * @param {any} value
 * @param {string} what
 * @param {string[]} names
 */
export function ensureKnownMembers(value, what, names) {
  ensure(isObject(value), `${what}: expected an object`)
  for (const name of Object.keys(value)) ensure(names.includes(name), `${what} has the unknown member ${quote(name)}`)
}

/**
 * Formats an untrusted value for an error message.
 * @param {unknown} value
 */
export const quote = (value) => plain(JSON.stringify(value) ?? 'nothing').slice(0, 80)

/**
 * Blanks out the characters that control a terminal or the direction of text.
 * @param {string} text
 */
export const plain = (text) => text.replace(/[\p{Cc}\p{Bidi_Control}]/gu, ' ')

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/**
 * Counts the strings that are followed by a colon.
 * @param {string} json
 */
function countMembers(json) {
  const strings = [...json.matchAll(/"(?:[^"\\]|\\.)*"\s*(:)?/g)]
  return strings.filter(([, colon]) => colon).length
}

/**
 * Reads a JSON object in base64url. It refuses duplicate members, which parsers read differently.
 * @param {string} part
 * @returns {Record<string, any>}
 */
function readObject(part) {
  const text = decoder.decode(fromBase64(part))
  const value = JSON.parse(text)
  ensure(isObject(value), 'expected a JSON object')

  const encoded = JSON.stringify(value)
  ensure(encoded === text || countMembers(encoded) === countMembers(text), 'a JSON member appears twice')
  return value
}

/**
 * Parses a compact JWS.
 * @param {unknown} text
 * @param {number} [maxBytes]
 */
export function split(text, maxBytes = maxText) {
  ensure(typeof text === 'string', 'expected a signed text')
  if (text.length > maxBytes) {
    throw new Refusal('too-large', `the text has ${text.length} bytes: expected at most ${maxBytes}`)
  }
  const parts = text.split('.')
  ensure(parts.length === 3, `the text has ${parts.length} parts: expected header.payload.signature`)

  try {
    const [header, payload] = parts.slice(0, 2).map(readObject)
    return { header, payload, signature: fromBase64(parts[2]), input: `${parts[0]}.${parts[1]}` }
  } catch (error) {
    throw new Refusal('invalid', `the signed text cannot be read: ${plain(/** @type {Error} */ (error).message)}`)
  }
}

/**
 * The key's id in a kid of the form <iss>#<key id>.
 * @param {unknown} kid
 * @param {unknown} iss
 */
export function keyIdIn(kid, iss) {
  ensure(isID(iss), `iss ${quote(iss)}: expected an identifier`)
  const id = typeof kid === 'string' && kid.startsWith(`${iss}#`) ? kid.slice(kid.indexOf('#') + 1) : ''
  ensure(isLabel(id), `header.kid ${quote(kid)}: expected ${iss}#<key id>`)
  return id
}

/**
 * Parses a signed text of version 1, such as a grant or a receipt. It does not verify the signature.
 * @param {string} text
 * @param {string} typ
 * @param {number} [maxBytes]
 * @returns {Promise<SignedText & {content: any}>}
 */
export async function readStrictly(text, typ, maxBytes) {
  const signed = await readSigned(text, typ, maxBytes)
  ensure(signed.content.v === 1, `unknown version ${quote(signed.content.v)}: expected v 1; upgrade this library`)
  return signed
}

/**
 * As readStrictly, for a text without the member v.
 * @param {string} text
 * @param {string} typ
 * @param {number} [maxBytes]
 * @returns {Promise<SignedText & {content: any}>}
 */
export async function readSigned(text, typ, maxBytes) {
  const { header, payload, signature, input } = split(text, maxBytes)
  checkHeader(header, typ)

  // No log commits to these texts, so an ES256 signature may have either s.
  const canonical = header.alg === 'ES256' && signature.length === 64 ? lowS(signature) : signature
  return {
    text,
    content: payload,
    keyId: keyIdIn(header.kid, payload.iss),
    name: await nameOf(input),
    signedBy: (multikey) => verify(multikey, header.alg, canonical, utf8(input)),
  }
}

/**
 * @param {Record<string, any>} header
 * @param {string} typ
 */
export function checkHeader(header, typ) {
  ensureKnownMembers(header, 'the header', ['alg', 'kid', 'typ'])
  ensure(header.typ === typ, `header.typ ${quote(header.typ)}: expected ${typ}`)
  ensure(['Ed25519', 'ES256'].includes(header.alg), `header.alg ${quote(header.alg)}: expected Ed25519 or ES256`)
}
