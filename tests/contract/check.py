"""`check.py PROGRAM OUTPUT`: validates both documents, sends the examples, runs the generated clients, then schemathesis."""

import collections
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import examples
import installation
from session import Session

HERE = Path(__file__).resolve().parent
ENDLESS = "the stream never ends"

# Generated requests must never make the program contact an address.
LEFT_OUT = {
    "gateway": {
        "checkConnection": "connects to the address of the connection",
        "makeRecording": "connects to the address of the connection, and waits",
        "runFeed": "connects to the address of the connection",
        "confirmFeedDeletions": "runs the feed, which connects to the address of the connection",
        "showCameraStill": "connects to the address of the camera",
        "setMailServer": "stores an address to which the gateway sends mail",
        "sendTestMail": "connects to the mail server",
        "sendLoginMail": "connects to the mail server",
        "testOwnChannels": "connects to the services of the caller's channels",
        "addPushDevice": "stores an address to which the gateway sends messages",
        "startSignOn": "connects to the identity provider",
        "finishSignOn": "connects to the identity provider",
        "joinMesh": "the mesh connects to the address in the request",
        "shareCloudLogin": "makes gateways connect to the stored address of the control plane",
        "streamChanges": ENDLESS,
        "watchDevices": ENDLESS,
        "followTrace": "the stream lasts as long as the instance",
    },
    "cloud": {
        "addAlarmRoute": "stores an address to which alarms are sent",
        "startSignOn": "connects to the identity provider",
        "finishSignOn": "connects to the identity provider",
        "watchChanges": ENDLESS,
    },
}

# These can end sessions, tokens or the membership of the gateway, so they run after all others, one list after the other.
LAST = {
    "gateway": [["changePassword", "logOut", "changeCertificates", "skipEntry", "removeMember"], ["rotateSecrets"]],
    "cloud": [["revokeMesh", "changePassword"], ["logOut"]],
}


def generate_client(server, folder):
    """Validates the document that the server publishes, and writes the package `NAME_client`."""
    document = folder / f"{server.name}.json"
    document.write_text(json.dumps(server.document()))
    subprocess.run(["openapi-spec-validator", document.name], check=True, cwd=folder)
    options = [f"--path={document}", f"--output-path={server.name}_client", "--meta=none", f"--config={HERE / 'generator.yaml'}"]
    return subprocess.run(["openapi-python-client", "generate", "--fail-on-warning", *options], cwd=folder).returncode == 0


def send_generated_requests(session, folder):
    """Runs schemathesis, and adds the statuses of its responses to the session."""
    server = session.server
    example_file, status_file = folder / f"{server.name}-examples.json", folder / f"{server.name}-statuses.txt"
    example_file.write_text(json.dumps(session.examples))
    status_file.touch()
    variables = {"SCHEMATHESIS_HOOKS": HERE / "hooks.py", "CONTRACT_EXAMPLE_FILE": example_file, "CONTRACT_STATUS_FILE": status_file}
    command = ["schemathesis", f"--config-file={HERE / 'schemathesis.toml'}", "run", f"{server.name}.json", f"--url={server.url}"]
    command += [f"--seed={os.environ.get('CONTRACT_SEED', 1)}", f"--max-examples={os.environ.get('CONTRACT_EXAMPLES', 10)}"]
    later = [name for names in LAST[server.name] for name in names]
    selections = [[f"--exclude-operation-id={name}" for name in [*LEFT_OUT[server.name], *later]]]
    selections += [[f"--include-operation-id={name}" for name in names] for names in LAST[server.name]]
    environment = {**os.environ, **variables, "CONTRACT_TOKEN": server.token, "PYTHONDONTWRITEBYTECODE": "1"}
    results = []
    for selection in selections:
        # Without a valid token, every request would be refused in the documented way, and nothing else would be checked.
        assert server.accepts_token(), f"a request has ended the login at the {server.name}; add its operation to LAST"
        results.append(subprocess.run(command + selection, cwd=folder, env=environment).returncode)
    session.statuses += [(name, int(status)) for name, status in map(str.split, status_file.read_text().splitlines())]
    return not any(results)


def summarize(session):
    """Prints the counts, and returns whether each operation that is not left out has received a request."""
    name, left_out = session.server.name, LEFT_OUT[session.server.name]
    called = {operation for operation, _ in session.statuses}
    successes = [operation for operation, status in session.statuses if status == 200]
    print(f"{name}: {len(session.operations)} operations, {len(left_out)} left out, {len(called)} called")
    print(f"  {len(session.statuses)} requests, {len(successes)} successes, of {len(set(successes))} operations")
    print(f"  statuses: {dict(sorted(collections.Counter(status for _, status in session.statuses).items()))}")
    print(f"  only errors: {', '.join(sorted(called - set(successes)))}")
    for operation, reason in left_out.items():
        print(f"  left out: {operation}: {reason}")
    missed = set(session.operations) - called - set(left_out)
    if missed:
        print(f"  NOT CALLED: {', '.join(sorted(missed))}")
    return not missed


def main(program, output):
    output.mkdir(parents=True, exist_ok=True)
    port, results = int(os.environ.get("CONTRACT_PORT", 18300)), {}
    with tempfile.TemporaryDirectory() as name, installation.start(program, Path(name), output, port) as (gateway, cloud, password):
        folder, sessions = Path(name), [Session(cloud), Session(gateway)]
        for session in sessions:
            # A renamed operation must not be called by mistake.
            unknown = set(LEFT_OUT[session.server.name]) - set(session.operations)
            assert not unknown, f"LEFT_OUT has unknown operations: {unknown}"
            results[f"client generator for the {session.server.name}"] = generate_client(session.server, folder)

        try:
            examples.use_gateway(sessions[1], folder / "mesh/hq", cloud.url)
            examples.use_control_plane(sessions[0], password)
            for session in sessions:
                session.read_all(LEFT_OUT[session.server.name])
        finally:
            failures = [failure for session in sessions for failure in session.failures]
            print(*failures, sep="\n")
        results["examples"] = not failures

        client = [sys.executable, "-B", HERE / "generated_client.py", gateway.url, gateway.token, cloud.url, cloud.token]
        results["generated clients"] = subprocess.run(client, env={**os.environ, "PYTHONPATH": name}).returncode == 0
        for session in sessions:
            results[f"schemathesis at the {session.server.name}"] = send_generated_requests(session, folder)
        for session in sessions:
            results[f"operations of the {session.server.name}"] = summarize(session)
            results[f"process of the {session.server.name}, see {session.server.log}"] = not session.server.has_failed()
    failed = [name for name, has_passed in results.items() if not has_passed]
    sys.exit(f"failed: {'; '.join(failed)}" if failed else 0)


if __name__ == "__main__":
    sys.stdout.reconfigure(line_buffering=True)
    main(sys.argv[1], Path(sys.argv[2]).resolve())
