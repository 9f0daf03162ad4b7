// Tests the company library's deadlines, and its calls with a wrong clock.
import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import { test } from 'node:test'
import { day, split } from '../form.js'
import { play, send, shared, vectorNamed } from './company-server.js'

const file = '/one/s/1/a.txt'
const tokenRoute = '/one/dcann/token'
const provider = shared.metadata['/one'].dcann_provider
const patient = { timeout: 3_600_000, maxRetries: 1000 } // so that only a signal ends a call
const fails = (promise, reason) => assert.rejects(promise, { name: 'DcannError', reason })

/** Returns the arguments of the next request for a URL, which gets no response. */
function nextRequest(world, url) {
  return new Promise((resolve) => {
    world.routes[url] = (res, playVector) => resolve({ res, playVector })
  })
}

test('a signal ends each call at a silent server, and closes its connection', async (t) => {
  const world = await play(t, vectorNamed('resume: in force'), patient)
  const { company } = world
  const access = await world.resume()
  const record = `/v1/records/${shared.company}`
  const wanted = { purpose: 'Marketing', classes: ['Name'], life: 'P1D', redirectUri: 'https://shop.example/' }

  for (const [url, call] of [
    [record, (options) => company.resolve(shared.company, options)],
    [record, (options) => company.request({ ...wanted, ...options })],
    [record, (options) => company.accept(shared.requests.minimal, '/back', options)],
    [tokenRoute, (options) => world.resume(options)],
    [record, (options) => company.status(shared.grants.minimal, options)],
    [tokenRoute, (options) => company.status(shared.grants.minimal, options)],
    [tokenRoute, (options) => company.changes(provider, '', options)],
    [tokenRoute, (options) => company.giveUp(shared.grants.minimal, options)],
    [file, (options) => access.read('a.txt', options)],
    [file, (options) => access.stream('a.txt', options).next()],
    ['/one/s/1/?after=', (options) => access.files(options).next()],
    ['/one/s/1/purchase/?after=', (options) => access.records('purchase', options).next()],
  ]) {
    world.routes = {}
    const controller = new AbortController()
    const arrived = nextRequest(world, url)
    const result = call({ signal: controller.signal })
    const { res } = await arrived
    const closed = new Promise((resolve) => res.on('close', resolve))

    controller.abort()
    await fails(result, 'aborted')
    await closed
    await fails(call({ signal: controller.signal }), 'aborted')
  }
})

test('a deadline covers a stalled body, and the pauses between retries', async (t) => {
  const world = await play(t, undefined, patient)
  const access = await world.resume()

  for (const handler of [
    (res) => res.writeHead(200, { 'dcann-gate': '1' }).write('he'),
    (res) => send(res, 503, { reason: 'unavailable', retryAfter: 5 }),
  ]) {
    world.routes[file] = handler
    const expected = { name: 'DcannError', reason: 'aborted', retryable: true, message: /deadline/ }
    await assert.rejects(access.read('a.txt', { signal: AbortSignal.timeout(200) }), expected)
  }
})

test('an abort fails no other caller that shares the token renewal', async (t) => {
  const world = await play(t, undefined, patient)
  world.routes[file] = (res) => send(res, 200, 'hello')
  const access = await world.resume()
  world.now += 290

  const controller = new AbortController()
  const arrived = nextRequest(world, tokenRoute)
  const first = access.read('a.txt', { signal: controller.signal })
  const second = access.read('a.txt')
  const { playVector } = await arrived
  controller.abort()
  await fails(first, 'aborted')

  playVector()
  assert.equal(String(await second), 'hello')
})

test('a caller does not inherit a renewal that all others have left', async (t) => {
  const world = await play(t, undefined, patient)
  world.routes[file] = (res) => send(res, 200, 'hello')
  const access = await world.resume()
  world.now += 290

  const controller = new AbortController()
  const arrived = nextRequest(world, tokenRoute)
  const first = access.read('a.txt', { signal: controller.signal })
  await arrived
  delete world.routes[tokenRoute]

  controller.abort()
  assert.equal(String(await first.catch(() => access.read('a.txt'))), 'hello')
})

test('a long-lived signal keeps no listener, and other values are refused', async (t) => {
  const world = await play(t)
  const { signal } = new AbortController()
  await world.resume({ signal })
  assert.deepEqual(getEventListeners(signal, 'abort'), [])

  for (const options of [{ signal: 5000 }, signal]) await fails(world.resume(options), 'invalid')
})

