// Tests the "first yes", in which a person without a passport approves a request: its effort, its recovery from faults,
// and Firefox.
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readGrant } from '../../../../registry/client/js/index.js'
import { startConnector } from '../lib/connector.mjs'
import { firefox } from '../lib/firefox.mjs'
import { checkScreen, dcann, newPhone, register, test, testbed, until } from '../lib/index.mjs'
import { meter } from '../lib/meter.mjs'
import { freePorts, repository, Server } from '../lib/testbed.mjs'
import { msg, msgFirst, msgLike } from '../lib/texts.mjs'
import { openAsGrantee, requestLink, waitForGrant, waitForRedirect, waitForText } from './steps-grants.mjs'
import { answerDialog, press, sheetAnswer, unlockWallet, waitForError, waitForScreen } from './steps-passport.mjs'

/** Restarts a server with more settings, until the journey ends. */
async function restartWithFlags(t, server, ...flags) {
  const { command } = server
  t.after(async () => {
    await server.stop()
    server.command = command
  })

  await server.stop()
  // A second value is refused, so a flag replaces the one of its name. All of those have a value.
  const isReplaced = (i) => command[i]?.startsWith('--') && flags.includes(command[i])
  server.command = [...command.filter((_, i) => !isReplaced(i) && !isReplaced(i - 1)), ...flags]
  await server.start()
}

const suggestVaultOne = (t) => restartWithFlags(t, testbed.wallet, '--suggest-vault', testbed.vault.id)

/**
 * Starts the manual's Node.js application behind a connector. It asks for the holder's name and email address, and
 * shows the latter.
 */
async function startApplication(t, name, wallet = testbed.wallet.url) {
  const [port] = await freePorts(1)
  const url = `http://localhost:${port}`
  const dir = join(testbed.dir, `app-${port}`)
  const connector = await startConnector(name, {
    wallet,
    scopes: ['profile', 'email'],
    applications: [{ id: 'app', redirectURIs: [`${url}/callback`] }],
  })
  t.after(() => connector.stop())
  mkdirSync(dir)
  symlinkSync(join(repository, 'scripts/e2e/browser/node_modules'), join(dir, 'node_modules'))

  const manual = readFileSync(join(repository, 'docs/apps/companies.md'), 'utf8')
  const [, example] = manual.match(/^```js\n([^]*?)^```/m)
  const source = example.replace('openid purchases', 'openid profile email').replace('purchase?format=csv', 'email')
  writeFileSync(join(dir, 'app.mjs'), source)

  const app = new Server(
    `app-${port}`,
    [
      '/usr/bin/env',
      `APP_URL=${url}`,
      `CONNECTOR_ISSUER=${connector.issuer}`,
      `CONNECTOR_API=${connector.api}`,
      `CONNECTOR_SECRET=${connector.secrets.app}`,
      `CONNECTOR_WEBHOOK_SECRET=${connector.webhookSecret}`,
      process.execPath,
      join(dir, 'app.mjs'),
    ],
    () => fetch(url),
  )
  t.after(() => app.remove())
  await app.start()
  return url
}

const firstYesLabel = msg('first.yes')
const button = (phone, name) => phone.page.getByRole('button', { name })
const passkeyCount = async (phone) => (await phone.passkeys()).length

/** The product's own terms. A newcomer may meet at most three of them. */
const productTerms =
  /\b(passport|wallet|vault|folder|permission|grant|strand|record|registry|sheet|gate|receipt|host|provider)/gi

