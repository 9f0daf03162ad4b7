// A registry is restored from a backup, and loses a passport's finished move from xy to xz.
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { dcann, newPhone, test, testbed, until } from '../lib/index.mjs'
import { addFolder } from './steps-grants.mjs'
import { answerDialog, createPassport, press, reopen, waitForScreen } from './steps-passport.mjs'
import { backUp, restore } from './steps-restore.mjs'

/** @import { Phone } from '../lib/phone.mjs' */

/** @type {(id: string) => Promise<any>} */
async function resolveAsNewReader(id) {
  return JSON.parse(await dcann(`resolve -o json ${id}`, { wallet: crypto.randomUUID() }))
}

/** @param {Phone} phone */
async function finishMove(phone) {
  await waitForScreen(phone, 'Finish the move')
  await press(phone, 'Finish the move')
  await waitForScreen(phone, 'Safety')
}

/**
 * Moves a new passport, changes it, and restores a country to the time before the move.
 * @param {'xz' | 'xy'} country
 */
async function loseMove(country) {
  const phone = await newPhone()
  const { id } = await createPassport(phone, { country: 'xy' })
  await backUp(country)

  await reopen(phone, '#/move-country')
  await phone.page.getByLabel(/^Test country XZ/).check()
  await press(phone, 'Begin the move')
  await answerDialog(phone, 'Begin the move')
  await finishMove(phone)
  await addFolder(phone, 'Letters')

  const before = await resolveAsNewReader(id)
  await phone.page.goto('about:blank')
  await restore(country)
  return { phone, id, before }
}

/** @param {Phone} phone */
async function repair(phone) {
  await reopen(phone)
  await waitForScreen(phone, 'Repair your passport')
  await press(phone, 'Sign them again')
  await waitForScreen(phone, 'Your passport is complete')
}

test('she repeats a move that her old country has lost', async () => {
  const { phone, id, before } = await loseMove('xy')

  // Only a host that has forgotten the move asks the old country.
  await testbed.wallet.stop()
  rmSync(join(testbed.dir, 'host'), { recursive: true })
  await testbed.wallet.start()

  await repair(phone)
  await until('a new reader to find her in xz', async () => (await resolveAsNewReader(id)).head === before.head)
  await reopen(phone, '#/safety')
  await phone.page.getByText('Test country XZ', { exact: true }).waitFor()

  // The old country's log now has other entries than her history, so it could never take her back.
  await reopen(phone, '#/move-country')
  await phone.page.getByLabel(/^Test country XY/).check()
  await press(phone, 'Begin the move')
  await answerDialog(phone, 'Begin the move')
  await phone.page.getByText('That country cannot take your passport').waitFor()
  assert.equal((await resolveAsNewReader(id)).head, before.head)
})

test('she repeats an arrival that her new country has lost, and her later change', async () => {
  const { phone, id, before } = await loseMove('xz')
  await repair(phone)

  const after = await resolveAsNewReader(id)
  assert.deepEqual(after.record, before.record)
  assert.match(after.proof.origin, /^xz/)
})
