// Measures how long Chromium takes to match the offers of a full list. Run: node bench-offers.mjs [OFFERS].
// Each round has a page of its own, so no code is warm. The exit code is 1 if the median is above 200 ms for 10,000 offers.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { gzipSync } from 'node:zlib';
import { generateKey } from '../../../registry/client/js/index.js';
import { signText } from '../../../registry/client/js/jws.js';
import { phone, test } from './lib/index.mjs';

const count = Number(process.argv[2] ?? 10_000);
const rounds = 5;

let seed = 1;
const below = (n) => (seed = (seed * 48271) % 2147483647) % n;
const word = () => `thing${below(2000)}`;

/** What a host serves: companies of 20 signed offers. Every fifth title has letters beyond ASCII. */
async function makeList() {
  const key = await generateKey();
  const companies = [];
  for (let at = 0; at < count; at += 20) {
    const id = `did:dcann:xz:bciq${Array.from({ length: 52 }, () => 'abcdefghijklmnop'[below(16)]).join('')}`;
    const offers = await Promise.all(Array.from({ length: Math.min(20, count - at) }, async (_, i) => {
      const iat = Math.floor(Date.now() / 1000);
      const consideration = i % 4 === 0 ? { kind: 'discount', percent: 1 + below(50) }
        : { kind: 'money', amount: `${below(20)}.50`, currency: i % 7 ? 'EUR' : 'CHF', per: ['once', 'access', 'P30D'][i % 3] };
      return (await signText(key, 'dcann-offer+jwt', {
        v: 1, iss: id, id: `offer-${i}`, iat, exp: iat + 86400, tags: [word(), word(), word(), word()],
        title: `${i % 5 ? 'Save on a' : 'Günstig für'} ${word()} and get a ${word()} this spring`,
        redirect_uri: `https://shop${at}.example/accepted`,
        authorization_details: [{
          type: 'urn:dcann:strand', actions: ['read'], class: ['https://w3id.org/dpv/pd#PurchasesAndSpendingHabit'],
          purpose: 'https://w3id.org/dpv#ServicePersonalisation', frequency: '4/P30D', retention: 'P90D', onward: 'none',
          consideration, life: 'P90D',
        }],
      }, `${id}#sign-1`)).jws;
    }));
    companies.push({ id, record: { name: `Shop ${at}` }, organisation: { status: 'active', epoch: 1 }, offers });
  }
  return JSON.stringify({ v: 1, companies });
}

async function load() {
  window.matching = await import('/registry/client/js/matching.js');
  window.text = await (await fetch('/v1/offers')).text();
}

function measure(hers) {
  const { readOffers, rankOffers } = window.matching;
  const times = [performance.now()];
  const list = JSON.parse(window.text);
  times.push(performance.now());
  const offers = readOffers(list);
  times.push(performance.now());
  const ranked = rankOffers(offers, hers);
  times.push(performance.now());
  const matched = ranked.filter(({ wishes, tags }) => wishes.length + tags.length > 0).length;
  const ms = [times[1] - times[0], times[2] - times[1], times[3] - times[2], times[3] - times[0]];
  return { offers: ranked.length, matched, ms };
}

test(`${count} offers, 100 wishes, 100 tags`, async (t) => {
  const list = await makeList();
  const server = createServer(({ url }, answer) => {
    if (!/^\/registry\/client\/js\/\w+\.js$/.test(url)) return answer.end(url === '/v1/offers' ? list : '');
    return answer.setHeader('content-type', 'text/javascript').end(readFileSync(new URL(`../../..${url}`, import.meta.url)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const hers = { tags: Array.from({ length: 100 }, word),
    wishes: Array.from({ length: 100 }, () => ({ text: `a red ${word()}` })) };
  const results = [];
  for (let i = 0; i < rounds; i++) {
    const { page, cdp } = await phone();
    await page.goto(`http://localhost:${server.address().port}/`);
    await page.evaluate(load);
    await cdp.send('Performance.enable', { timeDomain: 'threadTicks' });
    const used = async () => (await cdp.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'ThreadTime').value;
    const before = await used();
    results.push(await page.evaluate(measure, hers));
    results[i].ms.push(1000 * (await used() - before));
    await page.close();
  }
  const [{ offers, matched }] = results;
  assert.ok(offers === count && matched > 0 && matched < count, `${offers} offers were read, and ${matched} match`);
  const megabytes = (bytes) => (bytes / 1e6).toFixed(1);
  console.log(`the list has ${megabytes(list.length)} MB, ${megabytes(gzipSync(list).length)} compressed; ${matched} match`);
  console.log(`ms: least, median and most of ${rounds} pages`);
  const steps = ['JSON.parse of the list (the reference)', 'decoding the offers', 'matching and ranking', 'all',
    'all, as processor time of the page'];
  const medians = steps.map((name, i) => {
    const ms = results.map((result) => Math.round(result.ms[i])).sort((a, b) => a - b);
    console.log(name.padEnd(40), ms[0], ms[rounds >> 1], ms.at(-1));
    return ms[rounds >> 1];
  });
  assert.ok(count !== 10_000 || medians[3] <= 200, 'expected at most 200 ms');
}, { world: false });
