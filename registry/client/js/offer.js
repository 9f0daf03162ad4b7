// An offer: a request that anybody may accept (apps/FORMAT.md, "Offers").
import {
  checkHeader,
  day,
  ensure,
  ensureKnownMembers,
  formatTime,
  isLabel,
  isLifetime,
  isTitle,
  isUniqueList,
  keyIdIn,
  matches,
  quote,
  randomText,
  Refusal,
  split,
} from './form.js'
import { webURL } from './permission.js'
import { GrantRequest } from './request.js'

const members = ['v', 'iss', 'id', 'iat', 'exp', 'title', 'tags', 'redirect_uri', 'authorization_details']

/**
 * A parsed offer. It may still be forged: call check before the holder can accept it. Then go on as with a request:
 * approve, signGrant, approved. Each Offer has a nonce of its own. If the holder declines, do not redirect.
 */
export class Offer extends GrantRequest {
  /**
   * The reason of an error is invalid or too-large.
   * @param {string} text a compact JWS
   */
  constructor(text) {
    super(text, checkEnvelope)
    ensure(!this.signIn, 'an offer is for anybody, so it cannot ask for a sign-in')

    const { payload } = split(text)

    /** The company's name for it, which a renewal keeps. */
    this.id = /** @type {string} */ (payload.id)
    /** The company's own text: never show it as markup, or as the company's name. */
    this.title = /** @type {string} */ (payload.title)
    this.tags = /** @type {string[]} */ (payload.tags)
    /** In seconds. */
    this.expires = /** @type {number} */ (payload.exp)
    this.nonce = `offer:${this.id}:${randomText(16)}`
  }

  /**
   * Refuses an expired offer, and then verifies it as GrantRequest.check does.
   * @param {import('./permission.js').Party} company
   * @param {number} now in seconds
   */
  async check(company, now = Date.now() / 1000) {
    if (now >= this.expires) {
      throw new Refusal('expired', `the offer expired at ${formatTime(this.expires)}`)
    }
    await super.check(company, now)
  }
}

/**
 * The id of the offer that a grant accepts, or undefined.
 * @param {{nonce?: string}} grant its content
 */
export const offerIdOf = ({ nonce = '' }) => /^offer:([a-z][a-z0-9-]{0,31}):[^:]*$/.exec(nonce)?.[1]

/**
 * @param {Record<string, any>} header
 * @param {Record<string, any>} claims
 */
function checkEnvelope(header, claims) {
  const { v, iss, id, iat, exp, title, tags, redirect_uri: address, authorization_details: details } = claims

  checkHeader(header, 'dcann-offer+jwt')
  keyIdIn(header.kid, iss)

  ensure(v === 1, `unknown version ${quote(v)}: expected v 1; upgrade this library`)
  ensureKnownMembers(claims, 'the offer', members)
  ensure(isLabel(id), `id ${quote(id)}: expected a letter, and up to 31 more of a-z, 0-9 and -`)
  ensure(isLifetime(iat, exp, 30 * day), 'iat and exp: expected times, at most 30 days apart')
  ensure(isTitle(title), `title ${quote(title)}: expected 1 to 100 characters that can be seen`)
  ensure(
    isUniqueList(tags, 16, matches(/^[a-z0-9-]{1,32}$/)),
    'tags: expected 1 to 16 different ones, of a-z, 0-9 and -',
  )

  webURL(address, 'redirect_uri')
  ensure(!address.includes('#'), 'redirect_uri: expected no fragment')
  ensure(Array.isArray(details) && details.length > 0, 'authorization_details: expected an entry')
}
