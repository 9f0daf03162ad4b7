// Writes a ZIP file without compression (PKWARE's APPNOTE.TXT, sections 4.3 and 4.5.3). Contents stay in their Blobs.
import { utf8 } from '../../../../../registry/client/js/bytes.js'
import { crc32 } from '../../../../../registry/client/js/zip.js'

/** Numbers in 2, 4 or 8 bytes each, the lowest first. @type {(...numbers: number[]) => number[]} */
const u16 = (...numbers) => numbers.flatMap((n) => [n & 255, (n >>> 8) & 255])
/** @type {(...numbers: number[]) => number[]} */
const u32 = (...numbers) => numbers.flatMap((n) => u16(n, n >>> 16))
/** @type {(...numbers: number[]) => number[]} */
const u64 = (...numbers) => numbers.flatMap((n) => u32(n % 2 ** 32, Math.floor(n / 2 ** 32)))

const [inZip64, zip64Version, namesInUTF8, stored, unix, mode] = [0xffffffff, 45, 1 << 11, 0, 3 << 8, 0o100644]

export class ZipWriter {
  /** @type {BlobPart[]} */
  #entries = []
  /** @type {BlobPart[]} */
  #directory = []
  #size = 0

  /** @param {string} text the entry's name @param {Blob} content @param {Date} when */
  async add(text, content, when) {
    const [name, { size }, offset] = [utf8(text), content, this.#size]
    const wide = Math.max(size, offset) >= inZip64
    const time = (when.getHours() << 11) | (when.getMinutes() << 5) | (when.getSeconds() >> 1)
    const date = (Math.min(Math.max(0, when.getFullYear() - 1980), 127) << 9) | ((when.getMonth() + 1) << 5) | when.getDate()
    const inUTC = [...u16(0x5455, 5), 1, ...u32(when.getTime() / 1000)]
    const extra = (/** @type {number[]} */ numbers) =>
      (wide ? [...u16(1, 8 * numbers.length), ...u64(...numbers), ...inUTC] : inUTC)
    const narrow = (/** @type {number[]} */ numbers) => u32(...numbers.map((n) => (wide ? inZip64 : n)))
    const shared = [...u16(wide ? zip64Version : 20, namesInUTF8, stored, time, date), ...u32(await crcOf(content)),
      ...narrow([size, size]), ...u16(name.length)]
    const [local, central] = [extra([size, size]), extra([size, size, offset])]
    const header = new Uint8Array([...u32(0x04034b50), ...shared, ...u16(local.length), ...name, ...local])
    this.#directory.push(new Uint8Array([...u32(0x02014b50), ...u16(unix | zip64Version), ...shared,
      ...u16(central.length, 0, 0, 0, 0, mode), ...narrow([offset]), ...name, ...central]))
    this.#entries.push(header, content)
    this.#size += header.length + size
  }

  finish() {
    const [directory, count, start] = [new Blob(this.#directory), this.#directory.length, this.#size]
    const wide = count >= 0xffff || start + directory.size >= inZip64
    const end = wide
      ? [...u32(0x06064b50), ...u64(44), ...u16(zip64Version, zip64Version), ...u32(0, 0),
        ...u64(count, count, directory.size, start),
        ...u32(0x07064b50, 0), ...u64(start + directory.size), ...u32(1),
        ...u32(0x06054b50), ...u16(0, 0, 0xffff, 0xffff), ...u32(inZip64, inZip64), ...u16(0)]
      : [...u32(0x06054b50), ...u16(0, 0, count, count), ...u32(directory.size, start), ...u16(0)]
    return new Blob([...this.#entries, directory, new Uint8Array(end)])
  }
}

/** @param {Blob} content */
async function crcOf(content) {
  const reader = content.stream().getReader()
  let crc = 0
  for (let chunk; (chunk = (await reader.read()).value); ) crc = crc32(chunk, crc)
  return crc
}
