// Tests recovery after a theft, moving a passport to another country, and closing it.
import assert from 'node:assert/strict'
import { fetchJSON, fetchText } from '../lib/http.mjs'
import { checkScreen, newPhone, test, testbed, until } from '../lib/index.mjs'
import { msg, msgFirst, msgLike, rowButton } from '../lib/texts.mjs'
import { addFolder, confirmRevocation, openAsGrantee, waitForText } from './steps-grants.mjs'
import { chooseVault, grantOne } from './steps-move.mjs'
import {
  answerDialog,
  closeTab,
  createPassport,
  expandOtherOptions,
  followLink,
  keepAllChanges,
  press,
  reopen,
  typeSheet,
  visit,
  waitForError,
  waitForScreen,
  waitForSignIn,
} from './steps-passport.mjs'

/** @import { Phone } from '../lib/phone.mjs' */

/** @type {(country: 'xz' | 'xy', id: string) => Promise<any>} */
const recordOf = (country, id) => fetchJSON(`${testbed[country].url}/v1/records/${id}`)

/**
 * Follows the shop's link, signs in, and says yes. It returns what signIn returns, and a function that tells whether
 * the shop can read under this grant.
 * @template T
 * @param {Phone} phone
 * @param {() => Promise<T>} signIn
 */
async function connectShop(phone, signIn) {
  await phone.context.clearCookies()
  await phone.page.goto(`${testbed.shop.url}/ask`)
  await expandOtherOptions(phone)

  const result = await signIn()
  await press(phone, msg('request.yes'))
  await waitForScreen(phone, 'Your purchases')

  const url = phone.page.url()
  const cookies = await phone.context.cookies()
  const headers = { cookie: cookies.map((c) => `${c.name}=${c.value}`).join('; ') }
  return { result, reads: async () => /<h1>Your purchases/.test(await fetchText(url, { headers })) }
}

/** @type {(phone: Phone, prf: boolean) => Promise<void>} */
async function createPasskey(phone, prf) {
  await press(phone, msg('passkey.create'))
  if (!prf) await answerDialog(phone, msg('passkey.inBrowser.yes'))
}

/**
 * Opens the wallet in another tab, which shares storage and, without its PRF, the passkey.
 * @param {Phone} phone
 */
async function secondTab(phone) {
  const page = await phone.context.newPage()
  const cdp = await phone.context.newCDPSession(page)
  await cdp.send('WebAuthn.enable')

  const { authenticatorId } = await cdp.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
    },
  })
  const [credential] = await phone.passkeys()
  await cdp.send('WebAuthn.addCredential', { authenticatorId, credential })

  const tab = Object.create(phone, { page: { value: page } })
  await reopen(tab)
  return tab
}

