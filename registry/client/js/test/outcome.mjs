// Tests the causeCode of errors, above all after a write that may have been stored. The servers are simulated.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { Gate, GateSession, generateKey, Registry } from '../index.js'
import { play, send, shared, vectorNamed } from './company-server.js'

const unknown = 'outcome-unknown'

const cut = (res) => res.destroy()
const proxyPage = (res) => send(res, 504, 'Gateway Timeout', {})
const problem = (status, kind, cause) => (res) => {
  const body = { type: `https://dcann.org/problems/${kind}`, reason: kind, cause, retryAfter: 1 }
  send(res, status, body, { 'content-type': 'application/problem+json', 'dcann-gate': '1' })
}

/** Starts a server that gives each request the next response, and a token to whoever asks for one. */
async function serve(t, ...responses) {
  const server = createServer((req, res) => {
    if (req.url.endsWith('/token')) send(res, 200, { access_token: 'token', expires_in: 300 })
    else responses.shift()(res)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${server.address().port}/`
}

const newOperation = () => ({ path: '/v1/operations', type: 'application/sd-jwt', text: 'signed~' })

const failureOf = (promise) =>
  promise.then(
    () => assert.fail('expected an error'),
    (error) => error,
  )

const causeOf = async (promise) => (await failureOf(promise)).causeCode

test('a write to a registry has the cause that says whether it may be stored', async (t) => {
  const cases = [
    [problem(503, 'unavailable', 'no-leader'), 'no-leader'],
    [problem(429, 'quota', 'of-a-later-release'), 'of-a-later-release'],
    [problem(409, 'conflict'), undefined],
    [problem(503, 'unavailable', unknown), unknown],
    [problem(503, 'unavailable'), unknown],
    [problem(500, 'internal'), unknown],
    [proxyPage, unknown],
    [cut, unknown],
  ]
  for (const [response, want] of cases) {
    const registry = new Registry(await serve(t, response, response))
    assert.equal(await causeOf(registry.submit(newOperation())), want)
    assert.equal(await causeOf(registry.submitAll([newOperation()])), want)
  }
})

test('the code does not replace the cause of a JavaScript error, and a read has no outcome', async (t) => {
  const registry = new Registry(await serve(t, problem(503, 'unavailable', 'stopping'), cut))
  const error = await failureOf(registry.info())
  assert.deepEqual([error.causeCode, error.cause], ['stopping', undefined])
  assert.equal(await causeOf(registry.info()), undefined)
})

test('the outcome stays unknown when later tries fail otherwise, also at another node', async (t) => {
  const closed = createServer()
  await once(closed.listen(0, '127.0.0.1'), 'listening')
  const down = new Registry(`http://127.0.0.1:${closed.address().port}`)
  const limited = problem(429, 'quota', 'rate-limit')
  const line = { status: 429, problem: { type: 'https://dcann.org/problems/quota', cause: 'creation-limit' } }
  const lines = (res) =>
    send(res, 200, `${JSON.stringify(line)}\n`.repeat(2), { 'content-type': 'application/x-ndjson' })
  const registry = new Registry(await serve(t, cut, limited, limited, lines))
  closed.close()
  const operation = newOperation()

  assert.equal(await causeOf(down.submit(operation)), undefined)
  await assert.rejects(registry.submit(operation), { name: 'TypeError', causeCode: unknown })
  await assert.rejects(registry.submit(operation), { kind: 'quota', causeCode: unknown })
  assert.equal(await causeOf(down.submit(operation)), unknown)
  assert.equal(await causeOf(registry.submit(newOperation())), 'rate-limit')

  const rows = await registry.submitAll([operation, newOperation()])
  assert.deepEqual([rows[0].problem.cause, rows[1].problem.cause], [unknown, 'creation-limit'])
})

test('a write that is aborted on its way has an unknown outcome', async (t) => {
  const controller = new AbortController()
  const registry = new Registry(await serve(t, () => controller.abort()))
  const write = registry.submit(newOperation(), { signal: controller.signal })
  await assert.rejects(write, { name: 'AbortError', causeCode: unknown })
})

test("a holder's write to a gate has the cause that says whether it may be stored", async (t) => {
  const signer = { id: shared.company, keyId: 'auth-1', key: await generateKey() }
  const sessionAt = async (...responses) =>
    new GateSession(new Gate('provider', await serve(t, ...responses), { retryFor: 60_000 }), signer)

  const full = problem(507, 'full', 'disk-full')
  const cases = [
    [[full], 'disk-full'],
    [[problem(404, 'not-found')], undefined],
    [[cut], unknown],
    [[proxyPage], unknown],
    [[(res) => send(res, 200, {})], unknown],
    [[problem(503, 'unavailable'), problem(401, 'unauthorised'), full], unknown],
  ]
  for (const [responses, want] of cases) {
    const session = await sessionAt(...responses)
    assert.equal(await causeOf(session.revoke('name')), want)
  }

  const reader = await sessionAt(cut)
  assert.equal(await causeOf(reader.places()), undefined)
})

test('a company gets the causes of its resolver and of a gate', async (t) => {
  const vector = vectorNamed('resume: in force')
  const world = await play(t, vector, { maxRetries: 1 })
  world.routes['/one/dcann/token'] = (res) => send(res, 200, { access_token: 'token', expires_in: 300 })

  const full = problem(507, 'full', 'disk-full')
  const cases = [
    [[full], 'disk-full'],
    [[problem(404, 'not-found')], undefined],
    [[cut, full], unknown],
    [[(res) => send(res, 200, { receipt: 'none' })], unknown],
  ]
  for (const [responses, want] of cases) {
    world.routes[`/one/dcann/grants/${vector.grant}`] = (res) => responses.shift()(res)
    assert.equal(await causeOf(world.company.giveUp(shared.grants.minimal)), want)
  }

  world.routes[`/v1/records/${shared.company}`] = problem(503, 'unavailable', 'timeout')
  assert.equal(await causeOf(world.company.resolve(shared.company)), 'timeout')
})
