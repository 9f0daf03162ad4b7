// Reads ZIP files (PKWARE's APPNOTE 6.3): stored and deflated entries, also in ZIP64.
// It keeps only the directory in memory.
import { Refusal } from './form.js'

/**
 * @typedef {object} Entry A file in a ZIP.
 * @property {string} name As the ZIP has it. It is not safe to use as a path.
 * @property {number} size
 * @property {number} packedSize
 * @property {{offset: number, flags: number, method: number, time: number, mode: number}} header time is in MS-DOS
 *   form; mode is that of Unix, or 0
 * @property {() => ReadableStream<Uint8Array<ArrayBuffer>>} stream The content. It fails with the Refusal zip_damaged
 *   as soon as it is longer than size, and at its end if it is shorter or its CRC differs.
 *
 * @typedef {object} ZipLimits
 * @property {number} [entries] files and folders
 * @property {number} [size] bytes of all files, unpacked
 * @property {number} [ratio] of that size to the size of the ZIP; the first MiB is free
 */

/** The signatures that begin each kind of record. */
const endMark = 0x06054b50
const end64Mark = 0x06064b50
const locatorMark = 0x07064b50
const entryMark = 0x02014b50
const headerMark = 0x04034b50

// The sizes of the records, without their parts of variable length.
const endSize = 22
const end64Size = 56
const locatorSize = 20
const entrySize = 46
const headerSize = 30

// Compression methods.
const methodStored = 0
const methodDeflated = 8

const inZip64 = 0xffffffff // stands for a number that is in the ZIP64 field
const maxBytesPerEntry = 4096 // of the directory, on average

const damagedError = () => new Refusal('zip_damaged', 'the ZIP is incomplete or damaged: download it again')

/**
 * Whether a file that begins with these bytes is a ZIP.
 * @param {Uint8Array} head
 */
export function isZip(head) {
  const startsWithPK = head[0] === 0x50 && head[1] === 0x4b
  const recordType = (head[2] << 8) | head[3]
  return startsWithPK && [0x0304, 0x0506, 0x0708].includes(recordType)
}

/**
 * Lists the files of a ZIP, without its folders. It throws a Refusal whose reason is zip_damaged (also for another kind
 * of file), zip_encrypted, zip_method, zip_entries, zip_size or zip_ratio.
 * @param {Blob} blob
 * @param {ZipLimits} [limits]
 * @returns {Promise<Entry[]>}
 */
export async function readZip(blob, { entries = 100_000, size = Infinity, ratio = 200 } = {}) {
  let files
  try {
    const { count, start, length } = await findDirectory(blob)
    if (count > entries) throw new Refusal('zip_entries', `the ZIP has more than ${entries} entries: unpack it first`)
    if (length > count * maxBytesPerEntry) throw damagedError()
    files = readDirectory(blob, await readView(blob, start, length), count)
  } catch (error) {
    throw error instanceof RangeError ? damagedError() : error
  }

  // The ratio is that of the whole, so that entries gain nothing by sharing their data.
  const total = files.reduce((sum, entry) => sum + entry.size, 0)
  if (total > size) throw new Refusal('zip_size', `the ZIP unpacks to more than ${size / 2 ** 20} MiB: unpack it first`)
  if (total > 2 ** 20 + ratio * blob.size) {
    throw new Refusal(
      'zip_ratio',
      `the ZIP unpacks to more than ${ratio} times its size: unpack it first, if you trust it`,
    )
  }
  return files
}

/**
 * @param {Blob} blob
 * @param {number} start
 * @param {number} length
 */
async function readView(blob, start, length) {
  if (start < 0 || start + length > blob.size) throw damagedError()
  return new DataView(await blob.slice(start, start + length).arrayBuffer())
}

/**
 * @param {DataView} view
 * @param {number} at
 */
const u16 = (view, at) => view.getUint16(at, true)
/**
 * @param {DataView} view
 * @param {number} at
 */
