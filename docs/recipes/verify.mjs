// verify.mjs
import { createRemoteJWKSet, jwtVerify } from 'jose'

const [grant, passport, company] = process.argv.slice(2)
const records = `${process.env.RESOLVER}/v1/records`
if (new URL(records).username) throw new Error('RESOLVER must not have USER:PASSWORD@, which fetch cannot use')

// The holder may have a new device, whose key the resolver has not cached.
const jwks = `${records}/${passport}/jwks`
const cached = createRemoteJWKSet(new URL(jwks), { cacheMaxAge: 60_000 })
const fresh = createRemoteJWKSet(new URL(`${jwks}?consistency=linearizable`), { cacheMaxAge: 1000 })
const keyOf = (header) => cached(header).catch(() => fresh(header))

const { payload } = await jwtVerify(grant, keyOf, {
  algorithms: ['ES256', 'Ed25519'],
  typ: 'dcann-grant+jwt',
  issuer: passport,
  requiredClaims: ['exp'],
  clockTolerance: 60,
})
if (payload.grantee?.id !== company) throw new Error('the grant is for another company')

const answer = await fetch(`${records}/${encodeURIComponent(payload.aud)}`)
if (!answer.ok) throw new Error(`cannot resolve the provider: ${await answer.text()}`)
const { status, organisation, record } = await answer.json()
if (status !== 'active' || organisation?.status !== 'active' || !record.roles.includes('provider')) {
  throw new Error('the vault has no accredited provider')
}

// The holder writes the paths, and none may lead out of the endpoint.
const paths = payload.paths ?? []
const isSegment = (text) => /^[\w.~-]+$/.test(text) && text !== '.' && text !== '..'
if (!paths.every((path) => path.split('/').every(isSegment))) throw new Error('the grant has an invalid path')
for (const path of paths) console.log(`${record.endpoints[0].url}${path}/`)
