// Takes the link of a request that was made for another wallet, or that came by mail.
import { GrantRequest } from '../../../../registry/client/js/index.js'
import { Problem } from '../model/problem.js'
import { form } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { field, page } from '../ui/parts.js'
import { navigate } from '../ui/router.js'
import { t } from '../ui/text.js'
import { isInvalidRequest } from './consent.js'

export default function pasteScreen() {
  const input = h('textarea', { name: 'link', rows: 5, spellcheck: 'false', autocapitalize: 'none' })
  return page(
    { title: t('paste.title'), lead: t('paste.lead'), back: '#/permissions' },
    form(t('paste.open'), openRequest, field({ label: t('paste.link') }, input)),
  )
}

/** @param {FormData} data */
function openRequest(data) {
  try {
    const request = GrantRequest.fromLink(String(data.get('link')))
    return navigate(`#request=${request.text}`)
  } catch (error) {
    throw isInvalidRequest(error) ? new Problem(`error.request.${error.reason}`) : error
  }
}
