// Tests importing exports in the wallet, and sharing the imported records with a shop.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { checkRecord, shapes } from '../../../../registry/client/js/shapes.js'
import { xlsxFile } from '../../../../registry/client/js/test/formats.js'
import { checkScreen, month, monthName, newPhone, register, test, testbed } from '../lib/index.mjs'
import { chooseFiles, openAsGrantee, openLink, requestLink, waitForGrant, waitForText } from './steps-grants.mjs'
import {
  answerDialog,
  createPassport,
  followLink,
  press,
  reopen,
  unlockWallet,
  visit,
  waitForError,
  waitForScreen,
} from './steps-passport.mjs'

const markup = '<img src=x onerror=alert(1)>'
const consentTitle = 'Corner Shop asks for your data'

/** Private values in the exports, which must never leave the browser. */
const privateValues = {
  street: '12 Quiet Lane',
  card: 'Visa-4711',
  gift: 'For-you-Ida',
  iban: 'DE02120300000000202051',
  file: 'my-own-file',
}

/** Returns the integers from `from` down to `to`, inclusive. */
const countDown = (from, to) => Array.from({ length: from - to + 1 }, (_, i) => from - i)

/** An export of Amazon with one order of 10 euros in each of some months, counted back from this one. */
function amazonExport(months, ...more) {
  const line = (ago, { status = 'Closed', date = `${month(ago)}-01T12:00:00Z` } = {}) =>
    [
      'Amazon.de',
      `302-${ago}-${status}`,
      date,
      'EUR',
      '10',
      '0',
      '0',
      '10',
      `B0${ago}`,
      '1',
      status,
      `Coffee ${month(ago)}`,
      privateValues.street,
      privateValues.card,
      privateValues.gift,
    ]
      .map((value) => `"${value}"`)
      .join(',')

  return [
    '\ufeffWebsite,Order ID,Order Date,Currency,Unit Price,Unit Price Tax,Total Discounts,Total Owed,ASIN,Quantity,' +
      'Order Status,Product Name,Shipping Address,Payment Instrument Type,Gift Message',
    ...months.map((ago) => line(ago)),
    ...more.map((overrides) => line(0, overrides)),
  ].join('\r\n')
}

/** Chooses a file on the first screen of an import, and has it read. */
async function readExport(phone, content) {
  await waitForScreen(phone, 'Import an export')
  await phone.page
    .getByLabel('Files', { exact: true })
    .setInputFiles({ name: `${privateValues.file}.csv`, mimeType: 'text/csv', buffer: Buffer.from(content) })
  await press(phone, 'Read the files')
}

async function confirmImport(phone, count) {
  await press(phone, `Import ${count} records`)
  await waitForScreen(phone, `${count} records are imported`)
}

/** Returns the value that the screen lists under a label. */
const readFact = (phone, name) =>
  phone.page
    .locator('.facts div', { has: phone.page.getByText(name, { exact: true }) })
    .locator('dd')
    .innerText()

/** Imports from the start, up to the preview. */
async function preview(phone, content) {
  await visit(phone, '#/data', 'My data')
  await followLink(phone, /Import an export/)
  await readExport(phone, content)
  await waitForScreen(phone, 'What the wallet found')
}

/** Notes every request of the page with its body. Playwright itself does not show a body that is a Blob. */
async function recordRequests(phone) {
  const sent = []
  await phone.cdp.send('Network.enable')
  const withBody = async ({ requestId, request }) => {
    if (!request.hasPostData) return { ...request, body: '' }
    if (request.postData !== undefined) return { ...request, body: request.postData }
    const { postData } = await phone.cdp.send('Network.getRequestPostData', { requestId })
    return { ...request, body: postData }
  }

  phone.cdp.on('Network.requestWillBeSent', (event) => sent.push(withBody(event)))
  phone.page.on('websocket', (socket) => assert.fail(`the page opened ${socket.url()}`))
  return () => Promise.all(sent)
}

/**
 * Fails if a request leaks a private value, or uploads more than valid records and an import's list of record ids. A
 * shape is a type of record, such as "purchase". Returns the number of uploaded records.
 */
