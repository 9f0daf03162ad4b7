// Ends a passport: its data goes first, then it is deactivated, and after the recovery window erased.
import { deactivate, erase } from '../../../../../registry/client/js/index.js'
import { gateOf, nameOf } from './parties.js'
import { forgetPasskey } from './passkey.js'
import { readPassport, send } from './passport.js'
import { grantsAt, revokeAll } from './permissions.js'
import { fingerprint, Place } from './place.js'
import { Problem } from './problem.js'
import { Store } from './store.js'
import { samePlace } from './vaults.js'

/** @import { End } from '../../../../../registry/client/js/session.js' */
/** @import { Session } from './session.js' */

/** @typedef {{ place: Place, to?: End, frozen?: boolean }} Found a place, with what its gate said before this attempt */
/** @typedef {(strands: string[]) => Promise<boolean>} Agree asks before it deletes strands that differ from her last copy */

const mostVaults = 64 // gates can name further ones without end

/** Her places by provider, also at vaults that only a move names, and the vaults that did not list theirs.
 * @param {Session} session */
async function allPlaces(session) {
  const providers = new Set(session.known.map((d) => d.strand.provider))
  const [found, failed] = /** @type {[Map<string, Found[]>, string[]]} */ ([new Map(), []])
  const moving = session.steps.get('move-vault')?.to // an earlier gate does not say where copies went
  if (moving) providers.add(moving)
  for (const provider of providers) {
    try {
      const listed = await (await gateOf(session, provider)).places()
      found.set(provider, await Promise.all(listed.map(async ({ id, path, to, frozen }) =>
        ({ place: await Place.open(session, { id, provider, path, visibility: 'granted' }), to, frozen }))))
      for (const end of listed.flatMap(({ from, to }) => [from, to]))
        if (end && providers.size < mostVaults) providers.add(end.provider)
    } catch {
      failed.push(provider)
    }
  }
  return { found, failed }
}

/** Whether closing has frozen a place: it then moves to itself. @param {Found} found */
const isClosing = ({ place, to }) => Boolean(to && samePlace(to, place.end))

/** @param {Found} found */
const thaw = (found) => found.place.tell(!found.to || isClosing(found) ? { cancel: true } : { to: found.to })

/** Whether she has downloaded a copy that should have a place, and the place has other files now.
 * @param {Session} session @param {Place} place */
async function differsFromCopy(session, place) {
  const copied = new Map(Object.entries(session.store.get('fingerprints') ?? {})).get(place.strand.id)
  if (copied === undefined && !session.store.get('lastCopy')) return false
  const { files } = await place.files.list()
  return files.length > 0 && copied !== (await fingerprint(files))
}

/**
 * Freezes all places, so that no other device stores what she has not been asked about. Then it deletes them, and gets the
 * receipt for the end of each grant. A vault that fails stops no other. A place that stays takes writes again.
 * @param {Session} session @param {Agree} agree
 */
async function deleteAll(session, agree) {
  const { found, failed } = await allPlaces(session)
  /** @param {(places: Found[], provider: string) => Promise<void>} step */
  const atEach = (step) => Promise.all([...found].map(([provider, places]) =>
    !failed.includes(provider) && step(places, provider).catch(() => failed.push(provider))))
  const [toThaw, changed] = /** @type {[Set<Found>, Set<string>]} */ ([new Set(), new Set()])
  try {
    await atEach(async (places) => {
      for (const one of places) {
        if (!one.frozen || isClosing(one)) toThaw.add(one)
        if (!one.frozen) await one.place.tell({ to: one.to ?? one.place.end, freeze: true })
        if (await differsFromCopy(session, one.place)) changed.add(one.place.strand.id)
      }
    })
    if (changed.size > 0 && !(await agree([...changed]))) return false
    await atEach(async (places, provider) => {
      for (const one of places) {
        toThaw.delete(one) // a deletion without an answer may still take effect
        await one.place.remove()
      }
      await revokeAll(session, await grantsAt(session, provider))
    })
  } finally {
    await Promise.allSettled([...toThaw].map(thaw)) // keepPassport tries again
  }
  if (failed.length > 0) throw new Problem('error.vault.undeleted', { vault: await nameOf(session, failed[0]) })
  return true
}

/** Gives up closing. The places that an interrupted attempt has frozen take writes again. @param {Session} session */
export const keepPassport = (session) =>
  session.exclusive('leave', async () => {
    const { found } = await allPlaces(session) // a silent vault's listing tells of its frozen places later
    for (const one of [...found.values()].flat().filter(isClosing)) await thaw(one)
    session.steps.end('leave')
  })

/**
 * Deletes her data at all vaults. That must come first: no vault lets a deactivated passport in. It can be repeated, and
 * returns false if she has not agreed.
 * @param {Session} session @param {Agree} agree
 */
export async function deleteData(session, agree) {
  await session.refresh()
  if (session.offline || !session.strandsListed) throw new Problem('error.registry.unavailable')
  if (session.state !== 'active') throw new Problem(`error.${session.state}`)
  session.steps.begin('leave')
  return session.exclusive('leave', () => deleteAll(session, agree))
}

/** @param {Session} session */
export async function closePassport(session) {
  await session.operate(async (passport, when) => {
    if (session.state === 'deactivated') return undefined
    if (session.state !== 'active') throw new Problem(`error.${session.state}`)
    return deactivate(session.device.rotation, passport, when)
  })
  session.steps.end('leave')
}

/**
 * Erases a deactivated passport, and all that this browser keeps of it.
 * @param {Session} session
 */
export async function erasePassport(session) {
  const { host, id, device } = session
  try {
    const passport = await readPassport(host, id)
    if (passport.status === 'active') throw new Problem('error.registry.conflict')
    await send(host, passport.country, await erase(device.rotation, passport, { iat: session.now() }))
  } catch (error) {
    if (!(error instanceof Problem && error.key === 'error.erased')) throw error // an earlier attempt has done it
  }
  session.close()
  session.store.clear()
  new Store('settings').remove('passport')
  await forgetPasskey(device)
}
