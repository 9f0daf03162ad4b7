// Decides whether a stored grant has ended (apps/FORMAT.md, "The state of a stored grant").
import { day } from '../form.js'
import { checkSignal, hasTimedOut } from './abort.js'
import { check, DcannError } from './errors.js'
import { describe } from './session.js'

/**
 * @import { Signal } from './abort.js'
 * @import { Party, Resolver } from './resolver.js'
 */

const expiryGrace = 7 * day // a vault that is down may have a renewal
const maxSuccessorLife = 397 * day

/**
 * @param {Signal} signal
 * @param {Resolver} resolver
 * @param {import('./vaults.js').Vaults} vaults
 * @param {import('../grants.js').Grant} stored
 * @returns {Promise<import('./types.js').Status>}
 */
export async function statusOf(signal, resolver, vaults, stored) {
  const self = await resolver.party(signal, stored.content.grantee.id, false)
  const now = registryTime(self)
  const voided = voidedBy(self, stored)
  if (voided) return { state: 'ended', reason: voided, grant: describe(stored) }

  await vaults.checkOwnKey(signal)

  // The passport is resolved meanwhile, since either its country or the vault can use up the deadline.
  const [passportEnded, { connection, error, isReplaced }] = await Promise.all([
    passportHasEnded(signal, resolver, stored.content.iss),
    vaults.tryFollow(signal, stored, now),
  ])
  if (connection) return { state: 'active', reason: undefined, grant: describe(connection.grant) }

  if (!hasTimedOut(signal)) checkSignal(signal)
  if (!(error instanceof DcannError)) throw error

  const grant = describe(stored)
  const isFromGate = error.problem !== undefined
  const end = stored.content.exp + expiryGrace + (isReplaced ? maxSuccessorLife : 0)
  const successorExp = isReplaced ? Number(error.problem?.exp) : 0 // only the gate knows it
  const exp = successorExp || stored.content.exp
  if (isFromGate && error.hasReason('revoked')) return { state: 'ended', reason: 'revoked', grant }
  if (isFromGate && error.hasReason('expired') && now >= exp) return { state: 'ended', reason: 'expired', grant }
  if (now >= end) return { state: 'ended', reason: 'expired', grant }
  if (passportEnded) return { state: 'ended', reason: 'passport-inactive', grant }
  return { state: 'paused', reason: error.reason, grant }
}

/**
 * Returns the time of the proof of the company's own record, in seconds. It is never ahead of the registry's clock.
 * @param {Party} self
 */
function registryTime({ id: company, proof }) {
  check(proof, 'grantee-inactive', `the company ${company} does not exist`)

  const time = Date.parse(proof.asOf) / 1000
  check(time > 0, 'resolver-unreachable', `the resolver's proof for ${company} has no valid time`)
  return time
}

/**
 * Returns why the company's own record has ended a grant, if it has. A gate gives the same reasons for states that can
 * pass: a suspension, or an epoch that is lower than the grant's because the registry was restored.
 * @param {Party} self
 * @param {import('../grants.js').Grant} stored
 */
function voidedBy({ organisation, proof }, stored) {
  if (!organisation || proof?.stale) return undefined
  if (organisation.epoch > (stored.content.grantee.epoch ?? Infinity)) return 'epoch-changed'
  return organisation.status === 'revoked' ? 'grantee-inactive' : undefined
}

/**
 * Whether a passport is proved to be gone permanently. An absent one may return after a restore.
 * @param {Signal} signal
 * @param {Resolver} resolver
 * @param {string} id
 */
async function passportHasEnded(signal, resolver, id) {
  try {
    const { status, finalAt, proof } = await resolver.resolveOnce(signal, id, false)

    // The company deletes its data on this result, so a stale record is not enough.
    const isFinal = !finalAt && !proof?.stale
    return status === 'erased' || (status === 'deactivated' && isFinal)
  } catch (error) {
    if (error instanceof DcannError) return false
    throw error
  }
}
