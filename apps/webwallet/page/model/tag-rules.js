// The rules by which tags are suggested from the holder's records. The screen shows this table, and the wallet's
// DESIGN.md has it too.
//
// A shape is a type of record, such as "purchase".
//
// No rule may suggest what hints at a special category of data: health, pregnancy, diet, religion, politics, a trade
// union, origin or sex life. A tag comes only from this table, and never from the text of a record.
import { wordsOf } from '../../../../registry/client/js/matching.js'
import { paymentOf } from './sums.js'

/** @import { Entry } from './records.js' */

/**
 * @typedef {object} Rule
 * @property {string} tag
 * @property {string} shape
 * @property {number} least the minimum number of matching records in a year
 * @property {string[]} words one must be in the name of a purchase, or of a transaction's payee. With none, every
 *   record counts
 */

/** @type {Rule[]} */
export const rules = [
  { tag: 'coffee', shape: 'purchase', least: 6, words: ['coffee', 'espresso', 'kaffee', 'kaffeebohnen'] },
  { tag: 'tea', shape: 'purchase', least: 6, words: ['tea', 'teabags', 'oolong', 'rooibos', 'teebeutel'] },
  { tag: 'books', shape: 'purchase', least: 5, words: ['paperback', 'hardcover', 'hardback', 'novel', 'taschenbuch'] },
  { tag: 'bicycle', shape: 'purchase', least: 3, words: ['bicycle', 'bike', 'cycling', 'fahrrad'] },
  { tag: 'garden', shape: 'purchase', least: 4, words: ['garden', 'gardening', 'compost', 'garten', 'blumenerde'] },
  { tag: 'pets', shape: 'purchase', least: 4, words: ['dog', 'cat', 'hundefutter', 'katzenfutter', 'katzenstreu'] },
  { tag: 'games', shape: 'purchase', least: 4, words: ['playstation', 'xbox', 'nintendo', 'brettspiel'] },
  { tag: 'outdoors', shape: 'purchase', least: 3, words: ['camping', 'hiking', 'tent', 'zelt', 'wanderschuhe'] },
  { tag: 'cafes', shape: 'transaction', least: 12, words: ['cafe', 'coffee', 'starbucks'] },
  { tag: 'cinema', shape: 'transaction', least: 4, words: ['cinema', 'cineworld', 'odeon', 'kino', 'cinemaxx'] },
  {
    tag: 'rail',
    shape: 'transaction',
    least: 6,
    words: ['rail', 'railway', 'trainline', 'amtrak', 'bahn', 'sncf', 'sbb'],
  },
  {
    tag: 'travel',
    shape: 'transaction',
    least: 4,
    words: ['airline', 'airways', 'lufthansa', 'ryanair', 'easyjet', 'hotel', 'airbnb'],
  },
  { tag: 'music', shape: 'listening', least: 500, words: [] },
  { tag: 'films', shape: 'viewing', least: 50, words: [] },
]

/**
 * The text of a record in which the words are searched, by shape.
 * @type {Record<string, (record: Entry) => string>}
 */
const textOf = {
  purchase: (record) => (Number(record.price) < 0 ? '' : record.name),
  transaction: (record) => paymentOf('transaction', record)?.seller ?? '',
}

/**
 * Adds to the count of each rule the records that it matches. Refunds, and money that has come in, match none.
 * @param {Map<Rule, number>} counts
 * @param {string} shape
 * @param {Entry[]} records
 */
export function countMatches(counts, shape, records) {
  const texts = shape in textOf ? records.map((record) => wordsOf(textOf[shape](record))) : []
  for (const rule of rules.filter((rule) => rule.shape === shape)) {
    const words = wordsOf(rule.words.join(' '))
    const matches = words.length === 0 ? records : texts.filter((text) => text.some((word) => words.includes(word)))
    counts.set(rule, (counts.get(rule) ?? 0) + matches.length)
  }
}

/**
 * The rules that have enough records, in the table's order.
 * @param {Map<Rule, number>} counts
 */
export const suggestions = (counts) =>
  rules.map((rule) => ({ rule, count: counts.get(rule) ?? 0 })).filter(({ rule, count }) => count >= rule.least)
