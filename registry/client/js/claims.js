// The kinds of identity links, their claims, and how a company asks for them (FORMAT.md, "Identity links").
import { utf8 } from './bytes.js'
import { demand, demandOnly, isSet, matches, quote } from './form.js'

/**
 * @typedef {'passport' | 'mobile' | 'broadband' | 'bank'} LinkKind
 * @typedef {'low' | 'substantial' | 'high'} Assurance
 * @typedef {Record<string, string | boolean | Record<string, string>>} Claims
 * @typedef {{kind: LinkKind, claims: string[], optional: string[], assurance: Assurance}} LinkAsk
 *   She must show claims, and may withhold optional. assurance is the lowest that the company takes.
 */

/** The claims of each kind. @type {Readonly<Record<LinkKind, string[]>>} */
export const linkKinds = {
  passport: ['given_name', 'family_name', 'birthdate', 'age_over_18'],
  mobile: ['phone_number'],
  broadband: ['name', 'address'],
  bank: ['name', 'iban'],
}

export const levels = ['low', 'substantial', 'high']
export const vctOf = (/** @type {string} */ kind) => `urn:dcann:link:${kind}`

/** @param {unknown} vct */
export function kindOf(vct) {
  const kind = Object.keys(linkKinds).find((kind) => vctOf(kind) === vct)
  demand(kind, `vct ${quote(vct)}: expected urn:dcann:link: and passport, mobile, broadband or bank`)
  return /** @type {LinkKind} */ (kind)
}

const isText = (/** @type {any} */ value) =>
  matches(/^[^\p{Cc}\p{Cs}\u202a-\u202e\u2066-\u2069]+$/u)(value) && utf8(value).length <= 200

const isDate = (/** @type {any} */ value) =>
  matches(/^\d{4}-\d\d-\d\d$/)(value) && Boolean(new Date(value).toJSON()?.startsWith(value))

/** @param {any} value */
function isIBAN(value) {
  if (!matches(/^[A-Z]{2}\d\d[A-Z\d]{11,30}$/)(value)) return false
  return BigInt([...value.slice(4), ...value.slice(0, 4)].map((c) => parseInt(c, 36)).join('')) % 97n === 1n
}

const addressParts = ['street_address', 'postal_code', 'locality', 'region', 'country', 'formatted']

const isAddress = (/** @type {any} */ value) =>
  isSet(Object.keys(value ?? {}), addressParts.length, (part) => addressParts.includes(part) && isText(value[part]))

/** The class of each claim, and the form of its value. @type {Record<string, [string, (value: unknown) => boolean]>} */
const claims = {
  given_name: ['Name', isText],
  family_name: ['Name', isText],
  name: ['Name', isText],
  birthdate: ['BirthDate', isDate],
  age_over_18: ['AgeRange', (value) => typeof value === 'boolean'],
  phone_number: ['TelephoneNumber', matches(/^\+[1-9]\d{6,14}$/)],
  address: ['PhysicalAddress', isAddress],
  iban: ['BankAccount', isIBAN],
}

/** The message names no value, since it may be logged. @param {LinkKind} kind @param {any} claim @param {unknown} value */
export function checkClaim(kind, claim, value) {
  demand(linkKinds[kind].includes(claim), `a link of the kind ${kind} has no claim ${quote(claim)}`)
  demand(claims[claim][1](value), `the claim ${claim} has a value of the wrong form`)
}

/** The permission that an accredited use must cover, if these claims are shown too.
 * @template {{class: string[]}} P @param {P} permission @param {string[]} names @returns {P} */
export const withClaims = (permission, names) => ({
  ...permission,
  class: [...permission.class, ...names.map((name) => `https://w3id.org/dpv/pd#${claims[name][0]}`)],
})

/** Reads the entries of authorization_details after the first. @param {any[]} details @returns {LinkAsk[]} */
export function readLinkAsks(details) {
  const asks = details.map((detail) => {
    demandOnly(detail, 'an entry that asks for a link', ['type', 'vct', 'claims', 'optional', 'assurance'])
    const { type, vct, claims = [], optional = [], assurance = 'low' } = detail
    demand(type === 'urn:dcann:link', `type ${quote(type)}: expected urn:dcann:link after the first entry`)
    const kind = kindOf(vct)
    const known = (/** @type {string} */ claim) => linkKinds[kind].includes(claim)
    demand(
      [detail.claims, detail.optional].every((list) => list === undefined || isSet(list, 16, known)) &&
        !claims.some((/** @type {string} */ claim) => optional.includes(claim)),
      `claims and optional: expected some of ${linkKinds[kind].join(', ')}, none twice`,
    )
    demand(levels.includes(assurance), `assurance ${quote(assurance)}: expected low, substantial or high`)
    return { kind, claims, optional, assurance }
  })
  demand(new Set(asks.map((ask) => ask.kind)).size === asks.length, 'authorization_details: expected each kind of link once')
  return asks
}
