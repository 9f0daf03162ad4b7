// Tests importing exports in the wallet, and sharing the imported records with a shop.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { checkRecord, shapes } from '../../../../registry/client/js/shapes.js'
import { xlsxFile } from '../../../../apps/importer/test/formats.js'
import { checkScreen, month, monthName, newPhone, register, test, testbed } from '../lib/index.mjs'
import { msg, msgFirst, msgLike, rowButton } from '../lib/texts.mjs'
import { chooseFiles, openAsGrantee, openLink, requestLink, waitForGrant, waitForText } from './steps-grants.mjs'
import {
  answerDialog,
  createPassport,
  followLink,
  press,
  reopen,
  visit,
  waitForError,
  waitForScreen,
} from './steps-passport.mjs'

const markup = '<img src=x onerror=alert(1)>'
const consentTitle = msg('request.title', { company: 'Corner Shop' })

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
  await waitForScreen(phone, msg('import.title'))
  await phone.page
    .getByLabel(msg('import.files'), { exact: true })
    .setInputFiles({ name: `${privateValues.file}.csv`, mimeType: 'text/csv', buffer: Buffer.from(content) })
  await press(phone, msg('import.read'))
}

async function confirmImport(phone, count) {
  await press(phone, msg('import.store', { count }))
  await waitForScreen(phone, msg('import.done', { count }))
}

/** Returns the value that the screen lists under a label. */
const readFact = (phone, name) =>
  phone.page
    .locator('.facts div', { has: phone.page.getByText(name, { exact: true }) })
    .locator('dd')
    .innerText()

