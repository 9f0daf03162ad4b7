// The question that comes before a passport arrives in a country, if that would show its number of private folders.
import { withoutStatements } from '../model/move-private.js'
import { Problem } from '../model/problem.js'
import { confirm } from '../ui/dialog.js'
import { choices, paragraph } from '../ui/parts.js'
import { t } from '../ui/text.js'
import { folderName, listOf } from '../ui/words.js'

/** @type {import('../../../../registry/client/js/move.js').Redact} */
export const hidePrivateFolders = (pages, strands) => withoutStatements(pages, strands, askToHide)

/**
 * Asks whether to leave the providers' acceptances of private folders behind. Gates accept no private folder, so the
 * wallet cannot have these repeated.
 * @param {string[]} ids
 */
async function askToHide(ids) {
  const choice = choices(
    { legend: t('move.private.choice'), name: 'private' },
    ['hide', 'show'].map((value) => ({
      value,
      label: t(`move.private.${value}`),
      detail: t(`move.private.${value}.detail`),
    })),
  )
  const body = [paragraph(t('move.private.body', { names: listOf(ids.map((id) => folderName(id))) })), choice]

  const confirmed = await confirm({ title: t('move.private'), body, yes: t('move.end') })
  if (!confirmed || !choice.querySelector(':checked')) throw new Problem('error.move.private')
  return Boolean(choice.querySelector('[value=hide]:checked'))
}
