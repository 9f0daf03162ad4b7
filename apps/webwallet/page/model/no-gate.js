// Edits a strand at a provider that runs no gate, such as a plain web server.
//
// A strand is one of the holder's data folders. A gate is a vault's server.
import { disclose } from '../../../../registry/client/js/index.js'
import { gateOf } from './parties.js'
import { Problem } from './problem.js'
import { normalise, sameStrand } from './vaults.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Session } from './session.js' */

/**
 * Whether a provider may run no gate. A browser cannot always tell that from an outage.
 * @param {Session} session
 * @param {string} provider
 */
export const mayLackGate = (session, provider) =>
  gateOf(session, provider).then(
    () => false,
    (error) => Boolean(error.mayHaveNoGate) || error.reason === 'not-discovered',
  )

/**
 * Makes a public strand private without telling a gate. A grant to anyone then allows nothing, and editStrand revokes
 * it before the strand is public again.
 * @param {Session} session
 * @param {Strand} original
 * @param {Pick<Strand, 'class' | 'tags'>} changes
 */
export async function unlistWithoutGate(session, original, changes) {
  const disclosure = await disclose(normalise({ ...original, ...changes, visibility: 'granted' }))
  await session.change(async (draft) => {
    const old = session.strands.find(({ strand }) => strand.id === original.id)
    if (old && sameStrand(old.strand, disclosure.strand)) return
    if (!old || !sameStrand(old.strand, original)) throw new Problem('error.folder.changed')

    await draft.removeStrand(old.digest)
    await draft.addStrand(disclosure)
  })
}
