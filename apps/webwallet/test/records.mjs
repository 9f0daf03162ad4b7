// Tests the wallet's work on records: imports, sums, rewriting files, personal details, search, and suggested tags.
import { deepStrictEqual, fail, ok, rejects, throws } from 'node:assert'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { Known } from '../../importer/known.js'
import { withChanges } from '../page/model/details.js'
import { planUndo } from '../page/model/overlap.js'
import { eachFile, rewrite, without, withoutRepeats } from '../page/model/records.js'
import { matcher, Search } from '../page/model/search.js'
import { add, addPlays, addSpending, ranked, sumOf, yearUpTo } from '../page/model/sums.js'
import { countMatches, rules, suggestions } from '../page/model/tag-rules.js'
import { money, recordSummary } from '../page/ui/records.js'
import { hasText, loadMoreTexts } from '../page/ui/text.js'
import { folderName } from '../page/ui/words.js'

await loadMoreTexts()

const purchase = (more) => ({
  id: 'p',
  orderDate: '2026-03-14',
  seller: 'Shop',
  name: 'Thing',
  orderQuantity: 1,
  price: '1.00',
  priceCurrency: 'EUR',
  ...more,
})

const transaction = (amount, more) => ({
  id: 't',
  bookingDate: '2026-03-14',
  transactionAmount: { amount, currency: 'EUR' },
  ...more,
})

const play = (name, byArtist) => ({ id: 'l', endTime: '2026-03-14T20:15:00Z', name, byArtist })

/** Totals as "NAME: VALUE", largest first. */
const ranking = (totals) => ranked(totals).map(({ name, value }) => `${name}: ${value}`)

test('an import counts new transactions, and those that resemble a stored one under another id', () => {
  const paid = (id, amount = '-3.20') => transaction(amount, { id })
  const part = (source, ...records) => ({
    shape: 'transaction',
    source,
    idsByFile: [],
    months: new Map([['2026-03', records]]),
  })

  /**
   * Compares the parts of an export with a vault that has only the transaction "a". `fresh` counts the new records of
   * each part, and `alike` those of them that resemble another. `had` has the ids that were already stored, for each
   * batch to write.
   */
  function compare(...parts) {
    const known = new Known()
    known.add({ shape: 'transaction', month: '2026-03', source: 'bank' }, [paid('a')])
    const { counts, batches } = known.compare(parts)
    return {
      fresh: [...counts.values()].map(({ fresh }) => fresh),
      alike: [...counts.values()].map(({ alike }) => alike),
      had: batches.map(({ had }) => [...had.values()].flat()),
    }
  }

  // The stored transaction again: there is nothing to write.
  deepStrictEqual(compare(part('bank', paid('a'))), { fresh: [0], alike: [0], had: [] })

  // A second, equal payment beside "a" is new, and no likely duplicate.
  deepStrictEqual(compare(part('bank', paid('a'), paid('a-2'))), { fresh: [1], alike: [0], had: [['a']] })

  // Two new ids have the day and amount of "a", but only one of them can be its duplicate.
  deepStrictEqual(compare(part('bank', paid('b'), paid('b-2'), paid('c', '-4'))), { fresh: [3], alike: [1], had: [[]] })

  // The same id from another source is new, and resembles "a".
  deepStrictEqual(compare(part('bank-visa', paid('a'))), { fresh: [1], alike: [1], had: [[]] })

  // A part is also compared with the parts before it: "d" resembles "c".
  deepStrictEqual(compare(part('bank', paid('c', '-4')), part('bank', paid('d', '-4.00'))), {
    fresh: [1, 1],
    alike: [0, 1],
    had: [[]],
  })
})

test('undoing an import passes each shared record to the first later import that had it', () => {
  const month = '2026-03'

  // An import's note lists the records that it added, and those of its records that the vault already had. Each letter
  // is the id of a record.
  const note = ({ added, had }) => ({ added: new Map([[month, [...added]]]), had: new Map([[month, [...had]]]) })
  const undone = note({ added: 'abcd', had: 'z' })
  const later = [note({ added: 'e', had: 'bz' }), note({ added: 'c', had: 'bd' }), note({ added: 'f', had: 'c' })]
  const addedByLater = () => later.map(({ added }) => added.get(month).join(''))
  const gone = new Map([[month, new Set('a')]])

  // Only "a" is deleted: "b" and "d" pass to the first two later imports, and the second has added "c" itself.
  deepStrictEqual(planUndo(undone, later), { gone, heirs: new Set(later.slice(0, 2)) })
  deepStrictEqual(addedByLater(), ['be', 'dc', 'f'])

  // A retry changes nothing more.
  deepStrictEqual(planUndo(undone, later), { gone, heirs: new Set() })
  deepStrictEqual(addedByLater(), ['be', 'dc', 'f'])
})

