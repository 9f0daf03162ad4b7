// QR codes (ISO/IEC 18004) for recovery sheets: byte mode, level M, mask 0, versions 1 to 14.
import { utf8 } from './bytes.js'

// For each version: the number of blocks, and the check bytes of each.
const blocks = [1, 1, 1, 2, 2, 4, 4, 4, 5, 5, 5, 8, 9, 9]
const checks = [10, 16, 26, 18, 24, 16, 18, 22, 22, 26, 30, 22, 22, 24]

/**
 * The modules of a text's code, row by row; true is dark. Show it with a light margin of four modules.
 * @param {string} text at most 362 bytes of UTF-8
 * @returns {boolean[][]}
 */
export function qrCode(text) {
  const bytes = utf8(text)
  for (let version = 1; version <= blocks.length; version++) {
    const grid = patterns(version)
    const free = [...zigzag(grid.length)].filter(([x, y]) => grid[y][x] === undefined)
    const data = encode(bytes, version, (free.length >> 3) - blocks[version - 1] * checks[version - 1])
    if (!data) continue
    const all = interleave(data, blocks[version - 1], checks[version - 1])
    free.forEach(([x, y], i) => (grid[y][x] = Boolean((all[i >> 3] >> (7 - (i & 7))) & 1) !== ((x + y) % 2 === 0)))
    return grid
  }
  throw new Error(`a text of ${bytes.length} bytes: expected at most 362 for a QR code`)
}

/**
 * Mode, length, bytes and padding, or undefined if they need more room.
 * @param {Uint8Array} bytes
 * @param {number} version
 * @param {number} room in bytes
 */
function encode(bytes, version, room) {
  const binary = (/** @type {number} */ n, width = 8) => n.toString(2).padStart(width, '0')
  const bits = '0100' + binary(bytes.length, version < 10 ? 8 : 16) + [...bytes].map((b) => binary(b)).join('') + '0000'
  if (bits.length > room * 8) return undefined
  const used = bits.length / 8
  return Array.from({ length: room }, (_, i) =>
    i < used ? parseInt(bits.slice(i * 8, i * 8 + 8), 2) : [0xec, 0x11][(i - used) % 2],
  )
}

/**
 * Splits the data into blocks, the short ones first, and takes turns among them: first the data, then the checks.
 * @param {number[]} data
 * @param {number} count
 * @param {number} checkBytes
 */
function interleave(data, count, checkBytes) {
  const rest = [...data]
  const parts = Array.from({ length: count }, (_, i) => rest.splice(0, Math.floor(rest.length / (count - i))))
  const turns = (/** @type {number[][]} */ rows) => rows[count - 1].flatMap((_, i) => rows.flatMap((row) => row[i] ?? []))
  return [...turns(parts), ...turns(parts.map((part) => reedSolomon(part, checkBytes)))]
}

/**
 * The product in GF(256).
 * @param {number} a
 * @param {number} b
 */
function times(a, b) {
  let product = 0
  for (; b > 0; b >>= 1, a = (a << 1) ^ (a & 0x80 ? 0x11d : 0)) if (b & 1) product ^= a
  return product
}

/**
 * @param {number[]} data
 * @param {number} length
 */
function reedSolomon(data, length) {
  let generator = [1]
  for (let root = 1; generator.length <= length; root = times(root, 2))
    generator = [...generator, 0].map((c, i, all) => c ^ times(all[i - 1] ?? 0, root))
  let remainder = Array(length).fill(0)
  for (const byte of data) {
    const factor = byte ^ remainder[0]
    remainder = [...remainder.slice(1), 0].map((c, i) => c ^ times(generator[i + 1], factor))
  }
  return remainder
}

/**
 * The places of all modules in the order of the data: pairs of columns from the right, upwards and downwards in turn.
 * @param {number} size
 */
function* zigzag(size) {
  for (let right = size - 1, up = true; right > 0; right -= right === 8 ? 3 : 2, up = !up)
    for (let i = 0; i < 2 * size; i++) yield [right - (i & 1), up ? size - 1 - (i >> 1) : i >> 1]
}

/**
 * A grid with all modules that carry no data. The others are undefined.
 * @param {number} version
 */
function patterns(version) {
  const size = 17 + 4 * version
  /** @type {boolean[][]} */
  const grid = Array.from({ length: size }, () => Array(size))
  /** @type {(cx: number, cy: number, rings: string) => void} */
  const square = (cx, cy, rings) => {
    const r = rings.length - 1
    for (let y = Math.max(0, cy - r); y <= Math.min(size - 1, cy + r); y++)
      for (let x = Math.max(0, cx - r); x <= Math.min(size - 1, cx + r); x++)
        grid[y][x] = rings[Math.max(Math.abs(x - cx), Math.abs(y - cy))] === '#'
  }
  for (const [x, y] of [[3, 3], [size - 4, 3], [3, size - 4]]) square(x, y, '## # ')

  const last = size - 7
  const centres = version === 1 ? [] : version < 7 ? [6, last] : version < 14 ? [6, (6 + last) / 2, last] : [6, 26, 46, last]
  for (const y of centres) for (const x of centres) if (grid[y][x] === undefined) square(x, y, '# #')

  for (let i = 8; i < size - 8; i++) grid[6][i] = grid[i][6] = i % 2 === 0

  const format = 0x5412 // level M and mask 0, with their check bits, masked
  for (let i = 0; i < 15; i++) {
    const dark = Boolean((format >> i) & 1)
    grid[i < 6 ? i : i < 8 ? i + 1 : size - 15 + i][8] = dark
    grid[8][i < 8 ? size - 1 - i : i === 8 ? 7 : 14 - i] = dark
  }
  grid[size - 8][8] = true

  let check = version
  for (let i = 0; i < 12; i++) check = (check << 1) ^ (check & 0x800 ? 0x1f25 : 0)
  for (let i = 0; version >= 7 && i < 18; i++) {
    const [a, b] = [Math.floor(i / 3), size - 11 + (i % 3)]
    grid[a][b] = grid[b][a] = Boolean((((version << 12) | check) >> i) & 1)
  }
  return grid
}
