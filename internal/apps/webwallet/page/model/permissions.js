// Her grants: what her vaults list, how each stands, and how they end or go on.
import { isOpen, readGrant, Refusal, signGrant, successorOf, verifyGrant } from '../../../../../registry/client/js/index.js'
import { expiry, isFinal, judge, nextStep, strays } from './lifecycle.js'
import { activeGateOf, atEachVault, gateOf, isSignedBy, party, provedEnd, remember } from './parties.js'
import { Problem } from './problem.js'
import { Store } from './store.js'
import { revokeByName, unreadableOf } from './unreadable.js'

/** @import { Draft, Grant } from '../../../../../registry/client/js/grants.js' */
/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { ReceiptContent } from '../../../../../registry/client/js/receipts.js' */
/** @import { Held } from '../../../../../registry/client/js/session.js' */
/** @import { Facts } from './lifecycle.js' */
/** @import { Session, Signer } from './session.js' */

/**
 * @typedef {object} Standing
 * @property {string} key the Multikey that has signed it
 * @property {string} held its status by the vault's unsigned word
 * @property {Pick<ReceiptContent, 'event' | 'iat' | 'provider' | 'successor'>} [end] of the verified receipt that has ended it
 * @property {boolean} ended for good, and its vault agrees
 * @property {string} status live; unconfirmed or disputed, if the vault's word and its receipts differ; or a gate's reason
 * @property {boolean} [superseded] a newer yes in this browser has revoked it
 * @property {boolean} movable another vault would take a successor of it
 * @property {string} company the name in the registry. Only describe sets it
 * @property {Permit[]} successors among the grants that were listed with it
 * @property {Permit} [replaced] likewise
 *
 * @typedef {Grant & Standing} Permit a grant that a key of her passport has signed
 */

export const day = 86400

/** The id of the strand with her identity links. It has no class, so no grant can name it. */
export const linkStrandId = 'identity-links'

/** @param {Strand} strand */
export const isLinkStrand = (strand) => strand.id === linkStrandId && !strand.class?.length

/** Whether a grant goes where a strand goes. One for links alone belongs to the strand with her links.
 * @param {Draft} content @param {Strand} strand */
export const belongsTo = ({ aud, paths }, strand) =>
  aud === strand.provider && (paths.length > 0 ? paths.includes(strand.path) : isLinkStrand(strand))

/** Her grants at one vault, newest first. @param {Session} session @param {string} provider */
export const grantsAt = async (session, provider) => (await listedAt(session, provider)).grants

/** As grantsAt, with those beside them that this wallet cannot read. @param {Session} session @param {string} provider */
export async function listedAt(session, provider) {
  const { grants: listed } = await (await gateOf(session, provider)).holder()
  const noted = session.store.get('ends') ?? {}
  const all = await Promise.all(listed.map((held) => permitOf(session, provider, held, noted)))
  const others = await Promise.all(listed.filter((_, i) => !all[i]).map((held) => unreadableOf(session, provider, held)))
  return {
    grants: keepEnds(session, link(all.filter((grant) => grant !== undefined))),
    unreadable: others.filter((grant) => grant !== undefined),
  }
}

/**
 * Notes the ends of grants in this browser until they expire, in case a vault should list one as live again.
 * @param {Session} session
 * @param {Permit[]} grants
 */
export function keepEnds(session, grants) {
  const [noted, now] = [session.store.get('ends') ?? {}, session.now()]
  const added = grants.flatMap(({ name, end, content: { exp } }) => end && exp > now && !noted[name]
    ? [[name, { event: end.event, iat: end.iat, provider: end.provider, successor: end.successor, exp }]]
    : [])
  if (added.length > 0)
    session.store.set('ends', Object.fromEntries([...Object.entries(noted).filter(([, { exp }]) => exp > now), ...added]))
  keepGrants(session, grants.filter(({ ended }) => !ended))
  noteCoalitions(session, grants)
  return grants
}

/** The id of a strand with her answer ends like its coalition's. Only a grant tells such an id from one that she has typed.
 * @param {Session} session @param {Grant[]} grants */
function noteCoalitions(session, grants) {
  const ends = grants.filter(({ content }) => content.terms?.uri.endsWith('/.well-known/dcann-questions'))
    .map(({ content }) => content.grantee.id.slice(-6))
  if (ends.length > 0) session.store.set('coalitions', [...new Set([...(session.store.get('coalitions') ?? []), ...ends])])
}

