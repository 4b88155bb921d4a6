// Lists leave out what the user may not describe, so a name that they lack may exist all the same.
import { isDenial } from '../base/index.js'

/**
 * Rejects only if an ACL forbids the call.
 * @param {Promise<unknown>} call describes the missing topic or group
 */
export async function throwIfDenied(call) {
  await call.catch((error) => {
    if (isDenial(error)) throw error
  })
}
