// A company's request for a grant or a sign-in, and the wallet's answer (apps/FORMAT.md, "Request").
// Third-party libraries make requests, so they are read leniently.
import { fitsAsk, showClaims } from './attestation.js'
import { utf8 } from './bytes.js'
import { readLinkAsks, withClaims } from './claims.js'
import {
  day,
  ensure,
  ensureKnownMembers,
  formatTime,
  isNonce,
  keyIdIn,
  maxText,
  quote,
  Refusal,
  split,
} from './form.js'
import { lowS, verify } from './keys.js'
import {
  checkAccredited,
  checkPermission,
  daysOf,
  isActive,
  maxLifeDays,
  permissionMembers,
  webURL,
} from './permission.js'

/** @import { Party, Permission } from './permission.js' */
/** @import { Grant, Draft } from './grants.js' */

/**
 * @typedef {{attestation: import('./attestation.js').Attestation, agreed?: string[]}} LinkChoice
 *   agreed has optional claims
 */

const clockSkew = 60
const maxRequestLife = 30 * day
const signatureLength = 86 // 64 bytes in base64url

// What mail and chat programs add to a link.
const invisible = /[\s\u200b-\u200d\u00ad]/g
const outerPunctuation = /^["'<>“”„‘’().,]+|["'<>“”„‘’().,]+$/g

/** A parsed request. It may still be forged: call check before you show any of it, or redirect to its address. */
export class GrantRequest {
  #signed

  /**
   * The reason of an error is invalid or too-large.
   * @param {string} text a compact JWS
   * @param envelope validates header and payload; Offer has its own
   */
  constructor(text, envelope = checkEnvelope) {
    this.#signed = split(text)
    const { header, payload } = this.#signed
    envelope(header, payload)

    const details = /** @type {any[]} */ (payload.authorization_details)
    const signIns = details.filter((detail) => detail?.type === 'urn:dcann:signin')
    ensure(signIns.length < 2, 'authorization_details: expected urn:dcann:signin once')
    for (const detail of signIns) ensureKnownMembers(detail, 'the entry urn:dcann:signin', ['type'])

    const grantDetails = details.filter((detail) => !signIns.includes(detail))
    const { permission, days } =
      grantDetails.length > 0 ? readDetail(grantDetails[0], grantDetails.length > 1) : emptyDetail()
    const kid = String(header.kid).includes('#') ? header.kid : `${payload.iss}#${header.kid}`

    this.text = text
    this.keyId = keyIdIn(kid, payload.iss)
    this.company = /** @type {string} */ (payload.iss)
    this.nonce = /** @type {string} */ (payload.nonce)
    this.permission = permission
    /** The identity links that the company asks for. */
    this.links = readLinkAsks(grantDetails.slice(1))
    /** For how long the company asks. */
    this.days = days
    /** The company asks the holder to sign in: answer with signedIn, not with approved. */
    this.signIn = signIns.length > 0
    /** It asks for nothing else. The permission is empty then. */
    this.signInAlone = grantDetails.length === 0
    /** The link has prompt=consent, so a sign-in must not silently reuse a grant. */
    this.promptConsent = false
  }

  /**
   * The request in a link, or in a text that is only the request. Quotes, brackets and line breaks around and in it are
   * ignored. The reasons no-request and cut-off say that the link was not copied whole.
   * @param {string} link
   */
  static fromLink(link) {
    if (link.length > 2 * maxText) {
      throw new Refusal('too-large', `the link has ${link.length} bytes: expected at most ${2 * maxText}`)
    }

    let text = link.replace(invisible, '').replace(outerPunctuation, '')
    const fragment = new URLSearchParams(text.slice(text.indexOf('#') + 1))
    if (text.includes('#')) text = fragment.get('request') ?? ''

    const looksLikeJWS = text.startsWith('e') && !text.includes('/')
    if (!looksLikeJWS) throw new Refusal('no-request', 'the link has no request after #request=')
    const signature = text.split('.')[2] ?? ''
    if (signature.length < signatureLength) throw new Refusal('cut-off', 'the link is cut off: copy all of it again')

    const request = new GrantRequest(text)
    request.promptConsent = fragment.get('prompt') === 'consent'
    return request
  }

  /**
   * Verifies the request. It throws a Refusal with the reason grantee-inactive, key-gone,
   * bad-signature, expired, not-yet-valid, use-not-accredited or foreign-redirect.
   * @param {Party} company its proved record
   * @param {number} now in seconds
   */
  async check(company, now = Date.now() / 1000) {
    const { payload } = this.#signed
    if (company.id !== this.company || !isActive(company, 'recipient')) {
      throw new Refusal('grantee-inactive', `${this.company} is not an active, accredited company`)
    }

    const key = company.record?.keys.find(
      (listed) => listed.id === this.keyId && listed.use.includes('sign') && listed.retired === undefined,
    )
    if (!key) throw new Refusal('key-gone', `${this.company} has no sign key ${this.keyId} in use`)
    if (!(await isSignedBy(this.#signed, key.key))) {
      throw new Refusal('bad-signature', `${this.company} has not signed this request`)
    }

    checkTime(payload, now)
    const claims = this.links.flatMap((ask) => [...ask.claims, ...ask.optional])
    if (!this.signInAlone) checkAccredited(withClaims(this.permission, claims), this.days * day, company)

    const domain = company.record?.domain
    if (!onDomain(new URL(payload.redirect_uri), domain)) {
      throw new Refusal(
        'foreign-redirect',
        `redirect_uri ${quote(payload.redirect_uri)} is not on the accredited domain ${quote(domain)}`,
      )
    }
  }

  /**
   * Returns the draft for signGrant. The reason link-missing says that no link fits what the company asks for.
   * @param {object} choice
   * @param {string} choice.provider
   * @param {string[]} choice.paths
   * @param {number} choice.epoch the company's
   * @param {number} [choice.days] limited to what was asked for
   * @param {string} [choice.since] with shapes: the first month, limited to what was asked for
   * @param {number} choice.now in seconds
   * @param {LinkChoice[]} [choice.links] only the claims are shown that are required, or optional and agreed to
   * @returns {Draft}
   */
  approve({ provider, paths, epoch, days = this.days, since, now, links = [] }) {
    const iat = Math.floor(now)
    const exp = iat + Math.min(days, this.days) * day
    const draft = {
      aud: provider,
      grantee: { id: this.company, epoch },
      nonce: this.nonce,
      iat,
      exp,
      paths,
      ...this.permission,
    }
    if (since && since > (draft.since ?? '')) draft.since = since
    return this.links.length > 0 ? { ...draft, links: this.links.map((ask) => answerAsk(ask, links)) } : draft
  }

  /**
   * The address that tells the company where its grant is.
   * @param {Grant} grant
   */
  approved(grant) {
    return this.#redirectWith({ provider: grant.content.aud, grant: grant.name })
  }

  /**
   * The address that signs the holder in.
   * @param {import('./signin.js').SignIn} signIn
   */
  signedIn({ text, content: { provider, grant } }) {
    if (provider && grant) return this.#redirectWith({ provider, grant, signin: text })
    return this.#redirectWith({ signin: text })
  }

  /** The address that tells the company that the answer is no. */
  denied() {
    return this.#redirectWith({ error: 'access_denied' })
  }

  /** @param {Record<string, string>} answer */
  #redirectWith(answer) {
    const { redirect_uri: address, state } = this.#signed.payload
    const query = new URLSearchParams(state ? { state, ...answer } : answer)
    const separator = address.includes('?') ? '&' : '?'
    return `${address}${separator}${query}`
  }
}

/**
 * Verifies leniently: alg may be EdDSA, and an ES256 signature may have a high s.
 * @param {ReturnType<typeof split>} signed
 * @param {string} multikey
 */
export async function isSignedBy({ header, signature, input }, multikey) {
  if (signature.length !== 64) return false
  const alg = header.alg === 'EdDSA' ? 'Ed25519' : header.alg
  const canonical = alg === 'ES256' ? lowS(signature) : signature
  return verify(multikey, alg, canonical, utf8(input))
}

/** @returns {{permission: Permission, days: number}} */
const emptyDetail = () => ({ permission: { actions: [], class: [] }, days: 0 })

/**
 * @param {any} detail
 * @param {boolean} hasLinks
 * @returns {{permission: Permission, days: number}}
 */
function readDetail(detail, hasLinks) {
  // A misspelt member must not drop a promise.
  ensureKnownMembers(detail, 'authorization_details[0]', ['type', 'life', ...permissionMembers])
  const { type, life, ...permission } = detail

  const linksAlone = type === 'urn:dcann:purpose' && hasLinks
  ensure(
    linksAlone || type === 'urn:dcann:strand',
    `authorization_details[0].type ${quote(type)}: expected urn:dcann:strand`,
  )
  const days = daysOf(life)
  ensure(days > 0 && days <= maxLifeDays, `life ${quote(life)}: expected P1D to P${maxLifeDays}D`)
  checkPermission(permission, false, linksAlone)

  if (linksAlone) return { permission: { actions: [], class: [], ...permission }, days }
  return { permission, days }
}

/**
 * @param {Record<string, any>} header
 * @param {Record<string, any>} claims
 */
function checkEnvelope({ typ = 'JWT', alg, kid, crit }, claims) {
  const { aud, iat = 0, nbf = 0, exp, authorization_details: details } = claims
  ensure(
    typeof typ === 'string' && /^(application\/)?(oauth-authz-req\+)?jwt$/i.test(typ),
    `header.typ ${quote(typ)}: expected oauth-authz-req+jwt`,
  )
  ensure(['Ed25519', 'EdDSA', 'ES256'].includes(alg), `header.alg ${quote(alg)}: expected Ed25519, EdDSA or ES256`)
  ensure(typeof kid === 'string', 'header.kid: expected the id of a key')
  ensure(crit === undefined, 'header.crit: expected none, as no extension is understood')

  ensure(
    [iat, nbf, exp].every((time) => typeof time === 'number' && time >= 0 && time <= 2 ** 36) && exp > 0,
    'exp, iat and nbf: expected seconds since 1970; exp is required',
  )
  ensure(claims.client_id === claims.iss, `client_id ${quote(claims.client_id)}: expected the same as iss`)
  const audience = Array.isArray(aud) && aud.length === 1 ? aud[0] : aud
  ensure(audience === 'urn:dcann:wallet', `aud ${quote(aud)}: expected urn:dcann:wallet`)
  ensure(claims.response_type === 'none', `response_type ${quote(claims.response_type)}: expected none`)

  ensure(Array.isArray(details) && details.length > 0, 'authorization_details: expected an entry')
  webURL(claims.redirect_uri, 'redirect_uri')
  ensure(!claims.redirect_uri.includes('#'), 'redirect_uri: expected no fragment')
  ensure(
    isNonce(claims.state) && isNonce(claims.nonce),
    'state and nonce: expected 1 to 256 printable ASCII characters each',
  )
}

/**
 * @param {import('./claims.js').LinkAsk} ask
 * @param {LinkChoice[]} choices
 */
function answerAsk(ask, choices) {
  const choice = choices.find(({ attestation }) => fitsAsk(attestation, ask))
  if (!choice) throw new Refusal('link-missing', `the request asks for a link of the kind ${ask.kind}, and none fits`)

  const agreed = ask.optional.filter((claim) => choice.agreed?.includes(claim))
  return showClaims(choice.attestation, [...ask.claims, ...agreed])
}

/**
 * @param {Record<string, any>} claims
 * @param {number} now
 */
function checkTime({ iat = 0, nbf = 0, exp }, now) {
  if (now >= exp + clockSkew) {
    throw new Refusal('expired', `the request expired at ${formatTime(exp)}, and the time here is ${formatTime(now)}`)
  }

  const from = Math.max(iat, nbf)
  if (from > now + clockSkew) {
    throw new Refusal(
      'not-yet-valid',
      `the request is valid from ${formatTime(from)}, and the time here is ${formatTime(now)}`,
    )
  }

  const isShortLived = !iat || exp - iat <= maxRequestLife
  ensure(isShortLived && exp <= now + clockSkew + maxRequestLife, 'the request lives longer than 30 days')
}

/**
 * @param {URL} url
 * @param {string} [domain]
 */
function onDomain(url, domain) {
  if (domain?.startsWith('localhost:')) return url.protocol === 'http:' && url.host === domain
  return Boolean(domain) && url.protocol === 'https:' && `.${url.hostname}`.endsWith(`.${domain}`)
}
