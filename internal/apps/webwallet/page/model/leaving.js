// Ends a passport: its data goes first, then it is deactivated, and after the recovery window erased.
import { deactivate, erase } from '../../../../../registry/client/js/index.js'
import { forgetPasskey } from './passkey.js'
import { readPassport, send } from './passport.js'
import { Problem } from './problem.js'
import { Store } from './store.js'
import { deleteAll } from './vaults.js'

/** @import { Session } from './session.js' */

/**
 * Deletes her data at all vaults. That must come first: no vault lets a deactivated passport in.
 * @param {Session} session
 */
export async function deleteData(session) {
  await session.refresh()
  if (session.offline || !session.strandsListed) throw new Problem('error.registry.unavailable')
  if (session.state !== 'active') throw new Problem(`error.${session.state}`)
  session.steps.begin('leave')
  await session.exclusive('leave', () => deleteAll(session))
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
