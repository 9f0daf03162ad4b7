// Lets a holder compare a figure, such as a salary, with peers (apps/FORMAT.md, "Comparison"). A coalition
// publishes questions, each member answers with ranges, and the coalition publishes a table of counts with added noise.
import { sha256, toBase64 } from './bytes.js'
import {
  ensure,
  ensureKnownMembers,
  isLabel,
  isObject,
  isTime,
  isTitle,
  matches,
  quote,
  readStrictly,
  Refusal,
} from './form.js'

/**
 * @typedef {object} Questions
 * @property {string} id
 * @property {'month' | 'quarter' | 'year'} every
 * @property {string[]} names of the questions, in the order of a table. The last is value
 * @property {Record<string, number[]>} edges by name: where each range begins
 * @property {Record<string, Record<string, string>>} texts by language: title, and each name. Untrusted
 * @property {string} digest as in terms.s256 of the offer
 *
 * @typedef {Record<string, number>} Answer by name: the index of a range
 * @typedef {{questions: Questions, period: string, iat: number, counts: any[]}} Table
 * @typedef {Record<string, [number, number]>} Group for some names, the first and the last range
 * @typedef {{size: number, sizeError: number, counts: number[], countError: number, rows: number}} Distribution
 */

/** The size of the smallest group in which a rank is given. */
export const minGroup = 200

/** The name of the file with an answer, in its strand (a folder in the holder's vault). */
export const answerFile = 'answer.json'

const tableMembers = ['v', 'iss', 'id', 'period', 'iat', 'questions', 'by', 'edges', 'epsilon', 'counts']
const reservedNames = ['value', 'questions', 'title']

const isPeriod = matches(/^\d{4}(-(Q[1-4]|0[1-9]|1[0-2]))?$/)

/** @param {any} list */
function isEdges(list) {
  if (!Array.isArray(list) || list.length < 2 || list.length > 32) return false
  if (!list.every((edge) => Number.isInteger(edge) && Math.abs(edge) <= 1e15)) return false
  return list.every((edge, i) => i === 0 || edge > list[i - 1])
}

