// Registry.records asks again for the lines that got 429. The clock and the server are simulated.
import { deepStrictEqual as same, rejects } from 'node:assert'
import { mock } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { Registry } from '../index.js'

mock.timers.enable({ apis: ['setTimeout', 'Date'] })

const registry = new Registry('http://resolver.example')
const quota = { type: 'https://dcann.org/problems/quota', retryAfter: 5 }

/** Serves one request for each budget. A budget is the number of lines that are answered; 'refused' is 429 for the request. */
function serve(...budgets) {
  const began = Date.now()
  const requests = []
  globalThis.fetch = async (_, { body }) => {
    const ids = JSON.parse(body)
    const budget = budgets[requests.length]
    requests.push(`${(Date.now() - began) / 1000}s ${ids.join('')}`)
    if (budget === 'refused') return Response.json(quota, { status: 429, headers: { 'content-type': 'application/problem+json' } })

    const lines = ids.map((id, i) => (i < budget ? { id, status: id === 'x' ? 404 : 200 } : { id, status: 429, problem: quota }))
    return new Response(lines.map((line) => JSON.stringify(line)).join('\n'), { headers: { 'content-type': 'application/x-ndjson' } })
  }
  return requests
}

/** Looks up one identifier for each letter. Time passes only while the client waits. */
async function lookUp(letters, options) {
  let settled = false
  const answers = registry.records([...letters], options).finally(() => (settled = true))
  answers.catch(() => {}) // awaited below
  for (await turn(); !settled; await turn()) mock.timers.runAll()
  return (await answers).map(({ id, status }) => `${id}${status}`).join(' ')
}

// Each line keeps its place, also that of an identifier which is listed twice. No other refusal is repeated.
let requests = serve(2, 'refused', 1, 2)
same(await lookUp('axbac', { retryFor: 60_000 }), 'a200 x404 b200 a200 c200')
same(requests, ['0s axbac', '5s bac', '10s bac', '15s ac'])

// The caller's time ends, and the answers so far are kept.
for (const second of [0, 'refused']) {
  requests = serve(1, second)
  same(await lookUp('ab', { retryFor: 9000 }), 'a200 b429')
  same(requests, ['0s ab', '5s b'])
}

// Without retryFor, there is one request.
requests = serve(1)
same(await lookUp('ab'), 'a200 b429')
same(requests, ['0s ab'])
serve('refused')
await rejects(lookUp('ab'), { kind: 'quota' })

// The signal ends the wait.
const stop = new AbortController()
requests = serve(0)
const stopped = registry.records(['a'], { retryFor: 60_000, signal: stop.signal })
await turn()
stop.abort()
await rejects(stopped, { name: 'AbortError' })
same(requests, ['0s a'])
