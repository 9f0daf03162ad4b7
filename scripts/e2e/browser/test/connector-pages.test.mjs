// Tests the pages that a connector shows before the wallet, and after an error.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { startConnector } from '../lib/connector.mjs'
import { checkScreen, newPhone, test } from '../lib/index.mjs'
import { freePorts } from '../lib/testbed.mjs'

test("the connector's page names the company, and Cancel returns to the application", async (t) => {
  const [port] = await freePorts(1)
  const application = createServer((request, response) => response.end('The application'))
  await once(application.listen(port, '127.0.0.1'), 'listening')
  t.after(() => application.close().closeAllConnections())

  const name = 'Tea <img src=x onerror=alert(1)> \u05ea\u05d4'
  const callback = `http://localhost:${port}/callback`
  const connector = await startConnector(name, {
    scopes: ['email'],
    applications: [{ id: 'web', redirectURIs: [callback] }],
  })
  t.after(() => connector.stop())

  const { page } = await newPhone()
  const signIn = (redirectURI) => {
    const query = new URLSearchParams({
      client_id: 'web',
      redirect_uri: redirectURI,
      response_type: 'code',
      scope: 'openid',
      state: 's1',
      code_challenge: 'c'.repeat(43),
      code_challenge_method: 'S256',
    })
    return page.goto(`${connector.issuer}/authorize?${query}`)
  }

  await signIn(callback)
  assert.equal(await page.locator('bdi').innerText(), name)
  assert.equal(await page.locator('img').count(), 0)
  await checkScreen(page, 'connector-sign-in')

  await page.getByRole('button', { name: 'Cancel' }).click()
  await page.waitForURL(`${callback}?*`)
  const { searchParams } = new URL(page.url())
  assert.equal(searchParams.get('error'), 'access_denied')
  assert.equal(searchParams.get('state'), 's1')

  // The connector has the company's whole domain, so its error pages have no home page to link to.
  await signIn(`http://localhost:${port}/unlisted`)
  assert.equal(await page.getByRole('link').count(), 0)
  await checkScreen(page, 'connector-misconfigured')

  await page.goto(`${connector.issuer}/answer?state=unknown`)
  assert.equal(await page.getByRole('link').count(), 0)
  await checkScreen(page, 'connector-expired')
})
