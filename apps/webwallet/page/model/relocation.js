// Moves a passport to another country. The registries know which step is next, so any of the holder's devices can go
// on.
import { canMove, finishMove, transfer } from '../../../../registry/client/js/index.js'
import { Problem, isOutage } from './problem.js'

/** @import { Redact } from '../../../../registry/client/js/move.js' */
/** @import { Session } from './session.js' */

const taskName = 'move-country'
const maxMoves = 4
const timeoutMs = 12_000

/**
 * How many more times the passport can change its country.
 * @param {Session} session
 */
export const movesLeft = ({ passport }) =>
  maxMoves - passport.changes.filter((change) => change.to && !change.undone).length

/**
 * Whether a country can take the passport. Call it before a transfer is signed.
 * @param {Session['host']} host
 * @param {{ id: string, country: string }} passport
 * @param {string} to
 */
export function canMoveTo(host, { id, country }, to) {
  return host.withEachNode(() => canMove({ id, from: country, to }, host.registry), isOutage)
}

/**
 * Signs the transfer. A final transfer cannot be undone, so it first checks that the other country accepts passports.
 * @param {Session} session
 * @param {string} to
 */
export async function beginMove(session, to) {
  const { host } = session
  const fetchInfo = () => host.registry(to).info({ signal: AbortSignal.timeout(timeoutMs) })
  const info = await host.withEachNode(fetchInfo, isOutage).catch(() => undefined)
  if (info?.country !== to || !info.federated) throw new Problem('error.move.recipient')

  await session.askPasskey()
  await session.operate(async (passport, when) => {
    // An earlier attempt has already signed the transfer.
    if (passport.to === to || passport.country === to) return undefined
    if (session.state !== 'active') throw new Problem(`error.${session.state}`)
    if (!(await canMoveTo(host, passport, to))) throw new Problem('error.move.restored')
    return transfer(session.device.rotation, passport, to, passport.record, when)
  })
}

/**
 * The move that only waits for endMove, if there is one. That includes one whose old country has not been told yet.
 * @param {Session} session
 * @returns {{ from: string, to: string } | undefined}
 */
export function moveToEnd(session) {
  const { closed, country, to } = session.passport
  // The old country has closed the passport, and the new one (`to`) does not have it yet.
  if (closed && to) return { from: country, to }
  return session.steps.get(taskName)
}

/**
 * Sends the arrival to the new country, and its proof to the old one.
 * @param {Session} session
 * @param {{ from: string, to: string }} move
 * @param {Redact} redact
 */
export function arrive({ host, id, device, strands }, move, redact) {
  const finish = () => finishMove(device.rotation, { id, ...move, disclosures: strands }, host.registry, redact)
  return host.withEachNode(finish, isOutage)
}

/**
 * Brings a closed passport to its new country.
 * @param {Session} session
 * @param {{ from: string, to: string }} move
 * @param {Redact} redact
 */
export const endMove = (session, move, redact) =>
  session.exclusive(taskName, async () => {
    session.steps.begin(taskName, move)
    await arrive(session, move, redact)
    session.steps.end(taskName)

    await session.operate(async () => undefined) // signs nothing, but waits until gates can see the move
  })
