// Ranks the offers that a wallet's host lists, by the holder's tags and wishes, on the holder's device
// (docs/apps/offers.md). Nothing here checks a signature: do that with Offer, for those that are shown.
import { fromBase64 } from './bytes.js'
import { ensure, Refusal } from './form.js'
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
 * @property {string} currency empty unless the holder gets money
 * @property {unknown} [terms] the address of its terms
 *
 * @typedef {{text: string, until?: string}} Wish until is its last day, such as 2027-03-31
 * @typedef {{offer: Listed, wishes: string[], tags: string[]}} Ranked With the wishes and tags that it matches.
 */

const isASCII = (/** @type {string} */ text) => !/[^ -~]/.test(text)
const isText = (/** @type {unknown} */ value) => typeof value === 'string'
const decoder = new TextDecoder()

const maxOffers = 20 // of one company

/** It is three times as fast as fromBase64, but older browsers do not have it. */
const nativeFromBase64 = /** @type {any} */ (Uint8Array).fromBase64

/**
 * The payload of an offer, or undefined if it cannot be read.
 * @param {any} text
 * @returns {any}
 */
function payloadOf(text) {
  try {
    const part = text.slice(text.indexOf('.') + 1, text.lastIndexOf('.'))
    return JSON.parse(decoder.decode(nativeFromBase64?.(part, { alphabet: 'base64url' }) ?? fromBase64(part)))
  } catch {
    return undefined
  }
}

/**
 * The offers in the answer of GET /v1/offers that have not expired. One that cannot be read is left out, since a later
 * release may know it.
 * @param {any} list parsed JSON
 * @param {number} now in seconds
 * @returns {Listed[]}
 */
export function readOffers(list, now = Date.now() / 1000) {
  if (list?.v > 1) {
    throw new Refusal('newer', `the list of offers has version ${Number(list.v)}: a later release can read it`)
  }
  ensure(list?.v === 1 && Array.isArray(list.companies), 'expected a list of offers')

  /** @type {Listed[]} */
  const validOffers = []
  for (const { offers, ...company } of list.companies) {
    const texts = Array.isArray(offers) ? offers.slice(0, maxOffers) : []
    for (const text of texts) {
      const { iss, id, exp, title, tags, authorization_details: details } = payloadOf(text) ?? {}
      const { life, consideration, terms } = details?.[0] ?? {}
      const days = daysOf(life)
      const worth = worthOf(consideration, days)
      const currency = worth > 0 && consideration.currency ? consideration.currency : ''

      const isWellFormed = isText(id) && isText(title) && isText(currency) && Array.isArray(tags) && tags.every(isText)
      if (isWellFormed && iss === company.id && now < exp && worth >= 0) {
        validOffers.push({ text, company, id, title, tags, days, worth, currency, terms: terms?.uri })
      }
    }
  }
  return validOffers
}

/**
 * A payment for each access counts once, since the company need not come back.
 * @param {Consideration | undefined} consideration
 * @param {number} days
 */
function worthOf(consideration, days) {
  if (consideration?.kind !== 'money') return consideration?.percent ?? 0

  const amount = Math.round(Number(consideration.amount) * 10000)
  const period = daysOf(consideration.per)
  if (!period) return amount

  const total = amount * days
  return (total - (total % period)) / period // integer division
}

/** The words of English and German that say nothing about what is wanted. */
const stopWords = new Set(
  `a an and for i in like my need new of on or some the to want with would
  brauche das dem den der die ein eine einen einem fur ich im mein meine meinen mit mochte neue neuen neuer neues oder
  suche und von zu`.split(/\s+/),
)

const stem = (/** @type {string} */ word) => (word.length > 3 && word.endsWith('s') ? word.slice(0, -1) : word)

