// The changes of a passport, in words.
import { effects, strandEffects } from '../model/history.js'
import { isHandover } from '../model/passport.js'
import { gatherEvidence } from '../model/recent.js'
import { badge } from '../ui/parts.js'
import { countryName, date, dateTime, t } from '../ui/text.js'
import { folderName, listOf } from '../ui/words.js'

/** @import { Change } from '../../../../../registry/client/js/index.js' */
/** @import { Evidence } from '../model/recent.js' */

/** @param {import('../model/session.js').Session} session */
export const evidenceOf = ({ host, passport, device, known }) => gatherEvidence(host, passport, device.rotation, known)

/** @type {(effect: import('../model/history.js').Effect, evidence: Evidence) => Record<string, unknown>} */
function parameters({ count, names = [], vault, from }, { vaults }) {
  const nameOf = (provider = '') => vaults.get(provider) ?? t('change.unknownVault')
  return { count, names: listOf(names.map((name) => folderName(name))), vault: nameOf(vault), from: nameOf(from) }
}

/** @type {(change: Change, evidence: Evidence) => string[]} */
export const effectsInWords = (change, evidence) =>
  effects(change, evidence.known)
    .map((e) => t(`change.${e.kind}`, { ...parameters(e, evidence), country: change.to && countryName(change.to) }))

/** @type {(change: Change, evidence: Evidence) => string} */
export const whatChanged = (change, evidence) => effectsInWords(change, evidence).join(' · ')

/**
 * When it was made, and with which key. A passkey may be on several devices, so its key does not tell the device.
 * @param {Change} change
 * @param {Evidence} evidence
 * @param {string} [passkey] the rotation key of this device
 */
export function whenAndBy(change, { own, sheets }, passkey) {
  const { time, signer, act } = change
  const listed = own.get(signer)
  if (act === 'create' || isHandover(change)) return dateTime(time)
  const by = signer === passkey ? 'passkey' : !listed ? 'unknown' : sheets.has(signer) ? 'sheet' : 'device'
  return t(`change.by.${by}`, { time: dateTime(time), added: listed && date(listed) })
}

/** @type {(change: Change, evidence: Evidence) => HTMLElement | false} */
export const whose = ({ name, signer }, { hers, own }) =>
  hers.includes(name) ? badge(t('change.hers'), 'good') : !own.has(signer) && badge(t('change.foreign'), 'danger')

/**
 * What becomes of her passport and her folders when changes are undone.
 * @param {Change[]} undone oldest first, up to the newest change
 * @param {Evidence} evidence
 */
export function costs(undone, evidence) {
  const [first, last] = [undone[0], undone[undone.length - 1]]
  const hers = undone.filter((change) => evidence.hers.includes(change.name)).length
  return [
    hers > 0 && t('undo.hers', { count: hers }),
    ['transfer', 'deactivate'].includes(last.act) && t(`undo.${last.act}`),
    ...strandEffects(first.base, last.record, evidence.known).map((e) => t(`undo.${e.kind}`, parameters(e, evidence))),
  ].filter(Boolean)
}
