// The list of offers that a wallet's host serves, matched with her tags and wishes on her own device. docs/offers.md has the
// rules. Nothing here checks a signature: do that with Offer, for those that are shown.
import { demand, Refusal } from './form.js'
import { daysOf } from './permission.js'

/**
 * @import { Consideration, Party } from './permission.js'
 *
 * @typedef {object} Listed An offer as the host lists it.
 * @property {string} text
 * @property {Party} company as the host has proved it
 * @property {string} id
 * @property {string} title
 * @property {string[]} tags
 * @property {number} days the life of the grant
 * @property {number} worth money over that life in ten-thousandths, or a discount in percent
 * @property {string} currency empty unless she gets money
 * @property {unknown} [terms] the address of its terms
 *
 * @typedef {{text: string, until?: string}} Wish until is its last day, such as 2027-03-31
 * @typedef {{offer: Listed, wishes: string[], tags: string[]}} Ranked With those of her wishes and tags that it matches.
 */

const isASCII = (/** @type {string} */ text) => !/[^ -~]/.test(text)
const isText = (/** @type {unknown} */ value) => typeof value === 'string'
const decoder = new TextDecoder()

const bytes = new Uint8Array(20 * 8192) // the offers of a company are no longer

/**
 * The payloads of a company's offers; undefined for one that cannot be read. They are decoded as one JSON array, which is much
 * faster. So is setFromBase64, which older browsers lack.
 * @param {any[]} texts @returns {any[]}
 */
function payloadsOf(texts) {
  try {
    let end = 0
    for (const text of texts) {
      const part = text.slice(text.indexOf('.') + 1, text.lastIndexOf('.'))
      const written = /** @type {any} */ (bytes.subarray(end)).setFromBase64?.(part, { alphabet: 'base64url' }).written
      const binary = written === undefined ? atob(part.replaceAll('-', '+').replaceAll('_', '/')) : ''
      for (let i = 0; i < binary.length; i++) bytes[end + i] = binary.charCodeAt(i)
      end += written ?? binary.length
      bytes[end++] = 0x2c // a comma
    }
    const payloads = JSON.parse(`[${decoder.decode(bytes.subarray(0, end))}0]`)
    if (payloads.length === texts.length + 1) return payloads
  } catch {
    // One of them is no offer.
  }
  return texts.length > 1 ? texts.map((text) => payloadsOf([text])[0]) : []
}

/**
 * The offers in the answer of GET /v1/offers that have not expired. One that cannot be read is left out, since a later
 * release may know it.
 * @param {any} list parsed JSON @param {number} now in seconds @returns {Listed[]}
 */
export function readOffers(list, now = Date.now() / 1000) {
  if (list?.v > 1) throw new Refusal('newer', `the list of offers has version ${Number(list.v)}: a later release can read it`)
  demand(list?.v === 1 && Array.isArray(list.companies), 'expected a list of offers')
  /** @type {Listed[]} */
  const all = []
  for (const { offers, ...company } of list.companies) {
    const texts = Array.isArray(offers) ? offers.slice(0, 20) : []
    const payloads = payloadsOf(texts)
    for (let i = 0; i < texts.length; i++) {
      const { iss, id, exp, title, tags, authorization_details: details } = payloads[i] ?? {}
      const { life, consideration, terms } = details?.[0] ?? {}
      const days = daysOf(life)
      const worth = worthOf(consideration, days)
      const currency = (worth > 0 && consideration.currency) || ''
      const good = isText(id) && isText(title) && isText(currency) && Array.isArray(tags) && tags.every(isText)
      if (good && iss === company.id && now < exp && worth >= 0)
        all.push({ text: texts[i], company, id, title, tags, days, worth, currency, terms: terms?.uri })
    }
  }
  return all
}

/** A payment for each access counts once, since the company need not come back.
 * @param {Consideration | undefined} c @param {number} days */