test('a first yes, a sign-in and a second company stay within their taps, screens, ceremonies and words', async (t) => {
  await suggestVaultOne(t)
  const wallet = testbed.wallet.url.replace('dcann-wallet.', '') // as a public wallet, it has no warning of the holder's own computer
  const [shop, club] = await Promise.all([
    startApplication(t, 'Bike Shop', wallet),
    startApplication(t, 'Film Club', wallet),
  ])
  const phone = await newPhone({ synced: true })
  const { tap, count } = await meter(phone)
  const signInLink = phone.page.getByRole('link', { name: 'Sign in with your data passport' })
  const waitForApp = () => phone.page.getByText('ada@example.org"').waitFor()

  /** Runs a task, checks its counts against the limits, and returns all text that was shown. */
  const assertWithinLimits = async (name, url, limits, task) => {
    await phone.context.clearCookies({ name: url === club ? /./ : 'sid' }) // on localhost, all ports share their cookies
    await phone.page.goto(url)
    const { text, waiting, ...counts } = await count(task)
    t.diagnostic(`${name}: ${JSON.stringify(counts)}, waiting ${waiting} ms`)
    for (const what in limits) {
      assert.ok(counts[what] > 0 && counts[what] <= limits[what], `${name}: ${counts[what]} ${what}\n${text}`)
    }
    return text
  }

  const shownText = await assertWithinLimits(
    'first time',
    shop,
    { taps: 3, screens: 3, ceremonies: 2, words: 250 },
    async () => {
      await tap(signInLink, () => waitForScreen(phone, 'Sign in with your data passport'))
      await tap(button(phone, 'Test Wallet'), () =>
        waitForScreen(phone, msg('request.title', { company: 'Bike Shop' })),
      )
      await phone.page.getByLabel(msg('details.name')).fill('Ada Example')
      await phone.page.getByLabel(msg('details.email')).fill('ada@example.org')

      const [line, yes] = await Promise.all([
        phone.page.getByText(msgLike('first.suggested')).boundingBox(),
        button(phone, firstYesLabel).boundingBox(),
      ])
      assert.ok(
        line.y + line.height < yes.y,
        `her country and vault end at ${line.y + line.height}, Yes begins at ${yes.y}`,
      )
      await tap(button(phone, firstYesLabel), waitForApp)
    },
  )

  assert.match(shownText, msgLike('terms.later'))
  assert.ok(new Set(shownText.toLowerCase().match(productTerms)).size <= 3, shownText)

  const signIn = async () => {
    await tap(signInLink, () => waitForScreen(phone, msg('login.title', { company: 'Bike Shop' })))
    await tap(button(phone, msg('login.yes')), waitForApp)
  }

  await assertWithinLimits('returning', shop, { taps: 2, screens: 1, ceremonies: 1, words: 40 }, signIn)
  await phone.cdp.send('Storage.clearDataForOrigin', { origin: wallet, storageTypes: 'local_storage,indexeddb' })
  await assertWithinLimits(
    'returning to an emptied browser',
    shop,
    { taps: 2, screens: 1, ceremonies: 1, words: 40 },
    signIn,
  )

  await assertWithinLimits('a new company', club, { taps: 4, screens: 3, ceremonies: 1, words: 215 }, async () => {
    await tap(signInLink, () => waitForScreen(phone, 'Sign in with your data passport'))
    await tap(button(phone, 'Test Wallet'), () => waitForScreen(phone, msg('login.title', { company: 'Film Club' })))
    await tap(button(phone, msg('login.yes')), () =>
      Promise.all([waitForText(phone, 'Ada Example'), waitForText(phone, 'ada@example.org')]),
    )
    await waitForText(phone, msg('addSheet.risk'))
    await tap(button(phone, msg('request.yes')), waitForApp)
  })
})

