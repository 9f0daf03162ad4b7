// JOSE: another library verifies the signatures that the registry keeps, and the registry takes what it signs.
import { createPublicKey } from 'node:crypto'
import { ok, strictEqual } from 'node:assert'
import { CompactSign, compactVerify, decodeProtectedHeader } from 'jose'
import { fromBase58, toHex } from './client/bytes.js'
import { fromCryptoKeys } from './client/keys.js'

// A Multikey is a codec and the key; SubjectPublicKeyInfo is another beginning and the same key.
const beginnings = {
  Ed25519: { codec: 'ed01', info: '302a300506032b6570032100' },
  ES256: { codec: '8024', info: '3039301306072a8648ce3d020106082a8648ce3d030107032200' },
}

export function publicKey(multikey, alg) {
  const hex = toHex(fromBase58(multikey.slice(1))), { codec, info } = beginnings[alg]
  ok(hex.startsWith(codec), `${multikey} is a key for ${alg}`)
  const key = Buffer.from(info + hex.slice(codec.length), 'hex')
  return createPublicKey({ key, format: 'der', type: 'spki' })
}

export async function verification(base, id) {
  const { operations } = await (await fetch(`${base}/v1/records/${id}/operations`)).json()
  ok(operations.length > 0)
  for (const { operation } of operations) {
    const jws = operation.split('~')[0], { alg, kid } = decodeProtectedHeader(jws)
    const { payload } = await compactVerify(jws, publicKey(kid, alg), { algorithms: [alg] })
    strictEqual(JSON.parse(Buffer.from(payload)).v, 1)
  }
}

export async function signing(base) {
  const { country } = await (await fetch(`${base}/.well-known/dcann-registry`)).json()
  const pair = await crypto.subtle.generateKey('Ed25519', true, ['sign', 'verify'])
  const { multikey: kid } = await fromCryptoKeys(pair)
  const record = { kind: 'passport', rotation: [kid], keys: [], strands: [] }
  const create = { v: 1, act: 'create', country, seq: 0, iat: Math.floor(Date.now() / 1000), record }
  const body = await new CompactSign(Buffer.from(JSON.stringify(create)))
    .setProtectedHeader({ alg: 'Ed25519', kid, typ: 'dcann-op+sd-jwt' }).sign(pair.privateKey) + '~'
  const headers = { 'content-type': 'application/sd-jwt' }
  const answer = await fetch(`${base}/v1/operations`, { method: 'POST', headers, body })
  const text = await answer.text()
  strictEqual(answer.status, 201, text)
  await verification(base, JSON.parse(text).id)
}
