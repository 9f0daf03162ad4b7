// Makes the picture of the README from the demo: node picture.mjs
import { fileURLToPath } from 'node:url'
import { newPhone, test } from './lib/index.mjs'
import { followDemo } from './test/steps-demo.mjs'

const captions = {
  'demo-request': 'A shop asks for your data',
  'demo-shop': 'The shop uses your vault',
  'demo-looked': 'You see every access',
}

const style = `body { display: flex; gap: 28px; width: max-content; margin: 0; padding: 28px 28px 0; background: #e9edf2 }
  figure { margin: 0 } img { display: block; border: 6px solid #1d2430; border-radius: 26px }
  figcaption { padding: 16px; color: #1d2430; font: 600 22px system-ui; text-align: center }`

test(
  'the picture of the README',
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
    const path = fileURLToPath(new URL('../../../docs/wallet.jpg', import.meta.url))
    await page.locator('body').screenshot({ path, quality: 75 })
  },
  { testbed: false },
)
