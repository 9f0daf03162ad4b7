// Stores the records of an export in her vault, and takes them back (docs/records.md, "Import").
//
// Before its first record, an import stores a note with the ids that it will add to each month. The note is in the strand,
// so any of her devices can take the import back, also one that was interrupted.
import { fileName, isMonth, shapes } from '../../../../../registry/client/js/shapes.js'
import { nameOf } from './parties.js'
import { grantsAt } from './permissions.js'
import { Problem } from './problem.js'
import { changeFile, deleteFile, eachFile, ensureStrand, findStrand, listFiles, readFile, strandsOf } from './records.js'
import { filesOf } from './vaults.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { DataRecord, Part } from '../../../../../registry/client/js/import/index.js' */
/** @import { Session } from './session.js' */

/** @typedef {{ signal?: AbortSignal, onProgress?: (done: number, of: number) => void }} Options */
/** @typedef {{ strand: Strand, name: string, time: number, shape: string, source: string }} Note time is in ms */

/** The records of an export that her vault lacks. Get it from Import.plan. */
export class Import {
  /** The number of new records of each part. @type {Map<Part, number>} */
  fresh = new Map()
  /** The number of records that store has dealt with so far. */
  stored = 0
  /** The new records by month, for each shape and source. store takes out the months that are done.
   * @type {Map<string, { shape: string, source: string, months: Map<string, DataRecord[]>, strand?: Strand }>} */
  #batches = new Map()
  #session

  /** @param {Session} session */
  constructor(session) {
    this.#session = session
  }

  /** Compares an export with her records. It writes nothing. @param {Session} session @param {Part[]} parts
   * @param {Options} [options] */
  static async plan(session, parts, options) {
    const plan = new Import(session)
    const known = await knownIds(session, parts, options)
    for (const part of parts) {
      const { shape, source } = part
      const batch = plan.#batches.get(`${shape}.${source}`) ?? { shape, source, months: new Map() }
      let count = 0
      for (const [month, records] of part.months) {
        const ids = /** @type {Set<string>} */ (known.get(fileName(shape, month, source)))
        const added = records.filter(({ id }) => !ids.has(id) && ids.add(id))
        if (added.length > 0) batch.months.set(month, added.concat(batch.months.get(month) ?? []))
        count += added.length
      }
      plan.fresh.set(part, count)
      if (count > 0) plan.#batches.set(`${shape}.${source}`, batch)
    }
    return plan
  }

  /** The number of all new records. */
  get count() {
    return [...this.fresh.values()].reduce((sum, count) => sum + count, 0)
  }

  /** The companies whose permissions will show some of the new records. */
  async readers() {
    const session = this.#session
    const names = new Set()
    for (const { shape, months } of this.#batches.values()) {
      const strand = await findStrand(session, shape)
      const reading = (strand ? await grantsAt(session, strand.provider) : []).filter(({ ended, content }) =>
        !ended && content.paths.includes(strand?.path ?? '') && content.actions.includes('read') &&
        (content.shapes?.includes(shape) ?? true) && [...months.keys()].some((month) => month >= (content.since ?? '')))
      for (const { content } of reading) names.add(await nameOf(session, content.grantee.id))
    }
    return /** @type {string[]} */ ([...names])
  }

  /**
   * Stores the new records, each month whole or not at all. After an error or an abort, another call stores the rest.
   * @param {Parameters<typeof ensureStrand>[2]} vault for a new strand
   * @param {Options} options the progress is in records
   */
  store(vault, { signal, onProgress }) {
    const session = this.#session
    return session.exclusive('import', async () => {
      session.steps.begin('import')
      for (const batch of this.#batches.values()) {
        signal?.throwIfAborted()
        const { shape, source, months } = batch
        const strand = (batch.strand ??= await writeNote(session, await ensureStrand(session, shape, vault), batch))
        await eachFile([...months], async ([month, records]) => {
          await changeFile(session, { strand, name: fileName(shape, month, source) }, (old) => {
            const ids = new Set(old.map(({ id }) => id))
            return old.concat(records.filter(({ id }) => !ids.has(id)))
          })
          months.delete(month)
          this.stored += records.length
          onProgress?.(this.stored, this.count)
        }, { signal })
      }
      session.steps.end('import')
    })
  }
}

/** The ids that she has in the files that an export would add to, by the name of the file.
 * @param {Session} session @param {Part[]} parts @param {Options} [options] */
