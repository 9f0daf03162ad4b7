// Tests downloading a copy of all data, and moving with that copy away from a dead vault.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { copyFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ZipWriter } from '../../../../apps/webwallet/page/model/zip-writer.js'
import { readZip } from '../../../../registry/client/js/zip.js'
import { checkScreen, newPhone, test, testbed, until } from '../lib/index.mjs'
import { msg, msgLike } from '../lib/texts.mjs'
import { downloadWith, openAsGrantee, waitForText } from './steps-grants.mjs'
import { damage, grantOne, setUpWithTerminal } from './steps-move.mjs'
import { press, visit, waitForError, waitForScreen } from './steps-passport.mjs'

const indexName = 'dcann.copy/index.json'

/** Returns a changed copy of a ZIP file. `edit` gets the entries' texts by name, and returns the new entries. */
async function editZip(zip, edit) {
  const entries = {}
  for (const entry of await readZip(new Blob([zip]))) entries[entry.name] = await new Response(entry.stream()).text()
  const writer = new ZipWriter()
  for (const [name, text] of Object.entries(edit(entries))) await writer.add(name, new Blob([text]), new Date())
  return Buffer.from(await writer.finish().arrayBuffer())
}

async function chooseCopy(phone, buffer) {
  await visit(phone, '#/data', msg('tab.data'))
  await visit(phone, '#/move-vault/copy', msg('moveCopy.title'))
  await phone.page
    .getByLabel(msg('moveCopy.file'))
    .setInputFiles({ name: 'copy.zip', mimeType: 'application/zip', buffer })
  await press(phone, msg('continue'))
}

test('her vault dies, she moves with her copy, and the old permissions end when it is back', async () => {
  const phone = await newPhone()
  const { id, terminal, put, files } = await setUpWithTerminal(phone, 'dead')

  // Some file systems refuse or confuse these names, so the ZIP must rename them.
  const wantFiles = { 'a:b.txt': 'colon', 'A:b.txt': 'capital', '2026/nul.txt': 'device', 'z.txt': 'last' }
  for (const [name, text] of Object.entries({ ...wantFiles, 'damaged.txt': 'damaged before the copy' })) {
    await put(name, text)
  }

  damage('vault', 'damaged before the copy')
  const keptGrant = await grantOne(phone)
  const untickedGrant = await grantOne(phone)
  const revokedGrant = await grantOne(phone)

  await visit(phone, '#/safety', msg('tab.safety'))
  await waitForText(phone, msg('copy.never'))
  const path = await downloadWith(phone, msg('data.download'))
  await waitForError(phone, msg('copy.missing', { names: 'purchases/damaged.txt' }))

  const zip = readFileSync(path)
  const index = JSON.parse(execFileSync('unzip', ['-p', path, indexName]))
  assert.deepEqual(index.strands[0].files.map((file) => file.entry).sort(), [
    'purchases/2026/_nul.txt',
    'purchases/A_b.txt',
    'purchases/z.txt',
    'purchases~2/a_b.txt',
  ])
  assert.deepEqual(index.passport, id)
  assert.deepEqual(index.strands[0].missing, ['damaged.txt'])
  assert.equal(index.grants.length, 3)

  await visit(phone, '#/data', msg('tab.data'))
  await visit(phone, '#/safety', msg('tab.safety'))
  await waitForText(phone, msgLike('copy.age'))
  await checkScreen(phone.page, 'safety-copy')

  // After the copy, the holder gives one more permission here, and revokes one on her other device.
  const laterGrant = await grantOne(phone)
  await waitForText(phone, msg('folder.shared', { count: 1 })) // the screen has read the holder's grants
  await phone.page.route(`${testbed.vault.url}/**`, (route) => route.abort()) // so that this browser does not hear of the end
  await terminal(`grant revoke ${revokedGrant}`)
  await testbed.vault.stop()

  // A bad copy is refused before anything reaches the new vault.
  const earlierRequestCount = phone.requests.length
  const cases = [
    { bad: Buffer.from('no ZIP'), complaint: msg('error.copy.unreadable') },
    { bad: zip.subarray(0, -30), complaint: msg('error.copy.unreadable') },
    {
      bad: await editZip(zip, (all) => ({ ...all, 'purchases/z.txt': 'lost' })),
      complaint: msg('error.copy.damaged', { name: 'purchases/z.txt' }),
    },
    {
      bad: await editZip(zip, (all) => ({ ...all, 'purchases/..\\..\\x': '' })),
      complaint: msgLike('error.copy.dangerous'),
    },
    {
      bad: await editZip(zip, (all) => ({ ...all, [indexName]: all[indexName].replace(id, testbed.shop.id) })),
      complaint: msg('error.copy.foreign'),
    },
    {
      bad: await editZip(zip, (all) => ({ ...all, [indexName]: all[indexName].replace('"z.txt"', '"../z"') })),
      complaint: msg('error.copy.damaged', { name: indexName }),
    },
  ]
  for (const { bad, complaint } of cases) {
    await chooseCopy(phone, bad)
    await waitForError(phone, complaint)
  }

  assert.ok(
    !phone.requests.slice(earlierRequestCount).some((r) => r.url().startsWith(testbed.vault2.url)),
    'a bad copy has reached the new vault',
  )

  // The holder has unpacked the copy, and packed its folder again.
  const inFolder = (all) => Object.fromEntries(Object.entries(all).map(([name, text]) => [`x/${name}`, text]))
  await chooseCopy(phone, await editZip(zip, inFolder))
  await phone.page.getByLabel('Vault Two').check()
  await press(phone, msg('continue'))
  await waitForText(phone, `${msg('moveVault.folders', { count: 1 })} · ${msg('moveVault.files', { count: 4 })}`)
  await waitForText(phone, msg('copy.missing', { names: 'purchases/damaged.txt' }))
  assert.equal(await phone.page.getByRole('checkbox', { checked: false }).count(), 4)

  for (const name of [keptGrant, laterGrant, revokedGrant]) await phone.page.locator(`input[value=${name}]`).check()
  await checkScreen(phone.page, 'move-copy')
  await press(phone, msg('moveVault.go'))
  await waitForScreen(phone, msg('moveVault.done', { to: 'Vault Two' }))
  await waitForText(phone, msg('moveCopy.uninformed', { to: 'Vault Two' }))
  await checkScreen(phone.page, 'move-copy-done')
  assert.deepEqual(await files(), wantFiles)

  // Each of the three ticked grants has a successor, which replaces it at the new vault.
  const successors = await phone.page.locator('main li .code').allInnerTexts()
  const countLiveSuccessors = async () => {
    const results = await Promise.allSettled(successors.map((name) => openAsGrantee(name, testbed.vault2)))
    return results.filter(({ status }) => status === 'fulfilled').length
  }
  assert.equal(await countLiveSuccessors(), 3)

  // The old vault is back. The wallet learns of the revocation, and ends the old grants.
  await testbed.vault.start()
  await phone.page.unrouteAll({ behavior: 'wait' })
  await visit(phone, '#/data', msg('tab.data'))
  await until('the successor of the revoked grant to end', async () => (await countLiveSuccessors()) === 2)

  const oldGrants = [
    { name: keptGrant, reason: 'replaced' },
    { name: laterGrant, reason: 'replaced' },
    { name: untickedGrant, reason: 'revoked' },
  ]

  for (const { name, reason } of oldGrants) {
    await until(`an old grant to be ${reason}`, () =>
      openAsGrantee(name).then(
        () => false,
        (error) => error.reason === reason,
      ),
    )
  }

  await visit(phone, '#/move-vault', msg('moveVault.title'))
  await waitForText(phone, msg('moveVault.left.after', { from: 'Vault One', to: 'Vault Two' }))
})

