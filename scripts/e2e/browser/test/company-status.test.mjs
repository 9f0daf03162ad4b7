// A company's screen shows its accreditation, and links to its website only if that is safe.
import assert from 'node:assert/strict'
import { checkScreen, dcann, newPhone, register, test, testbed, until } from '../lib/index.mjs'
import { msg, msgFirst } from '../lib/texts.mjs'
import { addFolder, requestLink, revoke, waitForText } from './steps-grants.mjs'
import { createPassport, followLink, press, reopen, visit, waitForScreen } from './steps-passport.mjs'

test("a company's screen shows its accreditation, and its website only to its customers", async () => {
  const domain = new URL(testbed.shop.url).host
  const flags = `--role recipient --domain ${domain} --use ServicePersonalisation:PurchasesAndSpendingHabit`
  const company = await register('Bicycle Shop', flags)
  const applicant = await register('Bicycle Store', flags, { accredited: false })

  const phone = await newPhone()
  await createPassport(phone)
  await addFolder(phone, 'Purchases')
  const websites = phone.page.locator('main a[href^="http"]')

  /** Opens the company's screen in a new session, once the wallet's host has seen a status. */
  async function openAfter(statusFlags, hasStatus) {
    await dcann(`org status --yes --accreditation-key xz/accreditation.pem ${statusFlags} ${company.id}`)
    const host = testbed.wallet.url.replace('dcann-wallet.', '')
    await until('the host to see the status', async () => {
      const response = await fetch(`${host}/v1/records/${company.id}`)
      return hasStatus((await response.json()).organisation)
    })
    await reopen(phone, `#/company/${company.id}`)
    await waitForScreen(phone, company.name)
  }

  // Without a grant there is no link, whether the company is accredited or not.
  await visit(phone, `#/company/${applicant.id}`, applicant.name)
  await waitForText(phone, msg('company.status.pending'))
  await checkScreen(phone.page, 'company-pending')
  assert.equal(await websites.count(), 0)
  await visit(phone, `#/company/${company.id}`, company.name)
  await waitForText(phone, msgFirst('request.accredited'))
  assert.equal(await websites.count(), 0)

  // An ended grant is enough for the link, which carries nothing but the domain.
  await visit(phone, await requestLink({ by: company }), msg('request.title', { company: company.name }))
  await press(phone, msg('request.yes'))
  await phone.page.waitForURL(`${testbed.shop.url}/**`)
  await reopen(phone, '#/permissions')
  await followLink(phone, company.name)
  await followLink(phone, msg('company.about'))
  await revoke(phone, msg('company.revoke'))
  await waitForText(phone, msg('company.none', { company: company.name }))
  assert.equal(await websites.getAttribute('href'), `http://${domain}/`)
  assert.match(await websites.getAttribute('rel'), /noreferrer/)
  assert.equal(await phone.page.getByText(msg('company.sold')).count(), 0)
  await checkScreen(phone.page, 'company-website', { first: true })

  await openAfter('--status active --epoch 2', ({ epoch }) => epoch === 2)
  await waitForText(phone, msg('company.sold'))
  await checkScreen(phone.page, 'company-sold')

  // A proof that the host could not refresh gives no link.
  const lookup = `**/v1/records/${company.id}`
  await phone.page.route(lookup, async (route) => {
    const response = await fetch(route.request().url().replace('dcann-wallet.', ''))
    const answer = await response.json()
    await route.fulfill({ json: { ...answer, proof: { ...answer.proof, stale: true } } })
  })
  await reopen(phone, `#/company/${company.id}`)
  await waitForText(phone, msg('company.status.unchecked'))
  assert.equal(await websites.count(), 0)
  await phone.page.unroute(lookup)

  await openAfter('--status suspended', ({ status }) => status === 'suspended')
  await waitForText(phone, msg('company.status.suspended'))
  await waitForText(phone, msg('company.website.none'))
  assert.equal(await websites.count(), 0)
})
