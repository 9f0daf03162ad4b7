// Sums are exact, a rewrite keeps what the wallet does not understand, search reads what it must, and the rules suggest
// what the manual says.
import { deepStrictEqual as same, ok, rejects, throws } from 'node:assert'
import { readFileSync } from 'node:fs'
import { Known } from '../../../../registry/client/js/import/known.js'
import { withChanges } from '../page/model/details.js'
import { handOver } from '../page/model/overlap.js'
import { eachFile, rewrite, without, withoutRepeats } from '../page/model/records.js'
import { matcher, Search } from '../page/model/search.js'
import { add, addPlays, addSpending, ranked, sumOf, yearUpTo } from '../page/model/sums.js'
import { countMatches, rules, suggestions } from '../page/model/tag-rules.js'
import { money, recordSummary } from '../page/ui/records.js'
import { hasText, loadMoreTexts } from '../page/ui/text.js'
import { folderName } from '../page/ui/words.js'

await loadMoreTexts()

const purchase = (more) => ({
  id: 'p', orderDate: '2026-03-14', seller: 'Shop', name: 'Thing', orderQuantity: 1, price: '1.00', priceCurrency: 'EUR', ...more,
})
const transaction = (amount, more) =>
  ({ id: 't', bookingDate: '2026-03-14', transactionAmount: { amount, currency: 'EUR' }, ...more })
const play = (name, byArtist) => ({ id: 'l', endTime: '2026-03-14T20:15:00Z', name, byArtist })
const pairs = (totals) => ranked(totals).map(({ name, value }) => [name, value])

// An export is compared with her records. A transaction that she may have under another id is counted, each of hers once.
{
  const paid = (id, amount = '-3.20') => transaction(amount, { id })
  const part = (source, ...records) => ({ shape: 'transaction', source, months: new Map([['2026-03', records]]) })
  const compared = (...parts) => {
    const known = new Known()
    known.add({ shape: 'transaction', month: '2026-03', source: 'bank' }, [paid('a')])
    const { counts, batches } = known.compare(parts)
    return [...[...counts.values()].map(({ fresh, alike }) => [fresh, alike]), batches.map(({ had }) => [...had.values()].flat())]
  }
  same(compared(part('bank', paid('a'))), [[0, 0], []])
  same(compared(part('bank', paid('a'), paid('a-2'))), [[1, 0], [['a']]])
  same(compared(part('bank', paid('b'), paid('b-2'), paid('c', '-4'))), [[3, 1], [[]]])
  same(compared(part('bank-visa', paid('a'))), [[1, 1], [[]]])
  same(compared(part('bank', paid('c', '-4')), part('bank', paid('d', '-4.00'))), [[1, 0], [1, 1], [[]]])
}

// Taking an import back leaves what a later one has added or had. The first that had a record takes it over.
{
  const noted = (added, had) => ({ added: new Map([['2026-03', [...added]]]), had: new Map([['2026-03', [...had]]]) })
  const own = noted('abcd', 'z'), later = [noted('e', 'bz'), noted('c', 'bd'), noted('f', 'c')]
  for (const heirs of [later.slice(0, 2), []]) { // the second time is after an error
    same(handOver(own, later), { gone: new Map([['2026-03', new Set('a')]]), heirs: new Set(heirs) })
    same(later.map(({ added }) => added.get('2026-03').join('')), ['be', 'dc', 'f'])
  }
}

// An append that a company has repeated counts once.
{
  const once = withoutRepeats(), records = [purchase(), purchase({ id: 'q' })]
  same(['added-a', 'added-b', 'amazon'].map((source) => once({ source }, structuredClone(records)).length), [2, 0, 2])
  const files = ['added-a', 'added-b', 'amazon'].map((source) => ({ shape: 'purchase', month: '2026-03', source }))
  const search = new Search(files, '', async () => ({ records: [purchase()], bad: 0 }))
  await search.reach(9)
  same(search.found.map(({ file, repeats }) => [file, repeats]), [[files[0], [files[1]]], [files[2], undefined]])
}

