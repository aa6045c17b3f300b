#!/usr/bin/env bash
# Real systems for the tests of connectors, on this machine. See gateway/docs/testing.md.
#   run.sh install          a Python environment, one npm package, and slapd and samba from Debian
#   run.sh start NAME...    hrms tickets erp odata oauth chat directory caldav domain; `erp` takes about a minute once, and `domain` needs root
#   run.sh stop NAME...     or `all`
#   run.sh test [BINARY]    installs and starts all, connects them to a mesh of three gateways, and checks what flows and feeds do
#   run.sh outage [BINARY [MINUTES]]   cuts a system off for an hour while flows call it, and prints figures
# COUNTERPARTS: folder for the programs and their data. COUNTERPARTS_PORT: the first of a hundred ports (18100).
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
run=${COUNTERPARTS:-${TMPDIR:-/tmp}/spalla-counterparts}
mkdir -p "$run"
run=$(cd "$run" && pwd)
first_port=${COUNTERPARTS_PORT:-18100}
py=$run/py/bin
declare -A offset=([hrms]=1 [tickets]=4 [erp]=5 [odata]=7 [oauth]=8 [chat]=9 [directory]=6 [caldav]=20)
names=(hrms tickets erp oauth odata chat directory caldav domain)

# Samba serves LDAP on its standard ports only.
port() { if [ "$1" = domain ]; then echo 636; else echo $((first_port + offset[$1])); fi; }

install() {
  [ -x "$py/pip" ] || python3 -m venv "$run/py"
  "$py/pip" install --quiet --disable-pip-version-check scim2-server==0.8.3 roundup==2.6.0 odatapy==5.3.0 matrix-synapse==1.163.2 \
    'trytond~=8.2.5' trytond-attendance==8.2.0 trytond-purchase==8.2.0 \
    aiosmtpd==1.4.6 paho-mqtt==2.1.0 radicale==3.9.0 scim2-tester==0.6.5 'scim2-client[httpx2]'
  [ -x /usr/sbin/slapd ] || apt-get install -y --no-install-recommends slapd ldap-utils
  [ -d /usr/share/samba/setup ] || apt-get install -y --no-install-recommends samba samba-ad-provision samba-dsdb-modules samba-vfs-modules winbind
  [ -d "$run/node/node_modules/oidc-provider" ] ||
    npm install --silent --no-audit --no-fund --ignore-scripts --prefix "$run/node" oidc-provider@9
}

# Starts the program `$@` as system `$name`.
serve() {
  "$@" >"$run/$name.log" 2>&1 &
  echo $! >"$run/$name.pid"
}

start_hrms() { serve "$py/scim2-server" --port "$1" --bearer-token t0p; }

start_tickets() {
  # `roundup-demo` creates the tracker, but refuses to serve it as root. Each port has its own tracker, because it accepts one address only.
  local tracker=$run/tickets-$1
  if [ ! -d "$tracker" ]; then
    (cd "$run" && "$py/roundup-demo" -b sqlite -t classic -B 127.0.0.1 -p "$1" "$tracker") >"$run/tickets-setup.log" 2>&1 || true
  fi
  sed -i "s#^web = .*#web = http://127.0.0.1:$1/#" "$tracker/config.ini"
  serve "$py/python" "$here/tickets_server.py" "$tracker" "$1"
}

start_erp() {
  local erp=$run/erp
  mkdir -p "$erp"
  printf '[database]\nuri = sqlite://\npath = %s\n[web]\nlisten = 127.0.0.1:%s\n' "$erp" "$1" >"$erp/trytond.conf"
  if [ ! -f "$erp/created" ]; then
    rm -f "$erp"/erp.sqlite*
    touch "$erp/erp.sqlite"
    echo secret >"$erp/password"
    # The empty line: no e-mail address.
    TRYTONPASSFILE=$erp/password "$py/trytond-admin" -c "$erp/trytond.conf" -d erp -u attendance purchase --activate-dependencies -p \
      <<<"" >"$erp/setup.log" 2>&1
    touch "$erp/created"
  fi
  if [ ! -s "$erp/key" ]; then
    "$py/python" "$here/erp_setup.py" "$erp/trytond.conf" >"$erp/new-key" 2>>"$erp/setup.log"
    mv "$erp/new-key" "$erp/key"
  fi
  serve "$py/trytond" -c "$erp/trytond.conf" -d erp
}

start_odata() { serve "$py/python" "$here/odata_server.py" "$1" "http://127.0.0.1:$(port oauth)"; }

start_oauth() {
  cp "$here/oauth_server.mjs" "$run/node/"
  serve node "$run/node/oauth_server.mjs" "$1"
}

