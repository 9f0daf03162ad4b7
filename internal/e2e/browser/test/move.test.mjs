// Tests moving folders to another vault: across devices, under faults, and with other kinds of vaults. A move copies
// the files, points the passport to the new vault (the "swap"), and deletes the old folder. A gate is a vault's server.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { fetchJSON } from '../lib/http.mjs'
import { checkScreen, newPhone, test, testbed, until } from '../lib/index.mjs'
import { freePorts } from '../lib/testbed.mjs'
import { openAsGrantee, waitForText } from './steps-grants.mjs'
import { asOtherDevice, chooseVault, damage, grantOne, setUpWithTerminal } from './steps-move.mjs'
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

/** Begins an upload as another device would, and returns a function that ends it and gives its status. */
async function slowUpload(phone, vault, name) {
  const { path } = (await placesAt(phone, vault)).find(({ id }) => id === 'purchases')
  const headers = { authorization: await tokenAt(phone, vault), 'content-length': 4, expect: '100-continue' }
  const upload = request(`${vault.url}/${path}/${name}`, { method: 'PUT', headers })
  await once(upload, 'continue') // the gate has begun to read
  upload.write('sl')

  return async () => {
    upload.end('ow')
    const [response] = await once(upload, 'response')
    response.resume()
    return response.statusCode
  }
}

/** Runs a journey while Vault Two has a new directory and these changes to its command. */
async function withOtherGate(t, name, change) {
  const { vault2 } = testbed
  const usualCommand = vault2.command
  await vault2.stop()
  vault2.command = change(usualCommand.with(usualCommand.indexOf('--data') + 1, join(testbed.dir, name)))
  t.after(async () => {
    await vault2.stop()
    vault2.command = usualCommand
  })
  await vault2.start()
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
    await press(phone, 'Move now')
    await waitForError(phone, 'The vault does not answer')
  }

  // Another browser finds an interrupted move, and cancels it.
  await beginFailingMove()
  await asOtherDevice(phone)
  await waitForText(phone, 'Your move to another vault is not finished')
  await visit(phone, '#/move-vault', 'Your move is not finished')
  await press(phone, 'Give up')
  await answerDialog(phone, 'Give up')
  await waitForScreen(phone, 'Your folders stay at Vault One')
  assert.deepEqual((await placesAt(phone, testbed.vault2)) ?? [], [])
  assert.equal((await placesAt(phone, testbed.vault))[0].to, undefined)

  // The command line finishes a move that the browser has begun.
  await beginFailingMove()
  assert.match(await terminal('strand move --list'), /purchases.*copying/)
  await terminal(`strand move purchases --to ${testbed.vault2.id} --yes`)
  await visit(phone, '#/data', 'My data')
  await visit(phone, '#/move-vault', 'Move to another vault')
  await assert.rejects(openAsGrantee(grant), { reason: 'replaced' })

  // A device that has never known the old vault finds its deleted files and its receipts.
  await asOtherDevice(phone)
  await visit(phone, '#/looked', 'Who looked')
  await waitForText(phone, 'order of all 3 receipts')
  await visit(phone, '#/deleted', 'Recently deleted')
  await press(phone, 'Bring back: b.txt')
  await phone.page.getByText('“b.txt” is back').waitFor()
  assert.deepEqual(await files(), { 'a.txt': 'first', 'b.txt': 'an old version' })

  // The command line stops after the swap, since a file is damaged.
  await put('0.txt', 'damaged at the second vault')
  const modificationTimes = async () =>
    JSON.parse(await terminal('vault ls purchases -o json')).map((file) => file.modified)
  const before = await modificationTimes()
  await put('c.txt', 'deleted after the swap')

  const repair = damage('vault2', 'damaged at the second vault')
  await assert.rejects(terminal(`strand move purchases --to ${testbed.vault.id} --yes`), { stderr: /damaged/ })
  await visit(phone, '#/move-vault', 'Your move is not finished')
  await press(phone, 'Finish the move')
  await phone.page.getByRole('dialog').getByText('could not be copied: 0.txt').waitFor()
  await checkScreen(phone.page, 'move-damaged')
  await answerDialog(phone, 'Keep it for now')
  await waitForText(phone, 'without these damaged files: 0.txt')

  // With the file repaired, the move can finish. It asks before it copies a file that was deleted since the swap.
  repair()
  await terminal('vault rm purchases/c.txt')
  await phone.page.route(`${testbed.vault.url}/dcann/deleted*`, async (route) => {
    // The new vault no longer lists c.txt as deleted, as if four days had passed.
    const response = await route.fetch()
    await route.fulfill({ response, body: (await response.text()).replaceAll('c.txt', 'forgotten') })
  })

  await visit(phone, '#/data', 'My data')
  await visit(phone, '#/move-vault', 'Your move is not finished')
  await press(phone, 'Finish the move')
  await phone.page.getByRole('dialog').getByText('deleted them since you moved: c.txt').waitFor()
  await checkScreen(phone.page, 'move-late')
  await phone.page.getByLabel('Do not copy them').check()
  await answerDialog(phone, 'Continue')
  await waitForText(phone, 'and deleted at Vault Two')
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

  // The holder gets the folder back, and is offered the file that only the second vault has.
  await asOtherDevice(phone)
  await visit(phone, '#/deleted', 'Recently deleted')
  await press(phone, 'Bring back: Purchases')
  await phone.page.getByText('“Purchases” is back').waitFor()
  await visit(phone, '#/move-vault', 'Your move was undone')
  await checkScreen(phone.page, 'move-undone')
  await press(phone, 'Compare and clear up')
  await phone.page.getByRole('dialog').getByText('other content: late.txt').waitFor()
  await checkScreen(phone.page, 'move-offer')
  await answerDialog(phone, 'Continue')
  await waitForScreen(phone, 'Your folders stay at Vault One')
  assert.deepEqual((await placesAt(phone, testbed.vault2)) ?? [], [])

  // She restores the files to their state before the theft.
  await visit(phone, '#/deleted', 'Recently deleted')
  await phone.page.getByText('Take a folder back to a time').click()
  await phone.page.getByLabel('Date and time').fill(new Date(before).toISOString().slice(0, 19).replace(/:00$/, ''))
  await checkScreen(phone.page, 'deleted-at')
  await press(phone, 'Show what changes')
  await phone.page.getByRole('dialog').getByText('so check them: late.txt').waitFor()
  await answerDialog(phone, 'Bring back')
  await phone.page.getByText('2 files are back').waitFor()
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

  // An upload to the old vault ends just before the swap, and must be refused.
  await chooseVault(phone, 'Vault Two')
  const endUpload = await slowUpload(phone, testbed.vault, 'slow.txt')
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
  await press(phone, 'Move now')
  await waitForScreen(phone, 'You have moved to Vault Two')
  assert.equal(uploadStatus, 409)
  assert.ok(
    phone.requests.some(
      (r) => r.method() === 'GET' && r.url().startsWith(testbed.vault2.url) && r.url().endsWith('/a.txt'),
    ),
  )
  assert.deepEqual(await files(), { 'a.txt': 'first', 'b.txt': 'second' })

  // With an upstream, a deletion is final, so the wallet asks first.
  await visit(phone, '#/deleted', 'Recently deleted')
  await waitForText(phone, 'Vault Two keeps no deleted files')
  await visit(phone, '#/data/purchases/file/b.txt', 'b.txt')
  await press(phone, 'Delete file')
  await phone.page.getByRole('dialog').getByText('cannot be brought back').waitFor()
  await answerDialog(phone, 'Delete file')
  await waitForScreen(phone, 'Purchases')

  await chooseVault(phone, 'Vault One')
  await waitForText(phone, 'Vault Two keeps no deleted files')
  await press(phone, 'Move now')
  await phone.page.getByRole('dialog').getByText('this cannot be undone').waitFor()
  assert.equal((await placesAt(phone, testbed.vault2)).length, 1)

  await answerDialog(phone, 'Delete it')
  await waitForText(phone, 'and deleted at Vault Two')
  assert.deepEqual(await files(), { 'a.txt': 'first' })
})