function assertOnlyRecords(requests) {
  let count = 0
  for (const { method, url, headers, body } of requests) {
    const all = decodeURIComponent(url) + JSON.stringify(headers) + body
    for (const text of Object.values(privateValues)) assert.ok(!all.includes(text), `${method} ${url} has ${text}`)
    const [, shape] = /\/([a-z]+)\/[^/]+\.ndjson$/.exec(url) ?? []
    if (method === 'PUT' && shape) {
      assert.ok(url.startsWith(testbed.vault.url), url)
      for (const record of body
        .trimEnd()
        .split('\n')
        .map((line) => JSON.parse(line))) {
        assert.equal(checkRecord(shape, record), undefined)
        assert.deepEqual(
          Object.keys(record).filter((member) => !shapes[shape].members.includes(member)),
          [],
        )
        count++
      }
    } else if (method === 'PUT' && url.includes('/imports/')) {
      assert.match(body, /^\{"v":1(,"(added|had)":\{("\d{4}-\d\d":\[("[\w-]{1,64}",?)+\],?)*\}){2}\}$/)
    } else {
      assert.doesNotMatch(all, /Coffee \d|Bakery/, `${method} ${url}`)
    }
  }

  return count
}

/** The names of the purchases that the shop gets under a grant. */
async function purchasesUnder(grant) {
  const files = await openAsGrantee(grant)
  const listing = await files.list()
  const texts = await Promise.all(
    listing.files.map(async ({ name }) => {
      const { content } = await files.get(name)
      return content.text()
    }),
  )

  return texts
    .join('')
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line).name)
    .sort()
}

const coffees = (from, to) => countDown(from, to).map((ago) => `Coffee ${month(ago)}`)

