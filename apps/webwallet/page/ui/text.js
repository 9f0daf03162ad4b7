// Texts, dates and names in the reader's language.
import { Store } from '../model/store.js'
import english from '../texts/en.js'

/** @typedef {Record<string, string | { one: string, other: string }>} Texts */

/** Each language, by its own name. The browser wallet's DESIGN.md says how to add one. */
export const languages = { en: 'English', de: 'Deutsch' }

const settings = new Store('settings')

/** @type {Texts} */
let texts = english
let currentLanguage = 'en'
let currentLocale = 'en'
let needsMore = false

/** The code of the language in use. */
export const language = () => currentLanguage

/** The language with the reader's region, for Intl. */
export const locale = () => currentLocale

/**
 * Loads a language and remembers it. Without one, it loads the remembered one, or the browser's.
 * @param {string} [chosen]
 * @param {boolean} [withMoreTexts] also loads what loadMoreTexts would
 */
export async function useLanguage(chosen, withMoreTexts = false) {
  needsMore ||= withMoreTexts
  if (chosen) settings.set('language', chosen)
  const wanted = [settings.get('language') ?? '', ...navigator.languages].map((tag) => tag.split('-')[0])
  const next = wanted.find((tag) => Object.hasOwn(languages, tag)) ?? 'en'

  const [basic, more] = await Promise.all([
    next === 'en' ? { default: english } : import(`../texts/${next}.js`),
    needsMore ? import(`../texts/more/${next}.js`) : undefined,
  ])
  texts = { ...basic.default, ...more?.default }
  currentLanguage = next
  document.documentElement.lang = next
  currentLocale =
    navigator.languages.find((tag) => /^[a-z]+-[A-Z]{2}$/.test(tag) && tag.startsWith(currentLanguage + '-')) ??
    currentLanguage
}

/** Adds the texts of texts/more/, which the first load leaves out. */
export async function loadMoreTexts() {
  needsMore = true
  const wanted = currentLanguage
  const more = await import(`../texts/more/${currentLanguage}.js`)
  if (wanted === currentLanguage) texts = { ...texts, ...more.default }
}

/** @param {string} key */
export const hasText = (key) => Object.hasOwn(texts, key)

/**
 * The text of a key, with each {name} filled in. A text with the forms one and other goes by the parameter count. A
 * Date is written with its time of day.
 * @param {string} key
 * @param {Record<string, unknown>} [parameters]
 */
export function t(key, parameters = {}) {
  if (!hasText(key)) throw new Error(`there is no text ${key}`)
  const template = pluralForm(texts[key], parameters.count)
  return template.replace(/\{(\w+)\}/g, (_, name) => formatParameter(parameters[name]))
}

/**
 * @param {Texts[string]} entry
 * @param {unknown} count
 */
function pluralForm(entry, count) {
  if (typeof entry === 'string') return entry
  return new Intl.PluralRules(currentLocale).select(Number(count)) === 'one' ? entry.one : entry.other
}

/** @param {unknown} value */
function formatParameter(value) {
  if (value instanceof Date) return dateTime(value)
  if (typeof value === 'number') return value.toLocaleString(currentLocale)
  return String(value)
}

/** @param {Date | number} time a number is in ms */
export const date = (time) => new Date(time).toLocaleDateString(currentLocale, { dateStyle: 'medium' })

/** @param {Date | number} time a number is in ms */
export const dateTime = (time) =>
  new Date(time).toLocaleString(currentLocale, { dateStyle: 'medium', timeStyle: 'short' })

const seconds = { unit: 'second', unitMs: 1000 }
const timeUnits = [
  { unit: 'day', unitMs: 86_400_000, minCount: 4 },
  { unit: 'hour', unitMs: 3_600_000, minCount: 2 },
  { unit: 'minute', unitMs: 60_000, minCount: 2 },
]

/**
 * A duration in one unit, rounded down: "71 hours".
 * @param {number} ms
 */
export function durationText(ms) {
  const { unit, unitMs } = timeUnits.find(({ unitMs, minCount }) => ms >= unitMs * minCount) ?? seconds
  const count = Math.max(0, Math.floor(ms / unitMs))
  return count.toLocaleString(currentLocale, { style: 'unit', unit, unitDisplay: 'long' })
}

/** @param {string} country two letters */
export function countryName(country) {
  const isPrivateUseCode = /^(aa|q[m-z]|x[a-jl-z]|zz)$/.test(country)
  if (isPrivateUseCode) return t('country.test', { code: country.toUpperCase() })
  return new Intl.DisplayNames(currentLocale, { type: 'region' }).of(country.toUpperCase()) ?? country
}
