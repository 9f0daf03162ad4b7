// Suggests tags from the holder's records. A confirmed tag is added to a private strand, and is used to rank offers.
//
// A strand is one of the holder's data folders. A shape is a type of record, such as "purchase".
import { Problem } from './problem.js'
import { eachFile, ensureStrand, listFiles, readFile, withoutRepeats } from './records.js'
import { yearUpTo } from './sums.js'
import { countMatches, rules, suggestions } from './tag-rules.js'
import { editStrand } from './vaults.js'

/** @import { Session } from './session.js' */
/** @import { Rule } from './tag-rules.js' */

const maxTags = 16 // of one strand

/**
 * The strands that have a tag.
 * @param {Session} session
 * @param {string} tag
 */
export const taggedWith = (session, tag) =>
  session.strands.map((disclosure) => disclosure.strand).filter((strand) => strand.tags?.includes(tag))

/**
 * What the rules suggest from this month and the eleven before, without the tags that the holder has.
 * @param {Session} session
 * @param {Parameters<typeof eachFile>[2]} options
 */
export async function suggestTags(session, options) {
  const thisMonth = new Date(session.now() * 1000).toISOString().slice(0, 7)
  const unusedRules = rules.filter((rule) => taggedWith(session, rule.tag).length === 0)
  const shapes = new Set(unusedRules.map((rule) => rule.shape))
  const lists = await Promise.all([...shapes].map((shape) => listFiles(session, shape)))
  const files = lists.flat().filter(({ month }) => month >= yearUpTo(thisMonth) && month <= thisMonth)

  const counts = new Map()
  const dropRepeats = withoutRepeats()

  /** @param {import('./records.js').RecordFile} file */
  async function countFile(file) {
    const { records } = await readFile(session, file)
    countMatches(counts, file.shape, dropRepeats(file, records))
  }

  await eachFile(files, countFile, options)
  return suggestions(counts).filter(({ rule }) => unusedRules.includes(rule))
}

/**
 * Adds the tag of a rule to the strand of its shape.
 * @param {Session} session
 * @param {Rule} rule
 */
export async function confirmTag(session, { tag, shape }) {
  const strand = await ensureStrand(session, shape)
  const tags = [...new Set([...(strand.tags ?? []), tag])]
  if (tags.length > maxTags) throw new Problem('error.tags.full', { count: maxTags })
  await editStrand(session, strand, { tags })
}

/**
 * Removes a tag from all strands.
 * @param {Session} session
 * @param {string} tag
 */
export async function removeTag(session, tag) {
  for (const strand of taggedWith(session, tag)) {
    await editStrand(session, strand, { tags: strand.tags?.filter((other) => other !== tag) })
  }
}
