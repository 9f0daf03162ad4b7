// Imports one export after another: each payment is stored once, or the holder is asked.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readExport } from '../index.js'
import { Known } from '../known.js'
import { forEveryLayout } from './import-answers.js'
import { ofxFile } from './formats.js'

/** The transactions and marks of one account, as a wallet or a folder keeps them. */
class Account {
  records = []
  marks = []

  /** Compares files with the stored records. `doubts` has the unanswered ones. */
  async read(files, answers) {
    const inMonth = (month) => this.records.filter(({ bookingDate }) => bookingDate.startsWith(month))
    const stored = { records: async (_, month) => inMonth(month), marks: async () => this.marks }
    const options = {
      stored,
      answers: forEveryLayout({ sign: 'received', currency: 'EUR', account: 'main', ...answers }),
    }
    const blobs = [files].flat().map((file) => new Blob([file]))
    const [part] = (await readExport(blobs, options)).parts

    const known = new Known()
    for (const record of this.records) {
      known.add({ shape: 'transaction', month: record.bookingDate.slice(0, 7), source: part.source }, [record])
    }
    const { counts, batches } = known.compare([part])
    const doubts = (part.questions.doubts ?? []).filter(({ answer }) => !answer)
    return { ...counts.get(part), batches, doubts }
  }

  /** Stores files that need no further answer. */
  async store(files, answers) {
    const result = await this.read(files, answers)
    assert.deepEqual(result.doubts, [])
    for (const { months, marks } of result.batches) {
      this.records.push(...[...months.values()].flat())
      this.marks.push(...marks)
    }
    return result
  }

  /** Stores files that get one question about a day. */
  async storeWith(choice, files) {
    const { doubts, fresh } = await this.read(files)
    assert.deepEqual({ kinds: doubts.map(({ kind }) => kind), fresh }, { kinds: ['day'], fresh: 0 })

    const answers = { settled: { [doubts[0].id]: choice } }
    return { answers, ...(await this.store(files, answers)) }
  }

  get ids() {
    return this.records.map(({ id }) => id).sort()
  }
}

async function accountWith(files, answers) {
  const account = new Account()
  await account.store(files, answers)
  return account
}

const table = (...rows) => ['Transaction ID,Date,Description,Amount,Balance', ...rows].join('\n')
const salary = '5001,2026-03-02,Salary,900.00,1000.00'
const morning = '5002,2026-03-03,Kiosk,-3.10,996.90'
const evening = '5003,2026-03-03,Kiosk,-3.10,993.80'
const rent = '5004,2026-03-05,Rent,-400.00,593.80'
const rentAfterMorning = rent.replace('593.80', '596.90')
const earlier = table(salary, morning)
const later = table(evening, rent)
const whole = table(salary, morning, evening, rent)

test('equal payments of two exports that meet on a day get the ids of one whole export', async () => {
  const { ids } = await accountWith(whole)
  for (const [first, second] of [
    [earlier, later],
    [later, earlier],
  ]) {
    const account = await accountWith(first)
    const { alike, lacking } = await account.storeWith('payment', second)
    assert.deepEqual({ ids: account.ids, alike, lacking }, { ids, alike: 0, lacking: [] })

    for (const again of [first, second, whole]) {
      const { fresh, lacking } = await account.store(again)
      assert.deepEqual({ fresh, lacking }, { fresh: 0, lacking: [] })
    }

    const together = new Account()
    await together.storeWith('payment', [first, second])
    assert.deepEqual(together.ids, ids)
  }
})

test('the balances decide which equal payments an export that starts within a day repeats', async () => {
  const night = '5005,2026-03-03,Kiosk,-3.10,990.70'
  const lastRent = rent.replace('593.80', '590.70')
  const { ids } = await accountWith(table(salary, morning, evening, night, lastRent))
  const exports = [table(salary, morning, evening), table(evening, night, lastRent)]

  for (const [first, second] of [exports, exports.toReversed()]) {
    const account = await accountWith(first)
    const { alike, lacking } = await account.store(second)
    assert.deepEqual({ ids: account.ids, alike, lacking }, { ids, alike: 0, lacking: [] })
    for (const again of exports) assert.equal((await account.store(again)).fresh, 0)
  }
  assert.deepEqual((await accountWith(exports)).ids, ids)
})

