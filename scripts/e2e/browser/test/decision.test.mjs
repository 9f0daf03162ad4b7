// Tests that a signed grant has exactly what the holder chose on the consent screen, also after a reload or another
// screen.
import assert from 'node:assert/strict'
import { readGrant } from '../../../../registry/client/js/index.js'
import { shapes } from '../../../../registry/client/js/shapes.js'
import { checkScreen, month, monthName, newPhone, register, test, until } from '../lib/index.mjs'
import { freePorts } from '../lib/testbed.mjs'
import { msg, msgFirst, msgLike } from '../lib/texts.mjs'
import { addFolder, attestation, openLink, requestLink, waitForText } from './steps-grants.mjs'
import {
  confirmSheet,
  createPassport,
  followLink,
  press,
  readSheet,
  unlockWallet,
  visit,
  waitForScreen,
} from './steps-passport.mjs'

const consentTitle = msg('request.title', { company: 'Wine Shop' })

/**
 * Registers the company. `ask` returns its request link for some shapes (types of record, such as "email"). `yes`
 * presses a button, and returns the new grant, or undefined if none was signed.
 */
async function setUp(phone) {
  const [port] = await freePorts(1)
  const site = `http://localhost:${port}/`
  const by = await register(
    'Wine Shop',
    `--role recipient --domain localhost:${port} ` +
      '--use ServicePersonalisation:PurchasesAndSpendingHabit+Name+EmailAddress+AgeRange',
  )
  await phone.page.route(`${site}**`, (route) => route.fulfill({ body: 'Thanks' }))

  const deposits = () =>
    phone.requests.filter((request) => request.method() === 'POST' && request.url().endsWith('/dcann/grants'))
  return {
    ask: (names, links, more) =>
      requestLink({
        by,
        redirect_uri: site,
        links,
        detail: { class: names.map((name) => shapes[name].class), shapes: names, ...more },
      }),
    async yes(button = msg('request.yes')) {
      const before = deposits().length
      await press(phone, button)
      await phone.page.waitForURL(`${site}**`)
      return deposits().length > before ? readGrant(deposits().at(-1).postData()) : undefined
    },
  }
}

const expandChoices = (phone) =>
  phone.page.locator('.answer details').evaluateAll((all) =>
    all.forEach((details) => {
      details.open = true
    }),
  )

const daysOf = ({ content }) => (content.exp - content.iat) / 86400

/** Creates a passport without a recovery sheet, from the choice of the country on. */
async function createWithoutSheet(phone) {
  await phone.page.getByLabel(msgFirst('country.test', { code: 'XZ' })).check()
  await press(phone, msg('addSheet.skip'))
  await phone.page.getByLabel('Vault One').check()
  await press(phone, msg('firstVault.done'))
}

