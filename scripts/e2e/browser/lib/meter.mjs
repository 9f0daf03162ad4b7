// Counts what a task costs a person: taps, screens, passkey ceremonies, words and waiting.
import assert from 'node:assert/strict'

/** Runs in each page. It reports each tap, and each visible text once, with the title of its screen. */
function watch() {
  const seen = new WeakMap()
  const reportTexts = () => {
    window.metered({ changed: Date.now() })
    const title = document.querySelector('main:not([inert]) h1')?.textContent
    if (!title) return

    const texts = []
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
    while (walker.nextNode()) {
      const node = walker.currentNode
      const parent = node.parentElement
      const visible =
        parent.localName === 'option'
          ? parent.selected && parent.closest('select').checkVisibility()
          : parent.checkVisibility()
      if (!visible || seen.get(node) === title) continue

      seen.set(node, title)
      texts.push(node.data)
    }

    if (texts.length > 0) window.metered({ screen: `${location.host} ${title}`, texts })
  }

  new MutationObserver(() => requestAnimationFrame(reportTexts)).observe(document, {
    childList: true,
    subtree: true,
    attributes: true,
  })
  addEventListener(
    'click',
    () => {
      reportTexts()
      window.metered({ tap: Date.now() })
    },
    true,
  )
}

/**
 * Installs the counters on a phone's page.
 * @param {import('./phone.mjs').Phone} p
 */
export async function meter({ page, cdp }) {
  let tally
  let lastTapAt
  let lastChangeAt
  await page.exposeFunction('metered', ({ tap, changed, screen, texts }) => {
    lastTapAt = tap ?? lastTapAt
    lastChangeAt = changed ?? lastChangeAt
    if (!tally) return

    if (tap) {
      tally.taps++
    } else if (screen) {
      const earlier = tally.screens.get(screen) ?? []
      tally.screens.set(screen, [...earlier, ...texts])
    }
  })

  await page.addInitScript(watch)
  for (const event of ['credentialAdded', 'credentialAsserted']) {
    cdp.on(`WebAuthn.${event}`, () => {
      if (tally) tally.ceremonies++
    })
  }

  return {
    /**
     * Taps a control, which must be in view without scrolling. Waiting lasts until the last change of a page before
     * `next` has settled. The page's own times count, since Playwright looks only every half second after a while.
     */
    async tap(control, next) {
      const { y, height } = await control.boundingBox()
      assert.ok(y >= 0 && y + height <= page.viewportSize().height, `${control} is not in view`)
      await control.click({ noWaitAfter: true })
      await next()
      await page.evaluate(() => new Promise((painted) => void requestAnimationFrame(painted)))
      tally.waiting += lastChangeAt - lastTapAt
    },
    /** Returns the counts of a task, and all its text. */
    async count(task) {
      tally = { taps: 0, ceremonies: 0, waiting: 0, screens: new Map() }
      await task()
      const text = [...tally.screens.values()].flat().join(' ')
      const words = text.split(/\s+/).filter((word) => /[\p{L}\d]/u.test(word)).length
      const counts = { ...tally, screens: tally.screens.size, words, text }
      tally = undefined
      return counts
    },
  }
}
