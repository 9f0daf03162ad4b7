// Damages each sample at random. Run: node import-fuzz.mjs [ROUNDS [SEED]].
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CsvReader } from '../import/csv.js'
import { readExport } from '../import/index.js'
import { elementsOf } from '../import/json.js'
import { Tokenizer } from '../import/markup.js'
import { checkRecord } from '../shapes.js'
import { samples, seeded, zip } from './exports.js'
import { xlsxParts } from './formats.js'

const rounds = Number(process.argv[2] ?? 60), below = seeded(Number(process.argv[3] ?? 1))
const pieces = [...'"\',;<>/&[]{}\\\r\n\0-.:09ä', '""', '<!--', '<![CDATA[', '&#xd800;', '&#9999999;', 'null', '1e99',
  '__proto__', '<Ntry>']

function damage(content) {
  let bytes = Buffer.from(content)
  for (let n = 1 + below(3); n > 0; n--) {
    const at = below(bytes.length + 1), other = below(bytes.length + 1), kind = below(4)
    const put = [Buffer.from([below(256)]), Buffer.from(pieces[below(pieces.length)]), bytes.subarray(other, other + 40),
      Buffer.alloc(0)][kind]
    bytes = Buffer.concat([bytes.subarray(0, at), put, bytes.subarray(at + [1, below(2), 0, below(20)][kind])])
  }
  return bytes
}

const answers = new Proxy({},
  { get: () => ({ currency: 'EUR', dateOrder: 'dmy', decimal: '.', sign: 'received', profile: 'Ana' }) })

const xlsx = xlsxParts({ rows: [['Date', 'Text', 'Amount'], [new Date('2026-03-02'), 'Tea', -4.2]] })

/** Damages one part before it is packed, since the ZIP's checksum would find any later damage. */
function damageWorkbook() {
  const names = Object.keys(xlsx)
  const name = names[below(names.length)]
  return zip({ ...xlsx, [name]: damage(xlsx[name]) })
}

for (const [name, content] of Object.entries({ ...samples, xlsx, zip: await zip({ a: samples.bank, b: samples.ofx1 }) })) {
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
    const outcome = (texts) => Promise.resolve(texts).then(parse).catch((err) => err.reason ?? Promise.reject(err))
    for (let i = 0; i < rounds; i++) {
      const text = damage(samples[name]).toString()
      assert.deepEqual(await outcome(text.match(new RegExp(`[^]{1,${1 + below(30)}}`, 'g'))), await outcome([text]), text)
    }
  })
}
