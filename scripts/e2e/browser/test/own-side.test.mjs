// Tests trouble on the holder's own side: an app's embedded browser, a small screen, a wrong clock, an unreliable
// connection, an outdated wallet.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync, rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { shapes } from '../../../../registry/client/js/shapes.js'
import { checkScreen, dcann, newPhone, register, test, testbed } from '../lib/index.mjs'
import { msg, msgFirst, msgLike, msgOnly, rowButton } from '../lib/texts.mjs'
import {
  addFolder,
  downloadWith,
  openAsGrantee,
  requestLink,
  revoke,
  upload,
  waitForRedirect,
  waitForText,
} from './steps-grants.mjs'
import { asOtherDevice, grantOne } from './steps-move.mjs'
import {
  answerDialog,
  createPassport,
  expandOtherOptions,
  followLink,
  press,
  unlockWallet,
  visit,
  waitForError,
  waitForScreen,
} from './steps-passport.mjs'

const consentTitle = msg('request.title', { company: 'Corner Shop' })
const viewport = { width: 390, height: 844 }

test("an app's embedded browser sends her to her own, with the request", async () => {
  const link = await requestLink()
  const address = `${testbed.wallet.url}/${link}`
  const advice = msg('embedded.advice')

  // As on iOS: passkeys seem available, but every prompt is refused.
  const ios = await newPhone({ viewport })
  await ios.page.addInitScript(() => {
    navigator.credentials.create = () => Promise.reject(new DOMException('', 'NotAllowedError'))
    navigator.credentials.get = navigator.credentials.create
    Object.defineProperty(navigator, 'userActivation', { value: { isActive: true } }) // however slow this machine is
  })

  await ios.open(link)
  await waitForScreen(ios, consentTitle)
  assert.equal(ios.page.url(), address)

  await press(ios, msg('welcome.open'))
  await waitForError(ios, advice)
  await checkScreen(ios.page, 'embedded-prompt')

  // The prompt fails on a screen with another address.
  await expandOtherOptions(ios)
  await followLink(ios, msg('welcome.begin'))
  await ios.page.getByLabel(msgFirst('country.test', { code: 'XZ' })).check()
  await press(ios, msg('addSheet.skip'))
  await waitForError(ios, advice)
  assert.equal(ios.page.url(), address)

  // As on Android: there are no passkeys at all.
  const android = await newPhone({ viewport, permissions: ['clipboard-read', 'clipboard-write'] })
  await android.page.addInitScript(() => delete window.PublicKeyCredential)
  await android.open(link)
  await waitForText(android, advice)
  await checkScreen(android.page, 'embedded-no-passkeys', { first: true })
  await press(android, msg('embedded.copy'))
  await android.page.getByText(msg('embedded.copied')).waitFor()
  assert.equal(await android.page.evaluate(() => navigator.clipboard.readText()), address)
  assert.equal(android.page.url(), address)
})

test("the consent screen's first view has what she decides on, in each language", async () => {
  const name = 'Hanseatische Versandhandelsgesellschaft mbH'
  const classes = Object.values(shapes).map((shape) => shape.class)
  const use = `ServicePersonalisation:${classes.map((iri) => iri.split('#')[1]).join('+')}`
  const by = await register(name, `--role recipient --domain versand.example --use ${use}`)
  const link = await requestLink({
    by,
    redirect_uri: 'https://versand.example/',
    detail: {
      actions: ['read', 'append', 'subscribe'],
      class: classes,
      shapes: Object.keys(shapes),
      since: '2026-01',
      onward: 'processors',
    },
  })
  /** @type {(language: string, month: string) => string[]} */
  const factsIn = (language, month) => [
    msg('request.title', { company: name }, language),
    'versand.example',
    month,
    msg('terms.purpose', {}, language),
    msg('request.long', { days: msg('days', { count: 90 }, language) }, language),
    msg('terms.keep', {}, language),
    msg('terms.onward.processors', {}, language),
  ]
  const facts = { de: factsIn('de', 'Januar 2026'), en: factsIn('en', 'January 2026') }
  const phone = await newPhone({ viewport })
  async function checkFirstView(screen) {
    for (const [language, texts] of Object.entries(facts)) {
      await phone.page.locator('footer select').selectOption(language)
      await waitForText(phone, texts[0])

      // On a short screen the buttons move out of view, so that they cover no fact.
      for (const height of [420, viewport.height]) {
        await phone.page.setViewportSize({ ...viewport, height })
        const buttons = await phone.page.locator('.decision').boundingBox()
        const areInView = buttons.y + buttons.height <= height + 1
        assert.equal(areInView, height === viewport.height, `the buttons begin at ${buttons.y}`)

        for (const text of texts) {
          const box = await phone.page.locator('main').getByText(text).first().boundingBox()
          assert.ok(box.y >= 0 && box.y + box.height <= buttons.y, `${screen}: "${text}" is not above the buttons`)
        }
      }
    }

    await checkScreen(phone.page, screen, { first: true })
  }

  await phone.open(link)
  await checkFirstView('consent-newcomer')
  await createPassport(phone)
  await checkFirstView('consent-open')
})

