// Lists, creates, revokes and renews the holder's grants. A grant is deposited at a vault's gate, and ends when the
// gate signs a receipt. A renewal or a move replaces it with a successor.
import {
  isOpen,
  readGrant,
  Refusal,
  signGrant,
  successorOf,
  verifyGrant,
} from '../../../../registry/client/js/index.js'
import { evaluateGrant, expiry, isFinal, nextStep, straySuccessors } from './lifecycle.js'
import { activeGateOf, atEachVault, gateOf, isSignedBy, lookUpParty, provedEnd, remember } from './parties.js'
import { Problem } from './problem.js'
import { Store } from './store.js'
import { revokeByName, unreadableOf } from './unreadable.js'

/** @import { Draft, Grant } from '../../../../registry/client/js/grants.js' */
/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { ReceiptContent } from '../../../../registry/client/js/receipts.js' */
/** @import { Held } from '../../../../registry/client/js/session.js' */
/** @import { Facts } from './lifecycle.js' */
/** @import { Session, Signer } from './session.js' */

/**
 * @typedef {object} Standing
 * @property {string} key the Multikey that has signed it
 * @property {string} held the status that the vault reports, without a signature
 * @property {Pick<ReceiptContent, 'event' | 'iat' | 'provider' | 'successor'>} [end] from the receipt that has ended it
 * @property {boolean} ended for good, and its vault agrees
 * @property {string} status "live"; "unconfirmed" or "disputed" if the vault contradicts its receipts; or a gate's
 *   reason for refusing
 * @property {boolean} [superseded] a newer approval in this browser has revoked it
 * @property {boolean} movable another vault would accept a successor
 * @property {string} company the name in the registry. Only `describeGrants` sets it
 * @property {VerifiedGrant[]} successors among the grants that were listed with it
 * @property {VerifiedGrant} [replaced] its predecessor among those grants
 *
 * @typedef {Grant & Standing} VerifiedGrant a grant that a key of the holder's passport has signed
 */

export const day = 86400

const batchSize = 50
const maxCachedGrants = 500 // the browser's storage is small

/** The id of the strand with the holder's identity links. It has no class, so no grant can name it. */
export const linkStrandId = 'identity-links'

/** @param {Strand} strand */
export const isLinkStrand = (strand) => strand.id === linkStrandId && !strand.class?.length

/**
 * Whether a grant is for a strand. A grant of identity links alone belongs to the strand with the links.
 * @param {Draft} content
 * @param {Strand} strand
 */
export function belongsTo({ aud, paths }, strand) {
  if (aud !== strand.provider) return false
  return paths.length > 0 ? paths.includes(strand.path) : isLinkStrand(strand)
}

/**
 * The holder's grants at one vault, newest first.
 * @param {Session} session
 * @param {string} provider
 */
export const grantsAt = async (session, provider) => (await listedAt(session, provider)).grants

/**
 * Like grantsAt, but also returns the grants that this wallet cannot read.
 * @param {Session} session
 * @param {string} provider
 */
export async function listedAt(session, provider) {
  const gate = await gateOf(session, provider)
  const { grants: listed } = await gate.holder()
  const knownEnds = session.store.get('ends') ?? {}
  const all = await Promise.all(listed.map((held) => verifyListedGrant(session, provider, held, knownEnds)))
  const rejected = listed.filter((_, i) => !all[i])
  const unreadable = await Promise.all(rejected.map((held) => unreadableOf(session, provider, held)))

  const grants = linkSuccessors(all.filter((grant) => grant !== undefined))
  updateGrantCache(session, grants)
  return { grants, unreadable: unreadable.filter((grant) => grant !== undefined) }
}

/**
 * Updates this browser's cache of grants and their ends. An end is stored until the grant expires, in case a vault
 * lists it as live again.
 * @param {Session} session
 * @param {VerifiedGrant[]} grants
 */
