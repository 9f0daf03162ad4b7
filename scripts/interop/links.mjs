// Identity links with other people's programs. oidc-provider is the login before dcann attestor, and @sd-jwt/sd-jwt-vc
// verifies what the holder keeps and what she shows. The holder has the wallet that the environment names.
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
import { SDJwtVcInstance } from '@sd-jwt/sd-jwt-vc'
import { decodeJwt } from 'jose'
import Provider from 'oidc-provider'
import { publicKey } from './jose.mjs'

const [program, node, attestor, domain, attestorKey, company, companyKey] = process.argv.slice(2)
const run = promisify(execFile)
const dcann = async (/** @type {string[]} */ ...args) => (await run(program, args)).stdout.trim()

const alice = {
  given_name: 'Zoë', family_name: 'Martin', name: 'Zoë Martin', birthdate: '1990-12-31', phone_number: '+33 6 39 98 01 23',
  phone_number_verified: true, address: { street_address: '1 Rue Neuve\nBâtiment A', locality: 'Lyon' },
  account_iban: 'GB82 WEST 1234 5698 7654 32',
}
/** @type {Record<string, object>} */
const accounts = {
  alice,
  unverified: { ...alice, phone_number_verified: false },
  unflagged: { ...alice, phone_number_verified: undefined },
}
const attested = {
  passport: { given_name: 'Zoë', family_name: 'Martin', birthdate: '1990-12-31', age_over_18: true },
  mobile: { phone_number: '+33639980123' },
  broadband: { name: 'Zoë Martin', address: { street_address: '1 Rue Neuve, Bâtiment A', locality: 'Lyon' } },
  bank: { name: 'Zoë Martin', iban: 'GB82WEST12345698765432' },
}

const secret = { client_secret: 'a secret/+' }

/**
 * @param {object} client how the attestor is registered
 * @param {object} features
 * @returns {Promise<string>} the issuer of a provider with its own pages for login and consent, which demands PKCE
 */
async function startProvider(client, features = {}) {
  const server = createServer().listen(0, '127.0.0.1').unref()
  await once(server, 'listening')
  const issuer = `http://127.0.0.1:${/** @type {any} */ (server.address()).port}`
  server.on('request', new Provider(issuer, {
    clients: [{ client_id: 'dcann', redirect_uris: [`http://${domain}/dcann/attestor/callback`], ...client }],
    features,
    pkce: { required: () => true },
    claims: {
      openid: ['sub'], profile: ['given_name', 'family_name', 'name', 'birthdate', 'account_iban'], address: ['address'],
      phone: ['phone_number', 'phone_number_verified'],
    },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...accounts[sub] }) }),
  }).callback())
  return issuer
}

/**
 * Does what a browser does, from an address to the last page. It sends each form of the provider.
 * @param {string} address
 * @param {string} account
 */
async function logIn(address, account) {
  const cookies = new Map()
  for (let body, steps = 0; ; steps++) {
    ok(steps < 20, `the login ends, and is not still at ${address}`)
    const cookie = [...cookies].map(pair => pair.join('=')).join('; ')
    const answer = await fetch(address, { method: body ? 'POST' : 'GET', body, redirect: 'manual', headers: { cookie } })
    for (const line of answer.headers.getSetCookie()) {
      const [, name, value] = /^([^=]+)=([^;]*)/.exec(line) ?? []
      cookies.set(name, value)
    }
    const page = await answer.text(), next = answer.headers.get('location')
    const prompt = /name="prompt" value="(\w+)"/.exec(page)?.[1]
    if (!next && !prompt) return match(page, /You can close this page/)
    body = next ? undefined : new URLSearchParams({ prompt: String(prompt), login: account, password: 'any' })
    address = new URL(next ?? address, address).href
  }
}

