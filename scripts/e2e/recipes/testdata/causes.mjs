// Makes one call that must fail, and prints the code of its cause.
//
//   node causes.mjs submit URL PATH TYPE TEXT
//   node causes.mjs resolve URL ID KEY_FILE
import { readFileSync } from 'node:fs'
import { Company } from '../../../../registry/client/js/company/index.js'
import { Registry } from '../../../../registry/client/js/index.js'

const calls = {
  submit: (url, path, type, text) => new Registry(url).submit({ path, type, text }),
  resolve: (resolver, id, keyFile) =>
    new Company({ id, signingKey: readFileSync(keyFile, 'utf8'), resolver, maxRetries: 0 }).resolve(id),
}

const [name, ...args] = process.argv.slice(2)
await calls[name](...args).catch((error) => console.log(error.causeCode ?? error))
