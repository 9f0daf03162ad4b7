// Signed text (FORMAT.md, "Signed text").
import { fromBase64, nameOf, toBase64, utf8 } from './bytes.js'
import { verify } from './keys.js'

/** Signs a payload. The answer has the compact JWS, and its name. */
export async function signText(key, typ, payload, kid = key.multikey) {
  const json = (value) => toBase64(utf8(JSON.stringify(value)))
  const input = json({ alg: key.alg, kid, typ }) + '.' + json(payload)
  return { jws: input + '.' + toBase64(await key.sign(utf8(input))), name: await nameOf(input) }
}

/** Reads a compact JWS of type typ. check(multikey) tells whether that key signed it. */
export async function readText(jws, typ) {
  const parts = jws.split('.')
  if (parts.length !== 3)
    throw new Error(`signed text with ${parts.length} parts: expected header.payload.signature`)
  const [header, payload] = parts
    .slice(0, 2)
    .map((part) => JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(fromBase64(part))))
  if (Object.keys(header).sort().join() !== 'alg,kid,typ' || header.typ !== typ) {
    throw new Error(`header ${JSON.stringify(header).slice(0, 200)}: expected alg, kid, and typ ${typ}`)
  }
  const input = parts[0] + '.' + parts[1]
  const signature = fromBase64(parts[2])
  return {
    kid: header.kid,
    payload,
    name: await nameOf(input),
    check: (multikey) => verify(multikey, header.alg, signature, utf8(input)),
  }
}

/** For each acceptance that no registry can have got from this process yet, a function that signs it again later. */
export const unsent = new WeakMap()
