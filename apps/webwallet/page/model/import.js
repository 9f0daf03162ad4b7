// Imports the records of a company's export into the holder's vault, and undoes imports (docs/apps/records.md, "Import").
//
// A strand is one of the holder's data folders. A shape is a type of record, such as "purchase".
//
// An import first stores a note with the ids that it will add to each month, and the ids that the vault already had.
// The note is a file in the strand, so any device can undo the import, even an interrupted one. It also keeps the marks
// of a bank's export (see importer/shared-day.js).
import { fileName, isMonth, shapes } from '../../../../registry/client/js/shapes.js'
import { planUndo } from './overlap.js'
import { nameOf } from './parties.js'
import { grantsAt } from './permissions.js'
import { Problem } from './problem.js'
import {
  changeFile,
  deleteFile,
  eachFile,
  ensureStrand,
  findStrand,
  listFiles,
  listFolder,
  readFile,
  strandsOf,
} from './records.js'
import { filesOf } from './vaults.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Part, Stored } from '../../../importer/index.js' */
/** @import { Batch, Known } from '../../../importer/known.js' */
/** @import { Ids, ImportedIds } from './overlap.js' */
/** @import { Session } from './session.js' */

/** @typedef {{ signal?: AbortSignal, onProgress?: (done: number, of: number) => void }} Options */
/**
 * @typedef {object} Note the file that records one import
 * @property {Strand} strand
 * @property {string} name
 * @property {number} time in ms
 * @property {string} shape
 * @property {string} source
 */

/** The records of an export that the holder's vault lacks. Get it from Import.plan. */
export class Import {
  /** The number of records that `store` has processed so far. */
  stored = 0
  /**
   * `store` removes each month that is done.
   * @type {(Batch & { strand?: Strand })[]}
   */
  #batches
  #session
  /** @type {string[]} the names of its notes */
  #notes = []

  /**
   * @param {Session} session
   * @param {ReturnType<Known['compare']>} compared
   */
  constructor(session, { counts, batches }) {
    this.#session = session
    this.#batches = batches
    /**
     * For each part of the export, the number of new records and its overlap with the stored ones. See Known.compare.
     */
    this.counts = counts
    /** The number of all new records. */
    this.count = [...counts.values()].reduce((sum, { fresh }) => sum + fresh, 0)
  }

  /**
   * Compares an export with the holder's records. It writes nothing.
   * @param {Session} session
   * @param {Part[]} parts
   * @param {Options} [options]
   */
  static async plan(session, parts, options) {
    const { Known, neededFor } = await import('../../../importer/known.js')
    const known = new Known()
    const partShapes = new Set(parts.map(({ shape }) => shape))
    const lists = await Promise.all([...partShapes].map((shape) => listFiles(session, shape)))
    const files = lists.flat().filter(neededFor(parts))

    /** @param {import('./records.js').RecordFile} file */
    async function addFile(file) {
      const { records } = await readFile(session, file)
      known.add(file, records)
    }

    await eachFile(files, addFile, options)
    return new Import(session, known.compare(parts))
  }

