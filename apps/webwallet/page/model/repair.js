// Signs again the changes that a registry has lost when it was restored from a backup. loss.js detects that.
//
// A strand is one of the holder's data folders. Rotation keys may sign changes to the passport.
import { deactivate, recover, transfer, undoable, update } from '../../../../registry/client/js/index.js'
import { lostDestination, sameRecord } from './loss.js'
import { send } from './passport.js'
import { Problem } from './problem.js'
import { arrive, canMoveTo } from './relocation.js'
import { setStrands } from './vaults.js'

/** @import { Redact } from '../../../../registry/client/js/move.js' */
/** @import { Loss } from './loss.js' */
/** @import { Session } from './session.js' */

const firstPauseMs = 500
const maxPauseMs = 16_000

/**
 * The first change that the repair must undo, if this device can: one that was already undone before the loss, or a
 * later one that the holder has not confirmed.
 * @param {Session} session
 * @param {Loss} loss
 */
function firstUnwanted(session, { stored, from, resumed }) {
  // Nothing is undone without a stored passport to compare with, or if the holder has signed since the restore.
  if (!stored || resumed) return undefined
  const { passport, device, news } = session
  const windowStart = session.now() - passport.recoveryWindowSeconds
  const candidates = undoable(passport, device.rotation.multikey, windowStart * 1000)
  // The histories agree before the seq `from`. `news` has the unconfirmed changes from other devices.
  return candidates.find((change) => (change.seq < from ? stored.undone.includes(change.seq) : news.includes(change)))
}

/**
 * The unconfirmed changes that a repair takes back although their signer stays in the passport. If they are a thief's,
 * the repair does not lock him out.
 * @param {Pick<Session, 'news'>} session
 * @param {Loss} loss
 */
export function undoneWithoutLockout({ news }, { stored, resumed, from, wanted }) {
  if (!stored || resumed) return []
  return news.filter(({ seq, signer }) => seq >= from && wanted.rotation.includes(signer))
}

/**
 * Whether this device can sign the repair. Otherwise the holder needs her sheet.
 * @param {Session} session
 * @param {Loss} loss
 */
export function canRepair(session, loss) {
  const { record, status, to, closed, refused } = session.passport
  if (loss.recovered && refused) return false // the host waits for the sheet that the lost change had added

  const deviceKey = session.device.rotation.multikey
  const mayUpdate = record.rotation.includes(deviceKey) && status === 'active' && (!to || closed)
  return loss.wanted.rotation.includes(deviceKey) && (mayUpdate || firstUnwanted(session, loss) !== undefined)
}

/**
 * Signs the lost changes, and waits until the host's resolver has taken them.
 * @param {Session} session
 * @param {string} reviewedHead the head of the history that the holder has looked at
 * @param {Redact} redact
 */
export async function repair(session, reviewedHead, redact) {
  // The new country has lost the passport's arrival, which must come before the later changes.
  const { closed, country, to } = session.passport
  if (closed && to) {
    await arrive(session, { from: country, to }, redact)
    await session.refresh()
  }

  // The strands that the registry's record lacks are sent with the repair.
  const digestsAtRegistry = session.passport.record.strands.map((entry) => entry['...'])
  const disclosures = session.strands.filter((disclosure) => !digestsAtRegistry.includes(disclosure.digest))

  /** @type {Parameters<Session['operate']>[0]} */
  async function sign(passport, when) {
    const { loss, host } = session
    const key = session.device.rotation
    if (!loss) return undefined
    if (passport.head !== reviewedHead) throw new Problem('error.repair.changed')

    const undo = firstUnwanted(session, loss)
    const restoreOperation = undo
      ? await recover(key, passport, undo.name, loss.wanted, disclosures, when)
      : await update(key, passport, loss.wanted, disclosures, when)
    if (!loss.end) return restoreOperation

    // A deactivation or transfer was lost too. It follows the restored record, if that differs from the registry's.
    const needsBoth = undo !== undefined || !sameRecord(loss.wanted, passport.record)
    if (needsBoth) await send(host, passport.country, restoreOperation)
    const head = needsBoth ? restoreOperation : passport
    if (loss.end === 'deactivate') return deactivate(key, head, when)

    const destination = lostDestination(passport, loss.stored) ?? ''
    if (!(await canMoveTo(host, passport, destination))) throw new Problem('error.repair.destination')
    return transfer(key, head, destination, loss.wanted, when)
  }

  await session.operate(sign, { repairs: true })

  const publicStrands = disclosures
    .map((disclosure) => disclosure.strand)
    .filter((strand) => strand.visibility === 'public')
  if (publicStrands.length > 0 && session.state === 'active') await acceptAgain(session, publicStrands)
}

/**
 * Asks the vaults to accept public strands again, since their acceptances were lost too. It retries, because a gate
 * caches its refusal of the passport for up to 20 seconds.
 * @param {Session} session
 * @param {Parameters<typeof setStrands>[1]} strands
 */
async function acceptAgain(session, strands) {
  for (let pause = firstPauseMs; ; pause *= 2) {
    try {
      return await setStrands(session, strands, () => {})
    } catch (cause) {
      if (pause > maxPauseMs) throw new Problem('error.repair.unaccepted', {}, { cause })
    }
    await new Promise((resolve) => setTimeout(resolve, pause))
  }
}
