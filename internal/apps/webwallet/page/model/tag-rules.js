// The rules by which tags are suggested from her records. The screen shows this table, and the wallet's DESIGN.md has it too.
//
// No rule may suggest what hints at a special category of data: health, pregnancy, diet, religion, politics, a trade union,
// origin or sex life. A tag comes only from this table, and never from the text of a record.
import { wordsOf } from '../../../../../registry/client/js/matching.js'
import { paymentOf } from './sums.js'

/** @import { Entry } from './records.js' */

/**
 * @typedef {object} Rule
 * @property {string} tag
 * @property {string} shape
 * @property {number} least records in a year
 * @property {string[]} words one must be in the name of a purchase, or of a transaction's payee. With none, every record counts
 */

/** @type {Rule[]} */
export const rules = /** @type {[string, string, number, string][]} */ ([
  ['coffee', 'purchase', 6, 'coffee espresso kaffee kaffeebohnen'],
  ['tea', 'purchase', 6, 'tea teabags oolong rooibos teebeutel'],
  ['books', 'purchase', 5, 'paperback hardcover hardback novel taschenbuch'],
  ['bicycle', 'purchase', 3, 'bicycle bike cycling fahrrad'],
  ['garden', 'purchase', 4, 'garden gardening compost garten blumenerde'],
  ['pets', 'purchase', 4, 'dog cat hundefutter katzenfutter katzenstreu'],
  ['games', 'purchase', 4, 'playstation xbox nintendo brettspiel'],
  ['outdoors', 'purchase', 3, 'camping hiking tent zelt wanderschuhe'],
  ['cafes', 'transaction', 12, 'cafe coffee starbucks'],
  ['cinema', 'transaction', 4, 'cinema cineworld odeon kino cinemaxx'],
  ['rail', 'transaction', 6, 'rail railway trainline amtrak bahn sncf sbb'],
  ['travel', 'transaction', 4, 'airline airways lufthansa ryanair easyjet hotel airbnb'],
  ['music', 'listening', 500, ''],
  ['films', 'viewing', 50, ''],
]).map(([tag, shape, least, words]) => ({ tag, shape, least, words: words.split(' ').filter(Boolean) }))

/** @type {Record<string, (record: Entry) => string>} */
const textOf = {
  purchase: (record) => (Number(record.price) < 0 ? '' : record.name),
  transaction: (record) => paymentOf('transaction', record)?.seller ?? '',
}

/**
 * Adds to the count of each rule the records that it matches. Refunds, and money that has come in, match none.
 * @param {Map<Rule, number>} counts @param {string} shape @param {Entry[]} records
 */
export function countMatches(counts, shape, records) {
  const texts = shape in textOf ? records.map((record) => wordsOf(textOf[shape](record))) : []
  for (const rule of rules.filter((rule) => rule.shape === shape)) {
    const words = wordsOf(rule.words.join(' '))
    const matches = words.length === 0 ? records : texts.filter((text) => text.some((word) => words.includes(word)))
    counts.set(rule, (counts.get(rule) ?? 0) + matches.length)
  }
}

/** The rules that have enough records, in the table's order. @param {Map<Rule, number>} counts */
export const suggestions = (counts) =>
  rules.map((rule) => ({ rule, count: counts.get(rule) ?? 0 })).filter(({ rule, count }) => count >= rule.least)