/** Whether these are the last letters of a coalition that the open passport has answered. @param {string} end */
export const isCoalitionEnd = (end) => Boolean(new Store(new Store('settings').get('passport')).get('coalitions')?.includes(end))

const mostKept = 500 // the browser's storage is small

/** Keeps her newest grants in this browser. After a vault's death, she can then give them successors.
 * @param {Session} session @param {Grant[]} grants */
function keepGrants(session, grants) {
  if (grants.length === 0) return
  const [kept, noted] = [session.store.get('grants') ?? {}, session.store.get('ends') ?? {}]
  const added = grants.filter(({ name }) => !kept[name])
    .map(({ name, text, content: { iat, exp } }) => /** @type {const} */ ([name, { text, iat, exp }]))
  if (added.length === 0) return
  const live = [...Object.entries(kept), ...added].filter(([name, { exp }]) => exp > session.now() && !noted[name])
  session.store.set('grants', Object.fromEntries(live.sort(([, a], [, b]) => b.iat - a.iat).slice(0, mostKept)))
}

/**
 * A grant that a vault lists, unless she has not signed it. Otherwise a vault could make one up, and have her sign its successor.
 * If it is alive after its end, the end is repeated.
 * @param {Session} session
 * @param {string} provider
 * @param {Held} held
 * @param {Record<string, Permit['end']>} noted the ends that this browser has seen
 */
export async function permitOf(session, provider, { grant: text, status, receipt }, noted) {
  const grant = await hers(session, text).catch(() => undefined)
  if (grant?.content.aud !== provider) return undefined
  const end = noted[grant.name] ?? (receipt ? await provedEnd(session, provider, grant.name, receipt) : undefined)
  const permit = { ...grant, held: status, end, ended: false, status: '', movable: false, company: '', successors: [] }
  if (assess(session, permit).status === 'disputed') await endAgain(session, permit).catch(() => {}) // it stays disputed
  return /** @type {Permit} */ (permit)
}

/** Repeats the end of a grant, and touches no other. @param {Session} session @param {Permit} grant */
async function endAgain(session, grant) {
  const { provider: aud, successor: name } = grant.end ?? {}
  try {
    await end(session, grant, aud && name ? { name, content: { aud } } : undefined)
  } catch (error) {
    // A vault refuses to name a successor that it has lost. The old grant must end all the same.
    if (!name || !(error instanceof Refusal) || !['conflict', 'not-found'].includes(error.reason)) throw error
    await end(session, grant)
  }
}

/** @param {Session} session @param {string} text */
const hers = (session, text) =>
  remember(session, text, Infinity, async () => {
    const grant = await readGrant(text)
    const { key } = await verifyGrant(grant, grant.content.iss === session.id ? session.grantKeys : [])
    return { ...grant, key }
  })

/** Sets successors and replaced, and returns the grants newest first. @param {Permit[]} grants */
export function link(grants) {
  const byName = new Map(grants.map((grant) => [grant.name, Object.assign(grant, { successors: /** @type {Permit[]} */ ([]) })]))
  for (const grant of byName.values()) (grant.replaced = byName.get(grant.content.replaces ?? ''))?.successors.push(grant)
  return [...byName.values()].sort((a, b) => b.content.iat - a.content.iat || b.successors.length - a.successors.length)
}

/**
 * Sets status, ended and movable.
 * @param {Session} session
 * @param {Permit} grant
 * @param {Pick<Facts, 'provider' | 'company'>} [parties] those that are proved
 */
function assess(session, grant, parties) {
  const { held, key, end } = grant
  const passport = { keys: session.record.keys, strands: session.strands.map((d) => d.strand) }
  const { status, disputed, movable } = judge(grant, { now: session.now(), held, end: end?.event, key, ...passport, ...parties })
  grant.superseded = status === 'revoked' && session.store.get('superseded')?.includes(grant.name)
  return Object.assign(grant, { status: disputed ? 'disputed' : status, ended: isFinal(status) && !disputed, movable })
}

/** The grants at all her vaults, newest first, without the names of companies. Silent vaults are as in atEachVault.
 * @param {Session} session */
export async function allGrants(session) {
  const { results, unreached, former } = await atEachVault(session, (provider) => listedAt(session, provider))
  const grants = link(results.flatMap((listed) => listed.grants))
  return { grants, unreadable: results.flatMap((listed) => listed.unreadable), unreached, former }
}

/**
 * Proves the companies of grants. That gives their names, and tells if one was suspended or sold.
 * @param {Session} session
 * @param {Permit[]} grants
 */
