// Creates a passport from within another screen. A passkey alone suffices if it is backed up; otherwise a recovery
// sheet is made first.
import { beginPassport, clearPendingPassport, dropPasskey, handOver } from '../model/handover.js'
import { Problem } from '../model/problem.js'
import { main, show } from '../ui/router.js'
import { t } from '../ui/text.js'
import { newSheetPage } from './add-sheet.js'
import { confirmKeysInBrowser, openSession, passkeyName } from './sign-in.js'

/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/**
 * Creates a passport and opens a session. Call it right after a tap, and again after a failure or a reload, to resume.
 * A call after it has succeeded creates another passport. The returned device can sign a grant without a second prompt.
 * @param {Pick<Context, 'host' | 'signal'>} context
 * @param {string} country
 * @param {ShowProgress} showProgress
 */
export async function newPassport({ host, signal }, country, showProgress) {
  showProgress(t('begin.creating'))
  // The passport starts under a throw-away key, and is then handed over to the passkey. `handedOver` means that an
  // earlier attempt has done that already.
  const { pending, device, handedOver } = await beginPassport(host, country, passkeyName)
  if (handedOver || device.backedUp) {
    await handOver(host, pending, device)
  } else {
    const accepted = device.inBrowser ? await confirmKeysInBrowser() : true
    if (!accepted) {
      await dropPasskey(pending)
      throw new Problem('error.begin.stopped')
    }

    await showSheetPages({ host, signal }, pending.id, (sheet) => handOver(host, pending, device, sheet))
  }

  const session = await openSession(host, device)
  session.isNew = true
  await clearPendingPassport()
  return { session, device }
}

/**
 * Shows the sheet's pages in the place of the present screen, and then puts that back.
 * @param {Pick<Context, 'host' | 'signal'>} context
 * @param {string} id the passport
 * @param {(multikey: string) => Promise<void>} addKey
 * @returns {Promise<void>}
 */
async function showSheetPages({ host, signal }, id, addKey) {
  const previousScreen = /** @type {HTMLElement} */ (main.firstElementChild)
  await new Promise((resolve, reject) => {
    const onAbort = () => reject(new Problem('error.begin.stopped'))
    signal.addEventListener('abort', onAbort)

    /**
     * @param {string} multikey
     * @param {ShowProgress} showProgress
     */
    const addWithProgress = (multikey, showProgress) => {
      showProgress(t('addSheet.adding'))
      return addKey(multikey)
    }

    newSheetPage(host, id, addWithProgress, () => resolve(undefined), t('addSheet.now')).then(
      (screen) => (signal.aborted ? onAbort() : show(screen)),
      reject,
    )
  })

  show(previousScreen)
}
