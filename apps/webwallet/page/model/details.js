// The holder's name, email address and postal address. Each is one record in a strand of its own, so that she can share
// them apart.
//
// A strand is one of the holder's data folders. A shape is a type of record, such as "purchase".
import { checkRecord } from '../../../../registry/client/js/shapes.js'
import { Problem } from './problem.js'
import { changeFile, ensureStrand, listFiles, readFile, strandsOf } from './records.js'

/** @import { Entry } from './records.js' */
/** @import { Session } from './session.js' */

/** @typedef {Record<string, string>} Details by OpenID Connect's names */

/** The members of each shape that the holder can edit. An address record nests them under `address`. */
export const fields = {
  name: ['name', 'given_name', 'family_name'],
  email: ['email'],
  address: ['street_address', 'postal_code', 'locality', 'region', 'country', 'formatted'],
}

/** @typedef {keyof typeof fields} DetailShape */

const detailShapes = /** @type {DetailShape[]} */ (Object.keys(fields))

/**
 * @param {DetailShape} shape
 * @param {Entry | undefined} record
 * @returns {Entry}
 */
const membersOf = (shape, record) => (shape === 'address' ? record?.address : record) ?? {}

/**
 * Returns the values of all fields, and the number of invalid lines in their files.
 * @param {Session} session
 */
export async function readDetails(session) {
  const results = await Promise.all(detailShapes.map((shape) => readShape(session, shape)))

  /** @type {Details} */
  const details = {}
  let bad = 0
  for (const { shape, contents } of results) {
    const [record] = contents.flatMap((content) => content.records)
    const members = membersOf(shape, record)
    for (const field of fields[shape]) details[field] = members[field] ?? ''
    for (const content of contents) bad += content.bad
  }
  return { details, bad }
}

/**
 * @param {Session} session
 * @param {DetailShape} shape
 */
async function readShape(session, shape) {
  const files = await listFiles(session, shape)
  const contents = await Promise.all(files.map((file) => readFile(session, file)))
  return { shape, contents }
}

/**
 * A record with some members changed, or undefined if none of the holder's fields is left. An empty text removes a
 * member.
 * @param {DetailShape} shape
 * @param {Entry | undefined} record
 * @param {Details} changes
 */
export function withChanges(shape, record, changes) {
  const members = { ...membersOf(shape, record) }
  for (const field of fields[shape].filter((field) => field in changes)) {
    if (changes[field]) members[field] = changes[field]
    else delete members[field]
  }
  if (!fields[shape].some((field) => field in members)) return undefined

  const changed = shape === 'address' ? { id: shape, ...record, address: members } : { id: shape, ...members }
  // checkRecord returns what is wrong with the record, if anything.
  if (checkRecord(shape, changed)) throw new Problem(`error.details.${shape}`)
  return changed
}

/**
 * Stores the fields that the holder has changed, in every strand that has their record. It stores nothing if one is
 * invalid.
 * @param {Session} session
 * @param {Details} original the values that the form showed
 * @param {Details} submitted the values that were submitted
 * @param {{ provider?: string, invitation?: string }} vault for the strands that the holder lacks
 */
export async function saveDetails(session, original, submitted, vault) {
  const changes = Object.fromEntries(Object.entries(submitted).filter(([field, text]) => text !== original[field]))
  const changed = detailShapes.filter((shape) => fields[shape].some((field) => field in changes))
  for (const shape of changed) withChanges(shape, undefined, submitted) // throws if a field is invalid

  // New strands go to the vault of the existing ones: a grant covers one vault, and a login asks for all three shapes.
  const sibling = detailShapes
    .flatMap((shape) => strandsOf(session, shape))
    .find((strand) => strand.visibility !== 'public')
  const home = { ...vault, provider: vault.provider ?? sibling?.provider }

  for (const shape of changed) {
    /** @type {import('./records.js').Location[]} */
    const files = await listFiles(session, shape)
    if (files.length === 0) {
      const strand = await ensureStrand(session, shape, home)
      files.push({ strand, name: `${shape}/current.ndjson` })
    }

    for (const file of files) {
      await changeFile(session, file, ([first, ...others]) => {
        const record = withChanges(shape, first, first ? changes : submitted)
        return record ? [record, ...others] : []
      })
    }
  }
}