export async function describe(session, grants) {
  const proved = (/** @type {string} */ id) => party(session, id).catch(() => undefined)
  for (let at = 0; at < grants.length; at += 50)
    await Promise.all(grants.slice(at, at + 50).map(async (grant) => {
      const { content } = grant
      const company = isOpen(content) ? undefined : await proved(content.grantee.id)
      const provider = await proved(content.aud)
      grant.company = company?.record?.name ?? content.grantee.id
      assess(session, grant, { provider, company })
    }))
  return grants
}

/** As allGrants, with all of them described. @param {Session} session */
export async function listGrants(session) {
  const all = await allGrants(session)
  await describe(session, all.grants)
  return all
}

/**
 * Signs a grant, and hands it to its gate.
 * @param {Session} session
 * @param {Signer} signer
 * @param {Draft} draft
 * @param {(grant: Grant) => void} [note] gets it before it is sent
 */
export async function give(session, signer, draft, note) {
  const grant = await signGrant(signer, draft)
  note?.(grant)
  await (await gateOf(session, draft.aud)).deposit(grant)
  keepGrants(session, [grant])
  noteCoalitions(session, [grant])
  return grant
}

export const longestWay = 86400 // seconds for which a deposit counts as on its way; a gate's clock may differ

/** Whether an error is a gate's final refusal. @param {{ status: number, reason: string }} error */
const isRefused = ({ status, reason }) => status < 500 && !['unreachable', 'unauthorised', 'rate-limited'].includes(reason)

/** Repeats an unanswered deposit, since a gate can end only a grant that it has. The gate's final refusal is no error.
 * @param {Session} session @param {string} text */
export async function depositAgain(session, text) {
  const grant = await readGrant(text)
  await (await gateOf(session, grant.content.aud)).deposit(grant).catch((error) => {
    if (!isRefused(error)) throw error
  })
}

/** Notes the successor that is about to be deposited. Without one, it forgets the note.
 * @param {Session} session @param {Permit} old @param {Grant} [next] */
function noteRenewal({ store }, old, next) {
  const notes = { ...store.get('renewals'), [old.name]: next && { name: next.name, text: next.text, iat: next.content.iat } }
  if (Object.values(notes).some(Boolean)) store.set('renewals', notes)
  else store.remove('renewals')
}

/** Adds an unanswered renewal to the successors of a grant, so that it cannot arrive after the grant's end. It returns
 * that renewal, if the gate has it. @param {Session} session @param {Permit} old */
async function settleRenewal(session, old) {
  const note = session.store.get('renewals')?.[old.name]
  if (!note) return undefined
  if (!old.successors.some(({ name }) => name === note.name)) {
    if (session.now() < note.iat + longestWay) await depositAgain(session, note.text)
    old.successors.push(...(await grantsAt(session, old.content.aud)).filter(({ name }) => name === note.name))
  }
  noteRenewal(session, old)
  return old.successors.find(({ name }) => name === note.name)
}

/** Confirms a grant that a restored vault has paused. @param {Session} session @param {Permit} grant */
export const confirmGrant = async (session, grant) => (await gateOf(session, grant.content.aud)).deposit(grant)

/**
 * Has a gate end a grant.
 * @param {Session} session
 * @param {Permit} grant
 * @param {{ name: string, content: { aud: string } }} [successor]
 */
async function end(session, grant, successor) {
  const gate = await gateOf(session, grant.content.aud)
  const receipt = await gate.revoke(grant.name, successor)
  if (!(await isSignedBy(session, grant.content.aud, receipt))) throw new Problem('error.grant.unsigned')
  keepEnds(session, [Object.assign(grant, { end: receipt.content, held: receipt.content.event })])
  assess(session, grant)
  return receipt.content
}

/**
 * Ends a grant for good, all that have succeeded it, and those before it that an interrupted renewal or move has left.
 * @param {Session} session
 * @param {Permit} grant
 */
export async function revoke(session, grant) {
  await revokeLine(session, grant)
  for (let old = grant.replaced; old; old = old.replaced) await revokeAll(session, [old])
}

/** Ends a grant, and all that have succeeded it. @param {Session} session @param {Permit} grant */
async function revokeLine(session, grant) {
  const { provider, successor } = grant.ended && grant.end ? grant.end : await end(session, grant)
  await settleRenewal(session, grant)
  let next = grant.successors
  if (provider && !next.some((g) => g.name === successor)) { // another tab or device has signed it since
    const { grants, unreadable } = await listedAt(session, provider)
    next = [...next, ...grants.filter((g) => g.content.replaces === grant.name)]
    if (unreadable.some(({ name }) => name === successor)) await revokeByName(session, { provider, name: successor })
  }
  for (const g of next) await revokeLine(session, g)
}

