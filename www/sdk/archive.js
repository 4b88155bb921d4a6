// The .zip format for the page (www/js).
export { checkSize, inflate, pack, pathsIn, unpack, unpackInSteps } from './zip/index.js'
