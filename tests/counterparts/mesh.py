"""Three gateways on this machine, and what a test does with them."""
import json
import os
import shutil
import subprocess
import sys
import threading
import time
import urllib.request

SITES = ['hq', 'plant', 'depot']


def wait_until(what, condition, seconds=60):
    """Returns the first result of `condition` that is true."""
    until = time.monotonic() + seconds
    while True:
        result = condition()
        if result:
            return result
        if time.monotonic() > until:
            raise AssertionError(f'not within {seconds} s: {what}')
        time.sleep(0.2)


class Mesh:
    """`secrets`: the content of each secret by its name, as text or as the keys of its file. `first_port`: the first of forty ports. `settings`: variables that change settings."""

    def __init__(self, binary, folder, first_port, secrets, settings):
        shutil.rmtree(folder, ignore_errors=True)
        self.binary, self.folder, self.mqtt, self.api = binary, folder, first_port, first_port + 20
        ports = ','.join(str(first_port + offset) for offset in (0, 10, 20, 30))
        sites = [argument for site in SITES for argument in ('--site', site)]
        subprocess.run([binary, 'init', folder, *sites, '--ports', ports], check=True, stdout=subprocess.DEVNULL)
        self.environment = {**os.environ, 'SPALLA_HTTP_CALLS__ALLOW_LOCAL': 'true', **settings}
        self.restarting = threading.RLock()
        for site in SITES:
            os.makedirs(f'{folder}/{site}/secrets', exist_ok=True)
            for name, content in secrets.items():
                with open(f'{folder}/{site}/secrets/{name}', 'w') as file:
                    file.write(content if isinstance(content, str) else json.dumps({'hosts': ['127.0.0.1'], **content}))
        self.start_gateways()

    def start_gateways(self):
        self.gateways = []
        for site in SITES:
            log = open(f'{self.folder}/{site}.log', 'a')
            command = [self.binary, 'run', '--config', f'{self.folder}/{site}/spalla.toml']
            self.gateways.append(subprocess.Popen(command, stdout=log, stderr=log, env=self.environment))
        wait_until('all gateways are voters of the mesh', self.is_complete, 120)

    def kill_and_start(self):
        """Commands of other threads wait meanwhile."""
        with self.restarting:
            for gateway in self.gateways:
                gateway.kill()
            for gateway in self.gateways:
                gateway.wait()
            self.start_gateways()

    def is_complete(self):
        assert all(gateway.poll() is None for gateway in self.gateways), f'a gateway has ended; see {self.folder}/*.log'
        status = subprocess.run(self.command('mesh', 'status'), capture_output=True, text=True)
        return 'voters 1, 2, 3, ' in status.stdout.split('\n')[0] and 'no known leader' not in status.stdout.split('\n')[0]

    def stop(self):
        for gateway in self.gateways:
            gateway.terminate()
        for gateway in self.gateways:
            gateway.wait()

    def command(self, *arguments):
        return [self.binary, *arguments, '--config', f'{self.folder}/hq/spalla.toml']

    def run(self, *arguments):
        """The `data` that a command returns."""
        for _ in range(5):
            with self.restarting:
                done = subprocess.run(self.command(*arguments, '--json'), capture_output=True, text=True)
            # A machine that is too busy. To apply the same files again is safe.
            if arguments[0] != 'apply' or not any(code in done.stdout for code in ('unknown-outcome', 'no-gateway', 'no-quorum')):
                break
        assert done.returncode == 0, f'spalla {" ".join(arguments)}: {done.stdout}{done.stderr}'
        answer = json.loads(done.stdout) if done.stdout.strip() else None
        return answer.get('data', answer) if isinstance(answer, dict) else answer

    def call(self, flow, **input):
        """Runs a flow to its end and returns its output."""
        instance = self.run('instance', 'start', f'counterparts/{flow}', '--input', json.dumps(input))['instance']

        def ended():
            shown = self.run('instance', 'show', instance, '--full')
            assert not shown['incident'], f'{flow}: {shown["incident"]}'
            return shown if shown['status'] != 'running' else None
        shown = wait_until(f'flow {flow} has ended', ended)
        assert shown['status'] == 'completed', f'{flow}: {shown["problem"]}'
        return shown['output']

    def outputs(self, flow):
        """What the completed instances of a flow returned."""
        done = self.run('instance', 'list', '--status', 'completed', '--flow', f'counterparts/{flow}:')
        return [instance['output'] for instance in done]

    def sync(self, connection, feed):
        """Reads a feed, and returns its state after the run."""
        def state():
            feeds = self.run('connection', 'show', connection)['feeds']
            return next(shown for shown in feeds if shown['name'] == feed)
        before = wait_until(f'{connection}/{feed} was read once', lambda: state()['completed_at'])
        self.run('connection', 'sync', connection, feed)
        wait_until(f'{connection}/{feed} was read', lambda: state()['completed_at'] != before)
        return state()

    def people(self):
        """By id."""
        return {person['id']: person for person in self.ask('/resources')['people']}

    def start(self, flow, key):
        """Starts a flow. A repeated request with the same key starts nothing more, so a busy machine does not matter."""
        def started():
            try:
                return self.ask('/instances', {'flow': flow, 'input': {}, 'key': key})
            except OSError as error:
                print(f'{flow}: {error}', file=sys.stderr)
                time.sleep(1)
        return wait_until(f'{flow} is started', started, 600)

    def ask(self, path, body=None):
        """The `data` of an API response. With a `body`, the request is a POST."""
        with open(f'{self.folder}/hq/api.token') as file:
            headers = {'authorization': f'Bearer {file.read().strip()}', 'content-type': 'application/json'}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f'http://127.0.0.1:{self.api}/api/v1{path}', data, headers)
        with urllib.request.urlopen(request, timeout=10) as response:
            return json.load(response)['data']
