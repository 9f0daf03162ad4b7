// Writes her copy: one ZIP file with her files, strands, grants and receipts (FORMAT.md, "Her copy").
import { Refusal } from '../../../../../registry/client/js/index.js'
import { keptGrants } from './endings.js'
import { nameOf } from './parties.js'
import { allGrants, belongsTo, describe } from './permissions.js'
import { digestOf, fingerprint, Place } from './place.js'
import { Ledger } from './receipts.js'
import { mayCover } from './unreadable.js'
import { ZipWriter } from './zip-writer.js'

/** @import { Item } from '../../../../../registry/client/js/files.js' */
/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {{ name: string, entry: string, size: number, sha256: string, modified?: string, stored?: string,
 *   type?: string }} CopiedFile
 * @typedef {Strand & { files: CopiedFile[], missing?: string[], incomplete?: string }} CopiedStrand
 * @typedef {{ v: 1, passport: string, made: string, grants: string[], strands: CopiedStrand[] }} Index
 */

/**
 * The copy of some strands. A file that cannot be read stops none of the others: missing names these. omitted counts what
 * vaults cannot pass on, unreadable the grants that are left out, and silent names the vaults that did not send all.
 * @param {Session} session
 * @param {Strand[]} strands
 * @param {(at: number, of: number) => void} progress
 */
export async function makeCopy(session, strands, progress) {
  const made = new Date(Math.floor(session.now()) * 1000)
  const lists = await Promise.all(strands.map((strand) => listed(session, strand)))
  if (lists.every(({ error }) => error)) throw lists[0].error
  const [zip, entries, silent] = [new ZipWriter(), new EntryNames(), new Set()]
  const count = lists.reduce((sum, { files }) => sum + files.length, 0)
  const prints = { ...session.store.get('fingerprints') } // by strand, for closing the passport
  let at = 0
  /** @type {CopiedStrand[]} */
  const copied = []
  for (const { strand, place, files, omitted, error } of lists) {
    const [done, missing] = /** @type {[CopiedFile[], string[]]} */ ([[], []])
    if (error) silent.add(strand.provider)
    let failures = 0 // in a row; each may take as long as a time-out
    for (const file of files) {
      progress(++at, count)
      const content = failures < 3 && await place?.read(file).catch((error) => {
        if (!(error instanceof Refusal)) throw error
        if (error.reason !== 'damaged' && error.temporary) failures++
      })
      if (!content) {
        missing.push(file.name)
        if (failures > 0) silent.add(strand.provider)
        continue
      }
      failures = 0
      const [entry, { name, modified, stored }] = [entries.take(strand.id, file.name), file]
      await zip.add(entry, content, modified ? new Date(modified) : made)
      const sha256 = await digestOf(content)
      done.push({ name, entry, size: content.size, sha256, modified, stored, type: content.type || undefined })
    }
    prints[strand.id] = missing.length === 0 && !error ? await fingerprint(files) : (prints[strand.id] ?? '')
    const incomplete =
      error ? 'the vault did not list the files' : omitted ? `the vault cannot pass on ${omitted} names` : undefined
    copied.push({ ...strand, files: done, missing: missing.length > 0 ? missing : undefined, incomplete })
  }
  const all = strands.length === session.strands.length
  const { files, unreadable, unreached } = await grantFiles(session, all ? undefined : strands)
  const json = (/** @type {unknown} */ value) => new Blob([JSON.stringify(value)])
  for (const [name, file] of files) await zip.add(`dcann.copy/grants/${name}.json`, json(file), made)
  const index =
    { v: 1, passport: session.id, made: made.toISOString().replace('.000', ''), grants: [...files.keys()], strands: copied }
  await zip.add('dcann.copy/index.json', json(index), made)
  for (const { provider } of unreached) if (strands.some((strand) => strand.provider === provider)) silent.add(provider)
  session.store.set('fingerprints', prints)
  if (all && silent.size === 0) session.store.set('lastCopy', made.getTime())
  return {
    content: zip.finish(),
    missing: copied.flatMap(({ id, missing = [] }) => missing.map((name) => `${id}/${name}`)),
    omitted: lists.reduce((sum, list) => sum + list.omitted, 0),
    unreadable,
    silent: await Promise.all([...silent].map((provider) => nameOf(session, provider))),
  }
}

/** @param {Session} session @param {Strand} strand
 * @returns {Promise<{ strand: Strand, place?: Place, files: Item[], omitted: number, error?: unknown }>} */
async function listed(session, strand) {
  try {
    const place = await Place.open(session, strand)
    return { strand, place, ...(await place.files.list()) }
  } catch (error) {
    return { strand, files: [], omitted: 0, error }
  }
}

/** Her grants with their receipts, by name. This browser's own stand in for those of a silent vault.
 * @param {Session} session @param {Strand[]} [only] */
async function grantFiles(session, only) {
  const [{ grants, unreadable }, kept] = await Promise.all([allGrants(session), keptGrants(session)])
  const wanted = [...kept, ...grants].filter(({ content }) => only?.some((strand) => belongsTo(content, strand)) ?? true)
  const files = new Map((await describe(session, wanted)).map(({ name, text, company }) =>
    [name, { v: 1, grant: text, company, receipts: /** @type {string[]} */ ([]) }]))
  const ledger = await Ledger.open(session, ({ text, content }) => files.get(content.grant)?.receipts.push(text))
  while (files.size > 0 && !ledger.done) await ledger.more()
  for (const { receipts } of files.values()) receipts.reverse()

  const leftOut = unreadable.filter((grant) => !files.has(grant.name) && (!only || mayCover(grant, only)))
  return { files, unreadable: leftOut.length, unreached: ledger.unreached }
}

/** Gives files entries that are safe to unzip on any system, and that differ there. */
class EntryNames {
  #files = new Set()
  #folders = new Set()

  /** @param {string} strand @param {string} name */
  take(strand, name) {
    const safe = (/** @type {string} */ part) => part.replace(/[\p{Cc}<>:"|?*\\]/gu, '_')
      .replace(/^(?=(con|prn|aux|nul|com\d|lpt\d)(\.|$))/i, '_').replace(/^$|[. ]$/, '$&_')
    for (let n = 1; ; n++) {
      const entry = [n > 1 ? `${strand}~${n}` : strand, ...name.split('/')].map(safe).join('/')
      const folded = entry.normalize().toLowerCase()
      const above = [...folded.matchAll(/\//g)].map(({ index }) => folded.slice(0, index))
      if (this.#files.has(folded) || this.#folders.has(folded) || above.some((folder) => this.#files.has(folder))) continue
      this.#files.add(folded)
      for (const folder of above) this.#folders.add(folder)
      return entry
    }
  }
}
