// Tests identity links against third-party programs. oidc-provider is the OpenID provider behind dcann attestor, and
// @sd-jwt/sd-jwt-vc verifies the attestations that the holder stores and presents. The environment names the wallet.
//
//   node links.mjs DCANN NODE ATTESTOR DOMAIN KEY-FILE COMPANY KEY-FILE
import { deepStrictEqual, match, ok, rejects, strictEqual } from 'node:assert'
import { execFile, spawn } from 'node:child_process'
import { createHash, generateKeyPairSync, verify } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { SdJwtVcInstance } from '@sd-jwt/sd-jwt-vc'
import { decodeJwt } from 'jose'
import Provider from 'oidc-provider'
import { publicKey } from './jose.mjs'

const [program, node, attestor, domain, attestorKey, company, companyKey] = process.argv.slice(2)
const run = promisify(execFile)

/**
 * Runs the dcann command, and returns its output.
 * @param {string[]} args
 */
async function dcann(...args) {
  const { stdout } = await run(program, args)
  return stdout.trim()
}

const alice = {
  given_name: 'Zoë',
  family_name: 'Martin',
  name: 'Zoë Martin',
  birthdate: '1990-12-31',
  phone_number: '+33 6 39 98 01 23',
  phone_number_verified: true,
  address: { street_address: '1 Rue Neuve\nBâtiment A', locality: 'Lyon' },
  account_iban: 'GB82 WEST 1234 5698 7654 32',
}

/**
 * The accounts at the OpenID provider.
 * @type {Record<string, object>}
 */
const accounts = {
  alice,
  unverified: { ...alice, phone_number_verified: false },
  unflagged: { ...alice, phone_number_verified: undefined },
}

/** The claims that the attestor must derive from Alice's account, for each kind of link. */
const expectedClaims = {
  passport: { given_name: 'Zoë', family_name: 'Martin', birthdate: '1990-12-31', age_over_18: true },
  mobile: { phone_number: '+33639980123' },
  broadband: { name: 'Zoë Martin', address: { street_address: '1 Rue Neuve, Bâtiment A', locality: 'Lyon' } },
  bank: { name: 'Zoë Martin', iban: 'GB82WEST12345698765432' },
}

const secretClient = { client_secret: 'a secret/+' }

/**
 * Starts an OpenID provider that requires PKCE, and has its own pages for login and consent.
 * @param {object} client how the attestor is registered
 * @param {object} features
 * @returns {Promise<string>} its issuer
 */
async function startProvider(client, features = {}) {
  const server = createServer().listen(0, '127.0.0.1').unref()
  await once(server, 'listening')
  const issuer = `http://127.0.0.1:${/** @type {any} */ (server.address()).port}`

  const provider = new Provider(issuer, {
    clients: [{ client_id: 'dcann', redirect_uris: [`http://${domain}/dcann/attestor/callback`], ...client }],
    features,
    pkce: { required: () => true },
    claims: {
      openid: ['sub'],
      profile: ['given_name', 'family_name', 'name', 'birthdate', 'account_iban'],
      address: ['address'],
      phone: ['phone_number', 'phone_number_verified'],
    },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...accounts[sub] }) }),
  })
  server.on('request', provider.callback())
  return issuer
}

/**
 * Acts as a browser: follows redirects, keeps cookies, and submits each form of the provider.
 * @param {string} address
 * @param {string} account
 */
async function logIn(address, account) {
  const cookies = new Map()
  let body
  for (let steps = 0; ; steps++) {
    ok(steps < 20, `the login is still at ${address} after 20 steps`)
    const cookie = [...cookies].map((pair) => pair.join('=')).join('; ')
    const response = await fetch(address, {
      method: body ? 'POST' : 'GET',
      body,
      redirect: 'manual',
      headers: { cookie },
    })
    for (const line of response.headers.getSetCookie()) {
      const [, name, value] = /^([^=]+)=([^;]*)/.exec(line) ?? []
      cookies.set(name, value)
    }

    const page = await response.text()
    const next = response.headers.get('location')
    const prompt = /name="prompt" value="(\w+)"/.exec(page)?.[1]
    if (next) {
      address = new URL(next, address).href
      body = undefined
    } else if (prompt) {
      body = new URLSearchParams({ prompt, login: account, password: 'any' })
    } else {
      match(page, /You can close this page/)
      return
    }
  }
}

