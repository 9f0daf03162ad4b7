// The Benefits tab: a menu of what the passport can be used for.
import { list, page, row } from '../ui/parts.js'
import { t } from '../ui/text.js'

export default function benefits() {
  return page(
    { title: t('tab.benefits'), lead: t('benefits.lead') },
    list(
      row({ icon: 'tag', href: '#/offers', title: t('offers.title'), detail: t('offers.hint') }),
      row({ icon: 'star', href: '#/wishes', title: t('wishes.title'), detail: t('wishes.hint') }),
      row({ icon: 'sheet', href: '#/owed', title: t('statement.title'), detail: t('statement.hint') }),
    ),
    list(
      row({ icon: 'chart', href: '#/compare', title: t('compare.title'), detail: t('compare.hint') }),
      row({ icon: 'passport', href: '#/identities', title: t('links.title'), detail: t('links.hint') }),
    ),
  )
}
