// Tests that a timeout ends the use of a connection which the network has dropped silently. The server also speaks HTTP/2.
import { equal, rejects } from 'node:assert'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { createSecureServer } from 'node:http2'
import { connect, createServer } from 'node:net'
import { test } from 'node:test'
import { setDefaultCACertificates } from 'node:tls'
import { Registry } from '../index.js'

const request = 'req -x509 -newkey ed25519 -nodes -keyout - -subj /CN=test -addext subjectAltName=IP:127.0.0.1'
const pem = execFileSync('openssl', request.split(' '), { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] })
setDefaultCACertificates([pem.slice(pem.indexOf('-----BEGIN CERTIFICATE'))])

test('the read after a timeout gets a new connection', async (t) => {
  const server = createSecureServer({ key: pem, cert: pem, allowHTTP1: true }, (_, response) => {
    response.setHeader('content-type', 'application/json')
    response.end('{"country":"xz"}')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')

  const links = []
  const network = createServer((near) => {
    const far = connect(server.address().port, '127.0.0.1')
    near.pipe(far).pipe(near)
    links.push(near, far)
    for (const end of [near, far]) end.on('error', () => {})
  })
  await once(network.listen(0, '127.0.0.1'), 'listening')
  t.after(() => {
    for (const end of links) end.destroy()
    network.close()
    server.close()
  })

  const registry = new Registry(`https://127.0.0.1:${network.address().port}`)
  equal((await registry.info()).country, 'xz')
  await new Promise(setImmediate) // the connection returns to the pool

  for (const end of links) end.unpipe()
  await rejects(registry.info({ signal: AbortSignal.timeout(200) }), { name: 'TimeoutError' })
  equal((await registry.info({ signal: AbortSignal.timeout(10_000) })).country, 'xz')
})
