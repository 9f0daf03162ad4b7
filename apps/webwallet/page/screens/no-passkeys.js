// What a browser without passkeys shows. Most often that is the embedded browser of an Android app.
import { Problem } from '../model/problem.js'
import { actions, button } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { field, note, notice, page } from '../ui/parts.js'
import { t } from '../ui/text.js'

/**
 * Advises to open the page in a real browser. It offers the URL for copying, since some apps have no "Open in browser".
 */
export function noPasskeys() {
  const address = h('input', { readonly: true, value: location.href })

  const copy = async () => {
    address.select()
    try {
      await navigator.clipboard.writeText(address.value)
    } catch (cause) {
      throw new Problem('error.clipboard', {}, { cause })
    }

    toast(t('embedded.copied'))
  }

  return page(
    { title: t('embedded.title') },
    notice('info', t('embedded.advice')),
    field({ label: t('embedded.link') }, address),
    actions(button(t('embedded.copy'), copy, { kind: 'primary' })),
    note(t('embedded.old')),
  )
}
