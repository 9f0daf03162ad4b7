// Tests approving and revoking on a small phone: what is in view, and what a slip of the finger does.
import assert from 'node:assert/strict'
import { checkScreen, newPhone, register, test, testbed } from '../lib/index.mjs'
import { msg, rowButton } from '../lib/texts.mjs'
import { addFolder, openAsGrantee, requestLink, waitForText } from './steps-grants.mjs'
import { grantOne } from './steps-move.mjs'
import { answerDialog, createPassport, press, reopen, visit, waitForScreen } from './steps-passport.mjs'

/** @import { Phone } from '../lib/phone.mjs' */

// What the browser of a common phone leaves for the page.
const viewport = { width: 390, height: 664 }

/**
 * Returns the value of one of the consent screen's main terms.
 * @param {Phone} phone
 * @param {string} label
 */
const mainTerm = ({ page }, label) =>
  page.locator('.main-terms .facts > div', { has: page.getByText(label, { exact: true }) }).getByRole('definition')

/**
 * Checks in each language that the shop's main terms and both buttons are in view without scrolling.
 * @param {Phone} phone
 */
async function assertConsentFits(phone) {
  const { page } = phone
  for (const language of ['de', 'en']) {
    await page.locator('footer select').selectOption(language)
    await waitForScreen(phone, msg('request.title', { company: 'Corner Shop' }, language))

    const retention = msg('terms.keep.days', { days: msg('days', { count: 30 }, language) }, language)
    assert.equal(await mainTerm(phone, msg('terms.keep', {}, language)).innerText(), retention)

    await page.evaluate(() => scrollTo(0, 0))
    const terms = await page.locator('.main-terms').boundingBox()
    const bar = await page.locator('.decision').boundingBox()
    const positions = `${language}: ${JSON.stringify({ terms, bar })}`
    assert.ok(terms.y + terms.height <= bar.y, `the buttons cover the terms in ${positions}`)
    assert.ok(Math.floor(bar.y + bar.height) <= viewport.height, `the buttons are out of view in ${positions}`)
  }
}

test("the shop's retention and the buttons fit a small phone, in each language", async () => {
  const phone = await newPhone({ viewport })
  await phone.page.goto(`${testbed.shop.url}/ask`)
  await assertConsentFits(phone)
  await phone.page.setViewportSize({ width: 360, height: 640 })
  const open = await phone.page.getByRole('button', { name: msg('welcome.open') }).boundingBox()
  const bar = await phone.page.locator('.decision').boundingBox()
  assert.ok(open.y + open.height <= bar.y, 'the buttons cover the way to an existing passport')
  await phone.page.setViewportSize(viewport)

  await createPassport(phone)
  await assertConsentFits(phone)
})

test('the main terms name the payment and the retention, and Enter in a field approves nothing', async () => {
  const phone = await newPhone({ viewport, synced: true })
  const { page } = phone
  const domain = 'club.example'
  const by = await register(
    'Wine Club',
    `--role recipient --domain ${domain} --use ServicePersonalisation:Name+EmailAddress`,
  )
  const detail = {
    class: ['https://w3id.org/dpv/pd#Name', 'https://w3id.org/dpv/pd#EmailAddress'],
    shapes: ['name', 'email'],
    consideration: { kind: 'money', amount: '5', currency: 'EUR', per: 'P365D' },
  }
  await phone.open(await requestLink({ by, redirect_uri: `https://${domain}/`, detail }))

  assert.equal(
    await mainTerm(phone, msg('terms.reward')).innerText(),
    msg('reward.years', { amount: '€5.00', count: 1 }),
  )
  assert.equal(await mainTerm(phone, msg('terms.keep')).innerText(), msg('terms.unsaid'))
  await waitForText(phone, msg('terms.unlimited'))
  await checkScreen(page, 'first-paid')

  await page.getByLabel(msg('details.name')).fill('Ada Example')
  await page.keyboard.press('Enter')
  assert.equal(await page.locator(':focus').getAttribute('name'), 'email')
  await page.keyboard.press('Enter')
  assert.equal(await page.locator(':focus').innerText(), msg('first.yes'))
  assert.equal(await page.locator('[aria-busy]').count(), 0)
  assert.deepEqual(await phone.passkeys(), [])

  // Whole years are given as years, and without a payment there is no line for one.
  await phone.open(await requestLink({ detail: { retention: 'P3650D' } }))
  await waitForScreen(phone, msg('request.title', { company: 'Corner Shop' }))
  const tenYears = msg('terms.keep.days', { days: msg('years', { count: 10 }) })
  assert.equal(await mainTerm(phone, msg('terms.keep')).innerText(), tenYears)
  assert.equal(await mainTerm(phone, msg('terms.reward')).count(), 0)
})

