// This program uses the types that TestGeneratedClients makes with openapi-typescript. It prints the same as main.go.
import createClient from 'openapi-fetch'
import type { paths as Connector } from './connector.js'
import type { paths as Gate } from './gate.js'
import type { paths as Registry } from './registry.js'

declare const process: { env: Record<string, string> }
const { env } = process

/** Returns the data of a successful answer. */
async function read<T>(call: Promise<{ data?: T; error?: unknown; response: Response }>): Promise<T> {
  const { data, error, response } = await call
  if (data === undefined) throw new Error(`${response.url}: ${response.status} ${JSON.stringify(error)}`)
  return data
}

async function registerAndResolve() {
  const api = createClient<Registry>({ baseUrl: env.DCANN_REGISTRY })
  const headers = { 'content-type': 'application/sd-jwt' }
  const { id } = await read(
    api.POST('/v1/operations', { headers, body: env.OPERATION, bodySerializer: (text) => text }),
  )

  const params = { path: { did: id }, query: { consistency: 'linearizable' } } as const
  const { record } = await read(api.GET('/v1/records/{did}', { params }))
  console.log(record?.endpoints?.[0].url)

  const [line] = await read(api.POST('/v1/resolve.json', { body: [id] }))
  console.log(line.record?.record?.endpoints?.[0].url)
}

async function readAtGate() {
  const api = createClient<Gate>({ baseUrl: env.GATE })
  const params = { path: { file: env.FILE } }
  const { error } = await api.GET('/{file}', { params })
  console.log(error?.reason)

  const token = await read(
    api.POST('/dcann/token', {
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
      body: {
        grant_type: 'client_credentials',
        scope: env.SCOPE,
        client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
        client_assertion: env.ASSERTION,
      },
    }),
  )
  const headers = { authorization: `Bearer ${token.access_token}` }
  console.log(await read(api.GET('/{file}', { params, headers, parseAs: 'text' })))
}

async function readAtConnector() {
  const headers = { authorization: `Bearer ${env.CONNECTOR_SECRET}` }
  const api = createClient<Connector>({ baseUrl: env.CONNECTOR_API, headers })

  const { customers } = await read(api.GET('/v1/customers'))
  const did = customers[0].id
  const { files } = await read(api.GET('/v1/customers/{did}/files', { params: { path: { did } } }))

  const params = { path: { did, name: files[0].name } }
  console.log(await read(api.GET('/v1/customers/{did}/files/{name}', { params, parseAs: 'text' })))
}

await registerAndResolve()
await readAtGate()
await readAtConnector()
