// Shared steps of the journeys in which a holder replaces a recovery sheet.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fetchJSON } from '../lib/http.mjs'
import { markSecret, testbed } from '../lib/index.mjs'
import { msg } from '../lib/texts.mjs'
import { confirmSheet, press, readSheet, typeSheet, waitForScreen } from './steps-passport.mjs'

/** @import { Phone } from '../lib/phone.mjs' */
/** @import { Sheet } from './steps-passport.mjs' */

/** @type {(id: string) => Promise<any>} */
export const recordOf = (id) => fetchJSON(`${testbed.xz.url}/v1/records/${id}?consistency=linearizable`)

/**
 * Saves a sheet for the command line.
 * @type {(name: string, sheet: Sheet) => void}
 */
export const saveSheet = (name, { id, words }) => writeFileSync(join(testbed.dir, name), `${id}\n${words.join(' ')}\n`)

/**
 * Reads a sheet that the command line has written.
 * @type {(name: string) => Sheet}
 */
export function loadSheet(name) {
  const text = readFileSync(join(testbed.dir, name), 'utf8').replace(/#.*/g, '')
  const words = [...text.matchAll(/\s\d+ ([a-z]+)/g)].map((match) => match[1])
  markSecret(words.join(' '))
  return { id: /did:\S+/.exec(text)[0], words }
}

/**
 * Types a sheet, and keeps all recent changes if the wallet asks about them.
 * @param {Phone} phone
 * @param {Sheet} sheet
 * @param {string} title of the screen that follows
 */
export async function typeSheetAndKeepChanges(phone, sheet, title) {
  await typeSheet(phone, sheet)
  const keepAll = phone.page.getByLabel(msg('recover.changes.none'))
  await keepAll.or(phone.page.getByRole('heading', { name: title, exact: true })).waitFor()
  if (await keepAll.isVisible()) {
    await keepAll.check()
    await press(phone, msg('continue'))
  }
  await waitForScreen(phone, title)
}

/**
 * Reads the sheet that is shown, passes its spot check, and waits for the passkey's screen.
 * @param {Phone} phone
 */
export async function checkNewSheet(phone) {
  const sheet = await readSheet(phone)
  await press(phone, msg('begin.sheet.done'))
  await confirmSheet(phone, sheet.words)
  await waitForScreen(phone, msg('passkey.title'))
  return sheet
}

/**
 * Types the words of a new sheet that the holder has already.
 * @type {(phone: Phone, words: string[]) => Promise<void>}
 */
export async function typeNewSheet(phone, words) {
  await waitForScreen(phone, msg('replace.enter.title'))
  await phone.page.getByLabel(msg('recover.words')).fill(words.join(' '))
  await press(phone, msg('continue'))
}

/**
 * Creates the passkey of a replacement. It first deletes the earlier ones, because a virtual authenticator would pick
 * any of them when the wallet is unlocked.
 * @param {Phone} phone
 */
export async function createOnlyPasskey(phone) {
  await phone.cdp.send('WebAuthn.clearCredentials', { authenticatorId: phone.authenticatorId })
  await press(phone, msg('replace.confirm'))
}
