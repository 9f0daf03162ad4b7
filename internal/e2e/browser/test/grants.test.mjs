// Tests answering a company's request, and the screens "Permissions" and "Who looked".
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { dropResponse } from '../lib/http.mjs'
import { checkScreen, newPhone, register, test, testbed } from '../lib/index.mjs'
import {
  addFolder,
  downloadWith,
  openAsGrantee,
  openLink,
  requestLink,
  upload,
  waitForGrant,
  waitForRedirect,
  waitForText,
} from './steps-grants.mjs'
import {
  answerDialog,
  closeTab,
  createPassport,
  followLink,
  press,
  reopen,
  unlockWallet,
  visit,
  waitForError,
  waitForScreen,
} from './steps-passport.mjs'

const consentTitle = 'Corner Shop asks for your data'
const markup = '"><img src=x onerror=alert(1)>'

async function connect(phone) {
  await phone.page.goto(testbed.shop.url)
  await followLink(phone, 'Connect your passport')
}

/** Presses Tab until a control has the focus, and then Enter. */
async function pressByKeyboard(phone, name) {
  const control = phone.page
    .getByRole('button', { name, exact: true })
    .or(phone.page.getByRole('link', { name, exact: true }))
  for (let left = 30; !(await control.evaluate((element) => element === document.activeElement)); left--) {
    assert.ok(left > 0, `the key Tab does not reach ${name}`)
    await phone.page.keyboard.press('Tab')
  }
  await phone.page.keyboard.press('Enter')
}

test('she says no, then yes; the shop reads; she sees it, renews and revokes; the shop is refused', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await addFolder(phone, 'Purchases')
  await upload(phone, ['2026.json', '{"Shoes":38}', 'application/json'])
  await visit(phone, '#/permissions', 'Permissions')
  await checkScreen(phone.page, 'permissions-empty')
  await visit(phone, '#/looked', 'Who looked')
  await checkScreen(phone.page, 'looked-empty')

  // The holder declines the first request.
  await connect(phone)
  await unlockWallet(phone)
  await waitForScreen(phone, consentTitle)
  await checkScreen(phone.page, 'request')

  const buttonStyles = await phone.page
    .locator('.answer .actions button')
    .evaluateAll((all) => all.map((button) => [button.className, button.offsetWidth, button.offsetTop]))
  assert.deepEqual(buttonStyles[0], buttonStyles[1], 'no and yes look alike')

  await pressByKeyboard(phone, 'No, decline')
  await phone.page.getByText('You said no').waitFor()

  // She approves the second for seven days, and buys something.
  await connect(phone)
  await unlockWallet(phone)
  await phone.page.getByLabel('Allow it for').selectOption('7 days')

  const before = await phone.passkeyUses()
  await pressByKeyboard(phone, 'Yes, allow')
  await press(phone, 'Buy Coffee beans')
  assert.equal(
    await phone.passkeyUses(),
    before,
    'the passkey that has opened the wallet for this request signs the yes',
  )

  await phone.page.getByText('You have spent €52.50').waitFor()
  const shopURL = phone.page.url()

  // The receipts show the shop's accesses.
  await reopen(phone, '#/looked')
  await waitForText(phone, 'Corner Shop read your data')
  await waitForText(phone, 'Corner Shop added a file')
  await waitForText(phone, 'order of all 3 receipts')
  await waitForText(phone, /^2 accesses$/)
  await checkScreen(phone.page, 'looked')
  assert.doesNotMatch(await phone.page.locator('main').innerText(), /\.json/)

  await pressByKeyboard(phone, /^Corner Shop added a file/)
  await waitForScreen(phone, /^Added on \d+ \w+ 20\d\d/)
  await waitForText(phone, 'Coffee beans')

  // After a renewal the shop can still read.
  await pressByKeyboard(phone, 'Permissions')
  await waitForScreen(phone, 'Permissions')
  await pressByKeyboard(phone, 'Corner Shop')
  await press(phone, 'Renew')
  await phone.page.getByRole('dialog').getByText('for 7 days from now').waitFor()
  await answerDialog(phone, 'Renew')
  await phone.page.getByText('The permission is renewed').waitFor()
  await waitForScreen(phone, 'Corner Shop') // the message comes before the new screen
  await checkScreen(phone.page, 'permission')
  await phone.page.goto(shopURL)
  await phone.page.getByText('You have spent €52.50').waitFor()

  // After the revocation it cannot.
  await reopen(phone, '#/permissions')
  await waitForText(phone, 'Current (1)')
  await pressByKeyboard(phone, 'Take back: Corner Shop')
  await waitForText(phone, 'Taken back')
  await waitForText(phone, /^Could read/)
  await checkScreen(phone.page, 'permissions-revoked')
  await pressByKeyboard(phone, /^Corner Shop Could read/)
  await waitForText(phone, /^They could read/)
  assert.doesNotMatch(await phone.page.locator('main').innerText(), /may read|add later/i)

  await checkScreen(phone.page, 'permission-revoked')
  await phone.page.goto(shopURL)
  await phone.page.getByText('You have taken your permission back').waitFor()
})

