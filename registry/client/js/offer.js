// An offer: a request that anybody may accept (FORMAT.md, "Offers").
import { toBase64 } from './bytes.js'
import {
  day,
  ensure,
  ensureKnownMembers,
  isLabel,
  isUniqueList,
  isTime,
  keyIdIn,
  matches,
  quote,
  Refusal,
  split,
} from './form.js'
import { lowS } from './keys.js'
import { webURL } from './permission.js'
import { GrantRequest } from './request.js'

const members = ['v', 'iss', 'id', 'iat', 'exp', 'title', 'tags', 'redirect_uri', 'authorization_details']

// Some scripts need two joiners and the variation selectors. All other invisible characters are refused.
const isTitle = matches(/^(?!\s)(?:[^\p{C}\p{Zl}\p{Zp}]|\u200c|\u200d){1,100}(?<!\s)$/u)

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

    const { header, payload, signature } = split(text)
    if (header.alg === 'ES256') {
      ensure(String(lowS(signature)) === String(signature), 'the ES256 signature needs a low s')
    }

    /** The company's name for it, which a renewal keeps. */
    this.id = /** @type {string} */ (payload.id)
    /** The company's own text: never show it as markup, or as the company's name. */
    this.title = /** @type {string} */ (payload.title)
    this.tags = /** @type {string[]} */ (payload.tags)
    /** In seconds. */
    this.expires = /** @type {number} */ (payload.exp)
    this.nonce = `offer:${this.id}:${toBase64(crypto.getRandomValues(new Uint8Array(16)))}`
  }

  /**
   * As for a request.
   * @param {import('./permission.js').Party} company
   * @param {number} now in seconds
   */
  async check(company, now = Date.now() / 1000) {
    if (now >= this.expires) {
      throw new Refusal('expired', `the offer expired at ${new Date(this.expires * 1000).toISOString()}`)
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

  ensureKnownMembers(header, 'the header', ['alg', 'kid', 'typ'])
  ensure(header.typ === 'dcann-offer+jwt', `header.typ ${quote(header.typ)}: expected dcann-offer+jwt`)
  ensure(
    header.alg === 'Ed25519' || header.alg === 'ES256',
    `header.alg ${quote(header.alg)}: expected Ed25519 or ES256`,
  )
  keyIdIn(header.kid, iss)

  ensure(v === 1, `unknown version ${quote(v)}: expected v 1; upgrade this library`)
  ensureKnownMembers(claims, 'the offer', members)
  ensure(isLabel(id), `id ${quote(id)}: expected a letter, and up to 31 more of a-z, 0-9 and -`)
  ensure(
    isTime(iat) && isTime(exp) && exp > iat && exp - iat <= 30 * day,
    'iat and exp: expected times, at most 30 days apart',
  )
  ensure(isTitle(title), `title ${quote(title)}: expected 1 to 100 characters that can be seen`)
  ensure(
    isUniqueList(tags, 16, matches(/^[a-z0-9-]{1,32}$/)),
    'tags: expected 1 to 16 different ones, of a-z, 0-9 and -',
  )

  webURL(address, 'redirect_uri')
  ensure(!address.includes('#'), 'redirect_uri: expected no fragment')
  ensure(Array.isArray(details) && details.length > 0, 'authorization_details: expected an entry')
}
