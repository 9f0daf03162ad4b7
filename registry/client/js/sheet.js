// Writes and reads the recovery sheet: a passport's identifier, and its recovery key as 24 words
// (apps/FORMAT.md, "The recovery sheet"). The caller passes the English word list of BIP-39.
import { sha256, toBytes, toNumber } from './bytes.js'
import { isIdentifier } from './device.js'
import { fromCryptoKeys } from './keys.js'
import { qrCode } from './qr.js'
import { pairOf } from './seed.js'

/** @import { Key } from './index.js' */

/** @typedef {{ id: string, words: string[] }} Sheet */

const versionPrefix = 'dcann-recovery-'
const wordCount = 24
const binarySignatures = ['%PDF', 'PK\x03\x04', '{\\rtf', '\x89PNG', '\xff\xd8\xff']

// The version line, an identifier, a label, a word, or the number of a word.
const tokenPattern = /dcann-recovery-\w*|did:[a-z0-9:]*|[a-z]+:|[a-z]+|[0-9]+/g

// A whole identifier that may have white space in it: a wallet shows it in groups of four.
const spacedIdentifier = /did:\s*dcann:\s*[a-z]{2}:(?:\s*[a-z2-7]){56}\b/g

/** The longest sheet that is read, in bytes. */
export const maxSheet = 64 << 10

const faults = {
  'too-large': 'the sheet is larger than 64 KiB',
  'not-text': 'the sheet is not plain text: type its identifier and its words',
  version: 'the sheet is of a later release',
  identifier: 'the identifier on the sheet is mistyped',
  'no-identifier': 'the sheet has no identifier',
  surplus: 'the sheet has a word too many',
  unknown: 'a word is not one that a sheet can have',
  missing: 'a word is missing',
  swapped: 'a word and the next are swapped',
  wrong: 'a word is wrong',
  several: 'more than one word is wrong, or their order is',
  other: 'the words are those of another passport',
}

/** What is wrong with a sheet. It gives a word's position, but never the secret word itself. */
export class SheetError extends Error {
  /**
   * @param {keyof typeof faults} fault
   * @param {number} [place] from 1 on
   */
  constructor(fault, place) {
    super(faults[fault] + (place === undefined ? '' : `: number ${place}`))
    this.name = 'SheetError'
    this.fault = fault
    this.place = place
  }
}

/** @type {(seed: Uint8Array) => Promise<Key>} */
const keyOf = async (seed) => /** @type {Key} */ (await fromCryptoKeys(await pairOf(seed)))

/**
 * A recovery key and its words.
 * @param {string[]} wordList
 * @param {Uint8Array} [seed]
 */
export async function newRecoveryKey(wordList, seed = crypto.getRandomValues(new Uint8Array(32))) {
  const [checksum] = await sha256(seed)
  let bits = (toNumber(seed) << 8n) | BigInt(checksum)

  // Each word stands for 11 bits.
  const words = []
  while (words.length < wordCount) {
    words.unshift(wordList[Number(bits & 2047n)])
    bits >>= 11n
  }
  return { key: await keyOf(seed), words }
}

/**
 * The sheet in one line, as its QR code has it.
 * @param {Sheet} sheet
 */
export const sheetLine = ({ id, words }) => `${versionPrefix}1 ${id} ${words.join(' ')}`

const terminalNotes = [
  'The recovery sheet of your data passport. Keep it on paper, in a safe place.',
  'Whoever has it can take your passport. Nobody can give it back to you.',
  'If your device is lost or stolen, type at once:  dcann wallet recover',
]

/**
 * The sheet as a text file.
 * @param {Sheet} sheet
 * @param {string[]} [notes] paragraphs for its holder, which programs skip. By default, those of the command line
 */
export function sheetText(sheet, notes = terminalNotes) {
  const wrapped = notes.flatMap((note) => note.match(/\S.{0,76}(?=\s|$)|\S+/g) ?? [])
  const comments = wrapped.map((line) => `# ${line}\n`).join('')
  let text = `${versionPrefix}1\n${comments}\n${sheet.id}\n\n`

  for (const [i, word] of sheet.words.entries()) {
    const number = String(i + 1).padStart(2)
    const endsRow = i % 4 === 3
    text += endsRow ? `${number} ${word}\n` : `${number} ${word.padEnd(12)}`
  }
  return text + drawCode(qrCode(sheetLine(sheet)))
}

/**
 * A QR code as text, with two rows in each line.
 * @param {boolean[][]} code
 */
function drawCode(code) {
  const margin = 4
  let text = ''
  for (let y = -margin; y < code.length + margin; y += 2) {
    let line = ' '.repeat(margin)
    for (let x = 0; x < code.length; x++) {
      const upper = code[y]?.[x] ? 1 : 0
      const lower = code[y + 1]?.[x] ? 2 : 0
      line += ' ▀▄█'[upper + lower]
    }
    text += line.trimEnd() + '\n'
  }
  return text
}