test('a newcomer comes from the shop, gets a passport, and says yes with a new folder', async () => {
  const phone = await newPhone()
  await connect(phone)
  await createPassport(phone)
  await waitForText(phone, 'the wallet starts an empty one')
  await checkScreen(phone.page, 'request-newcomer')
  await press(phone, 'Yes, allow')
  await press(phone, 'Buy Coffee beans')
  await phone.page.getByText('You have spent €14.50').waitFor()
})

test('the empty folder of a yes is not one that she has taken out of her passport', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await addFolder(phone, '')
  await upload(phone, ['old.txt', 'private'])

  const folder = new URL(phone.page.url()).hash
  await visit(phone, '#/data', 'My data')
  await phone.page.route(`${testbed.vault.url}/**`, (route) => route.abort())
  await visit(phone, folder, /Purchases/)
  await press(phone, 'Take out of my passport')
  await answerDialog(phone, 'Take out of my passport')
  await waitForScreen(phone, 'My data')
  await phone.page.unrouteAll({ behavior: 'wait' })

  await openLink(phone, await requestLink(), consentTitle)
  await waitForText(phone, 'the wallet starts an empty one')
  await press(phone, 'Yes, allow')

  const files = await openAsGrantee(await waitForGrant(phone))
  await assert.rejects(files.get('old.txt'), { status: 404 })
})

