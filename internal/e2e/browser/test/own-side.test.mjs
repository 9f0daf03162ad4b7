// Tests trouble on the holder's own side: an app's embedded browser, a small screen, a wrong clock, an unreliable connection, an outdated wallet.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { shapes } from '../../../../registry/client/js/shapes.js';
import { check, dcann, phone, register, test, world } from '../lib/index.mjs';
import { addFolder, filesUnder, requestLink, saved, says, sentBack, upload } from './steps-grants.mjs';
import { asOtherDevice, grantOne } from './steps-move.mjs';
import { answer, begin, comeBack, complains, follow, otherWays, press, shows, visit } from './steps-passport.mjs';

const question = 'Corner Shop asks for your data';
const viewport = { width: 390, height: 844 };

test("an app's embedded browser sends her to her own, with the request", async () => {
  const link = await requestLink();
  const address = `${world.wallet.url}/${link}`;
  const advice = 'open this page in your browser';

  const ios = await phone({ viewport });
  await ios.page.addInitScript(() => {
    navigator.credentials.create = () => Promise.reject(new DOMException('', 'NotAllowedError'));
    navigator.credentials.get = navigator.credentials.create;
    Object.defineProperty(navigator, 'userActivation', { value: { isActive: true } }); // however slow this machine is
  });
  await ios.open(link);
  await shows(ios, question);
  assert.equal(ios.page.url(), address);
  await press(ios, 'Open my passport');
  await complains(ios, advice);
  await check(ios.page, 'embedded-prompt');

  // The prompt fails on a screen with another address.
  await otherWays(ios);
  await follow(ios, 'Get a passport');
  await ios.page.getByLabel(/^Test country XZ/).check();
  await press(ios, 'Start without a recovery sheet');
  await complains(ios, advice);
  assert.equal(ios.page.url(), address);

  const android = await phone({ viewport, permissions: ['clipboard-read', 'clipboard-write'] });
  await android.page.addInitScript(() => delete window.PublicKeyCredential);
  await android.open(link);
  await says(android, advice);
  await check(android.page, 'embedded-no-passkeys', { first: true });
  await press(android, 'Copy the link');
  await android.page.getByText('The link is copied').waitFor();
  assert.equal(await android.page.evaluate(() => navigator.clipboard.readText()), address);
  assert.equal(android.page.url(), address);
});

test("the consent screen's first view has what she decides on, in each language", async () => {
  const name = 'Hanseatische Versandhandelsgesellschaft mbH';
  const classes = Object.values(shapes).map((shape) => shape.class);
  const use = `ServicePersonalisation:${classes.map((iri) => iri.split('#')[1]).join('+')}`;
  const by = await register(name, `--role recipient --domain versand.example --use ${use}`);
  const link = await requestLink({ by, redirect_uri: 'https://versand.example/', detail: {
    actions: ['read', 'append', 'subscribe'], class: classes, shapes: Object.keys(shapes), since: '2026-01', onward: 'processors',
  } });
  const facts = {
    de: [`${name} bittet`, 'versand.example', 'seit Januar 2026', 'Einziger Zweck', '90 Tage, oder', 'Nur an Firmen'],
    en: [`${name} asks`, 'versand.example', 'since January 2026', 'They use it only for', '90 days, or', 'Only to firms'],
  };

  const p = await phone({ viewport });
  async function look(screen) {
    for (const [language, texts] of Object.entries(facts)) {
      await p.page.locator('footer select').selectOption(language);
      await says(p, texts[0]);
      // On a short screen the buttons move out of view, so that they cover no fact.
      for (const height of [420, viewport.height]) {
        await p.page.setViewportSize({ ...viewport, height });
        const buttons = await p.page.locator('.decision').boundingBox();
        const areInView = buttons.y + buttons.height <= height + 1;
assert.equal(areInView, height === viewport.height, `the buttons begin at ${buttons.y}`);
        for (const text of texts) {
          const box = await p.page.locator('main').getByText(text).first().boundingBox();
          assert.ok(box.y >= 0 && box.y + box.height <= buttons.y, `${screen}: "${text}" is not above the buttons`);
        }
      }
    }
    await check(p.page, screen, { first: true });
  }

  await p.open(link);
  await look('consent-newcomer');
  await begin(p);
  await look('consent-open');
});

test('with a wrong clock she grants, signs in and revokes', async () => {
  const p = await phone();
  await begin(p);
  await addFolder(p, 'Purchases');
  for (const seconds of [90, -90, 420, -420, 7200, -7200]) {
    await p.page.goto('about:blank');
    await p.page.clock.setSystemTime(Date.now() + seconds * 1000);
    const link = await requestLink({ links: [{ type: 'urn:dcann:signin' }] });
    await p.open(link);
    await press(p, 'Sign in');
    await press(p, 'Yes, allow');
    await sentBack(p);
    const { name } = JSON.parse(await dcann(['fetch', 'grant', '-o', 'json', '--key', world.shop.key, link, p.page.url()]));
    await filesUnder(name);

    await p.open('#/permissions');
    await comeBack(p);
    await press(p, 'Take back: Corner Shop');
    await p.page.getByText('All taken back').waitFor();
    await assert.rejects(filesUnder(name), { reason: 'revoked' }, `${seconds} s`);
  }
});

