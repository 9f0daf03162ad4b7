// The words in which layouts.js writes a bank's table.

/** The importers know only some of these words. Of the last language they know only the date and the amount. */
export const languages = [
{
headings: { date: 'Date', text: 'Description', amount: 'Amount', debit: 'Debit', credit: 'Credit', direction: 'Debit/Credit', fee: 'Fee', balance: 'Balance', currency: 'Currency', status: 'Status', billed: 'Billed' },
directions: { debit: 'DR', credit: 'CR' },
statuses: { booked: 'Posted', pending: 'Pending', declined: 'Declined' },
labels: { opening: 'Opening balance', closing: 'Closing balance', turnover: 'Turnover' },
},
{
headings: { date: 'Buchungstag', text: 'Verwendungszweck', amount: 'Betrag', debit: 'Soll', credit: 'Haben', direction: 'S/H', fee: 'Gebühr', balance: 'Saldo', currency: 'Währung', status: 'Status', billed: 'Verrechnet' },
directions: { debit: 'S', credit: 'H' },
statuses: { booked: 'Gebucht', pending: 'Vorgemerkt', declined: 'Platzte' },
labels: { opening: 'Anfangssaldo', closing: 'Endsaldo', turnover: 'Umsätze' },
},
{
headings: { date: 'Date', text: 'Libellé', amount: 'Montant', debit: 'Débit', credit: 'Crédit', direction: 'Sens', fee: 'Frais', balance: 'Solde', currency: 'Devise', status: 'Statut', billed: 'Contre-valeur' },
directions: { debit: 'D', credit: 'C' },
statuses: { booked: 'Exécuté', pending: 'En attente', declined: 'Refusé' },
labels: { opening: 'Ancien solde', closing: 'Nouveau solde', turnover: 'Mouvements' },
},
{
headings: { date: 'Datum', text: 'Omschrijving', amount: 'Bedrag', debit: 'Debet', credit: 'Credit', direction: 'Af Bij', fee: 'Kosten', balance: 'Saldo', currency: 'Munt', status: 'Status', billed: 'Tegenwaarde' },
directions: { debit: 'Af', credit: 'Bij' },
statuses: { booked: 'Geboekt', pending: 'Wachtend', declined: 'Geweigerd' },
labels: { opening: 'Beginsaldo', closing: 'Eindsaldo', turnover: 'Omzet' },
},
{
headings: { date: 'Fecha', text: 'Concepto', amount: 'Importe', debit: 'Cargo', credit: 'Abono', direction: 'D/C', fee: 'Comisión', balance: 'Saldo', currency: 'Divisa', status: 'Estado', billed: 'Contravalor' },
directions: { debit: 'Cargo', credit: 'Abono' },
statuses: { booked: 'Completado', pending: 'Pendiente', declined: 'Devuelto' },
labels: { opening: 'Saldo anterior', closing: 'S A L D O', turnover: 'Movimientos' },
},
{
headings: { date: 'Päivä', text: 'Viesti', amount: 'Määrä', debit: '', credit: '', direction: 'D/C', fee: 'Kulut', balance: 'Jäljellä', currency: 'Currency', status: 'Status', billed: 'Veloitus' },
directions: { debit: 'Otto', credit: 'Pano' },
statuses: { booked: 'Kirjattu', pending: 'Odottaa', declined: 'Hylätty' },
labels: { opening: 'Alussa', closing: 'Lopussa', turnover: 'Vaihto' },
},
]
