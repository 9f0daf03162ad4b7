// Builds the DOM. Every string becomes a text node, so no name or tag can become markup.

/** @typedef {Node | string | number | false | null | undefined} Leaf */
/** @typedef {Leaf | Children} Child */
/** @typedef {Child[]} Children */
/** @typedef {Record<string, string | number | boolean | null | undefined | ((event: any) => unknown)>} Attributes */

const urlAttributes = ['href', 'src']
const safeSchemes = ['https:', 'http:', 'blob:']

/**
 * The nodes of children. Arrays are flattened; false, null, undefined and '' are left out.
 * @param {Children} children
 * @returns {(Node | string)[]}
 */
export function nodes(children) {
  return /** @type {unknown[]} */ (children)
    .flat(Infinity)
    .filter((child) => child || child === 0)
    .map((child) => (child instanceof Node ? child : String(child)))
}

/**
 * @template {Element} E
 * @param {E} element
 * @param {Attributes | null | undefined} attributes
 * @param {Children} children
 */
function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (value === false || value === null || value === undefined) continue
    if (typeof value === 'function') {
      element.addEventListener(name.slice('on'.length), value)
      continue
    }

    if (urlAttributes.includes(name) && !isSafeUrl(String(value))) continue
    element.setAttribute(name, value === true ? '' : String(value))
  }

  element.append(...nodes(children))
  return element
}

/** @param {string} address */
const isSafeUrl = (address) =>
  URL.canParse(address, location.href) && safeSchemes.includes(new URL(address, location.href).protocol)

/**
 * An element. A function under `onclick` listens to clicks. An `href` or `src` that is no web address is left out.
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {Attributes | null} [attributes]
 * @param {Children} children
 */
export const h = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children)

/**
 * An element of SVG.
 * @template {keyof SVGElementTagNameMap} T
 * @param {T} tag
 * @param {Attributes | null} [attributes]
 * @param {Children} children
 */
export const svg = (tag, attributes, ...children) =>
  fill(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children)

/**
 * Replaces what is in an element.
 * @param {Element} element
 * @param {Children} children
 */
export const replace = (element, ...children) => element.replaceChildren(...nodes(children))

/**
 * Like replace, and hides the element if that leaves it empty.
 * @param {HTMLElement} element
 * @param {Children} children
 */
export function replaceOrHide(element, ...children) {
  replace(element, children)
  element.hidden = !element.firstChild
}

/**
 * Like replace, for a newer version of the same content. The focus goes to the same control of the same row.
 * @param {Element} element
 * @param {Children} children
 */
export function replaceKeepingFocus(element, ...children) {
  const active = document.activeElement
  const focusedKey = active && element.contains(active) ? controlKey(active) : undefined
  replace(element, children)
  if (!focusedKey) return

  const controls = /** @type {HTMLElement[]} */ ([...element.querySelectorAll('a, button')])
  const target = controls.find((control) => controlKey(control) === focusedKey) ?? controls[0]
  target?.focus({ preventScroll: true })
}

/**
 * Identifies a control by its tag and the link of its row.
 * @param {Element} control
 */
const controlKey = (control) => `${control.tagName} ${control.closest('li')?.querySelector('a')?.href}`

let lastId = 0

/** An id that no other element has. */
export const newId = () => `e${++lastId}`