/** @param {string} text */
function parseOrUndefined(text) {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/**
 * Checks the form of questions. The reason of an error is invalid.
 * @param {Uint8Array} bytes
 * @returns {Promise<Questions>}
 */
export async function readQuestions(bytes) {
  const json = parseOrUndefined(new TextDecoder().decode(bytes))
  ensure(json?.v === 1, `the questions have the version ${quote(json?.v)}: expected 1; upgrade this library`)
  ensureKnownMembers(json, 'the questions', ['v', 'id', 'every', 'by', 'edges', 'texts'])
  ensure(isLabel(json.id) && json.id.length <= 24, `id ${quote(json.id)}: expected a label of at most 24 characters`)
  ensure(
    ['month', 'quarter', 'year'].includes(json.every),
    `every ${quote(json.every)}: expected month, quarter or year`,
  )

  const by = isObject(json.by) ? Object.keys(json.by).sort() : []
  const validNames = by.every((name) => isLabel(name) && !reservedNames.includes(name))
  ensure(by.length >= 1 && by.length <= 4 && validNames, 'by: expected 1 to 4 questions, each with a label as its name')

  const names = [...by, 'value']
  const edges = { ...json.by, value: json.edges }
  ensure(
    names.every((name) => isEdges(edges[name])),
    'expected 2 to 32 ascending whole numbers for each question',
  )
  const cells = names.reduce((product, name) => product * edges[name].length, 1)
  ensure(cells <= 2048, 'expected at most 2048 cells')

  ensure(isObject(json.texts) && json.texts.en, 'texts: expected those for en')
  for (const [language, texts] of Object.entries(json.texts)) {
    ensureKnownMembers(texts, `texts ${quote(language)}`, [...names, 'title'])
    ensure(
      /^[a-z]{2,3}$/.test(language) && [...names, 'title'].every((name) => isTitle(texts[name])),
      `texts ${quote(language)}: expected a title and a text for each question, of 1 to 100 characters that can be seen`,
    )
  }

  return { id: json.id, every: json.every, names, edges, texts: json.texts, digest: toBase64(await sha256(bytes)) }
}

/**
 * The id of the strand for an answer.
 * @param {{id: string}} questions
 * @param {string} coalition its identifier
 */
export const answerStrandId = ({ id }, coalition) => `${id}-${coalition.slice(-6)}`

/**
 * The content of answerFile.
 * @param {Questions} questions
 * @param {Answer} answer
 */
export function writeAnswer(questions, answer) {
  const { digest, names } = questions
  const ranges = Object.fromEntries(names.map((name) => [name, answer[name]]))
  const text = JSON.stringify({ questions: digest, ...ranges })
  ensure(readAnswer(questions, text), 'expected the index of a range for each question')
  return text
}

/**
 * The answer in a file, if it is one to these questions.
 * @param {Questions} questions
 * @param {string} text
 * @returns {Answer | undefined}
 */
export function readAnswer({ digest, names, edges }, text) {
  const { questions, ...answer } = parseOrUndefined(text) ?? {}
  if (questions !== digest || Object.keys(answer).length !== names.length) return undefined

  const inRange = names.every((name) => Number.isInteger(answer[name]) && answer[name] in edges[name])
  return inRange ? answer : undefined
}

/**
 * The table in a text, if it is one for these questions, and the coalition has signed it. The reason of an error is
 * invalid, too-large or bad-signature.
 * @param {string} text
 * @param {Questions} questions
 * @param {import('./permission.js').Party} coalition its proved record
 * @returns {Promise<Table>}
 */
export async function verifyTable(text, questions, coalition) {
  const { content, keyId, signedBy } = await readStrictly(text.trim(), 'dcann-benchmark+jwt', 64 << 10)
  ensureKnownMembers(content, 'the table', tableMembers)
  const { iss, id, period, iat, by, epsilon, counts } = content
  const { names, edges, digest } = questions
  ensure(epsilon === 'ln2' && isTime(iat) && isPeriod(period), 'expected a table with epsilon ln2, iat and a period')

  ensureKnownMembers(by, 'by', names.slice(0, -1))
  const tableEdges = { ...by, value: content.edges }
  const sameEdges = names.every((name) => JSON.stringify(tableEdges[name]) === JSON.stringify(edges[name]))
  const sameQuestions = id === questions.id && content.questions === digest && sameEdges
  ensure(iss === coalition.id && sameQuestions, 'the table is of another coalition, or for other questions')

  const dimensions = names.map((name) => edges[name].length)
  ensure(hasDimensions(counts, dimensions), 'counts: expected a whole number for each cell')

  const key = coalition.record?.keys.find(
    (listed) => listed.id === keyId && listed.use.includes('sign') && (listed.retired ?? Infinity) > iat,
  )
  if (!key || !(await signedBy(key.key))) throw new Refusal('bad-signature', `${coalition.id} has not signed the table`)
  return { questions, period, iat, counts }
}

/**
 * Whether counts is a nested array of whole numbers with these lengths.
 * @param {any} counts
 * @param {number[]} dimensions
 * @returns {boolean}
 */
function hasDimensions(counts, dimensions) {
  if (dimensions.length === 0) return Number.isInteger(counts) && Math.abs(counts) <= 1e9
  if (!Array.isArray(counts) || counts.length !== dimensions[0]) return false
  return counts.every((part) => hasDimensions(part, dimensions.slice(1)))
}

/**
 * Adds the cells of a group. The errors are two standard deviations of the noise. A count may be negative.
 * @param {Table} table
 * @param {Group} [group]
 * @returns {Distribution}
 */
export function distributionOf({ questions: { names, edges }, counts: all }, group = {}) {
  let rows = [all]
  for (const name of names.slice(0, -1)) {
    const [first, last] = Object.hasOwn(group, name) ? group[name] : [0, Infinity]
    rows = rows.flatMap((part) => part.slice(first, last + 1))
  }

  const counts = edges.value.map((_, range) => sum(rows.map((row) => row[range])))

  // The noise of each cell has a standard deviation of 2.
  const errorOf = (/** @type {number} */ cells) => Math.ceil(4 * Math.sqrt(cells))
  return {
    size: sum(counts),
    sizeError: errorOf(rows.length * counts.length),
    counts,
    countError: errorOf(rows.length),
    rows: rows.length,
  }
}

const sum = (/** @type {number[]} */ numbers) => numbers.reduce((a, b) => a + b, 0)

/**
 * The share of a group that has less than somebody in this range, in whole percent. low and high allow for the noise,
 * and for the holder's place within the range. A group below minGroup has no rank.
 * @param {Distribution} distribution
 * @param {number} value the index of the holder's range
 */
export function rankIn({ size, counts, rows }, value) {
  if (size < minGroup) return undefined

  /**
   * The percentage of the group below a range, and its error.
   * @param {number} range
   */
  function shareBelow(range) {
    const below = sum(counts.slice(0, range))
    const rest = size - below

    // Propagate the noise of the cells to the quotient below / size.
    const spread = range * rest * rest + (counts.length - range) * below * below
    return { percent: (100 * below) / size, error: (400 * Math.sqrt(rows * spread)) / size / size }
  }

  const start = shareBelow(value)
  const end = shareBelow(value + 1)
  const percent = clampPercent(Math.floor((start.percent + end.percent) / 2 + 0.5))
  const low = clampPercent(Math.floor(start.percent - start.error))
  const high = clampPercent(Math.ceil(end.percent + end.error))
  return { percent, low: Math.min(low, percent), high: Math.max(high, percent) }
}

/** @param {number} percent */
const clampPercent = (percent) => Math.min(Math.max(percent, 0), 100)
