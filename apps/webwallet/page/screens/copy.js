// Downloads a backup copy of the holder's folders. Also warns of old grants that a move from such a copy could not
// revoke.
import { makeCopy } from '../model/copy.js'
import { tryEndings } from '../model/endings.js'
import { Problem } from '../model/problem.js'
import { h } from '../ui/dom.js'
import { download, notice, paragraph } from '../ui/parts.js'
import { t } from '../ui/text.js'
import { listOf } from '../ui/words.js'
import { shortFileList, vaultNames } from './move-parts.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Ending } from '../model/endings.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */

/**
 * Has the browser save a ZIP file of the folders. If it is incomplete, it is still saved, and an error says what it
 * lacks.
 * @param {Session} session
 * @param {Strand[]} strands
 * @param {string} name of the file
 * @param {ShowProgress} showProgress
 */
export async function saveCopy(session, strands, name, showProgress) {
  const copy = await makeCopy(session, strands, (at, of) => showProgress(t('file.progress', { at, of })))
  const { content, missing, omitted, unreadable, silent: unreachable } = copy

  // `omitted` counts files that the vaults cannot pass on, and `unreadable` counts grants that were left out.
  const gaps = []
  if (missing.length > 0) gaps.push(t('copy.missing', { names: shortFileList(missing) }))
  if (unreachable.length > 0) gaps.push(t('copy.silent', { vaults: listOf(unreachable) }))
  if (omitted > 0) gaps.push(t('folder.omitted', { count: omitted }))
  if (unreadable > 0) gaps.push(t('unreadable.copy', { count: unreadable }))

  // Some browsers save over a file of the same name. The holder's older copy may have what this one lacks.
  const timestamp = new Date(session.now() * 1000).toISOString().slice(0, 19).replaceAll(':', '')
  const baseName = gaps.length > 0 ? t('copy.partial', { name }) : name
  download(`${baseName} ${timestamp}Z.zip`, content)
  if (gaps.length > 0) throw new Problem('error.copy.gaps', { gaps: gaps.join(' ') })
}

/**
 * Warns that the grants at the old vault are not revoked, and lists the companies that have not learned of the move.
 * @param {Session} session
 * @param {Ending} ending
 */
export async function unrevokedNotice(session, ending) {
  const names = await vaultNames(session, ending)
  const uninformed = ending.uninformed.filter(({ exp }) => exp > session.now())
  // Each company is listed with its successor: the grant that replaces its old one at the new vault.
  const companies = uninformed.map(({ company, successor }) =>
    h('li', null, company, h('p', { class: 'code' }, successor)),
  )

  return notice(
    'warning',
    paragraph(t('moveCopy.unended', names)),
    uninformed.length > 0 && [
      paragraph(t('moveCopy.uninformed', names)),
      h('ul', null, companies),
      paragraph(names.to),
      h('p', { class: 'code' }, ending.to),
    ],
  )
}

/**
 * Retries the revocations at old vaults, and warns of those that still leave a company uninformed.
 * @param {Session} session
 */
export async function unrevokedNotices(session) {
  const endings = await tryEndings(session)
  const relevant = endings.filter(({ uninformed }) => uninformed.some(({ exp }) => exp > session.now()))
  return Promise.all(relevant.map((ending) => unrevokedNotice(session, ending)))
}