test('each choice on the consent screen is signed as she made it, after each detour', async () => {
  const phone = await newPhone({ synced: true })
  const [{ ask, yes }, office] = await Promise.all([
    setUp(phone),
    register('City Hall', '--role attestor --domain city.example'),
  ])

  // Before the holder has a passport, she can choose only the days.
  await phone.open(await ask(['name']))
  await waitForScreen(phone, consentTitle)
  await expandChoices(phone)
  await phone.page.getByLabel(msg('request.days')).selectOption('30')
  await waitForText(phone, msg('request.long', { days: msg('days', { count: 30 }) }))
  await followLink(phone, msg('first.sheet'))
  await createWithoutSheet(phone)
  await waitForText(phone, msg('request.long', { days: msg('days', { count: 30 }) }))
  await followLink(phone, msg('request.fillIn'))
  await phone.page.getByLabel(msg('details.name')).fill('Ada Example')
  await phone.page.getByLabel(msg('details.email')).fill('ada@example.org')
  await press(phone, msg('form.save'))
  await waitForScreen(phone, consentTitle)

  const firstGrant = await yes()
  assert.equal(daysOf(firstGrant), 30)

  // Add an identity document, so that there are claims to choose from.
  await phone.open('#/identities/file')
  await unlockWallet(phone)
  const person = { given_name: 'Ada', family_name: 'Example', age_over_18: true }
  await phone.page.getByLabel(msg('linkFile.text')).fill(await attestation(office, firstGrant.content.iss, person))
  await press(phone, msg('linkFile.add'))
  await waitForScreen(phone, msg('link.kind.passport'))

  // For each choice: how to make it, how the screen shows it, and how the grant reflects it.
  const choices = {
    days: {
      make: () => phone.page.getByLabel(msg('request.days')).selectOption('7'),
      seen: () => waitForText(phone, msg('request.long', { days: msg('days', { count: 7 }) })),
      signed: (grant) => daysOf(grant) === 7,
    },
    months: {
      make: () => phone.page.getByLabel(msg('request.since')).selectOption(month(0)),
      seen: () =>
        waitForText(phone, msg('terms.shapes.since', { records: msg('shapes.purchase'), month: monthName(0) })),
      signed: ({ content }) => content.since === month(0),
    },
    strands: {
      make: () => phone.page.locator('[value=records-name]').uncheck(),
      seen: () => waitForText(phone, msg('request.goes.nothing')),
      signed: ({ content }) => content.paths.length === 2 && !content.paths.includes(firstGrant.content.paths[0]),
    },
    claims: {
      make: () => phone.page.getByLabel(msg('claim.given_name')).check(),
      seen: () => phone.page.locator('[value=given_name]:checked').waitFor(),
      signed: ({ shown }) => Object.keys(shown[0].claims).sort().join() === 'age_over_18,given_name',
    },
  }
  const csv =
    'Website,Order ID,Order Date,Currency,Unit Price,Total Owed,ASIN,Quantity,Order Status,Product Name\n' +
    'Amazon.de,302-1,2025-03-01T12:00:00Z,EUR,10,10,B01,1,Closed,Coffee\n'

  // Each detour leaves the consent screen, and returns to it.
  const detours = {
    async import() {
      await followLink(phone, msg('import.title'))
      await phone.page
        .getByLabel(msg('import.files'), { exact: true })
        .setInputFiles({ name: 'a.csv', mimeType: 'text/csv', buffer: Buffer.from(csv) })
      await press(phone, msg('import.read'))
      await press(phone, msgFirst('import.store', { count: 1 }))
      await followLink(phone, msg('import.return'))
    },
    async reload() {
      await checkScreen(phone.page, 'request-chosen')
      await phone.page.reload()
      await unlockWallet(phone)
    },
    async unlock() {
      await press(phone, msg('lock'))
      await unlockWallet(phone)
    },
    async vault(request) {
      await addFolder(phone, 'Other', { kind: msg('kind.Name'), vault: 'Vault Two' })
      await visit(phone, request, consentTitle)
    },
    async sheet() {
      await followLink(phone, msg('addSheet.title'))
      await press(phone, msg('addSheet.go'))
      const { words } = await readSheet(phone)
      await press(phone, msg('begin.sheet.done'))
      await confirmSheet(phone, words)
    },
  }
  const link = { vct: 'urn:dcann:link:passport', claims: ['age_over_18'], optional: ['given_name', 'family_name'] }

  for (const [i, [detour, takeDetour]] of Object.entries(detours).entries()) {
    const request = await ask(['name', 'email', 'purchase'], [link], { retention: `P${i + 1}D` })
    await phone.open(request)
    if (i > 0) await unlockWallet(phone)
    await waitForText(phone, msg('request.long', { days: msg('days', { count: 90 }) }))
    await expandChoices(phone)
    for (const { make } of Object.values(choices)) await make()
    await takeDetour(request)
    await waitForScreen(phone, consentTitle)
    for (const { seen } of Object.values(choices)) await seen()

    const grant = await yes()
    for (const [choice, { signed }] of Object.entries(choices)) assert.ok(signed(grant), `${choice} after ${detour}`)
  }
})

test('a sign-in asks once for a kind of data that she has added since her yes, and what she left out stays out', async () => {
  const phone = await newPhone({ synced: true })
  const { ask, yes } = await setUp(phone)
  const login = async () => {
    await phone.page.goto('about:blank')
    await phone.open(await ask(['name', 'email'], [{ type: 'urn:dcann:signin' }], { shapes: undefined }))
  }

  await phone.open('#/begin')
  await createWithoutSheet(phone)
  await waitForScreen(phone, msg('tab.data'))
  for (const name of ['Given', 'Secret']) await addFolder(phone, name, { kind: msg('kind.Name') })

  // The holder shares one of two folders. The next sign-in needs no new grant.
  await login()
  await press(phone, msg('login.yes'))
  await phone.page.locator('[value=given]').check()

  const firstGrant = await yes()
  await login()
  assert.equal(await yes(msg('login.yes')), undefined)

  // A folder of another kind makes the wallet ask once more.
  await phone.open()
  await unlockWallet(phone)
  await until('the next second', () => Date.now() / 1000 > firstGrant.content.iat + 1)
  await addFolder(phone, 'Mail', { kind: msg('kind.EmailAddress') })
  await login()
  await press(phone, msg('login.yes'))
  for (const folder of ['given', 'mail']) await phone.page.locator(`[value=${folder}]`).check()
  assert.equal(await phone.page.locator('[value=secret]').isChecked(), false)
  assert.equal((await yes()).content.paths.length, 2)

  await login()
  assert.equal(await yes(msg('login.yes')), undefined)
})

