// Moves a passport to another country. The registries know which step is next, so any of her devices can go on.
import { finishMove, transfer } from '../../../../../registry/client/js/index.js'
import { Problem, isOutage } from './problem.js'

/** @import { Session } from './session.js' */

const step = 'move-country'
const maxMoves = 4

/** @param {Session} session */
export const movesLeft = ({ passport }) => maxMoves - passport.changes.filter((c) => c.to && !c.undone).length

/**
 * Signs the transfer. Once that is final there is no way back, so the other country must take passports now.
 * @param {Session} session
 * @param {string} to
 */
export async function beginMove(session, to) {
  const { host } = session
  const info = await host.withEachNode(() => host.registry(to).info({ signal: AbortSignal.timeout(12_000) }), isOutage)
    .catch(() => undefined)
  if (info?.country !== to || !info.federated) throw new Problem('error.move.recipient')
  await session.askPasskey()
  await session.operate(async (passport, when) => {
    if (passport.to === to || passport.country === to) return undefined
    if (session.state !== 'active') throw new Problem(`error.${session.state}`)
    return transfer(session.device.rotation, passport, to, passport.record, when)
  })
}

/**
 * The move that only waits for endMove, if there is one. That includes one whose old country has not been told yet.
 * @param {Session} session
 * @returns {{ from: string, to: string } | undefined}
 */
export const moveToEnd = ({ passport: { closed, country, to }, steps }) =>
  closed && to ? { from: country, to } : steps.get(step)

/**
 * Brings a closed passport to its new country.
 * @param {Session} session
 * @param {{ from: string, to: string }} move
 */
export const endMove = (session, move) =>
  session.exclusive(step, async () => {
    session.steps.begin(step, move)
    const { host, id, device, strands } = session
    await host.withEachNode(() => finishMove(device.rotation, { id, ...move, disclosures: strands }, host.registry), isOutage)
    session.steps.end(step)
    await session.operate(async () => undefined) // waits until gates can see it
  })
