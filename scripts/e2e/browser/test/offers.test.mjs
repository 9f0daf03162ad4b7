// Tests offers: a company publishes, the host collects, and the holder wishes, looks, accepts, and sees what she is
// owed.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { dropResponse, fetchJSON, fetchText, hostURL } from '../lib/http.mjs'
import { checkScreen, dcann, markSecret, newPhone, register, test, testbed, until } from '../lib/index.mjs'
import { msg, msgLike, rowButton } from '../lib/texts.mjs'
import { addFolder, downloadWith, revoke, upload, waitForText } from './steps-grants.mjs'
import { createPassport, followLink, press, visit, waitForError, waitForScreen } from './steps-passport.mjs'

const markup = '<img src=x onerror=alert(1)> Tandems for less'

/** Registers a company whose domain is a server of this process. */
async function startCompany(t, name, serve) {
  const server = createServer(serve)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())

  const domain = `localhost:${server.address().port}`
  const use = 'ServicePersonalisation:PurchasesAndSpendingHabit'
  return { ...(await register(name, `--role recipient --domain ${domain} --use ${use}`)), domain }
}

/**
 * Starts two companies beside the shop: one with offers, and one whose domain never answers. Returns the growing list
 * of paths that are requested from the first.
 */
async function publishOffers(t) {
  const file = join(testbed.dir, 'offers-of-cycles')
  const requestedPaths = []
  let served = ''
  const [cycles] = await Promise.all([
    startCompany(t, 'City Cycles', (request, answer) => answer.end(served, () => requestedPaths.push(request.url))),
    startCompany(t, 'A Silent Shop', () => {}),
  ])
  const cases = [
    { id: 'tandem', title: markup, tag: 'tandem', gives: ['--discount', '10'] },
    { id: 'ride', title: 'Tell us how you ride', tag: 'tandem', gives: ['--pay', '2.50/EUR/P30D'] },
    { id: 'bell', title: 'A bell', tag: 'bell', gives: ['--pay', '99/EUR/once'] },
  ]

  for (const { id, title, tag, gives } of cases) {
    await dcann([
      'offer',
      'add',
      '--file',
      file,
      '--key',
      cycles.key,
      '--id',
      id,
      '--title',
      title,
      '--tag',
      tag,
      ...gives,
      '--purpose',
      'ServicePersonalisation',
      '--class',
      'PurchasesAndSpendingHabit',
      '--life',
      'P90D',
      '--redirect-uri',
      `http://${cycles.domain}/accepted`,
      cycles.id,
    ])
  }

  served = readFileSync(file, 'utf8')
  await until('the host to collect', async () => {
    const list = await fetchText(hostURL('/v1/offers'))
    return list.includes('City Cycles') && list.includes('Corner Shop')
  })
  return requestedPaths
}

const titlesIn = (phone, heading) =>
  phone.page
    .locator('section', { has: phone.page.getByRole('heading', { name: heading }) })
    .locator('.row-title')
    .allInnerTexts()

/** Loads the wallet anew, and signs in. */
async function reopen(phone, hash, title) {
  await phone.page.goto('about:blank')
  await phone.open(hash)
  await press(phone, msg('welcome.open'))
  await waitForScreen(phone, title)
}

