// What the screens of a move between vaults and of a move from the holder's copy have in common.
// In the model, a folder is a "strand", and a vault is a "provider".
import { nameOf } from '../model/parties.js'
import { form } from '../ui/actions.js'
import { termsInBrief } from '../ui/grants.js'
import { choices, note, notice } from '../ui/parts.js'
import { show } from '../ui/router.js'
import { t } from '../ui/text.js'
import { fileName, folderName, granteeName, joinWithDots, listOf, reviewed, sizeText } from '../ui/words.js'
import { chosenVault, invitationIn, vaultChoice } from './vault-choice.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Findings, Progress } from '../model/copier.js' */
/** @import { MovePlan } from '../model/move-state.js' */
/** @import { VerifiedGrant } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */

const maxNames = 20

/**
 * Lists the first file names, and says how many more there are.
 * @param {string[]} names
 */
export function shortFileList(names) {
  const items = names.slice(0, maxNames).map(fileName)
  if (names.length > maxNames) items.push(t('moveVault.more', { count: names.length - maxNames }))
  return listOf(items)
}

/**
 * The display names of the old and the new vault.
 * @param {Session} session
 * @param {{ from: string, to: string }} plan
 */
export const vaultNames = async (session, { from, to }) => ({
  from: await nameOf(session, from),
  to: await nameOf(session, to),
})

/**
 * A line such as "2 folders · 14 files · 3 MB".
 * @param {number} folders
 * @param {{ files: number, bytes: number }} room
 */
export function sizeSummary(folders, { files, bytes }) {
  return joinWithDots(
    t('moveVault.folders', { count: folders }),
    t('moveVault.files', { count: files }),
    sizeText(bytes),
  )
}

/**
 * Turns the steps of a move into progress messages.
 * @param {ShowProgress} showProgress
 * @returns {Progress}
 */
export function moveProgress(showProgress) {
  return (step, { folder = '', ...more } = {}) =>
    showProgress(t(`moveVault.step.${step}`, { ...more, folder: folderName(String(folder)) }))
}

/**
 * Asks which vault to leave, and then shows the next step.
 * @param {Session} session
 * @param {Strand[]} strands
 * @param {(from: string) => Promise<HTMLElement>} nextStep
 */
export async function sourceForm(session, strands, nextStep) {
  const byVault = Map.groupBy(strands, (strand) => strand.provider)
  const options = await Promise.all(
    [...byVault].map(async ([provider, folders], i) => ({
      value: provider,
      label: await nameOf(session, provider),
      checked: i === 0,
      detail: listOf(folders.map(({ id }) => folderName(id))),
    })),
  )

  /** @param {FormData} data */
  const submit = async (data) => show(await nextStep(String(data.get('from'))))
  return form(t('continue'), submit, choices({ legend: t('moveVault.from'), name: 'from' }, options))
}

/**
 * Asks to which vault to move, and then shows the next step.
 * @param {Session} session
 * @param {Strand[]} strands
 * @param {string} from the vault to leave
 * @param {(move: Omit<MovePlan, 'keep'>) => Promise<HTMLElement>} nextStep
 */
export async function destinationForm(session, strands, from, nextStep) {
  /** @param {FormData} data */
  async function submit(data) {
    const move = {
      from,
      to: chosenVault(data),
      strands: strands.filter((strand) => strand.provider === from),
      invitation: invitationIn(data),
    }
    show(await nextStep(move))
  }

  return form(t('continue'), submit, await vaultChoice(session, t('moveVault.to'), from))
}

/**
 * Warns of the grants that cannot move, and has a check box (field "keep") for each of the others.
 * @param {Session} session
 * @param {{ movable: VerifiedGrant[], ending: number, unreadable?: number }} grants
 * @param {(grant: VerifiedGrant) => boolean} isChecked
 * @param {string} hint
 */
export function grantChoice(session, { movable, ending: endingCount, unreadable = 0 }, isChecked, hint) {
  return [
    endingCount > 0 && notice('warning', t('moveVault.ending', { count: endingCount })),
    unreadable > 0 && notice('warning', t('unreadable.move', { count: unreadable })),
    movable.length > 0 && [
      choices(
        { legend: t('moveVault.keep'), name: 'keep', several: true },
        movable.map((grant) => ({
          value: grant.name,
          label: granteeName(grant),
          checked: isChecked(grant),
          detail: reviewed(grant, termsInBrief(session, grant)),
        })),
      ),
      note(hint),
    ],
  ]
}

/**
 * A warning for each kind of irregularity that was found while copying, with the files concerned.
 * @param {Findings} findings
 */
export function findingsNotices(findings) {
  return Object.entries(findings).map(
    ([kind, names]) =>
      names.size > 0 && notice('warning', t(`moveVault.found.${kind}`, { names: shortFileList([...names]) })),
  )
}
