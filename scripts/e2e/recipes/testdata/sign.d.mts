import type { Key } from '@dcann/client'

export function signToken(key: Key, header: object, payload: object): Promise<string>
