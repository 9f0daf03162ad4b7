// Verifies a company's signature on a file of records.
import { Refusal } from '../../../../registry/client/js/index.js'
import { readSignature, verifySignature } from '../../../../registry/client/js/signed-records.js'
import { keyringOf, lookUpParty } from './parties.js'

/** @import { Session } from './session.js' */

/**
 * @typedef {object} Signer
 * @property {'signed' | 'void' | 'unchecked'} state "unchecked" if the company cannot be looked up now
 * @property {string} [company] its name, if the signature is valid
 */

/**
 * Returns who has signed a file, or undefined if it has no signature. It never throws.
 * @param {Session} session
 * @param {string} shape
 * @param {Blob} content
 * @returns {Promise<Signer | undefined>}
 */
export async function signerOf(session, shape, content) {
  try {
    const bytes = new Uint8Array(await content.arrayBuffer())
    const signature = await readSignature(bytes, { passport: session.id, shape })
    if (!signature) return undefined

    const company = await lookUpParty(session, signature.content.iss)
    if (!company.record) return { state: 'void' }
    if (company.stale) return { state: 'unchecked' }

    const keyring = await keyringOf(session, company.id, false)
    await verifySignature(signature, { company, keyring })
    return { state: 'signed', company: company.record.name ?? company.id }
  } catch (error) {
    const isVoid =
      error instanceof Refusal && ['false-signature', 'signer-inactive', 'epoch-changed'].includes(error.reason)
    return { state: isVoid ? 'void' : 'unchecked' }
  }
}
