// Tests what the company library sends to a proxy. This proxy opens no tunnel: the suite recipes uses a real one.
import assert from 'node:assert/strict'
import dns from 'node:dns'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { syncBuiltinESMExports } from 'node:module'
import { isIP } from 'node:net'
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
    if (proxy.garbage !== undefined) socket.end(proxy.garbage)
    else if (req.url === proxy.slow) setTimeout(() => socket.end('HTTP/1.1 407 No\r\n\r\n'), 2500)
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
    await assert.rejects(world.resume(), { reason: 'unreachable', message: /no connection through the proxy 127/ })
  }
})

test('the proxy gets each public address of a name in turn, and no other', async (t) => {
  const { proxy, world } = await playWithProxy(t, false)
  world.origin = 'https://vault.example'
  let addresses = ['2600::1', '10.0.0.2', '11.0.0.2']
  const { lookup } = dns
  t.mock.method(dns, 'lookup', (host, options, callback) => {
    if (host !== 'vault.example') return lookup(host, options, callback)
    const found = addresses.map((address) => ({ address, family: isIP(address) }))
    setImmediate(callback, null, found)
  })
  syncBuiltinESMExports()
  t.after(() => {
    t.mock.restoreAll()
    syncBuiltinESMExports()
  })

  proxy.status = 502
  await failsWithoutPassword(world.resume(), 'unreachable')
  addresses = ['10.0.0.2'] // the name has changed since the first lookup
  await failsWithoutPassword(world.resume(), 'private-address')
  const targets = proxy.requests.map(([target]) => target)
  assert.deepEqual(targets, ['11.0.0.2:443', '[2600::1]:443'])

  // A slow response for the first address is awaited, although the second fails.
  addresses = ['11.0.0.2', '2600::1']
  proxy.slow = '11.0.0.2:443'
  await failsWithoutPassword(world.resume(), 'proxy-refused')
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

test("a proxy's password must be UTF-8", async (t) => {
  const { options } = await play(t)
  const create = async (password) => new Company({ ...options, proxy: `http://u:${password}@127.0.0.1:3128` })
  await failsWithoutPassword(create('s3cret%e4x'), 'invalid')
  await create('s3cret%c3%a4x')
  await create('s3cret%')
})
