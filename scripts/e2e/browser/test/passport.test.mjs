// Tests creating a passport and unlocking it later, with what can go wrong on the way.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { fetchJSON, fetchText, hostURL } from '../lib/http.mjs'
import { checkScreen, dcann, newPhone, test, testbed } from '../lib/index.mjs'
import { msg, msgFirst, msgLike } from '../lib/texts.mjs'
import {
  answerDialog,
  confirmSheet,
  createPassport,
  followLink,
  press,
  readSheet,
  sheetAnswer,
  typeSheet,
  unlockWallet,
  visit,
  waitForError,
  waitForScreen,
  waitForSignIn,
} from './steps-passport.mjs'

/** @param {string} id */
const recordOf = (id) => fetchJSON(`${testbed.xz.url}/v1/records/${id}`)

/** @param {import('../lib/phone.mjs').Phone} phone */
async function beginAndReadSheet(phone) {
  await phone.open('#/begin')
  await phone.page.getByLabel(msgFirst('country.test', { code: 'XZ' })).check()
  await press(phone, msg('continue'))
  return readSheet(phone)
}

test('a passkey alone opens the passport, also after the storage was cleared', async () => {
  const phone = await newPhone()
  const { id, words } = await createPassport(phone, { checked: true })

  // The record has one update, and a rotation key each for the recovery sheet and the passkey. Its list of strands
  // (folders) is padded to eight, to hide their number.
  const { seq, record } = await recordOf(id)
  assert.equal(seq, 1)
  assert.equal(record.rotation.length, 2)
  assert.deepEqual(
    record.keys.map((k) => k.id),
    ['grant-1', 'auth-1'],
  )
  assert.equal(record.strands.length, 8)

  const stored = await phone.page.evaluate(async () => JSON.stringify([localStorage, sessionStorage]))
  assert.ok(
    !stored.includes(words.slice(0, 2).join('","')) && !stored.includes(words.slice(0, 2).join(' ')),
    'the words are stored',
  )

  await visit(phone, '#/safety', msg('tab.safety'))
  await checkScreen(phone.page, 'safety')

  await press(phone, msg('lock'))
  await waitForScreen(phone, msg('welcome.back'))
  await checkScreen(phone.page, 'welcome-back')

  await phone.clearStorage()
  await phone.open('#/history')
  await unlockWallet(phone)
  await waitForScreen(phone, msg('history.title'))
  assert.deepEqual(await phone.page.locator('.row-title').allInnerTexts(), [
    msg('change.device.added', { count: 1 }),
    msg('change.create'),
  ])

  await phone.page.getByLabel(msg('language')).selectOption('de')
  await waitForScreen(phone, msg('history.title', {}, 'de'))
  await visit(phone, '#/safety', msg('tab.safety', {}, 'de'))
  await checkScreen(phone.page, 'safety-german')
})

// PRF is the WebAuthn extension by which a passkey derives secrets.
test('without PRF the browser keeps the keys, and the sheet stands in when they are gone', async () => {
  const phone = await newPhone({ prf: false })
  const sheet = await createPassport(phone, { prf: false })
  await phone.page.reload()
  await unlockWallet(phone)
  await visit(phone, '#/safety', msg('tab.safety'))
  await phone.page.getByText(msg('passkey.inBrowser.note')).waitFor()

  await phone.clearStorage()
  await phone.open()
  await press(phone, msg('welcome.open'))
  await waitForError(phone, msg('error.passkey.noKeys'))
  await followLink(phone, msg('welcome.add'))
  await typeSheet(phone, sheet)
  await press(phone, msg('passkey.create'))
  await phone.page.getByRole('dialog').waitFor()
  await checkScreen(phone.page, 'no-prf')
  await answerDialog(phone, msg('passkey.inBrowser.yes'))
  await waitForSignIn(phone)
  assert.equal((await recordOf(sheet.id)).record.rotation.length, 3)
})