// PRF is the WebAuthn extension by which a passkey derives secrets. Without it, the browser stores the keys.
for (const prf of [true, false]) {
  const variant = prf ? 'with PRF' : 'without PRF'

  /** Both variants have the same screens, so only one checks them. */
  const maybeCheck = async (phone, name) => {
    if (prf) await checkScreen(phone.page, name)
  }

  test(`a stolen phone is noticed and locked out, and she keeps her own grant, ${variant}`, async () => {
    const stolenPhone = await newPhone({ prf })
    const tablet = await newPhone({ prf })
    const { result: sheet, reads: shopSessionWorks } = await connectShop(stolenPhone, () =>
      createPassport(stolenPhone, { prf }),
    )
    await tablet.open('#/add-device')
    await typeSheet(tablet, sheet)
    await keepAllChanges(tablet)
    await createPasskey(tablet, prf)
    await waitForSignIn(tablet)

    // The thief gives a grant, and removes the tablet.
    await reopen(stolenPhone)
    const grant = await grantOne(stolenPhone) // on other terms, so that it does not replace the first grant
    const thiefGrantWorks = () =>
      openAsGrantee(grant).then(
        () => true,
        () => false,
      )
    assert.equal(await shopSessionWorks(), true)
    assert.equal(await thiefGrantWorks(), true)

    await followLink(stolenPhone, msg('banner.news.link'))
    await stolenPhone.page.getByText(msg('safety.news')).waitFor()
    await press(stolenPhone, msg('safety.mine'))
    await answerDialog(stolenPhone, msg('safety.mine'))
    await stolenPhone.page.getByText(msg('safety.fine')).waitFor()
    await stolenPhone.page.getByRole('button', { name: msgFirst('safety.remove.label') }).click()
    await answerDialog(stolenPhone, msg('safety.remove'))
    await waitForScreen(stolenPhone, msg('review.none'))

    // The tablet raises the alarm, and the holder recovers with the sheet.
    if (!prf) await tablet.page.evaluate(() => dispatchEvent(new Event('focus'))) // makes the wallet poll at once
    await tablet.page.getByRole('link', { name: msg('banner.news.link') }).click({ timeout: 120_000 }) // the holder has touched nothing
    await tablet.page
      .getByText(msgLike('safety.left'))
      .filter({ hasText: /7[12] hours/ })
      .waitFor()
    await maybeCheck(tablet, 'alarm')
    await followLink(tablet, msg('safety.notMine'))
    await waitForScreen(tablet, msg('recover.title'))
    await typeSheet(tablet, { ...sheet, words: sheet.words.with(1, sheet.words[1] === 'zoo' ? 'able' : 'zoo') })
    await waitForError(tablet, msg('error.sheet.wrong', { place: 2 }))
    await maybeCheck(tablet, 'recover')
    await typeSheet(tablet, sheet)
    await waitForScreen(tablet, msg('recover.changes'))
    assert.equal(await tablet.page.getByRole('radio', { checked: true }).count(), 0) // her own phone has signed it
    await tablet.page.getByLabel(msg('change.device.removed', { count: 1 })).check()

    await maybeCheck(tablet, 'recover-changes')
    await press(tablet, msg('continue'))
    await maybeCheck(tablet, 'recover-passkey')
    await createPasskey(tablet, prf)
    await waitForScreen(tablet, msg('review.title'))
    assert.equal(await thiefGrantWorks(), false)

    // The recovery has stopped both grants. The holder keeps only her own.
    await press(tablet, msg('review.later'))
    await tablet.page.getByRole('link', { name: msg('continue') }).click()
    await tablet.page.getByRole('checkbox').nth(1).check() // the older one
    await maybeCheck(tablet, 'review')
    await press(tablet, msg('review.apply'))
    await confirmRevocation(tablet)
    await tablet.page.getByText(msg('review.done')).waitFor()
    assert.equal(await thiefGrantWorks(), false)

    // The shop keeps its permission, but ends the session of the stolen phone.
    await visit(tablet, `#/company/${testbed.shop.id}`, 'Corner Shop')
    const kept = tablet.page.getByRole('listitem').filter({ hasText: msgLike('grant.reissued') })
    const link = await kept.getByRole('link').getAttribute('href')
    await openAsGrantee(link.split('/').at(-1))
    await maybeCheck(tablet, 'company-kept')
    assert.equal(await shopSessionWorks(), false)

    await visit(tablet, '#/add', msg('data.add'))
    await tablet.page.getByLabel(msg('form.kind')).selectOption({ index: 2 })
    await press(tablet, msg('form.add'))
    await tablet.page.getByRole('dialog').waitFor()
    await maybeCheck(tablet, 'complete')
    await answerDialog(tablet, msg('complete.yes'))
    await tablet.page.getByText(msg('form.saved'), { exact: true }).waitFor()

    // Only the keys of the sheet and of the new passkey remain. The list of strands (folders) is padded to eight.
    const { record } = await recordOf('xz', sheet.id)
    assert.equal(record.rotation.length, 2)
    assert.equal(record.keys.length, 2)
    assert.equal(record.strands.length, 8)

    await visit(tablet, '#/history', msg('history.title'))
    await tablet.page
      .getByRole('listitem')
      .filter({ hasText: msg('history.undone'), hasNotText: msg('change.recover') })
      .getByText(msg('change.device.removed', { count: 1 }))
      .waitFor()
    await maybeCheck(tablet, 'history')

    await reopen(stolenPhone, '#/data')
    await stolenPhone.page.getByText(msg('safety.removed')).waitFor()
    await maybeCheck(stolenPhone, 'earlier-passkey')
    await press(stolenPhone, msg('safety.newerPasskey'))
    await waitForScreen(stolenPhone, msg('welcome.back'))
  })

  test(`a passport moves to another country with its grant, although she is interrupted, ${variant}`, async () => {
    let phone = await newPhone({ prf })
    const {
      result: { id },
      reads: shopCanRead,
    } = await connectShop(phone, () => createPassport(phone, { country: 'xy', prf }))
    await reopen(phone, '#/move-country')
    await phone.page.getByLabel(msgFirst('country.test', { code: 'XZ' })).check()
    await maybeCheck(phone, 'move')
    await press(phone, msg('move.begin'))
    await answerDialog(phone, msg('move.begin'))
    await waitForScreen(phone, msg('move.end'))
    await maybeCheck(phone, 'move-finish')

    // Each variant has another interruption: a lost request to the old registry, or a tab that hangs.
    if (prf) {
      await phone.clearStorage()
      await reopen(phone)
      await phone.page.route('**/v1/departures', (route) => route.abort(), { times: 1 })
      await press(phone, msg('move.end'))
      await waitForError(phone, msg('error.network'))
      await reopen(phone)
      await phone.page.getByText(msg('unfinished.move-country')).getByRole('link').click()
    } else {
      const firstTab = phone
      const stalled = phone.page.waitForRequest('**/v1/arrivals')
      await firstTab.page.route('**/v1/arrivals', () => {})
      await press(firstTab, msg('move.end'))
      await stalled
      phone = await secondTab(firstTab)
      await press(phone, msg('move.end'))
      await waitForError(phone, msg('error.otherTab'))
      await closeTab(phone, firstTab.page)
    }

    const departure = phone.page.waitForResponse(
      (response) => response.url().endsWith('/v1/departures') && response.ok(),
    )
    await press(phone, msg('move.end'))
    await departure
    await waitForScreen(phone, msg('tab.safety'))
    await phone.page.getByText(msg('country.test', { code: 'XZ' }), { exact: true }).waitFor()
    assert.equal((await recordOf('xy', id)).status, 'moved')
    assert.equal((await recordOf('xz', id)).status, 'active')
    await until('the shop to read again', shopCanRead)

    // Only a passkey with PRF opens the passport after the storage is cleared.
    if (!prf) return

    await phone.clearStorage()
    await reopen(phone, '#/data')
    await phone.page.getByRole('link', { name: msg('shapes.purchase') }).waitFor() // only the new registry can have told
    await visit(phone, '#/history', msg('history.title'))
    await phone.page.getByText(msg('change.transfer', { country: msg('country.test', { code: 'XZ' }) })).waitFor()
  })

  test(`she leaves although her vault was away at first, and erases her passport, ${variant}`, async () => {
    const phone = await newPhone({ prf })
    const {
      result: { id },
      reads: shopCanRead,
    } = await connectShop(phone, () => createPassport(phone, { country: 'xy', prf }))
    await reopen(phone, '#/leave')
    await maybeCheck(phone, 'leave')
    await testbed.vault.stop()
    await press(phone, msg('leave.close'))
    await answerDialog(phone, msg('leave.close'))
    await phone.page.getByRole('dialog').getByText('Vault One').waitFor()
    await maybeCheck(phone, 'leave-anyway')
    await answerDialog(phone, msg('leave.later'))
    assert.equal((await recordOf('xy', id)).status, 'active')

    // With the vault back, closing deletes the folder there.
    await testbed.vault.start()
    await reopen(phone)
    await phone.page.getByText(msg('unfinished.leave')).getByRole('link').click()

    const deletion = phone.page.waitForResponse(
      (r) => r.request().method() === 'DELETE' && r.url().includes('/places/') && r.ok(),
    )
    await press(phone, msg('leave.close'))
    await answerDialog(phone, msg('leave.close'))
    await deletion
    await waitForScreen(phone, msg('leave.erase'))
    assert.equal(await shopCanRead(), false)

    await maybeCheck(phone, 'erase')
    await press(phone, msg('leave.erase.button'))
    await answerDialog(phone, msg('leave.erase.button'))
    await waitForScreen(phone, msg('leave.erased'))
    await maybeCheck(phone, 'erased')
    assert.equal((await recordOf('xy', id)).status, 'erased')
    assert.ok(
      !(await phone.page.evaluate(() => JSON.stringify(localStorage))).includes(id),
      'the browser still knows the passport',
    )
  })
}

