// Tests a provider's keys and statements, with a scripted registry. The suite recipes runs Provider against real ones.
import assert from 'node:assert/strict'
import { createPublicKey, generateKeyPairSync } from 'node:crypto'
import dns from 'node:dns/promises'
import { test } from 'node:test'
import { acceptance, generateKey, importKey, Registry } from '../index.js'
import { Provider } from '../provider/index.js'

const key = await generateKey()
const provider = 'did:dcann:xz:provider'
const passport = 'did:dcann:xy:passport'
const sign = (strand, accepted, iat) => acceptance(key, 'sign-1', { provider, passport, strand, accepted, iat })
const claimsOf = (text) => JSON.parse(Buffer.from(text.split('.')[1], 'base64url'))

const stored = (status, position = 1) => Response.json({ id: passport, op: 'op', position }, { status })
const record = (position) => Response.json({ id: passport, position })
const problem = (status, kind, members) =>
  Response.json(
    { type: `https://dcann.org/problems/${kind}`, ...members },
    { status, headers: { 'content-type': 'application/problem+json' } },
  )

/** Answers requests with these responses in turn, on a clock that only timers move. Returns the list of requests. */
function script(t, ...responses) {
  let now = 1_800_000_000_500
  t.mock.method(Date, 'now', () => now)
  t.mock.method(globalThis, 'setTimeout', (callback, ms) => {
    now += ms
    queueMicrotask(callback)
  })

  const requests = []
  t.mock.method(globalThis, 'fetch', async (url, { body }) => {
    requests.push({ origin: url.origin, body })
    return responses.shift()
  })
  return requests
}

const timesOf = (requests) => requests.filter(({ body }) => body).map(({ body }) => claimsOf(body).iat - 1_800_000_000)
const registry = () => new Registry('https://registry.example')

test('a SEC1 key is the same key as its PKCS#8 form', async () => {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const pem = (type, options) => privateKey.export({ format: 'pem', type, ...options })
  const parameters = '-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n'

  const { multikey } = await importKey(pem('pkcs8'))
  for (const text of [pem('sec1'), parameters + pem('sec1'), pem('sec1').replaceAll('\n', '\r\n')]) {
    assert.equal((await importKey(text)).multikey, multikey)
  }

  const other = generateKeyPairSync('ec', { namedCurve: 'P-384' }).privateKey
  await assert.rejects(importKey(other.export({ format: 'pem', type: 'sec1' })), /expected Ed25519 or P-256/)
  await assert.rejects(importKey(pem('sec1', { cipher: 'aes-128-cbc', passphrase: 'secret' })), /without a password/)
  await assert.rejects(importKey(createPublicKey(privateKey).export({ format: 'pem', type: 'spki' })), /PEM block/)
})

test('only a return to an earlier value waits for the next second', async (t) => {
  script(t)
  const statements = []
  for (const accepted of [false, false, true, false, true, false]) statements.push(await sign('changing', accepted))
  assert.deepEqual(timesOf(statements.map(({ text }) => ({ body: text }))), [0, 0, 0, 1, 1, 2])
})

test("a statement that repeats another process's replaced one is signed again", async (t) => {
  const requests = script(t, stored(200), record(2), stored(201, 3))
  assert.equal((await registry().submit(await sign('replaced', false))).position, 3)
  assert.deepEqual(timesOf(requests), [0, 1])
})

test('a repeated statement that is in force is not signed again', async (t) => {
  const requests = script(t, stored(200), record(1))
  await registry().submit(await sign('in force', false))
  assert.deepEqual(timesOf(requests), [0])
})

test('a retry, or a statement with its own time, never overrules a newer statement', async (t) => {
  const requests = script(t, problem(503, 'unavailable'), stored(200), stored(200))
  const statement = await sign('retried', true)
  await assert.rejects(registry().submit(statement), { kind: 'unavailable' })
  await registry().submit(statement)
  await registry().submit(await sign('retried', true, 1_800_000_000))
  assert.equal(requests.length, 3)
})

test('a repeat is still noticed after a refusal or a failed lookup', async (t) => {
  const failures = [problem(429, 'quota'), stored(200), problem(503, 'unavailable')]
  const requests = script(t, ...failures, stored(200), record(2), stored(201, 3))
  const statement = await sign('refused', false)
  await assert.rejects(registry().submit(statement), { kind: 'quota' })
  await assert.rejects(registry().submit(statement), { kind: 'unavailable' })
  assert.equal((await registry().submit(statement)).position, 3)
  assert.deepEqual(timesOf(requests), [0, 0, 0, 1])
})

function mockDNS(t) {
  const addressOf = (host) => (host.endsWith('.example') ? '192.0.3.1' : host)
  t.mock.method(dns, 'lookup', async (host) => [{ address: host === 'inside.example' ? '127.0.0.1' : addressOf(host) }])
}

test('Provider says how to reach a country without a public node, and follows no redirect abroad', async (t) => {
  mockDNS(t)
  const referral = (url) => problem(421, 'misdirected', { country: 'xy', endpoints: [url] })
  const requests = script(t, referral('https://inside.example'), referral('https://up.example'), stored(201))
  const own = new Provider({ id: provider, key, keyId: 'sign-1', registry: 'https://own.example' })

  await assert.rejects(own.withdraw(passport, { digest: 'inside' }), { kind: 'misdirected', message: /`registries`/ })
  assert.equal(requests.length, 1)
  await own.withdraw(passport, { digest: 'inside' })
  assert.equal(fetch.mock.calls.at(-1).arguments[1].redirect, 'manual')
})

test('Provider follows a referral only to public https, and tries the next node', async (t) => {
  const inside = ['https://127.0.0.1', 'https://[::1]', 'https://inside.example', 'no URL']
  const endpoints = ['http://plain.example', ...inside, 'https://down.example', 'https://up.example']
  mockDNS(t)
  const referral = () => problem(421, 'misdirected', { country: 'xy', endpoints })
  const requests = script(t, referral(), problem(503, 'unavailable'), stored(201), referral(), stored(201))
  const options = { id: provider, key, keyId: 'sign-1', registry: 'https://own.example' }

  await new Provider(options).withdraw(passport, { digest: 'abroad' })
  const registries = (country) => new Registry(`https://${country}.example`)
  await new Provider({ ...options, registries }).withdraw(passport, { digest: 'abroad' })
  assert.deepEqual(
    requests.map(({ origin }) => origin),
    ['own', 'down', 'up', 'own', 'xy'].map((name) => `https://${name}.example`),
  )
})
