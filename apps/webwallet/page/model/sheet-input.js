// Reads a recovery sheet, which has a passport's identifier (its "number") and 24 words. The sheet may be typed,
// pasted, saved or photographed, and its identifier may have a typo.
import {
  SheetError,
  isIdentifier,
  maxSheet,
  nearIdentifiers,
  parseSheet,
  sheetKey,
} from '../../../../registry/client/js/index.js'
import { isRegistryError, readPassport } from './passport.js'
import { Problem } from './problem.js'

/** @import { Sheet } from '../../../../registry/client/js/index.js' */
/** @import { Host } from './host.js' */

const wordCount = 24
const maxTypedId = 200 // a longer text is taken for a whole sheet
const maxCandidates = 2 // for each country
const knownStatuses = [200, 410, 421] // found, erased, moved
const timeoutMs = 20_000

/**
 * Builds the text of a sheet from the two fields of the form. The identifier may contain spaces, and the whole sheet
 * may be pasted into either field.
 * @param {string} id
 * @param {string} words
 */
export function typedSheet(id, words) {
  if (/did:/i.test(words)) return words
  if (/dcann-recovery/i.test(id) || id.length > maxTypedId) return `${id}\n${words}`

  const number = id
    .toLowerCase()
    .replace(/^\W+|\W+$|\s/g, '') // surrounding punctuation, and spaces
    .replace(/[^a-z0-9:]/g, '9') // no identifier has a 9, so this is corrected later like any typo
    .replace(/^.{0,11}?(?=[a-z]{2}:bciq)/, 'did:dcann:') // a missing or mistyped prefix
  if (number && !number.startsWith('did:')) throw new Problem('error.sheet.identifier')
  return `${number}\n${words}`
}

/**
 * The content of a file, or of the QR code in a picture.
 * @param {Blob} file
 * @returns {Promise<string | Uint8Array>}
 */
export async function savedSheet(file) {
  if (!file.type.startsWith('image/')) {
    const buffer = await file.slice(0, maxSheet + 1).arrayBuffer()
    return new Uint8Array(buffer)
  }

  const Detector = /** @type {any} */ (globalThis).BarcodeDetector
  const formats = await Detector?.getSupportedFormats()
  if (!formats?.includes('qr_code')) throw new Problem('error.sheet.noScanner')

  /** @type {{ rawValue: string }[]} */
  const codes = await createImageBitmap(file)
    .then((picture) => new Detector({ formats: ['qr_code'] }).detect(picture))
    .catch(() => [])
  const code = codes.find(({ rawValue }) => rawValue.startsWith('dcann-recovery-'))
  if (!code) throw new Problem('error.sheet.noCode')
  return code.rawValue
}

/**
 * Like parseSheet, but it also finds the number and the 24 numbered words amid other text. That is how a sheet comes
 * out of a PDF, a mail or an editor of rich text.
 * @param {string | Uint8Array} source
 * @param {string[]} wordList
 * @returns {Sheet}
 */
export function readSheet(source, wordList) {
  try {
    return parseSheet(source, wordList, { mistyped: true })
  } catch (error) {
    if (!(error instanceof SheetError) || error.fault === 'version') throw error
    const sheet = findSheetInText(source, wordList)
    if (!sheet) throw error
    return sheet
  }
}

/**
 * Throws unless a handwritten copy, as it is typed for a recovery, is this sheet.
 * @param {Sheet} sheet
 * @param {{ id: string, words: string }} typed
 * @param {string[]} wordList
 */
export function checkCopy(sheet, typed, wordList) {
  const copy = readSheet(typedSheet(typed.id, typed.words), wordList)
  if (copy.id !== sheet.id) throw new Problem('error.sheet.group')

  const wrong = sheet.words.findIndex((word, i) => copy.words[i] !== word)
  if (wrong >= 0) throw new Problem('error.sheet.wrong', { place: wrong + 1 })
}

/**
 * Picks the identifier and the numbered words out of any text. Returns undefined unless all are there.
 * @param {string | Uint8Array} source
 * @param {string[]} wordList
 * @returns {Sheet | undefined}
 */
function findSheetInText(source, wordList) {
  const decoded = typeof source === 'string' ? source : new TextDecoder().decode(source)
  const text = decoded.replaceAll('\0', '').toLowerCase()
  const id = /did:dcann:[a-z]{2}:[a-z0-9]{56}/.exec(text.replace(/\s/g, ''))?.[0]

  const numberedWord = /(?<![\d:])(\d\d?)[.)]?\s+([a-z]+)/g // such as "7. apple"
  const words = Array(wordCount).fill('')
  for (const [, position, word] of text.matchAll(numberedWord)) {
    const index = Number(position) - 1
    if (wordList.includes(word) && words[index] === '') words[index] = word
  }

  if (!id || words.includes('')) return undefined
  return { id, words }
}

/**
 * Finds the passport of a sheet, and derives the sheet's key. If the identifier is unknown, it tries those that differ
 * by one typo, and accepts one only if the words match its key.
 * @param {Host} host
 * @param {Sheet} sheet
 */
export async function passportOf(host, sheet) {
  const wordList = await host.words()
  const open = async (/** @type {string} */ id) => {
    const passport = await readPassport(host, id)
    const rotationKeys = passport.changes.flatMap((change) => change.record.rotation)
    const key = await sheetKey(sheet, rotationKeys, wordList)
    return { passport, key }
  }

  let failure = new Problem('error.sheet.identifier')
  try {
    if (isIdentifier(sheet.id)) return await open(sheet.id)
  } catch (error) {
    if (error instanceof Problem && ['error.country', 'error.testOnly'].includes(error.key)) failure = error
    else if (!isRegistryError(error, 'not-found')) throw error
  }

  const candidates = await filterExisting(host, nearIdentifiers(sheet.id))
  for (const id of candidates) {
    try {
      return await open(id)
    } catch (error) {
      if (!(error instanceof SheetError)) throw error
    }
  }
  throw failure
}

/**
 * The first few of these identifiers that their countries know. Each country gets one request.
 * @param {Host} host
 * @param {string[]} ids
 */
async function filterExisting(host, ids) {
  const answers = await Promise.allSettled(
    host.countries.map(async ({ code }) => {
      const inCountry = ids.filter((id) => id.split(':')[2] === code)
      if (inCountry.length === 0) return []
      const lines = await host.registry(code).records(inCountry, { signal: AbortSignal.timeout(timeoutMs) })
      return inCountry.filter((_, i) => knownStatuses.includes(lines[i]?.status)).slice(0, maxCandidates)
    }),
  )

  const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []))
  const failed = answers.find((answer) => answer.status === 'rejected')
  if (found.length === 0 && failed) throw failed.reason
  return found
}
