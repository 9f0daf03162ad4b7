// @dcann/client/resolver with npm's did-resolver and did-jwt.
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

// An attestor declares one of its two keys stolen.
const [rotation, stolen, kept] = await Promise.all([generateKey(), generateKey(), generateKey()])
const keys = [{ id: 'sign-1', key: stolen.multikey, use: ['sign'] }, { id: 'sign-2', key: kept.multikey, use: ['sign'] }]
const record = { kind: 'organisation', name: 'Robbed', jurisdiction: 'fr', roles: ['attestor'], rotation: [rotation.multikey], keys }
const made = await create(rotation, country, record)
await registry.submit(made)
await registry.submit(await update(rotation, made, { ...record, keys: [{ ...keys[0], retired: registry.now() - 60 }, keys[1]] }))
await registry.published(made.id)

// did-jwt, with its defaults, takes only the other key.
const token = (key, id) => signToken(key, { kid: `${made.id}#${id}`, typ: 'JWT' }, { iss: made.id, iat: registry.now() })
await verifyJWT(await token(kept, 'sign-2'), { resolver })
await assert.rejects(verifyJWT(await token(stolen, 'sign-1'), { resolver }), /invalid_signature/)

// A DID URL can select a version, and its other parts do not matter.
const first = await resolver.resolve(`${made.id}?service=none&versionId=${made.head}#sign-2`)
assert.equal(first.didDocumentMetadata.versionId, made.head)

// Errors have did-resolver's names.
const absent = (await create(rotation, country, { ...record, name: 'Never sent' })).id
assert.equal((await resolver.resolve(absent)).didResolutionMetadata.error, 'notFound')
assert.equal((await resolver.resolve('did:dcann:nonsense')).didResolutionMetadata.error, 'invalidDid')

// An outage is no result that a cache could keep.
const failing = createServer((_, response) => {
  const error = { type: 'https://www.w3.org/ns/did#INTERNAL_ERROR', title: 'no leader' }
  response.writeHead(503, { 'content-type': 'application/did-resolution', connection: 'close' })
  response.end(JSON.stringify({ didDocument: null, didResolutionMetadata: { error }, didDocumentMetadata: {} }))
}).listen(0, '127.0.0.1')
await once(failing, 'listening')
await assert.rejects(getResolver({ url: `http://127.0.0.1:${failing.address().port}` }).dcann(made.id), /no leader/)
failing.close()

// Nor is the last answer that a resolver gives during an outage.
const last = await resolver.resolve(made.id)
assert.ok(last.didDocumentMetadata.proved.asOf)
last.didDocumentMetadata.proved.stale = true
const cutOff = createServer((_, response) => {
  response.writeHead(200, { 'content-type': 'application/did-resolution', 'dcann-stale': 'true', connection: 'close' })
  response.end(JSON.stringify(last))
}).listen(0, '127.0.0.1')
await once(cutOff, 'listening')
await assert.rejects(getResolver({ url: `http://127.0.0.1:${cutOff.address().port}` }).dcann(made.id), /cannot reach the registry/)
cutOff.close()

// The entry loads the HTTP client and what that needs, and nothing else.
const loaded = new Set([import.meta.resolve('@dcann/client/resolver')])
for (const file of loaded) {
  for (const [, path] of readFileSync(new URL(file), 'utf8').matchAll(/from '(\.[^']+)'/g)) loaded.add(new URL(path, file).href)
}
assert.deepEqual([...loaded].map((file) => file.split('/').at(-1)).sort(),
  ['bytes.js', 'history.js', 'jws.js', 'keys.js', 'registry.js', 'resolver.js', 'strands.js'])
