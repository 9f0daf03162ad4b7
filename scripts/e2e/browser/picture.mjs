// Makes the README's screenshots from the demo: node picture.mjs. It needs the font Roboto (in Debian, fonts-roboto).
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { newPhone, startDemo, test } from './lib/index.mjs'
import { followDemo } from './test/steps-demo.mjs'

/** @param {string} relative */
const pathOf = (relative) => fileURLToPath(new URL(relative, import.meta.url))

// A server's default font is much wider than a phone's, and would wrap the buttons.
process.env.FONTCONFIG_FILE = pathOf('picture-fonts.conf')
assert.match(execFileSync('fc-match', ['sans'], { encoding: 'utf8' }), /Roboto/, 'install the font Roboto')

const captions = {
  'demo-request': 'A shop asks for your data',
  'demo-shop': 'The shop uses your vault',
  'demo-looked': 'You see every access',
}

const style = `body { display: flex; gap: 28px; width: max-content; margin: 0; padding: 28px 28px 0; background: #e9edf2 }
  figure { margin: 0 } img { display: block; border: 6px solid #1d2430; border-radius: 26px }
  figcaption { padding: 16px; color: #1d2430; font: 600 22px system-ui; text-align: center }`

test(
  'the picture of the wallet',
  async () => {
    let figures = ''
    await followDemo(
      async (page, name) => {
        if (!captions[name]) return
        await page.mouse.move(0, 0)
        const screenshot = await page.screenshot()
        const shot = screenshot.toString('base64')
        figures += `<figure><img src="data:image/png;base64,${shot}"><figcaption>${captions[name]}</figcaption></figure>`
      },
      ['--no-story'],
    )

    const { page } = await newPhone({ viewport: { width: 1400, height: 900 } })
    await page.setContent(`<style>${style}</style>${figures}`)
    await page.locator('body').screenshot({ path: pathOf('../../../docs/wallet.jpg'), quality: 75 })
  },
  { testbed: false },
)

test(
  'the picture of the explorer',
  async (t) => {
    const { links, env, stop } = await startDemo()
    t.after(stop)
    const { alice } = JSON.parse(readFileSync(`${env}.json`, 'utf8'))

    const width = 900
    const { page } = await newPhone({ viewport: { width, height: 1200 } })
    await page.goto(`${links.explorer}record?id=${alice}`)
    await page.getByRole('link', { name: 'Vault Two' }).waitFor()

    const history = await page.locator('#history').boundingBox()
    assert.ok(history)
    const clip = { x: 0, y: 0, width, height: history.y - 1 }
    await page.screenshot({ path: pathOf('../../../docs/pictures/explorer.png'), clip })
  },
  { testbed: false },
)