test('a passport is made by keyboard alone, with a clock that is a day ahead, and locks when left alone', async () => {
  const phone = await newPhone()
  await phone.page.clock.setSystemTime(Date.now() + 86_400_000)

  /**
   * Tabs to a control, and presses a key there.
   * @type {(name: string, key?: string) => Promise<void>}
   */
  async function tabToAndPress(name, key = 'Enter') {
    const focused = () =>
      phone.page.evaluate(() => document.activeElement?.closest('label, a, button')?.textContent ?? '')
    for (let tabs = 0; !(await focused()).startsWith(name); tabs++) {
      assert.ok(tabs < 12, `the keyboard does not reach ${name}`)
      await phone.page.keyboard.press('Tab')
    }
    await phone.page.keyboard.press(key)
  }

  await phone.open()
  await waitForScreen(phone, msg('welcome.title'))
  await tabToAndPress(msg('welcome.begin'))
  await waitForScreen(phone, msg('begin.title'))
  assert.equal(await phone.page.title(), `${msg('begin.title')} · ${msg('app')}`)

  await tabToAndPress(msg('country.test', { code: 'XY' }), 'ArrowDown')
  await tabToAndPress(msg('continue'))
  const { id, words } = await readSheet(phone)
  await tabToAndPress(msg('begin.save'))
  await tabToAndPress(msg('begin.sheet.done'))
  await waitForScreen(phone, msg('begin.words'))

  // The check of a saved sheet asks for three words. Their first four letters suffice, in any case.
  for (let i = 0; i < 3; i++) {
    await phone.page.keyboard.press('Tab')
    const position = Number((await phone.page.locator(':focus').getAttribute('name'))?.slice(1))
    await phone.page.keyboard.type(` ${words[position - 1].slice(0, 4).toUpperCase()}`)
  }

  // It also asks for three groups of the identifier.
  for (let i = 0; i < 3; i++) {
    await phone.page.keyboard.press('Tab')
    const name = await phone.page.locator(':focus').getAttribute('name')
    await phone.page.keyboard.type(sheetAnswer({ id, words }, name).toUpperCase())
  }
  await phone.page.keyboard.press('Enter')
  await waitForScreen(phone, msg('passkey.title'))
  await tabToAndPress(msg('passkey.create'))
  await waitForScreen(phone, msg('firstVault.title'))
  assert.equal((await recordOf(id)).seq, 1)

  // After 16 idle minutes the wallet is locked.
  await phone.page.clock.setSystemTime(Date.now() + 86_400_000 + 16 * 60_000)
  await phone.page.keyboard.press('Shift')
  await waitForScreen(phone, msg('welcome.back'))
})

test('a wrong word, a lost answer and a reload lose nothing of a new passport', async () => {
  const phone = await newPhone()
  const sheet = await beginAndReadSheet(phone)
  await press(phone, msg('begin.sheet.done'))
  await confirmSheet(
    phone,
    sheet.words.map((word) => (word === 'zoo' ? 'able' : 'zoo')),
  )
  await waitForError(phone, msgLike('error.sheet.wrong'))

  // A handwritten sheet is checked whole, even its first group.
  await confirmSheet(phone, sheet.words, sheet.id.replace(':bciq', ':bcjq'))
  await waitForError(phone, msg('error.sheet.group'))
  await press(phone, msg('begin.words.back'))
  await press(phone, msg('begin.save'))
  await press(phone, msg('begin.sheet.done'))
  await checkScreen(phone.page, 'begin-spot-check')

  // Of a saved sheet, three groups of the identifier are checked: one from each half, and the last.
  const prefixLength = sheet.id.lastIndexOf(':') + 1
  for (const [from, to] of [
    [4, 28],
    [28, 52],
    [52, 56],
  ]) {
    const id = sheet.id.slice(0, prefixLength + from) + '9'.repeat(to - from) + sheet.id.slice(prefixLength + to)
    await press(phone, msg('begin.words.back'))
    await press(phone, msg('begin.sheet.done'))
    await confirmSheet(phone, sheet.words, id)
    await waitForError(phone, msg('error.sheet.group'))
  }

  await phone.page.reload()
  await followLink(phone, msg('begin.earlier.link'))
  await phone.page.getByLabel(msg('recover.words')).fill(sheet.words.join('\n')) // the wallet remembers the number
  await press(phone, msg('continue'))

  // The registry accepts the operation, but its response is lost.
  await phone.page.route(
    '**/v1/operations',
    async (route) => {
      await route.fetch()
      await route.abort()
    },
    { times: 1 },
  )

  await press(phone, msg('passkey.create'))
  await waitForError(phone, msg('error.unanswered'))
  await checkScreen(phone.page, 'unanswered')
  await phone.open('#/welcome')
  await phone.page.reload()
  await unlockWallet(phone)
  assert.equal((await recordOf(sheet.id)).seq, 1)
})

