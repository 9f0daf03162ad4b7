// Ed25519 keys from their seeds (RFC 8032), which WebCrypto imports only as PKCS#8.
import { concat } from './bytes.js'

const pkcs8Prefix = [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20] // RFC 8410

/** @param {Uint8Array} seed 32 bytes */
export const pkcs8 = (seed) => concat(pkcs8Prefix, seed)

/**
 * The pair of a seed. Its private key cannot be exported.
 * @param {Uint8Array} seed
 * @returns {Promise<CryptoKeyPair>}
 */
export async function pairOf(seed) {
  // Only an export reveals the public key.
  const extractable = await crypto.subtle.importKey('pkcs8', pkcs8(seed), 'Ed25519', true, ['sign'])
  const { kty, crv, x } = await crypto.subtle.exportKey('jwk', extractable)
  return {
    privateKey: await crypto.subtle.importKey('pkcs8', pkcs8(seed), 'Ed25519', false, ['sign']),
    publicKey: await crypto.subtle.importKey('jwk', { kty, crv, x }, 'Ed25519', true, ['verify']),
  }
}