test('a grant that the wallet cannot read is shown, and ends with the others or by its name', async () => {
  const p = await phone({ viewport });
  await begin(p);
  await addFolder(p, 'Purchases');
  const plain = await grantOne(p);
  let newer = await grantOne(p);
  const opaque = await grantOne(p);
  const revoked = (name) => assert.rejects(filesUnder(name), { reason: 'revoked' });

  // No gate takes such grants yet, so its listing is changed on the way.
  await p.page.route(`${world.vault.url}/dcann/holder?*`, async (route) => {
    const response = await route.fetch();
    const json = await response.json();
    for (const held of json.grants ?? []) {
      const parts = held.grant.split('.');
      const content = { ...JSON.parse(Buffer.from(parts[1], 'base64url')), later: true };
      if (held.name === newer) { held.grant = parts.with(1, Buffer.from(JSON.stringify(content)).toString('base64url')).join('.'); }
      if (held.name === opaque) held.grant = 'another format';
    }
    await route.fulfill({ response, json });
  });
  await visit(p, '#/permissions', 'Permissions');
  await says(p, 'Cannot be read (2)');
  await says(p, opaque);
  await check(p.page, 'unreadable', { first: true });

  await visit(p, '#/move-vault', 'Move to another vault');
  await p.page.getByLabel('Vault Two').check();
  await press(p, 'Continue');
  await says(p, '2 permissions that this wallet cannot read do not move');
  await check(p.page, 'unreadable-move');

  // This browser has kept the grants as it signed them. Another one cannot put them into the holder's copy.
  await asOtherDevice(p);
  await saved(p, 'Download everything');
  await complains(p, '2 permissions that this wallet cannot read are not in the copy');

  // The end of one is lost, and is repeated when the holder next opens the wallet.
  await visit(p, `#/company/${world.shop.id}`, 'Corner Shop');
  await p.page.route(`**/dcann/grants/${newer}`, (route) => route.abort(), { times: 1 });
  await press(p, 'Take all back');
  await complains(p, '2 permissions that this wallet cannot read are not taken back');
  await revoked(plain);
  await filesUnder(newer);
  await p.page.reload();
  await comeBack(p);
  await says(p, 'Cannot be read (1)');
  await revoked(newer);

  await press(p, 'Take all back');
  await complains(p, 'may be theirs too');
  await check(p.page, 'unreadable-left');
  await filesUnder(opaque);
  await visit(p, `#/permissions/${opaque}`, 'Permissions');
  await says(p, opaque);
  await visit(p, '#/data', 'My data');
  await says(p, 'May be shared');
  assert.doesNotMatch(await p.page.locator('main').innerText(), /Private/);

  await visit(p, '#/data/purchases', 'Purchases');
  await says(p, opaque);
  await check(p.page, 'unreadable-folder');
  await press(p, /^Take back: Unknown company/);
  await says(p, /^Private$/);
  await revoked(opaque);

  // If one outlived its folder, it would come back with it.
  newer = await grantOne(p);
  await visit(p, '#/data/purchases', 'Purchases');
  await says(p, 'Cannot be read (1)');
  await press(p, 'Delete folder');
  await answer(p, 'Delete folder');
  await says(p, 'Nothing here yet');
  await revoked(newer);
  await p.page.unrouteAll({ behavior: 'wait' });
});

/** Starts a proxy in front of the vault that cuts each response off after a number of bytes. */
async function badLine(t, every) {
  const line = { breaks: 0 };
  const proxy = createServer(async (asked, answer) => {
    const { method, headers } = asked;
    const [real] = await once(request(world.vault.url + asked.url, { method, headers }).end(), 'response');
    answer.writeHead(real.statusCode, real.headers);
    let left = every;
    for await (const chunk of real) {
      await new Promise((written) => void answer.write(chunk.subarray(0, left), written));
      left -= chunk.length;
      if (left < 0) {
        line.breaks++;
        asked.socket.end();
return;
      }
    }
    answer.end();
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close().closeAllConnections());
  return Object.assign(line, { url: `http://127.0.0.1:${proxy.address().port}` });
}

test('a local file that changes stops no other, and her copy arrives over a line that breaks', async (t) => {
  const p = await phone({ viewport });
  await begin(p);
  await addFolder(p, 'Purchases');
  await upload(p, ['first.txt', 'old']);

  // The files change while the holder is asked about the first. The large one is not read before it is sent.
  const paths = ['first.txt', 'small.txt', 'large.bin', 'gone.txt', 'film.bin'].map((name) => join(world.dir, name));
  const [, small, large, gone, film] = paths;
  const content = Buffer.alloc(14e6, 'a period of 23 letters.');
  for (const path of paths) writeFileSync(path, path === film ? content : 'new');
  truncateSync(large, 70e6);
  const input = p.page.locator('input[type=file]');
  // Chromium notes the state of a file when its size is first read.
  await input.evaluate((element) => element.addEventListener('input', () => [...element.files].map((file) => file.size)));
  await input.setInputFiles(paths);
  await p.page.getByRole('dialog').waitFor();
  for (const path of [small, large]) utimesSync(path, 1e9, 1e9);
  rmSync(gone);
  await p.page.getByRole('dialog').getByRole('button', { name: 'Replace' }).click();
  await complains(p, 'on this device: small.txt, large.bin and gone.txt');
  await says(p, 'film.bin');
  await check(p.page, 'upload-local');

  const line = await badLine(t, 4e6);
  await p.page.route('**/film.bin', (route) => route.continue({ url: route.request().url().replace(world.vault.url, line.url) }));
  assert.ok(readFileSync(await saved(p, 'Download this folder')).includes(content));
  assert.ok(line.breaks >= 3, `${line.breaks} breaks`);
});