test('a first yes goes on after a fault at each of its steps, with one passport and one grant', async (t) => {
  await suggestVaultOne(t)
  const app = await startApplication(t, 'Flaky Shop')
  const phone = await newPhone({ synced: true })
  const waitForForm = () => waitForScreen(phone, msg('request.title', { company: 'Flaky Shop' }))
  const beginSignIn = async () => {
    await phone.page.goto(`${app}/login`)
    await button(phone, 'Test Wallet').click()
    await waitForForm()
  }

  // Missing or invalid input is refused. The form then survives a change of language and going back.
  await beginSignIn()
  await press(phone, firstYesLabel)
  await waitForError(phone, msg('error.first.empty'))
  await phone.page.locator('[name=name]:focus').waitFor()
  await phone.page.getByLabel(msg('details.name')).fill('Ada Example')
  await phone.page.getByLabel(msg('details.email')).fill('ada.example.org')
  await press(phone, firstYesLabel)
  await waitForError(phone, msg('error.details.email'))
  await phone.page.getByLabel(msg('details.email')).fill('ada@example.org')
  await checkScreen(phone.page, 'first-yes')
  await phone.page.getByLabel(msg('language')).selectOption('de')
  await waitForScreen(phone, msg('request.title', { company: 'Flaky Shop' }, 'de'))
  await checkScreen(phone.page, 'first-yes-de')
  await phone.page.getByLabel(msg('language', {}, 'de')).selectOption('en')
  await waitForForm()
  await phone.page.goBack()
  await beginSignIn()

  // Cancelled passkey prompts are mocked, since a virtual authenticator that has refused once stays blocked. After two
  // cancelled uses of a passkey, the wallet assumes that it is gone, and asks to create another.
  const cases = [
    { prompt: 'create', wantPasskeys: 0 },
    { prompt: 'get', wantPasskeys: 1 },
    { prompt: 'get' },
    { prompt: 'create' },
  ]

  for (const { prompt, wantPasskeys } of cases) {
    await phone.page.evaluate((name) => {
      navigator.credentials[name] = () => Promise.reject(new DOMException('', 'NotAllowedError'))
    }, prompt)

    await press(phone, firstYesLabel)
    await phone.page.getByRole('dialog').or(phone.page.getByRole('alert')).waitFor() // the wallet may ask for a fresh tap
    if (await phone.page.getByRole('dialog').count()) await answerDialog(phone, msg('cancel'))
    await waitForError(phone, msg('error.passkey.declined'))
    if (wantPasskeys !== undefined) assert.equal(await passkeyCount(phone), wantPasskeys)
    await phone.page.reload()
    await waitForForm()
  }

  // Each write fails twice: first its request is lost, and then its response. `fault.matches` picks the request,
  // `fault.arrives` lets it reach the server, and `fault.step` records the progress that the page showed.
  const isRegistryOrVault = (url) =>
    [testbed.xz, testbed.xy, testbed.vault].some((server) => url.href.startsWith(server.url))
  let fault
  await phone.page.route(isRegistryOrVault, async (route) => {
    const now = fault
    if (!now?.matches(route.request())) return route.fallback()
    if (now.arrives) await route.fetch()
    now.step = await phone.page.locator('.decision .progress').innerText()
    return route.abort()
  })

  const operation = (seq) => (request) => request.method() === 'POST' && seqOf(request) === seq
  const put =
    (path, body = '') =>
    (request) =>
      request.method() === 'PUT' && request.url().includes(path) && (request.postData() ?? '').includes(body)
  const writeCases = [
    { step: 1, matches: operation(0) },
    { step: 1, matches: operation(1) },
    { step: 2, matches: put('/places/records-email') },
    { step: 2, matches: put('/places/', 'disclosure') },
    { step: 2, matches: operation(2) },
    { step: 3, matches: put('name/current') },
    { step: 3, matches: put('email/current') },
  ]

  for (const { step, matches } of writeCases) {
    for (const arrives of [false, true]) {
      fault = { matches, arrives }
      await press(phone, firstYesLabel)
      await waitForError(phone, /./)
      assert.match(
        fault.step ?? (await phone.page.getByRole('alert').innerText()),
        msgFirst('step', { at: step, of: 4 }),
      )
    }

    await phone.page.reload()
    await waitForForm()
  }

  // Finally the response to the grant is lost. Signing in then finds that grant.
  fault = {
    matches: (request) => request.method() === 'POST' && request.url().endsWith('/dcann/grants'),
    arrives: true,
  }
  await press(phone, firstYesLabel)
  await waitForError(phone, msg('error.gate.unreachable'))
  fault = undefined
  await phone.page.reload()
  await waitForScreen(phone, msg('login.title', { company: 'Flaky Shop' }))
  await checkScreen(phone.page, 'login-locked')
  await press(phone, msg('login.yes'))
  await phone.page.getByText('ada@example.org"').waitFor()
  assert.equal(await passkeyCount(phone), 1)

  const grants = phone.requests.filter(
    (request) => request.method() === 'POST' && request.url().endsWith('/dcann/grants'),
  )
  assert.equal(grants.length, 1)
  assert.equal(
    new Set(phone.requests.filter((request) => seqOf(request) === 0).map((request) => request.postData())).size,
    1,
  )

  // The holder closes the tab between her passport and her data, and begins again at the shop.
  const secondPhone = await newPhone({ synced: true })
  await secondPhone.page.route('**/dcann/places/*', (route) => route.abort())
  await secondPhone.page.goto(`${app}/login`)
  await button(secondPhone, 'Test Wallet').click()
  await secondPhone.page.getByLabel(msg('details.email')).fill('bea@example.org')
  await press(secondPhone, firstYesLabel)
  await waitForError(secondPhone, msg('error.gate.unreachable'))
  await secondPhone.page.unrouteAll()
  await secondPhone.page.evaluate(() => sessionStorage.clear()) // a virtual passkey ends with its tab, so this stands for a new one
  await secondPhone.page.goto(`${app}/login`)
  await button(secondPhone, 'Test Wallet').click()
  await press(secondPhone, msg('login.yes'))
  await waitForText(secondPhone, msg('request.goes.none'))
  await press(secondPhone, msg('request.yes'))
  await secondPhone.page.waitForURL(`${app}/`)
  assert.equal(await passkeyCount(secondPhone), 1)
})

