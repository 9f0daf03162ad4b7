// Closes a passport in three steps: deletes its data, deactivates it, and after the recovery window erases it.
//
// A strand is one of the holder's data folders, and a place is its storage at one vault. A gate is a vault's server.
import { deactivate, erase } from '../../../../registry/client/js/index.js'
import { gateOf, nameOf } from './parties.js'
import { forgetPasskey } from './passkey.js'
import { readPassport, send } from './passport.js'
import { grantsAt, revokeAll } from './permissions.js'
import { fingerprint, Place } from './place.js'
import { Problem } from './problem.js'
import { Store } from './store.js'
import { samePlace } from './vaults.js'

/** @import { End } from '../../../../registry/client/js/session.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {{ place: Place, to?: End, frozen?: boolean }} PlaceState a place, with what its gate said before this
 *   attempt
 */
/**
 * @typedef {(strands: string[]) => Promise<boolean>} ConfirmDeletion asks before it deletes strands that differ from
 *   the holder's last backup
 */

const maxVaults = 64 // a limit, since each gate can refer to further vaults

/**
 * Lists all places by provider, including vaults that only a move refers to. `failed` has the providers that did not
 * answer.
 * @param {Session} session
 */
async function allPlaces(session) {
  const providers = new Set(session.known.map((disclosure) => disclosure.strand.provider))
  const moveTarget = session.steps.get('move-vault')?.to // the old gate may not know where copies went
  if (moveTarget) providers.add(moveTarget)

  /** @type {Map<string, PlaceState[]>} */
  const byProvider = new Map()
  /** @type {string[]} */
  const failed = []
  for (const provider of providers) {
    try {
      const gate = await gateOf(session, provider)
      const listed = await gate.places()
      const opening = listed.map(async ({ id, path, to, frozen }) => {
        const place = await Place.open(session, { id, provider, path, visibility: 'granted' })
        return { place, to, frozen }
      })

      byProvider.set(provider, await Promise.all(opening))

      // The outer loop also visits the providers that are added here.
      for (const end of listed.flatMap(({ from, to }) => [from, to])) {
        if (end && providers.size < maxVaults) providers.add(end.provider)
      }
    } catch {
      failed.push(provider)
    }
  }
  return { byProvider, failed }
}

/**
 * Whether a place was frozen for closing. That is recorded as a move to itself.
 * @param {PlaceState} state
 */
const isClosing = ({ place, to }) => Boolean(to && samePlace(to, place.end))

/**
 * Makes a place writable again. A move to another vault stays recorded.
 * @param {PlaceState} state
 */
function unfreeze(state) {
  if (!state.to || isClosing(state)) return state.place.recordStep({ cancel: true })
  return state.place.recordStep({ to: state.to })
}

/**
 * Whether a backup was downloaded, and the files of a place have changed since.
 * @param {Session} session
 * @param {Place} place
 */
async function differsFromCopy(session, place) {
  const fingerprints = new Map(Object.entries(session.store.get('fingerprints') ?? {}))
  const atBackup = fingerprints.get(place.strand.id)
  if (atBackup === undefined && !session.store.get('lastCopy')) return false

  const { files } = await place.files.list()
  return files.length > 0 && atBackup !== (await fingerprint(files))
}

/**
 * Freezes all places, so that no other device adds files after the confirmation. Then it deletes them and revokes their
 * grants. A failing vault does not stop the others. Places that remain are made writable again.
 * @param {Session} session
 * @param {ConfirmDeletion} confirm
 */
async function deleteAll(session, confirm) {
  const { byProvider, failed } = await allPlaces(session)

  /**
   * Runs a step at each vault that has not failed yet.
   * @param {(places: PlaceState[], provider: string) => Promise<void>} step
   */
  async function atEachWorkingVault(step) {
    const working = [...byProvider].filter(([provider]) => !failed.includes(provider))
    await Promise.all(working.map(([provider, places]) => step(places, provider).catch(() => failed.push(provider))))
  }

  /** @type {Set<PlaceState>} */
  const toUnfreeze = new Set()
  /** @type {Set<string>} */
  const changedStrandIds = new Set()
  try {
    await atEachWorkingVault(async (places) => {
      for (const state of places) {
        // A place that a move has frozen stays frozen.
        if (!state.frozen || isClosing(state)) toUnfreeze.add(state)
        if (!state.frozen) await state.place.recordStep({ to: state.to ?? state.place.end, freeze: true })
        if (await differsFromCopy(session, state.place)) changedStrandIds.add(state.place.strand.id)
      }
    })

    if (changedStrandIds.size > 0) {
      const confirmed = await confirm([...changedStrandIds])
      if (!confirmed) return false
    }

    await atEachWorkingVault(async (places, provider) => {
      for (const state of places) {
        toUnfreeze.delete(state) // a deletion without an answer may still take effect
        await state.place.remove()
      }
      await revokeAll(session, await grantsAt(session, provider))
    })
  } finally {
    await Promise.allSettled([...toUnfreeze].map(unfreeze)) // cancelClosing tries again
  }

  if (failed.length > 0) throw new Problem('error.vault.undeleted', { vault: await nameOf(session, failed[0]) })
  return true
}

/**
 * Cancels the closing. The places that an interrupted attempt has frozen become writable again.
 * @param {Session} session
 */
export const cancelClosing = (session) =>
  session.exclusive('leave', async () => {
    // Frozen places at an unreachable vault are noticed by a later listing.
    const { byProvider } = await allPlaces(session)
    const frozen = [...byProvider.values()].flat().filter(isClosing)
    for (const state of frozen) await unfreeze(state)
    session.steps.end('leave')
  })

/**
 * Deletes the holder's data at all vaults. That must come first: no vault lets a deactivated passport in. It is safe to
 * retry, and returns false if she has not agreed.
 * @param {Session} session
 * @param {ConfirmDeletion} confirm
 */
export async function deleteData(session, confirm) {
  await session.refresh()
  if (session.offline || !session.strandsListed) throw new Problem('error.registry.unavailable')
  if (session.state !== 'active') throw new Problem(`error.${session.state}`)

  session.steps.begin('leave')
  return session.exclusive('leave', () => deleteAll(session, confirm))
}

/**
 * Deactivates the passport.
 * @param {Session} session
 */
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
    const operation = await erase(device.rotation, passport, { iat: session.now() })
    await send(host, passport.country, operation)
  } catch (error) {
    const alreadyErased = error instanceof Problem && error.key === 'error.erased'
    if (!alreadyErased) throw error
  }

  session.close()
  session.store.clear()
  new Store('settings').remove('passport')
  await forgetPasskey(device)
}
