// Tests that every screen that can undo a change locks a thief out.
import assert from 'node:assert/strict'
import { readFileSync, readdirSync } from 'node:fs'
import { routes } from '../../../../apps/webwallet/page/routes.js'
import { checkScreen, newPhone, test, testbed } from '../lib/index.mjs'
import { msg, msgFirst, msgLike } from '../lib/texts.mjs'
import { addFolder, chooseFiles, openAsGrantee, revoke, upload, waitForText } from './steps-grants.mjs'
import { chooseVault, grantOne } from './steps-move.mjs'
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
import { checkNewSheet, createOnlyPasskey, recordOf } from './steps-sheet.mjs'

/** @import { Phone } from '../lib/phone.mjs' */

/** @param {Phone} thief */
async function closePassport(thief) {
  await visit(thief, '#/leave', msg('leave.title'))
  await press(thief, msg('leave.close'))
  await answerDialog(thief, msg('leave.close'))
  await waitForScreen(thief, msg('leave.closed'))
}

/** @param {Phone} thief */
async function moveAbroad(thief) {
  await visit(thief, '#/move-country', msg('move.title'))
  await thief.page.getByLabel(msgFirst('country.test', { code: 'XY' })).check()
  await press(thief, msg('move.begin'))
  await answerDialog(thief, msg('move.begin'))
  await waitForScreen(thief, msgLike('move.waiting'))
}

/** The ways into an undo. The holder opens `start`, and follows `link` if there is one. */
const ways = {
  reopening: { route: 'add-device', theft: closePassport, start: '#/leave', link: 'leave.closed.back' },
  cancelling: { route: 'add-device', theft: moveAbroad, start: '#/move-country', link: 'move.callOff.link' },
  recovering: { route: 'recover', theft: closePassport, start: '#/recover' },
  replacing: { route: 'replace-sheet', theft: moveAbroad, start: '#/replace-sheet' },
}

