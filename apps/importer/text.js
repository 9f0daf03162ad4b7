// Turns the bytes of a file into text, and finds their encoding.
import { concat } from '../../registry/client/js/bytes.js'

/** @typedef {AsyncIterable<Uint8Array> | Iterable<Uint8Array>} Chunks */

const sampleSize = 1 << 16

/** The non-ASCII letters of Western and Central European languages, one string for each language. */
const western = ['äöüß', 'àâçéèêëîïôùûüœ', 'áéíóúñü¿¡ºª', 'áàâãçéêíóôõúºª', 'àèéìòù', 'åäöæøé', 'áðéíóúýþæö']
const central = ['áčďéěíňóřšťúůýž', 'áäčďéíĺľňóôŕšťúýž', 'ąćęłńóśźż', 'áéíóöőúüű', 'ăâîşţ', 'čćđšž']

/** Encodings of one byte, with the letters of their languages. On a tie the first wins. */
const alphabets = { 'windows-1252': western, 'windows-1250': central }

// Without stream, some releases of Node.js decode Windows-1252 as Latin-1, and lose the euro sign.
const streaming = { stream: true }

/**
 * The encodings that a file's first two bytes can state.
 * @type {Record<string, string | undefined>}
 */
const byteOrderMarks = { '239,187': 'utf-8', '255,254': 'utf-16le', '254,255': 'utf-16be' }

/**
 * The likeliest encoding of a sample that is not ASCII. Declarations in XML and OFX are too often wrong.
 * @param {Uint8Array} sample
 */
function guessEncoding(sample) {
  /** @param {string} encoding */
  const beyondASCII = (encoding) =>
    new TextDecoder(encoding)
      .decode(sample, streaming)
      .replace(/[\0-\x7f]+/g, '')
      .toLowerCase()
  const utf8 = beyondASCII('utf-8')
  if (utf8.replaceAll('\ufffd', '').length * 2 > utf8.length) return 'utf-8' // some banks cut a field within a letter

  // Only Cyrillic text has whole words of high bytes.
  const highBytes = sample.filter((byte) => byte >= 0xc0).length
  const inWords = sample.filter((byte, i) => byte >= 0xc0 && sample[i - 1] >= 0xc0 && sample[i + 1] >= 0xc0).length
  if (inWords * 3 > highBytes) return 'windows-1251'

  // Otherwise take the encoding in which the most letters belong to one language.
  let best = { encoding: '', fit: -1 }
  for (const [encoding, languages] of Object.entries(alphabets)) {
    const letters = [...beyondASCII(encoding)]
    /** @param {string} alphabet */
    const countKnown = (alphabet) => letters.filter((c) => alphabet.includes(c) || '€£–’“”„°\xa0'.includes(c)).length
    const fit = Math.max(...languages.map(countKnown))
    if (fit > best.fit) best = { encoding, fit }
  }
  return best.encoding
}

/**
 * The first word with a byte that could not be decoded, or with UTF-8 that was encoded twice.
 * @param {string} text
 */
export function damagedWord(text) {
  const at = text.search(/\ufffd|Ã[\x80-\x9f\xa1-\xbfŸœ]|â€/)
  if (at < 0) return undefined

  const before = /\p{L}*$/u.exec(text.slice(Math.max(at - 12, 0), at))
  const after = /^[a-zA-Z\x80-\uffff]*/.exec(text.slice(at, at + 12))
  return `${before?.[0]}${after?.[0]}`
}

/**
 * Yields the text of a file in pieces. Unless the file has a byte order mark, its encoding is guessed from the 64 KiB that
 * begin at the first non-ASCII byte.
 * @param {Chunks} chunks
 * @param {(guess: string, sample: Uint8Array) => string} [choose] returns the encoding of a file that is not Unicode
 */
export async function* decode(chunks, choose = (guess) => guess) {
  /** @type {TextDecoder | undefined} */
  let decoder
  let sample = new Uint8Array(0)

  const decodeSample = () => {
    const encoding = byteOrderMarks[sample.subarray(0, 2).join()] ?? guessEncoding(sample)
    decoder = new TextDecoder(encoding.startsWith('utf') ? encoding : choose(encoding, sample))
    return decoder.decode(sample, streaming)
  }

  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += sampleSize) {
      const piece = chunk.subarray(at, at + sampleSize)
      if (decoder) {
        yield decoder.decode(piece, streaming)
      } else if (sample.length === 0 && piece.every(isASCII)) {
        yield new TextDecoder().decode(piece)
      } else {
        sample = concat(sample, piece)
        if (sample.length - sample.findIndex((byte) => !isASCII(byte)) >= sampleSize) yield decodeSample()
      }
    }
  }

  if (!decoder && sample.length > 0) yield decodeSample()
  if (decoder) yield decoder.decode()
}

/** @param {number} byte */
const isASCII = (byte) => byte < 0x80

/**
 * The chunks of a stream, which not every browser can iterate.
 * @param {ReadableStream<Uint8Array>} source
 */
export async function* chunksOf(source) {
  const reader = source.getReader()
  try {
    while (true) {
      const { done, value } = await reader.read()
      if (done) return
      yield value
    }
  } finally {
    await reader.cancel().catch(() => {})
  }
}

/**
 * The first 64 KiB of a file.
 * @param {ReadableStream<Uint8Array>} source
 * @param {Parameters<typeof decode>[1]} [choose]
 */
export async function headOf(source, choose) {
  let bytes = new Uint8Array(0)
  let text = ''
  for await (const chunk of chunksOf(source)) {
    bytes = concat(bytes, chunk.subarray(0, sampleSize - bytes.length))
    if (bytes.length === sampleSize) break
  }

  for await (const piece of decode([bytes], choose)) text += piece
  return { bytes, text }
}
