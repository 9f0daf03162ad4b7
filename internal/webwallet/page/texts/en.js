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

  // A new passport
  understood: 'Got it',
  'begin.title': 'Get your passport',
  'begin.lead': 'It takes about two minutes. You need no name, no email address and no password.',
  'begin.country': 'Which country shall keep it?',
  'begin.operator': 'Run by {operator}',
  'begin.country.note':
    'The country records where your data is kept, and never sees the data itself. You can move to another later.',
  'begin.creating': 'Making your passport…',
  'begin.earlier': 'You began once before, and did not finish. Start again here, and destroy that recovery sheet. Or:',
  'begin.earlier.link': 'Go on with that sheet',
  'begin.sheet': 'Keep your recovery sheet',
  'begin.sheet.lead':
    'If your phone is lost or stolen, only this sheet gets your passport back. Print it or copy it by hand: it is never shown ' +
    'again.',
  'begin.print': 'Print',
  'begin.save': 'Save as a file',
  'begin.sheet.note': 'Keep it away from this device. A thief who finds a photo or a file of it here has your passport for good.',
  'begin.sheet.done': 'I have my sheet',
  'begin.words': 'Check your sheet',
  'begin.words.lead': 'Type three words from your copy, so that you know it is right.',
  'begin.word': 'Word {place}',
  'begin.words.back': 'Show the sheet again',
  'sheet.title': 'Recovery sheet of your data passport',
  'sheet.number': 'Passport number',
  'sheet.code': 'QR code with the number and the words',
  'sheet.warning':
    'Keep this sheet in a safe place. Whoever has it can take your passport. Nobody can give it back to you, and nobody ' +
    'honest asks you for it.',
  'sheet.use': 'If your phone is gone, open {address} at once, and choose “I lost my phone”.',
  'passkey.title': 'Protect it with a passkey',
  'passkey.lead': 'From now on, you open your passport the way you unlock this device.',
  'passkey.how': 'A passkey uses your fingerprint, face or PIN in the place of a password.',
  'passkey.stays': 'Your fingerprint and face never leave this device.',
  'passkey.asked': 'It is asked for each time you say yes to a company.',
  'passkey.create': 'Create a passkey',
  'passkey.name': 'Data passport …{end} ({date})',
  'passkey.listing': 'Adding this device to your passport…',
  'passkey.inBrowser': 'Your passport will open in this browser only',
  'passkey.inBrowser.note':
    'This passkey cannot carry your keys, so this browser keeps them. If its data is cleared, which some browsers do after a ' +
    'week without a visit, you need your recovery sheet to get back in.',
  'passkey.inBrowser.yes': 'Keep them in this browser',
  'error.chooseCountry': 'Choose a country first.',
  'error.noCountry': 'This wallet knows no country that issues passports right now. Try again later.',
  'error.noTestCountry':
    'At localhost the wallet serves only test countries, and there is none. Open it at dcann-wallet.localhost.',

  // The recovery sheet in use
  'recover.title': 'Get your passport back',
  'recover.lead': 'Your recovery sheet is stronger than any phone. Do this at once if a thief may have yours.',
  'recover.devices': 'All other devices are locked out of your passport.',
  'recover.undo': 'You can undo what a thief has changed in the last days.',
  'recover.grants': 'Your permissions stop, and you choose which to keep.',
  'add-device.title': 'Use your recovery sheet',
  'add-device.lead': 'The sheet shows that the passport is yours, so that this device can open it.',
  'add-device.devices': 'Your other devices go on working.',
  'add-device.passkey': 'The words stay on this device, and are forgotten afterwards.',
  'add-device.done': 'This device can now open your passport',
  'recover.number.hint': 'It begins with did:dcann.',
  'recover.words': 'The 24 words',
  'recover.words.hint':
    'The first four letters of each are enough. Or scan the QR code with your camera, and paste its text here.',
  'recover.file': 'Or choose the file that you saved',
  'recover.checking': 'Checking your sheet…',
  'recover.changes': 'Were these changes yours?',
  'recover.changes.lead': 'Your passport was changed in the last days. The change that you choose is undone, with all below it.',
  'recover.changes.first': 'The first change to undo',
  'recover.changes.none': 'All of them were mine',
  'recover.changes.final': 'They become final',
  'recover.changes.note': 'Finish before {time}. Afterwards, not all of this can be undone.',
  'recover.fits': 'Your sheet is right. One step is left.',
  'recover.confirm': 'Confirm with your passkey',
  'recover.listed': 'This device keeps its passkey.',
  'recover.undone': { one: 'One change is undone.', other: '{count} changes are undone.' },
  'recover.undone.none': 'No change is undone.',
  'recover.done': 'Your passport is yours again',
  'error.chooseChange': 'Choose the first change to undo, or say that all were yours.',
  'error.sheet.removed':
    'This sheet was taken out of the passport. If the wallet lists that change, choose to undo it; otherwise you need the ' +
    'newer sheet.',
  'error.sheet.deactivated':
    'This passport is closed. If the wallet lists the closing, choose to undo it; otherwise it is final, and you can get a ' +
    'new passport.',
  'error.sheet.leaving':
    'A passport takes no new device while it moves to another country. Undo the move, or come back when its waiting time is ' +
    'over.',
  'error.sheet.changed':
    'What can be undone has changed in the meantime, so nothing was done. Load the page again, and look at the changes once ' +
    'more.',

  // Safety and history
  'safety.fine': 'There is no change to your passport that you have to check.',
  'safety.news': 'Was this you?',
  'safety.removed': 'This device was taken out of your passport',
  'safety.left': 'Your recovery sheet can undo this for another {left}, until {time}.',
  'safety.final':
    'This can no longer be undone. While your recovery sheet is in the passport, it still locks out all other devices.',
  'safety.notMine': 'That was not me',
  'safety.mine': 'That was me',
  'safety.mine.title': 'Did you make all of these changes?',
  'safety.mine.body': 'The wallet will not warn you of them again.',
  'safety.addAgain': 'Add this device again',
  'safety.devices': 'What can open your passport',
  'safety.thisDevice': 'This device',
  'safety.otherDevice': 'Another device',
  'safety.inUse': 'In use',
  'safety.added': 'Added {time}',
  'safety.sheet': 'Recovery sheet',
  'safety.sheet.detail': 'Stronger than all devices',
  'safety.add': 'Add a device',
  'safety.add.how':
    'Open {address} on the other device. If your passkey is there already, choose “Open my passport”. Otherwise choose “Use ' +
    'my passport on this device too”, and have your recovery sheet at hand.',
  'safety.remove': 'Remove',
  'safety.remove.label': 'Remove the device added {time}',
  'safety.remove.title': 'Remove this device?',
  'safety.remove.body':
    'It can no longer open your passport. Permissions that were given on it stop, and you choose next which to keep. If it ' +
    'was stolen, use your recovery sheet instead: a thief cannot undo that.',
  'safety.removing': 'Removing the device…',
  'safety.remove.done': 'The device was removed',
  'safety.wrong': 'If something is wrong',
  'safety.lost.detail': 'Lock it out with your recovery sheet',
  'safety.history.detail': 'Every change to your passport',
  'safety.watch':
    'The wallet can warn you only while it is open and unlocked. It sends no messages, so look in every day or two.',
  'safety.hook': 'Be warned while the wallet is closed',
  'safety.hook.how':
    'Have a computer run this command from a timer. It needs none of your keys, and starts a program that tells you of any ' +
    'change.',
  'safety.passport': 'Your passport',
  'safety.country': 'Country',
  'history.title': 'History',
  'history.more': 'Show earlier changes',
  'history.undone': 'Undone',
  'history.note':
    'This device has checked the signature of every change. Permissions are not part of this history: the registry never sees ' +
    'them.',
  'change.create': 'Passport created',
  'change.recover': 'Earlier changes undone',
  'change.transfer': 'Move to {country} begun',
  'change.deactivate': 'Passport closed',
  'change.sheet': 'Recovery sheet taken out',
  'change.device.added': { one: 'Device added', other: '{count} devices added' },
  'change.device.removed': { one: 'Device removed', other: '{count} devices removed' },
  'change.keys': 'Keys changed',
  'change.strand.added': '“{name}” added',
  'change.strand.edited': '“{name}” changed',
  'change.strand.removed': '“{name}” removed',
  'change.strands': 'List of your data changed',
  'change.nothing': 'Nothing changed',
  'change.by.passkey': '{time}, with your passkey',
  'change.by.sheet': '{time}, with the recovery sheet',
  'change.by.device': '{time}, on another device',

  // Moving to another country
  'move.title': 'Move to another country',
  'move.lead': 'Your passport is kept by {country} now.',
  'move.keeps': 'Your passport number, data and permissions stay as they are.',
  'move.wait': 'First there is a wait of {wait}. In that time your passport works, but you cannot add or remove data or devices.',
  'move.finish': 'Then you come back here, and finish the move. Until you do, neither you nor a company can reach your data.',
  'move.left': { one: 'Your passport can move once more.', other: 'Your passport can move {count} more times.' },
  'move.nowhere': 'This wallet knows no other country.',
  'move.noMore': 'Your passport has moved four times, and cannot move again.',
  'move.to': 'Move to',
  'move.begin': 'Begin the move',
  'move.confirm': 'Move to {country}?',
  'move.confirm.body': 'For {wait}, your recovery sheet can call it off. After that there is no way back but another move.',
  'move.beginning': 'Telling your country…',
  'move.waiting': 'Moving to {country}',
  'move.comeBack':
    'Come back soon after {time} to finish the move. From then until you do, nobody can reach your data. Put it in your ' +
    'calendar: the wallet cannot remind you.',
  'move.works': 'Until then your permissions work as before.',
  'move.callOff': 'Until then your recovery sheet can call the move off.',
  'move.callOff.link': 'Call off the move',
  'move.end': 'Finish the move',
  'move.end.lead': 'The wait is over: {from} has released your passport, and {to} can take it.',
  'move.end.tell': 'Your passport has arrived in {to}. Only {from} does not know that yet, and still keeps its copy.',
  'move.end.paused': 'Until you finish, neither you nor a company can reach your data. Nothing is lost.',
  'move.ending': 'Bringing your passport over…',
  'move.done': 'Your passport has arrived in {to}',
  'unfinished.move-country': 'The move of your passport is not finished.',
  'error.move.recipient': 'That country does not answer, or takes no passports right now, so nothing was done. Try again later.',

  // Leaving
  'leave.title': 'Close my passport',
  'leave.lead': 'This is what happens, in this order.',
  'leave.deletes': 'All your permissions end, and your data is deleted at every vault.',
  'leave.closes': 'Your passport is closed. For {wait}, your recovery sheet can bring it back, without the data.',
  'leave.erases': 'After that you can come back here, and erase it from the registry for good.',
  'leave.copies': 'What companies have already read stays with them for as long as they promised.',
  'leave.download': 'Download what you want to keep first, under',
  'leave.close': 'Delete and close',
  'leave.confirm': 'Delete all your data and close your passport?',
  'leave.confirm.body': 'The wallet cannot bring your files and permissions back.',
  'leave.deleting': 'Deleting your data…',
  'leave.closing': 'Closing your passport…',
  'leave.begun':
    'You began this before, and some of your data may be deleted already. Go on, or keep your passport with what is left.',
  'leave.stay': 'Keep my passport',
  'leave.anyway': 'Not all of your data was deleted',
  'leave.anyway.body': 'If you close your passport now, no company can read the rest, but you can no longer delete it yourself.',
  'leave.anyway.yes': 'Close anyway',
  'leave.later': 'Try later',
  'leave.closed': 'Your passport is closed',
  'leave.closed.lead': 'No company can read anything through it.',
  'leave.closed.undo': 'Until {time}, your recovery sheet can bring it back. If you did not close it yourself, do that now.',
  'leave.closed.later': 'After that, open the wallet once more to erase it for good.',
  'leave.closed.back': 'Bring it back',
  'leave.erase': 'Erase your passport',
  'leave.erase.lead': 'It is closed, and the time to bring it back is over.',
  'leave.erase.what': 'The registry deletes its history, its keys, and where your data was kept.',
  'leave.erase.stays': 'All that stays is that this number was erased.',
  'leave.erase.button': 'Erase for good',
  'leave.erase.confirm': 'Erase your passport for good?',
  'leave.erase.final': 'Nobody can undo this.',
  'leave.erased': 'Your passport is erased',
  'leave.erased.lead': 'You can destroy the recovery sheet, and delete the passkey in the settings of your device.',
  'leave.start': 'To the start',
  'unfinished.leave': 'You began to close your passport, and did not finish.',

  // The first vault, and permissions after a recovery
  'firstVault.title': 'Choose your vault',
  'firstVault.lead': 'A vault stores your data, and lets in only those to whom you say yes.',
  'firstVault.ready': 'Your passport is ready.',
  'firstVault.legend': 'Accredited vaults',
  'firstVault.note': 'A vault can read what it keeps, so choose one that you trust. You can move to another at any time.',
  'firstVault.none': 'No vault can be found right now. You can choose one when you add data.',
  'firstVault.done': 'Use this vault',
  'firstVault.later': 'Choose later',
  'error.firstVault': 'Choose a vault first, or choose one later.',
  'review.title': 'Which permissions do you keep?',
  'review.lead':
    'These were given on a device that is out of your passport now, so they have stopped. A thief may have given any of them.',
  'review.legend': 'Tick those that you gave, and want to keep',
  'review.detail': '{data} · given {given} · until {until}',
  'review.note': 'The ticked ones go on as before. The others end for good.',
  'review.apply': 'Keep these, end the others',
  'review.later': 'Decide later',
  'review.progress': 'Permission {at} of {of}…',
  'review.done': 'Your permissions are up to date',
  'review.unreached': 'A vault does not answer, so its permissions are missing here. They stay stopped; come back later.',
  'unfinished.review': 'Some permissions may have stopped, and wait for your decision.',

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