export function updateGrantCache(session, grants) {
  const knownEnds = session.store.get('ends') ?? {}
  const now = session.now()

  const added = []
  for (const { name, end, content } of grants) {
    if (!end || content.exp <= now || knownEnds[name]) continue
    const { event, iat, provider, successor } = end
    added.push([name, { event, iat, provider, successor, exp: content.exp }])
  }

  if (added.length > 0) {
    const unexpired = Object.entries(knownEnds).filter(([, { exp }]) => exp > now)
    session.store.set('ends', Object.fromEntries([...unexpired, ...added]))
  }

  const open = grants.filter(({ ended }) => !ended)
  cacheGrants(session, open)
  rememberCoalitions(session, grants)
  return grants
}

/**
 * Stores the last letters of the coalitions that have grants. The id of a strand with an answer ends in them, which
 * tells it from an id that the holder has typed.
 * @param {Session} session
 * @param {Grant[]} grants
 */
function rememberCoalitions(session, grants) {
  const suffixes = grants
    .filter(({ content }) => content.terms?.uri.endsWith('/.well-known/dcann-questions'))
    .map(({ content }) => content.grantee.id.slice(-6))
  if (suffixes.length === 0) return

  const stored = session.store.get('coalitions') ?? []
  session.store.set('coalitions', [...new Set([...stored, ...suffixes])])
}

/**
 * Whether these are the last letters of a coalition that the open passport has answered.
 * @param {string} suffix
 */
export function isCoalitionSuffix(suffix) {
  const passport = new Store('settings').get('passport')
  const stored = new Store(passport).get('coalitions') ?? []
  return stored.includes(suffix)
}

/**
 * Caches the newest grants in this browser, so that they can get successors if their vault is lost.
 * @param {Session} session
 * @param {Grant[]} grants
 */
function cacheGrants(session, grants) {
  if (grants.length === 0) return
  const cached = session.store.get('grants') ?? {}
  const knownEnds = session.store.get('ends') ?? {}
  const added = grants
    .filter(({ name }) => !cached[name])
    .map(({ name, text, content: { iat, exp } }) => /** @type {const} */ ([name, { text, iat, exp }]))
  if (added.length === 0) return

  const live = [...Object.entries(cached), ...added].filter(
    ([name, { exp }]) => exp > session.now() && !knownEnds[name],
  )
  live.sort(([, a], [, b]) => b.iat - a.iat)
  session.store.set('grants', Object.fromEntries(live.slice(0, maxCachedGrants)))
}

/**
 * Verifies a grant that a vault lists. Returns undefined unless the holder has signed it, since a vault could otherwise
 * invent a grant and get its successor signed. A grant that is listed as live after its end is ended again.
 * @param {Session} session
 * @param {string} provider
 * @param {Held} held
 * @param {Record<string, VerifiedGrant['end']>} knownEnds the ends that this browser has seen
 */
export async function verifyListedGrant(session, provider, { grant: text, status, receipt }, knownEnds) {
  const grant = await verifyOwnGrant(session, text).catch(() => undefined)
  if (grant?.content.aud !== provider) return undefined

  let end = knownEnds[grant.name]
  if (!end && receipt) end = await provedEnd(session, provider, grant.name, receipt)

  const verified = {
    ...grant,
    held: status,
    end,
    ended: false,
    status: '',
    movable: false,
    company: '',
    successors: [],
  }
  updateStatus(session, verified)
  if (verified.status === 'disputed') await endAgain(session, verified).catch(() => {}) // on failure it stays disputed
  return /** @type {VerifiedGrant} */ (verified)
}

/**
 * Repeats the end of a grant, and touches no other.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 */
async function endAgain(session, grant) {
  const { provider: aud, successor: name } = grant.end ?? {}
  const successor = aud && name ? { name, content: { aud } } : undefined
  try {
    await endGrant(session, grant, successor)
  } catch (error) {
    // A vault refuses to name a successor that it has lost. The old grant must end all the same.
    if (!name || !(error instanceof Refusal) || !['conflict', 'not-found'].includes(error.reason)) throw error
    await endGrant(session, grant)
  }
}

/**
 * Parses a grant, and throws unless a key of this passport has signed it.
 * @param {Session} session
 * @param {string} text
 */
const verifyOwnGrant = (session, text) =>
  remember(session, text, Infinity, async () => {
    const grant = await readGrant(text)
    const { key } = await verifyGrant(grant, grant.content.iss === session.id ? session.grantKeys : [])
    return { ...grant, key }
  })

