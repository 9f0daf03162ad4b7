// Signs again what a restore of the registry has lost.
import { deactivate, recover, transfer, undoable, update } from '../../../../../registry/client/js/index.js'
import { sameRecord } from './loss.js'
import { send } from './passport.js'
import { Problem } from './problem.js'
import { setStrands } from './vaults.js'

/** @import { Loss } from './loss.js' */
/** @import { Session } from './session.js' */

/**
 * The first change that this device can undo, and that she had undone or has not called hers.
 * @param {Session} session
 * @param {Loss} loss
 */
function firstUnwanted(session, { kept, from, resumed }) {
  if (!kept || resumed) return undefined
  const { passport, device, news } = session
  const open = undoable(passport, device.rotation.multikey, (session.now() - passport.recoveryWindowSeconds) * 1000)
  return open.find((change) => (change.seq < from ? kept.undone.includes(change.seq) : news.includes(change)))
}

/**
 * Whether this device can sign the repair. Otherwise she needs her sheet.
 * @param {Session} session
 * @param {Loss} loss
 */
export function canRepair(session, loss) {
  const { record, status, to } = session.passport
  const own = session.device.rotation.multikey
  const mayUpdate = record.rotation.includes(own) && status === 'active' && !to
  return loss.wanted.rotation.includes(own) && (mayUpdate || firstUnwanted(session, loss) !== undefined)
}

/**
 * Signs the lost changes, and waits until the host's resolver has taken them.
 * @param {Session} session
 * @param {string} shown the head of the history that she has looked at
 */
export async function repair(session, shown) {
  const present = session.passport.record.strands.map((s) => s['...'])
  const disclosures = session.strands.filter((d) => !present.includes(d.digest))

  await session.operate(async (passport, when) => {
    const { loss, host, device: { rotation: key } } = session
    if (!loss) return undefined
    if (passport.head !== shown) throw new Problem('error.repair.changed')

    const undo = firstUnwanted(session, loss)
    const restoring = await (undo
      ? recover(key, passport, undo.name, loss.wanted, disclosures, when)
      : update(key, passport, loss.wanted, disclosures, when))
    if (!loss.end) return restoring

    const needsBoth = undo !== undefined || !sameRecord(loss.wanted, passport.record)
    if (needsBoth) await send(host, passport.country, restoring)
    const head = needsBoth ? restoring : passport
    return loss.end === 'deactivate' ? deactivate(key, head, when) : transfer(key, head, loss.kept?.to ?? '', loss.wanted, when)
  }, { repairs: true })

  const listed = disclosures.map((d) => d.strand).filter((strand) => strand.visibility === 'public')
  if (listed.length > 0 && session.state === 'active') await acceptAgain(session, listed)
}

/**
 * Has the vaults accept public strands again, since their statements were lost too. A gate repeats its refusal of the passport
 * for up to 20 seconds.
 * @param {Session} session
 * @param {Parameters<typeof setStrands>[1]} strands
 */
async function acceptAgain(session, strands) {
  for (let pause = 500; ; pause *= 2) {
    try {
      return await setStrands(session, strands, () => {})
    } catch (cause) {
      if (pause > 16_000) throw new Problem('error.repair.unaccepted', {}, { cause })
    }
    await new Promise((resolve) => setTimeout(resolve, pause))
  }
}
