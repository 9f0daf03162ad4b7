export * from '../../../registry/client/js/index.js'
