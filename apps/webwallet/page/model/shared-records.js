// Finds and counts the records that a grant would share. Like the gate, it selects files by their names.
//
// A strand is one of the holder's data folders. A shape is a type of record, such as "purchase". A gate is a vault's
// server.
import { readFileName } from '../../../../registry/client/js/permission.js'
import { parseName, shapes } from '../../../../registry/client/js/shapes.js'
import { coveredStrands } from './answer.js'
import { Problem } from './problem.js'
import { eachFile, findStrand, listFiles, listFolder, readFile, withoutRepeats } from './records.js'
import { samePlace } from './vaults.js'

/** @import { GrantRequest, Strand } from '../../../../registry/client/js/index.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} ShapedFile of any shape, known or not
 * @property {Strand} strand
 * @property {string} name
 * @property {string} shape
 * @property {string} [month]
 */

/**
 * @param {Session} session
 * @param {Strand} strand
 * @param {string} shape
 * @returns {Promise<ShapedFile[]>}
 */
async function shapedFiles(session, strand, shape) {
  const files = await listFolder(session, strand, shape)
  return files.flatMap(({ name }) => {
    const parts = readFileName(name)
    return parts ? [{ strand, name, shape, month: parts.month }] : []
  })
}

/**
 * What the holder can share for a request with shapes:
 * - strands: those that have such files, or would get them from an import
 * - files: their files of all months, newest first
 * - shapesWithoutStrand: the shapes without a strand, for which an approval creates one
 * - errors: why other strands cannot be shared now
 * @param {Session} session
 * @param {GrantRequest} request
 */
export async function shareableRecords(session, request) {
  const { shapes: requested = [], class: classes } = request.permission
  const knownShapes = requested.filter((shape) => classes.includes(shapes[shape]?.class))
  /** @type {unknown[]} */
  const errors = []
  const covered = coveredStrands(session, request)

  // For each shape, the strand that its new records go to.
  const lookups = await Promise.all(
    knownShapes.map(async (shape) => {
      try {
        return { shape, strand: await findStrand(session, shape), failed: false }
      } catch (error) {
        errors.push(error)
        return { shape, failed: true }
      }
    }),
  )

  const importTargets = lookups.flatMap(({ strand }) => strand ?? [])
  const shapesWithoutStrand = lookups.filter(({ strand, failed }) => !strand && !failed).map(({ shape }) => shape)
  const allCovered = importTargets.every((target) => covered.some((strand) => samePlace(strand, target)))
  if (!allCovered) errors.push(new Problem('error.request.otherKinds'))

  /** @param {Strand} strand */
  async function listShareable(strand) {
    try {
      const lists = await Promise.all(requested.map((shape) => shapedFiles(session, strand, shape)))
      const files = lists.flat()
      if (files.length === 0 && !importTargets.some((target) => samePlace(target, strand))) return undefined
      return { strand, files }
    } catch (error) {
      errors.push(error)
      return undefined
    }
  }

  const results = await Promise.all(covered.map(listShareable))
  const shareable = results.filter((result) => result !== undefined)
  const files = shareable.flatMap((result) => result.files)
  files.sort((a, b) => (b.month ?? '').localeCompare(a.month ?? ''))
  return { strands: shareable.map(({ strand }) => strand), files, shapesWithoutStrand, errors }
}

/**
 * Returns a function that counts the records in some files, their invalid lines (`bad`), and the files of unknown
 * shapes (`other`). It reads each file only once.
 * @param {Session} session
 */
export function recordCounter(session) {
  /** @type {Map<ShapedFile, { records: number, bad: number, appended: import('./records.js').Entry[] }>} */
  const counted = new Map()

  /** @param {ShapedFile} file */
  async function countFile(file) {
    const { records, bad } = await readFile(session, file)
    // Records that a company has appended may be repeated in other files, so they are counted at the end.
    const isAppended = parseName(file.name)?.source?.startsWith('added-')
    if (isAppended) counted.set(file, { records: 0, bad, appended: records })
    else counted.set(file, { records: records.length, bad, appended: [] })
  }

  /**
   * @param {ShapedFile[]} files
   * @param {AbortSignal} signal
   */
  return async function count(files, signal) {
    const readable = files.filter(({ name }) => parseName(name))
    const unread = readable.filter((file) => !counted.has(file))
    await eachFile(unread, countFile, { signal })

    const total = { records: 0, bad: 0, other: files.length - readable.length }
    const dropRepeats = withoutRepeats()
    for (const { records, bad, appended } of readable.flatMap((file) => counted.get(file) ?? [])) {
      total.records += records + dropRepeats({ source: 'added-' }, appended).length
      total.bad += bad
    }
    return total
  }
}

/**
 * The earliest month with records in some strands, if any.
 * @param {Session} session
 * @param {Strand[]} strands
 */
export async function firstMonth(session, strands) {
  const requests = []
  for (const strand of strands) {
    for (const [name, shape] of Object.entries(shapes)) {
      if (shape.dated && strand.class?.includes(shape.class)) requests.push(listFiles(session, name, [strand]))
    }
  }
  const lists = await Promise.all(requests)
  const months = lists.flat().map((file) => file.month)
  return months.sort().at(0)
}
