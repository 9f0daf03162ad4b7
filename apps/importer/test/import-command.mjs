// Runs dcann-import as a user does.
//
// Exit status 0 is success, and 1 means unread rows or a failed write. With 2, the command has refused to write.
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

/** Runs the command with these arguments, checks its exit status and its output, and returns stdout. */
function run(line, status, output) {
  const result = spawnSync(process.execPath, [command, ...line.split(' ')], { cwd: dir, encoding: 'utf8' })
  assert.match(result.stdout + result.stderr, output)
  assert.equal(result.status, status, result.stdout + result.stderr)
  return result.stdout
}

test('an export and a bank file go into one folder', async () => {
  write('Orders.zip', await zip({ 'Retail.OrderHistory.1.csv': samples.amazon }))
  write('card.csv', 'Date,Description,Amount\n03/04/2026,Tea,3.50\n')
  run('Orders.zip --out records', 0, /added \d/)
  run('card.csv --out records --account visa --date-order dmy --currency GBP --sign spent', 0, /added \d/)
  assert.deepEqual(list('records'), [
    '.bank-visa.marks',
    'purchase',
    'purchase/2026-01.amazon.ndjson',
    'purchase/2026-02.amazon.ndjson',
    'transaction',
    'transaction/2026-04.bank-visa.ndjson',
  ])
})