test('an append that a company has repeated is counted once', () => {
  const dropRepeats = withoutRepeats()
  const countFrom = (source) => dropRepeats({ source }, [purchase(), purchase({ id: 'q' })]).length

  // A source that starts with "added-" is a company's append. All three files have the same two records.
  deepStrictEqual(countFrom('added-a'), 2) // the first append
  deepStrictEqual(countFrom('added-b'), 0) // its repeat
  deepStrictEqual(countFrom('amazon'), 2) // an import, which never counts as a repeat
})

test('an append that a company has repeated is found once', async () => {
  // An append, its repeat and an import have the same purchase. The empty query matches every record.
  const files = ['added-a', 'added-b', 'amazon'].map((source) => ({ shape: 'purchase', month: '2026-03', source }))
  const search = new Search(files, '', async () => ({ records: [purchase()], bad: 0 }))
  await search.reach(9) // more results than there are, so every file is read

  const found = search.found.map(({ file, repeats }) => ({ file, repeats }))
  deepStrictEqual(found, [
    { file: files[0], repeats: [files[1]] },
    { file: files[2], repeats: undefined },
  ])
})

test('decimal amounts are added exactly', () => {
  const cases = [
    { a: '0.1', b: '0.2', sum: '0.3' },
    { a: '12', b: '0.05', sum: '12.05' },
    { a: '-0.50', b: '0.25', sum: '-0.25' },
    { a: '-0.5', b: '0.50', sum: '0.00' },
    { a: '1200', b: '300', sum: '1500' },
    { a: '999999999999999.99999999', b: '0.00000002', sum: '1000000000000000.00000001' },
    { a: '-0', b: '0', sum: '0' },
  ]
  for (const { a, b, sum } of cases) {
    deepStrictEqual(add(a, b), sum)
    deepStrictEqual(add(b, a), sum)
  }
})

test('money is formatted without rounding', () => {
  deepStrictEqual(money('999999999999999.99', 'EUR'), '€999,999,999,999,999.99')
  deepStrictEqual(money('0.125', 'USD'), '$0.125')
  deepStrictEqual(money('3', 'EUR'), '€3.00')
  deepStrictEqual(money('1200', 'JPY'), '¥1,200')
})

test('yearUpTo goes back eleven months', () => {
  deepStrictEqual(yearUpTo('2026-12'), '2026-01')
  deepStrictEqual(yearUpTo('2026-11'), '2025-12')
  deepStrictEqual(yearUpTo('2026-01'), '2025-02')
})

test('purchases are summed by currency, seller and month', () => {
  const spending = new Map()
  addSpending(spending, 'purchase', [
    ...Array.from({ length: 1000 }, () => purchase({ price: '0.10', orderQuantity: 3 })),
    purchase({ seller: ' SHOP', price: '-20.00', orderDate: '2026-04-01' }),
    purchase({ seller: '__proto__', price: '90' }),
    purchase({ price: '1200', priceCurrency: 'JPY' }),
  ])

  deepStrictEqual([...spending.keys()], ['EUR', 'JPY'])
  deepStrictEqual(ranking(spending.get('EUR').sellers), ['__proto__: 90', 'Shop: 80.00'])
  deepStrictEqual(ranking(spending.get('EUR').months), ['2026-03: 190.00', '2026-04: -20.00'])
  deepStrictEqual(sumOf(spending.get('EUR').months.values()), '170.00')
  deepStrictEqual(sumOf(spending.get('JPY').months.values()), '1200')
})

test('transactions are summed by payee, without income', () => {
  const spending = new Map()
  addSpending(spending, 'transaction', [
    transaction('-12.50', { creditorName: 'Shop' }),
    transaction('2000.00'),
    transaction('-1'),
    transaction('-2', { remittanceInformationUnstructured: 'SHOP' }),
  ])
  deepStrictEqual(ranking(spending.get('EUR').sellers), ['Shop: 14.50', ': 1'])
})

