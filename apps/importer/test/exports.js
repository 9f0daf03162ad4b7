// Made-up exports in the layouts of banks and services, for tests in Node.js and in browsers. Each has something
// private.
import { concat, utf8 } from '../../../registry/client/js/bytes.js'
import { crc32 } from '../../../registry/client/js/zip.js'

/** Private texts that occur in the exports, and must not appear in any record. */
export const secrets = ['Rosenweg', '198.51.100', 'Lullaby', 'Cartoon', '4111', '3704', '0532', '87654321']

/** Returns a seeded random generator (MINSTD). Called with n, it gives an integer from 0 to n - 1. */
export function seeded(seed) {
  let state = seed
  return (n) => {
    state = (state * 48271) % 2147483647
    return state % n
  }
}

/** Writes rows as CSV, with every cell quoted. */
export function csv(rows, delimiter = ',', lineEnd = '\r\n') {
  const quote = (cell) => `"${String(cell).replaceAll('"', '""')}"`
  return rows.map((row) => row.map(quote).join(delimiter) + lineEnd).join('')
}

/** A German bank's table, with two equal payments and a pending one. */
export const bankRows = [
  [
    'Auftragskonto',
    'Buchungstag',
    'Valutadatum',
    'Empfänger',
    'Verwendungszweck',
    'Adresse',
    'Betrag',
    'Währung',
    'Status',
  ],
  ...[
    [
      '28.02.2026',
      '02.03.2026',
      'Müller & Söhne',
      'Miete; IBAN DE89 3704 0044 0532 0130 00',
      'Rosenweg 4',
      '-1.250,00',
      'EUR',
      'gebucht',
    ],
    ['14.03.2026', '14.03.2026', 'Café "Größe"', 'Karte 4111 1111 1111 1111, 3 €', '', '-3,20', 'EUR', 'gebucht'],
    ['14.03.2026', '14.03.2026', 'Café "Größe"', 'Karte 4111 1111 1111 1111, 3 €', '', '-3,20', 'EUR', 'gebucht'],
    ['30.03.2026', '30.03.2026', 'Werft AG', 'Gehalt März', '', '2.400,50', 'EUR', 'gebucht'],
    ['31.03.2026', '', 'Kiosk', '', '', '-2,00', 'EUR', 'vorgemerkt'],
  ].map((row) => ['87654321', ...row]),
]

/** A statement in OFX 1, with an unescaped name, mixed decimal marks and a foreign currency. */
export const ofx1 = `OFXHEADER:100
DATA:OFXSGML
VERSION:102

<OFX><BANKMSGSRSV1><STMTTRNRS><STMTRS><CURDEF>USD<BANKACCTFROM><ACCTID>87654321</BANKACCTFROM><BANKTRANLIST>
<STMTTRN><TRNTYPE>POS<DTPOSTED>20260314233000.000[-5:EST]<TRNAMT>-12.5<FITID>1
<NAME>Salt &amp; Vine<MEMO>to acct 87654321</STMTTRN>
<STMTTRN><TRNTYPE>CREDIT<DTPOSTED>20260401<TRNAMT>1,025.53<FITID>2<NAME>B&B < Inn<BANKACCTTO><ACCTID>3704</BANKACCTTO></STMTTRN>
<STMTTRN><TRNTYPE>DEBIT<DTPOSTED>20260402<TRNAMT>-8,00<FITID>3<PAYEE><NAME>Tram<ADDR1>Rosenweg 4</PAYEE>
<CURRENCY><CURRATE>1.1<CURSYM>CHF</CURRENCY></STMTTRN>
</BANKTRANLIST></STMTRS></STMTTRNRS></BANKMSGSRSV1></OFX>
`

