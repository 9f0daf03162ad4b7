// Turns the bytes of a file into text, and finds their encoding.
import { concat } from '../bytes.js'

/** @typedef {AsyncIterable<Uint8Array> | Iterable<Uint8Array>} Chunks */

const sampleSize = 1 << 16

/** The non-ASCII letters of Western and Central European languages, one string for each language. */
const western = ['äöüß', 'àâçéèêëîïôùûüœ', 'áéíóúñü¿¡ºª', 'áàâãçéêíóôõúºª', 'àèéìòù', 'åäöæøé', 'áðéíóúýþæö']
const central = ['áčďéěíňóřšťúůýž', 'áäčďéíĺľňóôŕšťúýž', 'ąćęłńóśźż', 'áéíóöőúüű', 'ăâîşţ', 'čćđšž']

/** Encodings of one byte, with the letters of their languages. On a tie the first wins. */
const alphabets = { 'windows-1252': western, 'windows-1250': central, macintosh: western }

// Without stream, some releases of Node.js decode Windows-1252 as Latin-1, and lose the euro sign.
const streaming = { stream: true }

/**
 * The encoding that the first bytes of a file state, by a byte order mark or by the zeros of UTF-16.
 * @param {Uint8Array} bytes
 */
function statedEncoding(bytes) {
  if (bytes[0] === 0xef && bytes[1] === 0xbb) return 'utf-8'
  if ((bytes[0] === 0xff && bytes[1] === 0xfe) || (bytes[0] && bytes[1] === 0 && bytes[3] === 0)) return 'utf-16le'
  if ((bytes[0] === 0xfe && bytes[1] === 0xff) || (bytes[1] && bytes[0] === 0 && bytes[2] === 0)) return 'utf-16be'
}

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

const symbols = /[€£¥¢§©®™°²³½×·•«»–—‘’´“”„…№\xa0\xad]/g
const cyrillic = /^[а-яёіїєґўјљњћђџ]+$/

/**
 * What other scripts give when they are read in these encodings.
 * @type {Record<string, RegExp>}
 */
const misspelt = {
  'windows-1251': /^[ьъы]|щ[^аеёиіоуьнярт]|[бвгджзклмнпрстфхцчшщ]й|[аеиоуыэюя][ьъы]|[бвгджзклмнпрстфхцчшщ]{5}/,
  'windows-1252': /^ð|.þ|..ý$/,
}

/**
 * Whether some language that is written in this encoding could have the word.
 * @param {string} word
 * @param {string} encoding
 */
function isPlausible(word, encoding) {
  // A capital with an accent, or a symbol, in the middle of a word.
  if (/\p{Ll}(?![A-Z])\p{Lu}|\p{L}[„”™£¥¢§³]\p{L}/u.test(word)) return false

  const letters = word.replace(symbols, '').toLowerCase()
  const special = [...letters.replace(/[a-z]/g, '')]
  if (special.length === 0) return true
  if (misspelt[encoding]?.test(letters)) return false
  if (encoding === 'windows-1251') return cyrillic.test(letters)

  const languages = encoding === 'windows-1250' ? central : western
  return languages.some((alphabet) => special.every((letter) => alphabet.includes(letter)))
}

/**
 * Returns an example if more than a fifth of the non-ASCII words of a sample look wrong in an encoding of one byte.
 * @param {string} sample
 * @param {string} encoding
 */
function implausibleWord(sample, encoding) {
  const words = [...new Set(sample.match(/[a-zA-Z\x80-\uffff]+/g))].filter((word) => /[^a-zA-Z]/.test(word))
  const wrong = words.filter((word) => !isPlausible(word, encoding))
  return wrong.length * 5 > words.length ? wrong[0] : undefined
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
 * Yields the text of a file in pieces of about 64 KiB. Unless the file states its encoding, that is guessed from a
 * sample that begins at the first non-ASCII byte.
 * @param {Chunks} chunks
 * @param {(word: string) => void} [onMisfit] gets an example if even the likeliest encoding fits badly
 */
export async function* decode(chunks, onMisfit) {
  const ascii = new TextDecoder()
  /** @type {TextDecoder | undefined} */
  let decoder
  let buffer = new Uint8Array(0)
  let isFileStart = true

  /**
   * Fixes the encoding, and decodes the buffer.
   * @param {string} encoding
   */
  const startDecoding = (encoding) => {
    decoder = new TextDecoder(encoding)
    return decoder.decode(buffer, streaming)
  }

  /**
   * Decodes the buffer's leading ASCII, and also the rest if that is enough to choose the encoding.
   * @param {boolean} isLast
   */
  const decodeBuffer = (isLast) => {
    const encoding = isFileStart ? statedEncoding(buffer) : undefined
    isFileStart = false
    const end = encoding ? 0 : buffer.findIndex((byte) => byte > 0x7f)
    const text = ascii.decode(end < 0 ? buffer : buffer.subarray(0, end))
    buffer = buffer.subarray(text.length)

    const hasSample = buffer.length >= (isLast ? 1 : sampleSize)
    if (!hasSample) return encoding ? text + startDecoding(encoding) : text

    const chosenEncoding = encoding ?? guessEncoding(buffer)
    const sample = text + startDecoding(chosenEncoding)
    if (onMisfit && !chosenEncoding.startsWith('utf')) {
      const word = implausibleWord(sample, chosenEncoding)
      if (word) onMisfit(word)
    }
    return sample
  }

  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += sampleSize) {
      const piece = chunk.subarray(at, at + sampleSize)
      if (decoder) {
        yield decoder.decode(piece, streaming)
      } else {
        buffer = concat(buffer, piece)
        if (buffer.length >= sampleSize) yield decodeBuffer(false)
      }
    }
  }

  yield decoder ? decoder.decode() : decodeBuffer(true)
}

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
 */
export async function headOf(source) {
  let bytes = new Uint8Array(0)
  let text = ''
  for await (const chunk of chunksOf(source)) {
    bytes = concat(bytes, chunk.subarray(0, sampleSize - bytes.length))
    if (bytes.length === sampleSize) break
  }

  for await (const piece of decode([bytes])) text += piece
  return { bytes, text }
}
