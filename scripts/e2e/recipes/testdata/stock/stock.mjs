// Verifies a token with a third-party JWT library, without custom algorithms. It fails if the library refuses.
//
//   node stock.mjs LIBRARY JWKS-URL TOKEN
import { createPublicKey } from 'node:crypto'

const [library, url, token] = process.argv.slice(2)

async function fetchJWKS() {
  const response = await fetch(url)
  return response.json()
}

const withJose = (jose) => jose.jwtVerify(token, jose.createRemoteJWKSet(new URL(url)))

const libraries = {
  'jose 6': async () => withJose(await import('jose')),
  'jose 4': async () => withJose(await import('jose4')),

  async 'jsonwebtoken 9'() {
    const { default: jwt } = await import('jsonwebtoken')
    const { default: jwksClient } = await import('jwks-rsa')

    const { header } = jwt.decode(token, { complete: true })
    const key = await jwksClient({ jwksUri: url }).getSigningKey(header.kid)
    jwt.verify(token, key.getPublicKey())
  },

  async 'did-jwt 9'() {
    const { verifyJWT } = await import('did-jwt')
    const { Resolver } = await import('did-resolver')
    const { getResolver } = await import('@dcann/client/resolver')

    const resolver = new Resolver(getResolver({ url: new URL(url).origin }))
    await verifyJWT(token, { resolver, proofPurpose: 'assertionMethod', policies: { aud: false } })
  },

  async 'fast-jwt 6'() {
    const { createVerifier } = await import('fast-jwt')
    const key = async ({ header }) => {
      const { keys } = await fetchJWKS()
      const jwk = keys.find(({ kid }) => kid === header.kid)
      return createPublicKey({ key: jwk, format: 'jwk' }).export({ type: 'spki', format: 'pem' })
    }
    const verify = createVerifier({ key })
    await verify(token)
  },

  // Its own fetcher speaks only HTTPS.
  async 'aws-jwt-verify 5'() {
    const { JwtVerifier } = await import('aws-jwt-verify')
    const issuer = url.split('/').at(-2) // the URL ends in /PASSPORT/jwks
    const verifier = JwtVerifier.create({ issuer, audience: null, jwksUri: url })
    verifier.cacheJwks(await fetchJWKS())
    verifier.verifySync(token)
  },
}

await libraries[library]()
