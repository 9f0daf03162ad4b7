// Reads a JSON array piece by piece, so that a long history neither fills the memory nor blocks the page.
import { limits, refusal } from './refusals.js'

/**
 * @typedef {object} Parsed
 * @property {unknown[]} elements those that are complete
 * @property {string} rest the unparsed text, which begins between two elements
 * @property {boolean} inArray whether that text is inside the array
 */

/**
 * @param {string} text
 * @returns {any} undefined if it is no JSON
 */
function parse(text) {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/**
 * The fast path: parses everything up to the last "}," in one call. If that cut is inside an element or a string,
 * parsing fails, and the result is undefined.
 * @param {string} rest
 * @param {string} text
 * @returns {Parsed | undefined}
 */
function parseAtOnce(rest, text) {
  const cut = text.lastIndexOf('},')
  if (cut < 0) return undefined
  const elements = parse(`[${rest}${text.slice(0, cut + 1)}]`)
  return elements ? { elements, rest: text.slice(cut + 2), inArray: true } : undefined
}

/**
 * Finds the ends of the elements, in one array or in several in a row.
 * @param {string} text
 * @param {boolean} inArray
 * @returns {Parsed}
 */
function parseOneByOne(text, inArray) {
  const elements = []
  let depth = inArray ? 1 : 0
  let inString = false
  let from = 0

  for (let i = 0; i < text.length; i++) {
    const char = text[i]
    if (inString) {
      if (char === '"') {
        inString = false
      } else if (char === '\\') {
        i++ // skip the escaped character
      }
    } else if (depth === 0) {
      // Outside an array, only white space is allowed.
      if (char === '[') {
        depth = 1
      } else if (char > ' ') {
        throw refusal('damaged')
      }
      from = i + 1
    } else if (char === '"') {
      inString = true
    } else if (char === '[' || char === '{') {
      depth++
    } else if (char === ']' || char === '}' || char === ',') {
      const endsElement = depth === 1
      if (char !== ',') depth--
      if (!endsElement) continue

      const element = text.slice(from, i)
      if (/\S/.test(element)) elements.push(parse(element))
      from = i + 1
    }
  }

  return { elements, rest: text.slice(from), inArray: depth > 0 }
}

/**
 * Yields the elements of the array, some at a time. One that is no JSON comes as undefined.
 * @param {AsyncIterable<string>} texts
 */
export async function* elementsOf(texts) {
  /** @type {Parsed} */
  let parsed = { elements: [], rest: '', inArray: false }
  for await (const text of texts) {
    const fast = parsed.inArray ? parseAtOnce(parsed.rest, text) : undefined
    parsed = fast ?? parseOneByOne(parsed.rest + text, parsed.inArray)
    if (parsed.rest.length > limits.length) throw refusal('too_long')
    yield parsed.elements
  }

  parsed = parseOneByOne(parsed.rest, parsed.inArray)
  if (parsed.inArray) throw refusal('damaged')
  yield parsed.elements
}
