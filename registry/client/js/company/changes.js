// Reads a gate's feed for the names of ended grants (apps/FORMAT.md, "News and notices"). It verifies no
// receipt: that takes the provider's former keys, which a resolver does not serve.
import { isName, matches, split } from '../form.js'
import { ends } from '../receipts.js'
import { check, convertRefusal } from './errors.js'
import { readJSON } from './gate.js'

export const isFeedCursor = matches(/^[!-~]{0,128}$/)

// These limit the time and memory that a feed can take.
const maxPages = 1000
const maxReceipts = 1000

/**
 * Reads a feed to its end. `isComplete` is false if grants may have ended that `grants` does not name.
 * @param {import('./abort.js').Signal} signal
 * @param {import('./vaults.js').Vaults} vaults
 * @param {string} provider
 * @param {string} cursor
 */
export async function readFeed(signal, vaults, provider, cursor) {
  let login = await vaults.login(signal, provider)

  /** @type {Set<string>} */
  const names = new Set()
  let wasReset = false
  let more = true
  for (let pages = 0; more && pages < maxPages; pages++) {
    if (Date.now() >= login.renewAt) login = await vaults.login(signal, provider)
    const route = `dcann/news?${new URLSearchParams({ after: cursor, rewind: 'short' })}`
    const page = await login.gate.call(signal, 'GET', route, login.token, (reply) => readJSON(reply, 'next'))

    const receipts = page.receipts ?? []
    const isValid = Array.isArray(receipts) && receipts.length <= maxReceipts && isFeedCursor(page.next)
    const advances = page.next !== cursor || page.reset || !page.more
    check(isValid && advances, 'wrong-gate', 'the gate returned an invalid page of its grant feed')

    for (const line of receipts) {
      const context = 'the grant feed has an invalid receipt'
      const { payload } = await convertRefusal(() => split(line?.receipt), context, 'wrong-gate')
      if (ends(payload.event) && isName(payload.grant)) names.add(payload.grant)
    }
    wasReset ||= Boolean(page.reset)
    more = Boolean(page.more)
    cursor = page.next
  }
  return { grants: [...names], cursor, isComplete: !wasReset && !more }
}
