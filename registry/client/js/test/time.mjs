// Tries what the package does when the caller or the registry takes its time. Minutes pass on a simulated
// clock, and a simulated fetch answers, so that nothing depends on how fast this machine is.
import { deepStrictEqual as same, rejects } from 'node:assert'
import { mock } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { Registry } from '../index.js'

mock.timers.enable({ apis: ['setTimeout'] })
AbortSignal.timeout = (ms) => {
  const controller = new AbortController()
  setTimeout(() => controller.abort(new DOMException('too late', 'TimeoutError')), ms)
  return controller.signal
}

/** The newest request: where it goes on, and how its answer goes on. */
let asked
globalThis.fetch = async (url, { signal, headers }) => {
  signal.throwIfAborted()
  let body
  const stream = new ReadableStream({ start: (controller) => (body = controller) })
  signal.addEventListener('abort', () => body.error(signal.reason))
  const given = (step) => !signal.aborted && step() // after that, nobody reads
  asked = {
    after: new URL(url).searchParams.get('after'),
    send: (line) => given(() => body.enqueue(Buffer.from(JSON.stringify(line) + '\n'))),
    end: () => given(() => body.close()),
    cut: () => body.error(new TypeError('terminated')), // as fetch says it
  }
  return new Response(stream, { headers: { 'content-type': headers.accept } })
}

/** Lets seconds pass until the promise is settled. */
async function pass(promise) {
  let settled = false
  const settle = () => (settled = true)
  promise.then(settle, settle)
  for (; !settled; await turn()) mock.timers.tick(1000)
  return promise
}

const registry = new Registry('http://registry.example')
const one = { cursor: '1.1' }
const two = { cursor: '1.2' }
const over = { done: true, value: undefined }

/** Reads the first event. */
async function begin() {
  const events = registry.events({ follow: false })
  const first = events.next()
  asked.send(one)
  same((await first).value, one)
  return events
}

async function slowCaller() {
  const events = await begin()
  mock.timers.tick(600_000) // the caller works on the first event
  asked.send(two)
  asked.end()
  same((await events.next()).value, two)
  same(await events.next(), over)
}

/** A node closes the connection of a reader that is too slow for it. */
async function cutOff() {
  const events = await begin()
  const before = asked
  before.cut()
  const second = events.next()
  for (; asked === before; await turn()) mock.timers.tick(1000)
  same(asked.after, one.cursor)
  asked.send(two)
  same((await second).value, two)
  asked.end()
  same(await events.next(), over)
}

async function silentRegistry() {
  await rejects(pass(registry.events({ follow: false }).next()), { name: 'TimeoutError' })
  await rejects(pass(registry.submit({ path: '/v1/operations', text: 'a' })), { name: 'TimeoutError' })
}

async function longBatch() {
  const operations = [{ text: 'a' }, { text: 'b' }]
  const answers = [{ status: 201 }, { status: 200 }]
  for (const send of [() => registry.submitAll(operations), () => registry.records(['a', 'b'])]) {
    const sent = send()
    mock.timers.tick(300_000)
    answers.forEach(asked.send)
    asked.end()
    same(await sent, answers)
  }
  const stop = new AbortController()
  const stopped = registry.submitAll(operations, { signal: stop.signal })
  stop.abort()
  await rejects(pass(stopped), { name: 'AbortError' })
}

await slowCaller()
await cutOff()
await silentRegistry()
await longBatch()
