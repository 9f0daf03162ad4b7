// Stores the first data of a holder who creates a passport while approving a request. Each step is safe to retry.
//
// A strand is one of the holder's data folders. A shape is a type of record, such as "purchase".
import { shapes } from '../../../../registry/client/js/shapes.js'
import { ensureEmptyStrand } from './answer.js'
import { readDetails, saveDetails } from './details.js'
import { nameOf } from './parties.js'
import { Problem } from './problem.js'
import { ensureStrands } from './records.js'
import { offerOf } from './vaults.js'

/** @import { GrantRequest } from '../../../../registry/client/js/index.js' */
/** @import { Part } from '../../../importer/index.js' */
/** @import { Session } from './session.js' */

/**
 * The shapes whose records a request covers.
 * @param {GrantRequest} request
 */
export const shapesOfRequest = ({ permission }) =>
  (permission.shapes ?? Object.keys(shapes)).filter((shape) => permission.class.includes(shapes[shape]?.class))

/**
 * Throws if a vault requires an invitation, and there is none. This is checked before the passport is created.
 * @param {import('./vaults.js').Vault} vault
 * @param {string} invitation
 */
export async function requireInvitation(vault, invitation) {
  const { invitations } = await offerOf(vault)
  if (invitations && !invitation) throw new Problem('error.first.invitation', { vault: vault.name })
}

/**
 * Makes the holder's strands, stores her records, and returns the strands for the grant.
 * @param {Session} session
 * @param {GrantRequest} request
 * @param {object} form
 * @param {{ provider: string, invitation: string }} form.home the chosen vault
 * @param {string[]} form.filled the shapes for which there are records
 * @param {import('./details.js').Details} form.typed the name and addresses
 * @param {Part[]} form.parts the parsed export to import
 * @param {string} form.folder the id for an empty strand, which is created if there is no other
 * @param {(step: 'vault' | 'data') => void} onStep
 */
export async function storeInitialData(session, request, { home, filled, typed, parts, folder }, onStep) {
  onStep('vault')
  // An earlier attempt may have used another vault, but a grant covers only one.
  const elsewhere = session.strands.find(({ strand }) => strand.provider !== home.provider)
  if (elsewhere) throw new Problem('error.first.elsewhere', { vault: await nameOf(session, elsewhere.strand.provider) })
  session.store.set('vault', home.provider)

  const wanted = request.permission.shapes ? shapesOfRequest(request) : filled
  const strands = await ensureStrands(session, wanted, home)
  if (strands.length === 0) return [await ensureEmptyStrand(session, request, folder, home)]

  onStep('data')
  const { details } = await readDetails(session)
  await saveDetails(session, details, typed, home)
  if (parts.length > 0) {
    const { Import } = await import('./import.js')
    const plan = await Import.plan(session, parts)
    await plan.store(home, {})
  }
  return strands
}
