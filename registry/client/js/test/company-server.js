// A resolver and gates on loopback that play the vectors of resolver/company/testdata.
import { Buffer } from 'node:buffer'
import { createPrivateKey } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { Company } from '../company/index.js'

export const testdata = (name) =>
  JSON.parse(readFileSync(new URL(`../../../../resolver/company/testdata/${name}`, import.meta.url)))
export const shared = testdata('vectors.json')
const allVectors = [...shared.vectors, ...shared.statusVectors]
export const vectorNamed = (name) => structuredClone(allVectors.find((vector) => vector.name === name))

const der = Buffer.from(`302e020100300506032b657004220420${shared.seed}`, 'hex')
export const signingKey = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' }).export({
  format: 'pem',
  type: 'pkcs8',
})

export function send(res, status, body, headers = { 'dcann-gate': '1' }) {
  res.writeHead(status, headers)
  res.end(typeof body === 'string' ? body : JSON.stringify(body))
}

/**
 * Starts a server for one test, and sets the clock. A handler in `routes` takes over the requests for its URL. It gets
 * the response, a function that responds as the vector does, and the posted form.
 */
export async function play(t, vector = vectorNamed('resume: in force'), options = {}) {
  const world = { vector, now: shared.now, routes: {}, requests: [], connections: 0 }
  t.mock.method(Date, 'now', () => world.now * 1000)

  const server = createServer(async (req, res) => {
    world.requests.push(req.url)
    const form = new URLSearchParams(await text(req))
    const playVector = () => {
      const [status, body] = respond(world.vector, req.url, form)
      const headers = world.vector.unmarked ? {} : undefined
      send(res, status, JSON.stringify(body).replaceAll('https://gates.example', world.origin), headers)
    }

    const handler = world.routes[req.url] ?? playVector
    handler(res, playVector, form)
  })
  server.on('connection', () => world.connections++)
  await once(server.listen(0, '127.0.0.1'), 'listening')

  world.port = server.address().port
  world.origin = `http://localhost:${world.port}`
  const resolver = `http://127.0.0.1:${world.port}`
  world.options = { id: shared.company, signingKey, resolver, allowLocalhost: true, maxRetries: 0, ...options }
  world.company = new Company(world.options)
  world.resume = (options) => world.company.resume(shared.grants.minimal, options)

  t.after(() => {
    world.company.close()
    server.close()
    server.closeAllConnections()
  })
  return world
}

function respond(vector, url, form) {
  const [path, query] = url.split('?')
  const last = path.split('/').at(-1)

  if (path.startsWith('/v1/records/')) {
    const cached = query === 'consistency=linearizable' ? {} : vector.cached
    const record = { ...shared.records, ...vector.records, ...cached }[last]
    return record ? [200, record] : [404, { type: 'https://dcann.org/problems/not-found' }]
  }
  if (vector.discovery) return [400, vector.discovery]
  if (path.startsWith('/.well-known/')) return [200, { ...shared.metadata[`/${last}`], ...vector.metadata }]

  const token = vector.tokens[`${path.replace('/dcann/token', '')} ${form.get('scope')}`]
  if (!token) return [404, { reason: 'not-found' }]
  return [token.error ? 400 : 200, token]
}
