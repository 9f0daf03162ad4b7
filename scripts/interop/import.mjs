// Holds the import's readers against papaparse, saxes and zip.js, and its records against ajv. Run: node import.mjs SCHEMAS.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { BlobReader, BlobWriter, configure, Uint8ArrayReader, Uint8ArrayWriter, ZipReader, ZipWriter } from '@zip.js/zip.js'
import Ajv from 'ajv/dist/2020.js'
import Papa from 'papaparse'
import { SaxesParser } from 'saxes'
import { CsvReader } from './client/import/csv.js'
import { readExport } from './client/import/index.js'
import { Tokenizer } from './client/import/markup.js'
import { samples, seeded, zip } from './client/test/exports.js'
import { readZip } from './client/zip.js'

configure({ useWebWorkers: false })
const below = seeded(1)
const pick = (all) => all[below(all.length)]
const some = (most, make) => Array.from({ length: below(most + 1) }, (_, i) => make(i))
const cut = (text) => text.match(new RegExp(`[^]{1,${1 + below(20)}}`, 'g')) ?? []

test('papaparse reads the same rows', () => {
  for (let i = 0; i < 2000; i++) {
    const format = { delimiter: pick([...',;\t|']), newline: pick(['\n', '\r\n', '\r']) }
    const cell = () => some(5, () => pick([...'ab ä,;\t|"\'\r\n', '\r\n', '😀'])).join('')
    const text = Papa.unparse([['a', 'b'], ...some(5, () => [cell(), cell(), ...some(3, cell)])],
      { ...format, quotes: below(2) === 0 })
    const reader = new CsvReader(format.delimiter)
    const rows = [...cut(text).flatMap((piece) => reader.push(piece)), ...reader.end()]
    assert.deepEqual(rows.map(({ cells }) => cells), Papa.parse(text, format).data, text)
  }
})

/** Tokens as one list, with neighbouring texts joined. */
const joined = (tokens) => tokens.reduce((all, token) => {
  if (token.text !== undefined && all.at(-1)?.text !== undefined) all.at(-1).text += token.text
  else if (token.text !== '') all.push(token)
  return all
}, [])

test('saxes reads the same tokens', () => {
  const words = () => some(4, () =>
    pick([...'a ä>=/', '&amp;', '&lt;', '&quot;', '&apos;', '&#228;', '&#x1F600;', '&amp;lt;'])).join('')
  const element = (depth) => {
    const name = pick(['a', 'Ntry', 'ns:Amt', 'INTU.BID', '_é-1'])
    const start = name + some(2, (i) =>
      ` x${i}${pick(['=', ' = '])}${pick([`"${words()}'"`, `'${words()}"'`])}`).join('') + pick(['', '\n'])
    const part = () => pick([words, () => element(depth + 1), () => `<![CDATA[<b>${words()}]]>`, () => '<!-- <a> -->', () =>
      '<?pi <a> ?>'])()
    return depth > 3 || below(5) === 0 ? `<${start}/>` : `<${start}>${some(4, part).join('')}</${name}${pick(['', ' '])}>`
  }
  for (const text of [samples.camt2.trim(), samples.camt8.trim(), ...Array.from({ length: 2000 }, () => element(0))]) {
    const theirs = [], parser = new SaxesParser(), tokenizer = new Tokenizer()
    parser.on('opentag', ({ name, attributes }) => theirs.push({ open: name, attributes: { ...attributes } }))
    parser.on('closetag', ({ name }) => theirs.push({ close: name }))
    for (const event of ['text', 'cdata']) parser.on(event, (text) => theirs.push({ text }))
    parser.write(text).close()
    assert.deepEqual(joined([...cut(text).flatMap((piece) => tokenizer.push(piece)), ...tokenizer.push('', true)]),
      joined(theirs), text)
  }
})

async function theirZip(files, options) {
  const writer = new ZipWriter(new BlobWriter(), options)
  await writer.add('folder/', undefined, { directory: true })
  for (const [name, bytes] of files) await writer.add(name, new Uint8ArrayReader(bytes))
  return writer.close(new TextEncoder().encode(pick(['', 'a comment'])))
}

test('zip.js reads the same files', async () => {
  const archives = [new Blob([await zip(samples)])]
  for (const level of [0, 6]) for (const zip64 of [false, true]) for (const dataDescriptor of [false, true]) {
    const files = [0, 1, 1001, 700_001].map((length) => [`folder/Größe ${length}`, Uint8Array.from({ length }, () => below(200))])
    archives.push(await theirZip(files, { level, zip64, dataDescriptor }))
  }
  for (const blob of archives) {
    const theirs = (await new ZipReader(new BlobReader(blob)).getEntries()).filter(({ directory }) => !directory),
      ours = await readZip(blob)
    assert.deepEqual(ours.map((e) => [e.name, e.size, e.packedSize]),
      theirs.map((e) => [e.filename, e.uncompressedSize, e.compressedSize]))
    for (const [i, entry] of ours.entries()) {
      const bytes = await theirs[i].getData(new Uint8ArrayWriter(), { checkSignature: true })
      assert.ok(Buffer.from(await new Response(entry.stream()).arrayBuffer()).equals(bytes), entry.name)
    }
  }
})

test('a changed byte of a stored file is found', async () => {
  const bytes = Buffer.from(await (await theirZip([['a', new TextEncoder().encode('1234 EUR')]], { level: 0 })).arrayBuffer())
  bytes[bytes.indexOf('1234 EUR')]++
  const [entry] = await readZip(new Blob([bytes]))
  await assert.rejects(entry.stream().pipeTo(new WritableStream()), { reason: 'zip_damaged' })
})

test('what zip.js encrypts is refused', async () => {
  for (const zipCrypto of [false, true])
    await assert.rejects(readZip(await theirZip([['a', new Uint8Array(9)]], { password: 'secret', zipCrypto })),
      { reason: 'zip_encrypted' })
})

test('ajv takes all records', async () => {
  for (const [name, text] of Object.entries(samples)) {
    const { parts: [{ shape, months, count }] } = await readExport([new Blob([text])],
      { answers: { netflix: { profile: 'Ana' } } })
    const valid = new Ajv({ validateFormats: false }).compile(JSON.parse(readFileSync(`${process.argv[2]}/${shape}.json`,
      'utf8')))
    assert.ok(count > 0 && !valid({ id: 'a' }), name)
    for (const record of [...months.values()].flat()) assert.ok(valid(record), JSON.stringify([record, valid.errors]))
  }
})
