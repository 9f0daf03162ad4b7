// Which company vouches for a file of records.
import { Refusal } from '../../../../../registry/client/js/index.js'
import { readSignature, verifySignature } from '../../../../../registry/client/js/signed-records.js'
import { keyringOf, party } from './parties.js'

/** @import { Session } from './session.js' */

/** @typedef {{ state: 'signed' | 'void' | 'unchecked', company?: string }} Signer unchecked: its company cannot be proved now */

/** Returns undefined for a file without a signature. It never fails.
 * @param {Session} session @param {string} shape @param {Blob} content @returns {Promise<Signer | undefined>} */
export async function signerOf(session, shape, content) {
  try {
    const signature = await readSignature(new Uint8Array(await content.arrayBuffer()), { passport: session.id, shape })
    if (!signature) return undefined
    const company = await party(session, signature.content.iss)
    if (!company.record) return { state: 'void' }
    if (company.stale) return { state: 'unchecked' }
    await verifySignature(signature, { company, keyring: await keyringOf(session, company.id, false) })
    return { state: 'signed', company: company.record.name ?? company.id }
  } catch (error) {
    const isVoid = error instanceof Refusal && ['false-signature', 'signer-inactive', 'epoch-changed'].includes(error.reason)
    return { state: isVoid ? 'void' : 'unchecked' }
  }
}
