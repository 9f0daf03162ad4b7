// Tests moving folders to another vault: across devices, under faults, and with other kinds of vaults. A move copies
// the files, points the passport to the new vault (the "swap"), and deletes the old folder. A gate is a vault's server.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readdirSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { fetchJSON } from '../lib/http.mjs'
import { checkScreen, newPhone, test, testbed, until } from '../lib/index.mjs'
import { freePorts } from '../lib/testbed.mjs'
import { msg, msgLike, rowButton } from '../lib/texts.mjs'
import { openAsGrantee, waitForText } from './steps-grants.mjs'
import { asOtherDevice, chooseVault, damage, grantOne, setUpWithTerminal, withOtherGate } from './steps-move.mjs'
import { answerDialog, press, unlockWallet, visit, waitForError, waitForScreen } from './steps-passport.mjs'

/** The holder's token at a vault, as the page has used it last. */
const tokenAt = (phone, vault) =>
  phone.requests
    .findLast((r) => r.url().startsWith(`${vault.url}/dcann/holder`) && r.method() === 'GET')
    .headerValue('authorization')

/** Lists the holder's places (folders) at a vault. */
async function placesAt(phone, vault) {
  const authorization = await tokenAt(phone, vault)
  const { places } = await fetchJSON(`${vault.url}/dcann/holder`, { headers: { authorization } })
  return places
}

/**
 * Begins an upload as another device would, and returns a function that ends it and gives its status. A gate gives up
 * on an upload that is silent for a minute, so begin it as late as possible.
 */
async function slowUpload(phone, vault, name) {
  const { path } = (await placesAt(phone, vault)).find(({ id }) => id === 'purchases')
  const headers = { authorization: await tokenAt(phone, vault), 'content-length': 4, expect: '100-continue' }
  const upload = request(`${vault.url}/${path}/${name}`, { method: 'PUT', headers })
  await once(upload, 'continue') // the gate has begun to read
  const answered = once(upload, 'response') // the gate may answer before the end
  upload.write('sl')

  return async () => {
    upload.end('ow')
    const [response] = await answered
    response.resume()
    return response.statusCode
  }
}