const u32 = (view, at) => view.getUint32(at, true)
/**
 * @param {DataView} view
 * @param {number} at
 */
const u64 = (view, at) => Number(view.getBigUint64(at, true))

/**
 * Locates the central directory from the end record (APPNOTE 4.3.14 to 4.3.16).
 * @param {Blob} blob
 */
async function findDirectory(blob) {
  const maxComment = 0xffff
  const length = Math.min(blob.size, locatorSize + endSize + maxComment)
  const tail = await readView(blob, blob.size - length, length)

  // A comment of unknown length follows the end record, so search backwards.
  let at = length - endSize
  while (at >= 0) {
    const commentLength = u16(tail, at + 20)
    if (u32(tail, at) === endMark && at + endSize + commentLength <= length) break
    at--
  }
  if (at < 0) throw damagedError()

  const locator = at - locatorSize
  const isZip64 = locator >= 0 && u32(tail, locator) === locatorMark
  if (!isZip64) return { count: u16(tail, at + 10), length: u32(tail, at + 12), start: u32(tail, at + 16) }

  const end = await readView(blob, u64(tail, locator + 8), end64Size)
  if (u32(end, 0) !== end64Mark) throw damagedError()
  return { count: u64(end, 32), length: u64(end, 40), start: u64(end, 48) }
}

/**
 * Reads the entries of the central directory (APPNOTE 4.3.12).
 * @param {Blob} blob
 * @param {DataView} directory
 * @param {number} count
 */
function readDirectory(blob, directory, count) {
  /** @type {Entry[]} */
  const files = []
  const decoder = new TextDecoder()
  let at = 0
  for (let i = 0; i < count; i++) {
    if (u32(directory, at) !== entryMark) throw damagedError()
    const flags = u16(directory, at + 8)
    const method = u16(directory, at + 10)
    const time = u32(directory, at + 12)
    const crc = u32(directory, at + 16)
    const packedSize32 = u32(directory, at + 20)
    const size32 = u32(directory, at + 24)
    const nameLength = u16(directory, at + 28)
    const extraLength = u16(directory, at + 30)
    const commentLength = u16(directory, at + 32)
    const mode = u16(directory, at + 40)
    const offset32 = u32(directory, at + 42)

    const name = decoder.decode(new Uint8Array(directory.buffer, at + entrySize, nameLength))
    const extra = new DataView(directory.buffer, at + entrySize + nameLength, extraLength)
    const [size, packedSize, offset] = widen([size32, packedSize32, offset32], extra)
    at += entrySize + nameLength + extraLength + commentLength

    if (name.endsWith('/')) continue
    if (flags & 1) throw new Refusal('zip_encrypted', 'the ZIP is encrypted: unpack it with its password first')
    if (method !== methodStored && method !== methodDeflated) {
      throw new Refusal('zip_method', 'the ZIP is compressed with another method than deflate: unpack it first')
    }

    const header = { offset, flags, method, time, mode }
    files.push({
      name,
      size,
      packedSize,
      header,
      stream: () => streamEntry(blob, { offset, method, size, packedSize, crc }),
    })
  }

  if (at < directory.byteLength) throw damagedError() // a count that is too low would hide files
  return files
}

/**
 * Replaces the numbers that did not fit 32 bits with those of ZIP64's extra field.
 * @param {number[]} numbers
 * @param {DataView} extra
 */
function widen(numbers, extra) {
  if (!numbers.includes(inZip64)) return numbers

  // Each field begins with its type and its length, in 4 bytes. ZIP64 has type 1.
  let at = 0
  while (u16(extra, at) !== 1) at += 4 + u16(extra, at + 2)
  at += 4

  return numbers.map((number) => {
    if (number !== inZip64) return number
    const wide = u64(extra, at)
    at += 8
    return wide
  })
}

