// Holds shapes.js against the vectors and the schemas of registry/shape. Usage: node shapes.mjs registry/shape
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { checkPermission } from '../permission.js'
import { checkRecord, fileName, formatRecords, maxLine, monthOf, parseName, parseRecords, shapes, shows } from '../shapes.js'

const read = (/** @type {string} */ name) => JSON.parse(readFileSync(`${process.argv[2]}/${name}`, 'utf8'))
const vectors = read('testdata/vectors.json')

assert.deepEqual(Object.keys(shapes).map((name) => `${name}.json`).sort(), readdirSync(`${process.argv[2]}/schemas`).sort())
for (const [name, { members }] of Object.entries(shapes)) {
  const { properties, examples } = read(`schemas/${name}.json`)
  assert.deepEqual(members, Object.keys(properties))
  assert.deepEqual(parseRecords(name, formatRecords(examples)), { records: examples, bad: 0 })
}

for (const { shape, record, month, reason } of vectors.records) {
  assert.equal(checkRecord(shape, record), reason, JSON.stringify(record))
  if (!reason) assert.equal(monthOf(shape, record), month)
}

for (const { about, shape, month, text, records, bad } of vectors.files) {
  const got = parseRecords(shape, text, month)
  assert.deepEqual([got.records.length, got.bad], [records, bad], about)
}

const bare = { id: 'a', name: 'é', pad: '' }
const room = maxLine - Buffer.byteLength(JSON.stringify(bare))
for (const over of [0, 1]) assert.equal(parseRecords('name', formatRecords([{ ...bare, pad: 'p'.repeat(room + over) }])).bad, over)

for (const { name, shown, parts } of vectors.names) {
  assert.deepEqual([parseName(name), shows(vectors.permission, name), shows({}, name)], [parts, shown, true], name)
  if (parts) assert.equal(fileName(parts.shape, parts.month, parts.source), name)
}
assert.throws(() => fileName('purchase', '2026-03', '../x'), RangeError)

const permission = { actions: ['read'], class: [shapes.purchase.class], purpose: 'https://w3id.org/dpv#Marketing' }
for (const { members, valid } of vectors.permissions) {
  const check = () => checkPermission({ ...permission, ...members }, false)
  if (valid) check()
  else assert.throws(check, { reason: 'invalid' }, JSON.stringify(members))
}
