// Companies and providers as the host's resolver proves them, and her sessions at their gates.
import {
  ends, Gate, GateSession, isActive, readReceipt, Refusal, verifyReceipt,
} from '../../../../../registry/client/js/index.js'
import { isOutage, Problem } from './problem.js'

/** @import { Party } from '../../../../../registry/client/js/permission.js' */
/** @import { KeySpan, Receipt } from '../../../../../registry/client/js/receipts.js' */
/** @import { Session } from './session.js' */

const minute = 60_000
const patience = 15_000 // a silent vault must not hide the others for long

/** @type {WeakMap<Session, Map<string, { until: number, value: Promise<any> }>>} */
const caches = new WeakMap()

/**
 * Shares the result of a task within a session, for some ms. A failure is not kept.
 * @template T
 * @param {Session} session
 * @param {string} key
 * @param {number} life
 * @param {() => Promise<T>} task
 * @returns {Promise<T>}
 */
export function remember(session, key, life, task) {
  const cache = caches.get(session) ?? new Map()
  caches.set(session, cache)
  if (cache.get(key)?.until > Date.now()) return cache.get(key).value
  const value = task()
  cache.set(key, { until: Date.now() + life, value })
  value.catch(() => cache.delete(key))
  return value
}

/**
 * An organisation. It has no record if it is proved to be absent or closed. With stale, its country was not reached.
 * @param {Session} session
 * @param {string} id
 * @returns {Promise<Party & { stale?: boolean }>}
 */
export const party = (session, id) =>
  remember(session, `party ${id}`, minute / 6, async () => {
    try {
      const shown = /** @type {any} */ (await session.host.resolver.record(id))
      return shown.kind === 'organisation' ? { ...shown, stale: shown.proof?.stale } : { id }
    } catch (error) {
      if (!isOutage(error) && [404, 410].includes(/** @type {any} */ (error).status)) return { id }
      throw error
    }
  })

/**
 * As party, for one that is to get something new. An old proof is not enough for that.
 * @param {Session} session
 * @param {string} id
 */
export async function currentParty(session, id) {
  const found = await party(session, id)
  if (found.stale) throw new Refusal('country-unreachable', `${id} cannot be proved now`)
  return found
}

/**
 * The name that the registry has for an organisation, or else its identifier.
 * @param {Session} session
 * @param {string} id
 */
export const nameOf = async (session, id) => (await party(session, id).catch(() => undefined))?.record?.name ?? id

/**
 * Her session at a provider's gate. The provider need not be active, and may have closed its record.
 * @param {Session} session
 * @param {string} provider
 */
export const gateOf = (session, provider) =>
  remember(session, `gate ${provider}`, 5 * minute, async () => {
    const found = await party(session, provider)
    const options = { now: () => session.now(), patience, retryFor: minute }
    const gate = await (found.record ? Gate.discover(found, options).catch(suspectNoGate) : closedGate(provider, options))
    return new GateSession(gate, session.authSigner())
  })

/**
 * Marks the failed search for a gate whose provider may run none. A plain web server sends no CORS headers, so a browser
 * cannot tell its answer from an outage. An error with a status is a proxy's report of an outage.
 * @param {unknown} error
 * @returns {never}
 */
function suspectNoGate(error) {
  const unanswered = error instanceof Refusal && error.reason === 'unreachable' && error.status === undefined
  throw unanswered ? Object.assign(error, { mayHaveNoGate: true }) : error
}

/**
 * The gate of a provider that has closed its record. Its address may have changed hands, so no file is sent there.
 * @param {string} id
 * @param {import('../../../../../registry/client/js/gate.js').GateOptions} options
 */
async function closedGate(id, options) {
  const { lastEndpoints: endpoints } = await fetchKeyring(`/keyrings/${id}`)
  const gate = await Gate.discover(/** @type {Party} */ ({ id, record: { endpoints } }), options)
  const send = gate.send.bind(gate)
  gate.send = async (address, call) => {
    if (call?.method === 'PUT' && !address.startsWith(`${gate.issuer}dcann/`))
      throw new Refusal('provider-inactive', `${id} has closed its record`)
    return send(address, call)
  }
  return gate
}

/**
 * As gateOf, for a provider that is to get something new.
 * @param {Session} session
 * @param {string} provider
 */
