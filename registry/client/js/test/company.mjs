// Runs the vectors that the company libraries share.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isPublic } from '../company/addresses.js'
import { play, shared, testdata } from './company-server.js'

for (const vector of shared.vectors) {
  test(vector.name, async (t) => {
    const { company } = await play(t, vector)
    const reported = []
    const stored = shared.grants[vector.stored]
    const result = stored
      ? company.resume(stored, { onReplaced: (grant) => reported.push(grant) })
      : company.accept(shared.requests[vector.request], vector.callback)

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

test('public addresses', () => {
  const addresses = testdata('addresses.json')
  assert.deepEqual([...addresses.public, ...addresses.other].filter(isPublic), addresses.public)
})
