// Tests comparing one's answers with those of peers. A coalition is an organisation that collects its members' answers
// and publishes statistics. Its server is real here, and its 300 other members are made up.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fetchText, hostURL } from '../lib/http.mjs'
import { checkScreen, dcann, newPhone, register, test, testbed, until } from '../lib/index.mjs'
import { dcannServer, freePorts } from '../lib/testbed.mjs'
import { msg, msgFirst, msgLike, msgOnly } from '../lib/texts.mjs'
import { waitForText } from './steps-grants.mjs'
import {
  answerDialog,
  createPassport,
  followLink,
  press,
  visit,
  waitForError,
  waitForScreen,
} from './steps-passport.mjs'

const title = 'Savings <b>made up</b>'

const questions = {
  v: 1,
  id: 'savings',
  every: 'quarter',
  by: { age: [18, 30, 40, 50, 65] },
  edges: [0, 1000, 5000, 20000, 100000],
  texts: { en: { title, age: 'Age in years', value: 'Savings in EUR' } },
}

async function startCoalition() {
  const [port] = await freePorts(1)
  const club = await register(
    'Savers Club',
    `--role recipient --domain localhost:${port} --use NonCommercialResearch:AgeRange+FinancialStatus`,
  )
  writeFileSync(join(testbed.dir, 'savings.json'), JSON.stringify(questions))

  const server = dcannServer('club', [
    'coalition',
    '--coalition',
    club.id,
    '--sign-key',
    club.key,
    '--http',
    `127.0.0.1:${port}`,
    '--questions',
    join(testbed.dir, 'savings.json'),
    '--class',
    'AgeRange,FinancialStatus',
    '--data',
    join(testbed.dir, 'club'),
    '--poll',
    '1s',
  ])
  await server.start()
  return Object.assign(server, club, { url: `http://localhost:${port}` })
}

test('she answers a coalition, sees her place in a group that nobody learns, and withdraws', async () => {
  const club = await startCoalition()
  const membersJoining = dcann(`bench members ${club.id} --provider ${testbed.vault.id},${testbed.vault2.id} -n 300`)
  const countMembers = async () => {
    const { gates } = JSON.parse(await dcann('coalition status --data club -o json'))
    return Object.values(gates).reduce((sum, gate) => sum + gate.members, 0)
  }

  const phone = await newPhone()
  const { page } = phone
  await createPassport(phone)
  await until('the host to find the offer', async () => (await fetchText(hostURL('/v1/offers'))).includes(club.id))
  await visit(phone, '#/benefits', msg('tab.benefits'))
  await followLink(phone, msgFirst('compare.title'))
  await waitForScreen(phone, msg('compare.title'))
  await checkScreen(page, 'compare-list')
  await followLink(phone, /Savers Club/)
  await waitForScreen(phone, title)
  await waitForText(phone, msg('compare.waiting.quarter'))

  // The holder answers, and then changes her answer.
  await followLink(phone, msg('compare.answer'))
  await waitForScreen(phone, msg('compare.yours'))
  await page.getByLabel('Age in years').selectOption(msg('compare.range', { from: 30, to: 40 }))
  await press(phone, msg('compare.allow'))
  await waitForError(phone, msg('error.compare.incomplete'))
  await page.getByLabel('Savings in EUR').selectOption(msg('compare.range', { from: 0, to: 1000 }))
  await checkScreen(page, 'compare-answer')
  await press(phone, msg('compare.allow'))
  await waitForScreen(phone, title)
  await followLink(phone, msg('compare.change'))
  await waitForScreen(phone, msg('compare.yours'))
  await page.getByLabel('Savings in EUR').selectOption(msg('compare.range', { from: 20_000, to: 100_000 }))
  await press(phone, msg('compare.save'))
  await waitForScreen(phone, title)
  await waitForText(phone, msg('compare.range', { from: 20_000, to: 100_000 }))

  await visit(phone, '#/data', msg('tab.data'))
  await waitForText(phone, msgOnly('folder.answer', { topic: 'Savings' }))

  // The browser never sent the grant to the coalition, which learns of it from the vault's receipts.
  await membersJoining
  assert.match(await dcann('coalition publish --data club'), /: 301 counted$/)
  await visit(phone, '#/compare', msg('compare.title'))
  await followLink(phone, /Savers Club/)
  await waitForText(phone, msgLike('compare.rank'))
  assert.match(
    await page.locator('tr.own').innerText(),
    new RegExp(`^${msg('compare.range', { from: 20_000, to: 100_000 })}\\s+${msg('compare.you')}`),
  )
  await checkScreen(page, 'compare-chart')

  // Choosing a group sends no request to the coalition.
  const earlierRequestCount = phone.requests.length
  await page.getByLabel(msg('compare.from')).selectOption('30')
  await dcann('wallet init --sheet comparer.txt', { wallet: 'comparer' })

  const expected = JSON.parse(await dcann(`compare show ${club.id} age=30..99 -o json`, { wallet: 'comparer' }))
  assert.deepEqual(
    (await page.locator('tbody td').allInnerTexts()).map((text) => text.replace(/\s+/g, ' ')),
    expected.counts.map((count) => `${Math.max(count, 0)} ±${expected.countError}`),
  )

  // A group that is too small gets no table.
  await page.getByLabel(msg('compare.to')).selectOption('30')
  assert.equal(await page.getByLabel(msg('compare.from')).inputValue(), '0')
  await waitForText(phone, msg('compare.small', { least: 200 }))
  assert.equal(await page.getByRole('table').count(), 0)

  await checkScreen(page, 'compare-small')
  const toClub = (requests) => requests.map((request) => request.url()).filter((url) => url.startsWith(club.url))
  assert.deepEqual(toClub(phone.requests.slice(earlierRequestCount)), [])
  assert.equal(new URL(page.url()).hash, `#/compare/${club.id}`)
  assert.deepEqual(
    [...new Set(toClub(phone.requests))].sort(),
    ['benchmarks', 'offers', 'questions'].map((name) => `${club.url}/.well-known/dcann-${name}`),
  )

  // A table that somebody has changed on its way is not drawn.
  const [header, payload, signature] = (await fetchText(`${club.url}/.well-known/dcann-benchmarks`)).split('.')
  const altered = JSON.parse(Buffer.from(payload, 'base64url'))
  altered.counts[0][0]++
  await page.route('**/dcann-benchmarks', (route) =>
    route.fulfill({
      headers: { 'access-control-allow-origin': '*' },
      body: [header, Buffer.from(JSON.stringify(altered)).toString('base64url'), signature].join('.'),
    }),
  )
  await visit(phone, '#/compare', msg('compare.title'))
  await followLink(phone, /Savers Club/)
  await waitForError(phone, msg('error.compare.false'))

  // The holder can withdraw while the coalition's server is down.
  await club.stop()
  await press(phone, msg('compare.withdraw'))
  await answerDialog(phone, msg('compare.withdraw.yes'))
  await waitForScreen(phone, msg('compare.title'))
  await club.start()
  await until('the coalition to forget her', async () => (await countMembers()) === 300)
})
