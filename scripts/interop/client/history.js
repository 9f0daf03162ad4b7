export * from '../../../registry/client/js/history.js'
