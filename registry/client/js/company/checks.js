// The checks of apps/FORMAT.md, "Reading with any OAuth client". They do no I/O. Each call of check has a
// vector in resolver/company/testdata/vectors.json that fails without it.
import { isDeepStrictEqual } from 'node:util'
import { day, formatTime, isID, isName, quote } from '../form.js'
import { permissionMembers } from '../permission.js'
import { check } from './errors.js'

/**
 * @import { Grant } from '../grants.js'
 * @import { GrantRequest } from '../request.js'
 * @import { Party } from './resolver.js'
 * @typedef {{provider: string, name: string}} GrantAddress
 */

const clockSkew = 60
const maxClockLead = 25 * 3600 // a wallet adopts its gate's clock, if that is off by up to a day
const maxSuccessors = 32

/**
 * @param {URLSearchParams} query
 * @param {string} state the request's
 * @returns {GrantAddress}
 */
export function readCallback(query, state) {
  for (const name of ['state', 'error', 'provider', 'grant']) {
    check(query.getAll(name).length <= 1, 'wrong-answer', `the callback has the parameter ${name} twice`)
  }
  check(query.get('state') === state, 'wrong-answer', "the callback's state is not that of this request")
  check(query.get('error') !== 'access_denied', 'access-denied', 'the customer declined the request')
  check(!query.has('error'), 'wrong-answer', `the wallet returned the error ${quote(query.get('error'))}`)

  const provider = query.get('provider') ?? ''
  const name = query.get('grant') ?? ''
  check(isID(provider), 'wrong-answer', 'the callback has no valid parameter provider')
  check(isName(name), 'wrong-answer', 'the callback has no valid parameter grant')
  return { provider, name }
}

/** @param {Party} party */
export function checkFresh({ id, proof }) {
  check(!proof?.stale, 'country-unreachable', `the resolver has only a stale record of ${id}: try again later`)
}

/**
 * Returns the URL of an accredited provider's gate.
 * @param {Party} party
 * @returns {string}
 */
export function issuerOf({ id, status, organisation, record }) {
  const content = /** @type {any} */ (record)
  check(status === 'active', 'provider-inactive', `the provider ${id} does not exist, or has closed`)
  check(organisation?.status === 'active', 'provider-inactive', `the provider ${id} is not accredited`)
  check(content.roles.includes('provider'), 'provider-inactive', `${id} is not a vault provider`)
  return content.endpoints[0].url
}

/**
 * Anybody can register another provider's URL, so the gate must confirm whose it is.
 * @param {Record<string, unknown>} metadata
 * @param {string} provider
 * @param {string} issuer
 */
export function checkMetadata(metadata, provider, issuer) {
  check(metadata.issuer === issuer, 'wrong-gate', `the gate at ${issuer} names another issuer`)
  check(metadata.dcann_provider === provider, 'wrong-gate', `the gate at ${issuer} does not belong to ${provider}`)
}

/**
 * @param {Grant} grant as a gate has returned it
 * @param {GrantAddress} address
 * @param {string} company
 * @param {number} [now] in seconds
 */
export function checkClaims({ name, content }, address, company, now = Date.now() / 1000) {
  check(name === address.name, 'wrong-gate', `the gate returned another grant than ${address.name}`)
  check(content.aud === address.provider, 'wrong-gate', 'the gate returned a grant for another vault')
  check(content.grantee.id === company, 'wrong-gate', 'the gate returned a grant for another company')

  check(now < content.exp, 'expired', `the grant expired at ${formatTime(content.exp)}: send a new request`)
  check(content.iat <= now + maxClockLead, 'wrong-gate', 'the gate returned a grant that is dated in the future')
}

/**
 * @param {Grant} grant
 * @param {Party} holder
 */
export async function checkSignature(grant, { id, status, record }) {
  check(status === 'active', 'passport-inactive', `${id} does not exist, or was deactivated or erased`)

  const key = record?.keys?.find((listed) => listed.id === grant.keyId)
  check(key, 'key-gone', `${id} does not list the key ${grant.keyId}, which signed the grant`)
  check(key.use.includes('grant'), 'key-gone', `the key ${key.id} of ${id} may not sign grants`)
  check(await grant.signedBy(key.key), 'wrong-gate', `the gate returned a grant that ${id} has not signed`)

  const lastUse = (key.retired ?? Infinity) + clockSkew
  check(grant.content.iat <= lastUse, 'key-gone', `${id} retired the key ${key.id} before it signed the grant`)
}

