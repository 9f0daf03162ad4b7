// The table of routes: which screen each URL fragment shows. A screen's module is loaded when it is first shown.

/** @import { Route } from './ui/router.js' */

/**
 * A route without a tab has no navigation, so that nothing distracts from it.
 * @type {Route[]}
 */
export const routes = [
  // Data and permissions.
  { hash: /^#\/data$/, tab: 'data', load: () => import('./screens/data.js') },
  { hash: /^#\/add$/, tab: 'data', load: () => import('./screens/folder-form.js') },
  { hash: /^#\/data\/([^/]+)$/, tab: 'data', load: () => import('./screens/folder.js') },
  { hash: /^#\/data\/([^/]+)\/edit$/, tab: 'data', load: () => import('./screens/folder-form.js') },
  { hash: /^#\/data\/([^/]+)\/publish$/, tab: 'data', load: () => import('./screens/publish.js') },
  { hash: /^#\/data\/([^/]+)\/file\/(.+)$/, tab: 'data', load: () => import('./screens/file.js') },
  { hash: /^#\/invitation$/, tab: 'data', load: () => import('./screens/invitation.js') },
  { hash: /^#\/deleted$/, tab: 'data', load: () => import('./screens/deleted.js') },
  { hash: /^#\/move-vault$/, tab: 'data', load: () => import('./screens/move-vault.js') },
  { hash: /^#\/import(?:\/(.+))?$/, tab: 'data', load: () => import('./screens/import.js') },
  { hash: /^#\/move-vault\/copy(\/again)?$/, tab: 'data', load: () => import('./screens/move-copy.js') },
  {
    hash: /^#request=/,
    load: () => import('./screens/request.js'),
    locked: () => import('./screens/request-locked.js'),
  },
  { hash: /^#\/request$/, tab: 'permissions', load: () => import('./screens/paste.js') },
  { hash: /^#\/permissions$/, tab: 'permissions', load: () => import('./screens/permissions.js') },
  { hash: /^#\/permissions\/(\w+)$/, tab: 'permissions', load: () => import('./screens/permission.js') },
  {
    hash: /^#\/company\/(anyone|did(?::|%3[Aa])dcann(?::|%3[Aa])[a-z]{2}(?::|%3[Aa])[a-z2-7]+)$/,
    tab: 'permissions',
    load: () => import('./screens/company.js'),
  },
  { hash: /^#\/looked$/, tab: 'looked', load: () => import('./screens/looked.js') },

  // Records.
  {
    hash: /^#\/records\/(purchase|transaction|listening|viewing)$/,
    tab: 'data',
    load: () => import('./screens/records.js'),
  },
  {
    hash: /^#\/records\/(purchase|transaction|listening|viewing)\/chart$/,
    tab: 'data',
    load: () => import('./screens/records-chart.js'),
  },
  { hash: /^#\/details(?:\/(.+))?$/, tab: 'data', load: () => import('./screens/details.js') },
  { hash: /^#\/tags$/, tab: 'data', load: () => import('./screens/tags.js') },

  // Benefits of the passport.
  { hash: /^#\/benefits$/, tab: 'benefits', load: () => import('./screens/benefits.js') },
  { hash: /^#\/offers(?:\/([\w:]+)\/([\w-]+))?$/, tab: 'benefits', load: () => import('./screens/offers.js') },
  { hash: /^#\/wishes$/, tab: 'benefits', load: () => import('./screens/wishes.js') },
  { hash: /^#\/owed$/, tab: 'benefits', load: () => import('./screens/statement.js') },

  // Identity links. An attestor's answer is a query in the fragment.
  { hash: /^#\/identities$/, tab: 'benefits', load: () => import('./screens/identities.js') },
  { hash: /^#\/identity\/(.+)$/, tab: 'benefits', load: () => import('./screens/identity.js') },
  {
    hash: /^#\/identities\/(add|file)(?:\/(passport|mobile|broadband|bank)(?:\/(.+))?)?$/,
    tab: 'benefits',
    load: () => import('./screens/identity-add.js'),
  },
  {
    hash: /^#(?:\/identity-login$|(?:\w+=[^&]*&)*state=)/,
    tab: 'benefits',
    load: () => import('./screens/identity-login.js'),
  },

  // Comparisons with peers.
  { hash: /^#\/compare$/, tab: 'benefits', load: () => import('./screens/coalitions.js') },
  { hash: /^#\/compare\/(did:dcann:\w+:\w+)$/, tab: 'benefits', load: () => import('./screens/compare.js') },
  {
    hash: /^#\/compare\/(did:dcann:\w+:\w+)\/answer$/,
    tab: 'benefits',
    load: () => import('./screens/compare-answer.js'),
  },

  // The passport itself.
  { hash: /^#\/welcome$/, access: 'public', load: () => import('./screens/welcome.js') },
  { hash: /^#\/begin$/, access: 'public', load: () => import('./screens/begin.js') },
  { hash: /^#\/add-sheet(?:\/(.+))?$/, tab: 'safety', load: () => import('./screens/add-sheet.js') },
  { hash: /^#\/first-vault$/, load: () => import('./screens/first-vault.js') },
  { hash: /^#\/(recover|add-device|replace-sheet)$/, access: 'public', load: () => import('./screens/recover.js') },
  { hash: /^#\/safety$/, tab: 'safety', access: 'any-state', load: () => import('./screens/safety.js') },
  { hash: /^#\/repair$/, tab: 'safety', access: 'any-state', load: () => import('./screens/repair.js') },
  { hash: /^#\/history$/, tab: 'safety', access: 'any-state', load: () => import('./screens/history.js') },
  { hash: /^#\/move-country$/, tab: 'safety', access: 'any-state', load: () => import('./screens/move-country.js') },
  { hash: /^#\/leave$/, tab: 'safety', access: 'any-state', load: () => import('./screens/leave.js') },
  { hash: /^#\/help$/, access: 'public', load: () => import('./screens/help.js') },
  { hash: /^#\/review$/, load: () => import('./screens/review.js') },
]
