// All screens. Each is loaded when it is first shown.

/** The navigation. The first tab is the home screen. @type {{ name: string, icon: import('./ui/icons.js').IconName }[]} */
export const tabs = [
  { name: 'data', icon: 'folder' },
  { name: 'permissions', icon: 'key' },
  { name: 'looked', icon: 'eye' },
  { name: 'safety', icon: 'shield' },
]

/** A route without a tab has no navigation, so that nothing distracts from it. @type {import('./ui/router.js').Route[]} */
export const routes = [
  // Her data and permissions.

  // Her passport.
  { hash: /^#\/welcome$/, access: 'public', load: () => import('./screens/welcome.js') },
  { hash: /^#\/begin$/, access: 'public', load: () => import('./screens/begin.js') },
  { hash: /^#\/first-vault$/, load: () => import('./screens/first-vault.js') },
  { hash: /^#\/(recover|add-device)$/, access: 'public', load: () => import('./screens/recover.js') },
  { hash: /^#\/safety$/, tab: 'safety', access: 'any-state', load: () => import('./screens/safety.js') },
  { hash: /^#\/history$/, tab: 'safety', access: 'any-state', load: () => import('./screens/history.js') },
  { hash: /^#\/move-country$/, tab: 'safety', access: 'any-state', load: () => import('./screens/move-country.js') },
]