test('each of her devices finds, cancels and finishes a move of the other, and a damaged file is never given up', async () => {
  const phone = await newPhone()
  const { terminal, put, files } = await setUpWithTerminal(phone, 'moves')
  await put('a.txt', 'first')
  await put('b.txt', 'an old version')
  await put('b.txt', 'content to damage')

  const grant = await grantOne(phone)
  async function beginFailingMove() {
    await chooseVault(phone, 'Vault Two')
    await phone.page.route(`${testbed.vault2.url}/s/*/b.txt`, (route) => route.abort(), { times: 1 })
    await press(phone, msg('moveVault.go'))
    await waitForError(phone, msg('error.gate.unreachable'))
  }

  // Another browser finds an interrupted move, and cancels it.
  await beginFailingMove()
  await asOtherDevice(phone)
  await waitForText(phone, msg('unfinished.move-vault'))
  await visit(phone, '#/move-vault', msg('moveVault.resume.title'))
  await press(phone, msg('moveVault.abandon'))
  await answerDialog(phone, msg('moveVault.abandon'))
  await waitForScreen(phone, msg('moveVault.cancelled', { from: 'Vault One' }))
  assert.deepEqual((await placesAt(phone, testbed.vault2)) ?? [], [])
  assert.equal((await placesAt(phone, testbed.vault))[0].to, undefined)

  // The command line finishes a move that the browser has begun.
  await beginFailingMove()
  assert.match(await terminal('strand move --list'), /purchases.*copying/)
  await terminal(`strand move purchases --to ${testbed.vault2.id} --yes`)
  await visit(phone, '#/safety', msg('tab.safety'))
  await phone.page.getByText(msg('unfinished.move-vault')).getByRole('link').click()
  await waitForScreen(phone, msg('moveVault.done', { to: 'Vault Two' }))
  await visit(phone, '#/data', msg('tab.data'))
  assert.equal(await phone.page.getByText(msg('unfinished.move-vault')).count(), 0)
  await visit(phone, '#/move-vault', msg('moveVault.title'))
  await assert.rejects(openAsGrantee(grant), { reason: 'replaced' })

  // A device that has never known the old vault finds its deleted files and its receipts.
  await asOtherDevice(phone)
  await visit(phone, '#/looked', msg('tab.looked'))
  await waitForText(phone, msg('looked.checked', { count: 3 }))
  await visit(phone, '#/deleted', msg('deleted.title'))
  await press(phone, rowButton('deleted.back', 'b.txt'))
  await answerDialog(phone, msg('deleted.replace.yes'))
  await phone.page.getByText(msg('deleted.done', { name: 'b.txt' })).waitFor()
  assert.deepEqual(await files(), { 'a.txt': 'first', 'b.txt': 'an old version' })

  // The command line stops after the swap, since a file is damaged.
  await put('0.txt', 'damaged at the second vault')
  const modificationTimes = async () =>
    JSON.parse(await terminal('vault ls purchases -o json')).map((file) => file.modified)
  const before = await modificationTimes()
  await put('c.txt', 'deleted after the swap')

  const repair = damage('vault2', 'damaged at the second vault')
  await assert.rejects(terminal(`strand move purchases --to ${testbed.vault.id} --yes`), { stderr: /damaged/ })
  await visit(phone, '#/move-vault', msg('moveVault.resume.title'))
  await press(phone, msg('moveVault.goOn'))
  await phone.page
    .getByRole('dialog')
    .getByText(msgLike('moveVault.agree.damaged', { names: '0.txt' }))
    .waitFor()
  await checkScreen(phone.page, 'move-damaged')
  await answerDialog(phone, msg('moveVault.agree.no'))
  await waitForText(phone, msgLike('moveVault.stays.damaged', { names: '0.txt' }))

  // With the file repaired, the move can finish. It asks before it copies a file that was deleted since the swap.
  repair()
  await terminal('vault rm purchases/c.txt')
  await phone.page.route(`${testbed.vault.url}/dcann/deleted*`, async (route) => {
    // The new vault no longer lists c.txt as deleted, as if four days had passed.
    const response = await route.fetch()
    await route.fulfill({ response, body: (await response.text()).replaceAll('c.txt', 'forgotten') })
  })

  await visit(phone, '#/data', msg('tab.data'))
  await visit(phone, '#/move-vault', msg('moveVault.resume.title'))
  await press(phone, msg('moveVault.goOn'))
  await phone.page
    .getByRole('dialog')
    .getByText(msg('moveVault.offer.late', { names: 'c.txt' }))
    .waitFor()
  await checkScreen(phone.page, 'move-late')
  await phone.page.getByLabel(msg('moveVault.offer.drop')).check()
  await answerDialog(phone, msg('continue'))
  await waitForText(phone, msgLike('moveVault.done.body', { from: 'Vault Two' }))
  assert.deepEqual(await files(), {
    '0.txt': 'damaged at the second vault',
    'a.txt': 'first',
    'b.txt': 'an old version',
  })
  assert.deepEqual(await modificationTimes(), before)
  assert.deepEqual((await placesAt(phone, testbed.vault2)) ?? [], [])
})

test('after a theft she is offered the files of an undone move, and takes her folder back to a time', async () => {
  const phone = await newPhone()
  const { id, terminal, put, files } = await setUpWithTerminal(phone, 'thief')
  await put('a.txt', 'hers')
  await put('b.txt', 'hers too')

  const before = Math.ceil(Date.now() / 1000) * 1000
  await until('the next second', () => Date.now() > before + 1000)

  // A thief overwrites and deletes files, and moves the folder. The recovery sheet undoes the move.
  await put('a.txt', 'his first')
  await put('a.txt', 'his second')
  await terminal('vault rm purchases/b.txt')
  await terminal(`strand move purchases --to ${testbed.vault2.id} --yes`)
  await put('late.txt', 'only at the second vault')

  const { head } = await fetchJSON(`${testbed.xz.url}/v1/records/${id}`)
  await terminal(`wallet recover --keep-keys --yes --undo ${head} thief.txt`)

  // The recovery has brought the folder back. The holder is offered the file that only the second vault has.
  await asOtherDevice(phone)
  await visit(phone, '#/move-vault', msg('moveVault.resume.undone'))
  await checkScreen(phone.page, 'move-undone')
  await press(phone, msg('moveVault.fetch'))
  await phone.page
    .getByRole('dialog')
    .getByText(msg('moveVault.offer.body', { names: 'late.txt' }))
    .waitFor()
  await checkScreen(phone.page, 'move-offer')
  await answerDialog(phone, msg('continue'))
  await waitForScreen(phone, msg('moveVault.cancelled', { from: 'Vault One' }))
  assert.deepEqual((await placesAt(phone, testbed.vault2)) ?? [], [])

  // She restores the files to their state before the theft.
  await visit(phone, '#/deleted', msg('deleted.title'))
  await phone.page.getByText(msg('deleted.at')).click()
  await phone.page
    .getByLabel(msg('deleted.at.time'))
    .fill(new Date(before).toISOString().slice(0, 19).replace(/:00$/, ''))
  await checkScreen(phone.page, 'deleted-at')
  await press(phone, msg('deleted.at.look'))
  await phone.page
    .getByRole('dialog')
    .getByText(msg('deleted.at.newer', { names: 'late.txt' }))
    .waitFor()
  await answerDialog(phone, msg('deleted.back'))
  await phone.page.getByText(msg('deleted.at.done', { count: 2 })).waitFor()
  assert.deepEqual(await files(), { 'a.txt': 'hers', 'b.txt': 'hers too', 'late.txt': 'only at the second vault' })
})

