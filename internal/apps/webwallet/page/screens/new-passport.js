// Creates a passport from within another screen. A passkey alone suffices if it is backed up; otherwise a recovery
// sheet is made first.
import { beginPassport, dropPasskey, endBegun, handOver } from '../model/handover.js'
import { Problem } from '../model/problem.js'
import { main, show } from '../ui/router.js'
import { t } from '../ui/text.js'
import { newSheet } from './add-sheet.js'
import { acceptsKeysInBrowser, openSession, passkeyName } from './sign-in.js'

/** @import { Say } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/**
 * Creates a passport and opens a session. Call it right after a tap, and again after a failure or a reload, to resume.
 * A call after it has succeeded creates another passport. The returned device can sign a grant without a second prompt.
 * @param {Pick<Context, 'host' | 'signal'>} context
 * @param {string} country
 * @param {Say} say
 */
export async function newPassport({ host, signal }, country, say) {
  say(t('begin.creating'))
  const { begun, device, given } = await beginPassport(host, country, passkeyName)
  if (given || device.backedUp) {
    await handOver(host, begun, device)
} else {
const accepted = device.inBrowser ? await acceptsKeysInBrowser() : true
if (!accepted) {
    await dropPasskey(begun)
    throw new Problem('error.begin.stopped')
}
    await sheetAtOnce({ host, signal }, begun.id, (sheet) => handOver(host, begun, device, sheet))
  }
  const session = await openSession(host, device)
  session.isNew = true
  await endBegun()
  return { session, device }
}

/**
 * Shows the sheet's pages in the place of the present screen, and then puts that back.
 * @param {Pick<Context, 'host' | 'signal'>} context
 * @param {string} id the passport
 * @param {(multikey: string) => Promise<void>} add
 * @returns {Promise<void>}
 */
async function sheetAtOnce({ host, signal }, id, add) {
  const before = /** @type {HTMLElement} */ (main.firstElementChild)
  await new Promise((resolve, reject) => {
    const left = () => reject(new Problem('error.begin.stopped'))
    signal.addEventListener('abort', left)
    /**
     * @param {string} multikey
     * @param {Say} say
     */
const adding = (multikey, say) => {
      say(t('addSheet.adding'))
      return add(multikey)
    }
    newSheet(host, id, adding, () => resolve(undefined), t('addSheet.now'))
      .then((screen) => (signal.aborted ? left() : show(screen)), reject)
  })
  show(before)
}
