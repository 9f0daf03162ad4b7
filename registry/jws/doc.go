// Package jws implements the registry's signature format: strict compact JWS for two algorithms, the keys that sign it, and
// strict JSON for the payload. All operations and statements are signed and verified with this package. It does not interpret
// them, and imports no other package of this module.
//
// # Format
//
// A [Message] is a compact JWS (RFC 7515): three parts in base64url without padding, joined by dots.
//
//	eyJhbGciOiJFZDI1NTE5Iiwia2lkIjoiejZNa…In0 . eyJ2IjoxLCJhY3QiOiJjcmVhdGUi…fQ . 7Vx0…Bg
//	{"alg":"Ed25519","kid":"z6Mk…","typ":"…"}   {"v":1,"act":"create",…}           64 bytes
//
// These rules apply:
//
//   - The header has exactly the members alg, kid and typ. alg is Ed25519 (RFC 9864) or ES256.
//   - A key is a [Multikey]: a multicodec and the key's bytes in multibase base58btc. It begins with z6Mk for Ed25519 and with
//     zDn for P-256. The codec determines the algorithm; a header with a different algorithm is rejected.
//   - A signature has 64 bytes. Ed25519 signatures are checked as the standard library does: without cofactor and with a
//     canonical S. The key must be the canonical encoding of a point in the prime-order subgroup. ES256 signatures are r‖s over
//     SHA-256, with s in the lower half of the order. [Normalize] converts another library's signature to that form.
//   - A message's name, its content ID, is "b" + base32(multihash(sha2-256(signing input))). It does not depend on the signature,
//     so a second valid signature over the same content gives the same name.
//
// Base64url, keys and names have only one valid encoding. Any other is rejected, never normalised. JSON may vary in white space,
// escapes and member order, because the signature covers its exact bytes. Size limits are checked before anything else.
//
// # Where to start
//
// Read message.go first: other packages mostly call Parse, Verify and Name. key.go has public keys, private.go has private keys,
// json.go the strict decoder, and name.go the names.
//
// Only [GenerateKey] and signing with P-256 read the system's random source, and an [ExternalKey] calls its signer. All other
// functions are pure. All values are immutable and safe for concurrent use.
package jws
