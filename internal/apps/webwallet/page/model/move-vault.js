// Takes strands from one vault to another, with their files and grants, by the steps of FORMAT.md, "Moving a strand". No step
// loses anything if the next one fails, and any of her devices can go on.
import { Copier, maxPasses, noFindings } from './copier.js'
import { carryGrants, sortGrants } from './move-grants.js'
import { forget, noteOf, stillAt, task } from './move-state.js'
import { activeGateOf, gateOf } from './parties.js'
import { belongsTo, endLeft, grantsAt, listedAt } from './permissions.js'
import { Place, roomFor } from './place.js'
import { Problem } from './problem.js'
import { mayCover, revokeNaming } from './unreadable.js'
import { keepsNoDeleted, lastSigned, same, samePlace, setStrands, strandOf } from './vaults.js'

/** @import { Item } from '../../../../../registry/client/js/files.js' */
/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Findings, Progress } from './copier.js' */
/** @import { Pair } from './move-grants.js' */
/** @import { Note } from './move-state.js' */
/** @import { Permit } from './permissions.js' */
/** @import { Session, Signer } from './session.js' */

/**
 * @typedef {(loss: { vault: string, folder: string, damaged: string[] }) => Promise<boolean>} Agree Asks before a deletion that
 *   gives up damaged files or, without any, cannot be undone.
 * @typedef {(found: { vault: string, folder: string, names: string[], final: boolean, late?: boolean }) =>
 *   Promise<'fetch' | 'drop' | undefined>} Offer shows the files that only the other place has, and asks whether to delete it:
 *   with copies of them, without, or not. With late, she may have deleted them since the swap
 * @typedef {Pair & { source: Place, copier: Copier, lacking: Item[] }} Leg the move of one strand. At its start, the new place
 *   lacked those files
 */

/**
 * What a move would take along. A refusal comes here, before any question or copy.
 * @param {Session} session
 * @param {{ from: string, to: string, strands: Strand[] }} wanted strands are as at the old vault. A grant has one vault, so
 *   the strands that share one with them go too.
 */
export async function survey(session, { from, to, strands: [...strands] }) {
  const listed = await listedAt(session, from)
  const all = listed.grants.filter((grant) => !grant.ended)
  const grantsOf = (/** @type {Strand} */ strand) => all.filter(({ content }) => belongsTo(content, strand))
  for (const strand of strands)
    for (const { strand: other } of session.strands)
      if (!strands.some(({ id }) => id === other.id) && grantsOf(strand).some(({ content }) => belongsTo(content, other)))
        strands.push(other)
  const waiting = strands.filter(({ id }) => strandOf(session, id)?.provider === from)
  const files = (await Promise.all(waiting.map(async (strand) => (await Place.open(session, strand)).list()))).flat()
  return {
    strands,
    room: roomFor(files),
    unreadable: listed.unreadable.filter((grant) => mayCover(grant, strands)).length,
    final: keepsNoDeleted(await gateOf(session, from)),
    earlier: !(await gateOf(session, to)).gate.has('moves'),
    ...(await sortGrants(session, [...new Set(strands.flatMap(grantsOf))], to)),
  }
}

/**
 * Begins a move, or goes on with one. It returns how many grants could not go on, what it found among the files, and the
 * strands whose old place stays.
 * @param {Session} session
 * @param {Note} plan
 * @param {{ signer?: Signer, progress: Progress, agree: Agree, offer: Offer }} options signer is needed if the plan keeps grants
 */
export const move = (session, plan, options) =>
  session.exclusive(task, async () => {
    const { progress } = options
    const last = noteOf(session)
    if (last?.from === plan.from && last.to === plan.to) plan = { ...plan, fresh: last.fresh }
    else if (last) forget(session, last)
    const findings = noFindings()
    await session.refresh()
    /** @type {Leg[]} */
    const legs = []
    try {
      for (const old of plan.strands) await begin(session, plan, old, { legs, progress, findings })
      const waiting = legs.filter(({ copier }) => !copier.swapped)
      for (const { copier } of waiting) await copier.pass()
      for (const { source, copier } of waiting) await source.tell({ to: copier.target.end, freeze: true })
      for (const { copier } of waiting) await copier.untilEqual()
      progress('swap')
      await swap(session, legs)
    } catch (error) {
      await thaw(session, legs)
      throw error
    }
    const dropped = await carryGrants(session, plan, legs, options)
    const stay = []
    for (const leg of legs) {
      progress('leave')
      if (await leave(leg, options)) await leg.copier.target.tell({ arrived: true })
      else stay.push({ folder: leg.old.id, damaged: leg.copier.damaged })
    }
    session.store.set('vault', plan.to)
    if (stay.length === 0) forget(session, plan)
    return { dropped, findings, stay }
  })

/**
 * Gets the new place of a strand, tells both gates of the move, and adds it to legs.
 * @param {Session} session
 * @param {Note} plan
 * @param {Strand} old
 * @param {{ legs: Leg[], progress: Progress, findings: Findings }} move
 */
