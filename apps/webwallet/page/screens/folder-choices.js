// The part of the consent form in which the holder chooses the folders (strands) to share.
// A request asks either for whole folders, or only for records of some types ("shapes"), such as purchases.
import { coveredStrands, ensureEmptyStrand } from '../model/answer.js'
import { earlierExclusions } from '../model/company-login.js'
import { nameOf } from '../model/parties.js'
import { Problem } from '../model/problem.js'
import { ensureStrands } from '../model/records.js'
import { shareableRecords } from '../model/shared-records.js'
import { explain } from '../ui/errors.js'
import { choices, notice, stack } from '../ui/parts.js'
import { t } from '../ui/text.js'
import { folderName, joinWithDots, kindName, listOf } from '../ui/words.js'
import { folderFor } from './consent.js'
import { shapeChoices, wholeFolderChoices } from './record-choices.js'
import { chosenVault, invitationIn, vaultChoice } from './vault-choice.js'

/** @import { GrantRequest, Strand } from '../../../../registry/client/js/index.js' */
/** @import { Decision } from '../model/decision.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Child } from '../ui/dom.js' */

/**
 * @typedef {object} Selection
 * @property {string} provider the vault of the chosen folders
 * @property {string[]} paths those of the folders that exist already
 * @property {() => Promise<Strand[]>} makeStrands creates the missing folders, and returns all
 */

/**
 * @typedef {object} FolderChoices
 * @property {Child} element goes into the form
 * @property {HTMLElement} [collapsed] the list of folders, if it needs no attention and so is not part of element
 * @property {HTMLElement[]} [unavailable] the reasons, if no folder can be shared
 * @property {(data: FormData) => Promise<Selection>} chosen validates the choice and returns it
 */

/**
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {Decision} decision
 * @param {AbortSignal} signal
 * @returns {Promise<FolderChoices>}
 */
export async function folderChoices(session, request, decision, signal) {
  const { permission } = request
  const isFreshSignIn = request.signIn && Object.keys(decision.chosen.folders).length === 0
  const [shareable, withheld] = await Promise.all([
    permission.shapes ? shareableRecords(session, request) : undefined,
    isFreshSignIn ? earlierExclusions(session, request) : undefined,
  ])
  if (withheld) {
    // What the holder withheld from this company last time stays withheld by default.
    const since = shareable && withheld.since > decision.chosen.since ? withheld.since : decision.chosen.since
    decision.change({ since, folders: Object.fromEntries(withheld.folders.map((id) => [id, false])) })
  }

  const strands = shareable?.strands ?? coveredStrands(session, request)
  const shapesWithoutFolder = shareable?.shapesWithoutStrand ?? []
  const warnings = [...new Set(shareable?.errors.map(explain))].map((text) => notice('warning', text))
  const hasFolders = strands.length > 0
  const recordChoices = shareable
    ? shapeChoices(session, decision, shareable.files, signal)
    : wholeFolderChoices(session, permission, hasFolders, signal)

  selectDefaults(decision, strands, Boolean(shareable))
  const folders = stack(
    hasFolders ? await folderCheckboxes(session, decision, strands) : await newFolderChoice(session, decision),
  )
  folders.addEventListener('change', ({ target }) => {
    const { name, value, checked } = /** @type {HTMLInputElement} */ (target)
    if (name === 'folder') decision.change({ folders: { ...decision.chosen.folders, [value]: checked } })
    if (name === 'vault') decision.change({ vault: value })
  })
  decision.follow(() => recordChoices.update(selectedStrands(decision, strands), decision.chosen.since))

  // If records are asked for and all their folders are at one vault, the default selection needs no attention.
  const isCollapsed = Boolean(shareable) && hasFolders && allAt(strands, strands[0].provider)
  const isUnavailable = !hasFolders && shapesWithoutFolder.length === 0 && warnings.length > 0

  return {
    element: [
      warnings,
      hasFolders ? [!isCollapsed && folders, recordChoices.element] : [recordChoices.element, folders],
    ],
    collapsed: isCollapsed ? folders : undefined,
    unavailable: isUnavailable ? warnings : undefined,
    async chosen(data) {
      const selected = selectedStrands(decision, strands)
      const provider = hasFolders ? selected[0]?.provider : chosenVault(data)
      if (!provider) throw new Problem('error.request.noFolder')
      if (!allAt(selected, provider)) throw new Problem('error.request.twoVaults')

      const home = { provider, invitation: invitationIn(data) }

      const makeStrands = async () => {
        const created = await ensureStrands(session, shapesWithoutFolder, home)
        selected.push(...created)
        if (!allAt(selected, provider)) throw new Problem('error.folder.changed')
        if (selected.length > 0) return [...new Set(selected)]
        // No folder fits the request, so an empty one is shared.
        return [await ensureEmptyStrand(session, request, folderFor(request), home)]
      }

      return { provider, paths: selected.map(({ path }) => path), makeStrands }
    },
  }
}

/**
 * @param {Strand[]} strands
 * @param {string} provider
 */
const allAt = (strands, provider) => strands.every((strand) => strand.provider === provider)

/**
 * @param {Decision} decision
 * @param {Strand[]} strands
 */
const selectedStrands = (decision, strands) => strands.filter(({ id }) => decision.chosen.folders[id])

/**
 * Sets the check boxes that the holder has not set. A grant is for one vault: by default, the one with the most
 * folders.
 * @param {Decision} decision
 * @param {Strand[]} strands
 * @param {boolean} asksForShapes false if the request asks for whole folders
 */
function selectDefaults(decision, strands, asksForShapes) {
  const candidates = strands.filter(({ id }) => decision.chosen.folders[id] !== false)
  const byVault = Map.groupBy(candidates, ({ provider }) => provider)
  const [largestGroup] = [...byVault.values()].sort((a, b) => b.length - a.length)
  const firstChoice = selectedStrands(decision, strands)[0] ?? largestGroup?.[0]

  const folders = { ...decision.chosen.folders }
  for (const { id, provider } of strands) {
    const byDefault = asksForShapes ? provider === firstChoice?.provider : strands.length === 1
    folders[id] = decision.chosen.folders[id] ?? byDefault
  }
  decision.change({ folders })
}

/**
 * @param {Session} session
 * @param {Decision} decision
 * @param {Strand[]} strands
 */
async function folderCheckboxes(session, decision, strands) {
  const vaultNames = await Promise.all(strands.map((strand) => nameOf(session, strand.provider)))
  const options = strands.map((strand, i) => ({
    value: strand.id,
    label: folderName(strand.id),
    checked: decision.chosen.folders[strand.id],
    detail: joinWithDots(listOf((strand.class ?? []).map(kindName)), vaultNames[i]),
  }))
  return choices({ legend: t('request.folders'), name: 'folder', several: true }, options)
}

/**
 * Asks in which vault to create a folder, when none fits the request.
 * @param {Session} session
 * @param {Decision} decision
 */
async function newFolderChoice(session, decision) {
  return [
    notice('info', t('request.newFolder')),
    await vaultChoice(session, t('request.vault'), undefined, decision.chosen.vault),
  ]
}
