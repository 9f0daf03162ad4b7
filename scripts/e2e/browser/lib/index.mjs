// The entry point for journeys: tests that drive a browser against real servers. scripts/e2e/README.md says how to run
// one.
import { after, beforeEach, test as nodeTest } from 'node:test'
import { avoidMonthEnd } from './calendar.mjs'
import { serveWorkTree } from './live.mjs'
import { closeBrowser, closePhones } from './phone.mjs'
import { restoreTestbed, startTestbed, stopTestbed } from './testbed.mjs'

export { month, monthName } from './calendar.mjs'
export { checkScreen } from './check.mjs'
export { markSecret, newPhone } from './phone.mjs'
export { dcann, register, startDemo, testbed, until } from './testbed.mjs'

/** @type {Promise<void> | undefined} */
let testbedStarted

const timeout = 600_000

// Node's --test-name-pattern cannot choose journeys: it runs the hook `after` as soon as the first file has none to
// play.
const chosenPrefixes = (process.env.JOURNEY_ONLY ?? '').split('|')

beforeEach(() => avoidMonthEnd(timeout))
after(() => Promise.all([closeBrowser(), stopTestbed()]))

/**
 * Declares a journey. All journeys of a process share one testbed, and run one after the other, each with all servers
 * up. The month does not turn during a journey. A journey also fails for an error on a console, and if the wallet's
 * host got more than it needs.
 * @param {string} name
 * @param {(t: import('node:test').TestContext) => Promise<void>} journey
 * @param {{testbed?: boolean}} [options] testbed: false for a journey that needs none of its servers
 */
export function test(name, journey, { testbed = true } = {}) {
  if (!chosenPrefixes.some((start) => name.startsWith(start))) return

  nodeTest(name, { timeout }, async (t) => {
    if (testbed) {
      const front = process.env.JOURNEY_LIVE ? serveWorkTree : async (port) => port
      testbedStarted ??= startTestbed(front)
      await testbedStarted
    }
    await restoreTestbed()

    let failure
    try {
      await journey(t)
    } catch (error) {
      failure = error
    }

    const findings = await closePhones(failure !== undefined)
    if (findings.length > 0) throw new Error([failure?.stack, ...findings].filter(Boolean).join('\n'))
    if (failure) throw failure
  })
}