test('she imports an export, sees her chart, and the shop gets the last year and nothing else', async () => {
  const phone = await newPhone()
  const sent = await recordRequests(phone)
  await createPassport(phone)
  await followLink(phone, /Import an export/)
  await waitForScreen(phone, 'Import an export')
  assert.deepEqual(
    (await sent()).filter(({ url }) => url.includes('/js/import/')),
    [],
  )

  // A PDF is refused. An export with 13 valid orders gets a preview, before anything is uploaded.
  await readExport(phone, '%PDF-1.7\n\0\0')
  await waitForError(phone, 'has the format PDF')
  await checkScreen(phone.page, 'import')
  await readExport(phone, amazonExport(countDown(14, 2), { status: 'Cancelled' }, { date: 'some day' }))
  await waitForScreen(phone, 'What the wallet found')
  assert.deepEqual(await Promise.all(['Found', 'Months', 'New', 'Left out'].map((name) => readFact(phone, name))), [
    '13 purchases',
    `${monthName(14)} to ${monthName(2)}`,
    '13',
    'Cancelled orders: 1',
  ])

  await waitForText(phone, `Row 16 of ${privateValues.file}.csv`)
  await waitForText(phone, 'No valid date · some day')
  assert.ok(await phone.page.getByLabel('Vault One').isChecked())

  await checkScreen(phone.page, 'import-preview')
  assert.equal(assertOnlyRecords(await sent()), 0)
  await confirmImport(phone, 13)
  await followLink(phone, 'See your records')
  await followLink(phone, /Spending on purchases/)
  await waitForText(phone, '€120.00')

  await visit(phone, '#/data/records-purchase', 'Purchases')
  await chooseFiles(phone, ['diary.txt', 'Dear diary'])
  await phone.page.getByRole('link', { name: /diary\.txt/ }).waitFor()
  await openLink(phone, await requestLink(), consentTitle)
  await waitForText(phone, `A yes gives your records of all years, back to ${monthName(14)}.`)

  // The shop asks for twelve months, in which ten of the orders lie.
  await phone.page.goto(testbed.shop.url)
  await followLink(phone, 'Share a year of purchases')
  await unlockWallet(phone)
  await waitForText(phone, `Purchases since ${monthName(11)}`)
  await waitForText(phone, `10 purchases since ${monthName(11)}`)
  await phone.page.getByText('Look at them').click()
  await waitForText(phone, `Coffee ${month(11)}`)
  assert.deepEqual(await phone.page.locator('details bdi').allInnerTexts(), coffees(11, 2).reverse())

  await checkScreen(phone.page, 'request-records')
  const shopRequest = phone.page.waitForRequest((request) => request.url().startsWith(testbed.shop.url))
  await press(phone, 'Yes, allow')

  const grant = new URL((await shopRequest).url()).searchParams.get('grant')
  await phone.page.getByText(`We have read 10 purchases since ${month(11)}.`).waitFor()
  assert.deepEqual(await purchasesUnder(grant), coffees(11, 2))

  // The shop gets neither an older month, nor another file, nor the import's list of ids.
  const idListURL = (await sent()).find(({ method, url }) => method === 'PUT' && url.includes('/imports/')).url
  const names = [`purchase/${month(12)}.amazon.ndjson`, 'diary.txt', idListURL.slice(idListURL.indexOf('imports/'))]
  for (const name of names) {
    await assert.rejects((await openAsGrantee(grant)).get(name), { reason: 'not-found' }, name)
  }

  // An overlapping export adds only its two new orders. Taking that import back removes only those.
  await reopen(phone, '#/permissions')
  await waitForText(phone, `Purchases since ${monthName(11)}`)
  await preview(phone, amazonExport(countDown(4, 0)))
  assert.equal(await readFact(phone, 'New'), '2 (you have 3 already)')

  await waitForText(phone, 'Your permission lets Corner Shop read')
  await confirmImport(phone, 2)
  assert.deepEqual(await purchasesUnder(grant), coffees(11, 0))

  await preview(phone, amazonExport(countDown(4, 0)))
  await waitForText(phone, 'There is nothing new to import.')

  await press(phone, 'Choose other files')
  await phone.page
    .getByRole('button', { name: /^Take back: Purchases/ })
    .first()
    .click()
  await answerDialog(phone, 'Take back')
  await phone.page.getByText('2 records are deleted').waitFor()
  assert.deepEqual(await purchasesUnder(grant), coffees(11, 2))

  // A bank statement that raises questions: it has no currency, its dates are ambiguous (no day is above 12), and its
  // header does not say which column has the other party.
  const bankStatement = (...days) =>
    [
      'Date;Who;Description;Amount;IBAN',
      ...days
        .flatMap((day) => [`0${day}/04/2025;${markup};Card;-12,50`, `0${day}/05/2025;Bakery;Card;-3,20`])
        .map((row) => `${row};${privateValues.iban}`),
    ].join('\n')
  await readExport(phone, bankStatement(3))
  await waitForScreen(phone, 'Check how it is read')
  const visibleFields = () =>
    phone.page.locator('main :is(select, input):visible').evaluateAll((all) => all.map(({ id }) => id))
  assert.deepEqual(await visibleFields(), ['import-0-dateOrder', 'import-0-currency'])

  await checkScreen(phone.page, 'import-open-questions')
  await press(phone, 'Continue')
  await waitForError(phone, 'Answer the open questions first.')
  await phone.page.getByLabel('How are dates written?').selectOption('dmy')
  await phone.page.getByLabel('Which currency is it?').selectOption('EUR')
  await waitForText(phone, '3 Apr 2025')
  assert.deepEqual(await visibleFields(), ['import-0-dateOrder', 'import-0-currency'])

  await phone.page.getByText('Change how it is read').click()
  await phone.page.getByLabel('Other party').selectOption('1')
  await phone.page.getByLabel('What is an amount without a minus sign?').selectOption('received')
  await phone.page
    .locator('.row', { hasText: markup })
    .filter({ hasText: '3 Apr 2025' })
    .filter({ hasText: '-€12.50' })
    .waitFor()
  await checkScreen(phone.page, 'import-questions')
  await press(phone, 'Continue')
  await confirmImport(phone, 2)
  await preview(phone, bankStatement(3, 6))
  assert.equal(await readFact(phone, 'New'), '2 (you have 2 already)')

  await waitForText(phone, `Bank transactions · Bank · ${privateValues.file}.csv`)
  assert.match(await readFact(phone, 'Read as'), /^Day, month, year · .*EUR$/)
  await confirmImport(phone, 2)
  await followLink(phone, 'See your records')
  await waitForScreen(phone, 'Bank transactions')
  await waitForText(phone, markup)
  await followLink(phone, /Spending from your accounts/)
  await waitForScreen(phone, 'Spending from your accounts')
  await waitForText(phone, markup)
  await preview(phone, bankStatement(3))
  await press(phone, 'Change how it is read')
  await phone.page.getByLabel('Other party').selectOption('')
  await press(phone, 'Continue')
  await waitForText(phone, '2 new transactions have the day and amount of others')

  assert.equal(assertOnlyRecords(await sent()), 13 + 2 + 2 + 4) // the last import wrote two files anew
})

