// Walks through dcann demo as a new user: connects to the shop, buys, reads the receipts, and revokes.
import assert from 'node:assert/strict'
import { newPhone, startDemo } from '../lib/index.mjs'
import { phoneSize } from '../lib/phone.mjs'
import { followLink, press, waitForScreen } from './steps-passport.mjs'

/**
 * @param {(page: import('playwright-core').Page, name: string) => Promise<unknown>} see is called at the main screens
 */
export async function followDemo(see, flags = []) {
  const { links, stop } = await startDemo(flags)
  try {
    const phone = await newPhone({ synced: true })
    const { page } = phone
    await page.goto(links.shop)
    await followLink(phone, 'Connect your passport')
    await page.waitForURL(`${links.wallet}#*`)
    await waitForScreen(phone, 'Corner Shop asks for your data')
    await page.getByText('Vault One (Free)').waitFor()
    await page.getByRole('heading', { name: 'Not limited' }).waitFor()
    await see(page, 'demo-request')
    await assertPickerVisibleOnLaptop(page)
    await press(phone, 'Yes, with a new passport')

    await page.getByText('has no purchases of yours yet').waitFor()
    const cases = [
      { product: 'Coffee beans', sum: '14.50' },
      { product: 'Olive oil', sum: '25.50' },
      { product: 'Sourdough loaf', sum: '30.30' },
    ]
    for (const { product, sum } of cases) {
      await press(phone, `Buy ${product}`)
      await page.getByText(`You have spent €${sum}`).waitFor()
    }
    await see(page, 'demo-shop')

    await page.goto(links.wallet)
    await press(phone, 'Open my passport')
    await followLink(phone, 'Who looked')
    await page.getByText('Corner Shop added a file').first().waitFor()
    await see(page, 'demo-looked')

    await followLink(phone, 'Permissions')
    await page.getByRole('button', { name: /: Corner Shop$/ }).click()
    await page.getByRole('button', { name: /: Corner Shop$/ }).waitFor({ state: 'detached' })
    await see(page, 'demo-revoked')

    await page.goto(links.shop)
    await page.getByText('You have taken your permission back').waitFor()

    await page.goto(links.explorer)
    await page.getByText('Registry-xy').first().waitFor()
    await see(page, 'demo-explorer')
  } finally {
    await stop()
  }
}

/**
 * Checks that Yes and No do not cover the file picker, and that both are in view without scrolling.
 * @param {import('playwright-core').Page} page
 */
async function assertPickerVisibleOnLaptop(page) {
  const laptop = { width: 1100, height: 700 }
  await page.setViewportSize(laptop)
  await page.evaluate(() => scrollTo(0, 0))

  const picker = await page.getByLabel('an export').boundingBox()
  const buttons = await page.locator('.decision').boundingBox()
  assert.ok(picker && buttons)
  const positions = JSON.stringify({ picker, buttons })
  assert.ok(picker.y + picker.height <= buttons.y, `the buttons cover the file picker: ${positions}`)
  assert.ok(Math.floor(buttons.y + buttons.height) <= laptop.height, `the buttons are out of view: ${positions}`)

  await page.setViewportSize(phoneSize)
}
