// The registry is restored from a backup, and loses changes of a passport.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fetchJSON } from '../lib/http.mjs'
import { checkScreen, dcann, newPhone, test, testbed, until } from '../lib/index.mjs'
import { msg, msgFirst } from '../lib/texts.mjs'
import { addFolder, openAsGrantee, revoke, upload, waitForText } from './steps-grants.mjs'
import { grantOne } from './steps-move.mjs'
import {
  answerDialog,
  createPassport,
  followLink,
  press,
  reopen,
  typeSheet,
  visit,
  waitForError,
  waitForScreen,
  waitForSignIn,
} from './steps-passport.mjs'
import { backUp, restore } from './steps-restore.mjs'
import {
  checkNewSheet,
  createOnlyPasskey,
  loadSheet,
  recordOf,
  saveSheet,
  typeNewSheet,
  typeSheetAndKeepChanges,
} from './steps-sheet.mjs'

/** @import { Phone } from '../lib/phone.mjs' */

/**
 * Returns a passport as the wallet's host reports it.
 * @param {string} id
 */
async function passportAtHost(id) {
  const host = testbed.wallet.url.replace('dcann-wallet.', '')
  return fetchJSON(`${host}/v1/records/${id}?consistency=linearizable`)
}

/** @type {(phone: Phone, sheet: import('./steps-passport.mjs').Sheet) => Promise<void>} */
async function addDevice(phone, sheet) {
  await phone.open('#/add-device')
  await typeSheetAndKeepChanges(phone, sheet, msg('passkey.title'))
  await press(phone, msg('passkey.create'))
  await waitForSignIn(phone)
}

test('she repairs her passport after a restore, and the stolen key stays out', async () => {
  const phone = await newPhone()
  const tablet = await newPhone()
  const secondPhone = await newPhone()
  const unlistedDevice = await newPhone()

  // Before the backup, the first passport has two grants and three devices: phone, tablet and laptop.
  const sheet = await createPassport(phone)
  await addFolder(phone, 'Purchases')

  const keptGrant = await grantOne(phone)
  const revokedGrant = await grantOne(phone)
  await addDevice(tablet, sheet)
  await tablet.page.goto('about:blank')
  writeFileSync(join(testbed.dir, 'repair.txt'), `${sheet.id}\n${sheet.words.join(' ')}\n`)
  await dcann('wallet recover --keep-keys --yes --undo none repair.txt', { wallet: 'stolen-laptop' })

  const secondSheet = await createPassport(secondPhone)
  await secondPhone.page.goto('about:blank')
  await backUp('xz')

  // The backup lacks the removal of the holder's stolen laptop, and a folder. Of a second passport, it lacks a device
  // and its folder.
  await visit(phone, '#/safety', msg('tab.safety'))
  await press(phone, msg('safety.mine'))
  await answerDialog(phone, msg('safety.mine'))
  await waitForText(phone, msg('safety.fine'))
  await phone.page
    .getByRole('button', { name: msgFirst('safety.remove.label') })
    .last()
    .click()
  await answerDialog(phone, msg('safety.remove'))
  await waitForScreen(phone, msg('review.none'))
  await addFolder(phone, 'Letters')
  await upload(phone, ['letter.txt', 'Dear Alice'])

  const beforeRestore = await passportAtHost(sheet.id)
  await addDevice(unlistedDevice, secondSheet)
  await Promise.all([
    addFolder(unlistedDevice, 'Notes', { vault: 'Vault One' }),
    answerDialog(unlistedDevice, msg('complete.yes')),
  ])
  await restore('xz')

  // The phone has seen the lost changes, and offers the repair. The tablet has not, and cannot repair.
  await until('the host to miss the changes', async () => (await passportAtHost(sheet.id)).lost)
  await reopen(phone)
  await waitForScreen(phone, msg('repair.title'))
  await waitForText(phone, msg('change.device.removed', { count: 1 }))
  await waitForText(phone, msg('change.strand.added', { vault: 'Vault One', names: 'Letters' }))
  assert.equal(await phone.page.getByText(msg('safety.news')).count(), 0)
  await checkScreen(phone.page, 'repair')

  await reopen(tablet)
  await waitForText(tablet, msg('repair.elsewhere'))
  await checkScreen(tablet.page, 'repair-elsewhere')
  await visit(tablet, '#/add-device', /./)
  await typeSheet(tablet, sheet)
  await waitForError(tablet, msg('error.repair.first'))

  // Revoking works before the repair.
  await visit(phone, `#/permissions/${revokedGrant}`, /Corner Shop/)
  await checkScreen(phone.page, 'repair-revoke')
  await revoke(phone)
  await waitForText(phone, msg('why.revoked'))
  await phone.page.getByRole('dialog').press('Escape') // the shop keeps its other permission

  // The restore has made the laptop's key valid again. The thief uses it to remove the holder's devices, with an
  // operation that has the sequence number of a lost change.
  await dcann('key new --out thief.pem')
  await dcann('passport rotate --yes --keep-keys --proof-wait 0 --rotation thief.pem', { wallet: 'stolen-laptop' })
  await followLink(phone, msg('banner.lost.link'))
  await waitForText(phone, msg('repair.theft'))
  await checkScreen(phone.page, 'repair-theft')
  await press(phone, msg('repair.sign'))
  await waitForScreen(phone, msg('repair.done'))
  await checkScreen(phone.page, 'repair-done')
  assert.deepEqual((await passportAtHost(sheet.id)).record, beforeRestore.record)

  await until('the vault to take the repair', () => openAsGrantee(keptGrant))
  await assert.rejects(openAsGrantee(revokedGrant), { reason: 'revoked' })
  await reopen(phone)
  await visit(phone, '#/data/letters', 'Letters')
  await waitForText(phone, 'letter.txt')

  // A device that the restored passport does not list begins with the sheet.
  await reopen(unlistedDevice)
  await waitForText(unlistedDevice, msg('repair.needsSheet'))
  await checkScreen(unlistedDevice.page, 'repair-sheet')
  await followLink(unlistedDevice, msg('repair.sheet'))
  await typeSheetAndKeepChanges(unlistedDevice, secondSheet, msg('passkey.title'))
  await press(unlistedDevice, msg('passkey.create'))
  await waitForText(unlistedDevice, msg('change.strand.added', { vault: 'Vault One', names: 'Notes' }))
  await press(unlistedDevice, msg('repair.sign'))
  await waitForScreen(unlistedDevice, msg('repair.done'))
  assert.equal((await passportAtHost(secondSheet.id)).record.rotation.length, 2)
})

