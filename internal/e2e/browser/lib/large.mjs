// Shows a screen of the wallet with large text or in another language, and finds what no longer fits.
import { languages } from '../../../../internal/apps/webwallet/page/ui/text.js';

/** @import { Page } from 'playwright-core' */

const load = async (/** @type {string} */ code) => Object.assign({}, ...await Promise.all(['', 'more/'].map(async (folder) =>
  (await import(`../../../../internal/apps/webwallet/page/texts/${folder}${code}.js`)).default)));
const texts = Object.fromEntries(await Promise.all(Object.keys(languages).map(async (code) => [code, await load(code)])));

/** The languages beside the one in which Chromium shows the wallet. Other pages and browsers have none. @param {Page} page */
export async function otherLanguages(page) {
  const shown = page.context().browser()?.browserType().name() === 'chromium'
    && await page.evaluate(() => document.querySelector('script[src$="/page/main.js"]') && document.documentElement.lang);
  return shown ? Object.keys(languages).filter((code) => code !== shown) : [];
}

/** @type {Map<string, {pattern: RegExp, to: string, letters: number}[]>} */
const dictionaries = new Map();

/** The texts of one language as patterns, each with its translation. The one with the most letters comes first. */
function dictionary(/** @type {string} */ from, /** @type {string} */ to) {
  const forms = (/** @type {any} */ text) => (typeof text === 'string' ? [text] : [text.one, text.other]);
  if (!dictionaries.has(from + to)) {
    dictionaries.set(from + to, Object.keys(texts[from]).flatMap((key) => forms(texts[from][key]).map((text, i) => {
      const names = new Set();
      const source = text.replace(/[.*+?^$()|[\]\\]/g, '\\$&')
        .replace(/\{(\w+)\}/g, (_, name) => (names.has(name) ? '.+' : names.add(name) && `(?<${name}>.+)`));
      const letters = text.replace(/\{\w+\}|\P{L}/gu, '').length;
      return { pattern: new RegExp(`^${source}$`), to: forms(texts[to][key])[i], letters };
    })).filter(({ letters }) => letters > 2).sort((a, b) => b.letters - a.letters));
  }
  return dictionaries.get(from + to) ?? [];
}

/**
 * Runs a task while the page's texts are in another language. The wallet's own switch would build the screen anew, and lose
 * the step that a journey has reached. Dates and numbers stay as they are.
 * @param {Page} page @param {string} code @param {() => Promise<unknown>} task
 */
export async function translate(page, code, task) {
  const shown = await page.evaluateHandle(() => {
    const [walker, nodes] = [document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), []];
    while (walker.nextNode()) if (walker.currentNode.parentElement?.localName !== 'option') nodes.push(walker.currentNode);
    return nodes;
  });
  const [lang, ...before] = await shown.evaluate((nodes) => [document.documentElement.lang, ...nodes.map((node) => node.data)]);
  /** @type {(text: string) => string} */
  const inWords = (text) => text.split(' · ').map((part) => {
    const { pattern, to } = dictionary(lang, code).find(({ pattern }) => pattern.test(part)) ?? {};
    return to?.replace(/\{(\w+)\}/g, (_, name) => inWords(pattern?.exec(part)?.groups?.[name] ?? '1')) ?? part;
  }).join(' · ');
  const put = (/** @type {string[]} */ all) => shown.evaluate((nodes, [tag, ...words]) => {
    document.documentElement.lang = tag;
    nodes.forEach((node, i) => { node.data = words[i]; });
  }, all);
  await put([code, ...before.map(inWords)]);
  await task();
  await put([lang, ...before]);
}

const sessions = new WeakMap(); // by page; closing one would also remove the page's virtual authenticator

/** Runs a task with the browser's setting for the size of text.
 * @param {Page} page @param {number} percent @param {() => Promise<unknown>} task */
export async function textSize(page, percent, task) {
  const cdp = sessions.get(page) ?? await page.context().newCDPSession(page);
  sessions.set(page, cdp);
  const set = (/** @type {number} */ standard) => cdp.send('Page.setFontSizes', { fontSizes: { standard } });
  await set(16 * percent / 100);
  await task();
  await set(16);
}

/** Says if the page scrolls sideways, if a tab is out of reach, and which words are broken. A word of more than 12 letters may
 * be, since no line of a phone holds it at 200%. @param {Page} page */
export const layoutFaults = (page) => page.evaluate(() => {
  const { scrollWidth, clientWidth } = document.documentElement;
  const faults = scrollWidth > clientWidth ? [`it is ${scrollWidth} px wide, and scrolls sideways`] : [];
  for (const tab of document.querySelectorAll('nav a')) {
    if (tab.getBoundingClientRect().right > clientWidth) faults.push(`the tab ${tab.textContent} is out of reach`);
  }
  const [walker, range] = [document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), new Range()];
  for (let node; document.querySelector('script[src$="/page/main.js"]') && (node = walker.nextNode());) {
    range.selectNode(node);
    if (range.getClientRects().length < 2 || node.parentElement?.closest('code, .code, .hidden-visually')) continue;
    for (const { 0: word, index } of node.data.matchAll(/(?<=^|\s)\p{L}{2,12}(?=[.,:;?!]?(\s|$))/gu)) {
      range.setStart(node, index);
      range.setEnd(node, index + word.length);
      const lines = new Set([...range.getClientRects()].filter(({ width }) => width > 0).map(({ top }) => top));
      if (lines.size > 1) faults.push(`the word ${word} is broken`);
    }
  }
  return faults;
});
