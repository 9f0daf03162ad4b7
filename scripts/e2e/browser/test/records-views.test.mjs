// Tests the wallet's views of records: the form for name and addresses, the lists, the charts, and tags. A shape is a
// type of record, such as "purchase". Each shape has a strand (a folder in the vault) with NDJSON files.
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { signText } from '../../../../registry/client/js/jws.js'
import { fetchText, hostURL } from '../lib/http.mjs'
import { checkScreen, markSecret, month, newPhone, test, testbed, until } from '../lib/index.mjs'
import { msg, msgFirst, msgLike, msgOnly, rowButton } from '../lib/texts.mjs'
import { addFolder, signerOf, waitForText } from './steps-grants.mjs'
import {
  answerDialog,
  createPassport,
  followLink,
  press,
  visit,
  waitForError,
  waitForScreen,
} from './steps-passport.mjs'

const markup = '<img src=x onerror=alert(1)>'
const toNDJSON = (records) => records.map((record) => `${JSON.stringify(record)}\n`).join('')

const purchase = (id, monthsAgo, name, price, more) => ({
  id,
  orderDate: `${month(monthsAgo)}-01`,
  seller: 'Amazon',
  name,
  orderQuantity: 1,
  price,
  priceCurrency: 'EUR',
  ...more,
})

/**
 * Reads and writes the files of a shape as another device of the holder's does, in the strand that the page has listed
 * last.
 */
function otherDevice(phone, shape) {
  const listing = phone.requests.findLast((r) => r.method() === 'GET' && r.url().includes(`/${shape}/?`))
  const call = (name, more) =>
    fetch(`${listing.url().split('?')[0]}${name}.ndjson`, {
      headers: { authorization: listing.headers().authorization },
      ...more,
    })

  return {
    get: (name) => call(name).then((got) => (got.status === 404 ? undefined : got.text())),
    put: async (name, body) => assert.ok((await call(name, { method: 'PUT', body })).ok),
  }
}

/** Makes the wallet's strand of a shape, as an import does. */
async function createStrand(phone, shape, kind, title) {
  await addFolder(phone, `records ${shape}`, { kind })
  await visit(phone, `#/records/${shape}`, title)
  await waitForText(phone, msg('records.none'))
  await followLink(phone, msgOnly('back'))
  await waitForScreen(phone, msg('tab.data'))
  return otherDevice(phone, shape)
}

/** Appends the shop's signature to a file of records. */
async function signAsShop(passport, text) {
  const { jws } = await signText(
    (await signerOf(testbed.shop)).key,
    'dcann-records+jwt',
    {
      v: 1,
      iss: testbed.shop.id,
      epoch: 1,
      sub: passport,
      shape: 'purchase',
      iat: Math.floor(Date.now() / 1000),
      s256: createHash('sha256').update(text).digest('base64url'),
    },
    `${testbed.shop.id}#sign-1`,
  )
  return text + toNDJSON([{ dcann_signature: jws }])
}

/** Returns the rows of the nth chart with this column heading, as texts. */
const chartRows = (phone, heading, nth = 0) =>
  phone.page
    .locator('table', { has: phone.page.getByRole('columnheader', { name: heading }) })
    .nth(nth)
    .locator('tbody tr')
    .evaluateAll((rows) => rows.map((row) => [...row.cells].map((cell) => cell.textContent)))

async function search(phone, query) {
  await phone.page.getByLabel(msg('records.query')).fill(query)
  await press(phone, msg('records.search'))
}