export async function activeGateOf(session, provider) {
  if (!isActive(await currentParty(session, provider), 'provider'))
    throw new Refusal('provider-inactive', `${provider} is not an active, accredited provider`)
  return gateOf(session, provider)
}

/**
 * Whether a provider has signed a receipt. It may have taken up a new key since the host last looked.
 * @param {Session} session
 * @param {string} provider
 * @param {Receipt} receipt
 */
export async function isSignedBy(session, provider, receipt) {
  for (const fresh of [false, true]) {
    const keys = await keyringOf(session, provider, fresh)
    if (await verifyReceipt(receipt, provider, keys).then(() => true, () => false)) return true
  }
  return false
}

/** What a receipt says, if it proves the end of a grant.
 * @param {Session} session @param {string} provider @param {string} name of the grant @param {string} text */
export async function provedEnd(session, provider, name, text) {
  const receipt = await readReceipt(text).catch(() => undefined)
  const fits = receipt?.content.grant === name && ends(receipt.content.event)
  return fits && (await isSignedBy(session, provider, receipt).catch(() => false)) ? receipt.content : undefined
}

/** As isSignedBy, also with a key that did not count then. @param {Session} session @param {string} provider
 * @param {Receipt} receipt */
export async function wasSignedBy(session, provider, receipt) {
  const keys = (await keyringOf(session, provider, false)).map(({ id, key }) => ({ id, key }))
  return verifyReceipt(receipt, provider, keys).then(() => true, () => false)
}

/** All keys that an organisation has and had. With fresh, the host proves them anew, and there are none if it cannot.
 * @param {Session} session @param {string} id @param {boolean} fresh */
export function keyringOf(session, id, fresh) {
  const address = `/keyrings/${id}${fresh ? '?fresh=true' : ''}`
  const keyring = remember(session, address, minute, async () => (await fetchKeyring(address)).keyring ?? [])
  return fresh ? keyring.catch(() => []) : keyring
}

/** @param {string} address @returns {Promise<{ keyring?: KeySpan[], lastEndpoints?: { url: string }[] }>} */
async function fetchKeyring(address) {
  const response = await fetch(address, { signal: AbortSignal.timeout(patience) })
  if (!response.ok) throw new Problem('error.gate.country-unreachable')
  return response.json()
}

/** @typedef {{ provider: string, name: string, error: unknown }} Unreached */

/**
 * Runs a task for each of her vaults, and for those that she has left. One that she has left may be gone for good, so
 * it gets little time, and its failure counts only in former.
 * @template T
 * @param {Session} session
 * @param {(provider: string) => Promise<T>} task
 */
export async function atEachVault(session, task) {
  const present = new Set(session.strands.map((d) => d.strand.provider))
  /** @type {{ results: T[], unreached: Unreached[], former: Unreached[] }} */
  const all = { results: [], unreached: [], former: [] }
  const asked = new Set()
  const ask = async (/** @type {string} */ provider) => {
    if (asked.has(provider)) return
    asked.add(provider)
    try {
      all.results.push(await (present.has(provider) ? task(provider) : Promise.race([task(provider), giveUp(3000)])))
    } catch (error) {
      all[present.has(provider) ? 'unreached' : 'former'].push({ provider, name: await nameOf(session, provider), error })
    }
  }
  await Promise.all([
    ...session.known.map((d) => ask(d.strand.provider)),
    ...[...present].map(async (provider) =>
      Promise.all((await arrivals(session, provider)).map(({ from }) => ask(from.provider)))),
  ])
  return all
}

/**
 * The places at a vault that have come by a move. Only so does a device learn of a vault that another device has left.
 * @param {Session} session
 * @param {string} provider
 */
export const arrivals = (session, provider) =>
  remember(session, `arrivals ${provider} ${session.passport.head}`, Infinity, async () => {
    const gate = await gateOf(session, provider)
    return (gate.gate.has('moves') ? await gate.places() : []).flatMap(({ path, from }) => (from ? { path, from } : []))
  }).catch(() => []) // the caller's own request tells of a silent vault

/** @param {number} ms @returns {Promise<never>} */
export const giveUp = (ms) =>
  new Promise((_, reject) => setTimeout(() => reject(new Refusal('unreachable', 'no answer in time')), ms))