/** The number of the operation that a request sends to a registry, if it sends one. */
function seqOf(request) {
  const payload = request.postData()?.match(/eyJ[\w-]+\.(eyJ[\w-]+)\./)?.[1]
  if (!request.url().includes('/v1/operations') || !payload) return undefined
  const operation = JSON.parse(Buffer.from(payload, 'base64url'))
  return operation.seq ?? 0
}

test('a newcomer is refused a bad request, compares vaults, and gives her bank statement', async (t) => {
  const transaction = 'https://w3id.org/dpv/pd#Transaction'
  const socket = `unix:${join(testbed.dir, 'vault2.sock')}`
  const companyFlags = `--role recipient --domain ${new URL(testbed.shop.url).host} --use ServicePersonalisation:Transaction`
  const [company, stranger] = await Promise.all([
    register('Budget App', companyFlags),
    register('Stranger', companyFlags, { accredited: false }),
    suggestVaultOne(t),
    restartWithFlags(t, testbed.vault, '--price', 'free'),
    restartWithFlags(
      t,
      testbed.vault2,
      '--invitations',
      '--admin',
      socket,
      '--price',
      '2.50 EUR/month',
      '--terms',
      'https://vault.example/terms',
      '--max-bytes',
      '2GiB',
    ),
  ])

  // Budget App shares the shop's domain. Suspend it afterwards, so that later journeys find only the shop there.
  t.after(() =>
    dcann(`org status --accreditation-key xz/accreditation.pem --status suspended --reason gone --yes ${company.id}`),
  )
  const phone = await newPhone({ synced: true })
  const now = Math.floor(Date.now() / 1000)
  const cases = [
    { changes: { by: stranger, iss: testbed.shop.id }, sentence: msg('error.request.bad-signature') },
    { changes: { by: stranger }, sentence: msg('error.request.grantee-inactive') },
  ]

  for (const { changes, sentence } of cases) {
    await phone.open(await requestLink(changes))
    await waitForError(phone, sentence)
    assert.deepEqual(await phone.page.locator('main :is(button, input)').allInnerTexts(), [msg('request.home')])
    await press(phone, msg('request.home'))
    await waitForScreen(phone, msg('welcome.title'))
  }

  await phone.open(await requestLink({ iat: now - 700, exp: now - 100 }))
  await waitForScreen(phone, msg('request.expired', { company: 'Corner Shop' }))
  await checkScreen(phone.page, 'request-expired')
  await press(phone, msg('request.return', { company: 'Corner Shop' }))
  await phone.page.waitForURL(`${testbed.shop.url}/`)
  assert.equal(await passkeyCount(phone), 0)

  // A valid request: the newcomer picks a bank statement, and a vault that needs an invitation.
  await phone.open(
    await requestLink({ by: company, detail: { class: [transaction], shapes: ['transaction'], since: '2026-02' } }),
  )
  await waitForText(phone, msgLike('first.suggested', { vault: 'Vault One (Free)' }))

  const lastTerm = await phone.page.getByText(msg('terms.promised.note')).boundingBox()
  const picker = await phone.page.getByLabel(msgLike('first.export')).boundingBox()
  assert.ok(lastTerm.y < picker.y, `the last term is at ${lastTerm.y}, below the file picker at ${picker.y}`)
  await checkScreen(phone.page, 'first-terms')

  const pick = (name, text) =>
    phone.page
      .getByLabel(msgLike('first.export'))
      .setInputFiles({ name, mimeType: 'text/csv', buffer: Buffer.from(text) })
  await pick('photo.csv', '\0\x01\x02')
  await waitForError(phone, 'photo.csv')
  await pick(
    'bank.csv',
    'Date,Description,Amount,Currency\n2026-01-15,Rent,-700.00,EUR\n' +
      '2026-02-15,Bakery,-4.20,EUR\n2026-03-15,Salary,2000.00,EUR\n',
  )
  await phone.page.getByLabel(msg('import.q.sign')).selectOption('received')
  await press(phone, msg('continue'))
  await waitForText(
    phone,
    msgFirst('request.goes.since', { counted: msg('count.transaction', { count: 2 }), month: 'February 2026' }),
  )
  await phone.page.getByText(msg('first.change'), { exact: true }).click()
  await phone.page.getByLabel('Vault Two').check()
  await waitForText(
    phone,
    [msg('vaults.space', { size: '2 GB' }), msg('vaults.month', { amount: '€2.50' }), msg('vaults.invitation')].join(
      ' · ',
    ),
  )
  await waitForText(phone, msg('terms.link', { site: 'vault.example' }))
  await checkScreen(phone.page, 'first-export')
  await press(phone, firstYesLabel)
  await waitForError(phone, msg('error.first.invitation', { vault: 'Vault Two' }))
  assert.equal(await passkeyCount(phone), 0)

  await phone.page.getByLabel(msg('form.invitation')).fill('mistyped')
  await press(phone, firstYesLabel)
  await waitForError(phone, msg('error.gate.invitation'))
  await phone.page.getByLabel(msg('form.invitation')).fill(await dcann(`gate invite --admin ${socket}`))
  await press(phone, firstYesLabel)

  const files = await openAsGrantee(await waitForGrant(phone), testbed.vault2, company)
  assert.deepEqual(
    (await files.list('transaction/')).files.map(({ name }) => name.slice(12, 19)),
    ['2026-02', '2026-03'],
  )

  await phone.open('#/records/transaction')
  await unlockWallet(phone)
  await waitForText(phone, 'Salary')
})

