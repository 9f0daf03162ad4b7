// Reads a JSON array piece by piece, so that a long history neither fills the memory nor blocks the page.
import { limits, refusal } from './refusals.js'

const quote = 34, comma = 44, backslash = 92, openArray = 91, closeArray = 93, openObject = 123, closeObject = 125

/** Finds the commas between the elements of the outer array, or of several arrays in a row. */
class Scanner {
  depth = 0
  #inString = false
  #skip = 0 // 1 if the last piece has ended in a backslash

  /** Returns the places in text of the outer array's brackets and commas. @param {string} text */
  marks(text) {
    const marks = []
    let { depth } = this, inString = this.#inString, i = this.#skip
    for (; i < text.length; i++) {
      const c = text.charCodeAt(i)
      if (inString) {
        if (c === quote) inString = false
        else if (c === backslash) i++
      } else if (c <= 32) continue
      else if (depth === 0 && c !== openArray) throw refusal('damaged')
      else if (c === quote) inString = true
      else if (c === openArray || c === openObject) {
        if (++depth > limits.depth) throw refusal('too_deep')
        if (depth === 1) marks.push(i)
      } else if (c === closeArray || c === closeObject ? --depth === 0 : c === comma && depth === 1) marks.push(i)
    }
    this.depth = depth
    this.#inString = inString
    this.#skip = i - text.length
    return marks
  }
}

/** @param {string} text @returns {unknown} undefined if it is no JSON */
function parse(text) {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/** Yields the elements of the array, some at a time. One that is no JSON comes as undefined. @param {AsyncIterable<string>} texts */
export async function* elementsOf(texts) {
  const scanner = new Scanner()
  let rest = ''
  for await (const text of texts) {
    const elements = []
    let from = 0
    for (const mark of scanner.marks(text)) {
      const element = rest + text.slice(from, mark)
      if (/\S/.test(element)) elements.push(parse(element))
      rest = ''
      from = mark + 1
    }
    rest += text.slice(from)
    if (rest.length > limits.length) throw refusal('too_long')
    yield elements
  }
  if (scanner.depth > 0) throw refusal('damaged')
}
