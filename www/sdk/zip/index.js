// The .zip format, in which snapshots and exported topics are one file.
export { checkSize, pack, pathsIn, unpack, unpackInSteps } from './archive.js'
export { inflate } from './inflate.js'
export { ZipWriter } from './writer.js'
