// The P-256 key with which a device signs grants and sign-ins (FORMAT.md, "Keys from a passkey").
import { toBase64, toBytes, toNumber, utf8 } from '../../../../registry/client/js/bytes.js'
import { prfInput } from '../../../../registry/client/js/index.js'
import { weierstrass } from '../lib/noble-curves.min.js'

/** @import { Key, ListedKey } from '../../../../registry/client/js/index.js' */

// The parameters of P-256. The library's ready-made curve would bring its hashes and signatures into the page.
const curve = {
  p: 0xffffffff00000001000000000000000000000000ffffffffffffffffffffffffn,
  a: 0xffffffff00000001000000000000000000000000fffffffffffffffffffffffcn,
  b: 0x5ac635d8aa3a93e7b3ebbd55769886bc651d06b0cc53b0f63bce3c3e27d2604bn,
  Gx: 0x6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296n,
  Gy: 0x4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5n,
  n: 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n,
  h: 1n,
}

/**
 * Derives the key pair from a passkey's secret. The private key cannot be exported.
 * @param {BufferSource} secret as for deriveDeviceKeys
 * @returns {Promise<CryptoKeyPair>}
 */
export async function deriveGrantKey(secret) {
  const material = await crypto.subtle.importKey('raw', secret, 'HKDF', false, ['deriveBits'])
  const hkdf = { name: 'HKDF', hash: 'SHA-256', salt: prfInput(), info: utf8('grant-p256') }
  const bytes = new Uint8Array(await crypto.subtle.deriveBits(hkdf, material, 384))
  const scalar = (toNumber(bytes) % (curve.n - 1n)) + 1n

  // WebCrypto need not import a private key that lacks its public point. The library's own base point would first build
  // a table, which pays only for many keys.
  const base = weierstrass(curve).fromAffine({ x: curve.Gx, y: curve.Gy })
  const { x, y } = base.multiply(scalar).toAffine()

  const jwk = { kty: 'EC', crv: 'P-256', x: encode(x), y: encode(y) }
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256' }
  return {
    privateKey: await crypto.subtle.importKey('jwk', { ...jwk, d: encode(scalar) }, algorithm, false, ['sign']),
    publicKey: await crypto.subtle.importKey('jwk', jwk, algorithm, true, ['verify']),
  }
}

/** @param {bigint} number */
const encode = (number) => toBase64(toBytes(number, 32))

/**
 * Returns whichever of a device's two grant keys the record has in use, or else the one to add to it.
 * @param {{ grant: Key, grantEd25519: Key }} device
 * @param {{ keys: ListedKey[] }} record
 * @returns {Key}
 */
export function grantKeyOf(device, record) {
  const inUse = record.keys
    .filter((entry) => entry.use.includes('grant') && entry.retired === undefined)
    .map((entry) => entry.key)
  return [device.grant, device.grantEd25519].find((key) => inUse.includes(key.multikey)) ?? device.grant
}
