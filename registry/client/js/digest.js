// The SHA-256 of a file of any size (FIPS 180-4).
import { sha256 } from './bytes.js'

/**
 * WebCrypto needs all that it hashes in memory. A file with more bytes is hashed here, part by part and more slowly.
 */
export const hashedAtOnce = 64 << 20

/**
 * @param {Blob} content
 * @param {number} [atOnce] a multiple of 64
 * @returns {Promise<Uint8Array>}
 */
export async function sha256Of(content, atOnce = hashedAtOnce) {
  if (content.size <= atOnce) return sha256(await content.arrayBuffer())

  // The padding is a 1 bit, zeros, and the length in 8 bytes. It fills the last block of 64 bytes.
  const zeros = (64 - ((content.size + 9) % 64)) % 64
  const padding = new DataView(new ArrayBuffer(1 + zeros + 8))
  padding.setUint8(0, 0x80)
  padding.setBigUint64(padding.byteLength - 8, BigInt(content.size) * 8n)
  const padded = new Blob([content, padding])

  const state = Int32Array.from(initialState)
  const step = Math.min(atOnce, 4 << 20)
  for (let at = 0; at < padded.size; at += step) {
    const blocks = await padded.slice(at, at + step).arrayBuffer()
    compress(state, new DataView(blocks))
  }

  const sum = new DataView(new ArrayBuffer(32))
  state.forEach((word, i) => sum.setInt32(4 * i, word))
  return new Uint8Array(sum.buffer)
}

// FIPS 180-4, 5.3.3.
const initialState = [0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19]

// FIPS 180-4, 4.2.2.
const roundConstants = Int32Array.from([
  0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5, 0xd807aa98,
  0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174, 0xe49b69c1, 0xefbe4786,
  0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da, 0x983e5152, 0xa831c66d, 0xb00327c8,
  0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967, 0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13,
  0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85, 0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819,
  0xd6990624, 0xf40e3585, 0x106aa070, 0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a,
  0x5b9cca4f, 0x682e6ff3, 0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7,
  0xc67178f2,
])

/** @type {(x: number, by: number) => number} */
const rotateRight = (x, by) => (x >>> by) | (x << (32 - by))

/**
 * The letters are those of FIPS 180-4, 6.2.2.
 * @param {Int32Array} state
 * @param {DataView} blocks
 */
function compress(state, blocks) {
  const w = new Int32Array(64)
  for (let at = 0; at < blocks.byteLength; at += 64) {
    for (let i = 0; i < 16; i++) w[i] = blocks.getInt32(at + 4 * i)
    for (let i = 16; i < 64; i++) {
      const x = w[i - 15]
      const y = w[i - 2]
      const sigma0 = rotateRight(x, 7) ^ rotateRight(x, 18) ^ (x >>> 3)
      const sigma1 = rotateRight(y, 17) ^ rotateRight(y, 19) ^ (y >>> 10)
      w[i] = w[i - 16] + sigma0 + w[i - 7] + sigma1
    }

    let [a, b, c, d, e, f, g, h] = state
    for (let i = 0; i < 64; i++) {
      const sigma0 = rotateRight(a, 2) ^ rotateRight(a, 13) ^ rotateRight(a, 22)
      const sigma1 = rotateRight(e, 6) ^ rotateRight(e, 11) ^ rotateRight(e, 25)
      const choice = (e & f) ^ (~e & g)
      const majority = (a & b) ^ (a & c) ^ (b & c)
      const t1 = (h + sigma1 + choice + roundConstants[i] + w[i]) | 0
      const t2 = (sigma0 + majority) | 0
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
