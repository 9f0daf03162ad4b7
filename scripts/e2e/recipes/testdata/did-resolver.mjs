// Tests @dcann/client/resolver with npm's did-resolver and did-jwt.
//
//   RESOLVER=URL node did-resolver.mjs REGISTRY
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { Registry, create, generateKey, update } from '@dcann/client'
import { getResolver } from '@dcann/client/resolver'
import { verifyJWT } from 'did-jwt'
import { Resolver } from 'did-resolver'
import { signToken } from './sign.mjs'

const registry = new Registry(process.argv[2])
const { country } = await registry.info()
const resolver = new Resolver(getResolver({ url: process.env.RESOLVER }))

/** Resolves a DID at a server that always gives this response. */
async function resolveAtStub(did, { status, headers, body }) {
  const server = createServer((_, response) => {
    response.writeHead(status, { 'content-type': 'application/did-resolution', connection: 'close', ...headers })
    response.end(JSON.stringify(body))
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')

  try {
    const driver = getResolver({ url: `http://127.0.0.1:${server.address().port}` })
    return await driver.dcann(did)
  } finally {
    server.close()
  }
}

// An attestor registers two keys.
const rotation = await generateKey()
const stolenKey = await generateKey()
const safeKey = await generateKey()
const keys = [
  { id: 'sign-1', key: stolenKey.multikey, use: ['sign'] },
  { id: 'sign-2', key: safeKey.multikey, use: ['sign'] },
]
const record = {
  kind: 'organisation',
  name: 'Robbed',
  jurisdiction: 'fr',
  roles: ['attestor'],
  rotation: [rotation.multikey],
  keys,
}
const attestor = await create(rotation, country, record)
await registry.submit(attestor)

// It declares the first one stolen.
const retiredKey = { ...keys[0], retired: registry.now() - 60 }
const retirement = await update(rotation, attestor, { ...record, keys: [retiredKey, keys[1]] })
await registry.submit(retirement)
await registry.published(attestor.id)

// did-jwt, with its defaults, takes only the other key.
const token = (key, id) =>
  signToken(key, { kid: `${attestor.id}#${id}`, typ: 'JWT' }, { iss: attestor.id, iat: registry.now() })
await verifyJWT(await token(safeKey, 'sign-2'), { resolver })
await assert.rejects(verifyJWT(await token(stolenKey, 'sign-1'), { resolver }), /invalid_signature/)

// A DID URL can select a version, and its other parts do not matter.
const first = await resolver.resolve(`${attestor.id}?service=none&versionId=${attestor.head}#sign-2`)
assert.equal(first.didDocumentMetadata.versionId, attestor.head)

// Errors have did-resolver's names.
const unsent = await create(rotation, country, { ...record, name: 'Never sent' })
const absent = await resolver.resolve(unsent.id)
assert.equal(absent.didResolutionMetadata.error, 'notFound')
const malformed = await resolver.resolve('did:dcann:nonsense')
assert.equal(malformed.didResolutionMetadata.error, 'invalidDid')

// An outage rejects the promise, so that did-resolver cannot cache it.
const error = { type: 'https://www.w3.org/ns/did#INTERNAL_ERROR', title: 'no leader' }
const outage = { status: 503, body: { didDocument: null, didResolutionMetadata: { error }, didDocumentMetadata: {} } }
await assert.rejects(resolveAtStub(attestor.id, outage), /no leader/)

// So does the stale result that a resolver serves during an outage.
const last = await resolver.resolve(attestor.id)
assert.ok(last.didDocumentMetadata.proved.asOf)
last.didDocumentMetadata.proved.stale = true
const stale = { status: 200, headers: { 'dcann-stale': 'true' }, body: last }
await assert.rejects(resolveAtStub(attestor.id, stale), /cannot reach the registry/)

// The entry loads the HTTP client and what that needs, and nothing else.
const loaded = new Set([import.meta.resolve('@dcann/client/resolver')])
for (const file of loaded) {
  const source = readFileSync(new URL(file), 'utf8')
  for (const [, path] of source.matchAll(/from '(\.[^']+)'/g)) loaded.add(new URL(path, file).href)
}
const names = [...loaded].map((file) => file.split('/').at(-1)).sort()
const own = [
  'bytes.js',
  'history.js',
  'http1.js',
  'jws.js',
  'keys.js',
  'outcome.js',
  'registry.js',
  'resolver.js',
  'strands.js',
]
assert.deepEqual(names, [...own, 'scure-base.min.js'].sort())
