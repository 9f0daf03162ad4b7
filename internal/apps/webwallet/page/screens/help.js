// What a person asks first, with or without a passport.
import { link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { card, page } from '../ui/parts.js'
import { t } from '../ui/text.js'

/** Each question, with the route and the text of its link. @type {[string, string?, string?][]} */
const questions = [
  ['what'], ['travel'], ['cost'], ['who'], ['back'], ['lost', '#/recover', 'welcome.lost'], ['sheet'],
  ['device', '#/add-device', 'welcome.add'], ['leave'], ['ask'],
]

export default function help() {
  const screen = page({ title: t('help'), back: '#/' },
    card(questions.map(([name, href, label = '']) =>
      h('details', { class: 'question', open: name === 'what' },
        h('summary', null, t(`help.${name}`)),
        h('p', null, t(`help.${name}.answer`, { address: location.host })),
        href && link(t(label), href)))))
  screen.querySelector('.back')?.addEventListener('click', (event) => {
    if (history.length < 2) return
    event.preventDefault()
    history.back() // to the screen that she came from, which may be a company's request
  })
  return screen
}
