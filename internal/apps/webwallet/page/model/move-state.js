// Finds the moves that are not finished. The gates keep their state, so it does not matter which device began one.
import { gateOf, giveUp } from './parties.js'
import { Place } from './place.js'
import { Problem } from './problem.js'
import { lastSigned, placesBefore, samePlace, strandOf } from './vaults.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { End } from '../../../../../registry/client/js/session.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} Note What this browser keeps of its move. It stands in for the state that an earlier gate does not keep.
 * @property {string} from
 * @property {string} to
 * @property {Strand[]} strands as they were at the old vault
 * @property {string[]} keep the names of the grants that she has confirmed
 * @property {number} [asked] when she did that, in seconds. Earlier wallets noted neither this nor fresh
 * @property {string[]} [fresh] the paths of the new places that were empty when the move began
 * @property {string} [invitation]
 *
 * @typedef {'before' | 'after' | 'undone'} Stage The passport has the old place; the new one; or the old one again.
 *
 * @typedef {object} Trace
 * @property {Strand} strand as the passport has it
 * @property {End} other the place that the passport does not name. Its path is empty if the vault has not told it
 * @property {Stage} stage
 * @property {boolean} [inferred] from the past alone: the move may have ended long ago
 * @property {boolean} [gone] the other vault no longer has the place
 * @property {unknown} [unreached] why the other vault did not say
 *
 * @typedef {{ from: string, to: string, stage: Stage, inferred: boolean, traces: Trace[] }} Unfinished between two vaults
 */

export const task = 'move-vault'

/** @param {Session} session @returns {Note | undefined} */
export const noteOf = (session) => session.steps.get(task)

/** Ends what this browser keeps of a move between two vaults.
 * @param {Session} session @param {{ from: string, to: string }} move */
export function forget(session, { from, to }) {
  const note = noteOf(session)
  if (note?.from !== from || note.to !== to) return
  session.steps.end(task)
  for (const { id } of note.strands) session.store.remove(`copied/${id}`)
}

/** Fails unless the passport's newest record has the strand at this place or, with absent, nowhere.
 * @param {Session} session @param {Strand} strand */
export async function stillAt(session, strand, absent = false) {
  await session.refresh()
  if (session.offline || !session.strandsListed) throw new Problem('error.registry.unavailable')
  const now = strandOf(session, strand.id)
  if (now ? !samePlace(now, strand) : !absent) throw new Problem('error.move.elsewhere')
}

/** The unfinished moves of all strands, and the vaults of her strands that did not answer. @param {Session} session */
export async function unfinished(session) {
  await session.refresh()
  /** @type {Set<string>} */
  const silent = new Set()
  const found = await Promise.all(session.strands.map(async ({ strand }) => {
    const traces = await tracesOf(session, strand).catch(() => void silent.add(strand.provider))
    return Promise.all((traces ?? []).map((trace) => checkOther(session, trace)))
  }))
  const groups = Map.groupBy(found.flat().filter((trace) => trace !== undefined),
    ({ strand, other, stage, inferred }) => [strand.provider, other.provider, stage, !inferred].join())
  /** @type {Unfinished[]} */
  const moves = [...groups.values()].map((traces) => {
    const [{ strand, other, stage, inferred = false }] = traces
    const [from, to] = stage === 'after' ? [other.provider, strand.provider] : [strand.provider, other.provider]
    return { from, to, stage, inferred, traces }
  })
  const note = noteOf(session)
  const ended = note && silent.size === 0 && session.strandsListed && !moves.some((m) => m.from === note.from && m.to === note.to)
  if (ended) await session.exclusive(task, async () => forget(session, note)).catch(() => {}) // not while another tab moves
  return { moves, silent }
}

/** The moves of a strand that may be unfinished. Its gate knows both directions. For an earlier gate or wallet, the note and
 * the passport's history stand in. @param {Session} session @param {Strand} strand */
async function tracesOf(session, strand) {
  const { from, arrived, to } = (await (await Place.open(session, strand)).state()) ?? {}
  const { earlier, undone } = placesBefore(session, strand)
  const note = noteOf(session)
  const noted = note?.strands.find(({ id }) => id === strand.id)
  /** @type {Trace[]} */
  const traces = []
  /** @type {(other: End | undefined, stage: Stage, inferred?: boolean) => void} */
  const add = (other, stage, inferred) => {
    if (!other || other.provider === strand.provider || traces.some((trace) => trace.other.provider === other.provider)) return
    if (stage === 'before' && undone.some((place) => samePlace(place, other))) stage = 'undone'
    traces.push({ strand, other: { provider: other.provider, path: other.path }, stage, inferred })
  }
  if (!arrived) add(from, 'after')
  add(to, 'before')
  if (note && noted && samePlace(noted, strand)) add({ provider: note.to, path: '' }, 'before')
  if (note?.to === strand.provider && !(from && noted && samePlace(from, noted))) add(noted, 'after')
  for (const place of undone) add(place, 'undone', true)
  add(from ?? earlier[0], 'after', true)
  return traces
}

/** Asks the other vault, and drops a trace that has nothing behind it. @param {Session} session @param {Trace} trace
 * @returns {Promise<Trace | undefined>} */
async function checkOther(session, trace) {
  const { strand, other, inferred } = trace
  try {
    const asking = gateOf(session, other.provider).then((gate) => gate.places())
    const places = await (inferred ? Promise.race([asking, giveUp(3000)]) : asking)
    const place = places.find(({ id, path }) => id === strand.id && (!other.path || path === other.path))
    if (!place) return inferred || !other.path ? undefined : { ...trace, gone: true }
    const end = { ...other, path: place.path }
    // This device may never have seen the strand at that place. The vault's disclosure then tells.
    const changes = session.passport.changes.filter((change) => change.undone)
    const undone = trace.stage === 'before' && (await lastSigned(session, end, place.disclosure, changes))
    return { ...trace, other: end, stage: undone ? 'undone' : trace.stage }
  } catch (unreached) {
    return inferred ? undefined : { ...trace, unreached }
  }
}
