// Tests compare.js and coalition.js, with the vectors that the Go code is tested with too.
//
//   node compare.mjs apps/coalition/compare/testdata/vectors.json
//
// A coalition is a company that publishes questions, and a signed table of counts of its members' answers.
import { deepStrictEqual, rejects, throws } from 'node:assert'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { once } from 'node:events'
import { test } from 'node:test'
import { utf8 } from '../bytes.js'
import {
  distributionOf,
  fetchCoalition,
  generateKey,
  rankIn,
  readAnswer,
  readQuestions,
  verifyTable,
  writeAnswer,
} from '../index.js'
import { signText } from '../jws.js'

const vectors = JSON.parse(readFileSync(process.argv[2], 'utf8'))
const questions = await readQuestions(utf8(vectors.questions))

const key = await generateKey()
const id = `did:dcann:xz:bciq${'a'.repeat(52)}`
const listedKey = { id: 'sign-1', key: key.multikey, use: ['sign'] }
const { by, edges } = JSON.parse(vectors.questions)
const content = {
  v: 1,
  iss: id,
  id: 'savings',
  period: '2027-Q1',
  iat: 18e8,
  questions: questions.digest,
  by,
  edges,
  epsilon: 'ln2',
  counts: vectors.counts,
}

/** Signs the table of the vectors with some members changed, and verifies it against the coalition's keys. */
async function verify(changes, signer = key, keys = [listedKey]) {
  const { jws } = await signText(signer, 'dcann-benchmark+jwt', { ...content, ...changes }, `${id}#sign-1`)
  return verifyTable(jws, questions, { id, record: { keys } })
}

await test('malformed questions are refused', async () => {
  for (const [original, replacement] of vectors.badEdits) {
    const edited = vectors.questions.replaceAll(original, replacement)
    await rejects(readQuestions(utf8(edited)), { reason: 'invalid' }, replacement)
  }
})

await test('malformed answers are ignored', () => {
  for (const template of vectors.badAnswers) {
    const text = template.replace('DIGEST', questions.digest)
    deepStrictEqual(readAnswer(questions, text), undefined, template)
  }
})

await test('writeAnswer orders the members, and refuses a range that does not exist', () => {
  const text = writeAnswer(questions, { value: 4, income: 1, age: 2 })
  deepStrictEqual(text, `{"questions":"${questions.digest}","age":2,"income":1,"value":4}`)
  throws(() => writeAnswer(questions, { value: 5, income: 1, age: 2 }), { reason: 'invalid' })
})

await test('distributions and ranks match the vectors', async () => {
  const table = await verify({})
  for (const { group, distribution, ranks } of vectors.groups) {
    const got = distributionOf(table, group)
    deepStrictEqual(got, { ...distribution, rows: got.rows })

    const gotRanks = ranks.map((_, value) => rankIn(got, value) ?? null)
    deepStrictEqual(gotRanks, ranks)
  }
})

await test('a table that is malformed or for other questions is refused', async () => {
  const withFraction = JSON.stringify(vectors.counts).replace(']', '.5]')
  const cases = [
    { v: 2 },
    { epsilon: 'ln3' },
    { period: '<b>' },
    { edges: [0, 1] },
    { by: { age: by.age } },
    { id: 'rent' },
    { questions: 'a'.repeat(43) },
    { counts: vectors.counts.slice(1) },
    { counts: JSON.parse(withFraction) },
  ]
  for (const changes of cases) await rejects(verify(changes), { reason: 'invalid' }, JSON.stringify(changes))
})

await test('a table that is signed with an unlisted or retired key is refused', async () => {
  await rejects(verify({}, await generateKey()), { reason: 'bad-signature' })
  await rejects(verify({}, key, [{ ...listedKey, retired: 17e8 }]), { reason: 'bad-signature' })
})

await test('fetchCoalition refuses a file without offers, an oversized file and a redirect', async (t) => {
  // The coalition's web server. Each case below sets its response.
  let respond
  const server = createServer((_, response) => respond(response)).listen(0, 'localhost')
  t.after(() => server.close().closeAllConnections())
  await once(server, 'listening')
  const coalition = { id, record: { domain: `localhost:${server.address().port}` } }

  respond = (response) => response.end('# none\nno.offer.here\n')
  await rejects(fetchCoalition(coalition), { reason: 'no-coalition' })

  respond = (response) => response.write(Buffer.alloc(300 * 1024))
  await rejects(fetchCoalition(coalition), { reason: 'too-large' })

  respond = (response) => response.writeHead(302, { location: '/elsewhere' }).end()
  await rejects(fetchCoalition(coalition), { reason: 'unreachable' })
})
