// Tests a customer's grants, from the first sign-in to the revocation, at two companies that run a connector, and the
// applications of docs/apps/companies.md on the demo.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import * as oidc from 'openid-client'
import { Webhook } from 'standardwebhooks'
import { startConnector } from '../lib/connector.mjs'
import { fetchJSON } from '../lib/http.mjs'
import { dcann, newPhone, startDemo, test, testbed, until } from '../lib/index.mjs'
import { bin, freePorts, repository, Server, startVault } from '../lib/testbed.mjs'
import { msg } from '../lib/texts.mjs'
import { downloadWith, revoke } from './steps-grants.mjs'
import { createPassport, followLink, press, unlockWallet, visit, waitForScreen } from './steps-passport.mjs'

/**
 * Starts a company's connector (its OpenID Connect provider and data API) and its application. The application shows
 * the holder's town after a login, and collects the webhook events whose signatures verify.
 */
async function startCompany(t, name) {
  const [port] = await freePorts(1)
  const url = `http://localhost:${port}`
  const connector = await startConnector(name, {
    scopes: ['address'],
    actions: ['read', 'subscribe'],
    applications: [{ id: 'web', redirectURIs: [`${url}/callback`], webhook: `http://127.0.0.1:${port}/webhook` }],
  })
  t.after(() => connector.stop())

  const config = await oidc.discovery(new URL(connector.issuer), 'web', connector.secrets.web, undefined, {
    execute: [oidc.allowInsecureRequests],
  })
  const events = []
  const pkceCodeVerifier = oidc.randomPKCECodeVerifier()
  const handleRequest = async (request, response) => {
    const requestURL = new URL(request.url, url)
    if (requestURL.pathname === '/webhook') {
      const event = new Webhook(connector.webhookSecret).verify(await text(request), request.headers)
      events.push({ ...event, receivedAt: Date.now() })
    } else if (requestURL.pathname === '/callback') {
      const tokens = await oidc.authorizationCodeGrant(config, requestURL, { pkceCodeVerifier })
      response.write(tokens.claims().address.locality)
    } else if (requestURL.pathname === '/') {
      const loginURL = oidc.buildAuthorizationUrl(config, {
        redirect_uri: `${url}/callback`,
        scope: 'openid address',
        code_challenge: await oidc.calculatePKCECodeChallenge(pkceCodeVerifier),
        code_challenge_method: 'S256',
      })
      response.writeHead(302, { location: loginURL.href })
    }

    response.end()
  }

  const server = createServer((request, response) =>
    handleRequest(request, response).catch((e) => response.writeHead(400).end(e.stack)),
  )
  t.after(() => server.close().closeAllConnections())
  await once(server.listen(port, '127.0.0.1'), 'listening')

  const api = (path) =>
    fetchJSON(`${connector.api}/v1/customers/${path}`, {
      headers: { authorization: `Bearer ${connector.secrets.web}` },
    })

  return {
    name,
    url,
    events,
    api,
    connector,
    waitForEvent: (type) =>
      until(`${name} to be told ${type}`, () => events.find((event) => event.type === `permission.${type}`)),
  }
}

