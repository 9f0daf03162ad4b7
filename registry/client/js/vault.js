// What the package exports of requests, grants, receipts and gates.
export { Files, isFileName } from './files.js'
export { Refusal } from './form.js'
export { Gate } from './gate.js'
export { isOpen, readGrant, signGrant, successorOf, verifyGrant } from './grants.js'
export { checkAccredited, covers, daysOf, frequencyOf, isActive } from './permission.js'
export { Chains, ends, isAccess, owed, readReceipt, verifyReceipt } from './receipts.js'
export { GrantRequest } from './request.js'
export { GateSession } from './session.js'
