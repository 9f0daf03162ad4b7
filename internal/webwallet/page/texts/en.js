// The wallet's texts in English. A translation has the same keys, and the same {parameters} in each text.

/** @type {import('../ui/text.js').Texts} */
export default {
  // The frame
  app: 'Data passport',
  navigation: 'Sections',
  language: 'Language',
  'tab.data': 'My data',
  'tab.permissions': 'Permissions',
  'tab.looked': 'Who looked',
  'tab.safety': 'Safety',
  lock: 'Lock',
  back: 'Back',
  cancel: 'Cancel',
  continue: 'Continue',
  again: 'Try again',
  loading: 'One moment…',
  failed: 'That did not work',
  step: 'Step {at} of {of}',
  'country.test': 'Test country {code}',
  'banner.news': 'Your passport was changed, and not from this browser.',
  'banner.news.link': 'Check it now',
  'banner.offline': 'Your country’s registry does not answer. You can still take back permissions; other changes have to wait.',
  'banner.leaving': 'Your passport is moving to another country.',
  'banner.details': 'Details',

  // Welcome
  'welcome.title': 'Your data, on your terms',
  'welcome.lead': 'A data passport lets you decide who may read your data, and what for.',
  'welcome.back': 'Welcome back',
  'welcome.back.lead': 'Open your passport the way you unlock this device.',
  'welcome.keep': 'Keep your data in a vault of your choice',
  'welcome.decide': 'Say yes or no to each company',
  'welcome.see': 'See who looked, and stop it at any time',
  'welcome.begin': 'Get a passport',
  'welcome.open': 'Open my passport',
  'welcome.opening': 'Opening your passport…',
  'welcome.request':
    'A company is asking you for data. Open your passport, or get one, to see what it asks. Nothing is shared until you say yes.',
  'welcome.add': 'Use my passport on this device too',
  'welcome.lost': 'I lost my phone, or it was stolen',
  'welcome.sheet': 'With your recovery sheet',
  'welcome.local':
    'This wallet runs on your own computer. Another program on it could show a page at the same address and ask for your ' +
    'passkey. Confirm only on a page that you opened yourself.',
  'complete.title': 'Is this all your data?',
  'complete.body':
    'This device is new to your passport, and has found what you see here. If something is missing, say so, and it stays ' +
    'untouched.',
  'complete.none': 'No data yet',
  'complete.yes': 'Yes, that is all',
  'complete.no': 'Something is missing',

  // Errors of the wallet and of registries
  'error.unexpected':
    'Something went wrong in the wallet. Load the page again; if it happens again, tell whoever runs this site.',
  'error.network': 'No answer came. Check your connection, and try again in a moment.',
  'error.host': 'The site of this wallet does not answer. Check your connection, and try again.',
  'error.framed':
    'Another site is showing the wallet inside its own page, where it could trick you. Close that page, and open the wallet ' +
    'in a window of its own.',
  'error.address': 'Passkeys do not work at this address. Open the wallet by its name, with https or at dcann-wallet.localhost.',
  'error.browser': 'This browser is too old for the wallet. Update it, or use a current Chrome, Edge, Firefox or Safari.',
  'error.newer': 'A newer version of the wallet has stored data in this browser. Use that version.',
  'error.country': 'This wallet does not serve the country {code}. Use a wallet that does.',
  'error.testOnly':
    'At localhost the wallet serves only test countries, and {code} is none of them. Open it at dcann-wallet.localhost.',
  'error.otherTab': 'Another tab or window is doing this right now. Wait for it, or close it and try again.',
  'error.unanswered':
    'Your country’s registry did not answer, so this may or may not have gone through. Try again: nothing is done twice.',
  'error.unproved':
    'The registry has taken your change, but has not published it yet. Try again in a minute: nothing is done twice.',
  'error.unverifiable':
    'What the registry shows of your passport does not match its proofs, so the wallet has stopped. Try again later, and tell ' +
    'the registry if it stays so.',
  'error.erased': 'This passport was erased, which cannot be undone. You can get a new one.',
  'error.removed':
    'This device was taken out of your passport. If that was not you, use your recovery sheet at once: see Safety.',
  'error.leaving':
    'Your passport is moving to another country, and cannot be changed until it has arrived. Try again after the move.',
  'error.between': 'Your passport is between two countries. Open it on one of your devices, and finish the move first.',
  'error.deactivated': 'Your passport is closed. For a few days after that, your recovery sheet can bring it back.',
  'error.passkey.declined':
    'Your passkey was not confirmed, so nothing was done. Try again; if this device has none, use your recovery sheet.',
  'error.passkey.failed': 'This device could not use a passkey. Switch on its screen lock and try again, or use another device.',
  'error.passkey.foreign': 'That passkey does not belong to a data passport. Try again and choose another.',
  'error.passkey.noKeys':
    'Your passkey does not give its keys here, and this browser has none stored. Your passport is safe: add this device with ' +
    'your recovery sheet.',
  'error.passkey.unlisted':
    'This passkey gives keys that your passport does not know, as happens on some other devices. Your passport is safe: add ' +
    'this device with your recovery sheet.',
  'error.passkey.noStorage':
    'This browser does not let the wallet store your keys. Leave private browsing, or allow data for this site, and try again.',
  'error.full.rotation':
    'Your passport has four devices, the most there can be. Remove one under Safety, or choose “I lost my phone” to replace ' +
    'them all.',
  'error.full.keys':
    'Your passport has no room for more keys. Remove a device under Safety, or choose “I lost my phone” to replace them all.',
  'error.full.strands': 'Your passport has no room for more data. Delete something under My data first.',
  'error.registry.refused':
    'The registry has refused this. Load the page again and try once more; if it stays so, tell the registry.',
  'error.registry.unavailable': 'The registry cannot answer right now. Nothing is lost: try again in a moment.',
  'error.registry.quota': 'That was too much in a short time. Try again in {wait}.',
  'error.registry.conflict': 'Your passport was changed at the same moment. Look at Safety, and then try again.',
  'error.registry.not-found': 'The registry does not know this identifier. Check it, and try again.',
  'error.registry.suspended': 'This country’s registry is suspended, so its answers do not count for now. Try again later.',
  'error.registry.unverifiable':
    'A registry gave an answer that does not match its proofs, so the wallet has stopped. Try again later.',
  'error.sheet.too-large': 'That is too long to be a recovery sheet. Choose the file that you saved, or type the words.',
  'error.sheet.not-text':
    'The wallet cannot read pictures, PDFs or documents. Open the file, and type the passport number and the words.',
  'error.sheet.version': 'This sheet was made by a newer wallet. Use that one.',
  'error.sheet.identifier':
    'The passport number is mistyped. Compare it with the sheet: it has 69 characters, and begins with did:dcann.',
  'error.sheet.no-identifier': 'The passport number is missing. You find it on the sheet; it begins with did:dcann.',
  'error.sheet.surplus': 'There is a word too many. Type only the 24 words, in their order.',
  'error.sheet.unknown': 'Word {place} is not one that a sheet can have. Look at it again.',
  'error.sheet.missing': 'Word {place} is missing. Type all 24 words.',
  'error.sheet.swapped': 'Words {place} and {next} are swapped. Look at the sheet again.',
  'error.sheet.wrong': 'Word {place} is wrong. Look at the sheet again.',
  'error.sheet.several': 'More than one word is wrong, or their order is. Compare each with the sheet.',
  'error.sheet.other': 'These words do not belong to this passport. Check whether they are from another sheet.',

  // Her data and permissions
}
