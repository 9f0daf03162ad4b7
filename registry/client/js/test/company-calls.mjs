// Tests the company library's input checks, and its reads from gates that fail.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { createHash, generateKeyPairSync } from 'node:crypto'
import { test } from 'node:test'
import { Company } from '../company/index.js'
import { split } from '../form.js'
import { signText } from '../jws.js'
import { importKey } from '../keys.js'
import { GrantRequest } from '../request.js'
import { play, send, shared, signingKey, vectorNamed } from './company-server.js'

const file = '/one/s/1/a.txt'
const hello = (res) => send(res, 200, 'hello')
const fails = (promise, reason, more) => assert.rejects(promise, { name: 'DcannError', reason, ...more })
const count = (world, url) => world.requests.filter((requested) => requested === url).length
const listing = (names, next) => (res) => send(res, 200, { items: names.map((name) => ({ name })), next })
const wanted = {
  purpose: 'ServicePersonalisation',
  classes: ['PurchasesAndSpendingHabit'],
  life: 'P90D',
  redirectUri: 'https://shop.example/back',
}

async function collect(iterable, into = []) {
  for await (const value of iterable) into.push(value)
  return into
}

test('a request is checked as a wallet would', async (t) => {
  const { company } = await play(t)
  const request = await company.request({
    ...wanted,
    terms: { uri: 'https://shop.example/privacy', document: 'privacy' },
  })
  const { permission } = GrantRequest.fromLink(request.link('https://wallet.example'))
  assert.equal(split(request.text).payload.state, request.state)
  assert.deepEqual(permission.terms, new GrantRequest(shared.requests.full).permission.terms)

  await fails(company.request({ ...wanted, purpose: 'Marketing' }), 'use-not-accredited')
  await fails(company.request({ ...wanted, redirectUri: 'https://myshop.example/' }), 'foreign-redirect')
  for (const wrong of [
    { retension: 'P1D' },
    { life: 90 },
    { classes: 'Name' },
    { shapes: ['name'] },
    { validFor: 0 },
  ]) {
    await fails(company.request({ ...wanted, ...wrong }), 'invalid')
  }
})

test("a wallet's URL is read as people type it", async (t) => {
  const request = await (await play(t)).company.request(wanted)
  assert.equal(request.link(' Https://wallet.example/\n'), request.link('https://wallet.example/'))
  for (const url of ['javascript:x', 'wallet.example']) assert.throws(() => request.link(url), { reason: 'invalid' })
})

test('a misspelt or misplaced option is an error', async (t) => {
  const world = await play(t)
  for (const options of [{ onReplace() {} }, { onReplaced: 'save' }, () => {}]) {
    await fails(world.resume(options), 'invalid')
    await fails(world.company.accept(shared.requests.minimal, '/back', options), 'invalid')
  }
  await fails(world.company.resolve(shared.company, true), 'invalid')

  const access = await world.resume()
  await fails(access.read('a.txt', { maxSize: 1 }), 'invalid')
  await fails(collect(access.records('purchase', { since: '2026-03' })), 'invalid', { message: /since.*from/ })
})

test('a proxy is told not to compress', async (t) => {
  const world = await play(t)
  world.routes[file] = (res) => send(res, 200, String(res.req.headers['accept-encoding']))
  const access = await world.resume()
  assert.equal(String(await access.read('a.txt')), 'identity')
})

test('keys are read as people save them', async (t) => {
  const { options } = await play(t)
  const withKey = (signingKey) => new Company({ ...options, signingKey })
  const sec1 = (namedCurve) =>
    generateKeyPairSync('ec', { namedCurve }).privateKey.export({ format: 'pem', type: 'sec1' })

  await withKey(Buffer.from(`\ufeff${signingKey.replaceAll('\n', ' \r\n')}`)).request(wanted)
  await withKey(signingKey.replaceAll('\n', '\\n')).request(wanted)
  await fails(withKey(sec1('P-256')).request(wanted), 'key-gone')
})