test('she sees her sums, turns a sign round, and takes back an import that had a pending payment', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  const file = (...rows) =>
    [
      'Date,Description,Amount,Currency,Status',
      '2026-03-02,Grocer,88.20,USD,Posted',
      '2026-03-06,Refund,-18.00,USD,Posted',
      '2026-03-14,Repayment,-640.00,USD,Posted',
      '2026-03-15,Gym,-30.00,USD,Bounced',
      '2026-03-16,Cashback,-2.00,USD,Posted',
      ...rows,
    ].join('\n')
  const sums = () =>
    Promise.all(['Money in', 'Money out'].map(async (name) => (await readFact(phone, name)).replace(/^\D+/, '')))
  await followLink(phone, /Import an export/)
  await readExport(phone, file('2026-03-10,Bistro,40.00,USD,Posted'))
  await waitForScreen(phone, 'Check how it is read')
  await press(phone, 'Continue')
  await waitForError(phone, 'Answer the open questions first.')
  await phone.page.getByLabel('What does the status “Bounced” mean?').selectOption('unbooked')
  await press(phone, 'Continue')
  await waitForScreen(phone, 'What the wallet found')
  assert.deepEqual(await sums(), ['128.20', '660.00'])

  await waitForText(phone, 'A guess: a minus marks money that you spent')
  await press(phone, 'Swap money in and out')
  await waitForText(phone, 'No minus means spent')
  assert.deepEqual(await sums(), ['660.00', '128.20'])
  assert.equal(await readFact(phone, 'Check'), 'Not confirmed by a balance')
  assert.equal(await readFact(phone, 'Left out'), 'Payments that were not made: 1')

  await checkScreen(phone.page, 'import-sums')
  await confirmImport(phone, 5)

  // The bistro has been booked later, and with a tip.
  await press(phone, 'Other imports')
  await readExport(phone, file('2026-03-12,Bistro,48.00,USD,Posted'))
  await phone.page.getByLabel('What is an amount without a minus sign?').selectOption('spent')
  await press(phone, 'Continue')
  await waitForText(phone, 'This export covers the day of 1 transaction that you have, and lacks it.')
  await checkScreen(phone.page, 'import-overlap')
  await press(phone, /^Take back the import of/)
  await answerDialog(phone, 'Take back')
  await confirmImport(phone, 5)
})

test('she imports a workbook with an unknown status and damaged letters', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await followLink(phone, /Import an export/)

  const day = new Date('2026-03-02')
  const rows = [
    ['Date', 'Description', 'Memo', 'Amount EUR', 'Tila'],
    [day, '', 'BÃ¤cker', -4.2, 'Kirjattu'],
    [day, '', 'Rent', -700, 'Kirjattu'],
    [day, '', 'Taxi', -18, 'Odottaa'],
  ]
  await readExport(phone, await xlsxFile({ rows }))
  await phone.page.getByText('Change how it is read').click()
  await waitForText(phone, 'The wallet also uses “Memo” for this.')
  await phone.page.getByLabel('What does the status “Kirjattu” mean?').selectOption('booked')
  await phone.page.getByLabel('What does the status “Odottaa” mean?').selectOption('unbooked')
  await press(phone, 'Continue')

  await waitForScreen(phone, 'What the wallet found')
  await waitForText(phone, 'may be wrong, as in “BÃ¤cker”')
  assert.equal(await readFact(phone, 'Money out'), '€704.20')

  await checkScreen(phone.page, 'import-workbook')
  await confirmImport(phone, 2)
})

