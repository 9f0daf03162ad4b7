// Tests how many round trips the wallet needs to open, and a tab that is open during an upgrade of its host.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { newPhone, test, testbed, until } from '../lib/index.mjs'
import { repository } from '../lib/testbed.mjs'
import { msg, serveEarlierModule } from '../lib/texts.mjs'
import { addFolder, requestLink, waitForText } from './steps-grants.mjs'
import { createPassport, press, unlockWallet, visit, waitForScreen } from './steps-passport.mjs'

/**
 * Opens a link, and counts the round trips and requests until the button Yes is shown. It holds all requests until the
 * page is idle, and then releases them together: that is one round. It intercepts through the DevTools protocol, since
 * Playwright's routes would switch the cache off.
 * With `cached`, the wallet's static files pass at once, and count only if they miss the cache.
 */
async function countRounds({ page, cdp }, link, cached) {
  await page.goto('about:blank')
  const heldRequests = []
  let rounds = 0
  let requests = 0
  const inFlight = new Set()
  const release = (requestId) => cdp.send('Fetch.continueRequest', { requestId }).catch(() => {})
  const listeners = Object.entries({
    'Fetch.requestPaused': (paused) => {
      if (cached && paused.request.url.includes('/files/')) {
        release(paused.requestId)
      } else {
        heldRequests.push(paused)
      }
    },
    'Network.loadingFinished': ({ requestId }) => inFlight.delete(requestId),
    'Network.loadingFailed': ({ requestId }) => inFlight.delete(requestId),
  })

  for (const [event, listener] of listeners) cdp.on(event, listener)
  await Promise.all([cdp.send('Network.enable'), cdp.send('Fetch.enable')])
  const navigation = page.goto(`${testbed.wallet.url}/${link}`, { waitUntil: 'commit' })
  const isDecisionShown = () =>
    page.evaluate(() =>
      new Promise((idle) => void requestIdleCallback(idle, { timeout: 5000 })).then(() =>
        Boolean(document.querySelector('.decision')),
      ),
    )
  await until('the first request', () => heldRequests.length)

  for (;;) {
    for (const { requestId, networkId, resourceType } of heldRequests.splice(0)) {
      if (['Document', 'Script', 'Stylesheet'].includes(resourceType)) inFlight.add(networkId)
      requests++
      void release(requestId)
    }

    rounds++
    await navigation
    await until('the answers', () => inFlight.size === 0)
    await until('the next round', async () => heldRequests.length > 0 || (await isDecisionShown()))

    // Wait until the page is idle, and starts no more requests.
    let before
    do {
      before = heldRequests.length
      await pause(300)
      await isDecisionShown()
    } while (heldRequests.length !== before)
    if (await isDecisionShown()) break
  }

  await cdp.send('Fetch.disable')
  for (const [event, listener] of listeners) cdp.off(event, listener)
  const cacheMisses = await page.evaluate(() =>
    performance.getEntries().filter((e) => e.name.includes('/files/') && e.transferSize),
  )
  return { rounds, requests: requests + (cached ? cacheMisses.length : 0) }
}

test("a company's link shows Yes within six rounds, and the next within four rounds and ten requests", async (t) => {
  let first
  let again

  // A busy machine can only add rounds, so one good try of five is enough.
  for (let tries = 0; tries < 5; tries++) {
    const phone = await newPhone()
    first = await countRounds(phone, await requestLink(), false)
    again = await countRounds(phone, await requestLink(), true)
    if (first.rounds <= 6 && again.rounds <= 4) break
  }

  const counts = JSON.stringify({ first, again })
  t.diagnostic(counts)
  assert.ok(first.rounds <= 6 && again.rounds <= 4 && again.requests <= 10, counts)
})

/**
 * Makes a phone run the wallet of an earlier release, from its next page load on.
 * @param {import('../lib/phone.mjs').Phone} phone
 * @param {string} commit
 */
async function useEarlierRelease(phone, commit) {
  const releaseDir = join(testbed.dir, commit)
  const wallet = 'internal/apps/webwallet'
  mkdirSync(releaseDir)

  const archive = execFileSync('git', ['archive', commit, `${wallet}/page`, 'registry/client/js'], {
    cwd: repository,
    maxBuffer: 1 << 26,
  })
  execFileSync('tar', ['-x', '-C', releaseDir], { input: archive })

  // The HTML still comes from the real host, since Chromium does not let a mocked document reach loopback.
  await phone.page.route('**/files/**/main.js', (route) =>
    route.fulfill({ contentType: 'text/javascript', body: "import '/page/main.js'" }),
  )
  await phone.page.route(
    ({ pathname }) => /^\/(page|registry)\/.*\.js$/.test(pathname),
    (route) => {
      const { pathname } = new URL(route.request().url())
      return serveEarlierModule(route, join(releaseDir, pathname.startsWith('/page/') ? wallet : '', pathname))
    },
  )
}

test('what 895a4e1 has stored opens, a tab follows each upgrade to the same place, and Lock locks all tabs', async () => {
  const phone = await newPhone()
  await useEarlierRelease(phone, '895a4e1f')
  await createPassport(phone)
  await addFolder(phone, 'Kept')
  await phone.page.unrouteAll({ behavior: 'wait' })

  await phone.page.goto(`${testbed.wallet.url}/#/history`)
  await phone.page.reload()
  await waitForScreen(phone, msg('welcome.back'))
  phone.requests.length = 0 // those of the earlier release
  await unlockWallet(phone)
  await waitForScreen(phone, msg('history.title'))
  await visit(phone, '#/data', msg('tab.data'))
  await waitForText(phone, 'Kept')

  // Simulate an upgrade: modules answer 404 once, so the tab reloads, locked, at the same route.
  await phone.page.route('**/files/**', (route) => route.fulfill({ status: 404 }), { times: 1 })
  await phone.page.route('**/ui/upgrade.js', (route) => route.fulfill({ status: 404 }), { times: 1 })
  await visit(phone, '#/help', msg('help'))
  await phone.page.getByRole('button', { name: msg('lock') }).waitFor({ state: 'detached' })
  await visit(phone, '#/welcome', msg('welcome.back'))
  await unlockWallet(phone)

  // A second tab has no passkey to unlock with, so it draws the wallet's frame directly to get the button Lock.
  const tab = await phone.context.newPage()
  await tab.goto(`${testbed.wallet.url}/#/help`)
  await tab.getByRole('heading', { name: msg('help') }).waitFor()
  await tab.evaluate(async () => {
    const { drawFrame } = await import(new URL('ui/frame.js', document.scripts[0].src))
    return drawFrame({ access: 'public' }, {})
  })

  await press({ page: tab }, msg('lock'))
  await waitForScreen(phone, msg('welcome.back'))
})
