// What her vaults keep of deleted files and places, also at the vaults that she has left.
import { arrivals, atEachVault, gateOf, nameOf } from './parties.js'
import { Place, refusedAs } from './place.js'
import { Problem } from './problem.js'
import { filesOf, keepsNoDeleted, lastSigned, placesBefore, revokeGrantsOf, samePlace, setStrands, strandOf } from './vaults.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Deleted } from '../../../../../registry/client/js/session.js' */
/** @import { Session } from './session.js' */

/** @typedef {Partial<Deleted> & { provider: string, vault: string, place: string, path: string }} Gone no id if only taken out */

/** The places that a strand has moved from. @param {Session} session @param {Strand} strand */
const placesLeft = async (session, strand) => [
  ...placesBefore(session, strand).earlier,
  ...(await arrivals(session, strand.provider)).filter(({ path }) => path === strand.path).map(({ from }) => from),
]

/**
 * What she can bring back, newest first: deleted files and places, and places that she has taken out of the passport. final
 * names her vaults that keep no deleted files. Silent vaults are as in atEachVault.
 * @param {Session} session
 */
export async function listGone(session) {
  const strands = session.strands.map((d) => d.strand)
  const left = (await Promise.all(strands.map((strand) => placesLeft(session, strand)))).flat()
  /** @type {string[]} */
  const final = []
  const { results, unreached, former } = await atEachVault(session, async (provider) => {
    const gate = await gateOf(session, provider)
    const [deleted, places, vault] = await Promise.all([gate.deleted(), gate.places(), nameOf(session, provider)])
    if (keepsNoDeleted(gate) && strands.some((strand) => strand.provider === provider)) final.push(vault)
    const inForce = (/** @type {string} */ path) => strands.some((strand) => samePlace(strand, { provider, path }))
    const wasLeft = (/** @type {string} */ path) => left.some((end) => samePlace(end, { provider, path }))
    const out = places.filter((p) => p.disclosure && !inForce(p.path) && !strandOf(session, p.id))
    return [
      ...deleted.filter((d) => inForce(d.path) || (d.name ? wasLeft(d.path) : !strandOf(session, d.place))),
      ...out.map(({ id, path }) => ({ place: id, path })),
    ].reverse().map((gone) => /** @type {Gone} */ ({ ...gone, provider, vault }))
  })
  const time = (/** @type {Gone} */ gone) => Date.parse(gone.deleted ?? '') || Number.MAX_SAFE_INTEGER
  return { gone: results.flat().sort((a, b) => time(b) - time(a)), unreached, former, final }
}

/**
 * Brings a file back, or a place with its strand. No grant comes back with it.
 * @param {Session} session
 * @param {Gone} gone
 */
export async function bringBack(session, gone) {
  const present = strandOf(session, gone.place)
  if (gone.name && present && !samePlace(present, gone)) return fetchLeft(session, present, /** @type {Gone & Deleted} */ (gone))
  const gate = await gateOf(session, gone.provider)
  if (gone.id) await undelete(session, gone, gone.id)
  if (gone.name) return
  const strand = await lastSigned(session, gone, (await gate.places()).find((place) => place.path === gone.path)?.disclosure)
  if (!strand) throw new Problem('error.folder.unknown')
  await revokeGrantsOf(session, strand)
  await setStrands(session, [strand], (old) => {
    if (old && !samePlace(old, strand)) throw new Problem('error.folder.taken')
  })
}

/** It can be repeated after a lost answer. @param {Session} session @param {Gone} gone @param {string} id */
async function undelete(session, gone, id) {
  if (gone.name) session.store.set('undeleting', gone)
  await (await gateOf(session, gone.provider)).undelete(id).catch(async (error) => {
    if (!refusedAs(error, 'not-found') || !(await isBack(session, gone))) throw error
  })
  session.store.remove('undeleting')
}

/** Whether the vault has a deleted place or version in force. @param {Session} session @param {Gone} gone */
async function isBack(session, { provider, path, name, size, sha256 }) {
  if (!name) return (await (await gateOf(session, provider)).places()).some((place) => place.path === path)
  const { files } = await (await filesOf(session, { provider, path })).list(name)
  return files.some((file) => file.name === name && file.size === size && (!sha256 || file.sha256 === sha256))
}

