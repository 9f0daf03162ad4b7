// Shared steps of the journeys: moving through the wallet, and creating, unlocking and recovering a passport.
import { checkScreen, markSecret, until } from '../lib/index.mjs'
import { msg, msgFirst } from '../lib/texts.mjs'

/** @import { Phone } from '../lib/phone.mjs' */

/** @typedef {{id: string, words: string[]}} Sheet a recovery sheet: the passport's identifier and 24 secret words */

/** @type {(phone: Phone, name: string) => Promise<void>} */
export const press = (phone, name) => phone.page.getByRole('button', { name, exact: true }).click()

/**
 * Presses a button of the open dialog.
 * @type {(phone: Phone, name: string) => Promise<void>}
 */
export const answerDialog = (phone, name) =>
  phone.page.getByRole('dialog').getByRole('button', { name, exact: true }).click()

/** @type {(phone: Phone, name: string | RegExp) => Promise<void>} */
export const followLink = (phone, name) => phone.page.getByRole('link', { name }).click()

/**
 * Waits for the screen with exactly this title.
 * @type {(phone: Phone, name: string | RegExp) => Promise<void>}
 */
export const waitForScreen = (phone, name) =>
  phone.page.locator('main:not([inert])').getByRole('heading', { level: 1, name, exact: true }).waitFor()

/**
 * Waits for an error.
 * @type {(phone: Phone, text: string | RegExp) => Promise<void>}
 */
export const waitForError = (phone, text) => phone.page.getByRole('alert').filter({ hasText: text }).waitFor()

/**
 * Waits until a screen is shown to a person who is signed in.
 * @param {Phone} phone
 */
export async function waitForSignIn(phone) {
  await phone.page.getByRole('button', { name: msg('lock') }).waitFor()
  await phone.page.locator('main:not([inert]) h1').waitFor()
}

/**
 * Goes to a route without loading the page again.
 * @type {(phone: Phone, hash: string, title: string | RegExp) => Promise<void>}
 */
export async function visit(phone, hash, title) {
  await phone.page.evaluate((to) => {
    location.hash = to
  }, hash)
  await waitForScreen(phone, title)
}

/**
 * Closes another tab, and waits until its task has lost its lock. Chromium frees that later.
 * @type {(phone: Phone, tab: import('playwright-core').Page) => Promise<void>}
 */
export async function closeTab(phone, tab) {
  await tab.close()
  await until('the lock of the closed tab to end', () =>
    phone.page.evaluate(async () => {
      const { held } = await navigator.locks.query()
      return !held.some(({ name }) => name.includes('/task/'))
    }),
  )
}

/** @type {WeakMap<Phone, Sheet>} */
const lastRead = new WeakMap()

/**
 * Reads the sheet that is shown.
 * @type {(phone: Phone) => Promise<Sheet>}
 */
export async function readSheet(phone) {
  await waitForScreen(phone, msg('begin.sheet'))
  const lines = await phone.page.locator('.sheet li').allInnerTexts()
  const words = lines.map((line) => line.split(' ')[1])
  markSecret(words.join(' '), words.slice(0, 4).join(' '))

  const sheet = { id: await phone.page.locator('.sheet .code').innerText(), words }
  lastRead.set(phone, sheet)
  return sheet
}

/**
 * Returns what a field of the sheet's check asks for.
 * @param {Sheet} sheet
 * @param {string} name of the field: w7 for the seventh word, or g2 for the third group of the identifier
 */
export function sheetAnswer({ id, words }, name) {
  if (name === 'tail') return id.slice(-6) // in the wallet of an earlier release

  if (name === 'id') return id
  if (name === 'words') return words.join(' ')

  const number = Number(name.slice(1))
  if (name.startsWith('w')) return words[number - 1]
  const start = 'did:dcann:xz:'.length + 4 * number
  return id.slice(start, start + 4)
}

/**
 * Passes the check of the recovery sheet. `id` defaults to that of the sheet that was read last.
 * @type {(phone: Phone, words: string[], id?: string) => Promise<void>}
 */
export async function confirmSheet(phone, words, id = lastRead.get(phone)?.id ?? '') {
  await waitForScreen(phone, msg('begin.words'))
  for (const input of await phone.page.getByRole('textbox').all()) {
    const name = await input.getAttribute('name')
    await input.fill(sheetAnswer({ id, words }, name ?? ''))
  }

  await press(phone, msg('continue'))
}

/**
 * Waits for a locked wallet. At a company's request, it opens the <details> that hide the link "Get a passport".
 * @param {Phone} phone
 */
export const expandOtherOptions = (phone) =>
  phone.page
    .locator('main:not([inert]) a[href="#/begin"]')
    .first()
    .evaluate((link) => {
      let folded = link.closest('details:not([open])')
      while (folded) {
        folded.open = true
        folded = link.closest('details:not([open])')
      }
    })

/**
 * Gets a passport with its sheet. The wallet is opened unless the phone shows it already, as after a company's link.
 * @param {Phone} phone
 * @param {{country?: string, vault?: string, prf?: boolean, checked?: boolean}} [options] `prf` must match the option
 *   of newPhone; `checked` checks the accessibility of each screen
 */
export async function createPassport(phone, { country = 'xz', vault = 'Vault One', prf = true, checked = false } = {}) {
  const maybeCheck = async (name) => {
    if (checked) await checkScreen(phone.page, name)
  }

  if (!phone.page.url().includes('dcann-wallet')) await phone.open()
  await expandOtherOptions(phone)
  await maybeCheck('welcome')
  await followLink(phone, msg('welcome.begin'))
  await phone.page.getByLabel(msgFirst('country.test', { code: country.toUpperCase() })).check()
  await maybeCheck('begin-country')
  await press(phone, msg('continue'))

  const sheet = await readSheet(phone)
  await maybeCheck('begin-sheet')
  await press(phone, msg('begin.sheet.done'))
  await maybeCheck('begin-words')
  await confirmSheet(phone, sheet.words)

  await waitForScreen(phone, msg('passkey.title'))
  await maybeCheck('begin-passkey')
  await press(phone, msg('passkey.create'))
  if (!prf) await answerDialog(phone, msg('passkey.inBrowser.yes'))

  await phone.page.getByLabel(vault).check()
  await maybeCheck('begin-vault')
  await press(phone, msg('firstVault.done'))
  await phone.page.getByRole('heading', { name: msg('firstVault.title') }).waitFor({ state: 'detached' })
  await waitForSignIn(phone)
  return sheet
}

/**
 * Opens the passport with the passkey, from the first screen.
 * @param {Phone} phone
 */
export async function unlockWallet(phone) {
  await press(phone, msg('welcome.open'))
  await waitForSignIn(phone)
}

/**
 * Loads the wallet anew, and unlocks it.
 * @type {(phone: Phone, hash?: string) => Promise<void>}
 */
export async function reopen(phone, hash) {
  await phone.page.goto('about:blank')
  await phone.open(hash)
  await unlockWallet(phone)
}

/**
 * Types a sheet into the screen that asks for it.
 * @type {(phone: Phone, sheet: Sheet) => Promise<void>}
 */
export async function typeSheet(phone, { id, words }) {
  await phone.page.getByLabel(msg('sheet.number')).fill(id)
  await phone.page.getByLabel(msg('recover.words')).fill(words.join(' '))
  await press(phone, msg('continue'))
}

/**
 * Answers the review of recent changes: all were the holder's.
 * @param {Phone} phone
 */
export async function keepAllChanges(phone) {
  await phone.page.getByLabel(msg('recover.changes.none')).check()
  await press(phone, msg('continue'))
}
