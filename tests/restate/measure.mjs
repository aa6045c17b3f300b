// Measures flows of 10 durable steps on three Restate servers, as `spalla demo --measure` does with flows of 10 device commands:
//   npm ci && node measure.mjs [--flows 400] [--in-flight 64] [--steps 10]
// A step here does nothing, while a command of Spalla goes to a simulated device over MQTT and waits for its response. Restate keeps each log on
// two of the three servers, which is its recommended setting for three.
import * as restate from '@restatedev/restate-sdk'
import { spawn } from 'node:child_process'
import { readFileSync, writeFileSync, mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http2'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

const SERVERS = 3
const SERVICE_PORT = 19080
const READY_WITHIN_MS = 60_000
const port = (server, kind) => 19100 + 10 * server + { ingress: 0, admin: 1, fabric: 2 }[kind]

const number = (name, value) => {
  if (/^[1-9]\d{0,6}$/.test(value)) return Number(value)
  console.error(`error: --${name} must be a number from 1 to 9999999, not ${value}`)
  process.exit(2)
}
const { values } = parseArgs({
  options: {
    flows: { type: 'string', default: '400' },
    'in-flight': { type: 'string', default: '64' },
    steps: { type: 'string', default: '10' },
  },
})
const [flows, inFlight, steps] = ['flows', 'in-flight', 'steps'].map((name) => number(name, values[name]))

const service = restate.service({
  name: 'visit',
  handlers: {
    run: async (context) => {
      for (let step = 0; step < steps; step++) await context.run(`step ${step}`, () => 'done')
    },
  },
})

function start(folder, server) {
  const config = join(folder, `${server}.toml`)
  const addresses = Array.from({ length: SERVERS }, (_, other) => `"http://127.0.0.1:${port(other, 'fabric')}/"`)
  writeFileSync(config, `
node-name = "node-${server}"
cluster-name = "measure"
base-dir = "${join(folder, `node-${server}`)}"
auto-provision = ${server === 0}
default-replication = 2
bind-address = "127.0.0.1:${port(server, 'fabric')}"
advertised-address = "http://127.0.0.1:${port(server, 'fabric')}/"
listen-mode = "tcp"
disable-telemetry = true
log-filter = "error,octocrab=off"
rocksdb-total-memory-size = "512 MiB"
[metadata-client]
addresses = [${addresses.join(', ')}]
[ingress]
bind-address = "127.0.0.1:${port(server, 'ingress')}"
[admin]
bind-address = "127.0.0.1:${port(server, 'admin')}"
`)
  const program = createRequire(import.meta.url).resolve(`@restatedev/restate-server-${process.platform}-${process.arch}/bin/restate-server`)
  return spawn(program, ['--config-file', config, '--no-logo'], { stdio: ['ignore', 'inherit', 'inherit'] })
}

/** Repeats `call` until it succeeds. */
async function ready(what, call) {
  const until = Date.now() + READY_WITHIN_MS
  for (;;) {
    const failure = await call().then((response) => response.ok ? null : `${response.status} ${response.statusText}`, (error) => String(error))
    if (!failure) return
    if (Date.now() > until) throw new Error(`${what} was not ready in ${READY_WITHIN_MS / 1000} s: ${failure}`)
    await new Promise((resolve) => setTimeout(resolve, 200))
  }
}

const post = (url, body) => fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })

/** CPU seconds of a process so far, on Linux. */
function cpuSeconds(pid) {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ')
  return (Number(fields[11]) + Number(fields[12])) / 100
}

async function measure(count) {
  let next = 0
  const worker = async () => {
    while (next < count) {
      const server = next++ % SERVERS
      const response = await post(`http://127.0.0.1:${port(server, 'ingress')}/visit/run`, null)
      if (!response.ok) throw new Error(`a flow failed: ${response.status} ${await response.text()}`)
    }
  }
  const from = performance.now()
  await Promise.all(Array.from({ length: inFlight }, worker))
  return count / ((performance.now() - from) / 1000)
}

const folder = mkdtempSync(join(tmpdir(), 'restate-'))
const servers = Array.from({ length: SERVERS }, (_, server) => start(folder, server))
try {
  // `restate.serve` would listen on every address of the machine.
  createServer(restate.createEndpointHandler({ services: [service], logger: () => {} })).listen(SERVICE_PORT, '127.0.0.1')
  for (let server = 0; server < SERVERS; server++) {
    await ready(`server ${server}`, () => fetch(`http://127.0.0.1:${port(server, 'admin')}/health`))
  }
  await ready('the cluster', () => post(`http://127.0.0.1:${port(0, 'admin')}/deployments`, { uri: `http://127.0.0.1:${SERVICE_PORT}` }))
  for (let server = 0; server < SERVERS; server++) {
    await ready(`the ingress of server ${server}`, () => post(`http://127.0.0.1:${port(server, 'ingress')}/visit/run`, null))
  }
  await measure(Math.min(flows, 100))
  const cpu = () => servers.reduce((sum, server) => sum + cpuSeconds(server.pid), 0)
  const before = cpu()
  const rate = await measure(flows)
  const perStep = (cpu() - before) / (flows * steps)
  console.log(`Restate: flows of ${steps} steps, ${inFlight} in flight: ${rate.toFixed(1)} flows/s; CPU of all servers for a step: ${(perStep * 1e6).toFixed(0)} us`)
} finally {
  for (const server of servers) server.kill('SIGKILL')
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
}
process.exit(0)
