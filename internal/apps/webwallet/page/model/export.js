// The files that she takes out of the wallet: a ZIP archive of her data, and a table for a spreadsheet.
import { utf8 } from '../../../../../registry/client/js/bytes.js'
import { Problem } from './problem.js'
import { filesOf } from './vaults.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Session } from './session.js' */

/**
 * All files of some strands in one archive, each strand in a folder. omitted counts what their vaults cannot pass on.
 * @param {Session} session
 * @param {Strand[]} strands
 * @param {(at: number, of: number) => void} progress
 */
export async function archive(session, strands, progress) {
  const lists = await Promise.all(strands.map(async (strand) => {
    const place = await filesOf(session, strand)
    return { strand, place, ...(await place.list()) }
  }))
  const all = lists.flatMap(({ strand, place, files }) =>
    files.map((file) => ({ ...file, place, as: `${strand.id}/${file.name}` })))
  if (all.length > mostFiles || all.reduce((sum, f) => sum + f.size + 76 + 2 * utf8(f.as).length, 0) > mostBytes)
    throw new Problem('error.zip.large')
  const zip = new Zip()
  for (const [at, { place, name, as, modified }] of all.entries()) {
    progress(at + 1, all.length)
    await zip.add(as, (await place.get(name)).content, new Date(modified ?? Date.now()))
  }
  return { content: zip.finish(), omitted: lists.reduce((sum, list) => sum + list.omitted, 0) }
}

// The limits of ZIP without its extension ZIP64.
const mostFiles = 0xfffe
const mostBytes = 0xfffffffe

/** Writes an archive without compression (PKWARE's APPNOTE.TXT, section 4.3). */
class Zip {
  /** @type {BlobPart[]} */
  #entries = []
  /** @type {BlobPart[]} */
  #directory = []
  #size = 0
  #count = 0

  /** @param {string} text @param {Blob} content @param {Date} when */
  async add(text, content, when) {
    const name = utf8(text)
    const time = (when.getHours() << 11) | (when.getMinutes() << 5) | (when.getSeconds() >> 1)
    const date = (Math.max(0, when.getFullYear() - 1980) << 9) | ((when.getMonth() + 1) << 5) | when.getDate()
    const [version, namesInUTF8, stored, unix, mode] = [20, 1 << 11, 0, 3 << 8, 0o100644]
    const shared = [...short(version, namesInUTF8, stored, time, date), ...long(await crc32(content), content.size, content.size),
      ...short(name.length, 0)]
    const header = new Uint8Array([...long(0x04034b50), ...shared, ...name])
    this.#directory.push(new Uint8Array(
      [...long(0x02014b50), ...short(unix | version), ...shared, ...short(0, 0, 0, 0, mode), ...long(this.#size), ...name]))
    this.#entries.push(header, content)
    this.#count++
    if ((this.#size += header.length + content.size) > mostBytes) throw new Problem('error.zip.large')
  }

  finish() {
    const directory = new Blob(this.#directory)
    const end = [...long(0x06054b50), ...short(0, 0, this.#count, this.#count), ...long(directory.size, this.#size), ...short(0)]
    return new Blob([...this.#entries, directory, new Uint8Array(end)])
  }
}

/** Numbers in 2 or 4 bytes each, the lowest first. @type {(...numbers: number[]) => number[]} */
const short = (...numbers) => numbers.flatMap((n) => [n & 255, (n >>> 8) & 255])
/** @type {(...numbers: number[]) => number[]} */
const long = (...numbers) => numbers.flatMap((n) => short(n, n >>> 16))

const crcTable = Int32Array.from({ length: 256 }, (_, n) => {
  for (let bit = 0; bit < 8; bit++) n = n & 1 ? 0xedb88320 ^ (n >>> 1) : n >>> 1
  return n
})

/** @param {Blob} content */
async function crc32(content) {
  const reader = content.stream().getReader()
  let crc = -1
  for (let chunk; (chunk = (await reader.read()).value); )
    for (let i = 0; i < chunk.length; i++) crc = crcTable[(crc ^ chunk[i]) & 255] ^ (crc >>> 8)
  return ~crc >>> 0
}

/**
 * A line of CSV (RFC 4180). A cell that a spreadsheet would compute gets an apostrophe in front. So does what follows a
 * semicolon, at which some spreadsheets split a line.
 * @param {string[]} cells
 */
export const csvLine = (cells) =>
  cells.map((cell) => `"${cell.replace(/(^|[;\t\r\n])(?=[\s"]*[=+@-])/g, "$1'").replaceAll('"', '""')}"`).join(',') + '\r\n'
