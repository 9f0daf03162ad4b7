// Her strands and their places at vaults. The screens call a strand a folder.
import { disclose, Files, Gate, isOpen, readDisclosure } from '../../../../../registry/client/js/index.js'
import { activeGateOf, gateOf, nameOf } from './parties.js'
import { belongsTo, listedAt, revokeAll } from './permissions.js'
import { Problem } from './problem.js'
import { revokeNaming } from './unreadable.js'

/** @import { Disclosure, Strand } from '../../../../../registry/client/js/index.js' */
/** @import { GateSession } from '../../../../../registry/client/js/session.js' */
/** @import { Session } from './session.js' */

/** @typedef {{ id: string, name: string, country: string, domain?: string, endpoint?: string, suggested?: boolean }} Vault */
/** @typedef {Awaited<ReturnType<typeof readOffer>>} VaultOffer */

/** The accredited vaults of all countries, by name. @param {Pick<Session, 'host'>} session @returns {Promise<Vault[]>} */
export const activeVaults = async ({ host }) => (await host.file('providers.json')).providers ?? []

/** @type {WeakMap<Vault, Promise<VaultOffer>>} */
const offers = new WeakMap()

/** What a vault's gate says that it offers. It is asked once, unless that fails. @param {Vault} vault */
export function offerOf(vault) {
  const offer = offers.get(vault) ?? readOffer(vault)
  offers.set(vault, offer)
  offer.catch(() => offers.delete(vault))
  return offer
}

/** A member of the wrong form counts as not said. @param {Vault} vault */
async function readOffer({ id, endpoint = '' }) {
  const gate = new Gate(id, endpoint, { patience: 15_000 })
  const { dcann_provider: provider, dcann_space: space, dcann_price: price, op_tos_uri: terms, ...said } = await gate.metadata()
  if (provider !== id) throw new Problem('error.gate.unavailable')
  const [, amount, currency, per] = /^(\d{1,7}(?:\.\d\d?)?) ([A-Z]{3})\/(month|year)$/.exec(price) ?? []
  return {
    gate,
    space: Number.isSafeInteger(space) && space > 0 ? Number(space) : undefined,
    price: price === 'free' ? /** @type {const} */ ('free') : amount ? { amount: Number(amount), currency, per } : undefined,
    terms: /^https:\/\//.test(terms) && URL.canParse(terms) ? String(terms) : undefined,
    invitations: said.dcann_invitations === true,
  }
}

/** The strand in force with this id. @param {Session} session @param {string} id */
export const strandOf = (session, id) => session.strands.find((d) => d.strand.id === id)?.strand

/** @param {Session} session @param {Pick<Strand, 'provider' | 'path'>} strand */
export const filesOf = async (session, { provider, path }) => new Files(await gateOf(session, provider), path)

/** @type {(a: Pick<Strand, 'provider' | 'path'>, b: Pick<Strand, 'provider' | 'path'>) => boolean} */
export const samePlace = (a, b) => a.provider === b.provider && a.path === b.path

/** A strand with its members in one order, and without empty lists. @param {Strand} strand @returns {Strand} */
function tidy({ id, provider, path, visibility, class: classes, tags }) {
  const sorted = (/** @type {string[] | undefined} */ list) => (list?.length ? [...new Set(list)].sort() : undefined)
  return { id, provider, path, visibility, class: sorted(classes), tags: sorted(tags) }
}

/** @type {(a: Strand, b: Strand) => boolean} */
export const same = (a, b) => JSON.stringify(tidy(a)) === JSON.stringify(tidy(b))

/** As addStrands, for one. @param {Session} session @param {Omit<Strand, 'path'>} wanted @param {string} [invitation] */
export const addStrand = async (session, wanted, invitation) => (await addStrands(session, [wanted], invitation))[0]

/**
 * Gets places from a provider, and adds their strands to the passport with one operation. It can be repeated.
 * @param {Session} session
 * @param {Omit<Strand, 'path'>[]} all
 * @param {string} [invitation]
 */
export async function addStrands(session, all, invitation) {
  const checkFree = (/** @type {Strand | undefined} */ old) => {
    const taken = old && !all.some((wanted) => same(old, { ...wanted, path: old.path }))
    if (taken || session.record.keys.some((key) => all.some(({ id }) => id === key.id))) throw new Problem('error.folder.taken')
  }
  for (const { id } of all) checkFree(strandOf(session, id))
  const strands = []
  for (const wanted of all) {
    const gate = await activeGateOf(session, wanted.provider)
    const { path, disclosure } = await gate.place(wanted.id, invitation ? { invitation } : {})
    const strand = { ...wanted, path }
    // A place that she took out of her passport while its vault was silent still has its grants.
    if (!strandOf(session, wanted.id) && (disclosure || session.known.some((d) => samePlace(d.strand, strand))))
      await revokeGrantsOf(session, strand)
    strands.push(strand)
  }
  await setStrands(session, strands, checkFree)
  return strands
}

/**
 * Changes the classes, tags or visibility of a strand. Its grants go on, if they have all its classes. A change of
 * visibility ends its open grants: they would otherwise open the files again whenever it is public. It fails if another
 * device has changed the strand since she saw it.
 * @param {Session} session
 * @param {Strand} seen
 * @param {Partial<Pick<Strand, 'class' | 'tags' | 'visibility'>>} changes
 */