test('a repair that undoes the change of a listed device asks whether it was a thief', async () => {
  const cases = []
  for (const author of ['thief', 'holder']) {
    const phone = await newPhone()
    const sheet = await createPassport(phone)
    const laptop = (/** @type {string} */ command) => dcann(command, { wallet: `laptop-${author}` })
    saveSheet(`laptop-${author}.txt`, sheet)
    await laptop(`wallet recover --keep-keys --yes --undo none laptop-${author}.txt`)
    await reopen(phone, '#/safety')
    await press(phone, msg('safety.mine'))
    await answerDialog(phone, msg('safety.mine'))
    await waitForText(phone, msg('safety.fine'))
    cases.push({ author, phone, sheet, laptop, before: (await recordOf(sheet.id)).record })
  }

  await backUp('xz')
  for (const { phone, sheet } of cases) {
    await addFolder(phone, 'Letters')
    await passportAtHost(sheet.id)
    await phone.page.goto('about:blank')
  }
  await restore('xz')

  for (const { author, phone, sheet, laptop, before } of cases) {
    await until('the host to miss the folder', async () => (await passportAtHost(sheet.id)).lost)

    // The laptop puts a new key in control, and that signs too. The repair must undo both changes.
    for (const name of ['rotation', 'auth']) await dcann(`key new --out ${name}-${author}.pem`)
    await laptop(`passport rotate --yes --proof-wait 0 --rotation rotation-${author}.pem`)
    await dcann(
      `passport update --yes --proof-wait 0 --key rotation-${author}.pem --auth-key auth-${author}.pem ${sheet.id}`,
    )

    await reopen(phone)
    await waitForScreen(phone, msg('repair.title'))
    await press(phone, msg('repair.sign'))
    await waitForError(phone, msg('error.undo.choose'))
    await checkScreen(phone.page, 'repair-author')
    await phone.page.getByLabel(msg(`undo.by.${author}`)).check()
    await press(phone, msg('repair.sign'))

    if (author === 'thief') {
      await waitForScreen(phone, msg('recover.title'))
      await typeSheetAndKeepChanges(phone, sheet, msg('passkey.title'))
      await press(phone, msg('passkey.create'))
      await waitForScreen(phone, msg('review.none'))
    } else {
      await waitForScreen(phone, msg('repair.done'))
    }

    const { record } = await recordOf(sheet.id)
    const keysOf = ({ rotation, keys }) => [...rotation.slice(1), ...keys.map(({ key }) => key)]
    const surviving = keysOf(before).filter((key) => keysOf(record).includes(key))
    assert.deepEqual(surviving, author === 'thief' ? [] : keysOf(before))
  }
})

