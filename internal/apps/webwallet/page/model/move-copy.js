// Moves strands from her copy, away from a vault that does not answer (FORMAT.md, "Her copy").
import { successorOf } from '../../../../../registry/client/js/index.js'
import { maxLifeDays } from '../../../../../registry/client/js/permission.js'
import { Copier, noFindings } from './copier.js'
import { keptGrants, noteEnding, tryEndings } from './endings.js'
import { expiry } from './lifecycle.js'
import { hasLapsed, newPaths, sortGrants } from './move-grants.js'
import { forget, stillAt, task } from './move-state.js'
import { clearGrants, swap } from './move-vault.js'
import { activeGateOf } from './parties.js'
import { belongsTo, day, give, grantsAt } from './permissions.js'
import { Place, roomFor } from './place.js'
import { Problem } from './problem.js'
import { samePlace, strandOf } from './vaults.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Progress } from './copier.js' */
/** @import { Copy } from './copy-read.js' */
/** @import { Ending } from './endings.js' */
/** @import { Pair } from './move-grants.js' */
/** @import { Note } from './move-state.js' */
/** @import { Permit } from './permissions.js' */
/** @import { Session, Signer } from './session.js' */

/** The strands that a copy can bring, as they are in her passport. One that she has taken out is as the copy has it, but private.
 * @param {Session} session @param {Copy} copy @returns {Strand[]} */
export const strandsIn = (session, copy) =>
  copy.strands.flatMap(({ id, provider, path, class: classes, tags }) =>
    strandOf(session, id) ?? (provider && path ? { id, provider, path, visibility: 'granted', class: classes, tags } : []))

/** The grants of these strands that this browser or the copy knows, sorted as by sortGrants.
 * @param {Session} session @param {Copy} copy @param {Strand[]} strands @param {string} to */
export async function grantsIn(session, copy, strands, to) {
  const all = (await keptGrants(session, copy.grants)).filter(({ content }) => strands.some((old) => belongsTo(content, old)))
  const renewed = new Set(all.map(({ content }) => content.replaces))
  return sortGrants(session, all.filter(({ name }) => !renewed.has(name)), to)
}

/**
 * It can be repeated. It returns how many grants could not go on, what it found among the files, and the ending that is left
 * if the old vault has not answered.
 * @param {Session} session
 * @param {Copy} copy
 * @param {Omit<Note, 'keep'> & { grants: Permit[] }} plan grants get successors
 * @param {{ signer?: Signer, progress: Progress }} options signer is needed if the plan has grants
 */
export const moveFromCopy = (session, copy, { grants, ...plan }, { signer, progress }) =>
  session.exclusive(task, async () => {
    const { from, to, strands, invitation } = plan
    const [findings, keep] = [noFindings(), grants.map(({ name }) => name)]
    await session.refresh()
    const gate = await activeGateOf(session, to)
    /** @type {(Pair & { copier?: Copier })[]} */
    const pairs = []
    for (const old of strands) {
      const [present, source] = [strandOf(session, old.id), copy.strands.find(({ id }) => id === old.id)?.source]
      if (present?.provider === to) pairs.push({ old, strand: present })
      else if (!source || (present && !samePlace(present, old))) throw new Problem('error.move.elsewhere')
      else {
        const step = gate.gate.has('moves') && { from: { provider: from, path: old.path }, room: roomFor(await source.list()) }
        const { path } = await gate.place(old.id, { invitation: invitation || undefined, ...step })
        session.steps.begin(task, { ...plan, keep })
        const strand = { ...old, provider: to, path }
        const guard = () => stillAt(session, old, !present)
        await clearGrants(session, strand, guard)
        const copier = new Copier(source, await Place.open(session, strand), { guard, progress, findings })
        pairs.push({ old, strand, copier: Object.assign(copier, { swapped: true }) }) // what the place has already stays as it is
      }
    }
    for (const { copier } of pairs) await copier?.pass().then(() => copier.untilEqual())
    /** @type {Ending} */
    const ending = { from, to, strands, waiting: keep, uninformed: [], until: session.now() + maxLifeDays * day }
    noteEnding(session, ending)
    progress('swap')
    await swap(session, pairs, { add: true })
    const uninformed = await depositSuccessors(session, grants, pairs, { to, signer, progress })
    noteEnding(session, { ...ending, waiting: [], uninformed })
    for (const { strand } of pairs) await (await Place.open(session, strand)).tell({ arrived: true })
    session.store.set('vault', to)
    forget(session, plan)
    progress('end')
    const left = (await tryEndings(session)).findLast((e) => e.from === from && e.to === to)
    return { dropped: grants.length - uninformed.length, findings, left }
  })

/**
 * Gives each grant a successor, unless the new vault lists one, and returns those that hold.
 * @param {Session} session
 * @param {Permit[]} grants
 * @param {Pair[]} pairs
 * @param {{ to: string, signer?: Signer, progress: Progress }} options
 */
async function depositSuccessors(session, grants, pairs, { to, signer, progress }) {
  const [{ gate }, there] = [await activeGateOf(session, to), await grantsAt(session, to)]
  const successors = []
  for (const [at, old] of grants.entries()) {
    progress('grants', { at: at + 1, of: grants.length })
    const begun = there.find(({ content }) => content.replaces === old.name)
    const draft = { ...successorOf(old, gate.now()), aud: to, paths: newPaths(old, pairs) }
    const { exp, ok } = expiry(old.content, draft.iat)
    if (begun?.ended || !ok || (draft.paths.length === 0 && old.content.paths.length > 0)) continue
    try {
      const { name } = begun ?? (await give(session, /** @type {Signer} */ (signer), { ...draft, exp }))
      successors.push({ company: old.company, successor: name, exp })
    } catch (error) {
      if (!hasLapsed(error)) throw error
    }
  }
  return successors
}