test('she finds offers by a wish and a tag, tells nobody before her yes, and sees what she is owed', async (t) => {
  const phone = await newPhone()
  const [requestedPaths] = await Promise.all([publishOffers(t), createPassport(phone)])
  await addFolder(phone, 'Receipts', { tags: 'groceries' })
  await upload(phone, ['2026.json', '{"Shoes":38}'])

  // The holder adds a wish, which is stored encrypted.
  await followLink(phone, msg('tab.benefits'))
  await waitForScreen(phone, msg('tab.benefits'))
  await checkScreen(phone.page, 'benefits')
  await followLink(phone, msg('wishes.title'))
  await waitForScreen(phone, msg('wishes.title'))
  await press(phone, msg('wishes.add'))
  await waitForError(phone, msgLike('error.wishes.text'))
  markSecret('green tandem')
  await phone.page.getByLabel(msg('wishes.what')).fill(' a green  tandem ')
  await phone.page.getByLabel(msg('wishes.until')).selectOption({ index: 3 })

  const wishUpload = phone.page.waitForRequest(
    (request) => request.method() === 'PUT' && request.url().endsWith('.sealed'),
  )
  await press(phone, msg('wishes.add'))
  await phone.page.getByRole('button', { name: rowButton('wishes.remove', 'a green tandem') }).waitFor()
  await checkScreen(phone.page, 'wishes')

  const put = await wishUpload
  const url = put.url()
  const headers = await put.allHeaders()
  const inVault = await fetchText(url, { headers: { authorization: headers.authorization } })
  assert.ok(inVault.length > 3000 && !inVault.includes('tandem'), 'her vault cannot read the wish')

  // Offers that match the wish or the folder's tag come first, also in an emptied browser.
  await phone.clearStorage()
  await reopen(phone, '#/offers', msg('offers.title'))
  assert.deepEqual(await titlesIn(phone, msg('offers.hers', { count: 3 })), [
    'Tell us how you ride',
    'Pick our coffee',
    markup,
  ])
  assert.ok((await titlesIn(phone, msgLike('offers.others'))).includes('A bell'))
  await checkScreen(phone.page, 'offers')

  // Opening an offer makes no request. The wallet's polling of the registry and the browser's request for the icon do
  // not count.
  const before = phone.requests.length
  await followLink(phone, 'Tandems for less')
  await waitForScreen(phone, msg('offers.of', { company: 'City Cycles' }))
  await checkScreen(phone.page, 'offer')

  const sentURLs = phone.requests.slice(before).map((r) => r.url())
  assert.deepEqual(
    sentURLs.filter((to) => !to.startsWith(testbed.xz.url) && !to.endsWith('/icon.svg')),
    [],
  )

  // Declining tells neither a registry nor the company which offer the holder has looked at.
  await press(phone, msg('offers.choose'))
  await press(phone, msg('request.no'))
  await waitForScreen(phone, msg('offers.title'))

  const lookUps = phone.requests.filter((r) => r.url().includes('/v1/records/')).map((r) => decodeURIComponent(r.url()))
  const cycles = (await phone.page.getByRole('link', { name: 'A bell' }).getAttribute('href')).split('/')[2]
  assert.deepEqual(
    lookUps.filter((to) => to.includes(cycles) || to.includes(testbed.shop.id)),
    [],
  )
  assert.deepEqual(new Set(requestedPaths), new Set(['/.well-known/dcann-offers']))

  await followLink(phone, 'Pick our coffee')
  await waitForScreen(phone, msg('offers.of', { company: 'Corner Shop' }))
  await press(phone, msg('offers.choose'))
  await waitForText(phone, msg('request.answer'))
  await checkScreen(phone.page, 'offer-answer')

  // The vault takes the holder's yes, but its answer is lost. She opens the offer again, and goes to the shop with the
  // same grant.
  const coffeeOfferHash = new URL(phone.page.url()).hash
  await phone.page.route(`${testbed.vault.url}/dcann/grants`, dropResponse, { times: 1 })
  await press(phone, msg('request.yes'))
  await waitForError(phone, msg('error.gate.unreachable'))
  await visit(phone, '#/benefits', msg('tab.benefits'))
  await visit(phone, coffeeOfferHash, msg('offers.of', { company: 'Corner Shop' }))
  await press(phone, msg('offers.choose'))
  await waitForText(phone, msg('offers.accepted.note'))
  await checkScreen(phone.page, 'offer-accepted')
  await press(phone, msg('offers.tell', { company: 'Corner Shop' }))

  const welcome = phone.page.getByText('You will receive 0.50 EUR for each access')
  await welcome.waitFor()

  // What the holder has taken back, she can accept anew.
  await reopen(phone, coffeeOfferHash, msg('offers.of', { company: 'Corner Shop' }))
  await followLink(phone, msg('request.see'))
  await revoke(phone)
  await waitForText(phone, msg('why.revoked'))
  await visit(phone, coffeeOfferHash, msg('offers.of', { company: 'Corner Shop' }))
  await press(phone, msg('offers.choose'))
  await press(phone, msg('request.yes'))
  await welcome.waitFor()
  assert.deepEqual(await phone.context.cookies(), [], 'the shop attaches the grant to no session')

  // An offer whose amount was altered in the host's list is not shown.
  await phone.page.route('**/v1/offers', async (route) => {
    const list = await fetchJSON(route.request().url().replace('dcann-wallet.', ''))
    const { offers } = list.companies.find(({ id }) => id === cycles)
    const [header, payload, signature] = offers[2].split('.')
    const raised = Buffer.from(payload, 'base64url').toString().replace('"99"', '"999"')
    offers[2] = [header, Buffer.from(raised).toString('base64url'), signature].join('.')
    await route.fulfill({ json: list })
  })

  await reopen(phone, `#/offers/${cycles}/bell`, msg('offers.refused'))
  await visit(phone, '#/offers', msg('offers.title'))
  assert.doesNotMatch(await phone.page.locator('main').innerText(), /A bell|999/)

  await followLink(phone, 'Pick our coffee')
  await waitForText(phone, msg('offers.accepted.note'))

  await visit(phone, '#/owed', msg('statement.title'))
  await waitForText(phone, 'Corner Shop · €0.50')
  await checkScreen(phone.page, 'owed')
  assert.match(
    readFileSync(await downloadWith(phone, msg('looked.table')), 'utf8'),
    /\r\n"Corner Shop","did:[^"]+","bciq\w+","beans",.*,"0","1","0.50","EUR","access","","0.50","complete"\r\n[^\n]*"0.00","complete"\r\n$/,
  )

  // The vault that the holder has left is gone, and with it the grant that has earned the money.
  await visit(phone, '#/move-vault', msg('moveVault.title'))
  await phone.page.getByLabel('Vault Two').check()
  await press(phone, msg('continue'))
  await press(phone, msg('moveVault.go'))
  await waitForScreen(phone, msg('moveVault.done', { to: 'Vault Two' }))
  await phone.page.route(`${testbed.vault.url}/**`, (route) => route.abort())
  await visit(phone, '#/owed', msg('statement.title'))
  await waitForText(phone, msg('permissions.unreached', { vault: 'Vault One' }))
  await checkScreen(phone.page, 'owed-incomplete')
  assert.match(
    readFileSync(await downloadWith(phone, msg('looked.table')), 'utf8'),
    /"receipts"\r\n[^\n]*"incomplete"\r\n$/,
  )

  await phone.page.getByLabel(msg('language')).selectOption('de')
  await visit(phone, '#/offers', msg('offers.title', {}, 'de'))
  await checkScreen(phone.page, 'offers-german')
  await visit(phone, '#/wishes', msg('wishes.title', {}, 'de'))
  await press(phone, `${msg('wishes.remove', {}, 'de')}: a green tandem`)
  await waitForText(phone, msg('wishes.none', {}, 'de'))
})