/**
 * Runs "dcann link get", and logs in at the address that it prints.
 * @param {string} kind
 * @param {string} account
 */
async function getLink(kind, account) {
  const command = run(program, ['link', 'get', '--kind', kind, attestor])
  const printed = once(createInterface(/** @type {any} */ (command.child.stdout)), 'line')
  try {
    await Promise.all([command, printed.then(([address]) => logIn(address, account))])
  } finally {
    command.child.kill()
  }
}

/**
 * Verifies an attestation with the key in the DID document of its issuer.
 * @param {string} text
 * @returns {Promise<any>} its payload, with the disclosed claims
 */
async function verifyAttestation(text) {
  const response = await fetch(`${node}/1.0/identifiers/${attestor}`, { headers: { accept: 'application/did' } })
  const document = await response.json()
  const method = document.verificationMethod.find(({ id }) => id === `${attestor}#sign-1`)
  const key = publicKey(method.publicKeyMultibase, 'Ed25519')

  const library = new SdJwtVcInstance({
    hasher: (data) =>
      createHash('sha256')
        .update(Buffer.from(/** @type {any} */ (data)))
        .digest(),
    verifier: (data, signature) => verify(null, Buffer.from(data), key, Buffer.from(signature, 'base64url')),
  })

  const { header, payload } = await library.verify(text)
  deepStrictEqual([header?.typ, header?.kid, payload.iss], ['dc+sd-jwt', method.id, attestor])
  return payload
}

/**
 * @param {any} payload
 * @returns {object} its claims about the person
 */
function claimsOf(payload) {
  const envelope = ['iss', 'sub', 'vct', 'assurance', 'iat', 'exp', '_sd_alg']
  return Object.fromEntries(Object.entries(payload).filter(([name]) => !envelope.includes(name)))
}

/**
 * Runs dcann attestor during work.
 * @param {string[]} flags
 * @param {() => Promise<void>} work
 */
async function withAttestor(flags, work) {
  rmSync('attestor.ready', { force: true })
  const commonFlags = [
    ['--attestor', attestor],
    ['--sign-key', attestorKey],
    ['--data', 'attestor'],
    ['--admin', 'off'],
    ['--http', domain],
    ['--ready-file', 'attestor.ready'],
    ['--kind', Object.keys(expectedClaims).join()],
    ['--oidc-client-id', 'dcann'],
    ['--oidc-claim', 'iban=account_iban'],
  ]
  const server = spawn(program, ['attestor', ...commonFlags.flat(), ...flags], { stdio: ['ignore', 'inherit', 'pipe'] })
  const ended = once(server, 'close')
  let log = ''
  server.stderr.on('data', (text) => {
    log += text
  })

  try {
    const deadline = Date.now() + 120_000
    while (!existsSync('attestor.ready')) {
      ok(server.exitCode === null, 'the attestor has exited before it was ready')
      ok(Date.now() < deadline, 'the attestor is not ready in time')
      await pause(50)
    }
    await work()
  } finally {
    server.kill()
    await ended
    console.error(log)
  }
}

const getMobileLink = () => getLink('mobile', 'alice')

/** The registration of a client that authenticates with private_key_jwt. */
function privateKeyClient(alg, jwks) {
  return { token_endpoint_auth_method: 'private_key_jwt', token_endpoint_auth_signing_alg: alg, jwks }
}

