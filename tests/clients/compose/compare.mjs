// `make compare`: checks the expected results of the readers' tests with Docker Compose, which needs no engine for it,
// and bash.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chmodSync, existsSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { PROJECTS, projectWith, summary } from '../../support/compose/projects.mjs'
import { SCRIPTS } from '../../support/compose/scripts.mjs'
import { folderWith } from '../../support/storage/folders.mjs'

const VERSION = '5.5.1'

test('docker compose config gives the expected services', async (t) => {
  const home = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), `tabmq/docker-compose-${VERSION}`)
  const compose = join(home, 'bin/docker-compose')
  if (!existsSync(compose))
    execFileSync('micromamba', ['create', '-qy', '-p', home, '-c', 'conda-forge', `docker-compose=${VERSION}`])
  for (const [files, expected, env] of PROJECTS)
    await t.test(JSON.stringify(files), (t) => {
      const cwd = projectWith(t, files)
      const json = execFileSync(compose, ['config', '--format', 'json'], {
        cwd,
        env: { HOME: cwd, ...env },
        stdio: 'pipe',
      })
      const services = Object.entries(JSON.parse(String(json)).services).map(([name, service]) => ({
        name,
        env: Object.entries(service.environment ?? {}).filter(([, value]) => value !== null),
        ports: (service.ports ?? [])
          .filter(({ protocol }) => protocol === 'tcp')
          .map((port) => [port.host_ip ?? '', port.published ?? 0, port.target]),
        words: [...(service.entrypoint ?? []), ...(service.command ?? [])],
        replicas: service.deploy?.replicas ?? 1,
      }))
      assert.equal(summary(services), expected)
    })
})

test('bash creates the expected topics', (t) => {
  const tool = '#!/bin/sh\ncase $1 in --create) echo $3 >>topics;; --list) cat topics;; *) grep -x $3 topics;; esac'
  for (const [script, expected] of SCRIPTS) {
    const cwd = folderWith(t, { 'kafka-topics': tool, topics: '' })
    chmodSync(join(cwd, 'kafka-topics'), 0o755)
    execFileSync('bash', ['--norc', '-c', script], { cwd, env: { MODE: 'dev', PATH: `${cwd}:${process.env.PATH}` } })
    assert.equal(readFileSync(join(cwd, 'topics'), 'utf8').trim().replaceAll('\n', ' '), expected, script)
  }
})
