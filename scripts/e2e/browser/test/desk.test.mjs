// Tests dcann org desk, the web interface in which a registry's clerk decides applications for accreditation.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { checkScreen, newPhone, test } from '../lib/index.mjs'
import { bin, build, freePorts, Server, testbed } from '../lib/testbed.mjs'

const hostileName = '<img src=x onerror=alert(1)> & Co'

const honestNames = [
  'Firm 1',
  'Sparkasse Nord',
  hostileName,
  '=HYPERLINK("x")',
  'Apotheke am Markt',
  'Bergbahn',
  'City Bikes',
  'Delta Foods',
  'Eiscafé Roma',
  'Fjord Line',
  'Garden Tools',
  'Hotel Adler',
  'Isar Energie',
  'Jazz Club',
  'Kino Central',
  'Lakeside Books',
  'Metro Tickets',
  'Nova Health',
]

/** Names that resemble the first two honest ones. */
const imitators = ['Firm l GmbH', 'Sparkase Nord']

test(
  'a clerk decides 20 applications, and one offline run signs them',
  async (t) => {
    await build()
    const [nodePort, deskPort, sitePort, closedPort] = await freePorts(4)
    const registry = `http://127.0.0.1:${nodePort}`
    const data = join(testbed.dir, 'desk')
    const dcann = (args, url = registry) =>
      promisify(execFile)(join(bin, 'dcann'), args, {
        cwd: testbed.dir,
        env: { XDG_DATA_HOME: testbed.dir, DCANN_PROOF_WAIT: '0', DCANN_REGISTRY: url },
      })
    const deskLink = () => readFileSync(join(data, 'link.txt'), 'utf8').trim()
    const country = new Server(
      'clerks',
      [
        'dcann',
        'serve',
        '--dev',
        '--data',
        join(testbed.dir, 'clerks'),
        '--http',
        `127.0.0.1:${nodePort}`,
        '--admin',
        'off',
        '--min-free',
        '32MiB',
      ],
      async () => (await fetch(`${registry}/readyz`)).ok,
    )
    const desk = new Server(
      'desk',
      ['dcann', 'org', 'desk', '--registry', registry, '--data', data, '--http', `127.0.0.1:${deskPort}`],
      async () => (await fetch(deskLink())).ok,
    )
    /** @type {Record<string, string>} */
    const ids = {}

    // This server is the applicants' domain. Its home page tries a cross-site request to the desk.
    const domain = createServer((incoming, outgoing) => {
      if (incoming.url === '/') {
        return outgoing.setHeader('content-type', 'text/html').end(`<form method="post"
        action="${deskLink()}application?id=${ids.Bergbahn}">
        <button name="verdict" value="approved">Win a prize</button></form>`)
      }
      outgoing.end([...honestNames.map((name) => ids[name]), 'contact: anna@firm.example'].join('\n'))
    })

    await once(domain.listen(sitePort, '127.0.0.1'), 'listening')
    t.after(() => Promise.all([desk.remove(), country.remove(), domain.close()]))
    await country.start()
    await dcann(['key', 'new', '--out', 'applicant.pem'])

    for (const name of [...honestNames, ...imitators]) {
      const use = name === 'Nova Health' ? 'Marketing:Health' : 'Marketing:Interest,life=P30D'
      const { stdout } = await dcann([
        'org',
        'create',
        '--rotation',
        'applicant.pem',
        '--name',
        name,
        '--role',
        'recipient',
        '--domain',
        `localhost:${sitePort}`,
        '--use',
        use,
      ])
      ids[name] = stdout.trim()
    }

    await desk.start()

    const { page } = await newPhone()
    const click = (role, name) => page.getByRole(role, { name, exact: true }).click()
    const download = async (name) => {
      const [file] = await Promise.all([page.waitForEvent('download'), click('link', name)])
      await file.saveAs(join(testbed.dir, file.suggestedFilename()))
      return join(testbed.dir, file.suggestedFilename())
    }

    await page.goto(`http://127.0.0.1:${sitePort}/`) // another site, which even knows the link
    await click('button', 'Win a prize')
    await page.getByText('cross-origin request detected').waitFor()

    // The queue marks four look-alikes: the two imitators and their two originals.
    await page.goto(deskLink())
    assert.deepEqual(await page.locator('.rows a').allInnerTexts(), [...honestNames, ...imitators])
    assert.equal(await page.getByText('Look-alike').count(), 4)
    assert.equal(await page.locator('img, script').count(), 0)
    await checkScreen(page, 'desk-queue')

    // The clerk declines one imitator, asks the other for papers, and approves the rest.
    await page.getByRole('textbox').fill('firm gmbh')
    await click('button', 'Search')
    await page.getByText('1 application found').waitFor()
    await click('link', imitators[0])
    await click('button', 'Approve')
    await page.getByRole('alert').getByText('Review each warning').waitFor()
    await page.getByText('--status declined --reason').waitFor()
    await checkScreen(page, 'desk-look-alike')
    await page.getByLabel('Private note').fill('=1+1 <b>Imitates</b> Firm 1')
    await click('button', 'Decline')
    await click('link', imitators[1])
    await page.getByLabel('Private note').fill('An extract from the trade register')
    await click('button', 'Request documents')

    for (const name of honestNames) {
      await click('link', name)
      await page.getByRole('link', { name: 'anna@firm.example' }).waitFor()
      if (['Firm 1', 'Sparkasse Nord', 'Nova Health'].includes(name)) await page.getByLabel('each warning').check()
      await click('button', 'Approve')
      await page.getByRole('status').waitFor()
    }

    // The decisions survive a restart.
    await desk.stop()
    await desk.start()
    await page.goto(deskLink())
    await click('link', 'Declined (1)')
    await page.getByText('=1+1 <b>Imitates</b> Firm 1').waitFor()
    await checkScreen(page, 'desk-declined')
    assert.match(
      readFileSync(await download('Download all as a spreadsheet'), 'utf8'),
      /,"'=HYPERLINK.*,declined,'=1\+1 <b>/s,
    )
    const decisions = await download('Download the decisions')

    // One applicant changes its name after the approval. Signing works offline, and submitting twice is harmless.
    await dcann(['org', 'update', '--yes', '--key', 'applicant.pem', '--name', 'Central Bank', ids['Kino Central']])
    const signed = await dcann(
      ['sign', '--key', 'clerks/accreditation.pem', '--out', 'decided.json', decisions],
      `http://127.0.0.1:${closedPort}`,
    )
    assert.match(signed.stderr, /18 approvals to sign, 3 with warnings; 1 declined, 1 asked for papers/)

    // Of the 18 approvals, that of the renamed applicant is refused.
    for (const result of [/^accredited /gm, /^already-accredited /gm]) {
      const submission = await dcann(['submit', 'decided.json']).catch((error) => error)
      assert.equal(submission.code, 1)
      assert.equal(submission.stdout.match(result).length, 17)
      assert.match(submission.stdout, /refused +Kino Central .*has changed since it was read/)
    }

    await click('link', 'To review (0)')
    await click('link', 'Refresh')
    await page.getByRole('link', { name: 'Approved (0)' }).waitFor()
    await click('link', 'Central Bank')
    await page.getByText('CHANGED, was "Kino Central"').waitFor()
    await checkScreen(page, 'desk-changed')

    // Enter chooses no decision, also on a page that lacks the button for checking a domain.
    const created = await dcann([
      'org',
      'create',
      '--rotation',
      'applicant.pem',
      '--name',
      'Nomad',
      '--role',
      'recipient',
    ])
    await page.goto(`${deskLink()}application?id=${created.stdout.trim()}`)
    await page.getByLabel('each warning').check()
    await page.getByLabel('each warning').press('Enter')
    await page.getByRole('alert').getByText('Choose one of the decisions').waitFor()
    await page.getByLabel('Private note').fill('Who are you?')
    await click('button', 'Request documents')
    await page.getByRole('link', { name: 'Approved (0)' }).waitFor()
    await page.getByRole('status').getByRole('link', { name: 'Nomad' }).click()
    await page.getByText('Who are you?').waitFor()
    assert.equal(await page.getByText('Approved', { exact: true }).count(), 0)
  },
  { testbed: false },
)
