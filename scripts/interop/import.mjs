// Compares the importers' CSV, XML and ZIP readers with papaparse, saxes and zip.js on seeded random input, and
// validates the imported records with ajv.
//
//   node import.mjs SCHEMAS
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import {
  BlobReader,
  BlobWriter,
  configure,
  Uint8ArrayReader,
  Uint8ArrayWriter,
  ZipReader,
  ZipWriter,
} from '@zip.js/zip.js'
import Ajv from 'ajv/dist/2020.js'
import Papa from 'papaparse'
import { SaxesParser } from 'saxes'
import { CsvReader } from './importer/csv.js'
import { readExport } from './importer/index.js'
import { Tokenizer } from './importer/markup.js'
import { samples, seeded, zip } from './importer/test/exports.js'
import { withUsualSign } from './importer/test/import-answers.js'
import { readZip } from './client/zip.js'

configure({ useWebWorkers: false })

const randomBelow = seeded(1)
const pick = (choices) => choices[randomBelow(choices.length)]

/** Calls make a random number of times, and returns the results. */
const repeatUpTo = (max, make) => Array.from({ length: randomBelow(max + 1) }, (_, i) => make(i))

/** Splits a text into chunks of a random size, as a stream would. */
function randomChunks(text) {
  const size = 1 + randomBelow(20)
  return text.match(new RegExp(`[^]{1,${size}}`, 'g')) ?? []
}

const cellPieces = [...'ab ä,;\t|"\'\r\n', '\r\n', '😀']
const randomCell = () => repeatUpTo(5, () => pick(cellPieces)).join('')
const randomRow = () => [randomCell(), randomCell(), ...repeatUpTo(3, randomCell)]

test('papaparse reads the same rows', () => {
  for (let i = 0; i < 2000; i++) {
    const format = { delimiter: pick([...',;\t|']), newline: pick(['\n', '\r\n', '\r']) }
    const table = [['a', 'b'], ...repeatUpTo(5, randomRow)]
    const text = Papa.unparse(table, { ...format, quotes: randomBelow(2) === 0 })

    const reader = new CsvReader(format.delimiter)
    const rows = randomChunks(text).flatMap((chunk) => reader.push(chunk))
    rows.push(...reader.end())

    const ours = rows.map(({ cells }) => cells)
    assert.deepEqual(ours, Papa.parse(text, format).data, text)
  }
})

const textPieces = [...'a ä>=/', '&amp;', '&lt;', '&quot;', '&apos;', '&#228;', '&#x1F600;', '&amp;lt;']
const randomText = () => repeatUpTo(4, () => pick(textPieces)).join('')

function randomAttribute(index) {
  const equals = pick(['=', ' = '])
  const value = pick([`"${randomText()}'"`, `'${randomText()}"'`])
  return ` x${index}${equals}${value}`
}

function randomNode(depth) {
  const make = pick([
    randomText,
    () => randomElement(depth),
    () => `<![CDATA[<b>${randomText()}]]>`,
    () => '<!-- <a> -->',
    () => '<?pi <a> ?>',
  ])
  return make()
}

function randomElement(depth) {
  const name = pick(['a', 'Ntry', 'ns:Amt', 'INTU.BID', '_é-1'])
  const attributes = repeatUpTo(2, randomAttribute).join('')
  const start = name + attributes + pick(['', '\n'])
  if (depth > 3 || randomBelow(5) === 0) return `<${start}/>`

  const children = repeatUpTo(4, () => randomNode(depth + 1)).join('')
  const end = name + pick(['', ' '])
  return `<${start}>${children}</${end}>`
}

/** Joins adjacent text tokens, and drops empty ones. */
function mergeTexts(tokens) {
  const merged = []
  for (const token of tokens) {
    const last = merged.at(-1)
    if (token.text !== undefined && last?.text !== undefined) last.text += token.text
    else if (token.text !== '') merged.push(token)
  }
  return merged
}

