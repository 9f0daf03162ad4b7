// What every screen must pass.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import axe from 'axe-core';
import { keyboardFaults } from './keyboard.mjs';
import { phoneSize } from './phone.mjs';

/** @import { Page } from 'playwright-core' */

const deskSize = { width: 1280, height: 800 };

/**
 * Returns what axe-core calls serious or critical.
 * @param {Page} page
 * @param {import('axe-core').RunOptions} options
 */
async function violations(page, options) {
  if (!await page.evaluate('"axe" in window')) await page.evaluate(axe.source); // the page's policy forbids a script element
  /** @type {import('axe-core').Result[]} */
  const all = await page.evaluate(
    `axe.run(${JSON.stringify({ ...options, preload: false, resultTypes: ['violations'] })}).then((r) => r.violations)`);
  return all.filter((v) => v.impact === 'serious' || v.impact === 'critical')
    .flatMap((v) => v.nodes.map((node) => `${v.id} at ${node.target}: ${node.failureSummary}`));
}

/**
 * Checks what the page shows now: axe-core finds nothing serious, also in dark mode, nothing scrolls sideways at 360 px, and
 * the keyboard reaches all. If JOURNEY_SHOTS names a directory, it gets NAME-phone.png, NAME-dark.png and NAME-desk.png.
 * @param {Page} page
 * @param {string} name
 */
export async function check(page, name) {
  const shots = process.env.JOURNEY_SHOTS;
  const shoot = (/** @type {string} */ sort) =>
    shots && page.screenshot({ path: join(shots, `${name}-${sort}.png`), fullPage: true });
  const before = page.viewportSize() ?? phoneSize;
  await page.setViewportSize(phoneSize);
  await shoot('phone');
  const found = await violations(page, {});
  const width = await page.evaluate(() => document.documentElement.scrollWidth);
  if (width > phoneSize.width) found.push(`it is ${width} px wide, and scrolls sideways`);

  await page.emulateMedia({ colorScheme: 'dark' });
  await page.evaluate(() => Promise.allSettled(
    document.getAnimations().filter((a) => a instanceof CSSTransition).map((a) => a.finished)));
  await shoot('dark');
  found.push(...(await violations(page, { runOnly: ['color-contrast'] })).map((text) => `in dark mode, ${text}`));
  await page.emulateMedia({ colorScheme: 'light' });

  if (shots) {
    await page.setViewportSize(deskSize);
    await shoot('desk');
  }
  await page.setViewportSize(before);
  found.push(...await keyboardFaults(page));
  assert.ok(found.length === 0, `the screen ${name}:\n${found.join('\n')}`);
}
