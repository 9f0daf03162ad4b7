export * from '../../../registry/client/js/registry.js'
