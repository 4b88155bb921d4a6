// The .zip format for the page (www/js), with fflate left out of the bundle.
export { checkSize, inflate, pack, pathsIn, unpack, unpackInSteps } from './zip/index.js'