/** @param {string} text */
function splitWords(text) {
  if (isASCII(text)) {
    return text
      .toLowerCase()
      .replaceAll("'", '')
      .match(/[a-z0-9]+/g)
  }

  const unaccented = text.normalize('NFKD').replace(/[\p{M}'’]/gu, '')
  const folded = unaccented.toLowerCase().replaceAll('ß', 'ss').replaceAll('ς', 'σ')
  return folded.match(/[\p{L}\p{N}]+/gu)
}

/**
 * The words of a text that count for a match: in lower case, without accents and without a plural s.
 * @param {string} text
 */
export function wordsOf(text) {
  const words = splitWords(text) ?? []
  return words.filter((word) => !stopWords.has(word)).map(stem)
}

/**
 * @template T
 * @param {T[]} values
 * @param {(value: T) => string[]} keysOf
 */
function indexBy(values, keysOf) {
  /** @type {Map<string, T[]>} */
  const map = new Map()
  for (const value of values) {
    for (const key of keysOf(value)) map.set(key, [...(map.get(key) ?? []), value])
  }
  return map
}

/**
 * @param {string} a
 * @param {string} b
 */
function compare(a, b) {
  if (a === b) return 0
  return a < b ? -1 : 1
}

/**
 * All offers, ordered by what the holder gets, each with the wishes and tags that it matches.
 * @param {Listed[]} offers
 * @param {{tags?: string[], wishes?: Wish[], today?: string}} interests today is a day such as 2027-01-15
 * @returns {Ranked[]}
 */
export function rankOffers(offers, { tags = [], wishes = [], today = new Date().toISOString().slice(0, 10) } = {}) {
  const currentWishes = wishes
    .filter(({ until }) => !until || until >= today)
    .map(({ text }, position) => ({ text, position, words: wordsOf(text) }))
  const wishesByWord = indexBy(currentWishes, (wish) => wish.words)
  const tagsByStem = indexBy([...new Set(tags)], (tag) => [stem(tag)])

  const ranked = offers.map((offer) => {
    const stems = offer.tags.map(stem)
    const words = currentWishes.length > 0 ? wordsOf(`${offer.title} ${offer.tags.join(' ')}`) : []
    const candidates = lookUp(wishesByWord, words)
    const matchingTags = lookUp(tagsByStem, stems)
    if (matchingTags[1]) matchingTags.sort() // only if there are several
    return { offer, wishes: matchingWishes(candidates, stems, words), tags: matchingTags }
  })
  return sortByWorth(ranked)
}

/**
 * A wish matches if one of its words is a tag of the offer, or if the offer has all of its words.
 * @param {{text: string, position: number, words: string[]}[]} wishes
 * @param {string[]} offerTags
 * @param {string[]} offerWords
 */
function matchingWishes(wishes, offerTags, offerWords) {
  if (wishes.length === 0) return []
  return wishes
    .filter(
      ({ words }) => words.some((word) => offerTags.includes(word)) || words.every((word) => offerWords.includes(word)),
    )
    .sort((a, b) => a.position - b.position)
    .map((wish) => wish.text)
}

/**
 * Sorts by currency, the most common first, and then by worth.
 * @param {Ranked[]} ranked
 */
function sortByWorth(ranked) {
  /** @type {Map<string, number>} */
  const counts = new Map()
  const countOf = (/** @type {string} */ currency) => counts.get(currency) ?? 0
  for (const { offer } of ranked) {
    if (offer.currency) counts.set(offer.currency, countOf(offer.currency) + 1)
  }

  return ranked.sort(({ offer: a }, { offer: b }) => {
    if (a.currency !== b.currency) return countOf(b.currency) - countOf(a.currency) || compare(a.currency, b.currency)
    return b.worth - a.worth || a.days - b.days || compare(a.company.id, b.company.id) || compare(a.id, b.id)
  })
}

/**
 * The values of some keys, each once.
 * @template T
 * @param {Map<string, T[]>} map
 * @param {string[]} keys
 */
function lookUp(map, keys) {
  /** @type {T[]} */
  const found = []
  for (let i = 0; i < keys.length; i++) {
    const values = map.get(keys[i])
    if (values) found.push(...values.filter((value) => !found.includes(value)))
  }
  return found
}
