// QR codes (ISO/IEC 18004) for recovery sheets: byte mode, level M, mask 0, versions 1 to 14.
import { utf8 } from './bytes.js'

// For each version: the number of blocks, and the check bytes of each.
const blocksByVersion = [1, 1, 1, 2, 2, 4, 4, 4, 5, 5, 5, 8, 9, 9]
const checkBytesByVersion = [10, 16, 26, 18, 24, 16, 18, 22, 22, 26, 30, 22, 22, 24]

/**
 * The modules of a text's code, row by row; true is dark. Show it with a light margin of four modules.
 * @param {string} text at most 362 bytes of UTF-8
 * @returns {boolean[][]}
 */
export function qrCode(text) {
  const bytes = utf8(text)
  for (let version = 1; version <= blocksByVersion.length; version++) {
    const grid = fixedPatterns(version)
    const free = [...zigzag(grid.length)].filter(([x, y]) => grid[y][x] === undefined)
    const blockCount = blocksByVersion[version - 1]
    const checkBytes = checkBytesByVersion[version - 1]
    const data = encode(bytes, version, Math.floor(free.length / 8) - blockCount * checkBytes)
    if (!data) continue

    const codewords = interleave(data, blockCount, checkBytes)
    for (const [i, [x, y]] of free.entries()) {
      const bit = isBitSet(codewords[Math.floor(i / 8)] ?? 0, 7 - (i % 8))
      const masked = (x + y) % 2 === 0
      grid[y][x] = bit !== masked
    }
    return grid
  }
  throw new Error(`a text of ${bytes.length} bytes: expected at most 362 for a QR code`)
}

/** @type {(value: number, bit: number) => boolean} */
const isBitSet = (value, bit) => Boolean((value >> bit) & 1)

/**
 * Mode, length, bytes and padding, or undefined if they need more room.
 * @param {Uint8Array} bytes
 * @param {number} version
 * @param {number} room in bytes
 */
function encode(bytes, version, room) {
  const binary = (/** @type {number} */ n, width = 8) => n.toString(2).padStart(width, '0')
  const byteMode = '0100'
  const length = binary(bytes.length, version < 10 ? 8 : 16)
  const content = Array.from(bytes, (byte) => binary(byte)).join('')
  const terminator = '0000'
  const bits = byteMode + length + content + terminator
  if (bits.length > room * 8) return undefined

  const data = []
  for (let i = 0; i < bits.length; i += 8) data.push(parseInt(bits.slice(i, i + 8), 2))
  const padding = [0xec, 0x11]
  for (let i = 0; data.length < room; i++) data.push(padding[i % 2])
  return data
}

/**
 * Splits the data into blocks, the short ones first, and interleaves them: first the data, then the check bytes.
 * @param {number[]} data
 * @param {number} count
 * @param {number} checkBytes
 */
function interleave(data, count, checkBytes) {
  const rest = [...data]
  const dataBlocks = []
  for (let left = count; left > 0; left--) {
    const length = Math.floor(rest.length / left)
    dataBlocks.push(rest.splice(0, length))
  }

  const checkBlocks = dataBlocks.map((block) => reedSolomon(block, checkBytes))
  return [...byColumn(dataBlocks), ...byColumn(checkBlocks)]
}

/** @param {number[][]} rows */
function byColumn(rows) {
  const longest = rows[rows.length - 1]
  return longest.flatMap((_, column) => rows.flatMap((row) => row[column] ?? []))
}

/**
 * The product in GF(256).
 * @param {number} a
 * @param {number} b
 */
function multiply(a, b) {
  let product = 0
  while (b > 0) {
    if (b & 1) product ^= a
    b >>= 1
    a <<= 1
    if (a & 0x100) a ^= 0x11d
  }
  return product
}

/**
 * Returns the check bytes: the remainder of the data divided by the generator polynomial.
 * @param {number[]} data
 * @param {number} length
 */
