// The kinds of identity links, their claims, and how a company asks for them (apps/FORMAT.md, "Identity
// links").
//
// An identity link is an attestor's signed statement about the holder, such as a bank's about her name and IBAN.
import { utf8 } from './bytes.js'
import { ensure, ensureKnownMembers, isUniqueList, matches, quote } from './form.js'

/**
 * @typedef {'passport' | 'mobile' | 'broadband' | 'bank'} LinkKind
 * @typedef {'low' | 'substantial' | 'high'} Assurance
 * @typedef {Record<string, string | boolean | Record<string, string>>} Claims
 * @typedef {{kind: LinkKind, claims: string[], optional: string[], assurance: Assurance}} LinkAsk
 *   The holder must show `claims`, and may withhold `optional`. `assurance` is the lowest level that is accepted.
 */

/**
 * The claims of each kind.
 * @type {Readonly<Record<LinkKind, string[]>>}
 */
export const linkKinds = {
  passport: ['given_name', 'family_name', 'birthdate', 'age_over_18'],
  mobile: ['phone_number'],
  broadband: ['name', 'address'],
  bank: ['name', 'iban'],
}

export const levels = ['low', 'substantial', 'high']

/**
 * The credential type (vct in SD-JWT VC) of a kind of link.
 * @param {string} kind
 */
export const vctOf = (kind) => `urn:dcann:link:${kind}`

/** @param {unknown} vct */
export function kindOf(vct) {
  const kind = Object.keys(linkKinds).find((kind) => vctOf(kind) === vct)
  ensure(kind, `vct ${quote(vct)}: expected urn:dcann:link: and passport, mobile, broadband or bank`)
  return /** @type {LinkKind} */ (kind)
}

const isPrintable = matches(/^[^\p{Cc}\p{Cs}\u202a-\u202e\u2066-\u2069]+$/u)

/** @param {any} value */
const isText = (value) => isPrintable(value) && utf8(value).length <= 200

/** @param {any} value */
function isDate(value) {
  if (!matches(/^\d{4}-\d\d-\d\d$/)(value)) return false
  const normalised = new Date(value).toJSON() ?? '' // 30 February becomes a day in March
  return normalised.startsWith(value)
}

/** @param {any} value */
function isIBAN(value) {
  if (!matches(/^[A-Z]{2}\d\d[A-Z\d]{11,30}$/)(value)) return false

  // The checksum of ISO 13616, with A = 10 to Z = 35.
  const rotated = value.slice(4) + value.slice(0, 4)
  const digits = [...rotated].map((character) => parseInt(character, 36)).join('')
  return BigInt(digits) % 97n === 1n
}

const addressParts = ['street_address', 'postal_code', 'locality', 'region', 'country', 'formatted']

/** @param {any} value */
function isAddress(value) {
  const parts = Object.keys(value ?? {})
  return isUniqueList(parts, addressParts.length, (part) => addressParts.includes(part) && isText(value[part]))
}

/** @type {Record<string, {dataClass: string, isValid: (value: unknown) => boolean}>} */
const claimRules = {
  given_name: { dataClass: 'Name', isValid: isText },
  family_name: { dataClass: 'Name', isValid: isText },
  name: { dataClass: 'Name', isValid: isText },
  birthdate: { dataClass: 'BirthDate', isValid: isDate },
  age_over_18: { dataClass: 'AgeRange', isValid: (value) => typeof value === 'boolean' },
  phone_number: { dataClass: 'TelephoneNumber', isValid: matches(/^\+[1-9]\d{6,14}$/) },
  address: { dataClass: 'PhysicalAddress', isValid: isAddress },
  iban: { dataClass: 'BankAccount', isValid: isIBAN },
}

/**
 * Validates a claim. The error omits the value, since it may be logged.
 * @param {LinkKind} kind
 * @param {any} claim
 * @param {unknown} value
 */
export function checkClaim(kind, claim, value) {
  ensure(linkKinds[kind].includes(claim), `a link of the kind ${kind} has no claim ${quote(claim)}`)
  ensure(claimRules[claim].isValid(value), `the claim ${claim} has a value of the wrong form`)
}

/**
 * Adds the data classes of the named claims to a permission.
 * @template {{class: string[]}} P
 * @param {P} permission
 * @param {string[]} names
 * @returns {P}
 */
export function withClaims(permission, names) {
  const classes = names.map((name) => `https://w3id.org/dpv/pd#${claimRules[name].dataClass}`)
  return { ...permission, class: [...permission.class, ...classes] }
}

/**
 * Reads the entries of authorization_details after the first.
 * @param {any[]} details
 * @returns {LinkAsk[]}
 */
export function readLinkAsks(details) {
  const asks = details.map(readLinkAsk)
  const kinds = new Set(asks.map((ask) => ask.kind))
  ensure(kinds.size === asks.length, 'authorization_details: expected each kind of link once')
  return asks
}

/**
 * @param {any} detail
 * @returns {LinkAsk}
 */
function readLinkAsk(detail) {
  ensureKnownMembers(detail, 'an entry that asks for a link', ['type', 'vct', 'claims', 'optional', 'assurance'])
  const { type, vct, claims = [], optional = [], assurance = 'low' } = detail
  ensure(type === 'urn:dcann:link', `type ${quote(type)}: expected urn:dcann:link after the first entry`)
  const kind = kindOf(vct)

  const message = `claims and optional: expected some of ${linkKinds[kind].join(', ')}, none twice`
  for (const list of [detail.claims, detail.optional]) {
    ensure(list === undefined || isUniqueList(list, 16, (claim) => linkKinds[kind].includes(claim)), message)
  }
  for (const claim of claims) ensure(!optional.includes(claim), message)

  ensure(levels.includes(assurance), `assurance ${quote(assurance)}: expected low, substantial or high`)
  return { kind, claims, optional, assurance }
}