test('another result of the PRF, or a passkey that she does not confirm, opens nothing', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await phone.page.reload()
  await phone.page.evaluate(() => {
    // as a platform that hashes the input in another way
    const get = navigator.credentials.get.bind(navigator.credentials)
    navigator.credentials.get = (options) =>
      get({ publicKey: { ...options.publicKey, extensions: { prf: { eval: { first: new Uint8Array(1) } } } } })
  })

  await press(phone, msg('welcome.open'))
  await waitForError(phone, msg('error.passkey.unlisted'))
  await phone.page.reload()
  await unlockWallet(phone)

  await press(phone, msg('lock'))
  await phone.cdp.send('WebAuthn.setUserVerified', { authenticatorId: phone.authenticatorId, isUserVerified: false })
  await press(phone, msg('welcome.open'))
  await waitForError(phone, msg('error.passkey.missing'))
  await checkScreen(phone.page, 'no-passkey')
  await followLink(phone, msg('welcome.useSheet'))
  await waitForScreen(phone, msg('add-device.title'))
})

test('a dead country makes no passport, and one that exists still opens', async () => {
  const phone = await newPhone()
  const newcomerPhone = await newPhone()
  await createPassport(phone, { country: 'xy' })
  await newcomerPhone.open('#/begin')
  await newcomerPhone.page.getByLabel(msgFirst('country.test', { code: 'XY' })).check()
  await testbed.xy.stop()
  await press(newcomerPhone, msg('continue'))
  await waitForError(newcomerPhone, msg('error.registry.unavailable'))

  await phone.open('#/safety')
  await phone.page.reload()
  await unlockWallet(phone)
  await phone.page.getByText(msg('banner.offline')).waitFor()
  await testbed.xy.start()
  await phone.page.evaluate(() => dispatchEvent(new Event('online'))) // makes the wallet poll at once
  await phone.page.getByText(msg('banner.offline')).waitFor({ state: 'detached', timeout: 120_000 })
  await press(newcomerPhone, msg('continue'))
  await readSheet(newcomerPhone)
})

test('the wallet does not run in a frame, even if a proxy drops its headers', async (t) => {
  const site = createServer((_, page) =>
    page.setHeader('content-type', 'text/html').end(`<iframe src="${testbed.wallet.url}/"></iframe>`),
  )
  await once(site.listen(0, '127.0.0.1'), 'listening')
  t.after(() => site.close())

  const phone = await newPhone()
  const walletHTML = await fetchText(hostURL('/'))
  await phone.page.route(`${testbed.wallet.url}/`, (route) =>
    route.fulfill({ contentType: 'text/html', body: walletHTML }),
  )
  await phone.page.goto(`http://localhost:${site.address().port}/`)

  const frame = phone.page.frameLocator('iframe')
  await frame.getByText(msg('error.framed')).waitFor()
  assert.equal(await frame.getByRole('button').count(), 0)
})

