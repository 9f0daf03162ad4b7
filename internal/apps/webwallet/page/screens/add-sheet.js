// A passport without a recovery sheet: what she risks, and the steps that add one.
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

/** @type {{ id: string, words: string[], multikey: string, second: boolean } | undefined} outlasts a change of screen or
 *   language, so that her copy stays right. It has the recovery key, so it is never stored */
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
    shown = { id, words, multikey: key.multikey, second: Boolean(store.get('sheetShown')) }
    store.set('sheetShown', true)
  }
  const sheet = shown
  return keepSheet(host, sheet, async (say) => {
    await add(sheet.multikey, say)
    shown = undefined
    store.remove('sheetShown')
    const title = t('addSheet.done')
    // Only now is it certain that the earlier sheet has not got into the passport.
    if (sheet.second) await confirm({ title, body: t('addSheet.done.earlier'), yes: t('understood'), no: false })
    else toast(title)
    await done()
  }, { lead })
}

/**
 * The screen that leads to a sheet, or undefined if she has one. It keeps the address, and draws that again when it is done.
 * @param {{ session: Session }} context
 * @param {'visit' | 'import' | 'move'} reason
 * @param {() => unknown} [later] what "Not now" does
 */
export function needSheet({ session }, reason, later = () => go('#/data')) {
  if (session.hasSheet) return undefined
  const add = async (/** @type {string} */ multikey, /** @type {Say} */ say) => {
    await session.askPasskey() // a sheet takes the passport for good, so an open wallet is not enough
    say(t('addSheet.adding'))
    await addSheet(session, multikey)
  }
  if (session.sheetTaken) session.store.remove('sheetShown') // she must not be told to destroy that sheet
  const unused = session.store.get('sheetShown') && shown?.id !== session.id && !session.store.get('outbox')
  return page({ title: t('addSheet.title'), lead: t(`addSheet.lead.${reason}`) },
    takenNotice(session),
    unused && notice('warning', t('addSheet.unused')),
    card(points([['phone', t('addSheet.lose')], ['warning', t('addSheet.theft')], ['check', t('addSheet.stays')]])),
    actions(
      button(t('addSheet.go'), async () => show(await newSheet(session.host, session.id, add, redraw)), { kind: 'primary' }),
      button(t('addSheet.later'), later, { kind: 'quiet' })))
}

/**
 * As needSheet, but only once in each browser, and not in the visit in which she got the passport.
 * @param {Session} session
 */
export function askForSheet(session) {
  if (session.isNew || session.offline || session.sheetTaken || session.store.get('sheetAsked')) return undefined
  return needSheet({ session }, 'visit', () => {
    session.store.set('sheetAsked', true)
    return redraw()
  })
}

/** @param {Session} session */
const takenNotice = (session) =>
  session.sheetTaken && notice('danger', t('addSheet.taken'), ' ', h('a', { href: '#/recover' }, t('recover.title')))

/** @param {Session} session */
export const noSheetNotice = (session) => takenNotice(session) ||
  (!session.hasSheet && notice('warning', t('addSheet.notice'), ' ', h('a', { href: '#/add-sheet' }, t('addSheet.title'))))

/** @param {import('../ui/router.js').Context} context */
export default async function addSheetScreen(context) {
  const [from] = context.params
  const back = () => go(from.startsWith('#') ? from : '#/safety', { replace: true })
  return needSheet(context, 'visit', back) ?? back().then(() => h('div'))
}
