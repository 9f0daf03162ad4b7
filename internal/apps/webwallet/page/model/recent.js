// What a device can tell of a passport's recent changes: what they did, whose they are, and which to undo.
import { isActive } from '../../../../../registry/client/js/index.js'
import { effects, isSerious, ownKeys, ownSheets } from './history.js'
import { party } from './parties.js'
import { Store } from './store.js'

/** @import { Change, Disclosure, Key } from '../../../../../registry/client/js/index.js' */
/** @import { Host } from './host.js' */
/** @import { Passport } from './passport.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} Evidence
 * @property {Disclosure[]} known her strands, past ones too
 * @property {Map<string, string>} vaults the names of their providers, if these are accredited
 * @property {Map<string, number>} own see ownKeys
 * @property {Set<string>} sheets see ownSheets
 * @property {string[]} hers the changes that this browser has sent, or that she has called hers in it. A signature cannot
 *   tell that, because a stolen phone signs with her key
 * @property {number} [seen] the newest change of which this browser does not warn
 */

/**
 * Gathers what is known here, and what the registry shows to a rotation key. It does without the parts that fail.
 * @param {Host} host
 * @param {Passport} passport
 * @param {Key} key
 * @param {Disclosure[]} [more]
 * @returns {Promise<Evidence>}
 */
export async function gatherEvidence(host, { id, country, changes, disclosures }, key, more = []) {
  const options = /** @type {const} */ ({ earlier: true, consistency: 'linearizable', signal: AbortSignal.timeout(12_000) })
  const shown = await host.registry(country).privateStrands(id, country, key, options).catch(() => [])
  const signed = JSON.stringify(changes.map((change) => change.record))
  const known = [...more, ...disclosures, ...shown].filter((d) => signed.includes(`"${d.digest}"`))
  const vaults = new Map()
  await Promise.all([...new Set(known.map((d) => d.strand.provider))].map(async (provider) => {
    const found = await party(/** @type {Session} */ ({ host }), provider).catch(() => undefined)
    if (found && isActive(found, 'provider')) vaults.set(provider, found.record?.name)
  }))
  const store = new Store(id)
  const [own, sheets] = [ownKeys(changes), ownSheets(changes)]
  return { known, vaults, own, sheets, hers: store.get('hers') ?? [], seen: store.get('seen') }
}

/**
 * The first change that looks like a thief's: it is not known to be hers, and an unknown key has signed it, or it takes
 * something from her. A move to an accredited vault takes nothing, and undoing her own would hide her newer files.
 * @param {Change[]} open the changes that can be undone, oldest first
 * @param {Evidence} evidence
 */
export function firstSuspect(open, { known, vaults, own, hers }) {
  /** @param {import('./history.js').Effect} effect */
  const harms = ({ kind, vault }) =>
    /removed|published|replaced/.test(kind) || (kind === 'strand.moved' && !vaults.has(vault ?? ''))
  return open.find((c) => !hers.includes(c.name) && (!own.has(c.signer) || isSerious(c) || effects(c, known).some(harms)))
}

/**
 * Whether a person who has all her devices need not be asked about a change. It is known to be hers, or one of her devices
 * has changed only folders, and this browser would not warn of it.
 * @param {Change} change
 * @param {Evidence} evidence
 */
export const isFamiliar = (change, { own, hers, seen = Infinity }) =>
  hers.includes(change.name) || (own.has(change.signer) && !isSerious(change) && change.seq <= seen)
