// Holds the sign-in against the vectors of registry/grant. Usage: node signin.mjs registry/grant/testdata/signin.json
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { coveredBy, generateKey, GrantRequest, nearItsEnd, Offer, readSignIn } from '../index.js'
import { signText } from '../jws.js'

const vectors = JSON.parse(readFileSync(process.argv[2], 'utf8'))
const merged = (base, changes) =>
  Object.fromEntries(Object.entries({ ...base, ...changes }).filter(([, value]) => value !== null))
const [key, iss] = [await generateKey(), vectors.text.aud]
const sign = async (typ, claims) => (await signText(key, typ, { iss, ...claims }, `${iss}#key-1`)).jws

for (const { about, details, asks } of vectors.details) {
  const common = { iat: 1, exp: 2, redirect_uri: 'https://shop.example/', authorization_details: details }
  const text = await sign('oauth-authz-req+jwt', {
    ...common, client_id: iss, aud: 'urn:dcann:wallet', response_type: 'none', state: 's', nonce: 'n',
  })
  const offer = await sign('dcann-offer+jwt', { ...common, v: 1, id: 'a', title: 'A', tags: ['a'] })
  if (asks === 'permission') assert.ok(new Offer(offer))
  else assert.throws(() => new Offer(offer), { reason: 'invalid' }, about)
  if (asks === 'invalid') {
    assert.throws(() => new GrantRequest(text), { reason: 'invalid' }, about)
    continue
  }
  const { signIn, signInAlone } = new GrantRequest(text)
  assert.equal(signInAlone ? 'alone' : signIn ? 'both' : 'permission', asks, about)
}

for (const { about, members, valid } of vectors.texts) {
  const read = readSignIn(await sign('dcann-signin+jwt', merged(vectors.text, members)))
  await (valid ? read : assert.rejects(read, { reason: 'invalid' }, about))
}

for (const { about, covers, ask, grant, link, shown } of vectors.covers) {
  const links = link ? [{ kind: 'bank', claims: [], ...link }] : []
  const claims = Object.fromEntries((shown ?? []).map((claim) => [claim, '']))
  const attestation = { kind: 'bank', content: { assurance: 'substantial' }, claims }
  const given = { content: merged(vectors.permission, grant), shown: shown && [attestation] }
  assert.equal(coveredBy({ permission: merged(vectors.permission, ask), links }, given), covers, about)
}

for (const { life, left, near } of vectors.ends)
  assert.equal(nearItsEnd({ iat: left - life, exp: left }, 0), near, `${life} ${left}`)
