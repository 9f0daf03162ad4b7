// All changes of the passport, newest first.
import { Problem } from '../model/problem.js'
import { actions, button } from '../ui/actions.js'
import { badge, list, note, page, row } from '../ui/parts.js'
import { t } from '../ui/text.js'
import { changeSummary, evidenceOf, timeAndSigner } from './changes.js'

/** @import { Context } from '../ui/router.js' */

const pageSize = 50

/** @param {Context} context */
export default async function historyScreen({ session }) {
  await session.refresh()
  if (session.passport.changes.length === 0) throw new Problem('error.registry.unavailable')

  // What the wallet knows of keys, folders and vaults, so that the rows can name them.
  const evidence = await evidenceOf(session)
  const remaining = session.passport.changes.toReversed()
  const rows = list()
  const moreButton = actions(button(t('history.more'), showMore))

  function showMore() {
    for (const change of remaining.splice(0, pageSize)) {
      const title = changeSummary(change, evidence)
      const detail = timeAndSigner(change, evidence, session.device.rotation.multikey)
      rows.append(row({ title, detail, end: change.undone && badge(t('history.undone')) }))
    }
    moreButton.hidden = remaining.length === 0
  }

  showMore()
  return page({ title: t('history.title'), back: '#/safety' }, rows, moreButton, note(t('history.note')))
}
