// What a first yes stores in a new passport. Each step can be repeated.
import { shapes } from '../../../../../registry/client/js/shapes.js'
import { emptyStrand } from './answer.js'
import { readDetails, saveDetails } from './details.js'
import { nameOf } from './parties.js'
import { Problem } from './problem.js'
import { ensureStrands } from './records.js'
import { offerOf } from './vaults.js'

/** @import { GrantRequest } from '../../../../../registry/client/js/index.js' */
/** @import { Part } from '../../../../../registry/client/js/import/index.js' */
/** @import { Session } from './session.js' */

/** The shapes whose records a request covers. @param {GrantRequest} request */
export const shapesAsked = ({ permission }) =>
  (permission.shapes ?? Object.keys(shapes)).filter((shape) => permission.class.includes(shapes[shape]?.class))

/** Throws if a vault says that it would refuse her, so that she makes no passport in vain.
 * @param {import('./vaults.js').Vault} vault @param {GrantRequest} request @param {string} invitation */
export async function demandFit(vault, { permission }, invitation) {
  const { gate, invitations } = await offerOf(vault)
  const words = { vault: vault.name }
  if ((permission.shapes && !gate.has('shapes')) || (permission.actions.includes('subscribe') && !gate.has('subscribe')))
    throw new Problem('error.first.unfit', words)
  if (invitations && !invitation) throw new Problem('error.first.invitation', words)
}

/**
 * Makes her strands, stores her records, and returns the strands for the grant.
 * @param {Session} session @param {GrantRequest} request
 * @param {object} given
 * @param {{ provider: string, invitation: string }} given.home
 * @param {string[]} given.filled the shapes of which she gives records
 * @param {import('./details.js').Details} given.typed
 * @param {Part[]} given.parts of her export
 * @param {string} given.folder the id of an empty strand, if she gives nothing to a request for whole strands
 * @param {(step: 'vault' | 'data') => void} onStep
 */
export async function storeFirst(session, request, { home, filled, typed, parts, folder }, onStep) {
  onStep('vault')
  const elsewhere = session.strands.find(({ strand }) => strand.provider !== home.provider)
  if (elsewhere) throw new Problem('error.first.elsewhere', { vault: await nameOf(session, elsewhere.strand.provider) })
  session.store.set('vault', home.provider)
  const strands = await ensureStrands(session, request.permission.shapes ? shapesAsked(request) : filled, home)
  if (strands.length === 0) return [await emptyStrand(session, request, folder, home)]
  onStep('data')
  await saveDetails(session, (await readDetails(session)).details, typed, home)
  if (parts.length > 0) await (await (await import('./import.js')).Import.plan(session, parts)).store(home, {})
  return strands
}