start_chat() {
  local chat=$run/chat
  if [ ! -f "$chat/homeserver.yaml" ]; then
    mkdir -p "$chat"
    (cd "$chat" && "$py/python" -m synapse.app.homeserver --server-name localhost --config-path homeserver.yaml --generate-config --report-stats=no) \
      >"$chat/setup.log" 2>&1
  fi
  sed -i "s/^    port: .*/    port: $1/" "$chat/homeserver.yaml"
  cd "$chat" && serve "$py/python" -m synapse.app.homeserver --config-path homeserver.yaml
}

# A certificate for this machine, in the folder $1, from an authority of its own.
certify() {
  (
    cd "$1"
    openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.pem -days 3650 -subj /CN=Counterparts
    openssl req -newkey rsa:2048 -nodes -keyout server.key -out server.csr -subj /CN=directory
    openssl x509 -req -in server.csr -CA ca.pem -CAkey ca.key -CAcreateserial -out server.pem -days 3650 -extfile <(echo subjectAltName=IP:127.0.0.1)
    chmod 600 server.key
  ) >"$1/setup.log" 2>&1
}

# Accepts StartTLS, and TLS from the start on the port after the next nine.
start_directory() {
  local directory=$run/directory
  rm -rf "$directory"
  mkdir -p "$directory/db"
  certify "$directory"
  sed "s#RUN#$directory#" "$here/slapd.conf" >"$directory/slapd.conf"
  serve /usr/sbin/slapd -d 0 -f "$directory/slapd.conf" -h "ldap://127.0.0.1:$1 ldaps://127.0.0.1:$(($1 + 10))"
}

# Active Directory.
start_domain() {
  local domain=$run/domain
  rm -rf "$domain"
  mkdir -p "$domain"
  certify "$domain"
  samba-tool domain provision --realm=EXAMPLE.COM --domain=EXAMPLE --adminpass=Secret.123456 --server-role=dc --dns-backend=NONE --targetdir="$domain" \
    --option='interfaces=lo' --option='bind interfaces only=yes' --option='server services=ldap' --option="log file=$domain/log.%m" \
    --option="tls cafile=$domain/ca.pem" --option="tls certfile=$domain/server.pem" --option="tls keyfile=$domain/server.key" >>"$domain/setup.log" 2>&1
  serve samba --interactive --debug-stdout --configfile="$domain/etc/smb.conf"
}

start_caldav() {
  mkdir -p "$run/caldav"
  echo reception:secret >"$run/caldav/users"
  serve "$py/radicale" -H "127.0.0.1:$1" --storage-filesystem-folder="$run/caldav/store" \
    --auth-type=htpasswd --auth-htpasswd-filename="$run/caldav/users" --auth-htpasswd-encryption=plain
}

start() {
  for name in "$@"; do
    local number
    number=$(port "$name")
    if (exec 3<>"/dev/tcp/127.0.0.1/$number") 2>/dev/null; then
      echo "port $number is in use; stop the program there, or set COUNTERPARTS_PORT" >&2
      return 1
    fi
    "start_$name" "$number"
    for _ in $(seq 240); do
      if (exec 3<>"/dev/tcp/127.0.0.1/$number") 2>/dev/null; then
        echo "$name http://127.0.0.1:$number"
        continue 2
      fi
      kill -0 "$(cat "$run/$name.pid")" 2>/dev/null || break
      sleep 0.5
    done
    echo "$name does not answer on port $number; see $run/$name.log" >&2
    return 1
  done
}

stop() {
  for name in "$@"; do
    [ -f "$run/$name.pid" ] || continue
    kill "$(cat "$run/$name.pid")" 2>/dev/null || true
    rm "$run/$name.pid"
  done
}

verb=${1:-}
shift || true
case $verb in
  install) install ;;
  start) start "$@" ;;
  stop) if [ "${1:-}" = all ]; then stop "${names[@]}"; else stop "$@"; fi ;;
  test)
    binary=${1:-$here/../../target/debug/spalla}
    [ -x "$binary" ] || cargo build --locked --manifest-path "$here/../../Cargo.toml"
    binary=$(realpath "$binary")
    install
    trap 'stop "${names[@]}"' EXIT
    start "${names[@]}"
    "$py/python" "$here/test_connectors.py" "$binary" "$run" "$first_port"
    ;;
  outage)
    binary=$(realpath "${1:-$here/../../target/debug/spalla}")
    python3 "$here/outage.py" "$binary" "$run" "$first_port" "${2:-60}"
    ;;
  *) sed -n 3,8p "$0" >&2; exit 2 ;;
esac
