// An operator's steps: back up a country's registry, and restore it.
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { dcann, testbed, until } from '../lib/index.mjs'

let restoreCount = 0

/**
 * Makes a backup in place of the last one. Before the first, it restarts the node with its operator's socket.
 * @param {'xz' | 'xy'} country
 */
export async function backUp(country) {
  const node = testbed[country]
  const adminOff = node.command.indexOf('--admin')
  if (adminOff >= 0) {
    await node.stop()
    node.command.splice(adminOff, 2)
    await node.start()
  }

  rmSync(join(testbed.dir, `${country}.backup`), { force: true })
  const command = `backup --config ${country}/n1/node.yaml --to ${country}.backup`
  await until('the backup', () => dcann(command).then(() => true))
}

/**
 * Restores the backup, and has the board list the new log.
 * @param {'xz' | 'xy'} country
 */
export async function restore(country) {
  await testbed[country].stop()
  rmSync(join(testbed.dir, country, 'n1', 'data'), { recursive: true })
  await dcann(`restore --config ${country}/n1/node.yaml ${country}.backup`)
  await testbed[country].start()

  const file = join(testbed.dir, `${country}.json`)
  const [, key] = await until('the new log', async () => /^log (\S+)/m.exec(await dcann('trust', { country })))
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), logs: [{ key }] }))

  restoreCount++
  const decision = `restore-${restoreCount}`
  const proposal = `${decision}.json`
  await dcann(
    `zone propose --dir zone --country ${country}.json --decision ${decision} --reason restore --out ${proposal}`,
  )
  for (const member of ['a', 'b']) {
    await dcann(`zone sign --dir zone --zone-root zone/1.root.json --key ${member}.pem ${proposal}`)
  }
  await dcann(`zone publish --dir zone --key online.pem ${proposal}`)

  // A node reads the zone at its start.
  for (const node of [testbed.xz, testbed.xy]) {
    await node.stop()
    await node.start()
  }
}
