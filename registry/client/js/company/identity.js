// The company's signing key, and the requests that it signs.
import { createHash, createPrivateKey } from 'node:crypto'
import { day, isID, quote, randomText, split } from '../form.js'
import { signText } from '../jws.js'
import { importKey } from '../keys.js'
import { GrantRequest, isSignedBy } from '../request.js'
import { shapes } from '../shapes.js'
import { check, convertRefusal, DcannError } from './errors.js'

/**
 * @import { Signal } from './abort.js'
 * @import { RequestOptions } from './types.js'
 */

export class Identity {
  #jwk
  /** @type {Promise<unknown> | undefined} */
  #imported
  #resolver

  /**
   * @param {string} id
   * @param {string | Uint8Array} pem
   * @param {import('./resolver.js').Resolver} resolver
   */
  constructor(id, pem, resolver) {
    check(isID(id), 'invalid', "id: expected your company's identifier, as dcann org create prints it")
    this.id = id
    this.#jwk = parseKey(pem)
    this.#resolver = resolver
  }

  /**
   * Returns the key, with the ID under which the company's record lists it.
   * @param {Signal} signal
   * @returns {Promise<import('../form.js').Signer>}
   */
  async signer(signal) {
    this.#imported ??= importKey(this.#jwk)
    const key = /** @type {any} */ (await this.#imported)
    return this.#resolver.withParty(signal, this.id, ({ record }) => {
      check(record, 'grantee-inactive', `${this.id} does not exist, or was deactivated`)
      const listed = record.keys?.find((candidate) => candidate.key === key.multikey)
      const isInUse = listed?.use.includes('sign') && listed.retired === undefined
      const message = `signingKey is not a current signing key of ${this.id}: see dcann org show`
      check(listed && isInUse, 'key-gone', message)
      return { id: this.id, keyId: listed.id, key }
    })
  }

  /**
   * Signs a request, and checks it as a wallet will.
   * @param {Signal} signal
   * @param {RequestOptions} options
   */
  async signRequest(signal, { redirectUri, validFor = 3600, ...permission }) {
    const isPeriod = Number.isInteger(validFor) && validFor > 0 && validFor <= 30 * day
    check(isPeriod, 'invalid', `validFor ${quote(validFor)}: expected seconds, up to 30 days`)

    const iat = Math.floor(Date.now() / 1000)
    const claims = {
      iss: this.id,
      client_id: this.id,
      aud: 'urn:dcann:wallet',
      response_type: 'none',
      iat,
      exp: iat + validFor,
      redirect_uri: redirectUri,
      state: randomText(16),
      nonce: randomText(16),
      authorization_details: [toDetail(permission)],
    }
    const { key, keyId } = await this.signer(signal)
    const { jws } = await signText(key, 'oauth-authz-req+jwt', claims, `${this.id}#${keyId}`)

    const request = await convertRefusal(() => new GrantRequest(jws), 'invalid request')
    for (const name of request.permission.shapes ?? []) {
      const { class: needed } = shapeNamed(name)
      check(request.permission.class.includes(needed), 'invalid', `the shape ${name} needs the class ${needed}`)
    }
    await this.#resolver.withParty(signal, this.id, (/** @type {any} */ company) =>
      convertRefusal(() => request.check(company), 'a wallet would reject this request'),
    )
    return { text: jws, state: claims.state }
  }

  /**
   * Parses a request from a session. It checks the signature, in case the customer can edit the session.
   * @param {Signal} signal
   * @param {string | undefined} text
   */
  async readRequest(signal, text) {
    check(text, 'wrong-answer', 'this session has no open request: send a new one')
    const request = await convertRefusal(() => new GrantRequest(text), 'expected the text of a request')
    check(!request.signIn && request.links.length === 0, 'invalid', 'sign-in and identity links need the connector')

    const signed = split(text)
    await this.#resolver.withParty(signal, this.id, async ({ record }) => {
      const key = record?.keys?.find(({ id, use }) => id === request.keyId && use.includes('sign'))
      const isOwn = request.company === this.id && key && (await isSignedBy(signed, key.key))
      check(isOwn, 'wrong-answer', 'the request is not signed with a key of this company: send a new one')
    })
    return { request, state: /** @type {string} */ (signed.payload.state) }
  }
}

/** @param {string} name */
export function shapeNamed(name) {
  check(shapes[name], 'invalid', `unknown shape ${quote(name)}: expected one of ${Object.keys(shapes).join(', ')}`)
  return shapes[name]
}

/**
 * Unknown options stay in the result, where GrantRequest refuses them: a misspelt term must not be dropped.
 * @param {Omit<RequestOptions, 'redirectUri'>} options
 */
function toDetail({ purpose, classes, terms, ...others }) {
  check(typeof purpose === 'string', 'invalid', "purpose: expected a name such as 'ServicePersonalisation'")
  check(Array.isArray(classes), 'invalid', "classes: expected an array such as ['PurchasesAndSpendingHabit']")
  const hasDocument = typeof terms?.document === 'string' || terms?.document instanceof Uint8Array
  check(!terms || hasDocument, 'invalid', 'terms: expected { uri, document }, with the content served at uri')

  /** @type {(prefix: string, name: string) => string} */
  const toIRI = (prefix, name) => (String(name).includes('#') ? name : prefix + name)
  return {
    type: 'urn:dcann:strand',
    actions: ['read'],
    purpose: toIRI('https://w3id.org/dpv#', purpose),
    class: classes.map((name) => toIRI('https://w3id.org/dpv/pd#', name)),
    terms: terms && { uri: terms.uri, s256: createHash('sha256').update(terms.document).digest('base64url') },
    ...others,
  }
}

/** @param {string | Uint8Array} pem */
function parseKey(pem) {
  const text = isBytes(pem) ? new TextDecoder().decode(pem) : String(pem ?? '')
  const expected = 'signingKey: expected the content of a PEM file with an unencrypted Ed25519 or P-256 private key'

  let key
  try {
    const lines = text.split(/\n|\\n/) // environment variables often have \n for a line break
    key = createPrivateKey(lines.map((line) => line.trim()).join('\n'))
  } catch {
    const label = /-----BEGIN ([A-Z ]{1,40})-----/.exec(text)?.[1]
    throw new DcannError('invalid', `${expected}, but ${label ? `cannot use this ${label}` : 'found no PEM'}`)
  }

  const isSupported = key.asymmetricKeyType === 'ed25519' || key.asymmetricKeyDetails?.namedCurve === 'prime256v1'
  check(isSupported, 'invalid', `${expected}, but found a key of another algorithm: create one with dcann key new`)
  return key.export({ format: 'jwk' })
}

/** @type {(value: unknown) => value is ArrayBuffer | ArrayBufferView} */
const isBytes = (value) => ArrayBuffer.isView(value) || value instanceof ArrayBuffer
