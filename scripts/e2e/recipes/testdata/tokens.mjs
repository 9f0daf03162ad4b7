// Makes passports, and prints good and bad tokens as JSON. Except for the sign-in, a bad token has exactly one fault.
//
//   node tokens.mjs REGISTRY COMPANY VAULT
import { Registry, create, deactivate, generateKey, signGrant, signSignIn, update } from '@dcann/client'
import { signToken } from './sign.mjs'

const [address, company, vault] = process.argv.slice(2)
const registry = new Registry(address)
const { country } = await registry.info()
const now = registry.now()

const draft = {
  aud: vault,
  grantee: { id: company, epoch: 1 },
  nonce: 'nonce',
  iat: now - 60,
  exp: now + 86_400,
  actions: ['read'],
  paths: ['s/1', 's/2'],
  class: ['https://w3id.org/dpv/pd#PurchasesAndSpendingHabit'],
  purpose: 'https://w3id.org/dpv#ServicePersonalisation',
}

/** Makes a passport whose keys have these ids. An id begins with its key's use. */
async function newPassport(ids, alg = 'ES256') {
  const rotation = await generateKey()
  const keys = {}
  for (const id of ids) keys[id] = await generateKey(alg)

  const listed = ids.map((id) => ({ id, key: keys[id].multikey, use: [id.split('-')[0]] }))
  const creation = await create(rotation, country, {
    kind: 'passport',
    rotation: [rotation.multikey],
    keys: listed,
    strands: [],
  })
  await registry.submit(creation)

  const { id } = creation
  const signer = (keyId) => ({ id, keyId, key: keys[keyId] })
  return {
    id,
    signer,
    /** A well-formed grant, signed with this key. */
    async grant(keyId) {
      const { text } = await signGrant(signer(keyId), draft)
      return text
    },
    /** A grant with changed claims, which the client might refuse to sign. */
    token(changes, typ = 'dcann-grant+jwt') {
      return signToken(keys['grant-1'], { kid: `${id}#grant-1`, typ }, { v: 1, iss: id, ...draft, ...changes })
    },
    async setKeys(change) {
      const record = { ...creation.record, keys: change(listed) }
      await registry.submit(await update(rotation, creation, record, [], { iat: now }))
    },
    async deactivate() {
      await registry.submit(await deactivate(rotation, creation))
    },
  }
}

const alice = await newPassport(['grant-1', 'grant-removed', 'grant-retired', 'auth-1'])
await alice.setKeys((keys) =>
  keys
    .filter(({ id }) => id !== 'grant-removed')
    .map((key) => (key.id === 'grant-retired' ? { ...key, retired: now } : key)),
)

const onlyAuth = await newPassport(['grant-1', 'auth-1'])
await onlyAuth.setKeys((keys) => keys.filter(({ id }) => id === 'auth-1'))

const deactivated = await newPassport(['grant-1'])
await deactivated.deactivate()

const owner = await generateKey()
const vaultKey = await generateKey()
const pendingVault = await create(owner, country, {
  kind: 'organisation',
  name: 'Pending Vault',
  jurisdiction: 'fr',
  roles: ['provider'],
  rotation: [owner.multikey],
  keys: [{ id: 'sign-1', key: vaultKey.multikey, use: ['sign'] }],
  endpoints: [{ protocol: 'urn:ietf:rfc:9110', url: 'https://pending.example/' }],
})
await registry.submit(pendingVault)

const withEd25519 = await newPassport(['grant-1'], 'Ed25519')

const stranger = await newPassport(['grant-1'])
await registry.published(stranger.id)

const signIn = await signSignIn(alice.signer('grant-1'), { company, nonce: 'nonce' }, { now })
const kid = `${alice.id}#grant-1`
const forged = await signToken(
  await generateKey('ES256'),
  { kid, typ: 'dcann-grant+jwt' },
  { v: 1, iss: alice.id, ...draft },
)

const afterRetirement = await signToken(
  alice.signer('grant-retired').key,
  { kid: `${alice.id}#grant-retired`, typ: 'dcann-grant+jwt' },
  { v: 1, iss: alice.id, ...draft, iat: now + 61 },
)

// Each case has a name, the passport that the verifier expects, and the token.
const good = [
  ['a grant', alice, await alice.grant('grant-1')],
  ['a grant with Ed25519', withEd25519, await withEd25519.grant('grant-1')],
  ['a grant that is signed like the bad tokens', alice, await alice.token({})],
]
const bad = [
  ['a sign-in', alice, signIn.text],
  ['a sign-in with the claims of a grant', alice, await alice.token({}, 'dcann-signin+jwt')],
  ["another company's grant", alice, await alice.token({ grantee: { id: vault, epoch: 1 } })],
  ["a stranger's grant", alice, await stranger.grant('grant-1')],
  ['a grant that names another issuer', alice, await alice.token({ iss: stranger.id })],
  ['an expired grant', alice, await alice.token({ exp: now - 61, iat: now - 600 })],
  ['a grant without an end', alice, await alice.token({ exp: undefined })],
  ['a grant at a vault that is no provider', alice, await alice.token({ aud: company })],
  ['a grant at a vault that is not accredited', alice, await alice.token({ aud: pendingVault.id })],
  ['a path with a line break', alice, await alice.token({ paths: ['s/1', 's/2\nhttps://other.example'] })],
  ['a path that leaves the endpoint', alice, await alice.token({ paths: ['s/1', 's/../../2'] })],
  ['a forged grant', alice, forged],
  ['a token of an auth key', alice, await alice.grant('auth-1')],
  ['a token of an auth key, with no grant key left', onlyAuth, await onlyAuth.grant('auth-1')],
  ['a grant of a removed key', alice, await alice.grant('grant-removed')],
  ['a grant of a retired key', alice, await alice.grant('grant-retired')],
  ['a grant after the retirement of its key', alice, afterRetirement],
  ['a grant of a deactivated passport', deactivated, await deactivated.grant('grant-1')],
]

const describe = ([name, passport, text], isGood) => ({ name, text, passport: passport.id, good: isGood })
const cases = [...good.map((row) => describe(row, true)), ...bad.map((row) => describe(row, false))]
console.log(JSON.stringify(cases))
