// The wallet's texts by key. Journeys find controls and messages through these, so that rewording one changes no test.
import { readFileSync } from 'node:fs'
import { languages } from '../../../../apps/webwallet/page/ui/text.js'

/** @typedef {Record<string, string | number>} Parameters the values of a text's {placeholders} */

/**
 * The texts, by language and key.
 * @type {Record<string, import('../../../../apps/webwallet/page/ui/text.js').Texts>}
 */
export const texts = {}

for (const code of Object.keys(languages)) {
  const main = await import(`../../../../apps/webwallet/page/texts/${code}.js`)
  const more = await import(`../../../../apps/webwallet/page/texts/more/${code}.js`)
  texts[code] = { ...main.default, ...more.default }
}

/**
 * Returns the forms that a text can take with these parameters: two if it has a plural and no count is given.
 * @param {string} key
 * @param {Parameters} parameters
 * @param {string} language
 * @returns {string[]}
 */
function formsOf(key, parameters, language) {
  const text = texts[language][key]
  if (text === undefined) throw new Error(`the wallet has no text ${key}`)
  if (typeof text === 'string') return [text]
  if (parameters.count === undefined) return [text.one, text.other]
  return [parameters.count === 1 ? text.one : text.other]
}

/**
 * Returns a text as the wallet shows it. Every placeholder needs a value.
 * @param {string} key
 * @param {Parameters} [parameters]
 * @param {string} [language]
 */
export function msg(key, parameters = {}, language = 'en') {
  const forms = formsOf(key, parameters, language)
  if (forms.length > 1) throw new Error(`the text ${key} needs a count`)

  return forms[0].replace(/\{(\w+)\}/g, (_, name) => {
    if (parameters[name] === undefined) throw new Error(`the text ${key} needs a value for {${name}}`)
    return parameters[name].toLocaleString(language)
  })
}

/** @param {string} text */
const escaped = (text) => text.replace(/[.*+?^$(){}|[\]\\]/g, '\\$&')

/**
 * Returns a pattern that finds an English text anywhere. A placeholder without a value matches anything.
 * @param {string} key
 * @param {Parameters} [parameters]
 */
export function msgLike(key, parameters = {}) {
  /** @param {string} part a placeholder, or the text between two */
  function sourceOf(part) {
    if (!part.startsWith('{')) return escaped(part)
    const value = parameters[part.slice(1, -1)]
    return value === undefined ? '.*' : escaped(value.toLocaleString('en'))
  }

  const sources = formsOf(key, parameters, 'en').map((form) =>
    form
      .split(/(\{\w+\})/)
      .map(sourceOf)
      .join(''),
  )
  return new RegExp(`(?:${sources.join('|')})`)
}

/**
 * Like msgLike, but the text must come first.
 * @param {string} key
 * @param {Parameters} [parameters]
 */
export const msgFirst = (key, parameters) => new RegExp(`^${msgLike(key, parameters).source}`)

/**
 * Like msgLike, but nothing may come before or after the text.
 * @param {string} key
 * @param {Parameters} [parameters]
 */
export const msgOnly = (key, parameters) => new RegExp(`^${msgLike(key, parameters).source}$`)

/**
 * Returns the accessible name of a button in a row, such as "Restore: photo.png".
 * @param {string} key of the button's text
 * @param {string} title of the row
 */
export const rowButton = (key, title) => `${msg(key)}: ${title}`

/**
 * Answers a request with a module of an earlier release's wallet. Its English texts get today's wording, key by key, so
 * that the same steps can drive it.
 * @param {import('playwright-core').Route} route
 * @param {string} path of the module's file
 */
export async function serveEarlierModule(route, path) {
  if (!/\/texts\/(more\/)?en\.js$/.test(path)) return route.fulfill({ path })

  const earlier = await import(`data:text/javascript;base64,${readFileSync(path, 'base64')}`)
  const reworded = Object.entries(earlier.default).map(([key, text]) => [key, texts.en[key] ?? text])
  const body = `export default ${JSON.stringify(Object.fromEntries(reworded))}`
  return route.fulfill({ contentType: 'text/javascript', body })
}
