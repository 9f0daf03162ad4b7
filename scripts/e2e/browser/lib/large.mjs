// Shows a screen of the wallet with large text or in another language, and finds what no longer fits.
import { languages } from '../../../../apps/webwallet/page/ui/text.js'
import { texts } from './texts.mjs'

/** @import { Page } from 'playwright-core' */

/**
 * The languages beside the one in which Chromium shows the wallet. Other pages and browsers have none.
 * @param {Page} page
 */
export async function otherLanguages(page) {
  if (page.context().browser()?.browserType().name() !== 'chromium') return []

  const shown = await page.evaluate(() => {
    const isWallet = document.querySelector('script[src$="/page/main.js"]') !== null
    return isWallet ? document.documentElement.lang : ''
  })
  return shown ? Object.keys(languages).filter((code) => code !== shown) : []
}

/** @type {Map<string, {pattern: RegExp, to: string, letters: number}[]>} */
const dictionaries = new Map()

/**
 * Turns a text with {placeholders} into a pattern with named groups.
 * @param {string} text
 */
function patternOf(text) {
  const names = new Set()
  const escaped = text.replace(/[.*+?^$()|[\]\\]/g, '\\$&')
  const source = escaped.replace(/\{(\w+)\}/g, (_, name) => {
    if (names.has(name)) return '.+'
    names.add(name)
    return `(?<${name}>.+)`
  })
  return new RegExp(`^${source}$`)
}

const pluralForms = (text) => (typeof text === 'string' ? [text] : [text.one, text.other])

/**
 * Returns the texts of one language as patterns, each with its translation. The one with the most letters comes first.
 * @param {string} from
 * @param {string} to
 */
function dictionary(from, to) {
  const cached = dictionaries.get(from + to)
  if (cached) return cached

  const entries = []
  for (const key of Object.keys(texts[from])) {
    const translations = pluralForms(texts[to][key])
    for (const [i, text] of pluralForms(texts[from][key]).entries()) {
      const letters = text.replace(/\{\w+\}|\P{L}/gu, '').length
      if (letters > 2) entries.push({ pattern: patternOf(text), to: translations[i], letters })
    }
  }

  entries.sort((a, b) => b.letters - a.letters)
  dictionaries.set(from + to, entries)
  return entries
}

/**
 * Translates a text as the page shows it, including the values of its placeholders. Unknown parts stay as they are.
 * @param {string} text
 * @param {ReturnType<typeof dictionary>} entries
 * @returns {string}
 */
function translateText(text, entries) {
  const parts = text.split(' · ').map((part) => {
    const entry = entries.find(({ pattern }) => pattern.test(part))
    if (entry?.to === undefined) return part
    const values = entry.pattern.exec(part).groups ?? {}
    return entry.to.replace(/\{(\w+)\}/g, (_, name) => translateText(values[name] ?? '1', entries))
  })
  return parts.join(' · ')
}

/**
 * Runs a task while the page's texts are in another language. The wallet's own switch would build the screen anew, and
 * lose the step that a journey has reached. Dates and numbers stay as they are.
 * @param {Page} page
 * @param {string} code
 * @param {() => Promise<unknown>} task
 */
export async function translate(page, code, task) {
  const shown = await page.evaluateHandle(() => {
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
    const nodes = []
    while (walker.nextNode()) {
      if (walker.currentNode.parentElement?.localName !== 'option') {
        nodes.push(walker.currentNode)
      }
    }
    return nodes
  })

  const [lang, ...originalTexts] = await shown.evaluate((nodes) => [
    document.documentElement.lang,
    ...nodes.map((node) => node.data),
  ])
  const translated = originalTexts.map((text) => translateText(text, dictionary(lang, code)))

  /** @param {string[]} all the language's code, and then the text of each node */
  const showTexts = (all) =>
    shown.evaluate((nodes, [tag, ...words]) => {
      document.documentElement.lang = tag
      nodes.forEach((node, i) => {
        node.data = words[i]
      })
    }, all)

  await showTexts([code, ...translated])
  await task()
  await showTexts([lang, ...originalTexts])
}

const sessions = new WeakMap() // by page; closing one would also remove the page's virtual authenticator

/**
 * Runs a task with the browser's setting for the size of text.
 * @param {Page} page
 * @param {number} percent
 * @param {() => Promise<unknown>} task
 */
export async function withTextSize(page, percent, task) {
  const cdp = sessions.get(page) ?? (await page.context().newCDPSession(page))
  sessions.set(page, cdp)
  /** @param {number} standard */
  const set = (standard) => cdp.send('Page.setFontSizes', { fontSizes: { standard } })
  await set((16 * percent) / 100)
  await task()
  await set(16)
}

/**
 * Returns the faults of the layout: sideways scrolling, a navigation tab out of reach, and words that break across
 * lines. A word of more than 12 letters may break, since no line of a phone holds it at 200%.
 * @param {Page} page
 */
export const layoutFaults = (page) =>
  page.evaluate(() => {
    const { scrollWidth, clientWidth } = document.documentElement
    const faults = scrollWidth > clientWidth ? [`it is ${scrollWidth} px wide, and scrolls sideways`] : []
    for (const tab of document.querySelectorAll('nav a')) {
      if (tab.getBoundingClientRect().right > clientWidth) faults.push(`the tab ${tab.textContent} is out of reach`)
    }

    const isWallet = document.querySelector('script[src$="/page/main.js"]') !== null
    if (!isWallet) return faults

    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
    const range = new Range()
    while (walker.nextNode()) {
      const node = walker.currentNode
      range.selectNode(node)
      if (range.getClientRects().length < 2 || node.parentElement?.closest('code, .code, .hidden-visually')) continue

      // Find each word of 2 to 12 letters. It is broken if its rectangles lie on more than one line.
      for (const { 0: word, index } of node.data.matchAll(/(?<=^|\s)\p{L}{2,12}(?=[.,:;?!]?(\s|$))/gu)) {
        range.setStart(node, index)
        range.setEnd(node, index + word.length)
        const lines = new Set([...range.getClientRects()].filter(({ width }) => width > 0).map(({ top }) => top))
        if (lines.size > 1) faults.push(`the word ${word} is broken`)
      }
    }

    return faults
  })
