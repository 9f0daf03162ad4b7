// Tests signing in at a company, with and without a permission. The company is the command line.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { check, dcann, phone, register, test, world } from '../lib/index.mjs';
import { says } from './steps-grants.mjs';
import { begin, press, shows } from './steps-passport.mjs';

test('she gives her name and addresses from an empty vault, and then signs in with one press and no new grant', async (t) => {
  const site = createServer((_, answer) => answer.end('Welcome')).listen(0, '127.0.0.1');
  t.after(() => site.close());
  await once(site, 'listening');
  const domain = `localhost:${site.address().port}`;
  const club = await register('Book Club',
    `--role recipient --domain ${domain} --use ServicePersonalisation:Name+EmailAddress+PhysicalAddress`);
  const p = await phone();
  const asks = (shapes) => ` --purpose ServicePersonalisation --life P90D --shape ${shapes}`;
  let link;
  const arrive = async (flags = '') => {
    link = await dcann(`request --key ${club.key} --sign-in --redirect-uri http://${domain}/back`
      + ` --wallet-url ${world.wallet.url}/${flags} ${club.id}`);
    await p.page.goto(link);
    await shows(p, /Book Club/);
  };
  /** Presses a button, which must use the passkey once, and returns what the company has verified. */
  const finish = async (button) => {
    const before = await p.passkeyUses();
    await press(p, button);
    await p.page.waitForURL(`http://${domain}/**`);
    assert.equal(await p.passkeyUses(), before + 1);
    return JSON.parse(await dcann(['fetch', 'grant', '-o', 'json', '--key', club.key, link, p.page.url()]));
  };

  await arrive(asks('name,email,address'));
  await check(p.page, 'login-new');
  const { id } = await begin(p);
  await shows(p, 'Book Club asks for your data');
  await says(p, 'All companies see the same');
  await p.page.getByRole('link', { name: 'Fill it in' }).first().click();
  await p.page.locator('[name=name]').fill('Ada Example');
  await p.page.locator('[name=email]').fill('ada@example.org');
  await p.page.locator('[name=locality]').fill('Exampleton');
  await press(p, 'Save');
  await shows(p, 'Book Club asks for your data');
  await says(p, 'Exampleton');
  const first = await finish('Yes, allow');
  assert.deepEqual(first.passport, id);
  assert.equal(first.locations.length, 3);

  await arrive(asks('name,email,address'));
  await check(p.page, 'login');
  assert.equal((await finish('Sign in')).name, first.name);

  await p.clearStorage(); // all that the holder's other device has is the passkey
  await arrive(asks('email'));
  assert.equal((await finish('Sign in')).name, first.name);

  await arrive();
  assert.deepEqual(await finish('Sign in'), { passport: id });
  await p.clearStorage(); // a browser that knows nothing asks for the holder's passkey, and makes no second passport
  await arrive();
  await check(p.page, 'login-unknown');
  assert.deepEqual(await finish('Sign in'), { passport: id });

// Other terms need a new consent.
await arrive(`${asks('email')} --retention P30D`);
  await press(p, 'Sign in');
  await shows(p, 'Book Club asks for your data');
  await arrive(asks('name')); // only the fragment changes, so the wallet stays open
  await says(p, 'You have allowed what they ask for');
  assert.equal((await finish('Sign in')).name, first.name);

  await arrive();
  await press(p, 'Cancel');
  await p.page.waitForURL(/error=access_denied/);
  await p.open();
  await shows(p, 'Welcome back');
});
