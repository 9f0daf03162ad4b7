// Tests the wallet behind a provider's proxy that answers in place of the gate (the vault's server), or loses the
// gate's response.
import assert from 'node:assert/strict'
import { readGrant } from '../../../../registry/client/js/index.js'
import { newPhone, test, testbed, until } from '../lib/index.mjs'
import { msg, msgLike, rowButton } from '../lib/texts.mjs'
import {
  addFolder,
  chooseFiles,
  downloadWith,
  openAsGrantee,
  requestLink,
  revoke,
  waitForRedirect,
  waitForText,
} from './steps-grants.mjs'
import { chooseVault, damage, grantOne, setUpWithTerminal } from './steps-move.mjs'
import {
  answerDialog,
  createPassport,
  press,
  unlockWallet,
  visit,
  waitForError,
  waitForScreen,
} from './steps-passport.mjs'

/** Returns a route handler that answers with the proxy's own page. */
const proxyPage = (status) => (route) =>
  route.fulfill({
    status,
    contentType: 'text/html',
    body: 'Maintenance',
    headers: { 'access-control-allow-origin': '*' },
  })

/** A route handler that passes the request on, and answers 504. */
async function loseResponse(route) {
  await route.fetch()
  await proxyPage(504)(route)
}

const waitForRevocation = (name) =>
  until('the end of the grant', () =>
    openAsGrantee(name).then(
      () => false,
      ({ reason }) => reason === 'revoked',
    ),
  )

async function reopen(phone) {
  await phone.page.unrouteAll({ behavior: 'wait' })
  await phone.page.goto('about:blank')
  await phone.open()
  await unlockWallet(phone)
  await waitForScreen(phone, msg('tab.data'))
}

/**
 * Approves a request, while the route handler `fault` intercepts the deposit of the grant. It returns the name of the
 * grant, and the request.
 */
async function approveWithFault(phone, fault, changes) {
  await visit(phone, await requestLink(changes), msg('request.title', { company: 'Corner Shop' }))
  await phone.page.route('**/dcann/grants', fault, { times: 1 })
  const [deposit] = await Promise.all([phone.page.waitForRequest('**/dcann/grants'), press(phone, msg('request.yes'))])
  await waitForError(phone, msg('error.gate.unreachable'))

  const init = { method: 'POST', headers: deposit.headers(), body: deposit.postData() }
  return { name: (await readGrant(init.body)).name, init }
}

test('her no and her revocation hold, whatever the proxy does', async () => {
  const phone = await newPhone()
  await createPassport(phone, { vault: 'Vault One' })
  await addFolder(phone, 'Purchases')

  // The gate stores the grant, and is unreachable when the holder then declines.
  const storedGrant = await approveWithFault(phone, loseResponse)
  await phone.page.route(`${testbed.vault.url}/**`, proxyPage(404))
  await press(phone, msg('request.no'))
  await waitForError(phone, msgLike('error.request.unsettled'))
  await openAsGrantee(storedGrant.name)
  await reopen(phone)
  await waitForRevocation(storedGrant.name)

  // The proxy delivers the grant only after the holder has declined.
  const delayedGrant = await approveWithFault(phone, proxyPage(504))
  await press(phone, msg('request.no'))
  assert.equal((await waitForRedirect(phone)).get('error'), 'access_denied')

  await fetch(`${testbed.vault.url}/dcann/grants`, delayedGrant.init)
  await assert.rejects(openAsGrantee(delayedGrant.name), { reason: 'revoked' })
  await reopen(phone)

  // A reload locks the wallet before the holder cancels a sign-in.
  const signInGrant = await approveWithFault(phone, loseResponse, { links: [{ type: 'urn:dcann:signin' }] })
  await phone.page.reload()
  await press(phone, msg('cancel'))
  assert.equal((await waitForRedirect(phone)).get('error'), 'access_denied')
  await assert.rejects(openAsGrantee(signInGrant.name), { reason: 'revoked' })

  // A renewal and then a revocation both fail at the proxy. The next opening revokes both grants.
  await reopen(phone)
  const name = await grantOne(phone)
  await visit(phone, `#/permissions/${name}`, 'Corner Shop')
  await phone.page.route('**/dcann/grants', proxyPage(504), { times: 1 })
  await press(phone, msg('grant.renew'))

  const [renewal] = await Promise.all([
    phone.page.waitForRequest('**/dcann/grants'),
    answerDialog(phone, msg('grant.renew')),
  ])
  await waitForError(phone, msg('error.gate.unreachable'))
  await phone.page.route('**/dcann/grants/*', proxyPage(404))
  await revoke(phone)
  await answerDialog(phone, msg('cancel'))
  await waitForError(phone, msg('error.grant.silent'))
  await visit(phone, '#/permissions', msg('tab.permissions'))
  await waitForText(phone, msgLike('grant.unconfirmed', { vaults: 'Vault One' }))
  await reopen(phone)
  await waitForRevocation(name)
  await waitForRevocation((await readGrant(renewal.postData())).name) // so it cannot come alive if it arrives late
})

