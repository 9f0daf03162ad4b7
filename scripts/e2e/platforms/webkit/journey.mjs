// The wallet's main journey in WebKit, against the demo that TestBrowserWalletWorksInWebKit has started.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readdirSync, rmSync } from 'node:fs'
import { until } from '../../browser/lib/testbed.mjs'
import { msg } from '../../browser/lib/texts.mjs'
import { startWebKit } from './browser.mjs'

/** @typedef {import('../../browser/lib/webdriver.mjs').WebDriver} WebDriver */

const { DEMO_SHOP, DEMO_WALLET, DEMO_EXPLORER, DEMO_ORDERS } = process.env

/** @param {WebDriver} browser */
async function connectAndBuy(browser) {
  await browser.goto(DEMO_SHOP)
  await browser.press('Connect your passport')
  await browser.press(msg('first.yes'))
  await browser.press(msg('passkey.tap.yes'))
  await browser.press('Buy Coffee beans')
  await browser.says('You have spent €14.50')
}

/** @param {WebDriver} browser */
async function importOrders(browser) {
  await browser.goto(DEMO_WALLET)
  await browser.press(msg('welcome.open'))
  await browser.press(msg('addSheet.later'))
  await browser.press(msg('import.title'))
  await browser.chooseFile(DEMO_ORDERS)
  await browser.press(msg('import.read'))
  await browser.press(msg('import.store', { count: 72 }))
  await browser.says(msg('import.done', { count: 72 }))
}

/** @param {WebDriver} browser */
async function downloadCopy(browser) {
  await browser.press(msg('tab.data'))
  await browser.press(msg('data.download'))

  const content = await until('a whole ZIP file', () => {
    const copy = readdirSync('.').find((name) => name.endsWith('.zip'))
    if (!copy) return undefined

    const unpacked = execFileSync('unzip', ['-p', copy], { encoding: 'utf8', stdio: 'pipe' })
    rmSync(copy)
    return unpacked
  })
  assert.match(content, /Coffee beans/)
}

/** @param {WebDriver} browser */
async function revoke(browser) {
  await browser.press(msg('tab.looked'))
  await browser.says(msg('event.appended', { company: 'Corner Shop' }))
  await browser.press(msg('tab.permissions'))
  await browser.press(msg('grant.revoke'))
  await browser.press(msg('grant.revoke'), '//dialog')
  await browser.says(msg('status.revoked'))

  await browser.goto(DEMO_SHOP)
  await browser.says('You have stopped sharing')
}

// WebKitGTK's own cryptography refuses about one Ed25519 key in 200. Only after such a refusal does the journey begin again.
const maxAttempts = 3

for (let attempt = 1; ; attempt++) {
  const { browser, reports, stop } = await startWebKit()
  try {
    await connectAndBuy(browser)
    await importOrders(browser)
    await downloadCopy(browser)
    await revoke(browser)
    await browser.goto(DEMO_EXPLORER)
    await browser.says('Registry-xy')
    assert.deepEqual(reports.error, [])
    break
  } catch (error) {
    console.log(`attempt ${attempt} has failed:`, reports)
    if (reports.ed25519.length === 0 || attempt === maxAttempts) throw error
  } finally {
    await stop()
  }
}
