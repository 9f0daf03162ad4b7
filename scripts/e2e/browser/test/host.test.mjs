// Tests what the wallet's host serves to a real browser, and that the checks of all journeys can fail.
import assert from 'node:assert/strict'
import { checkScreen, newPhone, register, test, testbed, until } from '../lib/index.mjs'
import { msg, msgLike } from '../lib/texts.mjs'
import { waitForText } from './steps-grants.mjs'
import { createPassport, visit } from './steps-passport.mjs'

const fetchInPage = (page, path) => page.evaluate(async (url) => (await fetch(url)).json(), path)

test('the host lists countries and accredited vaults, and says which country is away', async () => {
  await register('Not Yet A Vault', '--role provider --endpoint http://localhost:1/', { accredited: false })
  const phone = await newPhone()
  await phone.open()
  assert.deepEqual(
    (await fetchInPage(phone.page, '/wallet.json')).countries,
    ['xy', 'xz'].map((code) => ({ code, operator: `Registry-${code}`, test: true, registries: [testbed[code].url] })),
  )

  const listVaults = async () =>
    (await fetchInPage(phone.page, '/providers.json')).providers.map((v) => `${v.name} ${v.endpoint}`)
  await until('both vaults', async () => (await listVaults()).includes(`Vault Two ${testbed.vault2.url}/`))
  assert.ok((await listVaults()).includes(`Vault One ${testbed.vault.url}/`))
  assert.ok(!(await listVaults()).join().includes('Not Yet'))
  assert.equal((await fetchInPage(phone.page, `/keyrings/${testbed.vault.id}`)).keyring.length, 1)

  await testbed.xy.stop()
  await until(
    'xy to be missed',
    async () => (await fetchInPage(phone.page, '/providers.json')).unreachable.join() === 'xy',
  )
  assert.ok((await listVaults()).includes(`Vault One ${testbed.vault.url}/`))

  const newcomer = await newPhone()
  await createPassport(newcomer)
  await visit(newcomer, '#/first-vault', msg('firstVault.title'))
  await waitForText(newcomer, msgLike('vaults.incomplete'))

  await testbed.xy.start()
  await until('xy to be back', async () => (await fetchInPage(phone.page, '/providers.json')).unreachable.length === 0)
})

test('the page runs no text as markup, and no other page can frame it', async () => {
  const phone = await newPhone()
  phone.allow(/TrustedHTML|frame-ancestors|X-Frame-Options/)
  await phone.open()
  await assert.rejects(
    phone.page.evaluate(() => {
      document.body.innerHTML = '<b>markup</b>'
    }),
    /TrustedHTML/,
  )

  await phone.page.goto(`${testbed.xz.url}/livez`)
  const framingRefusal = phone.page.waitForEvent('console', (message) => /frame-ancestors/.test(message.text()))
  await phone.page.evaluate(
    (src) => document.body.append(Object.assign(document.createElement('iframe'), { src })),
    testbed.wallet.url,
  )
  await framingRefusal
})

test('a journey notices a bad screen, an error, and a request that reaches the host', async () => {
  const phone = await newPhone()

  // A page with faults of accessibility, layout and keyboard use.
  await phone.page.setContent(
    '<html lang="en"><title>x</title><main style="width: 500px"><button></button>' +
      '<h1 tabindex="-1">x</h1><button tabindex="-1">b</button><a href="#c" style="outline: none">c</a></main>',
  )
  await assert.rejects(
    checkScreen(phone.page, 'bad'),
    /button-name[^]*scrolls sideways[^]*nothing has the focus[^]*c does not show the focus[^]*does not reach <button> b/,
  )

  // A screen of the wallet that breaks only with large text or in German.
  await phone.open()
  await phone.page.getByRole('heading', { level: 1 }).waitFor()
  await phone.page.evaluate((back) => {
    // each fits in English at 100%
    const cases = [
      { text: back, style: 'width: 3rem' },
      { text: 'Vault', style: 'width: 60px' },
      { text: 'x', style: 'width: 12rem' },
    ]
    for (const { text, style } of cases) {
      document.querySelector('main').append(Object.assign(document.createElement('p'), { textContent: text, style }))
    }
  }, msg('back'))

  await assert.rejects(
    checkScreen(phone.page, 'large', { first: true }),
    /200% text, it is \d+ px wide[^]*200% text, the word Vault[^]*\nin de, the word Zurück/,
  )

  await phone.page.evaluate(() =>
    document.querySelector('main').append(Object.assign(document.createElement('hr'), { style: 'width: 500px' })),
  )
  await assert.rejects(checkScreen(phone.page, 'wide'), /scrolls sideways/) // a later visit of the screen

  // An error on the console, and a request that tells the host too much.
  await phone.page.evaluate(async () => {
    console.error('an error')
    await fetch('/wallet.json?request=eyJhbGci')
  })

  assert.deepEqual(phone.findings(), ['an error', 'the host must not get GET /wallet.json?request=eyJhbGci'])

  // These were provoked, and must not fail this journey.
  phone.faults.length = 0
  phone.requests.length = 0
})