async function testDetailsForm(phone) {
  await followLink(phone, msg('details.title'))
  await phone.page.getByLabel(msg('details.name')).fill(` Ada  ${markup}`)
  await phone.page.getByLabel(msg('details.email')).fill('ada.example.org')
  await phone.page.getByLabel(msg('details.locality')).fill('Bonn')
  await press(phone, msg('form.save'))
  await waitForError(phone, msg('error.details.email'))
  assert.deepEqual(
    phone.requests.filter((r) => r.method() === 'PUT'),
    [],
  )

  await phone.page.getByLabel(msg('details.email')).fill('ada@example.org')
  await press(phone, msg('form.save'))
  await waitForScreen(phone, msg('tab.data'))
  await waitForText(phone, 'Postal address, Email address and Name')

  await followLink(phone, msg('details.title'))
  await waitForScreen(phone, msg('details.title'))
  assert.equal(await phone.page.getByLabel(msg('details.name')).inputValue(), `Ada ${markup}`)

  await checkScreen(phone.page, 'details')

  // Another device changes the address while the form is open. Saving keeps what that device has added.
  const address = otherDevice(phone, 'address')
  await address.put('current', toNDJSON([{ id: 'a', floor: 2, address: { locality: 'Bonn', country: 'DE' } }]))
  await phone.page.getByLabel(msg('details.locality')).fill('Köln')
  await phone.page.getByLabel(msg('details.email')).fill('')
  await press(phone, msg('form.save'))
  await waitForScreen(phone, msg('tab.data'))
  assert.deepEqual(JSON.parse(await address.get('current')), {
    id: 'a',
    floor: 2,
    address: { locality: 'Köln', country: 'DE' },
  })
  assert.equal(await otherDevice(phone, 'email').get('current'), undefined)
}

async function testSpendingCharts(phone) {
  await followLink(phone, msg('spending.purchase'))
  await waitForText(phone, '€137.60') // not the purchase of two years ago, the yen, or the same money at the holder's bank
  assert.deepEqual(await chartRows(phone, msg('spending.seller')), [
    ['Amazon', '€102.60'],
    [markup, '€20.00'],
    ['Corner Shop', '€15.00'],
  ])
  assert.deepEqual(await chartRows(phone, msg('spending.seller'), 1), [['Amazon', 'JP¥1,200']])
  assert.equal((await chartRows(phone, msg('records.month'))).length, 12)

  await waitForText(phone, msgLike('records.bad'))
  await checkScreen(phone.page, 'spending')
  await phone.page.getByLabel(msg('chart.period')).selectOption({ label: msg('records.allMonths') })
  await waitForText(phone, '€637.60')
  await visit(phone, '#/records/transaction', msg('shapes.transaction'))
  await waitForText(phone, msg('count.transaction', { count: 2 }))
  await checkScreen(phone.page, 'transactions')
  await followLink(phone, msg('spending.transaction'))
  await waitForText(phone, msg('spending.in', { currency: 'EUR' }))
  assert.deepEqual(await chartRows(phone, msg('spending.seller')), [['Amazon', '€102.60']])
}

