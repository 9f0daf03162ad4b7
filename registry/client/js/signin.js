// A holder's sign-in at a company, and whether an earlier grant covers its request (apps/FORMAT.md,
// "Sign-in").
import { fitsAsk } from './attestation.js'
import { ensure, ensureKnownMembers, isID, isLifetime, isName, isNonce, quote, readStrictly } from './form.js'
import { signText } from './jws.js'
import { promises } from './permission.js'

/**
 * @import { SignedText, Signer } from './form.js'
 * @import { Grant } from './grants.js'
 * @import { GrantRequest } from './request.js'
 *
 * @typedef {SignedText & {content: {v: 1, iss: string, aud: string, nonce: string, iat: number, exp: number,
 *   provider?: string, grant?: string}}} SignIn A parsed sign-in. Its signature is not verified yet.
 */

const typ = 'dcann-signin+jwt'
const maxLife = 300 // seconds

/**
 * Signs the holder in with a grant key of the passport. Pass the result to request.signedIn.
 * @param {Signer} signer
 * @param {Pick<GrantRequest, 'company' | 'nonce'>} request
 * @param {{grant?: Grant, now: number}} answer grant covers the request, and is absent for a sign-in alone; now is in
 *   seconds
 */
export async function signSignIn(signer, { company, nonce }, { grant, now }) {
  const iat = Math.floor(now)
  const grantReference = grant ? { provider: grant.content.aud, grant: grant.name } : {}
  const content = { v: 1, iss: signer.id, aud: company, nonce, iat, exp: iat + maxLife, ...grantReference }
  const { jws } = await signText(signer.key, typ, content, `${signer.id}#${signer.keyId}`)
  return readSignIn(jws)
}

/**
 * Checks the size and form of a sign-in. The reason of an error is invalid or too-large.
 * @param {string} text
 * @returns {Promise<SignIn>}
 */
export async function readSignIn(text) {
  const signIn = await readStrictly(text, typ)
  ensureKnownMembers(signIn.content, 'the sign-in', ['v', 'iss', 'aud', 'nonce', 'iat', 'exp', 'provider', 'grant'])

  const { aud, nonce, iat, exp, provider, grant } = signIn.content
  ensure(isID(aud), `aud ${quote(aud)}: expected the company's identifier`)
  ensure(isNonce(nonce), 'nonce: expected 1 to 256 printable ASCII characters')
  ensure(isLifetime(iat, exp, maxLife), 'iat and exp: expected seconds since 1970, at most 5 minutes apart')
  if (provider !== undefined || grant !== undefined) {
    ensure(
      isID(provider) && isName(grant),
      "provider and grant: expected a provider's identifier and a grant ID, or neither",
    )
  }
  return signIn
}

/**
 * A member of a permission as a text that does not depend on the order of its own members.
 * @param {unknown} value
 */
const canonical = (value) => JSON.stringify(value instanceof Object ? Object.entries(value).sort() : value)

/**
 * Whether a grant gives what a request asks for, under the same promises. The grant may give more. Its first month, its
 * life and its optional claims do not count, because they are the holder's choice. This does not check the grantee or
 * the grant's status, and does not verify links.
 * @param {Pick<GrantRequest, 'permission' | 'links'>} request
 * @param {Pick<Grant, 'content' | 'shown'>} grant
 */
export function coveredBy({ permission, links }, { content, shown = [] }) {
  const requested = /** @type {Record<string, any>} */ (permission)
  const granted = /** @type {Record<string, any>} */ (content)

  for (const member of ['actions', 'class', 'shapes']) {
    for (const item of requested[member] ?? []) {
      if (!granted[member]?.includes(item)) return false
    }
  }
  if (granted.shapes && !requested.shapes) return false // a request without shapes is for all files

  for (const member of ['terms', ...promises]) {
    if (canonical(requested[member]) !== canonical(granted[member])) return false
  }
  return links.every((ask) => shown.some((attestation) => fitsAsk(attestation, ask)))
}

/**
 * Whether a grant is in the last tenth of its life, or in its last hour. A wallet then asks for a new one at a sign-in.
 * @param {{iat: number, exp: number}} content
 * @param {number} now in seconds
 */
export const nearItsEnd = ({ iat, exp }, now) => exp - now <= Math.max((exp - iat) / 10, 3600)
