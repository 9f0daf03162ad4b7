// The public types of @dcann/client/company.

/**
 * @typedef {object} CompanyOptions
 * @property {string} id Your company's identifier, `did:dcann:…`.
 * @property {string | Uint8Array} signingKey The content of a PEM file with an Ed25519 or P-256 private key.
 * @property {string} resolver The URL of your own `dcann resolver`, which the library trusts.
 * @property {boolean} [allowLocalhost] Also connect to gates at `localhost`. Set it only for the demo.
 * @property {number} [timeout] Milliseconds to wait for a response, and for each 64 KiB of its body. Default: 30,000.
 * @property {number} [maxRetries] How often an HTTP request is repeated after a retryable error. Default: 2.
 * @property {string} [proxy] An HTTP proxy for all gates: `http://HOST:PORT`, optionally with `USER:PASSWORD@`.
 * @property {boolean} [proxyByName] Let the proxy resolve names. It must then block private addresses.
 */

/**
 * @typedef {object} CallOptions
 * @property {AbortSignal} [signal] Ends the whole call with the reason `aborted`, as in `AbortSignal.timeout(5000)`.
 */

/**
 * @typedef {'aborted' | 'access-denied' | 'class-changed' | 'country-suspended' | 'country-unreachable' | 'damaged'
 *   | 'epoch-changed' | 'expired' | 'false-successor' | 'foreign-redirect' | 'frequency' | 'grantee-inactive'
 *   | 'internal' | 'invalid' | 'key-gone' | 'not-found' | 'outside-grant' | 'passport-inactive' | 'passport-moving'
 *   | 'paused' | 'private-address' | 'provider-inactive' | 'proxy-refused' | 'quota' | 'rate' | 'replaced' | 'reset'
 *   | 'resolver-unreachable' | 'revoked' | 'strand-gone' | 'too-large' | 'unauthorised' | 'unavailable'
 *   | 'unreachable' | 'unverifiable' | 'upstream' | 'use-not-accredited' | 'wrong-answer' | 'wrong-gate'
 * } Reason The known values of `DcannError.reason`.
 */

/**
 * @typedef {object} RequestOptions
 * @property {string} purpose Such as `ServicePersonalisation`. `dcann vocabulary` lists the names.
 * @property {string[]} classes The kinds of data, such as `PurchasesAndSpendingHabit`.
 * @property {string} life How long the grant lasts: `P1D` to `P397D`.
 * @property {string} redirectUri Your callback, on your accredited domain.
 * @property {(keyof Records)[]} [shapes] Limits the grant to records of these shapes.
 * @property {string} [since] With `shapes`: the first month, such as `2026-01`.
 * @property {string} [frequency] Such as `4/P30D`, for four accesses in any 30 days.
 * @property {string} [retention] How long you keep the data, such as `P30D`.
 * @property {'none' | 'processors'} [onward] Who else gets the data.
 * @property {{uri: string, document: string | Uint8Array}} [terms] Your privacy notice: its URL and its content.
 * @property {import('../permission.js').Consideration} [consideration] What the customer gets in return.
 * @property {number} [validFor] Seconds in which the customer can answer. Default: 3,600.
 * @property {AbortSignal} [signal] As in CallOptions.
 */

/**
 * @typedef {object} SignedRequest
 * @property {string} text Keep it in the customer's session, for `accept`.
 * @property {(walletUrl: string) => string} link Returns the URL to which you redirect the customer.
 */

/**
 * @typedef {object} Grant A verified grant.
 * @property {string} text Store it, for `resume`.
 * @property {string} name The grant's ID, `bciq…`.
 * @property {string} passport The customer's identifier.
 * @property {string} provider The identifier of the vault's provider.
 * @property {Date} expiresAt
 * @property {import('../permission.js').Permission} permission
 */

/**
 * @typedef {object} Status What to do with the data that was read under a grant.
 * @property {'active' | 'paused' | 'ended'} state With `paused`, keep the data and ask again tomorrow. With `ended`,
 *   delete it.
 * @property {Reason | (string & {}) | undefined} reason Why the grant is not active. Log it, and act only on `state`.
 * @property {Grant} grant The stored grant. If `state` is `active`, it may be a successor, which you store in its place.
 */

/**
 * @typedef {object} AccessOptions
 * @property {(grant: Grant) => unknown} [onReplaced] Called and awaited after a renewal or a vault move. Store the new
 *   grant in place of the old one, whose vault may close. It must not read through the same Access.
 * @property {AbortSignal} [signal] As in CallOptions. It does not apply to later reads.
 */

/**
 * @typedef {object} ChangesOptions
 * @property {() => unknown} [onReset] Called and awaited if the feed may lack changes, as after the vault's restore.
 *   You must then check all grants of the provider. Without it, the call fails with the reason `reset`.
 * @property {AbortSignal} [signal] As in CallOptions.
 */

/**
 * @typedef {object} Changes
 * @property {string[]} grants Their names, as in `access.grant.name`.
 * @property {string} cursor For the next call. Store it only with or after what you do about `grants`.
 */

/**
 * @typedef {object} VaultFile
 * @property {string} name Such as `2026/march.json`.
 * @property {string} strand The granted folder that has the file.
 * @property {number} size In bytes.
 * @property {string} [modified] An RFC 3339 time.
 * @property {string} [sha256] In hexadecimal.
 */

/**
 * @typedef {object} RecordsOptions
 * @property {string} [from] The first month, such as `2026-01`.
 * @property {string} [to] The last month.
 * @property {(file: VaultFile, lines: number) => void} [onSkipped] Called for each file that has invalid lines.
 * @property {AbortSignal} [signal] As in CallOptions.
 */

/**
 * @typedef {'street_address' | 'locality' | 'region' | 'postal_code' | 'country' | 'formatted'} AddressPart
 *
 * @typedef {object} Records The record of each shape. Amounts are decimal strings.
 * @property {{id: string, name: string, given_name?: string, family_name?: string}} name
 * @property {{id: string, email: string}} email
 * @property {{id: string, address: Partial<Record<AddressPart, string>>}} address
 * @property {{id: string, orderDate: string, seller: string, name: string, orderQuantity: number, price: string,
 *   priceCurrency: string, orderNumber?: string, productID?: string}} purchase
 * @property {{id: string, bookingDate: string, transactionAmount: {amount: string, currency: string},
 *   valueDate?: string, creditorName?: string, debtorName?: string,
 *   remittanceInformationUnstructured?: string}} transaction
 * @property {{id: string, endTime: string, name: string, byArtist?: string, inAlbum?: string,
 *   duration?: string}} listening
 * @property {{id: string, endTime: string, name: string, duration?: string}} viewing
 */

export {}
