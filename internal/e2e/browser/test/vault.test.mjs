// Tests moving to another vault, an unreachable vault, and a vault that is restored from a backup.
// The screens call a grant a "permission", and revoking it "taking it back". A move or a renewal stores a new grant,
// the successor, and then ends the old one. grantOne gives the shop a grant, and returns the grant's name.
// openAsGrantee uses a grant as the shop, and rejects with the vault's reason if the grant is not live.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { dropResponse } from '../lib/http.mjs'
import { checkScreen, dcann, newPhone, test, testbed, until } from '../lib/index.mjs'
import { addFolder, openAsGrantee, upload, waitForText } from './steps-grants.mjs'
import { grantOne } from './steps-move.mjs'
import {
  answerDialog,
  createPassport,
  followLink,
  press,
  unlockWallet,
  visit,
  waitForError,
  waitForScreen,
} from './steps-passport.mjs'

test('she changes her vault, is interrupted twice, and the shop reads on', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await addFolder(phone, 'Purchases')
  await upload(phone, ['a.json', '{"Shoes":38}'], ['b.json', '{"Socks":2}'])

  // The shop gets two grants: one that the holder will leave behind, and one through its own site.
  const unwantedGrant = await grantOne(phone, { detail: { life: 'P1D' } })
  await phone.page.goto(testbed.shop.url)
  await followLink(phone, 'Connect your passport')
  await unlockWallet(phone)
  await press(phone, 'Yes, allow')
  await phone.page.getByText('You have spent €40.00').waitFor()
  const shopURL = phone.page.url()

  // First interruption: copying b.json fails.
  await phone.open('#/move-vault')
  await unlockWallet(phone)
  await phone.page.getByLabel('Vault Two').check()
  await checkScreen(phone.page, 'move-vault')
  await press(phone, 'Continue')
  await waitForText(phone, '1 folder · 2 files')
  await phone.page.locator(`input[value=${unwantedGrant}]`).uncheck()
  await checkScreen(phone.page, 'move-vault-confirm')
  await phone.page.route(`${testbed.vault2.url}/s/*/b.json`, (route) => route.abort(), { times: 1 })
  await press(phone, 'Move now')
  await waitForError(phone, 'The vault does not answer')
  await phone.page.reload()
  await unlockWallet(phone)
  await waitForText(phone, 'Your folders are still at Vault One')
  await checkScreen(phone.page, 'move-vault-resume')

  // When the copy resumes, the shop adds a file: a purchase of €14.50.
  const tab = await phone.context.newPage()
  await phone.page.route(
    `${testbed.vault2.url}/s/*/b.json`,
    async (route) => {
      await tab.goto(shopURL)
      await tab.getByRole('button', { name: 'Buy Coffee beans' }).click()
      await tab.getByText('You have spent €54.50').waitFor()
      await tab.close()
      await route.continue()
    },
    { times: 1 },
  )

  // Second interruption: the new vault stores the successor, but its response is lost.
  await phone.page.route(`${testbed.vault2.url}/dcann/grants`, dropResponse, { times: 1 })
  await press(phone, 'Finish the move')
  await waitForError(phone, 'The vault does not answer')
  await phone.page.reload()
  await unlockWallet(phone)
  await waitForText(phone, 'Your folders are at Vault Two')
  await press(phone, 'Finish the move')
  await waitForScreen(phone, 'You have moved to Vault Two')
  await checkScreen(phone.page, 'move-vault-done')

  // Only the ticked grant has moved. The receipts and the shop's new file are there too.
  await visit(phone, `#/company/${testbed.shop.id}`, 'Corner Shop')
  await waitForText(phone, 'Current (1)')
  await assert.rejects(openAsGrantee(unwantedGrant), { reason: 'revoked' })

  await visit(phone, '#/looked', 'Who looked')
  await waitForText(phone, 'Corner Shop added a file') // a receipt of the old vault
  await phone.page.goto(shopURL)
  await phone.page.getByText('You have spent €54.50').waitFor()
})

