// Verifies a company's signature in the last line of a file of records (apps/FORMAT.md, "Signed records").
//
// A shape is a standard kind of record, such as a purchase. A company's epoch changes with its legal identity.
import { sha256, toBase64 } from './bytes.js'
import { ensure, ensureKnownMembers, isDigest, isID, isTime, readStrictly, Refusal } from './form.js'
import { isActive } from './permission.js'
import { isSignedInTime } from './receipts.js'

/**
 * @typedef {{v: 1, iss: string, epoch: number, sub: string, shape: string, s256: string, iat: number}} Signed
 * @typedef {import('./form.js').SignedText & {content: Signed}} Signature It fits its file, and may still be forged.
 */

const signatureLine = /^[ \t]*\{[ \t]*"dcann_signature"[ \t]*:[ \t]*"([^"]*)"[ \t]*\}$/
const lineFeed = 10
const whitespace = [9, lineFeed, 13, 32] // with tab, carriage return and space

/**
 * Returns the signature in the last line of a file, or undefined if there is none. Throws a Refusal with the reason
 * false-signature if it is malformed, or was made for other lines, another passport or another shape.
 * @param {Uint8Array} file its bytes as they are stored
 * @param {{passport: string, shape: string}} expected the passport whose vault has the file, and the shape in its name
 * @returns {Promise<Signature | undefined>}
 */
export async function readSignature(file, { passport, shape }) {
  const end = file.findLastIndex((byte) => !whitespace.includes(byte)) + 1
  const start = file.subarray(0, end).lastIndexOf(lineFeed) + 1
  const lastLine = new TextDecoder('utf-8', { ignoreBOM: true }).decode(file.subarray(start, end))
  const text = signatureLine.exec(lastLine)?.[1]
  if (text === undefined) return undefined

  try {
    const signature = await readStrictly(text, 'dcann-records+jwt')
    const content = signature.content
    ensureKnownMembers(content, 'the signature', ['v', 'iss', 'epoch', 'sub', 'shape', 's256', 'iat'])
    const hasEpoch = Number.isSafeInteger(content.epoch) && content.epoch > 0
    ensure(
      hasEpoch && isTime(content.iat) && isID(content.sub) && isDigest(content.s256),
      'expected an epoch, a time, a passport and a digest',
    )

    ensure(content.sub === passport, 'it was made for another passport')
    ensure(content.shape === shape, 'it was made for another shape')
    const digest = toBase64(await sha256(file.subarray(0, start)))
    ensure(content.s256 === digest, 'the lines were changed after it was made')
    return signature
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    throw new Refusal('false-signature', `the records' signature is invalid: ${error.message}`)
  }
}

/**
 * Throws a Refusal unless the company content.iss vouches for the records now. Its reason is false-signature,
 * signer-inactive or epoch-changed. If the company cannot be resolved, say so: the file is not unsigned.
 * @param {Signature} signature
 * @param {{company: import('./permission.js').Party, keyring: import('./receipts.js').KeySpan[]}} facts of its iss,
 *   from a verifying resolver
 */
export async function verifySignature(signature, { company, keyring }) {
  const { iss, epoch } = signature.content
  const trustedKeys = keyring.filter((key) => !key.stolen) // a thief can choose iat
  if (company.id !== iss || !(await isSignedInTime(signature, trustedKeys))) {
    throw new Refusal('false-signature', `the records are not signed with a valid key of ${iss}`)
  }

  if (!isActive(company, 'recipient')) {
    throw new Refusal('signer-inactive', `${iss} has signed, and is not an active, accredited company now`)
  }
  if (company.organisation?.epoch !== epoch) {
    throw new Refusal('epoch-changed', `the legal identity of ${iss} has changed since it signed in epoch ${epoch}`)
  }
}