/**
 * Sets `successors` and `replaced` of each grant, and returns the grants newest first.
 * @param {VerifiedGrant[]} grants
 */
export function linkSuccessors(grants) {
  const byName = new Map(grants.map((grant) => [grant.name, grant]))
  for (const grant of grants) grant.successors = []
  for (const grant of byName.values()) {
    grant.replaced = byName.get(grant.content.replaces ?? '')
    grant.replaced?.successors.push(grant)
  }
  return [...byName.values()].sort((a, b) => b.content.iat - a.content.iat || b.successors.length - a.successors.length)
}

/**
 * Recomputes the members of a grant that describe its status.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 * @param {Pick<Facts, 'provider' | 'company'>} [parties] those that are proved
 */
function updateStatus(session, grant, parties) {
  const { held, key, end } = grant
  const passport = { keys: session.record.keys, strands: session.strands.map((disclosure) => disclosure.strand) }
  const { status, disputed, movable } = evaluateGrant(grant, {
    now: session.now(),
    held,
    end: end?.event,
    key,
    ...passport,
    ...parties,
  })

  grant.superseded = status === 'revoked' && session.store.get('superseded')?.includes(grant.name)
  grant.status = disputed ? 'disputed' : status
  grant.ended = isFinal(status) && !disputed
  grant.movable = movable
}

/**
 * The grants at all the holder's vaults, newest first, without the names of companies. Unreachable vaults are as in
 * atEachVault.
 * @param {Session} session
 */
export async function allGrants(session) {
  const { results, unreached, former } = await atEachVault(session, (provider) => listedAt(session, provider))
  const grants = linkSuccessors(results.flatMap((listed) => listed.grants))
  return { grants, unreadable: results.flatMap((listed) => listed.unreadable), unreached, former }
}

/**
 * Looks up the companies of grants. It sets their names, and updates the status if one was suspended or sold.
 * @param {Session} session
 * @param {VerifiedGrant[]} grants
 */
export async function describeGrants(session, grants) {
  const lookUp = (/** @type {string} */ id) => lookUpParty(session, id).catch(() => undefined)

  /** @param {VerifiedGrant} grant */
  async function describeOne(grant) {
    const { content } = grant
    const company = isOpen(content) ? undefined : await lookUp(content.grantee.id)
    const provider = await lookUp(content.aud)
    grant.company = company?.record?.name ?? content.grantee.id
    updateStatus(session, grant, { provider, company })
  }

  for (let start = 0; start < grants.length; start += batchSize) {
    await Promise.all(grants.slice(start, start + batchSize).map(describeOne))
  }
  return grants
}

/**
 * Like allGrants, with the companies looked up.
 * @param {Session} session
 */
export async function listGrants(session) {
  const all = await allGrants(session)
  await describeGrants(session, all.grants)
  return all
}

/**
 * Signs a grant, and hands it to its gate.
 * @param {Session} session
 * @param {Signer} signer
 * @param {Draft} draft
 * @param {(grant: Grant) => void} [beforeSend] gets it before it is sent
 */
export async function issueGrant(session, signer, draft, beforeSend) {
  const grant = await signGrant(signer, draft)
  beforeSend?.(grant)

  const gate = await gateOf(session, draft.aud)
  await gate.deposit(grant)

  cacheGrants(session, [grant])
  rememberCoalitions(session, [grant])
  return grant
}

/** How long an unanswered deposit may still arrive. It is generous, since a gate's clock may differ. */
export const maxTransitSeconds = 86400

/**
 * Whether an error is a gate's final refusal.
 * @param {{ status: number, reason: string }} error
 */
const isFinalRefusal = ({ status, reason }) =>
  status < 500 && !['unreachable', 'unauthorised', 'rate-limited'].includes(reason)

/**
 * Repeats an unanswered deposit, since a gate can end only a grant that it has. The gate's final refusal is no error.
 * @param {Session} session
 * @param {string} text
 */
export async function depositAgain(session, text) {
  const grant = await readGrant(text)
  const gate = await gateOf(session, grant.content.aud)
  await gate.deposit(grant).catch((error) => {
    if (!isFinalRefusal(error)) throw error
  })
}

