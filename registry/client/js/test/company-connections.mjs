// Tests how the company library opens and reuses connections.
import assert from 'node:assert/strict'
import dns from 'node:dns'
import { once } from 'node:events'
import net from 'node:net'
import { test } from 'node:test'
import { Worker } from 'node:worker_threads'
import { Company } from '../company/index.js'
import { play, send, shared } from './company-server.js'

const first = '/one/s/1/first'
const second = '/one/s/1/second'
const response = (body) => `HTTP/1.1 200 OK\r\nDcann-Gate: 1\r\nContent-Length: ${body.length}\r\n\r\n${body}`

async function open(t) {
  const world = await play(t)
  world.routes[second] = (res) => send(res, 200, 'second')
  const access = await world.resume()
  return { world, access, read: async (name) => String(await access.read(name)) }
}

test('interim responses are skipped, and the connection is reused', async (t) => {
  const { world, read } = await open(t)
  world.routes[first] = (res) => {
    for (const status of [100, 102, 103, 199]) res.socket.write(`HTTP/1.1 ${status} Interim\r\nLink: </a>\r\n\r\n`)
    send(res, 200, 'first')
  }
  assert.deepEqual([await read('first'), await read('second')], ['first', 'second'])
  assert.equal(world.connections, 2)
})

test('a connection is not reused after 101', async (t) => {
  const { world, read } = await open(t)
  world.routes[first] = (res) => res.socket.write('HTTP/1.1 101 Switching Protocols\r\n\r\n')
  await assert.rejects(read('first'), { reason: 'unreachable', message: /switched protocols/ })
  assert.equal(await read('second'), 'second')
  assert.equal(world.connections, 3)
})

test('a connection is not reused after a surplus response', async (t) => {
  const { world, read } = await open(t)
  world.routes[first] = (res) => res.socket.write(response('first') + response('surplus'))
  assert.equal(await read('first').catch((error) => error.reason), 'first')
  assert.equal(await read('second'), 'second')
  assert.equal(world.connections, 3)
})

test('an idle connection that receives bytes is closed', { timeout: 20_000 }, async (t) => {
  const { world, read } = await open(t)
  let socket
  world.routes[first] = (res) => {
    socket = res.socket
    socket.write(response('first'))
  }
  assert.equal(await read('first'), 'first')

  socket.write(response('surplus'))
  await once(socket, 'close')
  assert.equal(await read('second'), 'second')
})

test('a connection is not reused after its body was abandoned', async (t) => {
  const { world, access, read } = await open(t)
  world.routes[first] = (res) => res.socket.write(response('first').slice(0, -1))
  const chunks = access.stream('first')
  await chunks.next()
  await chunks.return()
  assert.equal(await read('second'), 'second')
  assert.equal(world.connections, 3)
})

test('a TLS handshake begins under fake timers', { timeout: 20_000 }, async (t) => {
  const world = await play(t)
  const server = net.createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  const company = new Company({ ...world.options, resolver: `https://127.0.0.1:${server.address().port}` })
  t.after(() => company.close())

  t.mock.timers.enable({ apis: ['setImmediate'] })
  const stop = new AbortController()
  const aborted = assert.rejects(company.resolve(shared.company, { signal: stop.signal }), { reason: 'aborted' })
  const [socket] = await once(server, 'connection')
  t.after(() => socket.destroy())
  const [hello] = await once(socket, 'data')
  assert.equal(hello[0], 22) // the record type of a handshake
  stop.abort()
  await aborted
})

// It accepts nothing until the flag is set, and then forwards to the test's server.
const stalledListener = `
  const net = require('node:net')
  const { parentPort, workerData: { port, flag } } = require('node:worker_threads')
  const forward = (socket) => socket.pipe(net.connect(port, '127.0.0.1')).pipe(socket)
  net.createServer(forward).listen({ host: '127.0.0.2', port, backlog: 1 }, () => {
    parentPort.postMessage('listening')
    Atomics.wait(flag, 0, 0)
  })`

// It runs in a worker, where msw and nock cannot fake its connections.
const queueFiller = `
  const { once } = require('node:events')
  const net = require('node:net')
  const { parentPort, workerData: { port } } = require('node:worker_threads')
  const connect = () => once(net.connect(port, '127.0.0.2').on('error', () => {}), 'connect')
  Promise.all([connect(), connect()]).then(() => parentPort.postMessage('connected'))`

/** Fills the queue of a listener at 127.0.0.2, so that the kernel drops further attempts until `release` is called. */
async function stall(t, port) {
  const flag = new Int32Array(new SharedArrayBuffer(4))
  for (const source of [stalledListener, queueFiller]) {
    const worker = new Worker(source, { eval: true, execArgv: [], workerData: { port, flag } })
    t.after(() => worker.terminate())
    await once(worker, 'message')
  }

  return function release() {
    Atomics.store(flag, 0, 1)
    Atomics.notify(flag, 0)
  }
}

/** Resolves a record at a server whose name has these addresses. */
async function resolveAt(t, world, addresses, onLookup = () => {}) {
  t.mock.method(dns, 'lookup', (host, options, callback) => {
    onLookup()
    const found = addresses.map((address) => ({ address, family: net.isIP(address) }))
    setImmediate(callback, null, found)
  })
  const company = new Company({ ...world.options, resolver: `http://several.example:${world.port}` })
  t.after(() => company.close())
  assert.equal((await company.resolve(shared.company)).id, shared.company)
}

test('a slow address is reached although the next one fails', async (t) => {
  const world = await play(t)
  const release = await stall(t, world.port)
  await resolveAt(t, world, ['127.0.0.2', '::1'], () => setTimeout(release, 2500))
})

test('a dead address does not hold up the next one', async (t) => {
  const world = await play(t)
  await stall(t, world.port)
  await resolveAt(t, world, ['127.0.0.2', '127.0.0.1'])
})
