// Parses a file of records for a company (apps/FORMAT.md, "Shapes"). The wallet uses parseRecords alone, so
// that the holder still sees a line with damaged text.
import { Buffer, isUtf8 } from 'node:buffer'
import { parseRecords } from '../shapes.js'

/**
 * Returns a file's valid records, and the number of its invalid lines.
 * @param {string} shape
 * @param {Uint8Array} content
 * @param {string} [month]
 */
export function readRecords(shape, content, month) {
  const { records, bad } = parseRecords(shape, decode(Buffer.from(content)), month)
  const valid = records.filter(isWellFormed)
  return { records: valid, bad: bad + records.length - valid.length }
}

/**
 * Replaces each line that is not UTF-8 with one that is no record.
 * @param {Buffer} content
 */
function decode(content) {
  if (isUtf8(content)) return content.toString()

  const decodeLine = (/** @type {string} */ line) => {
    const bytes = Buffer.from(line, 'latin1')
    return isUtf8(bytes) ? bytes.toString() : 'null'
  }
  return content.toString('latin1').split('\n').map(decodeLine).join('\n')
}

/**
 * Whether no string has a lone surrogate, which is the only kind that JSON.stringify escapes.
 * @param {object} record
 */
function isWellFormed(record) {
  try {
    return !JSON.stringify(record).replaceAll('\\\\', '').includes('\\ud')
  } catch {
    return false // nested too deeply
  }
}
