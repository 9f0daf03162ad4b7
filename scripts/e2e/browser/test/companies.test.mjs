// Tests the list of permissions by company, pictures that cannot be shown, and installing the wallet on a home screen.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { checkScreen, newPhone, test, testbed } from '../lib/index.mjs'
import { msg, msgFirst, msgLike, msgOnly, rowButton } from '../lib/texts.mjs'
import { addFolder, openAsGrantee, requestLink, revoke, upload, waitForGrant, waitForText } from './steps-grants.mjs'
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

const consentTitle = msg('request.title', { company: 'Corner Shop' })

// One holder gives the shop grants ("permissions" on screen), and then revokes them. Each numbered step builds on the
// grants of the steps before. `openAsGrantee` uses a grant as the shop, and so asserts that it is live. `checkScreen`
// checks accessibility and layout.
test('a company has one row; a narrower yes ends the first; she is told what remains, and one button ends all', async () => {
  const phone = await newPhone()
  const assertRevoked = (name, vault) => assert.rejects(openAsGrantee(name, vault), { reason: 'revoked' })

  /**
   * Approves a request of the shop for one folder, and returns the grant's name.
   * - `detail` changes the request.
   * - `notice` must appear on the consent screen. Without `detail`, that screen also goes through `checkScreen`.
   * - `days` shortens the grant. The wallet must then offer to end the earlier, wider grants, and the holder agrees.
   */
  async function approve(folder, { notice, detail, days } = {}) {
    await visit(phone, await requestLink({ detail }), consentTitle)
    if (notice) await waitForText(phone, notice)
    if (notice && !detail) await checkScreen(phone.page, 'request-already')
    for (const box of await phone.page.locator('input[name=folder]').all()) {
      await box.setChecked((await box.inputValue()) === folder)
    }

    if (days) await phone.page.getByLabel(msg('request.days')).selectOption(days)
    await press(phone, msg('request.yes'))
    if (days) {
      await phone.page.getByRole('dialog', { name: msg('company.narrower') }).waitFor()
      await checkScreen(phone.page, 'request-narrower')
      await answerDialog(phone, msg('company.narrower.yes'))
    }

    const name = await waitForGrant(phone)
    await phone.open()
    await unlockWallet(phone)
    return name
  }

  await createPassport(phone)
  await addFolder(phone, 'Purchases')
  await waitForText(phone, msgOnly('folder.granted'))

  // 1. An equal grant leaves the first one live. A narrower one ends both.
  const firstGrant = await approve('purchases')
  const equalGrant = await approve('purchases')
  await openAsGrantee(firstGrant)

  const narrowerGrant = await approve('purchases', {
    notice: msg('company.has', { company: 'Corner Shop' }),
    days: '7',
  })
  await assertRevoked(firstGrant)
  await assertRevoked(equalGrant)

  await openAsGrantee(narrowerGrant)
  await waitForText(phone, msg('folder.shared', { count: 1 }))
  assert.doesNotMatch(await phone.page.locator('main').innerText(), msgLike('folder.granted'))

  // 2. The shop gets more grants, at two vaults, and still has one row.
  const appendGrant = await grantOne(phone, { detail: { actions: ['append'] } })
  await phone.page.goto(`${testbed.shop.url}/ask`)
  await unlockWallet(phone)
  await press(phone, msg('request.yes'))
  await followLink(phone, 'Manage our access')
  await unlockWallet(phone)
  await waitForScreen(phone, 'Corner Shop')
  await waitForText(phone, msg('permissions.open', { count: 3 })) // narrowerGrant, appendGrant, and the grant from the shop's own site

  // Two paid grants at Vault Two make five.
  await addFolder(phone, 'Returns', { vault: 'Vault Two' })
  const paidTerms = { consideration: { kind: 'money', amount: '0.25', currency: 'EUR', per: 'once' } }
  const paidGrant = await approve('returns', { notice: msg('may.append', { what: 'Purchases' }), detail: paidTerms })
  await approve('returns', { notice: msg('may.read', { what: 'Returns' }), detail: paidTerms })
  await openAsGrantee(paidGrant, testbed.vault2)

  await visit(phone, '#/permissions', msg('tab.permissions'))
  await waitForText(phone, msg('permissions.open', { count: 1 })) // this screen counts companies, not grants
  const texts = [
    msg('may.read', { what: 'Purchases' }),
    msg('may.append+read', { what: 'Purchases' }),
    msg('may.read', { what: 'Returns' }),
    msg('grant.paid', { reward: msg('reward.once', { amount: '€0.25' }) }),
  ]
  for (const text of texts) {
    await waitForText(phone, text)
  }

  // 3. Revoking one of the five grants offers to revoke the other four.
  await checkScreen(phone.page, 'companies')
  await followLink(phone, 'Corner Shop')
  await waitForText(phone, msg('permissions.open', { count: 5 }))
  await waitForText(phone, msg('status.superseded'))
  await checkScreen(phone.page, 'company')
  await revoke(phone, rowButton('grant.revoke', msg('may.append', { what: 'Purchases' })))
  await phone.page
    .getByRole('dialog', { name: msg('company.remains', { company: 'Corner Shop', count: 4 }) })
    .getByText(msg('may.read', { what: 'Returns' }))
    .waitFor()
  await checkScreen(phone.page, 'company-remains')
  await assertRevoked(appendGrant)

  // 4. The holder accepts while Vault Two is unreachable. The grants at Vault One end all the same.
  await phone.page.route(`${testbed.vault2.url}/**`, (route) => route.abort())
  await answerDialog(phone, msg('company.revoke'))
  const remaining = msg('company.left', { vault: 'Vault Two', what: msg('may.read', { what: 'Returns' }) })
  await waitForError(phone, `${remaining} ${msg('company.unknown', { company: 'Corner Shop', vault: 'Vault Two' })}`)
  await checkScreen(phone.page, 'company-left')
  await assertRevoked(narrowerGrant)

  await openAsGrantee(paidGrant, testbed.vault2)
  await visit(phone, '#/permissions', msg('tab.permissions'))
  await waitForText(phone, msg('permissions.unreached', { vault: 'Vault Two' }))
  assert.doesNotMatch(await phone.page.locator('main').innerText(), msgLike('permissions.ended'))

  // 5. The holder takes the unreachable vault's folder out of her passport. The wallet still remembers the pending
  // revocation, and repeats it when it is next opened.
  await press(phone, msg('takeOut.how'))
  await answerDialog(phone, msg('takeOut'))
  await waitForScreen(phone, msg('tab.data'))
  await phone.page.reload()
  await unlockWallet(phone)
  await visit(phone, '#/permissions', msg('tab.permissions'))
  await waitForText(phone, msgLike('company.unconfirmed', { vaults: 'Vault Two' }))
  await checkScreen(phone.page, 'company-unconfirmed')

  // 6. The pending revocation must spare a later grant, even if the vault's clock dates that grant earlier. Moving the
  // stored time of the revocation ten minutes ahead simulates such a clock.
  await phone.page.evaluate(() => {
    const key = Object.keys(localStorage).find((name) => name.endsWith('/withdrawals'))
    localStorage[key] = JSON.stringify(
      JSON.parse(localStorage[key], (name, value) => (name === 'time' ? value + 600 : value)),
    )
  })

  const laterGrant = await approve('purchases')
  await visit(phone, '#/permissions', msg('tab.permissions'))

  // Vault Two is reachable again, so the reopened wallet repeats the revocation. A stored revocation lists the `vaults`
  // that have not confirmed it: once that member is gone from localStorage, the retry has finished.
  await phone.page.unrouteAll({ behavior: 'wait' })
  await phone.page.reload()
  await unlockWallet(phone)
  await phone.page.waitForFunction(() => !Object.values(localStorage).some((text) => text.includes('"vaults":')))
  await waitForScreen(phone, msg('tab.permissions'))
  await phone.page.getByText(msgLike('company.unconfirmed')).waitFor({ state: 'detached' })
  await openAsGrantee(laterGrant)
  await assertRevoked(paidGrant, testbed.vault2)

  // 7. The company screen copes with an organisation without grants, and with a text that is no identifier.
  await visit(phone, `#/company/${encodeURIComponent(testbed.vault.id)}`, 'Vault One')
  await waitForText(phone, msgLike('company.none'))
  await visit(phone, '#/company/Call%20this%20number', msg('tab.data'))

  // 8. The shop's site, which was connected in step 2, notices that its grant was revoked in step 4.
  await phone.page.goto(testbed.shop.url)
  await phone.page.getByText('You have stopped sharing').waitFor()
})