test('a replacement of the sheet is repeated after a restore, and a recovery keeps the old sheet', async () => {
  const phone = await newPhone()
  const tablet = await newPhone()
  const old = await createPassport(phone)
  await addFolder(phone, 'Purchases')
  await upload(phone, ['receipt.txt', 'shoes'])

  // A second passport is on the command line and the tablet.
  const laptop = (/** @type {string} */ command) => dcann(command, { wallet: 'lost-sheet' })
  await laptop('wallet init --sheet mislaid.txt')
  const mislaid = loadSheet('mislaid.txt')
  await addDevice(tablet, mislaid)
  const [mislaidKey] = (await recordOf(mislaid.id)).record.rotation
  await backUp('xz')

  // Both sheets are replaced. The first passport's vault sees that.
  await visit(phone, '#/replace-sheet', msg('replace-sheet.title'))
  await typeSheetAndKeepChanges(phone, old, msg('replace.new'))
  await press(phone, msg('replace.create'))
  const newer = await checkNewSheet(phone)
  await createOnlyPasskey(phone)
  await waitForScreen(phone, msg('replace.done'))
  await press(phone, msg('continue'))
  await waitForScreen(phone, msg('review.none'))
  await visit(phone, '#/data/purchases', 'Purchases')
  await waitForText(phone, 'receipt.txt')

  await laptop('wallet recover --yes --lost-sheet --new-sheet unused.txt')
  await reopen(tablet, '#/safety')
  await waitForText(tablet, msg('change.sheet.replaced'))
  await Promise.all([phone, tablet].map(({ page }) => page.goto('about:blank')))
  await restore('xz')
  await until('the host to miss the replacement', async () => (await passportAtHost(old.id)).lost)

  // The new sheet alone does nothing, and the wallet offers no third one.
  await reopen(phone)
  await waitForText(phone, msg('replace.revived'))
  await checkScreen(phone.page, 'repair-revived')
  await followLink(phone, msg('replace-sheet.title'))
  await typeSheet(phone, newer)
  await waitForError(phone, msg('error.sheet.other'))
  await typeSheetAndKeepChanges(phone, old, msg('replace.enter.title'))
  await waitForText(phone, msg('replace.lost'))
  await checkScreen(phone.page, 'replace-lost')
  await typeNewSheet(phone, newer.words)
  await checkNewSheet(phone)

  // The new sheet's own operation, the second of two, is lost at first.
  let sent = 0
  await phone.page.route('**/v1/operations', (route) => (sent++ === 0 ? route.continue() : route.abort()))
  await createOnlyPasskey(phone)
  await waitForError(phone, msg('error.unanswered'))
  await phone.page.unroute('**/v1/operations')
  await press(phone, msg('replace.confirm'))
  await waitForText(phone, msg('replace.final'))

  saveSheet('replaced.txt', old)
  await until('the vault to serve the holder', async () => {
    await reopen(phone, '#/data/purchases')
    await phone.page.getByText('receipt.txt').waitFor({ timeout: 10_000 })
    return true
  })
  await assert.rejects(dcann('wallet recover --yes replaced.txt', { wallet: 'late-finder' }), /use a newer sheet/)

  // The second holder has found the mislaid sheet, and recovers with it. It stays, with a warning.
  await tablet.open('#/recover')
  await typeSheetAndKeepChanges(tablet, mislaid, msg('passkey.title'))
  await press(tablet, msg('passkey.create'))
  await waitForScreen(tablet, msg('review.none'))
  await waitForText(tablet, msg('replace.revived'))
  const { rotation } = (await recordOf(mislaid.id)).record
  assert.deepEqual([rotation.length, rotation[0]], [2, mislaidKey])
})