/** Imports from the start, up to the preview. */
async function preview(phone, content) {
  await visit(phone, '#/data', msg('tab.data'))
  await followLink(phone, msg('import.title'))
  await readExport(phone, content)
  await waitForScreen(phone, msg('import.found'))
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
      assert.match(
        body,
        /^\{"v":1(,"(added|had)":\{("\d{4}-\d\d":\[("[\w-]{1,64}",?)+\],?)*\}){2}(,"marks":\[("[\d-]{10}( [\w-]{2}){2}",?)+\])?\}$/,
      )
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

/** Says that an amount without a minus sign is money received. */
const answerSign = (phone) => phone.page.getByLabel(msg('import.q.sign')).selectOption('received')

test('she imports an export, sees her chart, and the shop gets the last year and nothing else', async () => {
  const phone = await newPhone()
  const sent = await recordRequests(phone)
  await createPassport(phone)
  await followLink(phone, msg('import.title'))
  await waitForScreen(phone, msg('import.title'))
  assert.deepEqual(
    (await sent()).filter(({ url }) => url.includes('/importer/')),
    [],
  )

  // A PDF is refused. An export with 13 valid orders gets a preview, before anything is uploaded.
  await readExport(phone, '%PDF-1.7\n\0\0')
  await waitForError(phone, msgLike('error.import.format', { format: 'PDF' }))
  await checkScreen(phone.page, 'import')
  await readExport(phone, amazonExport(countDown(14, 2), { status: 'Cancelled' }, { date: 'some day' }))
  await waitForScreen(phone, msg('import.found'))
  assert.deepEqual(
    await Promise.all(
      [msg('import.fact.found'), msg('import.fact.months'), msg('import.fact.new'), msg('import.fact.leftOut')].map(
        (name) => readFact(phone, name),
      ),
    ),
    [
      msg('count.purchase', { count: 13 }),
      `${monthName(14)} to ${monthName(2)}`,
      '13',
      msg('import.left.cancelled', { count: 1 }),
    ],
  )

  await waitForText(phone, msg('import.row', { at: 16, file: `${privateValues.file}.csv` }))
  await waitForText(phone, `${msg('import.unread.date')} · some day`)
  assert.ok(await phone.page.getByLabel('Vault One').isChecked())

  await checkScreen(phone.page, 'import-preview')
  assert.equal(assertOnlyRecords(await sent()), 0)
  await confirmImport(phone, 13)
  await followLink(phone, msg('import.see'))
  await followLink(phone, msg('spending.purchase'))
  await waitForText(phone, '€120.00')

  await visit(phone, '#/data/records-purchase', msg('shapes.purchase'))
  await chooseFiles(phone, ['diary.txt', 'Dear diary'])
  await phone.page.getByRole('link', { name: /diary\.txt/ }).waitFor()
  await openLink(phone, await requestLink(), consentTitle)
  await waitForText(phone, msg('request.allYears', { month: monthName(14) }))

  // The shop asks for twelve months, in which ten of the orders lie.
  await phone.page.goto(testbed.shop.url)
  await followLink(phone, 'Connect your passport')
  await press(phone, msg('login.yes'))
  await waitForText(phone, msg('terms.shapes.since', { records: msg('shapes.purchase'), month: monthName(11) }))
  await waitForText(
    phone,
    msg('request.goes.since', { counted: msg('count.purchase', { count: 10 }), month: monthName(11) }),
  )
  await phone.page.getByText(msg('request.look')).click()
  await waitForText(phone, `Coffee ${month(11)}`)
  assert.deepEqual(await phone.page.locator('details bdi').allInnerTexts(), coffees(11, 2).reverse())

  await checkScreen(phone.page, 'request-records')
  const shopRequest = phone.page.waitForRequest((request) => request.url().startsWith(testbed.shop.url))
  await press(phone, msg('request.yes'))

  const grant = new URL((await shopRequest).url()).searchParams.get('grant')
  await phone.page.getByText(`We found 10 purchases since ${month(11)}.`).waitFor()
  assert.deepEqual(await purchasesUnder(grant), coffees(11, 2))

  // The shop gets neither an older month, nor another file, nor the import's list of ids.
  const idListURL = (await sent()).find(({ method, url }) => method === 'PUT' && url.includes('/imports/')).url
  const names = [`purchase/${month(12)}.amazon.ndjson`, 'diary.txt', idListURL.slice(idListURL.indexOf('imports/'))]
  for (const name of names) {
    await assert.rejects((await openAsGrantee(grant)).get(name), { reason: 'not-found' }, name)
  }

  // An overlapping export adds only its two new orders. Taking that import back removes only those.
  await reopen(phone, '#/permissions')
  await waitForText(phone, msg('terms.shapes.since', { records: msg('shapes.purchase'), month: monthName(11) }))
  await preview(phone, amazonExport(countDown(4, 0)))
  assert.equal(await readFact(phone, msg('import.fact.new')), msg('import.new.some', { fresh: 2, old: 3 }))

  await waitForText(phone, msgLike('import.readers', { companies: 'Corner Shop' }))
  await confirmImport(phone, 2)
  assert.deepEqual(await purchasesUnder(grant), coffees(11, 0))

  await preview(phone, amazonExport(countDown(4, 0)))
  await waitForText(phone, msg('import.noneNew'))

  await press(phone, msg('import.other'))
  await waitForText(phone, msg('import.span', { from: monthName(4), to: monthName(0) }))
  await waitForText(phone, msg('import.added', { counted: msg('count.purchase', { count: 2 }) }))
  await waitForText(phone, `${privateValues.file}.csv`)
  await checkScreen(phone.page, 'import-earlier')
  await phone.page
    .getByRole('button', { name: new RegExp(`^${rowButton('import.undo', msg('shapes.purchase'))}`) })
    .first()
    .click()
  await answerDialog(phone, msg('import.undo'))
  await phone.page.getByText(msg('import.undone', { count: 2 })).waitFor()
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
  await waitForScreen(phone, msg('import.ask'))
  const visibleFields = () =>
    phone.page.locator('main :is(select, input):visible').evaluateAll((all) => all.map(({ id }) => id))
  assert.deepEqual(await visibleFields(), ['import-0-dateOrder', 'import-0-sign', 'import-0-currency'])

  await checkScreen(phone.page, 'import-open-questions')
  await press(phone, msg('continue'))
  await waitForError(phone, msg('error.import.open'))
  await phone.page.getByLabel(msg('import.q.dateOrder')).selectOption('dmy')
  await phone.page.getByLabel(msg('import.q.currency')).selectOption('EUR')
  await answerSign(phone)
  await waitForText(phone, '3 Apr 2025')
  assert.deepEqual(await visibleFields(), ['import-0-dateOrder', 'import-0-sign', 'import-0-currency'])

  await phone.page.getByText(msg('import.change')).click()
  await phone.page.getByLabel(msg('import.column.name')).selectOption('1')
  await phone.page
    .locator('.row', { hasText: markup })
    .filter({ hasText: '3 Apr 2025' })
    .filter({ hasText: '-€12.50' })
    .waitFor()
  await checkScreen(phone.page, 'import-questions')
  await press(phone, msg('continue'))
  await confirmImport(phone, 2)
  await preview(phone, bankStatement(3, 6))
  assert.equal(await readFact(phone, msg('import.fact.new')), msg('import.new.some', { fresh: 2, old: 2 }))

  await waitForText(phone, `${msg('shapes.transaction')} · ${msg('source.bank')} · ${privateValues.file}.csv`)
  assert.match(
    await readFact(phone, msg('import.fact.readAs')),
    new RegExp(`^${msg('import.q.dateOrder.dmy')} · .*EUR$`),
  )
  await confirmImport(phone, 2)
  await followLink(phone, msg('import.see'))
  await waitForScreen(phone, msg('shapes.transaction'))
  await waitForText(phone, markup)
  await followLink(phone, msg('spending.transaction'))
  await waitForScreen(phone, msg('spending.transaction'))
  await waitForText(phone, markup)
  await preview(phone, bankStatement(3))
  await press(phone, msg('import.change'))
  await phone.page.getByLabel(msg('import.column.name')).selectOption('')
  await press(phone, msg('continue'))
  await waitForText(phone, msg('import.alike', { count: 2 }))
  await phone.page.getByText(msg('import.pairs')).click()
  assert.equal(await phone.page.getByText(msg('import.pairs.earlier'), { exact: true }).count(), 2)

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
    Promise.all(
      [msg('import.fact.in'), msg('import.fact.out')].map(async (name) =>
        (await readFact(phone, name)).replace(/^\D+/, ''),
      ),
    )
  await followLink(phone, msg('import.title'))
  await readExport(phone, file('2026-03-10,Bistro,40.00,USD,Posted'))
  await waitForScreen(phone, msg('import.ask'))
  await press(phone, msg('continue'))
  await waitForError(phone, msg('error.import.open'))
  await phone.page.getByLabel(msg('import.doubt.status', { text: 'Bounced' })).selectOption('unbooked')
  await answerSign(phone)
  await press(phone, msg('continue'))
  await waitForScreen(phone, msg('import.found'))
  assert.deepEqual(await sums(), ['128.20', '660.00'])

  await press(phone, msg('import.turn'))
  await waitForText(phone, msg('import.as.spent'))
  assert.deepEqual(await sums(), ['660.00', '128.20'])
  assert.equal(await readFact(phone, msg('import.fact.balance')), msg('import.unconfirmed'))
  assert.equal(await readFact(phone, msg('import.fact.leftOut')), msg('import.left.unbooked', { count: 1 }))

  await checkScreen(phone.page, 'import-sums')
  await confirmImport(phone, 5)

  // The bistro has been booked later, and with a tip.
  await press(phone, msg('import.more'))
  await readExport(phone, file('2026-03-12,Bistro,48.00,USD,Posted'))
  await phone.page.getByLabel(msg('import.q.sign')).selectOption('spent')
  await press(phone, msg('continue'))
  await waitForText(phone, msg('import.lacking', { count: 1 }))
  await checkScreen(phone.page, 'import-overlap')
  await press(phone, msgFirst('import.undo.dated'))
  await answerDialog(phone, msg('import.undo'))
  await confirmImport(phone, 5)

  // Most rows have a minus, which speaks against her answer. The same file is still not asked about again.
  await press(phone, msg('import.more'))
  await readExport(phone, file('2026-03-12,Bistro,48.00,USD,Posted'))
  await phone.page.getByRole('button', { name: msg('import.change') }).click()
  assert.equal(await phone.page.getByLabel(msg('import.q.sign')).inputValue(), 'spent')
})

test('she imports a workbook with an unknown status and damaged letters', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await followLink(phone, msg('import.title'))

  const day = new Date('2026-03-02')
  const rows = [
    ['Date', 'Description', 'Memo', 'Amount EUR', 'Tila'],
    [day, '', 'BÃ¤cker', -4.2, 'Kirjattu'],
    [day, '', 'Rent', -700, 'Kirjattu'],
    [day, '', 'Taxi', -18, 'Odottaa'],
  ]
  await readExport(phone, await xlsxFile({ rows }))
  await phone.page.getByText(msg('import.change')).click()
  await waitForText(phone, msg('import.column.also', { name: 'Memo' }))
  await phone.page.getByLabel(msg('import.doubt.status', { text: 'Kirjattu' })).selectOption('booked')
  await phone.page.getByLabel(msg('import.doubt.status', { text: 'Odottaa' })).selectOption('unbooked')
  await answerSign(phone)
  await press(phone, msg('continue'))

  await waitForScreen(phone, msg('import.found'))
  await waitForText(phone, msgLike('import.note.encoding', { text: 'BÃ¤cker' }))
  assert.equal(await readFact(phone, msg('import.fact.out')), '€704.20')

  await checkScreen(phone.page, 'import-workbook')
  await confirmImport(phone, 2)
})

