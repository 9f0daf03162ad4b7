// Cancels or abandons an unfinished move between two vaults. move-vault.js describes the steps of a move.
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

/** Cancels a move while the passport names the old vault. The strands become writable again, and their places at the other vault are deleted. `done` is false if she has chosen to keep one. @param {Session} session
 * @param {Unfinished} move
 * @param {Questions} ask
 */
export const cancel = (session, move, ask) =>
  session.exclusive(task, async () => {
    // An interrupted move may have sent a swap that can still take effect. An empty change waits for its outcome.
    await session.change(() => {})

    // Unfreeze all places first, so that an unreachable vault cannot leave any of them read-only.
    const places = []
    for (const { strand } of move.traces) {
      await stillAt(session, strand)
      const here = await reopened(session, strand)
      const { to, frozen } = (await here.state()) ?? {}
      if (frozen) await here.tell({ to })
      places.push({ here, to })
    }
    const findings = noFindings()
    if (move.traces.some((trace) => trace.unreached)) {
      const confirmed = await ask.leave(move.to)
      if (!confirmed) return { done: false, findings }
    }
    for (const [at, trace] of move.traces.entries()) {
      const { here, to } = places[at]
      if (!trace.gone && !trace.unreached) {
        const deleted = await dropOther(session, here, trace, ask, findings)
        if (!deleted) return { done: false, findings }
      }
      if (!to || to.provider === trace.other.provider) await here.tell({ cancel: true })
    }
    forget(session, move)
    return { done: true, findings }
  })

/** Opens the place of a strand. If an undone move has deleted it, it is restored, or after four days created anew. @param {Session} session @param {Strand} strand */
async function reopened(session, strand) {
  const here = await Place.open(session, strand)
  if (await here.state()) return here

  const updated = { ...strand }
  const restored = await here.reopen()
  if (!restored) {
    const gate = await gateOf(session, strand.provider)
    const created = await gate.place(strand.id)
    updated.path = created.path
  }
  await setStrands(session, [updated], (now) => {
    if (!now || !(samePlace(now, strand) || samePlace(now, updated))) throw new Problem('error.move.elsewhere')
  })
  return Place.open(session, updated)
}

/** Deletes the target place of a move, after offering the files that only it has. Returns whether it was deleted. @param {Session} session @param {Place} here @param {Trace} trace @param {Questions} ask @param {Findings} findings
 */
async function dropOther(session, here, { other: end }, ask, findings) {
  const other = await Place.open(session, { ...here.strand, ...end })
  const guard = () => stillAt(session, here.strand)
  const lossy = await here.lossy(await here.list()) // the copies may then be all that is left
  const onlyCopies = await hasOnlyCopies(session, here, other)

  if (lossy || !onlyCopies) {
    if (onlyCopies) {
      const forward = new Copier(here, other, { guard })
      forward.onlyCopies = true
      await forward.updateLeftovers()
    }
    const back = new Copier(other, here, { guard, findings })
    back.swapped = true
    const names = await back.differences()
    const question = { vault: other.vault, folder: here.strand.id, names, final: other.keepsNoDeleted }
    const choice = names.length > 0 ? await ask.offer(question) : 'fetch'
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
    for (const { strand } of move.traces) {
      const place = await Place.open(session, strand)
      await place.tell({ arrived: true })
    }
    forget(session, move)
  })
