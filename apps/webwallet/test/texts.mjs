// Tests that every language has the English keys with the same parameters, and that every key in the code exists.
import { deepStrictEqual, match, ok } from 'node:assert'
import { readFileSync, readdirSync } from 'node:fs'
import { test } from 'node:test'
import { languages, loadMoreTexts } from '../page/ui/text.js'
import { reviewed } from '../page/ui/words.js'

const page = new URL('../page/', import.meta.url)
const codes = Object.keys(languages)

async function load(folder, code) {
  const module = await import(new URL(`${folder}/${code}.js`, page))
  return module.default
}

/** What a translation must preserve. A text is a string, or an object with plural forms. */
function signatureOf(text) {
  const parameters = new Set((text.other ?? text).match(/\{\w+\}/g))
  return { type: typeof text, parameters: [...parameters].sort() }
}

/** The keys in calls such as t('key'), Problem('key') and t(condition ? 'key' : 'other'). */
function keysUsedIn(name) {
  const source = readFileSync(new URL(name, page), 'utf8')
  const calls = source.matchAll(/\b(?:t|Problem)\(\s*(?:[^()'`]+\? )?'([^']+)'(?:\s+: '([^']+)')?[,)]/g)
  return [...calls].flatMap((call) => call.slice(1).filter(Boolean))
}

for (const folder of ['texts', 'texts/more']) {
  test(`${folder} has one file for each language`, () => {
    const files = readdirSync(new URL(folder, page)).filter((name) => name !== 'more')
    const want = codes.map((code) => `${code}.js`)
    deepStrictEqual(files.sort(), want.sort())
  })

  for (const code of codes) {
    test(`${folder}/${code}.js has the English keys and parameters`, async () => {
      const english = await load(folder, 'en')
      const texts = await load(folder, code)

      const missing = Object.keys(english).filter((key) => !(key in texts))
      const extra = Object.keys(texts).filter((key) => !(key in english))
      deepStrictEqual({ missing, extra }, { missing: [], extra: [] })

      for (const key of Object.keys(texts)) {
        deepStrictEqual({ key, ...signatureOf(texts[key]) }, { key, ...signatureOf(english[key]) })
      }
    })
  }
}

test('no key is in both texts and texts/more', async () => {
  const first = await load('texts', 'en')
  const more = await load('texts/more', 'en')
  const duplicates = Object.keys(more).filter((key) => key in first)
  deepStrictEqual(duplicates, [])
})

test('every key in the code has an English text', async () => {
  const files = readdirSync(page, { recursive: true }).filter((name) => name.endsWith('.js'))
  const keys = files.flatMap(keysUsedIn)
  ok(keys.length > 100, `found ${keys.length} keys in the code, want over 100`)

  const first = await load('texts', 'en')
  const more = await load('texts/more', 'en')
  const missing = keys.filter((key) => !(key in first) && !(key in more))
  deepStrictEqual(missing, [])
})

test('every key in the browser journeys has an English text', async () => {
  const e2e = new URL('../../../scripts/e2e/', import.meta.url)
  const keys = ['browser/', 'browser/test/', 'platforms/webkit/'].flatMap((folder) => {
    const dir = new URL(folder, e2e)
    const scripts = readdirSync(dir).filter((name) => name.endsWith('.mjs'))
    const source = scripts.map((name) => readFileSync(new URL(name, dir), 'utf8')).join('\n')
    return [...source.matchAll(/\b(?:msg\w*|rowButton)\(\s*'([^']+)'/g)].map((call) => call[1])
  })
  ok(keys.length > 100, `found ${keys.length} keys in the journeys, want over 100`)

  const first = await load('texts', 'en')
  const more = await load('texts/more', 'en')
  const missing = keys.filter((key) => !(key in first) && !(key in more))
  deepStrictEqual(missing, [])
})

test('the review tells a renewed grant from a newly given one', async () => {
  await loadMoreTexts()
  match(reviewed({ content: { iat: 1, exp: 2 } }, 'Purchases'), /^Purchases · Approved /)
  match(reviewed({ content: { iat: 1, exp: 2, replaces: 'old' } }, 'Purchases'), /^Purchases · Renewed or moved /)
})