test('two companies follow her address through a change and a dead vault, until she revokes one', async (t) => {
  const vault = await startVault('fleeting', 'Fleeting Vault', 'xz', (await freePorts(1))[0])
  t.after(async () => {
    // later journeys must not be offered it
    await vault.remove()
    await dcann(
      `org status --accreditation-key xz/accreditation.pem --status suspended --reason gone --yes ${vault.id}`,
    )
  })

  const companies = [await startCompany(t, 'Flower Post'), await startCompany(t, 'Daily Paper')]
  const [flowers, paper] = companies
  const phone = await newPhone()
  const beginSignIn = async (company) => {
    await phone.context.clearCookies() // on localhost, the two connectors would share them
    await phone.page.goto(company.url)
    await phone.page.getByRole('button', { name: 'Test Wallet' }).click()
    await waitForScreen(phone, new RegExp(company.name))
  }

  const finishSignIn = async (company, button) => {
    await press(phone, button)
    await phone.page.waitForURL(`${company.url}/callback*`)
    assert.equal(await phone.page.locator('body').innerText(), 'Oldtown')
  }

  const saveTown = async (town) => {
    await phone.page.locator('[name=locality]').fill(town)
    await press(phone, msg('form.save'))
  }

  // The holder gives both companies her address.
  await beginSignIn(flowers)
  const { id } = await createPassport(phone, { vault: vault.name })
  await phone.page
    .getByRole('link', { name: msg('request.fillIn') })
    .first()
    .click()
  await saveTown('Oldtown')
  await waitForScreen(phone, msg('request.title', { company: 'Flower Post' }))
  await finishSignIn(flowers, msg('request.yes'))
  await beginSignIn(paper)
  await press(phone, msg('login.yes'))
  await finishSignIn(paper, msg('request.yes'))
  for (const company of companies) assert.equal((await company.waitForEvent('granted')).data.customer, id)
  const town = async (company) => (await company.api(`${id}/records/address`)).record?.address.locality

  await phone.clearStorage() // all that the holder's other device has is the passkey
  await beginSignIn(flowers)
  await finishSignIn(flowers, msg('login.yes'))
  assert.equal((await flowers.api(id)).permissions.length, 1)

  // Both companies learn of a change of address.
  await phone.open()
  await unlockWallet(phone)
  await visit(phone, '#/details', msg('details.title'))
  await saveTown('Newtown')
  await waitForScreen(phone, msg('tab.data'))
  for (const company of companies) {
    await company.waitForEvent('changed')
    assert.equal(await town(company), 'Newtown')
  }

  // The vault dies, and the holder moves with a downloaded copy.
  await visit(phone, '#/safety', msg('tab.safety'))
  const copy = await downloadWith(phone, msg('data.download'))
  await vault.remove()
  await visit(phone, '#/move-vault/copy', msg('moveCopy.title'))
  await phone.page
    .getByLabel(msg('moveCopy.file'))
    .setInputFiles({ name: 'copy.zip', mimeType: 'application/zip', buffer: readFileSync(copy) })
  await press(phone, msg('continue'))
  await phone.page.getByLabel('Vault Two').check()
  await press(phone, msg('continue'))
  for (const company of companies) await phone.page.getByRole('checkbox', { name: company.name }).check() // fails if one has two grants
  await press(phone, msg('moveVault.go'))
  await waitForScreen(phone, msg('moveVault.done', { to: 'Vault Two' }))
  for (const company of companies) {
    await company.waitForEvent('replaced')
    await until(`${company.name} to read on`, async () => (await town(company)) === 'Newtown')
  }

  // Revoking one company's grant does not affect the other.
  await dcann(`connector backup --config ${flowers.connector.file} --to flowers.backup`)
  await followLink(phone, msg('tab.permissions'))
  await revoke(phone, /: Flower Post$/)
  const pressedAt = Date.now()
  const revokedEvent = await flowers.waitForEvent('revoked')
  t.diagnostic(`from her press to the verified webhook: ${revokedEvent.receivedAt - pressedAt} ms`)
  assert.equal(revokedEvent.data.permission, flowers.events[0].data.permission)

  const daysToDelete = (Date.parse(revokedEvent.data.deleteBy) - Date.parse(revokedEvent.timestamp)) / 86_400_000
  assert.ok(daysToDelete > 29, `the data must be deleted in ${daysToDelete} days, want more than 29`)
  assert.equal((await flowers.api(`${id}/records/address`)).temporary, false)
  assert.equal(await town(paper), 'Newtown')
  assert.ok(!paper.events.some((event) => event.type === revokedEvent.type))

  // A connector that is restored from before the revocation learns of it again.
  await flowers.connector.server.stop()
  await dcann(`connector restore --config ${flowers.connector.file} --data flowers-restored flowers.backup`)
  flowers.connector.server.command.push('--data', join(testbed.dir, 'flowers-restored'))
  await flowers.connector.server.start()
  await until('the ending after the restore', () =>
    flowers.events.some((e) => e.type === revokedEvent.type && e.id !== revokedEvent.id),
  )
  assert.equal((await flowers.api(id)).permissions[0].state, 'revoked')
})

