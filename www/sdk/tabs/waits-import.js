// Only tests need the waits, so the build (scripts/bundle-sdk.mjs) lets lazy.js load them on demand.
import { Waits } from '../waits/index.js'

export const importWaits = async () => ({ Waits })
