// Stores the records of an export in her vault, and takes them back (docs/records.md, "Import").
//
// Before its first record, an import stores a note with the ids that it will add to each month, and those of its export that
// she had already. The note is in the strand, so any of her devices can take the import back, also one that was interrupted.
import { fileName, isMonth, shapes } from '../../../../../registry/client/js/shapes.js'
import { handOver } from './overlap.js'
import { nameOf } from './parties.js'
import { grantsAt } from './permissions.js'
import { Problem } from './problem.js'
import {
  changeFile, deleteFile, eachFile, ensureStrand, findStrand, listFiles, listFolder, readFile, strandsOf,
} from './records.js'
import { filesOf } from './vaults.js'

/** @import { Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Part } from '../../../../../registry/client/js/import/index.js' */
/** @import { Batch, Known } from '../../../../../registry/client/js/import/known.js' */
/** @import { Ids, Noted } from './overlap.js' */
/** @import { Session } from './session.js' */

/** @typedef {{ signal?: AbortSignal, onProgress?: (done: number, of: number) => void }} Options */
/** @typedef {{ strand: Strand, name: string, time: number, shape: string, source: string }} Note time is in ms */

/** The records of an export that her vault lacks. Get it from Import.plan. */
export class Import {
  /** The number of records that store has dealt with so far. */
  stored = 0
  /** store takes out the months that are done. @type {(Batch & { strand?: Strand })[]} */
  #batches
  #session
  /** @type {string[]} the names of its notes */
  #notes = []

  /** @param {Session} session @param {ReturnType<Known['compare']>} compared */
  constructor(session, { counts, batches }) {
    this.#session = session
    this.#batches = batches
    /** For each part, the number of new records, and how it overlaps with hers, as Known.compare says. */
    this.counts = counts
    /** The number of all new records. */
    this.count = [...counts.values()].reduce((sum, { fresh }) => sum + fresh, 0)
  }

  /** Compares an export with her records. It writes nothing. @param {Session} session @param {Part[]} parts
   * @param {Options} [options] */
  static async plan(session, parts, options) {
    const { Known, neededFor } = await import('../../../../../registry/client/js/import/known.js')
    const known = new Known()
    const lists = await Promise.all([...new Set(parts.map(({ shape }) => shape))].map((shape) => listFiles(session, shape)))
    const files = lists.flat().filter(neededFor(parts))
    await eachFile(files, async (file) => known.add(file, (await readFile(session, file)).records), options)
    return new Import(session, known.compare(parts))
  }

