// Moves the passport to another country. The state of the passport says which page is shown.
import { finalAt } from '../model/passport.js'
import { Problem } from '../model/problem.js'
import { beginMove, endMove, moveToEnd, movesLeft } from '../model/relocation.js'
import { actions, button, form, link } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { card, choices, notice, page, points } from '../ui/parts.js'
import { go, proceed, redraw, requestWaits } from '../ui/router.js'
import { countryName, span, t } from '../ui/text.js'
import { needSheet } from './add-sheet.js'

/** @import { Session } from '../model/session.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function moveCountry({ session, signal }) {
  await session.refresh()
  const { state, passport } = session
  if (state === 'removed' || state === 'deactivated') throw new Problem(`error.${state}`)
  const move = moveToEnd(session)
  if (move) return endPage(session, move)
  if (!passport.to) return beginPage(session)
  const transfer = passport.changes.at(-1)
  if (!transfer) throw new Problem('error.registry.unavailable')
  const final = finalAt(passport, transfer)
  session.onChange(redraw, signal)
  const look = () => session.refresh().catch(() => (signal.aborted ? undefined : redraw()))
  const timer = setInterval(() => session.now() * 1000 >= final && look(), 2000)
  signal.addEventListener('abort', () => clearInterval(timer))
  return page({ title: t('move.waiting', { country: countryName(passport.to) }), back: '#/safety' },
    notice('warning', t('move.comeBack', { time: new Date(final) })),
    card(points([['check', t('move.works')], ['sheet', t('move.callOff')]])),
    actions(link(t('move.callOff.link'), '#/add-device')))
}

/** @param {Session} session */
function beginPage(session) {
  const { passport, host } = session
  const wait = span(passport.recoveryWindowSeconds * 1000)
  const others = host.countries.filter(({ code }) => code !== passport.country)
  const head = { title: t('move.title'), lead: t('move.lead', { country: countryName(passport.country) }), back: '#/safety' }
  if (others.length === 0 || movesLeft(session) === 0)
    return page(head, notice('info', t(others.length === 0 ? 'move.nowhere' : 'move.noMore')))
  return needSheet({ session }, 'move', () => go('#/safety')) ?? page(head,
    card(points([
      ['check', t('move.keeps')],
      ['clock', t('move.wait', { wait })],
      ['warning', t('move.finish')],
      ['globe', t('move.left', { count: movesLeft(session) })],
    ])),
    form(t('move.begin'), async (data, say) => {
      const to = String(data.get('to') ?? '')
      if (!to) throw new Problem('error.chooseCountry')
      const title = t('move.confirm', { country: countryName(to) })
      if (!(await confirm({ title, body: t('move.confirm.body', { wait }), yes: t('move.begin') }))) return
      say(t('move.beginning'))
      await beginMove(session, to)
      await redraw()
    },
    choices({ legend: t('move.to'), name: 'to' }, others.map(({ code, operator }) =>
      ({ value: code, label: countryName(code), detail: operator && t('begin.operator', { operator }) })))))
}

/** @type {(session: Session, move: { from: string, to: string }) => HTMLElement} */
function endPage(session, move) {
  const names = { from: countryName(move.from), to: countryName(move.to) }
  const between = session.state === 'between'
  return page({ title: t('move.end'), lead: t(between ? 'move.end.lead' : 'move.end.tell', names) },
    between && notice('warning', t('move.end.paused')),
    actions(button(t('move.end'), async (say) => {
      say(t('move.ending'))
      await endMove(session, move)
      toast(t('move.done', names))
      await (requestWaits() ? proceed() : go('#/safety', { replace: true }))
    }, { kind: 'primary' })))
}
