// Texts, dates and names in the reader's language.
import { Store } from '../model/store.js'
import english from '../texts/en.js'

/** @typedef {Record<string, string | { one: string, other: string }>} Texts */

/** Each language, by its own name. To add one, add its files to texts/ and texts/more/. */
export const languages = { en: 'English', de: 'Deutsch' }

const settings = new Store('settings')

/** @type {Texts} */
let texts = english
let code = 'en'
let formats = 'en'
let needsMore = false

/** The code of the language in use. */
export const language = () => code

/** The language with the reader's region, for Intl. */
export const locale = () => formats

/**
 * Loads a language and remembers it. Without one, it loads the remembered one, or the browser's.
 * @param {string} [chosen]
 * @param {boolean} [whole] also loads what loadMoreTexts would
 */
export async function useLanguage(chosen, whole = false) {
  needsMore ||= whole
  if (chosen) settings.set('language', chosen)
  const wanted = [settings.get('language') ?? '', ...navigator.languages].map((tag) => tag.split('-')[0])
  const next = wanted.find((tag) => Object.hasOwn(languages, tag)) ?? 'en'
  const [first, more] = await Promise.all([
    next === 'en' ? { default: english } : import(`../texts/${next}.js`),
    needsMore ? import(`../texts/more/${next}.js`) : undefined,
  ])
  texts = { ...first.default, ...more?.default }
  document.documentElement.lang = code = next
  formats = navigator.languages.find((tag) => /^[a-z]+-[A-Z]{2}$/.test(tag) && tag.startsWith(code + '-')) ?? code
}

/** Adds the texts of texts/more/, which the first load leaves out. */
export async function loadMoreTexts() {
  needsMore = true
  const [wanted, more] = [code, await import(`../texts/more/${code}.js`)]
  if (wanted === code) texts = { ...texts, ...more.default }
}

/** @param {string} key */
export const hasText = (key) => Object.hasOwn(texts, key)

/**
 * The text of a key, with each {name} filled in. A text with the forms one and other goes by the parameter count.
 * A Date is written with its time of day.
 * @param {string} key
 * @param {Record<string, unknown>} [parameters]
 */
export function t(key, parameters = {}) {
  if (!hasText(key)) throw new Error(`there is no text ${key}`)
  const entry = texts[key]
  const one = typeof entry !== 'string' && new Intl.PluralRules(formats).select(Number(parameters.count)) === 'one'
  return (typeof entry === 'string' ? entry : one ? entry.one : entry.other).replace(/\{(\w+)\}/g, (_, name) => {
    const value = parameters[name]
    return value instanceof Date ? dateTime(value) : typeof value === 'number' ? value.toLocaleString(formats) : String(value)
  })
}

/** @param {Date | number} time a number is in ms */
export const date = (time) => new Date(time).toLocaleDateString(formats, { dateStyle: 'medium' })

/** @param {Date | number} time a number is in ms */
export const dateTime = (time) => new Date(time).toLocaleString(formats, { dateStyle: 'medium', timeStyle: 'short' })

/**
 * A span of time in one unit, rounded down: "71 hours".
 * @param {number} ms
 */
export function span(ms) {
  const units = /** @type {const} */ ([['day', 86400e3, 4], ['hour', 3600e3, 2], ['minute', 60e3, 2], ['second', 1e3, 0]])
  const [unit, size] = units.find(([, size, least]) => ms >= size * least) ?? units[3]
  return Math.max(0, Math.floor(ms / size)).toLocaleString(formats, { style: 'unit', unit, unitDisplay: 'long' })
}

/** @param {string} country two letters */
export function countryName(country) {
  if (/^(aa|q[m-z]|x[a-jl-z]|zz)$/.test(country)) return t('country.test', { code: country.toUpperCase() })
  return new Intl.DisplayNames(formats, { type: 'region' }).of(country.toUpperCase()) ?? country
}