test('no file is lost to a page, a repeat, a move or the closing of her passport', async () => {
  const phone = await newPhone()
  const { terminal, put, files } = await setUpWithTerminal(phone, 'proxy')

  // The proxy's own page with status 200 does not count as a stored file.
  await phone.page.route('**/s/*/nowhere.txt', proxyPage(200))
  await chooseFiles(phone, ['nowhere.txt', 'text'])
  await waitForError(phone, msg('error.gate.unreachable'))

  // The holder restores the good version of a file, and the response is lost. Neither a second press nor a reloaded
  // list may bring the bad version back.
  await put('a.txt', 'good')
  for (const atOnce of [true, false]) {
    await put('a.txt', 'rubbish')
    await visit(phone, '#/data', msg('tab.data'))
    await visit(phone, '#/deleted', msg('deleted.title'))
    await phone.page.route('**/dcann/deleted/*', loseResponse, { times: 1 })

    const newest = phone.page.getByRole('button', { name: rowButton('deleted.back', 'a.txt') }).first()
    await newest.click()
    await answerDialog(phone, msg('deleted.replace.yes'))
    await waitForError(phone, msg('error.gate.unreachable'))
    if (atOnce) {
      await newest.click()
    } else {
      await visit(phone, '#/data', msg('tab.data'))
      await visit(phone, '#/deleted', msg('deleted.title'))
    }

    await phone.page.getByText(atOnce ? msg('deleted.done', { name: 'a.txt' }) : msgLike('deleted.cameBack')).waitFor()
    assert.deepEqual(await files(), { 'a.txt': 'good' })
  }

  // During a move, the holder changes and deletes b.txt. Since c.txt is damaged, the move keeps the copy of b.txt,
  // which must have the last content.
  await put('b.txt', 'copied')
  await put('c.txt', 'damaged before the move')
  damage('vault', 'damaged before the move')
  await chooseVault(phone, 'Vault Two')
  await phone.page.route(
    `${testbed.vault2.url}/s/*/b.txt`,
    async (route) => {
      await put('b.txt', 'her last')
      await terminal('vault rm purchases/b.txt')
      await route.continue()
    },
    { times: 1 },
  )

  await press(phone, msg('moveVault.go'))
  await answerDialog(phone, msg('moveVault.agree.yes'))
  await waitForText(phone, msgLike('moveVault.found.spared'))
  assert.deepEqual(await files(), { 'a.txt': 'good', 'b.txt': 'her last' })

  async function download() {
    await visit(phone, '#/safety', msg('tab.safety'))
    await downloadWith(phone, msg('data.download'))
  }

  async function closePassport() {
    await visit(phone, '#/leave', msg('leave.title'))
    await press(phone, msg('leave.close'))
    await answerDialog(phone, msg('leave.close'))
  }

  // Another device adds a file after the download. Closing the passport warns of that, and blocks writes meanwhile.
  await download()
  await put('after.txt', 'after the copy')
  await closePassport()
  await phone.page
    .getByRole('dialog')
    .getByText(msg('leave.changed.body', { folders: 'Purchases' }))
    .waitFor()
  await assert.rejects(put('frozen.txt', 'refused'))

  // The tab dies at that warning. A browser without the stored progress can still call the closing off.
  await phone.page.evaluate(() =>
    localStorage.removeItem(Object.keys(localStorage).find((key) => key.endsWith('/steps'))),
  )
  await reopen(phone)
  await waitForText(phone, msg('unfinished.leave'))
  await visit(phone, '#/leave', msg('leave.title'))
  await press(phone, msg('leave.stay'))
  await phone.page.getByText(msg('leave.begun')).waitFor({ state: 'detached' })
  await put('thawed.txt', 'stored')

  // The proxy's own page does not count as a confirmed deletion.
  await download()
  await phone.page.route((url) => url.pathname.includes('/dcann/places/') && url.search !== '', proxyPage(200), {
    times: 1,
  })
  await closePassport()
  await phone.page
    .getByRole('dialog')
    .getByText(msg('error.vault.undeleted', { vault: 'Vault Two' }))
    .waitFor()
  await answerDialog(phone, msg('leave.later'))
  await waitForText(phone, msg('leave.begun'))
  await press(phone, msg('leave.close'))
  await answerDialog(phone, msg('leave.close'))
  await waitForScreen(phone, msg('leave.closed'))
})

test('a vault without a gate is named as a possible cause', async () => {
  const phone = await newPhone()
  await createPassport(phone, { vault: 'Vault One' })
  await addFolder(phone, 'Purchases')

  // Without CORS headers, the browser shows a plain web server's answer to the page as a failed request.
  const withoutCORS = (route) => route.abort()
  const cases = [
    { server: proxyPage(404), mayHaveNoGate: true },
    { server: withoutCORS, mayHaveNoGate: true },
    { server: proxyPage(502), mayHaveNoGate: false },
  ]

  for (const { server, mayHaveNoGate } of cases) {
    await phone.page.unrouteAll({ behavior: 'wait' })
    await phone.page.route(`${testbed.vault.url}/**`, server)
    await phone.page.goto('about:blank')
    await phone.open('#/data/purchases')
    await unlockWallet(phone)
    await waitForError(phone, msg('error.gate.unreachable'))
    assert.equal(
      await phone.page
        .getByRole('alert')
        .filter({ hasText: msg('error.gate.not-discovered') })
        .count(),
      mayHaveNoGate ? 1 : 0,
    )
  }
})