test('row numbers that each export begins anew decide nothing, although its totals agree', async () => {
  const numbered = (opening, closing, count) =>
    [
      'No,Date,Text,Amount',
      `,2026-03-03,Opening balance,${opening}`,
      ...Array.from({ length: count }, (_, i) => `${i + 1},2026-03-03,Bus,-3.00`),
      `,2026-03-03,Closing balance,${closing}`,
    ].join('\n')
  const account = await accountWith(numbered('100.00', '94.00', 2))
  assert.equal((await account.storeWith('payment', numbered('94.00', '91.00', 1))).fresh, 1)
})

test('a payment with other words in two exports is suspected, also if they are imported together', async () => {
  const plain = (...rows) => ['Date,Description,Amount', ...rows].join('\n')
  const first = plain('2026-03-02,Salary,900.00', '2026-03-03,Bus,-2.50', '2026-03-03,Bus,-2.50')
  const ticket = '2026-03-03,BUS TICKET 12,-2.50'
  const second = plain(ticket, ticket, ticket, '2026-03-05,Rent,-400.00')
  assert.equal((await (await accountWith(first)).read(second)).alike, 2)

  const together = new Account()
  assert.equal((await together.store([first, second])).alike, 2)
  assert.equal((await together.read([first, second])).alike, 0)

  const repeating = plain('2026-03-02,Salary,900.00', '2026-03-03,Bus,-2.50', '2026-03-03,Bus,-2.50', ticket)
  assert.equal((await new Account().read([first, repeating])).alike, 0)
})

test('a payment that the holder calls a repeat is stored once', async () => {
  const account = await accountWith(earlier)
  assert.equal((await account.storeWith('repeat', later)).fresh, 1)
})

test('the answer about a day does not add the same payment in a second import', async () => {
  const account = await accountWith(earlier)
  const { answers, fresh } = await account.storeWith('payment', table(evening))
  assert.equal(fresh, 1)
  assert.equal((await account.read(table(evening), answers)).fresh, 0)
})

test('an export that repeats the shared day, or has no equal payment on it, gets no question', async () => {
  for (const [second, want] of [
    [table(morning), 0],
    [table(morning, evening, rent), 2],
    [table(evening.replace('Kiosk', 'Bakery'), rent), 2],
    [whole, 2],
  ]) {
    const account = await accountWith(earlier)
    assert.equal((await account.store(second)).fresh, want, second)
  }
})

test("another account's payments on the shared day cause no question", async () => {
  const account = await accountWith(earlier)
  await account.store('Date,Merchant,Amount\n2026-03-01,Books,-12.00\n2026-03-03,Cinema,-14.00')
  assert.equal((await account.store(table(morning, rentAfterMorning))).fresh, 1)
})

test('an export is asked about if it has fewer equal payments than the shared day', async () => {
  const account = await accountWith('Date,Text,Amount\n2026-03-03,Bus,-2.80\n2026-03-03,Bus,-2.80')
  assert.equal((await account.storeWith('payment', 'Date,Text,Amount\n2026-03-03,Bus,-2.80')).fresh, 1)
})

test('payments whose words differ only beyond ASCII share an id, and are asked about', async () => {
  const account = await accountWith('Date,Text,Amount\n2026-03-03,Аптека,-100.00')
  assert.equal((await account.storeWith('payment', 'Date,Text,Amount\n2026-03-03,Кафе,-100.00')).fresh, 1)
})

// The records of 0.20.0 have no marks.
test('without marks, a lone equal payment is asked about if its row has a number or a balance', async () => {
  for (const [choice, second, want] of [
    ['payment', later, whole],
    ['payment', table(evening), table(salary, morning, evening)],
    ['repeat', table(morning, rentAfterMorning), table(salary, morning, rentAfterMorning)],
  ]) {
    const account = await accountWith(earlier)
    account.marks = []
    await account.storeWith(choice, second)
    assert.deepEqual(account.ids, (await accountWith(want)).ids)
  }
})