test('an import that cannot write leaves the folder as it was', () => {
  write('few', amazon(orders.slice(0, 1)))
  write('more', samples.amazonNewer)
  run('few --out full', 0, /added 1 /)

  const state = () => [list('full'), readFileSync(join(dir, 'full/purchase/2026-01.amazon.ndjson'), 'utf8')]
  const before = state()

  // A file size limit of 0 makes every write fail.
  const shellArgs = ['-c', 'ulimit -f 0; exec "$@"', 'sh', process.execPath, command, 'more', '--out', 'full']
  assert.equal(spawnSync('sh', shellArgs, { cwd: dir }).status, 1)
  assert.deepEqual(state(), before)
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

test('a file that is read in another way is not added twice, except with --allow-doubles', () => {
  write('card', 'Date,Description,Amount\n03/04/2026,Tea,3.50\n')
  const card = (order, sign, more = '') => `card --out twice --currency GBP --date-order ${order} --sign ${sign}${more}`
  run(card('dmy', 'spent'), 0, /added 1 /)

  const cases = [
    { order: 'dmy', sign: 'received' },
    { order: 'mdy', sign: 'spent' },
    { order: 'mdy', sign: 'received' },
  ]
  for (const { order, sign } of cases) {
    run(
      card(order, sign),
      2,
      /1 of the new transactions may count twice.*\n.*Tea is like .*Tea[^]*Nothing was written.*--allow-doubles/,
    )
  }

  assert.deepEqual(list('twice'), ['.bank.marks', 'transaction', 'transaction/2026-04.bank.ndjson'])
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
  run(
    'rows --columns date=1,amount=3 --currency EUR --sign received --out some',
    1,
    /sums lack the rows that were not read: an unknown amount in row 2\n.*rows:2: cannot read the amount "\[2J"\n.*added 1 /,
  )
})

test('the command writes nothing until its questions are answered, and then shows the sums', () => {
  write(
    'fees',
    'Date,Text,Amount EUR,Charge,Status\n2026-03-02,Rent,-700.00,1.50,Booked\n2026-03-03,Gym,-30.00,,Bounced\n',
  )

  run(
    'fees --sign received --out fees-out',
    2,
    /QUESTION: fees:2: .*"Charge".*--answer column:4=ignore or fee or amount\n.*QUESTION: fees:3: .*status:bounced=/,
  )
  assert.ok(!list('.').includes('fees-out'))
  run(
    'fees --sign received --answer column:4=fee --answer status:bounced=unbooked',
    0,
    /EUR: 2 from 2026-03-02 to 2026-03-02, money in 0.00, money out 701.50, not confirmed[^]*-700.00 EUR Rent/,
  )
})

test('amounts whose balance shows that they lack their direction are not stored', () => {
  write(
    'unsigned',
    'Date,Text,Amount EUR,Balance\n2026-03-02,a,5.00,95.00\n2026-03-03,b,7.00,88.00\n2026-03-04,c,20.00,108.00\n' +
      '2026-03-05,d,1.00,107.00\n',
  )
  run('unsigned --sign spent --out unsigned-out', 2, /QUESTION: unsigned:4: The balance differs[^]*Nothing was written/)
})

test('a file that was read from the wrong column is not added twice, and the offered command takes that back', () => {
  write("Ana's", 'Date,Text,Amount EUR,Billed EUR\n2026-03-02,Rent,-700.00,-700.00\n2026-03-03,Hotel,-90.00,-81.00\n')
  run("Ana's --out abroad --sign received --answer column:4=ignore", 0, /added 2 /)
  const march = join(dir, 'abroad/transaction/2026-03.bank.ndjson')
  appendFileSync(march, 'her own note\n')

  const output = run(
    "Ana's --out abroad --sign received --answer column:4=amount --take-back 0",
    2,
    /may count twice[^]*2026-03.bank.ndjson: 2026-03-03 -90.00 EUR Hotel[^]*Nothing was written: the code/,
  )

  // The wrong code 0 was refused. Run the command with the right code, as the output offers it.
  const result = spawnSync(/run:\n(.*)/.exec(output)[1], { cwd: dir, encoding: 'utf8', shell: true })
  assert.match(
    `${result.stdout}${result.stderr}exit ${result.status}`,
    /added 1 [^]*Took back 1 .*vault put --replace .*\nexit 0$/,
  )
  assert.deepEqual(readFileSync(march, 'utf8').match(/-\d+\.00|her own note/g), ['-700.00', 'her own note', '-81.00'])
})

test('a currency is asked for, and a record with the wrong one can be taken back', () => {
  write('inn', 'Date,Text,Amount,Currency,Rate\n2026-03-02,Inn,-18.00,USD,0.90\n')
  const line = 'inn --out trip --currency EUR --sign received'
  run(
    line,
    2,
    /QUESTION: .*Is USD the currency of the amount in the row "2026-03-02 · Inn · -18.00".* currency:4-3=yes or no/,
  )
  run(`${line} --answer currency:4-3=yes`, 0, /WARNING: inn:2: the file names the currency USD/)

  // The corrected answer conflicts with the stored record, until that is taken back.
  const output = run(`${line} --answer currency:4-3=no`, 2, /wrong currency.*\n.*-18.00 USD Inn/)
  run(`${line} --answer currency:4-3=no ${/--take-back \w+/.exec(output)[0]}`, 0, /Took back 1 /)
  assert.deepEqual(readFileSync(join(dir, 'trip/transaction/2026-03.bank.ndjson'), 'utf8').match(/EUR|USD/g), ['EUR'])
})

test('the folder remembers the last day of an export, so an equal payment in the next one is not lost', () => {
  const header = 'ID,Date,Text,Amount EUR\n'
  write('morning', `${header}1,2026-03-02,Salary,900.00\n2,2026-03-03,Kiosk,-3.10\n`)
  write('evening', `${header}3,2026-03-03,Kiosk,-3.10\n4,2026-03-05,Rent,-400.00\n`)
  run('morning --sign received --out days', 0, /added 2 /)

  const output = run('evening --sign received --out days', 2, /QUESTION: evening:2: .*Kiosk.*=payment or repeat/)
  run(`evening --sign received --out days ${/--answer \S+/.exec(output)[0]}`, 0, /added 2 /)
  run('morning evening --sign received --out days', 0, /added 0 /)
})

test('the question for an encoding shows each spelling', () => {
  write('turkish', Buffer.from('Date,Text,Amount EUR\n2026-03-02,Al\xfd\xfeveri\xfe,-4.00\n', 'latin1'))
  run('turkish --sign received', 2, /QUESTION: .*"Alışveriş" \(windows-1254\).*--answer encoding:1252=/)
  run('turkish --sign received --answer encoding:1252=windows-1254', 0, /-4.00 EUR Alışveriş/)
})
