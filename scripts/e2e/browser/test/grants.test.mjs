// Tests answering a company's request, and the screens "Permissions" and "Activity".
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { dropResponse } from '../lib/http.mjs'
import { checkScreen, newPhone, register, test, testbed } from '../lib/index.mjs'
import { msg, msgFirst, msgLike, msgOnly, rowButton } from '../lib/texts.mjs'
import {
  addFolder,
  downloadWith,
  openAsGrantee,
  openLink,
  requestLink,
  revoke,
  upload,
  waitForGrant,
  waitForRedirect,
  waitForText,
} from './steps-grants.mjs'
import {
  answerDialog,
  closeTab,
  createPassport,
  press,
  reopen,
  unlockWallet,
  visit,
  waitForError,
  waitForScreen,
} from './steps-passport.mjs'

const consentTitle = msg('request.title', { company: 'Corner Shop' })
const markup = '"><img src=x onerror=alert(1)>'

async function connect(phone) {
  await phone.page.goto(`${testbed.shop.url}/ask`)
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
  await visit(phone, '#/permissions', msg('tab.permissions'))
  await checkScreen(phone.page, 'permissions-empty')
  await visit(phone, '#/looked', msg('tab.looked'))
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

  await pressByKeyboard(phone, msg('request.no'))
  await phone.page.getByText('You declined our request').waitFor()

  // She approves the second for seven days, and buys something.
  await connect(phone)
  await unlockWallet(phone)
  await phone.page.getByLabel(msg('request.days')).selectOption(msg('days', { count: 7 }))

  const before = await phone.passkeyUses()
  await pressByKeyboard(phone, msg('request.yes'))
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
  await waitForText(phone, msg('event.read', { company: 'Corner Shop' }))
  await waitForText(phone, msg('event.appended', { company: 'Corner Shop' }))
  await waitForText(phone, msg('looked.checked', { count: 3 }))
  await waitForText(phone, msgOnly('looked.count', { count: 2 }))
  await checkScreen(phone.page, 'looked')
  assert.doesNotMatch(await phone.page.locator('main').innerText(), /\.json/)

  await pressByKeyboard(phone, msgFirst('event.appended', { company: 'Corner Shop' }))
  await waitForScreen(phone, msgOnly('file.added'))
  await waitForText(phone, 'Coffee beans')

  // After a renewal the shop can still read.
  await pressByKeyboard(phone, msg('tab.permissions'))
  await waitForScreen(phone, msg('tab.permissions'))
  await pressByKeyboard(phone, 'Corner Shop')
  await press(phone, msg('grant.renew'))
  await phone.page
    .getByRole('dialog')
    .getByText(msgLike('grant.renew.body', { days: msg('days', { count: 7 }) }))
    .waitFor()
  await answerDialog(phone, msg('grant.renew'))
  await phone.page.getByText(msg('grant.renewed')).waitFor()
  await waitForScreen(phone, 'Corner Shop') // the message comes before the new screen
  await checkScreen(phone.page, 'permission')
  await phone.page.goto(shopURL)
  await phone.page.getByText('You have spent €52.50').waitFor()

  // After the revocation it cannot.
  await reopen(phone, '#/permissions')
  await waitForText(phone, msg('permissions.open', { count: 1 }))
  await pressByKeyboard(phone, rowButton('grant.revoke', 'Corner Shop'))
  await phone.page.locator('dialog .danger:enabled').waitFor()
  await phone.page.keyboard.press('Shift+Tab') // the focus begins on Cancel
  await phone.page.keyboard.press('Enter')
  await waitForText(phone, msg('status.revoked'))
  await waitForText(phone, msgFirst('terms.ended.read'))
  await checkScreen(phone.page, 'permissions-revoked')
  await pressByKeyboard(phone, new RegExp(`^Corner Shop ${msgLike('could.append+read').source}`))
  await waitForText(phone, msgFirst('terms.ended.read'))
  assert.doesNotMatch(
    await phone.page.locator('main').innerText(),
    new RegExp(`${msg('terms.read')}|${msg('terms.later')}`, 'i'),
  )

  await checkScreen(phone.page, 'permission-revoked')
  await phone.page.goto(shopURL)
  await phone.page.getByText('You have stopped sharing').waitFor()
})

test('a newcomer comes from the shop, gets a passport, and says yes with a new folder', async () => {
  const phone = await newPhone()
  await connect(phone)
  await createPassport(phone)
  await waitForText(phone, msg('request.newFolder'))
  await checkScreen(phone.page, 'request-newcomer')
  await press(phone, msg('request.yes'))
  await press(phone, 'Buy Coffee beans')
  await phone.page.getByText('You have spent €14.50').waitFor()
})

