// Icons, each one path on a grid of 24.
import { svg } from './dom.js'

const ring = 'M21 12a9 9 0 1 1-18 0 9 9 0 0 1 18 0'

const paths = {
  back: 'M15 5l-7 7 7 7',
  building: 'M5 21V4h10v17M15 10h4v11M3 21h18M9 8h2M9 12h2M9 16h2',
  chart: 'M4 20h17M7 20v-6M12 20V5M17 20v-10',
  check: 'M5 13l4.5 4.5L19 7',
  clock: ring + 'M12 7v5l3 2',
  close: 'M6 6l12 12M18 6L6 18',
  download: 'M12 4v11M7 11l5 5 5-5M5 20h14',
  eye: 'M2 12c2.5-4.5 6-7 10-7s7.5 2.5 10 7c-2.5 4.5-6 7-10 7s-7.5-2.5-10-7M15 12a3 3 0 1 1-6 0 3 3 0 0 1 6 0',
  file: 'M6 3h8l5 5v13H6zM14 3v5h5',
  folder: 'M3 6h6l2 2.5h10V19H3z',
  globe: ring + 'M3 12h18M12 3c-5 5-5 13 0 18M12 3c5 5 5 13 0 18',
  good: ring + 'M8 12.5l3 3 5-6',
  info: ring + 'M12 11v5M12 8v.01',
  key: 'M12 15.5a4.5 4.5 0 1 1-9 0 4.5 4.5 0 0 1 9 0M10.7 12.3L20 3M16.5 6.5l3 3',
  leave: 'M10 4H5v16h5M10 12h11M17 8l4 4-4 4',
  lock: 'M5 11h14v10H5zM8 11V7a4 4 0 0 1 8 0v4',
  next: 'M9 5l7 7-7 7',
  passport:
    'M5 5a2 2 0 0 1 2-2h10a2 2 0 0 1 2 2v14a2 2 0 0 1-2 2H7a2 2 0 0 1-2-2zM15 10a3 3 0 1 1-6 0 3 3 0 0 1 6 0M9 17h6',
  phone: 'M7 4a1 1 0 0 1 1-1h8a1 1 0 0 1 1 1v16a1 1 0 0 1-1 1H8a1 1 0 0 1-1-1zM11 18h2',
  plus: 'M12 5v14M5 12h14',
  print: 'M7 8V3h10v5M7 17H4V8h16v9h-3M7 13h10v8H7z',
  sheet: 'M6 3h12v18H6zM9 8h6M9 12h6M9 16h3',
  shield: 'M12 3l8 3v6c0 4.5-3.5 7.5-8 9-4.5-1.5-8-4.5-8-9V6zM9 12l2.2 2.2L15 10',
  star: 'M12 3.5l2.6 5.5 6 .8-4.4 4.2 1.1 6-5.3-2.9L6.7 20l1.1-6-4.4-4.2 6-.8z',
  tag: 'M3 4h9l9 9-8 8-10-9zM8 9v.01',
  trash: 'M4 7h16M9 7V4h6v3M6 7l1 14h10l1-14M10 11v6M14 11v6',
  upload: 'M12 16V5M7 9l5-5 5 5M5 20h14',
  vault: 'M3 4h18v15H3zM6 19v2M18 19v2M15 11.5a3 3 0 1 1-6 0 3 3 0 0 1 6 0M15 11.5h3',
  warning: 'M12 4l10 16H2zM12 10v4M12 17v.01',
}

/** @typedef {keyof typeof paths} IconName */

/**
 * An icon beside a text. Screen readers skip it.
 * @param {IconName} name
 */
export const icon = (name) =>
  svg('svg', { class: 'icon', viewBox: '0 0 24 24', 'aria-hidden': 'true' }, svg('path', { d: paths[name] }))