test('the command line takes over a passport of the browser, from the saved sheet', async () => {
  const phone = await newPhone()
  const { id, words } = await beginAndReadSheet(phone)
  const [saved] = await Promise.all([phone.page.waitForEvent('download'), press(phone, msg('begin.save'))])
  await saved.saveAs(join(testbed.dir, 'of-browser.txt'))
  assert.ok(
    readFileSync(join(testbed.dir, 'of-browser.txt'), 'utf8').includes(testbed.wallet.url),
    'the file has no address',
  )

  await phone.page.emulateMedia({ media: 'print' })
  await phone.page.setViewportSize({ width: 720, height: 1040 }) // A4
  assert.equal(
    await phone.page.locator('body').innerText(),
    await phone.page.locator('.sheet').innerText(),
    'only the sheet is printed',
  )

  const shots = process.env.JOURNEY_SHOTS
  if (shots) await phone.page.screenshot({ path: join(shots, 'sheet-print.png'), fullPage: true })
  await phone.page.emulateMedia({ media: null })
  await press(phone, msg('begin.sheet.done'))
  await confirmSheet(phone, words)
  await press(phone, msg('passkey.create'))
  await press(phone, msg('firstVault.later'))

  await dcann('wallet recover --yes --undo none of-browser.txt', { wallet: 'of-browser' })
  assert.equal((await recordOf(id)).seq, 2)
  await phone.open('#/safety')
  await phone.page.reload()
  await unlockWallet(phone)
  await phone.page.getByText(msg('safety.removed')).waitFor()
})

test('the browser joins a passport of the command line, from its file', async () => {
  const id = await dcann('wallet init --sheet of-terminal.txt', { wallet: 'of-terminal' })
  const phone = await newPhone()
  await phone.open('#/add-device')
  await waitForScreen(phone, msg('add-device.title'))
  await checkScreen(phone.page, 'add-device')

  const file = phone.page.getByLabel(msg('recover.file'))
  await file.setInputFiles({ name: 'sheet.pdf', mimeType: 'application/pdf', buffer: Buffer.from('%PDF-1.7') })
  await press(phone, msg('continue'))
  await waitForError(phone, msg('error.sheet.not-text'))

  const text = readFileSync(join(testbed.dir, 'of-terminal.txt'), 'utf8')
  await file.setInputFiles({
    name: 'sheet.txt',
    mimeType: 'text/plain',
    buffer: Buffer.from(`\ufeff${text}`, 'utf16le'),
  })
  await phone.page.getByText(msg('error.sheet.not-text')).waitFor({ state: 'detached' })
  await press(phone, msg('continue'))
  await press(phone, msg('passkey.create'))
  await waitForSignIn(phone)
  await visit(phone, '#/safety', msg('tab.safety'))
  await phone.page.getByText(id, { exact: true }).waitFor()

  // The browser removes the command line's keys, which were the first.
  await phone.page.getByRole('button', { name: msgFirst('safety.remove.label') }).click()
  await checkScreen(phone.page, 'remove-device')
  await answerDialog(phone, msg('safety.remove'))
  await phone.page.getByText(msg('safety.remove.done')).waitFor()

  const { record } = await recordOf(id)
  assert.equal(record.rotation.length, 2)
  assert.deepEqual(
    record.keys.map((k) => k.id),
    ['grant-2', 'auth-2'],
  )
})

test('hostile names of countries and vaults stay text', async () => {
  const phone = await newPhone()
  const name = `<img src=x onerror=alert(1)>{time}$&${'W'.repeat(150)}`
  const cases = [
    { file: 'wallet', list: 'countries', members: { operator: name } },
    { file: 'providers', list: 'providers', members: { name, domain: name } },
  ]

  for (const { file, list, members } of cases) {
    const json = await fetchJSON(hostURL(`/${file}.json`))
    Object.assign(json[list][0], members)
    await phone.page.route(`**/${file}.json`, (route) => route.fulfill({ json }))
  }

  await phone.open('#/begin')
  await phone.page.getByText(msg('begin.operator', { operator: name })).waitFor()
  await checkScreen(phone.page, 'hostile-country')
  await phone.open('#/%3Cimg%20src=x%3E%')
  await createPassport(phone, { vault: name })
  assert.equal(await phone.page.locator('img').count(), 0)
})
