// Walks through dcann demo as a new user: connects to the shop, buys, reads the receipts, and revokes.
import assert from 'node:assert/strict'
import { newPhone, startDemo } from '../lib/index.mjs'
import { phoneSize } from '../lib/phone.mjs'
import { msg, msgLike } from '../lib/texts.mjs'
import { revoke } from './steps-grants.mjs'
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
    await waitForScreen(phone, msg('request.title', { company: 'Corner Shop' }))
    await page.getByText(`Vault One (${msg('vaults.free')})`).waitFor()
    await page.getByRole('heading', { name: msg('terms.unlimited') }).waitFor()
    await see(page, 'demo-request')
    await assertPickerVisibleOnLaptop(page)
    await press(phone, msg('first.yes'))

    await page.getByText('has no purchases yet').waitFor()
    await page.getByText('import the sample orders').waitFor()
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
    await press(phone, msg('welcome.open'))
    await followLink(phone, msg('tab.looked'))
    await page
      .getByText(msg('event.appended', { company: 'Corner Shop' }))
      .first()
      .waitFor()
    await see(page, 'demo-looked')

    await followLink(phone, msg('tab.permissions'))
    await revoke(phone, /: Corner Shop$/)
    await page.getByRole('button', { name: /: Corner Shop$/ }).waitFor({ state: 'detached' })
    await see(page, 'demo-revoked')

    await page.goto(links.shop)
    await page.getByText('You have stopped sharing').waitFor()

    await page.goto(links.explorer)
    await page.getByText('Registry-xy').first().waitFor()
    await see(page, 'demo-explorer')
  } finally {
    await stop()
  }
}

/**
 * Checks that Allow and Decline do not cover the file picker, and that both are in view without scrolling.
 * @param {import('playwright-core').Page} page
 */
async function assertPickerVisibleOnLaptop(page) {
  const laptop = { width: 1100, height: 700 }
  await page.setViewportSize(laptop)
  await page.evaluate(() => scrollTo(0, 0))

  const picker = await page.getByLabel(msgLike('first.export')).boundingBox()
  const buttons = await page.locator('.decision').boundingBox()
  assert.ok(picker && buttons)
  const positions = JSON.stringify({ picker, buttons })
  assert.ok(picker.y + picker.height <= buttons.y, `the buttons cover the file picker: ${positions}`)
  assert.ok(Math.floor(buttons.y + buttons.height) <= laptop.height, `the buttons are out of view: ${positions}`)

  await page.setViewportSize(phoneSize)
}
