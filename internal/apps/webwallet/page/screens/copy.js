// Her copy on other screens: its download, and the grants that a move from it has not been able to end.
import { makeCopy } from '../model/copy.js'
import { tryEndings } from '../model/endings.js'
import { Problem } from '../model/problem.js'
import { h } from '../ui/dom.js'
import { download, notice } from '../ui/parts.js'
import { t } from '../ui/text.js'
import { listOf } from '../ui/words.js'
import { namesOf, someOf } from './move-parts.js'

/** @import { Session } from '../model/session.js' */

/**
 * Has the browser save a copy. Its error says what the copy lacks.
 * @param {Session} session
 * @param {import('../../../../../registry/client/js/index.js').Strand[]} strands
 * @param {string} name of the file
 * @param {import('../ui/actions.js').Say} say
 */
export async function saveCopy(session, strands, name, say) {
  const { content, missing, omitted, unreadable, silent } =
    await makeCopy(session, strands, (at, of) => say(t('file.progress', { at, of })))
  const gaps = [
    missing.length > 0 && t('copy.missing', { names: someOf(missing) }),
    silent.length > 0 && t('copy.silent', { vaults: listOf(silent) }),
    omitted > 0 && t('folder.omitted', { count: omitted }),
    unreadable > 0 && t('unreadable.copy', { count: unreadable }),
  ].filter(Boolean)
  // Some browsers save over a file of the same name. Her older copy may have what this one lacks.
  const made = new Date(session.now() * 1000).toISOString().slice(0, 19).replaceAll(':', '')
  download(`${gaps.length > 0 ? t('copy.partial', { name }) : name} ${made}Z.zip`, content)
  if (gaps.length > 0) throw new Problem('error.copy.gaps', { gaps: gaps.join(' ') })
}

/** @param {Session} session @param {import('../model/endings.js').Ending} ending */
export async function endingNotice(session, ending) {
  const names = await namesOf(session, ending)
  const uninformed = ending.uninformed.filter(({ exp }) => exp > session.now())
  return notice('warning', h('p', null, t('moveCopy.unended', names)),
    uninformed.length > 0 && [
      h('p', null, t('moveCopy.uninformed', names)),
      h('ul', null, uninformed.map(({ company, successor }) => h('li', null, company, h('p', { class: 'code' }, successor)))),
      h('p', null, names.to),
      h('p', { class: 'code' }, ending.to),
    ])
}

/** Tries again to end the old grants, and tells of the companies that still cannot learn of a move. @param {Session} session */
export const endingNotices = async (session) =>
  Promise.all((await tryEndings(session)).filter(({ uninformed }) => uninformed.some(({ exp }) => exp > session.now()))
    .map((ending) => endingNotice(session, ending)))
