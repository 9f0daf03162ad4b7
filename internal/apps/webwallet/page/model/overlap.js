// What her imports have in common with each other. These functions do no I/O.

/** @typedef {Map<string, string[]>} Ids by month */
/** @typedef {{ added: Ids, had: Ids }} Noted what an import has added, and what its export had that she had already */

/** @param {Ids} ids @param {string} month @param {string[]} more */
const extend = (ids, month, more) => more.length > 0 && ids.set(month, more.concat(ids.get(month) ?? []))

/**
 * Returns the ids that go when an import is taken back. An id that a later export had too stays: it is put among the added
 * ones of the first such import, which is then among the heirs. An id that a later import has added stays too: this import
 * never stored it, or she has deleted it since.
 * @template {Noted} N
 * @param {Noted} own @param {N[]} later oldest first
 */
export function handOver(own, later) {
  /** @type {Set<N>} */
  const heirs = new Set()
  const gone = new Map([...own.added].map(([month, noted]) => {
    const ids = new Set(noted)
    for (const id of later.flatMap(({ added }) => added.get(month) ?? [])) ids.delete(id)
    for (const note of later)
      if (extend(note.added, month, (note.had.get(month) ?? []).filter((id) => ids.delete(id)))) heirs.add(note)
    return [month, ids]
  }))
  return { gone, heirs }
}