function theirTokens(xml) {
  const tokens = []
  const parser = new SaxesParser()
  parser.on('opentag', ({ name, attributes }) => tokens.push({ open: name, attributes: { ...attributes } }))
  parser.on('closetag', ({ name }) => tokens.push({ close: name }))
  parser.on('text', (text) => tokens.push({ text }))
  parser.on('cdata', (text) => tokens.push({ text }))
  parser.write(xml).close()
  return mergeTexts(tokens)
}

function ourTokens(xml) {
  const tokenizer = new Tokenizer()
  const tokens = randomChunks(xml).flatMap((chunk) => tokenizer.push(chunk))
  tokens.push(...tokenizer.push('', true))
  return mergeTexts(tokens)
}

test('saxes reads the same tokens', () => {
  const randomDocuments = Array.from({ length: 2000 }, () => randomElement(0))
  for (const xml of [samples.camt2.trim(), samples.camt8.trim(), ...randomDocuments]) {
    assert.deepEqual(ourTokens(xml), theirTokens(xml), xml)
  }
})

const randomBytes = (length) => Uint8Array.from({ length }, () => randomBelow(200))

/** Writes an archive with zip.js. Each file is a pair of a name and bytes. */
async function theirZip(files, options) {
  const writer = new ZipWriter(new BlobWriter(), options)
  await writer.add('folder/', undefined, { directory: true })
  for (const [name, bytes] of files) await writer.add(name, new Uint8ArrayReader(bytes))
  return writer.close(new TextEncoder().encode(pick(['', 'a comment'])))
}

test('zip.js reads the same files', async () => {
  const archives = [new Blob([await zip(samples)])]
  for (const level of [0, 6]) {
    for (const zip64 of [false, true]) {
      for (const dataDescriptor of [false, true]) {
        const files = [0, 1, 1001, 700_001].map((length) => [`folder/Größe ${length}`, randomBytes(length)])
        archives.push(await theirZip(files, { level, zip64, dataDescriptor }))
      }
    }
  }

  for (const blob of archives) {
    const entries = await new ZipReader(new BlobReader(blob)).getEntries()
    const theirs = entries.filter(({ directory }) => !directory)
    const ours = await readZip(blob)
    assert.deepEqual(
      ours.map((entry) => [entry.name, entry.size, entry.packedSize]),
      theirs.map((entry) => [entry.filename, entry.uncompressedSize, entry.compressedSize]),
    )

    for (const [i, entry] of ours.entries()) {
      const want = await theirs[i].getData(new Uint8ArrayWriter(), { checkSignature: true })
      const got = await new Response(entry.stream()).arrayBuffer()
      assert.ok(Buffer.from(got).equals(want), entry.name)
    }
  }
})

test('a changed byte of a stored file is found', async () => {
  const archive = await theirZip([['a', new TextEncoder().encode('1234 EUR')]], { level: 0 })
  const bytes = Buffer.from(await archive.arrayBuffer())
  bytes[bytes.indexOf('1234 EUR')]++

  const [entry] = await readZip(new Blob([bytes]))
  await assert.rejects(entry.stream().pipeTo(new WritableStream()), { reason: 'zip_damaged' })
})

test('what zip.js encrypts is refused', async () => {
  for (const zipCrypto of [false, true]) {
    const archive = await theirZip([['a', new Uint8Array(9)]], { password: 'secret', zipCrypto })
    await assert.rejects(readZip(archive), { reason: 'zip_encrypted' })
  }
})

test('ajv takes all records', async () => {
  for (const [name, text] of Object.entries(samples)) {
    const { parts } = await readExport([new Blob([text])], { answers: withUsualSign({ profile: 'Ana' }) })
    const { shape, months, count } = parts[0]
    assert.ok(count > 0, `${name} has no records`)

    const schema = JSON.parse(readFileSync(`${process.argv[2]}/${shape}.json`, 'utf8'))
    const validate = new Ajv({ validateFormats: false }).compile(schema)
    assert.ok(!validate({ id: 'a' }), `the schema of ${shape} accepts an incomplete record`)
    for (const record of [...months.values()].flat()) {
      assert.ok(validate(record), JSON.stringify([record, validate.errors]))
    }
  }
})
