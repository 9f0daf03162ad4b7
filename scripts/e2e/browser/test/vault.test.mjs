// Tests moving to another vault, an unreachable vault, and a vault that is restored from a backup.
// The screens call a grant a "permission", and revoking it "stop sharing". A move or a renewal stores a new grant,
// the successor, and then ends the old one. grantOne gives the shop a grant, and returns the grant's name.
// openAsGrantee uses a grant as the shop, and rejects with the vault's reason if the grant is not live.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { dropResponse } from '../lib/http.mjs'
import { checkScreen, dcann, newPhone, test, testbed, until } from '../lib/index.mjs'
import { msg, msgLike, msgOnly, rowButton } from '../lib/texts.mjs'
import { addFolder, confirmRevocation, openAsGrantee, revoke, upload, waitForText } from './steps-grants.mjs'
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
  await phone.page.goto(`${testbed.shop.url}/ask`)
  await unlockWallet(phone)
  await press(phone, msg('request.yes'))
  await phone.page.getByText('You have spent €40.00').waitFor()
  const shopURL = phone.page.url()

  // First interruption: copying b.json fails.
  await phone.open('#/move-vault')
  await unlockWallet(phone)
  await phone.page.getByLabel('Vault Two').check()
  await checkScreen(phone.page, 'move-vault')
  await press(phone, msg('continue'))
  await waitForText(phone, `${msg('moveVault.folders', { count: 1 })} · ${msg('moveVault.files', { count: 2 })}`)
  await phone.page.locator(`input[value=${unwantedGrant}]`).uncheck()
  await checkScreen(phone.page, 'move-vault-confirm')
  await phone.page.route(`${testbed.vault2.url}/s/*/b.json`, (route) => route.abort(), { times: 1 })
  await press(phone, msg('moveVault.go'))
  await waitForError(phone, msg('error.gate.unreachable'))
  await phone.page.reload()
  await unlockWallet(phone)
  await waitForText(phone, msgLike('moveVault.before', { from: 'Vault One' }))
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
  await press(phone, msg('moveVault.goOn'))
  await waitForError(phone, msg('error.gate.unreachable'))
  await phone.page.reload()
  await unlockWallet(phone)
  await waitForText(phone, msgLike('moveVault.after', { to: 'Vault Two' }))
  await press(phone, msg('moveVault.goOn'))
  await waitForScreen(phone, msg('moveVault.done', { to: 'Vault Two' }))
  await checkScreen(phone.page, 'move-vault-done')

  // Only the ticked grant has moved. The receipts and the shop's new file are there too.
  await visit(phone, `#/company/${testbed.shop.id}`, 'Corner Shop')
  await waitForText(phone, msg('permissions.open', { count: 1 }))
  await assert.rejects(openAsGrantee(unwantedGrant), { reason: 'revoked' })

  await visit(phone, '#/looked', msg('tab.looked'))
  await waitForText(phone, msg('event.appended', { company: 'Corner Shop' })) // a receipt of the old vault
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

  await visit(phone, '#/permissions', msg('tab.permissions'))
  await waitForText(phone, msg('permissions.urgent', { count: 1 }))
  await followLink(phone, 'Corner Shop')
  await waitForText(phone, msgLike('why.paused'))
  await checkScreen(phone.page, 'permission-paused')
  await press(phone, msg('grant.confirm'))
  await waitForText(phone, msgOnly('status.live'))
  await readAsShop()
  await visit(phone, '#/looked', msg('tab.looked'))
  await waitForText(phone, msgLike('event.restored'))
  await waitForText(phone, msg('looked.checked', { count: 3 }))
  assert.equal(await phone.page.locator('main .notice').count(), 0)

  // The vault dies. Revoking fails, and each screen says what is missing.
  await visit(phone, '#/permissions', msg('tab.permissions'))
  await vault.stop()
  await revoke(phone, rowButton('grant.revoke', 'Corner Shop'))
  await phone.page.getByRole('dialog').waitFor()
  await checkScreen(phone.page, 'take-out')
  await answerDialog(phone, msg('cancel'))
  await waitForError(phone, msgLike('company.left', { vault: 'Vault Two' }))
  await visit(phone, '#/looked', msg('tab.looked'))
  await waitForText(phone, msg('looked.unreached', { vault: 'Vault Two' }))
  await visit(phone, '#/data/purchases', msg('shapes.purchase'))
  await waitForError(phone, msg('error.gate.unreachable'))
  await checkScreen(phone.page, 'folder-dead')
  await visit(phone, '#/permissions', msg('tab.permissions'))
  await checkScreen(phone.page, 'permissions-dead')

  // Taking the folder (a "strand") out of the passport locks the shop out, even when the vault returns.
  await press(phone, msg('takeOut.how'))
  await answerDialog(phone, msg('takeOut'))
  await waitForText(phone, msg('data.none'))
  await vault.start()
  await until('the vault to refuse the shop', () =>
    readAsShop().then(
      () => false,
      (error) => error.reason === 'strand-gone',
    ),
  )

  // Bringing the folder back restores its file, but not the grant.
  await followLink(phone, msg('deleted.title'))
  await press(phone, rowButton('deleted.back', 'Purchases'))
  await waitForText(phone, msg('deleted.none'))
  await visit(phone, '#/data/purchases', msg('shapes.purchase'))
  await waitForText(phone, 'a.txt')
  await assert.rejects(readAsShop(), { reason: 'revoked' })
})