/** All clients must push their requests, as in FAPI 2.0. The operator registers the key that the attestor publishes. */
async function testFAPIProvider() {
  await dcann('key', 'new', '--alg', 'ES256', '--out', 'client.pem')
  const unregistered = await startProvider(secretClient)
  let jwks
  await withAttestor(['--oidc-issuer', unregistered, '--oidc-client-key', 'client.pem', '--oidc-push'], async () => {
    const response = await fetch(`http://${domain}/dcann/attestor/jwks`)
    jwks = await response.json()
    deepStrictEqual(Object.keys(jwks.keys[0]).sort(), ['crv', 'kid', 'kty', 'use', 'x', 'y'])
    await rejects(getMobileLink(), /could not begin your login/) // this provider does not know the key
  })

  const fapiIssuer = await startProvider(privateKeyClient('ES256', jwks), {
    pushedAuthorizationRequests: { requirePushedAuthorizationRequests: true },
    fapi: { enabled: true, profile: '2.0' },
  })
  const flags = ['--oidc-issuer', fapiIssuer, '--oidc-client-key', 'client.pem']
  await withAttestor(flags, async () => {
    await rejects(getLink('mobile', 'unflagged'), /nothing to confirm/)
    await getMobileLink()
  })
}

/** An RSA key with the operator's kid, at a provider without pushed requests. */
async function testRSAClientKey() {
  const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 })
  writeFileSync('rsa.pem', rsa.privateKey.export({ type: 'pkcs1', format: 'pem' }), { mode: 0o600 })
  const jwk = { ...rsa.publicKey.export({ format: 'jwk' }), kid: 'bank-1' }

  const client = privateKeyClient('PS256', { keys: [jwk] })
  const issuer = await startProvider(client, { pushedAuthorizationRequests: { enabled: false } })
  const flags = ['--oidc-issuer', issuer, '--oidc-client-key', 'rsa.pem', '--oidc-client-key-id', 'bank-1']
  await withAttestor(flags, getMobileLink)
}

/** Only this client must push its requests, and it authenticates with its secret. */
async function testPushWithSecret() {
  const issuer = await startProvider({ ...secretClient, require_pushed_authorization_requests: true })
  await withAttestor(['--oidc-issuer', issuer, '--oidc-client-secret-file', 'secret.txt', '--oidc-push'], getMobileLink)
}

/** Gets a link of each kind, and verifies the attestation in the holder's vault. */
async function testStoredAttestations() {
  await rejects(getLink('mobile', 'unverified'), /nothing to confirm/)
  for (const [kind, claims] of Object.entries(expectedClaims)) {
    await getLink(kind, 'alice')
    const stored = await dcann('vault', 'get', `identity-links/${kind}-${attestor.slice(-16)}.sd-jwt`)
    const payload = await verifyAttestation(stored)
    strictEqual(payload.vct, `urn:dcann:link:${kind}`)
    deepStrictEqual(claimsOf(payload), claims)
  }
}

/** Approves a request for those links, and verifies what the company receives. */
async function testPresentations() {
  const flags = [
    ['--key', companyKey],
    ['--purpose', 'Verification'],
    ['--life', 'P1D'],
    ['--redirect-uri', 'https://shop.example/'],
    ['--link', 'passport:age_over_18,given_name?'],
    ['--link', 'mobile'],
    ['--link', 'broadband:name,address'],
    ['--link', 'bank:name,iban'],
  ]
  const request = await dcann('request', ...flags.flat(), company)
  const response = await dcann('grant', 'approve', '--yes', request)
  const grantText = await dcann('fetch', 'grant', '--key', companyKey, request, response)
  const grant = /** @type {any} */ (decodeJwt(grantText))

  const shown = await Promise.all(grant.links.map(verifyAttestation))
  deepStrictEqual(shown.map(claimsOf), [{ age_over_18: true }, {}, expectedClaims.broadband, expectedClaims.bank])
  ok(shown.every((payload) => payload.sub === grant.iss))

  const wrongSignature = grant.links[0].replace(/\.[\w-]+~/, `.${'A'.repeat(86)}~`)
  await rejects(verifyAttestation(wrongSignature), /signature/i)
}

writeFileSync('secret.txt', 'a secret/+\r\n')
await testFAPIProvider()
await testRSAClientKey()
await testPushWithSecret()

const issuer = await startProvider(secretClient)
await withAttestor(['--oidc-issuer', issuer, '--oidc-client-secret-file', 'secret.txt'], async () => {
  await testStoredAttestations()
  await testPresentations()
})
console.log(
  'oidc-provider logged her in for four kinds; @sd-jwt/sd-jwt-vc verified four attestations and four presentations',
)
