// Shared steps of the journeys: moving through the wallet, and creating, unlocking and recovering a passport.
import { check, secret, until } from '../lib/index.mjs';

/** @import { Phone } from '../lib/phone.mjs' */

/** @typedef {{id: string, words: string[]}} Sheet */

/** @type {(p: Phone, name: string) => Promise<void>} */
export const press = (p, name) => p.page.getByRole('button', { name, exact: true }).click();

/** Presses a button of the open dialog. @type {(p: Phone, name: string) => Promise<void>} */
export const answer = (p, name) => p.page.getByRole('dialog').getByRole('button', { name, exact: true }).click();

/** @type {(p: Phone, name: string | RegExp) => Promise<void>} */
export const follow = (p, name) => p.page.getByRole('link', { name }).click();

/** Waits for the screen with exactly this title. @type {(p: Phone, name: string | RegExp) => Promise<void>} */
export const shows = (p, name) =>
  p.page.locator('main:not([inert])').getByRole('heading', { level: 1, name, exact: true }).waitFor();

/** Waits for an error. @type {(p: Phone, text: string | RegExp) => Promise<void>} */
export const complains = (p, text) => p.page.getByRole('alert').filter({ hasText: text }).waitFor();

/** Waits until a screen is shown to a person who is signed in. @param {Phone} p */
export async function signedIn(p) {
  await p.page.getByRole('button', { name: 'Lock' }).waitFor();
  await p.page.locator('main:not([inert]) h1').waitFor();
}

/** Goes to a route without loading the page again. @type {(p: Phone, hash: string, title: string | RegExp) => Promise<void>} */
export async function visit(p, hash, title) {
  await p.page.evaluate((to) => { location.hash = to; }, hash);
  await shows(p, title);
}

/** Closes another tab, and waits until its task has lost its lock. Chromium frees that later.
 * @type {(p: Phone, tab: import('playwright-core').Page) => Promise<void>} */
export async function closeTab(p, tab) {
  await tab.close();
  await until('the lock of the closed tab to end', () =>
    p.page.evaluate(async () => {
const { held } = await navigator.locks.query();
return !held.some(({ name }) => name.includes('/task/'));
}));
}

/** @type {WeakMap<Phone, Sheet>} */
const lastRead = new WeakMap();

/** Reads the sheet that is shown. @type {(p: Phone) => Promise<Sheet>} */
export async function readSheet(p) {
  await shows(p, 'Keep your recovery sheet');
  const lines = await p.page.locator('.sheet li').allInnerTexts();
const words = lines.map((line) => line.split(' ')[1]);
  secret(words.join(' '), words.slice(0, 4).join(' '));
  const sheet = { id: await p.page.locator('.sheet .code').innerText(), words };
  lastRead.set(p, sheet);
  return sheet;
}

/** Passes the check of the recovery sheet. `id` defaults to that of the sheet that was read last. @type {(p: Phone, words: string[], id?: string) => Promise<void>} */
export async function typeWordsBack(p, words, id = lastRead.get(p)?.id ?? '') {
  await shows(p, 'Check your sheet');
  for (const input of await p.page.getByRole('textbox', { name: /^Word/ }).all()) {
    const name = await input.getAttribute('name'); // such as w7, for the seventh word
    const position = Number(name?.slice(1));
    await input.fill(words[position - 1]);
  }
  await p.page.getByLabel('Last 6 characters').fill(id.slice(-6));
  await press(p, 'Continue');
}

/** Waits for a locked wallet. At a company's request, it unfolds the ways to a passport. @param {Phone} p */
export const otherWays = (p) => p.page.locator('main:not([inert]) a[href="#/begin"]').first().evaluate((link) => {
  let folded = link.closest('details:not([open])');
  while (folded) {
    folded.open = true;
    folded = link.closest('details:not([open])');
  }
});

/**
 * Gets a passport with its sheet. The wallet is opened unless the phone shows it already, as after a company's link.
 * @param {Phone} p
 * @param {{country?: string, vault?: string, prf?: boolean, checked?: boolean}} [options] prf as for the phone; with
 *   checked, each screen is checked
 */
export async function begin(p, { country = 'xz', vault = 'Vault One', prf = true, checked = false } = {}) {
  const see = async (name) => {
if (checked) await check(p.page, name);
};
  if (!p.page.url().includes('dcann-wallet')) await p.open();
  await otherWays(p);
  await see('welcome');
  await follow(p, 'Get a passport');
  await p.page.getByLabel(new RegExp(`^Test country ${country.toUpperCase()}`)).check();
  await see('begin-country');
  await press(p, 'Continue');
  const sheet = await readSheet(p);
  await see('begin-sheet');
  await press(p, 'I have my sheet');
  await see('begin-words');
  await typeWordsBack(p, sheet.words);

await shows(p, 'Protect it with a passkey');
  await see('begin-passkey');
  await press(p, 'Create a passkey');
  if (!prf) await answer(p, 'Keep them in this browser');

await p.page.getByLabel(vault).check();
  await see('begin-vault');
  await press(p, 'Use this vault');
  await p.page.getByRole('heading', { name: 'Choose your vault' }).waitFor({ state: 'detached' });
  await signedIn(p);
  return sheet;
}

/** Opens the passport with the passkey, from the first screen. @param {Phone} p */
export async function comeBack(p) {
  await press(p, 'Open my passport');
  await signedIn(p);
}

/** Loads the wallet anew, and unlocks it. @type {(p: Phone, hash?: string) => Promise<void>} */
export async function reopen(p, hash) {
  await p.page.goto('about:blank');
  await p.open(hash);
  await comeBack(p);
}

/** Types a sheet into the screen that asks for it. @type {(p: Phone, sheet: Sheet) => Promise<void>} */
export async function typeSheet(p, { id, words }) {
  await p.page.getByLabel('Passport number').fill(id);
  await p.page.getByLabel('The 24 words').fill(words.join(' '));
  await press(p, 'Continue');
}