/** A statement in version 2 or 8. */
export function camt(version) {
  const party = (name) => `<Nm>${name}</Nm><PstlAdr><StrtNm>Rosenweg</StrtNm></PstlAdr>`
  const wrap = (tag, text) => (version === 8 ? `<${tag}>${text}</${tag}>` : text)
  const payment = (to, from, text) => `<TxDtls><Amt Ccy="SEK">1</Amt><RltdPties><Dbtr>${wrap('Pty', party(from))}</Dbtr>
    <Cdtr>${wrap('Pty', party(to))}</Cdtr></RltdPties><RmtInf><Ustrd>${text}</Ustrd></RmtInf></TxDtls>`
  const entry = (amount, direction, status, ...payments) =>
    `<Ntry><Amt Ccy="EUR">${amount}</Amt><CdtDbtInd>${direction}</CdtDbtInd>
    <Sts>${wrap('Cd', status)}</Sts><BookgDt><DtTm>2026-03-31T23:30:00-02:00</DtTm></BookgDt>
    <NtryDtls>${payments.join('')}</NtryDtls></Ntry>`
  const statement = (...entries) => `<Stmt><Acct><Id><IBAN>DE89370400440532013000</IBAN></Id></Acct>
    <Bal><Amt Ccy="EUR">99</Amt><CdtDbtInd>CRDT</CdtDbtInd></Bal>${entries.join('\n')}</Stmt>`

  const bread = payment('B&#228;ckerei', 'Ana', '<![CDATA[<Brot>]]> de89370400440532013000')
  const debit = entry('1.250', 'DBIT', 'BOOK', bread)
  const pending = entry('5', 'DBIT', 'PDNG')
  const batch = entry('30', 'CRDT', 'BOOK', payment('Ana', 'Ben', 'Kino'), payment('Ana', 'Cem', 'Essen'))

  return `<?xml version="1.0" encoding="UTF-8"?>\n<!-- <Ntry> -->
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.0${version}"><BkToCstmrStmt>
${statement(debit, pending)}
${statement(batch)}
</BkToCstmrStmt></Document>\n`
}

/** Order, time, ASIN, name, quantity, total, status. */
export const orders = [
  ['302-1-1', '2026-01-31T23:10:00Z', 'B000000001', 'Coffee, 1 kg', 2, '25.8', 'Closed'],
  ['302-1-1', '2026-01-31T23:10:00Z', '0140449132', 'A "long" novel', 1, '9', 'Closed'],
  ['302-1-2', '2026-02-15T01:00:00.123+05:30', 'B000000003', 'Télévision', 1, '1,199.00', 'Closed'],
  ['302-1-3', '2026-02-15T08:00:00Z', 'B000000004', 'Kettle', 0, 'Not Available', 'Cancelled'],
]

/** Writes Amazon's order history. The newer layout renames two columns, and sorts all of them. */
export function amazon(items = orders, { newer = false } = {}) {
  const rows = items.map(([order, time, asin, name, quantity, total, status = 'Closed']) => ({
    Website: 'Amazon.de',
    'Order ID': order,
    'Order Date': time,
    Currency: 'EUR',
    'Unit Price': '1',
    'Total Discounts': "'-18'",
    [newer ? 'Total Amount' : 'Total Owed']: total,
    ASIN: asin,
    [newer ? 'Original Quantity' : 'Quantity']: quantity,
    'Payment Instrument Type': 'Visa - 4111',
    'Order Status': status,
    'Shipping Address': 'Ana\nRosenweg 4',
    'Product Name': name,
  }))
  const header = newer ? Object.keys(rows[0]).sort() : Object.keys(rows[0])
  return '\ufeff' + csv([header, ...rows.map((row) => header.map((name) => row[name]))])
}

/** Time, artist, track, milliseconds, and what else the extended layout says. */
export const plays = [
  ['2026-02-28T23:59:41Z', 'Björk Trio', 'Rain }, {"', 215_400],
  ['2026-03-14T20:15:02Z', 'Nola', 'Skipped \\', 0],
  ['2026-03-14T20:15:09Z', 'Nola', 'Skipped \\', 0],
  ['2026-03-14T21:00:00Z', 'Nola', 'Lullaby', 90_000, { incognito_mode: true }],
  ['2026-03-15T07:00:00Z', null, null, 600_000, { episode_name: 'News' }],
]