  /**
   * The imports that added transactions which this part lacks.
   * @param {Part} part
   */
  async earlier(part) {
    const ids = new Set(this.counts.get(part)?.lacking.map(({ id }) => id))
    if (ids.size === 0) return []

    const allNotes = await listImports(this.#session)
    const notes = allNotes.filter(({ shape, source }) => shape === part.shape && source === part.source)
    const contents = await Promise.all(notes.map((note) => readNote(this.#session, note)))
    return notes.filter((_, i) => {
      const added = [...contents[i].added.values()].flat()
      return added.some((id) => ids.has(id))
    })
  }

  /** The companies whose grants will show some of the new records. */
  async readers() {
    const session = this.#session
    const names = new Set()
    for (const { shape, months } of this.#batches) {
      const strand = await findStrand(session, shape)
      if (!strand) continue

      for (const { ended, content } of await grantsAt(session, strand.provider)) {
        const readsStrand = !ended && content.paths.includes(strand.path) && content.actions.includes('read')
        const coversShape = content.shapes?.includes(shape) ?? true
        const coversMonth = [...months.keys()].some((month) => month >= (content.since ?? ''))
        if (readsStrand && coversShape && coversMonth) names.add(await nameOf(session, content.grantee.id))
      }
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
      session.steps.begin('import', pendingImports(session))
      for (const batch of this.#batches) {
        signal?.throwIfAborted()
        if (!batch.strand) {
          const strand = await ensureStrand(session, batch.shape, vault)
          const name = await writeNote(session, strand, batch, this.#notes)
          setFileNames(session, name, this.#filesOf(batch))
          batch.strand = strand
        }
        await this.#storeBatch(batch, batch.strand, { signal, onProgress })
      }

      clearPending(session, this.#notes)
      // This import may have completed an interrupted one. If the check fails, that one stays pending.
      if (pendingImports(session).length > 0) await unfinishedImports(session).catch(() => {})
    })
  }

  /** @param {Batch} batch */
  #filesOf(batch) {
    const parts = [...this.counts.keys()].filter(
      ({ shape, source }) => shape === batch.shape && source === batch.source,
    )
    return [...new Set(parts.flatMap(({ files }) => files))]
  }

  /**
   * @param {Batch} batch
   * @param {Strand} strand
   * @param {Options} options
   */
  async #storeBatch({ shape, source, months }, strand, { signal, onProgress }) {
    /** @param {[string, import('./records.js').Entry[]]} entry */
    const storeMonth = async ([month, records]) => {
      await changeFile(this.#session, { strand, name: fileName(shape, month, source) }, (old) => {
        const ids = new Set(old.map(({ id }) => id))
        return old.concat(records.filter(({ id }) => !ids.has(id)))
      })
      months.delete(month)
      this.stored += records.length
      onProgress?.(this.stored, this.count)
    }
    await eachFile([...months], storeMonth, { signal })
  }
}

/** An export is compared with the marks of this many earlier imports. */
const markedImports = 3

/**
 * Gives the importer the holder's transactions.
 * @param {Session} session
 * @returns {Stored}
 */
export function storedTransactions(session) {
  const shape = 'transaction'
  const strands = strandsOf(session, shape)
  return {
    async records(source, month) {
      const name = fileName(shape, month, source)
      const files = await Promise.all(strands.map((strand) => readFile(session, { strand, name })))
      return files.flatMap(({ records }) => records)
    },
    async marks(source) {
      const lists = await Promise.all(strands.map((strand) => notesIn(session, strand)))
      const notes = lists.flatMap((list) => list.filter((note) => note.source === source).slice(-markedImports))
      /** @param {Note} note */
      const marksOf = (note) =>
        readNote(session, note).then(
          ({ marks }) => marks,
          (error) => (error?.key === 'error.import.note' ? [] : Promise.reject(error)), // a damaged one stops no import
        )
      return (await Promise.all(notes.map(marksOf))).flat()
    },
  }
}

/** @param {ImportedIds & { marks: string[] }} noted */
function encodeNote({ added, had, marks }) {
  const note = {
    v: 1,
    added: Object.fromEntries(added),
    had: Object.fromEntries(had),
    ...(marks.length > 0 && { marks }),
  }
  return new Blob([JSON.stringify(note)], { type: 'application/json' })
}

/**
 * The names of the notes whose imports this browser has begun and not seen finished.
 * @param {Session} session
 * @returns {string[]}
 */
const pendingImports = (session) => [session.steps.get('import')].flat().filter((name) => typeof name === 'string')

/**
 * @param {Session} session
 * @param {string[]} names
 */
function clearPending(session, names) {
  const left = pendingImports(session).filter((name) => !names.includes(name))
  if (left.length > 0) session.steps.begin('import', left)
  else session.steps.end('import')
}

/**
 * The names of the notes whose imports still lack records. Imports that were completed or undone stop being pending.
 * @param {Session} session
 * @param {Note[]} [notes] the result of listImports, if the caller has it
 */
export async function unfinishedImports(session, notes) {
  const pending = pendingImports(session)
  const unfinished = new Set()
  notes ??= await listImports(session)
  for (const note of notes.filter(({ name }) => pending.includes(name))) {
    const { added } = await readNote(session, note)
    await eachFile([...added], async ([month, ids]) => {
      const { records } = await readFile(session, {
        strand: note.strand,
        name: fileName(note.shape, month, note.source),
      })
      const stored = new Set(records.map(({ id }) => id))
      if (ids.some((id) => !stored.has(id))) unfinished.add(note.name)
    })
  }

  clearPending(
    session,
    pending.filter((name) => !unfinished.has(name)),
  )
  return unfinished
}

/**
 * Stores the note of a batch, marks it as pending, and returns its name.
 * @param {Session} session
 * @param {Strand} strand
 * @param {Batch} batch
 * @param {string[]} names the note's name is appended to it
 */
async function writeNote(session, strand, { shape, source, months, had, marks }, names) {
  // revertImport relies on the order of the notes, and the clocks of the holder's devices may differ.
  const now = Math.floor(session.now() * 1000)
  const earlier = await notesIn(session, strand)
  const time = Math.max(now, ...earlier.map((note) => note.time + 1))
  const added = new Map([...months].map(([month, records]) => [month, records.map(({ id }) => id)]))
  const name = `imports/${time}.${shape}.${source}.json`

  names.push(name)
  session.steps.begin('import', [...pendingImports(session), name])
  const files = await filesOf(session, strand)
  await files.put(name, encodeNote({ added, had, marks }), { isNew: true })
  return name
}

/**
 * Stores the names of an import's files, or without `files` deletes them. Only this browser keeps them: a bank's file
 * name can have the account number, and a grant of the whole strand shows the note.
 * @param {Session} session
 * @param {string} name of the note
 * @param {string[]} [files]
 */
function setFileNames({ store }, name, files) {
  store.set('import-files', { ...store.get('import-files'), [name]: files })
}

/**
 * What an import has read: its files, if this browser knows them, the months of its records in order, and the number of
 * records that it has added.
 * @param {Session} session
 * @param {Note} note
 * @returns {Promise<{ files: string[], months: string[], count: number }>}
 */
export async function describeImport(session, note) {
  const { added, had } = await readNote(session, note)
  return {
    files: session.store.get('import-files')?.[note.name] ?? [],
    months: [...new Set([...added.keys(), ...had.keys()])].sort(),
    count: [...added.values()].reduce((sum, ids) => sum + ids.length, 0),
  }
}

/**
 * @param {Session} session
 * @param {Strand} strand
 * @returns {Promise<Note[]>} oldest first
 */
async function notesIn(session, strand) {
  const notes = []
  for (const { name } of await listFolder(session, strand, 'imports')) {
    const [, time, shape, source] = /^imports\/(\d{1,15})\.([a-z]+)\.([a-z0-9-]+)\.json$/.exec(name) ?? []
    if (shapes[shape]?.dated) notes.push({ strand, name, time: Number(time), shape, source })
  }
  return notes.sort((a, b) => a.time - b.time)
}

/**
 * @param {Session} session
 * @param {Note} note
 * @returns {Promise<ImportedIds & { marks: string[], name: string, version?: string }>}
 */
async function readNote(session, { strand, name }) {
  const files = await filesOf(session, strand)
  const { content, version } = await files.get(name)
  const text = await content.text()

  try {
    const note = JSON.parse(text)
    /** @type {Ids} */
    const added = new Map(Object.entries(note.added))
    /** @type {Ids} */
    const had = new Map(Object.entries(note.had))
    const isValid = note.v === 1 && [...added, ...had].every(([month, ids]) => isMonth(month) && Array.isArray(ids))
    if (isValid) return { added, had, marks: Array.from(note.marks ?? [], String), name, version }
  } catch {
    // The error below says what to do.
  }
  throw new Problem('error.import.note')
}

/**
 * The holder's imports, newest first.
 * @param {Session} session
 */
export async function listImports(session) {
  const datedShapes = Object.keys(shapes).filter((shape) => shapes[shape].dated)
  const strands = new Set(datedShapes.flatMap((shape) => strandsOf(session, shape)))
  const notes = await Promise.all([...strands].map((strand) => notesIn(session, strand)))
  return notes.flat().sort((a, b) => b.time - a.time)
}

/**
 * Deletes the notes of a source whose records are deleted. An id is a hash of its record, so a leftover note could
 * confirm a guess about that record.
 * @param {Session} session
 * @param {string} shape
 * @param {string} source
 */
export async function forgetImports(session, shape, source) {
  const lists = await Promise.all(strandsOf(session, shape).map((strand) => notesIn(session, strand)))
  const notes = lists.flat().filter((note) => note.shape === shape && note.source === source)
  await eachFile(notes, (note) => deleteFile(session, note))
  for (const { name } of notes) setFileNames(session, name)
}

/**
 * Removes the records that an import has added and no later one had, and returns their number. It is safe to retry
 * after an error.
 * @param {Session} session
 * @param {Note} note
 * @param {Options} [options]
 */
export const revertImport = (session, note, options) =>
  session.exclusive('import', async () => {
    const { strand, shape, source } = note
    const notes = await notesIn(session, strand)
    const later = notes.filter((other) => other.time > note.time && other.shape === shape && other.source === source)
    const [undoneIds, ...laterIds] = await Promise.all([note, ...later].map((each) => readNote(session, each)))

    // `heirs` are the later imports that take over shared records. `gone` has the ids to delete, by month.
    const { gone, heirs } = planUndo(undoneIds, laterIds)
    for (const heir of heirs) {
      const files = await filesOf(session, strand)
      await files.put(heir.name, encodeNote(heir), { ifMatch: heir.version })
    }

    /** @param {[string, Set<string>]} entry */
    async function removeFromMonth([month, ids]) {
      let removed = 0
      await changeFile(session, { strand, name: fileName(shape, month, source) }, (records) => {
        const remaining = records.filter(({ id }) => !ids.has(id))
        removed = records.length - remaining.length
        return remaining
      })
      return removed
    }

    const counts = await eachFile([...gone], removeFromMonth, options)
    await deleteFile(session, note)
    clearPending(session, [note.name])
    setFileNames(session, note.name)
    return counts.reduce((sum, count) => sum + count, 0)
  })