/**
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
async function verified(text) {
  const document = await (await fetch(`${node}/1.0/identifiers/${attestor}`, { headers: { accept: 'application/did' } })).json()
  const method = document.verificationMethod.find((/** @type {any} */ m) => m.id === `${attestor}#sign-1`)
  const key = publicKey(method.publicKeyMultibase, 'Ed25519')
  const library = new SDJwtVcInstance({
    hasher: data => createHash('sha256').update(Buffer.from(/** @type {any} */ (data))).digest(),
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
const claimsOf = payload => Object.fromEntries(Object.entries(payload)
  .filter(([name]) => !['iss', 'sub', 'vct', 'assurance', 'iat', 'exp', '_sd_alg'].includes(name)))

/**
 * Runs dcann attestor during work.
 * @param {string[]} flags
 * @param {() => Promise<void>} work
 */
async function withAttestor(flags, work) {
  rmSync('attestor.ready', { force: true })
  const server = spawn(program, ['attestor', '--attestor', attestor, '--sign-key', attestorKey, '--data', 'attestor', '--admin', 'off',
    '--http', domain, '--ready-file', 'attestor.ready', '--kind', Object.keys(attested).join(), '--oidc-client-id', 'dcann',
    '--oidc-claim', 'iban=account_iban', ...flags], { stdio: ['ignore', 'inherit', 'pipe'] })
  const ended = once(server, 'close')
  let log = ''
  server.stderr.on('data', text => { log += text })
  try {
    for (const end = Date.now() + 120_000; !existsSync('attestor.ready'); await pause(50)) {
      ok(server.exitCode === null && Date.now() < end, 'the attestor gets ready')
    }
    await work()
  } finally {
    server.kill()
    await ended
    console.error(log)
  }
  strictEqual(log.includes('set --oidc-require-verified'), !flags.includes('--oidc-require-verified'), 'it warns without the setting')
}

/** Logs in at providers that demand private_key_jwt or pushed requests. */
async function asBanksDemand() {
  const gets = () => getLink('mobile', 'alice')
  const byKey = (/** @type {string} */ alg, /** @type {object} */ keys) =>
    ({ token_endpoint_auth_method: 'private_key_jwt', token_endpoint_auth_signing_alg: alg, ...keys })

  // All clients must push, and assertions follow FAPI 2.0. The operator registers the key that the attestor publishes.
  await dcann('key', 'new', '--alg', 'ES256', '--out', 'client.pem')
  let jwks
  await withAttestor(['--oidc-issuer', await startProvider(secret), '--oidc-client-key', 'client.pem', '--oidc-push'], async () => {
    jwks = await (await fetch(`http://${domain}/dcann/attestor/jwks`)).json()
    deepStrictEqual(Object.keys(jwks.keys[0]).sort(), ['crv', 'kid', 'kty', 'use', 'x', 'y'])
    await rejects(gets(), /could not begin your login/) // this provider does not know the key
  })
  const strict = await startProvider(byKey('ES256', { jwks }),
    { pushedAuthorizationRequests: { requirePushedAuthorizationRequests: true }, fapi: { enabled: true, profile: '2.0' } })
  await withAttestor(['--oidc-issuer', strict, '--oidc-client-key', 'client.pem', '--oidc-require-verified'], async () => {
    await rejects(getLink('mobile', 'unflagged'), /nothing to confirm/)
    await gets()
  })

  // An RSA key with the operator's kid, at a provider without pushed requests.
  const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 })
  writeFileSync('rsa.pem', rsa.privateKey.export({ type: 'pkcs1', format: 'pem' }), { mode: 0o600 })
  const plain = await startProvider(byKey('PS256', { jwks: { keys: [{ ...rsa.publicKey.export({ format: 'jwk' }), kid: 'bank-1' }] } }),
    { pushedAuthorizationRequests: { enabled: false } })
  await withAttestor(['--oidc-issuer', plain, '--oidc-client-key', 'rsa.pem', '--oidc-client-key-id', 'bank-1'], gets)

  // Only this client must push, with its secret.
  const pushing = await startProvider({ ...secret, require_pushed_authorization_requests: true })
  await withAttestor(['--oidc-issuer', pushing, '--oidc-client-secret-file', 'secret.txt', '--oidc-push'], gets)
}

writeFileSync('secret.txt', 'a secret/+\r\n')
await asBanksDemand()
await withAttestor(['--oidc-issuer', await startProvider(secret), '--oidc-client-secret-file', 'secret.txt'], async () => {
  await rejects(getLink('mobile', 'unverified'), /nothing to confirm/)
  for (const [kind, claims] of Object.entries(attested)) {
    await getLink(kind, 'alice')
    const payload = await verified(await dcann('vault', 'get', `identity-links/${kind}-${attestor.slice(-16)}.sd-jwt`))
    strictEqual(payload.vct, `urn:dcann:link:${kind}`)
    deepStrictEqual(claimsOf(payload), claims)
  }

  const request = await dcann('request', '--key', companyKey, '--purpose', 'Verification', '--life', 'P1D', '--redirect-uri',
    'https://shop.example/', '--link', 'passport:age_over_18,given_name?', '--link', 'mobile', '--link', 'broadband:name,address',
    '--link', 'bank:name,iban', company)
  const answer = await dcann('grant', 'approve', '--yes', request)
  const grant = /** @type {any} */ (decodeJwt(await dcann('fetch', 'grant', '--key', companyKey, request, answer)))
  const shown = await Promise.all(grant.links.map(verified))
  deepStrictEqual(shown.map(claimsOf), [{ age_over_18: true }, {}, attested.broadband, attested.bank])
  ok(shown.every(payload => payload.sub === grant.iss))
  await rejects(verified(grant.links[0].replace(/\.[\w-]+~/, `.${'A'.repeat(86)}~`)), /signature/i)
  console.log('oidc-provider logged her in for four kinds; @sd-jwt/sd-jwt-vc verified four attestations and four presentations')
})
