// The records that a permission gives. Files are chosen by their names, as the gate chooses them.
import { readFileName } from '../../../../../registry/client/js/permission.js'
import { parseName, shapes } from '../../../../../registry/client/js/shapes.js'
import { fitting } from './answer.js'
import { gateOf, nameOf } from './parties.js'
import { Problem } from './problem.js'
import { eachFile, findStrand, listFiles, listFolder, readFile, withoutRepeats } from './records.js'
import { samePlace } from './vaults.js'

/** @import { GrantRequest, Strand } from '../../../../../registry/client/js/index.js' */
/** @import { Session } from './session.js' */

/** @typedef {{ strand: Strand, name: string, shape: string, month?: string }} ShapedFile of any shape, known or not */

/** Throws unless a vault enforces shapes and since. @param {Session} session @param {string} provider */
export async function demandShapes(session, provider) {
  const { dcann_features: features } = await (await gateOf(session, provider)).gate.metadata()
  if (!Array.isArray(features) || !features.includes('shapes'))
    throw new Problem('error.request.noShapes', { vault: await nameOf(session, provider) })
}

/** Throws unless a vault can tell a company of changes. @param {Session} session @param {string} provider */
export async function demandSubscribe(session, provider) {
  const { gate } = await gateOf(session, provider)
  await gate.metadata()
  if (!gate.has('subscribe')) throw new Problem('error.request.noSubscribe', { vault: await nameOf(session, provider) })
}

/** @param {Session} session @param {Strand} strand @param {string} shape @returns {Promise<ShapedFile[]>} */
async function shapedFiles(session, strand, shape) {
  return (await listFolder(session, strand, shape)).flatMap(({ name }) => {
    const parts = readFileName(name)
    return parts ? [{ strand, name, shape, month: parts.month }] : []
  })
}

/**
 * What she has for a request with shapes.
 * - strands have such files, or would get them from an import.
 * - files are theirs, of all months, newest first.
 * - homeless are the shapes that she has no strand for. A yes makes those strands.
 * - errors say why other strands cannot be shared now.
 * @param {Session} session @param {GrantRequest} request
 */
export async function holdings(session, request) {
  const { shapes: asked = [], class: classes } = request.permission
  const known = asked.filter((shape) => classes.includes(shapes[shape]?.class))
  /** @type {unknown[]} */
  const errors = []
  const fit = fitting(session, request)
  const homes = await Promise.all(known.map((shape) => findStrand(session, shape).catch((error) => {
    errors.push(error)
    return null
  })))
  if (homes.some((home) => home && !fit.some((strand) => samePlace(strand, home))))
    errors.push(new Problem('error.request.otherKinds'))
  const held = await Promise.all(fit.map(async (strand) => {
    try {
      const files = (await Promise.all(asked.map((shape) => shapedFiles(session, strand, shape)))).flat()
      if (files.length === 0 && !homes.some((home) => home && samePlace(home, strand))) return []
      await demandShapes(session, strand.provider)
      return [{ strand, files }]
    } catch (error) {
      errors.push(error)
      return []
    }
  }))
  return {
    strands: held.flat().map(({ strand }) => strand),
    files: held.flat().flatMap(({ files }) => files).sort((a, b) => (b.month ?? '').localeCompare(a.month ?? '')),
    homeless: known.filter((_, i) => homes[i] === undefined),
    errors,
  }
}

/** Returns a function that counts what files hold. It reads each file once. other counts files that it cannot read as records.
 * @param {Session} session */
export function counter(session) {
  /** @type {Map<ShapedFile, { records: number, bad: number, appended: import('./records.js').Entry[] }>} */
  const counted = new Map()
  return async (/** @type {ShapedFile[]} */ files, /** @type {AbortSignal} */ signal) => {
    const readable = files.filter(({ name }) => parseName(name))
    await eachFile(readable.filter((file) => !counted.has(file)), async (file) => {
      const { records, bad } = await readFile(session, file)
      const appended = parseName(file.name)?.source?.startsWith('added-') ? records : []
      counted.set(file, { records: records.length - appended.length, bad, appended })
    }, { signal })
    const sum = (/** @type {'records' | 'bad'} */ what) => readable.reduce((n, file) => n + (counted.get(file)?.[what] ?? 0), 0)
    const appended = withoutRepeats()({ source: 'added-' }, readable.flatMap((file) => counted.get(file)?.appended ?? []))
    return { records: sum('records') + appended.length, bad: sum('bad'), other: files.length - readable.length }
  }
}

/** The first month of which strands hold records, if they do. @param {Session} session @param {Strand[]} strands */
export async function firstMonth(session, strands) {
  const lists = strands.flatMap((strand) => Object.keys(shapes)
    .filter((shape) => shapes[shape].dated && strand.class?.includes(shapes[shape].class))
    .map((shape) => listFiles(session, shape, [strand])))
  return (await Promise.all(lists)).flat().map((file) => file.month).sort().at(0)
}
