// Keeps the number of private strands (the holder's data folders) out of the log of the country that she moves to.

/** @import { Disclosure } from '../../../../registry/client/js/index.js' */

/**
 * Leaves the providers' statements about private strands out of a closing proof, if there are any and the holder wants
 * that. Each would be an entry in the new country's log.
 * @param {string[]} pages
 * @param {Disclosure[]} privateStrands
 * @param {(ids: string[]) => Promise<boolean>} askToHide
 */
export async function withoutStatements(pages, privateStrands, askToHide) {
  /** @type {{ strands?: { disclosure: string, last?: unknown, chain?: unknown }[] }} */
  const page = JSON.parse(pages[pages.length - 1])
  const ids = []
  for (const placement of page.strands ?? []) {
    const strand = privateStrands.find(({ text }) => text === placement.disclosure)?.strand
    if (!strand || !placement.last) continue

    ids.push(strand.id)
    delete placement.last
    delete placement.chain
  }

  const hides = ids.length > 0 && (await askToHide(ids))
  return hides ? pages.with(-1, JSON.stringify(page)) : pages
}