test('her vault is restored and she confirms a permission; it dies and she takes the folder out', async () => {
  const vault = testbed.vault2

  /** Changes the value of a flag for the vault's next start. */
  const setFlag = (name, value) => vault.command.splice(vault.command.indexOf(name) + 1, 1, value)
  const phone = await newPhone()
  await createPassport(phone, { vault: 'Vault Two' })
  await addFolder(phone, 'Purchases')
  await upload(phone, ['a.txt', 'hello'])

  const name = await grantOne(phone)
  const readAsShop = async () => (await openAsGrantee(name, vault)).get('a.txt')

  // A restore from a backup pauses the grant, until the holder confirms it.
  const socket = `unix:${join(testbed.dir, 'vault2.sock')}`
  await vault.stop()
  setFlag('--admin', socket)
  await vault.start()
  await dcann(`gate backup --admin ${socket} --to vault2.backup`)
  await vault.stop()
  await dcann('gate restore --data restored vault2.backup')
  setFlag('--data', join(testbed.dir, 'restored'))
  await vault.start()
  await assert.rejects(readAsShop(), { reason: 'paused' })

  await visit(phone, '#/permissions', 'Permissions')
  await waitForText(phone, 'Please check (1)')
  await followLink(phone, 'Corner Shop')
  await waitForText(phone, 'was restored from a backup')
  await checkScreen(phone.page, 'permission-paused')
  await press(phone, 'It still holds')
  await waitForText(phone, /^Active$/)
  await readAsShop()
  await visit(phone, '#/looked', 'Who looked')
  await waitForText(phone, 'Your vault was restored')
  await waitForText(phone, 'order of all 3 receipts')
  assert.equal(await phone.page.locator('main .notice').count(), 0)

  // The vault dies. Revoking fails, and each screen says what is missing.
  await visit(phone, '#/permissions', 'Permissions')
  await vault.stop()
  await press(phone, 'Take back: Corner Shop')
  await phone.page.getByRole('dialog').waitFor()
  await checkScreen(phone.page, 'take-out')
  await answerDialog(phone, 'Cancel')
  await waitForError(phone, 'not taken back yet')
  await visit(phone, '#/looked', 'Who looked')
  await waitForText(phone, 'Receipts of Vault Two are missing')
  await visit(phone, '#/data/purchases', 'Purchases')
  await waitForError(phone, 'The vault does not answer')
  await checkScreen(phone.page, 'folder-dead')
  await visit(phone, '#/permissions', 'Permissions')
  await checkScreen(phone.page, 'permissions-dead')

  // Taking the folder (a "strand") out of the passport locks the shop out, even when the vault returns.
  await press(phone, 'See how')
  await answerDialog(phone, 'Take out of my passport')
  await waitForText(phone, 'Nothing here yet')
  await vault.start()
  await until('the vault to refuse the shop', () =>
    readAsShop().then(
      () => false,
      (error) => error.reason === 'strand-gone',
    ),
  )

  // Bringing the folder back restores its file, but not the grant.
  await followLink(phone, 'Recently deleted')
  await press(phone, 'Bring back: Purchases')
  await waitForText(phone, 'There is nothing to bring back')
  await visit(phone, '#/data/purchases', 'Purchases')
  await waitForText(phone, 'a.txt')
  await assert.rejects(readAsShop(), { reason: 'revoked' })
})

test('no old permission outlives a revocation or comes back with a move, and leaving deletes at a former vault', async () => {
  const phone = await newPhone()

  /** Takes the folder Purchases out of the passport while its vault is unreachable. */
  async function takeFolderOut(vault) {
    await phone.page.route(`${vault.url}/**`, (route) => route.abort())
    await visit(phone, '#/data/purchases', 'Purchases')
    await press(phone, 'Take out of my passport')
    await answerDialog(phone, 'Take out of my passport')
    await waitForScreen(phone, 'My data')
    await phone.page.unrouteAll({ behavior: 'wait' })
  }

  async function renew(name) {
    await visit(phone, `#/permissions/${name}`, 'Corner Shop')
    await press(phone, 'Renew')
    await answerDialog(phone, 'Renew')
  }

  // One grant stays behind at Vault Two. Two more are given at Vault One.
  await createPassport(phone, { vault: 'Vault Two' })
  await addFolder(phone, 'Purchases')
  const leftBehindGrant = await grantOne(phone) // Vault Two never hears of its end
  await takeFolderOut(testbed.vault2)
  await addFolder(phone, 'Purchases', { vault: 'Vault One' })

  const renewedGrant = await grantOne(phone)
  const interruptedGrant = await grantOne(phone)

  // A renewal stores its successor, but fails to end the old grant. That makes four grants.
  await phone.page.route(`${testbed.vault.url}/dcann/grants/${interruptedGrant}?*`, (route) => route.abort(), {
    times: 1,
  })
  await renew(interruptedGrant)
  await waitForError(phone, 'The vault does not answer')
  await visit(phone, `#/company/${testbed.shop.id}`, 'Corner Shop')
  await waitForText(phone, 'Current (4)')

  // Revoke the successor, the only row that links to none of the known grants. Its predecessor must end with it. "Keep"
  // declines to revoke the shop's other grants.
  const knownGrantSelectors = [leftBehindGrant, renewedGrant, interruptedGrant].map((name) => `[href$=${name}]`)
  await phone.page.locator(`li:has(a:not(${knownGrantSelectors})) button`).click()
  await answerDialog(phone, 'Keep')
  await waitForText(phone, 'Current (2)')
  await assert.rejects(openAsGrantee(interruptedGrant), { reason: 'revoked' })

  // A move back to Vault Two offers only the renewed grant's successor, and ends the grant that stayed behind.
  await renew(renewedGrant)
  await phone.page.getByText('The permission is renewed').waitFor()
  await visit(phone, '#/move-vault', 'Move to another vault')
  await phone.page.getByLabel('Vault Two').check()
  await press(phone, 'Continue')
  await waitForText(phone, 'Permissions to keep')
  assert.equal(await phone.page.getByRole('checkbox').count(), 1, 'a revoked or replaced grant is offered')

  await press(phone, 'Move now')
  await waitForScreen(phone, 'You have moved to Vault Two')
  await assert.rejects(openAsGrantee(leftBehindGrant, testbed.vault2), { reason: 'revoked' })

  await visit(phone, `#/company/${testbed.shop.id}`, 'Corner Shop')
  await waitForText(phone, 'Current (1)')

  // Closing the passport also deletes a folder that was taken out of it.
  await takeFolderOut(testbed.vault2)
  await visit(phone, '#/leave', 'Close my passport')
  const folderDeletion = phone.page.waitForResponse(
    (r) =>
      r.request().method() === 'DELETE' && r.url().startsWith(`${testbed.vault2.url}/dcann/places/purchases`) && r.ok(),
  )
  await press(phone, 'Delete and close')
  await answerDialog(phone, 'Delete and close')
  await folderDeletion
  await waitForScreen(phone, 'Your passport is closed')
})