test('no old permission outlives a revocation or comes back with a move, and leaving deletes at a former vault', async () => {
  const phone = await newPhone()

  /** Takes the folder Purchases out of the passport while its vault is unreachable. */
  async function takeFolderOut(vault) {
    await phone.page.route(`${vault.url}/**`, (route) => route.abort())
    await visit(phone, '#/data/purchases', msg('shapes.purchase'))
    await press(phone, msg('takeOut'))
    await answerDialog(phone, msg('takeOut'))
    await waitForScreen(phone, msg('tab.data'))
    await phone.page.unrouteAll({ behavior: 'wait' })
  }

  async function renew(name) {
    await visit(phone, `#/permissions/${name}`, 'Corner Shop')
    await press(phone, msg('grant.renew'))
    await answerDialog(phone, msg('grant.renew'))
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
  await waitForError(phone, msg('error.gate.unreachable'))
  await visit(phone, `#/company/${testbed.shop.id}`, 'Corner Shop')
  await waitForText(phone, msg('permissions.open', { count: 4 }))

  // Revoke the successor, the only row that links to none of the known grants. Its predecessor must end with it. "Keep"
  // declines to revoke the shop's other grants.
  const knownGrantSelectors = [leftBehindGrant, renewedGrant, interruptedGrant].map((name) => `[href$=${name}]`)
  await phone.page.locator(`li:has(a:not(${knownGrantSelectors})) button`).click()
  await confirmRevocation(phone)
  await answerDialog(phone, msg('company.keep'))
  await waitForText(phone, msg('permissions.open', { count: 2 }))
  await assert.rejects(openAsGrantee(interruptedGrant), { reason: 'revoked' })

  // A move back to Vault Two offers only the renewed grant's successor, and ends the grant that stayed behind.
  await renew(renewedGrant)
  await phone.page.getByText(msg('grant.renewed')).waitFor()
  await visit(phone, '#/move-vault', msg('moveVault.title'))
  await phone.page.getByLabel('Vault Two').check()
  await press(phone, msg('continue'))
  await waitForText(phone, msg('moveVault.keep'))
  assert.equal(await phone.page.getByRole('checkbox').count(), 1, 'a revoked or replaced grant is offered')

  await press(phone, msg('moveVault.go'))
  await waitForScreen(phone, msg('moveVault.done', { to: 'Vault Two' }))
  await assert.rejects(openAsGrantee(leftBehindGrant, testbed.vault2), { reason: 'revoked' })

  await visit(phone, `#/company/${testbed.shop.id}`, 'Corner Shop')
  await waitForText(phone, msg('permissions.open', { count: 1 }))

  // Closing the passport also deletes a folder that was taken out of it.
  await takeFolderOut(testbed.vault2)
  await visit(phone, '#/leave', msg('leave.title'))
  const folderDeletion = phone.page.waitForResponse(
    (r) =>
      r.request().method() === 'DELETE' && r.url().startsWith(`${testbed.vault2.url}/dcann/places/purchases`) && r.ok(),
  )
  await press(phone, msg('leave.close'))
  await answerDialog(phone, msg('leave.close'))
  await folderDeletion
  await waitForScreen(phone, msg('leave.closed'))
})

test('a grant that she revokes while a move is interrupted leaves no successor', async () => {
  const phone = await newPhone()
  await createPassport(phone, { vault: 'Vault One' })
  await addFolder(phone, 'Purchases')
  const name = await grantOne(phone)

  // The move stores the successor, but the request that ends the old grant is lost.
  await phone.page.route(`${testbed.vault.url}/dcann/grants/${name}?*`, (route) => route.abort(), { times: 1 })
  const endRequest = phone.page.waitForRequest(`${testbed.vault.url}/dcann/grants/${name}?*`)
  await visit(phone, '#/move-vault', msg('moveVault.title'))
  await phone.page.getByLabel('Vault Two').check()
  await press(phone, msg('continue'))
  await waitForText(phone, msg('moveVault.keep'))
  await press(phone, msg('moveVault.go'))

  const request = await endRequest
  const url = new URL(request.url())
  const successor = url.searchParams.get('successor')
  await waitForError(phone, msg('error.gate.unreachable'))

  // Another device, which knows of no successor, revokes the old grant.
  const headers = { authorization: await request.headerValue('authorization') }
  assert.ok((await fetch(url.origin + url.pathname, { method: 'DELETE', headers })).ok)
  await phone.page.reload()
  await unlockWallet(phone)
  await press(phone, msg('moveVault.goOn'))
  await waitForScreen(phone, msg('moveVault.done', { to: 'Vault Two' }))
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
  await confirmRevocation(phone)
  await answerDialog(phone, msg('company.keep'))
  await waitForText(phone, msg('permissions.open', { count: 1 }))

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
  await visit(phone, '#/data', msg('tab.data'))
  await waitForText(phone, msgLike('data.lost', { vault: 'Vault One' }))
  assert.equal((await repeatedRevocation).url(), `${testbed.vault.url}/dcann/grants/${revokedGrant}`)

  await visit(phone, `#/company/${testbed.shop.id}`, 'Corner Shop')
  await waitForText(phone, msg('permissions.open', { count: 1 }))
  await phone.page.unrouteAll({ behavior: 'wait' })

  // Simulate a second tab: keep an edit form, save a change through a new form, and then submit the stale one.
  await visit(phone, '#/data/purchases/edit', msg('form.edit', { folder: 'Purchases' }))
  const staleForm = await phone.page.locator('main form').elementHandle()
  await visit(phone, '#/data', msg('tab.data'))
  await visit(phone, '#/data/purchases/edit', msg('form.edit', { folder: 'Purchases' }))
  await phone.page.locator('[name=tags]').fill('shoes')
  await press(phone, msg('form.save'))
  await waitForText(phone, '#shoes')
  await staleForm.evaluate((form) => form.ownerDocument.querySelector('main').append(form))
  await phone.page.locator('[name=tags]').fill('socks')
  await press(phone, msg('form.save'))
  await waitForError(phone, msg('error.folder.changed'))
})
