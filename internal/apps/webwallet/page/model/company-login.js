// Her sign-in at a company. It makes no grant, and names an earlier one if that covers the request.
import { coveredBy, nearItsEnd, signSignIn } from '../../../../../registry/client/js/index.js'
import { checkRequest } from './answer.js'
import { checkLink } from './links.js'
import { allGrants, belongsTo, describe } from './permissions.js'

/** @import { Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { GrantRequest } from '../../../../../registry/client/js/index.js' */
/** @import { Device } from './passkey.js' */
/** @import { Session, Signer } from './session.js' */

/** Whether a grant has a strand with data that is asked for. A wider grant may lack it.
 * @param {Session} session @param {GrantRequest} request @param {Grant} grant */
const hasStrand = (session, { permission }, { content }) => permission.class.length === 0 ||
  session.strands.some(({ strand }) => belongsTo(content, strand) && strand.class?.some((c) => permission.class.includes(c)))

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
    !nearItsEnd(grant.content, session.now()) && hasStrand(session, request, grant))
  await describe(session, fit) // the status then tells of the company's epoch too
  for (const grant of fit.sort((a, b) => b.content.exp - a.content.exp))
    if (grant.status === 'live' && (await linksCount(session, request, grant))) return { grant }
  return undefined
}

/** The address that signs her in. It checks the request again, which may have expired on her screen.
 * @param {Session} session @param {GrantRequest} request @param {Signer} signer @param {Grant} [grant] */
export async function signedIn(session, request, signer, grant) {
  await checkRequest(session, request)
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
