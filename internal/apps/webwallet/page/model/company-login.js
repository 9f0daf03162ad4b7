// Her sign-in at a company. It makes no grant, and names an earlier one if that covers the request.
import { coveredBy, covers, nearItsEnd, signSignIn } from '../../../../../registry/client/js/index.js'
import { askedSince, checkRequest, fitting } from './answer.js'
import { isWithdrawn } from './companies.js'
import { checkLink } from './links.js'
import { allGrants, belongsTo, describe } from './permissions.js'
import { confirmYes } from './unsettled.js'

/** @import { Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { GrantRequest } from '../../../../../registry/client/js/index.js' */
/** @import { Device } from './passkey.js' */
/** @import { Permit } from './permissions.js' */
/** @import { Session, Signer } from './session.js' */

/** Whether a grant has a strand with data that is asked for. A wider grant may lack it.
 * @param {Session} session @param {GrantRequest} request @param {Grant} grant */
const hasStrand = (session, { permission }, { content }) => permission.class.length === 0 ||
  session.strands.some(({ strand }) => belongsTo(content, strand) && strand.class?.some((c) => permission.class.includes(c)))

/** The strands that she had when she said the yes behind a grant. A renewal or a move asks her nothing anew.
 * @param {Session} session @param {Permit} grant @returns {import('../../../../../registry/client/js/index.js').Strand[]} */
function strandsAtYes(session, { replaced, content }) {
  if (replaced) return strandsAtYes(session, replaced)
  // While the registry is away there is no history, and the present record stands in.
  const { record = session.record } = session.passport.changes.findLast(({ time }) => time < (content.iat + 1) * 1000) ?? {}
  const digests = new Set('strands' in record ? record.strands.map((s) => s['...']) : [])
  return session.known.filter((d) => digests.has(d.digest)).map((d) => d.strand)
}

/** Whether she has a kind of data that is asked for, at any vault, and could not decide on it at her yes.
 * @param {Session} session @param {GrantRequest} request @param {Permit} grant */
function hasNewKind(session, request, grant) {
  const given = session.strands.map((d) => d.strand).filter((strand) => belongsTo(grant.content, strand))
  const decided = new Set([...strandsAtYes(session, grant), ...given].flatMap((strand) => strand.class ?? []))
  return fitting(session, request).some((strand) => strand.class?.some((kind) => !decided.has(kind)))
}

/** Whether the company asks for months that it did not ask for at her yes.
 * @param {Session} session @param {GrantRequest} request @param {Permit} grant */
const asksEarlier = (session, { permission: { shapes, since = '' } }, grant) => shapes && since < askedSince(session, grant)

/** What her newest grant for a company's purpose leaves out: the ids of strands that she could have given, and the months
 * before since, if she chose that. @param {Session} session @param {GrantRequest} request */
export async function leftOut(session, { company, permission }) {
  const grant = (await allGrants(session)).grants.find(({ ended, content }) =>
    !ended && content.grantee.id === company && content.purpose === permission.purpose && content.paths.length > 0)
  if (!grant) return { folders: [], since: '' }
  const given = session.strands.filter(({ strand }) => belongsTo(grant.content, strand)).map(({ strand }) => strand.id)
  const left = strandsAtYes(session, grant).filter(({ id, class: kinds }) => covers(grant.content, kinds) && !given.includes(id))
  const { since = '' } = grant.content
  return { folders: left.map(({ id }) => id), since: since > askedSince(session, grant) ? since : '' }
}

/** Whether the links that are asked for still count.
 * @param {Session} session @param {GrantRequest} request @param {Grant} grant */
const linksCount = (session, { links }, { shown = [] }) =>
  Promise.all(shown.filter(({ kind }) => links.some((ask) => ask.kind === kind)).map((link) => checkLink(session, link)))
    .then(() => true, () => false)

/**
 * Returns what her sign-in names if she need not be asked for a permission, and otherwise undefined. Of several grants that
 * cover the request, it takes the one that ends last. It asks her vaults, so it finds grants of her other devices too.
 * @param {Session} session @param {GrantRequest} request
 * @returns {Promise<{ grant?: Grant } | undefined>}
 */
export async function withoutConsent(session, request) {
  if (request.signInAlone) return {}
  if (!request.signIn) return undefined
  const fit = (await allGrants(session)).grants.filter((grant) =>
    grant.content.grantee.id === request.company && !grant.ended && coveredBy(request, grant) &&
    !nearItsEnd(grant.content, session.now()) && hasStrand(session, request, grant) && !isWithdrawn(session, grant) &&
    !hasNewKind(session, request, grant) && !asksEarlier(session, request, grant))
  await describe(session, fit) // the status then tells of the company's epoch too
  for (const grant of fit.sort((a, b) => b.content.exp - a.content.exp))
    if (grant.status === 'live' && (await linksCount(session, request, grant))) return { grant }
  return undefined
}

/** The address that signs her in. It checks the request again, which may have expired on her screen.
 * @param {Session} session @param {GrantRequest} request @param {Signer} signer @param {Grant} [grant] */
export async function signedIn(session, request, signer, grant) {
  await checkRequest(session, request)
  if (grant) confirmYes(session, grant)
  return request.signedIn(await signSignIn(signer, request, { grant, now: session.now() }))
}

const keyKept = 2 * 60_000

/** @type {WeakMap<Session, { request: string, device: Device, until: number }>} */
const kept = new WeakMap()

/** Lets the use of her passkey that has opened a session for a request also sign her yes to it, once and for a short time.
 * @param {Session} session @param {GrantRequest} request @param {Device} device */
export function keepKey(session, request, device) {
  kept.set(session, { request: request.text, device, until: Date.now() + keyKept })
  setTimeout(() => kept.delete(session), keyKept)
}

/** Whether keepKey holds for a request. Timers stand still while a phone sleeps.
 * @param {Session} session @param {GrantRequest} request */
export const hasKey = (session, request) =>
  kept.get(session)?.request === request.text && Date.now() < (kept.get(session)?.until ?? 0)

/** Signs her answer to a request. It asks the passkey unless keepKey holds.
 * @param {Session} session @param {GrantRequest} request */
export function signerFor(session, request) {
  const device = hasKey(session, request) ? kept.get(session)?.device : undefined
  kept.delete(session)
  return session.grantSigner(device)
}
