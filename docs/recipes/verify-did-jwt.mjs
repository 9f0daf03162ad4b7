// Verifies a grant, and prints the URLs of its data.
//
//   npm install did-jwt did-resolver ./dcann-client-*.tgz
//   RESOLVER=URL node verify-did-jwt.mjs GRANT PASSPORT COMPANY
//
// This is safe only with our getResolver. If a passport has no grant key left, its document has no assertionMethod, and
// did-jwt then accepts any key. Our driver adds the empty list. Leave did-resolver's cache off: it never expires.
import { getResolver } from '@dcann/client/resolver'
import { decodeJWT, verifyJWT } from 'did-jwt'
import { Resolver } from 'did-resolver'

const [grant, passport, company] = process.argv.slice(2)
const records = `${process.env.RESOLVER}/v1/records`
if (new URL(records).username) throw new Error('RESOLVER must not have USER:PASSWORD@, which fetch cannot use')

// The holder may have a new device, whose key the resolver has not cached.
const cached = new Resolver(getResolver({ url: process.env.RESOLVER }))
const fresh = new Resolver(getResolver({ url: process.env.RESOLVER, fresh: true }))

const { header, payload } = decodeJWT(grant)
if (header.typ !== 'dcann-grant+jwt') throw new Error('this is not a grant')
if (payload.iss !== passport) throw new Error('the grant is from another passport')
if (!(payload.exp > Date.now() / 1000 - 60)) throw new Error('the grant has expired')

// Without proofPurpose, did-jwt also accepts a key that may not sign grants.
const options = { proofPurpose: 'assertionMethod', skewTime: 60, policies: { aud: false } }
await verifyJWT(grant, { ...options, resolver: cached }).catch(() => verifyJWT(grant, { ...options, resolver: fresh }))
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