test('adding a device does not undo the removal of another by default', async () => {
  const [removed, phone, added] = [await newPhone(), await newPhone(), await newPhone()]
  const sheet = await createPassport(removed)
  await phone.open('#/add-device')
  await typeSheet(phone, sheet)
  await createPasskey(phone, true)
  await waitForSignIn(phone)
  await visit(phone, '#/safety', msg('tab.safety'))
  await phone.page.getByRole('button', { name: msgFirst('safety.remove.label') }).click()
  await answerDialog(phone, msg('safety.remove'))
  await waitForScreen(phone, msg('review.none'))

  await added.open('#/add-device')
  await typeSheet(added, sheet)
  await waitForText(added, msg('recover.suggest.regain', { change: msg('change.device.removed', { count: 1 }) }))
  assert.equal(await added.page.getByRole('radio', { checked: true }).count(), 0)
  await checkScreen(added.page, 'recover-regain')
  await keepAllChanges(added)
  await createPasskey(added, true)
  await waitForSignIn(added)
  await reopen(removed)
  await waitForText(removed, msg('safety.removed'))
})

test('the sheet calls off a move, and brings a closed passport back', async () => {
  const phone = await newPhone()
  const sheet = await createPassport(phone)
  const tablet = await newPhone()
  await tablet.open('#/add-device')
  await typeSheet(tablet, sheet)
  await createPasskey(tablet, true)
  await waitForSignIn(tablet)
  await reopen(phone)
  const { record: before } = await recordOf('xz', sheet.id)

  /** @param {string} link */
  async function undo(link) {
    await followLink(phone, link)
    await typeSheet(phone, sheet)
    await waitForScreen(phone, msg('recover.changes'))
    await press(phone, msg('continue'))
    await phone.page.getByLabel(msg('undo.by.holder')).check()
    await press(phone, msg('continue'))
    await press(phone, msg('recover.confirm'))
    await waitForScreen(phone, msg('review.none'))

    const { status, to, record } = await recordOf('xz', sheet.id)
    assert.equal(status, 'active')
    assert.equal(to, undefined)
    assert.deepEqual(record.rotation.toSorted(), before.rotation.toSorted(), 'she keeps both devices')
  }

  await visit(phone, '#/move-country', msg('move.title'))
  await phone.page.getByLabel(msgFirst('country.test', { code: 'XY' })).check()
  await press(phone, msg('move.begin'))
  await answerDialog(phone, msg('move.begin'))
  await waitForScreen(phone, msg('move.waiting', { country: msg('country.test', { code: 'XY' }) }))
  await checkScreen(phone.page, 'move-waiting')
  await undo(msg('move.callOff.link'))
  await checkScreen(phone.page, 'review-none')

  await visit(phone, '#/leave', msg('leave.title'))
  await press(phone, msg('leave.close'))
  await answerDialog(phone, msg('leave.close'))
  await waitForScreen(phone, msg('leave.closed'))
  await checkScreen(phone.page, 'closed')
  await visit(phone, '#/safety', msg('tab.safety'))
  await waitForText(phone, msg('leave.closed'))
  assert.equal(await phone.page.getByText(msg('safety.inUse'), { exact: true }).count(), 0)
  await checkScreen(phone.page, 'safety-closed')
  await followLink(phone, msg('banner.details'))
  await undo(msg('leave.closed.back'))
  await reopen(tablet, '#/data')
  await waitForScreen(tablet, msg('tab.data'))
})

