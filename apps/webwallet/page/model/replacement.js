// Replaces a recovery sheet that somebody may have seen. The old sheet signs one operation, after which only the new
// sheet and one new device can change the passport.
import { newRecoveryKey, undoable, update } from '../../../../registry/client/js/index.js'
import { lacksHeadOf } from './loss.js'
import { forgetRemovedPasskeys } from './own-passkeys.js'
import { awaitsRepair, commit, finalAt, readPassport, resend, send } from './passport.js'
import { Problem } from './problem.js'
import { baseFor, requireReviewed, signListing } from './recovery.js'
import { readSheet } from './sheet-input.js'
import { Store } from './store.js'

/** @import { Change, Key } from '../../../../registry/client/js/index.js' */
/** @import { Host } from './host.js' */
/** @import { Device } from './passkey.js' */
/** @import { Passport } from './passport.js' */

/**
 * @typedef {object} NewSheet
 * @property {string} id the passport
 * @property {string[]} words
 * @property {Key} key
 * @property {boolean} [typed] the holder has it from an earlier attempt, or from a replacement that a restore has lost
 *
 * @typedef {object} Review what the holder has decided about the recent changes
 * @property {string} seen the head of the history that the holder has reviewed
 * @property {Change} [undo] the first change to undo
 */

/**
 * Checks that the old sheet can be replaced, before a new one is shown. It first settles an operation that got no
 * answer, which may be an earlier replacement. `lost` is set if a restore of the registry has lost changes.
 * @param {Host} host
 * @param {string} id
 * @param {Key} oldKey
 * @param {Review} review
 */
export async function checkReplaceable(host, id, oldKey, review) {
  await navigator.locks.request(`${id}/operation`, () => resend(host, id))
  const passport = await readPassport(host, id)
  requireReviewed(host, passport, oldKey, review)
  baseFor(passport, oldKey, review.undo)

  const lost = lacksHeadOf(passport, new Store(id).get('passport')) || (await awaitsRepair(host, id))
  return { passport, lost }
}

/**
 * Reads a new sheet that the holder has already. It refuses one that the passport has ever had.
 * @param {Host} host
 * @param {Passport} passport
 * @param {string | Uint8Array} source
 * @returns {Promise<NewSheet>}
 */
export async function readNewSheet(host, passport, source) {
  const wordList = await host.words()
  const { id, words } = readSheet(source, wordList)
  if (id !== passport.id) throw new Problem('error.replace.otherPassport')

  // The words encode the key's seed, and a checksum in their last eight bits.
  const bits = words.map((word) => wordList.indexOf(word).toString(2).padStart(11, '0')).join('')
  const seed = Uint8Array.from({ length: 32 }, (_, i) => parseInt(bits.slice(8 * i, 8 * i + 8), 2))
  const { key, words: expected } = await newRecoveryKey(wordList, seed)

  const wasListed = passport.changes.some((change) => change.record.rotation.includes(key.multikey))
  if (wasListed) throw new Problem('error.replace.earlier')
  if (expected.join() !== words.join()) throw new Problem('error.replace.mistyped')
  return { id, words, key, typed: true }
}

/**
 * Signs the replacement. It is safe to repeat. Returns the time in ms until which a stronger key can undo it, or
 * undefined if it is final.
 * @param {Host} host
 * @param {Key} oldKey
 * @param {NewSheet} sheet
 * @param {Device} device
 * @param {Review} review
 */
export async function replaceSheet(host, oldKey, sheet, device, review) {
  const newKey = sheet.key.multikey
  const updated = await commit(host, sheet.id, async (passport, when) => {
    // Gates that saw a lost replacement reject the passport until the new sheet has signed too.
    /** @param {Parameters<typeof update>[1]} head */
    const signAgain = (head, record = passport.record) => update(sheet.key, head, record, [], when)

    const { rotation } = passport.record
    if (rotation[0] === newKey && rotation.includes(device.rotation.multikey)) {
      const isNewest = passport.changes[passport.seq].signer === oldKey.multikey
      return sheet.typed && isNewest ? signAgain(passport) : undefined
    }

    const { operation, record } = await signListing(host, passport, oldKey, device, { ...review, sheet: newKey }, when)
    if (!sheet.typed) return operation
    await send(host, passport.country, operation)
    return signAgain(operation, record)
  })
  if (updated.record.rotation[0] !== newKey) throw new Problem('error.registry.conflict')

  const replacement = /** @type {Change} */ (updated.changes.find((change) => change.record.rotation[0] === newKey))
  new Store(sheet.id).set('seen', replacement.seq) // the holder has just gone through the history
  await forgetRemovedPasskeys(updated)
  return undoableUntil(host, updated, replacement)
}

/**
 * Whether the passport has a new sheet now. A replacement can fail after its first operation.
 * @param {Host} host
 * @param {NewSheet} sheet
 */
export async function isInForce(host, sheet) {
  const { record } = await readPassport(host, sheet.id)
  return record.rotation[0] === sheet.key.multikey
}

/**
 * The time in ms until which some key can undo a change, by undoing it or an earlier one. It is undefined if none can.
 * @param {Host} host
 * @param {Passport} passport
 * @param {Change} change
 */
function undoableUntil(host, passport, change) {
  const windowStart = (host.registry(passport.country).now() - passport.recoveryWindowSeconds) * 1000
  const last = passport.changes
    .slice(1, change.seq + 1)
    .findLast((earlier) => undoable(passport, earlier.base.rotation[0], windowStart).includes(earlier))
  return last && finalAt(passport, last)
}
