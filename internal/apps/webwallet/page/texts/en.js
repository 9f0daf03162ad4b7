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
  'tab.benefits': 'Benefits',
  'tab.safety': 'Safety',
  lock: 'Lock',
  help: 'Help',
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
  'banner.unlisted':
    'Your country’s registry has not listed your folders. Those from your other devices may be missing here.',
  'banner.lost': 'Your country’s registry has lost changes to your passport.',
  'banner.lost.link': 'Repair it',
  'banner.offline':
    'Your country’s registry does not answer. You can still take back permissions; other changes have to wait.',
  'banner.leaving': 'Your passport is moving to another country.',
  'unfinished.import': 'Your import is not finished.',
  'unfinished.identity-login': 'A new confirmation is not in your vault yet.',
  'unfinished.move-vault': 'Your move to another vault is not finished.',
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
  'welcome.request': 'Open your passport to see what they ask for. Nothing is shared until you say yes.',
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
    'If your phone is lost or stolen, only this sheet gets your passport back. Print it, or copy number and words by hand: it ' +
    'is never shown again.',
  'begin.print': 'Print',
  'begin.save': 'Save as a file',
  'begin.sheet.note':
    'Keep the sheet away from this device. If you save it, print the file or move it to a USB stick, and delete it here: a ' +
    'thief who finds it has your passport for good.',
  'begin.sheet.done': 'I have my sheet',
  'begin.words': 'Check your sheet',
  'begin.words.lead': 'Type three words and the end of the number from your copy, so that you know it is right.',
  'begin.word': 'Word {place}',
  'begin.tail': 'Last {count} characters of the number',
  'begin.words.back': 'Show the sheet again',
  'sheet.title': 'Recovery sheet of your data passport',
  'sheet.number': 'Data passport number',
  'sheet.code': 'QR code with the number and the words',
  'sheet.warning':
    'Keep this sheet in a safe place. Whoever has it can take your passport. Nobody can give it back to you, and nobody ' +
    'honest asks you for it.',
  'sheet.use':
    'If your phone is gone, open {address} on any phone or computer at once. Choose “I lost my phone”, and give it this ' +
    'sheet.',
  'sheet.elsewhere':
    'If that site is gone, the sheet also works in another DCANN wallet that you trust, and with “dcann wallet recover”.',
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
  'passkey.tap': 'One more tap',
  'passkey.tap.body': 'Your browser asks for your passkey only after a tap.',
  'passkey.tap.yes': 'Use your passkey',
  'error.chooseCountry': 'Choose a country first.',
  'error.noCountry': 'This wallet knows no country that issues passports right now. Try again later.',
  'error.noTestCountry':
    'At localhost the wallet serves only test countries, and there is none. Open it at dcann-wallet.localhost.',

  // Safety and history
  'safety.fine': 'No change to your passport needs your attention.',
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
    'This device has checked the signature of every change. Your permissions are not listed here: ' +
    'only your vault keeps them.',

  // Moving to another country
  'move.title': 'Move to another country',
  'move.lead': 'Your passport is kept by {country} now.',
  'move.keeps': 'Your data passport number, data and permissions stay as they are.',
  'move.wait':
    'First there is a wait of {wait}. In that time your passport works, but you cannot add or remove data or devices.',
  'move.finish':
    'Then you come back here, and finish the move. Until you do, neither you nor a company can reach your data.',
  'move.left': { one: 'Your passport can move once more.', other: 'Your passport can move {count} more times.' },
  'move.nowhere': 'This wallet knows no other country.',
  'move.noMore': 'Your passport has moved four times, and cannot move again.',
  'move.to': 'Move to',
  'move.begin': 'Begin the move',
  'move.confirm': 'Move to {country}?',
  'move.confirm.body':
    'For {wait}, your recovery sheet can call it off. After that there is no way back but another move.',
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
  'error.move.recipient':
    'That country does not answer, or takes no passports right now, so nothing was done. Try again later.',
  'error.move.restored':
    'That country cannot take your passport: an earlier move was lost when a registry went back to a backup. Your passport stays where it is, and can move to another country.',

  // Leaving
  'leave.title': 'Close my passport',
  'leave.lead': 'This is what happens, in this order.',
  'leave.deletes': 'All your permissions end, and your data is deleted at every vault.',
  'leave.closes': 'Your passport is closed. For {wait}, your recovery sheet can bring it back.',
  'leave.erases': 'After that you can come back here, and erase it from the registry for good.',
  'leave.copies': 'What companies have already read stays with them for as long as they promised.',
  'leave.download': 'Download what you want to keep first, under',
  'leave.close': 'Delete and close',
  'leave.confirm': 'Delete all your data and close your passport?',
  'leave.confirm.body': 'Your permissions end for good. Your files are gone for good a few days later.',
  'leave.deleting': 'Deleting your data…',
  'leave.closing': 'Closing your passport…',
  'leave.begun':
    'You began this before, and some of your data may be deleted already. Go on, or keep your passport with what is left.',
  'leave.stay': 'Keep my passport',
  'leave.anyway': 'Not all of your data was deleted',
  'leave.anyway.body':
    'If you close your passport now, no company can read the rest, but you can no longer delete it yourself.',
  'leave.anyway.yes': 'Close anyway',
  'leave.later': 'Try later',
  'leave.closed': 'Your passport is closed',
  'leave.closed.lead': 'No company can read anything through it.',
  'leave.closed.undo':
    'Until {time}, your recovery sheet can bring it back. If you did not close it yourself, do that now.',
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
  'firstVault.note':
    'A vault can read what it keeps, so choose one that you trust. You can move to another at any time.',
  'firstVault.none': 'No vault can be found right now. You can choose one when you add data.',
  'firstVault.done': 'Use this vault',
  'firstVault.later': 'Choose later',
  'error.firstVault': 'Choose a vault first, or choose one later.',
  'review.title': 'Which permissions do you keep?',
  'review.lead':
    'These were given on a device that is out of your passport now, so they have stopped. A thief may have given any of them.',
  'review.legend': 'Tick those that you gave, and want to keep',
  'review.renewed': '{data} · renewed or moved {given} · {until}',
  'review.detail': '{data} · given {given} · {until}',
  'review.none': 'Your passport is up to date',
  'review.none.lead': 'No permission waits for your decision.',
  'review.deleted': 'If a thief has deleted files, you can bring them back for a few days.',
  'review.deleted.link': 'See what was deleted',
  'review.note': 'The ticked ones go on as before. The others end for good.',
  'review.apply': 'Keep these, end the others',
  'review.later': 'Decide later',
  'review.progress': 'Permission {at} of {of}…',
  'review.done': 'Your permissions are up to date',
  'review.unreached':
    'A vault does not answer, so its permissions are missing here. They stay stopped; come back later.',
  'unfinished.review': 'Some permissions may have stopped, and wait for your decision.',

  // Errors of the wallet and of registries
  'error.unexpected':
    'Something went wrong in the wallet. Load the page again; if it happens again, tell whoever runs this site.',
  'error.network': 'No answer came. Check your connection, and try again in a moment.',
  'error.host': 'The site of this wallet does not answer. Check your connection, and try again.',
  'error.framed':
    'Another site is showing the wallet inside its own page, where it could trick you. Close that page, and open the wallet ' +
    'in a window of its own.',
  'error.address':
    'Passkeys do not work at this address. Open the wallet by its name, with https or at dcann-wallet.localhost.',
  'embedded.title': 'Passkeys do not work here',
  'embedded.advice':
    'If you are inside another app, such as your mail, open this page in your browser: look for “Open in browser” in the ' +
    'app’s menu. If you were signing in to a site, start that again in your browser.',
  'embedded.link': 'Or paste this link into your browser',
  'embedded.copy': 'Copy the link',
  'embedded.copied': 'The link is copied',
  'embedded.old': 'Already in your browser? Update it, or use a current Chrome, Edge, Firefox or Safari.',
  'error.clipboard': 'This page may not copy here. Press and hold the link, and copy all of it.',
  'error.browser':
    'This browser is too old for the wallet. Update it, or use a current Chrome, Edge, Firefox or Safari.',
  'error.newer': 'A newer version of the wallet has stored data in this browser. Use that version.',
  'error.country': 'This wallet does not serve the country {code}. Use a wallet that does.',
  'error.testOnly':
    'At localhost the wallet serves only test countries, and {code} is none of them. Open it at dcann-wallet.localhost.',
  'error.otherTab': 'Another tab or window is doing this right now. Wait for it, or close it and try again.',
  'error.unanswered':
    'Your country’s registry did not answer, so this may or may not have gone through. Try again: nothing is done twice.',
  'error.lost': 'Repair your passport first: the registry has lost changes to it.',
  'error.lost.whole':
    'The registry no longer has this passport, probably because it was restored from an older backup. Ask its operator. If ' +
    'the passport stays lost, get a new one, and ask your vault for your files.',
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
  'error.passkey.declined': 'Your passkey was not confirmed, so nothing was done. You can try again.',
  'error.passkey.failed':
    'This device could not use a passkey. Switch on its screen lock and try again, or use another device.',
  'error.passkey.foreign': 'That passkey does not belong to a data passport. Try again and choose another.',
  'error.passkey.noKeys':
    'Your passkey does not give its keys here, and this browser has none stored. Your passport is safe: add this device with ' +
    'your recovery sheet. If you have none yet, make it where you got your passport.',
  'error.passkey.unlisted':
    'This passkey gives keys that your passport does not know, as happens on some other devices. Your passport is safe: add ' +
    'this device with your recovery sheet. If you have none yet, make it where you got your passport.',
  'error.passkey.unsteady':
    'This passkey gave different keys at its first use, so it would lock you out. It was not given your passport. Try again, ' +
    'and save the passkey in another place.',
  'error.passkey.unfinished':
    'No finished passport was found for this passkey. If you stopped while getting one, begin again. Otherwise choose another ' +
    'passkey.',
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
  'error.registry.suspended':
    'This country’s registry is suspended, so its answers do not count for now. Try again later.',
  'error.registry.unverifiable':
    'A registry gave an answer that does not match its proofs, so the wallet has stopped. Try again later.',

  // Her data and permissions
  more: 'Show more',
  days: { one: '1 day', other: '{count} days' },
  'data.lead': 'Your folders, and who may read them.',
  'data.lost':
    '{vault} has gone back to an earlier state. What was stored there between {from} and {to} may be lost. Add it again if ' +
    'you have it.',
  'data.none':
    'Nothing here yet. Add a folder for one kind of data, such as your purchases. No company gets it until you say yes.',
  'data.add': 'Add a folder',
  'data.download': 'Download everything',
  'data.archive': 'my-data',
  'data.more': 'More',
  'folder.granted': 'Private',
  'folder.public': 'Listed in public',
  'folder.open': 'Open to everyone',
  'folder.shared': { one: 'Shared with 1 company', other: 'Shared with {count} companies' },
  'folder.unknown': 'An earlier folder',
  'folder.readers': 'Who has permission',
  'folder.empty': 'This folder is empty.',
  'folder.upload': 'Add files',
  'folder.uploaded': { one: 'The file is in your vault', other: '{count} files are in your vault' },
  'folder.download': 'Download this folder',
  'folder.omitted': {
    one: '1 item is left out, because your vault cannot pass on its name. Ask the vault to rename it.',
    other: '{count} items are left out, because your vault cannot pass on their names. Ask the vault to rename them.',
  },
  'folder.edit': 'Edit',
  'folder.edit.hint': 'Kind of data, tags, and who can find it',
  'folder.delete': 'Delete folder',
  'folder.delete.title': 'Delete “{folder}”?',
  'folder.delete.body':
    'All permissions that include this folder end for good, and its files are deleted at {vault}. Most vaults let you bring ' +
    'files back for four days.',
  'folder.delete.final':
    'All permissions that include this folder end for good, and its files are deleted at {vault}. That vault keeps no ' +
    'deleted files, so you cannot bring them back.',
  'folder.deleted': 'The folder is deleted',
  'file.progress': 'File {at} of {of}…',
  'file.content': 'Content of the file',
  'file.cut': 'This is the beginning. Download the file to see all of it.',
  'file.added': 'Added on {time}',
  'file.large': 'This picture is too large to show here: the limit is {most}. Download it to open it.',
  'file.format': 'The wallet cannot show a picture in this format. Download it to open it.',
  'folder.answer': 'Comparison: {topic}',
  'file.noView': 'The wallet shows only text and pictures. Download this file to open it.',
  'file.download': 'Download',
  'file.delete': 'Delete file',
  'file.delete.title': 'Delete the file for good?',
  'file.delete.note': 'Most vaults keep a deleted file for four days. You find it under Recently deleted.',
  'file.deleted': 'The file is deleted',
  'file.replace': 'Replace it',
  'file.replace.title': 'Replace the file?',
  'file.replace.body': 'This folder has a file “{name}” already.',
  'form.edit': 'Edit “{folder}”',
  'form.kind': 'Kind of data',
  'form.kind.more': 'Another kind (optional)',
  'form.kind.hint': 'A company can ask only for the kinds that it is accredited for.',
  'form.kind.common': 'Often used',
  'form.kind.all': 'All kinds',
  'form.choose': 'Choose…',
  'form.name': 'Name (optional)',
  'form.name.hint': 'Letters from a to z, and digits. It cannot be changed later.',
  'form.tags': 'Tags (optional)',
  'form.tags.hint': 'Your own words, with commas between them.',
  'form.visibility': 'Who can find it',
  'form.granted': 'Your passport does not show it to others.',
  'form.public': 'Anyone with your data passport number sees its name, kind, tags and vault, but no files.',
  'form.vault': 'Vault',
  'form.invited': 'I have an invitation code',
  'form.invitation': 'Invitation code',
  'form.add': 'Add the folder',
  'form.save': 'Save',
  'form.saving': 'Saving it in your passport…',
  'form.saved': 'Saved',
  'form.stops.title': 'Save this change?',
  'form.stops': {
    one: '1 permission does not fit the folder after this change, and will no longer open it.',
    other: '{count} permissions do not fit the folder after this change, and will no longer open it.',
  },
  'publish.title': 'Open to everyone',
  'publish.hint': 'Publish its files under a licence',
  'publish.lead': 'Anyone will be able to find “{folder}” in your passport, and read all files in it.',
  'publish.copies': 'You do not see who reads. Copies that were made stay when you take the permission back.',
  'publish.licence': 'What readers may do',
  'publish.address': 'Address of the files',
  'publish.yes': 'Open it to everyone',
  'publish.done': 'The folder is open to everyone',
  'licence.by': 'Use it, if they name the source',
  'licence.by.name': 'Creative Commons BY 4.0',
  'licence.nc': 'The same, but not to earn money',
  'licence.nc.name': 'Creative Commons BY-NC 4.0',
  'licence.zero': 'Anything',
  'licence.zero.name': 'Creative Commons Zero 1.0',
  'deleted.title': 'Recently deleted',
  'deleted.hint': 'Bring files and folders back',
  'deleted.lead': 'What you have deleted or replaced. Permissions do not come back with a folder.',
  'deleted.none': 'There is nothing to bring back.',
  'deleted.folder': 'Folder at {vault}',
  'deleted.until': 'kept until {time}',
  'deleted.back': 'Bring back',
  'deleted.cameBack': 'Your last try has worked: “{name}” is back. This list now has only its other versions.',
  'deleted.done': '“{name}” is back',
  'deleted.unreached': 'What you deleted at {vault} is missing here.',
  'deleted.final': '{vault} keeps no deleted files. What you delete or replace there cannot be brought back.',
  'deleted.at': 'Take a folder back to a time',
  'deleted.at.note': 'After a theft, choose a time before it. Each file gets the version that it had then.',
  'deleted.at.folder': 'Folder',
  'deleted.at.time': 'Date and time',
  'deleted.at.look': 'Show what changes',
  'deleted.at.title': '“{folder}” on {time}',
  'deleted.at.chosen': 'These files get their version of that time: {names}',
  'deleted.at.none': 'No file had another version then that your vault still keeps.',
  'deleted.at.newer': 'These were stored later, and have no version of that time. They stay, so check them: {names}',
  'deleted.at.moved':
    'This folder may have changed its vault since then. So a file without a version of that time gets its oldest, even if it ' +
    'is newer.',
  'deleted.at.done': { one: '1 file is back', other: '{count} files are back' },
  takeOut: 'Take out of my passport',
  'takeOut.title': 'Stop all reading without the vault?',
  'takeOut.silent': 'The vault does not answer',
  'takeOut.need': 'Must all reading stop now?',
  'takeOut.how': 'See how',
  'takeOut.body': {
    one:
      'You can take the folder out of your passport instead. An honest vault then lets no company read it, normally ' +
      'within a minute.',
    other:
      'You can take the {count} folders out of your passport instead. An honest vault then lets no company read them, ' +
      'normally within a minute.',
  },
  'takeOut.back':
    'Your files stay at the vault. When it answers again, you can bring them back under Recently deleted.',
  'takeOut.done': 'Taken out of your passport',

  // A request, and the terms of a permission
  'request.title': '{company} asks for your data',
  'request.accredited': 'Accredited: {country}',
  'request.long': '{days}, or until you take it back',
  'request.answer': 'Your answer',
  'request.folders': 'Folders to share',
  'request.newFolder': 'You have no folder with such data yet. If you say yes, the wallet starts an empty one.',
  'request.vault': 'Vault for the new folder',
  'request.days': 'Allow it for',
  'request.note':
    'A yes also tells the company your data passport number. You can take your yes back under Permissions.',
  'request.yes': 'Yes, allow',
  'request.no': 'No, decline',
  'request.sending': 'Telling your vault…',
  'request.refused': 'This request cannot be answered',
  'request.refused.note': 'Nothing was shared, and the sender has learnt nothing about you.',
  'request.home': 'Go to my data',
  'request.answered': 'You have said yes already',
  'request.answered.lead': '{company} has your permission for this request. You can take it back at any time.',
  'request.return': 'Go back to {company}',
  'request.see': 'See the permission',
  'login.title': 'Sign in to {company}',
  'login.alone': 'They get none of your files by this.',
  'login.covered': 'You have allowed what they ask for. Signing in changes nothing in that.',
  'login.maybe': 'Anything new needs your yes.',
  'login.same': 'They learn your data passport number, the same for all companies.',
  'login.yes': 'Sign in',
  'login.note':
    'A yes also signs you in, and tells the company your data passport number. All companies see the same one.',
  'paste.title': 'Open a request',
  'paste.hint': 'Paste a link that a company gave you',
  'paste.lead': 'If a company’s link leads to another wallet, copy it and paste it here.',
  'paste.link': 'The link',
  'paste.open': 'Show the request',
  'terms.enforced': 'Your vault enforces',
  'terms.read': 'They may read',
  'terms.append': 'They may add to, but not read',
  'terms.subscribe': 'They are told whenever this data changes, so that they can read it again.',
  'terms.append+read': 'They may read and add to',
  'terms.long': 'How long',
  'terms.often': 'How often',
  'terms.often.any': 'As often as they like',
  'terms.often.limit': { one: 'At most once in {days}', other: 'At most {count} times in {days}' },
  'terms.promised': '{company} promises',
  'terms.enforced.more': 'Also enforced',
  'terms.unlimited': 'Not limited',
  'terms.promised.more': 'Also promised',
  'terms.promised.note': 'The company has signed this. No vault can enforce it once data has been read.',
  'terms.purpose': 'They use it only for',
  'terms.reward': 'What you get',
  'terms.keep': 'They keep it',
  'terms.keep.days': 'For at most {days}',
  'terms.onward': 'They pass it on',
  'terms.onward.none': 'To nobody',
  'terms.onward.processors': 'Only to firms that work on it for them',
  'terms.unsaid': 'They do not say',
  'terms.link': 'Read their terms at {site}',
  'terms.licence': 'Read the licence at {site}',
  'kind.special': 'Sensitive',
  'reward.none': 'No payment or discount',
  'reward.discount': 'A discount of {percent}%',
  'reward.once': '{amount} once',
  'reward.access': '{amount} for each access',
  'reward.days': { one: '{amount} a day', other: '{amount} every {count} days' },

  // Records in a request and in a permission
  'terms.shapes.since': '{records} since {month}',
  'terms.shapes.all': '{records} of all years',
  'terms.later': 'They also get what you add later.',
  'terms.shapes.only': 'None of your other files.',
  'terms.shapes.in': 'They may lie in folders of these kinds:',
  'terms.shape.unknown': 'Records called “{shape}”',
  'request.since': 'First month to share',
  'request.since.hint': 'You can choose a later month than they ask for.',
  'request.since.all': 'All years',
  'request.goes': 'What they would get',
  'request.goes.since': '{counted} since {month}',
  'request.goes.all': '{counted}, from all years',
  'request.goes.none': 'You have nothing to give yet.',
  'request.goes.noneSince': 'You have nothing to give yet from {month} on.',
  'request.goes.nothing': 'Nothing for now, with what you have chosen.',
  'request.goes.bad': {
    one: 'They also get 1 line that is not a valid record.',
    other: 'They also get {count} lines that are not valid records.',
  },
  'request.goes.other': {
    one: '1 file that this wallet cannot show as records. Look at it in its folder.',
    other: '{count} files that this wallet cannot show as records. Look at them in their folder.',
  },
  'request.look': 'Look at them',
  'request.fillIn': 'Fill it in',
  'request.whole': 'They can read everything in a folder that you share.',
  'request.allYears':
    'A yes gives your records of all years, back to {month}. This request does not let you choose a first month.',
  'grant.part': 'Which part',
  'grant.part.all': 'Everything in them, from all years',
  'error.request.otherKinds':
    'Your records lie in a folder that also has kinds of data which this request does not name, so it cannot be shared. You ' +
    'can change the folder’s kinds under My data.',
  'error.request.noSubscribe':
    '{vault} cannot tell a company of changes, as this request asks. Ask it to upgrade, or move to another vault under My data.',
  'error.request.noShapes':
    '{vault} cannot limit a permission to some records, so nothing there can be shared for this request. Ask it to upgrade, ' +
    'or move to another vault under My data.',

  // Errors of folders, requests and vaults
  'error.folder.missing': 'Your passport has no such folder. Look under My data.',
  'error.folder.taken': 'That name is taken. Choose another one, or delete the folder that has it.',
  'error.folder.changed':
    'Your folders were changed in another tab or on another device. Load the page again, and try once more.',
  'error.folder.notReady':
    'Your passport has the change, but the vault does not see it yet. Try again in a minute: nothing is done twice.',
  'error.folder.unknown':
    'The vault has the files, but no description that you signed. Add a folder with the same name at that vault to get them.',
  'error.form.kind': 'Choose at least one kind of data for the folder, and at most 16.',
  'error.form.name': 'Begin the name with a letter from a to z.',
  'error.form.tags': 'Use at most 16 tags, each with letters from a to z or digits.',
  'error.form.special': 'Sensitive data, such as on health or religion, cannot be public. Keep this folder private.',
  'error.form.vault': 'Choose a vault first.',
  'error.form.noVault': 'No other accredited vault can be found right now. Try again later.',
  'error.upload': '“{name}” was not stored, nor any file after it. {why}',
  'error.upload.local':
    'Not stored, because changed meanwhile or not readable on this device: {names}. Choose again what is missing.',
  'error.upload.both': '{local} {stopped}',
  'error.move.omitted':
    'Your vault cannot pass on the names of some items ({count}), so a move would lose them. Ask it to rename them first.',
  'error.move.elsewhere':
    'Another device has moved or changed a folder in the meantime. Open Move to another vault again to go on.',
  'error.move.restless': 'Your files keep changing at the old vault. Stop what writes there, and try again.',
  'error.move.notKept':
    '{vault} does not keep “{name}” as it was sent. It may confuse names that differ only in capitals. Rename the file, or ' +
    'choose another vault.',
  'error.copy.gaps': 'Your copy is saved, but it is not whole. {gaps}',
  'error.copy.none': 'Choose a file.',
  'error.copy.unreadable':
    'This file is not a copy of your data, or it is incomplete. Choose the ZIP file as it was saved.',
  'error.copy.encrypted': 'This ZIP file has a password. Unpack it, and pack it again without one.',
  'error.copy.damaged': '“{name}” is damaged or missing in this copy. Nothing was changed. Choose another copy.',
  'error.copy.dangerous':
    'This file has an entry that no copy has: “{name}”. Nothing was changed. Do not unpack it, and choose another copy.',
  'error.copy.foreign': 'This copy belongs to another passport. Choose one of your own.',
  'error.copy.newer': 'A newer wallet made this copy. Use that one to move.',
  'error.copy.empty': 'This copy has none of your folders. Choose another copy.',
  'error.copy.unticked': 'Tick at least one folder.',
  'error.deleted.time': 'Choose a date and a time in the past.',
  'error.deleted.present': '{vault} might not keep the present “{name}”. Download and delete that file first.',
  'error.deleted.some': 'These files are not back: {names}. {why}',
  'error.vault.undeleted': '{vault} has not confirmed that your data is deleted. Try again later.',
  'error.request.noFolder': 'Tick at least one folder to share.',
  'error.request.twoVaults': 'One permission is for one vault. Tick only folders that are at the same vault.',
  'error.request.no-request': 'This link has no request in it. Copy the whole link from the company again.',
  'error.request.cut-off': 'This link is cut off. Copy all of it again.',
  'error.request.too-large': 'This link is too long to be a request. Ask the company for a new one.',
  'error.request.invalid': 'This request is damaged, or breaks the rules for requests. Ask the company for a new link.',
  'error.request.bad-signature':
    'This request is forged: the company that it names has not signed it. Do not trust whoever sent you the link.',
  'error.request.key-gone':
    'This request is signed with a key that the company does not use. It may be forged: go to the company’s own site and ' +
    'start again.',
  'error.request.expired': 'This request has expired. Go back to the company, and start again.',
  'error.request.not-yet-valid':
    'This request is dated in the future. The company’s clock may be wrong: try again later, or tell the company.',
  'error.request.grantee-inactive':
    'The sender is not accredited to ask for data. Do not give it your data in any other way.',
  'error.request.use-not-accredited':
    'The company asks for more than it is accredited for. Tell it so, and ask for a new link.',
  'error.request.foreign-redirect':
    'This request would send you to a site that is not the company’s. Go to the company’s own site and start again.',
  'error.grant.missing': 'None of your vaults lists this permission. Look under Permissions.',
  'error.grant.changed': 'This permission was ended or renewed elsewhere in the meantime. Look under Permissions.',
  'error.grant.silent': 'The vault does not answer, so the permission is not taken back yet. Try again in a moment.',
  'error.grant.unreceipted':
    'The vault says that it has ended the permission. Only its receipt is still missing. Try again later to get it.',
  'error.grant.unsigned':
    'The vault says that the permission has ended, but its receipt has no valid signature. To be sure, delete the folder.',
  'error.gate.unreachable': 'The vault does not answer. Check your connection, and try again in a moment.',
  'error.gate.not-discovered':
    'The vault does not answer. Check your connection, and try again in a moment. If it stays so, ask the vault whether it ' +
    'runs a “gate”: without one, no wallet can use it.',
  'error.gate.unavailable': 'The vault cannot answer right now. Try again in a moment.',
  'error.gate.wrong-gate':
    'The vault gave an answer that cannot be right, so the wallet has stopped. Try again later, or tell the vault.',
  'error.gate.refused':
    'The vault has refused this. Load the page again and try once more; if it stays so, tell the vault.',
  'error.gate.unauthorised':
    'The vault does not know this device yet, or no longer. Try again in a minute, and then look at Safety.',
  'error.gate.key-gone': 'The vault does not find this device in your passport. Look at Safety.',
  'error.gate.not-found':
    'The vault does not have this, or no longer. Load the list again, or look under Recently deleted.',
  'error.gate.not-yours':
    'The vault does not have this folder ready. Try again in a minute, or look under Recently deleted.',
  'error.gate.file-name': 'No file can have that name. Go back to the folder.',
  'error.file.damaged':
    'The file “{name}” is damaged at your vault. Add it again, or ask the vault for a copy from its backup.',
  'error.gate.local-file': 'A file on this device has changed or cannot be read. Choose it again.',
  'error.gate.damaged': 'The file was damaged on its way, so the vault has not stored it. Try again.',
  'error.gate.conflict': 'The vault has something else under that name. Choose another name.',
  'error.gate.invitation':
    'This vault takes new customers only with a valid invitation code. Enter yours, or choose another vault.',
  'error.gate.blocked':
    'The vault has blocked your account for anything new. Ask it why. You can still download your data and move.',
  'error.gate.quota':
    'You have reached a limit of your vault. Delete files or take back permissions that you no longer need, or ask it for ' +
    'more.',
  'error.gate.quota.versions':
    'Deleted and overwritten files fill your vault, which keeps each for four days. There is room again from {time}. For room ' +
    'sooner, ask your vault to remove them.',
  'error.gate.too-large': 'That is larger than your vault takes. Choose something smaller.',
  'error.gate.full': 'The vault has no room left. Try again later, or tell the vault.',
  'error.gate.rate': 'The vault gets too many requests from here. Try again in {wait}.',
  'error.gate.provider-inactive':
    'This vault is not accredited at present, and takes nothing new. Choose another, or move there under My data.',
  'error.gate.grantee-inactive': 'The company is not accredited at present, so it can get no permission.',
  'error.gate.use-not-accredited': 'The company is not accredited for this use any more. It has to ask you again.',
  'error.gate.epoch-changed': 'The company was sold or has merged. It has to ask you again.',
  'error.gate.class-changed':
    'The folder has a kind of data that this permission does not cover. Edit the folder, or let the company ask again.',
  'error.gate.country-unreachable':
    'A country’s registry does not answer, so this cannot be checked now. Try again later.',
  'error.gate.country-suspended': 'A country’s registry is suspended, so this cannot be checked now. Try again later.',
  'error.gate.moving':
    'This folder cannot be changed while it moves to another vault, or while your passport is being closed. Finish or cancel ' +
    'that under My data.',
  'error.gate.passport-moving': 'Your passport is between two countries. Try again when it has arrived.',
}
