// All changes of the passport, newest first.
import { Problem } from '../model/problem.js'
import { actions, button } from '../ui/actions.js'
import { badge, list, note, page, row } from '../ui/parts.js'
import { t } from '../ui/text.js'
import { evidenceOf, whatChanged, whenAndBy } from './changes.js'

/** @import { Context } from '../ui/router.js' */

const atOnce = 50

/** @param {Context} context */
export default async function history({ session }) {
  await session.refresh()
  if (session.passport.changes.length === 0) throw new Problem('error.registry.unavailable')

  const evidence = await evidenceOf(session)
  const rest = session.passport.changes.toReversed()
  const rows = list()
  const more = actions(button(t('history.more'), add))
  function add() {
for (const change of rest.splice(0, atOnce)) {
const title = whatChanged(change, evidence)
const detail = whenAndBy(change, evidence, session.device.rotation.multikey)
rows.append(row({ title, detail, end: change.undone && badge(t('history.undone')) }))
}
    more.hidden = rest.length === 0
  }
  add()
  return page({ title: t('history.title'), back: '#/safety' }, rows, more, note(t('history.note')))
}
