// Assesses a passport's recent changes for a recovery: which are the holder's own, and which look like a thief's.
//
// A strand is one of the holder's data folders. Rotation keys may sign changes to the passport.
import { isActive } from '../../../../registry/client/js/index.js'
import { effects, isSerious, strandEffects, trustedKeys, trustedSheets } from './history.js'
import { lookUpParty } from './parties.js'
import { Store } from './store.js'

/** @import { Change, Disclosure, Key } from '../../../../registry/client/js/index.js' */
/** @import { Host } from './host.js' */
/** @import { Passport } from './passport.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} Evidence
 * @property {Disclosure[]} known the holder's strands, past ones too
 * @property {Map<string, string>} vaults the names of their providers, if these are accredited
 * @property {Map<string, number>} own the trusted rotation keys, see trustedKeys
 * @property {Set<string>} sheets the trusted recovery sheets, see trustedSheets
 * @property {string[]} confirmed the changes that were sent or confirmed in this browser. A signature is not enough,
 *   because a stolen phone signs with the same key
 * @property {Set<string>} [unsure] the trusted keys that a finder of the sheet may have added, see recentDevices
 */

/**
 * Collects what this browser knows, and what the registry shows to a rotation key. Failed requests are ignored.
 * @param {Host} host
 * @param {Passport} passport
 * @param {Key} key
 * @param {Disclosure[]} [extra]
 * @returns {Promise<Evidence>}
 */
export async function gatherEvidence(host, { id, country, changes, disclosures }, key, extra = []) {
  const options = /** @type {const} */ ({
    earlier: true,
    consistency: 'linearizable',
    signal: AbortSignal.timeout(12_000),
  })

  const fromRegistry = await host
    .registry(country)
    .privateStrands(id, country, key, options)
    .catch(() => [])

  // A disclosure counts only if its digest is in a signed record.
  const signedRecordsJSON = JSON.stringify(changes.map((change) => change.record))
  const known = [...extra, ...disclosures, ...fromRegistry].filter((disclosure) =>
    signedRecordsJSON.includes(`"${disclosure.digest}"`),
  )

  const providers = new Set(known.map((disclosure) => disclosure.strand.provider))
  const vaults = new Map()
  await Promise.all(
    [...providers].map(async (provider) => {
      const found = await lookUpParty(/** @type {Session} */ ({ host }), provider).catch(() => undefined)
      if (found && isActive(found, 'provider')) vaults.set(provider, found.record?.name)
    }),
  )

  const store = new Store(id)
  return {
    known,
    vaults,
    own: trustedKeys(changes, key.multikey),
    sheets: trustedSheets(changes, key.multikey),
    confirmed: store.get('hers') ?? [],
  }
}

/**
 * The devices that a sheet has added since a time. If somebody else has seen the sheet, they may be that person's.
 * @param {Evidence} evidence
 * @param {number} since in ms
 */
export function recentDevices({ own, sheets }, since) {
  const recent = [...own].filter(([key, addedAt]) => addedAt >= since && !sheets.has(key))
  return new Set(recent.map(([key]) => key))
}

/**
 * @typedef {object} Advice what to say about the changes that a sheet can undo
 * @property {'keep' | 'undo' | 'atLeast' | 'suspect' | 'regain' | 'unsure'} kind only the first two may be preselected
 *   - keep: the holder has confirmed every change
 *   - undo: an unknown key has signed `change`, or it blocks the sheet. The holder has confirmed all before it
 *   - atLeast: `change` should be undone, but only the holder can tell whether that is the right place to start
 *   - suspect: `change` is what a thief would do, but one of the holder's own keys has signed it
 *   - regain: undoing `change` would give a removed device its access back
 *   - unsure: the changes may be the holder's or a thief's
 * @property {Change} [change]
 */

/**
 * Advises the holder. A stolen device signs with the same key as its owner, so a change counts as the holder's only if
 * it is confirmed.
 * @param {Change[]} undoable oldest first
 * @param {Evidence} evidence
 * @param {{ sheet: string, keepsDevices: boolean }} recovery the sheet's key, and whether the other devices stay
 * @returns {Advice}
 */
export function advise(undoable, evidence, { sheet, keepsDevices }) {
  const isConfirmed = (/** @type {Change} */ change) => evidence.confirmed.includes(change.name)
  const change = undoable.find(
    (candidate) => blocksSheet(candidate, sheet) || (!isConfirmed(candidate) && looksLikeTheft(candidate, evidence)),
  )
  if (!change) return { kind: undoable.every(isConfirmed) ? 'keep' : 'unsure' }

  const at = undoable.indexOf(change)
  const undone = undoable.slice(at)
  if (bringsKeyBack(undone, sheet, keepsDevices)) {
    return { kind: blocksSheet(change, sheet) ? 'atLeast' : 'regain', change }
  }
  if (evidence.own.has(change.signer) && !blocksSheet(change, sheet)) return { kind: 'suspect', change }

  const isClear = undoable.slice(0, at).every(isConfirmed) && !undoesProtection(undone, evidence)
  return { kind: isClear ? 'undo' : 'atLeast', change }
}

/**
 * Whether the sheet cannot add a device unless it undoes this change.
 * @param {Change} change
 * @param {string} sheet
 */
const blocksSheet = ({ act, record }, sheet) =>
  ['transfer', 'deactivate'].includes(act) || !record.rotation.includes(sheet)

/**
 * Whether a change is signed by an unknown key, changes keys, or exposes a strand.
 * @param {Change} change
 * @param {Evidence} evidence
 */
function looksLikeTheft(change, { known, vaults, own }) {
  /** @param {import('./history.js').Effect} effect */
  function exposes({ kind, vault = '' }) {
    return kind === 'strand.published' || (kind === 'strand.moved' && !vaults.has(vault))
  }
  return !own.has(change.signer) || isSerious(change) || effects(change, known).some(exposes)
}

/**
 * Whether undoing some changes gives a key its access back.
 * @param {Change[]} undone oldest first, up to the newest change
 * @param {string} sheet
 * @param {boolean} keepsDevices otherwise only the keys above the sheet stay
 */
function bringsKeyBack(undone, sheet, keepsDevices) {
  /** @param {Change['record']} record */
  const keysOf = ({ rotation, keys }) => [...rotation, ...keys.map(({ key }) => key)]
  const { base } = undone[0]
  const present = keysOf(undone[undone.length - 1].record)
  const staying = keepsDevices ? keysOf(base) : base.rotation.slice(0, base.rotation.indexOf(sheet))
  return staying.some((key) => key !== sheet && !present.includes(key))
}

/**
 * Whether undoing some changes publishes a strand again, or reverses what the holder has done to one.
 * @param {Change[]} undone oldest first, up to the newest change
 * @param {Evidence} evidence
 */
function undoesProtection(undone, { known, confirmed }) {
  const reversal = strandEffects(undone[undone.length - 1].record, undone[0].base, known)
  if (reversal.some(({ kind }) => kind === 'strand.published')) return true
  return undone.some(
    ({ name, base, record }) => confirmed.includes(name) && strandEffects(base, record, known).length > 0,
  )
}