test('a sign-in asks once for earlier months and for new data at another vault, and months that she left out stay out', async () => {
  const phone = await newPhone({ synced: true })
  const { ask, yes } = await setUp(phone)
  const login = async (since) => {
    await phone.page.goto('about:blank')
    await phone.open(await ask(['purchase', 'email'], [{ type: 'urn:dcann:signin' }], { since, shapes: ['purchase'] }))
  }

  /** Requires that a sign-in asks for consent, and that the next one does not. Returns the grant's first month. */
  const assertAsksOnce = async (since, choose) => {
    await login(since)
    await press(phone, msg('login.yes'))
    await waitForScreen(phone, consentTitle)
    await choose?.()

    const { content } = await yes()
    await until('the next second', () => Date.now() / 1000 > content.iat + 1)
    await login(since)
    assert.equal(await yes(msg('login.yes')), undefined)
    return content.since
  }

  await phone.open('#/begin')
  await createWithoutSheet(phone)
  await waitForScreen(phone, msg('tab.data'))
  assert.equal(await assertAsksOnce('2025-06'), '2025-06')
  assert.equal(await assertAsksOnce('2025-03'), '2025-03')

  // The holder narrows the months, and later requests keep her choice.
  await login('2025-01')
  await press(phone, msg('login.yes'))
  await phone.page.getByLabel(msg('request.since')).selectOption(month(0))
  await press(phone, msg('request.yes'))
  assert.equal((await yes(msg('company.narrower.yes'))).content.since, month(0))
  assert.equal(await assertAsksOnce(undefined), month(0))

  await phone.open()
  await unlockWallet(phone)
  await addFolder(phone, 'Mail', { kind: msg('kind.EmailAddress'), vault: 'Vault Two' })
  assert.equal(await assertAsksOnce(undefined), month(0))
})

test('a sign-in does not pass off the grant of a failed try as her new choice', async () => {
  const phone = await newPhone({ synced: true })
  const { ask, yes } = await setUp(phone)
  await phone.open('#/begin')
  await createWithoutSheet(phone)
  await waitForScreen(phone, msg('tab.data'))
  await addFolder(phone, 'Given', { kind: msg('kind.Name') })
  await phone.page.goto('about:blank')
  await phone.open(await ask(['name'], [{ type: 'urn:dcann:signin' }], { shapes: undefined }))
  await press(phone, msg('login.yes'))
  await waitForScreen(phone, consentTitle)

  // The vault takes the grant, and then answers no more.
  let deposited = false
  const isGrantsURL = (url) => url.pathname.includes('/dcann/grants')
  await phone.page.route(isGrantsURL, async (route) => {
    if (route.request().method() !== 'POST') return deposited ? route.abort() : route.continue()
    await route.fetch()
    deposited = true
    return route.abort()
  })

  await press(phone, msg('request.yes'))
  await phone.page.locator('.answer [role=alert]:not(:empty)').waitFor()
  await phone.page.unroute(isGrantsURL)

  // The second try, with fewer days, is told of the first grant and signs no other.
  await expandChoices(phone)
  await phone.page.getByLabel(msg('request.days')).selectOption('7')
  await press(phone, msg('request.yes'))
  await waitForScreen(phone, msg('request.answered'))
  assert.equal(await yes(/Wine Shop/), undefined)
})

test('the main terms say that later data goes out too, and mark what a company does not say', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  const term = (name) => phone.page.locator('.main-terms .facts > div', { hasText: name })

  const cases = [
    { onward: 'none', words: msg('terms.onward.none'), marks: 0 },
    { onward: undefined, words: msg('terms.unsaid'), marks: 1 },
  ]

  for (const { onward, words, marks } of cases) {
    await openLink(
      phone,
      await requestLink({ detail: { shapes: ['purchase'], onward } }),
      msg('request.title', { company: 'Corner Shop' }),
    )
    await term(msg('terms.onward')).getByText(words).waitFor()
    assert.equal(await term(msg('terms.onward')).locator('.warning svg').count(), marks, words)
    assert.match(await term(msg('terms.read')).innerText(), msgLike('terms.later'))
  }

  await checkScreen(phone.page, 'request-unsaid')
})
