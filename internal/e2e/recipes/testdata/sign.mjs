// Signs tokens that the client would refuse to make.
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url')

export async function signToken(key, header, payload) {
  const input = `${encode({ alg: key.alg, ...header })}.${encode(payload)}`
  return `${input}.${Buffer.from(await key.sign(Buffer.from(input))).toString('base64url')}`
}
