// Signs, reads and verifies grants: a holder's signed permission for a company to use data (apps/FORMAT.md,
// "Grant").
import { readAttestation } from './attestation.js'
import {
  day,
  ensure,
  ensureKnownMembers,
  isID,
  isLifetime,
  isName,
  isNonce,
  isPath,
  isTime,
  isUniqueList,
  matches,
  quote,
  randomText,
  readStrictly,
  Refusal,
} from './form.js'
import { signText } from './jws.js'
import { checkPermission, maxLifeDays, permissionMembers } from './permission.js'

/**
 * @import { SignedText, Signer } from './form.js'
 * @import { Permission } from './permission.js'
 *
 * @typedef {Permission & {
 *   aud: string,
 *   grantee: {id: string, epoch?: number},
 *   nonce?: string,
 *   jti?: string,
 *   iat: number,
 *   exp: number,
 *   replaces?: string,
 *   paths: string[],
 *   links?: string[],
 * }} Draft The content of a grant. Times are seconds since 1970. If it shares only identity links, then paths,
 *   actions and class are empty here, and absent from the signed text.
 *
 * @typedef {SignedText & {content: Draft & {v: 1, iss: string}, shown?: import('./attestation.js').Attestation[]}}
 *   Grant A parsed grant, with its parsed links in `shown`. Its signature is not verified yet.
 */

const typ = 'dcann-grant+jwt'
const members = [
  'v',
  'iss',
  'aud',
  'grantee',
  'nonce',
  'jti',
  'iat',
  'exp',
  'replaces',
  'paths',
  'links',
  ...permissionMembers,
]

/**
 * Whether anyone may read under a grant.
 * @param {Draft} content
 */
export const isOpen = (content) => content.grantee.id === 'anyone'

/**
 * Signs a grant with a grant key of the passport.
 * @param {Signer} signer
 * @param {Draft} draft
 */
export async function signGrant(signer, draft) {
  const { aud, grantee, nonce, jti = randomText(16), ...rest } = draft
  if (rest.links && rest.paths?.length === 0) {
    Object.assign(rest, { paths: undefined, actions: undefined, class: undefined })
  }

  const content = { v: 1, iss: signer.id, aud, grantee, nonce, jti, ...rest }
  const { jws } = await signText(signer.key, typ, content, `${signer.id}#${signer.keyId}`)
  return readGrant(jws)
}

/**
 * Checks the size and form of a grant. The reason of an error is invalid or too-large.
 * @param {string} text
 * @returns {Promise<Grant>}
 */
export async function readGrant(text) {
  const grant = await readStrictly(text, typ)
  const content = grant.content
  ensureKnownMembers(content, 'the grant', members)
  ensureKnownMembers(content.grantee, 'grantee', ['id', 'epoch'])
  ensure(isID(content.aud), `aud ${quote(content.aud)}: expected the provider's identifier`)

  if (isOpen(content)) {
    ensure(
      content.grantee.epoch === undefined && content.nonce === undefined,
      'an open grant has no epoch and no nonce',
    )
  } else {
    ensure(
      isID(content.grantee.id) && isTime(content.grantee.epoch) && isNonce(content.nonce),
      "expected the company's id and epoch in grantee, and a nonce",
    )
  }

  ensure(matches(/^[\w-]{22}$/)(content.jti), 'jti: expected 128 random bits in base64url')
  ensure(
    isLifetime(content.iat, content.exp, maxLifeDays * day),
    `iat and exp: expected seconds since 1970, and a life of at most ${maxLifeDays} days`,
  )
  ensure(content.replaces === undefined || isName(content.replaces), 'replaces: expected a grant ID')

  const linksAlone = content.links !== undefined && content.paths === undefined
  ensure(linksAlone || isUniqueList(content.paths, 64, isPath), 'paths: expected 1 to 64 paths of strands, none twice')
  checkPermission(content, isOpen(content), linksAlone)
  if (content.links === undefined) return grant
  return { ...grant, content: { paths: [], actions: [], class: [], ...content }, shown: await readLinks(content) }
}

/** @param {Grant['content']} content */
async function readLinks(content) {
  const { iss, links } = content
  ensure(
    !isOpen(content) && Array.isArray(links) && links.length > 0,
    'links: expected attestations, and none in an open grant',
  )

  const shown = await Promise.all(links.map(readLink))
  for (const link of shown) ensure(link.content.sub === iss, `links: expected attestations about ${iss}`)
  const kinds = new Set(shown.map(({ kind }) => kind))
  ensure(kinds.size === shown.length, 'links: expected each kind once')
  return shown
}

/**
 * @param {string} text
 * @param {number} i
 */
function readLink(text, i) {
  return readAttestation(text).catch((error) => {
    throw new Refusal('invalid', `links[${i}]: ${error.message}`)
  })
}

/**
 * Returns the key that has signed a grant, or throws a Refusal with the reason bad-signature. A company passes the keys
 * of the passport's proved record. The holder passes all keys in the passport's history. The key may be retired.
 * @param {Grant} grant
 * @param {import('./index.js').ListedKey[]} keys
 */
export async function verifyGrant(grant, keys) {
  const candidates = keys.filter(({ id, use }) => id === grant.keyId && use.includes('grant'))
  for (const candidate of candidates) {
    if (await grant.signedBy(candidate.key)) return candidate
  }
  throw new Refusal(
    'bad-signature',
    `no grant key ${grant.keyId} of ${grant.content.iss} has signed grant ${grant.name}`,
  )
}

/**
 * A grant that replaces another from now on, with the same life. For a change of vault, set aud and paths in it.
 * @param {Grant} grant
 * @param {number} now in seconds
 * @returns {Draft}
 */
export function successorOf({ name, content }, now) {
  const iat = Math.floor(now)
  return { ...content, jti: undefined, replaces: name, iat, exp: iat + content.exp - content.iat }
}
