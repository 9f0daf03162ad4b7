export * from '../../../registry/client/js/strands.js'
