export * from '../../../registry/client/js/jws.js'