test(
  "the manual's applications sign her in on the demo, show her purchases, and hear of her revocation",
  async (t) => {
    const read = (path) => readFileSync(join(repository, 'docs', path), 'utf8')
    const sources = {
      js: read('apps/companies.md').match(/^```js\n([^]*?)^```/m)[1],
      python: read('recipes/app.py'),
      html: read('recipes/button.html'),
    }
    const dir = join(testbed.dir, 'applications')
    mkdirSync(dir)
    symlinkSync(join(repository, 'scripts/e2e/browser/node_modules'), join(dir, 'node_modules'))

    const url = `http://localhost:${(await freePorts(1))[0]}`
    const demo = await startDemo(['--no-story', '--app', url])
    t.after(() => demo.stop())

    /** Returns the arguments with which bash runs commands in the demo's environment. */
    const inDemo = (commands) => [
      '-euc',
      `cd '${dir}'; . '${demo.env}'; PATH='${bin}':$PATH; export DCANN_RETRY=2m; ${commands}`,
    ]
    const shell = async (commands, ...args) =>
      (await promisify(execFile)('/bin/bash', [...inDemo(commands), 'bash', ...args])).stdout.trim()

    // Create a holder with one purchase.
    const id = await shell('dcann wallet init --sheet sheet.txt')
    const today = new Date().toISOString().slice(0, 10)
    await shell(
      'dcann vault add purchases --class PurchasesAndSpendingHabit --provider "$vault"; ' +
        `echo "$1" | dcann vault put purchases/purchase/${today.slice(0, 7)}.me.ndjson -`,
      JSON.stringify({
        id: '1',
        orderDate: today,
        seller: 'Market',
        name: 'Plums',
        orderQuantity: 1,
        price: '2.50',
        priceCurrency: 'EUR',
      }),
    )

    const cases = [
      { language: 'js', file: 'app.mjs', program: process.execPath },
      { language: 'python', file: 'app.py', program: '/usr/bin/python3' },
    ]

    for (const { language, file, program } of cases) {
      assert.ok(sources[language].split('\n').filter(Boolean).length < 45, `${file} has 45 lines or more`)
      writeFileSync(join(dir, file), sources[language])
      const app = new Server(file, ['/bin/bash', ...inDemo(`exec '${program}' ${file}`)], () => fetch(url))
      t.after(() => app.remove())
      await app.start()

      const phone = await newPhone()
      await phone.page.goto(url)
      if (language === 'js') await phone.page.setContent(sources.html)
      await followLink(phone, 'Sign in with your data passport')
      await phone.page.getByRole('button', { name: new URL(demo.links.wallet).host }).click()
      await phone.page.waitForURL(`${demo.links.wallet}#*`)
      await phone.page.goto(await shell('dcann grant approve --yes "$1"', phone.page.url())) // the holder's wallet is the command line
      assert.match(await phone.page.locator('body').innerText(), new RegExp(`^${id}\n[^]*Plums`))

      const countRevocations = () => app.log().match(new RegExp(`^permission.revoked ${id} \\d{4}-`, 'gm'))?.length ?? 0
      await until('the grant', () => app.log().includes(`permission.granted ${id}`))
      await shell('dcann grant revoke "Your Application"')
      await until('the ending', () => countRevocations() === (language === 'js' ? 1 : 2)) // a new cursor reads the earlier events too
      await phone.page.reload()
      assert.match(await phone.page.locator('body').innerText(), /"reason":"revoked"/)

      // She recovers her passport, which removes the key that has signed in.
      const countSignOuts = () => app.log().split(`customer.signed-out ${id}`).length - 1
      const earlier = countSignOuts()
      await shell('rm -r "$DCANN_WALLET"; dcann wallet recover --undo none --yes sheet.txt')
      await until('the sign-out', () => countSignOuts() > earlier)
      await phone.page.reload()
      await phone.page.getByRole('link', { name: 'Sign in with your data passport' }).waitFor()
      await app.remove()
    }
  },
  { testbed: false },
)
