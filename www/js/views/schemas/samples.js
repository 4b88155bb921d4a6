// A first schema in each format, and the same with one change that is backward compatible or is not.

/** @typedef {'' | 'safe' | 'breaking'} Change */

/** @type {Record<string, (change: Change) => string>} */
export const SAMPLES = {
  AVRO: (change) => `{
  "type": "record",
  "name": "Order",
  "fields": [
    { "name": "id", "type": "long" },
    { "name": "drink", "type": "string" }${change && `,\n    { "name": "size", "type": "string"${change === 'safe' ? ', "default": "small"' : ''} }`}
  ]
}`,
  PROTOBUF: (change) => `syntax = "proto3";

message Order {
  int64 id = 1;
  ${change === 'breaking' ? 'int32' : 'string'} drink = 2;${change === 'safe' ? '\n  string size = 3;' : ''}
}`,
  JSON: (change) => `{
  "type": "object",
  "properties": {
    "id": { "type": "integer" },
    "drink": { "type": "string" }${change && ',\n    "size": { "type": "string" }'}
  },
  "required": ["id", "drink"${change === 'breaking' ? ', "size"' : ''}],
  "additionalProperties": false
}`,
}

/**
 * @param {string} type
 * @param {string} text
 */
export const isSample = (type, text) => SAMPLES[type]('').replace(/\s/g, '') === text.replace(/\s/g, '')
