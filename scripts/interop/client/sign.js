export * from '../../../registry/client/js/sign.js'