// Sums.
for (const [a, b, sum] of [
  ['0.1', '0.2', '0.3'], ['12', '0.05', '12.05'], ['-0.50', '0.25', '-0.25'], ['-0.5', '0.50', '0.00'], ['1200', '300', '1500'],
  ['999999999999999.99999999', '0.00000002', '1000000000000000.00000001'], ['-0', '0', '0'],
]) same([add(a, b), add(b, a)], [sum, sum])
same(money('999999999999999.99', 'EUR'), '€999,999,999,999,999.99')
same([money('0.125', 'USD'), money('3', 'EUR'), money('1200', 'JPY')], ['$0.125', '€3.00', '¥1,200'])
same(['2026-12', '2026-11', '2026-01'].map(yearUpTo), ['2026-01', '2025-12', '2025-02'])

const bought = new Map()
addSpending(bought, 'purchase', [
  ...Array.from({ length: 1000 }, () => purchase({ price: '0.10', orderQuantity: 3 })),
  purchase({ seller: ' SHOP', price: '-20.00', orderDate: '2026-04-01' }), purchase({ seller: '__proto__', price: '90' }),
  purchase({ price: '1200', priceCurrency: 'JPY' }),
])
same(pairs(bought.get('EUR').sellers), [['__proto__', '90'], ['Shop', '80.00']])
same(pairs(bought.get('EUR').months), [['2026-03', '190.00'], ['2026-04', '-20.00']])
same([...bought].map(([currency, { months }]) => [currency, sumOf(months.values())]), [['EUR', '170.00'], ['JPY', '1200']])

const paid = new Map()
addSpending(paid, 'transaction', [transaction('-12.50', { creditorName: 'Shop' }), transaction('2000.00'), transaction('-1'),
  transaction('-2', { remittanceInformationUnstructured: 'SHOP' })])
same(pairs(paid.get('EUR').sellers), [['Shop', '14.50'], ['', '1']])

const [heard, seen] = [0, 1].map(() => ({ months: new Map(), titles: new Map(), artists: new Map() }))
addPlays(heard, 'listening', [play('One', 'A'), play('one', 'A'), play('One', 'B'), play('Rain')])
same([pairs(heard.titles).map(([, n]) => n), pairs(heard.artists)], [['2', '1', '1'], [['A', '2'], ['B', '1']]])
addPlays(seen, 'viewing', ['Far: Away: Season 1: Pilot', 'Far: Away: Season 2: End', 'Far: The Film', 'Sea: Part 1: Fog']
  .map((name) => play(name, { not: 'a member of viewing' })))
same([pairs(seen.titles), seen.artists.size], [[['Far: Away', '2'], ['Far: The Film', '1'], ['Sea', '1']], 0])

// A rewrite.
const name = 'purchase/2026-03.amazon.ndjson'
const line = (more) => JSON.stringify(purchase(more))
const odd = line({ id: 'odd' }).replace('}', ', "points": 12345678901234567890.10}\r')
const bad = Buffer.concat([Buffer.from([0xff, 0x0a]), Buffer.from(`${line({ orderDate: '2025-01-01' })}\n{"cut\n`)])
const file = Buffer.concat([Buffer.from(`\ufeff${odd}\n\n${line()}\n`), bad, Buffer.from('{"dcann_signature":"a.b.c"}')])
const after = async (bytes, edit) => Buffer.from(await rewrite(name, bytes, edit).arrayBuffer())
same(await after(file, (all) => without(all, purchase())), Buffer.concat([Buffer.from(`${odd}\n`), bad]))
same(await after(file, () => []), bad)
same(rewrite(name, file, (all) => without(all, purchase({ id: 'gone' }))), undefined)
same(String(await after(new Uint8Array(), (all) => [...all, purchase()])), `${line()}\n`)
same(without([purchase({ name: 'Other' }), purchase(), purchase()], purchase()), [purchase({ name: 'Other' }), purchase()])

// Her name and addresses.
const address = { id: 'mine', floor: 2, address: { locality: 'Bonn', region: 'NRW', plus: 'code' } }
same(withChanges('address', address, { locality: 'Köln', region: '', name: 'Ada' }),
  { id: 'mine', floor: 2, address: { locality: 'Köln', plus: 'code' } })
