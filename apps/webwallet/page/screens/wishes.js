// The holder's wish list, against which offers are matched. A wish is a short text, with an optional last day.
import { wordsOf } from '../../../../registry/client/js/matching.js'
import { Problem } from '../model/problem.js'
import { changeWishes, dayOf, maxWishLength, readWishes, wishVault } from '../model/wishes.js'
import { actions, button, form, link } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { emptyState, field, list, note, page, paragraph, row, section, select } from '../ui/parts.js'
import { redraw } from '../ui/router.js'
import { date, locale, t } from '../ui/text.js'
import { chosenVault, invitationIn, vaultChoice } from './vault-choice.js'

/** @import { Wish } from '../../../../registry/client/js/matching.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function wishesScreen({ session }) {
  const wishes = await readWishes(session)
  const now = new Date(session.now() * 1000)
  return page(
    { title: t('wishes.title'), lead: t('wishes.lead'), back: '#/benefits' },
    wishes.length === 0
      ? emptyState('star', paragraph(t('wishes.none')))
      : [
          list(wishes.map((wish) => wishRow(session, wish, dayOf(now)))),
          actions(link(t('wishes.offers'), '#/offers', { icon: 'tag' })),
        ],
    section(t('wishes.new'), await wishForm(session, now)),
    note(t('wishes.note')),
  )
}

/**
 * @param {Session} session
 * @param {Wish} wish
 * @param {string} today
 */
function wishRow(session, { text, until }, today) {
  const remove = async () => {
    await changeWishes(session, (wishes) => wishes.filter((wish) => wish.text !== text), {
      provider: wishVault(session),
    })
    toast(t('wishes.removed'))
    await redraw()
  }

  let detail = t('wishes.open')
  if (until) detail = t(until < today ? 'wishes.over' : 'grant.until', { date: date(new Date(`${until}T12:00`)) })

  return row({
    title: text,
    detail,
    end: button(t('wishes.remove'), remove, { label: `${t('wishes.remove')}: ${text}` }),
  })
}

/**
 * @param {Session} session
 * @param {Date} now
 */
async function wishForm(session, now) {
  // The vault for the wish list. If there is none yet, the form asks for one.
  const provider = wishVault(session)

  /** @param {FormData} data */
  const add = async (data) => {
    const text = String(data.get('text'))
      .normalize()
      .replace(/[\s\p{Cc}\p{Bidi_Control}]+/gu, ' ')
      .trim()
    if (wordsOf(text).length === 0 || [...text].length > maxWishLength) {
      throw new Problem('error.wishes.text', { count: maxWishLength })
    }

    const wish = { text, until: String(data.get('until')) || undefined }
    const home = { provider: provider ?? chosenVault(data), invitation: invitationIn(data) }
    /** @param {Wish} other */
    const isDifferent = (other) => other.text.toLowerCase() !== text.toLowerCase()
    await changeWishes(session, (wishes) => [...wishes.filter(isDifferent), wish], home)
    toast(t('wishes.added'))
    await redraw()
  }

  // This month and the next twelve. Day 0 of a month is the last day of the one before.
  const monthEnds = Array.from({ length: 13 }, (_, i) => new Date(now.getFullYear(), now.getMonth() + i + 1, 0, 12))
  const months = monthEnds.map((end) => ({
    value: dayOf(end),
    label: end.toLocaleDateString(locale(), { month: 'long', year: 'numeric' }),
  }))

  return form(
    { text: t('wishes.add'), icon: 'plus' },
    add,
    field({ label: t('wishes.what'), hint: t('wishes.what.hint') }, h('input', { name: 'text', autocomplete: 'off' })),
    field({ label: t('wishes.until') }, select([{ value: '', label: t('wishes.open') }, ...months], { name: 'until' })),
    !provider && (await vaultChoice(session, t('wishes.vault'))),
  )
}
