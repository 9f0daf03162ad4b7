// The page derives the grant keys that Go derives, and they sign.
//
//   node grant-key.mjs SECRET=MULTIKEY…    each secret in hexadecimal
import { ok, rejects, strictEqual as is } from 'node:assert'
import { fromCryptoKeys, verify } from '../../../../registry/client/js/keys.js'
import { deriveGrantKey } from '../page/model/grant-key.js'

const vectors = process.argv.slice(2).map((argument) => argument.split('='))
ok(vectors.length > 0, 'expected vectors as arguments')

const message = new Uint8Array(8)
for (const [secret, multikey] of vectors) {
  const key = await fromCryptoKeys(await deriveGrantKey(Buffer.from(secret, 'hex')))
  is(key.multikey, multikey, `the secret ${secret} gives ${key.multikey}, want ${multikey}`)
  ok(await verify(multikey, 'ES256', await key.sign(message), message), `the signature of ${multikey} is wrong`)
  await rejects(key.export())
}