test('a wrong kind of key is named, and not quoted', async (t) => {
  const { options } = await play(t)
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const p256 = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey
  const pkcs8 = { format: 'pem', type: 'pkcs8' }
  const encrypted = { cipher: 'aes-256-cbc', passphrase: 'secret' }

  for (const [found, key] of [
    ['found no PEM', undefined],
    ['found no PEM', Buffer.from('\n')],
    ['found no PEM', 'keys/sign.pem'],
    ['found no PEM', '/run/secrets/key'],
    ['cannot use this PUBLIC KEY', publicKey.export({ format: 'pem', type: 'spki' })],
    ['cannot use this ENCRYPTED PRIVATE KEY', privateKey.export({ ...pkcs8, ...encrypted })],
    ['cannot use this EC PRIVATE KEY', p256.export({ format: 'pem', type: 'sec1', ...encrypted })],
    ['cannot use this OPENSSH PRIVATE KEY', signingKey.replaceAll('PRIVATE', 'OPENSSH PRIVATE')],
    ['found no PEM', privateKey.export({ format: 'der', type: 'pkcs8' })],
    ['found no PEM', p256.export({ format: 'der', type: 'pkcs8' })],
    ['cannot use this PRIVATE KEY', signingKey.slice(0, 60)],
    ['found a key of another algorithm', generateKeyPairSync('ec', { namedCurve: 'P-384' }).privateKey.export(pkcs8)],
    ['found no PEM', signingKey.split('\n')[1]],
  ]) {
    const message = new RegExp(`private key, but ${found}(: [a-zA-Z ,-]+)?$`)
    assert.throws(() => new Company({ ...options, signingKey: key }), { reason: 'invalid', message })
  }
})

test('a missing or edited request is refused', async (t) => {
  const { company, vector } = await play(t, vectorNamed('accept: full permission'))
  const edited = shared.requests.full.replace(/[^.]+$/, shared.requests.minimal.split('.')[2])
  await fails(company.accept(edited, vector.callback), 'wrong-answer')
  await fails(company.accept(undefined, vector.callback), 'wrong-answer')
})

for (const [origin, allowLocalhost] of [
  ['http://localhost', false],
  ['https://localhost', false],
  ['https://127.0.0.1', true],
  ['https://[::ffff:127.0.0.1]', true],
]) {
  test(`no connection to ${origin}`, async (t) => {
    const world = await play(t, undefined, { allowLocalhost })
    world.origin = `${origin}:${world.port}`
    await fails(world.resume(), 'private-address', { retryable: false })
    assert.equal(world.connections, 1, 'only the resolver is connected to')
  })
}

test("a stored grant works with a stale record, but not with a node's or a proxy's response", async (t) => {
  const world = await play(t)
  const { passport } = (await world.resume()).grant
  const record = shared.records[passport]
  const route = `/v1/records/${passport}`

  world.routes[route] = (res) => send(res, 200, record, { 'dcann-stale': 'true' })
  assert.equal((await world.company.resolve(passport)).proof.stale, true)
  await world.resume()
  world.routes[route] = (res) => send(res, 200, { ...record, proof: undefined })
  await fails(world.resume(), 'invalid')
  world.routes[route] = (res) => send(res, 404, 'Not found')
  await fails(world.resume(), 'resolver-unreachable')
})

test('a read makes one request, and concurrent reads share a new token', async (t) => {
  const world = await play(t)
  world.routes[file] = hello
  const access = await world.resume()
  world.requests = []
  await access.read('a.txt')
  await access.read('a.txt')
  assert.deepEqual(world.requests, [file, file])
  assert.equal(world.connections, 2)

  world.now += 290
  await Promise.all([access.read('a.txt'), access.read('a.txt')])
  assert.equal(count(world, '/one/dcann/token'), 1)
})