  /** The imports that added transactions which this part lacks. @param {Part} part */
  async earlier(part) {
    const ids = new Set(this.counts.get(part)?.lacking.map(({ id }) => id))
    const notes = ids.size > 0 ? await listImports(this.#session) : []
    const own = notes.filter(({ shape, source }) => shape === part.shape && source === part.source)
    const read = await Promise.all(own.map((note) => readNote(this.#session, note)))
    return own.filter((_, i) => [...read[i].added.values()].some((added) => added.some((id) => ids.has(id))))
  }

  /** The companies whose permissions will show some of the new records. */
  async readers() {
    const session = this.#session
    const names = new Set()
    for (const { shape, months } of this.#batches) {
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
      session.steps.begin('import', begun(session))
      for (const batch of this.#batches) {
        signal?.throwIfAborted()
        const { shape, source, months } = batch
        const strand = (batch.strand ??= await writeNote(session, await ensureStrand(session, shape, vault), batch, this.#notes))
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
      unmark(session, this.#notes)
      if (begun(session).length > 0) await unfinishedImports(session).catch(() => {}) // an earlier one stays marked
    })
  }
}

/** @param {Noted} noted */
const noteText = ({ added, had }) => new Blob(
  [JSON.stringify({ v: 1, added: Object.fromEntries(added), had: Object.fromEntries(had) })], { type: 'application/json' })

/** The names of the notes whose imports this browser has begun and not seen finished. @param {Session} session
 * @returns {string[]} */
const begun = (session) => [session.steps.get('import')].flat().filter((name) => typeof name === 'string')

/** @param {Session} session @param {string[]} names */
function unmark(session, names) {
  const left = begun(session).filter((name) => !names.includes(name))
  if (left.length > 0) session.steps.begin('import', left)
  else session.steps.end('import')
}

/** The names of the notes whose imports still lack records. One that was completed or taken back loses its mark.
 * @param {Session} session @param {Note[]} [notes] all of hers */
export async function unfinishedImports(session, notes) {
  const marked = begun(session)
  const open = new Set()
  for (const note of (notes ?? (await listImports(session))).filter(({ name }) => marked.includes(name)))
    await eachFile([...(await readNote(session, note)).added], async ([month, ids]) => {
      const { records } = await readFile(session, { strand: note.strand, name: fileName(note.shape, month, note.source) })
      const stored = new Set(records.map(({ id }) => id))
      if (ids.some((id) => !stored.has(id))) open.add(note.name)
    })
  unmark(session, marked.filter((name) => !open.has(name)))
  return open
}

/** @param {Session} session @param {Strand} strand @param {Batch} batch @param {string[]} names gets the note's */
async function writeNote(session, strand, { shape, source, months, had }, names) {
  // takeBack relies on the order of the notes, and the clocks of her devices may differ.
  const time = Math.max(Math.floor(session.now() * 1000), ...(await notesIn(session, strand)).map((note) => note.time + 1))
  const added = new Map([...months].map(([month, records]) => [month, records.map(({ id }) => id)]))
  const name = `imports/${time}.${shape}.${source}.json`
  names.push(name)
  session.steps.begin('import', [...begun(session), name])
  await (await filesOf(session, strand)).put(name, noteText({ added, had }), { isNew: true })
  return strand
}

/** @param {Session} session @param {Strand} strand @returns {Promise<Note[]>} oldest first */
async function notesIn(session, strand) {
  return (await listFolder(session, strand, 'imports')).flatMap(({ name }) => {
    const [, time, shape, source] = /^imports\/(\d{1,15})\.([a-z]+)\.([a-z0-9-]+)\.json$/.exec(name) ?? []
    return shapes[shape]?.dated ? [{ strand, name, time: Number(time), shape, source }] : []
  }).sort((a, b) => a.time - b.time)
}

/** @param {Session} session @param {Note} note @returns {Promise<Noted & { name: string, version?: string }>} */
async function readNote(session, { strand, name }) {
  const { content, version } = await (await filesOf(session, strand)).get(name)
  const text = await content.text()
  try {
    const note = JSON.parse(text)
    const [added, had] = [note.added, note.had].map((ids) => /** @type {Ids} */ (new Map(Object.entries(ids))))
    if (note.v === 1 && [...added, ...had].every(([month, ids]) => isMonth(month) && Array.isArray(ids)))
      return { added, had, name, version }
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
 * Removes the records that an import has added and no later one had, and returns their number. It can be repeated after an error.
 * @param {Session} session @param {Note} note @param {Options} [options]
 */
export const takeBack = (session, note, options) =>
  session.exclusive('import', async () => {
    const { strand, shape, source } = note
    const later = (await notesIn(session, strand)).filter((n) => n.time > note.time && n.shape === shape && n.source === source)
    const [own, ...others] = await Promise.all([note, ...later].map((n) => readNote(session, n)))
    const { gone, heirs } = handOver(own, others)
    for (const heir of heirs) await (await filesOf(session, strand)).put(heir.name, noteText(heir), { ifMatch: heir.version })
    const counts = await eachFile([...gone], async ([month, ids]) => {
      let removed = 0
      await changeFile(session, { strand, name: fileName(shape, month, source) }, (records) => {
        const kept = records.filter(({ id }) => !ids.has(id))
        removed = records.length - kept.length
        return kept
      })
      return removed
    }, options)
    await deleteFile(session, note)
    unmark(session, [note.name])
    return counts.reduce((sum, count) => sum + count, 0)
  })
