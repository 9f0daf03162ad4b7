// What the screens of a move between vaults and of a move from her copy have in common.
import { nameOf } from '../model/parties.js'
import { choices, note, notice } from '../ui/parts.js'
import { t } from '../ui/text.js'
import { dotted, ending, fileName, folderName, granteeName, listOf, sharedIn, size } from '../ui/words.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Findings, Progress } from '../model/copier.js' */
/** @import { Permit } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */

const mostNames = 20

/** The first names of files in words, and how many follow. @param {string[]} names */
export const someOf = (names) => listOf([...names.slice(0, mostNames).map(fileName),
  ...(names.length > mostNames ? [t('moveVault.more', { count: names.length - mostNames })] : [])])

/** @param {Session} session @param {{ from: string, to: string }} plan */
export const namesOf = async (session, { from, to }) => ({ from: await nameOf(session, from), to: await nameOf(session, to) })

/** @param {number} folders @param {{ files: number, bytes: number }} room */
export const amount = (folders, { files, bytes }) =>
  dotted(t('moveVault.folders', { count: folders }), t('moveVault.files', { count: files }), size(bytes))

/** @param {(text: string) => void} say @returns {Progress} */
export const progressTo = (say) => (step, { folder = '', ...more } = {}) =>
  say(t(`moveVault.step.${step}`, { ...more, folder: folderName(String(folder)) }))

/** The choice among the vaults of some strands. Its name is from. @param {Session} session @param {Strand[]} strands */
export const fromChoice = async (session, strands) =>
  choices({ legend: t('moveVault.from'), name: 'from' },
    await Promise.all([...Map.groupBy(strands, (strand) => strand.provider)].map(async ([value, own], i) =>
      ({ value, label: await nameOf(session, value), checked: i === 0, detail: listOf(own.map(({ id }) => folderName(id))) }))))

/**
 * The grants that cannot go on, and the choice among the others. Its name is keep.
 * @param {Session} session
 * @param {{ movable: Permit[], shaped: Permit[], ending: number, unreadable?: number }} grants
 * @param {{ from: string, to: string }} names
 * @param {(grant: Permit) => boolean} ticked
 * @param {string} hint
 */
export const grantChoice = (session, { movable, shaped, ending: count, unreadable = 0 }, names, ticked, hint) => [
  count > 0 && notice('warning', t('moveVault.ending', { count })),
  unreadable > 0 && notice('warning', t('unreadable.move', { count: unreadable })),
  shaped.length > 0 &&
    notice('warning', t('moveVault.shaped', { ...names, companies: listOf([...new Set(shaped.map(granteeName))]) })),
  movable.length > 0 && [
    choices({ legend: t('moveVault.keep'), name: 'keep', several: true }, movable.map((grant) => ({
      value: grant.name, label: granteeName(grant), checked: ticked(grant),
      detail: dotted(sharedIn(session, grant), ending(grant)),
    }))),
    note(hint),
  ],
]

/** @param {Findings} findings */
export const findingsNotices = (findings) =>
  Object.entries(findings).map(([kind, names]) =>
    names.size > 0 && notice('warning', t(`moveVault.found.${kind}`, { names: someOf([...names]) })))
