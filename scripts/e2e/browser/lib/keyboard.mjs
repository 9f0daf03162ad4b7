// Checks that a screen works with the keyboard alone. The browser itself handles Enter and Space, so all controls must
// be native ones.

/**
 * Runs in the page. It focuses the first control, and records where each key press leaves the focus. In the result,
 * `stops` counts the tab stops, `done` tells whether the last was reached, and `finish` restores the page and returns
 * the faults.
 */
function watchFocus() {
  const nativeControls = 'a[href], button, input, select, textarea, summary'
  const root = document.querySelector('dialog:modal') ?? document.body
  const describe = (element) => {
    const label = element.ariaLabel || element.labels?.[0]?.textContent || element.textContent
    return `<${element.localName}> ${label.trim().slice(0, 40)}`
  }

  const tabStop = (element) => (element.type === 'radio' ? element.name : element) // a radio group is one stop
  const usableControls = () =>
    [...root.querySelectorAll(nativeControls)].filter((element) => element.checkVisibility() && !element.disabled)
  const controls = usableControls()
  const previousFocus = document.activeElement
  const { scrollX, scrollY } = window
  const faults = [...root.querySelectorAll('*')]
    .filter((element) => getComputedStyle(element).cursor === 'pointer' && !element.closest(`${nativeControls}, label`))
    .map((element) => `${describe(element)} looks like a control, and is none`)
  if (previousFocus === document.body && document.querySelector('h1[tabindex]')) faults.push('nothing has the focus')

  const reached = new Set()
  const recordFocus = () => {
    const element = document.activeElement
    const { outlineStyle, boxShadow } = getComputedStyle(element)
    if (element !== document.body && outlineStyle === 'none' && boxShadow === 'none') {
      faults.push(`${describe(element)} does not show the focus`)
    }
    reached.add(tabStop(element))
  }

  addEventListener('keyup', recordFocus)
  if (controls[0]?.tabIndex >= 0) reached.add(tabStop(controls[0]))
  controls[0]?.focus()

  return {
    stops: new Set(controls.map(tabStop)).size,
    done: () => !controls.length || reached.has(tabStop(controls.at(-1))),
    finish() {
      removeEventListener('keyup', recordFocus)
      if (previousFocus === document.body) {
        document.activeElement.blur()
      } else {
        previousFocus.focus({ preventScroll: true })
      }

      scrollTo(scrollX, scrollY)
      const missed = usableControls().filter((element) => controls.includes(element) && !reached.has(tabStop(element)))
      return [...faults, ...missed.map((element) => `the key Tab does not reach ${describe(element)}`)]
    },
  }
}

/**
 * Presses Tab from the first control to the last, and returns what is wrong. The focus ends where it was.
 * @param {import('playwright-core').Page} page
 */
export async function keyboardFaults(page) {
  const watch = await page.evaluateHandle(watchFocus)
  const stops = await watch.evaluate((w) => w.stops)

  // The last control is at least stops - 1 presses away. A date input takes four presses, hence the upper limit.
  for (let i = 1; i <= 4 * stops; i++) {
    const isDone = i >= stops && (await watch.evaluate((w) => w.done()))
    if (isDone) break
    await page.keyboard.press('Tab')
  }
  return watch.evaluate((w) => w.finish())
}
