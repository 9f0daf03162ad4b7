// Tests the explorer, a registry's public web pages.
import assert from 'node:assert/strict'
import { checkScreen, dcann, newPhone, register, test, testbed, until } from '../lib/index.mjs'

test('the explorer shows countries, organisations, a proof and the log', async () => {
  const hostile = '<img src=x onerror=alert(1)> & Co'
  await register(hostile, '--role recipient --domain localhost:1 --use Marketing:Interest,life=P30D,frequency=4/P30D')
  await register('Not accredited', '--role recipient --domain localhost:1 --use Marketing:Interest', {
    accredited: false,
  })

  const passport = (await dcann('wallet init --sheet explored.txt', { wallet: 'explored', country: 'xy' })).trim()
  await dcann(`vault add recipes --class Interest --visibility public --provider ${testbed.vault.id}`, {
    wallet: 'explored',
    country: 'xy',
  })

  const phone = await newPhone()
  const { page } = phone
  const reloadUntil = (text) =>
    until(`the page says ${text}`, async () => {
      await page.reload()
      return (await page.getByText(text).count()) > 0
    })

  await page.goto(`${testbed.xz.url}/explorer`)
  assert.equal(await page.getByText('Responding').count(), 2)
  await checkScreen(page, 'explorer-countries')

  // Only accredited organisations are listed, and a hostile name stays text.
  await page.getByRole('link', { name: 'Organisations in XZ' }).click()
  await reloadUntil('May ask for Interest, for Marketing. At most: for 30 days; 4 accesses in 30 days.')
  assert.equal(await page.getByRole('link', { name: hostile }).count(), 1)
  assert.equal((await page.locator('img, script').count()) + (await page.getByText('Not accredited').count()), 0)
  await checkScreen(page, 'explorer-organisations')

  // An organisation is found by a part of its name, and a passport by its identifier.
  await page.getByLabel('Identifier').fill('vault o')
  await page.keyboard.press('Enter')
  await page.getByText('People cannot be found by name.').waitFor()
  await checkScreen(page, 'explorer-search')
  await page.getByRole('link', { name: 'Vault One' }).click()
  await page.getByRole('definition').getByText(testbed.vault.url).waitFor()
  await checkScreen(page, 'explorer-organisation')

  await page.getByLabel('Identifier').fill(passport)
  await page.keyboard.press('Enter')
  await page.waitForURL((url) => decodeURIComponent(url.href).includes(passport)) // the vault's page has a seal too
  await page.getByText('The seal is in the public log.').waitFor()
  await reloadUntil(`${testbed.vault.url}/s/`)
  await checkScreen(page, 'explorer-passport')
  await page.getByRole('link', { name: 'Vault One' }).waitFor()
  await page.getByText('Operation 0: create').waitFor()

  // The passport lives in another country than the node that shows it.
  for (const name of ['DID document', 'JWK Set']) {
    const url = await page.getByRole('link', { name }).evaluate((link) => link.href)
    const tab = await page.context().newPage()
    await tab.goto(url)
    await tab.getByText('grant-1').waitFor()
    await tab.close()
  }

  await page.getByRole('link', { name: 'XY', exact: true }).click()
  await page.getByRole('img', { name: /the log grew to \d+ entries/ }).waitFor()
  await checkScreen(page, 'explorer-log')

  // A country that is down is reported as such.
  await testbed.xy.stop()
  await page.goto(`${testbed.xz.url}/explorer/`)
  await reloadUntil('No recent proof')
  await page.goto(`${testbed.xz.url}/explorer/record?id=vault`)
  await page.getByText('These countries could not be searched now: XY').waitFor()
})
