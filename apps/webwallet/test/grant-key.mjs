// Tests that the wallet derives the same grant keys as Go, that they can sign, and that they cannot be exported.
//
//   node grant-key.mjs SECRET=MULTIKEY…    each secret in hexadecimal
import { ok, rejects, strictEqual } from 'node:assert'
import { fromCryptoKeys, verify } from '../../../registry/client/js/keys.js'
import { deriveGrantKey } from '../page/model/grant-key.js'

const vectors = process.argv.slice(2).map((argument) => argument.split('='))
ok(vectors.length > 0, 'expected vectors as arguments')

const message = new Uint8Array(8)
for (const [secret, multikey] of vectors) {
  const pair = await deriveGrantKey(Buffer.from(secret, 'hex'))
  const key = await fromCryptoKeys(pair)
  strictEqual(key.multikey, multikey, `the secret ${secret} gives ${key.multikey}, want ${multikey}`)

  const signature = await key.sign(message)
  ok(await verify(multikey, 'ES256', signature, message), `the signature of ${multikey} is wrong`)
  await rejects(key.export())
}
