// Checks the accessibility and the layout of the screen that a page shows.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import axe from 'axe-core'
import { routes } from '../../../../apps/webwallet/page/routes.js'
import { keyboardFaults } from './keyboard.mjs'
import { layoutFaults, otherLanguages, translate, withTextSize } from './large.mjs'
import { phoneSize } from './phone.mjs'

/** @import { Page } from 'playwright-core' */

const deskSize = { width: 1280, height: 800 }

// The rules that can find something serious. The others take time, and their findings would be dropped.
const seriousRules = axe
  .getRules()
  .map(({ ruleId }) => ruleId)
  .filter((ruleId) => {
    const rule = axe._audit.rules.find(({ id }) => id === ruleId)
    if (!rule.enabled || !['serious', 'critical'].includes(rule.impact)) return false
    return !rule.tags.some((tag) => ['experimental', 'deprecated'].includes(tag))
  })

// The rules whose findings depend on colours, sizes or words.
const visualRules = ['color-contrast', 'link-in-text-block', 'scrollable-region-focusable', 'button-name', 'link-name']

/**
 * Returns what these rules of axe-core find. Large text needs the contrast of normal text, since it stands in for that.
 * @param {Page} page
 * @param {string[]} rules
 */
async function violations(page, rules) {
  const hasAxe = await page.evaluate('"axe" in window')
  if (!hasAxe) await page.evaluate(axe.source) // the page's policy forbids a script element

  const checks = {
    'color-contrast': { options: { contrastRatio: { normal: { expected: 4.5 }, large: { expected: 4.5 } } } },
  }
  /** @type {import('axe-core').Result[]} */
  const all = await page.evaluate((options) => window.axe.run(options).then((r) => r.violations), {
    runOnly: rules,
    checks,
    preload: false,
    resultTypes: ['violations'],
  })
  return all.flatMap((v) => v.nodes.map((node) => `${v.id} at ${node.target}: ${node.failureSummary}`))
}

/**
 * Saves STEM-phone.png, -dark, -desk, -desk-dark, and for a language -de and -de-large.
 * @param {Page} page
 * @param {string} stem
 * @param {string[]} languages
 */
async function saveShots(page, stem, languages) {
  /** @param {string} variant */
  const shoot = (variant, fullPage = true) => page.screenshot({ path: `${stem}-${variant}.png`, fullPage })
  await shoot('phone')
  await page.emulateMedia({ colorScheme: 'dark' })
  await shoot('dark')
  await page.emulateMedia({ colorScheme: 'light' })

  for (const code of languages) {
    await translate(page, code, async () => {
      await shoot(code)
      await page.setViewportSize({ ...phoneSize, height: 2400 }) // a picture of the full page would reset the size of text
      await withTextSize(page, 200, () => shoot(`${code}-large`, false))
      await page.setViewportSize(phoneSize)
    })
  }

  await page.setViewportSize(deskSize)
  await shoot('desk')
  await page.emulateMedia({ colorScheme: 'dark' })
  await shoot('desk-dark')
  await page.emulateMedia({ colorScheme: 'light' })
}

/**
 * The screens whose accessibility this process has checked.
 * @type {Set<string>}
 */
const checkedScreens = new Set()

/**
 * Returns which screen the page shows. In the wallet that is the route, with or without the navigation and a dialog.
 * Other sites have few pages, so there each name is a screen.
 * @param {Page} page
 * @param {string} name
 */
async function screenOf(page, name) {
  const { hash } = new URL(page.url())
  const route = routes.find((r) => r.hash.test(hash))
  if (!route) return name

  const frame = await page.evaluate(() =>
    ['nav', 'dialog:modal'].filter((part) => document.querySelector(part)?.checkVisibility()),
  )
  return `${route.hash} ${frame}`
}

/**
 * Returns what is wrong with the page at 360 px, by axe-core, by its layout and by the keyboard. axe-core's second run
 * is in dark mode, and for a screen of the wallet also at 200% text and in each other language.
 * @param {Page} page
 * @param {string} name
 * @param {{width: number, height: number}} ownSize the size at which the keyboard is tried
 */
async function accessibilityFaults(page, name, ownSize) {
  const found = []

  /**
   * @param {string} when
   * @param {string[]} faults
   */
  const addFaults = (when, faults) => found.push(...faults.map((text) => when + text))
  addFaults('', [...(await violations(page, seriousRules)), ...(await layoutFaults(page))])

  const checkDarkMode = async (/** @type {string} */ when) => {
    await page.emulateMedia({ colorScheme: 'dark' })
    addFaults(`in dark mode, ${when}`, await violations(page, visualRules))
    await page.emulateMedia({ colorScheme: 'light' })
  }

  const languages = await otherLanguages(page)
  if (languages.length === 0) await checkDarkMode('')
  for (const code of languages) {
    await withTextSize(page, 200, async () => addFaults('at 200% text, ', await layoutFaults(page)))
    await translate(page, code, async () => {
      addFaults(`in ${code}, `, await layoutFaults(page))
      await withTextSize(page, 200, async () => {
        addFaults(`at 200% text in ${code}, `, await layoutFaults(page))
        await checkDarkMode(`at 200% text in ${code}, `)
      })
    })
  }

  if (process.env.JOURNEY_SHOTS) await saveShots(page, join(process.env.JOURNEY_SHOTS, name), languages)
  await page.setViewportSize(ownSize)
  return [...found, ...(await keyboardFaults(page))]
}

/**
 * Fails if the screen that the page shows has a fault at a width of 360 px. A screen's first visit gets the full check
 * of accessibility, and later visits only that of the layout. Every visit gets the full check if
 * JOURNEY_CHECK=every-visit, or if JOURNEY_SHOTS names a directory for screenshots.
 * @param {Page} page
 * @param {string} name labels the screen in a failure and in the names of screenshots
 * @param {{first?: boolean}} [options] first makes this visit count as the first
 */
export async function checkScreen(page, name, { first = false } = {}) {
  const originalSize = page.viewportSize() ?? phoneSize
  await page.setViewportSize(phoneSize)

  const screen = await screenOf(page, name)
  const everyVisit = process.env.JOURNEY_CHECK === 'every-visit' || process.env.JOURNEY_SHOTS
  const isFullCheck = first || everyVisit || !checkedScreens.has(screen)
  checkedScreens.add(screen)

  const found = isFullCheck ? await accessibilityFaults(page, name, originalSize) : await layoutFaults(page)
  await page.setViewportSize(originalSize)
  assert.ok(found.length === 0, `the screen ${name}:\n${found.join('\n')}`)
}