test('a slow upload is refused, Retry-After is waited for, and an upstream is read back, and deleted on her word', async (t) => {
  // Vault Two keeps its files on a WebDAV server, its "upstream".
  const [port] = await freePorts(1)
  const root = join(testbed.dir, 'dav')
  mkdirSync(root)

  const dav = spawn('rclone', ['serve', 'webdav', '--config', '', '--addr', `127.0.0.1:${port}`, root], {
    stdio: 'ignore',
  })
  t.after(() => dav.kill())
  await once(dav, 'spawn')
  await until('rclone', () => fetch(`http://127.0.0.1:${port}/`))
  await withOtherGate(t, 'before-dav', (command) => [...command, '--upstream', `http://127.0.0.1:${port}/`])

  const phone = await newPhone()
  const { put, files } = await setUpWithTerminal(phone, 'upstream')
  await put('a.txt', 'first')
  await put('b.txt', 'second')

  // An upload to the old vault begins just before its folder is frozen, ends just before the swap, and must be refused.
  await chooseVault(phone, 'Vault Two')
  let endUpload
  await phone.page.route(`${testbed.vault.url}/dcann/places/purchases`, async (route) => {
    const freezes = route.request().postDataJSON()?.freeze
    if (freezes) endUpload ??= await slowUpload(phone, testbed.vault, 'slow.txt')
    await route.continue()
  })

  let uploadStatus
  await phone.page.route(
    `${testbed.xz.url}/v1/operations*`,
    async (route) => {
      uploadStatus = await endUpload()
      await route.continue()
    },
    { times: 1 },
  )

  // The copy of a.txt is told to retry. The copy of b.txt is confirmed, but never stored.
  const headers = {
    'retry-after': '1',
    'access-control-allow-origin': '*',
    'access-control-expose-headers': '*',
    'dcann-gate': '1',
  }
  await phone.page.route(`${testbed.vault2.url}/s/*/a.txt`, (route) => route.fulfill({ status: 429, headers }), {
    times: 1,
  })
  await phone.page.route(`${testbed.vault2.url}/s/*/b.txt`, (route) => route.fulfill({ status: 201, headers }), {
    times: 1,
  })
  await press(phone, msg('moveVault.go'))
  await waitForScreen(phone, msg('moveVault.done', { to: 'Vault Two' }))
  assert.equal(uploadStatus, 409)
  assert.ok(
    phone.requests.some(
      (r) => r.method() === 'GET' && r.url().startsWith(testbed.vault2.url) && r.url().endsWith('/a.txt'),
    ),
  )
  assert.deepEqual(await files(), { 'a.txt': 'first', 'b.txt': 'second' })

  // With an upstream, a deletion is final, so the wallet asks first.
  await visit(phone, '#/deleted', msg('deleted.title'))
  await waitForText(phone, msg('deleted.final', { vault: 'Vault Two' }))

  // A file whose preview fails can still be deleted.
  await phone.page.route(`${testbed.vault2.url}/s/*/b.txt`, (route) => route.abort(), { times: 1 })
  await visit(phone, '#/data/purchases/file/b.txt', 'b.txt')
  await waitForText(phone, msg('error.gate.unreachable'))
  await press(phone, msg('file.delete'))
  await phone.page.getByRole('dialog').getByText(msgLike('deleted.final')).waitFor()
  await answerDialog(phone, msg('file.delete'))
  await waitForScreen(phone, msg('shapes.purchase'))

  // The move back cannot read one listed file, and leaves exactly that one at the upstream.
  await put('c.txt', 'third')
  await phone.page.route(`${testbed.vault2.url}/s/*/c.txt`, (route) =>
    route.continue({ url: `${route.request().url()}.absent` }),
  )
  await chooseVault(phone, 'Vault One')
  await waitForText(phone, msg('moveVault.final', { from: 'Vault Two' }))
  await press(phone, msg('moveVault.go'))
  await phone.page
    .getByRole('dialog')
    .getByText(msgLike('moveVault.agree.damaged', { names: 'c.txt' }))
    .waitFor()
  assert.equal((await placesAt(phone, testbed.vault2)).length, 1)

  await answerDialog(phone, msg('moveVault.agree.yes'))
  await waitForText(phone, msgLike('moveVault.found.left'))
  assert.deepEqual(await files(), { 'a.txt': 'first' })
  const left = readdirSync(root, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  assert.deepEqual(
    left.map((entry) => entry.name),
    ['c.txt'],
  )
})

test('a move does not begin while it would revoke a permission that is only paused', async () => {
  const phone = await newPhone()
  await setUpWithTerminal(phone, 'paused')
  await grantOne(phone)

  // The vault reports the grant as it does after a restore.
  await phone.page.route(`${testbed.vault.url}/dcann/holder?*`, async (route) => {
    const response = await route.fetch()
    const holder = await response.json()
    for (const grant of holder.grants) grant.status = 'paused'
    await route.fulfill({ response, json: holder })
  })
  await visit(phone, '#/move-vault', msg('moveVault.title'))
  await phone.page.getByLabel('Vault Two').check()
  await press(phone, msg('continue'))
  await waitForError(phone, msg('error.move.paused', { company: 'Corner Shop' }))

  await phone.page.unrouteAll({ behavior: 'wait' })
  await chooseVault(phone, 'Vault Two')
  await waitForText(phone, msg('moveVault.keep'))
})

test('a gate without moves is refused, and a move that an earlier wallet has left is finished', async () => {
  const phone = await newPhone()
  let hidden = ['moves']
  await phone.page.route(`${testbed.vault2.url}/.well-known/*`, async (route) => {
    const response = await route.fetch()
    const metadata = await response.json()
    const features = metadata.dcann_features.filter((feature) => !hidden.includes(feature))
    await route.fulfill({ response, json: { ...metadata, dcann_features: features } })
  })

  const { id, put, files } = await setUpWithTerminal(phone, 'earlier')
  await put('a.txt', 'first')
  await put('b.txt', 'second')

  const grant = await grantOne(phone)

  await chooseVault(phone, 'Vault Two')
  await press(phone, msg('moveVault.go'))
  await waitForError(phone, msg('error.move.unsupported'))

  hidden = []
  await phone.page.reload()
  await unlockWallet(phone)
  await chooseVault(phone, 'Vault Two')
  await phone.page.route(`${testbed.vault2.url}/dcann/grants`, (route) => route.abort(), { times: 1 })
  await press(phone, msg('moveVault.go'))
  await waitForError(phone, msg('error.gate.unreachable'))

  // Rewrite the stored progress in an earlier wallet's format. The holder then changes a copied file, and goes on.
  const sha256 = (data) => createHash('sha256').update(data).digest()
  const copied = [
    ['a.txt', 'first'],
    ['b.txt', 'second'],
  ].map(([name, text]) => [name, { etag: '"1"', digest: sha256(sha256(text)).toString('hex').slice(0, 32) }])
  await phone.page.evaluate(
    ([id, copied]) => {
      const { from, to, strands, keep } = JSON.parse(localStorage[`${id}/steps`]).value['move-vault']
      localStorage[`${id}/steps`] = JSON.stringify({
        v: 1,
        value: { 'move-vault': { from, to, strands, keep, invitation: '' } },
      })
      localStorage[`${id}/copied/purchases`] = JSON.stringify({ v: 1, value: copied })
    },
    [id, copied],
  )

  await put('a.txt', 'changed after the swap')
  await phone.page.reload()
  await unlockWallet(phone)
  await press(phone, msg('moveVault.goOn'))
  await waitForText(phone, msgLike('moveVault.done.body', { from: 'Vault One' }))
  await assert.rejects(openAsGrantee(grant), { reason: 'replaced' })
  assert.deepEqual(await files(), { 'a.txt': 'changed after the swap', 'b.txt': 'second' })
})