const noPlays = () => ({ months: new Map(), titles: new Map(), artists: new Map() })

test('tracks are counted by title and artist', () => {
  const plays = noPlays()
  addPlays(plays, 'listening', [play('One', 'A'), play('one', 'A'), play('One', 'B'), play('Rain')])
  deepStrictEqual(ranking(plays.titles), ['One: 2', 'One: 1', 'Rain: 1'])
  deepStrictEqual(ranking(plays.artists), ['A: 2', 'B: 1'])
})

test('episodes are counted by series', () => {
  const titles = ['Far: Away: Season 1: Pilot', 'Far: Away: Season 2: End', 'Far: The Film', 'Sea: Part 1: Fog']
  const records = titles.map((title) => play(title, { not: 'a member of viewing' }))
  const plays = noPlays()
  addPlays(plays, 'viewing', records)

  deepStrictEqual(ranking(plays.titles), ['Far: Away: 2', 'Far: The Film: 1', 'Sea: 1'])
  deepStrictEqual(plays.artists.size, 0)
})

test('rewrite preserves the bytes of untouched and invalid lines, and drops the signature', async () => {
  const name = 'purchase/2026-03.amazon.ndjson'
  const line = (more) => JSON.stringify(purchase(more))
  const unusualLine = line({ id: 'odd' }).replace('}', ', "points": 12345678901234567890.10}\r')
  const badLines = Buffer.concat([
    Buffer.from([0xff, 0x0a]), // not UTF-8
    Buffer.from(`${line({ orderDate: '2025-01-01' })}\n`), // of another month
    Buffer.from('{"cut\n'),
  ])
  const file = Buffer.concat([
    Buffer.from(`\ufeff${unusualLine}\n\n${line()}\n`),
    badLines,
    Buffer.from('{"dcann_signature":"a.b.c"}'),
  ])
  const rewritten = async (bytes, edit) => Buffer.from(await rewrite(name, bytes, edit).arrayBuffer())

  const oneRemoved = await rewritten(file, (records) => without(records, purchase()))
  deepStrictEqual(oneRemoved, Buffer.concat([Buffer.from(`${unusualLine}\n`), badLines]))

  const allRemoved = await rewritten(file, () => [])
  deepStrictEqual(allRemoved, badLines)

  const unchanged = rewrite(name, file, (records) => without(records, purchase({ id: 'gone' })))
  deepStrictEqual(unchanged, undefined)

  const created = await rewritten(new Uint8Array(), (records) => [...records, purchase()])
  deepStrictEqual(String(created), `${line()}\n`)
})

test('without removes only one of several records with the same id', () => {
  const other = purchase({ name: 'Other' })
  deepStrictEqual(without([other, purchase(), purchase()], purchase()), [other, purchase()])
})

test('withChanges keeps unknown members, and removes empty ones', () => {
  const address = { id: 'mine', floor: 2, address: { locality: 'Bonn', region: 'NRW', plus: 'code' } }
  deepStrictEqual(withChanges('address', address, { locality: 'Köln', region: '', name: 'Ada' }), {
    id: 'mine',
    floor: 2,
    address: { locality: 'Köln', plus: 'code' },
  })
  deepStrictEqual(withChanges('address', address, { locality: '', region: '' }), undefined)
  deepStrictEqual(withChanges('name', undefined, { name: 'Ada', given_name: '' }), { id: 'name', name: 'Ada' })
})

test('withChanges refuses invalid details', () => {
  throws(() => withChanges('name', undefined, { given_name: 'Ada' }), { key: 'error.details.name' })
  throws(() => withChanges('email', undefined, { email: 'ada' }), { key: 'error.details.email' })
})

test('addresses and folders get readable titles', () => {
  const address = { postal_code: '53111', locality: 'Bonn', country: 'DE' }
  deepStrictEqual(recordSummary('address', { address }).title, '53111 Bonn, DE')
  deepStrictEqual(folderName('records-purchase'), 'Purchases')
  deepStrictEqual(folderName('records-email-2'), 'Email address 2')
  deepStrictEqual(folderName('records-old'), 'Records old')
})

