// Runs dcann-import as a user does.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { amazon, orders, samples, zip } from './exports.js'

const command = fileURLToPath(new URL('../bin/dcann-import.js', import.meta.url))
const dir = mkdtempSync(join(tmpdir(), 'import-'))
after(() => rmSync(dir, { recursive: true }))

const write = (name, content) => writeFileSync(join(dir, name), content)
const list = (name) => readdirSync(join(dir, name), { recursive: true }).sort()

function run(line, status, output) {
  const done = spawnSync(process.execPath, [command, ...line.split(' ')], { cwd: dir, encoding: 'utf8' })
  assert.match(done.stdout + done.stderr, output)
  assert.equal(done.status, status, done.stdout + done.stderr)
}

test('an export and a bank file go into one folder', async () => {
  write('Orders.zip', await zip({ 'Retail.OrderHistory.1.csv': samples.amazon }))
  write('card.csv', 'Date,Description,Amount\n03/04/2026,Tea,3.50\n')
  run('Orders.zip --out records', 0, /added \d/)
  run('card.csv --out records --account visa --date-order dmy --currency GBP --sign spent', 0, /added \d/)
  assert.deepEqual(list('records'), ['purchase', 'purchase/2026-01.amazon.ndjson', 'purchase/2026-02.amazon.ndjson',
    'transaction', 'transaction/2026-04.bank-visa.ndjson'])
})

test('a second import adds what is new, and keeps every line', () => {
  write('first', amazon(orders.slice(0, 1)))
  write('second', samples.amazonNewer)
  run('first --out both', 0, /added 1 /)
  const january = join(dir, 'both/purchase/2026-01.amazon.ndjson')
  appendFileSync(january, 'her own note')
  const before = readFileSync(january, 'utf8')
  run('second --out both', 0, /left out: 1 cancelled\n.*added 2 /)
  run('second --out both', 0, /added 0 /)
  assert.match(readFileSync(january, 'utf8').replace(before, ''), /^\n\{.*novel.*\}\n$/)
})

test('a file that is read in another way is not added twice, unless she says so', () => {
  write('card', 'Date,Description,Amount\n03/04/2026,Tea,3.50\n')
  const card = (order, sign, more = '') => `card --out twice --currency GBP --date-order ${order} --sign ${sign}${more}`
  run(card('dmy', 'spent'), 0, /added 1 /)
  for (const [order, sign] of [['dmy', 'received'], ['mdy', 'spent'], ['mdy', 'received']])
    run(card(order, sign), 2, /1 of the new transactions may count twice[^]*Nothing was written.*--allow-doubles/)
  assert.deepEqual(list('twice'), ['transaction', 'transaction/2026-04.bank.ndjson'])
  run(card('dmy', 'spent'), 0, /added 0 /)
  run(card('dmy', 'received', ' --allow-doubles'), 0, /added 1 /)

  // A refund is no double of its payment, nor is a payment on the swapped date, if one file has both.
  write('card', 'Date,Description,Amount\n03/04/2026,Tea,3.50\n04/03/2026,Tea,3.50\n03/04/2026,Tea,-3.50\n')
  run(card('dmy', 'spent').replace('twice', 'once'), 0, /added 3 /)
})

test('questions, refusals and mistakes write nothing', () => {
  write('plain', '03/04/2026,Tea,3.50\n')
  write('bank', samples.bank)
  write('page', '<html>')
  run('bank plain --out none', 2, /--columns date=1,amount=3,text=2[^]*--date-order[^]*--currency[^]*--sign/)
  run('bank page --out none', 2, /page: this is no bank's CSV/)
  run('bank missing --out none', 2, /no such file/)
  run('bank --sign minus --out none', 2, /expected received or spent/)
  assert.ok(!list('.').includes('none'))
})

test('an unread row is named without its control characters', () => {
  write('rows', '2026-03-04,Tea,-3.50\n2026-03-05,Tea,\x1b[2J\n')
  run('rows --columns date=1,amount=3 --currency EUR --out some', 1, /rows:2: cannot read the amount "\[2J"\n.*added 1 /)
})
