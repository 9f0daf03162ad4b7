// Fetches the offer, questions and table of a coalition: a company that lets its members compare themselves with
// their peers (see compare.js). No request has a parameter, a cookie or a referrer.
import { readQuestions, verifyTable } from './compare.js'
import { Refusal } from './form.js'
import { fetchHTTP1 } from './http1.js'
import { Offer } from './offer.js'

/** @import { Party } from './permission.js' */

const questionsPath = '/.well-known/dcann-questions'
const maxOffers = 20
const KiB = 1024

/**
 * Whether the terms of an offer or a grant are a coalition's questions.
 * @param {unknown} uri
 */
export const isQuestions = (uri) => typeof uri === 'string' && uri.endsWith(questionsPath)

/**
 * @param {Party} company
 * @param {string} path
 */
function addressOf({ record }, path) {
  if (!record?.domain) throw new Refusal('no-coalition', 'expected an active company with a domain')
  const scheme = record.domain.startsWith('localhost:') ? 'http' : 'https'
  return `${scheme}://${record.domain}${path}`
}

/**
 * @param {string} address
 * @param {number} maxBytes
 */
async function fetchFile(address, maxBytes) {
  const parts = []
  try {
    const response = await fetchHTTP1(address, {
      redirect: 'error',
      credentials: 'omit',
      referrerPolicy: 'no-referrer',
      signal: AbortSignal.timeout(20_000),
    })
    if (!response.ok || !response.body) throw new Error(`status ${response.status}`)

    const reader = response.body.getReader()
    let size = 0
    while (true) {
      const { value } = await reader.read()
      if (!value) break
      size += value.length
      if (size > maxBytes) {
        await reader.cancel()
        throw new Refusal('too-large', `${address} has more than ${maxBytes} bytes`)
      }
      parts.push(value)
    }
  } catch (error) {
    if (error instanceof Refusal) throw error
    throw new Refusal('unreachable', `${address}: ${/** @type {Error} */ (error).message}`)
  }
  return new Blob(parts)
}

/** @param {string} text an offer or a comment on each line */
function parseOffers(text) {
  const lines = text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line && !line.startsWith('#'))

  const offers = []
  for (const line of lines.slice(0, maxOffers)) {
    try {
      offers.push(new Offer(line))
    } catch {
      // Skip it: a later release may know its format.
    }
  }
  return offers
}

/**
 * Fetches and verifies a coalition's offer and its questions. table() fetches and verifies the whole table, which is
 * undefined while there is none. The reason of an error is no-coalition, unreachable, or one of Offer and verifyTable.
 * @param {Party} company its proved record
 * @param {number} [now] in seconds
 */
export async function fetchCoalition(company, now) {
  const uri = addressOf(company, questionsPath)
  const offersFile = await fetchFile(addressOf(company, '/.well-known/dcann-offers'), 256 * KiB)
  const offers = parseOffers(await offersFile.text())
  const offer = offers.find(({ permission }) => permission.terms?.uri === uri)
  if (!offer) throw new Refusal('no-coalition', `${company.id} has no offer to compare its members`)
  await offer.check(company, now)

  const questionsFile = await fetchFile(uri, 16 * KiB)
  const questions = await readQuestions(new Uint8Array(await questionsFile.arrayBuffer()))
  if (questions.digest !== offer.permission.terms?.s256) {
    throw new Refusal('invalid', `${company.id} serves other questions than its offer names`)
  }

  async function table() {
    const tableFile = await fetchFile(addressOf(company, '/.well-known/dcann-benchmarks'), 64 * KiB)
    const text = await tableFile.text()
    return text ? verifyTable(text, questions, company) : undefined
  }
  return { offer, questions, table }
}
