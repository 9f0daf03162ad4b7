// The SHA-256 of a file of any size (FIPS 180-4).
import { sha256 } from './bytes.js'

/** WebCrypto needs all that it hashes in memory. A file with more bytes is hashed here, part by part and more slowly. */
export const hashedAtOnce = 64 << 20

/** @param {Blob} content @param {number} [atOnce] a multiple of 64 @returns {Promise<Uint8Array>} */
export async function sha256Of(content, atOnce = hashedAtOnce) {
  if (content.size <= atOnce) return sha256(await content.arrayBuffer())
  const padding = new DataView(new ArrayBuffer(9 + ((119 - (content.size % 64)) % 64)))
  padding.setUint8(0, 0x80)
  padding.setBigUint64(padding.byteLength - 8, BigInt(content.size) * 8n)
  const padded = new Blob([content, padding])
  const state = fractions(8, Math.sqrt)
  const step = Math.min(atOnce, 4 << 20)
  for (let at = 0; at < padded.size; at += step) compress(state, new DataView(await padded.slice(at, at + step).arrayBuffer()))
  const sum = new DataView(new ArrayBuffer(32))
  state.forEach((word, i) => sum.setInt32(4 * i, word))
  return new Uint8Array(sum.buffer)
}

/** The first 32 bits after the point of a root of each of the first n primes.
 * @param {number} n @param {(x: number) => number} root */
function fractions(n, root) {
  /** @type {number[]} */
  const primes = []
  for (let x = 2; primes.length < n; x++) if (primes.every((p) => x % p)) primes.push(x)
  return Int32Array.from(primes, (p) => (root(p) % 1) * 2 ** 32)
}

const constants = fractions(64, Math.cbrt)

/** @type {(x: number, by: number) => number} */
const rotate = (x, by) => (x >>> by) | (x << (32 - by))

/** @param {Int32Array} state @param {DataView} blocks */
function compress(state, blocks) {
  const w = new Int32Array(64)
  for (let at = 0; at < blocks.byteLength; at += 64) {
    for (let i = 0; i < 16; i++) w[i] = blocks.getInt32(at + 4 * i)
    for (let i = 16; i < 64; i++) {
      const x = w[i - 15]
      const y = w[i - 2]
      w[i] = w[i - 16] + (rotate(x, 7) ^ rotate(x, 18) ^ (x >>> 3)) + w[i - 7] + (rotate(y, 17) ^ rotate(y, 19) ^ (y >>> 10))
    }
    let [a, b, c, d, e, f, g, h] = state
    for (let i = 0; i < 64; i++) {
      const t1 = (h + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + ((e & f) ^ (~e & g)) + constants[i] + w[i]) | 0
      const t2 = ((rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (a & c) ^ (b & c))) | 0
      h = g
      g = f
      f = e
      e = (d + t1) | 0
      d = c
      c = b
      b = a
      a = (t1 + t2) | 0
    }
    const words = [a, b, c, d, e, f, g, h]
    for (let i = 0; i < 8; i++) state[i] += words[i]
  }
}
