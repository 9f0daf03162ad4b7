// What a coalition serves on its accredited domain. No request has a parameter, a cookie or a referrer.
import { readQuestions, verifyTable } from './compare.js'
import { Refusal } from './form.js'
import { Offer } from './offer.js'

/** @import { Party } from './permission.js' */

const questionsPath = '/.well-known/dcann-questions'

/** Whether the terms of an offer or a grant are a coalition's questions. @param {unknown} uri */
export const isQuestions = (uri) => typeof uri === 'string' && uri.endsWith(questionsPath)

/** @param {Party} company @param {string} path */
function addressOf({ record }, path) {
  if (!record?.domain) throw new Refusal('no-coalition', 'expected an active company with a domain')
  return `${record.domain.startsWith('localhost:') ? 'http' : 'https'}://${record.domain}${path}`
}

/** @param {string} address @param {number} most bytes */
async function get(address, most) {
  const parts = []
  try {
    const response = await fetch(address,
      { redirect: 'error', credentials: 'omit', referrerPolicy: 'no-referrer', signal: AbortSignal.timeout(20_000) })
    if (!response.ok || !response.body) throw new Error(`status ${response.status}`)
    const reader = response.body.getReader()
    for (let part, size = 0; (part = (await reader.read()).value); parts.push(part))
      if ((size += part.length) > most) {
        await reader.cancel()
        throw new Refusal('too-large', `${address} has more than ${most} bytes`)
      }
  } catch (error) {
    throw error instanceof Refusal ? error : new Refusal('unreachable', `${address}: ${/** @type {Error} */ (error).message}`)
  }
  return new Blob(parts)
}

/**
 * A coalition's checked offer, and the questions whose digest that has. table() fetches and verifies the whole table, which
 * is undefined while there is none. The reason of an error is no-coalition, unreachable, or one of Offer and verifyTable.
 * @param {Party} company its proved record @param {number} [now] in seconds
 */
export async function fetchCoalition(company, now) {
  const uri = addressOf(company, questionsPath)
  const file = await (await get(addressOf(company, '/.well-known/dcann-offers'), 256 << 10)).text()
  const offer = file.split('\n').map((line) => line.trim()).filter((line) => line && !line.startsWith('#')).slice(0, 20)
    .flatMap((line) => {
      try {
        return new Offer(line)
      } catch {
        return [] // a later release may know it
      }
    }).find(({ permission }) => permission.terms?.uri === uri)
  if (!offer) throw new Refusal('no-coalition', `${company.id} has no offer to compare its members`)
  await offer.check(company, now)
  const questions = await readQuestions(new Uint8Array(await (await get(uri, 16 << 10)).arrayBuffer()))
  if (questions.digest !== offer.permission.terms?.s256)
    throw new Refusal('invalid', `${company.id} serves other questions than its offer names`)
  async function table() {
    const text = await (await get(addressOf(company, '/.well-known/dcann-benchmarks'), 64 << 10)).text()
    return text ? verifyTable(text, questions, company) : undefined
  }
  return { offer, questions, table }
}
