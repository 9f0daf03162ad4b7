export * from '../../../registry/client/js/keys.js'
