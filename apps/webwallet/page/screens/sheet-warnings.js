// Warnings that the recovery sheet is not the passport's only strongest key, or not the sheet that the holder expects.
import { keysAboveSheet } from '../model/history.js'
import { forgetUnfinishedSheet, hasUnfinishedSheet } from '../model/unfinished-sheet.js'
import { actions, button } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { notice, paragraph } from '../ui/parts.js'
import { redraw } from '../ui/router.js'
import { durationText, t } from '../ui/text.js'

/** @import { Passport } from '../model/passport.js' */
/** @import { Session } from '../model/session.js' */

const replaceLink = () => h('a', { href: '#/replace-sheet' }, t('replace-sheet.title'))

/**
 * Warns of keys that outrank the sheet. A recovery keeps them, because they may be the holder's own.
 * @param {Passport} passport
 * @param {string[]} keys
 */
export function strongerKeyNotice(passport, keys) {
  if (keys.length === 0) return undefined
  return notice(
    'danger',
    paragraph(t('stronger.warning')),
    keys.map((key) => h('p', { class: 'code' }, key)),
    paragraph(
      t('stronger.advice', { window: durationText(passport.recoveryWindowSeconds * 1000) }),
      ' ',
      replaceLink(),
    ),
  )
}

/**
 * Warns if the passport has a sheet that had been replaced, before a restore of the registry lost that.
 * @param {Session} session
 */
export function revivedSheetNotice({ passport, store }) {
  if (!passport.record.rotation.includes(store.get('revivedSheet'))) return undefined
  return notice('danger', t('replace.revived'), ' ', replaceLink())
}

/** @param {Session} session */
function unfinishedNotice(session) {
  if (!hasUnfinishedSheet(session.passport)) return undefined

  const dismiss = () => {
    forgetUnfinishedSheet(session.id)
    return redraw()
  }

  return notice(
    'warning',
    paragraph(t('replace.unfinished'), ' ', replaceLink()),
    actions(button(t('replace.giveUp'), dismiss)),
  )
}

/**
 * All warnings about the sheet that apply.
 * @param {Session} session
 */
export function sheetWarnings(session) {
  const { passport } = session
  const notices = [
    strongerKeyNotice(passport, keysAboveSheet(passport)),
    revivedSheetNotice(session),
    unfinishedNotice(session),
  ]
  return notices.filter(Boolean)
}