test('the browser and the command line each take the copy of the other', async () => {
  const phone = await newPhone()
  const { terminal, put, files } = await setUpWithTerminal(phone, 'both')
  const wantFiles = {
    'a:b.txt': 'colon',
    'A:b.txt': 'capital',
    '2026/caf\u00e9%20.txt': 'x'.repeat(5000),
    'empty.txt': '',
  }
  for (const [name, text] of Object.entries(wantFiles)) await put(name, text)

  // The browser and the command line write the same index, apart from its time.
  const grant = await grantOne(phone)
  copyFileSync(await downloadWith(phone, msg('data.download')), join(testbed.dir, 'browser.zip'))
  await terminal('vault export first.zip')

  const [ofBrowser, ofTerminal] = ['browser.zip', 'first.zip'].map((name) =>
    JSON.parse(execFileSync('unzip', ['-p', join(testbed.dir, name), indexName])),
  )
  assert.deepEqual({ ...ofBrowser, made: '' }, { ...ofTerminal, made: '' })

  // The command line moves the folder with the browser's copy.
  await testbed.vault.stop()
  await terminal(`strand move purchases --to ${testbed.vault2.id} --from-copy browser.zip --grant ${grant} --yes`)
  assert.deepEqual(await files(), wantFiles)

  // The browser moves it back with the command line's copy.
  await terminal('vault export second.zip')
  await testbed.vault2.stop()
  await testbed.vault.start()
  await chooseCopy(phone, readFileSync(join(testbed.dir, 'second.zip')))
  await phone.page.getByLabel('Vault One').check()
  await press(phone, msg('continue'))
  await phone.page.getByRole('checkbox').check()
  await press(phone, msg('moveVault.go'))
  await waitForScreen(phone, msg('moveVault.done', { to: 'Vault One' }))
  assert.deepEqual(await files(), wantFiles)

  const successor = await phone.page.locator('main li .code').innerText()
  const shared = await openAsGrantee(successor)
  const { content } = await shared.get('a:b.txt')
  assert.equal(await content.text(), 'colon')
})