test('a vault that cannot sign ends the grant, and only the receipt is missing', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await addFolder(phone, 'Purchases')
  const grant = await grantOne(phone)

  // The vault ends the grant, and then answers as a gate whose hardware module is down.
  await phone.page.route(`${testbed.vault.url}/dcann/grants/*`, async (route) => {
    if (route.request().method() !== 'DELETE') return route.continue()
    const response = await route.fetch()
    return route.fulfill({ response, status: 503, json: { reason: 'unavailable', ended: true } })
  })

  await visit(phone, '#/permissions', msg('tab.permissions'))
  await revoke(phone, rowButton('grant.revoke', 'Corner Shop'))
  await waitForError(phone, msgFirst('error.grant.unreceipted'))
  assert.equal(await phone.page.getByRole('dialog').count(), 0)
  await assert.rejects(openAsGrantee(grant), { reason: 'revoked' })
})

test('a picture that is not shown says why', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await addFolder(phone, 'Photos')
  await upload(phone, ['phone.heic', Buffer.alloc(10), 'image/heic'])
  writeFileSync(join(testbed.dir, 'large.jpg'), Buffer.alloc(25_000_001)) // Playwright is slow to pass so large a buffer
  await phone.page.locator('main input[type=file]').setInputFiles(join(testbed.dir, 'large.jpg'))
  await waitForText(phone, 'large.jpg')
  await visit(phone, '#/data/photos/file/large.jpg', 'large.jpg')
  await waitForText(phone, msg('file.large', { most: '25 MB' }))
  await visit(phone, '#/data/photos/file/phone.heic', 'phone.heic')
  await waitForText(phone, msg('file.format'))
})

test('Chromium would put the wallet on a home screen', async () => {
  const phone = await newPhone({ program: 'chromium' })
  await phone.open()
  const { data, errors } = await phone.cdp.send('Page.getAppManifest')
  assert.deepEqual(errors, [])

  const { installabilityErrors } = await phone.cdp.send('Page.getInstallabilityErrors')
  assert.deepEqual(
    installabilityErrors.map(({ errorId }) => errorId).filter((id) => id !== 'in-incognito'),
    [],
  )

  // In a private window, as here, Chromium may stop before it loads the icons.
  const { icons } = JSON.parse(data)
  const sizes = await phone.page.evaluate(
    (all) =>
      Promise.all(
        all.map(async (icon) => {
          const picture = Object.assign(new Image(), { src: icon.src })
          await picture.decode()
          return `${icon.sizes} ${picture.width}x${picture.height}`
        }),
      ),
    icons,
  )

  assert.deepEqual(sizes, ['192x192 192x192', '512x512 512x512'])
})
