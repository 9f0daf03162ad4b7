// A recovery sheet as she gives it: typed, pasted, saved or photographed, and perhaps with a mistake in its number.
import {
  SheetError, isIdentifier, maxSheet, nearIdentifiers, parseSheet, sheetKey,
} from '../../../../../registry/client/js/index.js'
import { readPassport, refused } from './passport.js'
import { Problem } from './problem.js'

/** @import { Sheet } from '../../../../../registry/client/js/index.js' */
/** @import { Host } from './host.js' */

/**
 * She may have typed the number with spaces, or pasted the whole sheet into either field.
 * @param {string} id
 * @param {string} words
 */
export function typedSheet(id, words) {
  if (/did:/i.test(words)) return words
  if (/dcann-recovery/i.test(id) || id.length > 200) return `${id}\n${words}`
  const number = id.toLowerCase().replace(/^\W+|\W+$|\s/g, '').replace(/[^a-z0-9:]/g, '9')
    .replace(/^.{0,11}?(?=[a-z]{2}:bciq)/, 'did:dcann:')
  if (number && !number.startsWith('did:')) throw new Problem('error.sheet.identifier')
  return `${number}\n${words}`
}

/**
 * The content of a file, or of the QR code in a picture.
 * @param {Blob} file
 * @returns {Promise<string | Uint8Array>}
 */
export async function savedSheet(file) {
  if (!file.type.startsWith('image/')) return new Uint8Array(await file.slice(0, maxSheet + 1).arrayBuffer())
  const Detector = /** @type {any} */ (globalThis).BarcodeDetector
  if (!(await Detector?.getSupportedFormats())?.includes('qr_code')) throw new Problem('error.sheet.noScanner')
  /** @type {{ rawValue: string }[]} */
  const codes = await createImageBitmap(file).then((picture) => new Detector({ formats: ['qr_code'] }).detect(picture))
    .catch(() => [])
  const code = codes.find(({ rawValue }) => rawValue.startsWith('dcann-recovery-'))
  if (!code) throw new Problem('error.sheet.noCode')
  return code.rawValue
}

/**
 * As parseSheet, but it also finds the number and the 24 numbered words amid other text. That is how a sheet comes out of
 * a PDF, a mail or an editor of rich text.
 * @param {string | Uint8Array} source
 * @param {string[]} list
 * @returns {Sheet}
 */
export function readSheet(source, list) {
  try {
    return parseSheet(source, list, { mistyped: true })
  } catch (error) {
    if (!(error instanceof SheetError) || error.fault === 'version') throw error
    const text = (typeof source === 'string' ? source : new TextDecoder().decode(source)).replaceAll('\0', '').toLowerCase()
    const id = /did:dcann:[a-z]{2}:[a-z0-9]{56}/.exec(text.replace(/\s/g, ''))?.[0]
    const words = Array(24).fill('')
    for (const [, place, word] of text.matchAll(/(?<![\d:])(\d\d?)[.)]?\s+([a-z]+)/g))
      if (list.includes(word) && words[Number(place) - 1] === '') words[Number(place) - 1] = word
    if (!id || words.includes('')) throw error
    return { id, words }
  }
}

/**
 * The passport of a sheet, and the sheet's key. If the number names no passport, it tries those with one mistake, and takes
 * one only if the words are its key.
 * @param {Host} host
 * @param {Sheet} sheet
 */
export async function passportOf(host, sheet) {
  const list = await host.words()
  const open = async (/** @type {string} */ id) => {
    const passport = await readPassport(host, id)
    return { passport, key: await sheetKey(sheet, passport.changes.flatMap((change) => change.record.rotation), list) }
  }
  let failure = new Problem('error.sheet.identifier')
  try {
    if (isIdentifier(sheet.id)) return await open(sheet.id)
  } catch (error) {
    if (error instanceof Problem && ['error.country', 'error.testOnly'].includes(error.key)) failure = error
    else if (!refused(error, 'not-found')) throw error
  }
  for (const id of await existing(host, nearIdentifiers(sheet.id))) {
    const found = await open(id).catch((error) => (error instanceof SheetError ? undefined : Promise.reject(error)))
    if (found) return found
  }
  throw failure
}

/**
 * The first few of these identifiers that their countries know. Each country gets one request.
 * @param {Host} host
 * @param {string[]} ids
 */
async function existing(host, ids) {
  const asked = await Promise.allSettled(host.countries.map(async ({ code }) => {
    const here = ids.filter((id) => id.split(':')[2] === code)
    const lines = here.length > 0 ? await host.registry(code).records(here, { signal: AbortSignal.timeout(20_000) }) : []
    return here.filter((_, i) => [200, 410, 421].includes(lines[i]?.status)).slice(0, 2) // found, erased or moved
  }))
  const found = asked.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []))
  const failed = asked.find((answer) => answer.status === 'rejected')
  if (found.length === 0 && failed) throw failed.reason
  return found
}