test('the empty folder of a yes is not one that she has taken out of her passport', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await addFolder(phone, '')
  await upload(phone, ['old.txt', 'private'])

  const folder = new URL(phone.page.url()).hash
  await visit(phone, '#/data', msg('tab.data'))
  await phone.page.route(`${testbed.vault.url}/**`, (route) => route.abort())
  await visit(phone, folder, msg('kind.PurchasesAndSpendingHabit'))
  await press(phone, msg('takeOut'))
  await answerDialog(phone, msg('takeOut'))
  await waitForScreen(phone, msg('tab.data'))
  await phone.page.unrouteAll({ behavior: 'wait' })

  await openLink(phone, await requestLink(), consentTitle)
  await waitForText(phone, msg('request.newFolder'))
  await press(phone, msg('request.yes'))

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
    { changes: { by: stranger, iss: testbed.shop.id }, sentence: msg('error.request.bad-signature') },
    { changes: { by: stranger, redirect_uri: 'http://localhost:1/' }, sentence: msg('error.request.grantee-inactive') },
    { changes: { iss: testbed.shop.id.replace(/.{8}$/, 'aaaaaaaa') }, sentence: msg('error.request.grantee-inactive') },
    {
      changes: { detail: { class: ['https://w3id.org/dpv/pd#Health'] } },
      sentence: msg('error.request.use-not-accredited'),
    },
    { changes: { redirect_uri: `${testbed.vault.url}/` }, sentence: msg('error.request.foreign-redirect') },
    { changes: { redirect_uri: 'javascript:alert(1)' }, sentence: msg('error.request.invalid') },
    { changes: { detail: { terms: terms('javascript:alert(1)') } }, sentence: msg('error.request.invalid') },
    {
      changes: { detail: { consideration: { kind: 'money', amount: markup, currency: 'EUR', per: 'once' } } },
      sentence: msg('error.request.invalid'),
    },
  ]

  for (const { changes, sentence } of cases) {
    await visit(phone, '#/data', msg('tab.data'))
    await visit(phone, await requestLink(changes), msg('request.refused'))
    await waitForError(phone, sentence)
    assert.equal(await phone.page.locator('main :is(button, img, a:not([href="#/data"]))').count(), 0)
  }

  await checkScreen(phone.page, 'request-refused')
  await visit(
    phone,
    await requestLink({ iat: now - 700, exp: now - 100 }),
    msg('request.expired', { company: 'Corner Shop' }),
  )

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
  await openLink(phone, link.slice(0, -9), msg('paste.title'))
  await waitForError(phone, msg('error.request.cut-off'))
  await checkScreen(phone.page, 'paste')
  await openLink(phone, link, consentTitle)

  const texts = [
    msg('terms.often.limit', { count: 4, days: msg('days', { count: 30 }) }),
    msg('reward.access', { amount: '€0.25' }),
    msg('terms.keep.days', { days: msg('days', { count: 30 }) }),
    msg('terms.link', { site: 'shop.example' }),
  ]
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

  await press(phone, msg('request.yes'))
  await waitForError(phone, msg('error.otherTab'))
  await closeTab(phone, tab)

  // The vault takes the grant, and its answer is lost. A reload must not then say that there is no grant.
  await phone.page.route('**/dcann/grants', dropResponse, { times: 1 })
  await press(phone, msg('request.yes'))
  await waitForError(phone, msg('error.gate.unreachable'))
  await phone.page.reload()
  await unlockWallet(phone)
  await waitForScreen(phone, msg('request.answered'))
  await checkScreen(phone.page, 'request-answered')
  await press(phone, msg('request.return', { company: 'Corner Shop' }))

  const query = await waitForRedirect(phone)
  assert.equal(query.get('state'), markup)
  const files = await openAsGrantee(query.get('grant'))
  assert.equal(await (await files.get('a.txt')).content.text(), 'hello')
  await files.append(new Blob(['x']))

  // The two accesses have earned €0.25 each, and their receipts can be exported.
  await reopen(phone, '#/permissions')
  await waitForText(phone, msg('permissions.open', { count: 1 }))
  await waitForText(phone, /^€0.50$/)
  await checkScreen(phone.page, 'permissions')
  await visit(phone, '#/looked', msg('tab.looked'))

  const table = readFileSync(await downloadWith(phone, msg('looked.table')), 'utf8')
  assert.match(
    table,
    /^\ufeff"Time \(UTC\)",.*\r\n"20[^"]+Z","file added","Corner Shop","Purchases",.*\r\n.*"read".*\r\n.*\r\n$/,
  )
  assert.match(readFileSync(await downloadWith(phone, msg('looked.signed')), 'utf8'), /^(ey[\w.-]+\n){4}$/)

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

    await visit(phone, '#/data', msg('tab.data'))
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
    msg('tab.looked'),
    msgLike('fault.missing'),
  )
  await withAlteredResponse(receiptsRoute, forge, '#/looked', msg('tab.looked'), msgLike('fault.forged'))
  await checkScreen(phone.page, 'looked-fault')

  const holderRoute = /dcann\/holder/
  const grantHash = `#/permissions/${query.get('grant')}`
  await withAlteredResponse(
    holderRoute,
    (text) => text.replace('"live"', '"revoked"'),
    grantHash,
    'Corner Shop',
    msgLike('why.unconfirmed'),
  )
  await withAlteredResponse(holderRoute, forge, '#/permissions', msg('tab.permissions'), msg('permissions.none'))
  await visit(phone, grantHash, 'Corner Shop')
  await revoke(phone)
  await waitForText(phone, msg('why.revoked'))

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
    msgLike('why.disputed'),
  )
  assert.ok(sentMethods.includes('DELETE'))
})
