// Grants at an unreachable vault: reads them from this browser's cache, and ends them once the vault is back.
//
// A strand is one of the holder's data folders. A successor is the grant that replaces another.
import { ends, readGrant, readReceipt } from '../../../../registry/client/js/index.js'
import { gateOf, remember } from './parties.js'
import { belongsTo, endLeftBehind, grantsAt, verifyListedGrant } from './permissions.js'
import { samePlace } from './vaults.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { VerifiedGrant } from './permissions.js' */
/** @import { Session } from './session.js' */

/**
 * A pending task: to end the grants of strands that were moved from a backup while their vault was unreachable.
 * @typedef {object} Ending
 * @property {string} from the old provider
 * @property {string} to the new provider
 * @property {Strand[]} strands as they were at the old vault
 * @property {string[]} waiting the grants whose successors are not deposited yet
 * @property {{ company: string, successor: string, exp: number }[]} uninformed the companies that have not learned of
 *   the move
 * @property {number} until when all those grants have expired, in seconds
 */

/**
 * Returns the cached grants and those of a backup, if their signatures are the holder's. No vault is asked.
 * @param {Session} session
 * @param {import('./copy-read.js').Copy['grants']} [fromBackup] the grants of the backup
 * @param {string[]} [names] limits the cached grants to these
 */
export async function cachedGrants(session, fromBackup = [], names) {
  const knownEnds = session.store.get('ends') ?? {}
  const cached = Object.entries(session.store.get('grants') ?? {})
    .filter(([name]) => !names || names.includes(name))
    .map(([, { text }]) => ({ grant: text, receipts: [] }))
  /** @type {Map<string, VerifiedGrant>} */
  const grants = new Map()
  for (const { grant: text, receipts } of [...cached, ...fromBackup]) {
    const grant = await readGrant(text).catch(() => undefined)
    if (!grant) continue

    const parsed = await Promise.all(receipts.map((receipt) => readReceipt(receipt).catch(() => undefined)))
    const receipt = parsed.findLast((candidate) => candidate && ends(candidate.content.event))?.text
    const status = receipt || knownEnds[grant.name] ? 'revoked' : 'live'
    const held = { name: grant.name, grant: text, status, receipt }
    const verified = await verifyListedGrant(session, grant.content.aud, held, knownEnds)
    if (verified) grants.set(grant.name, verified)
  }
  return [...grants.values()]
}

/**
 * The stored endings whose grants may still be live.
 * @param {Session} session
 * @returns {Ending[]}
 */
export const pendingEndings = (session) =>
  (session.store.get('endings') ?? []).filter((/** @type {Ending} */ ending) => ending.until > session.now())

/** @param {Ending} ending */
const keyOf = ({ from, to, strands }) => [from, to, ...strands.map(({ path }) => path).sort()].join()

/**
 * Stores an ending, replacing that of an earlier attempt. With `done`, it removes the ending instead.
 * @param {Session} session
 * @param {Ending} ending
 */
export function saveEnding(session, ending, done = false) {
  const all = pendingEndings(session).filter((other) => keyOf(other) !== keyOf(ending))
  if (!done) all.push(ending)

  if (all.length > 0) session.store.set('endings', all)
  else session.store.remove('endings')
}

/**
 * Tries to end the old grants, and returns the endings that are left.
 * @param {Session} session
 */
export async function tryEndings(session) {
  await Promise.allSettled(
    pendingEndings(session).map((ending) =>
      // `remember` shares a running attempt between callers, and forgets a failed one.
      remember(session, `ending ${JSON.stringify(ending)}`, Infinity, () => endOldGrants(session, ending)),
    ),
  )
  return pendingEndings(session)
}

/**
 * Ends the grants at the old vault, and removes the ending. It throws if any grant remains.
 * @param {Session} session
 * @param {Ending} ending
 */
async function endOldGrants(session, ending) {
  await gateOf(session, ending.from) // first, since it fails as long as the vault is dead
  await session.refresh()
  // Without the current list of strands, a strand may have moved back, and its grants must stay.
  if (session.offline || !session.strandsListed) throw new Error('the passport may have these places again')

  const movedAway = ending.strands.filter((old) => !session.strands.some(({ strand }) => samePlace(strand, old)))
  const atOldVault = await grantsAt(session, ending.from)
  const grants = atOldVault.filter(
    ({ name, content }) => !ending.waiting.includes(name) && movedAway.some((old) => belongsTo(content, old)),
  )
  const atNewVault = await grantsAt(session, ending.to)
  await endLeftBehind(session, grants, atNewVault)

  if (ending.waiting.length > 0 || grants.some((grant) => !grant.ended)) throw new Error('not all have ended')
  saveEnding(session, ending, true)
}
