// How bytes become text (FORMAT.md, "Signed text" and "Names and identifiers").

const encoder = new TextEncoder()

/** The UTF-8 of a text. */
export const utf8 = (text) => encoder.encode(text)

/** Bytes one after another. */
export function concat(...parts) {
  const all = new Uint8Array(parts.reduce((n, p) => n + p.length, 0))
  let at = 0
  for (const part of parts) {
    all.set(part, at)
    at += part.length
  }
  return all
}

/** base64url without padding. */
export function toBase64(bytes) {
  let binary = ''
  for (const b of bytes) binary += String.fromCharCode(b)
  return btoa(binary).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}

/** The bytes of a base64url text, which has one spelling. */
export function fromBase64(text) {
  let binary
  try {
    binary = atob(text.replaceAll('-', '+').replaceAll('_', '/'))
  } catch {
    throw new Error(`not base64url: ${text.slice(0, 40)}`)
  }
  if (/[^\w-]/.test(text) || !btoa(binary).replaceAll('+', '-').replaceAll('/', '_').startsWith(text))
    throw new Error(`not in the one spelling of base64url: ${text.slice(0, 40)}`)
  const bytes = new Uint8Array(binary.length)
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i)
  return bytes
}

export const toHex = (bytes) => Array.from(bytes, (b) => b.toString(16).padStart(2, '0')).join('')

/** Big-endian bytes as a number. */
export const toNumber = (bytes) => BigInt('0x' + (toHex(bytes) || '0'))

const alphabet32 = 'abcdefghijklmnopqrstuvwxyz234567'

/** Base32 of RFC 4648 in lower case, without padding. */
export function toBase32(bytes) {
  let bits = 0,
    held = 0,
    text = ''
  for (const byte of bytes) {
    bits = (bits << 8) | byte
    for (held += 8; held >= 5; held -= 5) text += alphabet32[(bits >> (held - 5)) & 31]
    bits &= (1 << held) - 1
  }
  return held > 0 ? text + alphabet32[(bits << (5 - held)) & 31] : text
}

/** The bytes of such a text. Bits that are left over are dropped. */
export function fromBase32(text) {
  let n = 0n
  for (const c of text) {
    if (!alphabet32.includes(c)) throw new Error(`not base32: ${text.slice(0, 60)}`)
    n = n * 32n + BigInt(alphabet32.indexOf(c))
  }
  return toBytes(n >> BigInt((text.length * 5) % 8), (text.length * 5) >> 3)
}

const alphabet58 = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz'

/** base58btc of bytes that do not begin with zero, as no Multikey does. */
export function toBase58(bytes) {
  let text = ''
  for (let n = toNumber(bytes); n > 0n; n /= 58n) text = alphabet58[Number(n % 58n)] + text
  return text
}

/** The bytes of a base58btc text that does not stand for leading zeros. */
export function fromBase58(text) {
  let n = 0n
  for (const c of text) {
    const digit = alphabet58.indexOf(c)
    if (digit < 0) throw new Error(`not base58btc: ${text.slice(0, 60)}`)
    n = n * 58n + BigInt(digit)
  }
  return toBytes(n)
}

/** A number as big-endian bytes, at least so many. */
export function toBytes(n, length = 0) {
  const hex = n.toString(16)
  const even = hex.padStart(Math.max(2 * length, hex.length + (hex.length & 1)), '0')
  return Uint8Array.from(even.match(/../g), (pair) => parseInt(pair, 16))
}

export const sha256 = async (bytes) => new Uint8Array(await crypto.subtle.digest('SHA-256', bytes))

/** The name of a signed text, of its signing input. */
export const nameOf = async (signingInput) =>
  'b' + toBase32(concat([0x12, 0x20], await sha256(utf8(signingInput))))
