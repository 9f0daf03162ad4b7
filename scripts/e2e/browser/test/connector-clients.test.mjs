// Four OpenID Connect clients that know nothing of DCANN sign one person in. Their settings are those of
// docs/apps/connector.md.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import * as client from 'openid-client'
import { startConnector } from '../lib/connector.mjs'
import { checkScreen, newPhone, test, testbed } from '../lib/index.mjs'
import { freePorts, repository, Server } from '../lib/testbed.mjs'
import { msg } from '../lib/texts.mjs'
import { press, waitForError, waitForScreen } from './steps-passport.mjs'

const manual = readFileSync(join(repository, 'docs/apps/connector.md'), 'utf8')

/** Returns the block under a heading of the manual, with an application's values in place of the examples. */
function fromManual(heading, app) {
  const [, block] = manual.match(new RegExp(`^#+ ${heading}\n[^]*?^\`\`\`\\w+\n([^]*?)^\`\`\``, 'm'))
  return configure(block, app)
}

/** Puts an application's values in place of the examples. */
function configure(source, { issuer, id, secret, url }) {
  return source
    .replaceAll('https://shop.example/id', issuer)
    .replaceAll('https://shop.example', url)
    .replaceAll('CLIENT_ID', id)
    .replaceAll('CLIENT_SECRET', secret)
    .replaceAll('RANDOM', randomBytes(16).toString('hex'))
}

function findProgram(name) {
  const found = [...process.env.PATH.split(delimiter), '/usr/sbin'].map((dir) => join(dir, name)).find(existsSync)
  assert.ok(found, `${name} is missing: .ci/run tools installs it`)
  return found
}

/** Runs an application's command until the test ends. */
async function runApp(t, app, command) {
  const server = new Server(app.id, command, () => fetch(`http://127.0.0.1:${app.port}/ready`, { redirect: 'manual' }))
  t.after(() => server.remove())
  await server.start()
}

function writeAppFile(app, name, text) {
  writeFileSync(join(app.dir, name), text)
  return join(app.dir, name)
}

/** Starts an application with openid-client. After a login, it shows the user's claims. */
async function startOpenIDClient(t, app) {
  const config = await client.discovery(new URL(app.issuer), app.id, app.secret, undefined, {
    execute: [client.allowInsecureRequests, client.enableNonRepudiationChecks],
  })
  let checks
  const handleRequest = async (request, response) => {
    const url = new URL(request.url, app.url)
    if (url.pathname === '/') {
      checks = {
        pkceCodeVerifier: client.randomPKCECodeVerifier(),
        expectedState: client.randomState(),
        expectedNonce: client.randomNonce(),
      }

      const loginURL = client.buildAuthorizationUrl(config, {
        redirect_uri: `${app.url}/callback`,
        scope: 'openid profile email address',
        code_challenge_method: 'S256',
        code_challenge: await client.calculatePKCECodeChallenge(checks.pkceCodeVerifier),
        state: checks.expectedState,
        nonce: checks.expectedNonce,
      })
      return response.writeHead(302, { location: loginURL.href }).end()
    }

    if (url.pathname !== '/callback') return response.writeHead(404).end()

    const tokens = await client.authorizationCodeGrant(config, url, checks)
    const info = await client.fetchUserInfo(config, tokens.access_token, tokens.claims().sub)
    return response.end(
      `${info.sub} ${tokens.claims().email} ${info.email_verified} ${info.name} ${info.address.locality}`,
    )
  }

  const server = createServer((request, response) =>
    handleRequest(request, response).catch((e) => response.end(e.error ?? e.stack)),
  )
  t.after(() => server.close().closeAllConnections())
  await once(server.listen(app.port, '127.0.0.1'), 'listening')
}

/** Starts oauth2-proxy in front of a server that shows the forwarded user and email address. */
async function startProxy(t, app) {
  const upstream = createServer(({ headers }, response) =>
    response.end(`${headers['x-forwarded-user']} ${headers['x-forwarded-email']}`),
  ).listen(0, '127.0.0.1')
  t.after(() => upstream.close().closeAllConnections())
  await once(upstream, 'listening')
  await runApp(t, app, [
    findProgram('oauth2-proxy'),
    '--config',
    writeAppFile(app, 'proxy.cfg', fromManual('oauth2-proxy', app)),
    `--http-address=127.0.0.1:${app.port}`,
    `--upstream=http://127.0.0.1:${upstream.address().port}`,
    '--cookie-secure=false',
  ])
}