/**
 * The file that came back although she got an error. Under its name, the list now has the version that it has replaced, so she
 * must be told before she tries again.
 * @param {Session} session @param {Gone[]} listed @returns {Promise<Gone | undefined>}
 */
export async function cameBack(session, listed) {
  const noted = session.store.get('undeleting')
  const versions = listed.filter((gone) => noted && samePlace(gone, noted) && gone.name === noted.name)
  const inForce = session.strands.some(({ strand }) => noted && samePlace(strand, noted))
  if (!inForce || versions.length === 0 || versions.some(({ id }) => id === noted.id)) return undefined
  return (await isBack(session, noted)) ? noted : undefined
}

/** Copies a deleted version from a place that the strand has left.
 * @param {Session} session @param {Strand} strand @param {Gone & Deleted} gone */
async function fetchLeft(session, strand, gone) {
  const { provider, path, name = '' } = gone
  const [here, old] = await Promise.all([Place.open(session, strand), Place.open(session, { ...strand, provider, path })])
  /** @param {{ content: Blob, modified?: Date }} version */
  const store = ({ content, modified }) =>
    here.store(name, content, { modified, isNew: !here.gate.gate.has('deleted') }).catch((error) => {
      throw refusedAs(error, 'precondition') ? new Problem('error.deleted.present', { name, vault: here.vault }) : error
    })
  if (old.keepsMoves) return store(await old.files.getDeleted(gone))
  // An earlier gate serves only the present files of a place that exists.
  if (!(await old.reopen())) throw new Problem('unfinished.move-vault')
  try {
    await old.gate.undelete(gone.id)
    await old.files.get(name).then(store).catch(async (error) => {
      await old.files.delete(name) // it becomes a deleted version again
      throw error
    })
  } finally {
    await old.remove()
  }
}

/**
 * The deleted versions that were in force in a strand at a time. newer names the present files that had none. It goes by the
 * gate's own times, since a thief can give a file any other. With moved, the strand may have moved since: a copy counts as
 * stored at its move, so each file without a version of that time gets its oldest.
 * @param {Session} session
 * @param {Strand} strand
 * @param {number} at in ms
 */
export async function versionsAt(session, strand, at) {
  const { files } = await (await Place.open(session, strand)).files.list()
  const { gone, unreached } = await listGone(session)
  const silent = unreached.find(({ provider }) => provider === strand.provider)
  if (silent) throw silent.error
  const deleted = gone.filter((d) => d.name && d.place === strand.id).reverse()
  const storedAt = (/** @type {Gone} */ d) => Date.parse(d.stored ?? '') || 0 // an earlier gate does not say
  const live = new Map(files.map((file) => [file.name, Date.parse(file.stored ?? file.modified ?? '') || 0]))
  const inUse = [...live.values()].some((stored) => stored <= at) ||
    deleted.some((d) => samePlace(d, strand) && d.stored && storedAt(d) <= at)
  const moved = !inUse && (await placesLeft(session, strand)).length > 0
  const versions = Map.groupBy(deleted.filter((d) => Date.parse(d.deleted ?? '') > at), (d) => String(d.name))
  const [chosen, newer] = /** @type {[Gone[], string[]]} */ ([[], []])
  for (const name of [...new Set([...live.keys(), ...versions.keys()])].sort()) {
    const stored = live.get(name) ?? Infinity
    const all = (versions.get(name) ?? []).sort((a, b) => storedAt(a) - storedAt(b))
    const last = all.findLast((d) => storedAt(d) <= at)
    const then = last && all.find((d) => storedAt(d) === storedAt(last))
    if (then && (stored > at || storedAt(then) > stored)) chosen.push(then)
    else if (stored <= at) continue
    else if (moved && all.length > 0 && storedAt(all[0]) < stored) chosen.push(all[0])
    else if (!moved && live.has(name)) newer.push(name)
  }
  return { chosen, newer, moved }
}
