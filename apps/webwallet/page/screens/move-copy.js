// Moves folders away from a vault that does not answer, using a copy that the holder downloaded earlier. The steps:
// choose the file, the source vault and the destination, confirm, and see the result.
// In the model, a folder is a "strand", and a vault is a "provider".
import { readCopy } from '../model/copy-read.js'
import { grantsIn, moveFromCopy, strandsIn } from '../model/move-copy.js'
import { findUnfinishedMoves } from '../model/move-state.js'
import { nameOf } from '../model/parties.js'
import { roomFor } from '../model/place.js'
import { Problem } from '../model/problem.js'
import { strandOf } from '../model/vaults.js'
import { actions, form, link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { card, choices, field, notice, page, points } from '../ui/parts.js'
import { show } from '../ui/router.js'
import { durationText, t } from '../ui/text.js'
import { folderName, listOf } from '../ui/words.js'
import { sheetRequiredPage } from './add-sheet.js'
import { unrevokedNotice } from './copy.js'
import {
  destinationForm,
  findingsNotices,
  grantChoice,
  moveProgress,
  shortFileList,
  sizeSummary,
  sourceForm,
  vaultNames,
} from './move-parts.js'

/** @import { Copy } from '../model/copy-read.js' */
/** @import { MovePlan } from '../model/move-state.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @typedef {Omit<MovePlan, 'keep'>} Move which folders move, from and to which vault */

const pageHead = () => ({ title: t('moveCopy.title'), back: '#/move-vault' })

/**
 * With the parameter resume, it finishes a move whose old vault stopped answering after the passport was switched.
 * @param {Context} context
 */
export default async function moveCopyScreen({ session, params: [resume], signal }) {
  const sheetPage = sheetRequiredPage({ session }, 'move')
  if (sheetPage) return sheetPage

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  async function submit(data, showProgress) {
    const file = data.get('copy')
    if (!(file instanceof File) || !file.name) throw new Problem('error.copy.none')
    const copy = await readCopy(file, session.id, (at, of) => showProgress(t('moveCopy.checking', { at, of })))

    const move = resume ? await interruptedMove(session) : undefined
    if (move) show(await confirmStep(session, copy, move, signal))
    else show(await sourceStep(session, copy, signal))
  }

  const input = h('input', { type: 'file', name: 'copy', accept: '.zip,application/zip' })
  return page(
    { ...pageHead(), lead: t('moveCopy.lead') },
    form(t('continue'), submit, field({ label: t('moveCopy.file') }, input)),
  )
}

/**
 * The move that stopped after the passport was switched to the new vault, if there is one.
 * @param {Session} session
 */
async function interruptedMove(session) {
  const { moves } = await findUnfinishedMoves(session)
  // An inferred move is only guessed from the passport's history, and may have ended long ago.
  const move = moves.find(({ stage, inferred }) => stage === 'after' && !inferred)
  if (!move) return undefined

  // The passport already has each folder's new place (vault and path), but a Move lists the old ones.
  const strands = move.traces.map(({ strand, other: oldPlace }) => ({ ...strand, ...oldPlace }))
  return { from: move.from, to: move.to, strands }
}

/**
 * Asks which vault to leave, unless the copy has folders of only one.
 * @param {Session} session
 * @param {Copy} copy
 * @param {AbortSignal} signal
 */
async function sourceStep(session, copy, signal) {
  await session.refresh()
  const strands = strandsIn(session, copy)
  if (strands.length === 0) throw new Problem('error.copy.empty')

  /** @param {string} from */
  async function destinationStep(from) {
    const lead = t('moveVault.lead', { vault: await nameOf(session, from) })
    const choice = await destinationForm(session, strands, from, (move) => confirmStep(session, copy, move, signal))
    return page({ ...pageHead(), lead }, choice)
  }

  if (strands.every(({ provider }) => provider === strands[0].provider)) return destinationStep(strands[0].provider)
  return page(pageHead(), await sourceForm(session, strands, destinationStep))
}

/**
 * Says what the move will do, and asks which grants to keep and which removed folders to restore.
 * @param {Session} session
 * @param {Copy} copy
 * @param {Move} move
 * @param {AbortSignal} signal
 */
async function confirmStep(session, copy, move, signal) {
  const names = await vaultNames(session, move)
  const grants = await grantsIn(session, copy, move.strands)
  const copiedFolders = copy.strands.filter(({ id }) => move.strands.some((strand) => strand.id === id))
  const listings = await Promise.all(copiedFolders.map(({ source }) => source.list()))
  const removedFolders = move.strands.filter(({ id }) => !strandOf(session, id))

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  async function submit(data, showProgress) {
    // A folder that is no longer in the passport moves only if its box in the field "back" is checked.
    const strands = move.strands.filter(
      (strand) => !removedFolders.includes(strand) || data.getAll('back').includes(strand.id),
    )
    if (strands.length === 0) throw new Problem('error.copy.unticked')

    const grantsToKeep = grants.movable.filter(({ name }) => data.getAll('keep').includes(name))
    const signer = grantsToKeep.length > 0 ? await session.grantSigner() : undefined
    const plan = { ...move, strands, grants: grantsToKeep }
    const result = await moveFromCopy(session, copy, plan, { signer, progress: moveProgress(showProgress) })
    if (!signal.aborted) show(await resultStep(session, names, result))
  }

  const restoreOptions = removedFolders.map(({ id }) => ({ value: id, label: folderName(id) }))

  return page(
    { title: t('moveVault.confirm', names), lead: sizeSummary(copiedFolders.length, roomFor(listings.flat())) },
    card(
      points([
        ['clock', ageText(session, copy)],
        ['folder', t('moveVault.copies', names)],
        ['vault', t('moveCopy.stays', names)],
      ]),
    ),
    gapWarnings(session, copiedFolders, move.from, names),
    form(
      { text: t('moveVault.go'), beside: [link(t('cancel'), '#/data')] },
      submit,
      removedFolders.length > 0 && choices({ legend: t('moveCopy.back'), name: 'back', several: true }, restoreOptions),
      grantChoice(session, grants, () => false, t('moveCopy.keep.note')),
    ),
  )
}

/**
 * Says how old the copy is. Copies from older wallets carry no time.
 * @param {Session} session
 * @param {Copy} copy
 */
function ageText(session, copy) {
  if (!copy.made) return t('moveCopy.earlier')
  return t('moveCopy.age', { time: copy.made, age: durationText(session.now() * 1000 - copy.made.getTime()) })
}

/**
 * Warns of files and folders that the copy lacks.
 * @param {Session} session
 * @param {Copy['strands']} copiedFolders
 * @param {string} from the old vault
 * @param {{ from: string, to: string }} names
 */
function gapWarnings(session, copiedFolders, from, names) {
  const missing = copiedFolders.flatMap(({ id, missing = [] }) => missing.map((name) => `${id}/${name}`))
  const incomplete = copiedFolders.filter((strand) => strand.incomplete)
  const notCopied = session.strands
    .map(({ strand }) => strand)
    .filter(({ id, provider }) => provider === from && !copiedFolders.some((strand) => strand.id === id))
  /**
   * @param {string} key
   * @param {{ id: string }[]} folders
   */
  const warning = (key, folders) =>
    notice('warning', t(key, { ...names, folders: listOf(folders.map(({ id }) => folderName(id))) }))

  return [
    missing.length > 0 && notice('warning', t('copy.missing', { names: shortFileList(missing) })),
    incomplete.length > 0 && warning('moveCopy.incomplete', incomplete),
    notCopied.length > 0 && warning('moveCopy.lacking', notCopied),
  ]
}

/**
 * @param {Session} session
 * @param {{ from: string, to: string }} names
 * @param {Awaited<ReturnType<typeof moveFromCopy>>} result
 */
async function resultStep(session, names, result) {
  const { dropped: droppedGrantCount, findings, left: unrevoked } = result
  return page(
    { title: t('moveVault.done', names) },
    notice('good', t('moveCopy.done', names)),
    unrevoked && (await unrevokedNotice(session, unrevoked)),
    droppedGrantCount > 0 && notice('warning', t('moveVault.dropped', { count: droppedGrantCount })),
    findingsNotices(findings),
    actions(link(t('request.home'), '#/data', { kind: 'primary' })),
  )
}
