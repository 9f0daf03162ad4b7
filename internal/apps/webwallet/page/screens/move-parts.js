// What the screens of a move between vaults and of a move from the holder's copy have in common.
import { nameOf } from '../model/parties.js'
import { form } from '../ui/actions.js'
import { choices, note, notice } from '../ui/parts.js'
import { show } from '../ui/router.js'
import { t } from '../ui/text.js'
import { dotted, ending, fileName, folderName, granteeName, listOf, sharedIn, size } from '../ui/words.js'
import { chosenVault, invitationIn, vaultChoice } from './vault-choice.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Findings, Progress } from '../model/copier.js' */
/** @import { Note } from '../model/move-state.js' */
/** @import { Permit } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Say } from '../ui/actions.js' */

const mostNames = 20

/**
 * Lists the first file names, and says how many more there are.
 * @param {string[]} names
 */
export function someOf(names) {
const items = names.slice(0, mostNames).map(fileName)
if (names.length > mostNames) items.push(t('moveVault.more', { count: names.length - mostNames }))
return listOf(items)
}

/**
 * @param {Session} session
 * @param {{ from: string, to: string }} plan
 */
export const namesOf = async (session, { from, to }) => ({ from: await nameOf(session, from), to: await nameOf(session, to) })

/**
 * A line such as "2 folders · 14 files · 3 MB".
 * @param {number} folders
 * @param {{ files: number, bytes: number }} room
 */
export function amount(folders, { files, bytes }) {
  return dotted(t('moveVault.folders', { count: folders }), t('moveVault.files', { count: files }), size(bytes))
}

/**
 * Turns the steps of a move into progress messages.
 * @param {Say} say
 * @returns {Progress}
 */
export function progressTo(say) {
  return (step, { folder = '', ...more } = {}) =>
  say(t(`moveVault.step.${step}`, { ...more, folder: folderName(String(folder)) }))
}

/**
 * Asks which vault to leave, and then shows the next step.
 * @param {Session} session
 * @param {Strand[]} strands
 * @param {(from: string) => Promise<HTMLElement>} nextStep
 */
export async function sourceForm(session, strands, nextStep) {
const byVault = Map.groupBy(strands, (strand) => strand.provider)
const options = await Promise.all([...byVault].map(async ([provider, folders], i) => ({ value: provider, label: await nameOf(session, provider), checked: i === 0, detail: listOf(folders.map(({ id }) => folderName(id))) })))
/** @param {FormData} data */
const submit = async (data) => show(await nextStep(String(data.get('from'))))
return form(t('continue'), submit, choices({ legend: t('moveVault.from'), name: 'from' }, options))
}

/**
 * Asks to which vault to move, and then shows the next step.
 * @param {Session} session
 * @param {Strand[]} strands
 * @param {string} from the vault to leave
 * @param {(move: Omit<Note, 'keep'>) => Promise<HTMLElement>} nextStep
 */
export async function destinationForm(session, strands, from, nextStep) {
/** @param {FormData} data */
async function submit(data) {
const move = { from, to: chosenVault(data), strands: strands.filter((strand) => strand.provider === from), invitation: invitationIn(data) }
show(await nextStep(move))
}
return form(t('continue'), submit, await vaultChoice(session, t('moveVault.to'), from))
}

/**
 * Warns of the grants that cannot move, and has a check box (field "keep") for each of the others.
 * @param {Session} session
 * @param {{ movable: Permit[], shaped: Permit[], ending: number, unreadable?: number }} grants
 * @param {{ from: string, to: string }} names
 * @param {(grant: Permit) => boolean} ticked
 * @param {string} hint
 */
export function grantChoice(session, { movable, shaped, ending: count, unreadable = 0 }, names, ticked, hint) {
  return [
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
}

/**
 * A warning for each kind of irregularity that was found while copying, with the files concerned.
 * @param {Findings} findings
 */
export function findingsNotices(findings) {
  return Object.entries(findings).map(([kind, names]) =>
    names.size > 0 && notice('warning', t(`moveVault.found.${kind}`, { names: someOf([...names]) })))
}
