// Tests which of the providers' statements a move to another country takes along.
import { deepStrictEqual, fail, strictEqual } from 'node:assert'
import { test } from 'node:test'
import { withoutStatements } from '../page/model/move-private.js'

const privateStrands = ['diary', 'notes'].map((id) => ({ text: `disclosure of ${id}`, strand: { id } }))
const unaccepted = (id) => ({ disclosure: `disclosure of ${id}` })
const accepted = (id) => ({ ...unaccepted(id), last: { leaf: 7 }, chain: ['statement'] })
const proofOf = (...strands) => ['{"entries":[]}', JSON.stringify({ seal: 'seal', strands })]

test('the holder is asked only about accepted private strands, and only their statements stay behind', async () => {
  const proof = proofOf(accepted('public'), accepted('diary'), unaccepted('notes'))
  const hidden = await withoutStatements(proof, privateStrands, async (ids) => {
    deepStrictEqual(ids, ['diary'])
    return true
  })
  deepStrictEqual(hidden, proofOf(accepted('public'), unaccepted('diary'), unaccepted('notes')))
  strictEqual(await withoutStatements(proof, privateStrands, async () => false), proof)
})

test('a move that shows no private strand asks nothing', async () => {
  const proof = proofOf(accepted('public'), unaccepted('diary'))
  strictEqual(await withoutStatements(proof, privateStrands, () => fail('asked')), proof)
})
