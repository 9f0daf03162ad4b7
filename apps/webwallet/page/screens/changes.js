// Describes the entries of a passport's change log. Evidence is what the wallet knows about their keys, folders and
// vaults.
import { effects, strandEffects } from '../model/history.js'
import { isHandover } from '../model/passport.js'
import { gatherEvidence } from '../model/recent.js'
import { h } from '../ui/dom.js'
import { badge } from '../ui/parts.js'
import { countryName, date, dateTime, t } from '../ui/text.js'
import { folderName, listOf } from '../ui/words.js'

/** @import { Change } from '../../../../registry/client/js/index.js' */
/** @import { Effect } from '../model/history.js' */
/** @import { Evidence } from '../model/recent.js' */
/** @import { Session } from '../model/session.js' */

/** @param {Session} session */
export const evidenceOf = ({ host, passport, device, known }) => gatherEvidence(host, passport, device.rotation, known)

/**
 * The values for the placeholders in the text of an effect.
 * @param {Effect} effect
 * @param {Evidence} evidence
 * @returns {Record<string, unknown>}
 */
function textParameters({ count, names = [], vault, from }, { vaults }) {
  const nameOf = (provider = '') => vaults.get(provider) ?? t('change.unknownVault')
  return { count, names: listOf(names.map((name) => folderName(name))), vault: nameOf(vault), from: nameOf(from) }
}

/**
 * One sentence for each thing that a change did.
 * @param {Change} change
 * @param {Evidence} evidence
 * @returns {string[]}
 */
export function effectTexts(change, evidence) {
  return effects(change, evidence.known).map((effect) =>
    t(`change.${effect.kind}`, { ...textParameters(effect, evidence), country: change.to && countryName(change.to) }),
  )
}

/**
 * @param {Change} change
 * @param {Evidence} evidence
 * @returns {string}
 */
export const changeSummary = (change, evidence) => effectTexts(change, evidence).join(' · ')

/**
 * When a change was made, and with which key. A passkey may be on several devices, so its key does not identify the
 * device.
 * @param {Change} change
 * @param {Evidence} evidence
 * @param {string} [passkey] the rotation key of this device
 */
export function timeAndSigner(change, { own: ownKeys, sheets: sheetKeys, unsure, confirmed }, passkey) {
  const { time, signer, act } = change
  if (act === 'create' || isHandover(change)) return dateTime(time)

  const addedAt = ownKeys.get(signer)
  const times = { time: dateTime(time), added: addedAt ? date(addedAt) : undefined }
  if (signer === passkey) return t('change.by.passkey', times)
  if (!addedAt) return t('change.by.unknown', times)
  if (unsure?.has(signer) && !confirmed.includes(change.name)) return t('change.by.recent', times)
  return t(sheetKeys.has(signer) ? 'change.by.sheet' : 'change.by.device', times)
}

/**
 * Marks a change that is known to be the holder's, or that an unknown key has signed.
 * @param {Change} change
 * @param {Evidence} evidence
 */
export function authorBadge(change, evidence) {
  if (evidence.confirmed.includes(change.name)) return badge(t('change.hers'), 'good')
  if (!evidence.own.has(change.signer)) return badge(t('change.foreign'), 'danger')
  return undefined
}

/**
 * What becomes of the holder's passport and her folders when changes are undone.
 * @param {Change[]} undone oldest first, up to the newest change
 * @param {Evidence} evidence
 */
export function undoConsequences(undone, evidence) {
  const first = undone[0]
  const last = undone[undone.length - 1]
  const ownCount = undone.filter((change) => evidence.confirmed.includes(change.name)).length

  const lines = []
  if (ownCount > 0) lines.push(t('undo.hers', { count: ownCount }))
  if (['transfer', 'deactivate'].includes(last.act)) lines.push(t(`undo.${last.act}`))
  if (last.act === 'deactivate') lines.push(t('undo.deactivate.grants'))
  // Compare the folders before the first change (`base`) with those after the last (`record`).
  for (const effect of strandEffects(first.base, last.record, evidence.known)) {
    lines.push(t(`undo.${effect.kind}`, textParameters(effect, evidence)))
  }
  return lines
}

/**
 * A list of changes, each with its time and signer.
 * @param {Change[]} changes
 * @param {Evidence} evidence
 * @param {string} passkey the rotation key of this device
 */
export function changeList(changes, evidence, passkey) {
  const items = changes.map((change) =>
    h(
      'li',
      null,
      h('strong', null, changeSummary(change, evidence)),
      h('br'),
      timeAndSigner(change, evidence, passkey),
    ),
  )
  return h('ul', null, items)
}