/** Writes Spotify's extended streaming history. */
export const spotify = (all = plays) =>
  JSON.stringify(
    all.map(([ts, artist, track, ms, more]) => ({
      ts,
      platform: 'Android OS 14 API 34 (Example, Phone 8)',
      ms_played: ms,
      conn_country: 'DE',
      ip_addr: '198.51.100.7',
      master_metadata_track_name: track,
      master_metadata_album_artist_name: artist,
      master_metadata_album_album_name: track ? 'Live' : track,
      spotify_track_uri: 'spotify:track:0000000000000000000000',
      episode_name: null,
      episode_show_name: null,
      spotify_episode_uri: null,
      audiobook_title: null,
      audiobook_uri: null,
      audiobook_chapter_uri: null,
      audiobook_chapter_title: null,
      reason_start: 'trackdone',
      reason_end: 'trackdone',
      shuffle: false,
      skipped: false,
      offline: false,
      offline_timestamp: null,
      incognito_mode: false,
      ...more,
    })),
    null,
    2,
  )

/** Writes Spotify's short history, whose times have no seconds. */
export const spotifyShort = (all = plays.slice(0, 3)) =>
  JSON.stringify(
    all.map(([ts, artistName, trackName, msPlayed]) => ({
      endTime: ts.slice(0, 16).replace('T', ' '),
      artistName,
      trackName,
      msPlayed,
    })),
    null,
    2,
  )

/** Profile, start, duration, title, supplemental type; the newest first. */
export const viewings = [
  ['Ana', '2026-03-14 21:00:00', '00:20:00', 'Tides: Season 1: Ebb', ''],
  ['Ana', '2026-03-14 19:00:00', '00:25:10', 'Tides: Season 1: Ebb', ''],
  ['Ana', '2026-03-14 18:59:00', '00:00:30', 'Tides', 'TRAILER'],
  ['Kids', '2026-03-13 16:00:00', '00:11:00', 'Cartoon', ''],
  ['Ana', '2026-02-02 23:30:00', '01:40:00', 'North, by night', ''],
]

export const netflix = (all = viewings) =>
  csv([
    ['Profile Name', 'Start Time', 'Duration', 'Title', 'Supplemental Video Type', 'Country'],
    ...all.map((row) => [...row, 'DE (Germany)']),
  ])

export const netflixShort = 'Title,Date\n"Tides: Season 1: Ebb","3/14/26"\n"North, by night","2/2/26"\n'

/** These return numbers as little-endian bytes. */
const u16 = (...numbers) => numbers.flatMap((n) => [n & 255, (n >> 8) & 255])
const u32 = (...numbers) => numbers.flatMap((n) => u16(n, n >>> 16))

const signatures = { localHeader: u32(0x04034b50), directoryEntry: u32(0x02014b50), end: u32(0x06054b50) }
const zipVersion = 20
const utf8NamesFlag = 0x800
const deflateMethod = 8
const timestamp = u16(0, 33) // 1980-01-01 00:00

/**
 * Builds a ZIP of texts or bytes by name. `overrides` replaces fields of each entry, to make a faulty ZIP.
 * @returns {Promise<Uint8Array>}
 */
export async function zip(files, overrides = {}) {
  const bodies = []
  const entries = []
  let offset = 0
  for (const [path, content] of Object.entries(files)) {
    const name = utf8(path)
    const bytes = typeof content === 'string' ? utf8(content) : content
    const deflated = new Blob([bytes]).stream().pipeThrough(new CompressionStream('deflate-raw'))
    const packed = new Uint8Array(await new Response(deflated).arrayBuffer())

    // The zeros are unused fields: extra data, comments, disk numbers and attributes.
    const { flags = utf8NamesFlag, method = deflateMethod, crc = crc32(bytes), size = bytes.length } = overrides
    const header = concat(u16(zipVersion, flags, method), timestamp, u32(crc, packed.length, size), u16(name.length, 0))
    entries.push(concat(signatures.directoryEntry, u16(zipVersion), header, u16(0, 0, 0), u32(0, offset), name))

    const body = concat(signatures.localHeader, header, name, packed)
    bodies.push(body)
    offset += body.length
  }

  const directory = concat(...entries)
  const end = concat(signatures.end, u16(0, 0, entries.length, entries.length), u32(directory.length, offset), u16(0))
  return concat(...bodies, directory, end)
}

/** One export in each layout. */
export const samples = {
  bank: csv(bankRows, ';'),
  ofx1,
  camt2: camt(2),
  camt8: camt(8),
  amazon: amazon(),
  amazonNewer: amazon(orders, { newer: true }),
  spotify: spotify(),
  spotifyShort: spotifyShort(),
  netflix: netflix(),
  netflixShort,
}