test('after faults, she has seen the price, her first month holds, and her no leaves no grant', async (t) => {
  const companyFlags = `--role recipient --domain ${new URL(testbed.shop.url).host} --use ServicePersonalisation:Transaction`
  const [company] = await Promise.all([
    register('Tax App', companyFlags),
    suggestVaultOne(t),
    restartWithFlags(t, testbed.vault, '--price', '1 EUR/month'),
  ])
  t.after(() =>
    dcann(`org status --accreditation-key xz/accreditation.pem --status suspended --reason gone --yes ${company.id}`),
  )

  // The vault is unreachable at first, so its price is unknown. The first Yes must stop and show it.
  const phone = await newPhone({ synced: true })
  await phone.page.route(`${testbed.vault.url}/**`, (route) => route.abort())
  const detail = { class: ['https://w3id.org/dpv/pd#Transaction'], shapes: ['transaction'] }
  await phone.open(await requestLink({ by: company, detail, links: [{ type: 'urn:dcann:signin' }] }))

  const buffer = Buffer.from(
    'Date,Description,Amount,Currency\n2026-01-15,Rent,-700.00,EUR\n2026-02-15,Bakery,-4.20,EUR\n',
  )
  await phone.page.getByLabel(msgLike('first.export')).setInputFiles({ name: 'bank.csv', mimeType: 'text/csv', buffer })
  await phone.page.getByLabel(msg('import.q.sign')).selectOption('received')
  await press(phone, msg('continue'))
  await phone.page.getByText(msg('request.look')).click()
  await phone.page.getByLabel(msg('request.since')).selectOption('2026-02')
  await phone.page.unrouteAll({ behavior: 'wait' })
  await press(phone, firstYesLabel)
  await waitForError(
    phone,
    msg('error.first.price', { vault: 'Vault One', price: msg('vaults.month', { amount: '€1.00' }) }),
  )
  assert.equal(await passkeyCount(phone), 0)

  // An upload fails, and the holder reloads.
  await phone.page.route('**/*2026-02*', (route) => route.abort())
  await press(phone, firstYesLabel)
  await waitForError(phone, msg('error.gate.unreachable'))
  await phone.page.unrouteAll({ behavior: 'wait' })
  await phone.page.reload()
  await waitForText(phone, `Vault One (${msg('vaults.month', { amount: '€1.00' })})`)
  await waitForText(phone, msg('first.export.again'))

  // The vault stores the grant, but its response is lost. Declining must then revoke the grant.
  let grant
  await phone.page.route('**/dcann/grants', async (route) => {
    grant = await readGrant(
      route
        .request()
        .postData()
        .match(/eyJ[\w-]+\.[\w-]+\.[\w-]+/)[0],
    )
    await route.fetch()
    await route.abort()
  })

  await press(phone, firstYesLabel)
  await waitForError(phone, msg('error.gate.unreachable'))
  assert.equal(grant.content.since, '2026-02')

  await openAsGrantee(grant.name, testbed.vault, company)
  await press(phone, msg('request.no'))
  assert.equal((await waitForRedirect(phone)).get('error'), 'access_denied')
  await assert.rejects(openAsGrantee(grant.name, testbed.vault, company), { reason: 'revoked' })
})

test('the first yes in Firefox', async (t) => {
  const browser = await firefox(t)
  await suggestVaultOne(t)
  const app = await startApplication(t, 'Fox Shop')
  await browser.goto(app)
  await browser.press('Sign in with your data passport')
  await browser.press('Test Wallet')
  await browser.fill('name', 'Ada Example')
  await browser.fill('email', 'ada@example.org')
  await browser.press(firstYesLabel)
  await browser.says(msg('begin.sheet')) // Firefox's virtual passkey is not backed up

  const [id, ...words] = await browser.run(
    'return [...document.querySelectorAll(".sheet .code, .sheet li")].map((e) => e.textContent.split(" ").at(-1))',
  )
  await browser.press(msg('begin.sheet.done'))
  await browser.says(msg('begin.words'))
  for (const name of await browser.run('return [...document.querySelectorAll("main textarea")].map((e) => e.name)')) {
    await browser.fill(name, sheetAnswer({ id, words }, name))
  }

  await browser.press(msg('continue'))
  await browser.says('ada@example.org')
  await browser.goto(`${app}/login`)
  await browser.press(msg('login.yes'))
  await until('her second sign-in', async () => (await browser.run('return document.body.innerText')).startsWith(id))
})
