// Tests the example shop's own pages. Its customer answers on the command line here.
import assert from 'node:assert/strict';
import { check, dcann, phone, test, world } from '../lib/index.mjs';

test('the shop shows her purchases as text, adds one, and says so when she has said no or revoked', async () => {
  const her = (command, input) => dcann(command, { wallet: 'customer', input });
  await her('wallet init --sheet customer.txt');
  await her(`vault add purchases --class PurchasesAndSpendingHabit --provider ${world.vault.id}`);
  await her('vault put purchases/2026.json -', '{"Shoes":38,"<img src=x onerror=alert(1)>":2}');
  const { page, context } = await phone();
  const ask = async () => {
    const redirect = await context.request.get(`${world.shop.url}/ask`, { maxRedirects: 0 });
    return redirect.headers().location;
  };

  await page.goto(world.shop.url);
  await check(page, 'shop');
  const link = await ask();
  const payload = link.split('.').at(-2);
  const request = JSON.parse(Buffer.from(payload, 'base64url'));
  await page.goto(`${request.redirect_uri}?state=${request.state}&error=access_denied`);
  await page.getByText('You said no').waitFor();

  await page.goto(await her(['grant', 'approve', '--yes', await ask()]));
  await page.getByText('<img src=x onerror=alert(1)>').waitFor();
  await page.getByRole('button', { name: 'Buy Coffee beans' }).click();
  await page.getByText('You have spent €54.50, most of it on Shoes').waitFor();
  await check(page, 'shop-purchases');
  assert.equal(JSON.parse(await her('vault ls purchases -o json')).length, 2);

  await her(`grant revoke ${world.shop.id}`);
  await page.reload();
  await page.getByText('You have taken your permission back').waitFor();
  assert.doesNotMatch(await page.locator('main').innerText(), /Shoes/);
  await check(page, 'shop-revoked');
});