test('she corrects a currency, and keeps a payment that is called a balance', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await followLink(phone, /Import an export/)

  const file = [
    'Date,Text,Amount,Currency,Rate',
    '2026-03-02,Tea,-5.00,EUR,',
    '2026-03-03,Inn,-18.00,USD,0.90',
    '2026-03-09,Closing balance,-40.00,EUR,',
  ].join('\n')
  const currency = phone.page.getByLabel('Is the amount in this row in USD?')
  await readExport(phone, file)
  await waitForText(phone, '2026-03-03 · Inn · -18.00')
  await checkScreen(phone.page, 'import-currency')
  await currency.selectOption('yes')
  await press(phone, 'Continue')
  await waitForText(phone, 'This row is left out as a balance or a total')
  await checkScreen(phone.page, 'import-assumed')
  await confirmImport(phone, 2)

  // The same file with other answers replaces the first import.
  await press(phone, 'Other imports')
  await readExport(phone, file)
  await press(phone, 'Change what is assumed')
  await currency.selectOption('no')
  await phone.page.getByLabel('Is this row a payment or a balance?').selectOption('payment')
  await press(phone, 'Continue')
  await waitForText(phone, 'as in a wrong currency')
  assert.equal(await readFact(phone, 'Money out'), '€63.00')

  await press(phone, /^Take back the import of/)
  await answerDialog(phone, 'Take back')
  await confirmImport(phone, 3)

  // Another account's file is in cents, and has both amounts of a purchase abroad.
  await press(phone, 'Other imports')
  await readExport(
    phone,
    'Date,Text,Amount,Currency,Amount EUR\n2026-04-02,Bus,-250,EUR,-250\n2026-04-03,Cab,-2000,USD,-1800',
  )
  await phone.page.getByLabel('Are they cents?').selectOption('cents')
  await press(phone, 'Continue')
  await waitForText(phone, 'The one in EUR counts')
  assert.equal(await readFact(phone, 'Money out'), '€20.50')
})

