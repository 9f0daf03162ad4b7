// Tests the home page and the API reference of a node and of a resolver, behind a proxy that adds a path prefix.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { hostURL } from '../lib/http.mjs'
import { checkScreen, newPhone, test, testbed, until } from '../lib/index.mjs'
import { dcannServer, freePorts } from '../lib/testbed.mjs'

// A shell would expand or split this prefix, unless the commands quote it.
const prefix = "/it's/$a;b"

/**
 * Serves a server under the prefix, and nothing outside it. Returns its new base URL, which ends in a slash.
 * @param {import('node:test').TestContext} t
 * @param {string} url
 */
async function behindProxy(t, url) {
  const proxy = createServer((incoming, outgoing) => {
    const path = incoming.url.replace('%27', "'")
    if (!path.startsWith(`${prefix}/`)) return outgoing.writeHead(502).end('outside the prefix')

    const { method, headers } = incoming
    const forwarded = request(url + path.slice(prefix.length), { method, headers }, (response) => {
      response.pipe(outgoing.writeHead(response.statusCode, response.headers))
    })
    incoming.pipe(forwarded.on('error', () => outgoing.destroy()))
  })

  const [port] = await freePorts(1)
  await once(proxy.listen(port, '127.0.0.1'), 'listening')
  t.after(() => proxy.close().closeAllConnections())
  return `http://localhost:${port}${prefix}/`
}

/**
 * Returns a phone that can reach only one base URL, and that records all other requests as faults.
 * @param {string} base
 */
async function offlinePhone(base) {
  const phone = await newPhone()
  await phone.context.route(
    (url) => !url.href.startsWith(base),
    (route) => {
      phone.faults.push(`a request has left the server: ${route.request().url()}`)
      return route.abort()
    },
  )
  return phone
}

/**
 * Pastes each command of the home page into a shell, and returns their outputs.
 * @param {import('playwright-core').Page} page
 */
async function pasteCommands(page) {
  const outputs = []
  for (const command of await page.locator('.command').allInnerTexts()) {
    const { stdout } = await promisify(execFile)('/bin/sh', ['-c', command], { env: { PATH: process.env.PATH } })
    outputs.push(stdout)
  }
  return outputs
}

/**
 * Opens an operation of the reference, fills in its parameters, and executes it. Returns the status shown.
 * @param {import('playwright-core').Locator} operation
 * @param {Record<string, string>} values by the name of a parameter
 */
async function execute(operation, values) {
  await operation.locator('.opblock-summary-control').click()
  const button = operation.getByRole('button', { name: 'Execute' })
  await button.waitFor()

  // Swagger UI may redraw the form while it loads the operation, which empties the fields. It also stores a typed value only
  // after a delay, and until then reports it as missing.
  await until('the request', async () => {
    for (const row of await operation.locator('tr[data-param-in=path]').all()) {
      const value = values[await row.getAttribute('data-param-name')]
      if ((await row.locator('input').inputValue()) !== value) await row.locator('input').fill(value)
    }

    await button.click()
    return (await operation.locator('.validation-errors').count()) === 0
  })

  const status = await operation.locator('.live-responses-table tbody .response-col_status').innerText()
  return status.trim()
}

/**
 * Executes every GET of the reference, and returns the statuses by path.
 * @param {import('playwright-core').Page} page
 */