function worthOf(c, days) {
  if (c?.kind !== 'money') return c?.percent ?? 0
  const [amount, period] = [Math.round(Number(c.amount) * 10000), daysOf(c.per)]
  return period ? (amount * days - ((amount * days) % period)) / period : amount
}

/** The words of English and German that say nothing about what is wanted. */
const fillers = new Set(`a an and for i in like my need new of on or some the to want with would
  brauche das dem den der die ein eine einen einem fur ich im mein meine meinen mit mochte neue neuen neuer neues oder
  suche und von zu`.split(/\s+/))

const stem = (/** @type {string} */ word) => (word.length > 3 && word.endsWith('s') ? word.slice(0, -1) : word)

/** The words of a text that count for a match: in lower case, without accents and without a plural s. @param {string} text */
export function wordsOf(text) {
  const words = isASCII(text)
    ? text.toLowerCase().replaceAll("'", '').match(/[a-z0-9]+/g)
    : text.normalize('NFKD').replace(/[\p{M}'’]/gu, '').toLowerCase().replaceAll('ß', 'ss').replaceAll('ς', 'σ')
      .match(/[\p{L}\p{N}]+/gu)
  return (words ?? []).filter((word) => !fillers.has(word)).map(stem)
}

/** @template T @param {[string, T][]} pairs */
function index(pairs) {
  /** @type {Map<string, T[]>} */
  const map = new Map()
  for (const [key, value] of pairs) map.set(key, [...(map.get(key) ?? []), value])
  return map
}

/** @type {(a: string, b: string) => number} */
const compare = (a, b) => (a === b ? 0 : a < b ? -1 : 1)

/**
 * All offers, ordered by what she gets, each with the wishes and tags that it matches.
 * @param {Listed[]} offers
 * @param {{tags?: string[], wishes?: Wish[], today?: string}} hers today is a day such as 2027-01-15
 * @returns {Ranked[]}
 */
export function rankOffers(offers, { tags = [], wishes = [], today = new Date().toISOString().slice(0, 10) } = {}) {
  const wished = wishes.filter(({ until }) => !until || until >= today).map(({ text }) => ({ text, words: wordsOf(text) }))
  const byWord = index(wished.flatMap(({ words }, at) => words.map((word) => /** @type {[string, number]} */ ([word, at]))))
  const byTag = index([...new Set(tags)].map((tag) => [stem(tag), tag]))
  /** @type {(candidates: number[], tags: string[], words: string[]) => string[]} */
  const fitting = (candidates, tags, words) => candidates.sort((a, b) => a - b).map((at) => wished[at])
    .filter((wish) => wish.words.some((w) => tags.includes(w)) || wish.words.every((w) => words.includes(w))).map((w) => w.text)
  /** @type {Map<string, number>} how many offers pay in each currency */
  const uses = new Map()
  const ranked = offers.map((offer) => {
    if (offer.currency) uses.set(offer.currency, (uses.get(offer.currency) ?? 0) + 1)
    const own = offer.tags.map(stem)
    const words = wished.length > 0 ? wordsOf(`${offer.title} ${offer.tags.join(' ')}`) : []
    const candidates = lookUp(byWord, words)
    const tags = lookUp(byTag, own)
    return { offer, wishes: candidates.length > 0 ? fitting(candidates, own, words) : [], tags: tags[1] ? tags.sort() : tags }
  })
  return ranked.sort(({ offer: a }, { offer: b }) =>
    (a.currency !== b.currency && ((uses.get(b.currency) ?? 0) - (uses.get(a.currency) ?? 0) || compare(a.currency, b.currency)))
    || b.worth - a.worth || a.days - b.days || (a.company !== b.company && compare(a.company.id, b.company.id))
    || compare(a.id, b.id))
}

/** The values of some keys, each once. @template T @param {Map<string, T[]>} map @param {string[]} keys */
function lookUp(map, keys) {
  /** @type {T[]} */
  const found = []
  for (let i = 0; i < keys.length; i++) {
    const values = map.get(keys[i])
    if (values) found.push(...values.filter((value) => !found.includes(value)))
  }
  return found
}