test('a new phone names each change, mends the number, and says what an undo costs', async () => {
  const oldPhone = await newPhone()
  const phone = await newPhone()
  const sheet = await createPassport(oldPhone)
  await addFolder(oldPhone, 'Diary')
  await grantOne(oldPhone)
  await chooseVault(oldPhone, 'Vault Two')
  await press(oldPhone, msg('moveVault.go'))
  await waitForScreen(oldPhone, msg('moveVault.done', { to: 'Vault Two' }))
  await addFolder(oldPhone, 'Notes', { vault: 'Vault Two' })

  /** @param {Phone} on */
  const titles = (on) => on.page.locator('.choice .row-title').allInnerTexts()
  const wantTitles = [
    msg('change.strand.added', { vault: 'Vault One', names: 'Diary' }),
    msg('change.strand.moved', { vault: 'Vault Two', names: 'Diary' }),
    msg('change.strand.added', { vault: 'Vault Two', names: 'Notes' }),
    msg('recover.changes.none'),
  ]
  await visit(oldPhone, '#/recover', msg('recover.title'))
  await typeSheet(oldPhone, sheet)
  await waitForScreen(oldPhone, msg('recover.changes'))
  assert.deepEqual(await titles(oldPhone), wantTitles)
  assert.equal(await oldPhone.page.getByText(msg('change.hers'), { exact: true }).count(), 3)

  await phone.open()
  await followLink(phone, msg('help'))
  await phone.page.getByText(msg('help.lost')).click()
  await checkScreen(phone.page, 'help')
  await followLink(phone, msg('welcome.lost'))

  // One wrong character in the passport's number is corrected, but only with the right words.
  const countSearches = () =>
    phone.requests.filter((r) => r.method() === 'POST' && r.url().includes('/v1/resolve')).length
  const id = sheet.id.slice(0, 30) + (sheet.id[30] === 'a' ? 'b' : 'a') + sheet.id.slice(31)
  await typeSheet(phone, { id, words: `${'abandon '.repeat(23)}art`.split(' ') }) // another sheet's words
  await waitForError(phone, msg('error.sheet.identifier'))
  await typeSheet(phone, { ...sheet, id })
  await waitForText(phone, msg('recover.mended'))
  await waitForText(phone, sheet.id)
  assert.equal(countSearches(), 4, 'each of two tries asks each of two countries once')
  assert.deepEqual(await titles(phone), wantTitles)
  assert.equal(await phone.page.getByText(msg('change.hers'), { exact: true }).count(), 0)
  assert.equal(await phone.page.getByRole('radio', { checked: true }).count(), 0)
  await press(phone, msg('continue'))
  await waitForError(phone, msg('error.recover.choose'))
  await checkScreen(phone.page, 'recover-named')

  await visit(phone, '#/help', msg('help'))
  await followLink(phone, msg('back'))
  await waitForScreen(phone, msg('recover.title'))
  await phone.page
    .getByLabel(msg('recover.file'))
    .setInputFiles({ name: 'photo.png', mimeType: 'image/png', buffer: await phone.page.screenshot() })
  await phone.page.evaluate(() => delete window.BarcodeDetector)
  await press(phone, msg('continue'))
  await waitForError(phone, msg('error.sheet.noScanner'))

  // Chromium on Linux has no BarcodeDetector. This stand-in decodes nothing: it shows only what the page does with an
  // answer.
  await phone.page.evaluate(
    (rawValue) => {
      window.BarcodeDetector = class {
        static getSupportedFormats = async () => ['qr_code']
        detect = async (picture) => (picture.width > 0 ? [{ rawValue: 'https://shop.example/' }, { rawValue }] : [])
      }
    },
    `dcann-recovery-1 ${sheet.id} ${sheet.words.join(' ')}`,
  )

  // Undoing the move also undoes the later folder. Both folders can be brought back.
  await press(phone, msg('continue'))
  await phone.page.getByLabel(msgLike('change.strand.moved', { vault: 'Vault Two' })).check()
  await press(phone, msg('continue'))
  await waitForText(phone, msgFirst('undo.strand.moved', { names: 'Diary', from: 'Vault One', vault: 'Vault Two' }))
  await waitForText(phone, msgFirst('undo.strand.added', { names: 'Notes', vault: 'Vault Two' }))
  await checkScreen(phone.page, 'recover-cost')
  await createPasskey(phone, true)
  await waitForText(phone, msg('review.lost', { companies: 'Corner Shop' }))
  assert.equal(await phone.page.getByRole('checkbox').count(), 0)
  await checkScreen(phone.page, 'review-lost')
  await followLink(phone, msg('review.deleted.link'))
  await press(phone, rowButton('deleted.back', 'Diary'))
  await phone.page.getByText(msg('deleted.done', { name: 'Diary' })).waitFor()
  await press(phone, rowButton('deleted.back', 'Notes'))
  await answerDialog(phone, msg('complete.yes'))
  await phone.page.getByText(msg('deleted.done', { name: 'Notes' })).waitFor()
  await visit(phone, '#/move-vault', msg('moveVault.resume.undone'))
})