async function executeEveryGet(page) {
  const values = {
    did: testbed.vault.id,
    subject: createHash('sha256').update(testbed.vault.id).digest('hex'),
    file: 'timestamp.json',
    log: 'xz',
    tile: '0/000.p/1',
  }

  const statuses = {}
  for (const operation of await page.locator('.opblock-get').all()) {
    const path = await operation.locator('[data-path]').getAttribute('data-path')
    statuses[path] = await execute(operation, values)
    if (path.endsWith('{did}')) {
      const shown = await operation.locator('.live-responses-table .microlight').first().innerText()
      assert.match(shown, /^{\n {2}"/, `${path} must show formatted JSON`)
    }
    await operation.locator('.opblock-summary-control').click()
  }
  return statuses
}

/**
 * Finds the batch by a search, executes its example, and expects a line of text for each identifier.
 * @param {import('playwright-core').Page} page
 */
async function executeBatch(page) {
  await page.getByLabel('Search operations').fill('batch')
  await page.locator('[data-path="/v1/records/{did}"]').waitFor({ state: 'detached' })
  const batch = page.locator('.opblock-post', { has: page.locator('[data-path="/v1/resolve"]') })
  assert.equal(await execute(batch, {}), '200')

  const shown = await batch.locator('.live-responses-table .microlight').first().innerText()
  const lines = shown.trim().split('\n')
  assert.deepEqual(
    lines.map((line) => JSON.parse(line).status),
    [404, 404],
  )
  await page.getByLabel('Search operations').fill('')
}

/**
 * Checks the parts of the reference that are ours. Swagger UI's own markup is outside our control.
 * @param {import('playwright-core').Page} page
 * @param {string} name
 */
async function checkFrame(page, name) {
  await page.locator('#reference').evaluate((element) => element.remove())
  await checkScreen(page, name)
}

test("a node's home page and API reference work offline and behind a path prefix", async (t) => {
  const base = await behindProxy(t, testbed.xz.url)
  const { page } = await offlinePhone(base)
  await page.goto(base)
  await page.getByRole('heading', { name: 'DCANN registry for XZ' }).waitFor()
  await page.getByRole('definition').getByText('leader').waitFor()
  await checkScreen(page, 'home-node')

  const [health, organisations, checkpoint, lookup] = await pasteCommands(page)
  assert.equal(JSON.parse(health).ready, true)
  assert.ok(JSON.parse(organisations).organisations.length > 0)
  assert.match(checkpoint, /^xz\.localhost\/xz/)
  assert.equal(JSON.parse(lookup).status, 404)

  await page.getByLabel('Identifier').fill('Vault One')
  await page.keyboard.press('Enter')
  await page.getByRole('link', { name: 'Vault One' }).waitFor()

  // The explorer links back to the home page, and to the reference.
  assert.equal(await page.getByRole('link', { name: 'Home' }).evaluate((link) => link.href), base)
  await page.getByRole('link', { name: 'API reference' }).click()
  await page.getByRole('heading', { name: 'API reference' }).waitFor()

  // A link cannot make the reference load another specification.
  await page.goto(`${base}docs`)
  await page.goto(`${page.url()}?url=/other.yaml&configUrl=/other.json`)
  await page.locator('[data-path="/v1/operations"]').waitFor()

  // The reference opens with a lookup, in a command that has this server's address.
  await page.getByText(`curl '${base.replace("'", '%27')}v1/records/did:dcann:`).waitFor()
  assert.equal(await page.locator('[data-path]').first().getAttribute('data-path'), '/v1/records/{did}')

  const lookupLine = await page.locator('.opblock').first().boundingBox()
  assert.ok(lookupLine.y + lookupLine.height < page.viewportSize().height, 'the lookup must be on the first screen')

  // The search covers paths and summaries.
  await page.getByLabel('Search operations').fill('sign grants')
  await page.locator('[data-path="/v1/operations"]').waitFor({ state: 'detached' })
  assert.equal(await page.locator('[data-path]').getAttribute('data-path'), '/v1/records/{did}/jwks')
  for (const [words, path] of [
    ['lookup', '/v1/records/{did}'],
    ['grants keys', '/v1/records/{did}/jwks'],
    ['provider', '/v1/operations'],
    ['health', '/readyz'],
    ['event stream', '/v1/events'],
  ]) {
    await page.getByLabel('Search operations').fill('zebra')
    await page.getByText('No matches').waitFor()
    await page.getByLabel('Search operations').fill(words)
    await page.locator(`[data-path="${path}"]`).waitFor()
  }
  await page.getByLabel('Search operations').fill('')
  await page.locator('[data-path="/v1/operations"]').waitFor()

  const statuses = await executeEveryGet(page)
  assert.ok('/v1/events' in statuses)
  assert.deepEqual(
    Object.entries(statuses).filter(([, status]) => status !== '200'),
    [],
  )

  await executeBatch(page)

  // A write is described, but cannot be sent.
  const write = page.locator('.opblock-post', { has: page.locator('[data-path="/v1/operations"]') })
  await write.locator('.opblock-summary-control').click()
  await write.getByText('Request body', { exact: true }).waitFor()
  await write.getByText(/^eyJ.*~$/).waitFor()
  assert.equal(await write.getByRole('button', { name: 'Execute' }).count(), 0)
  await checkFrame(page, 'reference-frame')
})

test("a resolver's home page lists its countries, and its API reference only its operations", async (t) => {
  const [port] = await freePorts(1)
  const data = join(testbed.dir, `resolver-${port}`)
  const resolver = dcannServer('resolver', [
    'resolver',
    '--listen',
    `127.0.0.1:${port}`,
    '--data',
    data,
    '--min-free',
    '32MiB',
    '--follow',
    'all',
  ])
  t.after(() => resolver.remove())
  await resolver.start()
  await until('the root zone', async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).ok)

  const base = await behindProxy(t, `http://127.0.0.1:${port}`)
  const { page } = await offlinePhone(base)
  await page.goto(base)
  assert.deepEqual(await page.getByRole('link', { name: /^X[YZ]$/ }).allInnerTexts(), ['XY', 'XZ'])
  await checkScreen(page, 'home-resolver')

  const [health, lookup] = await pasteCommands(page)
  assert.equal(JSON.parse(health).role, 'resolver')
  assert.equal(JSON.parse(lookup).status, 404)

  await page.getByRole('link', { name: 'API reference' }).click()
  await page.locator('[data-path="/v1/resolve"]').waitFor()
  assert.equal(await page.locator('[data-path="/v1/operations"], [data-path="/checkpoint"]').count(), 0)

  const statuses = await executeEveryGet(page)
  assert.ok('/v1/records/{did}' in statuses)
  assert.deepEqual(
    Object.entries(statuses).filter(([, status]) => status !== '200'),
    [],
  )

  await executeBatch(page)
  await page.getByLabel('Search operations').fill('feed')
  await page.locator('[data-path="/v1/resolve"]').waitFor({ state: 'detached' })
  await page.locator('[data-path="/v1/changes"]').waitFor()

  // The wallet's host contains a resolver too.
  const atWallet = await fetch(hostURL('/docs/'))
  assert.equal(atWallet.status, 404)
})
