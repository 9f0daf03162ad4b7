// Frequently asked questions. This screen needs no passport.
import { link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { card, page, paragraph } from '../ui/parts.js'
import { t } from '../ui/text.js'

/** Each question by the name of its texts. Some answers end with a link. */
const questions = [
  { name: 'what' },
  { name: 'travel' },
  { name: 'cost' },
  { name: 'who' },
  { name: 'back' },
  { name: 'lost', href: '#/recover', linkText: 'welcome.lost' },
  { name: 'sheet', href: '#/replace-sheet', linkText: 'replace-sheet.title' },
  { name: 'device', href: '#/add-device', linkText: 'welcome.add' },
  { name: 'leave' },
  { name: 'ask' },
]

export default function helpScreen() {
  const entries = questions.map(({ name, href, linkText }) =>
    h(
      'details',
      { class: 'question', open: name === 'what' },
      h('summary', null, t(`help.${name}`)),
      paragraph(t(`help.${name}.answer`, { address: location.host })),
      href && link(t(linkText), href),
    ),
  )

  const screen = page({ title: t('help'), back: '#/' }, card(entries))
  screen.querySelector('.back')?.addEventListener('click', (event) => {
    if (history.length < 2) return
    event.preventDefault()
    history.back() // to the screen that the holder came from, which may be a company's request
  })
  return screen
}