test('she imports from a request and comes back; a stop and a full vault lose nothing', async (t) => {
  const phone = await newPhone()
  await createPassport(phone, { vault: 'Vault Two' })
  await visit(phone, '#/first-vault', 'Choose your vault')
  await phone.page.getByLabel('Vault One').check() // the holder's tick counts without the button

  const shopLink = await requestLink({ detail: { shapes: ['purchase'], since: month(20) } })
  await openLink(phone, shopLink, consentTitle)
  await waitForText(phone, `You have nothing to give yet from ${monthName(20)} on.`)
  await followLink(phone, 'Import an export')
  await readExport(phone, amazonExport(countDown(11, 0)))

  // The uploads are held back until Stop is pressed.
  const { promise: stopped, resolve } = Promise.withResolvers()
  const records = /\.amazon\.ndjson$/
  await phone.page.route(records, (route) => stopped.then(() => route.continue()))

  const firstUpload = phone.page.waitForRequest(records)
  await press(phone, 'Import 12 records')
  await firstUpload
  await press(phone, 'Stop')
  resolve()
  await waitForText(phone, 'You stopped after 4 of 12 records.')
  await phone.page.unroute(records)

  // The vault reaches its limit during the import.
  const { command } = testbed.vault
  const restart = async (...flags) => {
    await testbed.vault.stop()
    testbed.vault.command = [...command, ...flags]
    await testbed.vault.start()
  }

  t.after(() => restart())
  await restart('--max-files', '7') // one is the import's note
  await press(phone, 'Import 12 records')
  await waitForError(phone, /You have reached a limit of your vault.* So far 6 of 12 records are stored/)
  await restart()

  // The holder comes back another day, and repeats it.
  await reopen(phone, shopLink)
  await phone.page.getByText('Your import is not finished.').waitFor()
  await waitForText(phone, `6 purchases since ${monthName(20)}`)
  await visit(phone, `#/import/${encodeURIComponent(shopLink)}`, 'Import an export')
  await waitForText(phone, 'Your last import did not finish.')
  await waitForText(phone, '· Not finished')
  await reopen(phone, shopLink)
  await phone.page.getByText('Your import is not finished.').waitFor()
  await visit(phone, `#/import/${encodeURIComponent(shopLink)}`, 'Import an export')
  await readExport(phone, amazonExport(countDown(11, 0)))
  await confirmImport(phone, 6)
  await followLink(phone, 'Back to the request')
  await waitForText(phone, `12 purchases since ${monthName(20)}`)
  await phone.page.getByLabel('First month to share').selectOption(month(2))
  await waitForText(phone, `3 purchases since ${monthName(2)}`)
  await press(phone, 'Yes, allow')
  assert.deepEqual(await purchasesUnder(await waitForGrant(phone)), coffees(2, 0))

  // The second import had all twelve, so they stay until the holder takes that back too.
  await reopen(phone, '#/import')
  const imports = phone.page.getByRole('button', { name: /^Take back: Purchases/ })
  await imports.nth(1).waitFor()
  assert.equal(await phone.page.getByText(/not finish/i).count(), 0)

  for (const { at, count } of [
    { at: 1, count: 0 },
    { at: 0, count: 12 },
  ]) {
    await imports.nth(at).click()
    await answerDialog(phone, 'Take back')
    await phone.page.getByText(`${count} records are deleted`).waitFor()
    await imports.nth(at).waitFor({ state: 'detached' })
  }

  // A vault that announces no features cannot limit a grant to some records, so Yes is not offered.
  await phone.page.route('**/.well-known/oauth-authorization-server', async (route) => {
    const response = await route.fetch()
    await route.fulfill({ response, json: { ...(await response.json()), dcann_features: undefined } })
  })

  await reopen(phone, await requestLink({ detail: { shapes: ['purchase'] } }))
  await waitForText(phone, 'Vault One cannot limit a permission to some records')
  assert.equal(await phone.page.getByRole('button', { name: 'Yes, allow' }).count(), 0)
})

test('she fills in her name from a request, and her yes covers the address that she has yet to add', async (t) => {
  const server = createServer((_, response) => response.end('Thank you'))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())

  const domain = `localhost:${server.address().port}`
  const phone = await newPhone()
  const [by] = await Promise.all([
    register('Parcel Post', `--role recipient --domain ${domain} --use DeliveryOfGoods:Name+EmailAddress`),
    createPassport(phone),
  ])
  const detail = {
    shapes: ['name', 'email'],
    class: [shapes.name.class, shapes.email.class],
    purpose: 'https://w3id.org/dpv#DeliveryOfGoods',
    actions: ['read', 'subscribe'],
  }
  await openLink(
    phone,
    await requestLink({ by, detail, redirect_uri: `http://${domain}/back` }),
    'Parcel Post asks for your data',
  )
  await phone.page.getByRole('link', { name: 'Fill it in' }).first().click()
  await phone.page.getByLabel('Full name').fill('Ada Lovelace')
  await press(phone, 'Save')
  await waitForScreen(phone, 'Parcel Post asks for your data')
  await waitForText(phone, 'Ada Lovelace')
  await waitForText(phone, 'You have nothing to give yet.')
  await waitForText(phone, 'They are told whenever this data changes')
  await checkScreen(phone.page, 'request-name')
  await press(phone, 'Yes, allow')
  await phone.page.getByText('Thank you').waitFor()
  await reopen(phone, '#/permissions')
  await waitForText(phone, 'Name and Email address')
  await followLink(phone, 'Parcel Post')
  assert.equal(await readFact(phone, 'Folders'), 'Name and Email address')
})
