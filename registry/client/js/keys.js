// Keys and signatures (FORMAT.md, "Keys").
import { concat, fromBase58, fromBase64, toBase58, toBytes, toNumber } from './bytes.js'

const algorithms = {
  Ed25519: { codec: [0xed, 0x01], generate: { name: 'Ed25519' }, sign: { name: 'Ed25519' } },
  ES256: {
    codec: [0x80, 0x24],
    generate: { name: 'ECDSA', namedCurve: 'P-256' },
    sign: { name: 'ECDSA', hash: 'SHA-256' },
  },
}

// P-256: the field's prime, the curve's b, and the order of the group.
const p = 0xffffffff00000001000000000000000000000000ffffffffffffffffffffffffn
const b = 0x5ac635d8aa3a93e7b3ebbd55769886bc651d06b0cc53b0f63bce3c3e27d2604bn
const n = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n

/** A key that signs. Its Multikey is public; WebCrypto holds the secret. */
export class Key {
  #private
  constructor(alg, multikey, privateKey) {
    this.alg = alg
    this.multikey = multikey
    this.#private = privateKey
    Object.freeze(this)
  }

  /** The signature of bytes: 64 bytes, with the smaller s for ES256. */
  async sign(bytes) {
    const signature = new Uint8Array(
      await crypto.subtle.sign(algorithms[this.alg].sign, this.#private, bytes),
    )
    return this.alg === 'Ed25519' ? signature : lowS(signature)
  }

  /** The private key as a JWK, to be kept secretly; importKey takes it back. */
  export() {
    return crypto.subtle.exportKey('jwk', this.#private)
  }
}

/** A new key, of Ed25519 or ES256. */
export async function generateKey(alg = 'Ed25519') {
  if (!algorithms[alg]) throw new Error(`algorithm ${alg}: expected Ed25519 or ES256`)
  return fromCryptoKeys(await crypto.subtle.generateKey(algorithms[alg].generate, true, ['sign', 'verify']))
}

/** The key of a pair of WebCrypto's CryptoKeys. The private one may be such as cannot be exported. */
export async function fromCryptoKeys({ privateKey, publicKey }) {
  const alg = privateKey.algorithm.name === 'ECDSA' ? 'ES256' : privateKey.algorithm.name
  if (!algorithms[alg] || (alg === 'ES256' && privateKey.algorithm.namedCurve !== 'P-256')) {
    throw new Error(`key of ${alg}: expected Ed25519 or ECDSA on P-256`)
  }
  return new Key(alg, multikeyOf(await crypto.subtle.exportKey('jwk', publicKey)), privateKey)
}

/** A private key from a JWK, or from PEM: PKCS#8 as the registry's programs write it, or SEC1 as openssl ecparam does. */
export async function importKey(source) {
  let jwk = source
  if (typeof source === 'string') {
    const body = source.match(/-----BEGIN (EC |)PRIVATE KEY-----([^-]+)-----END /)
    if (!body)
      throw new Error('private key: expected a PEM block PRIVATE KEY or EC PRIVATE KEY, without a password')
    const bytes = Uint8Array.from(atob(body[2].replace(/\s/g, '')), (c) => c.charCodeAt(0))
    const der = body[1] ? sec1ToPKCS8(bytes) : bytes
    const edwards = [6, 3, 0x2b, 0x65, 0x70].every((byte, i) => der[7 + i] === byte) // the algorithm's identifier
    const { generate } = algorithms[edwards ? 'Ed25519' : 'ES256']
    const imported = await crypto.subtle.importKey('pkcs8', der, generate, true, ['sign']).catch((cause) => {
      throw new Error('private key: expected Ed25519 or P-256 (prime256v1)', { cause })
    })
    jwk = await crypto.subtle.exportKey('jwk', imported)
  }
  const alg = jwk.kty === 'OKP' ? 'Ed25519' : 'ES256'
  const { kty, crv, x, y, d } = jwk
  const privateKey = await crypto.subtle.importKey(
    'jwk',
    { kty, crv, x, y, d },
    algorithms[alg].generate,
    true,
    ['sign'],
  )
  return new Key(alg, multikeyOf(jwk), privateKey)
}

/**
 * WebCrypto reads a SEC1 key only inside PKCS#8 (RFC 5915), after a version and the identifiers of EC and P-256.
 * @param {Uint8Array} sec1
 */
function sec1ToPKCS8(sec1) {
  const header = fromBase64('AgEAMBMGByqGSM49AgEGCCqGSM49AwEH')
  const element = (tag, body) => concat(body.length < 128 ? [tag] : [tag, 0x81], [body.length], body)
  return element(0x30, concat(header, element(0x04, sec1)))
}

function multikeyOf({ kty, x, y }) {
  const alg = kty === 'OKP' ? 'Ed25519' : 'ES256'
  const sign = alg === 'ES256' ? [2 + (fromBase64(y)[31] & 1)] : []
  return 'z' + toBase58(concat(algorithms[alg].codec, sign, fromBase64(x)))
}

/** Of the two equivalent ES256 signatures, the one with the smaller s. */
export function lowS(signature) {
  const s = toNumber(signature.subarray(32))
  return s > n / 2n && s < n ? concat(signature.subarray(0, 32), toBytes(n - s, 32)) : signature
}

/** Whether signature, 64 bytes, is that of the key over bytes. alg is what the signed text claims. */
export async function verify(multikey, alg, signature, bytes) {
  if (signature.length !== 64 || (alg === 'ES256' && toNumber(signature.subarray(32)) > n / 2n)) return false
  if (last.multikey !== multikey || last.alg !== alg) last = { multikey, alg, key: publicKey(multikey, alg) }
  const key = await last.key
  return Boolean(key) && crypto.subtle.verify(algorithms[alg].sign, key, signature, bytes)
}

// One key signs thousands of receipts, and reading a key takes longer than checking a signature.
let last = {}

async function publicKey(multikey, alg) {
  const raw = fromBase58(multikey.slice(1))
  const known = algorithms[alg]
  if (multikey[0] !== 'z' || !known || known.codec.some((byte, i) => raw[i] !== byte)) return undefined
  const point = alg === 'ES256' ? uncompressed(raw.subarray(2)) : raw.subarray(2)
  return crypto.subtle.importKey('raw', point, known.generate, false, ['verify'])
}

/** WebCrypto reads points with both coordinates only: y is a root of x³ - 3x + b. */
function uncompressed(point) {
  const x = toNumber(point.subarray(1))
  const square = ((((x * x - 3n) * x + b) % p) + p) % p
  let y = power(square, (p + 1n) / 4n)
  if (point.length !== 33 || (y * y) % p !== square) throw new Error('not a point of P-256')
  if (Number(y & 1n) !== (point[0] & 1)) y = p - y
  return concat([4], toBytes(x, 32), toBytes(y, 32))
}

function power(base, exponent) {
  let result = 1n
  for (; exponent > 0n; exponent >>= 1n) {
    if (exponent & 1n) result = (result * base) % p
    base = (base * base) % p
  }
  return result
}
