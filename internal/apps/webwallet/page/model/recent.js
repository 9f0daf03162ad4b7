// Assesses a passport's recent changes for a recovery: which are the holder's own, and which look like a thief's.
//
// A strand is one of the holder's data folders. Rotation keys may sign changes to the passport.
import { isActive } from '../../../../../registry/client/js/index.js'
import { effects, isSerious, trustedKeys, trustedSheets } from './history.js'
import { lookUpParty } from './parties.js'
import { Store } from './store.js'

/** @import { Change, Disclosure, Key } from '../../../../../registry/client/js/index.js' */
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
 * @property {number} [seen] the newest change of which this browser does not warn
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
    seen: store.get('seen'),
  }
}

/**
 * The first change that looks like a thief's: it is not confirmed, and it is harmful or signed by an unknown key. A
 * move to an accredited vault is harmless, and undoing the holder's own move would hide newer files.
 * @param {Change[]} undoable the changes that can be undone, oldest first
 * @param {Evidence} evidence
 */
export function firstSuspect(undoable, { known, vaults, own, confirmed }) {
  /** @param {import('./history.js').Effect} effect */
  function isHarmful({ kind, vault }) {
    if (kind === 'strand.moved') return !vaults.has(vault ?? '')
    return /removed|published|replaced/.test(kind)
  }
  return undoable.find((change) => {
    if (confirmed.includes(change.name)) return false
    return !own.has(change.signer) || isSerious(change) || effects(change, known).some(isHarmful)
  })
}

/**
 * Whether a change needs no review, provided that no device was lost. Either it is confirmed, or a trusted device has
 * changed only strands and this browser would not warn of it.
 * @param {Change} change
 * @param {Evidence} evidence
 */
export function isFamiliar(change, { own, confirmed, seen = Infinity }) {
  if (confirmed.includes(change.name)) return true
  return own.has(change.signer) && !isSerious(change) && change.seq <= seen
}
