// Fuzzes the importers and their parsers with randomly damaged samples. Run: node import-fuzz.mjs [ROUNDS [SEED]].
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CsvReader } from '../csv.js'
import { readExport } from '../index.js'
import { elementsOf } from '../json.js'
import { Tokenizer } from '../markup.js'
import { checkRecord } from '../../../registry/client/js/shapes.js'
import { samples, seeded, zip } from './exports.js'
import { xlsxParts } from './formats.js'
import { forEveryLayout } from './import-answers.js'

const rounds = Number(process.argv[2] ?? 60)
const randomBelow = seeded(Number(process.argv[3] ?? 1))

/** Texts that have a meaning in CSV, XML or JSON. */
const specialTexts = [
  ...'"\',;<>/&[]{}\\\r\n\0-.:09ä',
  '""',
  '<!--',
  '<![CDATA[',
  '&#xd800;',
  '&#9999999;',
  'null',
  '1e99',
  '__proto__',
  '<Ntry>',
]

/** Applies one to three random edits. */
function damage(content) {
  let bytes = Buffer.from(content)
  for (let n = 1 + randomBelow(3); n > 0; n--) {
    const at = randomBelow(bytes.length + 1)
    const copyFrom = randomBelow(bytes.length + 1)
    const kind = randomBelow(4)
    const edits = [
      { insert: Buffer.from([randomBelow(256)]), remove: 1 },
      { insert: Buffer.from(specialTexts[randomBelow(specialTexts.length)]), remove: randomBelow(2) },
      { insert: bytes.subarray(copyFrom, copyFrom + 40), remove: 0 },
      { insert: Buffer.alloc(0), remove: randomBelow(20) },
    ]
    const { insert, remove } = edits[kind]
    bytes = Buffer.concat([bytes.subarray(0, at), insert, bytes.subarray(at + remove)])
  }

  return bytes
}

// Answers to the usual questions, so that a damaged file still gives records.
const answers = forEveryLayout({ currency: 'EUR', dateOrder: 'dmy', decimal: '.', sign: 'received', profile: 'Ana' })

const xlsx = xlsxParts({
  rows: [
    ['Date', 'Text', 'Amount'],
    [new Date('2026-03-02'), 'Tea', -4.2],
  ],
})

/** Damages one part before it is packed, since the ZIP's checksum would find any later damage. */
function damageWorkbook() {
  const names = Object.keys(xlsx)
  const name = names[randomBelow(names.length)]
  return zip({ ...xlsx, [name]: damage(xlsx[name]) })
}

const archive = await zip({ a: samples.bank, b: samples.ofx1 })

for (const [name, content] of Object.entries({ ...samples, xlsx, zip: archive })) {
  test(`${name} gives valid records or a refusal`, async () => {
    for (let i = 0; i < rounds; i++) {
      const bytes = content === xlsx ? Buffer.from(await damageWorkbook()) : damage(content)
      const { parts = [] } = await readExport([new Blob([bytes])], { answers }).catch((err) => {
        assert.equal(err.name, 'Refusal', `${err.stack}\n${bytes.toString('base64')}`)
        return {}
      })

      for (const { shape, months } of parts) {
        for (const record of [...months.values()].flat()) {
          assert.equal(checkRecord(shape, record), undefined, JSON.stringify(record))
          assert.doesNotMatch(Object.values(record).join(), /[\p{Cc}\p{Cs}]/u)
        }
      }
    }
  })
}

/** The streaming parsers, by the name of the sample that each reads. */
const parsers = {
  bank(texts) {
    const reader = new CsvReader(';')
    return [...texts.flatMap((text) => reader.push(text)), ...reader.end()]
  },
  camt8(texts) {
    const tokenizer = new Tokenizer()
    return [...texts.flatMap((text) => tokenizer.push(text)), ...tokenizer.push('', true)]
  },
  async spotify(texts) {
    const all = []
    for await (const elements of elementsOf(texts)) all.push(...elements)
    return all
  },
}

for (const [name, parse] of Object.entries(parsers)) {
  test(`the parser of ${name} gives the same wherever its input is cut`, async () => {
    const outcome = async (texts) => {
      try {
        return await parse(texts)
      } catch (err) {
        if (!err.reason) throw err
        return err.reason
      }
    }

    for (let i = 0; i < rounds; i++) {
      const text = damage(samples[name]).toString()
      const chunkSize = 1 + randomBelow(30)
      const chunks = text.match(new RegExp(`[^]{1,${chunkSize}}`, 'g'))
      assert.deepEqual(await outcome(chunks), await outcome([text]), text)
    }
  })
}
