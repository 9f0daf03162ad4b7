// Every language has the keys of English, with the same parameters, and every key that the page names exists.
import { deepStrictEqual as same, ok } from 'node:assert'
import { readFileSync, readdirSync } from 'node:fs'
import english from '../page/texts/en.js'
import { languages } from '../page/ui/text.js'

const page = new URL('../page/', import.meta.url)
const read = (name) => readFileSync(new URL(name, page), 'utf8')
const parameters = (text) => [typeof text, ...new Set((text.other ?? text).match(/\{\w+\}/g))].sort()

same(readdirSync(new URL('texts', page)).sort(), Object.keys(languages).map((code) => `${code}.js`).sort())
for (const code of Object.keys(languages)) {
  const { default: texts } = await import(new URL(`texts/${code}.js`, page))
  same(Object.keys(english).filter((key) => !(key in texts)), [], `${code} lacks texts`)
  same(Object.keys(texts).filter((key) => !(key in english)), [], `${code} has texts that English lacks`)
  for (const key in texts) same(parameters(texts[key]), parameters(english[key]), `${code}: the parameters of ${key}`)
}

const named = readdirSync(page, { recursive: true })
  .filter((name) => name.endsWith('.js'))
  .flatMap((name) => [...read(name).matchAll(/\b(?:t|Problem)\((?:[^()'`]+\? )?'([^']+)'(?: : '([^']+)')?[,)]/g)])
  .flatMap((match) => match.slice(1).filter(Boolean))
ok(named.length > 100, `only ${named.length} texts were found in the sources`)
same(named.filter((key) => !(key in english)), [], 'texts that the page names, and English lacks')
