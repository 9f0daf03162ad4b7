// A holder replaces a recovery sheet that somebody has seen. restore.test.mjs has the restore that loses a replacement.
import assert from 'node:assert/strict'
import { copyFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { checkScreen, dcann, newPhone, test, testbed } from '../lib/index.mjs'
import { translate } from '../lib/large.mjs'
import { msg, msgLike } from '../lib/texts.mjs'
import { addFolder, confirmRevocation, downloadWith, openAsGrantee, upload, waitForText } from './steps-grants.mjs'
import { grantOne } from './steps-move.mjs'
import {
  answerDialog,
  createPassport,
  followLink,
  press,
  readSheet,
  reopen,
  typeSheet,
  visit,
  waitForError,
  waitForScreen,
} from './steps-passport.mjs'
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
/** @import { Sheet } from './steps-passport.mjs' */

/**
 * Loads the wallet anew, and goes as far as the choice between creating and entering the new sheet.
 * @type {(phone: Phone, old: Sheet) => Promise<void>}
 */
async function beginReplacing(phone, old) {
  await phone.page.goto('about:blank')
  await phone.open('#/replace-sheet')
  await typeSheetAndKeepChanges(phone, old, msg('replace.new'))
}

test('a new sheet locks out the old one and its finder, and works in both wallets', async () => {
  const phone = await newPhone()
  const old = await createPassport(phone)
  await addFolder(phone, 'Purchases')
  await upload(phone, ['receipt.txt', 'shoes'])
  const keptGrant = await grantOne(phone)
  const endedGrant = await grantOne(phone)

  saveSheet('seen.txt', old)
  const finder = (/** @type {string} */ command) => dcann(command, { wallet: 'finder' })
  await finder('wallet recover --keep-keys --yes --undo none seen.txt')
  assert.equal(await finder('vault get purchases/receipt.txt'), 'shoes')

  await visit(phone, '#/safety', msg('tab.safety'))
  await checkScreen(phone.page, 'replace-safety', { first: true })
  const notMine = phone.page.getByRole('link', { name: msg('safety.notMine') })
  assert.equal(await notMine.getAttribute('href'), '#/replace-sheet') // the finder has signed with the sheet
  await followLink(phone, msg('replace-sheet.title'))
  await waitForScreen(phone, msg('replace-sheet.title'))
  await checkScreen(phone.page, 'replace', { first: true })
  await typeSheetAndKeepChanges(phone, old, msg('replace.new'))
  await checkScreen(phone.page, 'replace-new', { first: true })
  await press(phone, msg('replace.create'))
  await waitForText(phone, msgLike('sheet.date'))
  await checkScreen(phone.page, 'replace-sheet')
  await translate(phone.page, 'de', async () => {
    const printed = await phone.page.pdf({
      format: 'Letter',
      margin: { top: '1cm', bottom: '1cm', left: '1cm', right: '1cm' },
    })
    assert.equal(printed.toString('latin1').match(/\/Type \/Page\b/g).length, 1, 'the longest sheet fits one page')
  })
  copyFileSync(await downloadWith(phone, msg('begin.save')), join(testbed.dir, 'from-browser.txt'))
  assert.match(readFileSync(join(testbed.dir, 'from-browser.txt'), 'utf8'), /^# Date: .*\d{4}$/m)
  await checkNewSheet(phone)
  await checkScreen(phone.page, 'replace-passkey')
  await press(phone, msg('replace.confirm'))
  await waitForText(phone, msg('replace.final'))
  await waitForText(phone, msg('replace.keepOld'))
  assert.equal((await phone.passkeys()).length, 1, 'the earlier passkey is forgotten')
  await checkScreen(phone.page, 'replace-done', { first: true })

  const { record, finalAt } = await recordOf(old.id)
  assert.deepEqual([record.rotation.length, record.keys.length, finalAt], [2, 2, undefined])

  // The review selects nothing by itself, and asks before it ends a permission.
  await press(phone, msg('continue'))
  await waitForScreen(phone, msg('review.title'))
  assert.equal(await phone.page.getByRole('checkbox', { checked: true }).count(), 0)
  await press(phone, msg('review.apply'))
  await phone.page.getByText(msg('review.ending', { count: 2 })).waitFor()
  await checkScreen(phone.page, 'review-confirm')
  await answerDialog(phone, msg('cancel'))
  await assert.rejects(openAsGrantee(endedGrant), { reason: 'key-gone' })

  await phone.page.locator(`input[value="${keptGrant}"]`).check()
  await press(phone, msg('review.apply'))
  await confirmRevocation(phone)
  await phone.page.getByText(msg('review.done')).waitFor()
  await assert.rejects(openAsGrantee(endedGrant), { reason: 'revoked' })
  await visit(phone, `#/company/${testbed.shop.id}`, 'Corner Shop')
  const successor = await phone.page.locator('main a[href^="#/permissions/"]').first().getAttribute('href')
  await openAsGrantee(successor.split('/').at(-1))

  await visit(phone, '#/history', msg('history.title'))
  await waitForText(phone, msg('change.sheet.replaced'))

  await assert.rejects(finder('vault get purchases/receipt.txt'), /no longer lists/)
  await assert.rejects(finder('wallet recover --yes seen.txt'), /use a newer sheet/)
  const tablet = await newPhone()
  await tablet.open('#/recover')
  await typeSheet(tablet, old)
  await waitForError(tablet, msg('error.sheet.removed'))

  // The command line replaces the browser's sheet, and a browser recovers with the one that it writes.
  const laptop = (/** @type {string} */ command) => dcann(command, { wallet: 'replacer' })
  await laptop('wallet recover --yes --undo none --new-sheet from-terminal.txt from-browser.txt')
  assert.equal(await laptop('vault get purchases/receipt.txt'), 'shoes')

  await tablet.page.getByLabel(msg('recover.file')).setInputFiles(join(testbed.dir, 'from-terminal.txt'))
  await press(tablet, msg('continue'))
  await press(tablet, msg('passkey.create'))
  await tablet.page.getByRole('checkbox').check()
  await press(tablet, msg('review.apply')) // it ends nothing, so it does not ask
  await tablet.page.getByText(msg('review.done')).waitFor()
  await visit(tablet, '#/data/purchases', 'Purchases')
  await waitForText(tablet, 'receipt.txt')
})

test('no interruption of a replacement leaves the holder without a sheet, or without a warning', async () => {
  const phone = await newPhone()
  const first = await createPassport(phone)
  const operations = '**/v1/operations'
  const sheetKey = async () => (await recordOf(first.id)).record.rotation[0]
  const firstKey = await sheetKey()

  // The page is closed while it shows the new sheet, and again after the spot check.
  await beginReplacing(phone, first)
  await press(phone, msg('replace.create'))
  await readSheet(phone)
  await reopen(phone, '#/safety')
  await waitForText(phone, msg('replace.unfinished'))
  await checkScreen(phone.page, 'replace-unfinished')
  await press(phone, msg('replace.giveUp'))
  await waitForText(phone, msg('safety.fine'))

  await beginReplacing(phone, first)
  await press(phone, msg('replace.create'))
  const second = await checkNewSheet(phone)
  await beginReplacing(phone, first)
  await waitForText(phone, msg('replace.unfinished'))

  // The holder goes on with the printed sheet. The wallet refuses the old one, and a wrong checksum.
  await press(phone, msg('replace.enter'))
  await typeNewSheet(phone, first.words)
  await waitForError(phone, msg('error.replace.earlier'))
  await checkScreen(phone.page, 'replace-enter', { first: true })
  await typeNewSheet(phone, Array(24).fill('abandon'))
  await waitForError(phone, msg('error.replace.mistyped'))
  await typeNewSheet(phone, second.words)
  assert.deepEqual(await checkNewSheet(phone), second)

  // The quota refuses the operation, which comes after the new passkey.
  const overQuota = {
    status: 429,
    headers: { 'access-control-allow-origin': '*', 'content-type': 'application/problem+json' },
    body: JSON.stringify({ type: 'https://dcann.org/problems/quota', status: 429 }),
  }
  await phone.page.route(operations, (route) => route.fulfill(overQuota))
  await press(phone, msg('replace.confirm'))
  await waitForError(phone, msgLike('error.replace.quota'))
  assert.equal(await sheetKey(), firstKey)
  await phone.page.unroute(operations)

  // The quota refuses only the second operation, by which the new sheet signs too.
  let sent = 0
  await phone.page.route(operations, (route) => {
    if (route.request().method() === 'POST') sent++
    return sent > 1 ? route.fulfill(overQuota) : route.continue()
  })
  await press(phone, msg('replace.confirm'))
  await waitForError(phone, msgLike('error.replace.quotaAfter'))
  assert.notEqual(await sheetKey(), firstKey)
  await phone.page.unroute(operations)

  // The registry takes the operation, and its response is lost. Pressing again finishes the replacement.
  await phone.page.route(operations, async (route) => {
    await route.fetch()
    await route.abort()
  })
  await press(phone, msg('replace.confirm'))
  await waitForError(phone, msg('error.unanswered'))
  await waitForText(phone, msg('replace.keepBoth'))
  await phone.page.unroute(operations)
  await press(phone, msg('replace.confirm'))
  await waitForText(phone, msg('replace.final'))
  const secondKey = await sheetKey()
  assert.notEqual(secondKey, firstKey)

  // The next replacement's request is lost, and the page is closed. The wallet sends it before it shows another sheet.
  await beginReplacing(phone, second)
  await press(phone, msg('replace.create'))
  const third = await checkNewSheet(phone)
  await phone.page.route(operations, (route) => route.abort())
  await createOnlyPasskey(phone)
  await waitForError(phone, msg('error.unanswered'))
  await phone.page.goto('about:blank')
  await phone.page.unroute(operations)
  assert.equal(await sheetKey(), secondKey)

  await phone.open('#/replace-sheet')
  await typeSheet(phone, second)
  await waitForError(phone, msg('error.sheet.removed'))
  await reopen(phone, '#/safety')
  await waitForText(phone, msg('safety.fine'))
  saveSheet('third.txt', third)
  assert.equal(await dcann('wallet recover --keep-keys --yes third.txt', { wallet: 'third' }), first.id)

  // A passport that is moving gets no sheet.
  await assert.rejects(dcann('passport move --yes --to xy', { wallet: 'third' }), /step 1 of 4 is done/)
  await visit(phone, '#/replace-sheet', msg('replace-sheet.title'))
  await typeSheet(phone, third)
  await phone.page.getByLabel(msg('recover.changes.none')).check()
  await press(phone, msg('continue'))
  await waitForError(phone, msg('error.sheet.leaving'))
})

test('a key above the sheet is named, and a replacement that it can undo is not called final', async () => {
  const thief = (/** @type {string} */ command) => dcann(command, { wallet: 'outranked' })
  const id = await thief('wallet init --sheet outranked.txt')
  const sheet = loadSheet('outranked.txt')
  const thiefsKey = await thief('key new --out above.pem')
  const { record } = await recordOf(id)
  await thief(`passport rotate --yes --rotation ${[thiefsKey, ...record.rotation]}`)

  // Keeping the change leaves the key as the end of the recovery window does.
  const phone = await newPhone()
  await phone.open('#/recover')
  await typeSheetAndKeepChanges(phone, sheet, msg('passkey.title'))
  await waitForText(phone, thiefsKey)
  await press(phone, msg('passkey.create'))
  await waitForScreen(phone, msg('review.none'))
  await waitForText(phone, msg('stronger.warning'))
  await waitForText(phone, msg('stronger.advice', { window: '72 hours' }))

  await visit(phone, '#/safety', msg('tab.safety'))
  await waitForText(phone, msg('stronger.title'))
  assert.equal(await phone.page.getByText(msg('safety.otherDevice'), { exact: true }).count(), 0)
  assert.equal(await phone.page.getByText(msg('safety.fine')).count(), 0)
  await checkScreen(phone.page, 'stronger-key', { first: true })
  await visit(phone, '#/history', msg('history.title'))
  await waitForText(phone, msg('change.sheet.outranked'))

  await beginReplacing(phone, sheet)
  await press(phone, msg('replace.create'))
  await checkNewSheet(phone)
  await press(phone, msg('replace.confirm'))
  await waitForText(phone, msgLike('replace.notFinal'))
  await checkScreen(phone.page, 'replace-not-final')

  const after = await recordOf(id)
  assert.ok(after.finalAt)
  assert.equal(after.record.rotation.includes(thiefsKey), false)
})
