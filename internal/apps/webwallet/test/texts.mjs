// Every language has the keys of English, with the same parameters, and every key that the page names exists.
import { deepStrictEqual as same, match, ok } from 'node:assert'
import { readFileSync, readdirSync } from 'node:fs'
import { languages, loadMoreTexts } from '../page/ui/text.js'
import { reviewed } from '../page/ui/words.js'

const page = new URL('../page/', import.meta.url)
const read = (name) => readFileSync(new URL(name, page), 'utf8')
const parameters = (text) => [typeof text, ...new Set((text.other ?? text).match(/\{\w+\}/g))].sort()
const load = async (folder, code) => (await import(new URL(`${folder}/${code}.js`, page))).default

const english = {}
for (const folder of ['texts', 'texts/more']) {
  const files = readdirSync(new URL(folder, page)).filter((name) => name !== 'more')
  same(files.sort(), Object.keys(languages).map((code) => `${code}.js`).sort())
  const original = await load(folder, 'en')
  same(Object.keys(original).filter((key) => key in english), [], 'texts that stand in both files')
  Object.assign(english, original)
  for (const code of Object.keys(languages)) {
    const texts = await load(folder, code)
    same(Object.keys(original).filter((key) => !(key in texts)), [], `${folder}/${code}.js lacks texts`)
    same(Object.keys(texts).filter((key) => !(key in original)), [], `${folder}/${code}.js has texts that English lacks`)
    for (const key in texts) same(parameters(texts[key]), parameters(original[key]), `${code}: the parameters of ${key}`)
  }
}

const named = readdirSync(page, { recursive: true })
  .filter((name) => name.endsWith('.js'))
  .flatMap((name) => [...read(name).matchAll(/\b(?:t|Problem)\((?:[^()'`]+\? )?'([^']+)'(?: : '([^']+)')?[,)]/g)])
  .flatMap((match) => match.slice(1).filter(Boolean))
ok(named.length > 100, `only ${named.length} texts were found in the sources`)
same(named.filter((key) => !(key in english)), [], 'texts that the page names, and English lacks')

// The review does not call a successor's time that of her yes.
await loadMoreTexts()
match(reviewed({ content: { iat: 1, exp: 2 } }, 'Purchases'), /^Purchases · given /)
match(reviewed({ content: { iat: 1, exp: 2, replaces: 'old' } }, 'Purchases'), /^Purchases · renewed or moved /)