test('she picks a spelling, and keeps an equal payment from the next export', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await followLink(phone, msg('import.title'))

  // The shop's name is in Windows-1254.
  const file = (id) => Buffer.from(`ID,Date,Text,Amount EUR\n${id},2026-03-03,Al\xfd\xfeveri\xfe,-3.10`, 'latin1')
  await readExport(phone, file(5002))
  await phone.page.getByLabel(msg('import.doubt.encoding')).selectOption({ label: 'Alışveriş · windows-1254' })
  await answerSign(phone)
  await checkScreen(phone.page, 'import-encoding')
  await press(phone, msg('continue'))
  await confirmImport(phone, 1)

  await press(phone, msg('import.more'))
  await readExport(phone, file(5003))
  await waitForText(phone, '2026-03-03 · Alışveriş · -3.10')
  await press(phone, msg('continue'))
  await waitForError(phone, msg('error.import.open'))
  await checkScreen(phone.page, 'import-shared-day')
  await phone.page.getByLabel(msg('import.doubt.day')).selectOption('payment')
  await press(phone, msg('continue'))
  await confirmImport(phone, 1)
})

test('she corrects a currency, and keeps a payment that is called a balance', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await followLink(phone, msg('import.title'))

  const file = [
    'Date,Text,Amount,Currency,Rate',
    '2026-03-02,Tea,-5.00,EUR,',
    '2026-03-03,Inn,-18.00,USD,0.90',
    '2026-03-09,Closing balance,-40.00,EUR,',
  ].join('\n')
  const currency = phone.page.getByLabel(msg('import.doubt.currency', { currency: 'USD' }))
  await readExport(phone, file)
  await waitForText(phone, '2026-03-03 · Inn · -18.00')
  await checkScreen(phone.page, 'import-currency')
  await currency.selectOption('yes')
  await answerSign(phone)
  await press(phone, msg('continue'))
  await waitForError(phone, msg('error.import.open')) // nothing is preselected for the doubtful row
  await checkScreen(phone.page, 'import-doubts')
  await phone.page.getByLabel(msg('import.doubt.row')).selectOption('balance')
  await press(phone, msg('continue'))
  await confirmImport(phone, 2)

  // The same file with other answers replaces the first import.
  await press(phone, msg('import.more'))
  await readExport(phone, file)
  await press(phone, msg('import.change'))
  await currency.selectOption('no')
  await phone.page.getByLabel(msg('import.doubt.row')).selectOption('payment')
  await press(phone, msg('continue'))
  await waitForText(phone, msg('import.lacking.note'))
  assert.equal(await readFact(phone, msg('import.fact.out')), '€63.00')

  await press(phone, msgFirst('import.undo.dated'))
  await answerDialog(phone, msg('import.undo'))
  await confirmImport(phone, 3)

  // Another account's file is in cents, and has both amounts of a purchase abroad.
  await press(phone, msg('import.more'))
  await readExport(
    phone,
    'Date,Text,Amount,Currency,Amount EUR\n2026-04-02,Bus,-250,EUR,-250\n2026-04-03,Cab,-2000,USD,-1800',
  )
  await phone.page.getByLabel(msg('import.doubt.unit')).selectOption('cents')
  await phone.page.getByLabel(msg('import.doubt.conversion', { currency: 'EUR' })).selectOption('converted')
  await answerSign(phone)
  await press(phone, msg('continue'))
  assert.equal(await readFact(phone, msg('import.fact.out')), '€20.50')
})

