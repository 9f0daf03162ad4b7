// The comparison gives the results of the vectors, which the Go code is held against too, and refuses false tables.
import { deepStrictEqual as same, rejects, throws } from 'node:assert'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { once } from 'node:events'
import { utf8 } from '../bytes.js'
import {
  distributionOf, fetchCoalition, generateKey, rankIn, readAnswer, readQuestions, verifyTable, writeAnswer,
} from '../index.js'
import { signText } from '../jws.js'

const vectors = JSON.parse(readFileSync(process.argv[2], 'utf8'))
const questions = await readQuestions(utf8(vectors.questions))
for (const [old, by] of vectors.badEdits)
  await rejects(readQuestions(utf8(vectors.questions.replaceAll(old, by))), { reason: 'invalid' }, by)
for (const text of vectors.badAnswers) same(readAnswer(questions, text.replace('DIGEST', questions.digest)), undefined, text)
same(writeAnswer(questions, { value: 4, income: 1, age: 2 }), `{"questions":"${questions.digest}","age":2,"income":1,"value":4}`)
throws(() => writeAnswer(questions, { value: 5, income: 1, age: 2 }), { reason: 'invalid' })

const key = await generateKey()
const id = `did:dcann:xz:bciq${'a'.repeat(52)}`
const listed = { id: 'sign-1', key: key.multikey, use: ['sign'] }
const { by, edges } = JSON.parse(vectors.questions)
const content = { v: 1, iss: id, id: 'savings', period: '2027-Q1', iat: 18e8, questions: questions.digest, by, edges,
  epsilon: 'ln2', counts: vectors.counts }
const verify = async (changes, signer = key, keys = [listed]) => verifyTable(
  (await signText(signer, 'dcann-benchmark+jwt', { ...content, ...changes }, `${id}#sign-1`)).jws, questions, { id, record: { keys } })

const table = await verify({})
for (const { group, distribution, ranks } of vectors.groups) {
  const got = distributionOf(table, group)
  same(got, { ...distribution, rows: got.rows })
  same(ranks.map((_, value) => rankIn(got, value) ?? null), ranks)
}
for (const changes of [{ v: 2 }, { epsilon: 'ln3' }, { period: '<b>' }, { edges: [0, 1] }, { by: { age: by.age } }, { id: 'rent' },
  { questions: 'a'.repeat(43) }, { counts: vectors.counts.slice(1) }, { counts: JSON.parse(JSON.stringify(vectors.counts).replace(']', '.5]')) }])
  await rejects(verify(changes), { reason: 'invalid' }, JSON.stringify(changes))
await rejects(verify({}, await generateKey()), { reason: 'bad-signature' })
await rejects(verify({}, key, [{ ...listed, retired: 17e8 }]), { reason: 'bad-signature' })

let answer
const server = createServer((_, response) => answer(response)).listen(0, 'localhost')
await once(server, 'listening')
for (const [reason, handler] of [
  ['no-coalition', (response) => response.end('# none\nno.offer.here\n')],
  ['too-large', (response) => response.write(Buffer.alloc(300 << 10))],
  ['unreachable', (response) => response.writeHead(302, { location: '/elsewhere' }).end()],
]) {
  answer = handler
  await rejects(fetchCoalition({ id, record: { domain: `localhost:${server.address().port}` } }), { reason })
}
server.close().closeAllConnections()
