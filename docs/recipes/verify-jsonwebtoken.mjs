// Verifies a grant, and prints the URLs of its data. jsonwebtoken cannot verify the grant of an Ed25519 key.
//
//   npm install jsonwebtoken jwks-rsa
//   RESOLVER=URL node verify-jsonwebtoken.mjs GRANT PASSPORT COMPANY
import jwt from 'jsonwebtoken'
import jwksClient from 'jwks-rsa'

const [grant, passport, company] = process.argv.slice(2)
const records = `${process.env.RESOLVER}/v1/records`
if (new URL(records).username) throw new Error('RESOLVER must not have USER:PASSWORD@, which fetch cannot use')

// The holder may have a new device, whose key the resolver has not cached.
const jwks = `${records}/${passport}/jwks`
const cached = jwksClient({ jwksUri: jwks, cacheMaxAge: 60_000 })
const fresh = jwksClient({ jwksUri: `${jwks}?consistency=linearizable`, cache: false })

const header = jwt.decode(grant, { complete: true })?.header
if (header?.typ !== 'dcann-grant+jwt') throw new Error('this is not a grant')
if (header.alg === 'Ed25519') throw new Error('jsonwebtoken does not know Ed25519: verify this grant with jose')
const key = await cached.getSigningKey(header.kid).catch(() => fresh.getSigningKey(header.kid))

const payload = jwt.verify(grant, key.getPublicKey(), { algorithms: ['ES256'], issuer: passport, clockTolerance: 60 })
if (payload.exp === undefined) throw new Error('the grant has no end')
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