test('a double tap revokes nothing, and a confirmed revocation ends only the company that it names', async () => {
  const phone = await newPhone({ viewport, hasTouch: true })
  const { page } = phone
  const use = 'ServicePersonalisation:PurchasesAndSpendingHabit'
  const [other] = await Promise.all([
    register('Other Shop', `--role recipient --domain other.example --use ${use}`),
    createPassport(phone),
  ])
  await addFolder(phone, 'Purchases')
  const shopGrant = await grantOne(phone)

  const otherSite = 'https://other.example/'
  await page.route(`${otherSite}**`, (route) => route.fulfill({ body: 'Thanks' }))
  const request = await requestLink({ by: other, redirect_uri: otherSite })
  await visit(phone, request, msg('request.title', { company: other.name }))
  await press(phone, msg('request.yes'))
  await page.waitForURL(`${otherSite}**`)
  const otherGrant = new URL(page.url()).searchParams.get('grant')

  await reopen(phone, '#/permissions')
  await waitForText(phone, msg('permissions.open', { count: 2 }))
  await checkScreen(page, 'permissions-two')
  const stopOther = page.getByRole('button', { name: rowButton('grant.revoke', other.name) })
  const dialog = page.getByRole('dialog', { name: msg('grant.revoke.title', { company: other.name }) })

  // Both taps hit the same spot, and the page has answered the first before the second comes.
  const { x, y, width, height } = await stopOther.boundingBox()
  const tap = () => page.touchscreen.tap(x + width / 2, y + height / 2)
  await tap()
  await dialog.waitFor()
  await tap()
  await checkScreen(page, 'revoke')
  await answerDialog(phone, msg('cancel'))
  await page.locator('dialog').waitFor({ state: 'detached' }) // a closed dialog loses its role before it is removed

  // On another screen, the dialog's own button may appear under the finger.
  const survivesSecondTap = await stopOther.evaluate((button) => {
    button.click()
    const question = document.querySelector('dialog')
    question.querySelector('.danger').click()
    return question.open
  })
  assert.ok(survivesSecondTap, 'the second tap has confirmed the revocation')
  await openAsGrantee(shopGrant)
  await openAsGrantee(otherGrant, testbed.vault, other)

  // Confirming takes neither the passkey nor the registry.
  const passkeyUses = await phone.passkeyUses()
  await page.route(`${testbed.xz.url}/**`, (route) => route.abort())
  await page.route(`${testbed.wallet.url}/v1/**`, (route) => route.abort())
  await answerDialog(phone, msg('grant.revoke'))
  await waitForText(phone, msg('permissions.ended', { count: 1 }))
  await assert.rejects(openAsGrantee(otherGrant, testbed.vault, other), { reason: 'revoked' })
  await openAsGrantee(shopGrant)
  assert.equal(await phone.passkeyUses(), passkeyUses)
})

test('the page says that it is loading until the first screen is ready', async () => {
  const phone = await newPhone({ viewport })
  const loading = phone.page.getByRole('status').filter({ hasText: msg('loading') })

  // First the script is held back, and then the host's settings, which the script waits for.
  const held = {}
  for (const name of ['main.js', 'wallet.json']) {
    held[name] = new Promise((resolve) => void phone.page.route(`**/${name}`, resolve))
  }
  await phone.page.goto(testbed.wallet.url, { waitUntil: 'commit' })
  for (const arriving of Object.values(held)) {
    const route = await arriving
    await loading.waitFor()
    await route.continue()
  }

  await waitForScreen(phone, msg('welcome.title'))
  assert.equal(await loading.count(), 0)
})
