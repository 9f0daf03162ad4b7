// A company's program: it finds a passport's first endpoint in the record, and in the DID document.
import { Registry } from '@dcann/client'
import { getResolver } from '@dcann/client/resolver'
import { Resolver } from 'did-resolver'

export async function endpointsOf(url: string, passport: string) {
  const [line] = await new Registry(url).records([passport], { retryFor: 60_000 })
  const { didDocument } = await new Resolver(getResolver({ url })).resolve(passport)
  return { record: line.record?.strands?.[0].endpoints?.[0], document: didDocument?.service?.[0].serviceEndpoint }
}

// @ts-expect-error: the argument has a type, and that demands url
export const withoutURL = () => getResolver({})