async function knownIds(session, parts, options) {
  const names = parts.flatMap(({ shape, source, months }) => [...months.keys()].map((month) => fileName(shape, month, source)))
  /** @type {Map<string, Set<string>>} */
  const known = new Map(names.map((name) => [name, new Set()]))
  const lists = await Promise.all([...new Set(parts.map(({ shape }) => shape))].map((shape) => listFiles(session, shape)))
  await eachFile(lists.flat().filter(({ name }) => known.has(name)), async (file) => {
    for (const { id } of (await readFile(session, file)).records) known.get(file.name)?.add(id)
  }, options)
  return known
}

/** @param {Session} session @param {Strand} strand
 * @param {{ shape: string, source: string, months: Map<string, DataRecord[]> }} batch */
async function writeNote(session, strand, { shape, source, months }) {
  // takeBack relies on the order of the notes, and the clocks of her devices may differ.
  const time = Math.max(Math.floor(session.now() * 1000), ...(await notesIn(session, strand)).map((note) => note.time + 1))
  const added = Object.fromEntries([...months].map(([month, records]) => [month, records.map(({ id }) => id)]))
  const content = new Blob([JSON.stringify({ v: 1, added })], { type: 'application/json' })
  await (await filesOf(session, strand)).put(`imports/${time}.${shape}.${source}.json`, content, { isNew: true })
  return strand
}

/** @param {Session} session @param {Strand} strand @returns {Promise<Note[]>} */
async function notesIn(session, strand) {
  const { files } = await (await filesOf(session, strand)).list('imports/').catch((error) => {
    if (error?.status === 404) return { files: [] } // an upstream has no folder before its first file
    throw error
  })
  return files.flatMap(({ name }) => {
    const [, time, shape, source] = /^imports\/(\d{1,15})\.([a-z]+)\.([a-z0-9-]+)\.json$/.exec(name) ?? []
    return shapes[shape]?.dated ? [{ strand, name, time: Number(time), shape, source }] : []
  })
}

/** The ids in a note, by month. @param {Session} session @param {Note} note @returns {Promise<Map<string, string[]>>} */
async function readNote(session, { strand, name }) {
  const text = await (await (await filesOf(session, strand)).get(name)).content.text()
  try {
    const { v, added } = JSON.parse(text)
    if (v === 1 && Object.entries(added).every(([month, ids]) => isMonth(month) && Array.isArray(ids)))
      return new Map(Object.entries(added))
  } catch {
    // The error below says what to do.
  }
  throw new Problem('error.import.note')
}

/** Her imports, newest first. @param {Session} session */
export async function listImports(session) {
  const strands = new Set(Object.keys(shapes).filter((shape) => shapes[shape].dated).flatMap((s) => strandsOf(session, s)))
  const notes = await Promise.all([...strands].map((strand) => notesIn(session, strand)))
  return notes.flat().sort((a, b) => b.time - a.time)
}

/** Deletes the notes of a source whose records are deleted. An id is a hash of its record, so it can confirm a guess.
 * @param {Session} session @param {string} shape @param {string} source */
export async function forgetImports(session, shape, source) {
  const notes = (await Promise.all(strandsOf(session, shape).map((strand) => notesIn(session, strand)))).flat()
  await eachFile(notes.filter((note) => note.shape === shape && note.source === source), (note) => deleteFile(session, note))
}

/**
 * Removes the records that an import has added, and returns their number. It can be repeated after an error.
 * @param {Session} session @param {Note} note @param {Options} [options]
 */
export const takeBack = (session, note, options) =>
  session.exclusive('import', async () => {
    const { strand, shape, source } = note
    // A later import notes only ids that were absent. So this import never stored them, or she has deleted them since.
    const later = (await notesIn(session, strand)).filter((n) => n.time > note.time && n.shape === shape && n.source === source)
    const [own, ...others] = await Promise.all([note, ...later].map((n) => readNote(session, n)))
    const counts = await eachFile([...own], async ([month, noted]) => {
      const ids = new Set(noted)
      for (const id of others.flatMap((other) => other.get(month) ?? [])) ids.delete(id)
      let removed = 0
      await changeFile(session, { strand, name: fileName(shape, month, source) }, (records) => {
        const kept = records.filter(({ id }) => !ids.has(id))
        removed = records.length - kept.length
        return kept
      })
      return removed
    }, options)
    await deleteFile(session, note)
    return counts.reduce((sum, count) => sum + count, 0)
  })
