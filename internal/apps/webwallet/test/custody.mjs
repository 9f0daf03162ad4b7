// A move brings back no deleted file unasked and passes a lost one, and her copy is read as it was written.
// The argument is a directory, which gets two files in ZIP64 for another reader.
import { deepStrictEqual as same, rejects } from 'node:assert'
import { createHash } from 'node:crypto'
import { closeSync, openSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { Refusal } from '../../../../registry/client/js/index.js'
import { Copier } from '../page/model/copier.js'
import { readCopy } from '../page/model/copy-read.js'
import { drain } from '../page/model/move-vault.js'
import { Place } from '../page/model/place.js'
import { ZipWriter } from '../page/model/zip-writer.js'

Map.groupBy ??= (items, keyOf) => // Node.js 20
  [...items].reduce((map, item) => map.set(keyOf(item), [...(map.get(keyOf(item)) ?? []), item]), new Map())

const sha256 = (text) => createHash('sha256').update(text).digest('hex')

/** A place whose gate has these features and keeps these texts by name. It fails to read one that is null. */
function placeWith(texts, features = ['moves', 'deleted', 'digests']) {
  const gate = { gate: { has: (f) => features.includes(f) }, holder: async () => ({}), deleted: async () => [] }
  const item = ([name, text]) => ({ name, size: text?.length ?? 1, sha256: features.includes('digests') && sha256(text ?? '') })
  const files = {
    list: async () => ({ files: Object.entries(texts).map(item), omitted: 0 }),
    put: async (name, content) => (texts[name] = await content.text()),
    delete: async (name) => delete texts[name],
    async get(name) {
      if (texts[name] === null) throw new Refusal('internal', 'the gate has failed', { status: 500 })
      return { content: new Blob([texts[name]]) }
    },
  }
  const place = new Place({ id: 'purchases', path: 's/1' }, gate, 'Vault')
  return Object.assign(place, { files, texts, removed: false, tell: async () => {}, remove: async () => (place.removed = true) })
}

const copierOf = (source, target, more) => Object.assign(new Copier(source, target, { guard: async () => {} }), more)

for (const [late, choice, asked, has, removed] of [
  [true, undefined, [['gone']], ['kept'], false],
  [true, 'drop', [['gone']], ['kept'], true],
  [true, 'fetch', [['gone']], ['kept', 'gone'], true],
  [false, undefined, [], ['kept', 'gone'], true],
]) {
  const [source, target, offers] = [placeWith({ kept: 'k', gone: 'g' }), placeWith({ kept: 'k' }), []]
  const offer = async ({ names }) => offers.push(names) && choice
  await drain(source, copierOf(source, target, { swapped: true, late }), { offer })
  same([offers, Object.keys(target.texts), source.removed], [asked, has, removed])
}

{
  // A file that an earlier gate has lost stops no other. Once it is restored, it is copied without a question.
  const [source, target] = [placeWith({ lost: null, good: 'g' }, []), placeWith({})]
  const copier = copierOf(source, target)
  await copier.untilEqual()
  same([copier.damaged, target.texts], [['lost'], { good: 'g' }])
  source.texts.lost = 'l'
  await Object.assign(copier, { swapped: true, late: true }).untilEqual()
  same(target.texts, { good: 'g', lost: 'l' })
  await rejects(copierOf(placeWith({ a: null, b: null }, []), placeWith({})).pass(), { status: 500 }) // its storage is down
  await rejects(copierOf(placeWith({ a: null, b: 'b' }), placeWith({})).pass(), { status: 500 }) // this gate names damage
}

{
  // An upstream that lists nothing may not be mounted. The copy stays, under a name that does not claim to be her last version.
  const target = placeWith({ a: 'copied' })
  await copierOf(placeWith({}, ['moves']), target, { onlyCopies: true }).untilEqual()
  same(target.texts, { [`a.conflict-${sha256('copied').slice(0, 8)}`]: 'copied' })
}

{
  // She has stored what a Mac's archive had.
  const id = 'did:dcann:xz:bciqbmvalvjbk3jm4jvduubjtax72lipmltyxwbmcs4ho4smqclv3xha'
  const [name, zip] = ['__MACOSX/._a', new ZipWriter()]
  const files = [{ name, entry: `photos/${name}`, size: 4, sha256: sha256('fork') }]
  const index = { v: 1, passport: id, made: new Date(), strands: [{ id: 'photos', provider: id, path: 's/1', files }] }
  await zip.add(files[0].entry, new Blob(['fork']), new Date())
  await zip.add('dcann.copy/index.json', new Blob([JSON.stringify(index)]), new Date())
  const [{ source }] = (await readCopy(zip.finish(), id, () => {})).strands
  same(await (await source.read((await source.list())[0])).text(), 'fork')
}

/** Stands in for a Blob, and takes no memory for zeros. A part is bytes, a Sparse, or a count of zeros. */
class Sparse {
  constructor(parts) {
    this.parts = parts.flatMap((part) => part.parts ?? part)
    this.size = this.parts.reduce((sum, part) => sum + (part.length ?? part), 0)
  }

  /** It leaves out each run of 2^32 - 1 zeros. At the start of a file, such a run does not change the CRC-32. */
  stream() {
    const chunks = this.parts.map((part) => (typeof part === 'number' ? new Uint8Array(part % (2 ** 32 - 1)) : part))
    return { getReader: () => ({ read: async () => ({ value: chunks.shift() }) }) }
  }
}

async function save(name, entries) {
  const zip = new ZipWriter()
  for (const [entry, part] of entries) await zip.add(entry, new Sparse([part]), new Date())
  const file = openSync(join(process.argv[2], name), 'w')
  zip.finish().parts.reduce((at, part) => at + (typeof part === 'number' ? part : writeSync(file, part, 0, part.length, at)), 0)
  closeSync(file)
}

globalThis.Blob = Sparse
await save('large.zip', [['first', Buffer.from('first')], ['zeros', 2 ** 32 + 4], ['last', Buffer.from('last')]])
await save('many.zip', [...Array.from({ length: 0xffff }, (_, n) => [`${n}`, 0]), ['last', Buffer.from('last')]])
