// Finds unfinished moves between vaults. The gates store the state of a move, so any device can resume it.
//
// A strand is one of the holder's data folders, and a place is its storage at one vault. A gate is a vault's server.
import { gateOf, withShortTimeout } from './parties.js'
import { Place } from './place.js'
import { Problem } from './problem.js'
import { lastSigned, placesBefore, samePlace, strandOf } from './vaults.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { End } from '../../../../registry/client/js/session.js' */
/** @import { Session } from './session.js' */

/**
 * This browser's record of its move. It is the fallback if a gate has lost the state of a move.
 * @typedef {object} MovePlan
 * @property {string} from the old provider
 * @property {string} to the new provider
 * @property {Strand[]} strands as they were at the old vault
 * @property {string[]} keep the names of the grants that the holder has confirmed
 * @property {number} [asked] when the holder confirmed them, in seconds. Earlier releases stored no `asked` or `fresh`
 * @property {string[]} [fresh] the paths of the new places that were empty when the move began
 * @property {string} [invitation]
 *
 * @typedef {'before' | 'after' | 'undone'} Stage where the passport points: still to the old place ("before"), to the
 *   new one ("after"), or back to the old one, as after a recovery ("undone")
 *
 * @typedef {object} Trace a sign that the move of one strand is unfinished
 * @property {Strand} strand as the passport has it
 * @property {End} other the place that the passport does not name. Its path is empty if the vault has not told it
 * @property {Stage} stage
 * @property {boolean} [inferred] known only from the history, so the move may have ended long ago
 * @property {boolean} [gone] the other vault no longer has the place
 * @property {unknown} [unreached] the error, if the other vault did not answer
 *
 * @typedef {object} UnfinishedMove between two vaults
 * @property {string} from
 * @property {string} to
 * @property {Stage} stage
 * @property {boolean} inferred
 * @property {Trace[]} traces
 */

export const moveTask = 'move-vault'

/**
 * @param {Session} session
 * @returns {MovePlan | undefined}
 */
export const storedMove = (session) => session.steps.get(moveTask)

/**
 * Deletes this browser's record of a move, if it is between these two vaults.
 * @param {Session} session
 * @param {{ from: string, to: string }} move
 */
export function forgetMove(session, { from, to }) {
  const storedPlan = storedMove(session)
  if (storedPlan?.from !== from || storedPlan.to !== to) return
  session.steps.end(moveTask)
  for (const { id } of storedPlan.strands) session.store.remove(`copied/${id}`)
}

/**
 * Throws unless the newest passport has the strand at this place. With `mayBeAbsent`, the passport may also lack the
 * strand.
 * @param {Session} session
 * @param {Strand} strand
 */
export async function requireStillAt(session, strand, mayBeAbsent = false) {
  await session.refresh()
  if (session.offline || !session.strandsListed) throw new Problem('error.registry.unavailable')

  const current = strandOf(session, strand.id)
  const isExpected = current ? samePlace(current, strand) : mayBeAbsent
  if (!isExpected) throw new Problem('error.move.elsewhere')
}

/**
 * The unfinished moves of all strands, and the vaults of the holder's strands that did not answer.
 * @param {Session} session
 */
export async function findUnfinishedMoves(session) {
  await session.refresh()

  /** @type {Set<string>} */
  const silent = new Set()
  const found = await Promise.all(
    session.strands.map(async ({ strand }) => {
      const traces = await tracesOf(session, strand).catch(() => {
        silent.add(strand.provider)
        return []
      })
      return Promise.all(traces.map((trace) => checkOtherVault(session, trace)))
    }),
  )

  const moves = groupIntoMoves(found.flat().filter((trace) => trace !== undefined))

  const storedPlan = storedMove(session)
  const sawEverything = silent.size === 0 && session.strandsListed
  if (storedPlan && sawEverything && !moves.some(({ from, to }) => from === storedPlan.from && to === storedPlan.to)) {
    // The stored move has ended, unless another tab is running it and holds the lock.
    await session.exclusive(moveTask, async () => forgetMove(session, storedPlan)).catch(() => {})
  }
  return { moves, silent }
}

/**
 * Groups the traces that have the same vaults and stage.
 * @param {Trace[]} all
 * @returns {UnfinishedMove[]}
 */
function groupIntoMoves(all) {
  const groups = Map.groupBy(all, ({ strand, other, stage, inferred }) =>
    [strand.provider, other.provider, stage, Boolean(inferred)].join(),
  )
  return [...groups.values()].map((traces) => {
    const { strand, other, stage, inferred = false } = traces[0]
    if (stage === 'after') return { from: other.provider, to: strand.provider, stage, inferred, traces }
    return { from: strand.provider, to: other.provider, stage, inferred, traces }
  })
}

/**
 * The moves of a strand that may be unfinished, at most one for each other vault.
 * @param {Session} session
 * @param {Strand} strand
 */
async function tracesOf(session, strand) {
  const current = await Place.open(session, strand)
  const { from, arrived, to } = (await current.state()) ?? {}
  const { earlier, undone } = placesBefore(session, strand)
  const storedPlan = storedMove(session)
  const plannedStrand = storedPlan?.strands.find(({ id }) => id === strand.id)

  /** @type {Trace[]} */
  const traces = []
  /** @type {(other: End | undefined, stage: Stage, options?: { inferred?: boolean }) => void} */
  const addTrace = (other, stage, { inferred } = {}) => {
    if (!other || other.provider === strand.provider) return
    if (traces.some((trace) => trace.other.provider === other.provider)) return
    if (stage === 'before' && undone.some((place) => samePlace(place, other))) stage = 'undone'
    traces.push({ strand, other: { provider: other.provider, path: other.path }, stage, inferred })
  }

  // The best source is the gate: `from` marks the target of a move, `to` its source, and `arrived` its completion.
  if (!arrived) addTrace(from, 'after')
  addTrace(to, 'before')

  // A gate may have lost the move, so this browser's record comes next.
  if (storedPlan && plannedStrand) {
    if (samePlace(plannedStrand, strand)) addTrace({ provider: storedPlan.to, path: '' }, 'before')
    const knownToGate = from ? samePlace(from, plannedStrand) : false
    if (storedPlan.to === strand.provider && !knownToGate) addTrace(plannedStrand, 'after')
  }

  // The last resort is the passport's history.
  for (const place of undone) addTrace(place, 'undone', { inferred: true })
  addTrace(from ?? earlier[0], 'after', { inferred: true })
  return traces
}

/**
 * Completes a trace by asking the other vault. Returns undefined if there is no move to finish.
 * @param {Session} session
 * @param {Trace} trace
 * @returns {Promise<Trace | undefined>}
 */
async function checkOtherVault(session, trace) {
  const { strand, other, inferred } = trace
  try {
    const request = gateOf(session, other.provider).then((gate) => gate.places())
    const places = await (inferred ? withShortTimeout(request) : request)
    const place = places.find(({ id, path }) => id === strand.id && (!other.path || path === other.path))
    if (!place) {
      // No gate has recorded this move, and the other vault has nothing to clean up.
      if (inferred || !other.path) return undefined
      return { ...trace, gone: true }
    }

    const end = { ...other, path: place.path }
    if (trace.stage !== 'before') return { ...trace, other: end }

    // This device may never have seen the strand at that place. The vault's disclosure shows whether it was there.
    const changes = session.passport.changes.filter((change) => change.undone)
    const undone = await lastSigned(session, end, place.disclosure, changes)
    return { ...trace, other: end, stage: undone ? 'undone' : trace.stage }
  } catch (error) {
    return inferred ? undefined : { ...trace, unreached: error }
  }
}
