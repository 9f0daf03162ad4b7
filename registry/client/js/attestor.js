// The OAuth login (authorization code with PKCE) by which a holder gets an attestation from an attestor such as a
// bank (apps/FORMAT.md, "The attestor's routes").
import { readAttestation } from './attestation.js'
import { sha256, toBase64, utf8 } from './bytes.js'
import { linkKinds, vctOf } from './claims.js'
import { plain, randomText, Refusal } from './form.js'
import { clientAssertion, Gate } from './gate.js'
import { isActive } from './permission.js'

/**
 * @import { LinkKind } from './claims.js'
 * @typedef {{attestor: string, kind: LinkKind, redirect: string, state: string, verifier: string}} Login
 *   What a wallet keeps until the browser comes back. It is JSON.
 */

const asArray = (/** @type {unknown} */ value) => (Array.isArray(value) ? value : [])

/** An attestor that has a login. Get it from Attestor.discover. */
export class Attestor {
  #server
  #wallets

  /**
   * @param {Gate} server
   * @param {Record<string, any>} metadata
   */
  constructor(server, metadata) {
    this.#server = server
    this.#wallets = asArray(metadata.dcann_wallets)
    this.id = server.provider

    const scopes = asArray(metadata.scopes_supported)
    const allKinds = /** @type {LinkKind[]} */ (Object.keys(linkKinds))
    /** The kinds of identity link that it attests. */
    this.kinds = allKinds.filter((kind) => scopes.includes(vctOf(kind)))
  }

  /**
   * Fetches the attestor's metadata from the domain in its proved record. The reason of an error is attestor-inactive,
   * no-login or unreachable.
   * @param {import('./permission.js').Party} attestor
   * @param {import('./gate.js').GateOptions} [options]
   */
  static async discover(attestor, options = {}) {
    const { id, record } = attestor
    if (!isActive(attestor, 'attestor')) {
      throw new Refusal('attestor-inactive', `${id} is not an active, accredited attestor`)
    }

    const noLogin = new Refusal('no-login', `${id} has no login under its domain`)
    if (!record?.domain) throw noLogin

    const scheme = record.domain.startsWith('localhost:') ? 'http' : 'https'
    const server = new Gate(id, `${scheme}://${record.domain}/dcann/attestor/`, options, 'attestor')
    const metadata = await server.metadata().catch((error) => {
      throw error.reason === 'not-found' ? noLogin : error
    })
    if (metadata.dcann_attestor !== id || metadata.issuer !== server.issuer) throw noLogin
    return new Attestor(server, metadata)
  }

  /**
   * Starts a login. Store `login`, and send the browser to `url`. It returns to `redirect`, with the answer in the
   * fragment. The reason of an error is other-kind or foreign-redirect.
   * @param {{passport: string, kind: LinkKind, redirect: string}} wanted
   * @returns {Promise<{login: Login, url: string}>}
   */
  async begin({ passport, kind, redirect }) {
    if (!this.kinds.includes(kind)) throw new Refusal('other-kind', `${this.id} attests no link of the kind ${kind}`)

    const { protocol, hostname } = new URL(redirect)
    const isLoopback = protocol === 'http:' && /^(127\.0\.0\.1|\[::1\]|(.+\.)?localhost)$/.test(hostname)
    if (!isLoopback && !this.#wallets.includes(redirect)) {
      throw new Refusal('foreign-redirect', `${this.id} does not list the wallet ${redirect}`)
    }

    const login = { attestor: this.id, kind, redirect, state: randomText(16), verifier: randomText(32) }
    const query = new URLSearchParams({
      response_type: 'code',
      response_mode: 'fragment',
      client_id: passport,
      scope: vctOf(kind),
      redirect_uri: redirect,
      state: login.state,
      code_challenge: toBase64(await sha256(utf8(login.verifier))),
      code_challenge_method: 'S256',
    })
    return { login, url: `${this.#server.issuer}authorize?${query}` }
  }

  /**
   * Exchanges the answer for an attestation, which is still to be verified. That works once. The reason of an error is
   * foreign-login, login-denied, login-failed, account-linked, unreachable, or one of readAttestation.
   * @param {Login} login
   * @param {URLSearchParams} answer
   * @param {import('./form.js').Signer} signer an auth key of the passport
   */
  async finish(login, answer, signer) {
    const server = this.#server
    const isOurLogin =
      login.attestor === this.id && answer.get('state') === login.state && answer.get('iss') === server.issuer
    if (!isOurLogin) {
      throw new Refusal('foreign-login', 'the answer belongs to another login, or comes from another attestor')
    }

    const code = answer.get('code')
    if (!code) {
      const description = plain(answer.get('error_description') ?? 'no code').slice(0, 600)
      const reason = answer.get('error') === 'access_denied' ? 'login-denied' : 'login-failed'
      throw new Refusal(reason, `the login has failed: ${description}`)
    }

    const assertion = await clientAssertion(signer, server.issuer, Math.floor(server.now()))
    const form = new URLSearchParams({
      grant_type: 'authorization_code',
      code,
      redirect_uri: login.redirect,
      code_verifier: login.verifier,
      ...assertion,
    })
    const call = {
      method: 'POST',
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
      body: String(form),
    }
    const response = await server.send(`${server.issuer}token`, call).catch((error) => {
      if (error.temporary || error.reason === 'account-linked') throw error
      throw new Refusal('login-failed', error.message, error)
    })

    const body = await server.json(response)
    const attestation = await readAttestation(body.attestation)
    if (attestation.content.iss !== this.id || attestation.kind !== login.kind) {
      throw new Refusal('login-failed', `${this.id} gave another attestation than was asked for`)
    }
    return attestation
  }
}