export async function editStrand(session, seen, changes) {
  const strand = { ...seen, ...changes }
  const check = (/** @type {Strand | undefined} */ now) => {
    if (!now || !(same(now, seen) || same(now, strand))) throw new Problem('error.folder.changed')
  }
  await session.refresh()
  check(strandOf(session, strand.id))
  if (strandOf(session, strand.id)?.visibility !== strand.visibility) await revokeGrantsOf(session, strand, { onlyOpen: true })
  await setStrands(session, [strand], check)
  return strand
}

/**
 * Puts strands into the passport with one operation, each in the place of the one with its id. A gate gets a disclosure
 * before the registry does, so no grant stops. It returns when the gates have seen the new record.
 * @param {Session} session
 * @param {Strand[]} strands
 * @param {(old: Strand | undefined) => void} check throws if another tab or device has done something that stands against it
 */
export async function setStrands(session, strands, check) {
  const disclosures = await Promise.all(strands.map((strand) => disclose(tidy(strand))))
  await session.change(async (draft) => {
    for (const disclosure of disclosures) {
      const old = session.strands.find((d) => d.strand.id === disclosure.strand.id)
      check(old?.strand)
      if (old && same(old.strand, disclosure.strand)) continue
      await showToGate(session, disclosure)
      if (old) await draft.removeStrand(old.digest)
      await draft.addStrand(disclosure)
    }
  })
  for (const disclosure of session.strands.filter((d) => strands.some((strand) => strand.id === d.strand.id))) {
    // The gate may ask a node that lags.
    for (let pause = 250; (await showToGate(session, disclosure)).state !== 'ready'; pause *= 2) {
      if (pause > 16_000) throw new Problem('error.folder.notReady')
      await new Promise((resolve) => setTimeout(resolve, pause))
    }
  }
}

/** @param {Session} session @param {Disclosure} disclosure */
const showToGate = async (session, { strand, text }) =>
  (await gateOf(session, strand.provider)).place(strand.id, { disclosure: text })

/** @param {Session} session @param {Strand} strand @param {{ onlyOpen?: boolean }} [options] */
export async function revokeGrantsOf(session, strand, { onlyOpen } = {}) {
  const { grants, unreadable } = await listedAt(session, strand.provider)
  await revokeAll(session, grants.filter(({ content }) => belongsTo(content, strand) && (!onlyOpen || isOpen(content))))
  await revokeNaming(session, unreadable.filter(({ company }) => !onlyOpen || company === 'anyone'), strand)
}

/**
 * Revokes the grants of a strand, deletes its files, and takes it out of the passport. The grants go first, because a
 * recovery that brought the strand back would bring them back too.
 * @param {Session} session
 * @param {Strand} strand
 */
export async function deleteStrand(session, strand) {
  await revokeGrantsOf(session, strand)
  await (await gateOf(session, strand.provider)).deletePlace(strand)
  await takeOut(session, [strand])
}

/**
 * Takes strands out of the passport without asking their vault. An honest vault then allows nothing with them.
 * @param {Session} session
 * @param {Pick<Strand, 'provider' | 'path'>[]} places
 */
export const takeOut = (session, places) =>
  session.change(async (draft) => {
    for (const d of session.strands) if (places.some((place) => samePlace(place, d.strand))) await draft.removeStrand(d.digest)
  })

/** Whether a gate says that a deletion is final. An earlier gate does not say. @param {GateSession} session */
export const keepsNoDeleted = ({ gate }) => gate.has('moves') && !gate.has('deleted')

/** The name of a strand's vault, if that keeps no deleted files. @param {Session} session @param {Strand} strand */
export const finalVault = async (session, { provider }) =>
  keepsNoDeleted(await gateOf(session, provider)) ? nameOf(session, provider) : undefined

/**
 * The strand that she signed last for a place. The vault's copy counts only if she has signed it. Otherwise a vault could
 * make the strand public.
 * @param {Session} session
 * @param {Pick<Strand, 'provider' | 'path'>} place
 * @param {string} [shown] the disclosure that the vault has
 */
export async function lastSigned(session, place, shown = '', changes = session.passport.changes) {
  const theirs = await readDisclosure(shown).catch(() => undefined)
  const candidates = [...session.known, ...(theirs ? [theirs] : [])].filter((d) => d.strand && samePlace(d.strand, place))
  const signed = changes.flatMap((c) => ('strands' in c.record ? c.record.strands.map((s) => s['...']) : []))
  const digest = signed.findLast((digest) => candidates.some((d) => d.digest === digest))
  return candidates.find((d) => d.digest === digest)?.strand
}

/**
 * The places that a strand has moved through, newest first, as far as this device knows their disclosures. undone are those
 * from which it has come back to its present place, as by a recovery.
 * @param {Session} session
 * @param {Strand} strand
 */
export function placesBefore(session, strand) {
  /** @type {Record<'earlier' | 'undone', Strand[]>} */
  const places = { earlier: [], undone: [] }
  const known = session.known.filter((d) => d.strand.id === strand.id)
  for (const { record } of session.passport.changes.toReversed()) {
    const then = known.find((d) => 'strands' in record && record.strands.some((s) => s['...'] === d.digest))?.strand
    if (!then) break // a strand before this gap only had the same name
    if (samePlace(then, strand)) places.undone.push(...places.earlier.splice(0))
    else if (!places.earlier.some((place) => samePlace(place, then))) places.earlier.push(then)
  }
  return places
}
