// In an attestation, an attestor such as a bank states that a passport belongs to its customer.
// The format is SD-JWT VC (apps/FORMAT.md, "Attestation").
import { fromBase64, sha256, toBase64, utf8 } from './bytes.js'
import { checkClaim, kindOf, levels, linkKinds } from './claims.js'
import {
  day,
  ensure,
  ensureKnownMembers,
  formatTime,
  isDigest,
  isID,
  isLifetime,
  isUniqueList,
  matches,
  quote,
  readSigned,
  Refusal,
} from './form.js'
import { isActive } from './permission.js'
import { isSignedInTime } from './receipts.js'

/**
 * @import { Assurance, Claims, LinkAsk, LinkKind } from './claims.js'
 * @import { SignedText } from './form.js'
 *
 * @typedef {{iss: string, sub: string, vct: string, assurance: Assurance, iat: number, exp: number}} Attested
 * @typedef {SignedText & {content: Attested, kind: LinkKind, claims: Claims, disclosures: Record<string, string>}}
 *   Attestation A parsed attestation with its disclosed claims. Its signature is not verified yet.
 */

const maxText = 4096
const maxLifeDays = 90
const clockSkew = 60 // seconds

const isSalt = matches(/^[\w-]{21}[AQgw]$/) // 16 bytes in base64url

/**
 * Checks the size and form of an attestation. The reason of an error is invalid, too-large, or false-link for a
 * disclosure that the attestor has not signed.
 * @param {string} text
 * @returns {Promise<Attestation>}
 */
export async function readAttestation(text) {
  ensure(typeof text === 'string', 'expected an attestation')
  if (text.length > maxText) {
    throw new Refusal('too-large', `the attestation has ${text.length} bytes: expected at most ${maxText}`)
  }

  const [jws, ...parts] = text.split('~')
  const keyBinding = parts.pop()
  ensure(keyBinding === '', 'the text does not end in ~: expected a whole attestation, without key binding')
  const signed = await readSigned(jws, 'dc+sd-jwt')
  const kind = checkContent(signed.content)

  /** @type {Attestation} */
  const attestation = { ...signed, text, kind, claims: {}, disclosures: {} }
  for (const part of parts) {
    const digest = toBase64(await sha256(utf8(part)))
    if (!signed.content._sd.includes(digest)) {
      throw new Refusal('false-link', 'a disclosure is altered, or belongs to another attestation')
    }

    const [claim, value] = parseDisclosure(part)
    checkClaim(kind, claim, value)
    ensure(!attestation.disclosures[claim], `the claim ${claim} is disclosed twice`)
    attestation.claims[claim] = value
    attestation.disclosures[claim] = part
  }
  return attestation
}

/**
 * Validates the payload, and returns the kind of link.
 * @param {Record<string, any>} payload
 */
function checkContent(payload) {
  ensureKnownMembers(payload, 'the attestation', ['iss', 'sub', 'vct', 'assurance', 'iat', 'exp', '_sd_alg', '_sd'])
  ensure(isID(payload.sub), `sub ${quote(payload.sub)}: expected the identifier of a passport`)
  ensure(levels.includes(payload.assurance), `assurance ${quote(payload.assurance)}: expected low, substantial or high`)
  ensure(
    isLifetime(payload.iat, payload.exp, maxLifeDays * day),
    `iat and exp: expected seconds since 1970, and a life of at most ${maxLifeDays} days`,
  )
  ensure(payload._sd_alg === 'sha-256', `_sd_alg ${quote(payload._sd_alg)}: expected sha-256`)
  ensure(
    isUniqueList(payload._sd, 16, isDigest) && payload._sd.join() === payload._sd.toSorted().join(),
    '_sd: expected 1 to 16 digests in ascending order',
  )
  return kindOf(payload.vct)
}

/**
 * @param {string} disclosure
 * @returns {[string, any]}
 */
function parseDisclosure(disclosure) {
  let parts
  try {
    const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
    parts = JSON.parse(decoder.decode(fromBase64(disclosure)))
  } catch {
    // refused below
  }

  ensure(
    Array.isArray(parts) && parts.length === 3 && isSalt(parts[0]),
    'a disclosure: expected [salt, claim, value] in base64url, with a salt of 16 bytes',
  )
  return [parts[1], parts[2]]
}

/**
 * Throws a Refusal unless the attestation is valid now. Its reason is not-yours, attestor-inactive, false-link,
 * not-yet-valid or link-expired.
 * @param {Attestation} attestation
 * @param {{passport: string, attestor: import('./permission.js').Party, keyring: import('./receipts.js').KeySpan[],
 *   now?: number}} facts attestor and keyring are those of its iss, from a verifying resolver; now is in seconds
 */
export async function verifyAttestation(attestation, { passport, attestor, keyring, now = Date.now() / 1000 }) {
  const { iss, sub, iat, exp } = attestation.content

  if (sub !== passport) throw new Refusal('not-yours', `the attestation is about ${sub}, and not about ${passport}`)
  if (attestor.id !== iss || !isActive(attestor, 'attestor')) {
    throw new Refusal('attestor-inactive', `${iss} is not an active, accredited attestor`)
  }

  // A thief can backdate iat, so a stolen key is not valid for any time.
  const stolenKeys = keyring.filter((span) => span.stolen).map((span) => span.key)
  const trustedKeys = keyring.filter((span) => !stolenKeys.includes(span.key))
  if (!(await isSignedInTime(attestation, trustedKeys))) {
    throw new Refusal('false-link', `the attestation is not signed with a valid key of ${iss}`)
  }

  if (iat > now + clockSkew) {
    throw new Refusal('not-yet-valid', `the attestation is valid from ${formatTime(iat)}, and it is ${formatTime(now)}`)
  }
  if (now >= exp) throw new Refusal('link-expired', `the attestation expired at ${formatTime(exp)}: get a new one`)
}

/**
 * The text of an attestation with the disclosures of these claims alone.
 * @param {Attestation} attestation
 * @param {string[]} claims
 */
export function showClaims({ text, kind, disclosures }, claims) {
  const [jws] = text.split('~')
  const chosenClaims = linkKinds[kind].filter((claim) => claims.includes(claim))
  const shownDisclosures = chosenClaims.flatMap((claim) => disclosures[claim] ?? [])
  return [jws, ...shownDisclosures, ''].join('~')
}

/**
 * Whether an attestation has the kind, the level and the claims that a company requires.
 * @param {Attestation} attestation
 * @param {LinkAsk} ask
 */
export const fitsAsk = ({ kind, content, claims }, ask) =>
  kind === ask.kind &&
  levels.indexOf(content.assurance) >= levels.indexOf(ask.assurance) &&
  ask.claims.every((claim) => claim in claims)
