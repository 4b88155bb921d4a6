// Tells whoever can't open a stored cluster how to get its data out.

/** The codes of failures that damaged data does not cause. */
const NOT_DAMAGE_CODES = [
  'frame',
  'newer',
  'noLocks',
  'notLoaded',
  'otherScript',
  'scriptNotLoaded',
  'siteDataBlocked',
  'unknownConfig',
  'upgradeBlocked',
  'upgradeUnanswered',
  'wasmRefused',
]
/** Matches the messages of such failures that have no code. */
const NOT_DAMAGE_MESSAGES =
  /newer version|Unknown config|Invalid value|\.wasm\b|Web Workers|Content.Security.Policy|can't be used: E(NOTDIR|EXIST|NOENT)|may have the file open|it has (?!broker-\d).*, but no /

/**
 * Adds the hint to an error's message, unless the cause is known not to be damaged data. `error.coded`, which the web
 * UI shows, gets no hint, because the UI has a salvage button.
 * @param {Error & { coded?: import('./coded.js').Coded }} error
 * @param {{ name: string, dataDir?: string }} cluster
 */
export function pointToSalvage(error, { name, dataDir }) {
  if (error?.name !== 'TabmqStartError' || NOT_DAMAGE_MESSAGES.test(error.message)) return
  for (let why = error.coded; why; why = why.cause) if (NOT_DAMAGE_CODES.includes(why.code)) return
  const folder = dataDir && /[^\w./\\:-]/.test(dataDir) ? `"${dataDir}"` : dataDir
  const how = folder ? `run: npx tabmq salvage ${folder} salvaged.zip` : `call salvage({ name: '${name}' }).`
  const message = `${error.message.replace(/\.?$/, '.')} To save the data that is still readable, ${how}`
  error.stack = error.stack?.replace(error.message, () => message)
  error.message = message
}
