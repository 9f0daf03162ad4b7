// Tests shapes.js against the vectors and the schemas of registry/shape. Usage: node shapes.mjs registry/shape
//
// A shape is a standard kind of record, such as a purchase.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { checkPermission } from '../permission.js'
import {
  checkRecord,
  fileName,
  formatRecords,
  maxLine,
  monthOf,
  parseName,
  parseRecords,
  shapes,
  shows,
} from '../shapes.js'

const read = (/** @type {string} */ name) => JSON.parse(readFileSync(`${process.argv[2]}/${name}`, 'utf8'))
const vectors = read('testdata/vectors.json')

test('each shape has a schema with the same members, and accepts its examples', () => {
  const schemaFiles = Object.keys(shapes).map((name) => `${name}.json`)
  assert.deepEqual(schemaFiles.sort(), readdirSync(`${process.argv[2]}/schemas`).sort())

  for (const [name, { members }] of Object.entries(shapes)) {
    const { properties, examples } = read(`schemas/${name}.json`)
    assert.deepEqual(members, Object.keys(properties))
    assert.deepEqual(parseRecords(name, formatRecords(examples)), { records: examples, bad: 0 })
  }
})

test('records are validated and dated', () => {
  for (const { shape, record, month, reason } of vectors.records) {
    assert.equal(checkRecord(shape, record), reason, JSON.stringify(record))
    if (!reason) assert.equal(monthOf(shape, record), month)
  }
})

test('the good and bad lines of a file are counted', () => {
  for (const { about, shape, month, text, records, bad } of vectors.files) {
    const got = parseRecords(shape, text, month)
    assert.deepEqual([got.records.length, got.bad], [records, bad], about)
  }
})

test('a line may have maxLine bytes, and no more', () => {
  const bare = { id: 'a', name: 'é', pad: '' }
  const room = maxLine - Buffer.byteLength(JSON.stringify(bare))
  const paddedFile = (length) => formatRecords([{ ...bare, pad: 'p'.repeat(length) }])

  assert.equal(parseRecords('name', paddedFile(room)).bad, 0)
  assert.equal(parseRecords('name', paddedFile(room + 1)).bad, 1)
})

test('file names are parsed, built, and filtered by a permission', () => {
  for (const { name, shown, parts } of vectors.names) {
    assert.deepEqual(parseName(name), parts, name)
    assert.equal(shows(vectors.permission, name), shown, name)
    assert.equal(shows({}, name), true, name)
    if (parts) assert.equal(fileName(parts.shape, parts.month, parts.source), name)
  }
  assert.throws(() => fileName('purchase', '2026-03', '../x'), RangeError)
})

test('shapes and since in a permission are validated', () => {
  const permission = { actions: ['read'], class: [shapes.purchase.class], purpose: 'https://w3id.org/dpv#Marketing' }
  for (const { members, valid } of vectors.permissions) {
    const check = () => checkPermission({ ...permission, ...members }, false)
    if (valid) check()
    else assert.throws(check, { reason: 'invalid' }, JSON.stringify(members))
  }
})