/** Starts Apache with a page that shows the user's claims. */
async function startApache(t, app) {
  writeAppFile(
    app,
    'index.html',
    ['sub', 'email', 'name'].map((claim) => `<!--#echo var="OIDC_CLAIM_${claim}" -->`).join(' '),
  )

  const modules = 'mpm_event authn_core authz_core authz_user auth_openidc include dir'
    .split(' ')
    .map((name) => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`)
  await runApp(t, app, [
    findProgram('apache2'),
    '-X',
    '-d',
    app.dir,
    '-f',
    writeAppFile(
      app,
      'apache.conf',
      `${modules.join('\n')}
    ServerName ${app.url}
    Listen 127.0.0.1:${app.port}
    User nobody
    Group nogroup
    PidFile apache.pid
    ErrorLog /dev/stderr
    DocumentRoot ${app.dir}
    Options +Includes
    SetOutputFilter INCLUDES
    ${fromManual("Apache's mod_auth_openidc", app)}`,
    ),
  ])
}

async function startAuthlib(t, app) {
  const recipe = readFileSync(join(repository, 'docs/recipes/authlib_login.py'), 'utf8')
  await runApp(t, app, [
    '/usr/bin/python3',
    '-m',
    'flask',
    '--app',
    writeAppFile(app, 'shop.py', configure(recipe, app)),
    'run',
    '--port',
    String(app.port),
  ])
}

const clients = [
  { id: 'node', callback: '/callback', start: startOpenIDClient },
  { id: 'proxy', callback: '/oauth2/callback', start: startProxy },
  { id: 'apache', callback: '/callback', start: startApache },
  { id: 'python', callback: '/callback', start: startAuthlib },
]

test('openid-client, oauth2-proxy, mod_auth_openidc and Authlib sign her in, and she is asked for her data once', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'dcann-clients-'))
  chmodSync(dir, 0o755) // Apache gives up root
  t.after(() => rmSync(dir, { recursive: true, force: true }))

  const ports = await freePorts(clients.length)
  const apps = clients.map((c, i) => ({ ...c, dir, port: ports[i], url: `http://localhost:${ports[i]}` }))
  const connector = await startConnector('Tea Shop', {
    scopes: ['profile', 'email', 'address'],
    applications: apps.map(({ id, url, callback }) => ({ id, redirectURIs: [url + callback] })),
  })
  t.after(() => connector.stop())

  for (const app of apps) {
    app.issuer = connector.issuer
    app.secret = connector.secrets[app.id]
    await app.start(t, app)
  }

  const phone = await newPhone({ synced: true })
  const assertAppShows = async (app, text) => {
    await phone.page.waitForURL(`${app.url}/**`)
    assert.equal((await phone.page.locator('body').innerText()).trim(), text, app.id)
  }

  const goToWallet = async (app) => {
    await phone.page.goto(app.url)
    await waitForScreen(phone, msg('login.title', { company: 'Tea Shop' }))
  }
  const [node, proxy, apache, python] = apps

  // At the first application, the user chooses a wallet, creates a passport and consents.
  await phone.page.goto(node.url)
  await phone.page.getByText('Use another wallet').click()
  await phone.page.getByLabel('Wallet address').fill('http://wallet.example')
  await press(phone, msg('continue'))
  await waitForError(phone, 'Enter a valid wallet address')
  await checkScreen(phone.page, 'connector-wallets')
  await phone.page.getByLabel('Wallet address').fill(testbed.wallet.url)
  await press(phone, msg('continue'))
  await waitForScreen(phone, msg('request.title', { company: 'Tea Shop' }))
  await phone.page.locator('[name=name]').fill('Ada Example')
  await phone.page.locator('[name=email]').fill('ada@example.org')
  await phone.page.locator('[name=locality]').fill('Bonn')
  await phone.page.getByLabel('Vault One').check()
  await press(phone, msg('first.yes'))
  await phone.page.waitForURL(`${node.url}/**`)

  const [id] = (await phone.page.locator('body').innerText()).match(/did:\S+/) ?? []
  await assertAppShows(node, `${id} ada@example.org false Ada Example Bonn`)

  // The other applications of the company need only a sign-in.
  const cases = [
    { app: proxy, text: `${id} ada@example.org` },
    { app: apache, text: `${id} ada@example.org Ada Example` },
    { app: python, text: `${id} ada@example.org` },
  ]

  for (const { app, text } of cases) {
    await goToWallet(app)
    await press(phone, msg('login.yes'))
    await assertAppShows(app, text)
  }

  // An answer cannot be replayed.
  const lastAnswer = phone.requests.findLast((r) => r.url().startsWith(`${connector.issuer}/answer`))
  await phone.page.goto(lastAnswer.url())
  await waitForScreen(phone, "We couldn't sign you in")
  await checkScreen(phone.page, 'connector-stopped')

  // After a cancelled sign-in, the connector offers the choice of wallets again.
  await goToWallet(node)
  await press(phone, msg('cancel'))
  await assertAppShows(node, 'access_denied')

  await phone.page.goto(node.url)
  await phone.page.getByRole('button', { name: 'Last used' }).waitFor()
  await checkScreen(phone.page, 'connector-returning')
})
