// Ends a move without finishing it.
import { Copier, noFindings } from './copier.js'
import { forget, stillAt, task } from './move-state.js'
import { drain, hasOnlyCopies } from './move-vault.js'
import { gateOf } from './parties.js'
import { Place } from './place.js'
import { Problem } from './problem.js'
import { revokeGrantsOf, samePlace, setStrands } from './vaults.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Findings } from './copier.js' */
/** @import { Trace, Unfinished } from './move-state.js' */
/** @import { Agree, Offer } from './move-vault.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} Questions
 * @property {Offer} offer
 * @property {(vault: string) => Promise<boolean>} leave asks whether the files at a vault that does not answer may stay
 * @property {Agree} agree
 */

/**
 * Cancels a move that the passport does not have, or no longer has. The strands take writes again, and the places at the other
 * vault are deleted. done is false if she has kept one.
 * @param {Session} session
 * @param {Unfinished} move
 * @param {Questions} ask
 */
export const cancel = (session, move, ask) =>
  session.exclusive(task, async () => {
    await session.change(() => {}) // a swap that an interrupted move has sent may still take effect, so it is settled first
    const findings = noFindings()
    const places = []
    for (const { strand } of move.traces) { // all first, so that a silent vault does not lock her out
      await stillAt(session, strand)
      const here = await reopened(session, strand)
      const { to, frozen } = (await here.state()) ?? {}
      if (frozen) await here.tell({ to })
      places.push({ here, to })
    }
    if (move.traces.some((trace) => trace.unreached) && !(await ask.leave(move.to))) return { done: false, findings }
    for (const [at, trace] of move.traces.entries()) {
      const { here, to } = places[at]
      if (!trace.gone && !trace.unreached && !(await dropOther(session, here, trace, ask, findings)))
        return { done: false, findings }
      if (!to || to.provider === trace.other.provider) await here.tell({ cancel: true })
    }
    forget(session, move)
    return { done: true, findings }
  })

/** The place of a strand. A move that was undone has deleted it, so it is brought back or, after four days, made anew.
 * @param {Session} session @param {Strand} strand */
async function reopened(session, strand) {
  const here = await Place.open(session, strand)
  if (await here.state()) return here
  const path = (await here.reopen()) ? strand.path : (await (await gateOf(session, strand.provider)).place(strand.id)).path
  await setStrands(session, [{ ...strand, path }], (now) => {
    if (!now || !(samePlace(now, strand) || samePlace(now, { ...strand, path }))) throw new Problem('error.move.elsewhere')
  })
  return Place.open(session, { ...strand, path })
}

/**
 * Deletes the place to which a strand was to move, or had moved, and returns whether it has.
 * @param {Session} session @param {Place} here @param {Trace} trace @param {Questions} ask @param {Findings} findings
 */
async function dropOther(session, here, { other: end }, ask, findings) {
  const other = await Place.open(session, { ...here.strand, ...end })
  const guard = () => stillAt(session, here.strand)
  const lossy = await here.lossy(await here.list()) // the copies may then be all that is left
  const onlyCopies = await hasOnlyCopies(session, here, other)
  if (lossy || !onlyCopies) {
    if (onlyCopies) await Object.assign(new Copier(here, other, { guard }), { onlyCopies }).updateLeftovers()
    const back = Object.assign(new Copier(other, here, { guard, findings }), { swapped: true })
    const names = await back.differences()
    const final = other.keepsNoDeleted
    const choice = names.length > 0 ? await ask.offer({ vault: other.vault, folder: here.strand.id, names, final }) : 'fetch'
    if (!choice) return false
    await guard()
    await revokeGrantsOf(session, other.strand)
    if (choice === 'fetch') return drain(other, back, ask)
  }
  await guard()
  await other.remove()
  return true
}

/** Gives up a move after the swap. The old places stay as they are. @param {Session} session @param {Unfinished} move */
export const abandon = (session, move) =>
  session.exclusive(task, async () => {
    for (const { strand } of move.traces) await (await Place.open(session, strand)).tell({ arrived: true })
    forget(session, move)
  })