/**
 * @param {Grant} grant
 * @param {Party} company
 */
export function checkEpoch({ content }, { organisation }) {
  const message = 'the grant is for another owner of this company: send a new request'
  check(content.grantee.epoch === organisation?.epoch, 'epoch-changed', message)
}

/**
 * Returns the granted paths that a token opens now, each with the classes of its data.
 * @param {Grant} grant
 * @param {string} issuer
 * @param {unknown} details the token's authorization_details
 */
export function usablePaths({ content }, issuer, details) {
  const entries = Array.isArray(details) ? details.filter((entry) => Array.isArray(entry?.locations)) : []

  /** @type {Map<string, string[]>} */
  const usable = new Map()
  for (const path of content.paths) {
    const location = `${issuer}${path}/`
    const entry = entries.find(({ locations }) => locations.includes(location))
    const classes = entry?.dcann_classes?.[location]
    if (entry) usable.set(path, Array.isArray(classes) ? classes : content.class)
  }
  check(usable.size > 0, 'wrong-gate', `the gate at ${issuer} returned no strand URL of the grant`)
  return usable
}

/**
 * @param {Grant} grant
 * @param {GrantRequest} request
 */
export function checkAnswers({ content }, request) {
  check(content.nonce === request.nonce, 'wrong-answer', 'the grant answers another request')
  check(content.exp - content.iat <= request.days * day, 'wrong-answer', 'the grant lasts longer than requested')
  check(!content.links, 'wrong-answer', 'the grant has identity links that were not requested')
  checkSameTerms(content, request.permission, 'wrong-answer')
}

/**
 * @param {Record<string, any>} problem a gate's error with the reason replaced
 * @param {number} followed how many successors came before
 * @returns {GrantAddress}
 */
export function readSuccessor({ provider, successor }, followed) {
  check(followed < maxSuccessors, 'false-successor', `the gates name more than ${maxSuccessors} successors in a row`)
  check(isID(provider), 'false-successor', 'the gate says that the grant was replaced, but names no provider')
  check(isName(successor), 'false-successor', 'the gate says that the grant was replaced, but names no successor')
  return { provider, name: successor }
}

/**
 * @param {string} provider as the customer has sent it
 * @param {string} name
 * @returns {GrantAddress}
 */
export function readNamedSuccessor(provider, name) {
  const message = "expected the new grant's provider, such as did:dcann:fr:bciq…, and then its name, such as bciq…"
  check(isID(provider) && isName(name), 'false-successor', message)
  return { provider, name }
}

/**
 * A gate does not return replaced grants, so the last grant of a chain is compared with the stored one.
 * @param {Grant} successor
 * @param {Grant} stored
 * @param {string} previous the name of the grant directly before successor
 */
export function checkSucceeds({ content }, { content: old }, previous) {
  check(content.replaces === previous, 'false-successor', `the new grant does not replace ${previous}`)
  check(content.iss === old.iss, 'false-successor', 'the new grant is from another passport')
  check(isDeepStrictEqual(content.grantee, old.grantee), 'false-successor', 'the new grant is for another company')
  check(content.nonce === old.nonce, 'false-successor', 'the new grant answers another request')
  checkSameTerms(content, old, 'false-successor')
}

/**
 * Compares every term, also those that only one side has. The gate cannot do that, since it never sees the request.
 * @param {Record<string, any>} granted
 * @param {Record<string, any>} offered
 * @param {string} reason
 */
function checkSameTerms(granted, offered, reason) {
  check((granted.since ?? '') >= (offered.since ?? ''), reason, 'the grant starts in an earlier month than agreed')

  const unordered = (/** @type {unknown} */ value) => (Array.isArray(value) ? new Set(value) : value)
  for (const term of permissionMembers.filter((member) => member !== 'since')) {
    const isSame = isDeepStrictEqual(unordered(granted[term]), unordered(offered[term]))
    check(isSame, reason, `the grant's ${term} is not what the company offered`)
  }
}