same(withChanges('address', address, { locality: '', region: '' }), undefined)
same(withChanges('name', undefined, { name: 'Ada', given_name: '' }), { id: 'name', name: 'Ada' })
throws(() => withChanges('name', undefined, { given_name: 'Ada' }), { key: 'error.details.name' })
throws(() => withChanges('email', undefined, { email: 'ada' }), { key: 'error.details.email' })
same(recordSummary('address', { address: { postal_code: '53111', locality: 'Bonn', country: 'DE' } }).title, '53111 Bonn, DE')
same(['records-purchase', 'records-email-2', 'records-old'].map(folderName), ['Purchases', 'Email address 2', 'Records old'])

// Search.
const cake = purchase({ name: 'Süße Crêpes', seller: 'Ada’s', price: '12.50' })
for (const query of ['', ' CREPES  süsse ', 'SÜẞE', "ada's", '12,50']) ok(matcher('purchase', query)(cake), query)
for (const query of ['crepes tea', '.*', 'undefined']) ok(!matcher('purchase', query)(cake), query)

const files = Array.from({ length: 9 }, (_, i) =>
  ['a', 'b'].map((source) => ({ shape: 'purchase', month: `2026-0${9 - i}`, source })))
let [reads, down] = [0, false]
const search = new Search(files.flat(), '', async ({ month, source }) => {
  if (down) throw new Error('down')
  reads++
  return { records: [purchase({ orderDate: `${month}-${source === 'a' ? 10 : 20}` })], bad: 1 }
})
await search.reach(2)
same([reads, search.complete, search.found.slice(0, 2).map((f) => f.record.orderDate)], [8, false, ['2026-09-20', '2026-09-10']])
down = true
await rejects(search.reach(100), /down/)
down = false
await search.reach(100)
same([search.found.length, search.bad, search.complete], [18, 18, true])
await rejects(eachFile([1], async () => same(1, 2), { signal: AbortSignal.abort() }), { name: 'AbortError' })

// Tags.
function suggested(shape, count, record) {
  const counts = new Map()
  for (let i = 0; i < count; i++) countMatches(counts, shape, [record])
  return suggestions(counts).map(({ rule, count }) => `${rule.tag} ${count}`)
}
same(suggested('purchase', 23, purchase({ name: 'COFFEE beans, espresso' })), ['coffee 23'])
same(suggested('purchase', 5, purchase({ name: 'Coffee' })), [])
same(suggested('purchase', 6, purchase({ name: 'Kaffeebohnen' })), ['coffee 6'])
same(suggested('purchase', 99, purchase({ name: 'Teapot catalogue', seller: 'Coffee House' })), [])
same(suggested('purchase', 99, purchase({ name: 'Coffee', price: '-1' })), [])
same(suggested('transaction', 12, transaction('-3', { creditorName: 'Café Rose' })), ['cafes 12'])
same(suggested('transaction', 12, transaction('3', { creditorName: 'Café Rose' })), [])
same(suggested('listening', 500, play('One')), ['music 500'])
for (const text of ['Insulin', 'Pregnancy test', 'Nappies baby', 'Pharmacy', 'Clinic', 'Wine', 'Vegan', 'Halal', 'Kosher',
  'Bible', 'Church', 'Mosque', 'Green Party', 'Trade union', 'Pride', 'Dating']) {
  same(suggested('purchase', 999, purchase({ name: text })), [], text)
  same(suggested('transaction', 999, transaction('-1', { creditorName: text })), [], text)
}
const design = readFileSync(new URL('../DESIGN.md', import.meta.url), 'utf8')
for (const { tag, shape, least, words } of rules) {
  ok(hasText(`tags.reason.${tag}`), `${tag} has no reason`)
  const row = `| \`${tag}\` | ${least} | \`${shape}\` | ${words.join(', ') || 'any'} |`
  ok(design.includes(row), `DESIGN.md lacks the rule ${tag}`)
}