function reedSolomon(data, length) {
  let generator = [1]
  for (let root = 1; generator.length <= length; root = multiply(root, 2)) {
    generator = [...generator, 0].map((c, i, all) => c ^ multiply(all[i - 1] ?? 0, root))
  }

  let remainder = Array(length).fill(0)
  for (const byte of data) {
    const factor = byte ^ remainder[0]
    remainder = [...remainder.slice(1), 0].map((c, i) => c ^ multiply(generator[i + 1], factor))
  }
  return remainder
}

/**
 * The places of all modules in the order of the data: pairs of columns from the right, upwards and downwards in turn.
 * @param {number} size
 */
function* zigzag(size) {
  let upwards = true
  for (let right = size - 1; right > 0; right -= 2) {
    if (right === 6) right-- // skip the timing pattern
    for (let i = 0; i < size; i++) {
      const y = upwards ? size - 1 - i : i
      yield [right, y]
      yield [right - 1, y]
    }
    upwards = !upwards
  }
}

/**
 * A grid with all modules that carry no data. The others are undefined.
 * @param {number} version
 */
function fixedPatterns(version) {
  const size = 17 + 4 * version
  /** @type {boolean[][]} */
  const grid = Array.from({ length: size }, () => Array(size))

  const finder = '## # '
  drawSquare(grid, 3, 3, finder)
  drawSquare(grid, size - 4, 3, finder)
  drawSquare(grid, 3, size - 4, finder)

  const centres = alignmentCentres(version, size - 7)
  for (const y of centres) for (const x of centres) if (grid[y][x] === undefined) drawSquare(grid, x, y, '# #')

  // The timing patterns.
  for (let i = 8; i < size - 8; i++) {
    grid[6][i] = i % 2 === 0
    grid[i][6] = i % 2 === 0
  }

  drawFormat(grid)
  if (version >= 7) drawVersion(grid, version)
  return grid
}

/**
 * @param {number} version
 * @param {number} last
 */
function alignmentCentres(version, last) {
  if (version === 1) return []
  if (version < 7) return [6, last]
  if (version < 14) return [6, (6 + last) / 2, last]
  return [6, 26, 46, last]
}

/**
 * @param {boolean[][]} grid
 * @param {number} centreX
 * @param {number} centreY
 * @param {string} rings from the centre outwards; # is dark
 */
function drawSquare(grid, centreX, centreY, rings) {
  for (let y = 0; y < grid.length; y++) {
    for (let x = 0; x < grid.length; x++) {
      const ring = Math.max(Math.abs(x - centreX), Math.abs(y - centreY))
      if (ring < rings.length) grid[y][x] = rings[ring] === '#'
    }
  }
}

/**
 * Draws the format beside the finder patterns.
 * @param {boolean[][]} grid
 */
function drawFormat(grid) {
  const size = grid.length
  const format = 0x5412 // level M and mask 0, with their check bits, masked
  for (let i = 0; i < 15; i++) {
    const dark = isBitSet(format, i)
    if (i < 8) {
      grid[i < 6 ? i : i + 1][8] = dark
      grid[8][size - 1 - i] = dark
    } else {
      grid[size - 15 + i][8] = dark
      grid[8][i === 8 ? 7 : 14 - i] = dark
    }
  }
  grid[size - 8][8] = true
}

/**
 * Draws the version with its 12 check bits.
 * @param {boolean[][]} grid
 * @param {number} version
 */
function drawVersion(grid, version) {
  let check = version
  for (let i = 0; i < 12; i++) check = (check << 1) ^ (check & 0x800 ? 0x1f25 : 0)
  const bits = (version << 12) | check

  for (let i = 0; i < 18; i++) {
    const y = Math.floor(i / 3)
    const x = grid.length - 11 + (i % 3)
    grid[y][x] = isBitSet(bits, i)
    grid[x][y] = isBitSet(bits, i)
  }
}
