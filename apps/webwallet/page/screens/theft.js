// The question that comes before every undo which would leave other devices in the passport, and the way to lock a
// thief out.
import { Problem } from '../model/problem.js'
import { choices } from '../ui/parts.js'
import { t } from '../ui/text.js'

/** @import { Change } from '../../../../registry/client/js/index.js' */
/** @import { Session } from '../model/session.js' */

/**
 * Asks whether a thief has made some changes. Nothing is preselected, because a stolen device signs as its owner does.
 * @param {string} legend
 * @param {string} thiefDetail what follows if it was a thief
 */
export const authorChoice = (legend, thiefDetail) =>
  choices({ legend, name: 'author' }, [
    { value: 'thief', label: t('undo.by.thief'), detail: thiefDetail },
    { value: 'holder', label: t('undo.by.holder'), detail: t('undo.by.holder.detail') },
  ])

/**
 * The answer to authorChoice. It throws if there is none.
 * @param {FormData} data
 */
export function wasThief(data) {
  if (!data.has('author')) throw new Problem('error.undo.choose')
  return data.get('author') === 'thief'
}

/**
 * Whether the holder has a sheet to recover with. One that was only just removed ("taken") still works.
 * @param {Session} session
 */
export const hadSheet = (session) => session.hasSheet || session.sheetTaken

/**
 * The route on which the holder locks out whoever has signed some changes.
 * @param {Session} session
 * @param {Change[]} changes
 */
export function remedyFor(session, changes) {
  // A recovery cannot lock out somebody who has signed with the sheet.
  const [sheet] = session.passport.record.rotation
  if (session.hasSheet && changes.some(({ signer }) => signer === sheet)) return '#/replace-sheet'
  return hadSheet(session) || session.state === 'removed' ? '#/recover' : '#/add-sheet'
}
