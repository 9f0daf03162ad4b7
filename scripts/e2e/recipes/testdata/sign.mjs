// Signs tokens that the client would refuse to make.
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url')

export async function signToken(key, header, payload) {
  const input = `${encode({ alg: key.alg, ...header })}.${encode(payload)}`
  const signature = await key.sign(Buffer.from(input))
  return `${input}.${Buffer.from(signature).toString('base64url')}`
}
