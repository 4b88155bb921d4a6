// Other types use this one, but the package does not export it.

/** A browser's MessagePort, or Node's. */
type Port = InstanceType<typeof MessagePort>
export type { Port }
