// Tests the screen "My data": adding, viewing, deleting and publishing folders and files.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { check, phone, test, world } from '../lib/index.mjs';
import { addFolder, choose, saved, says, upload } from './steps-grants.mjs';
import { answer, begin, complains, follow, press, shows, visit } from './steps-passport.mjs';

const markup = '<img src=x onerror=alert(1)>';

test('she keeps files, sees them only as text or pictures, takes them all, deletes them and brings them back', async () => {
  const p = await phone();
  await begin(p);
  await check(p.page, 'data-empty');
  await follow(p, 'Add a folder');
  await press(p, 'Add the folder');
  await complains(p, 'Choose at least one kind');
  await p.page.getByLabel('Kind of data').selectOption({ label: 'Health' });
  await p.page.getByLabel('Listed in public').check();
  await press(p, 'Add the folder');
  await complains(p, 'cannot be public');
  await check(p.page, 'folder-add');
  await visit(p, '#/data', 'My data');
  await addFolder(p, ' My Café! ', { tags: `Food, ${markup}` });
  await shows(p, /^My cafe$/);
  await says(p, '#img-src-x-onerror-alert-1');

// Hostile names and contents are shown as text.
const picture = await p.page.screenshot({ clip: { x: 0, y: 0, width: 360, height: 200 } });
  await upload(p, [`${markup}.html`, `<script>alert(1)</script>`, 'text/html'], ['a%20b\u202e.txt', 'first'],
    ['photo.png', picture, 'image/png'], ['drawing.svg', '<svg onload="alert(1)"/>', 'image/svg+xml'],
    ['export.csv', Buffer.from('\ufeffBrötchen;0,45\r\n', 'utf16le'), 'text/csv'], ['backup.bin', Buffer.alloc(200_000)]);
  await choose(p, ['a%20b\u202e.txt', 'second']);
  await answer(p, 'Replace it');
  await p.page.getByText('The file is in your vault').waitFor();
  await shows(p, /^My cafe$/); // the message comes before the new screen
  await check(p.page, 'folder');
  const cases = [{ name: `${markup}.html`, text: '<script>alert(1)</script>' }, { name: 'drawing.svg', text: '<svg onload' },
    { name: 'export.csv', text: 'Brötchen;0,45' }, { name: 'backup.bin', text: 'only text and pictures' }, { name: 'a%20b_.txt', text: 'second' }];
  for (const { name, text } of cases) {
    await follow(p, name);
    await shows(p, name);
    await says(p, text);
    assert.equal(await p.page.locator('main :is(img, script, iframe)').count(), 0);
    if (name === 'export.csv') await check(p.page, 'file-text');
    await follow(p, /^Back$/);
  }
  await follow(p, 'photo.png');
  await p.page.waitForFunction(() => document.querySelector('main img')?.naturalWidth === 360);
  await check(p.page, 'file-picture');
  assert.deepEqual(readFileSync(await saved(p, 'Download')), picture);
  await press(p, 'Delete file');
  await shows(p, /^My cafe$/);

  await visit(p, '#/data', 'My data');
  const zip = await saved(p, 'Download everything');
  assert.match(execFileSync('unzip', ['-t', zip], { encoding: 'utf8' }), /(OK\s+.*){6}No errors/s);
  assert.equal(execFileSync('unzip', ['-p', zip, 'my-cafe/a%20b_.txt'], { encoding: 'utf8' }), 'second');

  await follow(p, 'My cafe');
  await press(p, 'Delete folder');
  await answer(p, 'Delete folder');
  await says(p, 'Nothing here yet');
  await follow(p, 'Recently deleted');
  await press(p, 'Bring back: My cafe');
  await says(p, 'photo.png');
  await check(p.page, 'deleted');
  await press(p, 'Bring back: photo.png');
  await p.page.getByText('“photo.png” is back').waitFor();
  await visit(p, '#/data/my-cafe', 'My cafe');
  assert.equal(await p.page.locator('a[href*="/file/"]').count(), 6);

  // Open to everyone, and then private again.
  await follow(p, 'Open to everyone');
  const address = await p.page.locator('main code').innerText();
  assert.ok(address.startsWith(world.vault.url));
  assert.equal((await fetch(`${address}a%2520b_.txt`)).status, 401);
  await check(p.page, 'publish');
  await press(p, 'Open it to everyone');
  await says(p, 'Who has permission');
  const open = await fetch(`${address}a%2520b_.txt`);
  assert.equal(await open.text(), 'second');
  assert.equal(open.headers.get('link'), '<https://creativecommons.org/licenses/by/4.0/>; rel="license"');

  // A new licence replaces the old one.
  await visit(p, '#/data/my-cafe/publish', 'Open to everyone');
  const licence = p.page.locator('input[name="licence"]:not(:checked)').first();
  const uri = await licence.getAttribute('value');
  await p.page.locator(`input[value="${uri}"]`).check();
  await press(p, 'Open it to everyone');
  await says(p, 'Who has permission');
  assert.equal((await fetch(`${address}a%2520b_.txt`)).headers.get('link'), `<${uri}>; rel="license"`);
  await visit(p, '#/permissions', 'Permissions');
  await says(p, 'Current (1)');
  await visit(p, '#/data', 'My data');
  await says(p, 'Open to everyone');
  await check(p.page, 'data');
  await visit(p, '#/data/my-cafe/edit', 'Edit “My cafe”');
  await p.page.getByLabel('Private').check();
  await check(p.page, 'folder-edit');
  await press(p, 'Save');
  await answer(p, 'Save');
  await shows(p, /^My cafe$/);
  assert.equal((await fetch(`${address}a%2520b_.txt`)).ok, false);

  // Listing a folder in public does not make its files readable.
  await visit(p, '#/data/my-cafe/edit', 'Edit “My cafe”');
  await p.page.getByLabel('Listed in public').check();
  await press(p, 'Save');
  await shows(p, /^My cafe$/);
  assert.equal((await fetch(`${address}a%2520b_.txt`)).ok, false);
});
