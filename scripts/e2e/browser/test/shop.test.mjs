// Tests the example shop's own pages. Its customer answers on the command line here.
import assert from 'node:assert/strict'
import { checkScreen, dcann, newPhone, test, testbed } from '../lib/index.mjs'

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
