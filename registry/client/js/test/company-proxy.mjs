// Tests what the company library sends to a proxy. This proxy opens no tunnel: the suite recipes uses a real one.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { Company } from '../company/index.js'
import { play } from './company-server.js'

async function playWithProxy(t, proxyByName) {
  const proxy = { status: 403, requests: [] }
  const server = createServer().on('connect', (req, socket) => {
    proxy.requests.push([req.url, req.headers['proxy-authorization']])
    t.after(() => socket.destroy())
    socket.on('error', () => {})
    if (proxy.greeting) socket.write(proxy.greeting)
    else if (proxy.garbage !== undefined) socket.end(proxy.garbage)
    else if (proxy.status) socket.end(`HTTP/1.1 ${proxy.status} No\r\n\r\n`)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())

  const url = `http://user:s3cret%40@127.0.0.1:${server.address().port}`
  return { proxy, world: await play(t, undefined, { proxy: url, proxyByName }) }
}

const failsWithoutPassword = (promise, reason) =>
  assert.rejects(promise, (error) => error.reason === reason && !inspect(error, { depth: 9 }).includes('s3cret'))

test("a proxy's refusal has a reason, and no password", async (t) => {
  const { proxy, world } = await playWithProxy(t, true)
  world.origin = 'https://vault.example'

  for (const [status, reason] of [
    [407, 'proxy-refused'],
    [403, 'proxy-refused'],
    [502, 'unreachable'],
  ]) {
    proxy.status = status
    await failsWithoutPassword(world.resume(), reason)
    assert.deepEqual(proxy.requests.at(-1), ['vault.example:443', `Basic ${btoa('user:s3cret@')}`])
  }

  proxy.status = undefined
  await failsWithoutPassword(world.resume({ signal: AbortSignal.timeout(300) }), 'aborted')

  for (const garbage of ['', 'SSH-2.0\r\n\r\n', 'HTTP/1.1 200 OK\r\n', `HTTP/1.1 200 ${'x'.repeat(1 << 20)}`]) {
    proxy.garbage = garbage
    await assert.rejects(world.resume(), { reason: 'unreachable', message: /no response from the proxy/ })
  }
})

test('a proxy that keeps the connection open is judged by its first bytes', async (t) => {
  const { proxy, world } = await playWithProxy(t, true)
  world.origin = 'https://vault.example'

  proxy.greeting = 'SSH-2.0-OpenSSH\r\n'
  await assert.rejects(world.resume(), { reason: 'unreachable', message: /the proxy .* no valid HTTP response/ })

  proxy.greeting = '\r\nHTTP/1.1 407 No\r\n\r\n'
  await assert.rejects(world.resume(), { reason: 'proxy-refused' })
})

for (const proxyByName of [false, true]) {
  test(`the proxy gets no private address, and no call to the resolver (proxyByName: ${proxyByName})`, async (t) => {
    const { proxy, world } = await playWithProxy(t, proxyByName)
    await world.resume()

    for (const origin of ['https://127.0.0.1', 'https://[::1]', 'https://0x7f.1', 'http://vault.example']) {
      world.origin = `${origin}:${world.port}`
      await failsWithoutPassword(world.resume(), 'private-address')
    }
    assert.deepEqual(proxy.requests, [])
  })
}

test('an invalid proxy is refused, and not quoted', async (t) => {
  const { options } = await play(t)
  for (const proxy of ['socks5://u:s3cret@proxy', 'http://u:s3cret/@proxy', 'http://u:s3cret@proxy:99999', '']) {
    await failsWithoutPassword(async () => new Company({ ...options, proxy, proxyByName: true }), 'invalid')
  }
})
