// The question for the encoding of a file that is not Unicode: which spelling of a few of its words is right.
import { oneLine } from './words.js'

/** @import { Doubt } from './index.js' */

/** What the holder can choose: the code pages of Windows with one byte for a letter, and Mac Roman. */
const encodings = [1252, 1250, 1251, 1253, 1254, 1255, 1256, 1257].map((page) => `windows-${page}`).concat('macintosh')

/**
 * An answer holds for the files of a layout that have the same guess. Another guess may mean another bank.
 * @param {string} guess
 */
const doubtId = (guess) => `encoding:${guess.replace('windows-', '')}`

/**
 * The holder's answer, or else the guess.
 * @param {string} guess
 * @param {Record<string, string>} [settled]
 */
export const encodingOf = (guess, settled) => encodings.find((name) => name === settled?.[doubtId(guess)]) ?? guess

/**
 * Builds the question. Of the encodings that spell the sample alike, it offers only one.
 * @param {Uint8Array} sample of the file
 * @param {string} guess
 * @param {Record<string, string>} [settled]
 * @returns {Doubt}
 */
export function encodingDoubt(sample, guess, settled) {
  const names = [...new Set([encodingOf(guess, settled), guess, ...encodings])]

  // With one character for each byte, a word has the same place in all texts. For `stream`, see text.js.
  const texts = names.map((name) =>
    new TextDecoder(name).decode(sample, { stream: true }).replace(/[\x80-\x9f]/g, '\ufffd'),
  )

  // A word is shown if it tells more encodings apart.
  let spellings = names.map(() => '')
  for (const { index, 0: word } of texts[0].matchAll(/[a-zA-Z]{0,12}[\x80-\uffff][a-zA-Z\x80-\uffff]{0,12}/g)) {
    const longer = spellings.map((words, i) => `${words} ${texts[i].slice(index, index + word.length)}`)
    if (new Set(longer).size > new Set(spellings).size) spellings = longer
  }

  const choices = names.filter((_, i) => spellings.indexOf(spellings[i]) === i)
  const samples = choices.map((name) => oneLine(spellings[names.indexOf(name)]))
  return { id: doubtId(guess), kind: 'encoding', row: 1, text: samples[0], choices, samples }
}
