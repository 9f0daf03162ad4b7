// Tags from her records. A tag that she confirms becomes a tag of a private strand, where offers are matched with it.
import { Problem } from './problem.js'
import { eachFile, ensureStrand, listFiles, readFile, withoutRepeats } from './records.js'
import { yearUpTo } from './sums.js'
import { countMatches, rules, suggestions } from './tag-rules.js'
import { editStrand } from './vaults.js'

/** @import { Session } from './session.js' */
/** @import { Rule } from './tag-rules.js' */

const mostTags = 16 // of one strand

/** The strands that have a tag. @param {Session} session @param {string} tag */
export const taggedWith = (session, tag) => session.strands.map((d) => d.strand).filter((strand) => strand.tags?.includes(tag))

/** What the rules suggest from this month and the eleven before, without the tags that she has.
 * @param {Session} session @param {Parameters<typeof eachFile>[2]} options */
export async function suggestTags(session, options) {
  const now = new Date(session.now() * 1000).toISOString().slice(0, 7)
  const open = rules.filter((rule) => taggedWith(session, rule.tag).length === 0)
  const files = await Promise.all([...new Set(open.map((rule) => rule.shape))].map((shape) => listFiles(session, shape)))
  const counts = new Map(), once = withoutRepeats()
  await eachFile(files.flat().filter(({ month }) => month >= yearUpTo(now) && month <= now),
    async (file) => countMatches(counts, file.shape, once(file, (await readFile(session, file)).records)), options)
  return suggestions(counts).filter(({ rule }) => open.includes(rule))
}

/** @param {Session} session @param {Rule} rule */
export async function confirmTag(session, { tag, shape }) {
  const strand = await ensureStrand(session, shape)
  const tags = [...new Set([...(strand.tags ?? []), tag])]
  if (tags.length > mostTags) throw new Problem('error.tags.full', { count: mostTags })
  await editStrand(session, strand, { tags })
}

/** Takes a tag from all her strands. @param {Session} session @param {string} tag */
export async function removeTag(session, tag) {
  for (const strand of taggedWith(session, tag))
    await editStrand(session, strand, { tags: strand.tags?.filter((other) => other !== tag) })
}
