// The wallet's texts in English. A translation has the same keys, and the same {parameters} in each text.

/** @type {import('../ui/text.js').Texts} */
export default {
  // The frame
  app: 'Data passport',
  navigation: 'Sections',
  language: 'Language',
  'tab.data': 'My data',
  'tab.permissions': 'Permissions',
  'tab.looked': 'Activity',
  'tab.benefits': 'Benefits',
  'tab.safety': 'Security',
  lock: 'Lock',
  help: 'Help',
  back: 'Back',
  cancel: 'Cancel',
  continue: 'Continue',
  again: 'Try again',
  loading: 'Loading…',
  failed: 'Something went wrong',
  step: 'Step {at} of {of}',
  'country.test': 'Test country {code}',
  'banner.news': 'Your passport was changed outside this browser.',
  'banner.news.link': 'Review changes',
  'banner.unlisted':
    'We couldn’t get your folder list from your country’s registry. Folders from your other devices may be missing.',
  'banner.lost': 'Your country’s registry has lost changes to your passport.',
  'banner.lost.link': 'Repair now',
  'banner.offline':
    'We can’t reach your country’s registry. You can still stop sharing, but other changes will have to wait.',
  'banner.leaving': 'Your passport is moving to another country.',
  'unfinished.import': 'Your import isn’t finished.',
  'unfinished.identity-login': 'A new confirmation hasn’t been saved to your vault yet.',
  'unfinished.move-vault': 'Your move to another vault isn’t finished.',
  'unfinished.move-country': 'Your move to another country isn’t finished.',
  'unfinished.leave': 'You haven’t finished closing your passport.',
  'banner.details': 'Details',

  // Welcome
  'welcome.title': 'Your data, on your terms',
  'welcome.lead': 'A data passport lets you decide who can use your data, and why.',
  'welcome.back': 'Welcome back',
  'welcome.back.lead': 'Open your passport with your fingerprint, face or PIN.',
  'welcome.keep': 'Store your data in a vault you choose',
  'welcome.decide': 'Approve or decline each company’s request',
  'welcome.see': 'See who accessed your data, and stop sharing at any time',
  'welcome.begin': 'Get a passport',
  'welcome.open': 'Open my passport',
  'welcome.opening': 'Opening…',
  'welcome.request': 'Open your passport to review this request. Nothing is shared until you approve it.',
  'welcome.add': 'Add this device to my passport',
  'welcome.lost': 'I lost my phone, or it was stolen',
  'welcome.sheet': 'You’ll need your recovery sheet',
  'welcome.useSheet': 'Use recovery sheet',
  'welcome.local':
    'This wallet runs on your own computer. Another program could show a page at the same address and ask for your ' +
    'passkey, so only use your passkey on a page you opened yourself.',
  'complete.title': 'Is this all your data?',
  'complete.body':
    'This is the data we found on this new device. If something is missing, tell us and we’ll leave it untouched.',
  'complete.none': 'No data yet',
  'complete.yes': 'Yes, that’s everything',
  'complete.no': 'Something is missing',

  // A new passport
  understood: 'Got it',
  'begin.title': 'Get your passport',
  'begin.lead': 'It takes about two minutes. You don’t need a name, email address or password.',
  'begin.country': 'Choose a country',
  'begin.operator': 'Run by {operator}',
  'begin.country.note':
    'This country’s registry records where your data is stored, but never sees the data itself. You can move to ' +
    'another country later.',
  'begin.creating': 'Creating your passport…',
  'begin.earlier':
    'You didn’t finish setting up last time. You can start again here and destroy the earlier recovery sheet, or ' +
    'pick up where you left off.',
  'begin.earlier.link': 'Continue with the earlier sheet',
  'begin.sheet': 'Save your recovery sheet',
  'begin.sheet.lead':
    'If your phone is lost or stolen, this sheet is the only way to recover your passport. Print it, or write down ' +
    'the number and the words. You won’t see it again.',
  'begin.print': 'Print',
  'begin.save': 'Save as a file',
  'begin.sheet.note':
    'Don’t keep the sheet on this device. If you save it as a file, delete the file once you’ve printed it or copied ' +
    'it to a USB stick. Anyone who finds the sheet can take over your passport permanently.',
  'begin.sheet.done': 'I’ve saved my sheet',
  'begin.words': 'Check your sheet',
  'begin.words.lead': 'Enter a few details from your saved or printed sheet.',
  'begin.words.whole':
    'You haven’t saved or printed the sheet, so type all of your handwritten copy. One mistake can make it useless.',
  'addSheet.another': 'This is a different sheet from the one you saw earlier. Save or copy it again.',
  'begin.word': 'Word {place}',
  'begin.words.legend': 'Recovery words',
  'begin.groups': 'Data passport number',
  'begin.groups.hint':
    'Your number is written in groups of four characters. Enter the group that comes after each one shown, then the ' +
    'last group.',
  'begin.group': 'After {previous}',
  'begin.group.last': 'Last four',
  'begin.words.back': 'Show sheet again',
  'sheet.title': 'Data passport recovery sheet',
  'sheet.number': 'Data passport number',
  'sheet.code': 'QR code containing your number and words',
  'sheet.warning':
    'Keep this sheet somewhere safe. Anyone who has it can take over your passport, and no legitimate company will ' +
    'ever ask for it. If someone has seen it, replace it right away in Security.',
  'sheet.use':
    'If you lose your phone, open {address} on any phone or computer right away. Choose “I lost my phone” and enter ' +
    'the details from this sheet.',
  'sheet.elsewhere':
    'If that site is no longer available, you can use this sheet in another DCANN wallet you trust, or with the ' +
    'command “dcann wallet recover”.',
  'passkey.title': 'Protect your passport with a passkey',
  'passkey.lead': 'From now on, you’ll open your passport the same way you unlock this device.',
  'passkey.how': 'A passkey uses your fingerprint, face or PIN instead of a password.',
  'passkey.stays': 'Your fingerprint and face data never leave this device.',
  'passkey.asked': 'You’ll use it each time you approve a company’s request.',
  'passkey.create': 'Create a passkey',
  'passkey.name': 'Data passport …{end} ({date})',
  'passkey.listing': 'Adding this device to your passport…',
  'passkey.inBrowser': 'Your passport will only open in this browser',
  'passkey.inBrowser.note':
    'This passkey can’t hold your keys, so they’re stored in this browser. If the browser’s data is cleared, you’ll ' +
    'need your recovery sheet to get back in. Some browsers clear it after a week without a visit.',
  'passkey.inBrowser.yes': 'Store keys in this browser',
  'passkey.tap': 'One more tap',
  'passkey.tap.body': 'Your browser needs another tap before it can ask for your passkey.',
  'passkey.tap.yes': 'Use passkey',
  'error.chooseCountry': 'Choose a country to continue.',
  'error.noCountry': 'No countries are issuing passports through this wallet right now. Try again later.',
  'error.noTestCountry':
    'At localhost, the wallet only supports test countries, and none are available. Open it at ' +
    'dcann-wallet.localhost instead.',

  // Security and history
  'safety.fine': 'There are no passport changes to review.',
  'safety.news': 'Was this you?',
  'safety.removed': 'This device was removed from your passport',
  'safety.left': 'You have {left} left to undo this with your recovery sheet (until {time}).',
  'safety.final':
    'You can’t reverse this change, but you can still remove all other devices with your recovery sheet, as long as ' +
    'it’s valid.',
  'safety.notMine': 'This wasn’t me',
  'safety.mine': 'This was me',
  'safety.mine.title': 'Did you make all of these changes?',
  'safety.mine.body': 'We won’t warn you about them again.',
  'safety.addAgain': 'Add this device again',
  'safety.devices': 'Ways to access your passport',
  'safety.thisDevice': 'This device',
  'safety.otherDevice': 'Another device',
  'safety.inUse': 'In use',
  'safety.added': 'Added {time}',
  'safety.sheet': 'Recovery sheet',
  'safety.sheet.detail': 'Can override any device',
  'safety.add': 'Add a device',
  'safety.add.how':
    'Open {address} on the other device. If your passkey is already there, choose “Open my passport”. If not, have ' +
    'your recovery sheet ready and choose “Add this device to my passport”.',
  'safety.remove': 'Remove',
  'safety.remove.label': 'Remove the device added {time}',
  'safety.remove.title': 'Remove this device?',
  'safety.remove.body':
    'It won’t be able to open your passport. Permissions approved on it will be paused, and you’ll choose which to ' +
    'keep next. If it was stolen, use your recovery sheet instead, because a thief can’t undo that.',
  'safety.removing': 'Removing device…',
  'safety.remove.done': 'Device removed',
  'safety.wrong': 'If something’s wrong',
  'safety.lost.detail': 'Lock it out with your recovery sheet',
  'safety.history.detail': 'Every change to your passport',
  'safety.watch':
    'The wallet can only warn you while it’s open and unlocked. It doesn’t send notifications, so check back every ' +
    'day or two.',
  'safety.hook': 'Get alerts while the wallet is closed',
  'safety.hook.how':
    'Schedule this command to run regularly on a computer. It doesn’t need your keys, and it runs a program of your ' +
    'choice to alert you to any change.',
  'safety.passport': 'Your passport',
  'safety.country': 'Country',
  'history.title': 'History',
  'history.more': 'Show earlier changes',
  'history.undone': 'Undone',
  'history.note':
    'This device has verified the signature on every change. Permissions aren’t listed here because they’re stored ' +
    'only in your vault.',

  // The first vault, and permissions after a recovery
  'firstVault.title': 'Choose your vault',
  'firstVault.lead': 'A vault stores your data and only shares it with companies you approve.',
  'firstVault.ready': 'Your passport is ready.',
  'firstVault.legend': 'Accredited vaults',
  'firstVault.note': 'A vault can read the data it stores, so choose one you trust. You can switch at any time.',
  'firstVault.none': 'No vaults are available right now. You can choose one when you add data.',
  'firstVault.done': 'Use this vault',
  'firstVault.later': 'Choose later',
  'error.firstVault': 'Select a vault, or choose one later.',
  'unfinished.review': 'Some permissions may be paused until you review them.',

  // Errors of the wallet and of registries
  'error.unexpected': 'Something went wrong. Reload the page. If it happens again, contact this site’s operator.',
  'error.network': 'We couldn’t connect. Check your connection and try again in a moment.',
  'error.host': 'We can’t reach this wallet’s website. Check your connection and try again.',
  'error.framed':
    'Another site is showing the wallet inside its own page, which could be a scam. Close that page and open the ' +
    'wallet in its own window.',
  'error.address':
    'Passkeys don’t work at this address. Open the wallet using its domain name with https, or at ' +
    'dcann-wallet.localhost.',
  'embedded.title': 'Passkeys don’t work here',
  'embedded.advice':
    'If you’re in another app, such as your email app, choose “Open in browser” from its menu. If you were signing ' +
    'in to a site, start again in your browser.',
  'embedded.link': 'Or paste this link into your browser',
  'embedded.copy': 'Copy link',
  'embedded.copied': 'Link copied',
  'embedded.old': 'Already in your browser? Update it, or use the latest Chrome, Edge, Firefox or Safari.',
  'error.clipboard': 'We couldn’t copy the link. Press and hold it, then copy the whole link.',
  'error.browser': 'This browser is out of date. Update it, or use the latest Chrome, Edge, Firefox or Safari.',
  'error.newer': 'This browser has data from a newer version of the wallet. Use that version instead.',
  'error.country': 'This wallet doesn’t support the country {code}. Use a wallet that does.',
  'error.testOnly':
    'At localhost, the wallet only supports test countries, and {code} isn’t one. Open it at dcann-wallet.localhost ' +
    'instead.',
  'error.otherTab':
    'This is already in progress in another tab or window. Wait for it to finish, or close it and try again.',
  'error.unanswered':
    'Your country’s registry didn’t respond, so we don’t know if this went through. It’s safe to try again.',
  'error.lost': 'The registry has lost changes to your passport. Repair your passport first.',
  'error.lost.whole':
    'The registry no longer has this passport, probably because it was restored from an older backup. Contact the ' +
    'registry’s operator. If the passport can’t be recovered, get a new one and ask your vault provider for your ' +
    'files.',
  'error.unproved':
    'The registry accepted your change but hasn’t published it yet. It’s safe to try again in a minute.',
  'error.unverifiable':
    'We stopped because we couldn’t verify the registry’s record of your passport. Try again later. If this keeps ' +
    'happening, contact the registry.',
  'error.erased': 'This passport has been permanently erased. You can get a new one.',
  'error.removed':
    'This device was removed from your passport. If that wasn’t you, go to Security and use your recovery sheet ' +
    'right away.',
  'error.leaving': 'Your passport can’t be changed while it’s moving to another country. Try again after the move.',
  'error.between':
    'Your passport is moving between countries. Open it on one of your devices and finish the move first.',
  'error.deactivated':
    'Your passport is closed. You can reopen it with your recovery sheet within a few days of closing it.',
  'error.passkey.declined': 'Your passkey wasn’t confirmed, so nothing was changed. You can try again.',
  'error.passkey.missing':
    'We couldn’t confirm your passkey. Try again, or use your recovery sheet to add this device.',
  'error.passkey.failed':
    'This device couldn’t use a passkey. Turn on its screen lock and try again, or use another device.',
  'error.passkey.foreign': 'That passkey isn’t for a data passport. Try again with a different one.',
  'error.passkey.noKeys':
    'Your passkey can’t provide your keys here, and they aren’t stored in this browser. Your passport is safe. Add ' +
    'this device with your recovery sheet. If you don’t have one yet, create it on the device where you got your ' +
    'passport.',
  'error.passkey.unlisted':
    'Your passport doesn’t recognise the keys from this passkey, which can happen on a different device. Your ' +
    'passport is safe. Add this device with your recovery sheet. If you don’t have one yet, create it on the device ' +
    'where you got your passport.',
  'error.passkey.unsteady':
    'This passkey returned inconsistent keys and would lock you out, so we didn’t add it to your passport. Try ' +
    'again, and save the passkey somewhere else.',
  'error.passkey.unfinished':
    'We couldn’t find a passport for this passkey. If you didn’t finish setting one up, start again. Otherwise, ' +
    'choose a different passkey.',
  'error.passkey.noStorage':
    'This browser won’t let the wallet store your keys. Turn off private browsing or allow this site to store data, ' +
    'then try again.',
  'error.full.rotation':
    'You’ve reached the limit of four devices. Remove one in Security, or choose “I lost my phone” to replace them ' +
    'all.',
  'error.full.keys':
    'Your passport can’t hold any more keys. Remove a device in Security, or choose “I lost my phone” to replace ' +
    'them all.',
  'error.full.strands': 'Your passport can’t hold any more folders. Delete one in My data first.',
  'error.registry.refused':
    'The registry rejected this request. Reload the page and try again. If this keeps happening, contact the registry.',
  'error.registry.unavailable': 'The registry is unavailable right now. Nothing has been lost. Try again in a moment.',
  'error.registry.quota': 'Too many requests. Try again in {wait}.',
  'error.registry.conflict':
    'Another change was made to your passport at the same time. Check Security, then try again.',
  'error.registry.not-found': 'The registry doesn’t recognise this number. Check it and try again.',
  'error.registry.suspended':
    'This country’s registry is suspended, so we can’t rely on it right now. Try again later.',
  'error.registry.unverifiable': 'We stopped because we couldn’t verify a registry’s response. Try again later.',

  // Her data and permissions
  more: 'Show more',
  days: { one: '1 day', other: '{count} days' },
  years: { one: '1 year', other: '{count} years' },
  'data.lead': 'Your folders and who can read them.',
  'data.lost':
    '{vault} was rolled back to an earlier state. Anything stored there between {from} and {to} may be lost. If you ' +
    'still have it, add it again.',
  'data.none':
    'Nothing here yet. Add a folder for one type of data, such as your purchases. It won’t be shared with any ' +
    'company until you approve.',
  'data.add': 'Add a folder',
  'data.download': 'Download everything',
  'data.archive': 'my-data',
  'data.more': 'More',
  'folder.granted': 'Private',
  'folder.public': 'Publicly listed',
  'folder.open': 'Open to everyone',
  'folder.shared': { one: 'Shared with 1 company', other: 'Shared with {count} companies' },
  'folder.unknown': 'Previous folder',
  'folder.readers': 'Who has access',
  'folder.empty': 'This folder is empty.',
  'folder.upload': 'Add files',
  'folder.uploaded': { one: 'File added to your vault', other: '{count} files added to your vault' },
  'folder.download': 'Download folder',
  'folder.omitted': {
    one: '1 item isn’t shown because its name isn’t supported. Ask your vault provider to rename it.',
    other: '{count} items aren’t shown because their names aren’t supported. Ask your vault provider to rename them.',
  },
  'folder.edit': 'Edit',
  'folder.edit.hint': 'Data type, tags and visibility',
  'folder.delete': 'Delete folder',
  'folder.delete.title': 'Delete “{folder}”?',
  'folder.delete.body':
    'All permissions that include this folder will end permanently, and its files will be deleted from {vault}. Most ' +
    'vaults let you restore files for four days.',
  'folder.delete.final':
    'All permissions that include this folder will end permanently, and its files will be deleted from {vault}. This ' +
    'vault doesn’t keep deleted files, so you won’t be able to restore them.',
  'folder.deleted': 'Folder deleted',
  'file.progress': 'File {at} of {of}…',
  'file.content': 'File contents',
  'file.cut': 'This is a preview. Download the file to see all of it.',
  'file.added': 'Added on {time}',
  'file.large': 'This image is too large to preview (the limit is {most}). Download it to view it.',
  'file.format': 'This image format can’t be previewed. Download the image to view it.',
  'folder.answer': 'Comparison: {topic}',
  'file.noView': 'Only text and images can be previewed. Download this file to open it.',
  'file.download': 'Download',
  'file.delete': 'Delete file',
  'file.delete.title': 'Permanently delete this file?',
  'file.delete.note': 'Most vaults keep deleted files for four days. You’ll find them in Recently deleted.',
  'file.deleted': 'File deleted',
  'file.replace': 'Replace',
  'file.replace.title': 'Replace this file?',
  'file.replace.body': 'This folder already has a file named “{name}”.',
  'form.edit': 'Edit “{folder}”',
  'form.kind': 'Data type',
  'form.kind.more': 'Additional type (optional)',
  'form.kind.hint': 'Companies can only request the types of data they’re accredited for.',
  'form.kind.common': 'Common',
  'form.kind.all': 'All types',
  'form.choose': 'Choose…',
  'form.name': 'Name (optional)',
  'form.name.hint': 'Use the letters a to z and numbers. You can’t change this later.',
  'form.tags': 'Tags (optional)',
  'form.tags.hint': 'Separate tags with commas.',
  'form.visibility': 'Who can find it',
  'form.granted': 'Other people can’t see it in your passport.',
  'form.public': 'Anyone with your data passport number can see its name, type, tags and vault, but not its files.',
  'form.vault': 'Vault',
  'form.invited': 'I have an invitation code',
  'form.invitation': 'Invitation code',
  'form.add': 'Add folder',
  'form.save': 'Save',
  'form.saving': 'Saving to your passport…',
  'form.saved': 'Saved',
  'form.stops.title': 'Save this change?',
  'form.stops': {
    one: 'After this change, 1 permission will no longer give access to this folder.',
    other: 'After this change, {count} permissions will no longer give access to this folder.',
  },
  'publish.title': 'Open to everyone',
  'publish.hint': 'Publish its files under a licence',
  'publish.lead': 'Anyone will be able to find “{folder}” in your passport and read all of its files.',
  'publish.copies': 'You won’t see who reads the files. If you stop sharing, people keep any copies they’ve made.',
  'publish.licence': 'What people can do with the files',
  'publish.address': 'Link to the files',
  'publish.yes': 'Publish folder',
  'publish.done': 'This folder is now open to everyone',
  'licence.by': 'Use them, with credit',
  'licence.by.name': 'Creative Commons BY 4.0',
  'licence.nc': 'Use them non-commercially, with credit',
  'licence.nc.name': 'Creative Commons BY-NC 4.0',
  'licence.zero': 'Anything',
  'licence.zero.name': 'Creative Commons Zero 1.0',
  'deleted.title': 'Recently deleted',
  'deleted.hint': 'Restore files and folders',
  'deleted.lead': 'Items you’ve deleted or replaced. Restoring a folder doesn’t restore its permissions.',
  'deleted.none': 'There’s nothing to restore.',
  'deleted.folder': 'Folder at {vault}',
  'deleted.until': 'kept until {time}',
  'deleted.back': 'Restore',
  'deleted.cameBack': 'Your last attempt worked, and “{name}” was restored. Only its other versions are listed now.',
  'deleted.done': '“{name}” restored',
  'deleted.unreached': 'Items deleted from {vault} aren’t shown.',
  'deleted.final': '{vault} doesn’t keep deleted files. Anything you delete or replace there can’t be restored.',
  'deleted.at': 'Restore a folder to an earlier time',
  'deleted.at.note':
    'If your device was stolen, choose a time before the theft. Each file goes back to the version it had then.',
  'deleted.at.folder': 'Folder',
  'deleted.at.time': 'Date and time',
  'deleted.at.look': 'Preview changes',
  'deleted.at.title': '“{folder}” on {time}',
  'deleted.at.chosen': 'These files will go back to their version from that time: {names}',
  'deleted.at.none': 'Your vault has no different versions from that time.',
  'deleted.at.newer': 'These files were added later and will be kept, so check them: {names}',
  'deleted.at.moved':
    'This folder may have moved to another vault since then. Files with no version from that time will go back to ' +
    'their oldest version, even if it’s more recent.',
  'deleted.at.done': { one: '1 file restored', other: '{count} files restored' },
  takeOut: 'Remove from my passport',
  'takeOut.title': 'Block all access without the vault?',
  'takeOut.silent': 'We can’t reach the vault',
  'takeOut.need': 'Need to block access right now?',
  'takeOut.how': 'See how',
  'takeOut.body': {
    one:
      'You can remove the folder from your passport instead. A vault that follows the rules will then block all ' +
      'companies from reading it, usually within a minute.',
    other:
      'You can remove the {count} folders from your passport instead. A vault that follows the rules will then block ' +
      'all companies from reading them, usually within a minute.',
  },
  'takeOut.back': 'Your files stay in the vault. Once it’s back online, you can restore them from Recently deleted.',
  'takeOut.done': 'Removed from your passport',

  // A request, and the terms of a permission
  'request.title': '{company} is requesting your data',
  'request.accredited': 'Accredited: {country}',
  'request.long': '{days}, or until you stop sharing',
  'request.answer': 'Your choices',
  'request.folders': 'Folders to share',
  'request.newFolder': 'You don’t have a folder for this data yet. If you approve, we’ll create an empty one.',
  'request.vault': 'Vault for the new folder',
  'request.days': 'Share for',
  'request.note':
    'If you approve, the company also gets your data passport number. You can stop sharing in Permissions.',
  'request.yes': 'Allow',
  'request.no': 'Decline',
  'request.sending': 'Updating your vault…',
  'request.refused': 'We can’t process this request',
  'request.refused.note': 'Nothing was shared, and the sender learned nothing about you.',
  'request.home': 'Go to my data',
  'request.answered': 'You’ve already approved this request',
  'request.answered.lead': '{company} already has your permission. You can stop sharing at any time.',
  'request.return': 'Return to {company}',
  'request.see': 'View permission',
  'login.title': 'Sign in to {company}',
  'login.alone': 'Signing in doesn’t share any of your files.',
  'login.covered': 'You’ve already approved this request. Signing in won’t share anything new.',
  'login.maybe': 'Anything new needs your approval.',
  'login.same': 'They’ll see your data passport number, the same for every company.',
  'login.yes': 'Sign in',
  'login.note': 'Approving also signs you in and shares your data passport number. It’s the same for every company.',
  'paste.title': 'Open a request',
  'paste.hint': 'Paste a link from a company',
  'paste.lead': 'If a company’s link opens a different wallet, copy the link and paste it here.',
  'paste.link': 'Request link',
  'paste.open': 'View request',
  'terms.enforced': 'Enforced by your vault',
  'terms.read': 'Can read',
  'terms.append': 'Can add to, but not read',
  'terms.subscribe': 'They’re notified whenever this data changes, so they can read it again.',
  'terms.append+read': 'Can read and add to',
  'terms.long': 'Duration',
  'terms.often': 'Frequency',
  'terms.often.any': 'As often as they like',
  'terms.often.limit': { one: 'Up to once in {days}', other: 'Up to {count} times in {days}' },
  'terms.promised': 'Promised by {company}',
  'terms.enforced.more': 'Also enforced by your vault',
  'terms.unlimited': 'What isn’t limited',
  'terms.promised.note':
    'The company has signed its promises, but your vault can’t enforce them once your data has been read.',
  'terms.purpose': 'Purpose',
  'terms.reward': 'You get',
  'terms.keep': 'Kept for',
  'terms.keep.days': 'Up to {days}',
  'terms.onward': 'Shared with',
  'terms.onward.none': 'No one else',
  'terms.onward.processors': 'Only their service providers',
  'terms.unsaid': 'Not stated',
  'terms.link': 'Read their terms at {site}',
  'terms.licence': 'Read the licence at {site}',
  'kind.special': 'Sensitive',
  'reward.discount': '{percent}% discount',
  'reward.once': '{amount} one-off payment',
  'reward.access': '{amount} per access',
  'reward.days': { one: '{amount} a day', other: '{amount} every {count} days' },
  'reward.years': { one: '{amount} a year', other: '{amount} every {count} years' },

  // Records in a request and in a permission
  'terms.shapes.since': '{records} since {month}',
  'terms.shapes.all': '{records} from all years',
  'terms.later': 'Includes data added later.',
  'terms.shapes.only': 'No other files.',
  'terms.shapes.in': 'These can be in folders of the following types:',
  'terms.shape.unknown': '“{shape}” records',
  'request.since': 'Share data from',
  'request.since.hint': 'You can choose a later month than the one requested.',
  'request.since.all': 'All years',
  'request.goes': 'What you’ll share',
  'request.goes.since': '{counted} since {month}',
  'request.goes.all': '{counted} from all years',
  'request.goes.none': 'You don’t have any of this data yet.',
  'request.goes.noneSince': 'You don’t have any of this data from {month} onwards yet.',
  'request.goes.nothing': 'Nothing for now, based on your choices.',
  'request.goes.bad': {
    one: 'This also includes 1 line that isn’t a valid record.',
    other: 'This also includes {count} lines that aren’t valid records.',
  },
  'request.goes.other': {
    one: '1 file that can’t be shown as records. You can view it in its folder.',
    other: '{count} files that can’t be shown as records. You can view them in their folder.',
  },
  'request.look': 'View records',
  'request.fillIn': 'Add details',
  'request.whole': 'They can read everything in any folder you share.',
  'request.allYears':
    'Approving shares your records from all years, going back to {month}. This request doesn’t let you choose a ' +
    'start month.',
  'grant.part': 'Includes',
  'grant.part.all': 'Everything, however old',
  'error.request.otherKinds':
    'Your records can’t be shared because their folder also has data types that this request doesn’t cover. You can ' +
    'change the folder’s data types in My data.',

  // Errors of folders, requests and vaults
  'error.folder.missing': 'We couldn’t find that folder in your passport. Check My data.',
  'error.folder.taken': 'That name is already in use. Choose another, or delete the existing folder.',
  'error.folder.changed':
    'Your folders were changed in another tab or on another device. Reload the page and try again.',
  'error.folder.notReady':
    'Your passport was updated, but the vault hasn’t picked up the change yet. It’s safe to try again in a minute.',
  'error.folder.unknown':
    'The vault has the files, but not your signed folder details. To get the files back, add a folder with the same ' +
    'name at that vault.',
  'error.form.kind': 'Choose between 1 and 16 data types for this folder.',
  'error.form.name': 'The name must start with a letter from a to z.',
  'error.form.tags': 'Use up to 16 tags, made of the letters a to z or numbers.',
  'error.form.special': 'Sensitive data, such as health or religious data, can’t be public. Keep this folder private.',
  'error.form.vault': 'Choose a vault to continue.',
  'error.form.noVault': 'No other accredited vaults are available right now. Try again later.',
  'error.upload': '“{name}” and the files after it weren’t uploaded. {why}',
  'error.upload.local':
    'These files changed or couldn’t be read on this device, so they weren’t uploaded: {names}. Select them again.',
  'error.upload.both': '{local} {stopped}',
  'error.move.elsewhere':
    'A folder was moved or changed on another device. To continue, open Move to another vault again.',
  'error.move.unsupported': 'One of these vaults doesn’t support moves. Ask its provider to update it.',
  'error.move.restless': 'Your files keep changing in the old vault. Stop whatever is changing them, then try again.',
  'error.move.notKept':
    '{vault} didn’t store “{name}” correctly. It may not distinguish between upper and lower case in file names. ' +
    'Rename the file or choose another vault.',
  'error.copy.gaps': 'Your copy was saved, but it’s incomplete. {gaps}',
  'error.copy.none': 'Choose a file.',
  'error.copy.unreadable': 'This file isn’t a complete copy of your data. Choose the original ZIP file you saved.',
  'error.copy.encrypted': 'This ZIP file is password-protected. Unzip it, then zip it again without a password.',
  'error.copy.damaged': '“{name}” is damaged or missing from this copy. Nothing was changed. Choose another copy.',
  'error.copy.dangerous':
    'This file contains an unexpected item: “{name}”. Nothing was changed. Don’t unzip it, and choose another copy.',
  'error.copy.foreign': 'This copy belongs to another passport. Choose one of your own.',
  'error.copy.newer': 'This copy was made by a newer wallet. Use that wallet to move.',
  'error.copy.empty': 'This copy doesn’t contain any of your folders. Choose another copy.',
  'error.copy.unticked': 'Select at least one folder.',
  'error.deleted.time': 'Choose a date and time in the past.',
  'error.deleted.present':
    '{vault} might not keep the current version of “{name}”. Download and delete that file first.',
  'error.deleted.some': 'These files weren’t restored: {names}. {why}',
  'error.vault.undeleted': '{vault} hasn’t confirmed that your data was deleted. Try again later.',
  'error.request.noFolder': 'Select at least one folder to share.',
  'error.request.twoVaults': 'A permission can only cover one vault. Select folders from the same vault.',
  'error.request.no-request': 'This link doesn’t contain a request. Copy the company’s full link again.',
  'error.request.cut-off': 'This link is incomplete. Copy the full link again.',
  'error.request.too-large': 'This link is too long to be a valid request. Ask the company for a new one.',
  'error.request.invalid': 'This request is damaged or invalid. Ask the company for a new link.',
  'error.request.bad-signature':
    'This request is fake. It wasn’t signed by the company it names. Don’t trust whoever sent you the link.',
  'error.request.key-gone':
    'This request may be fake. It was signed with a key the company doesn’t use. Go to the company’s own website and ' +
    'start again.',
  'error.request.expired': 'This request has expired. Go back to the company and start again.',
  'error.request.not-yet-valid':
    'This request is dated in the future, so the company’s clock may be wrong. Try again later or contact the company.',
  'error.request.grantee-inactive':
    'The sender isn’t accredited to request data. Don’t share your data with them in any other way.',
  'error.request.use-not-accredited':
    'The company is requesting more than it’s accredited for. Let them know, and ask for a new link.',
  'error.request.foreign-redirect':
    'This request would send you to a website that doesn’t belong to the company. Go to the company’s own website ' +
    'and start again.',
  'error.grant.missing': 'We couldn’t find this permission in any of your vaults. Check Permissions.',
  'error.grant.changed': 'This permission has already been ended or renewed elsewhere. Check Permissions.',
  'error.grant.silent': 'We can’t reach the vault, so sharing hasn’t stopped yet. Try again in a moment.',
  'error.grant.unreceipted':
    'The vault says sharing has stopped, but hasn’t sent a receipt yet. Try again later to get one.',
  'error.grant.unsigned':
    'The vault says sharing has stopped, but its receipt doesn’t have a valid signature. To be sure, delete the ' +
    'folder.',
  'error.gate.unreachable': 'We can’t reach the vault. Check your connection and try again in a moment.',
  'error.gate.not-discovered':
    'We can’t reach the vault. Check your connection and try again in a moment. If this keeps happening, ask the ' +
    'provider whether it runs a “gate”, which wallets need in order to connect.',
  'error.gate.unavailable': 'The vault is unavailable right now. Try again in a moment.',
  'error.gate.wrong-gate':
    'We stopped because the vault sent an invalid response. Try again later or contact your vault provider.',
  'error.gate.refused':
    'The vault rejected this request. Reload the page and try again. If this keeps happening, contact your vault ' +
    'provider.',
  'error.gate.unauthorised':
    'The vault doesn’t recognise this device. Try again in a minute. If that doesn’t work, check Security.',
  'error.gate.key-gone': 'The vault can’t find this device in your passport. Check Security.',
  'error.gate.not-found': 'We couldn’t find this in the vault. Reload the list or check Recently deleted.',
  'error.gate.not-yours': 'This folder isn’t available in the vault. Try again in a minute or check Recently deleted.',
  'error.gate.file-name': 'That isn’t a valid file name. Go back to the folder.',
  'error.file.damaged':
    '“{name}” is damaged in your vault. Add it again, or ask your vault provider to restore it from a backup.',
  'error.gate.local-file': 'A file on this device has changed or can’t be read. Select it again.',
  'error.gate.damaged': 'The file was damaged during upload, so it wasn’t saved. Try again.',
  'error.gate.conflict': 'That name is already in use in the vault. Choose another name.',
  'error.gate.unsafe-storage': 'This vault can’t safely move or delete the folder. Contact your vault provider.',
  'error.gate.files-remain':
    'The folder was removed, but its files may remain. Ask your vault provider to delete them.',
  'error.gate.invitation': 'This vault requires a valid invitation code. Enter your code or choose another vault.',
  'error.gate.blocked':
    'Your vault provider has restricted your account, so you can’t add anything new. Contact them to find out why. ' +
    'You can still download your data and move to another vault.',
  'error.gate.quota':
    'You’ve reached one of your vault’s limits. Delete files or end permissions you no longer need, or ask your ' +
    'provider for a higher limit.',
  'error.gate.quota.versions':
    'Your vault is full of deleted and overwritten files, which it keeps for four days. Space will free up from ' +
    '{time}. If you need it sooner, ask your provider to remove them.',
  'error.gate.too-large': 'That’s too large for your vault. Choose something smaller.',
  'error.gate.full': 'The vault is out of storage space. Try again later or contact your vault provider.',
  'error.gate.rate': 'Too many requests to the vault. Try again in {wait}.',
  'error.gate.provider-inactive':
    'This vault isn’t currently accredited and can’t accept anything new. Choose another vault, or move to one in My ' +
    'data.',
  'error.gate.grantee-inactive': 'The company isn’t currently accredited, so you can’t share data with it.',
  'error.gate.use-not-accredited':
    'The company is no longer accredited for this purpose. It needs to send you a new request.',
  'error.gate.epoch-changed': 'The company has been sold or has merged. It needs to send you a new request.',
  'error.gate.class-changed':
    'This permission doesn’t cover one of the folder’s data types. Edit the folder, or ask the company for a new ' +
    'request.',
  'error.gate.country-unreachable':
    'We can’t check this right now because a country’s registry can’t be reached. Try again later.',
  'error.gate.country-suspended':
    'We can’t check this right now because a country’s registry is suspended. Try again later.',
  'error.gate.moving':
    'This folder can’t be changed while it’s moving to another vault or your passport is being closed. Finish or ' +
    'cancel that in My data first.',
  'error.gate.passport-moving': 'Your passport is moving between countries. Try again after the move.',
}
