// The changes of a passport, in words.
import { effects } from '../model/history.js'
import { countryName, dateTime, t } from '../ui/text.js'
import { folderName } from '../ui/words.js'

/** @import { Change, Disclosure } from '../../../../../registry/client/js/index.js' */

/** @type {(change: Change, known: Disclosure[]) => string} */
export const whatChanged = (change, known) =>
  effects(change, known)
    .map(({ key, count, name = '' }) => t(key, { count, name: folderName(name), country: change.to && countryName(change.to) }))
    .join(' · ')

/**
 * When it was made, and with which key. A passkey may be on several devices, so its key does not tell the device.
 * @param {Change} change
 * @param {string} [own] the rotation key of this device
 */
export function whenAndBy({ time, signer, base }, own) {
  const by = signer === own ? 'change.by.passkey' : signer === base.rotation[0] ? 'change.by.sheet' : 'change.by.device'
  return t(by, { time: dateTime(time) })
}