test('a query ignores case and accents, and all its words must match', () => {
  const cake = purchase({ name: 'Süße Crêpes', seller: 'Ada’s', price: '12.50' })
  const matches = (query) => matcher('purchase', query)(cake)
  for (const query of ['', ' CREPES  süsse ', 'SÜẞE', "ada's", '12,50']) ok(matches(query), `"${query}" should match`)
  for (const query of ['crepes tea', '.*', 'undefined']) ok(!matches(query), `"${query}" should not match`)
})

test('a search reads only the months that it needs, and resumes after a failure', async () => {
  const months = Array.from({ length: 9 }, (_, i) => `2026-0${9 - i}`)
  const files = months.flatMap((month) => ['a', 'b'].map((source) => ({ shape: 'purchase', month, source })))
  let reads = 0
  let vaultIsDown = false
  const search = new Search(files, '', async ({ month, source }) => {
    if (vaultIsDown) throw new Error('down')
    reads++
    const day = source === 'a' ? 10 : 20
    return { records: [purchase({ orderDate: `${month}-${day}` })], bad: 1 }
  })

  await search.reach(2)
  deepStrictEqual(reads, 8) // one batch of four months
  deepStrictEqual(search.complete, false)
  deepStrictEqual(search.found[0].record.orderDate, '2026-09-20')
  deepStrictEqual(search.found[1].record.orderDate, '2026-09-10')

  vaultIsDown = true
  await rejects(search.reach(100), /down/)

  vaultIsDown = false
  await search.reach(100)
  deepStrictEqual(search.found.length, 18) // nine months of two files, each with one record and one bad line
  deepStrictEqual(search.bad, 18)
  deepStrictEqual(search.complete, true)
})

test('eachFile runs no task after an abort', async () => {
  const task = async () => fail('the task has run')
  await rejects(eachFile([1], task, { signal: AbortSignal.abort() }), { name: 'AbortError' })
})

/** The suggestions for `count` copies of a record, each as "TAG COUNT". */
function suggested(shape, count, record) {
  const counts = new Map()
  for (let i = 0; i < count; i++) countMatches(counts, shape, [record])
  return suggestions(counts).map(({ rule, count }) => `${rule.tag} ${count}`)
}

test('a tag is suggested if enough records match its rule', () => {
  deepStrictEqual(suggested('purchase', 23, purchase({ name: 'COFFEE beans, espresso' })), ['coffee 23'])
  deepStrictEqual(suggested('purchase', 5, purchase({ name: 'Coffee' })), [])
  deepStrictEqual(suggested('purchase', 6, purchase({ name: 'Kaffeebohnen' })), ['coffee 6'])
  deepStrictEqual(suggested('purchase', 99, purchase({ name: 'Teapot catalogue', seller: 'Coffee House' })), [])
  deepStrictEqual(suggested('purchase', 99, purchase({ name: 'Coffee', price: '-1' })), [])
  deepStrictEqual(suggested('transaction', 12, transaction('-3', { creditorName: 'Café Rose' })), ['cafes 12'])
  deepStrictEqual(suggested('transaction', 12, transaction('3', { creditorName: 'Café Rose' })), [])
  deepStrictEqual(suggested('listening', 500, play('One')), ['music 500'])
})

test('no tag is suggested from sensitive records', () => {
  const texts = [
    'Insulin',
    'Pregnancy test',
    'Nappies baby',
    'Pharmacy',
    'Clinic',
    'Wine',
    'Vegan',
    'Halal',
    'Kosher',
    'Bible',
    'Church',
    'Mosque',
    'Green Party',
    'Trade union',
    'Pride',
    'Dating',
  ]
  for (const text of texts) {
    deepStrictEqual(suggested('purchase', 999, purchase({ name: text })), [], text)
    deepStrictEqual(suggested('transaction', 999, transaction('-1', { creditorName: text })), [], text)
  }
})

test('every rule has a text for its reason, and a row in DESIGN.md', () => {
  const design = readFileSync(new URL('../DESIGN.md', import.meta.url), 'utf8')
  for (const { tag, shape, least, words } of rules) {
    ok(hasText(`tags.reason.${tag}`), `${tag} has no reason`)
    const row = `| \`${tag}\` | ${least} | \`${shape}\` | ${words.join(', ') || 'any'} |`
    ok(design.includes(row), `DESIGN.md lacks the rule ${tag}`)
  }
})