test('a signal that many calls share ends them all', async (t) => {
  const world = await play(t, undefined, patient)
  const calls = 20
  const allArrived = new Promise((resolve) => {
    let requests = 0
    world.routes[tokenRoute] = (res) => {
      requests++
      if (requests % 2 === 0) send(res, 503, { reason: 'unavailable', retryAfter: 5 }) // half wait for a retry
      if (requests === calls) resolve()
    }
  })

  const controller = new AbortController()
  const results = Array.from({ length: calls }, () => fails(world.resume({ signal: controller.signal }), 'aborted'))
  await allArrived
  controller.abort()
  await Promise.all(results)
})

/** Calls status, with a deadline that passes once each of these URLs was requested. They get no response. */
async function statusWithSilent(world, ...urls) {
  const controller = new AbortController()
  const arrived = Promise.all(urls.map((url) => nextRequest(world, url)))
  const result = world.company.status(shared.grants.old, { signal: controller.signal })
  await arrived
  controller.abort(new DOMException('too late', 'TimeoutError'))
  return (await result).state
}

test("status takes a deadline for an outage at the vault, and for an error at the company's record", async (t) => {
  const world = await play(t, vectorNamed('status: unavailable until the grace ends'), patient)
  assert.equal(await statusWithSilent(world, tokenRoute), 'paused')

  world.vector = vectorNamed('status: unavailable after the grace')
  assert.equal(await statusWithSilent(world, tokenRoute), 'ended')
  await fails(statusWithSilent(world, `/v1/records/${shared.company}`), 'aborted')
})

test("status asks the vault while the customer's country is silent, and the other way round", async (t) => {
  const world = await play(t, vectorNamed('status: erased passport'), patient)
  const passport = `/v1/records/${split(shared.grants.old).payload.iss}`

  world.routes = { [tokenRoute]: () => {} }
  const erased = await world.company.status(shared.grants.old, { signal: AbortSignal.timeout(2000) })
  assert.deepEqual([erased.state, erased.reason], ['ended', 'passport-inactive'])

  world.vector = vectorNamed('status: revoked')
  world.routes = { [passport]: () => {} }
  const revoked = await world.company.status(shared.grants.old, { signal: AbortSignal.timeout(2000) })
  assert.deepEqual([revoked.state, revoked.reason], ['ended', 'revoked'])
})

/** Lets the gate's clock run ahead by some seconds. It returns the assertions' times, relative to the company's clock. */
function shiftGate(world, shift) {
  const times = []
  world.routes[tokenRoute] = (res, playVector, form) => {
    const time = split(form.get('client_assertion')).payload.iat - world.now
    times.push(time)
    res.setHeader('date', new Date((world.now + shift) * 1000).toUTCString())
    if (Math.abs(time - shift) <= 60) playVector()
    else send(res, 401, { error: 'invalid_client', reason: 'unauthorised' })
  }
  return times
}

test("a refused assertion is repeated once with the gate's time, at most a day away", async (t) => {
  const world = await play(t)
  for (const shift of [600, -day]) {
    const times = shiftGate(world, shift)
    await world.resume()
    assert.deepEqual(times, [0, shift])
  }

  // The second of these dates is after the grant's expiry.
  for (const shift of [-2 * day, 1000 * day]) {
    const times = shiftGate(world, shift)
    await fails(world.resume(), 'unauthorised')
    assert.deepEqual(times, [0, Math.sign(shift) * day])
  }
})

test("a grant that its gate does not know is expired only by the company's clock, and if the company can log in", async (t) => {
  const world = await play(t)
  const { exp } = split(shared.grants.minimal).payload
  let canLogIn = true
  world.routes[tokenRoute] = (res, _, form) => {
    res.setHeader('date', new Date((exp + 600) * 1000).toUTCString())
    if (canLogIn && form.get('scope') === 'grantee') send(res, 200, { access_token: 'token', expires_in: 300 })
    else send(res, 401, { error: 'invalid_client', reason: 'unauthorised' })
  }

  world.now = exp - 1
  await fails(world.resume(), 'unauthorised')
  world.now = exp
  await fails(world.resume(), 'expired')
  await world.company.giveUp(shared.grants.minimal)
  canLogIn = false
  await fails(world.resume(), 'unauthorised')
})
