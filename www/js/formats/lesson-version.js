/**
 * The newest version of lessons, which is that of a lesson with services. The settings need it before the Lab loads.
 */
export const NEWEST_VERSION = 6