test('a bad request gets a sentence and no answer; a good one gets one grant, and all of it stays text', async () => {
  const companyFlags = '--role recipient --domain localhost:1 --use ServicePersonalisation:PurchasesAndSpendingHabit'
  const [phone, stranger] = await Promise.all([
    newPhone(),
    register('Not Accredited', companyFlags, { accredited: false }),
  ])
  await createPassport(phone)
  await addFolder(phone, 'Purchases')
  await upload(phone, ['a.txt', 'hello'])

  const now = Math.floor(Date.now() / 1000)
  const terms = (uri) => ({ uri, s256: 'A'.repeat(43) })
  const cases = [
    { changes: { by: stranger, iss: testbed.shop.id }, sentence: 'is forged' },
    { changes: { by: stranger, redirect_uri: 'http://localhost:1/' }, sentence: 'not accredited to ask' },
    { changes: { iss: testbed.shop.id.replace(/.{8}$/, 'aaaaaaaa') }, sentence: 'not accredited to ask' },
    { changes: { detail: { class: ['https://w3id.org/dpv/pd#Health'] } }, sentence: 'more than it is accredited for' },
    { changes: { redirect_uri: `${testbed.vault.url}/` }, sentence: 'not the company’s' },
    { changes: { redirect_uri: 'javascript:alert(1)' }, sentence: 'breaks the rules' },
    { changes: { detail: { terms: terms('javascript:alert(1)') } }, sentence: 'breaks the rules' },
    {
      changes: { detail: { consideration: { kind: 'money', amount: markup, currency: 'EUR', per: 'once' } } },
      sentence: 'breaks the rules',
    },
  ]

  for (const { changes, sentence } of cases) {
    await visit(phone, '#/data', 'My data')
    await visit(phone, await requestLink(changes), 'This request cannot be answered')
    await waitForError(phone, sentence)
    assert.equal(await phone.page.locator('main :is(button, img, a:not([href="#/data"]))').count(), 0)
  }

  await checkScreen(phone.page, 'request-refused')
  await visit(phone, await requestLink({ iat: now - 700, exp: now - 100 }), 'The request of Corner Shop has expired')

  // A valid request, with markup and a false name in the fields that the company chooses.
  const link = await requestLink({
    state: markup,
    nonce: markup,
    client_name: 'Your Bank',
    detail: {
      actions: ['read', 'append'],
      frequency: '4/P30D',
      retention: 'P30D',
      onward: 'processors',
      terms: terms('https://shop.example/terms'),
      consideration: { kind: 'money', amount: '0.25', currency: 'EUR', per: 'access' },
    },
  })
  await openLink(phone, link.slice(0, -9), 'Open a request')
  await waitForError(phone, 'cut off')
  await checkScreen(phone.page, 'paste')
  await openLink(phone, link, consentTitle)

  const texts = ['At most 4 times in 30 days', '€0.25 for each access', 'For at most 30 days', 'terms at shop.example']
  for (const text of texts) {
    await waitForText(phone, text)
  }

  assert.doesNotMatch(await phone.page.locator('body').innerText(), /Your Bank|onerror/)
  await checkScreen(phone.page, 'request-terms')

  // Another tab holds the lock for giving a grant, and never releases it.
  const tab = await phone.context.newPage()
  await tab.goto(`${testbed.wallet.url}/livez`)
  await tab.evaluate(
    () =>
      new Promise((held) => {
        navigator.locks.request(
          `${JSON.parse(localStorage['settings/passport']).value}/task/grant`,
          () => new Promise(held),
        )
      }),
  )

  await press(phone, 'Yes, allow')
  await waitForError(phone, 'Another tab')
  await closeTab(phone, tab)

  // The vault takes the grant, and its answer is lost. A reload must not then say that there is no grant.
  await phone.page.route('**/dcann/grants', dropResponse, { times: 1 })
  await press(phone, 'Yes, allow')
  await waitForError(phone, 'The vault does not answer')
  await phone.page.reload()
  await unlockWallet(phone)
  await waitForScreen(phone, 'You have said yes already')
  await checkScreen(phone.page, 'request-answered')
  await press(phone, 'Go back to Corner Shop')

  const query = await waitForRedirect(phone)
  assert.equal(query.get('state'), markup)
  const files = await openAsGrantee(query.get('grant'))
  assert.equal(await (await files.get('a.txt')).content.text(), 'hello')
  await files.append(new Blob(['x']))

  // The two accesses have earned €0.25 each, and their receipts can be exported.
  await reopen(phone, '#/permissions')
  await waitForText(phone, 'Current (1)')
  await waitForText(phone, /^€0.50$/)
  await checkScreen(phone.page, 'permissions')
  await visit(phone, '#/looked', 'Who looked')

  const table = readFileSync(await downloadWith(phone, 'Save as a table'), 'utf8')
  assert.match(
    table,
    /^\ufeff"Time \(UTC\)",.*\r\n"20[^"]+Z","file added","Corner Shop","Purchases",.*\r\n.*"read".*\r\n.*\r\n$/,
  )
  assert.match(readFileSync(await downloadWith(phone, 'Save signed receipts'), 'utf8'), /^(ey[\w.-]+\n){4}$/)

  // Cells that a spreadsheet would run as formulas are escaped.
  const escaped = await phone.page.evaluate(async () => {
    const { csvLine } = await import(new URL('model/export.js', document.scripts[0].src))
    return csvLine(['=1+1', ' @a', 'b;-c"', 'd-e'])
  })
  assert.equal(escaped, `"'=1+1","' @a","b;'-c""","d-e"\r\n`)

  // The wallet trusts only what the vault has signed. This alters its responses, opens a screen, and waits for a
  // sentence.
  const withAlteredResponse = async (pattern, change, hash, title, sentence) => {
    await phone.page.route(pattern, async (route) => {
      const response = await route.fetch()
      const body = change(await response.text())
      await route.fulfill({ response, body })
    })

    await visit(phone, '#/data', 'My data')
    await visit(phone, hash, title)
    await waitForText(phone, sentence)
    await phone.page.unrouteAll({ behavior: 'wait' })
  }

  /** Replaces the first signature (86 characters of base64url) by an invalid one. */
  const forge = (text) => text.replace(/\.[\w-]{86}"/, `.${'A'.repeat(86)}"`)
  const receiptsRoute = /dcann\/receipts\?before=&/
  await withAlteredResponse(
    receiptsRoute,
    (text) => text.split('\n').toSpliced(1, 1).join('\n'),
    '#/looked',
    'Who looked',
    'has left out receipts',
  )
  await withAlteredResponse(receiptsRoute, forge, '#/looked', 'Who looked', 'without a valid signature')
  await checkScreen(phone.page, 'looked-fault')

  const holderRoute = /dcann\/holder/
  const grantHash = `#/permissions/${query.get('grant')}`
  await withAlteredResponse(
    holderRoute,
    (text) => text.replace('"live"', '"revoked"'),
    grantHash,
    'Corner Shop',
    'shows no signed receipt',
  )
  await withAlteredResponse(holderRoute, forge, '#/permissions', 'Permissions', 'No company has')
  await visit(phone, grantHash, 'Corner Shop')
  await press(phone, 'Take this permission back')
  await waitForText(phone, 'has ended for good')

  // The wallet repeats the revocation by itself. It warns only if the vault does not sign the end again.
  const sentMethods = []
  await phone.page.route(/dcann\/grants\//, async (r) => {
    sentMethods.push(r.request().method())
    const response = await r.fetch()
    await r.fulfill({ response, body: forge(await response.text()) })
  })

  await withAlteredResponse(
    holderRoute,
    (text) => text.replace(/"revoked".*?}/, '"live"}'),
    grantHash,
    'Corner Shop',
    'but lists it again',
  )
  assert.ok(sentMethods.includes('DELETE'))
})
