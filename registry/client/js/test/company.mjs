// Runs the vectors that the company libraries share.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { test } from 'node:test'
import { isPublic } from '../company/addresses.js'
import { parseRecords } from '../shapes.js'
import { play, send, shared, testdata } from './company-server.js'

for (const vector of shared.vectors) {
  test(vector.name, async (t) => {
    const { company } = await play(t, vector)
    const reported = []
    const stored = shared.grants[vector.stored]
    const options = { onReplaced: (grant) => reported.push(grant) }
    let result
    if (vector.successor) result = company.resumeAt(stored, vector.successor.provider, vector.successor.name, options)
    else if (stored) result = company.resume(stored, options)
    else result = company.accept(shared.requests[vector.request], vector.callback)

    if (vector.reason) {
      await assert.rejects(result, { name: 'DcannError', reason: vector.reason })
      assert.deepEqual(reported, [])
    } else {
      const { grant } = await result
      assert.equal(grant.name, vector.grant)
      assert.deepEqual(reported, stored && stored !== grant.text ? [grant] : [])
    }
  })
}

for (const vector of shared.statusVectors) {
  test(vector.name, async (t) => {
    const { company } = await play(t, vector)
    const result = company.status(shared.grants[vector.stored])
    if (!vector.state) return assert.rejects(result, { name: 'DcannError', reason: vector.reason })

    const { state, reason, grant } = await result
    assert.deepEqual([state, reason, grant.name], [vector.state, vector.reason, vector.grant])
  })
}

test('public addresses', () => {
  const addresses = testdata('addresses.json')
  assert.deepEqual([...addresses.public, ...addresses.other].filter(isPublic), addresses.public)
})

test('records skip lines that are not Unicode JSON, but the wallet shows damaged text', async (t) => {
  const vectors = testdata('records.json')
  const content = Buffer.from(vectors.map(({ line }) => line).join('\n'), 'latin1')
  const world = await play(t)
  world.routes['/one/s/1/purchase/?after='] = (res) => send(res, 200, { items: [{ name: '2026-03.own.ndjson' }] })
  world.routes['/one/s/1/purchase/2026-03.own.ndjson'] = (res) => res.setHeader('dcann-gate', '1').end(content)

  const names = []
  const onSkipped = t.mock.fn()
  for await (const { name } of (await world.resume()).records('purchase', { onSkipped })) names.push(name)
  const expected = vectors.map(({ name }) => name).filter(Boolean)
  assert.deepEqual(names, expected)
  assert.equal(onSkipped.mock.calls[0].arguments[1], vectors.length - expected.length)

  assert.equal(parseRecords('purchase', String(content)).bad, 2, 'only NaN and Infinity')
})

const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url')

for (const { about, pages, reason, reset = false, ...expected } of testdata('changes.json')) {
  test(`changes: ${about}`, async (t) => {
    const world = await play(t, { tokens: { '/one grantee': { access_token: 'token', expires_in: 300 } } })
    for (const [cursor, page] of Object.entries(pages ?? {})) {
      const receipts = page.receipts?.map((claims) => ({ receipt: `e30.${encode(claims)}.AAAA` })) ?? page.receipts
      world.routes[`/one/dcann/news?after=${cursor}&rewind=short`] = (res) => send(res, 200, { ...page, receipts })
    }
    const changes = (options) => world.company.changes(shared.metadata['/one'].dcann_provider, 'c0', options)
    if (reason) return assert.rejects(changes(), { name: 'DcannError', reason })

    const onReset = t.mock.fn()
    assert.deepEqual(await changes({ onReset }), expected)
    assert.equal(onReset.mock.callCount(), Number(reset))
    if (reset) await assert.rejects(changes(), { reason: 'reset', retryable: false })
  })
}
