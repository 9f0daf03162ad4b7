// Approves a company's request link with a new passport, for the test suite "recipes". It writes the recovery sheet and the URL of the answer into DIR.
//
//   node approve.mjs LINK DIR
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { newPhone, test } from './lib/index.mjs'
import { msg } from './lib/texts.mjs'
import { confirmSheet, press, readSheet } from './test/steps-passport.mjs'

const [link, dir] = process.argv.slice(2)

test(
  'a newcomer says yes',
  async () => {
    const phone = await newPhone()
    await phone.page.goto(link)
    await press(phone, msg('first.yes'))

    const { id, words } = await readSheet(phone)
    await press(phone, msg('begin.sheet.done'))

    const isAnswer = (request) => request.isNavigationRequest() && new URL(request.url()).searchParams.has('grant')
    const [answer] = await Promise.all([phone.page.waitForRequest(isAnswer), confirmSheet(phone, words)])
    writeFileSync(join(dir, 'sheet'), `${id} ${words.join(' ')}\n`, { mode: 0o600 })
    writeFileSync(join(dir, 'answer'), answer.url())
  },
  { testbed: false },
)