test('without marks, an export that plainly repeats the shared day gets no question', async () => {
  const lunch = '5009,2026-03-03,Canteen,-6.00,990.90'
  const bus = 'Date,Text,Amount\n2026-03-03,Bus 12,-2.80'
  for (const [first, second, want] of [
    [earlier, earlier, 0],
    [earlier, whole, 2],
    [table(salary, morning, lunch), table(morning, lunch), 0],
    [bus, `${bus}\n2026-03-04,Tea,-2.00`, 1],
  ]) {
    const account = await accountWith(first)
    account.marks = []
    assert.equal((await account.store(second)).fresh, want, second)
  }
})

test('without marks or row numbers, an export is asked about if it lacks a payment of the shared day', async () => {
  const account = await accountWith('Date,Text,Amount\n2026-03-03,Tea,-2.00\n2026-03-03,Bus,-2.80')
  account.marks = []
  const { fresh, alike, lacking } = await account.storeWith('payment', 'Date,Text,Amount\n2026-03-03,Bus,-2.80')
  assert.deepEqual({ fresh, alike, lacking }, { fresh: 1, alike: 0, lacking: [] })
})

test("the bank's own references need no question", async () => {
  const bus = ['DEBIT', 3, -2.8, 'Bus', 'b']
  const account = await accountWith(ofxFile([['DEBIT', 3, -2, 'Tea', 'a'], bus]))
  assert.equal((await account.store(ofxFile([bus, bus.with(4, 'c')]))).fresh, 1)
})

const twoDigits = (number) => String(number).padStart(2, '0')

test('the same fare on each day of a year is no double, however the dates are written', async () => {
  for (const dateOf of [(month, day) => `2025-${month}-${day}`, (month, day) => `${day}/${month}/2025`]) {
    const account = new Account()
    for (let month = 1; month <= 12; month++) {
      const rows = Array.from({ length: 26 }, (_, i) => `${dateOf(twoDigits(month), twoDigits(i + 1))},Bus,-2.80`)
      const { fresh, pairs } = await account.store(['Date,Text,Amount', ...rows].join('\n'))
      assert.deepEqual({ month, fresh, pairs }, { month, fresh: 26, pairs: [] })
    }
  }
})

test('payments that were stored with day and month swapped are named', async () => {
  const short = 'Date,Text,Amount\n02/03/2026,Tea,-2.00\n04/03/2026,Inn,-18.00'
  const long = `${short}\n14/03/2026,Cab,-9.00\n15/03/2026,Gym,-30.00\n16/03/2026,Rent,-700.00`
  const account = await accountWith(short, { dateOrder: 'mdy' })
  for (const [file, want] of [
    [short, { alike: 2, near: 0 }],
    [long, { alike: 0, near: 2 }],
  ]) {
    const { alike, near, pairs } = await account.read(file, { dateOrder: 'dmy' })
    assert.deepEqual({ alike, near }, want)
    assert.deepEqual(
      pairs.map((pair) => pair.map(({ bookingDate }) => bookingDate).join(' ')),
      ['2026-03-02 2026-02-03', '2026-03-04 2026-04-03'],
    )
  }
})

test('a long export does not hide that a short one was stored with day and month swapped', async () => {
  const short = 'Date,Text,Amount\n02/03/2026,Tea,-2.00\n04/03/2026,Inn,-18.00\n05/03/2026,Vet,-60.00'
  const later = [14, 15, 16, 17, 18].map((day) => `${day}/03/2026,Cab,-${day}.50`)
  const account = await accountWith(short, { dateOrder: 'mdy' })
  const { alike, near } = await account.read([short, ...later].join('\n'), { dateOrder: 'dmy' })
  assert.deepEqual({ alike, near }, { alike: 3, near: 0 })
})