test('a grant that she revokes while a move is interrupted leaves no successor', async () => {
  const phone = await newPhone()
  await createPassport(phone, { vault: 'Vault One' })
  await addFolder(phone, 'Purchases')
  const name = await grantOne(phone)

  // The move stores the successor, but the request that ends the old grant is lost.
  await phone.page.route(`${testbed.vault.url}/dcann/grants/${name}?*`, (route) => route.abort(), { times: 1 })
  const endRequest = phone.page.waitForRequest(`${testbed.vault.url}/dcann/grants/${name}?*`)
  await visit(phone, '#/move-vault', 'Move to another vault')
  await phone.page.getByLabel('Vault Two').check()
  await press(phone, 'Continue')
  await waitForText(phone, 'Permissions to keep')
  await press(phone, 'Move now')

  const request = await endRequest
  const url = new URL(request.url())
  const successor = url.searchParams.get('successor')
  await waitForError(phone, 'does not answer')

  // Another device, which knows of no successor, revokes the old grant.
  const headers = { authorization: await request.headerValue('authorization') }
  assert.ok((await fetch(url.origin + url.pathname, { method: 'DELETE', headers })).ok)
  await phone.page.reload()
  await unlockWallet(phone)
  await press(phone, 'Finish the move')
  await waitForScreen(phone, 'You have moved to Vault Two')
  await assert.rejects(openAsGrantee(successor, testbed.vault2), { reason: 'revoked' })
})

test('the wallet repeats an end that her vault has forgotten, tells of lost files, and undoes no edit of another tab', async () => {
  const phone = await newPhone()
  await createPassport(phone, { vault: 'Vault One' })
  await addFolder(phone, 'Purchases')

  // The holder revokes one of two grants. "Keep" declines to revoke the other.
  const revokedGrant = await grantOne(phone)
  await grantOne(phone)
  await visit(phone, `#/company/${testbed.shop.id}`, 'Corner Shop')
  await phone.page.locator(`li:has(a[href$=${revokedGrant}]) button`).click()
  await answerDialog(phone, 'Keep')
  await waitForText(phone, 'Current (1)')

  // Mock a vault that has lost an hour of changes, and lists the revoked grant as live again.
  await phone.page.route(`${testbed.vault.url}/dcann/holder?*`, async (route) => {
    const response = await route.fetch()
    const { places, grants } = await response.json()
    const lost = [{ from: '2026-03-01T10:00:00Z', to: '2026-03-01T11:00:00Z' }]
    await route.fulfill({
      response,
      json: { places, lost, grants: grants.map((grant) => ({ ...grant, status: 'live', receipt: '' })) },
    })
  })

  const repeatedRevocation = phone.page.waitForRequest((r) => r.method() === 'DELETE')
  await visit(phone, '#/data', 'My data')
  await waitForText(phone, 'Vault One has gone back to an earlier state')
  assert.equal((await repeatedRevocation).url(), `${testbed.vault.url}/dcann/grants/${revokedGrant}`)

  await visit(phone, `#/company/${testbed.shop.id}`, 'Corner Shop')
  await waitForText(phone, 'Current (1)')
  await phone.page.unrouteAll({ behavior: 'wait' })

  // Simulate a second tab: keep an edit form, save a change through a new form, and then submit the stale one.
  await visit(phone, '#/data/purchases/edit', 'Edit “Purchases”')
  const staleForm = await phone.page.locator('main form').elementHandle()
  await visit(phone, '#/data', 'My data')
  await visit(phone, '#/data/purchases/edit', 'Edit “Purchases”')
  await phone.page.locator('[name=tags]').fill('shoes')
  await press(phone, 'Save')
  await waitForText(phone, '#shoes')
  await staleForm.evaluate((form) => form.ownerDocument.querySelector('main').append(form))
  await phone.page.locator('[name=tags]').fill('socks')
  await press(phone, 'Save')
  await waitForError(phone, 'changed in another tab or on another device')
})