/**
 * Records the successor that is about to be deposited. Without `next`, it clears the record.
 * @param {Session} session
 * @param {VerifiedGrant} old
 * @param {Grant} [next]
 */
function setPendingRenewal({ store }, old, next) {
  const renewals = { ...store.get('renewals') }
  if (next) renewals[old.name] = { name: next.name, text: next.text, iat: next.content.iat }
  else delete renewals[old.name]

  if (Object.values(renewals).some(Boolean)) store.set('renewals', renewals)
  else store.remove('renewals')
}

/**
 * Adds an unanswered renewal to the successors of a grant, so that it cannot arrive after the grant's end. It returns
 * that renewal, if the gate has it.
 * @param {Session} session
 * @param {VerifiedGrant} old
 */
async function settleRenewal(session, old) {
  const pending = session.store.get('renewals')?.[old.name]
  if (!pending) return undefined

  if (!old.successors.some(({ name }) => name === pending.name)) {
    if (session.now() < pending.iat + maxTransitSeconds) await depositAgain(session, pending.text)
    const listed = await grantsAt(session, old.content.aud)
    old.successors.push(...listed.filter(({ name }) => name === pending.name))
  }
  setPendingRenewal(session, old)
  return old.successors.find(({ name }) => name === pending.name)
}

/**
 * Confirms a grant that a restored vault has paused.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 */
export async function confirmGrant(session, grant) {
  const gate = await gateOf(session, grant.content.aud)
  return gate.deposit(grant)
}

/**
 * Ends one grant at its gate, and returns the content of the verified receipt.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 * @param {{ name: string, content: { aud: string } }} [successor]
 */
async function endGrant(session, grant, successor) {
  const gate = await gateOf(session, grant.content.aud)
  const receipt = await gate.revoke(grant.name, successor)
  if (!(await isSignedBy(session, grant.content.aud, receipt))) throw new Problem('error.grant.unsigned')

  grant.end = receipt.content
  grant.held = receipt.content.event
  updateGrantCache(session, [grant])
  updateStatus(session, grant)
  return receipt.content
}

/**
 * Revokes a grant with all its successors, and with any predecessor that an interrupted renewal or move has left live.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 */
export async function revoke(session, grant) {
  await revokeWithSuccessors(session, grant)
  for (let old = grant.replaced; old; old = old.replaced) await revokeAll(session, [old])
}

/**
 * Ends a grant, and all that have succeeded it.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 */
async function revokeWithSuccessors(session, grant) {
  const { provider, successor } = grant.ended && grant.end ? grant.end : await endGrant(session, grant)
  await settleRenewal(session, grant)

  let next = grant.successors
  if (provider && !next.some(({ name }) => name === successor)) {
    // another tab or device has signed it since
    const { grants, unreadable } = await listedAt(session, provider)
    next = [...next, ...grants.filter(({ content }) => content.replaces === grant.name)]
    if (unreadable.some(({ name }) => name === successor)) await revokeByName(session, { provider, name: successor })
  }
  for (const later of next) await revokeWithSuccessors(session, later)
}

/** @param {VerifiedGrant} old */
const successorsOf = (old) =>
  old.successors.map(({ name, content, status, end }) => ({ name, content, status: end?.event ?? status }))

/**
 * Revokes the successors that the ending of a grant does not name.
 * @param {Session} session
 * @param {VerifiedGrant} old
 */
export async function revokeStrays(session, old) {
  await settleRenewal(session, old)
  const names = straySuccessors(old.end, successorsOf(old))
  for (const grant of old.successors) {
    if (names.includes(grant.name)) await revokeWithSuccessors(session, grant)
  }
}

/**
 * Ends grants and their unanswered renewals, but no other successors.
 * @param {Session} session
 * @param {VerifiedGrant[]} grants
 */
export async function revokeAll(session, grants) {
  for (const grant of grants) {
    if (!grant.ended) await endGrant(session, grant)
    const renewal = await settleRenewal(session, grant)
    if (renewal && !renewal.ended && renewal.name !== grant.end?.successor) await endGrant(session, renewal)
  }
}

