// Runs Kafka's command line tools, all in one Java.
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { SCRIPT } from './apache.mjs'

export function startTools() {
  const java = spawn(SCRIPT, { stdio: ['pipe', 'pipe', 'ignore'] })
  const output = createInterface(java.stdout)[Symbol.asyncIterator]()
  return {
    /**
     * Resolves with the lines that the tool has printed, without stack traces. The last one has its exit code.
     * @param {string} tool a class in org.apache.kafka.tools
     * @param {string[]} words
     */
    async run(tool, words) {
      java.stdin.write(`org.apache.kafka.tools.${tool}\t${words.join('\t')}\n`)
      /** @type {string[]} */
      const lines = []
      while (!lines.at(-1)?.startsWith('EXIT ')) lines.push((await output.next()).value ?? 'EXIT of Java')
      return lines.filter((line) => !/^\t(at|\.\.\.) /.test(line))
    },
    stop() {
      java.kill('SIGKILL')
    },
  }
}