test('she imports from a request and comes back; a stop and a full vault lose nothing', async (t) => {
  const phone = await newPhone()
  await createPassport(phone, { vault: 'Vault Two' })
  await visit(phone, '#/first-vault', msg('firstVault.title'))
  await phone.page.getByLabel('Vault One').check() // the holder's tick counts without the button

  const shopLink = await requestLink({ detail: { shapes: ['purchase'], since: month(20) } })
  await openLink(phone, shopLink, consentTitle)
  await waitForText(phone, msg('request.goes.noneSince', { month: monthName(20) }))
  await followLink(phone, msg('import.title'))
  await readExport(phone, amazonExport(countDown(11, 0)))

  // The uploads are held back until Stop is pressed.
  const { promise: stopped, resolve } = Promise.withResolvers()
  const records = /\.amazon\.ndjson$/
  await phone.page.route(records, (route) => stopped.then(() => route.continue()))

  const firstUpload = phone.page.waitForRequest(records)
  await press(phone, msg('import.store', { count: 12 }))
  await firstUpload
  await press(phone, msg('import.stop'))
  resolve()
  await waitForText(phone, msg('import.stopped', { at: 4, of: 12 }))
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
  await press(phone, msg('import.store', { count: 12 }))
  await waitForError(phone, msgLike('error.import.failed', { why: msg('error.gate.quota'), at: 6, of: 12 }))
  await restart()

  // The holder comes back another day, and repeats it.
  await reopen(phone, shopLink)
  await phone.page.getByText(msg('unfinished.import')).waitFor()
  await waitForText(
    phone,
    msg('request.goes.since', { counted: msg('count.purchase', { count: 6 }), month: monthName(20) }),
  )
  await visit(phone, `#/import/${encodeURIComponent(shopLink)}`, msg('import.title'))
  await waitForText(phone, msg('import.unfinished'))
  await waitForText(phone, `· ${msg('import.partial')}`)
  await reopen(phone, shopLink)
  await phone.page.getByText(msg('unfinished.import')).waitFor()
  await visit(phone, `#/import/${encodeURIComponent(shopLink)}`, msg('import.title'))
  await readExport(phone, amazonExport(countDown(11, 0)))
  await confirmImport(phone, 6)
  await followLink(phone, msg('import.return'))
  await waitForText(
    phone,
    msg('request.goes.since', { counted: msg('count.purchase', { count: 12 }), month: monthName(20) }),
  )
  await phone.page.getByLabel(msg('request.since')).selectOption(month(2))
  await waitForText(
    phone,
    msg('request.goes.since', { counted: msg('count.purchase', { count: 3 }), month: monthName(2) }),
  )
  await press(phone, msg('request.yes'))
  assert.deepEqual(await purchasesUnder(await waitForGrant(phone)), coffees(2, 0))

  // The second import had all twelve, so they stay until the holder takes that back too.
  await reopen(phone, '#/import')
  const imports = phone.page.getByRole('button', {
    name: new RegExp(`^${rowButton('import.undo', msg('shapes.purchase'))}`),
  })
  await imports.nth(1).waitFor()
  assert.equal(
    await phone.page
      .getByText(
        new RegExp(['unfinished.import', 'import.partial', 'import.unfinished'].map((key) => msg(key)).join('|')),
      )
      .count(),
    0,
  )

  for (const { at, count } of [
    { at: 1, count: 0 },
    { at: 0, count: 12 },
  ]) {
    await imports.nth(at).click()
    await answerDialog(phone, msg('import.undo'))
    await phone.page.getByText(msg('import.undone', { count })).waitFor()
    await imports.nth(at).waitFor({ state: 'detached' })
  }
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
    msg('request.title', { company: 'Parcel Post' }),
  )
  await phone.page
    .getByRole('link', { name: msg('request.fillIn') })
    .first()
    .click()
  await phone.page.getByLabel(msg('details.name')).fill('Ada Lovelace')
  await press(phone, msg('form.save'))
  await waitForScreen(phone, msg('request.title', { company: 'Parcel Post' }))
  await waitForText(phone, 'Ada Lovelace')
  await waitForText(phone, msg('request.goes.none'))
  await waitForText(phone, msg('terms.subscribe'))
  await checkScreen(phone.page, 'request-name')
  await press(phone, msg('request.yes'))
  await phone.page.getByText('Thank you').waitFor()
  await reopen(phone, '#/permissions')
  await waitForText(phone, 'Name and Email address')
  await followLink(phone, 'Parcel Post')
  assert.equal(await readFact(phone, msg('grant.folders')), 'Name and Email address')
})
