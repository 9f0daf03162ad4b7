// Tests the screen "My data": adding, viewing, deleting and publishing folders and files.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { checkScreen, newPhone, test, testbed } from '../lib/index.mjs'
import { msg, msgOnly, rowButton } from '../lib/texts.mjs'
import { addFolder, chooseFiles, downloadWith, upload, waitForText } from './steps-grants.mjs'
import {
  answerDialog,
  createPassport,
  followLink,
  press,
  visit,
  waitForError,
  waitForScreen,
} from './steps-passport.mjs'

const markup = '<img src=x onerror=alert(1)>'

test('she keeps files, sees them only as text or pictures, takes them all, deletes them and brings them back', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await checkScreen(phone.page, 'data-empty')

  // A folder needs a kind of data, and health data cannot be public.
  await followLink(phone, msg('data.add'))
  await press(phone, msg('form.add'))
  await waitForError(phone, msg('error.form.kind'))
  await phone.page.getByLabel(msg('form.kind')).selectOption({ label: msg('kind.Health') })
  await phone.page.getByLabel(msg('folder.public')).check()
  await press(phone, msg('form.add'))
  await waitForError(phone, msg('error.form.special'))
  await checkScreen(phone.page, 'folder-add')
  await visit(phone, '#/data', msg('tab.data'))
  await addFolder(phone, ' My Café! ', { tags: `Food, ${markup}` })
  await waitForScreen(phone, /^My cafe$/)
  await waitForText(phone, '#img-src-x-onerror-alert-1')

  // Hostile names and contents are shown as text.
  const picture = await phone.page.screenshot({ clip: { x: 0, y: 0, width: 360, height: 200 } })
  await upload(
    phone,
    [`${markup}.html`, `<script>alert(1)</script>`, 'text/html'],
    ['a%20b\u202e.txt', 'first'],
    ['photo.png', picture, 'image/png'],
    ['drawing.svg', '<svg onload="alert(1)"/>', 'image/svg+xml'],
    ['export.csv', Buffer.from('\ufeffBrötchen;0,45\r\n', 'utf16le'), 'text/csv'],
    ['backup.bin', Buffer.alloc(200_000)],
  )
  await chooseFiles(phone, ['a%20b\u202e.txt', 'second'])
  await answerDialog(phone, msg('file.replace'))
  await phone.page.getByText(msg('folder.uploaded', { count: 1 })).waitFor()
  await waitForScreen(phone, /^My cafe$/) // the message comes before the new screen
  await checkScreen(phone.page, 'folder')

  const cases = [
    { name: `${markup}.html`, text: '<script>alert(1)</script>' },
    { name: 'drawing.svg', text: '<svg onload' },
    { name: 'export.csv', text: 'Brötchen;0,45' },
    { name: 'backup.bin', text: msg('file.noView') },
    { name: 'a%20b_.txt', text: 'second' },
  ]

  for (const { name, text } of cases) {
    await followLink(phone, name)
    await waitForScreen(phone, name)
    await waitForText(phone, text)
    assert.equal(await phone.page.locator('main :is(img, script, iframe)').count(), 0)

    if (name === 'export.csv') await checkScreen(phone.page, 'file-text')
    await followLink(phone, msgOnly('back'))
  }

  await followLink(phone, 'photo.png')
  await phone.page.waitForFunction(() => document.querySelector('main img')?.naturalWidth === 360)
  await checkScreen(phone.page, 'file-picture')
  assert.deepEqual(readFileSync(await downloadWith(phone, msg('file.download'))), picture)

  await press(phone, msg('file.delete'))
  await waitForScreen(phone, /^My cafe$/)

  // The ZIP has six entries: the five remaining files and an index.
  await visit(phone, '#/data', msg('tab.data'))
  const zip = await downloadWith(phone, msg('data.download'))
  assert.match(execFileSync('unzip', ['-t', zip], { encoding: 'utf8' }), /(OK\s+.*){6}No errors/s)
  assert.equal(execFileSync('unzip', ['-p', zip, 'my-cafe/a%20b_.txt'], { encoding: 'utf8' }), 'second')

  // The deleted folder and the deleted picture can be brought back.
  await followLink(phone, 'My cafe')
  await press(phone, msg('folder.delete'))
  await answerDialog(phone, msg('folder.delete'))
  await waitForText(phone, msg('data.none'))
  await followLink(phone, msg('deleted.title'))
  await press(phone, rowButton('deleted.back', 'My cafe'))
  await waitForText(phone, 'photo.png')
  await checkScreen(phone.page, 'deleted')
  await press(phone, rowButton('deleted.back', 'photo.png'))
  await phone.page.getByText(msg('deleted.done', { name: 'photo.png' })).waitFor()

  // The version that an upload has replaced is marked, and its Restore asks first.
  const earlierVersion = phone.page.getByRole('listitem').filter({ hasText: msg('deleted.earlier') })
  const undeletions = () => phone.requests.filter((r) => r.method() === 'POST' && r.url().includes('/dcann/deleted/'))
  const before = undeletions().length
  await earlierVersion.getByRole('button').click()
  await phone.page.getByText(msg('deleted.replace.body')).waitFor()
  await checkScreen(phone.page, 'deleted-replace')
  await answerDialog(phone, msg('cancel'))

  await visit(phone, '#/data/my-cafe', 'My cafe')
  assert.equal(await phone.page.locator('a[href*="/file/"]').count(), 6)
  assert.equal(undeletions().length, before)

  // Open to everyone, and then private again.
  await followLink(phone, msg('publish.title'))
  const address = await phone.page.locator('main code').innerText()
  assert.ok(address.startsWith(testbed.vault.url))
  assert.equal((await fetch(`${address}a%2520b_.txt`)).status, 401)

  await checkScreen(phone.page, 'publish')
  await press(phone, msg('publish.yes'))
  await waitForText(phone, msg('folder.readers'))

  const publicResponse = await fetch(`${address}a%2520b_.txt`)
  assert.equal(await publicResponse.text(), 'second')
  assert.equal(publicResponse.headers.get('link'), '<https://creativecommons.org/licenses/by/4.0/>; rel="license"')

  // A new licence replaces the old one.
  await visit(phone, '#/data/my-cafe/publish', msg('publish.title'))
  const licence = phone.page.locator('input[name="licence"]:not(:checked)').first()
  const uri = await licence.getAttribute('value')
  await phone.page.locator(`input[value="${uri}"]`).check()
  await press(phone, msg('publish.yes'))
  await waitForText(phone, msg('folder.readers'))
  assert.equal((await fetch(`${address}a%2520b_.txt`)).headers.get('link'), `<${uri}>; rel="license"`)

  await visit(phone, '#/permissions', msg('tab.permissions'))
  await waitForText(phone, msg('permissions.open', { count: 1 }))
  await visit(phone, '#/data', msg('tab.data'))
  await waitForText(phone, msg('publish.title'))
  await checkScreen(phone.page, 'data')
  await visit(phone, '#/data/my-cafe/edit', msg('form.edit', { folder: 'My cafe' }))
  await phone.page.getByLabel(msg('folder.granted')).check()
  await checkScreen(phone.page, 'folder-edit')
  await press(phone, msg('form.save'))
  await answerDialog(phone, msg('form.save'))
  await waitForScreen(phone, /^My cafe$/)
  assert.equal((await fetch(`${address}a%2520b_.txt`)).ok, false)

  // Listing a folder in public does not make its files readable.
  await visit(phone, '#/data/my-cafe/edit', msg('form.edit', { folder: 'My cafe' }))
  await phone.page.getByLabel(msg('folder.public')).check()
  await press(phone, msg('form.save'))
  await waitForScreen(phone, /^My cafe$/)
  assert.equal((await fetch(`${address}a%2520b_.txt`)).ok, false)
})
