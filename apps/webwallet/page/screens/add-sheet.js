// For a passport without a recovery sheet (the printed recovery key): the warnings, and the steps that add one.
import { newRecoveryKey } from '../../../../registry/client/js/index.js'
import { addSheet } from '../model/handover.js'
import { Store } from '../model/store.js'
import { actions, button } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { card, notice, page, points } from '../ui/parts.js'
import { navigate, redraw, show } from '../ui/router.js'
import { t } from '../ui/text.js'
import { recoverySheetPage } from './sheet.js'

/** @import { Host } from '../model/host.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/**
 * The sheet that is being added. It outlasts a change of screen or language, so that what the holder has written down
 * stays valid. It contains the recovery key, so it is never stored.
 * @type {{ id: string, words: string[], multikey: string, replacesEarlier: boolean } | undefined}
 */
let pendingSheet

/**
 * The pages that show and check a new sheet.
 * @param {Host} host
 * @param {string} id the passport
 * @param {(multikey: string, showProgress: ShowProgress) => Promise<unknown>} addKey puts the sheet's key into the
 *   passport
 * @param {() => unknown} onDone
 * @param {string} [lead]
 */
export async function newSheetPage(host, id, addKey, onDone, lead) {
  const store = new Store(id)
  if (pendingSheet?.id !== id) {
    const { key, words } = await newRecoveryKey(await host.words())
    pendingSheet = { id, words, multikey: key.multikey, replacesEarlier: Boolean(store.get('sheetShown')) }
    store.set('sheetShown', true)
  }

  const sheet = pendingSheet

  /** @param {ShowProgress} showProgress */
  async function onVerified(showProgress) {
    await addKey(sheet.multikey, showProgress)
    pendingSheet = undefined
    store.remove('sheetShown')

    const title = t('addSheet.done')
    // Only now is it certain that the earlier sheet has not got into the passport.
    if (sheet.replacesEarlier) {
      await confirm({ title, body: t('addSheet.done.earlier'), yes: t('understood'), no: false })
    } else {
      toast(title)
    }

    await onDone()
  }

  const warning = sheet.replacesEarlier ? t('addSheet.another') : undefined
  return recoverySheetPage(host, sheet, onVerified, { lead, warning })
}

/**
 * A page that asks for a recovery sheet, or undefined if there is one. Once the sheet is added, the current route is
 * redrawn.
 * @param {{ session: Session }} context
 * @param {'visit' | 'import' | 'move'} reason
 * @param {() => unknown} [onLater] what "Not now" does
 */
export function sheetRequiredPage({ session }, reason, onLater = () => navigate('#/data')) {
  if (session.hasSheet) return undefined

  /**
   * @param {string} multikey
   * @param {ShowProgress} showProgress
   */
  const addKey = async (multikey, showProgress) => {
    await session.askPasskey() // a sheet controls the passport for good, so an unlocked wallet is not enough
    showProgress(t('addSheet.adding'))
    await addSheet(session, multikey)
  }

  const start = async () => show(await newSheetPage(session.host, session.id, addKey, redraw))

  // `sheetTaken`: the sheet's key was removed from the passport so recently that the sheet can still undo that.
  if (session.sheetTaken) session.store.remove('sheetShown') // the holder must not be told to destroy that sheet
  // An earlier sheet was shown but never added. With a change still waiting in the outbox, that is not certain yet.
  const hasUnusedSheet =
    session.store.get('sheetShown') && pendingSheet?.id !== session.id && !session.store.get('outbox')

  return page(
    { title: t('addSheet.title'), lead: t(`addSheet.lead.${reason}`) },
    session.sheetTaken && takenNotice(),
    hasUnusedSheet && notice('warning', t('addSheet.unused')),
    card(
      points([
        ['phone', t('addSheet.lose')],
        ['warning', t('addSheet.theft')],
        ['check', t('addSheet.stays')],
      ]),
    ),
    actions(
      button(t('addSheet.go'), start, { kind: 'primary' }),
      button(t('addSheet.later'), onLater, { kind: 'quiet' }),
    ),
  )
}

/**
 * Asks for a sheet once in each browser, and not during the visit in which the passport was created.
 * @param {Session} session
 */
export function sheetReminderPage(session) {
  if (session.isNew || session.offline || session.sheetTaken || session.store.get('sheetAsked')) return undefined
  return sheetRequiredPage({ session }, 'visit', () => {
    session.store.set('sheetAsked', true)
    return redraw()
  })
}

/** Warns that someone has taken the sheet's key out of the passport. */
const takenNotice = () => notice('danger', t('addSheet.taken'), ' ', h('a', { href: '#/recover' }, t('recover.title')))

/**
 * The warning for a passport without a sheet, or undefined if it has one.
 * @param {Session} session
 */
export function noSheetNotice(session) {
  if (session.sheetTaken) return takenNotice()
  if (session.hasSheet) return undefined
  return notice('warning', t('addSheet.notice'), ' ', h('a', { href: '#/add-sheet' }, t('addSheet.title')))
}

/** @param {Context} context */
export default async function addSheetScreen(context) {
  const [returnTo] = context.params
  const back = () => navigate(returnTo.startsWith('#') ? returnTo : '#/safety', { replace: true })
  const sheetPage = sheetRequiredPage(context, 'visit', back)
  if (sheetPage) return sheetPage

  await back()
  return h('div') // never shown: another screen has taken its place
}
