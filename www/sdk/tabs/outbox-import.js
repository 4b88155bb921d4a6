// The build (scripts/bundle-sdk.mjs) lets lazy.js load the outbox beside the app, to keep it out of the initial bundle.
import { Upstream } from '../outbox/index.js'

export const importOutbox = async () => ({ Upstream })
