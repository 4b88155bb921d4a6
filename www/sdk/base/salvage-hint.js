// Tells whoever can't open a stored cluster how to get its data out.

/** The codes of failures that the stored data has no part in. */
const OTHER_CAUSES = [
  'frame',
  'newer',
  'noLocks',
  'notLoaded',
  'otherScript',
  'scriptNotLoaded',
  'siteDataBlocked',
  'unknownConfig',
  'wasmRefused',
]
/** Matches the messages of such failures that have no code. */
const OTHER_MESSAGES =
  /newer version|Unknown config|Invalid value|\.wasm\b|Web Workers|Content.Security.Policy|can't be used: E(NOTDIR|EXIST|NOENT)|may have the file open|it has (?!broker-\d).*, but no /

/**
 * Adds the hint to an error's message, unless the error is known to have another cause. Its `coded` stays: the page has
 * a button instead.
 * @param {Error & { coded?: import('./coded.js').Coded }} error
 * @param {{ name: string, dataDir?: string }} cluster
 */
export function pointToSalvage(error, { name, dataDir }) {
  if (error?.name !== 'TabmqStartError' || OTHER_MESSAGES.test(error.message)) return
  for (let why = error.coded; why; why = why.cause) if (OTHER_CAUSES.includes(why.code)) return
  const folder = dataDir && /[^\w./\\:-]/.test(dataDir) ? `"${dataDir}"` : dataDir
  const how = folder ? `run: npx tabmq salvage ${folder} salvaged.zip` : `call salvage({ name: '${name}' }).`
  const message = `${error.message.replace(/\.?$/, '.')} To save the data that is still readable, ${how}`
  error.stack = error.stack?.replace(error.message, () => message)
  error.message = message
}
