// Makes a provider, and for each algorithm a passport with a strand in its vault, by the package in client/.
//
//   node opmaker.mjs http://127.0.0.1:7400
//
// It prints {"provider":…,"passports":[…]}.
import { Registry, acceptance, create, disclose, generateKey, padStrands } from '../../registry/client/js/index.js'

const registry = new Registry(process.argv[2])
const { country } = await registry.info()

async function makeProvider() {
  const owner = await generateKey(),
    signing = await generateKey('ES256')
  const { id } = await registry.submit(
    await create(owner, country, {
      kind: 'organisation',
      rotation: [owner.multikey],
      keys: [{ id: 'sign-1', key: signing.multikey, use: ['sign'] }],
      name: 'Vault made from the documents',
      jurisdiction: country,
      roles: ['provider'],
      endpoints: [{ protocol: 'https://solidproject.org/TR/protocol', url: 'https://vault.example/' }],
    }),
  )
  return { id, signing }
}

async function makePassport(alg, provider) {
  const owner = await generateKey(alg),
    auth = await generateKey()
  const strand = await disclose({
    id: 'purchases',
    provider: provider.id,
    path: 's/8f3c',
    visibility: 'public',
    class: ['https://w3id.org/dpv/pd#PurchasesAndSpendingHabit'],
  })
  const { id, op } = await registry.submit(
    await create(
      owner,
      country,
      {
        kind: 'passport',
        rotation: [owner.multikey],
        keys: [{ id: 'auth-1', key: auth.multikey, use: ['auth'] }],
        strands: padStrands([strand]),
      },
      [strand],
    ),
  )
  await registry.submit(
    await acceptance(provider.signing, 'sign-1', {
      provider: provider.id,
      passport: id,
      strand: strand.digest,
    }),
  )
  return { id, alg, versionId: op }
}

const provider = await makeProvider()
const passports = []
for (const alg of ['Ed25519', 'ES256']) passports.push(await makePassport(alg, provider))
console.log(JSON.stringify({ provider: provider.id, passports }))
