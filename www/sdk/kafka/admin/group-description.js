// Groups as an admin describes them.
import { Value } from '../../base/index.js'

/**
 * Converts a group to kafkajs's shape. Adds each member's decoded `topics` and `assignment`.
 * @param {any} described by the Rust client, which gives bytes as lists of numbers and assignments as lists of pairs
 */
export function groupOf({ members, ...group }) {
  return {
    errorCode: 0,
    ...group,
    members: members.map((/** @type {any} */ member) => ({
      ...member,
      memberMetadata: Value.from(member.memberMetadata),
      memberAssignment: Value.from(member.memberAssignment),
      assignment: Object.fromEntries(member.assignment),
      targetAssignment: member.targetAssignment && Object.fromEntries(member.targetAssignment),
    })),
  }
}