test('with a wrong clock she grants, signs in and revokes', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await addFolder(phone, 'Purchases')
  for (const seconds of [90, -90, 420, -420, 7200, -7200]) {
    await phone.page.goto('about:blank')
    await phone.page.clock.setSystemTime(Date.now() + seconds * 1000)
    const link = await requestLink({ links: [{ type: 'urn:dcann:signin' }] })
    await phone.open(link)
    await press(phone, msg('login.yes'))
    await press(phone, msg('request.yes'))
    await waitForRedirect(phone)

    const { name } = JSON.parse(
      await dcann(['fetch', 'grant', '-o', 'json', '--key', testbed.shop.key, link, phone.page.url()]),
    )
    await openAsGrantee(name)

    await phone.open('#/permissions')
    await unlockWallet(phone)
    await revoke(phone, rowButton('grant.revoke', 'Corner Shop'))
    await phone.page.getByText(msgLike('company.revoked')).waitFor()
    await assert.rejects(openAsGrantee(name), { reason: 'revoked' }, `${seconds} s`)
  }
})

test('a grant that the wallet cannot read is shown, and ends with the others or by its name', async () => {
  const phone = await newPhone({ viewport })
  await createPassport(phone)
  await addFolder(phone, 'Purchases')

  const plainGrant = await grantOne(phone)
  let newerGrant = await grantOne(phone)
  const opaqueGrant = await grantOne(phone)
  const assertRevoked = (name) => assert.rejects(openAsGrantee(name), { reason: 'revoked' })

  // Make two grants unreadable in the vault's listing: one gets an unknown member, and one an unknown format. No real
  // vault accepts such grants yet.
  await phone.page.route(`${testbed.vault.url}/dcann/holder?*`, async (route) => {
    const response = await route.fetch()
    const json = await response.json()
    for (const entry of json.grants ?? []) {
      const parts = entry.grant.split('.')
      const content = { ...JSON.parse(Buffer.from(parts[1], 'base64url')), later: true }
      if (entry.name === newerGrant) {
        entry.grant = parts.with(1, Buffer.from(JSON.stringify(content)).toString('base64url')).join('.')
      }
      if (entry.name === opaqueGrant) entry.grant = 'another format'
    }
    await route.fulfill({ response, json })
  })

  await visit(phone, '#/permissions', msg('tab.permissions'))
  await waitForText(phone, msg('unreadable.title', { count: 2 }))
  await waitForText(phone, opaqueGrant)
  await checkScreen(phone.page, 'unreadable', { first: true })

  await visit(phone, '#/move-vault', msg('moveVault.title'))
  await phone.page.getByLabel('Vault Two').check()
  await press(phone, msg('continue'))
  await waitForText(phone, msg('unreadable.move', { count: 2 }))
  await checkScreen(phone.page, 'unreadable-move')

  // This browser has kept the grants as it signed them. Another one cannot put them into the holder's copy.
  await asOtherDevice(phone)
  await downloadWith(phone, msg('data.download'))
  await waitForError(phone, msg('unreadable.copy', { count: 2 }))

  // The request that revokes the newer grant is lost, and is repeated when the holder next opens the wallet.
  await visit(phone, `#/company/${testbed.shop.id}`, 'Corner Shop')
  await phone.page.route(`**/dcann/grants/${newerGrant}`, (route) => route.abort(), { times: 1 })
  await revoke(phone, msg('company.revoke'))
  await waitForError(phone, msg('unreadable.left', { count: 2 }))
  await assertRevoked(plainGrant)

  await openAsGrantee(newerGrant)
  await phone.page.reload()
  await unlockWallet(phone)
  await waitForText(phone, msg('unreadable.title', { count: 1 }))
  await assertRevoked(newerGrant)

  // The opaque grant names no readable company, so it must be revoked on its own.
  await revoke(phone, msg('company.revoke'))
  await waitForError(phone, msgLike('error.company.unreadable'))
  await checkScreen(phone.page, 'unreadable-left')
  await openAsGrantee(opaqueGrant)
  await visit(phone, `#/permissions/${opaqueGrant}`, msg('tab.permissions'))
  await waitForText(phone, opaqueGrant)
  await visit(phone, '#/data', msg('tab.data'))
  await waitForText(phone, msg('unreadable.badge'))
  assert.doesNotMatch(await phone.page.locator('main').innerText(), msgLike('folder.granted'))

  await visit(phone, '#/data/purchases', msg('shapes.purchase'))
  await waitForText(phone, opaqueGrant)
  await checkScreen(phone.page, 'unreadable-folder')
  await revoke(phone, new RegExp(`^${rowButton('grant.revoke', msg('unreadable.nobody'))}`))
  await waitForText(phone, msgOnly('folder.granted'))
  await assertRevoked(opaqueGrant)

  // Deleting a folder revokes its unreadable grants, which would otherwise come back with the folder.
  newerGrant = await grantOne(phone)
  await visit(phone, '#/data/purchases', msg('shapes.purchase'))
  await waitForText(phone, msg('unreadable.title', { count: 1 }))
  await press(phone, msg('folder.delete'))
  await answerDialog(phone, msg('folder.delete'))
  await waitForText(phone, msg('data.none'))
  await assertRevoked(newerGrant)
  await phone.page.unrouteAll({ behavior: 'wait' })
})