// JOURNEY_EARLIER_GATE names the dcann binary of a release whose gate announces no features. Without it, the present
// gate's features are hidden from the page.
test('she moves to and from an earlier gate, and finishes a move that an earlier wallet has left', async (t) => {
  const phone = await newPhone()
  const earlierBinary = process.env.JOURNEY_EARLIER_GATE
  if (earlierBinary) {
    await withOtherGate(t, 'earlier', (command) => command.with(0, earlierBinary))
  } else {
    await phone.page.route(`${testbed.vault2.url}/.well-known/*`, async (route) => {
      const response = await route.fetch()
      await route.fulfill({ response, json: { ...(await response.json()), dcann_features: undefined } })
    })
  }

  const { id, put, files } = await setUpWithTerminal(phone, 'earlier')
  await put('a.txt', 'first')
  await put('b.txt', 'second')

  const grant = await grantOne(phone)
  await grantOne(phone, { detail: { shapes: ['purchase'] } })

  await chooseVault(phone, 'Vault Two')
  await waitForText(phone, 'Vault Two runs older software')
  await waitForText(phone, 'Vault Two cannot limit a permission to some records')
  await checkScreen(phone.page, 'move-earlier')
  await phone.page.route(`${testbed.vault2.url}/dcann/grants`, (route) => route.abort(), { times: 1 })
  await press(phone, 'Move now')
  await waitForError(phone, 'The vault does not answer')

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
  await press(phone, 'Finish the move')
  await waitForText(phone, 'and deleted at Vault One')
  await assert.rejects(openAsGrantee(grant), { reason: 'replaced' })
  assert.deepEqual(await files(), { 'a.txt': 'changed after the swap', 'b.txt': 'second' })

  // The earlier gate cannot block writes to a folder, so an upload ends between the last comparison and the deletion.
  await chooseVault(phone, 'Vault One')
  const endUpload = await slowUpload(phone, testbed.vault2, 'slow.txt')
  await phone.page.route(
    `${testbed.vault2.url}/dcann/places/purchases?*`,
    async (route) => {
      assert.equal(await endUpload(), 201)
      await route.continue()
    },
    { times: 1 },
  )

  await press(phone, 'Move now')
  await waitForText(phone, 'and deleted at Vault Two')
  assert.deepEqual(await files(), { 'a.txt': 'changed after the swap', 'b.txt': 'second', 'slow.txt': 'slow' })

  await visit(phone, '#/deleted', 'Recently deleted')
  await phone.page
    .getByRole('listitem')
    .filter({ hasText: 'Vault Two' })
    .getByRole('button', { name: 'Bring back: a.txt' })
    .click()
  await phone.page.getByText('“a.txt” is back').waitFor()
  assert.equal((await files())['a.txt'], 'first')
})
