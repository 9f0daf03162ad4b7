// Checks that a screen works with the keyboard alone. The browser itself handles Enter and Space, so all controls must be native ones.

/** Runs in the page. It notes the controls, and then how each looks when it gets the focus. */
function watchFocus() {
  const native = 'a[href], button, input, select, textarea, summary';
  const root = document.querySelector('dialog:modal') ?? document.body;
  const name = (e) => {
    const label = e.ariaLabel || e.labels?.[0]?.textContent || e.textContent;
    return `<${e.localName}> ${label.trim().slice(0, 40)}`;
  };
  const stop = (e) => (e.type === 'radio' ? e.name : e); // a radio group is one stop
  const usable = () => [...root.querySelectorAll(native)].filter((e) => e.checkVisibility() && !e.disabled);
  const controls = usable()
  const before = document.activeElement
  const { scrollX, scrollY } = window;
  const faults = [...root.querySelectorAll('*')]
    .filter((e) => getComputedStyle(e).cursor === 'pointer' && !e.closest(`${native}, label`))
    .map((e) => `${name(e)} looks like a control, and is none`);
  if (before === document.body && document.querySelector('h1[tabindex]')) faults.push('nothing has the focus');
  const reached = new Set();
  const note = () => {
    const e = document.activeElement;
    const { outlineStyle, boxShadow } = getComputedStyle(e);
    if (e !== document.body && outlineStyle === 'none' && boxShadow === 'none') { faults.push(`${name(e)} does not show the focus`); }
    reached.add(stop(e));
  };
  addEventListener('keyup', note);
  if (controls[0]?.tabIndex >= 0) reached.add(stop(controls[0]));
  controls[0]?.focus();
  return {
    stops: new Set(controls.map(stop)).size,
    done: () => !controls.length || reached.has(stop(controls.at(-1))),
    finish() {
      removeEventListener('keyup', note);
      if (before === document.body) { document.activeElement.blur(); }
      else { before.focus({ preventScroll: true }); }
      scrollTo(scrollX, scrollY);
      const missed = usable().filter((e) => controls.includes(e) && !reached.has(stop(e)));
      return [...faults, ...missed.map((e) => `the key Tab does not reach ${name(e)}`)];
    },
  };
}

/**
 * Presses Tab from the first control to the last, and returns what is wrong. The focus ends where it was.
 * @param {import('playwright-core').Page} page
 */
export async function keyboardFaults(page) {
  const watch = await page.evaluateHandle(watchFocus);
  const stops = await watch.evaluate((w) => w.stops);
  // The last control is at least stops - 1 presses away. A date takes four.
  for (let i = 1; i <= 4 * stops; i++) {
    const isDone = i >= stops && await watch.evaluate((w) => w.done());
    if (isDone) break;
    await page.keyboard.press('Tab');
  }
  return watch.evaluate((w) => w.finish());
}
