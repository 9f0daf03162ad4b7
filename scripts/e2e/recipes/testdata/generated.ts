// Calls each read of a node, and the feed of a resolver that follows, with openapi-fetch. The test generates openapi.d.ts with openapi-typescript.
import { Registry, create, generateKey, subjectOf } from '@dcann/client'
import createClient from 'openapi-fetch'
import type { paths } from './openapi.js'
import { signToken } from './sign.mjs'

/** Returns the data of a successful answer. */
async function read<T>(call: Promise<{ data?: T; error?: unknown; response: Response }>): Promise<T> {
  const { data, error, response } = await call
  if (data === undefined) throw new Error(`${response.url}: ${response.status} ${JSON.stringify(error)}`)
  return data
}

function expect(what: string, holds: boolean) {
  if (!holds) throw new Error(`expected ${what}`)
}

/** Returns the method and path of each call. */
export async function callEachRead(baseUrl: string, resolverUrl: string): Promise<string[]> {
  const called: string[] = []
  const api = createClient<paths>({ baseUrl })
  api.use({ onRequest: ({ request, schemaPath }) => void called.push(`${request.method} ${schemaPath}`) })

  const { country } = await read(api.GET('/.well-known/dcann-registry'))
  const [rotation, grant] = [await generateKey(), await generateKey()]
  const made = await create(rotation, country, {
    kind: 'passport', rotation: [rotation.multikey], keys: [{ id: 'grant-1', key: grant.multikey, use: ['grant'] }], strands: [],
  })
  const registry = new Registry(baseUrl)
  await registry.submit(made)
  await registry.published(made.id)

  const did = made.id
  const params = { path: { did }, query: { consistency: 'linearizable' } } as const
  expect('the record', (await read(api.GET('/v1/records/{did}', { params }))).id === did)
  expect('its key', (await read(api.GET('/v1/records/{did}/jwks', { params }))).keys[0].kid === `${did}#grant-1`)
  expect('its history', (await read(api.GET('/v1/records/{did}/operations', { params }))).operations.length === 1)
  await read(api.GET('/1.0/identifiers/{did}', { params }))
  await read(api.POST('/1.0/identifiers/{did}', { params, body: {} }))
  expect('organisations', (await read(api.GET('/v1/organisations'))).organisations.length > 0)

  const header = { kid: rotation.multikey, typ: 'dcann-ask+jwt' }
  const ask = await signToken(rotation, header, { v: 1, iss: did, aud: country, iat: registry.now() })
  const headers = { 'content-type': 'application/jwt' }
  await read(api.POST('/v1/records/{did}/private', { params, headers, body: ask, bodySerializer: (text) => text }))

  const lines = await read(api.POST('/v1/resolve.json', { body: [did, did] }))
  expect('two records', lines.filter((line) => line.status === 200).length === 2)
  expect('two proofs', (await read(api.POST('/v1/bundles.json', { body: [did, did] }))).parts.length === 2)
  expect('events', (await read(api.GET('/v1/events.json'))).events.length > 1)

  const feed = await read(api.GET('/v1/changes', { baseUrl: resolverUrl, params: { query: { wait: false } } }))
  expect('a first recheck', feed.recheck.includes(country))

  // Their twins answer with NDJSON, which openapi-fetch can only hand over as text.
  await read(api.POST('/v1/resolve', { body: [did, did], parseAs: 'text' }))
  await read(api.POST('/v1/bundles', { body: [did, did], parseAs: 'text' }))
  await read(api.GET('/v1/events', { params: { query: { follow: false } }, parseAs: 'text' }))

  await read(api.GET('/v1/records/{did}/bundle', { params }))
  await read(api.POST('/v1/records/{did}/bundle', { params, body: { disclosures: [] } }))
  await read(api.GET('/v1/subjects/{subject}/bundle', { params: { path: { subject: await subjectOf(did) } } }))
  await read(api.GET('/zone/{file}', { params: { path: { file: 'timestamp.json' } } }))
  await read(api.GET('/ns.jsonld'))

  const checkpoint = await read(api.GET('/checkpoint', { parseAs: 'text' }))
  const tile = `0/000.p/${checkpoint.split('\n')[1]}`
  await read(api.GET('/{log}/checkpoint', { params: { path: { log: country } }, parseAs: 'text' }))
  await read(api.GET('/tile/{tile}', { params: { path: { tile } }, parseAs: 'arrayBuffer' }))
  await read(api.GET('/{log}/tile/{tile}', { params: { path: { log: country, tile } }, parseAs: 'arrayBuffer' }))

  for (const path of ['/', '/openapi.yaml', '/ns', '/livez', '/readyz', '/metrics'] as const) {
    await read(api.GET(path, { parseAs: 'text' }))
  }
  return called
}
