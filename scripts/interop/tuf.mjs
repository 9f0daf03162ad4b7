// tuf-js, unmodified, follows a zone that dcann makes: node tuf.mjs DCANN. It works in the current directory.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import http from "node:http";
import { mock } from "node:test";
import { Updater } from "tuf-js";

const zone = (line) => execFileSync(process.argv[2], ["zone", ...line.split(" ")], { stdio: "pipe" });
for (const key of ["anna", "ben", "cleo", "dora", "online", "next"]) zone(`key --out ${key}.pem`);
zone("init --test --member anna=anna.pem --member ben=ben.pem --member cleo=cleo.pem --threshold 2 --online-key online.pem --out 1.json");
for (const member of ["anna", "ben"]) zone(`sign --key ${member}.pem 1.json`);
zone("publish --dir zone --key online.pem 1.json");

let replaced = {};
const read = (name) => fs.readFileSync(`zone/${name}`);
const server = http.createServer((request, response) => {
  const name = request.url.slice(1);
  response.setHeader("Connection", "close"); // dcann runs in between, and blocks this process
  if (fs.existsSync(`zone/${name}`)) response.end(replaced[name] ?? read(name));
  else response.writeHead(404).end();
});
await new Promise((listening) => server.listen(0, "127.0.0.1", listening));
const url = `http://127.0.0.1:${server.address().port}`;

fs.mkdirSync("follower");
fs.writeFileSync("follower/root.json", read("1.root.json"));
async function countries(instead = {}) {
  replaced = instead;
  const updater = new Updater({ metadataDir: "follower", targetDir: "follower", metadataBaseUrl: url, targetBaseUrl: url });
  await updater.refresh();
  return JSON.parse(fs.readFileSync(await updater.downloadTarget(await updater.getTargetInfo("countries.json"))));
}

assert.equal((await countries()).test, true);

const earlier = read("timestamp.json");
zone("keep --once --dir zone --data keeper --key online.pem");
await countries();
await assert.rejects(countries({ "timestamp.json": earlier }), /less than current version/);

zone("propose --dir zone --remove-member ben --member dora=dora.pem --online-key next.pem --need-witnesses 3 --out 2.json");
for (const member of ["anna", "cleo"]) zone(`sign --dir zone --zone-root zone/1.root.json --key ${member}.pem 2.json`);
zone("publish --dir zone --key next.pem 2.json");
const root = JSON.parse(read("2.root.json"));
root.signatures.pop();
await assert.rejects(countries({ "2.root.json": JSON.stringify(root) }), /root was signed by 1\/2 keys/);
assert.equal((await countries()).quorum.witnesses, 3);

mock.timers.enable({ apis: ["Date"], now: Date.now() + 25 * 3600 * 1000 });
await assert.rejects(countries(), /timestamp.json is expired/);

server.close();
console.log("tuf-js verifies the zone and its rotation, and refuses a rollback, too few signatures and an expired role");
