// Her name, email address and postal address. Each is one record in a strand of its own, so that she can share them apart.
import { checkRecord } from '../../../../../registry/client/js/shapes.js'
import { Problem } from './problem.js'
import { changeFile, ensureStrand, listFiles, readFile, strandsOf } from './records.js'

/** @import { Entry } from './records.js' */
/** @import { Session } from './session.js' */

/** @typedef {Record<string, string>} Details by OpenID Connect's names */

/** The members of each shape that she can edit. Those of an address lie in its member address. */
export const fields = {
  name: ['name', 'given_name', 'family_name'],
  email: ['email'],
  address: ['street_address', 'postal_code', 'locality', 'region', 'country', 'formatted'],
}

/** @typedef {keyof typeof fields} Small */

const small = /** @type {Small[]} */ (Object.keys(fields))

/** @param {Small} shape @param {Entry | undefined} record @returns {Entry} */
const membersOf = (shape, record) => (shape === 'address' ? record?.address : record) ?? {}

/** @param {Session} session */
export async function readDetails(session) {
  const read = await Promise.all(small.map(async (shape) => {
    const files = await Promise.all((await listFiles(session, shape)).map((file) => readFile(session, file)))
    const members = membersOf(shape, files.flatMap((file) => file.records)[0])
    return { pairs: fields[shape].map((field) => [field, members[field] ?? '']), bad: files.reduce((n, f) => n + f.bad, 0) }
  }))
  /** @type {Details} */
  const details = Object.fromEntries(read.flatMap((r) => r.pairs))
  return { details, bad: read.reduce((n, r) => n + r.bad, 0) }
}

/**
 * A record with some members changed, or undefined if none of her fields is left. An empty text removes a member.
 * @param {Small} shape @param {Entry | undefined} record @param {Details} changes
 */
export function withChanges(shape, record, changes) {
  const members = { ...membersOf(shape, record) }
  for (const field of fields[shape].filter((field) => field in changes)) {
    if (changes[field]) members[field] = changes[field]
    else delete members[field]
  }
  if (!fields[shape].some((field) => field in members)) return undefined
  const changed = shape === 'address' ? { id: shape, ...record, address: members } : { id: shape, ...members }
  if (checkRecord(shape, changed)) throw new Problem(`error.details.${shape}`)
  return changed
}

/**
 * Stores the fields that she has changed, in every strand that has their record. It stores nothing if one is invalid.
 * @param {Session} session @param {Details} seen @param {Details} typed
 * @param {{ provider?: string, invitation?: string }} vault for the strands that she lacks
 */
export async function saveDetails(session, seen, typed, vault) {
  const changes = Object.fromEntries(Object.entries(typed).filter(([field, text]) => text !== seen[field]))
  const changed = small.filter((shape) => fields[shape].some((field) => field in changes))
  for (const shape of changed) withChanges(shape, undefined, typed)
  // One grant is for one vault, and a login asks for all three shapes.
  const beside = small.flatMap((shape) => strandsOf(session, shape)).find((strand) => strand.visibility !== 'public')
  const home = { ...vault, provider: vault.provider ?? beside?.provider }
  for (const shape of changed) {
    const name = `${shape}/current.ndjson`
    const found = await listFiles(session, shape)
    for (const file of found.length > 0 ? found : [{ strand: await ensureStrand(session, shape, home), name }]) {
      await changeFile(session, file, ([first, ...others]) => {
        const record = withChanges(shape, first, first ? changes : typed)
        return record ? [record, ...others] : []
      })
    }
  }
}