test('a read follows a vault move, also after onReplaced has failed', async (t) => {
  const world = await play(t)
  const onReplaced = t.mock.fn()
  onReplaced.mock.mockImplementationOnce(() => Promise.reject(new Error('database down')))
  const access = await world.resume({ onReplaced })

  world.vector = vectorNamed('successor: minimal permission')
  world.routes[file] = (res) => send(res, 403, { reason: 'replaced' })
  world.routes['/two/s/1/a.txt'] = hello
  await assert.rejects(access.read('a.txt'), /database down/)
  assert.equal(String(await access.read('a.txt')), 'hello')
  assert.equal(onReplaced.mock.calls[1].arguments[0].name, world.vector.grant)
})

const faults = {
  redirect: ['unreachable', (res) => send(res, 302, '', { 'dcann-gate': '1', location: '/elsewhere' })],
  "proxy's page": ['unreachable', (res) => send(res, 200, 'Log in', {})],
  "proxy's 404": ['unreachable', (res) => send(res, 404, 'Not found', {})],
  truncation: [
    'unreachable',
    (res) => send(res, 200, 'he', { 'dcann-gate': '1', 'content-length': 5, connection: 'close' }),
  ],
  'wrong digest': ['damaged', (res) => send(res, 200, 'hello', { 'dcann-gate': '1', 'repr-digest': 'sha-256=:AAAA:' })],
  'large file': ['too-large', (res) => send(res, 200, 'x'.repeat(1001))],
  'rejected token': ['unauthorised', (res) => send(res, 401, { reason: 'unauthorised' })],
}
for (const [name, [reason, handler]] of Object.entries(faults)) {
  test(`read fails after: ${name}`, async (t) => {
    const world = await play(t)
    world.routes = { [file]: handler, '/elsewhere': hello }
    await fails((await world.resume()).read('a.txt', { maxBytes: 1000 }), reason)
  })
}

test('a stalled or trickling response times out', async (t) => {
  const world = await play(t, undefined, { timeout: 200 })
  function trickle(res) {
    const timer = setInterval(() => res.write(' '), 10)
    res.on('close', () => clearInterval(timer))
  }

  for (const handler of [() => {}, trickle]) {
    world.routes[`/v1/records/${shared.company}`] = handler
    await fails(world.company.resolve(shared.company), 'resolver-unreachable', { message: /timed out/ })
  }
})

test('retries are bounded, and a long wait is left to the caller', async (t) => {
  const world = await play(t, undefined, { maxRetries: 1 })
  const access = await world.resume()
  world.routes[file] = (res) => send(res, 503, { reason: 'unavailable' })
  await fails(access.read('a.txt'), 'unavailable', { retryable: true })
  assert.equal(count(world, file), 2)

  world.routes[file] = (res) => send(res, 429, { reason: 'frequency' }, { 'dcann-gate': '1', 'retry-after': '3600' })
  await fails(access.read('a.txt'), 'frequency', { retryAfter: 3600 })
  assert.equal(count(world, file), 3)
})

test('an error has a valid request ID as a field, and not in its message', async (t) => {
  const world = await play(t)
  const access = await world.resume()

  for (const [sent, expected] of [['r-1_2.x', 'r-1_2.x'], ['x'.repeat(65)], ['a b'], ['a\u00e9'], ['']]) {
    const hasID = ({ requestId, message }) => requestId === expected && !message.includes('r-1_2')
    for (const headers of [{ 'dcann-gate': '1' }, {}]) {
      const fail = (res) => send(res, 500, { reason: 'internal' }, { ...headers, 'x-request-id': sent })
      world.routes = { [file]: fail, [`/v1/records/${shared.company}`]: fail }
      await assert.rejects(access.read('a.txt'), hasID)
      await assert.rejects(world.company.resolve(shared.company), hasID)
    }
  }
})