/**
 * @param {Blob} blob
 * @param {{offset: number, method: number, size: number, packedSize: number, crc: number}} entry
 * @returns {ReadableStream<Uint8Array<ArrayBuffer>>}
 */
function streamEntry(blob, { offset, method, size, packedSize, crc }) {
  /** @type {ReadableStreamDefaultReader<Uint8Array<ArrayBuffer>> | undefined} */
  let reader
  let bytesRead = 0
  let actualCRC = 0

  return new ReadableStream({
    async start() {
      const header = await readView(blob, offset, headerSize)
      const nameLength = u16(header, 26)
      const extraLength = u16(header, 28)
      const start = offset + headerSize + nameLength + extraLength
      if (u32(header, 0) !== headerMark || start + packedSize > blob.size) throw damagedError()
      const packed = blob.slice(start, start + packedSize)
      const stream = method === methodStored ? packed.stream() : inflate(packed, crc, size)
      reader = stream.getReader()
    },
    async pull(controller) {
      const result = await reader?.read().catch(() => Promise.reject(damagedError()))
      const value = result?.value
      if (!value) {
        if (bytesRead !== size || (method === methodStored && actualCRC !== crc)) throw damagedError()
        return controller.close()
      }

      bytesRead += value.length
      if (bytesRead > size) {
        await reader?.cancel().catch(() => {})
        throw damagedError()
      }
      if (method === methodStored) actualCRC = crc32(value, actualCRC)
      controller.enqueue(value)
    },
    cancel: () => reader?.cancel().catch(() => {}),
  })
}

/**
 * Frames deflated data as gzip (RFC 1952), which has the same CRC. The platform checks it several times faster.
 * @param {Blob} packed
 * @param {number} crc
 * @param {number} size
 */
function inflate(packed, crc, size) {
  const trailer = new DataView(new ArrayBuffer(8))
  trailer.setUint32(0, crc, true)
  trailer.setUint32(4, size, true)

  const piece = 16 * 1024 // a browser inflates each piece at once, up to a thousandfold
  const batch = 512 * 1024
  let at = 0
  return new ReadableStream({
    start: (controller) => controller.enqueue(Uint8Array.of(0x1f, 0x8b, methodDeflated, 0, 0, 0, 0, 0, 0, 0xff)),
    async pull(controller) {
      const bytes = new Uint8Array(await packed.slice(at, at + batch).arrayBuffer())
      for (let i = 0; i < bytes.length; i += piece) controller.enqueue(bytes.subarray(i, i + piece))
      at += batch
      if (at < packed.size) return

      controller.enqueue(new Uint8Array(trailer.buffer))
      controller.close()
    },
  }).pipeThrough(new DecompressionStream('gzip'))
}

/** Four tables of 256 entries, to take four bytes in a step. */
const crcTable = new Int32Array(1024)
for (let i = 0; i < 256; i++) {
  crcTable[i] = i
  for (let bit = 0; bit < 8; bit++) crcTable[i] = (crcTable[i] >>> 1) ^ (crcTable[i] & 1 ? 0xedb88320 : 0)
}
for (let i = 256; i < 1024; i++) crcTable[i] = (crcTable[i - 256] >>> 8) ^ crcTable[crcTable[i - 256] & 255]

/**
 * The CRC-32 of bytes.
 * @param {Uint8Array} bytes
 * @param {number} [before] the CRC of the bytes before these
 */
export function crc32(bytes, before = 0) {
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  let crc = ~before
  let i = 0
  for (; i + 4 <= bytes.length; i += 4) {
    crc ^= words.getInt32(i, true)
    crc =
      crcTable[768 + (crc & 255)] ^
      crcTable[512 + ((crc >>> 8) & 255)] ^
      crcTable[256 + ((crc >>> 16) & 255)] ^
      crcTable[crc >>> 24]
  }
  for (; i < bytes.length; i++) crc = (crc >>> 8) ^ crcTable[(crc ^ bytes[i]) & 255]
  return ~crc >>> 0
}