test(
  'the table of undos has every screen that can undo a change',
  () => {
    const page = new URL('../../../../apps/webwallet/page/', import.meta.url)
    const scripts = readdirSync(page, { recursive: true }).filter((name) => name.endsWith('.js'))
    const matching = (pattern) => scripts.filter((name) => pattern.test(readFileSync(new URL(name, page), 'utf8')))
    // The repair needs a restored registry, so its rows are in restore.test.mjs.
    assert.deepEqual(matching(/\brecover\(/), ['model/recovery.js', 'model/repair.js'])
    assert.deepEqual(matching(/\brepair\(/), ['model/repair.js', 'screens/repair.js'])
    assert.deepEqual(matching(/\bopenSheet\(/), ['model/recovery.js', 'screens/recover.js'])

    const undoing = routes.filter(({ load }) => String(load).includes('/recover.js'))
    const names = undoing.flatMap(({ hash }) => hash.source.match(/[a-z-]+/g))
    assert.deepEqual(new Set(names), new Set(Object.values(ways).map(({ route }) => route)))
  },
  { testbed: false },
)

for (const [name, { route, theft, start, link }] of Object.entries(ways)) {
  test(`an undo by ${name} locks the thief out, and her folder opens`, async () => {
    const [thief, phone] = [await newPhone(), await newPhone()]
    const sheet = await createPassport(thief)
    await addFolder(thief, 'Diary')
    await chooseFiles(thief, ['secret.txt', 'dear diary'])
    await waitForText(thief, 'secret.txt')
    const listing = thief.requests.findLast((request) => request.method() === 'GET' && request.headers().authorization)
    const thiefReads = async () => (await fetch(listing.url(), { headers: listing.headers() })).ok
    assert.equal(await thiefReads(), true)

    await phone.open('#/add-device')
    await typeSheet(phone, sheet)
    await phone.page.getByLabel(msg('recover.changes.none')).check()
    await press(phone, msg('continue'))
    await press(phone, msg('passkey.create'))
    await waitForSignIn(phone)
    const { record: before } = await recordOf(sheet.id)

    const grant = theft === closePassport && (await grantOne(thief))
    await reopen(thief)
    await theft(thief)

    await reopen(phone, '#/safety')
    await visit(phone, start, /./)
    if (link) await followLink(phone, msg(link))
    await waitForScreen(phone, msg(`${route}.title`))
    await typeSheet(phone, sheet)
    await waitForScreen(phone, msg('recover.changes'))
    await press(phone, msg('continue'))

    if (route === 'add-device') {
      await waitForScreen(phone, msg('undo.by'))
      await press(phone, msg('continue'))
      await waitForError(phone, msg('error.undo.choose'))
      await checkScreen(phone.page, 'undo-author')
      await phone.page.getByLabel(msg('undo.by.thief')).check()
      await press(phone, msg('continue'))
    }
    if (grant) await waitForText(phone, msg('undo.deactivate.grants'))
    if (route === 'replace-sheet') {
      await press(phone, msg('replace.create'))
      await checkNewSheet(phone)
      await createOnlyPasskey(phone)
      await waitForScreen(phone, msg('replace.done'))
      await press(phone, msg('continue'))
    } else {
      await press(phone, msg('passkey.create'))
    }
    await waitForScreen(phone, msg('review.none'))
    const stoppedCompanies = phone.page.getByRole('listitem').filter({ hasText: msgLike('review.stopped.at') })
    assert.equal(await stoppedCompanies.filter({ hasText: 'Corner Shop' }).count(), grant ? 1 : 0)
    await checkScreen(phone.page, `review-${name}`)

    await visit(phone, '#/data', msg('tab.data'))
    if (theft === closePassport) {
      await waitForText(phone, msg('deleted.listed', { names: 'Diary' }))
      await checkScreen(phone.page, 'data-deleted')
      await followLink(phone, /Diary/)
      await waitForScreen(phone, 'Diary')
      await press(phone, msg('deleted.listed.restore'))
    } else {
      await followLink(phone, /Diary/)
    }
    await waitForText(phone, 'secret.txt')

    // The grant stays revoked, and nothing says that the closing is unfinished once the vault has answered.
    if (grant) await assert.rejects(openAsGrantee(grant), { reason: 'revoked' })
    await visit(phone, '#/data', msg('tab.data'))
    await phone.page.getByText(msg('folder.granted'), { exact: true }).waitFor()
    assert.equal(await phone.page.getByText(msg('unfinished.leave')).count(), 0)

    // No key of a device from before the theft can sign, since a passkey may be on both phones.
    const { record } = await recordOf(sheet.id)
    const keysOf = ({ rotation, keys }) => [...rotation.slice(1), ...keys.map(({ key }) => key)]
    const surviving = keysOf(record).filter((key) => keysOf(before).includes(key))
    assert.deepEqual(surviving, [])
    assert.equal(await thiefReads(), false)
    await reopen(thief, '#/data')
    await waitForText(thief, msg('safety.removed'))
  })
}

test('after an undone move to another vault, her folder takes files, and she can revoke the grant that has moved', async () => {
  const [thief, phone] = [await newPhone(), await newPhone()]
  const sheet = await createPassport(thief)
  await addFolder(thief, 'Purchases')
  await upload(thief, ['receipt.txt', 'shoes'])
  await grantOne(thief)
  await chooseVault(thief, 'Vault Two')
  await press(thief, msg('moveVault.go'))
  await waitForScreen(thief, msg('moveVault.done', { to: 'Vault Two' }))

  await phone.open('#/recover')
  await typeSheet(phone, sheet)
  await waitForScreen(phone, msg('recover.changes'))
  assert.equal(await phone.page.getByRole('radio', { checked: true }).count(), 0)
  await phone.page.getByLabel(msgLike('change.strand.moved', { vault: 'Vault Two' })).check()
  await press(phone, msg('continue'))
  await press(phone, msg('passkey.create'))
  await press(phone, msg('deleted.listed.restore'))
  await phone.page.getByText(msg('deleted.done', { name: 'Purchases' })).waitFor()

  await visit(phone, '#/data/purchases', 'Purchases')
  await waitForText(phone, 'receipt.txt')
  await upload(phone, ['new.txt', 'boots'])

  await visit(phone, `#/company/${testbed.shop.id}`, 'Corner Shop')
  const moved = phone.page.getByRole('listitem').filter({ hasText: msgLike('grant.reissued') })
  const link = await moved.getByRole('link').getAttribute('href')
  await moved.getByRole('link').click()
  await revoke(phone)
  await phone.page.getByText(msg('grant.revoked', { company: 'Corner Shop' })).waitFor()
  await assert.rejects(openAsGrantee(link.split('/').at(-1), testbed.vault2), { reason: 'revoked' })
})
