// For a passport without a recovery sheet (the printed recovery key): the warnings, and the steps that add one.
import { newRecoveryKey } from '../../../../../registry/client/js/index.js'
import { addSheet } from '../model/handover.js'
import { Store } from '../model/store.js'
import { actions, button } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { card, notice, page, points } from '../ui/parts.js'
import { go, redraw, show } from '../ui/router.js'
import { t } from '../ui/text.js'
import { keepSheet } from './sheet.js'

/** @import { Host } from '../model/host.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Say } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/**
 * The sheet that is being added. It outlasts a change of screen or language, so that what the holder has written down
 * stays valid. It contains the recovery key, so it is never stored.
 * @type {{ id: string, words: string[], multikey: string, replacesEarlier: boolean } | undefined}
 */
let shown

/**
 * The pages that show and check a new sheet.
 * @param {Host} host
 * @param {string} id the passport
 * @param {(multikey: string, say: Say) => Promise<unknown>} add puts the sheet's key into the passport
 * @param {() => unknown} done
 * @param {string} [lead]
 */
export async function newSheet(host, id, add, done, lead) {
  const store = new Store(id)
  if (shown?.id !== id) {
    const { key, words } = await newRecoveryKey(await host.words())
    shown = { id, words, multikey: key.multikey, replacesEarlier: Boolean(store.get('sheetShown')) }
    store.set('sheetShown', true)
  }
  const sheet = shown
/** @param {Say} say */
async function onVerified(say) {
    await add(sheet.multikey, say)
    shown = undefined
    store.remove('sheetShown')

    const title = t('addSheet.done')
    // Only now is it certain that the earlier sheet has not got into the passport.
if (sheet.replacesEarlier) {
await confirm({ title, body: t('addSheet.done.earlier'), yes: t('understood'), no: false })
} else {
toast(title)
}
    await done()
}
return keepSheet(host, sheet, onVerified, { lead })
}

/**
 * A page that asks for a recovery sheet, or undefined if there is one. Once the sheet is added, the current route is
 * redrawn.
 * @param {{ session: Session }} context
 * @param {'visit' | 'import' | 'move'} reason
 * @param {() => unknown} [later] what "Not now" does
 */
export function needSheet({ session }, reason, later = () => go('#/data')) {
  if (session.hasSheet) return undefined
  /**
   * @param {string} multikey
   * @param {Say} say
   */
const add = async (multikey, say) => {
await session.askPasskey() // a sheet controls the passport for good, so an unlocked wallet is not enough
    say(t('addSheet.adding'))
    await addSheet(session, multikey)
  }
const start = async () => show(await newSheet(session.host, session.id, add, redraw))

  if (session.sheetTaken) session.store.remove('sheetShown') // the holder must not be told to destroy that sheet
  const unused = session.store.get('sheetShown') && shown?.id !== session.id && !session.store.get('outbox')
  return page({ title: t('addSheet.title'), lead: t(`addSheet.lead.${reason}`) },
session.sheetTaken && takenNotice(),
    unused && notice('warning', t('addSheet.unused')),
    card(points([['phone', t('addSheet.lose')], ['warning', t('addSheet.theft')], ['check', t('addSheet.stays')]])),
    actions(
button(t('addSheet.go'), start, { kind: 'primary' }),
      button(t('addSheet.later'), later, { kind: 'quiet' })))
}

/**
 * Asks for a sheet once in each browser, and not during the visit in which the passport was created.
 * @param {Session} session
 */
export function askForSheet(session) {
  if (session.isNew || session.offline || session.sheetTaken || session.store.get('sheetAsked')) return undefined
  return needSheet({ session }, 'visit', () => {
    session.store.set('sheetAsked', true)
    return redraw()
  })
}

/** Warns that someone has taken the sheet's key out of the passport. */
const takenNotice = () => notice('danger', t('addSheet.taken'), ' ', h('a', { href: '#/recover' }, t('recover.title')))

/** @param {Session} session */
export function noSheetNotice(session) {
if (session.sheetTaken) return takenNotice()
if (session.hasSheet) return undefined
return notice('warning', t('addSheet.notice'), ' ', h('a', { href: '#/add-sheet' }, t('addSheet.title')))
}

/** @param {Context} context */
export default async function addSheetScreen(context) {
  const [from] = context.params
  const back = () => go(from.startsWith('#') ? from : '#/safety', { replace: true })
const sheetPage = needSheet(context, 'visit', back)
if (sheetPage) return sheetPage

await back()
return h('div') // never shown: another screen has taken its place
}
