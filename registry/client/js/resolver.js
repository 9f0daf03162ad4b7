// The method did:dcann for npm's did-resolver. It imports only the HTTP client, and nothing of the wallet.
import { Registry } from './registry.js'

/**
 * @typedef {object} VerificationMethod
 * @property {string} id
 * @property {string} type
 * @property {string} controller
 * @property {string} publicKeyMultibase
 * @property {string} [revoked]
 *
 * @typedef {{id: string, type: string, serviceEndpoint: string | string[]}} Service
 *
 * @typedef {object} DIDDocument
 * @property {string} id
 * @property {VerificationMethod[]} [verificationMethod]
 * @property {string[]} [authentication]
 * @property {string[]} assertionMethod
 * @property {Service[]} [service]
 *
 * @typedef {object} ResolutionResult
 * @property {DIDDocument | null} didDocument null after an error, and for a deactivated record
 * @property {{contentType?: string, error?: string, message?: string}} didResolutionMetadata
 * @property {{created?: string, updated?: string, versionId?: string, deactivated?: boolean,
 *   accreditation?: {status: string, epoch: number, roles: string[]}, withheld?: Record<string, string>,
 *   incomplete?: string, proved?: {asOf: string, stale?: boolean}}} didDocumentMetadata
 */

/**
 * @type {Record<string, string | undefined>} did-resolver's names for the errors of W3C DID Resolution that are final.
 */
const finalErrors = {
  'https://www.w3.org/ns/did#NOT_FOUND': 'notFound',
  'https://www.w3.org/ns/did#INVALID_DID': 'invalidDid',
  'https://www.w3.org/ns/did#INVALID_DID_URL': 'invalidDidUrl',
  'https://www.w3.org/ns/did#INVALID_OPTIONS': 'invalidOptions',
}

/**
 * The argument of did-resolver's `new Resolver`. It trusts the server at url, which should be your own
 * `dcann resolver`.
 *
 * An outage or a failed proof rejects the promise. It is no result, because did-resolver's cache would keep that for
 * ever. A resolver's stale answer counts as an outage, since it may list a key that was removed up to --max-stale ago.
 * @param {{url: string | URL, fresh?: boolean}} options with fresh, a resolver bypasses its cache and asks the registry
 * @returns {{dcann: (did: string, parsed?: {query?: string}) => Promise<ResolutionResult>}}
 */
export function getResolver({ url, fresh = false }) {
  if (!url) throw new TypeError('getResolver needs { url }, the address of a resolver or a registry')
  const registry = new Registry(url)
  const consistency = fresh ? 'linearizable' : undefined

  return {
    async dcann(did, parsed) {
      const result = await registry.resolve(did + versionIn(parsed?.query), { consistency })

      const { error } = result.didResolutionMetadata
      if (error) {
        const message = error.detail ?? error.title
        const name = finalErrors[error.type]
        if (!name) throw new Error(`${url} cannot resolve ${did}: ${message}`, { cause: error })
        return { ...result, didResolutionMetadata: { error: name, message } }
      }

      const { proved } = result.didDocumentMetadata
      if (proved?.stale) {
        throw new Error(`${url} cannot reach the registry of ${did}: its last answer is as of ${proved.asOf}`)
      }

      // In a document without this member, did-jwt would take every key for assertions, even an auth key.
      if (result.didDocument) result.didDocument.assertionMethod ??= []
      return result
    },
  }
}

/**
 * The part of a DID URL's query that selects a version of the document.
 * @param {string} [query]
 */
function versionIn(query) {
  const version = (query ?? '').split('&').filter((parameter) => /^version(Id|Time)=/.test(parameter))
  return version.length > 0 ? `?${version.join('&')}` : ''
}
