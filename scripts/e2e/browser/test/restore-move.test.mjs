// A registry is restored from a backup, and loses a passport's finished move from xy to xz.
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { dcann, newPhone, test, testbed, until } from '../lib/index.mjs'
import { msg, msgFirst } from '../lib/texts.mjs'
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
  await waitForScreen(phone, msg('move.end'))
  await press(phone, msg('move.end'))
  await waitForScreen(phone, msg('tab.safety'))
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
  await phone.page.getByLabel(msgFirst('country.test', { code: 'XZ' })).check()
  await press(phone, msg('move.begin'))
  await answerDialog(phone, msg('move.begin'))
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
  await waitForScreen(phone, msg('repair.title'))
  await press(phone, msg('repair.sign'))
  await waitForScreen(phone, msg('repair.done'))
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
  await phone.page.getByText(msg('country.test', { code: 'XZ' }), { exact: true }).waitFor()

  // The old country's log now has other entries than her history, so it could never take her back.
  await reopen(phone, '#/move-country')
  await phone.page.getByLabel(msgFirst('country.test', { code: 'XY' })).check()
  await press(phone, msg('move.begin'))
  await answerDialog(phone, msg('move.begin'))
  await phone.page.getByText(msg('error.move.restored')).waitFor()
  assert.equal((await resolveAsNewReader(id)).head, before.head)
})

test('she repeats an arrival that her new country has lost, and her later change', async () => {
  const { phone, id, before } = await loseMove('xz')
  await repair(phone)

  const after = await resolveAsNewReader(id)
  assert.deepEqual(after.record, before.record)
  assert.match(after.proof.origin, /^xz/)
})