async function begin(session, plan, old, { legs, ...report }) {
  const present = strandOf(session, old.id)
  if (!present || !(samePlace(present, old) || present.provider === plan.to)) return // she has deleted it since
  const swapped = present.provider === plan.to
  const source = await Place.open(session, old)
  const files = swapped ? [] : await source.list()
  let strand = present
  if (!swapped) {
    const gate = await activeGateOf(session, plan.to)
    const room = roomFor([...files, ...legs.flatMap((leg) => leg.lacking)]) // a gate reserves no room for the places before
    const ask = { invitation: plan.invitation || undefined, ...(gate.gate.has('moves') && { from: source.end, room }) }
    strand = { ...present, provider: plan.to, path: (await gate.place(old.id, ask)).path }
  }
  session.steps.begin(task, plan)
  const target = await Place.open(session, strand)
  const copier = new Copier(source, target, { ...report, guard: (after) => stillAt(session, after ? strand : old) })
  copier.swapped = copier.late = swapped
  copier.copied = new Map(session.store.get(`copied/${old.id}`))
  copier.save = () => session.store.set(`copied/${old.id}`, [...copier.copied])
  if (swapped) return void legs.push({ old, strand, source, copier, lacking: [] })
  await source.tell({ to: target.end })
  const there = new Set((await target.list()).map((file) => file.name))
  legs.push({ old, strand, source, copier, lacking: files.filter((file) => !there.has(file.name)) })
  if (there.size === 0) {
    plan.fresh = [...new Set([...(plan.fresh ?? []), strand.path])]
    session.steps.begin(task, plan)
  }
  await clearGrants(session, strand, () => stillAt(session, old), () => grantsAt(session, old.provider))
  copier.onlyCopies = await hasOnlyCopies(session, source, target)
}

/**
 * Ends the grants that an earlier place with this id has left at the new vault. The swap would bring them back.
 * @param {Session} session
 * @param {Strand} strand
 * @param {() => Promise<void>} guard fails after the swap
 * @param {() => Promise<Permit[]>} [present] lists the strand's present vault, which may have their successors
 */
export async function clearGrants(session, strand, guard, present) {
  const { grants, unreadable } = await listedAt(session, strand.provider)
  const left = grants.filter((grant) => belongsTo(grant.content, strand))
  await guard() // otherwise they are another device's successors
  if (left.length > 0) await endLeft(session, left, (await present?.()) ?? [])
  await revokeNaming(session, unreadable, strand)
}

/** Whether nothing but this move has written to the new place.
 * @param {Session} session @param {Place} source @param {Place} target */
export async function hasOnlyCopies(session, source, target) {
  const place = await target.state()
  if (!place || place.used || (await lastSigned(session, target.end, place.disclosure))) return false
  return Boolean(noteOf(session)?.fresh?.includes(place.path) || (place.from && samePlace(place.from, source.end)))
}

/** Gives all strands their new places with one operation. An edit that another device has made during the copy holds.
 * @param {Session} session @param {Pair[]} pairs
 * @param {{ add?: boolean }} [options] add takes a strand that the passport lacks */
export async function swap(session, pairs, { add } = {}) {
  /** @type {(now: Strand, place: Strand) => Strand} */
  const placed = (now, { provider, path }) => ({ ...now, provider, path })
  const wanted = pairs.map(({ strand }) => placed(strandOf(session, strand.id) ?? strand, strand))
  await setStrands(session, wanted, (now) => {
    if (add && !now) return
    const at = pairs.findIndex(({ old, strand }) => now && (samePlace(now, old) || samePlace(now, strand)))
    if (!now || at < 0 || !same(placed(now, wanted[at]), wanted[at])) throw new Problem('error.move.elsewhere')
  })
}

/** Lets the old places take writes again after a failure. A swap that takes effect later loses no write, since leave compares
 * again. @param {Session} session @param {Leg[]} legs */
async function thaw(session, legs) {
  const unswapped = legs.filter(({ old }) => session.strands.some(({ strand }) => samePlace(strand, old)))
  await Promise.allSettled(unswapped.map(({ source, copier }) => source.tell({ to: copier.target.end })))
}

/** Ends the old place, and returns whether it is gone. @param {Leg} leg @param {{ agree: Agree, offer: Offer }} ask */
async function leave({ source, copier }, ask) {
  const place = await source.state()
  if (place || (await reopenAfterLoss(source, copier.target)))
    return drain(source, Object.assign(copier, { swapped: true, unchanged: !place || Boolean(place.frozen) }), ask)
  if (source.keepsNoDeleted) await source.remove() // the gate may have deleted the place, and its upstream not yet the files
  return true
}

/** Brings a deleted old place back if the new vault has gone back in time since, and may have lost its copies.
 * @param {Place} source @param {Place} target */
async function reopenAfterLoss(source, target) {
  const { places, lost = [] } = await target.gate.holder()
  if (lost.length === 0 || places.some(({ path, arrived }) => path === target.strand.path && arrived)) return false
  return source.reopen(({ deleted }) => lost.some(({ to }) => Date.parse(to) >= Date.parse(deleted)))
}

/** Deletes a place once the target has all its files, and returns whether it has.
 * @param {Place} source @param {Copier} copier @param {{ agree: Agree, offer: Offer }} ask */
export async function drain(source, copier, { agree, offer }) {
  const about = { vault: source.vault, folder: source.strand.id }
  for (let pass = 0; pass < maxPasses; pass++) {
    await source.tell({ to: copier.target.end, freeze: true })
    await copier.untilEqual()
    const { damaged, withheld } = copier
    if (withheld.length > 0) {
      const choice = await offer({ ...about, names: withheld, final: source.keepsNoDeleted, late: true })
      if (!choice) return false
      for (const name of withheld) copier.decided.set(name, choice)
      continue
    }
    if (damaged.length > 0 || source.keepsNoDeleted) {
      if (!(await agree({ ...about, damaged }))) return false
      await source.tell({ to: copier.target.end, freeze: true }) // she may have taken long to answer
      await copier.untilEqual()
      if (copier.withheld.length > 0 || copier.damaged.some((name) => !damaged.includes(name))) continue
    }
    await source.remove()
    // An earlier gate cannot freeze a place, so an upload can end between comparison and deletion. An upstream's size is 0.
    if (source.keepsMoves || !(await source.reopen(({ size }) => size !== 0 && size !== copier.bytes))) return true
  }
  throw new Problem('error.move.restless')
}
