// Tests the example shop's own pages, and signing in there with both wallets.
import assert from 'node:assert/strict'
import { checkScreen, dcann, newPhone, test, testbed, until } from '../lib/index.mjs'
import { msg, msgFirst } from '../lib/texts.mjs'
import { revoke } from './steps-grants.mjs'
import { answerDialog, createPassport, followLink, press, reopen, waitForScreen } from './steps-passport.mjs'
import { checkNewSheet, saveSheet, typeSheetAndKeepChanges } from './steps-sheet.mjs'

test('the shop shows her purchases as text, adds one, and says so when she has said no or revoked', async () => {
  const asCustomer = (command, input) => dcann(command, { wallet: 'customer', input })
  await asCustomer('wallet init --sheet customer.txt')
  await asCustomer(`vault add purchases --class PurchasesAndSpendingHabit --provider ${testbed.vault.id}`)
  await asCustomer('vault put purchases/2026.json -', '{"Shoes":38,"<img src=x onerror=alert(1)>":2}')

  const { page, context } = await newPhone()

  /** Returns a new request link of the shop. */
  const newRequestLink = async () => {
    const redirect = await context.request.get(`${testbed.shop.url}/ask`, { maxRedirects: 0 })
    return redirect.headers().location
  }

  await page.goto(testbed.shop.url)
  await checkScreen(page, 'shop')

  // The customer declines: the test builds the redirect that a wallet would send.
  const link = await newRequestLink()
  const payload = link.split('.').at(-2)
  const request = JSON.parse(Buffer.from(payload, 'base64url'))
  await page.goto(`${request.redirect_uri}?state=${request.state}&error=access_denied`)
  await page.getByText('You declined our request').waitFor()

  // She approves a second request, and buys something.
  await page.goto(await asCustomer(['grant', 'approve', '--yes', await newRequestLink()]))
  await page.getByText('<img src=x onerror=alert(1)>').waitFor()
  await page.getByRole('button', { name: 'Buy Coffee beans' }).click()
  await page.getByText('You have spent €54.50, mostly on Shoes').waitFor()
  await checkScreen(page, 'shop-purchases')
  assert.equal(JSON.parse(await asCustomer('vault ls purchases -o json')).length, 2)

  // After a sign-out, a copy of the cookies opens nothing.
  const cookies = await context.cookies()
  await page.getByRole('button', { name: 'Sign out' }).click()
  await page.getByRole('link', { name: 'Connect your passport' }).waitFor()
  await context.addCookies(cookies)
  await page.reload()
  await page.getByRole('link', { name: 'Connect your passport' }).waitFor()

  await page.goto(await asCustomer(['grant', 'approve', '--yes', await newRequestLink()]))
  await page.getByText('mostly on Shoes').waitFor()
  await asCustomer(`grant revoke ${testbed.shop.id}`)
  await page.reload()
  await page.getByText('You have stopped sharing').waitFor()
  assert.doesNotMatch(await page.locator('main').innerText(), /Shoes/)
  await checkScreen(page, 'shop-revoked')
})

test('a returning customer signs in under one permission, with either wallet and after a new sheet', async () => {
  const phone = await newPhone()
  const { page } = phone
  const sheet = await createPassport(phone)
  const waitForShop = () => waitForScreen(phone, 'Your purchases')

  /** Signs in from the shop's page, and returns the grant that the wallet has named. */
  async function signIn({ approves = false } = {}) {
    await followLink(phone, 'Connect your passport')
    await press(phone, msg('login.yes'))
    if (approves) await press(phone, msg('request.yes'))
    await waitForShop()
    return new URL(page.url()).searchParams.get('grant')
  }

  await page.goto(testbed.shop.url)
  const first = await signIn({ approves: true })
  await press(phone, 'Sign out')
  assert.equal(await signIn(), first)

  // A laptop signs in under the grant that the phone has signed.
  const laptop = (/** @type {string | string[]} */ command) => dcann(command, { wallet: 'returning' })
  const { page: laptopPage, context } = await newPhone()
  async function signInOnLaptop() {
    const redirect = await context.request.get(`${testbed.shop.url}/ask-records`, { maxRedirects: 0 })
    await laptopPage.goto(await laptop(['grant', 'approve', '--yes', redirect.headers().location]))
    await laptopPage.getByRole('heading', { name: 'Your purchases' }).waitFor()
    return new URL(laptopPage.url()).searchParams.get('grant')
  }

  saveSheet('returning.txt', sheet)
  await laptop('wallet recover --keep-keys --yes --undo none returning.txt')
  assert.equal(await signInOnLaptop(), first)

  // The new sheet removes both devices, and the phone gets a new passkey. The holder keeps the permission.
  await phone.open('#/replace-sheet')
  await typeSheetAndKeepChanges(phone, sheet, msg('replace.new'))
  await press(phone, msg('replace.create'))
  const newSheet = await checkNewSheet(phone)
  await press(phone, msg('replace.confirm'))
  await waitForScreen(phone, msg('replace.done'))
  await press(phone, msg('continue'))
  await page.getByRole('checkbox').check() // it is the only one
  await press(phone, msg('review.apply'))
  await page.getByText(msg('review.done')).waitFor()

  for (const removed of [laptopPage, page]) {
    await removed.goto(testbed.shop.url)
    await removed.getByText('We have signed you out').waitFor()
  }
  await checkScreen(page, 'shop-signed-out')
  const kept = await signIn()

  saveSheet('returning-new.txt', newSheet)
  await laptop('wallet recover --keep-keys --yes --undo none returning-new.txt')
  assert.equal(await signInOnLaptop(), kept)

  // Removing the laptop ends its session, although the phone has signed the grant. The phone's session goes on.
  await reopen(phone, '#/safety')
  await press(phone, msgFirst('safety.remove.label'))
  await answerDialog(phone, msg('safety.remove'))
  await waitForScreen(phone, msg('review.none'))
  await until('the shop to sign the laptop out', async () => {
    await laptopPage.goto(testbed.shop.url)
    return laptopPage.getByText('We have signed you out').isVisible()
  })
  await page.goto(testbed.shop.url)
  await waitForShop()

  // After a revocation, a sign-in needs a new approval.
  await reopen(phone, '#/permissions')
  await revoke(phone, /: Corner Shop$/)
  await page.getByRole('button', { name: /: Corner Shop$/ }).waitFor({ state: 'detached' })
  await page.goto(testbed.shop.url)
  await page.getByText('You have stopped sharing').waitFor()
  assert.notEqual(await signIn({ approves: true }), kept)

  // The command line replaces the sheet too, keeps the permission, and signs in under it.
  await laptop('wallet recover --yes --undo none --new-sheet returning-third.txt returning-new.txt')
  await laptop(`grant renew --yes ${testbed.shop.id}`)
  const listed = await laptop('grant list -o json')
  assert.ok(listed.includes(await signInOnLaptop()), 'the sign-in has made a new grant')
})
