// Decides which records to delete when an import is undone, since several imports may contain the same record.

/** @typedef {Map<string, string[]>} Ids the ids of records, by month */

/**
 * @typedef {object} ImportedIds the records of one import
 * @property {Ids} added those that it has added
 * @property {Ids} had those that the vault already had
 */

/**
 * Returns the ids to delete when an import is undone (`gone`). An id that a later import contained too is not deleted,
 * but becomes one of the `added` ids of the first such import. `heirs` has the imports that were modified in that way.
 * @template {ImportedIds} N
 * @param {ImportedIds} undone the import to undo
 * @param {N[]} later the imports after it, oldest first
 */
export function planUndo(undone, later) {
  /** @type {Set<N>} */
  const heirs = new Set()
  /** @type {Map<string, Set<string>>} */
  const gone = new Map()

  for (const [month, added] of undone.added) {
    const ids = new Set(added)

    // If a later import has added an id, this import never stored it, or the holder had deleted it.
    const addedLater = later.flatMap((note) => note.added.get(month) ?? [])
    for (const id of addedLater) ids.delete(id)

    for (const note of later) {
      const inherited = [...new Set(note.had.get(month))].filter((id) => ids.has(id))
      if (inherited.length === 0) continue

      for (const id of inherited) ids.delete(id)
      note.added.set(month, inherited.concat(note.added.get(month) ?? []))
      heirs.add(note)
    }
    gone.set(month, ids)
  }
  return { gone, heirs }
}
