// Tests that ajv, in strict mode, compiles the JSON Schemas of our records and agrees with the test vectors.
//
//   node shapes.mjs registry/shape
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { Ajv2020 } from 'ajv/dist/2020.js'

const read = (/** @type {string} */ name) => JSON.parse(readFileSync(`${process.argv[2]}/${name}`, 'utf8'))
const { records } = read('testdata/vectors.json')
const ajv = new Ajv2020({ strict: true })

for (const { shape, record, reason } of records) {
  const id = `urn:dcann:shape:${shape}`
  if (!ajv.getSchema(id)) {
    const schema = read(`schemas/${shape}.json`)
    ajv.addSchema(schema)
    assert.ok(ajv.validate(id, schema.examples[0]), `the example of ${shape}: ${ajv.errorsText()}`)
  }

  // Only the vector of an invalid record has a reason.
  assert.equal(ajv.validate(id, record), !reason, `${JSON.stringify(record)}: ${ajv.errorsText()}`)
}
console.log(`ajv agrees on ${records.length} records`)
