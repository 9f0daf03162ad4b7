// Splits XML, and the SGML of OFX 1, into tags and texts, piece by piece. It does not match end tags, since OFX omits
// them.
import { limits, refusal } from './refusals.js'

/**
 * @typedef {{open: string, attributes: Record<string, string>, close?: undefined, text?: undefined}
 *   | {close: string, open?: undefined, text?: undefined} | {text: string, open?: undefined, close?: undefined}} Token
 *   One text may come as several tokens. An empty element comes as open and close.
 */

const predefined = new Map(Object.entries({ amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }))

/**
 * Resolves the five escapes of XML and numbers of characters. Any other entity stays as it is written.
 * @param {string} text
 */
const unescape = (text) =>
  text.replace(/&(?:([a-z]{2,4})|#(\d{1,7}|x[\da-fA-F]{1,6}));/g, (entity, name, number) => {
    if (name) return predefined.get(name) ?? entity
    const code = Number(`0${number}`) // "x41" becomes the hexadecimal 0x41
    return code <= 0x10ffff ? String.fromCodePoint(code) : entity
  })

/** What begins and ends the parts that are not tags. */
const sections = [
  { start: '<!--', end: '-->', isText: false },
  { start: '<![CDATA[', end: ']]>', isText: true },
  { start: '<?', end: '?>', isText: false },
]

// Neither pattern passes a "<", so no character is scanned for two tags.
const tag = /<(\/?)([\p{L}_][\p{L}\p{N}_.:-]*)((?:\s+[^\s<>="'/]+\s*=\s*(?:"[^"<]*"|'[^'<]*'))*)\s*(\/?)>/uy
const attribute = /\s([^\s=]+)\s*=\s*(?:"([^"]*)"|'([^']*)')/g

/** A streaming tokenizer. It keeps an incomplete token until the next piece of text arrives. */
export class Tokenizer {
  #rest = ''

  /**
   * Returns the tokens that text completes.
   * @param {string} text
   * @param {boolean} [isLast]
   */
  push(text, isLast = false) {
    const source = this.#rest + text
    /** @type {Token[]} */
    const tokens = []
    let at = 0

    while (at < source.length) {
      const next = readToken(source, at, isLast, tokens)
      if (next <= at) break
      at = next
    }

    this.#rest = source.slice(at)
    if (this.#rest.length > limits.length) throw refusal('too_long')
    if (isLast && this.#rest) throw refusal('damaged')
    return tokens
  }
}

/**
 * Reads one tag, section or text into `tokens`. Returns the index after it, or the same index if it is incomplete.
 * @param {string} source
 * @param {number} at
 * @param {boolean} isLast
 * @param {Token[]} tokens
 */
function readToken(source, at, isLast, tokens) {
  if (source[at + 1] === '!' || source[at + 1] === '?') {
    const section = sections.find(({ start }) => source.startsWith(start, at))
    if (section) {
      const from = at + section.start.length
      const end = source.indexOf(section.end, from)
      if (end < 0) return at
      if (section.isText) tokens.push({ text: source.slice(from, end) })
      return end + section.end.length
    }
    if (/^<!(DOCTYPE|ENTITY)/i.test(source.slice(at, at + 9))) throw refusal('doctype')
  }

  tag.lastIndex = at
  const match = tag.exec(source)
  if (match) {
    const [whole, closing, name, attributeText, selfClosing] = match
    if (!closing) tokens.push({ open: name, attributes: attributeText ? parseAttributes(attributeText) : {} })
    if (closing || selfClosing) tokens.push({ close: name })
    return at + whole.length
  }

  // A "<" that begins no tag is text: banks do not always escape it.
  let end = source.indexOf('<', at + 1)
  if (end < 0) end = isLast ? source.length : at
  if (end > at) tokens.push({ text: unescape(source.slice(at, end)) })
  return end
}

/**
 * @param {string} text such as ` a="1" b='2'`
 * @returns {Record<string, string>}
 */
function parseAttributes(text) {
  const pairs = []
  for (const [, name, doubleQuoted, singleQuoted] of text.matchAll(attribute)) {
    pairs.push([name, unescape(doubleQuoted ?? singleQuoted)])
  }
  return Object.fromEntries(pairs)
}

/**
 * Yields the tokens of a file, some at a time.
 * @param {AsyncIterable<string>} texts
 */
export async function* tokensOf(texts) {
  const tokenizer = new Tokenizer()
  for await (const text of texts) yield tokenizer.push(text)
  yield tokenizer.push('', true)
}
