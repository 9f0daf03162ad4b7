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
  await reloadUntil(
    'Can request Interest. Purpose: Marketing. Limits: grant lasts up to 30 days; used up to 4 times every 30 days.',
  )
  assert.equal(await page.getByRole('link', { name: hostile }).count(), 1)
  assert.equal((await page.locator('img, script').count()) + (await page.getByText('Not accredited').count()), 0)
  await checkScreen(page, 'explorer-organisations')

  // An organisation is found by a part of its name, and a passport by its identifier.
  await page.getByLabel('Identifier').fill('vault o')
  await page.keyboard.press('Enter')
  await page.getByText("You can't search for people by name.").waitFor()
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
  await page.getByText("We couldn't search these countries: XY").waitFor()
})

test("an organisation's page warns unless it is accredited, and shows names and reasons as text", async () => {
  const name = 'Tax <img src=x onerror=alert(1)> \u05de\u05e1'
  const reason = '<b>Forged</b> papers \u05de\u05e1'
  const { id } = await register(name, '--role recipient --domain tax.example --use Marketing:Interest', {
    accredited: false,
  })

  const { page } = await newPhone()
  const banner = page.getByRole('note')
  const status = page.getByRole('definition').first()
  const decide = async (decision, why) => {
    await dcann([
      'org',
      'status',
      '--yes',
      '--accreditation-key',
      'xz/accreditation.pem',
      '--status',
      decision,
      '--reason',
      why,
      id,
    ])
    await dcann(['prove', id])
    await page.reload()
  }

  await page.goto(`${testbed.xz.url}/explorer/record?id=${id}`)
  assert.equal(await status.innerText(), 'Awaiting review')
  assert.equal(await page.locator('h1 bdi').innerText(), name)
  assert.match(await banner.innerText(), /Not accredited/)
  await checkScreen(page, 'explorer-awaiting-review')

  await decide('declined', 'No extract from the trade register')
  assert.equal(await status.innerText(), 'Declined')
  await checkScreen(page, 'explorer-declined')

  await decide('active', 'Documents checked')
  assert.equal(await status.innerText(), 'Accredited')
  assert.equal(await banner.count(), 0)

  await page.getByLabel('Identifier').fill('tax.example')
  await page.keyboard.press('Enter')
  await page.getByRole('link', { name }).click()
  await page.waitForURL((url) => url.searchParams.get('id') === id)

  await decide('revoked', reason)
  assert.equal(await status.innerText(), 'Revoked')
  assert.match(await banner.innerText(), /revoked/)
  assert.equal(await page.locator('bdi', { hasText: reason }).count(), 2) // beside the status, and in the history
  assert.equal(await page.locator('img, script').count(), 0)
  await checkScreen(page, 'explorer-revoked')

  await page.getByLabel('Identifier').fill('tax.example')
  await page.keyboard.press('Enter')
  await page.getByText('Not accredited in XZ.').waitFor()
  await checkScreen(page, 'explorer-search-revoked')

  // A search text can have any character. It must not reverse the sentence around it.
  const typed = '<i>\u202eknaB\u200f x'
  await page.goto(`${testbed.xz.url}/explorer/record?id=${encodeURIComponent(typed)}`)
  assert.equal(await page.locator('.lead bdi').textContent(), typed)
})