/**
 * Ends the grants that stayed behind when a strand moved from an unreachable vault. A grant with a successor is
 * replaced by it. If a grant was revoked meanwhile, its successor is revoked too.
 * @param {Session} session
 * @param {VerifiedGrant[]} grants
 * @param {VerifiedGrant[]} later those at the vault to which the strand went
 */
export async function endLeftBehind(session, grants, later) {
  const successors = Map.groupBy(later, (grant) => grant.content.replaces)
  for (const grant of grants) {
    grant.successors = successors.get(grant.name) ?? []
    const successor = grant.successors.find(({ status }) => status !== 'revoked')
    if (!grant.ended) await endGrant(session, grant, successor)
    await revokeStrays(session, grant)
  }
}

/**
 * Deposits a successor, and then ends the old grant, so that the company is never without one. It is safe to retry with
 * a grant that is listed anew. Unless changes say otherwise, the successor ends when the old one would have. If the
 * holder has ended the old one elsewhere, that holds: the successor is revoked, and the error is error.grant.changed.
 * @param {Session} session
 * @param {VerifiedGrant} old
 * @param {Signer} signer
 * @param {Partial<Pick<Draft, 'aud' | 'paths' | 'links'>> & { life?: number }} [changes] life is in seconds
 */
export async function replaceGrant(session, old, signer, { life, ...changes } = {}) {
  const gate = await activeGateOf(session, changes.aud ?? old.content.aud)
  const draft = { ...successorOf(old, gate.gate.now()), ...changes }
  const { exp, ok } = expiry(old.content, draft.iat, life)
  if (!ok) throw new Refusal('expired', `grant ${old.name} has expired`)
  draft.exp = exp

  await settleRenewal(session, old)
  const next = nextStep(old.end, draft, successorsOf(old))
  const name = next.step === 'deposit' ? await depositSuccessor(session, old, signer, draft) : next.name

  // After the step "stop" there is no replacement, so the old grant is revoked.
  const replacement = old.successors.find((grant) => grant.name === name)
  if (!old.end) await endGrant(session, old, replacement)
  await revokeStrays(session, old)

  const outcome = nextStep(old.end, draft, successorsOf(old))
  const successor = old.successors.find((grant) => grant.name === outcome.name)
  if (!successor) throw new Problem('error.grant.changed')
  return successor
}

/**
 * Signs and deposits a draft, adds it to the successors of the old grant, and returns its name.
 * @param {Session} session
 * @param {VerifiedGrant} old
 * @param {Signer} signer
 * @param {Draft} draft
 */
async function depositSuccessor(session, old, signer, draft) {
  /** @param {Grant} signed */
  function beforeSend(signed) {
    if (draft.aud === old.content.aud) setPendingRenewal(session, old, signed)
  }

  const deposited = await issueGrant(session, signer, draft, beforeSend).catch((error) => {
    if (isFinalRefusal(error)) setPendingRenewal(session, old)
    throw error
  })

  setPendingRenewal(session, old)

  old.successors.push({
    ...deposited,
    key: signer.key.multikey,
    held: 'live',
    ended: false,
    status: 'live',
    movable: true,
    company: '',
    successors: [],
  })
  return deposited.name
}

/**
 * The lifetime of the original grant in seconds, rounded to whole days. A move shortens that of a successor.
 * @param {VerifiedGrant} grant
 * @returns {number}
 */
export function originalLifetime(grant) {
  if (grant.replaced) return originalLifetime(grant.replaced)
  const days = Math.floor((grant.content.exp - grant.content.iat) / day)
  return Math.max(1, days) * day
}

/**
 * Replaces a grant with one that has the original lifetime, counted from now.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 * @param {Signer} signer
 * @param {string[]} [links] if it shows some
 */
export const renew = (session, grant, signer, links) =>
  session.exclusive('grant', async () => {
    // The grant may have expired while its screen was open. Its company would never learn of a successor.
    if (session.now() >= grant.content.exp) throw new Problem('error.grant.lapsed')

    const listed = await grantsAt(session, grant.content.aud)
    const present = listed.find(({ name }) => name === grant.name)
    if (!present) throw new Problem('error.grant.changed')
    return replaceGrant(session, present, signer, { life: originalLifetime(grant), links })
  })
