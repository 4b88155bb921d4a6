// For the page (www/js): the file format for records, and the breaks that it takes while it reads them.
export { breakIfDue } from './base/index.js'
export {
  MARKERS,
  dataIn,
  fromBase64,
  headerPairsOf,
  headersIn,
  headersJson,
  isDecoded,
  lineRanges,
  originalOrder,
  placeIn,
  recordLine,
  toBase64,
  utf8Text,
} from './records/index.js'