async function testTags(phone) {
  await visit(phone, '#/tags', msg('tags.title'))
  await waitForText(phone, msg('tags.reason.coffee', { count: 23 }))
  await waitForText(phone, msg('tags.seen'))
  await phone.page.getByText(msg('tags.rules')).click()
  await waitForText(phone, msg('tags.rule.purchase', { count: 6, words: 'coffee, espresso' }))
  await checkScreen(phone.page, 'tags')
  await press(phone, rowButton('tags.confirm', 'coffee'))
  await until('the host to collect', async () => (await fetchText(hostURL('/v1/offers'))).includes('Corner Shop'))
  await followLink(phone, msg('wishes.offers'))
  await phone.page.getByRole('link', { name: /Pick our coffee.*#coffee/ }).waitFor()
  await visit(phone, '#/tags', msg('tags.title'))
  await press(phone, rowButton('tags.remove', 'coffee'))
  await waitForText(phone, msg('tags.reason.coffee', { count: 23 }))
}

async function testDeletion(phone, purchases) {
  const remove = (name) => phone.page.getByRole('button', { name: rowButton('records.delete', name) }).click()
  await visit(phone, '#/records/purchase', msg('shapes.purchase'))
  await remove('Mug')
  await phone.page.getByRole('dialog').getByText(msg('records.delete.signed')).waitFor()
  await checkScreen(phone.page, 'record-delete')
  await answerDialog(phone, msg('records.delete'))
  await waitForText(phone, msg('records.deleted', { name: 'Mug' }))
  assert.equal(await phone.page.getByText(msgLike('records.signed')).count(), 0)
  assert.match(await purchases.get(`${month(0)}.added-a`), /^\{"id":"s2".*\}\n$/)

  // Another device adds a record between this one's read and its write.
  const name = `${month(0)}.amazon`
  const concurrentLine = toNDJSON([purchase('late', 0, 'Late', '1.00')])
  const before = await purchases.get(name)
  let raced = false
  await phone.page.route(`**/${name}.ndjson`, async (route) => {
    if (route.request().method() === 'PUT' && !raced) {
      await purchases.put(name, concurrentLine + before)
      raced = true
    }
    await route.continue()
  })

  await remove(markup)
  await answerDialog(phone, msg('records.delete'))
  await waitForText(phone, msg('records.deleted', { name: markup }))
  assert.equal(
    await purchases.get(name),
    concurrentLine +
      before
        .split(/(?<=\n)/)
        .filter((line) => !line.includes(markup))
        .join(''),
  )

  // A vault that announces no features keeps no deleted files, so the wallet warns.
  await phone.page.route('**/oauth-authorization-server*', async (route) => {
    const response = await route.fetch()
    await route.fulfill({ response, json: { ...(await response.json()), dcann_features: [] } })
  })

  await press(phone, rowButton('records.deleteAll', 'Amazon'))
  await phone.page.getByRole('dialog').getByText(msg('records.delete.final')).waitFor()
  await answerDialog(phone, msg('records.delete'))
  await waitForText(phone, msgOnly('count.purchase', { count: 2 }))
  assert.equal(await purchases.get(name), undefined)
}

test('she keeps her addresses, searches her records, sees her spending, confirms a tag, and deletes', async () => {
  const phone = await newPhone()
  const { id } = await createPassport(phone)
  markSecret('ada@example.org', 'bohnen')
  await testDetailsForm(phone)

  // Store 29 purchases: 22 of coffee beans, an old one, three of this month, and three that the shop has signed.
  const purchases = await createStrand(phone, 'purchase', msg('kind.PurchasesAndSpendingHabit'), 'Purchases')
  for (let monthsAgo = 1; monthsAgo < 12; monthsAgo++) {
    const beans = [1, 2].map((n) =>
      purchase(`c${monthsAgo}-${n}`, monthsAgo, 'Kaffeebohnen', `${(monthsAgo % 7) + n - 1}.10`),
    )
    await purchases.put(`${month(monthsAgo)}.amazon`, toNDJSON(beans))
  }

  await purchases.put(`${month(24)}.amazon`, toNDJSON([purchase('old', 24, 'Coffee machine', '500')]))
  await purchases.put(
    `${month(0)}.amazon`,
    `${toNDJSON([
      purchase('m', 0, markup, '20', { seller: markup }),
      purchase('y', 0, 'Fan', '1200', { priceCurrency: 'JPY', gift: true }),
      purchase('c', 0, 'Coffee from the highlands, whole beans, medium roast, in a bag of one kilogram', '27.40'),
    ])}not JSON\n`,
  )

  // The second file is altered after signing.
  const ofShop = (id, name) => purchase(id, 0, name, '5.00', { seller: 'Corner Shop' })
  await purchases.put(
    `${month(0)}.added-a`,
    await signAsShop(id, toNDJSON([ofShop('s1', 'Mug'), ofShop('s2', 'Spoon')])),
  )
  await purchases.put(
    `${month(0)}.added-b`,
    (await signAsShop(id, toNDJSON([ofShop('s3', 'Cup')]))).replace('Cup', 'Jug'),
  )

  const bank = await createStrand(phone, 'transaction', msg('kind.Transaction'), msg('shapes.transaction'))
  await bank.put(
    `${month(0)}.bank-joint`,
    toNDJSON(
      [
        ['-102.60', 'creditorName', 'Amazon'],
        ['2500.00', 'debtorName', 'Employer'],
      ].map(([amount, party, name]) => ({
        id: name,
        bookingDate: `${month(0)}-01`,
        transactionAmount: { amount, currency: 'EUR' },
        [party]: name,
      })),
    ),
  )
  await checkScreen(phone.page, 'data-records')

  await followLink(phone, msgFirst('shapes.purchase'))
  await press(phone, msg('more'))
  await waitForText(phone, 'Coffee machine')
  await waitForText(phone, msgOnly('count.purchase', { count: 29 }))
  await search(phone, 'BOHNEN amazon')
  await waitForText(phone, msgOnly('count.purchase', { count: 22 }))
  await phone.page.getByLabel(msg('records.month')).selectOption(month(0))
  await waitForText(phone, msg('records.noMatch'))
  await search(phone, '')
  await waitForText(phone, msgOnly('count.purchase', { count: 6 }))
  assert.deepEqual(await phone.page.locator('main .badge').allInnerTexts(), [
    msg('records.signed', { company: 'Corner Shop' }),
    msg('records.signed', { company: 'Corner Shop' }),
    msg('records.void'),
  ])
  assert.equal(await phone.page.locator('main img').count(), 0)

  await checkScreen(phone.page, 'records')
  await testSpendingCharts(phone)
  await testTags(phone)
  await testDeletion(phone, purchases)
})

test('with 200,000 plays, a screen reads only the months that it shows', async (t) => {
  const phone = await newPhone()
  await createPassport(phone)
  const plays = await createStrand(phone, 'listening', msg('kind.FavouriteMusic'), msg('shapes.listening'))

  // Store 100 monthly files of 2,000 plays. Every fourth play is of one of a few favourite tracks.
  for (let monthsAgo = 0; monthsAgo < 100; monthsAgo++) {
    const endTime = `${month(monthsAgo)}-01T12:00:00Z`
    await plays.put(
      `${month(monthsAgo)}.spotify`,
      toNDJSON(
        Array.from({ length: 2000 }, (_, i) => {
          const track = i % 4 === 0 ? Math.floor(Math.sqrt(i) / 4) : i + monthsAgo * 100
          return {
            id: `p${monthsAgo}-${i}`,
            endTime,
            name: `Track ${track}`,
            byArtist: `Artist ${track % 500}`,
            duration: 'PT215S',
          }
        }),
      ),
    )
  }

  /** Runs a step until a text appears, and returns how many files of records the page has read. */
  async function countReads(what, step, text) {
    const from = phone.requests.length
    const start = performance.now()
    await step()
    await waitForText(phone, text)
    t.diagnostic(`${what}: ${Math.round(performance.now() - start)} ms`)
    return phone.requests.slice(from).filter((r) => r.method() === 'GET' && r.url().endsWith('.ndjson')).length
  }

  assert.equal(
    await countReads(
      'the list',
      () => followLink(phone, msgFirst('shapes.listening')),
      msg('records.soFar', { counted: msg('count.listening', { count: 8000 }) }),
    ),
    4,
  )
  assert.equal(await phone.page.getByRole('button', { name: rowButton('records.delete', '') }).count(), 25)
  assert.equal(
    await countReads('a search of all', () => search(phone, 'track 11899'), msgOnly('count.listening', { count: 1 })),
    100,
  )
  assert.equal(
    await countReads(
      'the chart of a year',
      () => followLink(phone, msg('plays.listening')),
      msg('count.listening', { count: 24_000 }),
    ),
    12,
  )
  assert.equal((await chartRows(phone, msg('plays.title.listening')))[0][0], 'Track 10 · Artist 10')

  await checkScreen(phone.page, 'plays')
  await countReads(
    'the chart of all',
    () => phone.page.getByLabel(msg('chart.period')).selectOption({ label: msg('records.allMonths') }),
    msg('count.listening', { count: 200_000 }),
  )
})