/** Starts a proxy in front of the vault that cuts each response off after a number of bytes. */
async function startFlakyProxy(t, byteLimit) {
  const connection = { breaks: 0 }
  const proxy = createServer(async (incoming, outgoing) => {
    const { method, headers } = incoming
    const [vaultResponse] = await once(request(testbed.vault.url + incoming.url, { method, headers }).end(), 'response')
    outgoing.writeHead(vaultResponse.statusCode, vaultResponse.headers)

    let left = byteLimit
    for await (const chunk of vaultResponse) {
      await new Promise((written) => void outgoing.write(chunk.subarray(0, left), written))
      left -= chunk.length
      if (left < 0) {
        connection.breaks++
        incoming.socket.end()
        return
      }
    }

    outgoing.end()
  })

  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  t.after(() => proxy.close().closeAllConnections())
  return Object.assign(connection, { url: `http://127.0.0.1:${proxy.address().port}` })
}

test('a local file that changes stops no other, and her copy arrives over a line that breaks', async (t) => {
  const phone = await newPhone({ viewport })
  await createPassport(phone)
  await addFolder(phone, 'Purchases')
  await upload(phone, ['first.txt', 'old'])

  // The files change while the holder is asked about the first. The large one is not read before it is sent.
  const paths = ['first.txt', 'small.txt', 'large.bin', 'gone.txt', 'film.bin'].map((name) => join(testbed.dir, name))
  const [, small, large, gone, film] = paths
  const content = Buffer.alloc(14e6, 'a period of 23 letters.')
  for (const path of paths) writeFileSync(path, path === film ? content : 'new')
  truncateSync(large, 70e6)

  const input = phone.page.locator('input[type=file]')

  // Chromium notes the state of a file when its size is first read.
  await input.evaluate((element) =>
    element.addEventListener('input', () => [...element.files].map((file) => file.size)),
  )
  await input.setInputFiles(paths)
  await phone.page.getByRole('dialog').waitFor()
  for (const path of [small, large]) utimesSync(path, 1e9, 1e9)
  rmSync(gone)
  await phone.page
    .getByRole('dialog')
    .getByRole('button', { name: msg('file.replace') })
    .click()
  await waitForError(phone, msg('error.upload.local', { names: 'small.txt, large.bin and gone.txt' }))
  await waitForText(phone, 'film.bin')
  await checkScreen(phone.page, 'upload-local')

  // The file of 14 MB arrives whole, although the connection breaks every 4 MB.
  const connection = await startFlakyProxy(t, 4e6)
  await phone.page.route('**/film.bin', (route) =>
    route.continue({ url: route.request().url().replace(testbed.vault.url, connection.url) }),
  )
  assert.ok(readFileSync(await downloadWith(phone, msg('folder.download'))).includes(content))
  assert.ok(connection.breaks >= 3, `${connection.breaks} breaks`)
})
