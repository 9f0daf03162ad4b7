// Tests batches: retries after status 429, and truncated responses. The clock and the server are simulated.
import { deepStrictEqual, rejects } from 'node:assert'
import { mock, test } from 'node:test'
import { setImmediate as nextTick } from 'node:timers/promises'
import { Registry } from '../index.js'

mock.timers.enable({ apis: ['setTimeout', 'Date'] })

const registry = new Registry('http://resolver.example')
const quota = { type: 'https://dcann.org/problems/quota', retryAfter: 5 }

/** The line of a response for one identifier. The identifier x does not exist. */
function lineFor(id, withinBudget) {
  if (!withinBudget) return { id, status: 429, problem: quota }
  return { id, status: id === 'x' ? 404 : 200 }
}

/**
 * Replaces fetch, and serves one request for each budget. A budget is the number of identifiers that are answered, or
 * 'refused' for a 429 to the whole request. It returns a log of the requests: '5s ab' asked for a and b after 5 s.
 */
function serve(...budgets) {
  const startedAt = Date.now()
  const requests = []
  globalThis.fetch = async (_, { body }) => {
    const ids = JSON.parse(body)
    const budget = budgets[requests.length]
    requests.push(`${(Date.now() - startedAt) / 1000}s ${ids.join('')}`)
    if (budget === 'refused') {
      return Response.json(quota, { status: 429, headers: { 'content-type': 'application/problem+json' } })
    }

    const lines = ids.map((id, i) => JSON.stringify(lineFor(id, i < budget)))
    return new Response(lines.join('\n'), { headers: { 'content-type': 'application/x-ndjson' } })
  }
  return requests
}

/** Looks up one identifier for each letter, and returns their statuses. Time passes only while the client waits. */
async function lookUp(letters, options) {
  let settled = false
  const answers = registry.records([...letters], options).finally(() => {
    settled = true
  })
  answers.catch(() => {}) // awaited below

  await nextTick()
  while (!settled) {
    mock.timers.runAll()
    await nextTick()
  }

  const lines = await answers
  return lines.map(({ id, status }) => `${id}${status}`).join(' ')
}

await test('only status 429 is retried, and the results keep their order and duplicates', async () => {
  const requests = serve(2, 'refused', 1, 2)
  deepStrictEqual(await lookUp('axbac', { retryFor: 60_000 }), 'a200 x404 b200 a200 c200')
  deepStrictEqual(requests, ['0s axbac', '5s bac', '10s bac', '15s ac'])
})

await test('the results so far are returned when retryFor runs out', async () => {
  for (const secondBudget of [0, 'refused']) {
    const requests = serve(1, secondBudget)
    deepStrictEqual(await lookUp('ab', { retryFor: 9000 }), 'a200 b429')
    deepStrictEqual(requests, ['0s ab', '5s b'])
  }
})

await test('nothing is retried without retryFor', async () => {
  const requests = serve(1)
  deepStrictEqual(await lookUp('ab'), 'a200 b429')
  deepStrictEqual(requests, ['0s ab'])

  serve('refused')
  await rejects(lookUp('ab'), { kind: 'quota' })
})

await test('an abort signal ends the wait', async () => {
  const stop = new AbortController()
  const requests = serve(0)
  const lookup = registry.records(['a'], { retryFor: 60_000, signal: stop.signal })
  await nextTick()
  stop.abort()

  await rejects(lookup, { name: 'AbortError' })
  deepStrictEqual(requests, ['0s a'])
})

await test('a truncated response is an error, wherever it ends', async () => {
  const rows = ['a', 'b'].map((id) => lineFor(id, true))
  const whole = rows.map((row) => JSON.stringify(row)).join('\n')
  const respondWith = (text) => {
    globalThis.fetch = async () => new Response(text, { headers: { 'content-type': 'application/x-ndjson' } })
  }

  for (const call of [() => registry.records(['a', 'b']), () => registry.submitAll([{ text: 'a' }, { text: 'b' }])]) {
    for (let length = 0; length < whole.length; length++) {
      respondWith(whole.slice(0, length))
      await rejects(call(), { name: 'RegistryError', kind: 'unavailable', message: /[01] of 2 rows/ })
    }

    respondWith(`${whole}\n`)
    deepStrictEqual(await call(), rows)
  }
})