/**
 * Reads a sheet as it was saved, typed or scanned. sheetKey checks that the words belong together.
 * @param {string | Uint8Array} source
 * @param {string[]} wordList
 * @param {{ mistyped?: boolean }} [options] with mistyped, the identifier may be malformed: see nearIdentifiers
 * @returns {Sheet}
 */
export function parseSheet(source, wordList, { mistyped } = {}) {
  if (source.length > maxSheet) throw new SheetError('too-large')
  const text = typeof source === 'string' ? source : Array.from(source, (byte) => String.fromCharCode(byte)).join('')
  if (binarySignatures.some((start) => text.startsWith(start))) throw new SheetError('not-text')

  const ascii = text.replaceAll('\0', '').replace(/[\x80-\uffff]/g, ' ') // also from UTF-16
  const withoutNotes = ascii.replace(/#[^\r\n]*/g, '').toLowerCase()
  const plain = withoutNotes.replace(spacedIdentifier, (id) => id.replace(/\s/g, ''))

  const words = Array(wordCount).fill('')
  let id = ''
  let wordNumber = 1
  for (const [token] of plain.matchAll(tokenPattern)) {
    if (token.startsWith(versionPrefix)) {
      if (token !== versionPrefix + '1') throw new SheetError('version')
    } else if (token.startsWith('did:')) {
      const mayBeRepaired = mistyped && !token.endsWith(':') // else its groups would be read as words
      if (!mayBeRepaired && !isIdentifier(token)) throw new SheetError('identifier')
      id = token
    } else if (/^\d/.test(token)) {
      wordNumber = Number(token)
    } else if (!token.endsWith(':')) {
      if (words[wordNumber - 1] !== '') throw new SheetError('surplus', wordNumber)
      words[wordNumber - 1] = listedWord(token, wordList)
      if (!words[wordNumber - 1]) throw new SheetError('unknown', wordNumber)
      wordNumber++
    }
  }

  if (!id) throw new SheetError('no-identifier')
  if (words.includes('')) throw new SheetError('missing', words.indexOf('') + 1)
  return { id, words }
}

/**
 * The identifiers that differ from a typed one by one wrong, missing or surplus character, or by two that are swapped:
 * at most 1,800. The digits 0, 1 and 8, which no identifier has, are first read as o, l and b.
 * @param {string} typed in lower case
 */
export function nearIdentifiers(typed) {
  if (typed.length > 70) return []
  const text = typed.replaceAll('0', 'o').replaceAll('1', 'l').replaceAll('8', 'b')

  /** @type {Set<string>} */
  const near = new Set()
  for (const [i, current] of [...text, ''].entries()) {
    const before = text.slice(0, i)
    const after = text.slice(i + 1)
    near.add(before + after) // surplus
    near.add(before + after.slice(0, 1) + current + after.slice(1)) // swapped
    for (const other of 'abcdefghijklmnopqrstuvwxyz234567:') {
      near.add(before + other + after) // wrong
      near.add(before + other + current + after) // missing
    }
  }
  return [...near].filter((id) => id !== typed && isIdentifier(id))
}

/**
 * The word of the list that was typed, or undefined. Its first four letters are enough.
 * @param {string} typed in lower case
 * @param {string[]} wordList
 */
export const listedWord = (typed, wordList) =>
  wordList.find((word) => word === typed || (typed.length >= 4 && word.startsWith(typed)))

/**
 * The key of some words, if their checksum fits.
 * @param {number[]} indexes in the word list
 */
async function keyOfWords(indexes) {
  const bits = indexes.reduce((bits, index) => (bits << 11n) | BigInt(index), 0n)
  const bytes = toBytes(bits, 33)
  const seed = bytes.slice(0, 32)
  const [checksum] = await sha256(seed)
  return checksum === bytes[32] ? keyOf(seed) : undefined
}

/**
 * The key of a sheet, which must be among the passport's. If it is not, all other words are tried in each place, to
 * name the wrong one.
 * @param {Sheet} sheet
 * @param {string[]} rotationKeys the rotation keys of the passport's verified history
 * @param {string[]} wordList
 */
export async function sheetKey({ words }, rotationKeys, wordList) {
  /** @param {number[]} indexes */
  async function fits(indexes) {
    const key = await keyOfWords(indexes)
    return rotationKeys.includes(key?.multikey ?? '')
  }

  const typed = words.map((word) => wordList.indexOf(word))
  const key = await keyOfWords(typed)
  if (key && rotationKeys.includes(key.multikey)) return key

  for (let i = 1; i < wordCount; i++) {
    const swapped = typed.with(i - 1, typed[i]).with(i, typed[i - 1])
    if (await fits(swapped)) throw new SheetError('swapped', i)
  }
  for (let i = 0; i < wordCount; i++) {
    const results = await Promise.all(wordList.map((_, index) => fits(typed.with(i, index))))
    if (results.includes(true)) throw new SheetError('wrong', i + 1)
  }
  throw new SheetError(key ? 'other' : 'several')
}
