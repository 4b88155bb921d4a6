// The free space of a disk.

/**
 * The bytes that this user may still write. Blocks count in `frsize`, while `bsize` is the best size of a write, and is
 * 256 times larger on a bind mount of Docker Desktop. Older versions of Bun and Deno have only `bsize`.
 * @param {{ bavail: number, bsize: number, frsize?: number }} statfs
 */
export const availableBytes = ({ bavail, bsize, frsize }) => bavail * (frsize || bsize)
