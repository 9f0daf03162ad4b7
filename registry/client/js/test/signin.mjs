// Tests sign-ins against the vectors of registry/grant. Usage: node signin.mjs registry/grant/testdata/signin.json
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { coveredBy, generateKey, GrantRequest, nearItsEnd, Offer, readSignIn } from '../index.js'
import { signText } from '../jws.js'

const vectors = JSON.parse(readFileSync(process.argv[2], 'utf8'))
const key = await generateKey()
const iss = vectors.text.aud

/** Applies the changes of a vector, in which null removes a member. */
function withChanges(base, changes) {
  const entries = Object.entries({ ...base, ...changes })
  return Object.fromEntries(entries.filter(([, value]) => value !== null))
}

async function sign(typ, claims) {
  const { jws } = await signText(key, typ, { iss, ...claims }, `${iss}#key-1`)
  return jws
}

/** What a request asks for, in the words of the vectors. */
function classify({ signIn, signInAlone }) {
  if (signInAlone) return 'alone'
  return signIn ? 'both' : 'permission'
}

test('a request can ask for a sign-in, and an offer cannot', async () => {
  for (const { about, details, asks } of vectors.details) {
    const common = { iat: 1, exp: 2, redirect_uri: 'https://shop.example/', authorization_details: details }
    const text = await sign('oauth-authz-req+jwt', {
      ...common,
      client_id: iss,
      aud: 'urn:dcann:wallet',
      response_type: 'none',
      state: 's',
      nonce: 'n',
    })
    const offer = await sign('dcann-offer+jwt', { ...common, v: 1, id: 'a', title: 'A', tags: ['a'] })

    if (asks === 'permission') assert.ok(new Offer(offer))
    else assert.throws(() => new Offer(offer), { reason: 'invalid' }, about)

    if (asks === 'invalid') assert.throws(() => new GrantRequest(text), { reason: 'invalid' }, about)
    else assert.equal(classify(new GrantRequest(text)), asks, about)
  }
})

test('readSignIn accepts only well-formed sign-ins', async () => {
  for (const { about, members, valid } of vectors.texts) {
    const text = await sign('dcann-signin+jwt', withChanges(vectors.text, members))
    if (valid) await readSignIn(text)
    else await assert.rejects(readSignIn(text), { reason: 'invalid' }, about)
  }
})

test('coveredBy decides whether an earlier grant covers a request', () => {
  for (const { about, covers, ask, grant, link, shown } of vectors.covers) {
    // `ask` and `grant` change the two permissions. `link` is a requested bank link, and `shown` the grant's claims.
    const links = link ? [{ kind: 'bank', claims: [], ...link }] : []
    const request = { permission: withChanges(vectors.permission, ask), links }

    const claims = Object.fromEntries((shown ?? []).map((claim) => [claim, '']))
    const attestation = { kind: 'bank', content: { assurance: 'substantial' }, claims }
    const earlierGrant = { content: withChanges(vectors.permission, grant), shown: shown ? [attestation] : undefined }

    assert.equal(coveredBy(request, earlierGrant), covers, about)
  }
})

test('nearItsEnd decides whether a grant is due for renewal', () => {
  for (const { life, left, near } of vectors.ends) {
    assert.equal(nearItsEnd({ iat: left - life, exp: left }, 0), near, `${left} of ${life} seconds left`)
  }
})
