// Signs the holder in at a company. A sign-in creates no grant, but refers to an earlier one that covers the request.
//
// A strand is one of the holder's data folders. The passport lists only a strand's digest; its disclosure has the
// details.
import { coveredBy, covers, nearItsEnd, signSignIn } from '../../../../registry/client/js/index.js'
import { checkRequest, coveredStrands, requestedSince } from './answer.js'
import { isWithdrawn } from './companies.js'
import { checkLink } from './links.js'
import { allGrants, belongsTo, describeGrants } from './permissions.js'
import { confirmDeposit } from './unsettled.js'

/** @import { Grant } from '../../../../registry/client/js/grants.js' */
/** @import { GrantRequest } from '../../../../registry/client/js/index.js' */
/** @import { Device } from './passkey.js' */
/** @import { VerifiedGrant } from './permissions.js' */
/** @import { Session, Signer } from './session.js' */

/**
 * Whether a grant has a strand with data that is asked for. A wider grant may lack it.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {Grant} grant
 */
function hasStrand(session, { permission }, { content }) {
  if (permission.class.length === 0) return true
  const granted = session.strands.filter(({ strand }) => belongsTo(content, strand))
  return granted.some(({ strand }) => strand.class?.some((kind) => permission.class.includes(kind)))
}

/**
 * The strands that existed when a grant was first approved. Renewals and moves do not count as approvals.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 * @returns {import('../../../../registry/client/js/index.js').Strand[]}
 */
function strandsAtApproval(session, { replaced, content }) {
  if (replaced) return strandsAtApproval(session, replaced)

  // While the registry is unreachable there is no history, so the current record is used.
  const change = session.passport.changes.findLast(({ time }) => time < (content.iat + 1) * 1000)
  const record = change?.record ?? session.record
  // A record lists each strand as { '...': digest }.
  const digests = new Set('strands' in record ? record.strands.map((entry) => entry['...']) : [])
  return session.known.filter((disclosure) => digests.has(disclosure.digest)).map((disclosure) => disclosure.strand)
}

/**
 * Whether the holder now has a requested class of data, at any vault, that she did not have when she approved the
 * grant.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {VerifiedGrant} grant
 */
function hasNewClass(session, request, grant) {
  const granted = session.strands
    .map((disclosure) => disclosure.strand)
    .filter((strand) => belongsTo(grant.content, strand))
  const decidedClasses = new Set(
    [...strandsAtApproval(session, grant), ...granted].flatMap((strand) => strand.class ?? []),
  )
  return coveredStrands(session, request).some((strand) => strand.class?.some((kind) => !decidedClasses.has(kind)))
}

/**
 * Whether the company requests earlier months than it did when the grant was approved.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {VerifiedGrant} grant
 */
function asksForEarlierMonths(session, request, grant) {
  const { shapes, since = '' } = request.permission
  if (!shapes) return false
  return since < requestedSince(session, grant)
}

/**
 * What the holder's newest grant for a company's purpose leaves out: the ids of strands that she could have given, and
 * the first shared month (`since`), if she chose a later one than the company requested.
 * @param {Session} session
 * @param {GrantRequest} request
 */
export async function earlierExclusions(session, { company, permission }) {
  const { grants } = await allGrants(session)
  const grant = grants.find(
    ({ ended, content }) =>
      !ended && content.grantee.id === company && content.purpose === permission.purpose && content.paths.length > 0,
  )

  if (!grant) return { folders: [], since: '' }

  const granted = session.strands
    .filter(({ strand }) => belongsTo(grant.content, strand))
    .map(({ strand }) => strand.id)
  const excluded = strandsAtApproval(session, grant).filter(
    ({ id, class: kinds }) => covers(grant.content, kinds) && !granted.includes(id),
  )
  const { since = '' } = grant.content
  return { folders: excluded.map(({ id }) => id), since: since > requestedSince(session, grant) ? since : '' }
}

/**
 * Whether the grant's identity links of the requested kinds are still valid.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {Grant} grant
 */
async function linksAreValid(session, { links }, { shown = [] }) {
  const requested = shown.filter(({ kind }) => links.some((ask) => ask.kind === kind))
  try {
    await Promise.all(requested.map((link) => checkLink(session, link)))
    return true
  } catch {
    return false
  }
}

/**
 * Whether a grant already gives all that a request asks for.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {VerifiedGrant} grant
 */
function isReusable(session, request, grant) {
  if (grant.content.grantee.id !== request.company || grant.ended) return false
  if (!coveredBy(request, grant) || !hasStrand(session, request, grant)) return false
  if (nearItsEnd(grant.content, session.now()) || isWithdrawn(session, grant)) return false
  return !hasNewClass(session, request, grant) && !asksForEarlierMonths(session, request, grant)
}

/**
 * Decides whether a sign-in can skip the consent screen. Returns undefined if it cannot, and otherwise the grant to
 * refer to, if one is needed. Of several grants it takes the one that ends last. It asks the vaults, so it finds the
 * grants of other devices too.
 * @param {Session} session
 * @param {GrantRequest} request
 * @returns {Promise<{ grant?: Grant } | undefined>}
 */
export async function findExistingConsent(session, request) {
  if (request.signInAlone) return {}
  if (!request.signIn || request.promptConsent) return undefined

  const { grants } = await allGrants(session)
  const candidates = grants.filter((grant) => isReusable(session, request, grant))
  await describeGrants(session, candidates) // the status then also reflects the company's epoch
  candidates.sort((a, b) => b.content.exp - a.content.exp)

  for (const grant of candidates) {
    if (grant.status !== 'live') continue
    if (await linksAreValid(session, request, grant)) return { grant }
  }
  return undefined
}

/**
 * Returns the URL that signs the holder in. It checks the request again, which may have expired on her screen.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {Signer} signer
 * @param {Grant} [grant]
 */
export async function signInRedirect(session, request, signer, grant) {
  await checkRequest(session, request)
  if (grant) confirmDeposit(session, grant)
  const token = await signSignIn(signer, request, { grant, now: session.now() })
  return request.signedIn(token)
}

const keyCacheMs = 2 * 60_000

/** @type {WeakMap<Session, { request: string, device: Device, until: number }>} */
const keyCache = new WeakMap()

/**
 * Caches the keys from the passkey prompt that opened the session, so that approving this request needs no second
 * prompt. They can be used once, and only for a short time.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {Device} device
 */
export function cacheKeys(session, request, device) {
  keyCache.set(session, { request: request.text, device, until: Date.now() + keyCacheMs })
  setTimeout(() => keyCache.delete(session), keyCacheMs)
}

/**
 * Whether keys are cached for a request. It checks the time itself, because timers pause while a phone sleeps.
 * @param {Session} session
 * @param {GrantRequest} request
 */
export function hasCachedKeys(session, request) {
  const entry = keyCache.get(session)
  return entry?.request === request.text && Date.now() < entry.until
}

/**
 * Returns the signer for the answer to a request. It prompts for the passkey unless keys are cached.
 * @param {Session} session
 * @param {GrantRequest} request
 */
export function signerFor(session, request) {
  const device = hasCachedKeys(session, request) ? keyCache.get(session)?.device : undefined
  keyCache.delete(session)
  return session.grantSigner(device)
}