test('listings have pages and folders, and no name leaves the strand', async (t) => {
  const world = await play(t)
  const access = await world.resume()
  world.routes['/one/s/1/?after='] = listing(['a'], 'a')
  world.routes['/one/s/1/?after=a'] = listing(['b c/'])
  world.routes['/one/s/1/b%20c/?after='] = listing(['d\u205220'])
  assert.deepEqual(
    (await collect(access.files())).map(({ name }) => name),
    ['a', 'b c/d%20'],
  )

  const long = `2026-03-14 (${'x'.repeat(5000)})`
  const longTime = (res) => send(res, 200, { items: [{ name: 'b', modified: long }] })
  for (const handler of [listing(['../']), listing([], 'a'), listing([], long), longTime]) {
    world.routes['/one/s/1/?after=a'] = handler
    await fails(collect(access.files()), 'wrong-gate')
  }
  for (const name of ['../2/a', '%2e%2e/a', '/a', 'a\\b', '']) await fails(access.read(name), 'invalid')
})

test('records skip bad lines and repeated appends, and report a damaged file last', async (t) => {
  const world = await play(t)
  const access = await world.resume()
  const tea = {
    id: '1',
    orderDate: '2026-03-14',
    seller: 'S',
    name: 'Tea',
    orderQuantity: 1,
    price: '4',
    priceCurrency: 'EUR',
  }
  const line = `${JSON.stringify(tea)}\n`
  const s256 = createHash('sha256').update(line).digest('base64url')
  const claims = { v: 1, iss: shared.company, epoch: 2, sub: access.grant.passport, shape: 'purchase', s256, iat: 1 }
  const { jws } = await signText(await importKey(signingKey), 'dcann-records+jwt', claims, `${shared.company}#sign-1`)
  const signed = (res) => send(res, 200, line + JSON.stringify({ dcann_signature: jws }))

  const files = {
    '2026-01.early.ndjson': hello,
    '2026-02.damaged.ndjson': faults['wrong digest'][1],
    '2026-03.added-1.ndjson': signed,
    '2026-03.added-2.ndjson': signed,
    '2026-03.deleted.ndjson': undefined,
    '2026-03.own.ndjson': (res) => send(res, 200, `${line}{"id":"2"}\n`),
  }
  world.routes['/one/s/1/purchase/?after='] = listing(Object.keys(files))
  for (const [name, handler] of Object.entries(files)) world.routes[`/one/s/1/purchase/${name}`] = handler

  const records = []
  const skipped = []
  const onSkipped = ({ name }, lines) => skipped.push([name, lines])
  await fails(collect(access.records('purchase', { from: '2026-02', onSkipped }), records), 'damaged')
  assert.deepEqual(records, [tea, tea])
  assert.deepEqual(skipped, [['purchase/2026-03.own.ndjson', 1]])
  await fails(collect(access.records('name')), 'outside-grant')
})

test("accept takes an object that only has a URL's members, as Next.js's req.nextUrl", async (t) => {
  const vector = vectorNamed('accept: minimal permission')
  const { company } = await play(t, vector)
  const { grant } = await company.accept(shared.requests.minimal, { href: vector.callback })
  assert.equal(grant.name, vector.grant)
})

test('status fails for a text that is no grant, and for a proof without a time', async (t) => {
  const world = await play(t, vectorNamed('status: revoked'))
  await fails(world.company.status('a.b.c'), 'invalid')

  world.vector.records[shared.company].proof = {}
  await fails(world.company.status(shared.grants.old), 'resolver-unreachable')
})

test('each call of status requests each record once', async (t) => {
  const world = await play(t)
  const [company, passport] = [shared.company, split(shared.grants.minimal).payload.iss]

  // status resolves the passport beside the token request, so a token that overtakes it costs a second lookup.
  let passportSent = Promise.withResolvers()
  world.routes[`/v1/records/${passport}`] = (res, playVector) => {
    playVector()
    setTimeout(passportSent.resolve, 100)
  }
  world.routes['/one/dcann/token'] = (res, playVector) => passportSent.promise.then(playVector)

  for (const calls of [1, 2]) {
    passportSent = Promise.withResolvers()
    assert.equal((await world.company.status(shared.grants.minimal)).state, 'active')
    assert.equal(count(world, `/v1/records/${company}`), calls)
    assert.equal(count(world, `/v1/records/${passport}`), calls)
  }
})
