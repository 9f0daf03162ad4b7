// Moves the passport to another country. The state of the passport says which page is shown.
// The pages, in order: begin the transfer, wait until it can no longer be undone, and finish in the new country.
import { finalAt } from '../model/passport.js'
import { Problem } from '../model/problem.js'
import { beginMove, endMove, movesLeft, moveToEnd } from '../model/relocation.js'
import { actions, button, form, link } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { card, choices, notice, page, points } from '../ui/parts.js'
import { hasPendingRequest, navigate, proceed, redraw } from '../ui/router.js'
import { countryName, durationText, t } from '../ui/text.js'
import { sheetRequiredPage } from './add-sheet.js'
import { hidePrivateFolders } from './move-private.js'

/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function moveCountryScreen({ session, signal }) {
  await session.refresh()
  const { state, passport } = session
  if (state === 'removed' || state === 'deactivated') throw new Problem(`error.${state}`)

  const move = moveToEnd(session)
  if (move) return finishPage(session, move)
  // `passport.to` is the destination of a transfer that has begun.
  if (!passport.to) return beginPage(session)
  return waitingPage(session, passport.to, signal)
}

/**
 * Shown while the transfer can still be undone. Once that time is over, it polls the registry.
 * @param {Session} session
 * @param {string} destination
 * @param {AbortSignal} signal
 */
function waitingPage(session, destination, signal) {
  const { passport } = session
  const transfer = passport.changes.at(-1)
  if (!transfer) throw new Problem('error.registry.unavailable')
  const finalTime = finalAt(passport, transfer)
  session.onChange(redraw, signal)

  function poll() {
    if (session.now() * 1000 < finalTime) return
    session.refresh().catch(() => {
      if (!signal.aborted) return redraw()
    })
  }

  const timer = setInterval(poll, 2000)
  signal.addEventListener('abort', () => clearInterval(timer))

  return page(
    { title: t('move.waiting', { country: countryName(destination) }), back: '#/safety' },
    notice('warning', t('move.comeBack', { time: new Date(finalTime) })),
    card(
      points([
        ['check', t('move.works')],
        ['sheet', t('move.callOff')],
      ]),
    ),
    actions(link(t('move.callOff.link'), '#/add-device')),
  )
}

/** @param {Session} session */
function beginPage(session) {
  const { passport, host } = session
  const wait = durationText(passport.recoveryWindowSeconds * 1000)
  const otherCountries = host.countries.filter(({ code }) => code !== passport.country)
  const head = {
    title: t('move.title'),
    lead: t('move.lead', { country: countryName(passport.country) }),
    back: '#/safety',
  }
  if (otherCountries.length === 0) return page(head, notice('info', t('move.nowhere')))
  if (movesLeft(session) === 0) return page(head, notice('info', t('move.noMore')))

  const sheetPage = sheetRequiredPage({ session }, 'move', () => navigate('#/safety'))
  if (sheetPage) return sheetPage

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  async function submit(data, showProgress) {
    const to = String(data.get('to') ?? '')
    if (!to) throw new Problem('error.chooseCountry')
    const title = t('move.confirm', { country: countryName(to) })
    const confirmed = await confirm({ title, body: t('move.confirm.body', { wait }), yes: t('move.begin') })
    if (!confirmed) return

    showProgress(t('move.beginning'))
    await beginMove(session, to)
    await redraw()
  }

  const options = otherCountries.map(({ code, operator }) => ({
    value: code,
    label: countryName(code),
    detail: operator && t('begin.operator', { operator }),
  }))

  return page(
    head,
    card(
      points([
        ['check', t('move.keeps')],
        ['clock', t('move.wait', { wait })],
        ['warning', t('move.finish')],
        ['globe', t('move.left', { count: movesLeft(session) })],
      ]),
    ),
    form(t('move.begin'), submit, choices({ legend: t('move.to'), name: 'to' }, options)),
  )
}

/**
 * @param {Session} session
 * @param {{ from: string, to: string }} move
 * @returns {HTMLElement}
 */
function finishPage(session, move) {
  const names = { from: countryName(move.from), to: countryName(move.to) }
  // In this state the old country has closed the passport, and the new one does not have it yet.
  const isBetweenCountries = session.state === 'between'

  /** @param {ShowProgress} showProgress */
  async function finish(showProgress) {
    showProgress(t('move.ending'))
    await endMove(session, move, hidePrivateFolders)
    toast(t('move.done', names))
    if (hasPendingRequest()) await proceed()
    else await navigate('#/safety', { replace: true })
  }

  return page(
    { title: t('move.end'), lead: t(isBetweenCountries ? 'move.end.lead' : 'move.end.tell', names) },
    isBetweenCountries && notice('warning', t('move.end.paused')),
    actions(button(t('move.end'), finish, { kind: 'primary' })),
  )
}
