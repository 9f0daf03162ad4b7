export * from '../../../registry/client/js/bytes.js'