/** @param {Permit} old */
const successorsOf = (old) =>
  old.successors.map(({ name, content, status, end }) => ({ name, content, status: end?.event ?? status }))

/** Revokes the successors that the ending of a grant does not name. @param {Session} session @param {Permit} old */
export async function revokeStrays(session, old) {
  await settleRenewal(session, old)
  const names = strays(old.end, successorsOf(old))
  for (const grant of old.successors) if (names.includes(grant.name)) await revokeLine(session, grant)
}

/** Ends grants and their unanswered renewals, but no other successors. @param {Session} session @param {Permit[]} grants */
export async function revokeAll(session, grants) {
  for (const grant of grants) {
    if (!grant.ended) await end(session, grant)
    const renewal = await settleRenewal(session, grant)
    if (renewal && !renewal.ended && renewal.name !== grant.end?.successor) await end(session, renewal)
  }
}

/**
 * Ends the grants of a place that a strand has left without its vault. One with a successor is replaced by it. One that had
 * ended otherwise, as by a revocation after her copy was made, takes its successor along.
 * @param {Session} session
 * @param {Permit[]} grants
 * @param {Permit[]} later those at the vault to which the strand went
 */
export async function endLeft(session, grants, later) {
  const successors = Map.groupBy(later, (grant) => grant.content.replaces)
  for (const grant of grants) {
    grant.successors = successors.get(grant.name) ?? []
    if (!grant.ended) await end(session, grant, grant.successors.find(({ status }) => status !== 'revoked'))
    await revokeStrays(session, grant)
  }
}

/**
 * Deposits a successor, and then ends the old grant, so that the company is never without one. It can be repeated with a
 * grant that is listed anew. Unless changes say otherwise, the successor ends when the old one would have. If she has ended
 * the old one elsewhere, that holds: the successor is revoked, and the error is error.grant.changed.
 * @param {Session} session
 * @param {Permit} old
 * @param {Signer} signer
 * @param {Partial<Pick<Draft, 'aud' | 'paths' | 'links'>> & { life?: number }} [changes] life is in seconds
 */
export async function succeed(session, old, signer, { life, ...changes } = {}) {
  const gate = await activeGateOf(session, changes.aud ?? old.content.aud)
  const draft = { ...successorOf(old, gate.gate.now()), ...changes }
  const { exp, ok } = expiry(old.content, draft.iat, life)
  if (!ok) throw new Refusal('expired', `grant ${old.name} has expired`)
  draft.exp = exp
  await settleRenewal(session, old)
  const next = () => nextStep(old.end, draft, successorsOf(old))
  const first = next()
  let { name } = first // none after stop, so that the old grant is revoked
  if (first.step === 'deposit') {
    const note = (/** @type {Grant} */ signed) => draft.aud === old.content.aud && noteRenewal(session, old, signed)
    const deposited = await give(session, signer, draft, note).catch((error) => {
      if (isRefused(error)) noteRenewal(session, old)
      throw error
    })
    const given = { ...deposited, key: signer.key.multikey, held: 'live' }
    noteRenewal(session, old)
    old.successors.push({ ...given, ended: false, status: 'live', movable: true, company: '', successors: [] })
    name = given.name
  }
  if (!old.end) await end(session, old, old.successors.find((g) => g.name === name))
  await revokeStrays(session, old)
  const outcome = next()
  const successor = old.successors.find((g) => g.name === outcome.name)
  if (!successor) throw new Problem('error.grant.changed')
  return successor
}

/** The life that she gave at first, in seconds. A move shortens that of a successor. @param {Permit} grant @returns {number} */
export const firstLife = (grant) =>
  grant.replaced ? firstLife(grant.replaced) : Math.max(1, Math.floor((grant.content.exp - grant.content.iat) / day)) * day

/**
 * Gives a grant a successor with the first life, from now on.
 * @param {Session} session
 * @param {Permit} grant
 * @param {Signer} signer
 * @param {string[]} [links] if it shows some
 */
export const renew = (session, grant, signer, links) =>
  session.exclusive('grant', async () => {
    const present = (await grantsAt(session, grant.content.aud)).find((g) => g.name === grant.name)
    if (!present) throw new Problem('error.grant.changed')
    return succeed(session, present, signer, { life: firstLife(grant), links })
  })
